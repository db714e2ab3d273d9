//! The placement result: a node and a role for each resource, with the scores that led to them.

use std::cell::Cell;
use std::ops::Deref;

use rota_cib::constraint::Role;
use rustc_hash::{FxHashMap, FxHashSet};

use super::score_log::{ScoreLog, ScoreSource};
use crate::input::SchedulerInput;
use crate::model::{
    NodeAvailability, NodeIdx, NodeScore, OpCall, ResourceIdx, Scores, Table, WorkingSet,
};
use crate::nvset_resolver::get;
use crate::score::{INF, sum};

/// The progress of a resource's assignment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AssignPhase {
    /// The resource's assignment has not started.
    NotStarted,
    /// The assignment is in progress. Reaching the resource again means a dependency cycle.
    InProgress,
    /// The assignment is final, with or without a node.
    Done,
}

/// The placement of one resource.
#[derive(Clone, Debug)]
pub(crate) struct ResourcePlacement {
    /// The resource's score on each node.
    pub scores: Scores,
    /// Whether colocations and utilization were applied only on a shortlist, which includes the current and the
    /// assigned node.
    pub has_partial_scores: bool,
    /// The node that was chosen.
    pub assigned: Option<NodeIdx>,
    /// The next role; `None` while undecided.
    pub next_role: Option<Role>,
    /// Whether `assigned` is final.
    pub phase: AssignPhase,
    /// The assignment priority, which is raised for an instance that is likely to be promoted.
    pub priority: i32,
    /// The instance's promotion score; `None` if the instance cannot be promoted.
    pub promotion_score: Option<i32>,
    /// Whether the resource is probed and placed only on nodes with `resource-discovery=exclusive`.
    pub exclusive_discover: bool,
}

impl ResourcePlacement {
    /// Whether the assignment is not final yet.
    pub fn is_provisional(&self) -> bool {
        self.phase != AssignPhase::Done
    }

    /// Whether the resource will be active, in any role.
    pub fn will_run(&self) -> bool {
        self.next_role.is_some_and(|role| role > Role::Stopped)
    }
}

/// The placement of all resources. Dereferences to the read-only working set that it is based on.
pub(crate) struct Assignment<'a> {
    /// The current cluster state.
    pub input: &'a SchedulerInput<'a>,
    /// The placement of each resource.
    pub placement: Table<ResourceIdx, ResourcePlacement>,
    /// The availability of each node, given the placement of its connection.
    pub presence: Table<NodeIdx, NodeAvailability>,
    /// Remote and guest nodes that are down, and whose connections will be started.
    pub connecting_nodes: FxHashSet<NodeIdx>,
    /// The number of primitives assigned to each node. A tie goes to the node with fewer.
    pub resource_counts: Table<NodeIdx, u32>,
    /// Top-level resources in assignment order, which all output follows.
    pub assign_order: Vec<ResourceIdx>,
    /// The instances of each clone in promotion order: those to be promoted come first.
    pub promotion_order: FxHashMap<ResourceIdx, Vec<ResourceIdx>>,
    /// Instances that must not be promoted because a ticket is not granted.
    pub promotion_banned: FxHashSet<ResourceIdx>,
    /// The contributions to each score, if an explanation was requested.
    pub score_log: Option<ScoreLog>,
    /// Set if an explanation needed all scores of a resource that has only partial ones.
    pub lacks_scores: Cell<bool>,
}

impl<'a> Deref for Assignment<'a> {
    type Target = WorkingSet<'a>;

    fn deref(&self) -> &WorkingSet<'a> {
        self.input
    }
}

impl<'a> Assignment<'a> {
    /// Creates an assignment in which no resource is placed yet.
    pub fn new(input: &'a SchedulerInput<'a>) -> Self {
        Self {
            input,
            placement: input.rscs.map(|rsc| ResourcePlacement {
                scores: rsc.candidates.clone(),
                has_partial_scores: false,
                assigned: None,
                next_role: rsc.max_role(),
                phase: AssignPhase::NotStarted,
                priority: rsc.meta.priority,
                promotion_score: None,
                exclusive_discover: false,
            }),
            presence: input.nodes.map(|node| node.status.clone()),
            connecting_nodes: FxHashSet::default(),
            resource_counts: input.nodes.map(|_| 0),
            assign_order: input.top_level.clone(),
            promotion_order: FxHashMap::default(),
            promotion_banned: FxHashSet::default(),
            lacks_scores: Cell::new(false),
            score_log: input.options.explain.then(|| ScoreLog::new(input)),
        }
    }

    /// Marks these remote nodes for fencing, each with its reason.
    pub fn with_unclean_remotes(mut self, lost: &[(NodeIdx, &str)]) -> Self {
        for &(nid, reason) in lost {
            self.presence[nid].remote_reset = true;
            self.presence[nid].mark_unclean(reason);
        }
        self
    }

    /// Unassigns these instances and their descendants.
    pub fn with_unassigned(mut self, instances: &FxHashSet<ResourceIdx>) -> Self {
        for &instance in instances {
            for rid in self.subtree(instance) {
                self.placement[rid].assigned = None;
                self.placement[rid].next_role = Some(Role::Stopped);
            }
        }
        self
    }

    /// Whether a node will have resources placed on it at all.
    pub fn can_run(&self, nid: NodeIdx) -> bool {
        self.nodes[nid].can_run(&self.presence[nid])
    }

    /// Whether a node can be fenced.
    pub fn is_fenceable(&self, nid: NodeIdx) -> bool {
        self.can_fence(nid, &self.presence[nid])
    }

