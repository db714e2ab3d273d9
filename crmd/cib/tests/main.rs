//! The integration tests of `rota-cib`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod changes;
mod common;
mod hostile;
mod lossless;
mod reading;
mod records;
mod remotes;
mod rules;
mod secret;
mod small;
mod texts;
mod upgrades;
mod validation;
