//! The inputs of a health check, and its verdict on the current state.

use std::collections::{BTreeMap, BTreeSet};

use crate::votes::{TieBreakerReport, even_votes_warning};
use crate::{FailureDetection, Margin, NodeCondition, RemoteKind, ServiceReport, Status};
use rota_cib::Cib;
use rota_cib::query::is_maintenance_mode;
use rota_cib::zone::Zone;
use rota_scheduler::Options;
use rota_scheduler::services::{Services, services};
use rota_types::{NodeName, WallTime};

use crate::evaluation::report::{HealthLevel, HealthReport, NodeLoss, Problem, UnavailableService};
use crate::evaluation::simulation::SimulationCache;

/// Whether the other nodes' fence devices could fence a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FencingAbility {
    /// A device can power the node off.
    Power,
    /// A device can only cut the node off from storage or the network.
    Fabric,
    /// The devices do not work, for this reason.
    Failing(String),
}

/// One health check of a cluster.
pub struct Assessment<'a> {
    /// The fence devices' ability for each node that has an enabled device.
    pub fencing: BTreeMap<NodeName, FencingAbility>,
    /// The members that cannot write their Raft log, and whose votes therefore do not count.
    pub stalled_nodes: BTreeSet<NodeName>,
    /// The tie-breaker, if the cluster is a pair that has one.
    pub tie_breaker: Option<TieBreakerReport>,
    pub(crate) status: &'a Status,
    pub(crate) cib: &'a Cib,
    pub(crate) now: WallTime,
    pub(crate) options: Options,
    pub(crate) services: Services,
    pub(crate) is_maintenance_mode: bool,
}

impl<'a> Assessment<'a> {
    /// Prepares a check. `status` and `cib` must describe the same moment.
    pub fn from_status(status: &'a Status, cib: &'a Cib, now: WallTime, zone: &Zone) -> Self {
        let options = status.scheduler_context.clone().into_options(zone.clone());
        Self {
            fencing: BTreeMap::new(),
            stalled_nodes: BTreeSet::new(),

            tie_breaker: status.tie_breaker.clone(),
            services: wanted_services(cib, now, &options, &status.absent_node_names()),
            is_maintenance_mode: is_maintenance_mode(cib, now, zone),
            status,
            cib,
            now,
            options,
        }
    }

    /// Checks only the current state.
    pub fn current(&self) -> HealthReport {
        self.build_report(Vec::new(), Vec::new())
    }

    /// Also simulates the loss of each host. A simulation that is not in `cache` runs only while `has_time` holds.
    pub fn with_forecast(
        &self,
        cache: &mut SimulationCache,
        has_time: impl Fn() -> bool,
    ) -> HealthReport {
        let status = self.status;
        if !status.quorum || status.nodes.iter().any(|it| it.state == NodeCondition::Unclean) {
            return self.current();
        }
        cache.discard_outdated(self);
        let remotes = status.remotes.iter().filter(|remote| remote.kind == RemoteKind::Remote);
        let hosts = status.nodes.iter().chain(remotes.map(|remote| &remote.node));
        let (mut losses, mut unchecked) = (Vec::new(), Vec::new());
        for node in hosts.filter(|node| node.state.is_member()) {
            match self.predict_loss(node, cache, has_time()) {
                Some(loss) => losses.push(loss),
                None => unchecked.push(node.name.to_string()),
            }
        }
        self.build_report(losses, unchecked)
    }

