//! Random CIBs: a seed becomes a document.
//!
//! Each seed draws the features it will use, so that documents differ in kind and not only in
//! detail, and small mixtures come up as well as large ones.

mod constraints;
mod nodes;
mod operation_history;
mod options;
mod resources;
mod status;

use crate::rng::Rng;
use crate::xml::Element;

/// The execution date of all documents, in seconds since 1970.
pub const NOW: i64 = 1_700_000_000;

/// What a document may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Feature {
    /// Groups.
    Groups,
    /// Anonymous clones.
    Clones,
    /// Globally unique clones.
    Unique,
    /// Clones with a promoted role.
    Promotable,
    /// Clones of groups.
    GroupClones,
    /// `resource-stickiness`.
    Stickiness,
    /// `migration-threshold`, `failure-timeout`, failed operations.
    Failures,
    /// `on-fail` other than the default.
    OnFail,
    /// `priority`.
    Priority,
    /// Location by node.
    Location,
    /// Location by rule, node attributes.
    Rules,
    /// Colocation of two.
    Colocation,
    /// Colocation of sets.
    ColocationSets,
    /// Order of two.
    Order,
    /// Order of sets.
    OrderSets,
    /// Tickets.
    Tickets,
    /// Capacity.
    Utilization,
    /// Nodes in standby.
    Standby,
    /// Maintenance mode, unmanaged resources.
    Maintenance,
    /// Nodes that shut down gracefully.
    Offline,
    /// Unclean nodes.
    Unclean,
    /// Nodes that are just joining or shutting down.
    Passage,
    /// Operations under way.
    Pending,
    /// `target-role`.
    TargetRole,
    /// No quorum.
    NoQuorum,
    /// Live migration.
    Migrate,
    /// Notifications.
    Notify,
    /// Changed parameters.
    Changed,
    /// Histories of orphaned resources.
    Orphans,
    /// Cluster options beyond the common ones.
    Options,
    /// `symmetric-cluster=false`.
    OptIn,
    /// Active on more than one node.
    Twice,
}

/// How many features there are.
const FEATURE_COUNT: u8 = Feature::Twice as u8 + 1;

/// A primitive, or an instance of one, as histories know it.
#[derive(Clone, Debug)]
pub(crate) struct PrimitiveSpec {
    /// Its id in the configuration.
    pub id: String,
    /// The ID of its top-level resource, which may be itself.
    pub top_level_id: String,
    /// Set when it is in a clone.
    pub clone: Option<CloneSettings>,
    /// Parameters, names in order.
    pub params: Vec<(String, String)>,
    /// Recurring monitors: seconds and the role they are for.
    pub monitors: Vec<(usize, Option<&'static str>)>,
    /// Whether it is a fence device.
    pub stonith: bool,
}

/// The settings of the enclosing clone.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CloneSettings {
    /// `globally-unique`.
    pub unique: bool,
    /// Whether there is a promoted role.
    pub promotable: bool,
    /// `clone-max`.
    pub max: usize,
    /// `clone-node-max`.
    pub node_max: usize,
}

/// A top-level resource.
#[derive(Clone, Debug)]
pub(crate) struct TopLevelResource {
    /// Its id.
    pub id: String,
    /// Whether it has a promoted role.
    pub promotable: bool,
}

/// The generator's state for one document.
pub(crate) struct CibGenerator {
    pub rng: Rng,
    features: u64,
    pub nodes: Vec<nodes::Node>,
    pub primitives: Vec<PrimitiveSpec>,
    pub top_level: Vec<TopLevelResource>,
    pub tickets: Vec<String>,
    id_counter: usize,
}

impl CibGenerator {
    fn new(seed: u64) -> Self {
        let mut rng = Rng::new(seed);
        let density = *rng.pick(&[8, 15, 25, 40]);
        let mut features = 0;
        for bit in 0..FEATURE_COUNT {
            if rng.chance(density) {
                features |= 1 << bit;
            }
        }
        Self {
            rng,
            features,
            nodes: Vec::new(),
            primitives: Vec::new(),
            top_level: Vec::new(),
            tickets: Vec::new(),
            id_counter: 0,
        }
    }

    /// Whether this document uses a feature.
    pub fn is_enabled(&self, feature: Feature) -> bool {
        self.features & (1 << feature as u8) != 0
    }

    /// True with a probability of `percent` if the feature is enabled.
    pub fn chance_if_enabled(&mut self, feature: Feature, percent: usize) -> bool {
        self.is_enabled(feature) && self.rng.chance(percent)
    }

    /// A new unique ID.
    pub fn next_id(&mut self, stem: &str) -> String {
        self.id_counter += 1;
        format!("{stem}-{}", self.id_counter)
    }

    /// An attribute set, or `None` if `pairs` is empty.
    pub fn nvset(&mut self, set: &str, pairs: &[(String, String)]) -> Option<Element> {
        if pairs.is_empty() {
            return None;
        }
        let id = self.next_id("set");
        Some(self.nvset_with_id(set, &id, pairs))
    }

    /// An attribute set with this ID.
    pub fn nvset_with_id(&mut self, set: &str, id: &str, pairs: &[(String, String)]) -> Element {
        let mut element = Element::new(set).with_attr("id", id);
        for (name, value) in pairs {
            let id = self.next_id("nv");
            let pair = Element::new("nvpair").with_attr("id", id);
            element.children.push(pair.with_attr("name", name).with_attr("value", value));
        }
        element
    }

    /// A random typical score.
    pub fn random_score(&mut self) -> &'static str {
        let scores = ["INFINITY", "INFINITY", "-INFINITY", "100", "50", "10", "1", "-10", "-50"];
        scores[self.rng.below(scores.len())]
    }
}

/// The document for a seed. It is deterministic across runs and machines.
pub fn random_cib(seed: u64) -> Element {
    let mut generator = CibGenerator::new(seed);
    let nodes = nodes::nodes_section(&mut generator);
    let resources = resources::resources_section(&mut generator);
    let constraints = constraints::constraints_section(&mut generator);
    let (quorum, options) = options::crm_config_section(&mut generator);
    let defaults = options::defaults_sections(&mut generator);
    let status = status::status_section(&mut generator);
    let configuration = Element::new("configuration")
        .with_child(options)
        .with_child(nodes)
        .with_child(resources)
        .with_child(constraints)
        .with_children(defaults);
    Element::new("cib")
        .with_attr("crm_feature_set", "3.16.1")
        .with_attr("validate-with", "pacemaker-3.7")
        .with_attr("epoch", 1)
        .with_attr("num_updates", 0)
        .with_attr("admin_epoch", 0)
        .with_attr("have-quorum", u8::from(quorum))
        .with_attr("dc-uuid", 1)
        .with_attr("execution-date", NOW)
        .with_child(configuration)
        .with_child(status)
}

/// Name and value, owned.
pub(crate) fn pair(name: &str, value: impl ToString) -> (String, String) {
    (name.to_owned(), value.to_string())
}
