//! The integration tests of `rota-agent-process`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod orphans;
