//! Back-off for repeated starts and promotions, and the guard that keeps the fencing of live members from costing
//! quorum.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use rota_fencing::HistoryEntry;
use rota_ids::{Moment, NodeId, NodeName, Text};
use rota_replica::Members;
use rota_transition::{AbortReason, Action, FenceAction, OpKey, Task};

use crate::cib;
use crate::limits::{
    MAY_HAVE_HIT, RESTART_PAUSE, RESTART_PAUSE_MAX, RESTARTS_AT_ONCE, RESTARTS_IN_A_ROW_WITHIN,
};
use crate::planner::Restraint;
use crate::state::{ClusterState, FIRST_REMOTE};

use super::{Controller, Desk, Want};

/// Starts, or promotions, of one resource on one node that followed each other closely.
#[derive(Clone, Copy, Debug)]
struct Row {
    count: u32,
    last: Moment,
}

impl Row {
    /// How long after the last start the next one waits.
    fn pause(self) -> Duration {
        match self.count.checked_sub(RESTARTS_AT_ONCE) {
            None => Duration::ZERO,
            Some(more) => RESTART_PAUSE.saturating_mul(1 << more.min(16)).min(RESTART_PAUSE_MAX),
        }
    }
}

/// The state of the back-off, and the inputs of the quorum guard.
#[derive(Debug, Default)]
pub(super) struct Throttle {
    /// By resource, operation and node.
    rows: BTreeMap<(Text, Text, NodeName), Row>,
    holding: BTreeSet<Text>,
    /// Members that are unreachable, but still in the committed membership.
    silent: BTreeSet<NodeId>,
    /// Members that lag behind the log or do not acknowledge it, and so count towards no majority.
    behind: BTreeSet<NodeId>,
    /// The Raft configuration.
    members: Arc<Members>,
    /// Nodes that all fence devices have failed for so far. Their fencing is retried.
    stuck: BTreeSet<NodeName>,
    /// Nodes whose fencing was cancelled recently, and when.
    called_off: BTreeMap<NodeName, Moment>,
    /// The targets of the manual requests that are being executed.
    manual: BTreeSet<NodeName>,
}

impl Throttle {
    /// Sets the members that cannot be counted on for quorum.
    pub fn count_without(&mut self, silent: BTreeSet<NodeId>, behind: BTreeSet<NodeId>) {
        self.silent = silent;
        self.behind = behind;
    }

    /// Counts a requested operation. Instances of a unique clone count separately, because a node may run many.
    pub fn ordered(&mut self, op: &OpKey, node: &NodeName, now: Moment) {
        if !matches!(op.operation.as_str(), "start" | "promote") {
            return;
        }
        let key = (op.resource.clone(), op.operation.clone(), node.clone());
        let row = self.rows.entry(key).or_insert(Row { count: 0, last: now });
        let is_close = now.since(row.last) < row.pause() + RESTARTS_IN_A_ROW_WITHIN;
        row.count = if is_close { row.count.saturating_add(1) } else { 1 };
        row.last = now;
        self.rows
            .retain(|_, row| now.since(row.last) < RESTART_PAUSE_MAX + RESTARTS_IN_A_ROW_WITHIN);
    }

    /// Whether an operation has to wait.
    pub fn must_wait(&self, op: &OpKey, node: &NodeName, now: Moment) -> bool {
        self.row(op, node).is_some_and(|row| now.since(row.last) < row.pause())
    }

    fn row(&self, op: &OpKey, node: &NodeName) -> Option<&Row> {
        self.rows.get(&(op.resource.clone(), op.operation.clone(), node.clone()))
    }

    /// Adds to the set of held actions.
    pub fn note(&mut self, held: BTreeSet<Text>) {
        self.holding.extend(held);
    }

    /// Forgets cancelled fencing that is too old to take effect.
    pub fn forget_old_shots(&mut self, now: Moment) {
        self.called_off.retain(|_, at| now.since(*at) < MAY_HAVE_HIT);
    }

    /// Clears the set of held actions before it is evaluated again.
    pub fn forget_what_is_held(&mut self) {
        self.holding.clear();
    }

    /// Whether any action is held.
    pub fn is_holding(&self) -> bool {
        !self.holding.is_empty()
    }

