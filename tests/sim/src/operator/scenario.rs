//! Performs one action at a time, and checks that every runnable service runs afterwards.

use rota_cib::change::{Change, Configure, OperationFilter, STALE_MESSAGE_PREFIX, diff};
use rota_types::{Text, strip_instance_suffix};

use super::agent::{Agent, AgentState};
use super::config::{IntendedConfig, Resource, Shape};
use super::harm::HarmChecker;
use super::{Action, OperatorBug, OperatorState, pick};
use crate::agents::AgentFault;
use crate::chaos::{FaultEvent, FaultProfile};
use crate::client::ClientAction;
use crate::clock::{MS, SECOND, Time};
use crate::resources::Workload;
use crate::rng::Rng;
use crate::run::RunOptions;
use crate::setup::ClusterSetup;
use crate::world::{SimEvent, World};

/// How long a recovery may take, including fencing, a reboot and slow agents.
const RECOVERY_TIMEOUT: Time = 90 * SECOND;

/// The time without operations after which the cluster has settled. It exceeds every monitor interval.
const QUIET_PERIOD: Time = 5 * SECOND;

/// What else happens during an action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Circumstance {
    /// Nothing.
    Idle,
    /// The next start and stop of the service take seconds.
    SlowAgent,
    /// The next stop of the service fails on one host.
    FailedStop,
    /// This host is shut down before the action, and returns after it.
    NodeDown(usize),
    /// This host's daemon restarts just after the first edit.
    DaemonRestart(usize),
    /// This host loses power just after the first edit.
    PowerLoss(usize),
    /// The resource is refreshed just after the first edit.
    Refresh,
}

impl Circumstance {
    pub(super) fn random(rng: &mut Rng, action: Action, hosts: usize) -> Self {
        let host = rng.index(hosts);
        if !action.is_edit() || rng.chance(500) {
            return pick(rng, &[Self::Idle, Self::SlowAgent]);
        }
        let (down, restart) = (Self::NodeDown(host), Self::DaemonRestart(host));
        pick(rng, &[Self::FailedStop, down, restart, Self::PowerLoss(host), Self::Refresh])
    }
}

/// A cluster and its operator.
pub struct Scenario {
    /// The simulation, which holds the first violation.
    pub world: World,
    pub(super) config: IntendedConfig,
    /// The host that the operator has shut down or put into standby.
    pub(super) unavailable: Option<usize>,
    /// The circumstance that waits for the next edit, and the index of its resource.
    pending: Option<(Circumstance, usize)>,
    last_name: u32,
}

impl Scenario {
    /// A settled cluster with one resource for each shape.
    pub fn new(options: &RunOptions, agent: Agent, shapes: &[Shape]) -> Self {
        let setup = options.setup.clone().unwrap_or(ClusterSetup::SMALL);
        let setup = ClusterSetup { pieces: Some(Workload::default()), ..setup };
        let mut world = World::new(options.seed, setup);
        // The checkers of rough runs assume fixed resource IDs.
        world.expect.enabled = false;
        world.operator =
            Some(OperatorState { agent: AgentState::new(agent), harm: HarmChecker::default() });
        world.profile = FaultProfile::NO_FAULTS;
        world.planning_max = SECOND;
        world.verbose = options.verbose;
        world.hosts.iter_mut().for_each(|host| host.level = options.level);
        world.log(format!("seed {}: {agent:?} {shapes:?}", options.seed));
        world.bootstrap();
        let config = IntendedConfig::default();
        let mut this = Self { world, config, unavailable: None, pending: None, last_name: 0 };
        this.wait_for(|it| (!it.world.client.configured).then(|| "bootstrap timed out".into()));
        for &shape in shapes {
            let [id, service, edition] = ["r", "s", "v"].map(|prefix| this.new_name(prefix));
            let (monitor_s, is_disabled, is_deleted) = (3, false, false);
            let resource =
                Resource { id, service, edition, shape, monitor_s, is_disabled, is_deleted };
            this.config.resources.push(resource);
        }
        this.commit();
        this.settle();
        this.world.bug = options.bug;
        this
    }

    /// Enables a deliberate bug.
    pub fn inject(&mut self, bug: OperatorBug) {
        self.state().agent.bug = Some(bug);
        self.commit();
    }

    /// Performs an action on the resource with this index, and waits until the cluster is healthy again.
    pub fn perform(&mut self, action: Action, index: usize, circumstance: Circumstance) {
        let resource = &self.config.resources[index];
        self.world.log(format!("* operator: {action:?}, {circumstance:?}, {resource:?}"));
        match circumstance {
            Circumstance::SlowAgent => {
                for host in 0..self.world.hosts.len() {
                    self.inject_agent_fault(index, host, "start", AgentFault::Slow);
                    self.inject_agent_fault(index, host, "stop", AgentFault::Slow);
                }
            }
            Circumstance::FailedStop => {
                let host = self.host_of(index);
                self.inject_agent_fault(index, host, "stop", AgentFault::Fail);
            }
            Circumstance::NodeDown(host) => self.shut_down(host),
            _ => self.pending = Some((circumstance, index)),
        }
        self.apply(action, index);
        self.settle();
        self.pending = None;
        for host in &mut self.world.hosts {
            host.run.services.one_time_faults.clear();
            host.run.services.refreshed.clear();
        }
        if let Some(host) = self.unavailable.take() {
            self.world.start_daemon(host);
            self.settle();
        }
        self.wait_for(|it| it.world.convergence_problem(0));
    }

