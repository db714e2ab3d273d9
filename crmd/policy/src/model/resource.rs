//! The current state of resources and instances.

use std::sync::Arc;

use rota_cib::Text;
use rota_cib::constraint::Role;

use super::{Condition, Control, Limit, Meta, Nid, Rid, Scores};

/// Options of a clone.
#[derive(Clone, Debug)]
pub(crate) struct CloneConf {
    /// How many instances there are.
    pub max: usize,
    /// How many of them one node may have.
    pub node_max: usize,
    /// How many may be promoted.
    pub promoted_max: usize,
    /// How many of these one node may have.
    pub promoted_node_max: usize,
    /// Whether instances can be promoted.
    pub promotable: bool,
    /// Whether instances differ from each other, so that each is known by its number.
    pub unique: bool,
    /// Whether `globally-unique` was requested, even if the agent class does not support it.
    pub wants_unique: bool,
    /// Whether instances start one after the other.
    pub ordered: bool,
    /// Whether an instance depends only on the other clone's instance on the same node.
    pub interleave: bool,
    /// How many instances are enough for what is ordered after the clone; 0: all that can start.
    pub min: usize,
}

/// A replica of a bundle.
#[derive(Clone, Debug)]
pub(crate) struct Replica {
    /// The container resource.
    pub container: Rid,
    /// The IP address resource.
    pub ip: Option<Rid>,
    /// The connection into the container.
    pub remote: Option<Rid>,
    /// The instance of the bundle's resource inside.
    pub child: Option<Rid>,
    /// The container's guest node.
    pub node: Option<Nid>,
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
    /// How many of them may have a promoted instance inside; 0: there are no roles.
    pub promoted_max: usize,
    /// The clone of the resource inside.
    pub clone: Option<Rid>,
    /// The container image.
    pub image: Text,
}

/// The type of a resource.
#[derive(Clone, Debug)]
pub(crate) enum Kind {
    Primitive,
    Group { ordered: bool, colocated: bool },
    Clone(Box<CloneConf>),
    Bundle(Box<BundleConf>),
}

/// A resource or an instance of one.
#[derive(Clone, Debug)]
pub(crate) struct Rsc {
    /// Unique name: with instance number for instances.
    pub id: Text,
    /// Name without instance number.
    pub conf_id: Text,
    /// Name in histories.
    pub history_id: Text,
    /// The resource type.
    pub kind: Kind,
    /// The group, clone or bundle that it is part of.
    pub parent: Option<Rid>,
    /// Its members or instances.
    pub children: Vec<Rid>,
    /// Its definition in `World::prims`, if it is a primitive.
    pub prim: Option<usize>,
    /// Its meta attributes.
    pub meta: Arc<Meta>,
    /// Whether the resource is effectively managed. `meta.managed` is only the configured value.
    pub control: Control,
    /// Whether the resource is in maintenance.
    pub maintenance: bool,
    /// Instance of an anonymous clone (or within one).
    pub anonymous: bool,
    /// Instance of a clone with `globally-unique` (or within one).
    pub unique: bool,
    /// Whether clone notifications are enabled.
    pub notify: bool,
    /// Whether it can be promoted.
    pub promotable: bool,
    /// Whether the resource is no longer configured, or is an instance beyond `clone-max`.
    pub orphan: bool,
    /// Its health according to the history.
    pub condition: Condition,
    /// Whether a failure of it was ignored because `on-fail` says so.
    pub failure_ignored: bool,
    /// Why a probe could not determine the state.
    pub probe_error: Option<&'static str>,
    /// Whether a start is pending, so that no second one is needed.
    pub start_pending: bool,
    /// The nodes on which a failure requires a stop.
    pub stops_for_failure: Vec<Nid>,
    /// The last promotion failed. It is not retried until another operation has succeeded.
    pub promotion_failed: bool,
    /// The instance is active in an unknown role, for example after a failed probe.
    pub role_is_open: bool,
    /// Its role is known from the record of a start only (promotable).
    pub just_started: bool,
    /// Its highest role anywhere.
    pub role: Role,
    /// The highest role that its history allows, and why; `None` means no limit.
    pub limit: Option<(Role, Limit)>,
    /// Where it is active.
    pub running_on: Vec<Nid>,
    /// The nodes on which it was found while unmanaged. It stays there regardless of constraints.
    pub held_on: Vec<Nid>,
    /// The nodes on which its state is known.
    pub known_on: Vec<Nid>,
    /// The indices of its histories in `World::records`, to avoid scanning them all.
    pub records: Vec<usize>,
    /// Nodes that it has migrated away from, and on which it has yet to be stopped.
    pub dangling: Vec<Nid>,
    /// The source of a partial migration.
    pub migration_source: Option<Nid>,
    /// The target of a partial migration.
    pub migration_target: Option<Nid>,
    /// The pending operation and its node.
    pub pending_task: Option<(Text, Nid)>,
    /// The node that it is locked to (`shutdown-lock`).
    pub lock_node: Option<Nid>,
    /// The candidate nodes before constraints are applied.
    pub candidates: Scores,
    /// The `reconnect_interval` of a remote connection, in seconds.
    pub reconnect_s: i64,
    /// Whether failures never expire, because a blocking failure awaits a cleanup.
    pub failures_stay: bool,
    /// Fail counts: node, count, last failure.
    pub fail_counts: Vec<(Nid, FailCount)>,
    /// The container this resource is inside of (bundles, guest connections).
    pub container: Option<Rid>,
    /// Resources that live inside this one.
    pub fillers: Vec<Rid>,
    /// The guest or remote node that this connection serves.
    pub serves: Option<Nid>,
}

