//! *Economy*: no host is fenced without a cause, fencing never costs quorum, and a rebooted host is powered on again.

use std::collections::BTreeMap;

use rota_execution::transition::ResourceOp;
use rota_types::Text;

use crate::clock::{SECOND, Time};
use crate::host::ENCODED_CLUSTER_NAME;
use crate::resources::ResourceKind;
use crate::world::World;

/// How long a cause justifies fencing: a membership change and one round of devices. The time does not run while the
/// BMC is faulty or there is no DC.
const FENCE_CAUSE_TTL: Time = 30 * SECOND;

/// How long a rebooted host may stay off while a majority and all BMCs work. The power-on may have to wait for a new
/// DC.
const POWER_ON_TIMEOUT: Time = 90 * SECOND;

/// How long a daemon may be down and still have to complete its pending power-ons.
const POWER_ON_HANDOVER_WINDOW: Time = 60 * SECOND;

/// How long a host's failure may go unnoticed. A BMC executes the commands sent until then.
const DETECTION_DELAY_MAX: Time = SECOND;

/// How long a host whose messages are lost may still count as responsive.
pub(super) const UNRESPONSIVE_TIMEOUT: Time = 4 * SECOND;

/// A resource failure that justifies one fencing of its host.
#[derive(Clone, Debug)]
struct ResourceFailure {
    /// The boot in which it occurred. It does not justify fencing a later one.
    boot: u64,
    is_stop: bool,
    at: Time,
    reason: String,
    /// When a successful stop or start, or a cleanup, resolved it.
    resolved_at: Option<Time>,
}

/// The possible causes of fencing.
#[derive(Debug, Default)]
pub(super) struct FencingChecker {
    /// When each host was last faulty, unreachable, or the target of a fencing request.
    last_cause_at: BTreeMap<usize, Time>,
    /// When it last crashed, lost power or stalled.
    pub(super) last_outage_at: BTreeMap<usize, Time>,
    /// Since when it has been faulty or unreachable.
    faulty_since: BTreeMap<usize, Time>,
    /// The failures that the configuration answers with fencing.
    resource_failures: BTreeMap<(usize, Text), ResourceFailure>,
    /// How many hosts were fenced only for each resource's failed stop since its last cleanup.
    fencings_by_resource: BTreeMap<Text, usize>,
    /// Since when a fenced host has been off while a majority works.
    off_since: BTreeMap<usize, Time>,
    /// The host and daemon that last powered off each host.
    fenced_by: BTreeMap<usize, (usize, u64)>,
    /// For each host: the first daemon whose pending power-ons were passed on to the current one, and when a daemon
    /// last ran.
    power_on_owners: BTreeMap<usize, (u64, Time)>,
    /// When each host was last fenced.
    fenced_at: BTreeMap<usize, Time>,
    /// When each host's fencing was last requested.
    fence_requested_at: BTreeMap<usize, Time>,
    /// When each removed host was removed.
    removed_at: BTreeMap<usize, Time>,
    /// When each pair of hosts could last exchange heartbeats, because links may flap.
    heartbeats_ok_at: BTreeMap<(usize, usize), Time>,
    /// When each pair could last exchange messages.
    messages_ok_at: BTreeMap<(usize, usize), Time>,
}

impl FencingChecker {
    /// Whether the network has kept a host from some peer's heartbeats since then.
    pub(super) fn has_broken_link(&self, host: usize, since: Time) -> bool {
        self.heartbeats_ok_at.iter().any(|((from, _), at)| *from == host && *at <= since)
    }
}

impl World {
    /// Records a fault that may cost a host its membership.
    pub(crate) fn record_fence_cause(&mut self, host_index: usize) {
        self.expect.fencing.last_cause_at.insert(host_index, self.now);
        self.expect.grace.last_cause_at.insert(host_index, self.now);
    }

    /// Whether a host has been faulty, unreachable or the target of a fence request since the given time.
    pub(super) fn had_fence_cause_since(&self, host_index: usize, since: Time) -> bool {
        self.expect.fencing.last_cause_at.get(&host_index).is_some_and(|at| *at >= since)
    }

