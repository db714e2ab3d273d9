//! The status model shared by all displays: nodes, and the resource tree with its current state.

mod build;
pub mod text;

use rota_cib::Text;
use rota_cib::constraint::Role;

pub use build::from_cib;
pub(crate) use build::from_working_set;

/// Nodes and resources at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StatusTree {
    /// All nodes, sorted by name.
    pub nodes: Vec<Node>,
    /// Resources in configured order, followed by orphans.
    pub resources: Vec<ResourceStatus>,
    /// The total number of resource instances.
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
    /// A remote node, which runs resources through a connection.
    Remote,
    /// A remote node inside a container resource.
    Guest,
    /// A node that only votes, and runs no resources.
    Ping,
}

/// The worst value among a node's health attributes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Health {
    /// The node is healthy, or reports no health attribute.
    #[default]
    Green,
    /// The node is degraded.
    Yellow,
    /// The node is unhealthy.
    Red,
}

/// The displayed status of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "displays have one attribute for each")]
pub struct Node {
    /// The node's name.
    pub name: Text,
    /// The node id.
    pub id: Text,
    /// Whether the node is a member, remote, guest or ping node.
    pub sort: NodeKind,
    /// Whether the node is shown as online.
    pub online: bool,
    /// Whether the node is still joining the cluster.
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
    /// The worst value among the node's health attributes.
    pub health: Health,
    /// Whether a `node-health-strategy` is set.
    pub health_counts: bool,
    /// The number of resource instances that are active on the node.
    pub running: usize,
    /// A guest's container resource and its host.
    pub container: Option<(Text, Option<Text>)>,
}

/// The displayed status of a resource of any kind.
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
    /// The resource's ID, which includes the instance number of a cloned group.
    pub id: Text,
    /// Whether the group, clone or bundle is managed.
    pub managed: bool,
    /// Whether the group, clone or bundle is in maintenance.
    pub maintenance: bool,
    /// The configured `target-role`.
    pub target_role: Option<Role>,
}

/// The displayed status of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Group {
    /// The ID and state of the group itself.
    pub whole: CollectiveInfo,
    /// The members in order.
    pub members: Vec<Instance>,
}

/// The displayed status of a clone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CloneSet {
    /// The ID and state of the clone itself.
    pub whole: CollectiveInfo,
    /// The id of the cloned resource.
    pub child: Text,
    /// Whether the clone is promotable.
    pub promotable: bool,
    /// Whether the clone is globally unique.
    pub unique: bool,
    /// The maximum number of instances (`clone-max`).
    pub max: usize,
    /// The instances, which are primitives or groups.
    pub instances: Vec<ResourceStatus>,
    /// The candidate nodes without an active instance.
    pub stopped_on: Vec<Text>,
}

/// The displayed status of a bundle.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Bundle {
    /// The ID and state of the bundle itself.
    pub whole: CollectiveInfo,
    /// The container engine: `docker`, `podman` or `rkt`.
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
    /// The replica's IP address, if it has its own.
    pub address: Option<Text>,
    /// The IP address resource.
    pub ip: Option<Instance>,
    /// The instance of the bundled resource that runs inside the container.
    pub child: Option<Instance>,
    /// The container.
    pub container: Instance,
    /// The connection to the container's guest node.
    pub remote: Option<Instance>,
}

/// The displayed status of a primitive or clone instance.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "displays have one attribute for each")]
pub struct Instance {
    /// The resource ID without an instance number.
    pub id: Text,
    /// The resource ID, including the instance number of a clone instance.
    pub full_id: Text,
    /// Whether the instance is displayed by its full ID, which is false for anonymous clone instances.
    pub numbered: bool,
    /// The resource agent, such as `ocf:heartbeat:IPaddr2`.
    pub agent: Text,
    /// The instance's current role.
    pub role: Role,
    /// The configured `target-role`.
    pub target_role: Option<Role>,
    /// Whether the instance can be promoted.
    pub promotable: bool,
    /// The names of the nodes on which the instance is active.
    pub nodes: Vec<Text>,
    /// Whether the instance is active on exactly one node, and that node is online.
    pub on_online: bool,
    /// Whether the instance is active on exactly one node, and that node is offline and unclean.
    pub on_unclean: bool,
    /// Whether the instance is active on exactly one node, and that node is an offline guest node.
    pub on_lost_guest: bool,
    /// The pending operation and its node.
    pub pending: Option<(Text, Text)>,
    /// Whether the instance has failed.
    pub failed: bool,
    /// Whether a failure was ignored because of `on-fail=ignore`.
    pub failure_ignored: bool,
    /// Why a probe could not determine the state.
    pub probe_error: Option<&'static str>,
    /// Whether the cluster manages the instance.
    pub managed: bool,
    /// Whether the instance or its node is in maintenance.
    pub maintenance: bool,
    /// Whether the instance is blocked, so that the cluster takes no action on it.
    pub blocked: bool,
    /// Whether the instance is no longer configured.
    pub orphan: bool,
    /// Whether the resource is the connection to a guest node.
    pub connects_guest: bool,
    /// The node that the instance is locked to (`shutdown-lock`).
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
    /// Whether the instance has `target-role=Stopped`.
    pub fn is_disabled(&self) -> bool {
        self.target_role == Some(Role::Stopped)
    }

    /// Whether the instance is active on any node.
    pub fn is_active(&self) -> bool {
        !self.nodes.is_empty()
    }

    /// The name to display.
    pub fn name(&self) -> &Text {
        if self.numbered { &self.full_id } else { &self.id }
    }
}

impl CollectiveInfo {
    /// Whether the group, clone or bundle has `target-role=Stopped`.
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

    /// All primitive instances that this resource consists of.
    pub fn instances(&self) -> Vec<&Instance> {
        match self {
            Self::Primitive(instance) => vec![instance],
            Self::Group(group) => group.members.iter().collect(),
            Self::Clone(clone) => clone.instances.iter().flat_map(Self::instances).collect(),
            Self::Bundle(bundle) => bundle.replicas.iter().flat_map(Replica::parts).collect(),
        }
    }

    /// Whether any instance of the resource is active.
    pub fn is_active(&self) -> bool {
        self.instances().iter().any(|instance| instance.is_active())
    }
}
