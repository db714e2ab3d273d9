//! One action on one device of a level: executor selection, retries and failure.

use std::collections::{BTreeMap, BTreeSet};

use rota_types::{Moment, NodeId, NodeName, Text};
use serde::{Deserialize, Serialize};

use crate::device::{Device, DeviceId};
use crate::executors::{Executor, rank_executors};
use crate::fencer::Effect;
use crate::limits::{OUTSTANDING_MAX, REASONS_MAX, REPLY_GRACE};
use crate::proof::Reply;
use crate::request::{Action, ExtendedBackoff};
use crate::topology::Topology;
use crate::wrong_target::WrongTargetTracker;

/// Identifies an attempt and its reply. IDs are unique if each leader starts above the previous one.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(transparent)]
pub struct AttemptId(pub u64);

/// The cluster state that a fencing job can access while it handles one event.
#[derive(Debug)]
pub struct JobContext<'a> {
    /// The node that runs the fencer; preferred as executor.
    pub local: NodeId,
    /// Every configured device, in configured order.
    pub devices: &'a [Device],
    /// The fencing topology levels.
    pub topology: &'a Topology,
    /// The extended backoff for devices that fail repeatedly.
    pub pause: Option<ExtendedBackoff>,
    /// The nodes that may execute actions.
    pub nodes: &'a [Executor],
    /// Nodes whose heartbeats arrive.
    pub heard: &'a BTreeSet<NodeName>,
    /// Nodes that are alive on different hardware than the lost incarnation.
    pub copies: &'a BTreeSet<NodeName>,
    /// Devices that control the wrong host.
    pub(crate) wrong_targets: &'a mut WrongTargetTracker,
    /// The nodes whose power-off is in progress.
    pub(crate) fence_targets: BTreeSet<NodeId>,
    /// Whether a job whose devices have all failed may start its next round.
    pub(crate) may_retry: bool,
    /// The number of actions running on each device, to enforce `pcmk_action_limit`.
    pub busy: BTreeMap<DeviceId, u32>,
    /// The next attempt's number.
    pub next: &'a mut AttemptId,
}

impl JobContext<'_> {
    pub(crate) fn device(&self, id: &DeviceId) -> Option<&Device> {
        self.devices.iter().find(|device| device.id == *id)
    }

    /// Whether the device is a heuristic, which only permits the other devices of its level to act.
    pub(crate) fn is_heuristic(&self, id: &DeviceId) -> bool {
        self.device(id).is_some_and(Device::is_heuristic)
    }

    pub(crate) fn is_evacuator(&self, id: &DeviceId) -> bool {
        self.device(id).is_some_and(Device::is_evacuator)
    }

    pub(crate) fn is_auxiliary(&self, id: &DeviceId) -> bool {
        self.device(id).is_some_and(Device::is_auxiliary)
    }

    /// Whether a reboot through this level leaves the host off.
    pub(crate) fn stays_off_after(&self, level: &[DeviceId]) -> bool {
        let devices: Vec<&Device> = level.iter().filter_map(|id| self.device(id)).collect();
        let has_none = !devices.is_empty() && !devices.iter().any(|one| one.powers_on_in_reboot());
        has_none || devices.iter().any(|device| device.stays_off)
    }

    pub(crate) fn is_verified_by_peer(&self, device: &DeviceId, target: &NodeName) -> bool {
        self.nodes.iter().any(|node| node.name != *target && node.verified.contains(device))
    }

    /// The nodes that may run the device, best first. Another job's target could lose power in mid-operation, so it is
    /// included only if no other node is eligible.
    fn executors(&self, device: &DeviceId, target: &NodeName) -> Vec<&Executor> {
        let mut eligible = rank_executors(device, target, self.nodes, self.local);
        let survives =
            |node: &&Executor| node.name != *target && !self.fence_targets.contains(&node.id);
        if eligible.iter().any(survives) {
            eligible.retain(|node| survives(node) || node.name == *target);
        }
        eligible
    }

    fn acquire_slot(&mut self, device: &Device) -> bool {
        let running = self.busy.entry(device.id.clone()).or_default();
        if device.action_limit.is_some_and(|limit| *running >= limit.max(1)) {
            return false;
        }
        *running += 1;
        true
    }

    fn release_slot(&mut self, device: &DeviceId) {
        if let Some(running) = self.busy.get_mut(device) {
            *running = running.saturating_sub(1);
        }
    }

    pub(crate) fn next_attempt(&mut self) -> AttemptId {
        let id = *self.next;
        self.next.0 += 1;
        id
    }
}

