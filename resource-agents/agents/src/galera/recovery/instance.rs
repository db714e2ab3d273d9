//! Observes the host and the cluster, and applies the decisions.

use std::thread;
use std::time::{Duration, Instant};

use nix::time::{ClockId, clock_gettime};

use super::data::Data;
use super::decision::{
    self, Cluster, Decision, Effect, Local, ServerState, Settings, UnitState, Wait,
};
use super::deployment::Deployment;
use super::explanation::{Names, explain};
use super::server::{self, Membership, Processes};
use super::state::{Phase, Report};
use super::{Attributes, management, phase_file, settings, unit};
use crate::galera::state_attribute::WaitingState;
use crate::node_attributes::{self, log_and_ignore};
use crate::ocf::{AgentCall, Failure};

/// How long a monitor follows a recovery that is about to progress, instead of leaving that to the next monitor.
const FOLLOW_TIME: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Bounds a monitor whose effects do not last, as when something keeps starting the unit.
const ACTIONS_PER_MONITOR: usize = 10;

/// The resource's instance on this node.
pub(super) struct Instance<'a> {
    call: &'a AgentCall,
    settings: Settings,
    deployment: Deployment<'a>,
    attributes: Attributes,
    phase: Phase,
}

impl<'a> Instance<'a> {
    pub(super) fn new(call: &'a AgentCall, phase: Phase) -> Result<Self, Failure> {
        let (settings, deployment) = (settings(call)?, Deployment::from_call(call)?);
        Ok(Self { call, settings, deployment, attributes: Attributes::of(call), phase })
    }

    /// Advances the recovery as far as possible, and returns the warning for the cluster's status.
    pub(super) fn monitor(&mut self) -> Option<String> {
        if !self.settings.nodes.contains(&self.settings.local_node) {
            // The node may have been removed from the list during a recovery.
            if self.phase != Phase::IDLE && management::is_managed(self.call).is_ok_and(|it| it) {
                log_and_ignore(self.return_unit());
            }
            return None;
        }
        self.advance().unwrap_or_else(|failure| {
            log_and_ignore(self.publish(&Report::Unknown));
            Some(format!("Galera recovery is suspended: {failure}"))
        })
    }

    /// Ends this node's part in a recovery, and starts the unit if the agent has stopped it.
    pub(super) fn return_unit(&mut self) -> Result<(), Failure> {
        if matches!(self.phase, Phase::Observing { .. }) {
            return Ok(());
        }
        let (local, _) = self.observe_host()?;
        self.apply(decision::decide_stop(&self.phase, &local))
    }

