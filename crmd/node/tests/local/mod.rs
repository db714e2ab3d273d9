//! How a node executes action requests and reports their results.

mod begun;
mod host;
mod monitors;
mod orders;
