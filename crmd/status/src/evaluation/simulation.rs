//! Caches the forecasts for the loss of each node.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::Version;
use rota_types::{NodeName, Text, WallTime};

use crate::evaluation::assessment::Assessment;
use crate::evaluation::evaluator::{Evaluator, Scenario};
use crate::evaluation::report::UnavailableService;

/// Rules and failure timeouts depend on the time, so results expire even if the CIB is unchanged.
const CACHE_SECONDS: u64 = 300;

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
            _ if may_simulate => {
                let zone = check.options.zone.clone();
                Evaluator::new(Some(&check.status.scheduler_context), check.now, zone)
                    .loss(check, node, scenario)
                    .outages
            }
            _ => return None,
        };
        self.harmless_workloads.extend(workload.filter(|_| outages.is_empty()));
        self.outages.insert((node.clone(), scenario), outages.clone());
        Some(outages)
    }
}