    pub(super) fn state(&mut self) -> &mut OperatorState {
        self.world.operator.as_mut().expect("a scenario's world has an operator")
    }

    pub(super) fn new_name(&mut self, prefix: &str) -> Text {
        self.last_name += 1;
        format!("{prefix}{}", self.last_name).into()
    }

    /// The host and name of each running instance of a resource's service.
    pub(super) fn instances(&self, index: usize) -> Vec<(usize, Text)> {
        let service = &self.config.resources[index].service;
        let own = self.running().filter(|(_, name)| strip_instance_suffix(name) == service);
        own.map(|(host, name)| (host, name.clone())).collect()
    }

    fn running(&self) -> impl Iterator<Item = (usize, &Text)> {
        let hosts = self.world.hosts.iter().enumerate();
        hosts.flat_map(|(index, host)| host.run.services.active.iter().map(move |it| (index, it)))
    }

    /// One of the hosts that run a resource's service.
    pub(super) fn host_of(&mut self, index: usize) -> usize {
        let instances = self.instances(index);
        instances.get(self.world.rng.index(instances.len())).map_or(0, |(host, _)| *host)
    }

    fn inject_agent_fault(&mut self, index: usize, host: usize, op: &str, fault: AgentFault) {
        self.world.inject_one_shot_fault(host, &self.config.resources[index].service, op, fault);
    }

    pub(super) fn shut_down(&mut self, host: usize) {
        self.state().harm.evacuated.insert(host);
        self.unavailable = Some(host);
        self.world.run_client_action(ClientAction::Leave(host));
        self.wait_for(|it| (!it.world.hosts[host].departed).then(|| "shutdown timed out".into()));
        self.settle();
    }

    /// Restarts a daemon within the detection time. Its agents keep running.
    pub(super) fn restart_daemon(&mut self, host: usize) {
        let Some(boot) = self.world.hosts[host].boot else { return };
        self.world.terminate_daemon(host);
        self.world.schedule(100 * MS, SimEvent::Start(host, boot));
    }

    pub(super) fn cut_power(&mut self, host: usize) {
        self.state().harm.record_host_failure(host);
        self.world.power_off(host);
        // A lost witness is not fenced, so the cluster does not power it on.
        if host >= self.world.setup.service_host_count() {
            self.world.schedule(10 * SECOND, SimEvent::Undo(FaultEvent::PowerOn(host)));
        }
    }

    /// Refreshes a resource, or cleans up its failures.
    pub(super) fn forget(&mut self, index: usize, filter: OperationFilter) {
        let resource = self.config.resources[index].id.clone();
        self.world.log(format!("* operator: clears the history of {resource} ({filter:?})"));
        let change = Change::ForgetOperations { resource, node: None, filter };
        self.submit(|_| Some(change.clone()));
    }

    /// Submits a change until the cluster acknowledges it, or refuses it because of a mistyped parameter.
    fn submit(&mut self, change: impl Fn(&World) -> Option<Change>) {
        self.world.client.done.clear();
        self.world.client.refused.clear();
        let invalid = self.state().agent.invalid_editions.clone();
        let has_typo = self.config.resources.iter().any(|it| invalid.contains(&it.edition));
        let deadline = self.world.now + RECOVERY_TIMEOUT;
        while self.world.violation.is_none() {
            if let Some(change) = change(&self.world) {
                self.world.submit_validated_change(change);
            }
            let is_done = |world: &World| {
                let is_refused = world.client.refused.iter().any(|(action, reason)| {
                    *action == ClientAction::Admin && !reason.starts_with(STALE_MESSAGE_PREFIX)
                });
                world.client.done.contains(&ClientAction::Admin) || has_typo && is_refused
            };
            if self.world.run_until_true(5 * SECOND, is_done) {
                return;
            } else if self.world.now > deadline {
                self.world.record_violation("the cluster did not accept a valid change");
            }
        }
    }

