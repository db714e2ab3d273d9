//! The rules that let one of two nodes continue without the other, and never both.

use std::time::Duration;

use rota_types::{Incarnation, Term};
use serde::{Deserialize, Serialize};

use crate::lifecycle::NodeState;

/// The time from a network split to the first fencing slot, so that a short interruption fences no node.
pub const GRACE: Duration = Duration::from_millis(1_500);

/// The shortest time slot in which only one of the two nodes may fence, and its length below feature level 34.
pub const SLOT: Duration = Duration::from_secs(5);

/// The slot length for cloud fence agents, which act long after they accept a request. It is an odd multiple of
/// [`SLOT`], so the nodes alternate even if only one of them knows of the agent.
pub const CLOUD_SLOT: Duration = Duration::from_secs(45);

/// The first part of a fencing slot, in which a power-off may be sent. The rest lets it take effect.
pub const WINDOW: Duration = Duration::from_secs(2);

/// When a node may power off its peer after a split.
///
/// The time since the split is divided into slots. One node owns the even slots and the other the odd ones, and that
/// assignment never changes. The configuration only selects a node's first slot, so the nodes never fence
/// simultaneously even if their configurations differ.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct FenceSlotSchedule {
    first_slot: u32,
    slot_length: Duration,
}

impl FenceSlotSchedule {
    /// The preferred node's schedule, which starts at the earliest slot that it owns.
    pub fn preferred(owns_even_slots: bool, slot_length: Duration) -> Self {
        Self { first_slot: u32::from(!owns_even_slots), slot_length }
    }

    /// The non-preferred node's schedule, which starts after the preferred node's and no sooner than `delay`.
    pub fn non_preferred(owns_even_slots: bool, slot_length: Duration, delay: Duration) -> Self {
        let delayed = delay.as_millis().div_ceil(slot_length.as_millis().max(1));
        let least = u32::try_from(delayed).unwrap_or(u32::MAX - 1).max(1);
        Self {
            first_slot: least.saturating_add(u32::from((least % 2 == 0) != owns_even_slots)),
            slot_length,
        }
    }

    /// How long the node waits after the fence device has first responded.
    pub fn delay(self) -> Duration {
        self.slot_length.saturating_mul(self.first_slot)
    }

    /// Whether the node may send a power-off. Counting the delay from the device's first response keeps
    /// the preference when the devices become reachable only after the split.
    pub fn is_due(self, since_split: Duration, since_response: Duration) -> bool {
        let Some(time) = since_split.checked_sub(GRACE) else { return false };
        let (time, slot) = (time.as_millis(), self.slot_length.as_millis().max(1));
        since_response >= self.delay()
            && time / slot >= u128::from(self.first_slot)
            && time / slot % 2 == u128::from(self.first_slot % 2)
            && time % slot < WINDOW.as_millis()
    }
}

/// Whether one of two voters may become the only voter once its peer is off.
///
/// Only a node that has been a member in its current incarnation has every committed entry. After a
/// restart, its peer may have continued alone in the meantime.
pub fn may_take_over(own_state: NodeState, incarnation: Incarnation) -> bool {
    own_state == NodeState::Member(incarnation)
}

/// Whether a Raft log that records `own_state` for this node was written by the node's previous daemon. Any other log
/// may have been restored from a backup.
pub fn is_own_latest_log(own_state: NodeState, incarnation: Incarnation) -> bool {
    match own_state {
        NodeState::Member(it) => it.boot == incarnation.boot,
        NodeState::Left(it) => {
            it.boot == incarnation.boot && it.start.0.saturating_add(1) == incarnation.start.0
        }
        NodeState::Unknown | NodeState::Lost(_) | NodeState::Fenced(_) => false,
    }
}

/// The state of a node's Raft log, as reported to a sole voter that has just started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LogState {
    /// The term and index of the node's last Raft entry.
    pub last: (Term, u64),
    /// Whether the node is the only voter according to its own Raft log.
    pub is_sole_voter: bool,
    /// Whether the node is the Raft leader, or may elect itself at any moment.
    #[serde(rename = "is_in_charge")]
    pub can_lead: bool,
}

impl LogState {
    /// Whether the sole voter with this log may elect itself, given its peer's log.
    ///
    /// A genuine sole voter has written every entry since its peer lost the vote, so the peer's log
    /// cannot be newer.
    pub fn supersedes(self, peer: Self, wins_ties: bool) -> bool {
        let is_tie_won = self.last == peer.last && (wins_ties || !peer.is_sole_voter);
        !peer.can_lead && (self.last > peer.last || is_tie_won)
    }
}
