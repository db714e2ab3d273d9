//! The integration tests of `rota-access`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod command_line;
mod redaction;
mod roles;
