//! *Honesty*: a fail count rises only where an agent really failed, or a service died.

use std::collections::{BTreeMap, BTreeSet};

use rota_engine::{AgentOutcome, ExecStatus};
use rota_execution::transition::ResourceOp;
use rota_types::Text;

use crate::clock::{SECOND, Time};
use crate::world::World;

/// How long a failure may take to be counted: the next monitor and its timeout, and a change of DC.
const FAIL_COUNT_DELAY_MAX: Time = 60 * SECOND;

/// The real failures, and the fail counts last seen.
#[derive(Debug, Default)]
pub(super) struct FailCountChecker {
    failed_at: BTreeMap<(usize, Text), Time>,
    /// The failures without a successful start or stop since.
    unrecovered: BTreeSet<(usize, Text)>,
    fail_counts: BTreeMap<(Text, Text), i64>,
    /// The log index of those counts.
    applied_index: u64,
    /// The leader that had them.
    leader: Option<usize>,
}

impl FailCountChecker {
    pub(super) fn record_failure(&mut self, host_index: usize, resource: &Text, now: Time) {
        self.failed_at.insert((host_index, resource.clone()), now);
        self.unrecovered.insert((host_index, resource.clone()));
    }
}

/// Whether an exit code is the expected one, or its degraded variant.
fn is_as_expected(op: &ResourceOp, rc: i32) -> bool {
    let rc = match rc {
        190 => 0,
        191 => 8,
        other => other,
    };
    rc == op.expected_rc
}

impl World {
    /// Records an agent's result.
    pub(super) fn record_agent_result(
        &mut self,
        host_index: usize,
        op: &ResourceOp,
        outcome: &AgentOutcome,
    ) {
        // The resource cannot run on this host, and is not meant to.
        if outcome.status == ExecStatus::NotInstalled {
            return;
        }
        let is_monitor = op.operation == "monitor";
        let fails = outcome.status.number() != 0 || (!is_monitor && outcome.rc != 0);
        let dead = is_monitor && !matches!(outcome.rc, 0 | 7 | 8 | 190 | 191);
        // A failed recurring monitor may also lead to fencing.
        if is_monitor && op.interval > 0 && !is_as_expected(op, outcome.rc) {
            self.record_fenceable_failure(host_index, op);
        }
        if fails || dead {
            self.record_failure(host_index, &op.resource);
            // A stop that could not be executed does not justify fencing.
            if op.operation != "stop" || outcome.status != ExecStatus::NotExecuted {
                self.record_fenceable_failure(host_index, op);
            }
        } else if matches!(op.operation.as_str(), "start" | "stop") {
            self.expect.fail_counts.unrecovered.remove(&(host_index, op.resource.clone()));
            self.resolve_failure(host_index, op);
        }
        self.record_replication_failures(host_index, op, outcome);
    }

    /// Whether the resource has an unrecovered failure on this host.
    pub(super) fn has_unrecovered_failure(&self, host_index: usize, resource: &Text) -> bool {
        self.expect.fail_counts.unrecovered.contains(&(host_index, resource.clone()))
    }

    /// Whether a service may be down in a quiet cluster: it has failed somewhere, and is not monitored or not
    /// configured to recover.
    pub(crate) fn may_stay_down(&self, resource: &Text) -> bool {
        let has_failed = |host_index| self.has_unrecovered_failure(host_index, resource);
        !self.setup.recovers_on_failure(resource) && (0..self.hosts.len()).any(has_failed)
    }

    /// A power cut ends a host's failures. If one was undetected, the cluster finds out only with the host's loss.
    fn forget_failures_of_hosts_without_power(&mut self) {
        let all = std::mem::take(&mut self.expect.fail_counts.unrecovered).into_iter();
        let (kept, ended) = all.partition(|(host_index, _)| self.hosts[*host_index].boot.is_some());
        self.expect.fail_counts.unrecovered = kept;
        for (_, resource) in ended {
            self.record_possibly_active(&resource);
        }
    }

    pub(super) fn check_fail_counts(&mut self) {
        let (now, is_blocked) = (self.now, self.disks_may_block_commits());
        self.forget_failures_of_hosts_without_power();
        let (hosts, checker) = (&self.hosts, &mut self.expect.fail_counts);
        // A dead service keeps failing until it is started.
        for (key @ (host_index, resource), at) in &mut checker.failed_at {
            let is_dead = !hosts[*host_index].run.services.active.contains(resource);
            // A node reports its failures later if it has no quorum, or if nothing can be committed.
            let is_unreported = is_blocked
                || self.expect.last_inquorate_at.get(host_index) == Some(&now)
                || hosts[*host_index].hung_until + SECOND >= now;
            let persists = is_unreported || is_dead && checker.unrecovered.contains(key);
            if now <= *at + FAIL_COUNT_DELAY_MAX && persists {
                *at = now;
            }
        }
        // Use only a leader that has caught up: other replicas may have counts that were cleared since.
        let leader = self.leaders().first().map(|(host_index, _)| *host_index);
        let Some(daemon) = leader.and_then(|host_index| self.hosts[host_index].daemon.as_ref())
        else {
            return;
        };
        let applied = daemon.node.replica().applied_index().0;
        if applied < self.expect.fail_counts.applied_index {
            return;
        }
        let cib = &daemon.node.state().cib;
        let mut now_counted = BTreeMap::new();
        for state in &cib.status.nodes {
            for pair in state.attributes.iter().flat_map(|set| &set.pairs) {
                let (Some(name), Some(value)) = (&pair.name, &pair.value) else { continue };
                if name.starts_with("fail-count-") {
                    let count = value.parse().unwrap_or(1_000_000);
                    now_counted.insert((state.uname.clone(), name.clone()), count);
                }
            }
        }
        let grown: Vec<(Text, Text)> = now_counted
            .iter()
            .filter(|(at, count)| {
                self.expect.fail_counts.fail_counts.get(at).is_none_or(|c| c < count)
            })
            .map(|(at, _)| at.clone())
            .collect();
        self.expect.fail_counts.fail_counts = now_counted;
        self.expect.fail_counts.applied_index = applied;
        // Two histories have unrelated counts.
        let previous = std::mem::replace(&mut self.expect.fail_counts.leader, leader);
        if previous != leader && self.may_fork() {
            return;
        }
        for (node, name) in grown {
            let about = name.trim_start_matches("fail-count-").split('#').next();
            let resource: Text = about.unwrap_or_default().into();
            let Some(host_index) = self.index_by_name(&node.as_str().into()) else { continue };
            if self.setup.pieces.as_ref().is_none_or(|p| p.find_by_primitive(&resource).is_none()) {
                continue;
            }
            let failed_at = self.expect.fail_counts.failed_at.get(&(host_index, resource.clone()));
            if failed_at.is_none_or(|at| self.now > at + FAIL_COUNT_DELAY_MAX) {
                self.record_violation(format!("{name} grew on {node}, and nothing failed there"));
            }
        }
    }
}