    /// Writes the intended configuration to the cluster.
    pub(super) fn commit(&mut self) {
        let mut resources = self.config.resources_xml();
        if self.state().agent.bug == Some(OperatorBug::IgnoresRequires) {
            resources = resources.replace("value='quorum'", "value='fencing'");
        }
        let xml = self.world.setup.cib_xml_with(&resources, &self.config.constraints_xml());
        let intended = rota_cib::xml::read(xml.as_bytes()).expect("generated XML is valid").config;
        self.world.log("* operator: edits the configuration".into());
        self.submit(|world| {
            let cib = world.cib()?;
            let mut after = cib.config.clone();
            after.resources.clone_from(&intended.resources);
            after.constraints.clone_from(&intended.constraints);
            Some(Change::Configure(Configure {
                // As in `rota`: an attempt that still waits for its validation must not undo later edits.
                base: Some(cib.header.version),
                edits: diff(&cib.config, &after),
                ..Configure::default()
            }))
        });
        let Some((circumstance, index)) = self.pending.take() else { return };
        self.pause(500 * MS);
        match circumstance {
            Circumstance::DaemonRestart(host) => self.restart_daemon(host),
            Circumstance::PowerLoss(host) => self.cut_power(host),
            // Refreshing a deleted resource tells the cluster to leave its service running.
            Circumstance::Refresh if !self.config.resources[index].is_deleted => {
                // A refresh also declares that a running service has the configured parameters.
                for (host, name) in self.instances(index) {
                    self.world.hosts[host].run.services.refreshed.insert(name);
                }
                self.forget(index, OperationFilter::All);
            }
            _ => {}
        }
    }

    /// Lets the services of this shape run on several hosts until the cluster has settled.
    pub(super) fn allow_replicas(&mut self, shape: Shape) {
        let resources = self.config.resources.iter().filter(|it| it.shape == shape);
        let services: Vec<Text> = resources.map(|it| it.service.clone()).collect();
        self.state().harm.replicated.extend(services);
    }

    pub(super) fn pause(&mut self, at_most: Time) {
        let duration = self.world.rng.between(0, at_most);
        self.world.run_for(duration);
    }

    /// Runs until there is no problem. One that outlasts the timeout is a violation.
    pub(super) fn wait_for(&mut self, problem: impl Fn(&Self) -> Option<String>) {
        let deadline = self.world.now + RECOVERY_TIMEOUT;
        while let Some(problem) = problem(self).filter(|_| self.world.violation.is_none()) {
            if self.world.now > deadline {
                self.world.record_violation(problem);
            }
            self.world.run_for(250 * MS);
        }
    }

    /// Waits until the services run as intended. Earlier causes justify nothing after that.
    pub(super) fn settle(&mut self) {
        self.state().harm.last_operation_at = self.world.now;
        self.wait_for(|it| {
            let mut indexes = 0..it.config.resources.len();
            indexes.find_map(|index| it.service_problem(index)).or_else(|| it.cluster_problem())
        });
        self.state().harm = HarmChecker::default();
    }

    fn cluster_problem(&self) -> Option<String> {
        let is_configured = |name: &str| self.config.resources.iter().any(|it| it.service == name);
        if let Some((_, name)) =
            self.running().find(|it| !is_configured(strip_instance_suffix(it.1)))
        {
            return Some(format!("service {name} still runs without a resource"));
        }
        let mut hosts = (0..self.world.hosts.len()).filter(|it| Some(*it) != self.unavailable);
        if let Some(host) = hosts.find(|it| self.world.hosts[*it].daemon.is_none()) {
            return Some(format!("{} was left down", self.world.name(host)));
        }
        let quiet_at = self.world.operator.as_ref()?.harm.last_operation_at + QUIET_PERIOD;
        let is_busy = self.world.running_operations().any(|(_, op)| op.interval == 0);
        (is_busy || self.world.now < quiet_at)
            .then(|| "the cluster keeps running operations".into())
    }

    /// How a resource's service differs from the intended configuration.
    pub(super) fn service_problem(&self, index: usize) -> Option<String> {
        let invalid = &self.world.operator.as_ref()?.agent.invalid_editions;
        let is_invalid = |it: &usize| invalid.contains(&self.config.resources[*it].edition);
        if self.config.colocated(index).iter().any(is_invalid) {
            return None;
        }
        let resource @ Resource { id, service, shape, .. } = &self.config.resources[index];
        let may_run_on = |host: &usize| {
            !self.config.must_be_stopped(index)
                && self.unavailable != Some(*host)
                && self.config.ban != Some((resource.outer_id(), *host))
        };
        let hosts = (0..self.world.setup.service_host_count()).filter(may_run_on).count();
        let (instances, wanted) = (self.instances(index), shape.instances(hosts));
        let is_outdated = |(host, name): &(usize, Text)| {
            self.world.hosts[*host].run.services.editions.get(name) != Some(&resource.edition)
        };
        let primaries = usize::from(*shape == Shape::Promotable && wanted > 0);
        let problem = if instances.len() < wanted {
            "is runnable but was left down"
        } else if instances.len() > wanted || !instances.iter().all(|(host, _)| may_run_on(host)) {
            "was not stopped"
        } else if instances.iter().any(is_outdated) {
            "still runs with old parameters"
        } else if self.world.promoted_count(service) != primaries {
            "has the wrong number of promoted instances"
        } else {
            return None;
        };
        Some(format!("service {service} of {id} {problem} ({} of {wanted} run)", instances.len()))
    }
}
