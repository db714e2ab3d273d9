//! Which nodes belong in the next membership: those with heartbeats and acknowledgements.

pub mod following;
pub(crate) mod views;