/// A dispatched device action that has no reply yet.
#[derive(Clone, Debug)]
pub(crate) struct Attempt {
    pub device: DeviceId,
    pub agent: Text,
    pub executor: NodeId,
    pub action: Action,
    pub round: u32,
    /// The number of the newest request when the attempt began.
    pub request_number: u64,
}

/// The reason for skipping a device when the node is alive on different hardware.
const RELOCATED_REASON: &str = "not used, because the node now runs on different hardware, which the device may control: \
     verify that the old host is off, then run 'rota stonith confirm'";

/// A fencing job's outstanding device attempts, retry counters and failure reasons.
#[derive(Debug)]
pub(crate) struct AttemptLog {
    pub target: NodeName,
    pub round: u32,
    /// The number of passes through the fencing levels in which every level failed.
    pub failed_rounds: u32,
    pub request_number: u64,
    pub outstanding: BTreeMap<AttemptId, Attempt>,
    pub failure_reasons: Vec<Text>,
}

impl AttemptLog {
    pub fn new(target: NodeName) -> Self {
        Self {
            target,
            round: 0,
            failed_rounds: 0,
            request_number: 0,
            outstanding: BTreeMap::new(),
            failure_reasons: Vec::new(),
        }
    }

    pub fn add_failure(&mut self, reason: String) {
        if self.failure_reasons.len() < REASONS_MAX {
            self.failure_reasons.push(reason.into());
        }
    }

    fn track_attempt(&mut self, id: AttemptId, attempt: Attempt) {
        self.outstanding.insert(id, attempt);
        while self.outstanding.len() > OUTSTANDING_MAX {
            self.outstanding.pop_first();
        }
    }

    /// Cancels all outstanding attempts of this action.
    pub fn cancel(&mut self, action: Action, effects: &mut Vec<Effect>) {
        self.outstanding.retain(|id, attempt| {
            if attempt.action == action {
                effects.push(Effect::Cancel { attempt: *id, executor: attempt.executor });
            }
            attempt.action != action
        });
    }

    /// The failure reasons of the current pass through the levels, joined into one line.
    pub fn summary(&self) -> Text {
        let reasons: Vec<&str> = self.failure_reasons.iter().map(Text::as_str).collect();
        reasons.join("; ").into()
    }
}

/// One action on one fence device, which is retried on different executing nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DeviceTask {
    pub device: DeviceId,
    action: Action,
    tried_executors: Vec<NodeId>,
    /// Executors that the device has refused in this round.
    refused_executors: BTreeSet<NodeId>,
    state: TaskState,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum TaskState {
    /// Waiting for the first attempt, a retry or a free device slot.
    Waiting,
    /// A node is executing the device action.
    Running {
        attempt: AttemptId,
        executor: NodeId,
        deadline: Moment,
    },
    Done,
    Failed,
}

impl DeviceTask {
    pub fn new(device: DeviceId, action: Action) -> Self {
        Self {
            device,
            action,
            tried_executors: Vec::new(),
            refused_executors: BTreeSet::new(),
            state: TaskState::Waiting,
        }
    }

    pub fn is_done(&self) -> bool {
        self.state == TaskState::Done
    }

    pub fn has_action(&self, action: Action) -> bool {
        self.action == action
    }

    pub fn has_failed(&self) -> bool {
        self.state == TaskState::Failed
    }

    pub fn running_on(&self) -> Option<NodeId> {
        match self.state {
            TaskState::Running { executor, .. } => Some(executor),
            TaskState::Waiting | TaskState::Done | TaskState::Failed => None,
        }
    }

    pub fn awaits_attempt(&self, id: AttemptId) -> bool {
        matches!(self.state, TaskState::Running { attempt, .. } if attempt == id)
    }

    pub fn mark_done(&mut self, context: &mut JobContext<'_>) {
        self.end_attempt(context);
        self.state = TaskState::Done;
    }

