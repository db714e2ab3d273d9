//! Quarantines a replica whose Raft log is intact, but whose applied state must not be copied to peers.

use raft::StateRole;

use super::Replica;
use crate::LogStore;
use crate::record::{Message, MessageType};

/// How long the other voters get to elect a leader: 10 s.
const ELECTION_HEAD_START_TICKS: u32 = 200;

/// The state of a quarantine.
#[derive(Debug, Default)]
pub(super) struct Quarantine {
    leaderless_ticks: u32,
}

impl<S: LogStore> Replica<S> {
    /// Starts or ends a quarantine. A quarantined replica votes and stores entries, but sends no
    /// snapshot and declines leadership transfers.
    ///
    /// A quarantined replica campaigns only after the others have failed to elect a leader, because it may hold
    /// committed entries that they lack. If it wins, the caller must transfer the leadership.
    pub fn set_quarantined(&mut self, is_quarantined: bool) {
        self.quarantine = is_quarantined.then(Quarantine::default);
    }

    /// Counts the time without a leader, and says whether the quarantine forbids a campaign.
    pub(super) fn quarantine_forbids_campaign(&mut self, ticked: bool) -> bool {
        let is_alone = self.is_only_voter();
        let Some(Quarantine { leaderless_ticks }) = &mut self.quarantine else { return false };
        let raft = &self.raw_node.raft;
        let has_leader = raft.leader_id != raft::INVALID_ID || raft.state == StateRole::Leader;
        *leaderless_ticks =
            if has_leader { 0 } else { leaderless_ticks.saturating_add(u32::from(ticked)) };
        !is_alone && *leaderless_ticks < ELECTION_HEAD_START_TICKS
    }

    /// Whether this replica is quarantined and the message is of this type.
    pub(super) fn quarantine_drops(&self, message: &Message, kind: MessageType) -> bool {
        self.quarantine.is_some() && message.msg_type == i32::from(kind)
    }
}
