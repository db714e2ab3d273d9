//! Runs the scheduler on a copy of the CIB in which a node is lost.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::status::PENDING;
use rota_cib::{Cib, Version};
use rota_ids::{NodeName, OpKind, Text, WallTime, strip_instance_suffix};
use rota_policy::explain::explain_placement;
use rota_policy::simulate::{self, InjectedFailures};
use rota_policy::{Options, Plan, status_tree};
use rota_status::RemoteReport;
use rota_transition::Task;

use crate::assessment::{Assessment, absent_nodes};
use crate::report::UnavailableService;
use crate::services::{self, Service};

// The values of a node's `in_ccm`, `crmd`, `join` and `expected`.
pub(crate) const ONLINE: [&str; 4] = ["true", "online", "member", "member"];
const LOST: [&str; 4] = ["false", "offline", "down", "member"];
const FENCED: [&str; 4] = ["false", "offline", "down", "down"];

/// Bounds the simulation of a configuration that does not converge.
const TRANSITIONS_MAX: usize = 16;

/// Rules and failure timeouts depend on the time, so results expire even if the CIB is unchanged.
const CACHE_SECONDS: u64 = 300;

/// How far recovery can proceed after the loss.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Scenario {
    Fenced,
    Unfenced,
    NoQuorum,
}

/// The simulation results for one version of the CIB.
#[derive(Default)]
pub struct SimulationCache {
    version: Version,
    created: WallTime,
    /// The services that were available. Pending actions change them without changing the version.
    available: Vec<Text>,
    outages: BTreeMap<(NodeName, Scenario), Vec<UnavailableService>>,
    /// The workloads of remote nodes whose loss causes no outage. Thousands of compute hosts share one simulation.
    harmless_workloads: BTreeSet<(Vec<(Text, bool)>, Scenario)>,
}

impl SimulationCache {
    pub(crate) fn discard_outdated(&mut self, check: &Assessment<'_>) {
        let available = check.services.iter().filter(|(_, service)| service.is_available());
        let available: Vec<Text> = available.map(|(id, _)| id.clone()).collect();
        let version = check.cib.header.version;
        let is_expired = self.created.0.abs_diff(check.now.0) > CACHE_SECONDS;
        if is_expired || self.version != version || self.available != available {
            *self = Self { version, created: check.now, available, ..Self::default() };
        }
    }

    /// The services that the loss of `node` would leave unavailable.
    pub(crate) fn outages(
        &mut self,
        check: &Assessment<'_>,
        node: &NodeName,
        scenario: Scenario,
        may_simulate: bool,
    ) -> Option<Vec<UnavailableService>> {
        if let Some(known) = self.outages.get(&(node.clone(), scenario)) {
            return Some(known.clone());
        }
        let is_remote = check.status.nodes.iter().all(|member| member.name != *node);
        let workload = is_remote.then(|| {
            let hosted = check.services.iter().filter(|(_, it)| it.locations.contains(&node.0));
            (
                hosted.map(|(id, it)| (id.clone(), it.providers.contains(&node.0))).collect(),
                scenario,
            )
        });
        let outages = match &workload {
            Some(workload) if self.harmless_workloads.contains(workload) => Vec::new(),
            _ if may_simulate => Simulation::new(check, node, scenario).run(),
            _ => return None,
        };
        self.harmless_workloads.extend(workload.filter(|_| outages.is_empty()));
        self.outages.insert((node.clone(), scenario), outages.clone());
        Some(outages)
    }
}

struct Simulation<'a> {
    check: &'a Assessment<'a>,
    lost: &'a NodeName,
    scenario: Scenario,
    cib: Cib,
    options: Options,
    /// The guest nodes that went down with their host, and have not been recovered.
    lost_guests: Vec<&'a RemoteReport>,
}

impl<'a> Simulation<'a> {
    fn new(check: &'a Assessment<'a>, lost: &'a NodeName, scenario: Scenario) -> Self {
        let mut cib = check.cib.clone();
        for history in cib.status.nodes.iter_mut().flat_map(|state| &mut state.history) {
            history.operations.retain(|record| record.op_status != PENDING);
        }
        let hosted = check.status.resources.iter().filter(|it| it.nodes.contains(lost));
        let hosted: BTreeSet<&Text> = hosted.map(|it| &it.id).collect();
        let remotes = check.status.remotes.iter();
        let lost_guests: Vec<_> =
            remotes.filter(|it| it.parent.as_ref().is_some_and(|id| hosted.contains(id))).collect();
        for node in lost_guests.iter().map(|guest| &guest.node.name).chain([lost]) {
            if scenario == Scenario::Unfenced {
                simulate::set_node(&mut cib, node.as_str(), LOST);
            } else {
                simulate::set_node(&mut cib, node.as_str(), FENCED);
                simulate::forget_node(&mut cib, node.as_str());
            }
        }
        let options = Options {
            quorum: Some(scenario != Scenario::NoQuorum),
            // Simulated probes cannot resolve these.
            doubted: BTreeSet::new(),
            ..check.options.clone()
        };
        Self { check, lost, scenario, cib, options, lost_guests }
    }

