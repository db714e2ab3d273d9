//! Tracks the nodes that are being fenced, and collects the facts on which the fencing gate decides.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rota_execution::transition::{Action, Executor, Task};
use rota_fencing::gate::{Candidate, Gate};
use rota_fencing::{FenceCause, HistoryEntry};
use rota_raft::Members;
use rota_scheduler::FenceTrigger;
use rota_types::{Moment, NodeId, NodeName, Text};

use super::MemberHealth;
use super::transitions::is_fencing;
use crate::cib;
use crate::limits::CANCELLED_FENCING_GRACE;
use crate::state::{ClusterState, FIRST_REMOTE_ID};

/// The nodes that are being fenced.
#[derive(Default)]
pub(super) struct FencingTargets {
    /// The nodes whose fencing a transition has scheduled, but which are not confirmed as fenced yet.
    scheduled: BTreeSet<NodeName>,
    /// The targets of the manual requests that are being executed.
    manual: BTreeSet<NodeName>,
    /// When each node's fencing was cancelled. A recently cancelled power-off may still take effect.
    cancelled_at: BTreeMap<NodeName, Moment>,
    /// A node that was fenced in the current transition. That cleared its failures without an abort, so the scheduler
    /// runs again when the transition completes.
    fenced_in_transition: Option<NodeId>,
    /// Why the current transition fences nodes that are not lost.
    triggers: BTreeMap<Text, FenceTrigger>,
}

impl FencingTargets {
    pub fn scheduled(&self) -> &BTreeSet<NodeName> {
        &self.scheduled
    }

    /// The nodes that may lose power at any moment.
    fn iter(&self) -> impl Iterator<Item = &NodeName> {
        self.scheduled.iter().chain(&self.manual).chain(self.cancelled_at.keys())
    }

    /// The gate, with the fencing that is in progress.
    pub fn gate(&self, health: &MemberHealth, state: &ClusterState) -> Gate {
        let mut gate = Gate::default();
        for target in self.iter().filter(|it| !health.fencing_failed.contains(*it)) {
            let is_online = state.is_online_target(target);
            // A lost remote node neither votes nor executes fencing, so nothing waits for it.
            if is_online || state.remote_named(target).is_none() {
                gate.add_in_progress(target.clone(), is_online);
            }
        }
        gate
    }

    pub fn set_triggers(&mut self, triggers: &BTreeMap<Text, FenceTrigger>) {
        self.triggers.clone_from(triggers);
    }

    /// Why the current transition fences a node.
    pub fn cause(&self, target: &NodeName, state: &ClusterState) -> FenceCause {
        match self.triggers.get(&target.0) {
            Some(FenceTrigger::Failure(resource)) => FenceCause::FailedAction(resource.clone()),
            Some(FenceTrigger::Ticket(ticket)) => FenceCause::TicketLost(ticket.clone()),
            Some(FenceTrigger::Attribute) => FenceCause::Attribute,
            None if state
                .node_named(target)
                .is_some_and(|it| state.is_lost(it.id) && !state.is_absent(it.id)) =>
            {
                // A DC that is fenced for a failed stop is lost before it can record that.
                failed_stop_on(target, state).map_or(FenceCause::NodeLost, FenceCause::FailedAction)
            }
            None => FenceCause::UnknownState,
        }
    }

    /// Records the pending manual requests, for any of which the previous DC may have sent a power-off.
    pub fn inherit(&mut self, state: &ClusterState, now: Moment) {
        let pending = state.fence_requests().filter(|(_, it)| it.goal.needs_off());
        self.cancelled_at.extend(pending.map(|(target, _)| (target.clone(), now)));
    }

    pub fn schedule(&mut self, target: NodeName) {
        self.scheduled.insert(target);
    }

    pub fn confirm(&mut self, target: &NodeName, id: Option<NodeId>, is_in_transition: bool) {
        if is_in_transition {
            self.fenced_in_transition = id;
        }
        self.scheduled.remove(target);
    }

    /// Returns the node that the ending transition has fenced.
    pub fn end_transition(&mut self) -> Option<NodeId> {
        self.fenced_in_transition.take()
    }

    /// Records which nodes are being fenced on request. A cancelled power-off may still take effect.
    pub fn set_manual_targets(
        &mut self,
        targets: BTreeSet<NodeName>,
        health: &MemberHealth,
        state: &ClusterState,
        now: Moment,
    ) {
        let is_cancelled =
            |it: &&NodeName| state.last_fencing_entry(it).is_some_and(HistoryEntry::is_cancelled);
        let ended =
            self.manual.difference(&targets).filter(|it| !health.fencing_failed.contains(*it));
        self.cancelled_at.extend(ended.filter(is_cancelled).map(|it| (it.clone(), now)));
        self.manual = targets;
    }

