//! Items that only earlier releases used. New code must not use them.
//!
//! The exception is the stored form of a manual cancellation, which released logs identify only by its reason.

use std::time::Duration;

use rota_ids::{Incarnation, NodeName, Text};

use crate::history::{HistoryEntry, Outcome};
use crate::request::Wish;

pub use rota_ids::duration::parse as duration;

/// The reason recorded for a manual cancellation. It is stored in Raft logs and snapshots, so it must not change.
const CANCELLED_REASON: &str = "taken back by hand";

impl HistoryEntry {
    /// An entry for a manually cancelled request.
    pub fn taken_back(target: NodeName, life: Option<Incarnation>, wish: Wish, by: Text) -> Self {
        Self {
            target,
            incarnation: life,
            wish,
            requested_by: by,
            why: CANCELLED_REASON.into(),
            outcome: Outcome::Withdrawn,
            took: Duration::ZERO,
        }
    }

    /// Whether the entry is from [`Self::taken_back`]. The fencer also withdraws requests that were resolved otherwise.
    pub fn is_taken_back(&self) -> bool {
        self.outcome == Outcome::Withdrawn && self.why == CANCELLED_REASON
    }
}