    /// Why an action is held, in words.
    pub fn why_held(&self, action: &Action) -> Option<String> {
        match &action.task {
            Task::Resource(op) if self.holding.contains(&op.key.resource) => {
                let row = self.row(&op.key, action.node.as_ref()?)?;
                let (count, pause) = (row.count, row.pause().as_millis());
                let done = if op.operation == "start" { "started" } else { "tried to promote it" };
                (pause > 0).then(|| {
                    format!("{done} {count} times in a row: backing off for {pause} ms")
                })
            }
            Task::Fence { target, .. } if self.holding.contains(&target.0) => Some(
                "waiting: the node is online, and fencing it now would cost the quorum or overlap with another \
                 fencing"
                    .to_owned(),
            ),
            _ => None,
        }
    }
}

/// Whether an action fences a node, as opposed to unfencing it.
pub(super) fn is_shot(action: &Action) -> bool {
    matches!(action.task, Task::Fence { action, .. } if action != FenceAction::On)
}

impl Controller {
    /// Sets the Raft configuration, and the nodes that all fence devices have failed for.
    pub fn count_on(&mut self, members: Arc<Members>, stuck: BTreeSet<NodeName>) {
        self.throttle.members = members;
        self.throttle.stuck = stuck;
    }

    /// Records which nodes are being fenced on request. A cancelled power-off may still take effect.
    pub(crate) fn set_manual_targets(
        &mut self,
        targets: BTreeSet<NodeName>,
        state: &ClusterState,
        now: Moment,
    ) {
        let Throttle { manual, stuck, called_off, .. } = &mut self.throttle;
        let is_cancelled =
            |it: &&NodeName| state.last_of_fencing(it).is_some_and(HistoryEntry::is_taken_back);
        let ended = manual.difference(&targets).filter(|it| !stuck.contains(*it));
        called_off.extend(ended.filter(is_cancelled).map(|it| (it.clone(), now)));
        *manual = targets;
    }

    /// Whether a transition is fencing this node.
    pub(crate) fn fences(&self, target: &NodeName) -> bool {
        self.fencing.contains(target)
    }

    /// The nodes that may lose power at any moment.
    pub(crate) fn fencing_targets(&self) -> impl Iterator<Item = &NodeName> {
        self.fencing.iter().chain(&self.throttle.manual).chain(self.throttle.called_off.keys())
    }

    /// Whether the cluster is known to keep quorum without this member.
    pub(crate) fn keeps_quorum_without(&self, target: &NodeName, state: &ClusterState) -> bool {
        !self.throttle.members.voters.is_empty() && !self.needed(state).contains(&target.0)
    }

    /// Members without which there would be no quorum. Of one that is silent it is settled soon whether it has left or
    /// is lost: till then it is not fenced for what failed there.
    pub fn needed(&self, state: &ClusterState) -> BTreeSet<Text> {
        let mut guard = QuorumGuard::of(self, state);
        // A node that is being fenced does not count towards quorum.
        let doomed = guard.fencing.iter().filter_map(|name| guard.alive.get(name));
        guard.of_no_help.extend(doomed);
        let members = state.view.members.keys().filter(|id| !state.is_lost(**id));
        let names = members.filter_map(|id| state.name_of(*id));
        let is_needed =
            |name: &&NodeName| !guard.alive.contains_key(*name) || guard.is_needed(name);
        names.filter(is_needed).map(|name| name.0.clone()).collect()
    }

    /// Aborts the transition if a node is no longer needed or spared, because a failure there may now require fencing.
    pub(super) fn look_who_is_needed_no_more(&mut self, desk: &mut Desk<'_>) {
        let Restraint { spared, needed, .. } = &self.restraint_then;
        let is_needed_no_more =
            || !needed.is_empty() && !needed.is_subset(&self.needed(desk.state));
        let is_spared_no_more = || !spared.is_empty() && !spared.is_subset(&desk.state.spared());
        if self.has_fresh_plan() && (is_needed_no_more() || is_spared_no_more()) {
            self.stale(AbortReason::Status, desk);
        }
    }

    /// Cancels the fencing of the selected nodes. Their devices may already have the command.
    pub(super) fn call_off(&mut self, is_meant: impl Fn(&NodeName) -> bool, now: Moment) {
        let told =
            self.fencing.iter().filter(|one| is_meant(one) && !self.throttle.stuck.contains(*one));
        self.throttle.called_off.extend(told.map(|one| (one.clone(), now)));
        self.fencing.retain(|one| !is_meant(one));
    }

    /// Cancels the failing, still retried fencing of other nodes if losing both them and `target` would cost quorum.
    pub(super) fn spare_others_for(&mut self, target: &NodeName, desk: &mut Desk<'_>) {
        let mut guard = QuorumGuard::of(self, desk.state);
        guard.alive.remove(target);
        let before = self.fencing.len();
        let stuck = &self.throttle.stuck;
        self.fencing.retain(|one| one == target || !stuck.contains(one) || !guard.is_needed(one));
        if self.fencing.len() != before {
            desk.wants.push(Want::FenceOnly(self.fencing.clone()));
        }
    }

