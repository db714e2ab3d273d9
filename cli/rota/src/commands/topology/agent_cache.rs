//! Caches agent metadata, because a spec uses the same agents many times.

use std::cell::RefCell;
use std::collections::BTreeMap;

use rota_client::agents::HostAgents;
use rota_edit::{AgentInfo, AgentMetadata, AgentSpec};

/// This host's agents, with cached metadata.
#[derive(Default)]
pub struct CachedAgents {
    host: HostAgents,
    cache: RefCell<BTreeMap<AgentSpec, Option<AgentInfo>>>,
}

impl AgentMetadata for CachedAgents {
    fn all(&self, class: &str) -> Vec<AgentSpec> {
        self.host.all(class)
    }

    fn find(&self, agent: &str) -> Vec<AgentSpec> {
        self.host.find(agent)
    }

    fn objection(&self, agent: &AgentSpec, parameters: &[(&str, &str)]) -> Option<String> {
        self.host.objection(agent, parameters)
    }

    fn unique_parameters(&self, agent: &AgentSpec) -> Vec<Vec<String>> {
        self.host.unique_parameters(agent)
    }

    fn describe(&self, agent: &AgentSpec) -> Option<AgentInfo> {
        let mut cache = self.cache.borrow_mut();
        cache.entry(agent.clone()).or_insert_with(|| self.host.describe(agent)).clone()
    }
}
