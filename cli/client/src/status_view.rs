//! The cluster as `crm_mon` and `crm_resource` show it: the CIB, corrected by the daemon's live status.

use std::collections::HashMap;

use rota_cib::evaluate::{RuleContext, resolve};
use rota_cib::index::Index;
use rota_cib::options::{CLUSTER, find};
use rota_cib::zone::Zone;
use rota_cib::{Cib, Text};
use rota_scheduler::Options;
use rota_scheduler::status_tree::{self, NodeKind, StatusTree};
pub use rota_scheduler::status_tree::{Instance, Node, ResourceStatus};
use rota_status::{NodeCondition, Status};
use rota_types::{WallTime, strip_instance_suffix};

use crate::emulated_versions::{FEATURE_SET, PACEMAKER_BUILD, PACEMAKER_VERSION};
use crate::host::clock::now;

/// The cluster state that the status tools display.
pub struct StatusView {
    /// The source CIB.
    pub cib: Cib,
    /// The time of evaluation.
    pub now: WallTime,
    /// The time zone used for dates that do not specify one.
    zone: Zone,
    /// Whether there is quorum.
    pub has_quorum: bool,
    /// Whether the state comes from the running cluster rather than from a file.
    pub is_live: bool,
    /// The status of all nodes and resources.
    pub snapshot: StatusTree,
    /// The number of nodes before filtering.
    pub node_count: usize,
    /// The daemon's report; `None` for a file.
    pub report: Option<Status>,
    /// The DC, even if it is filtered out.
    pub dc: Option<Node>,
    /// Maps each resource id to the index of its top-level resource, to avoid linear searches in large clusters.
    top_level_index: HashMap<Text, usize>,
}

impl StatusView {
    /// Builds the view from a CIB and, for a live cluster, the daemon's report.
    pub fn new(cib: Cib, report: Option<Status>) -> Self {
        let now = cib.header.execution_date.map_or_else(now, WallTime);
        let dc = match report.as_ref().map(|report| &report.dc) {
            Some(name) => name.as_ref().and_then(|name| node_id(&cib, name.as_str())),
            None => cib.header.dc_uuid.clone(),
        };
        let in_file = cib.header.have_quorum.unwrap_or(false);
        let has_quorum = report.as_ref().map_or(in_file, |report| report.quorum);
        let zone = rota_settings::system_zone();
        let options = Options { zone: zone.clone(), ..Options::default() };
        let mut snapshot = status_tree::from_cib(&cib, now, &options);
        let fences = report.as_ref().is_some_and(|report| report.fencing);
        for reported in report.iter().flat_map(|report| &report.nodes) {
            let known = snapshot.nodes.iter_mut().find(|node| node.name == reported.name.0);
            known.into_iter().for_each(|node| apply_live_state(node, reported.state, fences));
        }
        let dc = snapshot.nodes.iter().find(|node| Some(&node.id) == dc.as_ref()).cloned();
        let (is_live, node_count) = (report.is_some(), snapshot.nodes.len());
        let resources = cib.config.resources.iter().enumerate();
        let ids =
            resources.flat_map(|(at, one)| one.ids().into_iter().map(move |id| (id.into(), at)));
        let top_level_index = ids.collect();
        Self {
            is_live,
            has_quorum,
            now,
            zone,
            snapshot,
            node_count,
            report,
            dc,
            top_level_index,
            cib,
        }
    }

    /// A meta attribute of a resource, of its top-level parent, or from the defaults.
    pub fn meta_attribute(&self, resource: &str, name: &str) -> Option<&Text> {
        let (config, id) = (&self.cib.config, strip_instance_suffix(resource));
        let top_level = self.top_level_index.get(id).and_then(|at| config.resources.get(*at));
        let inner = top_level.and_then(|r| r.primitives().iter().find(|p| p.id == id));
        let sets = inner.map(|p| &p.meta).into_iter().chain(top_level.map(|r| r.meta()));
        sets.chain([&config.rsc_defaults]).flatten().find_map(|set| set.get(name))
    }

    /// An option of the cluster, or its default.
    pub fn cluster_option(&self, name: &str) -> String {
        let index = Index::new(&self.cib.config);
        let context = RuleContext { zone: &self.zone, ..RuleContext::new(self.now, &index) };
        let first = Some("cib-bootstrap-options");
        let resolved = resolve(&self.cib.config.properties, first, &context);
        let Some(known) = find(CLUSTER, name) else { return String::new() };
        known.value_in(&resolved).map_or_else(|| known.default.to_owned(), ToString::to_string)
    }

