//! The cluster as `crm_mon` and `crm_resource` show it: the CIB, corrected by the daemon's live status.

use std::collections::HashMap;

use rota_cib::evaluate::{RuleContext, resolve};
use rota_cib::index::Index;
use rota_cib::options::{CLUSTER, find};
use rota_cib::zone::Zone;
use rota_cib::{Cib, Text};
use rota_ids::{WallTime, leaf};
use rota_policy::Options;
use rota_policy::picture::{self, Picture, Sort};
pub use rota_policy::picture::{Instance, Node, Shown};
use rota_status::{Conditions, NodeCondition, StatusReport};

use crate::emulated::{BUILD, FEATURE_SET, VERSION};
use crate::host::clock::now;

/// Everything that is shown.
pub struct View {
    /// The source CIB.
    pub cib: Cib,
    /// The time of evaluation.
    pub now: WallTime,
    /// The time zone for dates without one.
    zone: Zone,
    /// Whether there is quorum.
    pub quorum: bool,
    /// Whether the daemon was asked, and not a file.
    pub live: bool,
    /// Nodes and resources.
    pub picture: Picture,
    /// The number of nodes before filtering.
    pub node_count: usize,
    /// The daemon's report; `None` for a file.
    pub report: Option<StatusReport>,
    /// The facts behind the report's messages.
    pub conditions: Conditions,
    /// The DC, even if it is filtered out.
    pub dc: Option<Node>,
    /// The index of each id's top-level resource. Linear searches dominated the run time in large clusters.
    holders: HashMap<Text, usize>,
}

impl View {
    /// Builds the view from a CIB and, for a live cluster, the daemon's report.
    pub fn new(cib: Cib, report: Option<StatusReport>) -> Self {
        let now = cib.header.execution_date.map_or_else(now, WallTime);
        let dc = match report.as_ref().map(|report| &report.dc) {
            Some(name) => name.as_ref().and_then(|name| node_id(&cib, name.as_str())),
            None => cib.header.dc_uuid.clone(),
        };
        let in_file = cib.header.have_quorum.unwrap_or(false);
        let quorum = report.as_ref().map_or(in_file, |report| report.quorum);
        let zone = rota_settings::system_zone();
        let options = Options { zone: zone.clone(), ..Options::default() };
        let mut picture = picture::take(&cib, now, &options);
        for told in report.iter().flat_map(|report| &report.nodes) {
            let known = picture.nodes.iter_mut().find(|node| node.name == told.name.0);
            known.into_iter().for_each(|node| overrule(node, told.state));
        }
        let dc = picture.nodes.iter().find(|node| Some(&node.id) == dc.as_ref()).cloned();
        let (live, node_count) = (report.is_some(), picture.nodes.len());
        let resources = cib.config.resources.iter().enumerate();
        let ids =
            resources.flat_map(|(at, one)| one.ids().into_iter().map(move |id| (id.into(), at)));
        let holders = ids.collect();
        let conditions = Conditions::default();
        Self { conditions, live, quorum, now, zone, picture, node_count, report, dc, holders, cib }
    }

    /// A meta attribute of a resource, of its top-level parent, or from the defaults.
    pub fn meta(&self, resource: &str, name: &str) -> Option<&Text> {
        let (config, id) = (&self.cib.config, leaf(resource));
        let own = self.holders.get(id).and_then(|at| config.resources.get(*at));
        let inner = own.and_then(|r| r.primitives().iter().find(|p| p.id == id));
        let sets = inner.map(|p| &p.meta).into_iter().chain(own.map(|r| r.meta()));
        sets.chain([&config.rsc_defaults]).flatten().find_map(|set| set.get(name))
    }

    /// An option of the cluster, or its default.
    pub fn option(&self, name: &str) -> String {
        let index = Index::new(&self.cib.config);
        let context = RuleContext { zone: &self.zone, ..RuleContext::new(self.now, &index) };
        let first = Some("cib-bootstrap-options");
        let resolved = resolve(&self.cib.config.properties, first, &context);
        let Some(known) = find(CLUSTER, name) else { return String::new() };
        known.value_in(&resolved).map_or_else(|| known.default.to_owned(), ToString::to_string)
    }