    fn run(mut self) -> Vec<UnavailableService> {
        let (now, failures) = (self.check.now, failing_starts(&self.cib));
        let mut plan = Plan::default();
        for _ in 0..TRANSITIONS_MAX {
            plan = rota_policy::plan(&self.cib, now, &self.options);
            for action in &mut plan.graph.actions {
                if self.is_impossible(&action.task) {
                    // An action that waits for itself blocks everything that is ordered after it.
                    action.inputs.push(action.id);
                }
            }
            let before = self.cib.status.clone();
            simulate::execute(&mut self.cib, &plan.graph, &failures, now);
            self.reconnect_guests();
            if self.cib.status == before {
                break;
            }
        }
        let mut absent = absent_nodes(&self.check.status);
        absent.insert(self.lost.as_str());
        absent.extend(self.lost_guests.iter().map(|guest| guest.node.name.as_str()));
        let tree = status_tree::from_cib(&self.cib, now, &self.options);
        let was_available = |id| self.check.services.get(id).is_some_and(Service::is_available);
        services::collect(&tree, &absent)
            .iter()
            .filter(|(id, service)| !service.is_available() && was_available(*id))
            .map(|(id, service)| UnavailableService {
                resource: id.to_string(),
                reason: self.explain(id, service, &plan),
            })
            .collect()
    }

    fn is_impossible(&self, task: &Task) -> bool {
        match (self.scenario, task) {
            (Scenario::Unfenced, Task::Fence { target, .. }) => target == self.lost,
            (Scenario::NoQuorum, Task::Resource(op)) => {
                matches!(op.kind(), OpKind::Start | OpKind::Promote)
            }
            _ => false,
        }
    }

    /// Brings a guest online once its virtual machine or container runs on another node.
    fn reconnect_guests(&mut self) {
        if self.lost_guests.is_empty() || self.scenario != Scenario::Fenced {
            return;
        }
        let all = rota_policy::instance_statuses_with(&self.cib, self.check.now, &self.options);
        let running = || all.iter().filter(|it| !it.nodes.is_empty() && !it.failed);
        self.lost_guests.retain(|guest| {
            let is_back = running().any(|it| Some(&it.id) == guest.parent.as_ref());
            if is_back {
                simulate::set_node(&mut self.cib, guest.node.name.as_str(), ONLINE);
            }
            !is_back
        });
    }

    fn explain(&self, id: &str, service: &Service, plan: &Plan) -> String {
        let stuck = || plan.stuck.iter().find(|it| strip_instance_suffix(&it.resource) == id);
        match self.scenario {
            Scenario::NoQuorum => "there is no quorum".to_owned(),
            Scenario::Unfenced => format!("its recovery waits for the fencing of {}", self.lost),
            Scenario::Fenced if service.needs_promotion && !service.locations.is_empty() => {
                self.explain_promotion(id, service)
            }
            Scenario::Fenced => stuck().map_or("no node can run it".into(), |it| it.text.clone()),
        }
    }

    fn explain_promotion(&self, id: &str, service: &Service) -> String {
        let placement =
            explain_placement(&self.cib, self.check.now, self.options.clone(), id, None);
        let nodes = placement.iter().flat_map(|it| &it.subjects).flat_map(|it| &it.nodes);
        let obstacles = nodes.filter(|it| service.locations.contains(&it.node)).filter_map(|it| {
            let facts = &it.promoted.as_ref()?.facts;
            let fact = facts.iter().min_by_key(|fact| fact.score)?;
            Some(format!("; {}: {}", it.node, fact.text))
        });
        format!("no instance can be promoted{}", String::from_iter(obstacles))
    }
}

/// The starts that would fail, because a probe found the software missing. The scheduler still attempts them.
fn failing_starts(cib: &Cib) -> InjectedFailures {
    let mut failures = Vec::new();
    for node in &cib.status.nodes {
        for history in &node.history {
            let latest = history.operations.iter().max_by_key(|record| record.call_id);
            if let Some(probe) = latest.filter(|record| record.is_agent_not_installed()) {
                failures.push((
                    format!("{}_start_0", history.id),
                    node.uname.to_string(),
                    probe.rc,
                ));
            }
        }
    }
    failures
}
