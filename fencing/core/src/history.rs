//! The bounded fencing history, for operators and for a new leader.

use std::collections::VecDeque;
use std::time::Duration;

use rota_types::{Incarnation, NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

use crate::cause::FenceCause;
use crate::limits::HISTORY_ENTRIES_MAX;
use crate::proof::Proof;
use crate::request::FenceGoal;

/// One recorded fencing result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryEntry {
    /// The node.
    pub target: NodeName,
    /// The target incarnation, if known.
    pub incarnation: Option<Incarnation>,
    /// The requested action.
    #[serde(rename = "wish")]
    pub goal: FenceGoal,
    /// The requesters. There are several if requests were merged.
    pub requested_by: Text,
    /// The reason.
    pub why: Text,
    /// The result.
    pub outcome: Outcome,
    /// The time from the first fencing request to this outcome.
    pub took: Duration,
}

impl HistoryEntry {
    /// An entry for a manually cancelled request.
    pub fn cancelled(
        target: NodeName,
        incarnation: Option<Incarnation>,
        goal: FenceGoal,
        requested_by: Text,
    ) -> Self {
        Self {
            target,
            incarnation,
            goal,
            requested_by,
            why: CANCELLED_REASON.into(),
            outcome: Outcome::Withdrawn,
            took: Duration::ZERO,
        }
    }

    /// Whether the entry is from [`Self::cancelled`]. The fencer also withdraws requests that were resolved otherwise.
    pub fn is_cancelled(&self) -> bool {
        self.outcome == Outcome::Withdrawn && is_manual_cancellation(&self.why)
    }
}

/// The result of a fencing job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// Fencing is confirmed.
    Proven(Proof),
    /// The target was powered on, as part of a reboot or on request.
    TurnedOn,
    /// The power-on failed. An earlier confirmation remains valid.
    OnFailed {
        /// Each device's failure.
        why: Text,
    },
    /// Every fencing level failed. The fencer will retry.
    Exhausted {
        /// Each device's failure.
        why: Text,
    },
    /// The request was withdrawn.
    Withdrawn,
}

/// An entry with the time of day at which the caller recorded it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimestampedEntry {
    /// The time of recording.
    pub at: WallTime,
    /// The entry.
    pub entry: HistoryEntry,
}

/// The last [`HISTORY_ENTRIES_MAX`] entries, oldest first.
///
/// A repeated fencing failure replaces the previous one, so that a dead device does not fill the history.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct History {
    entries: VecDeque<StoredEntry>,
}

/// Without a cause, this is encoded like a [`TimestampedEntry`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct StoredEntry {
    #[serde(flatten)]
    recorded: TimestampedEntry,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    cause: Option<FenceCause>,
}

impl History {
    /// Whether the entry repeats the target's last one: another fencing failure for the same incarnation, or another
    /// requested power-on.
    pub fn repeats_last(&self, entry: &HistoryEntry) -> bool {
        let last = self.iter().rev().find(|e| e.entry.target == entry.target);
        let is_same = |last: &TimestampedEntry| match entry.outcome {
            Outcome::Exhausted { .. } => {
                matches!(last.entry.outcome, Outcome::Exhausted { .. })
                    && last.entry.incarnation == entry.incarnation
            }
            Outcome::TurnedOn if entry.goal == FenceGoal::On => {
                last.entry.outcome == Outcome::TurnedOn
            }
            _ => false,
        };
        last.is_some_and(is_same)
    }

    /// Adds an entry, or replaces the one that it repeats. Drops the oldest entry if the history is full.
    pub fn push(&mut self, at: WallTime, entry: HistoryEntry) {
        self.push_with_cause(at, entry, None);
    }

    /// Like [`Self::push`], with the cause of the fencing.
    pub fn push_with_cause(
        &mut self,
        at: WallTime,
        entry: HistoryEntry,
        cause: Option<FenceCause>,
    ) {
        let last = self.entries.iter().rposition(|it| it.recorded.entry.target == entry.target);
        let repeated = last.filter(|_| self.repeats_last(&entry));
        let stored = StoredEntry { recorded: TimestampedEntry { at, entry }, cause };
        match repeated {
            Some(index) => self.entries[index] = stored,
            None => self.append_stored(stored),
        }
    }

    /// Adds an entry even if it repeats the previous one.
    pub fn append(&mut self, at: WallTime, entry: HistoryEntry) {
        self.append_stored(StoredEntry { recorded: TimestampedEntry { at, entry }, cause: None });
    }

    fn append_stored(&mut self, stored: StoredEntry) {
        self.entries.push_back(stored);
        while self.entries.len() > HISTORY_ENTRIES_MAX {
            self.entries.pop_front();
        }
    }

    /// The entries, oldest first.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &TimestampedEntry> {
        self.entries.iter().map(|it| &it.recorded)
    }

    /// The cause of each entry of [`Self::iter`], if one was recorded.
    pub fn causes(&self) -> impl Iterator<Item = Option<&FenceCause>> {
        self.entries.iter().map(|it| it.cause.as_ref())
    }

    /// Removes the entries of one node, or all.
    pub fn clear(&mut self, target: Option<&NodeName>) {
        match target {
            Some(target) => self.entries.retain(|e| e.recorded.entry.target != *target),
            None => self.entries.clear(),
        }
    }
}

/// The reason recorded for a manual cancellation. It is stored in Raft logs and snapshots, so it must not change.
const CANCELLED_REASON: &str = "taken back by hand";

fn is_manual_cancellation(reason: &str) -> bool {
    reason == CANCELLED_REASON
}