    /// A cluster property's configured value. If it is unset, a live cluster returns `fallback` and a file `None`.
    fn configured_property(&self, name: &str, fallback: &str) -> Option<String> {
        let found = self.cib.config.properties.iter().find_map(|set| set.get(name));
        let found = found.map(ToString::to_string);
        found.or_else(|| self.is_live.then(|| fallback.to_owned()))
    }

    /// The cluster stack's name.
    pub fn stack_name(&self) -> String {
        let stack = self.configured_property("cluster-infrastructure", "corosync");
        stack.unwrap_or_else(|| "unknown".to_owned())
    }

    /// The DC's version, if known.
    pub fn dc_version(&self) -> Option<String> {
        self.configured_property("dc-version", &format!("{PACEMAKER_VERSION}-{PACEMAKER_BUILD}"))
    }

    /// Looks up a node by name.
    pub fn node(&self, name: &str) -> Option<&Node> {
        self.snapshot.nodes.iter().find(|node| node.name == name)
    }

    /// Whether a node is the DC.
    pub fn is_dc(&self, node: &Node) -> bool {
        self.dc.as_ref().is_some_and(|dc| dc.id == node.id)
    }

    /// The feature set of a member, as far as it is known.
    pub fn feature_set(&self, node: &Node) -> Option<Text> {
        let state = self.cib.status.nodes.iter().find(|state| state.id == node.id);
        let reported =
            state.and_then(|s| s.attributes.iter().find_map(|set| set.get("#feature-set")));
        let default_set = if self.is_live { FEATURE_SET } else { "<3.15.1" };
        let is_online_member = node.sort == NodeKind::Member && node.online;
        reported.cloned().or_else(|| is_online_member.then(|| default_set.into()))
    }

    /// All instances of all resources.
    pub fn instances(&self) -> impl Iterator<Item = &Instance> {
        self.snapshot.resources.iter().flat_map(ResourceStatus::instances)
    }
}

/// Applies the live membership, which is newer than the CIB's status.
fn apply_live_state(node: &mut Node, condition: NodeCondition, fences: bool) {
    let is_member = match condition {
        NodeCondition::Online | NodeCondition::Standby | NodeCondition::Maintenance => true,
        NodeCondition::Pending | NodeCondition::Unclean | NodeCondition::Offline => false,
    };
    node.online = is_member;
    node.expected_up |= is_member;
    node.pending = condition == NodeCondition::Pending;
    node.unclean = fences && condition == NodeCondition::Unclean;
}

/// The instances that `id` selects: those of a primitive, group, clone or bundle, or one numbered instance.
pub fn matching_instances<'v>(view: &'v StatusView, id: &str) -> Vec<&'v Instance> {
    let collective = view.snapshot.resources.iter().find(|resource| match resource {
        ResourceStatus::Primitive(_) => false,
        ResourceStatus::Clone(clone) => clone.whole.id == id || clone.child == id,
        ResourceStatus::Group(_) | ResourceStatus::Bundle(_) => resource.id() == id,
    });
    match collective {
        Some(resource) => resource.instances(),
        None => view.instances().filter(|one| one.id == id || one.full_id == id).collect(),
    }
}

/// The id of a node, given its name or id.
pub fn node_id(cib: &Cib, name: &str) -> Option<Text> {
    // An empty name must not match node states that have no name.
    if name.is_empty() {
        return None;
    }
    let configured = cib.config.nodes.iter().map(|node| (&node.uname, &node.id));
    let in_status = cib.status.nodes.iter().map(|state| (&state.uname, &state.id));
    let mut all: Vec<_> = configured.chain(in_status).collect();
    all.dedup();
    let name = canonical_node_name(cib, name);
    let by_name = all.iter().find(|(uname, _)| **uname == name);
    by_name.or_else(|| all.iter().find(|(_, id)| **id == name)).map(|(_, id)| (*id).clone())
}

/// A node's canonical name. Some agents, such as PostgreSQL's, pass it in lower case.
pub fn canonical_node_name(cib: &Cib, name: &str) -> Text {
    let configured = cib.config.nodes.iter().map(|node| &node.uname);
    let names = configured.chain(cib.status.nodes.iter().map(|state| &state.uname));
    rota_types::NodeName::canonical(name, names.map(Text::as_str)).0
}
