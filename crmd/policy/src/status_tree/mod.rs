//! The status model shared by all displays: nodes, and the resource tree with its current state.

mod build;
pub mod text;

use rota_cib::Text;
use rota_cib::constraint::Role;

pub use crate::compat::status_tree_aliases::*;
pub use build::from_cib;
pub(crate) use build::from_working_set;

/// Nodes and resources at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StatusTree {
    /// All nodes, by name.
    pub nodes: Vec<Node>,
    /// Resources in configured order, followed by orphans.
    pub resources: Vec<ResourceStatus>,
    /// How many instances there are.
    pub count: usize,
    /// The number of disabled instances.
    pub disabled: usize,
    /// The number of blocked instances.
    pub blocked: usize,
    /// Whether nothing is managed (`maintenance-mode`).
    pub maintenance: bool,
    /// Whether everything is kept stopped (`stop-all-resources`).
    pub stop_all: bool,
}

/// The type of a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum NodeKind {
    /// A full member.
    #[default]
    Member,
    /// Runs resources through a connection.
    Remote,
    /// A remote node inside a container resource.
    Guest,
    /// Votes only.
    Ping,
}

/// The worst value among a node's health attributes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Health {
    /// Healthy, or not reported.
    #[default]
    Green,
    /// Degraded.
    Yellow,
    /// Unhealthy.
    Red,
}

/// A node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "displays have one attribute for each")]
pub struct Node {
    /// Name.
    pub name: Text,
    /// The node id.
    pub id: Text,
    /// The node type.
    pub sort: NodeKind,
    /// Whether resources can run there now.
    pub online: bool,
    /// Whether it is about to become a member.
    pub pending: bool,
    /// Whether the node must be fenced.
    pub unclean: bool,
    /// Whether the node is in standby.
    pub standby: bool,
    /// Whether `on-fail=standby` caused the standby.
    pub standby_by_failure: bool,
    /// Whether the node is in maintenance.
    pub maintenance: bool,
    /// Whether the node is shutting down.
    pub shutdown: bool,
    /// Whether the node is expected to be online.
    pub expected_up: bool,
    /// Its health.
    pub health: Health,
    /// Whether a `node-health-strategy` is set.
    pub health_counts: bool,
    /// How many instances are active there.
    pub running: usize,
    /// A guest's container resource and its host.
    pub container: Option<(Text, Option<Text>)>,
}

/// A resource as it is shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ResourceStatus {
    /// A primitive.
    Primitive(Instance),
    /// A group.
    Group(Group),
    /// A clone.
    Clone(CloneSet),
    /// A bundle.
    Bundle(Bundle),
}

/// The fields common to groups, clones and bundles.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CollectiveInfo {
    /// Its id; with the number of an instance for a cloned group.
    pub id: Text,
    /// Whether it is managed.
    pub managed: bool,
    /// Whether it is in maintenance.
    pub maintenance: bool,
    /// The configured `target-role`.
    pub target_role: Option<Role>,
}

/// A group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Group {
    /// Id and state.
    pub whole: CollectiveInfo,
    /// The members in order.
    pub members: Vec<Instance>,
}

/// A clone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CloneSet {
    /// Id and state.
    pub whole: CollectiveInfo,
    /// The id of the cloned resource.
    pub child: Text,
    /// Whether it can be promoted.
    pub promotable: bool,
    /// Whether the clone is globally unique.
    pub unique: bool,
    /// How many instances there may be.
    pub max: usize,
    /// The instances, which are primitives or groups.
    pub instances: Vec<ResourceStatus>,
    /// The candidate nodes without an active instance.
    pub stopped_on: Vec<Text>,
}

/// A bundle.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Bundle {
    /// Id and state.
    pub whole: CollectiveInfo,
    /// `docker`, `podman` or `rkt`.
    pub kind: Text,
    /// The image of the containers.
    pub image: Text,
    /// Whether several replicas may be on one host.
    pub unique: bool,
    /// The replicas.
    pub replicas: Vec<Replica>,
}

