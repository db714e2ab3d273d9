//! Getters and setters of a node, which delegate to its components.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_cib::zone::Zone;
use rota_execution::executor::action_request::FencingToken;
use rota_membership::Reachability;
use rota_raft::{Members, Position, Replica};
use rota_types::{BootId, Moment, NodeId, NodeName, Text};

use super::Node;
use crate::activity::Sources;
use crate::consensus::stall::CommitStall;
use crate::controller::Controller;
use crate::event::Now;
use crate::execution::Execution;
use crate::import::{ImportWait, KnownVersions};
use crate::protocol::disk::DiskReport;
use crate::protocol::entry::Member;
use crate::protocol::message::ReplicaStatus;
use crate::protocol::pending_actions::PendingActions;
use crate::remote::RemoteObservations;
use crate::restore::{self, RestoreError};
use crate::state::ClusterState;
use crate::voting::{Obstacle, is_hold_pending};
use crate::{request_checks, upgrade};

impl Node {
    /// The state after all applied entries.
    pub fn state(&self) -> &ClusterState {
        &self.cx.state
    }

    /// The replicated log.
    pub fn replica(&self) -> &Replica {
        &self.cx.replica
    }

    /// The Raft voters and learners.
    pub fn members(&self) -> Members {
        Members::clone(&self.cx.replica.members())
    }

    /// A node's entry in the roster (the list of configured cluster nodes).
    pub fn member(&self, node: NodeId) -> Option<&Member> {
        self.cx.state.roster.get(&node)
    }

    /// The Raft leader, if known.
    pub fn leader(&self) -> Option<NodeId> {
        self.cx.replica.leader()
    }

    /// Whether this node is a member and in contact with a Raft majority.
    pub fn is_quorate(&self) -> bool {
        self.cx.is_quorate()
    }

    /// Whether this node is the DC and has no pending work. False during a commit stall, which may hide failures.
    pub fn is_idle(&self) -> bool {
        self.commit_stall().is_none() && self.controller.as_ref().is_some_and(Controller::is_idle)
    }

    /// Whether messages from the node `from` are accepted. Unknown nodes are accepted, because they may have been added
    /// after the end of the local log. IDs are never reused, so removed nodes are always recognized.
    pub fn accepts_messages_from(&self, from: NodeId) -> bool {
        !self.cx.state.was_removed(from)
    }

    /// Whether the heartbeats of a node that still counts as reachable have stopped.
    pub fn has_missed_heartbeats(&self, node: rota_types::NodeId) -> bool {
        self.cx.peers.has_missed_heartbeats(node)
    }

    /// The timeouts that follow from the failure detection time.
    pub fn timers(&self) -> crate::protocol::timers::Timers {
        self.cx.timers()
    }

    /// The members that are silent, but not lost yet.
    pub fn suspects(&self) -> BTreeSet<NodeId> {
        self.cx.peers.suspect_members(&self.cx.state)
    }

    /// The incarnations of peers that have announced their shutdown.
    pub fn departed_peers(&self) -> impl Iterator<Item = (NodeId, rota_types::Incarnation)> {
        self.cx.peers.departed_peers()
    }

    /// The latest reachability matrix.
    pub fn reachability(&self) -> &Reachability {
        self.cx.peers.reachability()
    }

    /// When the next monitor is due, for which the node must be woken between ticks.
    pub fn next_wake(&self) -> Option<Moment> {
        self.execution.next_wake()
    }

    /// Records that the previous daemon of this boot shut down cleanly, whether or not its runtime state is readable.
    pub fn started_after_shutdown(&mut self) {
        self.execution.record_shutdown();
    }

    /// Sets the versions that the import of an old store must reproduce. Call it before the first iteration.
    pub fn set_known_versions(&mut self, versions: KnownVersions) {
        self.import.set_known_versions(versions);
    }

    /// Whether this replica has an old store, and no usable state yet.
    pub const fn is_importing(&self) -> bool {
        self.import.is_pending()
    }

