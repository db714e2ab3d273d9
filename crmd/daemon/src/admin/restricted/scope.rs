//! What one remote node may read.

use std::collections::BTreeSet;

use rota_cib::nvset::NvSet;
use rota_cib::remote::{self, Kind};
use rota_cib::resource::Resource;
use rota_cib::secret::{REDACTED, contains_secret};
use rota_cib::validate::unsupported::is_remote;
use rota_cib::{Cib, Config};
use rota_engine::state::{ClusterState, RemoteNode};
use rota_types::{Text, strip_instance_suffix};

/// The part of the CIB that the remote node may read: nodes, properties, and the resources run or probed on it.
/// Secrets are redacted, because agents receive them as parameters.
pub fn readable_cib(caller: &RemoteNode, state: &ClusterState, cib: &Cib) -> Cib {
    let rows = state.instance_table().rows_on(caller.node.id);
    let mut own: BTreeSet<&str> = rows.map(|(key, _)| strip_instance_suffix(&key.name)).collect();
    own.extend(bundle_id(caller));
    let full_config = &cib.config;
    let is_visible = |top: &&Resource| {
        top.ids().iter().any(|id| own.contains(id)) || top.primitives().iter().any(is_remote)
    };
    let mut resources: Vec<Resource> =
        full_config.resources.iter().filter(is_visible).cloned().collect();
    let ids: BTreeSet<Text> = resources.iter().flat_map(remote::history_ids).collect();
    let used: BTreeSet<Text> = resources
        .iter()
        .flat_map(Resource::primitives)
        .filter_map(|it| it.template.clone())
        .collect();
    let mut templates: Vec<_> =
        full_config.templates.iter().filter(|it| used.contains(&it.id)).cloned().collect();
    for primitive in resources.iter_mut().flat_map(Resource::primitives_mut).chain(&mut templates) {
        redact(&mut primitive.parameters);
    }
    let mut config = Config {
        properties: full_config.properties.clone(),
        nodes: full_config.nodes.clone(),
        resources: resources.into(),
        templates,
        rsc_defaults: full_config.rsc_defaults.clone(),
        ..Config::default()
    };
    redact(&mut config.properties);
    config.nodes.iter_mut().for_each(|node| redact(&mut node.attributes));
    let mut status = cib.status.clone();
    for node in &mut status.nodes {
        let history = node.history.iter().filter(|it| ids.contains(strip_instance_suffix(&it.id)));
        let history: Vec<_> = history.cloned().collect();
        let history_id = node.history_id.take();
        *node = rota_cib::status::NodeState {
            history: history.into(),
            history_id,
            ..node.without_history()
        };
        redact(&mut node.attributes);
    }
    Cib { header: cib.header.clone(), config, status }
}

/// The bundle of a node that is a replica.
pub fn bundle_id(remote: &RemoteNode) -> Option<&str> {
    let (bundle, _) = remote.node.name.as_str().rsplit_once('-')?;
    matches!(remote.kind, Kind::Replica(_)).then_some(bundle)
}

/// Replaces the values of secrets.
pub fn redact(sets: &mut [NvSet]) {
    for pair in sets.iter_mut().flat_map(|set| &mut set.pairs) {
        if pair
            .name
            .as_ref()
            .zip(pair.value.as_ref())
            .is_some_and(|(name, value)| contains_secret(name, value))
        {
            pair.value = Some(REDACTED.into());
        }
    }
}