    /// Cancels the fencing of live members that the loss of another node has made necessary for quorum. The next
    /// transition would be too late.
    pub(super) fn spare_who_is_needed_now(&mut self, desk: &mut Desk<'_>) {
        let guard = QuorumGuard::of(self, desk.state);
        let before = self.fencing.len();
        self.call_off(|target| guard.is_needed(target), desk.now.moment);
        if self.fencing.len() != before {
            desk.wants.push(Want::FenceOnly(self.fencing.clone()));
        }
    }
}

/// Decides whether live members may be fenced, and in which order.
pub(super) struct QuorumGuard {
    /// The nodes that are being fenced after a failure or on request, unless all their devices have failed.
    fencing: BTreeSet<NodeName>,
    /// Members whose fencing was cancelled, perhaps too late.
    called_off: BTreeSet<NodeName>,
    /// Live members whose scheduled fencing has not begun.
    waiting: BTreeSet<NodeName>,
    alive: BTreeMap<NodeName, NodeId>,
    /// Live members that count towards no majority, for example because they lag behind the log.
    of_no_help: BTreeSet<NodeId>,
    /// Live members with a shutdown request.
    leaving: BTreeSet<NodeId>,
    /// The Raft configuration. Members beyond the seventh are learners.
    members: Arc<Members>,
    dc: Option<NodeName>,
    /// The current transition has fenced a node. The same failed stop must not cost another node, and only a new
    /// transition takes that into account.
    has_shot: bool,
}

impl QuorumGuard {
    /// The guard for the current state.
    pub fn of(controller: &Controller, state: &ClusterState) -> Self {
        let is_there = |(id, _): &(&NodeId, _)| state.node_state(**id).live().is_some();
        let members = state.view.members.iter().filter(is_there);
        let named = |(id, _): (&NodeId, _)| Some((state.name_of(*id)?.clone(), *id));
        let mut there: BTreeMap<NodeName, NodeId> = members.filter_map(named).collect();
        // Online remote nodes have no vote, but they too are fenced one at a time.
        let planned =
            controller.executor.iter().flat_map(rota_transition::Executor::fencing_waiting);
        let planned = planned.filter_map(|action| action.node.as_ref());
        let remotes =
            planned.chain(&controller.fencing).filter_map(|name| state.remote_named(name));
        let remotes = remotes.filter(|remote| state.is_online(remote.node.id));
        there.extend(remotes.map(|remote| (remote.node.name.clone(), remote.node.id)));
        let mut alive = there.clone();
        alive.retain(|_, id| !controller.throttle.silent.contains(id));
        let target = |action: &Action| match &action.task {
            Task::Fence { target, .. } if is_shot(action) && alive.contains_key(target) => {
                Some(target.clone())
            }
            _ => None,
        };
        let Throttle { members, stuck, called_off, manual, .. } = &controller.throttle;
        // It is silent as soon as it is off, and its end is not in the log yet.
        let is_at_it = |target: &&NodeName| there.contains_key(*target) && !stuck.contains(*target);
        // The previous DC may have fenced it for the same failed stop.
        let unproven = state.lost_with_a_failed_stop().filter(|lost| !stuck.contains(*lost));
        let is_leaving = |id: &&NodeId| cib::is_asked_to_leave(&state.cib, **id);
        let waiting =
            controller.executor.iter().flat_map(rota_transition::Executor::fencing_waiting);
        let doomed = manual.iter().filter(is_at_it).filter_map(|name| there.get(name));
        let fencing = controller.fencing.iter().chain(manual).filter(is_at_it);
        Self {
            fencing: fencing.chain(unproven).cloned().collect(),
            called_off: called_off.keys().filter(is_at_it).cloned().collect(),
            waiting: waiting.filter_map(target).collect(),
            members: members.clone(),
            dc: state.name_of(controller.me).cloned(),
            has_shot: controller.fenced_for_it.is_some(),
            of_no_help: controller.throttle.behind.iter().chain(doomed).copied().collect(),
            leaving: alive.values().filter(is_leaving).copied().collect(),
            alive,
        }
    }