    pub(crate) fn import_wait(&self) -> Option<ImportWait> {
        self.import.wait(&self.cx, &self.health)
    }

    /// Whether this node's shutdown has been requested.
    pub const fn is_leaving(&self) -> bool {
        self.shutdown.is_requested()
    }

    /// Whether the other nodes keep quorum when this node leaves.
    pub fn others_keep_quorum(&self) -> bool {
        self.cx.others_keep_quorum()
    }

    /// Whether the watchdog should have reset this host by now. The loop must then report no progress: peers do not
    /// consider a stalled node fenced while its heartbeats arrive.
    pub fn is_watchdog_overdue(&self, now: Moment) -> bool {
        self.watchdog.is_overdue(now, &self.cx, &self.execution)
    }

    /// The proof that a pending manual request has powered off its target, if that has cost the quorum. It only informs
    /// the client: recovery still waits for a committed result.
    pub fn uncommitted_fencing(&self, target: &NodeName) -> Option<rota_fencing::Proof> {
        crate::fencing::uncommitted_proof(target, &self.cx, &self.health)
    }

    /// The target and phase of each fencing job; empty when this node is not the DC.
    pub fn fencing_jobs(&self) -> Vec<(NodeName, rota_fencing::Phase)> {
        self.fencing.jobs().map(|job| (job.target.clone(), job.phase)).collect()
    }

    /// The members that are not fenced because they are needed for quorum; empty unless this node is the DC.
    pub fn members_needed_for_quorum(&self) -> BTreeSet<Text> {
        self.controller
            .as_ref()
            .map(|it| it.members_needed_for_quorum(&self.cx.state))
            .unwrap_or_default()
    }

    /// The cluster's current activity, as far as this node knows.
    pub fn pending_actions(&self) -> PendingActions {
        let Self { fencing, watchdog_expiry: expiry, .. } = self;
        self.activity
            .current(&Sources { controller: self.controller.as_ref(), fencing, expiry }, &self.cx)
    }

    /// Why resources are stopped or blocked; empty unless this node is the DC.
    pub fn blocked_reasons(&self) -> BTreeMap<Text, Text> {
        self.controller
            .as_ref()
            .map(|controller| controller.blocked_resources().clone())
            .unwrap_or_default()
    }

    /// The cluster's pending actions, as one line of text each.
    pub fn pending_action_lines(&self) -> Vec<Text> {
        self.pending_actions().descriptions()
    }

    /// The boot ID of a connected remote node that responds to this member, and how long the cluster would need to
    /// detect that node's loss.
    pub fn remote_boot(&self, node: NodeId) -> Option<(BootId, Duration)> {
        self.remotes
            .responding_boot(node, &self.cx.state)
            .filter(|_| self.is_quorate() && !self.is_diverged())
    }

    pub(crate) fn lost_tickets(&self) -> BTreeSet<Text> {
        self.tickets.uncommitted_losses().clone()
    }

    pub(crate) fn remote_observations(&self) -> RemoteObservations {
        self.remotes.observations(&self.cx)
    }

    /// Sets the time zone for rules while this node leads. The default is UTC.
    pub fn set_zone(&mut self, zone: Zone) {
        self.cx.zone = zone;
    }

    /// The time zone for rules.
    pub fn zone(&self) -> &Zone {
        &self.cx.zone
    }

    /// Sets the release that this node reports to its peers.
    pub fn set_version(&mut self, version: Text) {
        self.health.update_status(|own| own.version = version);
    }

    /// Limits the feature level that this node supports. For simulations of mixed clusters.
    pub fn set_level(&mut self, level: u32) {
        self.health.update_status(|own| own.level = level);
    }

    /// The highest feature level that this node supports.
    pub const fn supported_level(&self) -> u32 {
        self.health.own_status().level
    }

