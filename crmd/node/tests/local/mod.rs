//! What a node does with orders, and what it tells of them.

mod begun;
mod host;
mod monitors;
mod orders;