    /// Records a fault that costs a host its membership only if it lasts.
    fn record_interruption(&mut self, host_index: usize) {
        self.expect.fencing.last_cause_at.insert(host_index, self.now);
        self.observe_interruption(host_index);
    }

    /// Records that a host or its main loop has stalled.
    pub(crate) fn record_stall(&mut self, host_index: usize) {
        self.record_interruption(host_index);
        self.expect.fencing.last_outage_at.insert(host_index, self.now);
    }

    /// Records a manual fencing request, which justifies any consequence.
    pub(crate) fn record_fence_request(&mut self, host_index: usize) {
        self.record_fence_cause(host_index);
        self.expect.fencing.fence_requested_at.insert(host_index, self.now);
    }

    /// Records that a host has crashed or lost power.
    pub(crate) fn record_outage(&mut self, host_index: usize) {
        self.record_fence_cause(host_index);
        self.record_requester_failure(host_index);
        self.expect.fencing.last_outage_at.insert(host_index, self.now);
    }

    pub(super) fn record_fenceable_failure(&mut self, host_index: usize, op: &ResourceOp) {
        let spec =
            self.setup.pieces.as_ref().and_then(|specs| specs.find_by_primitive(&op.resource));
        let on_fail = spec.and_then(|spec| spec.on_fail_of(&op.operation));
        let fences = match (op.operation.as_str(), on_fail) {
            (_, Some("fence")) | ("stop", None) => true,
            (_, _) => false,
        };
        if fences {
            let failure = ResourceFailure {
                boot: self.hosts[host_index].boot.map_or(0, |boot| boot.0),
                is_stop: op.operation == "stop",
                at: self.now,
                reason: format!("{} failed", op.key),
                resolved_at: None,
            };
            self.expect
                .fencing
                .resource_failures
                .insert((host_index, op.resource.clone()), failure);
        }
    }

    /// Resolves a failure after a successful stop or start. A stop also resets the resource's fencing count.
    pub(super) fn resolve_failure(&mut self, host_index: usize, op: &ResourceOp) {
        let now = self.now;
        if let Some(failure) =
            self.expect.fencing.resource_failures.get_mut(&(host_index, op.resource.clone()))
        {
            failure.resolved_at.get_or_insert(now);
        }
        if op.operation == "stop" {
            self.expect.fencing.fencings_by_resource.remove(&op.resource);
        }
    }

    /// Records the cleanup of a resource.
    pub(crate) fn record_cleanup(&mut self, resource: &Text) {
        let now = self.now;
        for host in &mut self.hosts {
            host.run.services.refreshed.insert(resource.clone());
        }
        self.expect.fencing.fencings_by_resource.remove(resource);
        for ((_, failed), failure) in &mut self.expect.fencing.resource_failures {
            if failed == resource {
                failure.resolved_at.get_or_insert(now);
            }
        }
    }

    /// Records the hosts that may be lost now, because the fault may end before the next check.
    pub fn record_fenceable_hosts(&mut self) {
        self.record_connectivity();
        for host_index in self.fenceable_hosts() {
            self.record_interruption(host_index);
        }
    }

    /// Whether a host counts towards another's quorum, even with a slow disk.
    fn counts_toward_quorum(&self, host_index: usize, observer: usize) -> bool {
        let host = &self.hosts[host_index];
        let ways = [(host_index, observer), (observer, host_index)];
        let reached = self.expect.fencing.heartbeats_ok_at.get(&(host_index, observer));
        let was_reached = reached.is_some_and(|at| self.now <= *at + DETECTION_DELAY_MAX);
        let served = self.expect.fencing.messages_ok_at.get(&(host_index, observer));
        let was_served = served.is_some_and(|at| self.now <= *at + UNRESPONSIVE_TIMEOUT);
        host.is_responsive(self.now)
            && (was_reached || ways.iter().all(|(from, to)| self.net.reaches(*from, *to)))
            && (was_served
                || self.net.delivers_small(observer, host_index)
                    && self.net.delivers_small(host_index, observer))
    }

