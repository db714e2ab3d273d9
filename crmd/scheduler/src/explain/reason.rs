//! The data types of explanations.

use rota_cib::Text;
use serde::Serialize;

use super::failure::Failure;

/// A node state that keeps resources from running or starting on the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeState {
    /// The node's state is unknown and it must be fenced.
    Unclean,
    /// An administrator has put the node in standby.
    Standby,
    /// The node is in standby because an operation failed there (`on-fail=standby`).
    StandbyByFailure,
    /// The node is a witness, which votes and runs no resources.
    Witness,
    /// The node is in maintenance: its resources are left as they are, and none are started.
    Maintenance,
    /// The node is reachable, but not yet a member.
    Joining,
    /// The node is shutting down.
    Leaving,
    /// The node is offline.
    Offline,
    /// A remote or guest node whose connection will not run.
    Unconnected,
}

/// A reason for a score or an action. Names and scores are as configured.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Reason {
    /// A node's state keeps it from running resources.
    Node {
        /// The unavailable node.
        node: Text,
        /// Why the node is unavailable.
        state: NodeState,
        /// The fencing reason, if the node is unclean.
        why: Option<Text>,
    },
    /// A location constraint.
    Location {
        /// The location constraint's ID.
        constraint: Text,
        /// The resource that the constraint names, which may be a group or clone around the explained resource.
        resource: Text,
        /// Whether `rota resource move` or `rota resource ban` created the constraint.
        manual: bool,
        /// The rule that applies, in command-line syntax.
        rule: Option<Text>,
    },
    /// Resource stickiness on the current node.
    Stickiness,
    /// The resource would move, but its stop is blocked.
    Held,
    /// A colocation in which the resource is the dependent.
    Colocation {
        /// The colocation constraint's ID.
        constraint: Text,
        /// The colocation's primary resource (`with-rsc`).
        with: Text,
        /// The required role, if the primary is a promotable clone.
        #[serde(skip_serializing_if = "Option::is_none")]
        with_role: Option<Text>,
        /// The primary's assigned node.
        with_node: Option<Text>,
        /// The configured score.
        score: i32,
    },
    /// Members of a group stay together.
    GroupMember {
        /// The group's ID.
        group: Text,
        /// The preceding member of the group.
        with: Text,
        /// The node assigned to the preceding group member.
        with_node: Option<Text>,
    },
    /// The preference of a colocated dependent.
    WantedBy {
        /// The colocation constraint's ID, or `group ID` for the implicit colocation of group members.
        constraint: Text,
        /// The colocated dependent resource that has the preference.
        by: Text,
    },
    /// The resource has reached its migration threshold on the node.
    Threshold {
        /// The fail count.
        count: i32,
        /// The resource's `migration-threshold`.
        limit: i32,
        /// The latest failed operation on the node, if it is known.
        failure: Option<Failure>,
        /// When the failure expires (`failure-timeout`), in Unix time.
        expires: Option<i64>,
    },
    /// A failure that bans the resource from a node or requires recovery.
    Failed {
        /// The failed operation, if it is recorded.
        failure: Option<Failure>,
        /// The effect of the failure, as text.
        consequence: Text,
    },
    /// The node's health attributes affect the score.
    Health {
        /// The health attributes that affect the score, such as `#health-cpu=red`.
        attributes: Vec<Text>,
        /// The value of `node-health-strategy`.
        strategy: Text,
    },
    /// The node's base score, which applies to all resources.
    NodeScore,
    /// The resource may run only on nodes with `resource-discovery=exclusive`, and this node is not one of them.
    Exclusive,
    /// The resource has a secret, the node has `remote-trusted=false`, and no location constraint allows it there.
    Secret,
    /// The cluster is opt-in (`symmetric-cluster=false`) and nothing allows this node.
    OptIn,
    /// This kind of resource cannot run on this kind of node, such as a fence device on a remote node.
    Unsuitable,
    /// The resource is locked to a node until it starts there again (`shutdown-lock`).
    Locked {
        /// The node that the resource is locked to.
        node: Text,
    },
    /// A ticket is missing, or on standby.
    Ticket {
        /// The ticket constraint's ID.
        constraint: Text,
        /// The name of the required ticket.
        ticket: Text,
    },
    /// The node has too little free capacity for the resource.
    Utilization {
        /// The resource's utilization, such as `cpu=2`.
        needs: Vec<Text>,
        /// The node's total capacity.
        has: Vec<Text>,
    },
    /// The resource is disabled (`target-role=Stopped`).
    Disabled {
        /// The resource or ancestor that sets `target-role=Stopped`.
        by: Text,
    },
    /// The resource must not be promoted (`target-role=Unpromoted`).
    NotToPromote {
        /// The resource or ancestor that sets `target-role=Unpromoted`.
        by: Text,
    },
    /// All resources must stop (`stop-all-resources`).
    StopAll,
    /// The resource is no longer configured.
    Removed,
    /// The resource is unmanaged.
    Unmanaged {
        /// The source of the setting: a resource id, a node, or `maintenance-mode`.
        by: Text,
    },
    /// A failure blocks the resource until an administrator intervenes.
    Blocked {
        /// The failed operation that blocks the resource, if it is recorded.
        failure: Option<Failure>,
        /// Why the node is not fenced instead; empty if that does not apply.
        why: Text,
    },
    /// The resource is active on several nodes at once.
    MultiplyActive {
        /// The nodes on which the resource is active.
        nodes: Vec<Text>,
    },
    /// There is no quorum.
    NoQuorum {
        /// The value of `no-quorum-policy`.
        policy: Text,
    },
    /// The node already has the maximum number of instances.
    CloneNode {
        /// The clone's ID.
        clone: Text,
        /// The clone's `clone-node-max`.
        limit: usize,
    },
    /// The clone already has `clone-max` instances assigned to other nodes.
    CloneEnough {
        /// The clone's ID.
        clone: Text,
        /// The clone's `clone-max`.
        limit: usize,
    },
    /// The promotion score that the agent set on the node.
    Promotion {
        /// The node attribute, such as `master-db`.
        attribute: Text,
    },
    /// The agent has set no promotion score on the node.
    NoPromotionScore {
        /// The promotable clone's ID.
        clone: Text,
    },
    /// Another instance has the higher promotion score.
    BetterPromoted {
        /// The promotable clone's ID.
        clone: Text,
        /// The clone's `promoted-max`.
        limit: usize,
        /// The node of the unpromoted instance.
        from: Text,
        /// The unpromoted instance's promotion score.
        score_from: i32,
        /// The node of the promoted instance.
        to: Text,
        /// The promoted instance's promotion score.
        score_to: i32,
    },
    /// The scores are equal, and a tie-breaker decided.
    Tie {
        /// The tie-breaker, as text.
        by: Text,
    },
    /// Another node has the higher score.
    Better {
        /// The node that the resource currently runs on.
        from: Text,
        /// The resource's score on its current node.
        score_from: i32,
        /// The node that the resource is assigned to.
        to: Text,
        /// The resource's score on the assigned node.
        score_to: i32,
        /// The score contributions that differ between the two nodes, as text.
        by: Vec<Text>,
    },
    /// No node can run the resource.
    NoNode {
        /// The decisive reason on each node, as text.
        nodes: Vec<Text>,
    },
    /// The resource is enabled but not running.
    NotRunning,
    /// The instance is due to be promoted.
    NotPromoted,
    /// The resource has not been probed on the node.
    Unknown,
    /// The resource's definition has changed.
    Definition {
        /// The resource whose definition changed.
        resource: Text,
        /// The changes as text; empty if only the digest is known to differ.
        changes: Vec<Text>,
    },
    /// A live migration was interrupted.
    Dangling,
    /// A recurring operation is started or cancelled.
    Recurring {
        /// Why the recurring operation is started or cancelled, as text.
        why: Text,
    },
    /// A node must be fenced.
    Fence {
        /// The node to fence.
        node: Text,
        /// The fencing reason.
        why: Text,
    },
    /// The resource's container has failed.
    Container {
        /// The ID of the failed container resource.
        container: Text,
    },
    /// Any other reason.
    Other {
        /// The scheduler's description of the reason.
        words: Text,
    },
}

/// One factor in a resource's placement: a reason, with its score and a suggested command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PlacementFactor {
    /// The reason as structured data.
    #[serde(flatten)]
    pub reason: Reason,
    /// The amount that this factor adds to the score; plus or minus 1,000,000 is infinity.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub score: Option<i32>,
    /// Whether the placement would differ without this factor.
    pub decisive: bool,
    /// The reason as text.
    pub text: String,
    /// A suggested command that would change this factor.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
    /// The underlying factors, which explain the placement of another resource that this factor refers to.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub because: Vec<PlacementFactor>,
}