    fn advance(&mut self) -> Result<Option<String>, Failure> {
        let started_at = Instant::now();
        let mut actions = 0;
        loop {
            // The host comes last, so that nothing slow lies between its state and an effect.
            let cluster = self.observe_cluster()?;
            // The usual case needs no query, because its next step can only begin the grace period.
            let is_usual = self.phase == Phase::IDLE
                && cluster.reports.values().any(|report| *report == Report::Primary);
            let is_managed = is_usual || management::is_managed(self.call)?;
            let (local, problem) = self.observe_host()?;
            if !is_managed {
                return self.stand_by(&local, &cluster);
            }
            let report = decision::report(&self.phase, &local);
            let is_published = cluster.reports.get(&self.settings.local_node) == Some(&report);
            let wait = match decision::decide(&self.settings, &self.phase, &local, &cluster) {
                Decision::Act(effects) if actions < ACTIONS_PER_MONITOR => {
                    actions += 1;
                    self.apply(effects)?;
                    continue;
                }
                Decision::Act(_) => {
                    return Err(Failure::generic("the unit's state keeps changing"));
                }
                Decision::Wait(wait) => wait,
            };
            if !is_published {
                self.publish(&report)?;
            }
            if wait == Wait::Healthy && cluster.forced.contains(&self.settings.local_node) {
                node_attributes::delete_attribute(&self.attributes.force)?;
            }
            let time_to_follow = FOLLOW_TIME.min(self.call.time_left());
            if !matches!(wait, Wait::Positions(_) | Wait::Bootstrap)
                || started_at.elapsed() >= time_to_follow
            {
                return problem.map_or_else(|| self.warning(&wait, &cluster), |it| Ok(Some(it)));
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// The monitor of an unmanaged resource changes neither the unit nor the data.
    fn stand_by(&mut self, local: &Local, cluster: &Cluster) -> Result<Option<String>, Failure> {
        if matches!(self.phase, Phase::Observing { .. }) {
            // The grace period begins again when the resource is managed.
            self.enter(Phase::IDLE)?;
        }
        let is_primary = local.server == ServerState::Primary;
        self.publish(if is_primary { &Report::Primary } else { &Report::Busy })?;
        let mut peers = cluster.reports.iter().filter(|(it, _)| **it != self.settings.local_node);
        let is_up = is_primary || peers.any(|(_, report)| *report == Report::Primary);
        let warning = "Galera is down: recovery is suspended while this resource is unmanaged";
        Ok((!is_up).then(|| warning.to_owned()))
    }

    fn publish(&self, report: &Report) -> Result<(), Failure> {
        node_attributes::set_attribute(&self.attributes.report, &report.to_string())
    }

    fn observe_cluster(&self) -> Result<Cluster, Failure> {
        let reports = node_attributes::query_all_nodes(&self.attributes.report)?.into_iter();
        let forced = node_attributes::query_all_nodes(&self.attributes.force)?.into_iter();
        // A lost node keeps its attributes until it is fenced, which a power failure may prevent.
        let lost = node_attributes::lost_nodes()?;
        let reports = reports.filter(|(node, _)| !lost.contains(node));
        Ok(Cluster {
            reports: reports.map(|(node, text)| (node, Report::parse(&text))).collect(),
            forced: forced.filter(|(_, value)| value == "yes").map(|(node, _)| node).collect(),
        })
    }

    /// The host's state, and a problem that the administrator should fix before it prevents a recovery.
    fn observe_host(&self) -> Result<(Local, Option<String>), Failure> {
        let data = self.data()?;
        let (unit, processes) = (unit::state(&self.deployment)?, Processes::find(&data.0));
        // A query starts a program in the container, which is slow on a host that has just booted.
        let may_run = unit == UnitState::Active || processes.uses_datadir;
        let (server, problem) = match may_run.then(|| server::query_membership(&self.deployment)) {
            None => (ServerState::Absent, None),
            Some(Ok(Membership { is_primary: true, servers })) => {
                (ServerState::Primary, self.wrong_parameter(servers, unit, &processes, &data))
            }
            Some(Ok(_)) => (ServerState::NotPrimary, None),
            Some(Err(error)) => {
                // The server may have begun to listen during the query.
                let server = Processes::find(&data.0).state(unit);
                let problem = format!("could not query the Galera server's status: {error}");
                (server, (server == ServerState::Unknown).then_some(problem))
            }
        };
        // Searching the journal is costly, and in the usual case the result would change nothing.
        let is_usual =
            server == ServerState::Primary && self.phase == Phase::IDLE && problem.is_none();
        let is_owner_busy = !is_usual && self.deployment.is_owner_busy()?;
        let (data_version, now) = (data.version()?, uptime_secs()?);
        let local = Local { server, unit, is_owner_busy, data_version, now };
        Ok((local, problem.filter(|_| !is_owner_busy)))
    }

    /// Compares the parameters with a healthy server.
    fn wrong_parameter(
        &self,
        servers: usize,
        unit: UnitState,
        processes: &Processes,
        data: &Data,
    ) -> Option<String> {
        let (nodes, name) = (self.settings.nodes.len(), self.deployment.unit());
        if servers > nodes {
            Some(format!(
                "Galera has {servers} servers, but 'nodes' lists only {nodes}; a recovery could \
                 lose the transactions of the others"
            ))
        } else if unit != UnitState::Active {
            Some(format!("the Galera server is running, but {name} is not; check 'unit'"))
        } else if !processes.uses_datadir {
            Some(format!("the Galera server does not use {}; check 'datadir'", data.0.display()))
        } else {
            None
        }
    }

    fn data(&self) -> Result<Data, Failure> {
        self.deployment.datadir().map(Data)
    }

    fn apply(&mut self, effects: Vec<Effect>) -> Result<(), Failure> {
        for effect in effects {
            match effect {
                Effect::Enter(phase) => self.enter(phase)?,
                Effect::StopUnit => {
                    eprintln!("stopping {} for Galera's recovery", self.deployment.unit());
                    unit::stop(&self.deployment)?;
                }
                Effect::StartUnit => {
                    eprintln!("starting {}", self.deployment.unit());
                    unit::start(&self.deployment)?;
                }
                Effect::DeleteSavedView => self.data()?.delete_saved_view()?,
                Effect::ReadPosition => self.read_position()?,
                Effect::BeginNewHistory => {
                    eprintln!("beginning a new history; all other nodes need a state transfer");
                    self.data()?.begin_new_history()?;
                }
                Effect::SaveOwnView => {
                    eprintln!("bootstrapping Galera: all reporting nodes have voted for this one");
                    self.data()?.save_own_view()?;
                }
            }
        }
        Ok(())
    }

    fn enter(&mut self, phase: Phase) -> Result<(), Failure> {
        phase_file(self.call).write(&phase.to_string())?;
        self.phase = phase;
        Ok(())
    }

    fn read_position(&mut self) -> Result<(), Failure> {
        let data = self.data()?;
        let phase = match data.position(|| self.deployment.run_recovery()) {
            Ok(position) => {
                eprintln!("this node's Galera position is {position}");
                let candidate = WaitingState::new(position);
                Phase::Electing { candidate, data_version: data.version()? }
            }
            Err(failure) => Phase::Unreadable { failed_at: uptime_secs()?, reason: failure.reason },
        };
        self.enter(phase)
    }

    /// Why the recovery waits, or would have to.
    fn warning(&self, wait: &Wait, cluster: &Cluster) -> Result<Option<String>, Failure> {
        let nodes = &self.settings.nodes;
        if let Phase::Unreadable { reason, .. } = &self.phase {
            return Ok(Some(format!("could not read this node's Galera position: {reason}")));
        }
        if nodes.iter().any(|node| !cluster.reports.contains_key(node)) {
            let known = node_attributes::cluster_nodes()?;
            if let Some(node) = nodes.iter().find(|node| !known.contains(node)) {
                return Ok(Some(format!(
                    "'{node}' in 'nodes' is not a node of this cluster, so a recovery would wait \
                     for it forever"
                )));
            }
        }
        let names = Names { unit: self.deployment.unit(), force_attribute: &self.attributes.force };
        Ok(explain(wait, &names))
    }
}

fn uptime_secs() -> Result<u64, Failure> {
    let time = clock_gettime(ClockId::CLOCK_MONOTONIC)
        .map_err(|error| Failure::generic(format!("could not read the clock: {error}")))?;
    Ok(Duration::from(time).as_secs())
}
