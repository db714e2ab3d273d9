//! What one remote node may read and write.

use std::collections::BTreeSet;

use rota_cib::change::{Author, Change, Edit, Item};
use rota_cib::nvset::NvSet;
use rota_cib::remote::{self, Kind, NETWORK_ATTRIBUTE};
use rota_cib::resource::{Bundle, Resource};
use rota_cib::secret::{REDACTED, contains_secret};
use rota_cib::validate::unsupported::is_remote;
use rota_cib::{Cib, Config};
use rota_ids::{NodeId, NodeName, Text};
use rota_node::state::{ClusterState, RemoteNode};

/// Prefixes of attributes that remote nodes may not set: cluster-owned ones, and fencing or shutdown triggers.
const RESERVED_PREFIXES: [&str; 5] =
    ["terminate", "shutdown", "fail-count-", "last-failure-", NETWORK_ATTRIBUTE];

/// The read and write permissions of one remote node.
pub struct RemoteScope {
    caller: RemoteNode,
    /// The caller's bundle, if the caller is a bundle replica.
    bundle: Option<Bundle>,
}

impl RemoteScope {
    pub fn for_remote(caller: RemoteNode, state: &ClusterState) -> Self {
        let id = bundle_id(&caller);
        let bundle = state.cib.config.resources.iter().find_map(|top| match top {
            Resource::Bundle(bundle) if Some(bundle.id.as_str()) == id => Some(bundle.clone()),
            _ => None,
        });
        Self { caller, bundle }
    }

    pub const fn name(&self) -> &NodeName {
        &self.caller.node.name
    }

    /// The part of the CIB that the remote node may read: nodes, properties, and the resources run or probed on it.
    /// Secrets are redacted, because agents receive them as parameters.
    pub fn readable_cib(&self, state: &ClusterState) -> Cib {
        let rows =
            state.instance_table().into_iter().flat_map(|table| table.rows_on(self.caller.node.id));
        let mut own: BTreeSet<&str> =
            rows.map(|(key, _)| strip_instance_suffix(&key.name)).collect();
        own.extend(self.bundle.as_ref().map(|bundle| bundle.id.as_str()));
        let full_config = &state.cib.config;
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
        for primitive in
            resources.iter_mut().flat_map(Resource::primitives_mut).chain(&mut templates)
        {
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
        let mut status = state.cib.status.clone();
        for node in &mut status.nodes {
            let history =
                node.history.iter().filter(|it| ids.contains(strip_instance_suffix(&it.id)));
            let history: Vec<_> = history.cloned().collect();
            let history_id = node.history_id.take();
            *node = rota_cib::status::NodeState {
                history: history.into(),
                history_id,
                ..node.without_history()
            };
            redact(&mut node.attributes);
        }
        Cib { header: state.cib.header.clone(), config, status }
    }

    /// Whether the caller may set this attribute of a node.
    ///
    /// Bundle replicas may set each other's attributes, because their agent uses them to elect a bootstrap instance.
    /// With `container-attribute-target=host`, these are attributes of the cluster members.
    pub fn may_set_attribute(&self, node: &NodeName, name: &str, state: &ClusterState) -> bool {
        let is_builtin = name.starts_with('#') && !name.starts_with("#health");
        if is_builtin || RESERVED_PREFIXES.iter().any(|prefix| name.starts_with(prefix)) {
            return false;
        }
        if node == self.name() {
            return true;
        }
        let Some((bundle, inner)) =
            self.bundle.as_ref().and_then(|it| Some((it, it.primitive.as_ref()?)))
        else {
            return false;
        };
        let is_of_service = match name.strip_prefix("master-") {
            Some(resource) => strip_instance_suffix(resource) == inner.id,
            None => !name.starts_with('#') && !["standby", "maintenance"].contains(&name),
        };
        let mut meta = inner.meta.iter().chain(&bundle.meta).chain(&state.cib.config.rsc_defaults);
        let target = meta.find_map(|set| set.get("container-attribute-target"));
        is_of_service
            && match state.remote_named(node) {
                Some(other) => bundle_id(other) == Some(&bundle.id),
                None => target.is_some_and(|target| target == "host"),
            }
    }

    /// Whether the remote node may make `change`. Also records that node as the origin of a configuration edit.
    pub fn may_change(&self, change: &mut Change, state: &ClusterState) -> bool {
        match change {
            Change::SetAttribute(request) => {
                let node = request.node.parse().ok().and_then(|id| state.name_of(NodeId(id)));
                node.is_some_and(|node| self.may_set_attribute(node, &request.name, state))
            }
            Change::Configure(request) => {
                request.author = Author { origin: self.name().0.clone(), ..request.author.clone() };
                !request.force
                    && request.edits.iter().all(|edit| self.is_replication_info(edit, state))
            }
            _ => false,
        }
    }

    /// Whether `edit` only sets the property `RESOURCE_REPL_INFO`, where Redis and MySQL agents record the primary.
    fn is_replication_info(&self, edit: &Edit, state: &ClusterState) -> bool {
        let Some(inner) = self.bundle.as_ref().and_then(|it| it.primitive.as_ref()) else {
            return false;
        };
        let Edit::Put { item, .. } = edit else { return false };
        let Item::Properties(new) = &**item else { return false };
        let name = format!("{}_REPL_INFO", inner.id);
        let holds_only_that = |set: &NvSet| {
            set.id_ref.is_none()
                && set.rule.is_none()
                && set
                    .pairs
                    .iter()
                    .all(|it| it.id_ref.is_none() && it.name.as_deref() == Some(&name))
        };
        let mut old = state.cib.config.properties.iter().filter(|set| set.id == new.id);
        holds_only_that(new) && old.all(holds_only_that)
    }
}

fn bundle_id(remote: &RemoteNode) -> Option<&str> {
    let (bundle, _) = remote.node.name.as_str().rsplit_once('-')?;
    matches!(remote.kind, Kind::Replica(_)).then_some(bundle)
}

fn strip_instance_suffix(id: &str) -> &str {
    id.split_once(':').map_or(id, |(resource, _)| resource)
}

fn redact(sets: &mut [NvSet]) {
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
