//! The scheduler's tables and common queries on them.

use rota_cib::constraint::Role;
use rota_cib::{Cib, Text, options};
use rota_instance::identity::DefinitionStatus;
use rustc_hash::FxHashMap;

use super::retained::{ActiveDefinition, RetainedOrdering};
use super::{
    Constraints, GuestSession, NoQuorumPolicy, Node, NodeAvailability, NodeIdx, NodeType,
    PrimitiveConf, Properties, Requires, ResourceHealth, ResourceIdx, ResourceKind, Rsc, Scores,
    Table,
};
use crate::nvset_resolver::{NvPairs, NvSetResolver};
use crate::options::Semantics;

/// The unpacked CIB. It is read-only once the history has been processed.
pub(crate) struct WorkingSet<'a> {
    /// The source CIB.
    pub cib: &'a Cib,
    /// The current Unix time, which is the scheduler's only clock.
    pub now: i64,
    /// Resolves sets, rules and references.
    pub resolver: NvSetResolver<'a>,
    /// Properties of the cluster.
    pub props: Properties,
    /// Whether this partition has quorum.
    pub quorum: bool,
    /// The caller's options.
    pub options: crate::options::Options,
    /// The definitions that may be in use although the configuration no longer has them.
    pub retired_definitions: Vec<(ActiveDefinition, DefinitionStatus)>,
    /// The orderings of the deleted resources that have not stopped yet.
    pub retained_orderings: Vec<RetainedOrdering>,
    /// Whether there is a fence device or a watchdog.
    pub has_fencer: bool,
    /// Every node, remote and guest nodes among them.
    pub nodes: Table<NodeIdx, Node>,
    /// Node indices by name.
    pub node_by_name: FxHashMap<Text, NodeIdx>,
    /// Node indices by id.
    pub node_by_id: FxHashMap<Text, NodeIdx>,
    /// The scores that every resource begins with.
    pub initial_scores: Scores,
    /// The DC.
    pub dc: Option<NodeIdx>,
    /// Definitions of primitives; instances share theirs.
    pub primitives: Vec<PrimitiveConf<'a>>,
    /// Every resource, group, clone and instance.
    pub rscs: Table<ResourceIdx, Rsc>,
    /// Resources without parent, in configured order, orphans last.
    pub top_level: Vec<ResourceIdx>,
    /// Resource indices by id.
    pub rsc_by_id: FxHashMap<Text, ResourceIdx>,
    /// Maps the configured ID of a cloned primitive, without an instance number, to its clone.
    pub clone_by_child_id: FxHashMap<Text, ResourceIdx>,
    /// Maps a template's ID to the IDs of the resources that use it.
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
    pub cleanups: Vec<HistoryCleanup>,
    /// For each resource, the recorded lists of the parameters that force a restart and of the secret parameters.
    pub digest_param_names: FxHashMap<ResourceIdx, (Option<Text>, Option<Text>)>,
    /// Cached digests by parameters. Clone instances, and resources without parameters, share them.
    pub digest_cache: std::cell::RefCell<FxHashMap<NvPairs, Text>>,
    /// Records of expired monitor failures. These monitors are rescheduled.
    pub expired_monitors: rustc_hash::FxHashSet<(ResourceIdx, NodeIdx, Text)>,
    /// Unexpired promotion failures by primitive id and node, since instance numbers can change.
    pub failed_promotions: rustc_hash::FxHashSet<(Text, NodeIdx)>,
    /// Each operation history in the CIB, with its node and the resource instance that it was matched to.
    pub histories: Vec<(ResourceIdx, NodeIdx, &'a rota_cib::status::ResourceHistory)>,
    /// For each anonymous clone and configured primitive ID, the nodes on which the primitive's state is known.
    pub clone_probed_nodes: FxHashMap<(ResourceIdx, Text), rustc_hash::FxHashSet<NodeIdx>>,
    /// Implicit colocations, such as a replica's IP address with its container.
    pub implicit_colocations: Vec<(ResourceIdx, ResourceIdx)>,
    /// The connection resources of Rota's remote nodes, which connect to the cluster on their own.
    pub connections: Vec<NativeRemoteConnection>,
    /// Whether remote hosts shut down because the members do.
    pub is_cluster_stopping: bool,
}

