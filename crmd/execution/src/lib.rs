//! How a transition is carried out: the DC walks its graph ([`transition`]), and each node runs the operations
//! ([`executor`]).

pub mod executor;
pub mod transition;
