//! The tests of the module `transition`.

mod carry_over;
mod executor;
