//! The checkers of `--rough` runs, each for one guarantee. They know the configuration and observe the agents, but know
//! nothing of transitions.

use std::collections::{BTreeMap, BTreeSet};

use rota_engine::{ExecStatus, LogEvent, RunId};
use rota_execution::transition::ResourceOp;
use rota_types::Text;

use crate::agents::{RunState, VALIDATE};
use crate::clock::{SECOND, Time};
use crate::setup::ClusterSetup;
use crate::world::World;

mod convergence;
mod fail_counts;
mod fence_requests;
mod fenceable_hosts;
mod fencing;
mod grace_period;
mod idle;
mod notify;
mod ordering;
mod power_off;
mod replication;
mod stalls;
mod status;
mod steady_state;

/// For this long after a node had no quorum, its actions may be its own and not the DC's.
const QUORUM_REGAIN_GRACE: Time = 20 * SECOND;

/// The state of these checkers.
#[derive(Debug, Default)]
pub struct InvariantCheckers {
    pub(crate) enabled: bool,
    /// When each host was last seen without quorum.
    last_inquorate_at: BTreeMap<usize, Time>,
    pending_notifications: Vec<notify::PendingNotification>,
    idle: idle::IdleChecker,
    grace: grace_period::GraceChecker,
    fencing: fencing::FencingChecker,
    power_off: power_off::PowerOffChecker,
    fail_counts: fail_counts::FailCountChecker,
    convergence: convergence::ConvergenceChecker,
    stalls: stalls::StallChecker,
    status: status::StatusChecker,
    fence_requests: fence_requests::FenceRequestChecker,
    last_active: ordering::LastActiveTimes,
    request_times: ordering::ActionRequestTimes,
    /// The contents of the simulated databases.
    pub(crate) replication: replication::ReplicationChecker,
    /// Instances whose stop failed. They are blocked or their host is fenced, so they get no notifications.
    pub(crate) failed_to_stop: BTreeSet<(usize, Text)>,
    /// Failed instances with `on-fail=block`.
    pub(crate) blocked: BTreeSet<(usize, Text)>,
    /// The number of agent calls other than monitors.
    pub calls: u64,
}

impl InvariantCheckers {
    /// The checkers for this setup. They are active only if it has pieces.
    pub fn new(setup: &ClusterSetup) -> Self {
        Self { enabled: setup.pieces.is_some(), ..Self::default() }
    }
}

impl World {
    /// Records a node's log message.
    pub(crate) fn observe_event(&mut self, event: &LogEvent) {
        self.checks.record_event(self.now, event);
        self.expect.request_times.record(self.now, event);
        self.drop_lost_recipients(event);
    }

    /// An agent is handed to a host's executor.
    pub(crate) fn check_agent_queued(&mut self, host_index: usize, op: &ResourceOp) {
        if self.expect.enabled && op.operation == "notify" {
            self.check_no_duplicate_notify(host_index, op);
        }
    }

    /// An agent begins.
    pub(crate) fn check_agent_started(&mut self, host_index: usize, run: RunId) {
        let runs = &self.hosts[host_index].run.services.runs;
        let Some(op) = runs.get(&run).map(|run| run.op.clone()) else { return };
        if !self.expect.enabled || op.operation == VALIDATE {
            return;
        }
        if op.operation != "monitor" {
            self.expect.calls += 1;
            self.log(format!("{}: begins {}", self.name(host_index), op.key));
        }
        self.record_quorum(host_index);
        self.check_ordering(host_index, &op);
        self.check_notified_before(host_index, &op);
    }