    /// Why the cluster cannot be raised to `level` now.
    pub fn finalize_blocker(&self, level: u32) -> Option<Text> {
        upgrade::check_finalize(level, &self.cx, &self.health).err().map(|it| it.to_string().into())
    }

    /// Sets whether this replica is diverged. At start, pass the last [`crate::Output::RecordDivergence`].
    pub fn set_diverged(&mut self, diverged: bool) {
        self.health.set_diverged(diverged, &mut self.cx);
    }

    /// Whether this replica's state differs from the cluster's.
    pub const fn is_diverged(&self) -> bool {
        self.health.is_diverged()
    }

    /// The statuses of this node and of its reachable peers.
    pub fn replica_statuses(&self) -> BTreeMap<NodeId, ReplicaStatus> {
        self.health.statuses(&self.cx)
    }

    /// Sets what this node reports about its disk.
    pub(crate) fn update_disk_report(&mut self, report: DiskReport) {
        if self.health.own_status().disk != report {
            self.health.update_status(|own| own.disk = report);
        }
    }

    /// Why this node and its reachable peers cannot commit, if their disks are the cause.
    pub const fn commit_stall(&self) -> Option<&CommitStall> {
        self.health.commit_stall()
    }

    /// The reachable nodes, including this one, that cannot acknowledge entries because their disks are stalled.
    pub fn stalled_nodes(&self) -> Vec<NodeId> {
        self.health.stalled_statuses(&self.cx).into_keys().collect()
    }

    /// Starts a new log from a [`ClusterState::without_status`] that was saved at this position. All
    /// nodes stay members, copy the new log, and probe their resources before anything is started.
    ///
    /// # Errors
    /// Fails unless every node is reachable and has no Raft log, and this node has the newest saved copy.
    pub fn restore_configuration(
        &mut self,
        now: Now,
        saved: ClusterState,
        at: Position,
    ) -> Result<(), RestoreError> {
        self.cx.now = now;
        restore::start_log(saved, at, &mut self.cx, &self.health)
    }

    /// Whether this node keeps its resources without quorum, because its only peer would have to fence it first.
    pub fn serves_without_peer(&self) -> bool {
        self.voting.wait().is_some_and(|it| it.keeps_resources)
    }

    /// The state that local clients see: the committed one, with the provisional attribute writes.
    pub fn readable_state(&self) -> ClusterState {
        self.provisional.overlay(&self.cx)
    }

    /// The primitives that may be promoted only on one node, including those whose hold this node cannot commit yet.
    pub(crate) fn held_promotions(&self) -> BTreeMap<Text, NodeName> {
        let (state, mut held) = (&self.cx.state, self.cx.state.held_promotions());
        for peer in state.roster.values().filter(|it| is_hold_pending(it.id, &self.cx)) {
            let resources = state.possibly_promoted_on(peer.id).into_iter();
            held.extend(resources.map(|id| (id, peer.name.clone())));
        }
        held
    }

    pub(crate) const fn provisional_write_count(&self) -> usize {
        self.provisional.count()
    }

    /// The absent nodes that keep this node from gaining quorum, and the reason.
    pub(crate) fn obstacle(&self) -> Option<Obstacle> {
        self.voting.obstacle().cloned()
    }

    /// Whether the tie-breaker shows that the absent peer has continued without this node.
    pub fn is_outdated_by_tie_breaker(&self) -> bool {
        self.voting.obstacle().is_some_and(Obstacle::is_outdated)
    }

    /// The owners of the records of a new tie-breaker.
    ///
    /// # Errors
    /// Why no tie-breaker can be added now.
    pub fn pair_for_quorum_device(&self) -> Result<[NodeId; 2], Text> {
        request_checks::check_quorum_device(&self.cx).map_err(|error| error.to_string().into())
    }

    /// The newest fencing token that this node has seen. It refuses requests with an older one.
    pub fn newest_token(&self) -> FencingToken {
        self.execution.newest_token()
    }

    pub(crate) const fn execution(&self) -> &Execution {
        &self.execution
    }
}