/// An `ocf:pacemaker:remote` resource of a Rota cluster. It is only displayed.
#[derive(Clone, Debug)]
pub(crate) struct NativeRemoteConnection {
    /// The remote node, whose name is also the connection resource's ID.
    pub node: NodeIdx,
    /// The member that the node is connected to.
    pub gateway: Option<Text>,
    /// Whether the connection resource has `target-role=Stopped`.
    pub is_disabled: bool,
    /// Whether the cluster manages the connection resource.
    pub is_managed: bool,
    /// The connection resource's `remote-trusted`.
    pub is_trusted: bool,
}

impl NativeRemoteConnection {
    /// The agent that a connection resource is configured with.
    pub const AGENT: &'static str = "ocf:pacemaker:remote";

    /// The connection's displayed role: Started while the remote node is connected, else Stopped.
    pub const fn role(&self) -> Role {
        if self.gateway.is_some() { Role::Started } else { Role::Stopped }
    }
}

/// A ticket and its state.
#[derive(Clone, Debug, Default)]
pub(crate) struct TicketInfo {
    /// Whether the ticket is granted to this site.
    pub granted: bool,
    /// Whether the ticket is in standby: its resources may not run, but no node is fenced.
    pub standby: bool,
}

/// A housekeeping action that the history requires.
#[derive(Clone, Debug)]
pub(crate) enum HistoryCleanup {
    /// The fail count has expired or its cause has changed.
    ClearFailures { rid: ResourceIdx, nid: NodeIdx, reason: &'static str },
    /// The history is obsolete.
    DeleteHistory { rid: ResourceIdx, nid: NodeIdx },
    /// A shutdown lock has expired or is obsolete.
    ClearShutdownLock { rid: ResourceIdx, nid: NodeIdx },
}

impl HistoryCleanup {
    /// Whether this cleanup clears the failures of `resource` on `node`.
    pub fn clears_failures_of(&self, resource: ResourceIdx, node: NodeIdx) -> bool {
        matches!(*self, Self::ClearFailures { rid, nid, .. } if rid == resource && nid == node)
    }
}

impl<'a> WorkingSet<'a> {
    /// The top-level resource that is or contains a resource.
    pub(crate) fn top_level_of(&self, rid: ResourceIdx) -> ResourceIdx {
        self.rscs[rid].parent.map_or(rid, |parent| self.top_level_of(parent))
    }

    /// The clone or bundle that a resource is an instance of (or within), if any.
    pub fn instance_owner(&self, mut rid: ResourceIdx) -> Option<ResourceIdx> {
        while let Some(parent) = self.rscs[rid].parent {
            if self.rscs[parent].is_clone() || self.rscs[parent].is_bundle() {
                return Some(parent);
            }
            rid = parent;
        }
        None
    }

    /// How many instances of a clone, or replicas of a bundle, may be on one node.
    pub fn max_per_node(&self, rid: ResourceIdx) -> Option<usize> {
        match &self.rscs[rid].kind {
            ResourceKind::Clone(c) => Some(c.node_max),
            ResourceKind::Bundle(b) => Some(b.per_host),
            ResourceKind::Primitive | ResourceKind::Group { .. } => None,
        }
    }

    /// Whether a clone or bundle has `interleave=true`.
    pub fn is_interleaved(&self, rid: ResourceIdx) -> bool {
        let meta = || options::INTERLEAVE.get_or_default(&self.rscs[rid].meta.pairs);
        self.rscs[rid].clone_conf().map_or_else(meta, |c| c.interleave)
    }

    /// The configuration of a primitive.
    pub fn conf(&self, rid: ResourceIdx) -> Option<&PrimitiveConf<'a>> {
        self.rscs[rid].primitive_index.map(|p| &self.primitives[p])
    }

    /// Whether the resource is a fence device.
    pub fn is_fence_device(&self, rid: ResourceIdx) -> bool {
        self.conf(rid).is_some_and(PrimitiveConf::is_fence_device)
    }

    /// Whether the node is lost, and the service may run elsewhere before that node is fenced.
    pub fn may_overlap_with(&self, rid: ResourceIdx, nid: NodeIdx) -> bool {
        let status = &self.nodes[nid].status;
        status.unclean
            && !status.online
            && self.options.semantics == Semantics::Live
            && self.props.fencing_enabled
            && matches!(self.rscs[rid].meta.requires, Requires::Nothing | Requires::Quorum)
            && !self.is_fence_device(rid)
    }

