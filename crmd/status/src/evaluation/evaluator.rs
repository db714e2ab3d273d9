//! Answers "what would happen?" by running the scheduler on a copy of the CIB until nothing is left to do.
//!
//! Health checks, previews, guards and the verdict of `--wait` all ask here. Every forecast assumes that agents and
//! working fence devices succeed, and that no agent changes a promotion score.

use std::collections::{BTreeMap, BTreeSet};

use crate::{RemoteReport, SchedulerContext};
use rota_cib::Cib;
use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_cib::status::PENDING;
use rota_cib::zone::Zone;
use rota_execution::transition::Task;
use rota_scheduler::explain::explain_placement;
use rota_scheduler::services::{Service, Services};
use rota_scheduler::simulate::{self, InjectedFailures};
use rota_scheduler::{Options, Plan};
use rota_types::{NodeName, OpKind, Text, WallTime, strip_instance_suffix};

use crate::evaluation::assessment::{Assessment, wanted_services};
use crate::evaluation::report::UnavailableService;

// The values of a node's `in_ccm`, `crmd`, `join` and `expected`.
pub(crate) const ONLINE: [&str; 4] = ["true", "online", "member", "member"];
const LOST: [&str; 4] = ["false", "offline", "down", "member"];
const FENCED: [&str; 4] = ["false", "offline", "down", "down"];

/// Bounds the simulation of a configuration that does not converge.
const TRANSITIONS_MAX: usize = 16;

/// How far recovery can proceed after the loss of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Scenario {
    Fenced,
    Unfenced,
    /// The other node of a pair runs no action until the lost one is fenced.
    Frozen,
    NoQuorum,
}

/// Predicts the cluster's reaction to a change, a shutdown or a failure.
#[derive(Clone)]
pub struct Evaluator<'a> {
    context: Option<&'a SchedulerContext>,
    now: WallTime,
    options: Options,
}

/// The state in which the cluster would settle.
pub struct Forecast {
    /// The CIB in that state.
    pub cib: Cib,
    /// The last scheduler run, which explains what stays stopped.
    pub plan: Plan,
    /// The services that are available now, are still wanted, and would stay down.
    pub outages: Vec<UnavailableService>,
    /// The nodes that would provide each available service.
    pub providers: BTreeMap<Text, BTreeSet<Text>>,
    /// The resources that would be started, promoted or migrated on the way.
    pub activated: BTreeSet<Text>,
}

impl<'a> Evaluator<'a> {
    /// An evaluator for a live cluster with its scheduler context, or without one for a file.
    pub fn new(context: Option<&'a SchedulerContext>, now: WallTime, zone: Zone) -> Self {
        let options = match context {
            Some(context) => context.clone().into_options(zone),
            None => Options { explain: true, zone, ..Options::default() },
        };
        Self { context, now, options }
    }

    /// The transition that the DC would compute for a CIB.
    pub fn transition(&self, cib: &Cib) -> Plan {
        let input = self.context.map(|it| it.scheduler_input(cib, self.now, &self.options.zone));
        rota_scheduler::plan(input.as_deref().unwrap_or(cib), self.now, &self.options)
    }

    /// The wanted services that no online node provides.
    pub fn unavailable(&self, cib: &Cib) -> BTreeSet<Text> {
        let services = self.services(cib, &BTreeSet::new()).into_iter();
        services.filter(|(_, it)| !it.is_available()).map(|(id, _)| id).collect()
    }

    /// What follows if the CIB changes from `before` to `after`.
    pub fn change(&self, before: &Cib, after: Cib) -> Forecast {
        Simulation::new(self, after).run(&self.services(before, &BTreeSet::new()))
    }

    /// What follows if these members shut down gracefully, and the others keep quorum.
    pub fn shutdown(&self, before: &Cib, nodes: &[&str]) -> Forecast {
        let mut after = before.clone();
        for state in before.status.nodes.iter().filter(|it| nodes.contains(&it.uname.as_str())) {
            let request = Change::SetAttribute(AttributeChange {
                node: state.id.clone(),
                name: "shutdown".into(),
                value: NewValue::Set(self.now.0.to_string().into()),
                lifetime: Lifetime::UntilReboot,
                kind: AttributeKind::Plain,
                set: None,
            });
            let applied = rota_cib::change::apply(&mut after, &request, self.now);
            debug_assert!(applied.is_ok(), "the node has a state: {applied:?}");
        }
        self.change(before, after)
    }