/// One replica of a bundle.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Replica {
    /// Its address, if it has one of its own.
    pub address: Option<Text>,
    /// The IP address resource.
    pub ip: Option<Instance>,
    /// The service inside.
    pub child: Option<Instance>,
    /// The container.
    pub container: Instance,
    /// The connection to the container's guest node.
    pub remote: Option<Instance>,
}

/// A service, or an instance of one.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "displays have one attribute for each")]
pub struct Instance {
    /// Its id, without the number of an instance.
    pub id: Text,
    /// Its id with the number, where there is one.
    pub full_id: Text,
    /// Whether instances are told apart by their numbers.
    pub numbered: bool,
    /// `ocf:heartbeat:IPaddr2`.
    pub agent: Text,
    /// Its role.
    pub role: Role,
    /// The configured `target-role`.
    pub target_role: Option<Role>,
    /// Whether it can be promoted.
    pub promotable: bool,
    /// Names of the nodes where it is active.
    pub nodes: Vec<Text>,
    /// Whether the one node where it is active is online.
    pub on_online: bool,
    /// Whether the one node where it is active is lost and may still run it.
    pub on_unclean: bool,
    /// Whether the one node where it is active is a guest that is down.
    pub on_lost_guest: bool,
    /// The pending operation and its node.
    pub pending: Option<(Text, Text)>,
    /// Whether it failed.
    pub failed: bool,
    /// Whether a failure was ignored because of `on-fail=ignore`.
    pub failure_ignored: bool,
    /// Why a probe could not determine the state.
    pub probe_error: Option<&'static str>,
    /// Whether it is managed.
    pub managed: bool,
    /// Whether it or its node is in maintenance.
    pub maintenance: bool,
    /// Whether it is blocked.
    pub blocked: bool,
    /// Whether it is no longer configured.
    pub orphan: bool,
    /// Whether it is the connection to a guest node.
    pub connects_guest: bool,
    /// The node that it is locked to (`shutdown-lock`).
    pub locked_to: Option<Text>,
}

impl Default for Instance {
    fn default() -> Self {
        Self {
            id: Text::default(),
            full_id: Text::default(),
            numbered: false,
            agent: Text::default(),
            role: Role::Stopped,
            target_role: None,
            promotable: false,
            nodes: Vec::new(),
            on_online: false,
            on_unclean: false,
            on_lost_guest: false,
            pending: None,
            failed: false,
            failure_ignored: false,
            probe_error: None,
            managed: true,
            maintenance: false,
            blocked: false,
            orphan: false,
            connects_guest: false,
            locked_to: None,
        }
    }
}

impl Instance {
    /// Whether it has `target-role=Stopped`.
    pub fn is_disabled(&self) -> bool {
        self.target_role == Some(Role::Stopped)
    }

    /// Whether it is active anywhere.
    pub fn is_active(&self) -> bool {
        !self.nodes.is_empty()
    }

    /// The name to display.
    pub fn name(&self) -> &Text {
        if self.numbered { &self.full_id } else { &self.id }
    }
}

impl CollectiveInfo {
    /// Whether it has `target-role=Stopped`.
    pub fn is_disabled(&self) -> bool {
        self.target_role == Some(Role::Stopped)
    }
}

impl Replica {
    /// The replica's resources in display order.
    pub fn parts(&self) -> impl Iterator<Item = &Instance> {
        self.ip.iter().chain(&self.child).chain([&self.container]).chain(&self.remote)
    }
}

impl ResourceStatus {
    /// The configured id.
    pub fn id(&self) -> &Text {
        match self {
            Self::Primitive(instance) => &instance.id,
            Self::Group(group) => &group.whole.id,
            Self::Clone(clone) => &clone.whole.id,
            Self::Bundle(bundle) => &bundle.whole.id,
        }
    }

    /// All instances inside.
    pub fn instances(&self) -> Vec<&Instance> {
        match self {
            Self::Primitive(instance) => vec![instance],
            Self::Group(group) => group.members.iter().collect(),
            Self::Clone(clone) => clone.instances.iter().flat_map(Self::instances).collect(),
            Self::Bundle(bundle) => bundle.replicas.iter().flat_map(Replica::parts).collect(),
        }
    }

    /// Whether any of its instances is active.
    pub fn is_active(&self) -> bool {
        self.instances().iter().any(|instance| instance.is_active())
    }
}
