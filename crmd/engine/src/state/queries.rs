//! Queries on the cluster state.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::remote::Kind;
use rota_cib::status::ResourceHistory;
use rota_execution::transition::AbortReason;
use rota_fencing::HistoryEntry;
use rota_fencing::lifecycle::{ManualFenceRequest, NodeState, PowerState};
use rota_membership::LossCosts;
use rota_types::{BootId, Incarnation, NodeId, NodeName, Text};

use super::fencing_cost::failed_to_stop;
use super::instances::InstanceReader;
use super::lifecycle::LifecycleReader;
use super::roster::Directory;
use super::{
    ApplyError, ClusterState, FIRST_REMOTE_ID, RemoteNode, UNSEEN_START, credentials,
    fencing_history, links,
};
use crate::protocol::entry::Member;
use crate::protocol::quorum_device::QuorumDevice;
use crate::protocol::watchdog::{ArmedWatchdogRecord, VOTERS_MIN};
use crate::table::InstanceTable;

/// Queries on nodes.
impl ClusterState {
    pub(super) fn directory(&self) -> Directory<'_> {
        Directory::new(&self.roster, &self.remotes)
    }

    /// The member, remote node or guest of this name.
    pub fn node_named(&self, name: &NodeName) -> Option<&Member> {
        self.directory().node_named(name)
    }

    /// The name of the member, remote node or guest with this id.
    pub fn name_of(&self, node: NodeId) -> Option<&NodeName> {
        self.directory().name_of(node)
    }

    /// The cause of a transition, with a node's name in place of its ID.
    pub fn describe_cause(&self, cause: &AbortReason) -> String {
        let AbortReason::Fenced(node) = cause else { return cause.to_string() };
        self.name_of(*node).map_or_else(|| cause.to_string(), |name| format!("{name} was fenced"))
    }

    /// Whether this is the ID of a removed node. IDs are never reused.
    pub fn was_removed(&self, node: NodeId) -> bool {
        !self.roster.is_empty() && !self.roster.contains_key(&node) && node.0 <= self.highest_id
    }

    /// Fails if the node may run resources, which the cluster would forget and start a second time.
    pub(crate) fn check_removable(&self, node: NodeId) -> Result<(), ApplyError> {
        if self.view.members.contains_key(&node)
            || self.is_lost(node) && !self.is_idle_witness(node)
        {
            return Err(ApplyError::NodeNotDown);
        }
        match self.name_of(node).and_then(|name| self.resources_left_running().remove(name)) {
            Some(left) => Err(ApplyError::ResourcesLeftRunning {
                resources: left.into_iter().map(|it| it.id).collect(),
            }),
            None => Ok(()),
        }
    }

    /// Whether this join token exists and is unused. It may have expired.
    pub fn has_join_token(&self, digest: &[u8; 32]) -> bool {
        self.tokens.iter().any(|(known, _)| known == digest)
    }

    /// Whether the node has joined as a witness.
    pub fn is_witness(&self, node: NodeId) -> bool {
        self.witnesses.contains(&node)
    }

    /// Whether a node is a witness with no active resource. A resource that was started there outside the cluster
    /// counts as on any other node.
    pub fn is_idle_witness(&self, node: NodeId) -> bool {
        self.is_witness(node) && self.services_on(node).is_empty()
    }

    /// The remote and guest nodes, by id.
    pub fn remotes(&self) -> impl ExactSizeIterator<Item = &RemoteNode> {
        self.remotes.iter()
    }

    /// The remote or guest node with this id.
    pub fn remote(&self, node: NodeId) -> Option<&RemoteNode> {
        self.remotes.get(node)
    }

    /// The remote or guest node with this name.
    pub fn remote_named(&self, name: &NodeName) -> Option<&RemoteNode> {
        self.remotes.by_name(name)
    }

    /// The guest that runs in a resource.
    pub fn guest_of_resource(&self, resource: &str) -> Option<NodeId> {
        self.remotes.guest_of_resource(resource)
    }

    /// All nodes: full nodes first, then remote and guest nodes.
    pub fn all_nodes(&self) -> impl Iterator<Item = &Member> {
        self.roster.values().chain(self.remotes().map(|remote| &remote.node))
    }

    /// The nodes that a fence device can power off: members and remote hosts.
    pub fn fenceable_hosts(&self) -> impl Iterator<Item = &Member> {
        let remote_hosts = self.remotes().filter(|remote| remote.kind == Kind::Host);
        self.roster.values().chain(remote_hosts.map(|remote| &remote.node))
    }

    /// Whether the resource that a guest runs in may be active. True for a remote host.
    pub fn may_be_powered_on(&self, remote: &RemoteNode) -> bool {
        let Some(parent) = remote.kind.parent() else { return true };
        self.instances.rows_of(parent).any(|(_, row)| row.may_be_active())
    }
}