    fn record_connectivity(&mut self) {
        for a in 0..self.hosts.len() {
            for b in (0..self.hosts.len()).filter(|b| *b != a) {
                if self.net.reaches(a, b) && self.net.reaches(b, a) {
                    self.expect.fencing.heartbeats_ok_at.insert((a, b), self.now);
                }
                if self.net.delivers_small(a, b) && self.net.delivers_small(b, a) {
                    self.expect.fencing.messages_ok_at.insert((a, b), self.now);
                }
            }
        }
    }

    pub(super) fn update_fence_causes(&mut self) {
        self.record_connectivity();
        self.close_offline_periods();
        self.extend_fence_causes();
        let fenceable = self.fenceable_hosts();
        for host_index in 0..self.hosts.len() {
            if fenceable.contains(&host_index) {
                self.record_interruption(host_index);
                self.expect.fencing.faulty_since.entry(host_index).or_insert(self.now);
            } else {
                self.expect.fencing.faulty_since.remove(&host_index);
            }
            if self.hosts[host_index].is_working(self.now) {
                let now = self.now;
                self.expect
                    .fencing
                    .power_on_owners
                    .entry(host_index)
                    .and_modify(|(_, ran)| *ran = now);
            }
            if self.hosts[host_index].disk.provisioned {
                self.expect.fencing.removed_at.remove(&host_index);
            } else {
                self.expect.fencing.removed_at.entry(host_index).or_insert(self.now);
            }
        }
        // A node without a log cannot lead, and catches up only from a majority.
        let knows = |daemon: &crate::host::Daemon| !daemon.node.members().voters.is_empty();
        let works = |host_index: &usize| {
            let host = &self.hosts[*host_index];
            host.is_working(self.now) && host.daemon.as_ref().is_some_and(knows)
        };
        let voters = self.voters();
        let working = voters.iter().filter(|host_index| works(host_index)).count();
        let good = self.hosts.iter().all(|host| host.bmc == crate::bmc::BmcBehaviour::Good);
        for host_index in 0..self.hosts.len() {
            let waits = self.hosts[host_index].off_by_card
                && self.hosts[host_index].boot.is_none()
                && !self.may_stay_off(host_index);
            let owed = self.is_fence_executor_alive(host_index) || working * 2 > voters.len();
            if !waits || !owed || !good {
                self.expect.fencing.off_since.remove(&host_index);
                continue;
            }
            let since = *self.expect.fencing.off_since.entry(host_index).or_insert(self.now);
            if self.now > since + POWER_ON_TIMEOUT {
                self.record_violation(format!(
                    "n{} was switched off to be switched on again, and is not",
                    host_index + 1
                ));
            }
        }
    }

    /// Keeps causes from expiring while the host cannot be fenced.
    fn extend_fence_causes(&mut self) {
        let now = self.now;
        let decides = |(host_index, _): &(usize, u64)| {
            let host = &self.hosts[*host_index];
            host.is_working(now) && host.daemon.as_ref().is_some_and(|d| d.node.is_quorate())
        };
        let has_no_dc = !self.leaders().iter().any(decides);
        let is_unreached = self.net.no_bmc.iter().any(|no_bmc| *no_bmc);
        // A host does not fence itself, so it waits for another.
        let works = |host_index: &usize| self.hosts[*host_index].is_working(now);
        let working: Vec<usize> = (0..self.hosts.len()).filter(works).collect();
        let checker = &mut self.expect.fencing;
        let causes = checker.last_cause_at.iter_mut().chain(&mut self.expect.grace.last_cause_at);
        for (host_index, at) in causes.chain(&mut checker.fence_requested_at) {
            let is_bmc_faulty =
                self.hosts[*host_index].bmc != crate::bmc::BmcBehaviour::Good || is_unreached;
            let is_alone = working == [*host_index];
            // A manual request can wait for its turn, and is retried while its target is unclean.
            let mut daemons = self.hosts.iter().filter_map(|host| host.daemon.as_ref());
            let is_requested = daemons
                .any(|it| it.node.state().fence_request(&self.hosts[*host_index].name).is_some());
            if (is_bmc_faulty || has_no_dc || is_alone || is_requested)
                && now < *at + FENCE_CAUSE_TTL
            {
                *at = now;
            }
        }
    }

