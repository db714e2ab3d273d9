//! The scheduler's tables and common queries on them.

use rota_cib::constraint::Role;
use rota_cib::{Cib, Text, options};
use rustc_hash::FxHashMap;

use super::{
    Condition, Constraints, Kind, Nid, NoQuorum, Node, NodeSort, Presence, PrimConf, Properties,
    Rid, Rsc, Scores, Table,
};
use crate::values::Values;

/// The unpacked CIB. It is read-only once the history has been processed.
pub(crate) struct World<'a> {
    /// The source CIB.
    pub cib: &'a Cib,
    /// The current Unix time, which is the scheduler's only clock.
    pub now: i64,
    /// Resolves sets, rules and references.
    pub values: Values<'a>,
    /// Properties of the cluster.
    pub opts: Properties,
    /// Whether this partition has quorum.
    pub quorum: bool,
    /// The caller's options.
    pub asked: crate::asked::Options,
    /// Whether there is a fence device or a watchdog.
    pub has_fencer: bool,
    /// Every node, remote and guest nodes among them.
    pub nodes: Table<Nid, Node>,
    /// Node indices by name.
    pub node_by_name: FxHashMap<Text, Nid>,
    /// Node indices by id.
    pub node_by_id: FxHashMap<Text, Nid>,
    /// The scores that every resource begins with.
    pub initial_scores: Scores,
    /// The DC.
    pub dc: Option<Nid>,
    /// Definitions of primitives; instances share theirs.
    pub prims: Vec<PrimConf<'a>>,
    /// Every resource, group, clone and instance.
    pub rscs: Table<Rid, Rsc>,
    /// Resources without parent, in configured order, orphans last.
    pub top: Vec<Rid>,
    /// Resource indices by id.
    pub by_id: FxHashMap<Text, Rid>,
    /// For names of cloned primitives without instance number: the clone.
    pub clone_of: FxHashMap<Text, Rid>,
    /// Template id to the resources made from it; tags likewise.
    pub templates: FxHashMap<Text, Vec<Text>>,
    /// The resource ids in each tag.
    pub tags: FxHashMap<Text, Vec<Text>>,
    /// Tickets by name, including those that appear only in constraints.
    pub tickets: FxHashMap<Text, TicketInfo>,
    /// All constraints, in terms of `rscs` and `nodes`.
    pub constraints: Constraints,
    /// Configuration warnings found while unpacking.
    pub warnings: Vec<String>,
    /// Housekeeping that the status requires, such as clearing fail counts.
    pub chores: Vec<Chore>,
    /// By resource: names of parameters recorded as needing a restart, and as secret.
    pub recorded_names: FxHashMap<Rid, (Option<Text>, Option<Text>)>,
    /// Records of expired monitor failures. These monitors are rescheduled.
    pub lapsed: rustc_hash::FxHashSet<(Rid, Nid, Text)>,
    /// Unexpired promotion failures by primitive id and node, since instance numbers can change.
    pub failed_promotions: rustc_hash::FxHashSet<(Text, Nid)>,
    /// Histories as found, with the instance that each was given to.
    pub records: Vec<(Rid, Nid, &'a rota_cib::status::ResourceHistory)>,
    /// For members of anonymous clones: nodes whose state is known.
    pub known_by_name: FxHashMap<(Rid, Text), rustc_hash::FxHashSet<Nid>>,
    /// Implicit colocations, such as a replica's IP address with its container.
    pub implied: Vec<(Rid, Rid)>,
    /// The connections of the remote nodes that connect themselves.
    pub connections: Vec<EnrolledConnection>,
}

/// An `ocf:pacemaker:remote` resource of a Rota cluster. It is only displayed.
#[derive(Clone, Debug)]
pub(crate) struct EnrolledConnection {
    /// Its node, whose name is its id.
    pub node: Nid,
    /// The member that the node is connected to.
    pub gateway: Option<Text>,
    /// Whether it has `target-role=Stopped`.
    pub is_disabled: bool,
    /// Whether the cluster manages it.
    pub is_managed: bool,
}

impl EnrolledConnection {
    /// The agent that it is configured with.
    pub const AGENT: &'static str = "ocf:pacemaker:remote";

    /// Started while its node is connected.
    pub const fn role(&self) -> Role {
        if self.gateway.is_some() { Role::Started } else { Role::Stopped }
    }
}

/// A ticket and its state.
#[derive(Clone, Debug, Default)]
pub(crate) struct TicketInfo {
    /// Whether this site has it.
    pub granted: bool,
    /// Whether the ticket is in standby: its resources may not run, but no node is fenced.
    pub standby: bool,
}

