//! The tests of this crate, in one executable.

mod model;
mod probe;
