//! The integration tests of `rota-store`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod archive;
mod damage;
mod disk_faults;
mod laws;
mod power_cut;