/// Queries on the membership.
impl ClusterState {
    /// The state of a node's latest incarnation.
    pub fn node_state(&self, node: NodeId) -> NodeState {
        LifecycleReader::new(self).node_state(node)
    }

    /// The last incarnation of a node that has left or was fenced.
    pub fn last_ended_incarnation(&self, node: NodeId) -> Option<Incarnation> {
        LifecycleReader::new(self).last_ended(node)
    }

    /// Whether this incarnation of the node is in the current membership.
    pub fn is_member(&self, node: NodeId, incarnation: Incarnation) -> bool {
        self.view.members.get(&node) == Some(&incarnation)
    }

    /// A member's incarnation in the current membership, or a remote node's incarnation in its current session.
    pub fn incarnation_of(&self, node: NodeId) -> Option<Incarnation> {
        match self.node_state(node) {
            _ if node < FIRST_REMOTE_ID => self.view.members.get(&node).copied(),
            NodeState::Member(incarnation) => Some(incarnation),
            _ => None,
        }
    }

    /// Whether a node can be given actions.
    pub fn is_online(&self, node: NodeId) -> bool {
        self.incarnation_of(node).is_some() && !self.is_lost(node)
    }

    /// The current incarnation of the online node `target`.
    pub(crate) fn member_incarnation(&self, target: &NodeName) -> Option<Incarnation> {
        let node = self.node_named(target)?.id;
        self.incarnation_of(node)
    }

    /// The unclean members.
    pub fn lost_nodes(&self) -> impl Iterator<Item = (NodeId, Incarnation)> {
        self.roster.keys().filter_map(|node| Some((*node, self.node_state(*node).lost()?)))
    }

    /// Whether a node is unclean.
    pub fn is_lost(&self, node: NodeId) -> bool {
        self.node_state(node).lost().is_some()
    }

    /// Whether a remote or guest node may be running resources of which the cluster has no record. That is so after an
    /// import or a recovery, until the node connects or is fenced.
    pub(crate) fn is_unknown(&self, node: NodeId) -> bool {
        node >= FIRST_REMOTE_ID
            && match self.node_state(node) {
                NodeState::Lost(incarnation) => incarnation.start == UNSEEN_START,
                NodeState::Unknown => self
                    .cib
                    .status
                    .node(&crate::cib::node_uuid(node))
                    .is_some_and(|it| it.is_expected_up()),
                NodeState::Member(_) | NodeState::Left(_) | NodeState::Fenced(_) => false,
            }
    }

    /// Whether a full node is unclean because it was absent after a cold start.
    pub(crate) fn is_absent(&self, node: NodeId) -> bool {
        node < FIRST_REMOTE_ID
            && self.node_state(node).lost().is_some_and(|it| it.start == UNSEEN_START)
    }

    /// Whether the node has left or was fenced in this boot.
    pub fn has_boot_ended(&self, node: NodeId, boot: BootId) -> bool {
        self.last_ended_incarnation(node).is_some_and(|ended| ended.boot == boot)
    }

    /// The remote and guest nodes that are unreachable and not fenced.
    pub fn lost_remotes(&self) -> impl Iterator<Item = (&RemoteNode, Incarnation)> {
        let lost = LifecycleReader::new(self).lost_remotes();
        lost.filter_map(|(id, incarnation)| Some((self.remote(id)?, incarnation)))
    }

    /// Whether `incarnation` runs on a different machine than the node's lost, unfenced incarnation. It is then a
    /// cloned host, and the original may resume with all its resources.
    pub(crate) fn is_on_other_hardware(&self, node: NodeId, incarnation: Incarnation) -> bool {
        let lost = self.node_state(node).lost().or_else(|| self.departed_with_resources(node));
        lost.is_some_and(|lost| incarnation.boot.is_other_machine(lost.boot))
    }

