//! The scheduler's model of a node, and of a resource's score on a node.

use rota_cib::Text;
#[cfg(doc)]
use rota_cib::status::NodeState;
use rustc_hash::FxHashMap;

use super::ResourceIdx;
use crate::score::INF;

/// Why the scheduler fences a node even if it is online.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FenceTrigger {
    /// An action of this resource has failed.
    Failure(Text),
    /// This ticket was lost.
    Ticket(Text),
    /// The node's `terminate` attribute is set.
    Attribute,
}

/// The type of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NodeType {
    /// A full member.
    Member,
    /// A remote node, which runs resources through a connection resource.
    Remote,
    /// A remote node inside a resource (virtual machine or container).
    Guest,
    /// A node that only votes, and runs no resources.
    Ping,
}

/// What a Rota cluster has recorded about a guest's daemon.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum GuestSession {
    /// There is no session, or the node is no guest of a Rota cluster.
    Closed,
    /// The guest is connected, or its loss is ignored during maintenance.
    Open,
    /// The guest may run resources, and has not been probed.
    Unknown,
}

/// A node's availability. For remote and guest nodes it depends on the placement of the connection, so each stage has a
/// copy.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodeAvailability {
    /// Whether the node is reachable.
    pub online: bool,
    /// Whether the node must be fenced before its resources are recovered.
    pub unclean: bool,
    /// Why the node must be fenced. Only the first reason is kept.
    pub fence_reason: Option<String>,
    /// The first reason for fencing that does not depend on the membership.
    pub fence_trigger: Option<FenceTrigger>,
    /// Whether the node is shutting down.
    pub shutdown: bool,
    /// Whether a remote or guest node is being reset through its container or connection.
    pub remote_reset: bool,
}

impl NodeAvailability {
    /// Whether the node is online and clean.
    pub fn is_online_clean(&self) -> bool {
        self.online && !self.unclean
    }

    /// Marks the node for fencing. The first reason is kept.
    pub fn mark_unclean(&mut self, reason: &str) {
        self.fence_reason.get_or_insert_with(|| reason.into());
        self.unclean = true;
    }
}

/// A node.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    /// The id used in the status section.
    pub id: Text,
    /// The name used in constraints.
    pub name: Text,
    /// Whether the node is a member, remote, guest or ping node.
    pub kind: NodeType,
    /// The current availability. `Assignment` has the availability after placement.
    pub status: NodeAvailability,
    /// The node is in the membership but has not finished joining, so no action can run there.
    pub pending: bool,
    /// Nothing is known about the node, which makes it subject to startup fencing.
    pub unseen: bool,
    /// Whether the node is in standby.
    pub standby: bool,
    /// Whether `on-fail=standby` caused the standby.
    pub standby_by_failure: bool,
    /// Whether the node is in maintenance.
    pub maintenance: bool,
    /// Whether the configuration asks for that. A node whose fencing is withheld is only treated alike.
    pub is_maintenance_configured: bool,
    /// When the shutdown was requested, in Unix time.
    pub shutdown_at: Option<i64>,
    /// Whether the node was a member and has not shut down gracefully.
    pub expected_up: bool,
    /// Node attributes, permanent and transient.
    pub attributes: FxHashMap<Text, Text>,
    /// Only the transient attributes.
    pub transient_attributes: FxHashMap<Text, Text>,
    /// Utilization attributes.
    pub capacity: Vec<(Text, i64)>,
    /// The score that is added to every resource's score on this node.
    pub base_score: i32,
    /// The score that the node's health adds to every resource's score on it.
    pub health_score: i32,
    /// Whether probes are enabled on this node.
    pub discovery_enabled: bool,
    /// Whether the node is a witness, which only votes and is not probed.
    pub is_witness: bool,
    /// The connection of a remote or guest node.
    pub connection: Option<ResourceIdx>,
    /// The container resource of a guest node.
    pub container: Option<ResourceIdx>,
    /// Whether a bundle defines the node implicitly.
    pub from_bundle: bool,
    /// A remote or guest node of a Rota cluster; see [`NodeState::is_enrolled_remote`].
    pub is_native_remote: bool,
    /// The state of a guest's session.
    pub session: GuestSession,
    /// Whether the remote node was fenced after its connection was lost.
    pub remote_was_fenced: bool,
    /// The primitives that are active on this node, according to the operation history.
    pub running: Vec<ResourceIdx>,
}

impl Node {
    pub fn is_remote(&self) -> bool {
        matches!(self.kind, NodeType::Remote | NodeType::Guest)
    }

    /// Whether this is a Rota remote host, whose state is recorded like a member's and not inferred from a connection
    /// resource.
    pub fn is_native_remote_host(&self) -> bool {
        self.is_native_remote && self.kind == NodeType::Remote
    }

    /// Whether this remote node is unreachable and its fencing is withheld, so that its resources are not recovered.
    pub fn is_fencing_withheld(&self) -> bool {
        self.is_native_remote && self.pending
    }

    /// Whether any resource may be placed on this node.
    pub fn can_run(&self, presence: &NodeAvailability) -> bool {
        presence.is_online_clean()
            && !presence.shutdown
            && !self.standby
            && !self.maintenance
            && !self.pending
    }
}

/// The values of `resource-discovery`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub(crate) enum Discovery {
    #[default]
    Always,
    Never,
    Exclusive,
}

/// A resource's score and probe setting on one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct NodeScore {
    /// The score; -INFINITY is a ban.
    pub score: i32,
    /// Whether the node is a candidate. In an opt-in cluster, this takes a location constraint.
    pub is_candidate: bool,
    /// Whether the resource is probed on the node (`resource-discovery`).
    pub discovery: Discovery,
}

impl NodeScore {
    /// The score entry of a node that is not a candidate for the resource.
    pub const NOT_CANDIDATE: Self =
        Self { score: 0, is_candidate: false, discovery: Discovery::Always };
    /// The score entry of a candidate node with a score of zero.
    pub const NEUTRAL: Self = Self { score: 0, is_candidate: true, discovery: Discovery::Always };

    /// The score, or -INFINITY if the node is not a candidate.
    pub fn effective(self) -> i32 {
        if self.is_candidate { self.score } else { -INF }
    }
}
