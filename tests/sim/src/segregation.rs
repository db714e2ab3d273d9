//! A segregated cluster: the last host is not meant for some services, and does not have their agents.

use std::collections::BTreeSet;

use rota_types::Text;

use crate::client::host_name;
use crate::resources::{ResourceSpec, Workload};
use crate::rng::Rng;
use crate::setup::ClusterSetup;

/// The ban of a service from a host that lacks its agent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MissingAgentBan {
    /// The index of the host.
    pub host: usize,
    /// `resource-discovery` of the ban.
    pub discovery: &'static str,
}

impl ClusterSetup {
    /// The same with randomly chosen segregated services.
    pub fn segregated(mut self, seed: u64) -> Self {
        let mut rng = Rng::new(seed ^ 0x005e_96e9);
        let host = self.service_host_count() - 1;
        if let Some(Workload { pieces: specs, ties: dependencies, .. }) = &mut self.pieces {
            for (index, spec) in specs.iter_mut().enumerate() {
                // In a healthy cluster every resource must be able to run, and clones on all hosts.
                let mut own = dependencies
                    .iter()
                    .filter(|dependency| dependency.first == index || dependency.then == index);
                let is_bound = own.any(|dependency| {
                    dependency.colocation.is_some_and(|it| it.ends_with("INFINITY"))
                });
                if !spec.is_clone() && !is_bound && rng.chance(700) {
                    let discovery = ["always", "never"][rng.index(2)];
                    spec.agent_options.exile = Some(MissingAgentBan { host, discovery });
                    spec.agent_options.begun_before = false;
                    spec.agent_options.watched_off_s = None;
                    // Otherwise each expiry would probe that host again, and the cluster would never be quiet.
                    spec.failure_timeout_s.take_if(|_| discovery == "always");
                }
            }
        }
        self
    }

    /// The primitives whose agents a host does not have.
    pub(crate) fn missing_agents_on(&self, host: usize) -> BTreeSet<Text> {
        let specs = self.pieces.iter().flat_map(|specs| &specs.pieces);
        let banned =
            specs.filter(|spec| spec.agent_options.exile.is_some_and(|it| it.host == host));
        banned.flat_map(ResourceSpec::primitive_ids).collect()
    }
}

impl ResourceSpec {
    /// The constraint that keeps it from the host that lacks its agent, if there is one.
    pub(crate) fn missing_agent_ban_xml(&self) -> Option<String> {
        let MissingAgentBan { host, discovery } = self.agent_options.exile?;
        Some(format!(
            "<rsc_location id='exile-{0}' rsc='{0}' node='{1}' score='-INFINITY' \
             resource-discovery='{discovery}'/>",
            self.name(),
            host_name(host)
        ))
    }
}
