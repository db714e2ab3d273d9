//! The integration tests of `rota-tidy`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod extensible;
mod frozen_rules;
mod layers;
mod layout;
mod links;
mod manual;
mod old_names;
mod source;
mod tree;
