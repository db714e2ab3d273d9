//! All tables together, and what is asked of them.

use rota_cib::{Cib, Text};
use rustc_hash::FxHashMap;

use super::{Constraints, Kind, Nid, Node, NodeSort, PrimConf, Properties, Rid, Rsc, Table};
use crate::values::{Values, boolean, get};

/// Everything that the stages after unpacking work on.
pub(crate) struct World<'a> {
    /// What it was all read from.
    pub cib: &'a Cib,
    /// Seconds since 1970. There is no other clock.
    pub now: i64,
    /// Resolves sets, rules and references.
    pub values: Values<'a>,
    /// Properties of the cluster.
    pub opts: Properties,
    /// Whether this partition may begin anything.
    pub quorum: bool,
    /// Whether nobody can be fenced: see [`crate::Options::alone`].
    pub alone: bool,
    /// What the caller wants and knows.
    pub asked: crate::asked::Options,
    /// Whether there is a fence device or a watchdog.
    pub has_fencer: bool,
    /// Whether some resource needs unfencing.
    pub have_unfencing: bool,
    /// Every node, remote and guest nodes among them.
    pub nodes: Table<Nid, Node>,
    /// Where a node stands in `nodes`.
    pub node_by_name: FxHashMap<Text, Nid>,
    /// The same, by its id.
    pub node_by_id: FxHashMap<Text, Nid>,
    /// The node that leads.
    pub dc: Option<Nid>,
    /// Definitions of primitives; instances share theirs.
    pub prims: Vec<PrimConf<'a>>,
    /// Every resource, group, clone and instance.
    pub rscs: Table<Rid, Rsc>,
    /// Resources without parent, in configured order, orphans last.
    pub top: Vec<Rid>,
    /// Where a resource stands in `rscs`.
    pub by_id: FxHashMap<Text, Rid>,
    /// For names of cloned primitives without instance number: the clone.
    pub clone_of: FxHashMap<Text, Rid>,
    /// Template id to the resources made from it; tags likewise.
    pub templates: FxHashMap<Text, Vec<Text>>,
    /// Names for several resources.
    pub tags: FxHashMap<Text, Vec<Text>>,
    /// Tickets by name, also those that only constraints speak of.
    pub tickets: FxHashMap<Text, TicketInfo>,
    /// All constraints, in terms of `rscs` and `nodes`.
    pub constraints: Constraints,
    /// Lines for people that came up on the way (warnings of the configuration).
    pub warnings: Vec<String>,
    /// Pieces of status that ask for an action: cleared fail counts, deletions.
    pub chores: Vec<Chore>,
    /// By resource: names of parameters recorded as needing a restart, and as secret.
    pub recorded_names: FxHashMap<Rid, (Option<Text>, Option<Text>)>,
    /// Nodes to be let in again, because the device that did so has changed since.
    pub unfence: Vec<(Nid, &'static str)>,
    /// Records of failures that count no more: what they watch for is begun anew.
    pub lapsed: rustc_hash::FxHashSet<(Rid, Nid, Text)>,
    /// Histories as found, with the instance that each was given to.
    pub records: Vec<(Rid, Nid, &'a rota_cib::status::ResourceHistory)>,
    /// Recurring operations that run and are as configured.
    pub active_ops: FxHashMap<(Rid, Nid), Vec<(Text, u32)>>,
    /// Those whose last result counts no more.
    pub lapsed_ops: FxHashMap<(Rid, Nid), Vec<(Text, u32)>>,
    /// Recurring operations that are in the history, as configured or not.
    pub watched_ops: FxHashMap<(Rid, Nid), Vec<(Text, u32)>>,
    /// The instances of each clone as they chose: those to be promoted, then the others.
    pub ranked: FxHashMap<Rid, Vec<Rid>>,
    /// For members of anonymous clones: nodes whose state is known.
    pub known_by_name: FxHashMap<(Rid, Text), Vec<Nid>>,
    /// Instances that must not be promoted (tickets).
    pub no_promotion: rustc_hash::FxHashSet<Rid>,
    /// Pairs that are together by nature: address and container.
    pub implied: Vec<(Rid, Rid)>,
    /// What made each score, if anybody wants to know.
    pub ledger: Option<crate::assign::Ledger>,
}

/// A ticket and its state.
#[derive(Clone, Debug, Default)]
pub(crate) struct TicketInfo {
    /// Whether this site has it.
    pub granted: bool,
    /// Whether it is about to be given up: nothing new begins, and nothing is fenced for it.
    pub standby: bool,
}

/// Something the history asks for beside starting and stopping.
#[derive(Clone, Debug)]
pub(crate) enum Chore {
    /// The fail count has expired or its cause has changed.
    ClearFailures { rid: Rid, nid: Nid, why: &'static str },
    /// A history that nobody needs.
    DeleteHistory { rid: Rid, nid: Nid },
    /// A lock on a node whose time is over.
    LiftLock { rid: Rid, nid: Nid },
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

    /// Whether the instances of a clone or bundle each go with one of another.
    pub fn interleaves(&self, rid: Rid) -> bool {
        let meta = || get(&self.rscs[rid].meta.pairs, "interleave").and_then(|v| boolean(v));
        self.rscs[rid].clone_conf().map_or_else(|| meta() == Some(true), |c| c.interleave)
    }

    /// The configuration of a primitive.
    pub fn conf(&self, rid: Rid) -> Option<&PrimConf<'a>> {
        self.rscs[rid].prim.map(|p| &self.prims[p])
    }

    /// Whether it is a fence device.
    pub fn is_fencing(&self, rid: Rid) -> bool {
        self.conf(rid).is_some_and(PrimConf::is_fencing)
    }

    /// All primitives at or below a resource, in order.
    pub fn leaves(&self, rid: Rid) -> Vec<Rid> {
        let mut out = Vec::new();
        self.leaves_into(rid, &mut out);
        out
    }

    fn leaves_into(&self, rid: Rid, out: &mut Vec<Rid>) {
        if self.rscs[rid].is_primitive() {
            out.push(rid);
        }
        for &child in &self.rscs[rid].children {
            self.leaves_into(child, out);
        }
    }

    /// Nobody can be fenced: see [`crate::Options::alone`].
    pub fn leave_alone(&mut self) {
        self.alone = true;
        for node in self.nodes.iter_mut().filter(|node| node.online && !node.is_remote()) {
            node.unclean = false;
            node.fence_reason = None;
        }
    }

    /// Asks for a node to be fenced; the first reason is kept.
    pub fn fence(&mut self, nid: Nid, reason: &str) {
        if self.alone && self.nodes[nid].sort != NodeSort::Guest {
            return;
        }
        let guest_container = self.nodes[nid].container;
        match (self.nodes[nid].sort, guest_container) {
            (NodeSort::Guest, Some(container)) => {
                // A guest dies with what it lives in: that is recovered instead.
                if !self.rscs[container].failed && self.rscs[container].managed {
                    self.nodes[nid].remote_reset = true;
                    self.rscs[container].failed = true;
                    self.rscs[container].stop_required = true;
                }
            }
            (NodeSort::Remote, _) => {
                self.nodes[nid].remote_reset = true;
                if self.nodes[nid].fence_reason.is_none() {
                    self.nodes[nid].fence_reason = Some(reason.into());
                }
                self.nodes[nid].unclean = true;
            }
            _ => {
                if self.nodes[nid].fence_reason.is_none() {
                    self.nodes[nid].fence_reason = Some(reason.into());
                }
                self.nodes[nid].unclean = true;
            }
        }
    }
}