    /// Cancels the scheduled fencing of the selected nodes, and returns whether there were any. A working device may
    /// already have the command.
    pub fn cancel(
        &mut self,
        is_selected: impl Fn(&NodeName) -> bool,
        health: &MemberHealth,
        now: Moment,
    ) -> bool {
        let before = self.scheduled.len();
        let in_progress =
            self.scheduled.difference(&health.fencing_failed).filter(|it| is_selected(it));
        self.cancelled_at.extend(in_progress.map(|it| (it.clone(), now)));
        self.scheduled.retain(|it| !is_selected(it));
        self.scheduled.len() < before
    }

    /// Forgets cancelled fencing that is too old to take effect.
    pub fn expire_cancellations(&mut self, now: Moment) {
        self.cancelled_at.retain(|_, at| now.since(*at) < CANCELLED_FENCING_GRACE);
    }

    /// Builds the quorum guard, which decides whether live members may be fenced, from the current state.
    pub fn quorum_guard(
        &self,
        dc: NodeId,
        executor: Option<&Executor>,
        health: &MemberHealth,
        state: &ClusterState,
    ) -> QuorumGuard {
        let is_online = |(id, _): &(&NodeId, _)| state.node_state(**id).live().is_some();
        let members = state.view.members.iter().filter(is_online);
        let named = |(id, _): (&NodeId, _)| Some((state.name_of(*id)?.clone(), *id));
        let mut online: BTreeMap<NodeName, NodeId> = members.filter_map(named).collect();
        // Online remote nodes have no vote, but they too are fenced one at a time.
        let planned = executor.into_iter().flat_map(Executor::fencing_waiting);
        let planned = planned.filter_map(|action| action.node.as_ref());
        let remotes = planned.chain(&self.scheduled).filter_map(|name| state.remote_named(name));
        let remotes = remotes.filter(|remote| state.is_online(remote.node.id));
        online.extend(remotes.map(|remote| (remote.node.name.clone(), remote.node.id)));
        let mut live_nodes = online.clone();
        live_nodes.retain(|_, id| !health.unreachable.contains(id));
        let target = |action: &Action| match &action.task {
            Task::Fence { target, .. } if is_fencing(action) && live_nodes.contains_key(target) => {
                Some(target.clone())
            }
            _ => None,
        };
        let (failed, manual) = (&health.fencing_failed, &self.manual);
        // Use `online` here: a powered-off target is unreachable before its fencing is committed.
        let is_in_progress =
            |target: &&NodeName| online.contains_key(*target) && !failed.contains(*target);
        // The previous DC may already have fenced a lost node that has a failed stop.
        let mut unconfirmed = state.lost_with_failed_stop().filter(|lost| !failed.contains(*lost));
        let is_leaving = |id: &&NodeId| cib::has_shutdown_request(&state.cib, **id);
        let waiting = executor.into_iter().flat_map(Executor::fencing_waiting);
        let manual_ids = manual.iter().filter(is_in_progress).filter_map(|name| online.get(name));
        let fencing = self.scheduled.iter().chain(manual).filter(is_in_progress);
        QuorumGuard {
            active_targets: fencing.cloned().collect(),
            gate: self.gate(health, state),
            predecessor: self
                .fenced_in_transition
                .and_then(|id| state.name_of(id))
                .or_else(|| unconfirmed.next())
                .cloned(),
            waiting_targets: waiting.filter_map(target).collect(),
            raft_members: Arc::clone(&health.raft_members),
            without_tie_breaker: health.without_tie_breaker.clone(),
            dc: state.name_of(dc).cloned(),
            excluded_from_quorum: health.lagging.iter().chain(manual_ids).copied().collect(),
            leaving_nodes: live_nodes.values().filter(is_leaving).copied().collect(),
            live_nodes,
        }
    }
}

/// Determines which members quorum depends on, and passes a transition's fencing through the gate.
pub(super) struct QuorumGuard {
    /// The nodes that are being fenced after a failure or on request, unless all their devices have failed.
    active_targets: BTreeSet<NodeName>,
    gate: Gate,
    /// Live members whose scheduled fencing has not begun.
    waiting_targets: BTreeSet<NodeName>,
    live_nodes: BTreeMap<NodeName, NodeId>,
    /// Live members that count towards no majority, for example because they lag behind the log.
    excluded_from_quorum: BTreeSet<NodeId>,
    /// Live members with a shutdown request.
    leaving_nodes: BTreeSet<NodeId>,
    /// The Raft configuration, in which not every member votes.
    raft_members: Arc<Members>,
    without_tie_breaker: BTreeSet<NodeId>,
    dc: Option<NodeName>,
    /// A node that the current transition has fenced, or a lost node with a failed stop. Live members then wait for a
    /// new transition, so that one failed stop does not get two nodes fenced.
    predecessor: Option<NodeName>,
}

impl QuorumGuard {
    /// The names of the members that quorum depends on, and of the unreachable members.
    pub fn into_needed_members(mut self, state: &ClusterState) -> BTreeSet<Text> {
        // A node that is being fenced does not count towards quorum.
        let targets = self.active_targets.iter().filter_map(|name| self.live_nodes.get(name));
        self.excluded_from_quorum.extend(targets);
        let members = state.view.members.keys().filter(|id| !state.is_lost(**id));
        let names = members.filter_map(|id| state.name_of(*id));
        let is_needed = |name: &&NodeName| {
            !self.live_nodes.contains_key(*name) || self.is_needed_for_quorum(name)
        };
        names.filter(is_needed).map(|name| name.0.clone()).collect()
    }

