//! The data types of explanations.

use rota_cib::Text;
use serde::Serialize;

use super::failure::Failure;

/// Why a node runs nothing, or nothing new.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeState {
    /// The node's state is unknown and it must be fenced.
    Unclean,
    /// Put in standby by an administrator.
    Standby,
    /// In standby since an operation failed there (`on-fail=standby`).
    StandbyByFailure,
    /// A witness, which only votes.
    Witness,
    /// In maintenance: what runs stays untouched, nothing new begins.
    Maintenance,
    /// Reachable, but not yet a member.
    Joining,
    /// Shutting down.
    Leaving,
    /// Offline.
    Offline,
    /// A remote or guest node whose connection will not run.
    Unconnected,
}

/// A reason for a score or an action. Names and scores are as configured.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Reason {
    /// The state of a node.
    Node {
        /// The node.
        node: Text,
        /// Its state.
        state: NodeState,
        /// The fencing reason, if the node is unclean.
        why: Option<Text>,
    },
    /// A location constraint.
    Location {
        /// The constraint.
        constraint: Text,
        /// The resource that it names (a group or clone around the one in question).
        resource: Text,
        /// Left behind by `resource move` or `ban`.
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
        /// The constraint.
        constraint: Text,
        /// The primary.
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
        /// The group.
        group: Text,
        /// The previous member.
        with: Text,
        /// That member's assigned node.
        with_node: Option<Text>,
    },
    /// The preference of a colocated dependent.
    WantedBy {
        /// The constraint (or group).
        constraint: Text,
        /// The dependent.
        by: Text,
    },
    /// The resource has reached its migration threshold on the node.
    Threshold {
        /// The fail count.
        count: i32,
        /// `migration-threshold`.
        limit: i32,
        /// The failure.
        failure: Option<Failure>,
        /// When the failure expires (`failure-timeout`), in Unix time.
        expires: Option<i64>,
    },
    /// A failure that bans the resource from a node or requires recovery.
    Failed {
        /// The failure.
        failure: Option<Failure>,
        /// The effect of the failure, as text.
        consequence: Text,
    },
    /// Node health.
    Health {
        /// The attributes that count, such as `#health-cpu=red`.
        attributes: Vec<Text>,
        /// `node-health-strategy`.
        strategy: Text,
    },
    /// The node's base score, which applies to all resources.
    NodeScore,
    /// Another location constraint names the only nodes it may be on
    /// (`resource-discovery=exclusive`).
    Exclusive,
    /// The cluster is opt-in (`symmetric-cluster=false`) and nothing allows this node.
    OptIn,
    /// The kind of resource cannot be on this kind of node.
    Unsuitable,
    /// The resource is locked to a node until it starts there again (`shutdown-lock`).
    Locked {
        /// The node.
        node: Text,
    },
    /// A ticket is missing, or on standby.
    Ticket {
        /// The constraint.
        constraint: Text,
        /// The ticket.
        ticket: Text,
    },
    /// Not enough capacity is left.
    Utilization {
        /// The resource's utilization, such as `cpu=2`.
        needs: Vec<Text>,
        /// The node's total capacity.
        has: Vec<Text>,
    },
    /// The resource is disabled (`target-role=Stopped`).
    Disabled {
        /// The resource that sets the meta attribute.
        by: Text,
    },
    /// It may not be promoted (`target-role=Unpromoted`).
    NotToPromote {
        /// The resource that sets the meta attribute.
        by: Text,
    },
    /// Everything is to be stopped (`stop-all-resources`).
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
        /// The failure.
        failure: Option<Failure>,
        /// Why the node is not fenced instead; empty if that does not apply.
        why: Text,
    },
    /// It is active on several nodes at once.
    MultiplyActive {
        /// The nodes on which it is active.
        nodes: Vec<Text>,
    },
    /// There is no quorum.
    NoQuorum {
        /// `no-quorum-policy`.
        policy: Text,
    },
    /// The node already has the maximum number of instances.
    CloneNode {
        /// The clone.
        clone: Text,
        /// `clone-node-max`.
        limit: usize,
    },
    /// All instances have a node.
    CloneEnough {
        /// The clone.
        clone: Text,
        /// `clone-max`.
        limit: usize,
    },
    /// The promotion score that the agent set on the node.
    Promotion {
        /// The node attribute, such as `master-db`.
        attribute: Text,
    },
    /// The agent has set no promotion score on the node.
    NoPromotionScore {
        /// The clone.
        clone: Text,
    },
    /// Another instance has the higher promotion score.
    BetterPromoted {
        /// The clone.
        clone: Text,
        /// `promoted-max`.
        limit: usize,
        /// The node of the unpromoted instance.
        from: Text,
        /// Its promotion score.
        score_from: i32,
        /// The node of the promoted instance.
        to: Text,
        /// Its promotion score.
        score_to: i32,
    },
    /// The scores are equal, and a tie-breaker decided.
    Tie {
        /// The tie-breaker, as text.
        by: Text,
    },
    /// Another node has the higher score.
    Better {
        /// The current node.
        from: Text,
        /// Its score there.
        score_from: i32,
        /// The assigned node.
        to: Text,
        /// Its score there.
        score_to: i32,
        /// The contributions that differ, as text.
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
    /// The definition changed.
    Definition {
        /// The resource.
        resource: Text,
        /// The changes as text; empty if only the digest is known to differ.
        changes: Vec<Text>,
    },
    /// A live migration was interrupted.
    Dangling,
    /// A recurring operation is started or cancelled.
    Recurring {
        /// The reason as text.
        why: Text,
    },
    /// A node is to be fenced.
    Fence {
        /// The node.
        node: Text,
        /// The fencing reason.
        why: Text,
    },
    /// The resource's container has failed.
    Container {
        /// The container.
        container: Text,
    },
    /// Any other reason.
    Other {
        /// The scheduler's text.
        words: Text,
    },
}

/// A reason with its score and a suggested command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PlacementFactor {
    /// The reason.
    #[serde(flatten)]
    pub reason: Reason,
    /// What it adds to the score; plus or minus 1,000,000 is infinity.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub score: Option<i32>,
    /// Whether the outcome would differ without this fact.
    pub decisive: bool,
    /// The reason as text.
    pub text: String,
    /// The command that would change it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
    /// The underlying facts, which explain another resource's placement.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub because: Vec<PlacementFactor>,
}
