//! The way of proposals into the Raft log: this node's own and, on the leader, its peers'.

use rota_replica::{LogStore, Role};

use super::Node;
use crate::consensus::validation::Validation;
use crate::event::Now;
use crate::protocol::entry::{Entry, Proposal};

impl<S: LogStore> Node<S> {
    /// Sends this node's proposals. Returns whether anything was appended to its own log.
    pub(super) fn send_proposals(&mut self, now: Now) -> bool {
        self.refuse_old_wishes_to_fence(now);
        self.fit_proposals_to_level(now);
        // The resent proposals would pile up in the log.
        if self.stall.is_some() && self.replica.leader() == Some(self.config.me) {
            return false;
        }
        let is_introduced = self.unannounced_level().is_none();
        let (replica, validation) = (&mut self.replica, &mut self.validation);
        let appended = self.proposals.send(now, replica, validation, is_introduced, &mut self.todo);
        self.admit_next() || appended
    }

    /// Takes a peer's proposal. Dropping it is safe: the peer resends it until it is committed.
    pub(super) fn propose_for(&mut self, now: Now, mut bytes: Vec<u8>) {
        if !matches!(self.replica.role(), Role::Leader | Role::Elected) || self.stall.is_some() {
            return;
        }
        // An entry that a replica cannot decode would stop its daemon.
        let Ok(mut proposal) = Proposal::decode(&bytes) else { return };
        // A deposed DC may forward its last decisions.
        if matches!(proposal.entry, Entry::Dispatch(_)) {
            return;
        }
        let is_redated = proposal.put_on_clock(now.wall);
        if Validation::covers(&proposal.entry) {
            return self.validation.enqueue(proposal);
        }
        if self.state.is_unversioned() && !proposal.entry.is_unversioned() {
            return;
        }
        if is_redated && let Ok(redated) = proposal.encode() {
            bytes = redated;
        }
        let _busy = self.replica.propose(bytes);
    }

    fn admit_next(&mut self) -> bool {
        // The controller exists once the entries of earlier terms are applied.
        let is_dc = self.controller.as_ref().is_some_and(|dc| dc.term() == self.replica.term());
        if !is_dc || !self.consistency.is_trusted() {
            return false;
        }
        let Some(proposal) = self.validation.next(self.replica.applied()) else { return false };
        // A node may have been rolled back since the proposer checked. Actions in flight end first.
        if let Entry::Finalize { level } = proposal.entry
            && (self.why_not_finalize(level).is_some()
                || self.controller.as_ref().is_some_and(|dc| dc.has_unlogged_actions(&self.state)))
        {
            return false;
        }
        self.validation.append(proposal, &self.state, &mut self.replica)
    }
}
