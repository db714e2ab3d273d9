//! Brakes: what goes wrong again and again is not repeated ever faster, and what a plan wants
//! fenced although it is alive does not cost the cluster its quorum.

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

/// What was started how often, and what waits for that reason.
#[derive(Debug, Default)]
pub(super) struct Throttle {
    /// By resource, operation and node.
    rows: BTreeMap<(Text, Text, NodeName), Row>,
    holding: BTreeSet<Text>,
    /// Members that are not heard, though the log still has them.
    silent: BTreeSet<NodeId>,
    /// Members that have yet to learn the log, or do not answer it: they are there, and help nobody to a majority.
    behind: BTreeSet<NodeId>,
    /// Who votes.
    members: Arc<Members>,
    /// Whom no fence device has reached so far; they are tried again and again.
    stuck: BTreeSet<NodeName>,
    /// Whose fencing was called off of late, and when.
    called_off: BTreeMap<NodeName, Moment>,
    /// The targets of the manual requests that are being executed.
    manual: BTreeSet<NodeName>,
}

impl Throttle {
    /// These members are not heard now: they are nobody whom quorum could count on.
    pub fn count_without(&mut self, silent: BTreeSet<NodeId>, behind: BTreeSet<NodeId>) {
        self.silent = silent;
        self.behind = behind;
    }

    /// An operation is ordered. Instances that are told apart count each by itself: a node may have many.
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

    /// This is held, too.
    pub fn note(&mut self, held: BTreeSet<Text>) {
        self.holding.extend(held);
    }

    /// Who is still a member so long after its fencing was called off was not hit.
    pub fn forget_old_shots(&mut self, now: Moment) {
        self.called_off.retain(|_, at| now.since(*at) < MAY_HAVE_HIT);
    }

    /// What is held is looked at anew.
    pub fn forget_what_is_held(&mut self) {
        self.holding.clear();
    }

    /// Whether anything is held that time lets go on.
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

/// Whether an action takes a node's life; to let one in is called fencing as well.
pub(super) fn is_shot(action: &Action) -> bool {
    matches!(action.task, Task::Fence { action, .. } if action != FenceAction::On)
}

impl Controller {
    /// Who votes now, and whom no fence device has reached so far.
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
        // Who is being shot is nobody to count on. (A plan held all for doomed, and told nobody of the primary's end.)
        let doomed = guard.fencing.iter().filter_map(|name| guard.alive.get(name));
        guard.of_no_help.extend(doomed);
        let members = state.view.members.keys().filter(|id| !state.is_lost(**id));
        let names = members.filter_map(|id| state.name_of(*id));
        let is_needed =
            |name: &&NodeName| !guard.alive.contains_key(*name) || guard.is_needed(name);
        names.filter(is_needed).map(|name| name.0.clone()).collect()
    }

    /// What failed on a node that was needed or spared when the last plan was made may call for fencing now. (A
    /// replica came up as planned, and waited for ever behind a primary that could not be stopped.)
    pub(super) fn look_who_is_needed_no_more(&mut self, desk: &mut Desk<'_>) {
        let Restraint { spared, needed, .. } = &self.restraint_then;
        let is_needed_no_more =
            || !needed.is_empty() && !needed.is_subset(&self.needed(desk.state));
        let is_spared_no_more = || !spared.is_empty() && !spared.is_subset(&desk.state.spared());
        if self.has_fresh_plan() && (is_needed_no_more() || is_spared_no_more()) {
            self.stale(AbortReason::Status, desk);
        }
    }

    /// These are to be fenced no longer. Their devices may have been told already.
    pub(super) fn call_off(&mut self, is_meant: impl Fn(&NodeName) -> bool, now: Moment) {
        let told =
            self.fencing.iter().filter(|one| is_meant(one) && !self.throttle.stuck.contains(*one));
        self.throttle.called_off.extend(told.map(|one| (one.clone(), now)));
        self.fencing.retain(|one| !is_meant(one));
    }

    /// This one is fenced beside others that no device has reached so far, and may yet reach. Where both
    /// would cost the quorum, the others are left alone for now.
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

