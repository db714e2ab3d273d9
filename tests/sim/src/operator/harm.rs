//! Checks agent calls and fencing against what the operator did and what really failed. It reads no cluster state.

use std::collections::{BTreeMap, BTreeSet};

use rota_engine::RunId;
use rota_execution::transition::ResourceOp;
use rota_types::{Text, strip_instance_suffix};

use super::agent::resource_id;
use crate::agents::{AgentFault, AgentRun, RunState};
use crate::clock::Time;
use crate::world::World;

/// What has been justified since the cluster last settled.
#[derive(Debug, Default)]
pub(super) struct HarmChecker {
    /// How often each service may be stopped on each host.
    pub allowed_stops: BTreeMap<Text, u32>,
    /// The hosts on which every service may be stopped.
    pub evacuated: BTreeSet<usize>,
    /// The hosts of which one may be fenced, once.
    pub fenceable: BTreeSet<usize>,
    /// The services that may run twice although they are no anonymous clones.
    pub replicated: BTreeSet<Text>,
    /// When an operation other than a recurring monitor last ended.
    pub last_operation_at: Time,
    stops: BTreeMap<(usize, Text), u32>,
}

impl HarmChecker {
    /// Records the failure of a host, which can also force an interrupted action to be repeated elsewhere.
    pub fn record_host_failure(&mut self, host: usize) {
        self.fenceable.insert(host);
        self.evacuated.insert(host);
        self.allowed_stops.values_mut().for_each(|count| *count += 1);
    }

    /// Counts a stop, demotion or migration of a running service, and returns whether it has a cause.
    fn admits_disruption(&mut self, host: usize, op: &ResourceOp) -> bool {
        let allowed = self.allowed_stops.get(strip_instance_suffix(&op.resource));
        let stops = self.stops.entry((host, op.resource.clone())).or_default();
        let has_cause = allowed.is_some_and(|allowed| *stops < *allowed);
        *stops += u32::from(op.operation == "stop");
        has_cause || self.evacuated.contains(&host)
    }
}

/// Something that a test has done to an operator's world, and that justifies harm.
#[derive(Clone, Debug)]
pub enum Cause {
    /// A command or a fault concerns this service, which may stop this often on each host.
    Service(Text, u32),
    /// This host is drained or shut down.
    Evacuation(usize),
    /// This host has failed.
    HostFailure(usize),
    /// The agent rejects this value of its parameter `edition`.
    Typo(Text),
}

impl World {
    /// Justifies stops or a fencing until [`Self::forget_causes`].
    pub fn record_cause(&mut self, cause: Cause) {
        let Some(state) = &mut self.operator else { return };
        match cause {
            Cause::Service(service, stops) => {
                *state.harm.allowed_stops.entry(service).or_default() += stops
            }
            Cause::Evacuation(host) => drop(state.harm.evacuated.insert(host)),
            Cause::HostFailure(host) => state.harm.record_host_failure(host),
            Cause::Typo(edition) => drop(state.agent.invalid_editions.insert(edition)),
        }
    }

    /// Ends the justifications, once the cluster has settled.
    pub fn forget_causes(&mut self) {
        self.operator.iter_mut().for_each(|state| state.harm = HarmChecker::default());
    }

    /// When an agent last ended an operation other than a recurring monitor.
    pub fn last_operation_at(&self) -> Time {
        self.operator.as_ref().map_or(0, |state| state.harm.last_operation_at)
    }

    /// Counts a service's promoted instances. Those of a formerly unique clone keep their numbers.
    pub(super) fn promoted_count(&self, service: &str) -> usize {
        let promoted = self.hosts.iter().flat_map(|host| &host.run.services.promoted);
        promoted.filter(|name| strip_instance_suffix(name) == service).count()
    }

    /// Checks a power-off by a fence device.
    pub(crate) fn check_fencing_harm(&mut self, target: usize) {
        let Some(state) = &mut self.operator else { return };
        if self.hosts[target].boot.is_some()
            && !std::mem::take(&mut state.harm.fenceable).contains(&target)
        {
            let name = self.name(target);
            self.record_violation(format!("{name} was fenced without a failure or a request"));
        }
    }

    /// Checks that a start does not find its service running on the same host for another resource.
    pub(crate) fn check_service_is_free(&mut self, host: usize, op: &ResourceOp) {
        let Some(state) = self.operator.as_ref().filter(|_| op.operation == "start") else {
            return;
        };
        if self.hosts[host].run.services.active.contains(&op.resource)
            && state.agent.is_foreign(host, op)
        {
            let (service, name) = (&op.resource, self.name(host));
            self.record_violation(format!(
                "service {service} runs twice on {name} after {}",
                op.key
            ));
        }
    }

    /// Checks an agent call that has begun.
    pub(crate) fn check_operation_harm(&mut self, host: usize, run: RunId) {
        let services = &self.hosts[host].run.services;
        let run =
            services.runs.get(&run).filter(|it| self.operator.is_some() && it.op.interval == 0);
        let Some(AgentRun { op, state: RunState::Running { trick: fault, .. }, .. }) = run else {
            return;
        };
        let (service, name) = (&op.resource, self.name(host));
        let base_name = strip_instance_suffix(service);
        let (active, promoted) = (self.active_hosts(service), self.promoted_count(base_name));
        let target = op.migrate_target.as_ref().and_then(|name| self.index_by_name(name));
        // An instance that is already being stopped cannot be disrupted again.
        let stops = services.runs.values().filter(|it| {
            let is_running = matches!(it.state, RunState::Running { .. });
            is_running && it.op.resource == *service && it.op.operation == "stop"
        });
        let is_healthy = active.contains(&host) && stops.count() < 2;
        let Some(state) = &mut self.operator else { return };
        if *fault == Some(AgentFault::Blind) {
            return;
        }
        if matches!(op.operation.as_str(), "start" | "migrate_to") {
            let instance = (target.unwrap_or(host), service.clone());
            state.agent.started_by.insert(instance, resource_id(op).into());
        }
        let meta = |name: &str| op.meta.iter().find(|it| it.0 == name).map(|it| it.1.as_str());
        let is_anonymous = meta("CRM_meta_clone_max").is_some()
            && meta("CRM_meta_globally_unique") != Some("true");
        let may_repeat = is_anonymous || state.harm.replicated.contains(base_name);
        let violation = match op.operation.as_str() {
            "start" if active.len() > 1 && !may_repeat => Some("runs twice"),
            "promote" if promoted > 1 => Some("is promoted twice"),
            "stop" | "demote" | "migrate_to" if is_healthy => {
                (!state.harm.admits_disruption(host, op)).then_some("is disrupted without a cause")
            }
            _ => None,
        };
        if op.operation == "stop" && *fault == Some(AgentFault::Fail) {
            state.harm.record_host_failure(host);
        }
        if let Some(what) = violation {
            self.record_violation(format!("service {service} {what}: {} on {name}", op.key));
        }
    }
}