    /// Whether the daemon that powered a host off, or its successor, works. It needs no quorum for the power-on.
    fn is_fence_executor_alive(&self, target: usize) -> bool {
        self.expect.fencing.fenced_by.get(&target).is_some_and(|(executor, daemon_serial)| {
            let first = self.expect.fencing.power_on_owners.get(executor);
            self.hosts[*executor].is_working(self.now)
                && first.is_some_and(|(first, _)| first <= daemon_serial)
        })
    }

    /// A new daemon inherits the pending power-ons if its predecessor saved its runtime state recently.
    pub(crate) fn inherit_pending_power_ons(&mut self, host_index: usize, daemon_serial: u64) {
        let memory = self.hosts[host_index].run.memory.as_deref().unwrap_or_default();
        let remembers =
            memory.windows(ENCODED_CLUSTER_NAME.len()).any(|bytes| bytes == ENCODED_CLUSTER_NAME);
        if let Some((_, ran)) = self.expect.fencing.power_on_owners.get(&host_index) {
            self.record_offline_period(host_index, *ran);
        }
        let (now, owes) = (self.now, &mut self.expect.fencing.power_on_owners);
        let heir = owes
            .get(&host_index)
            .filter(|(_, ran)| remembers && now <= ran + POWER_ON_HANDOVER_WINDOW);
        let first = heir.map_or(daemon_serial, |(first, _)| *first);
        owes.insert(host_index, (first, now));
    }

    /// Checks a power-off that the daemon `executor_daemon` requested at `requested_at`.
    pub(crate) fn check_fencing_justified(
        &mut self,
        executor_daemon: (usize, u64),
        target: usize,
        requested_at: Time,
    ) {
        self.check_fencing_harm(target);
        let (executor, _) = executor_daemon;
        self.expect.fencing.fenced_by.insert(target, executor_daemon);
        self.expect.fencing.fenced_at.insert(target, self.now);
        if !self.expect.enabled || self.hosts[target].boot.is_none() {
            return;
        }
        let counts = |at: &Time| requested_at < at + FENCE_CAUSE_TTL;
        let was_asked = self.expect.fencing.fence_requested_at.get(&target).is_some_and(counts);
        // A slow BMC may execute a command from before the removal.
        let removed = self.expect.fencing.removed_at.get(&target);
        if removed.is_some_and(|at| requested_at > *at) && !was_asked {
            return self.record_violation(format!("n{} is shot, and is no node", target + 1));
        }
        if self.had_only_blips(target, requested_at.saturating_sub(FENCE_CAUSE_TTL))
            && self.fenceable_failures(target, requested_at).is_empty()
        {
            return self
                .record_violation(format!("n{} was fenced without a lasting fault", target + 1));
        }
        let last_cause = self.expect.fencing.last_cause_at.get(&target);
        let is_outside = self.fenceable_hosts().contains(&target);
        if is_outside || last_cause.is_some_and(counts) {
            // A host that has just crashed may be fenced as lost, even by a BMC that refused at first.
            let just_failed = last_cause.is_some_and(|at| self.now < at + 10 * SECOND);
            if is_outside || just_failed || was_asked {
                return;
            }
            self.check_fencing_keeps_quorum(executor, target, requested_at);
        } else if self.fenceable_failures(target, requested_at).is_empty() {
            self.record_violation(format!("n{} is shot, and nothing is wrong with it", target + 1));
        } else {
            self.check_fencing_keeps_quorum(executor, target, requested_at);
            self.check_no_fencing_cascade(target, requested_at);
        }
    }

    /// The resource failures that justify fencing a host.
    fn fenceable_failures(
        &self,
        target: usize,
        requested_at: Time,
    ) -> Vec<(Text, ResourceFailure)> {
        let boot = self.hosts[target].boot.map_or(0, |boot| boot.0);
        let failed = self.expect.fencing.resource_failures.iter();
        let counts = |failure: &ResourceFailure| {
            failure.boot == boot
                && failure.resolved_at.is_none_or(|at| requested_at < at + FENCE_CAUSE_TTL)
        };
        let causes =
            failed.filter(|((host_index, _), failure)| *host_index == target && counts(failure));
        causes.map(|((_, resource), failure)| (resource.clone(), failure.clone())).collect()
    }