    /// A live member that was to be fenced while there were others may be needed for the quorum now that
    /// one of these is lost: the next plan comes too late for that.
    pub(super) fn spare_who_is_needed_now(&mut self, desk: &mut Desk<'_>) {
        let guard = QuorumGuard::of(self, desk.state);
        let before = self.fencing.len();
        self.call_off(|target| guard.is_needed(target), desk.now.moment);
        if self.fencing.len() != before {
            desk.wants.push(Want::FenceOnly(self.fencing.clone()));
        }
    }
}

/// Whether a plan may have live members fenced, and whom first.
pub(super) struct QuorumGuard {
    /// The nodes that are being fenced after a failure or on request, unless all their devices have failed.
    fencing: BTreeSet<NodeName>,
    /// Members whose fencing was called off, perhaps too late.
    called_off: BTreeSet<NodeName>,
    /// Live members that are to be fenced and are not yet.
    waiting: BTreeSet<NodeName>,
    alive: BTreeMap<NodeName, NodeId>,
    /// Of these, who helps nobody to a majority, as one that has yet to learn the log.
    of_no_help: BTreeSet<NodeId>,
    /// Of these, who was asked to leave: it is about to be gone.
    leaving: BTreeSet<NodeId>,
    /// Who votes: beyond the seventh, members only learn.
    members: Arc<Members>,
    dc: Option<NodeName>,
    /// The present plan has cost a node. What could not be stopped there is not to cost the next one,
    /// and only another plan knows of that.
    has_shot: bool,
}

impl QuorumGuard {
    /// As things are now.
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
        // The DC before may have shot it, for the very stop that would cost the next one.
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

    /// Whether to lose this live member would cost the quorum.
    pub fn is_needed(&self, target: &NodeName) -> bool {
        let Some(lost) = self.alive.get(target).filter(|it| **it < FIRST_REMOTE) else {
            return false;
        };
        let is_there = |node| self.alive.values().any(|alive| *alive == node);
        // Who leaves as well costs the quorum nothing more: the whole cluster may be about to stop.
        let stays = |node| self.leaving.contains(lost) || !self.leaving.contains(&node);
        let is_left = |node| {
            node != *lost && is_there(node) && stays(node) && !self.of_no_help.contains(&node)
        };
        let voters = &self.members.voters;
        // Of two the one that is left goes on alone. A third one that learns is about to vote.
        let is_pair = voters.len() == 2
            && !self.members.learners.iter().any(|node| is_there(*node))
            && voters.iter().any(|node| is_left(*node));
        !voters.is_empty() && !is_pair && !self.members.is_quorum(is_left)
    }

    /// Whether this member must be left alive for now: to lose it would cost the quorum, another
    /// live one is being fenced or was for this plan, or it decides and there are others to be fenced. Who is lost is
    /// fenced in any case.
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

    /// These of nine members are alive, of which seven vote.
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
    fn who_is_about_to_leave_is_nobody_to_count_on() {
        let leaving = |ids: &[u32]| QuorumGuard {
            leaving: ids.iter().copied().map(NodeId).collect(),
            ..nine([1, 2, 3, 4, 5])
        };
        assert!(!leaving(&[]).is_needed(&name(5)));
        assert!(leaving(&[2]).is_needed(&name(5)));
        assert!(!leaving(&[2, 5]).is_needed(&name(5)), "it leaves as well");
    }

    #[test]
    fn who_only_learns_is_no_vote() {
        // Six of nine, and the last four of seven votes.
        let mut guard = nine([1, 2, 3, 4, 8, 9]);
        assert!(guard.spares(&name(4)));
        assert!(!guard.spares(&name(9)), "nobody needs it for the quorum");
        assert!(!nine([1, 2, 3, 4, 5]).spares(&name(4)));
    }

    #[test]
    fn who_was_shot_for_a_plan_is_the_last_one_for_it() {
        let guard = || nine([1, 2, 3, 4, 5, 6]);
        assert!(!guard().spares(&name(6)));
        assert!(QuorumGuard { has_shot: true, ..guard() }.spares(&name(6)));
    }

    #[test]
    fn pauses_between_restarts_grow_and_end() {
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
