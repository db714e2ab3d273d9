//! What others may read of a node.

use rota_ids::{Moment, NodeId, NodeName};
use rota_membership::Hearing;
use rota_replica::{LogStore, Members, Replica};

use super::Node;
use crate::controller::Controller;
use crate::legacy::local::Local;
use crate::state::ClusterState;

impl<S: LogStore> Node<S> {
    /// The state that all entries applied so far have made.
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

    /// Who leads, if known.
    pub fn leader(&self) -> Option<NodeId> {
        self.replica.leader()
    }

    /// Whether this node may act: it belongs to the view and hears the majority through raft.
    pub fn is_quorate(&self) -> bool {
        self.replica.is_quorate() && self.state.is_member(self.config.me, self.config.life)
    }

    /// Whether this node is the DC and has nothing left to plan, to order or to wait for.
    pub fn is_idle(&self) -> bool {
        self.controller.as_ref().is_some_and(Controller::is_idle)
    }

    /// Fencing jobs and how far each is; empty when this node is not the DC.
    pub fn fencing_jobs(&self) -> Vec<(NodeName, rota_fencing::Phase)> {
        self.fencing.fencer.jobs().map(|job| (job.target.clone(), job.phase)).collect()
    }

    /// When this node wants to be woken besides its ticks; monitors are due then.
    pub fn next_wake(&self) -> Option<Moment> {
        self.execution.next_wake()
    }

    /// Whether a node that counts as heard has fallen silent.
    pub fn is_quiet(&self, node: rota_ids::NodeId) -> bool {
        self.neighbours.is_quiet(node)
    }

    /// The lives of peers whose last word was a goodbye.
    pub fn goodbyes(&self) -> impl Iterator<Item = (NodeId, rota_ids::Incarnation)> {
        self.neighbours.goodbyes()
    }

    /// Who hears whom, as last told by the membership layer.
    pub fn hearing(&self) -> &Hearing {
        self.neighbours.hearing()
    }
}
