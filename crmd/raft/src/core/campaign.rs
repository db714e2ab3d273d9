//! Starts campaigns on ticks and when the leader is lost.

use raft::StateRole;
use rota_types::NodeId;

use super::Replica;
use crate::election_timer::ElectionState;
use crate::{Error, LogStore};

impl<S: LogStore> Replica<S> {
    /// Whether this replica is the only voter.
    #[must_use]
    pub fn is_sole_voter(&self) -> bool {
        self.is_only_voter()
    }

    /// Sets whether this replica campaigns while it is the only voter. By default it does.
    pub const fn allow_self_election(&mut self, is_allowed: bool) {
        self.may_elect_itself = is_allowed;
    }

    pub(super) fn tick(&mut self) -> Result<(), Error> {
        self.ticks += 1;
        if self.term_and_start_tick.0 != self.raw_node.raft.term {
            self.term_and_start_tick = (self.raw_node.raft.term, self.ticks);
        }
        if !self.is_election_tick() || self.is_syncing_vote() {
            self.raw_node.raft.election_elapsed =
                self.raw_node.raft.election_elapsed.saturating_sub(1);
        }
        self.raw_node.tick();
        self.unsynced.tick();
        self.limit_commit_lag();
        self.retry_snapshots();
        self.campaign_if_due(true)
    }

    pub(super) fn on_leader_lost(&mut self, leader: NodeId, rank: u32) -> Result<(), Error> {
        let lost = u64::from(leader.0);
        let current_leader = self.raw_node.raft.leader_id;
        if self.raw_node.raft.state == StateRole::Leader
            || (current_leader != 0 && current_leader != lost)
        {
            return Ok(());
        }
        let term = self.raw_node.raft.term;
        if self.raw_node.raft.state == StateRole::Follower {
            // Forget the leader, because a follower with a live leader refuses to grant votes (Raft §6: disruptive
            // servers).
            self.raw_node.raft.become_follower(term, raft::INVALID_ID);
        }
        self.elector.on_leader_lost(lost, term, rank);
        self.campaign_if_due(false)
    }

    fn is_syncing_vote(&self) -> bool {
        self.raw_node.raft.leader_id == raft::INVALID_ID && self.unsynced.has_held_vote()
    }

    fn campaign_if_due(&mut self, ticked: bool) -> Result<(), Error> {
        if self.is_syncing_vote() {
            return Ok(());
        }
        let is_forbidden = self.quarantine_forbids_campaign(ticked)
            || self.is_only_voter() && !self.may_elect_itself;
        let raft = &self.raw_node.raft;
        // A sole voter leads at once, and raft-rs panics if a new leader has unpersisted entries.
        if self.is_only_voter() && raft.raft_log.persisted < raft.raft_log.last_index() {
            return Ok(());
        }
        let state = ElectionState {
            is_sole_voter: self.is_only_voter(),
            is_leader: raft.state == StateRole::Leader,
            leader_known: raft.leader_id != raft::INVALID_ID,
            may_campaign: raft.promotable() && !is_forbidden,
            waits_for_votes: raft.state == StateRole::Candidate && raft.prs().tally_votes().1 == 0,
            election_elapsed: u32::try_from(raft.election_elapsed).unwrap_or(u32::MAX),
            vote_delay_ticks: self.unsynced.vote_delay_ticks(),
            voted_for_other: raft.vote != raft::INVALID_ID && raft.vote != self.me,
            term: raft.term,
        };
        if self.elector.is_due(state, ticked) {
            self.raw_node.raft.election_elapsed = 0;
            self.raw_node.campaign().map_err(|error| Error::Raft(error.to_string()))?;
        }
        Ok(())
    }
}
