//! *Honesty*, second part: while the DC is idle, the status shows exactly where services run, and no client is told
//! that the cluster is idle while an agent is running.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use rota_cib::zone::Zone;
use rota_types::{NodeName, Text, WallTime, strip_instance_suffix};

use crate::agents::RunState;
use crate::clock::{SECOND, Time};
use crate::world::World;

/// How long a monitor may take to detect a change: twice its interval and timeout, in case the first result is wrong.
const STATUS_LAG_MAX: Time = 30 * SECOND;

/// How long the "idle" answer may be in transit.
const IDLE_REPLY_DELAY_MAX: Time = 2 * SECOND;

/// How often the status is checked.
const CHECK_INTERVAL: Time = 2 * SECOND;

/// The instances that the status shows wrongly, and since when.
#[derive(Debug, Default)]
pub(super) struct StatusChecker {
    mismatched_since: BTreeMap<(Text, usize), Time>,
    last_checked_at: Time,
    /// Caches [`World::unclean_nodes`], which several checkers call at each step.
    unclean_cache: RefCell<Option<(UncleanCacheKey, BTreeSet<NodeName>)>>,
}

/// The cache key: host, daemon serial, applied index and time.
type UncleanCacheKey = (usize, u64, u64, WallTime);

impl World {
    /// Compares an idle DC's status with the ground truth.
    pub(super) fn check_status_accuracy(&mut self) {
        let &[(dc, _)] = self.leaders().as_slice() else { return };
        let node = self.hosts[dc].daemon.as_ref().map(|daemon| &daemon.node);
        let is_idle = node.is_some_and(|node| node.is_idle() && node.is_quorate());
        let is_due = self.now >= self.expect.status.last_checked_at + CHECK_INTERVAL;
        // The status cannot be current while messages are being dropped.
        if self.loses.is_some() {
            self.expect.status.mismatched_since.clear();
            return;
        }
        if !is_idle || !is_due || !self.hosts[dc].is_working(self.now) {
            return;
        }
        // Time without checks does not count.
        if self.now > self.expect.status.last_checked_at + 2 * CHECK_INTERVAL {
            self.expect.status.mismatched_since.clear();
        }
        self.expect.status.last_checked_at = self.now;
        let reported = self.reported_locations(dc);
        let unclean = self.unclean_nodes(dc);
        let is_seen = |host: &usize| {
            self.is_online_in_view(dc, *host) && !unclean.contains(&self.hosts[*host].name)
        };
        let mut wrong = BTreeMap::new();
        for (resource, hosts) in &reported {
            for host in (0..self.hosts.len()).filter(is_seen) {
                let mut active = self.hosts[host].run.services.active.iter();
                let runs = active
                    .any(|it| it == resource || rota_types::strip_instance_suffix(it) == resource);
                // An unmonitored service may be dead without the cluster knowing.
                let is_known = self.setup.recovers_on_failure(resource)
                    || !self.has_unrecovered_failure(host, resource);
                if runs != hosts.contains(&host) && is_known {
                    let instance = (resource.clone(), host);
                    let since = self.expect.status.mismatched_since.get(&instance).copied();
                    wrong.insert(instance, since.unwrap_or(self.now));
                }
            }
        }
        let old = wrong.iter().find(|(_, since)| self.now > **since + STATUS_LAG_MAX);
        if let Some(((resource, host), _)) = old {
            let is_shown = reported[resource].contains(host);
            let description =
                if is_shown { "shown, and does not run" } else { "not shown, and runs" };
            self.record_violation(format!("{resource} is {description} on n{}", host + 1));
        }
        self.expect.status.mismatched_since = wrong;
    }

    /// The members that are due to be fenced. If they are spared for quorum, their failures remain.
    pub(super) fn unclean_nodes(&self, dc: usize) -> BTreeSet<NodeName> {
        let Some(daemon) = &self.hosts[dc].daemon else { return BTreeSet::new() };
        let now = self.local_now(dc).wall;
        let key = (dc, daemon.serial, daemon.node.replica().applied_index().0, now);
        let mut known = self.expect.status.unclean_cache.borrow_mut();
        if let Some((_, unclean)) = known.as_ref().filter(|(before, _)| *before == key) {
            return unclean.clone();
        }
        let unclean =
            rota_scheduler::unclean_nodes(&daemon.node.state().cib, now, &Zone::default());
        *known = Some((key, unclean.clone()));
        unclean
    }

    /// Where the status shows services running, except for failed, blocked and unmanaged pieces.
    fn reported_locations(&self, dc: usize) -> BTreeMap<Text, BTreeSet<usize>> {
        let Some(daemon) = &self.hosts[dc].daemon else { return BTreeMap::new() };
        let sight = rota_engine::status_snapshot::StatusSnapshot::capture(&daemon.node);
        let now = self.local_now(dc).wall;
        let report = rota_engine::report::full_status(&sight, &self.hosts[dc].name, now);
        let Some(specs) = &self.setup.pieces else { return BTreeMap::new() };
        let mut reported: BTreeMap<Text, BTreeSet<usize>> = BTreeMap::new();
        let mut excluded = BTreeSet::new();
        for one in report.resources {
            let resource = Text::from(strip_instance_suffix(&one.id));
            let Some(resource_index) = specs.index_of(&resource) else { continue };
            // One blocked member blocks its whole group.
            if one.failed || one.blocked || !one.managed {
                excluded.insert(resource_index);
            }
            let places = one.nodes.iter().filter_map(|name| self.index_by_name(name));
            reported.entry(resource).or_default().extend(places);
        }
        // A resource that it depends on cannot restart either, and may be dead with its failure expired.
        for dependency in specs.ties.iter().rev().filter(|dependency| dependency.order.is_some()) {
            if excluded.contains(&dependency.then) {
                excluded.insert(dependency.first);
            }
        }
        reported.retain(|resource, _| {
            specs
                .index_of(resource)
                .is_some_and(|resource_index| !excluded.contains(&resource_index))
        });
        reported
    }

    pub(super) fn is_online_in_view(&self, dc: usize, host: usize) -> bool {
        let view = self.hosts[dc].daemon.as_ref().map(|daemon| &daemon.node.state().view);
        let incarnation = self.hosts[host].daemon.as_ref().map(|daemon| daemon.incarnation);
        let member = view.and_then(|view| view.members.get(&self.hosts[host].id));
        incarnation.is_some()
            && member == incarnation.as_ref()
            && self.hosts[host].is_working(self.now)
    }

    /// Checks an answer that the cluster is idle.
    pub(crate) fn check_idle_reply(&mut self) {
        if !self.expect.enabled || self.net.rough {
            return;
        }
        let (now, leaders) = (self.now, self.leaders());
        let &[(dc, _)] = leaders.as_slice() else { return };
        let found = (0..self.hosts.len())
            .filter(|host| self.is_online_in_view(dc, *host))
            .find_map(|host| {
                let mut runs = self.hosts[host].run.services.runs.values();
                let works = |since: Time| {
                    now > since + IDLE_REPLY_DELAY_MAX && self.has_stable_quorum(host)
                };
                runs.find(|run| {
                    run.op.operation != "monitor"
                        && matches!(run.state, RunState::Running { since, .. } if works(since))
                })
                .map(|run| format!("{} is under way on n{}", run.op.key, host + 1))
            });
        if let Some(description) = found {
            self.record_violation(format!("somebody is told that all is done, and {description}"));
        }
    }
}
