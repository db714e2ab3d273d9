//! The current state of resources and instances.

use std::sync::Arc;

use rota_cib::Text;
use rota_cib::constraint::Role;

use super::{
    ManagementState, MetaAttributes, NodeIdx, ResourceHealth, ResourceIdx, RoleLimitReason, Scores,
};

/// Options of a clone.
#[derive(Clone, Debug)]
pub(crate) struct CloneConf {
    /// The maximum number of instances (`clone-max`).
    pub max: usize,
    /// The maximum number of instances per node (`clone-node-max`).
    pub node_max: usize,
    /// The maximum number of promoted instances (`promoted-max`).
    pub promoted_max: usize,
    /// The maximum number of promoted instances per node (`promoted-node-max`).
    pub promoted_node_max: usize,
    /// Whether instances can be promoted.
    pub promotable: bool,
    /// Whether instances are distinct and identified by their numbers (`globally-unique`).
    pub unique: bool,
    /// Whether `globally-unique` was requested, even if the agent class does not support it.
    pub unique_requested: bool,
    /// Whether instances start one after the other.
    pub ordered: bool,
    /// Whether an instance depends only on the other clone's instance on the same node.
    pub interleave: bool,
    /// How many instances must be runnable before resources ordered after the clone start (`clone-min`); 0 means all
    /// that can start.
    pub min: usize,
}

/// A replica of a bundle.
#[derive(Clone, Debug)]
pub(crate) struct Replica {
    /// The container resource.
    pub container: ResourceIdx,
    /// The IP address resource.
    pub ip: Option<ResourceIdx>,
    /// The connection into the container.
    pub remote: Option<ResourceIdx>,
    /// The instance of the bundled resource that runs inside this container.
    pub child: Option<ResourceIdx>,
    /// The container's guest node.
    pub node: Option<NodeIdx>,
    /// The IP address.
    pub ipaddr: Option<Text>,
}

/// Options of a bundle.
#[derive(Clone, Debug)]
pub(crate) struct BundleConf {
    /// The replicas.
    pub replicas: Vec<Replica>,
    /// How many replicas one node may have.
    pub per_host: usize,
    /// How many replicas there are.
    pub max: usize,
    /// The maximum number of replicas with a promoted instance; 0 if the bundled resource is not promotable.
    pub promoted_max: usize,
    /// The implicit clone of the bundled resource.
    pub clone: Option<ResourceIdx>,
    /// The container image.
    pub image: Text,
}

/// The type of a resource.
#[derive(Clone, Debug)]
pub(crate) enum ResourceKind {
    Primitive,
    Group { ordered: bool, colocated: bool },
    Clone(Box<CloneConf>),
    Bundle(Box<BundleConf>),
}