    /// Fencing a live host for a resource failure must leave a majority.
    fn check_fencing_keeps_quorum(&mut self, executor: usize, target: usize, requested_at: Time) {
        let causes = self.fenceable_failures(target, requested_at);
        let Some((_, ResourceFailure { reason, .. })) = causes.first() else { return };
        // In a cluster shutdown the others are stopping too, and the executor may already be gone.
        if self.has_shutdown_request(executor, target) || self.has_shutdown_request(target, target)
        {
            return;
        }
        // The cluster knows that a host that it fenced is off.
        let checker = &self.expect.fencing;
        let seemed_well = |host_index: usize| {
            let fell =
                [checker.last_outage_at.get(&host_index), checker.faulty_since.get(&host_index)];
            let is_recent = |at: &Time| at + DETECTION_DELAY_MAX > requested_at;
            let fenced_at =
                checker.fenced_at.get(&host_index).filter(|_| self.hosts[host_index].off_by_card);
            fenced_at.is_none_or(|at| *at > requested_at)
                && fell.into_iter().flatten().any(is_recent)
        };
        // The DC knows only its own connectivity, not that between the others.
        let dc = self.leaders().first().map_or(executor, |(host_index, _)| *host_index);
        let voters = self.voters();
        // The peer may have been fenced after a slow BMC got this command.
        let has_fallen = |host_index: usize| {
            let fenced_at = checker.fenced_at.get(&host_index);
            host_index != target && fenced_at.is_some_and(|at| *at > requested_at)
        };
        if voters.len() == 1 && (0..self.hosts.len()).any(has_fallen) {
            return;
        }
        let is_left = |host_index: &usize| {
            *host_index != target
                && (*host_index == dc
                    || self.counts_toward_quorum(*host_index, dc)
                    || seemed_well(*host_index))
        };
        let left = voters.iter().filter(|host_index| is_left(host_index)).count();
        // One of two voters can continue alone.
        let needed = if voters.len() == 2 { 1 } else { voters.len() / 2 + 1 };
        if left < needed && voters.contains(&target) {
            self.record_violation(format!(
                "n{} is shot ({reason}): that leaves no majority",
                target + 1
            ));
        }
    }

    /// Whether a host's state has a shutdown request for `target`.
    fn has_shutdown_request(&self, host_index: usize, target: usize) -> bool {
        let id = self.hosts[target].id.to_string();
        let daemon = self.hosts[host_index].daemon.iter();
        let mut states = daemon.flat_map(|daemon| &daemon.node.state().cib.status.nodes);
        let own = states.find(|state| state.id == id);
        own.is_some_and(|own| own.attributes.iter().any(|set| set.get("shutdown").is_some()))
    }

    /// How many hosts may be fenced for a resource: one more if a replica can take over.
    fn max_fencings_for(&self, resource: &Text) -> usize {
        let spec = self.setup.pieces.as_ref().and_then(|specs| specs.find_by_primitive(resource));
        1 + usize::from(spec.is_some_and(|spec| matches!(spec.kind, ResourceKind::Promotable(_))))
    }

    /// A failing stop must not get one host after another fenced.
    fn check_no_fencing_cascade(&mut self, target: usize, requested_at: Time) {
        let causes = self.fenceable_failures(target, requested_at);
        let Some((_, ResourceFailure { reason, .. })) = causes.first() else { return };
        if causes.iter().any(|(_, failure)| !failure.is_stop) {
            return;
        }
        let fencings = &self.expect.fencing.fencings_by_resource;
        let is_spent = |resource| {
            fencings.get(resource).is_some_and(|n| *n >= self.max_fencings_for(resource))
        };
        if causes.iter().all(|(resource, _)| is_spent(resource)) {
            let description =
                format!("n{} is shot ({reason}), and is not the first one", target + 1);
            return self.record_violation(description);
        }
        // Attribute the fencing to a recent failure rather than to an old one.
        let is_recent = |failure: &ResourceFailure| requested_at < failure.at + FENCE_CAUSE_TTL;
        let has_recent = causes.iter().any(|(_, failure)| is_recent(failure));
        for (resource, _) in causes.into_iter().filter(|(_, one)| is_recent(one) || !has_recent) {
            *self.expect.fencing.fencings_by_resource.entry(resource).or_default() += 1;
        }
    }
}
