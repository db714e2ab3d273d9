//! A snapshot of a node's state for status reports. It is cheap to take on the event loop; reports are built from it
//! elsewhere.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rota_cib::Cib;
use rota_cib::zone::Zone;
use rota_membership::Reachability;
use rota_types::{NodeId, NodeName, Term, Text, WallTime};

use crate::cib;
use crate::consensus::consistency::ReplicaStatus;
use crate::consensus::stall::CommitStall;
use crate::node::Node;
use crate::protocol::entry::OperationResult;
use crate::protocol::pending_actions::PendingActions;
use crate::protocol::timers::Timers;
use crate::remote::RemoteObservations;
use crate::state::ClusterState;
use crate::voting::Obstacle;

/// A snapshot of what one node knows about the cluster, from which status reports are built.
#[derive(Clone, Debug)]
pub struct StatusSnapshot {
    /// The replicated state. Its CIB is shared, not copied.
    pub state: ClusterState,
    /// The leader, if known.
    pub leader: Option<NodeId>,
    /// Whether this node has quorum.
    pub quorum: bool,
    /// The Raft term.
    pub term: Term,
    /// The Raft voters.
    pub voters: BTreeSet<NodeId>,
    /// The reachability matrix: which nodes receive which other nodes' heartbeats.
    pub reachability: Reachability,
    /// Members that have announced their shutdown. Without quorum, they remain in the committed membership.
    pub departed: BTreeSet<NodeId>,
    /// The cluster's pending actions and fencing operations.
    pub pending: PendingActions,
    /// Why resources are stopped or blocked; known only to the DC.
    pub blocked_reasons: BTreeMap<Text, Text>,
    /// The time zone for rules.
    pub zone: Zone,
    /// The release and replica health of each reachable node that reports them.
    pub replicas: BTreeMap<NodeId, ReplicaStatus>,
    /// This node's uncommitted results, while it cannot commit.
    uncommitted_results: Vec<OperationResult>,
    /// Whether a two-node fence race is undecided.
    pub(crate) is_in_fence_race: bool,
    /// How many attribute writes in `state` are not committed.
    pub(crate) provisional_writes: usize,
    /// The primitives that may be promoted only on one node, with that node.
    pub(crate) held_promotions: BTreeMap<Text, NodeName>,
    /// The absent nodes that keep this node from gaining quorum, and the reason.
    pub(crate) obstacle: Option<Obstacle>,
    /// Why this node has no usable state yet, if it has an old store.
    pub(crate) import_wait: Option<crate::import::ImportWait>,
    /// Why nothing can be committed, if disks are the cause.
    pub(crate) commit_stall: Option<CommitStall>,
    pub(crate) remotes: RemoteObservations,
    /// The timeouts that follow from the failure detection time.
    pub(crate) timers: Timers,
    /// The members that are silent, but not lost yet.
    pub(crate) suspects: BTreeSet<NodeId>,
    /// The tickets that this node treats as revoked, although the log may record them as granted.
    lost_tickets: BTreeSet<Text>,
}

impl StatusSnapshot {
    /// Takes the snapshot.
    pub fn capture(node: &Node) -> Self {
        let quorum = node.is_quorate();
        let can_commit = quorum && node.commit_stall().is_none();
        let uncommitted_results = if can_commit {
            Vec::new()
        } else {
            node.execution().uncommitted_results().cloned().collect()
        };
        let members = &node.state().view.members;
        let departed = node
            .departed_peers()
            .filter(|(peer, incarnation)| members.get(peer) == Some(incarnation));
        let replicas = node.replica_statuses();
        let is_consistent =
            |id: &NodeId| replicas.get(id).is_none_or(|it| !it.diverged && !it.is_importing);
        Self {
            departed: departed.map(|(peer, _)| peer).collect(),
            state: node.readable_state(),
            leader: node.leader().filter(is_consistent),
            quorum,
            term: node.replica().term(),
            voters: node.members().voters,
            reachability: node.reachability().clone(),
            pending: node.pending_actions(),
            blocked_reasons: node.blocked_reasons(),
            zone: node.zone().clone(),
            replicas,
            uncommitted_results,
            is_in_fence_race: node.serves_without_peer(),
            provisional_writes: node.provisional_write_count(),
            held_promotions: node.held_promotions(),
            obstacle: node.obstacle(),
            import_wait: node.import_wait(),
            commit_stall: node.commit_stall().cloned(),
            remotes: node.remote_observations(),
            timers: node.timers(),
            suspects: node.suspects(),
            lost_tickets: node.lost_tickets(),
        }
    }

    /// The highest feature level that a member supports; none if it has not reported one.
    pub fn supported_level(&self, node: NodeId) -> Option<u32> {
        self.state.view.members.get(&node)?;
        self.replicas.get(&node).map(|status| status.level)
    }

    /// The committed CIB with pending operations and the results that this node cannot commit.
    pub fn cib(&self) -> Arc<Cib> {
        let mut cib = Arc::clone(&self.state.cib);
        for result in &self.uncommitted_results {
            let Some(member) = self.state.node_named(&result.node) else { continue };
            for change in cib::changes_for_result(&cib, member.id, result) {
                // A change that fails must not hide the rest of the status.
                let _ =
                    rota_cib::change::apply(Arc::make_mut(&mut cib), &change, WallTime::default());
            }
        }
        for change in self.uncommitted_losses().chain(self.uncommitted_reboots()) {
            let _ = rota_cib::change::apply(Arc::make_mut(&mut cib), &change, WallTime::default());
        }
        if self.pending.orders.iter().any(|request| request.pending_record.is_some()) {
            self.pending.add_pending_records(Arc::make_mut(&mut cib));
        }
        if !self.lost_tickets.is_empty() {
            cib::revoke_tickets(Arc::make_mut(&mut cib), &self.lost_tickets);
        }
        // Clients base their changes on this version, so it must not count what is only displayed.
        if cib.header.version != self.state.cib.header.version {
            Arc::make_mut(&mut cib).header.version = self.state.cib.header.version;
        }
        cib
    }

    /// The committed CIB without operation history, with the revocations of tickets that this node cannot commit.
    pub fn cib_without_history(&self) -> Cib {
        let mut cib = self.state.cib.without_history();
        cib::revoke_tickets(&mut cib, &self.lost_tickets);
        cib
    }

    /// CIB changes that clear the status of members that have rebooted, while there is no quorum to record that.
    fn uncommitted_reboots(&self) -> impl Iterator<Item = rota_cib::change::Change> {
        let rebooted = self.state.view.members.iter().filter(|(node, logged)| {
            !self.quorum
                && self
                    .reachability
                    .rows
                    .get(node)
                    .is_some_and(|it| it.incarnation.boot != logged.boot)
        });
        rebooted.map(|(node, _)| cib::clear_node_status(*node))
    }

    /// CIB changes that mark unreachable members as lost while there is no quorum to record the loss. Without them,
    /// clients would see an unclean node as online.
    fn uncommitted_losses(&self) -> impl Iterator<Item = rota_cib::change::Change> {
        let is_lost = |node: &&NodeId| {
            !self.quorum
                && !self.reachability.rows.contains_key(node)
                && !self.departed.contains(node)
        };
        let lost = self.state.view.members.keys().filter(is_lost);
        lost.filter_map(|node| {
            Some(cib::mark_node_lost(
                *node,
                self.state.name_of(*node)?,
                self.state.is_idle_witness(*node),
            ))
        })
        .flatten()
    }
}