    /// Whether losing this live member would cost quorum.
    pub fn is_needed(&self, target: &NodeName) -> bool {
        let Some(lost) = self.alive.get(target).filter(|it| **it < FIRST_REMOTE) else {
            return false;
        };
        let is_there = |node| self.alive.values().any(|alive| *alive == node);
        // If the target is leaving too, leaving nodes still count: the whole cluster may be shutting down.
        let stays = |node| self.leaving.contains(lost) || !self.leaving.contains(&node);
        let is_left = |node| {
            node != *lost && is_there(node) && stays(node) && !self.of_no_help.contains(&node)
        };
        let voters = &self.members.voters;
        // One of two voters can continue alone, unless a learner is about to become the third.
        let is_pair = voters.len() == 2
            && !self.members.learners.iter().any(|node| is_there(*node))
            && voters.iter().any(|node| is_left(*node));
        !voters.is_empty() && !is_pair && !self.members.is_quorum(is_left)
    }

    /// Whether the fencing of a live member must wait: it is needed for quorum, another live member is being fenced or
    /// was in this transition, or it is the DC and other targets remain. A lost node is never spared.
    pub fn spares(&mut self, target: &NodeName) -> bool {
        if !self.alive.contains_key(target) {
            return false;
        }
        let is_last = self.waiting.iter().all(|other| other == target);
        let spares = self.has_shot
            || self.fencing.iter().chain(&self.called_off).any(|other| other != target)
            || self.is_needed(target)
            || (self.dc.as_ref() == Some(target) && !is_last);
        if !spares {
            self.fencing.insert(target.clone());
        }
        spares
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(id: u32) -> NodeName {
        NodeName(format!("n{id}").into())
    }

    /// A guard for nine members, seven of them voters, of which these are alive.
    fn nine(alive: impl IntoIterator<Item = u32>) -> QuorumGuard {
        let members = Members {
            voters: (1..=7).map(NodeId).collect(),
            learners: [8, 9].map(NodeId).into(),
            ..Members::default()
        };
        QuorumGuard {
            fencing: BTreeSet::new(),
            called_off: BTreeSet::new(),
            waiting: BTreeSet::new(),
            alive: alive.into_iter().map(|id| (name(id), NodeId(id))).collect(),
            members: Arc::new(members),
            dc: Some(name(1)),
            of_no_help: BTreeSet::new(),
            leaving: BTreeSet::new(),
            has_shot: false,
        }
    }

    #[test]
    fn a_leaving_member_does_not_count_towards_quorum() {
        let leaving = |ids: &[u32]| QuorumGuard {
            leaving: ids.iter().copied().map(NodeId).collect(),
            ..nine([1, 2, 3, 4, 5])
        };
        assert!(!leaving(&[]).is_needed(&name(5)));
        assert!(leaving(&[2]).is_needed(&name(5)));
        assert!(!leaving(&[2, 5]).is_needed(&name(5)), "it leaves as well");
    }

    #[test]
    fn a_learner_does_not_count_towards_quorum() {
        // Six of nine members, but only four of seven voters.
        let mut guard = nine([1, 2, 3, 4, 8, 9]);
        assert!(guard.spares(&name(4)));
        assert!(!guard.spares(&name(9)), "nobody needs it for the quorum");
        assert!(!nine([1, 2, 3, 4, 5]).spares(&name(4)));
    }

    #[test]
    fn a_transition_fences_at_most_one_live_member() {
        let guard = || nine([1, 2, 3, 4, 5, 6]);
        assert!(!guard().spares(&name(6)));
        assert!(QuorumGuard { has_shot: true, ..guard() }.spares(&name(6)));
    }

    #[test]
    fn restart_back_off_grows_to_a_limit_and_resets() {
        let (mut brake, node) = (Throttle::default(), name(1));
        let start = OpKey { resource: "vip".into(), operation: "start".into(), interval: 0 };
        let step = Duration::from_millis(50);
        let mut now = Moment::from_millis(1_000);
        let mut pauses = Vec::new();
        for _ in 0..12 {
            brake.ordered(&start, &node, now);
            let since = now;
            while brake.must_wait(&start, &node, now) {
                now = now + step;
            }
            pauses.push(now.since(since).as_millis());
            now = now + step;
        }
        assert_eq!(pauses, [0, 0, 0, 100, 200, 400, 800, 1_600, 3_200, 6_400, 10_000, 10_000]);
        assert!(!brake.must_wait(&start, &name(2), now), "elsewhere it may start");
        now = now + RESTART_PAUSE_MAX + RESTARTS_IN_A_ROW_WITHIN;
        brake.ordered(&start, &node, now);
        assert!(!brake.must_wait(&start, &node, now), "it had run for long");
    }
}