    /// A configured property, or on a live cluster the fallback `ours`.
    fn written(&self, name: &str, ours: &str) -> Option<String> {
        let found = self.cib.config.properties.iter().find_map(|set| set.get(name));
        let found = found.map(ToString::to_string);
        found.or_else(|| self.live.then(|| ours.to_owned()))
    }

    /// The cluster stack's name.
    pub fn stack(&self) -> String {
        let stack = self.written("cluster-infrastructure", "corosync");
        stack.unwrap_or_else(|| "unknown".to_owned())
    }

    /// The DC's version, if known.
    pub fn version(&self) -> Option<String> {
        self.written("dc-version", &format!("{VERSION}-{BUILD}"))
    }

    /// The node of a name.
    pub fn node(&self, name: &str) -> Option<&Node> {
        self.picture.nodes.iter().find(|node| node.name == name)
    }

    /// Whether a node is the DC.
    pub fn is_dc(&self, node: &Node) -> bool {
        self.dc.as_ref().is_some_and(|dc| dc.id == node.id)
    }

    /// The feature set of a member, as far as it is known.
    pub fn feature_set(&self, node: &Node) -> Option<Text> {
        let state = self.cib.status.nodes.iter().find(|state| state.id == node.id);
        let told = state.and_then(|s| s.attributes.iter().find_map(|set| set.get("#feature-set")));
        let silent = if self.live { FEATURE_SET } else { "<3.15.1" };
        let is_there = node.sort == Sort::Member && node.online;
        told.cloned().or_else(|| is_there.then(|| silent.into()))
    }

    /// All instances of all resources.
    pub fn instances(&self) -> impl Iterator<Item = &Instance> {
        self.picture.resources.iter().flat_map(Shown::instances)
    }
}

/// Applies the live membership, which is newer than the CIB's status.
fn overrule(node: &mut Node, condition: NodeCondition) {
    let is_member = match condition {
        NodeCondition::Online | NodeCondition::Standby | NodeCondition::Maintenance => true,
        NodeCondition::Pending | NodeCondition::Unclean | NodeCondition::Offline => false,
    };
    node.online = is_member;
    node.expected_up |= is_member;
    node.pending = condition == NodeCondition::Pending;
    node.unclean = condition == NodeCondition::Unclean;
}

/// The instances that an id means: a service, all in a group or clone, or one instance.
pub fn meant<'v>(view: &'v View, id: &str) -> Vec<&'v Instance> {
    let whole = view.picture.resources.iter().find(|resource| match resource {
        Shown::Primitive(_) => false,
        Shown::Clone(clone) => clone.whole.id == id || clone.child == id,
        Shown::Group(_) | Shown::Bundle(_) => resource.id() == id,
    });
    match whole {
        Some(resource) => resource.instances(),
        None => view.instances().filter(|one| one.id == id || one.full_id == id).collect(),
    }
}

/// The id of a node, given its name or id.
pub fn node_id(cib: &Cib, name: &str) -> Option<Text> {
    // States may lack their names.
    if name.is_empty() {
        return None;
    }
    let configured = cib.config.nodes.iter().map(|node| (&node.uname, &node.id));
    let seen = cib.status.nodes.iter().map(|state| (&state.uname, &state.id));
    let mut all: Vec<_> = configured.chain(seen).collect();
    all.dedup();
    let name = known_name(cib, name);
    let by_name = all.iter().find(|(uname, _)| **uname == name);
    by_name.or_else(|| all.iter().find(|(_, id)| **id == name)).map(|(_, id)| (*id).clone())
}

/// A node's canonical name. Some agents, such as PostgreSQL's, pass it in lower case.
pub fn known_name(cib: &Cib, name: &str) -> Text {
    let configured = cib.config.nodes.iter().map(|node| &node.uname);
    let names = configured.chain(cib.status.nodes.iter().map(|state| &state.uname));
    rota_ids::NodeName::canonical(name, names.map(Text::as_str)).0
}