    /// Records that the running attempt failed, so that the next executing node can try.
    pub fn handle_failed_attempt(
        &mut self,
        reply: &Reply,
        attempt_log: &mut AttemptLog,
        context: &mut JobContext<'_>,
    ) {
        let Some(executor) = self.running_on() else { return };
        if matches!(reply, Reply::Refused { .. }) {
            self.refused_executors.insert(executor);
        }
        attempt_log.add_failure(format!("{} by node {executor}: {reply}", self.device));
        self.end_attempt(context);
    }

    /// Gives up on overdue or lost executors, then starts the next attempt if one is due.
    pub fn advance(
        &mut self,
        now: Moment,
        attempt_log: &mut AttemptLog,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        if let TaskState::Running { executor, deadline, .. } = self.state {
            let gone = !context.nodes.iter().any(|node| node.id == executor);
            if !gone && now < deadline {
                return;
            }
            let cause = if gone { "left the cluster meanwhile" } else { "did not respond in time" };
            attempt_log.add_failure(format!("{} by node {executor}: {cause}", self.device));
            self.end_attempt(context);
        }
        if self.state == TaskState::Waiting {
            self.start(now, attempt_log, context, effects);
        }
    }

    fn end_attempt(&mut self, context: &mut JobContext<'_>) {
        if self.running_on().is_some() {
            context.release_slot(&self.device);
            self.state = TaskState::Waiting;
        }
    }

    fn start(
        &mut self,
        now: Moment,
        attempt_log: &mut AttemptLog,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let Some(device) = context.device(&self.device).cloned() else {
            return self.fail(attempt_log, "no such device");
        };
        let Some(plug) = device.targets.plug(&attempt_log.target) else {
            return self.fail(attempt_log, "is not configured for this node (pcmk_host_list)");
        };
        if self.action == Action::Off && context.copies.contains(&attempt_log.target) {
            return self.fail(attempt_log, RELOCATED_REASON);
        }
        let Some(executor) = self.next_executor(&device, attempt_log, context) else {
            if self.tried_executors.is_empty() {
                self.fail(attempt_log, "no node is allowed to use it");
            }
            self.state = TaskState::Failed;
            return;
        };
        if !context.acquire_slot(&device) {
            return;
        }
        let timeout = device.timeouts.for_action(self.action);
        let deadline = now + timeout + REPLY_GRACE;
        let attempt = context.next_attempt();
        self.tried_executors.push(executor);
        self.state = TaskState::Running { attempt, executor, deadline };
        attempt_log.track_attempt(
            attempt,
            Attempt {
                device: device.id.clone(),
                agent: device.agent.clone(),
                executor,
                action: self.action,
                round: attempt_log.round,
                request_number: attempt_log.request_number,
            },
        );
        effects.extend([
            Effect::Run {
                attempt,
                executor,
                device: device.id,
                action: self.action,
                target: attempt_log.target.clone(),
                plug,
                timeout,
            },
            Effect::WakeAt(deadline),
        ]);
    }

    fn fail(&mut self, attempt_log: &mut AttemptLog, reason: &str) {
        attempt_log.add_failure(format!("{}: {reason}", self.device));
        self.state = TaskState::Failed;
    }

    /// Picks the node for the next attempt. Eligible nodes take turns until the device's attempts are used up, and each
    /// failed pass through the levels shifts the starting node by one.
    fn next_executor(
        &self,
        device: &Device,
        attempt_log: &AttemptLog,
        context: &JobContext<'_>,
    ) -> Option<NodeId> {
        let eligible = context.executors(&device.id, &attempt_log.target);
        let candidates: Vec<NodeId> = eligible
            .iter()
            .map(|node| node.id)
            .filter(|id| !self.refused_executors.contains(id))
            .collect();
        let budget = device.attempts_per_round(eligible.len(), self.action);
        if candidates.is_empty() || self.tried_executors.len() >= budget {
            return None;
        }
        let turn = attempt_log.failed_rounds as usize;
        let rotated = (0..candidates.len()).map(|i| candidates[(i + turn) % candidates.len()]);
        // Pick the least-used node, and the first on a tie.
        rotated.min_by_key(|id| self.tried_executors.iter().filter(|tried| *tried == id).count())
    }
}
