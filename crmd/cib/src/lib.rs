//! The cluster information base (CIB): the configuration and the status.
//!
//! [`Cib`] is fully typed, and XML exists only in `xml`. A CIB changes only through `change::apply`. On a live cluster
//! each `change::Change` is a committed Raft log entry.
//!
//! - Types: `resource`, `constraint`, `nvset`, `rule`, `node`, `fencing`, `tag`, `acl` and `status`.
//! - Changes: `change` applies them, `validate` checks the result, and `id_generator` generates ids.
//! - Rules: `evaluate` resolves rules and sets, using `index` and `date`.
//! - Values: `options` lists the known options, and `value` and `pattern` parse values.
//! - Access: `access` applies ACLs and hides secrets, using the XML tree and XPath of `dom`.
//! - Helpers: `walk` visits resources and sets, `excerpt` extracts a few resources, and `suggest` suggests names.
//!
//! Terms and semantics are Pacemaker's ("Pacemaker Explained"). Strings are parsed into enums and numbers here.
//! `rota-scheduler` decides how they affect placement.

pub mod access;
pub mod acl;
pub mod change;
mod clones;
pub mod codec;
pub mod constraint;
pub mod date;
pub mod dom;
pub mod evaluate;
mod excerpt;
pub mod failures;
pub mod fencing;
pub mod id_generator;
pub mod index;
mod lost_links;
pub mod node;
pub mod nvset;
pub mod options;
pub mod pattern;
pub mod query;
pub mod remote;
pub mod resource;
pub mod rule;
pub mod rule_format;
pub mod score;
pub mod secret;
mod shared;
pub mod status;
pub mod status_names;
pub mod suggest;
pub mod tag;
mod typed_options;
pub mod unenrolled;
pub mod validate;
pub mod value;
pub mod walk;
pub mod xml;
pub mod zone;

use serde::{Deserialize, Serialize};

pub use excerpt::may_contain_references;
pub use lost_links::{LOST_LINKS_ATTRIBUTE, LostLink};
pub use rota_types::Text;
pub use score::Score;
pub use shared::Shared;

/// The Pacemaker version reported to compatible tools and alert agents.
pub const EMULATED_PACEMAKER_VERSION: &str = "2.1.5";

/// Everything that the cluster agrees on: configuration and status.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Cib {
    /// Versions and the attributes of the document itself.
    pub header: Header,
    /// The configuration section.
    pub config: Config,
    /// The status section.
    pub status: status::Status,
}

impl Cib {
    /// Copies the CIB without operation histories, keeping node states, attributes and tickets.
    #[must_use]
    pub fn without_history(&self) -> Self {
        let nodes = self.status.nodes.iter().map(status::NodeState::without_history).collect();
        let tickets = self.status.tickets.clone();
        Self {
            header: self.header.clone(),
            config: self.config.clone(),
            status: status::Status { nodes, tickets },
        }
    }
}

/// The version of a CIB, compared field by field in this order.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(default)]
pub struct Version {
    /// Raised only by an administrator, to supersede all other versions.
    pub admin_epoch: u64,
    /// Raised by each change of the configuration.
    pub epoch: u64,
    /// Raised by each change of the status; back to 0 when `epoch` is raised.
    pub num_updates: u64,
}

/// The attributes of the document's root.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Header {
    /// The version.
    pub version: Version,
    /// Schema that the document says it follows, for example `pacemaker-3.9`.
    pub validate_with: Text,
    /// Feature set of the writer, for example `3.19.6`.
    pub crm_feature_set: Option<Text>,
    /// Whether the writing partition had quorum.
    pub have_quorum: Option<bool>,
    /// The node id of the DC.
    pub dc_uuid: Option<Text>,
    /// The Unix time at which to evaluate the CIB. Scheduler test cases use it.
    pub execution_date: Option<i64>,
    /// The last epoch that changed more than node attributes, if known. It is not written to XML.
    pub edited: Option<u64>,
    /// Attributes kept only to be written back: `cib-last-written`, `update-origin` …
    pub other: Vec<(Text, Text)>,
}

/// The configuration section of a CIB.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// Cluster properties (`crm_config`); the set named `cib-bootstrap-options` wins over others.
    pub properties: Vec<nvset::NvSet>,
    /// The entries of the `nodes` section.
    pub nodes: Vec<node::Node>,
    /// Resources in configured order (the order decides ties).
    pub resources: Shared<Vec<resource::Resource>>,
    /// Templates that primitives may refer to.
    pub templates: Vec<resource::Primitive>,
    /// Constraints in configured order.
    pub constraints: Vec<constraint::Constraint>,
    /// Which devices fence which node, in which order.
    pub fencing_topology: Vec<fencing::Level>,
    /// Defaults of resource meta attributes.
    pub rsc_defaults: Vec<nvset::NvSet>,
    /// Defaults of operation attributes.
    pub op_defaults: Vec<nvset::NvSet>,
    /// Names for groups of objects.
    pub tags: Vec<tag::Tag>,
    /// Access control lists.
    pub acls: acl::Acls,
    /// Alert agents.
    pub alerts: Vec<acl::Alert>,
}