    /// Describes an operation as it will be called. An inactive replica uses its assigned host.
    pub fn planned_call<'n>(
        &self,
        rid: ResourceIdx,
        nid: Option<NodeIdx>,
        name: &'n str,
        interval_ms: u32,
    ) -> OpCall<'n> {
        let call = self.op_call(rid, nid, name, interval_ms);
        let assigned_host = || self.placement[self.connection_container(rid)?].assigned;
        OpCall { host: call.host.or_else(assigned_host), ..call }
    }

    /// The node that hosts a bundle replica's node; any other node is its own host.
    pub(crate) fn host_of(&self, nid: NodeIdx) -> NodeIdx {
        match self.nodes[nid].container {
            Some(container) if self.in_bundle(container) => self.placement[container]
                .assigned
                .or(self.rscs[container].running_on.first().copied())
                .unwrap_or(nid),
            _ => nid,
        }
    }

    /// False for a bundle node whose container or connection is unassigned; true for any other node.
    pub(crate) fn will_replica_run(&self, nid: NodeIdx) -> bool {
        let node = &self.nodes[nid];
        let (Some(container), Some(connection)) = (node.container, node.connection) else {
            return true;
        };
        !self.in_bundle(container)
            || (self.placement[container].assigned.is_some()
                && self.placement[connection].assigned.is_some())
    }

    /// The node whose attributes apply to an instance: the container's assigned host under
    /// `container-attribute-target=host`, otherwise the node itself.
    pub(crate) fn attribute_node(&self, rid: ResourceIdx, nid: NodeIdx) -> Option<NodeIdx> {
        let by_host = get(&self.rscs[rid].meta.pairs, "container-attribute-target")
            .is_some_and(|v| v.eq_ignore_ascii_case("host"));
        match self.nodes[nid].container.filter(|_| by_host) {
            Some(container) => self.placement[container].assigned,
            None => Some(nid),
        }
    }

    /// Adds to a node's score, making the node a candidate if it was not.
    pub(crate) fn add_score(&mut self, rid: ResourceIdx, nid: NodeIdx, score: i32) {
        let cand = &mut self.placement[rid].scores[nid];
        if cand.is_candidate {
            cand.score = sum(cand.score, score);
        } else {
            *cand = NodeScore { score, is_candidate: true, discovery: cand.discovery };
        }
    }

    /// Sets the score to -INFINITY on every node, including nodes that were not candidates.
    pub(crate) fn ban_all(&mut self, rid: ResourceIdx) {
        for cand in self.placement[rid].scores.all_mut().iter_mut() {
            *cand = NodeScore { score: -INF, is_candidate: true, discovery: cand.discovery };
        }
    }
}

/// Whether a node is usable and the resource's score there is not negative.
pub(crate) fn is_allowed_on(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    let cand = world.placement[rid].scores[nid];
    cand.is_candidate && cand.score >= 0 && is_node_usable(world, nid)
}

/// Whether a node can run resources.
pub(crate) fn is_node_usable(world: &Assignment<'_>, nid: NodeIdx) -> bool {
    let node = &world.nodes[nid];
    if !world.can_run(nid) {
        return false;
    }
    // A remote or guest node is unusable if its connection will be stopped.
    match node.connection {
        Some(connection) if node.is_remote() && !world.in_bundle(connection) => {
            world.placement[connection].next_role != Some(Role::Stopped)
                || world.placement[connection].is_provisional()
        }
        _ => true,
    }
}

/// Finalizes a resource's node and sets its default next role.
pub(crate) fn finalize_assignment(
    world: &mut Assignment<'_>,
    rid: ResourceIdx,
    chosen: Option<NodeIdx>,
) {
    let promotable = world.rscs[rid].promotable;
    let choice = &mut world.placement[rid];
    choice.phase = AssignPhase::Done;
    choice.assigned = chosen;
    if chosen.is_none() {
        choice.next_role = Some(Role::Stopped);
    } else if choice.next_role.is_none() {
        choice.next_role = Some(if promotable { Role::Unpromoted } else { Role::Started });
    }
}

impl Assignment<'_> {
    /// Records a resource's score changes in the score log, if an explanation was requested.
    pub(crate) fn record_scores(&mut self, rid: ResourceIdx, source: ScoreSource) {
        if let Some(ledger) = &mut self.score_log {
            ledger.record_changes(rid, &self.placement[rid].scores, source);
        }
    }

    /// Records the promotion rank of each instance.
    pub(crate) fn record_ranks(&mut self, ranks: &[(i32, ResourceIdx)]) {
        if let Some(ledger) = &mut self.score_log {
            ledger.record_promotion_scores(ranks);
        }
    }

    /// Records the score changes of a resource and its descendants.
    pub(crate) fn record_tree_scores(&mut self, rid: ResourceIdx, source: ScoreSource) {
        if self.score_log.is_none() {
            return;
        }
        let mut all = vec![rid];
        let mut at = 0;
        while at < all.len() {
            let children = match &self.rscs[all[at]].kind {
                crate::model::ResourceKind::Bundle(b) => {
                    b.replicas.iter().map(|r| r.container).collect()
                }
                _ => self.rscs[all[at]].children.clone(),
            };
            all.extend(children);
            self.record_scores(all[at], source);
            at += 1;
        }
    }

    /// Records the score changes of all resources.
    pub(crate) fn record_all_scores(&mut self, source: ScoreSource) {
        if let Some(ledger) = &mut self.score_log {
            for (rid, choice) in self.placement.enumerate() {
                ledger.record_changes(rid, &choice.scores, source);
            }
        }
    }
}