    /// The member incarnation that `incarnation`, running on another machine, would replace. The old incarnation may be
    /// frozen or partitioned; without quorum its loss is not recorded.
    pub(crate) fn displaced_incarnation(
        &self,
        node: NodeId,
        incarnation: Incarnation,
    ) -> Option<Incarnation> {
        let old = *self.view.members.get(&node)?;
        (incarnation.boot.is_other_machine(old.boot) && !self.has_boot_ended(node, old.boot))
            .then_some(old)
    }

    /// The incarnation with which a node left, if it left resources running.
    pub fn departed_with_resources(&self, node: NodeId) -> Option<Incarnation> {
        let incarnation = self.last_ended_incarnation(node)?;
        let has_resources =
            self.instances.has_departed(node) && self.instances.services_on(node).next().is_some();
        has_resources.then_some(incarnation)
    }

    /// Whether the cluster considers this boot of a node fenced.
    pub(crate) fn is_fenced(&self, node: NodeId, boot: rota_types::BootId) -> bool {
        match self.node_state(node) {
            NodeState::Left(_) => false,
            _ => self.has_boot_ended(node, boot) && !self.is_absent(node),
        }
    }
}

/// Queries on fencing.
impl ClusterState {
    /// Whether a fencing target is a member or a connected remote node.
    pub(crate) fn is_online_target(&self, name: &NodeName) -> bool {
        self.node_named(name).is_some_and(|node| match self.remote(node.id) {
            Some(_) => self.is_online(node.id),
            None => self.view.members.contains_key(&node.id) && !self.is_lost(node.id),
        })
    }

    /// A node's power state as a result of fencing.
    pub fn power_state(&self, name: &NodeName) -> PowerState {
        LifecycleReader::new(self).power(name)
    }

    /// The pending manual fencing request for a node.
    pub fn fence_request(&self, name: &NodeName) -> Option<&ManualFenceRequest> {
        LifecycleReader::new(self).fence_request(name)
    }

    /// All pending manual fencing requests.
    pub fn fence_requests(&self) -> impl Iterator<Item = (&NodeName, &ManualFenceRequest)> {
        let members =
            self.roster.values().filter_map(|it| Some((&it.name, self.fence_request(&it.name)?)));
        let remotes = LifecycleReader::new(self).remotes_in_fencing();
        members.chain(remotes.filter_map(|(name, record)| Some((name, record.request.as_ref()?))))
    }

    /// The nodes whose power state was changed by fencing, with that state.
    pub fn power_changes(&self) -> impl Iterator<Item = (&NodeName, PowerState)> {
        let nodes = LifecycleReader::new(self);
        let members = self.roster.values().map(move |it| (&it.name, nodes.member_power(it)));
        let remotes = nodes.remotes_in_fencing().map(|(name, record)| (name, record.power));
        members.chain(remotes).filter(|(_, power)| *power != PowerState::On)
    }

    /// The newest entry of the fencing history about a node.
    pub(crate) fn last_fencing_entry(&self, target: &NodeName) -> Option<&HistoryEntry> {
        fencing_history::latest_entry(&self.fencing, target)
    }

    /// Whether the DC fences `target`, now or once it is lost. `is_fencing_enabled` says whether the scheduler fences
    /// lost nodes.
    pub(crate) fn will_be_fenced(&self, target: &NodeName, is_fencing_enabled: bool) -> bool {
        let is_live = |id| self.is_lost(id) || self.incarnation_of(id).is_some();
        let is_planned = |id| is_fencing_enabled && is_live(id) && !self.is_idle_witness(id);
        self.fence_request(target).is_some_and(|request| request.goal.needs_off())
            || self.node_named(target).is_some_and(|member| is_planned(member.id))
    }

    /// The armed watchdog of the node of this name.
    pub fn watchdog_of(&self, name: &NodeName) -> Option<ArmedWatchdogRecord> {
        self.watchdogs.armed.get(&self.node_named(name)?.id).copied()
    }

    /// Whether this boot of a node may feed its watchdog now.
    pub(crate) fn may_feed_watchdog(&self, node: NodeId, boot: BootId) -> bool {
        self.view.members.get(&node).is_some_and(|incarnation| incarnation.boot == boot)
            && !self.has_boot_ended(node, boot)
            && !self.watchdogs.armed_in_boot(node, boot).is_some_and(|armed| armed.is_reset_pending)
    }