/// How often a resource failed on a node.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct FailCount {
    /// How many failures there were.
    pub count: i32,
    /// The Unix time of the last failure; 0 if unknown.
    pub last_failure: i64,
    /// Whether a promotion is among them.
    pub of_promotion: bool,
}

impl Rsc {
    pub fn is_primitive(&self) -> bool {
        matches!(self.kind, Kind::Primitive)
    }
    pub fn is_group(&self) -> bool {
        matches!(self.kind, Kind::Group { .. })
    }
    pub fn is_clone(&self) -> bool {
        matches!(self.kind, Kind::Clone(_))
    }
    pub fn is_bundle(&self) -> bool {
        matches!(self.kind, Kind::Bundle(_))
    }
    pub fn clone_conf(&self) -> Option<&CloneConf> {
        match &self.kind {
            Kind::Clone(c) => Some(c),
            Kind::Primitive | Kind::Group { .. } | Kind::Bundle(_) => None,
        }
    }
    pub fn bundle_conf(&self) -> Option<&BundleConf> {
        match &self.kind {
            Kind::Bundle(b) => Some(b),
            Kind::Primitive | Kind::Group { .. } | Kind::Clone(_) => None,
        }
    }
    /// Seconds until failures expire; 0 means never.
    pub fn failure_timeout_s(&self) -> i64 {
        match (self.failures_stay, self.meta.failure_timeout_s) {
            (true, _) => 0,
            (false, 0) => self.reconnect_s,
            (false, timeout) => timeout,
        }
    }
    /// The highest role that its history allows; `None` means no limit.
    pub fn role_at_most(&self) -> Option<Role> {
        self.limit.map(|(role, _)| role)
    }
    /// Whether the resource is neither unmanaged nor blocked.
    pub fn is_managed(&self) -> bool {
        self.control == Control::Managed
    }
    /// Whether the resource is blocked until a cleanup.
    pub fn is_blocked(&self) -> bool {
        matches!(self.control, Control::Blocked(_))
    }
    /// Whether the resource has an unrecovered failure.
    pub fn has_failed(&self) -> bool {
        matches!(self.condition, Condition::Failed | Condition::Broken)
    }
    /// Whether the resource must stop before it starts anywhere.
    pub fn must_stop(&self) -> bool {
        matches!(self.condition, Condition::Doomed | Condition::Broken)
    }
    pub fn is_active(&self) -> bool {
        self.role >= Role::Started
    }
}