    /// An agent has ended by itself.
    pub(crate) fn check_agent_finished(&mut self, host_index: usize, run: RunId) {
        let runs = &self.hosts[host_index].run.services.runs;
        let Some(ended) = runs.get(&run) else { return };
        let RunState::Ended(outcome) = &ended.state else { return };
        let (op, outcome) = (ended.op.clone(), outcome.clone());
        let succeeded = outcome.status == ExecStatus::Done && outcome.rc == 0;
        if op.operation == "notify" && succeeded {
            self.update_replication_source(host_index, &op);
        }
        if !self.expect.enabled || op.operation == VALIDATE {
            return;
        }
        if op.operation != "monitor" {
            let how = if succeeded { "ends" } else { "FAILS" };
            self.log(format!("{}: {how} {} rc {}", self.name(host_index), op.key, outcome.rc));
        }
        self.record_agent_result(host_index, &op, &outcome);
        let specs =
            self.setup.pieces.as_ref().and_then(|specs| specs.find_by_primitive(&op.resource));
        let blocks = specs.is_some_and(|p| p.on_fail_of(&op.operation) == Some("block"));
        if blocks && !succeeded {
            self.expect.blocked.insert((host_index, op.resource.clone()));
        } else if op.operation == "stop" && succeeded {
            self.expect.blocked.remove(&(host_index, op.resource.clone()));
        }
        if op.operation == "stop" && !succeeded {
            self.expect.failed_to_stop.insert((host_index, op.resource.clone()));
        } else if op.operation != "notify" && op.operation != "monitor" {
            self.expect.failed_to_stop.remove(&(host_index, op.resource.clone()));
        }
        let services = &self.hosts[host_index].run.services;
        let is_false_success = match op.operation.as_str() {
            "start" => !services.active.contains(&op.resource),
            "promote" => !services.promoted.contains(&op.resource),
            _ => false,
        };
        if succeeded && is_false_success {
            self.record_failure(host_index, &op.resource);
        }
        if succeeded || op.operation != "stop" {
            self.expect_post_notify(host_index, &op);
        }
    }

    /// Runs the periodic checks.
    pub(crate) fn run_periodic_checks(&mut self) {
        if !self.expect.enabled {
            return;
        }
        self.check_stalls_are_real();
        self.record_fencing_obstacles();
        for host_index in 0..self.hosts.len() {
            self.record_quorum(host_index);
        }
        self.check_notify_deadlines();
        self.record_pair_contact();
        self.check_idle_has_no_work();
        self.check_fence_requests_handled();
        self.check_status_accuracy();
        self.update_fence_causes();
        self.check_fail_counts();
        self.check_convergence_budget();
        self.record_active_resources();
        self.advance_databases();
    }

    fn record_quorum(&mut self, host_index: usize) {
        let host = &self.hosts[host_index];
        // A node that is shut down while no entry can be committed stops its resources as if it had no quorum.
        let quorate = host.daemon.as_ref().map(|daemon| &daemon.node).is_some_and(|node| {
            node.is_quorate() && !(node.is_leaving() && self.disks_may_block_commits())
        });
        if !quorate {
            self.expect.last_inquorate_at.insert(host_index, self.now);
        }
    }

    /// Whether a host has had quorum long enough that all its actions come from a DC.
    fn has_stable_quorum(&self, host_index: usize) -> bool {
        let since = self.expect.last_inquorate_at.get(&host_index);
        since.is_none_or(|since| self.now > since + QUORUM_REGAIN_GRACE)
    }

    /// The running operations on all hosts.
    pub fn running_operations(&self) -> impl Iterator<Item = (usize, &ResourceOp)> {
        self.hosts.iter().enumerate().flat_map(|(host_index, host)| {
            let runs = host.run.services.runs.values();
            let running = runs.filter(|run| matches!(run.state, RunState::Running { .. }));
            running.map(move |run| (host_index, &run.op))
        })
    }

    /// Drops the expected notifications of a clone, or of all, after a configuration change.
    pub(crate) fn reset_expected_notifications(&mut self, resource_index: Option<usize>) {
        let specs = self.setup.pieces.as_ref();
        let changed = |primitive: &Text| {
            resource_index.is_none()
                || specs.is_some_and(|specs| specs.index_of(primitive) == resource_index)
        };
        self.expect.pending_notifications.retain(|pending| !changed(&pending.primitive));
    }

    /// Records a real failure, which justifies a fail count.
    pub(crate) fn record_failure(&mut self, host_index: usize, resource: &Text) {
        let now = self.now;
        self.expect.fail_counts.record_failure(host_index, resource, now);
    }
}
