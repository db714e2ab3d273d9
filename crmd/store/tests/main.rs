//! The integration tests of `rota-store`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod archive;
mod corruption;
mod disk_faults;
mod power_cut;
mod store_contract;

/// The daemon's allocator, on which the archive's use of memory depends.
#[global_allocator]
static ALLOCATOR: rota_store::SparseAllocator = rota_store::SparseAllocator;