/// A housekeeping action that the history requires.
#[derive(Clone, Debug)]
pub(crate) enum Chore {
    /// The fail count has expired or its cause has changed.
    ClearFailures { rid: Rid, nid: Nid, why: &'static str },
    /// The history is obsolete.
    DeleteHistory { rid: Rid, nid: Nid },
    /// A shutdown lock has expired or is obsolete.
    LiftLock { rid: Rid, nid: Nid },
}

impl Chore {
    /// Whether it clears the failures of this resource on this node.
    pub fn clears(&self, resource: Rid, node: Nid) -> bool {
        matches!(*self, Self::ClearFailures { rid, nid, .. } if rid == resource && nid == node)
    }
}

impl<'a> World<'a> {
    /// The clone or bundle that a resource is an instance of (or within), if any.
    pub fn instance_owner(&self, mut rid: Rid) -> Option<Rid> {
        while let Some(parent) = self.rscs[rid].parent {
            if self.rscs[parent].is_clone() || self.rscs[parent].is_bundle() {
                return Some(parent);
            }
            rid = parent;
        }
        None
    }

    /// How many instances of a clone, or replicas of a bundle, may be on one node.
    pub fn per_node(&self, rid: Rid) -> Option<usize> {
        match &self.rscs[rid].kind {
            Kind::Clone(c) => Some(c.node_max),
            Kind::Bundle(b) => Some(b.per_host),
            Kind::Primitive | Kind::Group { .. } => None,
        }
    }

    /// Whether a clone or bundle has `interleave=true`.
    pub fn interleaves(&self, rid: Rid) -> bool {
        let meta = || options::INTERLEAVE.of(&self.rscs[rid].meta.pairs);
        self.rscs[rid].clone_conf().map_or_else(meta, |c| c.interleave)
    }

    /// The configuration of a primitive.
    pub fn conf(&self, rid: Rid) -> Option<&PrimConf<'a>> {
        self.rscs[rid].prim.map(|p| &self.prims[p])
    }

    /// Whether it is a fence device.
    pub fn is_fencing(&self, rid: Rid) -> bool {
        self.conf(rid).is_some_and(PrimConf::is_fencing)
    }

    /// Whether `shutdown-lock` applies to a resource.
    pub fn is_lockable(&self, rid: Rid) -> bool {
        let rsc = &self.rscs[rid];
        self.opts.shutdown_lock
            && rsc.is_primitive()
            && self.instance_owner(rid).is_none()
            && !self.is_fencing(rid)
            && rsc.serves.is_none()
    }

    /// Whether a node is offline and, with fencing disabled, assumed to run nothing.
    pub fn has_left(&self, nid: Nid) -> bool {
        let node = &self.nodes[nid];
        !node.found.online
            && !node.found.unclean
            && !self.opts.fencing
            && (!node.is_remote() || node.connects_itself())
    }

    /// The state of a ticket. An unknown ticket is not granted.
    pub fn ticket(&self, name: &str) -> TicketInfo {
        self.tickets.get(name).cloned().unwrap_or_default()
    }

    /// All primitives at or below a resource, in order.
    pub fn leaves(&self, rid: Rid) -> Vec<Rid> {
        let mut out = Vec::new();
        self.leaves_into(rid, &mut out);
        out
    }

    /// A resource and its descendants, breadth first.
    pub fn tree(&self, rid: Rid) -> Vec<Rid> {
        let mut all = vec![rid];
        let mut at = 0;
        while let Some(&next) = all.get(at) {
            all.extend(&self.rscs[next].children);
            at += 1;
        }
        all
    }

    fn leaves_into(&self, rid: Rid, out: &mut Vec<Rid>) {
        if self.rscs[rid].is_primitive() {
            out.push(rid);
        }
        for &child in &self.rscs[rid].children {
            self.leaves_into(child, out);
        }
    }

    /// Cancels the fencing of online members; see [`crate::Options::alone`].
    pub fn leave_alone(&mut self) {
        for node in self.nodes.iter_mut().filter(|node| node.found.online && !node.is_remote()) {
            node.found.unclean = false;
            node.found.fence_reason = None;
        }
    }

    /// Asks for a node to be fenced; the first reason is kept.
    pub fn fence(&mut self, nid: Nid, reason: &str) {
        if self.asked.alone && self.nodes[nid].sort != NodeSort::Guest {
            return;
        }
        let node = &mut self.nodes[nid];
        if let (NodeSort::Guest, Some(container)) = (node.sort, node.container) {
            // A guest is fenced by recovering its container.
            if !self.rscs[container].has_failed() && self.rscs[container].is_managed() {
                node.found.remote_reset = true;
                self.rscs[container].condition.add(Condition::Broken);
            }
            return;
        }
        node.found.remote_reset |= node.sort == NodeSort::Remote;
        node.found.condemn(reason);
    }

    /// Whether fencing is enabled but possible only by manual confirmation.
    pub fn lacks_fencer(&self) -> bool {
        self.opts.fencing && !self.has_fencer && !self.opts.waits_for_watchdogs
    }

    /// Whether the configuration and quorum allow fencing a node.
    pub fn can_fence(&self, nid: Nid, presence: &Presence) -> bool {
        let sort = self.nodes[nid].sort;
        let may = self.quorum
            || self.opts.no_quorum == NoQuorum::Ignore
            || presence.online
            || (sort == NodeSort::Remote && self.opts.fence_remote_without_quorum);
        sort == NodeSort::Guest || (self.opts.fencing && may)
    }
}
