//! Read-only accessors of a node.

use rota_ids::{Moment, NodeId, NodeName};
use rota_membership::Hearing;
use rota_replica::{LogStore, Members, Replica};

use super::Node;
use crate::controller::Controller;
use crate::legacy::local::Local;
use crate::state::ClusterState;

impl<S: LogStore> Node<S> {
    /// The state after all applied entries.
    pub fn state(&self) -> &ClusterState {
        &self.state
    }

    /// The replicated log.
    pub fn replica(&self) -> &Replica<S> {
        &self.replica
    }

    /// The replica's members.
    pub fn members(&self) -> Members {
        Members::clone(&self.replica.members())
    }

    /// The executor of a cluster below feature level 31; idle from then on.
    pub fn local(&self) -> &Local {
        &self.execution.legacy.local
    }

    /// The Raft leader, if known.
    pub fn leader(&self) -> Option<NodeId> {
        self.replica.leader()
    }

    /// Whether this node is a member and in contact with a Raft majority.
    pub fn is_quorate(&self) -> bool {
        self.replica.is_quorate() && self.state.is_member(self.config.me, self.config.life)
    }

    /// Whether this node is the DC and has no pending work. Stalled disks may be holding back failures.
    pub fn is_idle(&self) -> bool {
        self.stall.is_none() && self.controller.as_ref().is_some_and(Controller::is_idle)
    }

    /// Fencing jobs and how far each is; empty when this node is not the DC.
    pub fn fencing_jobs(&self) -> Vec<(NodeName, rota_fencing::Phase)> {
        self.fencing.fencer.jobs().map(|job| (job.target.clone(), job.phase)).collect()
    }

    /// When the next monitor is due, for which the node must be woken between ticks.
    pub fn next_wake(&self) -> Option<Moment> {
        self.execution.next_wake()
    }

    /// Whether the heartbeats of a node that still counts as reachable have stopped.
    pub fn is_quiet(&self, node: rota_ids::NodeId) -> bool {
        self.neighbours.is_quiet(node)
    }

    /// The incarnations of peers that have announced their shutdown.
    pub fn goodbyes(&self) -> impl Iterator<Item = (NodeId, rota_ids::Incarnation)> {
        self.neighbours.goodbyes()
    }

    /// The latest reachability matrix.
    pub fn hearing(&self) -> &Hearing {
        self.neighbours.hearing()
    }
}