    /// The (resource, node) pairs for which a failed stop causes no fencing. A node is still fenced if that lets a
    /// replica take over, even a replica that came back after the failure.
    pub fn fencing_exemptions(&self) -> BTreeSet<(Text, NodeName)> {
        self.fencing_costs.exemptions(|node, resource| {
            self.node_named(node).is_some_and(|member| {
                InstanceReader::new(self).blocks_takeover(member.id, resource)
            })
        })
    }

    /// The lost nodes that have a failed stop. Their fencing will be attributed to the resource that failed to stop.
    pub(crate) fn lost_with_failed_stop(&self) -> impl Iterator<Item = &NodeName> {
        self.lost_nodes().filter_map(|(node, _)| self.name_of(node)).filter(|name| {
            let states = self.cib.status.nodes.iter().filter(|state| state.uname == name.0);
            states
                .flat_map(|state| &state.history)
                .any(|history| failed_to_stop(&history.operations))
        })
    }
}

/// Queries on resource instances.
impl ClusterState {
    /// The state of each resource on each node.
    pub fn instance_table(&self) -> &InstanceTable {
        &self.instances
    }

    /// The services that may still run on nodes that have left the cluster.
    pub fn resources_left_running(&self) -> BTreeMap<NodeName, Vec<ResourceHistory>> {
        InstanceReader::new(self).resources_left_running()
    }

    /// The instances that may be active and are due a probe, whatever `resource-discovery` says.
    pub fn instances_needing_probe(&self) -> BTreeSet<(Text, NodeName)> {
        InstanceReader::new(self).due_probes()
    }

    /// The instances that a migration may deliver to a node at any moment.
    pub fn incoming_migrations(&self, node: &NodeName) -> BTreeSet<Text> {
        InstanceReader::new(self).incoming_migrations(node)
    }

    /// The services that may be active on a node.
    pub(crate) fn services_on(&self, node: NodeId) -> Vec<&Text> {
        self.instances.services_on(node).map(|(key, _)| &key.name).collect()
    }

    /// Whether an instance is promoted, and a monitor has reported since.
    pub(crate) fn is_promotion_confirmed(&self, node: &NodeName, instance: &Text) -> bool {
        InstanceReader::new(self).is_promotion_confirmed(node, instance)
    }

    pub(crate) fn unprobed_instances(&self, node: NodeId) -> impl Iterator<Item = &Text> {
        let rows = self.instance_table().rows_on(node);
        let due = rows.filter(|(_, row)| row.probe_due.is_some() && row.may_be_active());
        due.map(|(key, _)| &key.name)
    }

    /// The members whose daemon has yet to register its executor.
    pub(crate) fn unregistered_members(&self) -> impl Iterator<Item = NodeId> {
        InstanceReader::new(self).unregistered_members()
    }
}

/// Queries on cluster settings.
impl ClusterState {
    /// The nodes that the key rotation is waiting for.
    pub fn nodes_pending_rotation(&self) -> Vec<NodeName> {
        credentials::pending_nodes(self.keys.as_ref(), &self.roster)
    }

    /// The tie-breaker, if the cluster is a pair that has one.
    pub fn quorum_device(&self) -> Option<&QuorumDevice> {
        self.quorum_device.as_deref()
    }

    /// Whether enough nodes vote for a node to keep quorum, and so feed its watchdog, after the loss of another.
    pub(crate) fn supports_watchdogs(&self, voters: usize) -> bool {
        voters >= VOTERS_MIN || self.quorum_device.is_some()
    }

    /// The numbers of the existing links.
    pub fn link_numbers(&self) -> Vec<u8> {
        links::link_numbers(&self.roster)
    }

    /// What the loss of each member would cost: the number of its services that are promoted or run nowhere else.
    pub(crate) fn loss_costs(&self) -> LossCosts {
        let table = self.instance_table();
        let cost = |node: NodeId| {
            let recovered = table.services_on(node).filter(|(key, row)| {
                row.possible_roles().contains(rota_instance::Role::Promoted)
                    || !table
                        .rows_of(&key.name)
                        .any(|(other, row)| other.node != node && row.may_be_active())
            });
            u16::try_from(recovered.count()).unwrap_or(u16::MAX)
        };
        self.view.members.keys().map(|node| (*node, cost(*node))).collect()
    }
}