    /// What follows if a host loses power.
    pub(crate) fn loss(
        &self,
        check: &Assessment<'_>,
        lost: &NodeName,
        scenario: Scenario,
    ) -> Forecast {
        let mut simulation = Simulation::new(self, check.cib.clone());
        let hosted = check.status.resources.iter().filter(|it| it.nodes.contains(lost));
        let hosted: BTreeSet<&Text> = hosted.map(|it| &it.id).collect();
        let remotes = check.status.remotes.iter();
        simulation.lost_guests =
            remotes.filter(|it| it.parent.as_ref().is_some_and(|id| hosted.contains(id))).collect();
        for node in simulation.lost_guests.iter().map(|guest| &guest.node.name).chain([lost]) {
            if matches!(scenario, Scenario::Unfenced | Scenario::Frozen) {
                simulate::set_node(&mut simulation.cib, node.as_str(), LOST);
            } else {
                simulate::set_node(&mut simulation.cib, node.as_str(), FENCED);
                simulate::forget_node(&mut simulation.cib, node.as_str());
            }
        }
        simulation.absent = check.status.absent_node_names();
        simulation.absent.insert(lost.as_str());
        simulation.evaluator.options.quorum = Some(scenario != Scenario::NoQuorum);
        simulation.loss = Some((lost, scenario));
        simulation.run(&check.services)
    }

    fn services(&self, cib: &Cib, absent: &BTreeSet<&str>) -> Services {
        wanted_services(cib, self.now, &self.options, absent)
    }
}

struct Simulation<'a> {
    evaluator: Evaluator<'a>,
    cib: Cib,
    loss: Option<(&'a NodeName, Scenario)>,
    /// The nodes whose recorded resource states are not current.
    absent: BTreeSet<&'a str>,
    /// The guest nodes that went down with their host, and have not been recovered.
    lost_guests: Vec<&'a RemoteReport>,
}

impl<'a> Simulation<'a> {
    fn new(evaluator: &Evaluator<'a>, mut cib: Cib) -> Self {
        // The simulation would complete neither pending operations nor the probes of instances in an unknown state.
        for history in cib.status.nodes.iter_mut().flat_map(|state| &mut state.history) {
            history.operations.retain(|record| record.op_status != PENDING);
        }
        let mut evaluator = evaluator.clone();
        evaluator.options.probe_due.clear();
        Self { evaluator, cib, loss: None, absent: BTreeSet::new(), lost_guests: Vec::new() }
    }

    fn run(mut self, before: &Services) -> Forecast {
        let failures = failing_starts(&self.cib);
        let (mut plan, mut activated) = (Plan::default(), BTreeSet::new());
        for _ in 0..TRANSITIONS_MAX {
            plan = self.evaluator.transition(&self.cib);
            for action in &mut plan.graph.actions {
                if self.is_impossible(&action.task) {
                    // An action that waits for itself blocks everything that is ordered after it.
                    action.inputs.push(action.id);
                } else if let Task::Resource(op) = &action.task
                    && matches!(op.kind(), OpKind::Start | OpKind::Promote | OpKind::MigrateFrom)
                {
                    activated.insert(op.primitive_id().into());
                }
            }
            let status = self.cib.status.clone();
            simulate::execute(&mut self.cib, &plan.graph, &failures, self.evaluator.now);
            self.reconnect_guests();
            if self.cib.status == status {
                break;
            }
        }
        self.absent.extend(self.lost_guests.iter().map(|guest| guest.node.name.as_str()));
        let (available, down): (Services, Services) = self
            .evaluator
            .services(&self.cib, &self.absent)
            .into_iter()
            .partition(|(_, it)| it.is_available());
        let lost = down.iter().filter(|(id, _)| before.get(*id).is_some_and(Service::is_available));
        let outages = lost.map(|(id, service)| UnavailableService {
            resource: id.to_string(),
            reason: self.explain(id, service, &plan),
        });
        let outages = outages.collect();
        let providers = available.into_iter().map(|(id, it)| (id, it.providers)).collect();
        Forecast { cib: self.cib, plan, outages, providers, activated }
    }

    fn is_impossible(&self, task: &Task) -> bool {
        match (self.loss, task) {
            (Some((lost, Scenario::Unfenced)), Task::Fence { target, .. }) => target == lost,
            (Some((_, Scenario::Frozen)), _) => true,
            (Some((_, Scenario::NoQuorum)), Task::Resource(op)) => {
                matches!(op.kind(), OpKind::Start | OpKind::Promote)
            }
            _ => false,
        }
    }

    /// Brings a guest online once its virtual machine or container runs on another node.
    fn reconnect_guests(&mut self) {
        if self.lost_guests.is_empty() || !matches!(self.loss, Some((_, Scenario::Fenced))) {
            return;
        }
        let all = rota_scheduler::instance_statuses_with(
            &self.cib,
            self.evaluator.now,
            &self.evaluator.options,
        );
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
        let stuck =
            || plan.blocked_reasons.iter().find(|it| strip_instance_suffix(&it.resource) == id);
        match self.loss {
            Some((_, Scenario::NoQuorum)) => "there is no quorum".to_owned(),
            Some((lost, Scenario::Unfenced | Scenario::Frozen)) => {
                format!("its recovery waits for the fencing of {lost}")
            }
            _ if service.needs_promotion && !service.locations.is_empty() => {
                self.explain_promotion(id, service)
            }
            _ => stuck().map_or("no node can run it".into(), |it| it.text.clone()),
        }
    }

    fn explain_promotion(&self, id: &str, service: &Service) -> String {
        let placement = explain_placement(
            &self.cib,
            self.evaluator.now,
            self.evaluator.options.clone(),
            id,
            None,
        );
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
