//! Runs the comparison of replicas, and keeps a diverged one from leading.

use std::collections::BTreeMap;

use rota_ids::{NodeId, Text};
use rota_replica::{LogStore, Role};

use super::Node;
use crate::consensus::consistency::{Reachable, ReplicaStatus};
use crate::event::{Effect, Now};
use crate::protocol::level::VALIDATED;
use crate::protocol::message::Message;
use crate::retries::Retry;

impl<S: LogStore> Node<S> {
    /// Sets the release that this node reports to its peers.
    pub fn set_version(&mut self, version: Text) {
        self.consistency.update(|own| own.version = version);
    }

    /// Sets whether this replica is diverged. At start, pass the last [`Effect::Diverged`].
    pub fn set_diverged(&mut self, diverged: bool) {
        self.consistency.update(|own| own.diverged = diverged);
        self.replica.set_quarantined(diverged);
    }

    /// Whether this replica's state differs from the cluster's.
    pub const fn is_diverged(&self) -> bool {
        self.consistency.own().diverged
    }

    /// The statuses of this node and of its reachable peers. Releases before 0.2 send none.
    pub fn replica_statuses(&self) -> BTreeMap<NodeId, ReplicaStatus> {
        let reachable = self.neighbours.lives().collect();
        self.consistency.all(&reachable).map(|(node, status)| (node, status.clone())).collect()
    }

    pub(super) fn status_of_peer(&self, peer: NodeId) -> Option<&ReplicaStatus> {
        self.consistency.of(peer, self.neighbours.life_of(peer)?)
    }

    /// A reachable voter that can take over the leadership.
    pub(super) fn successor(&self) -> Option<NodeId> {
        let members = self.replica.members();
        let is_sound = |peer| {
            self.status_of_peer(peer).is_none_or(|status| !status.diverged && !status.disk_stalled)
        };
        self.neighbours.heard().find(|peer| members.voters.contains(peer) && is_sound(*peer))
    }

    pub(super) fn compare_at(&mut self, now: Now, leader: NodeId, index: u64) {
        if index >= self.replica.applied().0 && self.supported_level() >= VALIDATED {
            self.consistency.begin(now.moment, leader, index);
        }
    }

    pub(super) fn check_consistency(&mut self, now: Now) {
        if self.supported_level() < VALIDATED {
            return;
        }
        let reachable: Reachable = self.neighbours.lives().collect();
        let role = self.replica.role();
        if role == Role::Leader && self.consistency.is_due(now.moment, &reachable) {
            // No replica can have applied more than this when the request arrives.
            let index = self.replica.last_index().0;
            self.compare_at(now, self.config.me, index);
            let request = |&to| Effect::Peer { to, message: Message::CompareState { index } };
            self.todo.extend(reachable.keys().map(request));
        }
        self.todo.extend(self.consistency.capture(self.replica.applied().0, &self.state));
        if let Some(diverged) =
            self.consistency.judge(now.moment, &reachable, &self.replica.members(), &self.state)
        {
            self.set_diverged(diverged);
            self.todo.push(Effect::Diverged(diverged));
            if role == Role::Leader {
                self.role_changed(now, Some(self.config.me), self.replica.term(), role);
            }
        }
        self.consistency.publish(now.moment, &reachable, &mut self.todo);
        if role == Role::Leader
            && self.is_diverged()
            && let Some(successor) = self.successor()
            && self.retries.take_turn(Retry::HandOver, now.moment)
        {
            let _already_deposed = self.replica.transfer_leadership(successor);
        }
    }
}
