//! Part of *economy*: a host that was powered off on request is not powered on by any node that could know of the
//! request.

use std::collections::{BTreeMap, BTreeSet};

use crate::bmc::BmcBehaviour;
use crate::clock::{SECOND, Time};
use crate::host::Host;
use crate::world::World;

/// How long the executor of a fence device may take to learn of an acknowledged request.
const REQUEST_PROPAGATION_TIMEOUT: Time = 2 * SECOND;

/// How long a request takes until its power-off, if nothing holds it up.
const EXECUTION_TIME: Time = 20 * SECOND;

/// How long another node's fencing may hold a request up, including that node's reboot.
const OVERLAP_TIME: Time = 60 * SECOND;

/// A period in which a host received no log entries.
#[derive(Debug)]
struct OfflinePeriod {
    /// When its daemon ran last.
    since: Time,
    /// When a later one first had a quorum.
    until: Option<Time>,
}

/// The hosts that must stay off, and the nodes that cannot know it.
#[derive(Debug, Default)]
pub(super) struct PowerOffChecker {
    /// For each host: the boot whose power-off was requested, and whether the cluster knew that boot.
    target_boots: BTreeMap<usize, (Option<rota_types::BootId>, bool)>,
    /// The hosts with an acknowledged power-off request, and since when.
    acked_at: BTreeMap<usize, Time>,
    /// The host that acknowledged the latest request against each target.
    requesters: BTreeMap<usize, usize>,
    /// When a host, a BMC, a disk or the network was last faulty.
    last_obstacle_at: Option<Time>,
    /// The hosts that could be declared lost at the last check.
    faulty_hosts: BTreeSet<usize>,
    /// Each host's latest period without the log.
    offline_periods: BTreeMap<usize, OfflinePeriod>,
}

impl World {
    /// A power-off request for this host was acknowledged by `requester`.
    pub(crate) fn record_power_off_ack(&mut self, host_index: usize, requester: usize) {
        // A request applies to the current or last boot, so a newer boot has already satisfied it.
        let boot = self.hosts[host_index].boot;
        if self.expect.power_off.target_boots.get(&host_index) == Some(&(boot, true)) {
            self.expect.power_off.acked_at.insert(host_index, self.now);
            self.expect.power_off.requesters.insert(host_index, requester);
        }
    }

    /// Ends the guarantee of a failed host's requests that may still be waiting, because they end with their command.
    pub(super) fn record_requester_failure(&mut self, requester: usize) {
        let mut acked_at = std::mem::take(&mut self.expect.power_off.acked_at);
        acked_at.retain(|target, at| {
            self.expect.power_off.requesters.get(target) != Some(&requester)
                || *target == requester
                || self.hosts[*target].boot.is_none()
                || !self.may_be_waiting(*target, requester, *at)
        });
        self.expect.power_off.acked_at = acked_at;
    }

    /// Whether anything in the world could have held up a request since its acknowledgement: it is recent, its BMC is
    /// faulty, or another fault or request overlaps it.
    fn may_be_waiting(&self, target: usize, requester: usize, acked_at: Time) -> bool {
        let since = acked_at.saturating_sub(OVERLAP_TIME);
        let mut others = (0..self.hosts.len()).filter(|host| ![target, requester].contains(host));
        self.now < acked_at + EXECUTION_TIME
            || self.expect.power_off.last_obstacle_at.is_some_and(|at| at >= acked_at)
            || others.any(|host| self.had_fence_cause_since(host, since))
    }

    /// Takes note of whatever delays fencing without being a cause for it.
    pub(super) fn record_fencing_obstacles(&mut self) {
        let faulty_before = std::mem::take(&mut self.expect.power_off.faulty_hosts);
        if self.expect.power_off.acked_at.is_empty() {
            return;
        }
        let faulty = self.fenceable_hosts();
        faulty.difference(&faulty_before).for_each(|host| self.record_requester_failure(*host));
        let is_faulty = |host: &Host| host.bmc != BmcBehaviour::Good || !host.is_working(self.now);
        if self.hosts.iter().any(is_faulty) || self.disks_may_block_commits() || !faulty.is_empty()
        {
            self.expect.power_off.last_obstacle_at = Some(self.now);
        }
        self.expect.power_off.faulty_hosts = faulty;
    }

    /// Records a power-off request.
    pub(crate) fn record_power_off_request(&mut self, host_index: usize) {
        self.record_fence_request(host_index);
        // Until the host joins, the cluster knows only its previous boot.
        let is_known = self.dc().is_some_and(|(dc, ..)| self.is_online_in_view(dc, host_index));
        let boot = self.hosts[host_index].boot;
        self.expect.power_off.target_boots.insert(host_index, (boot, is_known || boot.is_none()));
    }

    /// A withdrawal ends the guarantee, whichever answer arrives first or is lost.
    pub(crate) fn record_fence_cancellation(&mut self, host_index: usize) {
        self.allow_power_on(host_index);
        self.expect
            .power_off
            .target_boots
            .entry(host_index)
            .and_modify(|(_, is_promised)| *is_promised = false);
    }

    /// Ends the guarantee, because the host is on or is meant to be.
    pub(crate) fn allow_power_on(&mut self, host_index: usize) {
        self.expect.power_off.acked_at.remove(&host_index);
    }

    /// Checks a power-on that `executor` requested at `requested_at`.
    pub(crate) fn check_power_on_allowed(
        &mut self,
        executor: usize,
        target: usize,
        requested_at: Time,
    ) {
        let wanted_off = self.expect.power_off.acked_at.get(&target);
        // An executor that stalls during a reboot misses the request, and completes the reboot afterwards.
        let Host { paused_until, hung_until, .. } = self.hosts[executor];
        let woke = [paused_until, hung_until].into_iter().filter(|at| *at <= requested_at).max();
        let knows =
            |at: &Time| requested_at > woke.unwrap_or(0).max(*at) + REQUEST_PROPAGATION_TIMEOUT;
        // So does one that was down at the time, because the power-on needs no quorum.
        let has_missed = |at: &Time| {
            self.expect.power_off.offline_periods.get(&executor).is_some_and(|away| {
                away.since < at + REQUEST_PROPAGATION_TIMEOUT
                    && away.until.is_none_or(|until| requested_at < until)
            })
        };
        let is_against_it = wanted_off.is_some_and(|at| knows(at) && !has_missed(at));
        if is_against_it && self.hosts[target].boot.is_none() {
            self.record_violation(format!(
                "n{} is switched on, and somebody wants it off",
                target + 1
            ));
        }
    }

    /// Whether a power-off was ever requested, whatever the answer. The request may outlive a DC and a boot.
    pub(super) fn may_stay_off(&self, host_index: usize) -> bool {
        self.expect.power_off.target_boots.contains_key(&host_index)
    }

    /// A daemon starts, and the one before ran until `since`.
    pub(super) fn record_offline_period(&mut self, host_index: usize, since: Time) {
        let away = &mut self.expect.power_off.offline_periods;
        if away.get(&host_index).is_none_or(|last| last.until.is_some()) {
            away.insert(host_index, OfflinePeriod { since, until: None });
        }
    }

    pub(super) fn close_offline_periods(&mut self) {
        for (host_index, away) in &mut self.expect.power_off.offline_periods {
            if self.hosts[*host_index]
                .daemon
                .as_ref()
                .is_some_and(|daemon| daemon.node.is_quorate())
            {
                away.until.get_or_insert(self.now);
            }
        }
    }
}
