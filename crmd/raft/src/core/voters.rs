//! Moves votes between the members.

use std::collections::BTreeSet;

use raft::StateRole;
use rota_types::{NodeId, Term};

use super::Replica;
use crate::{LogIndex, LogStore, Position, Role, members, raft_types as types};

impl<S: LogStore> Replica<S> {
    /// Whether this leader could give a learner a vote now.
    #[must_use]
    pub fn is_caught_up(&self, node: NodeId) -> bool {
        self.catch_up_status(u64::from(node.0)).caught_up
    }

    /// Proposes `voters` as the voters, and returns whether it did. It does not while another change is under way,
    /// while a new voter lags, or if the change would cost this leader its vote or its majority.
    ///
    /// Several nodes change in one step, by joint consensus. One at a time, moving a vote would pass through an even
    /// number of voters, in which the failure that often accompanies the first one would cost the quorum.
    pub fn change_voters(&mut self, voters: &BTreeSet<NodeId>) -> bool {
        let wanted: BTreeSet<u64> = voters.iter().map(|node| u64::from(node.0)).collect();
        let config = self.current_config();
        let is_ready =
            |node: &u64| config.conf.voters.contains(node) || self.catch_up_status(*node).caught_up;
        let reachable = wanted.iter().filter(|node| self.has_contact_within_lease(**node));
        let may_change = self.role() == Role::Leader
            && self.pending_ready.is_none()
            && self.unlogged_change.is_none()
            && self.requested_changes.is_empty()
            && !self.raw_node.raft.has_pending_conf()
            && config.conf.voters_outgoing.is_empty()
            && wanted.contains(&self.me)
            && wanted.iter().all(is_ready)
            && reachable.count() > wanted.len() / 2;
        members::change_of_voters(config, &wanted).filter(|_| may_change).is_some_and(|change| {
            self.raw_node.propose_conf_change(Vec::new(), types::change_to_raft(&change)).is_ok()
        })
    }

    /// The last committed position, if `peer` has it and this replica could not restart as the sole voter.
    #[must_use]
    pub fn commit_shared_with(&self, peer: NodeId) -> Option<Position> {
        let (raft, peer) = (&self.raw_node.raft, u64::from(peer.0));
        let committed = raft.raft_log.committed;
        let has_it = match raft.state {
            StateRole::Leader => {
                self.current_config().conf.voters.contains(&peer)
                    && raft.prs().get(peer).is_some_and(|it| it.matched >= committed)
            }
            _ => raft.leader_id == peer && raft.commit_to_current_term(),
        };
        let is_settled = self.is_quorate()
            && !self.is_only_voter()
            && self.unlogged_change.is_none()
            && !self.unsynced.has_barrier();
        let term = raft.raft_log.term(committed).ok().filter(|_| has_it && is_settled)?;
        Some(Position { term: Term(term), index: LogIndex(committed) })
    }

    /// The data of the entries that are in the log but not applied, and so may be committed elsewhere. None if they
    /// cannot be read.
    #[must_use]
    pub fn unapplied_data(&self) -> Option<Vec<Vec<u8>>> {
        Some(self.unapplied_entries()?.into_iter().map(|entry| entry.data).collect())
    }
}
