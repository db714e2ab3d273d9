//! How a node executes action requests and reports their results.

mod action_requests;
mod fixture;
mod monitors;
mod retained_definitions;
