//! Items that only earlier releases used. New code must not use them.
//!
//! The exception is the stored form of a manual cancellation, which released logs identify only by its reason.

pub use rota_ids::duration::parse as duration;

/// The reason recorded for a manual cancellation. It is stored in Raft logs and snapshots, so it must not change.
pub(crate) const CANCELLED_REASON: &str = "taken back by hand";

pub(crate) fn is_manual_cancellation(reason: &str) -> bool {
    reason == CANCELLED_REASON
}