    /// Whether losing this live member would cost quorum.
    pub fn is_needed_for_quorum(&self, target: &NodeName) -> bool {
        let Some(lost) = self.live_nodes.get(target).filter(|it| **it < FIRST_REMOTE_ID) else {
            return false;
        };
        let is_alive = |node| self.live_nodes.values().any(|alive| *alive == node);
        // If the target is leaving too, leaving nodes still count: the whole cluster may be shutting down.
        let stays = |node| self.leaving_nodes.contains(lost) || !self.leaving_nodes.contains(&node);
        let remains = |node| {
            node != *lost
                && is_alive(node)
                && stays(node)
                && !self.excluded_from_quorum.contains(&node)
        };
        let voters = &self.raft_members.voters;
        // One of two voters can continue alone, unless a learner is about to become the third.
        let is_pair = voters.len() == 2
            && !self.raft_members.learners.iter().any(|node| is_alive(*node))
            && voters.difference(&self.without_tie_breaker).any(|node| remains(*node));
        !voters.is_empty() && !is_pair && !self.raft_members.is_quorum(remains)
    }

    /// Whether the gate delays a fence action. The DC is the last of a transition's targets.
    pub fn must_delay_fencing(&mut self, target: &NodeName) -> bool {
        let is_live = self.live_nodes.contains_key(target);
        let mut request =
            Candidate::new(target.clone(), is_live, self.is_needed_for_quorum(target));
        let other = self.waiting_targets.iter().find(|other| *other != target);
        let before_dc = other.filter(|_| self.dc.as_ref() == Some(target));
        request.after = self.predecessor.as_ref().or(before_dc).cloned();
        self.gate.admit(&mut request).is_err()
    }
}

/// A resource whose failed stop on this node calls for fencing.
fn failed_stop_on(node: &NodeName, state: &ClusterState) -> Option<rota_types::Text> {
    let (table, exempt) = (state.instance_table(), state.fencing_exemptions());
    let failed = table.rows_on(state.node_named(node)?.id).filter(|(key, row)| {
        table.records(key).open_failures(row).any(|it| it.kind() == rota_types::OpKind::Stop)
    });
    failed.map(|(key, _)| key.name.clone()).find(|it| !exempt.contains(&(it.clone(), node.clone())))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node_name(id: u32) -> NodeName {
        NodeName(format!("n{id}").into())
    }

    /// A guard for nine members, seven of them voters, of which these are alive.
    fn nine_node_guard(alive: impl IntoIterator<Item = u32>) -> QuorumGuard {
        let members = Members {
            voters: (1..=7).map(NodeId).collect(),
            learners: [8, 9].map(NodeId).into(),
            ..Members::default()
        };
        QuorumGuard {
            active_targets: BTreeSet::new(),
            gate: Gate::default(),
            waiting_targets: BTreeSet::new(),
            live_nodes: alive.into_iter().map(|id| (node_name(id), NodeId(id))).collect(),
            raft_members: Arc::new(members),
            without_tie_breaker: BTreeSet::new(),
            dc: Some(node_name(1)),
            excluded_from_quorum: BTreeSet::new(),
            leaving_nodes: BTreeSet::new(),
            predecessor: None,
        }
    }

    #[test]
    fn a_leaving_member_does_not_count_towards_quorum() {
        let leaving = |ids: &[u32]| QuorumGuard {
            leaving_nodes: ids.iter().copied().map(NodeId).collect(),
            ..nine_node_guard([1, 2, 3, 4, 5])
        };
        assert!(!leaving(&[]).is_needed_for_quorum(&node_name(5)));
        assert!(leaving(&[2]).is_needed_for_quorum(&node_name(5)));
        assert!(!leaving(&[2, 5]).is_needed_for_quorum(&node_name(5)), "it leaves as well");
    }

    #[test]
    fn a_learner_does_not_count_towards_quorum() {
        // Six of nine members, but only four of seven voters.
        let mut guard = nine_node_guard([1, 2, 3, 4, 8, 9]);
        assert!(guard.must_delay_fencing(&node_name(4)));
        assert!(!guard.must_delay_fencing(&node_name(9)), "a learner is not needed for quorum");
        assert!(!nine_node_guard([1, 2, 3, 4, 5]).must_delay_fencing(&node_name(4)));
    }

    #[test]
    fn a_transition_fences_at_most_one_live_member() {
        let guard = || nine_node_guard([1, 2, 3, 4, 5, 6]);
        assert!(!guard().must_delay_fencing(&node_name(6)));
        assert!(
            QuorumGuard { predecessor: Some(node_name(7)), ..guard() }
                .must_delay_fencing(&node_name(6))
        );
    }
}
