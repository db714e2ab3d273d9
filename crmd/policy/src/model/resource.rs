//! Resources and instances, as they are.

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
    /// Whether they were to differ, also where their agents cannot do that.
    pub wants_unique: bool,
    /// Whether instances start one after the other.
    pub ordered: bool,
    /// Whether an instance waits only for its neighbour on the same node.
    pub interleave: bool,
    /// How many instances are enough for what is ordered after the clone; 0: all that can start.
    pub min: usize,
}

/// A replica of a bundle.
#[derive(Clone, Debug)]
pub(crate) struct Replica {
    /// What everything else of it is inside of.
    pub container: Rid,
    /// Its address.
    pub ip: Option<Rid>,
    /// The connection into the container.
    pub remote: Option<Rid>,
    /// The instance of the bundle's resource inside.
    pub child: Option<Rid>,
    /// The guest node that the container is.
    pub node: Option<Nid>,
    /// The address, in figures.
    pub ipaddr: Option<Text>,
}

/// Options of a bundle.
#[derive(Clone, Debug)]
pub(crate) struct BundleConf {
    /// Each container with what belongs to it.
    pub replicas: Vec<Replica>,
    /// How many replicas one node may have.
    pub per_host: usize,
    /// How many replicas there are.
    pub max: usize,
    /// How many of them may have a promoted instance inside; 0: there are no roles.
    pub promoted_max: usize,
    /// The clone of the resource inside.
    pub clone: Option<Rid>,
    /// The image that containers are made of.
    pub image: Text,
}

/// What a resource is made of.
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
    /// What it is made of.
    pub kind: Kind,
    /// The group, clone or bundle that it is part of.
    pub parent: Option<Rid>,
    /// What it is made of: members or instances.
    pub children: Vec<Rid>,
    /// Its definition in `World::prims`, if it is a primitive.
    pub prim: Option<usize>,
    /// Its meta attributes.
    pub meta: Arc<Meta>,
    /// Whether anything may be done to it, as things stand; `meta.managed` is only what was configured.
    pub control: Control,
    /// Whether people are at work on it.
    pub maintenance: bool,
    /// Instance of an anonymous clone (or within one).
    pub anonymous: bool,
    /// Instance of a clone with `globally-unique` (or within one).
    pub unique: bool,
    /// Whether its instances are told of what happens to each other.
    pub notify: bool,
    /// Whether it can be promoted.
    pub promotable: bool,
    /// Whether it is configured no more, or is an instance too many.
    pub orphan: bool,
    /// What its history says of its health.
    pub condition: Condition,
    /// Whether a failure of it was ignored because `on-fail` says so.
    pub failure_ignored: bool,
    /// Why a probe could not tell anything.
    pub probe_error: Option<&'static str>,
    /// Whether a start is under way: it is not asked for a second time.
    pub start_pending: bool,
    /// Where its failures call for a stop.
    pub stops_for_failure: Vec<Nid>,
    /// Its last promotion failed: it is not promoted again before it was well in the other role.
    pub promotion_failed: bool,
    /// It is active, and nobody knows in which role: its probe failed, or its record says so.
    pub role_is_open: bool,
    /// Its role is known from the record of a start only (promotable).
    pub just_started: bool,
    /// Its highest role anywhere.
    pub role: Role,
    /// The highest role that its history leaves it, and why; none: any.
    pub limit: Option<(Role, Limit)>,
    /// Where it is active.
    pub running_on: Vec<Nid>,
    /// Nodes where it was found while it was not managed: there it stays, whatever else is said.
    pub held_on: Vec<Nid>,
    /// Nodes whose state of it is known.
    pub known_on: Vec<Nid>,
    /// Where its histories stand in `World::records`, so that nobody goes through all of those.
    pub records: Vec<usize>,
    /// Nodes that it has migrated away from, and on which it has yet to be stopped.
    pub dangling: Vec<Nid>,
    /// Where a migration that is half done came from.
    pub migration_source: Option<Nid>,
    /// Where it is going.
    pub migration_target: Option<Nid>,
    /// What is under way, and where.
    pub pending_task: Option<(Text, Nid)>,
    /// The node that it waits for (`shutdown-lock`).
    pub lock_node: Option<Nid>,
    /// The nodes that are in question before any constraint has spoken.
    pub candidates: Scores,
    /// Of a connection to a remote node: seconds after which it is tried again.
    pub reconnect_s: i64,
    /// A failure that blocks stands until people have looked: none of them expires.
    pub failures_stay: bool,
    /// Fail counts: node, count, last failure.
    pub fail_counts: Vec<(Nid, FailCount)>,
    /// The container this resource is inside of (bundles, guest connections).
    pub container: Option<Rid>,
    /// Resources that live inside this one.
    pub fillers: Vec<Rid>,
    /// Node name of the guest or remote node that this connection serves.
    pub serves: Option<Nid>,
}

/// How often a resource failed on a node.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct FailCount {
    /// How many failures there were.
    pub count: i32,
    /// When the last of them was, in seconds since 1970; 0: nobody knows.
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
    /// After how many seconds failures count no more; 0 is never.
    pub fn failure_timeout_s(&self) -> i64 {
        match (self.failures_stay, self.meta.failure_timeout_s) {
            (true, _) => 0,
            (false, 0) => self.reconnect_s,
            (false, timeout) => timeout,
        }
    }
    /// The highest role that its history leaves it; none: any.
    pub fn role_at_most(&self) -> Option<Role> {
        self.limit.map(|(role, _)| role)
    }
    /// Whether anything may be done to it.
    pub fn is_managed(&self) -> bool {
        self.control == Control::Managed
    }
    /// Whether nothing is done about it until somebody has cleaned up.
    pub fn is_blocked(&self) -> bool {
        matches!(self.control, Control::Blocked(_))
    }
    /// Whether a failure of it counts.
    pub fn has_failed(&self) -> bool {
        matches!(self.condition, Condition::Failed | Condition::Broken)
    }
    /// Whether it must be down before it is anywhere.
    pub fn must_stop(&self) -> bool {
        matches!(self.condition, Condition::Doomed | Condition::Broken)
    }
    pub fn is_active(&self) -> bool {
        self.role >= Role::Started
    }
}