    /// The node of a resource's only instance, not counting those on lost nodes that it has replaced.
    pub fn sole_active_node(&self, rid: ResourceIdx) -> Option<NodeIdx> {
        let all = &self.rscs[rid].running_on;
        let mut counted =
            all.iter().filter(|&&nid| all.len() == 1 || !self.may_overlap_with(rid, nid));
        counted.next().copied().filter(|_| counted.next().is_none())
    }

    /// Whether `shutdown-lock` applies to a resource.
    pub fn uses_shutdown_lock(&self, rid: ResourceIdx) -> bool {
        let rsc = &self.rscs[rid];
        self.props.shutdown_lock
            && rsc.is_primitive()
            && self.instance_owner(rid).is_none()
            && !self.is_fence_device(rid)
            && rsc.remote_node.is_none()
    }

    /// Whether a node is offline and, with fencing disabled, assumed to run nothing.
    pub fn is_assumed_down(&self, nid: NodeIdx) -> bool {
        let node = &self.nodes[nid];
        !node.status.online
            && !node.status.unclean
            && !self.props.fencing_enabled
            && (!node.is_remote() || node.is_native_remote_host())
    }

    /// Whether a resource is the container or the connection of a guest that has a session.
    pub fn serves_connected_guest(&self, rid: ResourceIdx) -> bool {
        let connections = self.rscs[rid].contained.iter().chain([&rid]);
        connections
            .filter_map(|&it| self.rscs[it].remote_node)
            .any(|nid| self.nodes[nid].session == GuestSession::Open)
    }

    /// The state of a ticket. An unknown ticket is not granted.
    pub fn ticket(&self, name: &str) -> TicketInfo {
        self.tickets.get(name).cloned().unwrap_or_default()
    }

    /// All primitives at or below a resource, in order.
    pub fn leaves(&self, rid: ResourceIdx) -> Vec<ResourceIdx> {
        let mut out = Vec::new();
        self.collect_leaves(rid, &mut out);
        out
    }

    /// A resource and its descendants, breadth first.
    pub fn subtree(&self, rid: ResourceIdx) -> Vec<ResourceIdx> {
        let mut all = vec![rid];
        let mut at = 0;
        while let Some(&next) = all.get(at) {
            all.extend(&self.rscs[next].children);
            at += 1;
        }
        all
    }

    fn collect_leaves(&self, rid: ResourceIdx, out: &mut Vec<ResourceIdx>) {
        if self.rscs[rid].is_primitive() {
            out.push(rid);
        }
        for &child in &self.rscs[rid].children {
            self.collect_leaves(child, out);
        }
    }

    /// Cancels the fencing of online members; see [`crate::Options::alone`].
    pub fn cancel_member_fencing(&mut self) {
        for node in self.nodes.iter_mut().filter(|node| node.status.online && !node.is_remote()) {
            node.status.unclean = false;
            node.status.fence_reason = None;
        }
    }

    /// Asks for a node to be fenced; the first reason is kept.
    pub fn mark_for_fencing(&mut self, nid: NodeIdx, reason: &str) {
        if self.options.alone && self.nodes[nid].kind != NodeType::Guest {
            return;
        }
        let node = &mut self.nodes[nid];
        if let (NodeType::Guest, Some(container)) = (node.kind, node.container) {
            // A guest is fenced by recovering its container.
            if !self.rscs[container].has_failed() && self.rscs[container].is_managed() {
                node.status.remote_reset = true;
                self.rscs[container].condition.escalate(ResourceHealth::FailedMustStop);
            }
            return;
        }
        node.status.remote_reset |= node.kind == NodeType::Remote;
        node.status.mark_unclean(reason);
    }

    /// Whether fencing is enabled but possible only by manual confirmation.
    pub fn lacks_fencer(&self) -> bool {
        self.props.fencing_enabled && !self.has_fencer && !self.props.has_watchdog_timeout
    }

    /// Whether the configuration and quorum allow fencing a node.
    pub fn can_fence(&self, nid: NodeIdx, presence: &NodeAvailability) -> bool {
        let kind = self.nodes[nid].kind;
        let is_allowed = self.quorum
            || self.props.no_quorum == NoQuorumPolicy::Ignore
            || presence.online
            || (kind == NodeType::Remote && self.props.fence_remote_without_quorum);
        kind == NodeType::Guest || (self.props.fencing_enabled && is_allowed)
    }
}