    fn build_report(&self, node_losses: Vec<NodeLoss>, unchecked: Vec<String>) -> HealthReport {
        let unavailable = self.outages();
        let (critical, warnings) = (self.critical_problems(&unavailable), self.warnings());
        let risk = node_losses.iter().flat_map(NodeLoss::consequences).next();
        let (status, summary) = if let Some(first) = critical.first() {
            (HealthLevel::Critical, first.clone())
        } else if let Some(first) = risk.as_ref().or(warnings.first()) {
            (HealthLevel::Warning, first.clone())
        } else if !unchecked.is_empty() {
            let count = unchecked.len();
            (HealthLevel::Unknown, format!("the loss of {count} node(s) is not simulated yet"))
        } else if node_losses.is_empty() {
            (HealthLevel::Ok, "all services are available".to_owned())
        } else {
            let summary = "all services are available, and would survive the loss of any one node";
            (HealthLevel::Ok, summary.to_owned())
        };
        let problems = [(HealthLevel::Critical, critical), (HealthLevel::Warning, warnings)]
            .into_iter()
            .flat_map(|(level, all)| {
                all.into_iter().map(move |message| Problem { level, message })
            });
        HealthReport {
            status,
            summary,
            cluster: self.status.cluster.to_string(),
            reported_by: self.status.via.to_string(),
            serving: status != HealthLevel::Critical,
            settled: self.status.pending.is_empty() && self.status.fencing_now.is_empty(),
            maintenance_mode: self.is_maintenance_mode,
            services: self.services.len(),
            unavailable,
            problems: problems.collect(),
            node_losses,
            unchecked_nodes: unchecked,
        }
    }

    fn critical_problems(&self, unavailable: &[UnavailableService]) -> Vec<String> {
        let status = self.status;
        let quorum = (!status.quorum).then(|| format!("{} has no quorum", status.via));
        let down =
            unavailable.iter().map(|it| format!("{} is unavailable: {}", it.resource, it.reason));
        let unclean = status.all_nodes().filter(|node| node.state == NodeCondition::Unclean);
        let unclean = unclean.map(|node| format!("{} is lost and not fenced", node.name));
        quorum.into_iter().chain(down).chain(unclean).collect()
    }

    fn warnings(&self) -> Vec<String> {
        let status = self.status;
        let is_enabled =
            |name: &NodeName| !status.resources.iter().any(|it| it.disabled && it.id == name.0);
        let remotes = status.remotes.iter().filter(|remote| remote.kind == RemoteKind::Remote);
        let hosts = status.nodes.iter().chain(remotes.map(|remote| &remote.node));
        let absent = hosts.filter_map(|node| match node.state {
            NodeCondition::Offline if is_enabled(&node.name) => {
                Some(format!("{} is offline", node.name))
            }
            NodeCondition::Pending => Some(format!("{} has not finished joining", node.name)),
            _ => None,
        });
        // An even number of votes is a design choice. The forecast shows whether it matters.
        let advice = even_votes_warning(status.nodes.iter().filter(|node| node.votes).count());
        let problems = status.problems.iter().filter(|it| Some(&it.what) != advice.as_ref());
        let interruptions = status.failure_detection.iter().flat_map(interruption_warnings);
        absent
            .chain(problems.map(|problem| problem.what.to_string()))
            .chain(interruptions)
            .collect()
    }

    /// The current outages, with each root cause ahead of the services that wait for it.
    fn outages(&self) -> Vec<UnavailableService> {
        let mut services = ServiceReport::list(&self.services);
        self.status.explain_outages(&mut services);
        let mut down = Vec::from_iter(services.into_iter().filter(|(_, it)| it.is_down()));
        down.sort_by_key(|(_, it)| it.waits_for.is_some());
        let outages = down.into_iter().map(|(id, it)| UnavailableService {
            resource: id.to_string(),
            reason: it.cause.unwrap_or_default().to_string(),
        });
        outages.collect()
    }
}

/// Warnings about the members that an interruption has nearly got fenced.
fn interruption_warnings(detection: &FailureDetection) -> impl Iterator<Item = String> {
    let limit = detection.time();
    detection.longest_interruptions().filter_map(move |(node, silence)| {
        let remedy = match Margin::of(silence, limit) {
            Margin::Safe => return None,
            Margin::Narrow(time) => format!(", or run 'rota cluster timing {time:?}'"),
            Margin::NarrowAtMaximum => String::new(),
        };
        Some(format!(
            "{node} was recently silent for {silence:?}, and counts as lost after {limit:?}. Check its network and \
             host{remedy}"
        ))
    })
}

/// The services that this cluster is meant to provide. Instances on the `absent` nodes provide nothing.
pub(crate) fn wanted_services(
    cib: &Cib,
    now: WallTime,
    options: &Options,
    absent: &BTreeSet<&str>,
) -> Services {
    let mut all = services(cib, now, options, absent);
    all.retain(|_, it| it.is_wanted());
    all
}