/// A resource or an instance of one.
#[derive(Clone, Debug)]
pub(crate) struct Rsc {
    /// The unique ID, which includes the instance number of a clone instance.
    pub id: Text,
    /// The configured ID, without an instance number.
    pub conf_id: Text,
    /// The ID under which the resource appears in operation histories.
    pub history_id: Text,
    /// The resource type.
    pub kind: ResourceKind,
    /// The group, clone or bundle that contains this resource.
    pub parent: Option<ResourceIdx>,
    /// The members of a group, or the instances of a clone.
    pub children: Vec<ResourceIdx>,
    /// For a primitive, the index of its definition in `WorkingSet::primitives`.
    pub primitive_index: Option<usize>,
    /// The resource's meta attributes.
    pub meta: Arc<MetaAttributes>,
    /// Whether the resource is effectively managed. `meta.managed` is only the configured value.
    pub management: ManagementState,
    /// Whether the resource is in maintenance.
    pub maintenance: bool,
    /// Whether the resource is an instance of an anonymous clone, or a member of such an instance.
    pub anonymous: bool,
    /// Whether the resource is an instance of a `globally-unique` clone, or a member of such an instance.
    pub unique: bool,
    /// Whether clone notifications are enabled.
    pub notify: bool,
    /// Whether the resource can be promoted.
    pub promotable: bool,
    /// Whether the resource is no longer configured, or is an instance beyond `clone-max`.
    pub orphan: bool,
    /// The resource's health according to the operation history.
    pub condition: ResourceHealth,
    /// Whether a failure of the resource was ignored because of its `on-fail` setting.
    pub failure_ignored: bool,
    /// Why a probe could not determine the state.
    pub probe_error: Option<&'static str>,
    /// Whether a start is pending, so that no second one is needed.
    pub start_pending: bool,
    /// The nodes on which a failure requires a stop.
    pub must_stop_on: Vec<NodeIdx>,
    /// The last promotion failed. It is not retried until another operation has succeeded.
    pub promotion_failed: bool,
    /// The instance is active in an unknown role, for example after a failed probe.
    pub role_is_unknown: bool,
    /// Whether a promotable instance's role is inferred only from a start record.
    pub role_implied_by_start: bool,
    /// The resource's highest current role on any node.
    pub role: Role,
    /// The highest role that the resource's history allows, and why; `None` means no limit.
    pub role_limit: Option<(Role, RoleLimitReason)>,
    /// The nodes on which the resource is active.
    pub running_on: Vec<NodeIdx>,
    /// The nodes on which the resource was found active while unmanaged. It stays there regardless of constraints.
    pub unmanaged_on: Vec<NodeIdx>,
    /// The nodes on which the resource's state is known, so that it needs no probe.
    pub known_on: Vec<NodeIdx>,
    /// The indices of the resource's entries in `WorkingSet::histories`, to avoid scanning them all.
    pub history_indices: Vec<usize>,
    /// The nodes that the resource has migrated away from, and on which it still has to be stopped.
    pub dangling_migrations: Vec<NodeIdx>,
    /// The source of a partial migration.
    pub migration_source: Option<NodeIdx>,
    /// The target of a partial migration.
    pub migration_target: Option<NodeIdx>,
    /// The pending operation and its node.
    pub pending_task: Option<(Text, NodeIdx)>,
    /// The node that the resource is locked to (`shutdown-lock`).
    pub lock_node: Option<NodeIdx>,
    /// The candidate nodes before constraints are applied.
    pub candidates: Scores,
    /// The `reconnect_interval` of a remote connection, in seconds.
    pub reconnect_interval_s: i64,
    /// Whether failures never expire, because a blocking failure awaits a cleanup.
    pub failures_never_expire: bool,
    /// The resource's fail count on each node that has one.
    pub fail_counts: Vec<(NodeIdx, FailCount)>,
    /// The container this resource is inside of (bundles, guest connections).
    pub container: Option<ResourceIdx>,
    /// The resources whose container this resource is.
    pub contained: Vec<ResourceIdx>,
    /// The guest or remote node that this connection serves.
    pub remote_node: Option<NodeIdx>,
}

/// How often a resource failed on a node.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct FailCount {
    /// How many failures there were.
    pub count: i32,
    /// The Unix time of the last failure; 0 if unknown.
    pub last_failure: i64,
    /// Whether the counted failures include a failed promote.
    pub includes_promotion: bool,
}

impl Rsc {
    pub fn is_primitive(&self) -> bool {
        matches!(self.kind, ResourceKind::Primitive)
    }
    pub fn is_group(&self) -> bool {
        matches!(self.kind, ResourceKind::Group { .. })
    }
    pub fn is_clone(&self) -> bool {
        matches!(self.kind, ResourceKind::Clone(_))
    }
    pub fn is_bundle(&self) -> bool {
        matches!(self.kind, ResourceKind::Bundle(_))
    }
    pub fn clone_conf(&self) -> Option<&CloneConf> {
        match &self.kind {
            ResourceKind::Clone(c) => Some(c),
            ResourceKind::Primitive | ResourceKind::Group { .. } | ResourceKind::Bundle(_) => None,
        }
    }
    pub fn bundle_conf(&self) -> Option<&BundleConf> {
        match &self.kind {
            ResourceKind::Bundle(b) => Some(b),
            ResourceKind::Primitive | ResourceKind::Group { .. } | ResourceKind::Clone(_) => None,
        }
    }
    /// Seconds until failures expire; 0 means never.
    pub fn failure_timeout_s(&self) -> i64 {
        match (self.failures_never_expire, self.meta.failure_timeout_s) {
            (true, _) => 0,
            (false, 0) => self.reconnect_interval_s,
            (false, timeout) => timeout,
        }
    }
    /// The highest role that the resource's history allows; `None` means no limit.
    pub fn max_role(&self) -> Option<Role> {
        self.role_limit.map(|(role, _)| role)
    }
    /// Whether the resource is neither unmanaged nor blocked.
    pub fn is_managed(&self) -> bool {
        self.management == ManagementState::Managed
    }
    /// Whether the resource is blocked until a cleanup.
    pub fn is_blocked(&self) -> bool {
        matches!(self.management, ManagementState::Blocked(_))
    }
    /// Whether the resource has an unrecovered failure.
    pub fn has_failed(&self) -> bool {
        matches!(self.condition, ResourceHealth::Failed | ResourceHealth::FailedMustStop)
    }
    /// Whether the resource must stop before it starts anywhere.
    pub fn must_stop(&self) -> bool {
        matches!(self.condition, ResourceHealth::MustStop | ResourceHealth::FailedMustStop)
    }
    pub fn is_active(&self) -> bool {
        self.role >= Role::Started
    }
}
