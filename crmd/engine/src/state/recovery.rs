//! Recovers a cluster from the Raft log of one node, or from the state that is saved outside the log.

use std::collections::BTreeMap;
use std::sync::Arc;

use rota_cib::Cib;
use rota_cib::node::Node as NodeEntry;
use rota_types::{Incarnation, NodeId, ViewId, WallTime};

use super::cib_store::CibStore;
use super::credentials::Credentials;
use super::instances::{HostEvent, Instances};
use super::lifecycle::Lifecycle;
use super::remotes::LOST_SESSIONS_MAX;
use super::rules::changes::change_cib_all;
use super::rules::{membership, node_list, operations, remote_nodes, tickets};
use super::{ClusterState, ResumeError, Watchdogs, release_0_4};
use crate::cib;
use crate::protocol::entry::Member;

/// A node that the recovery removed.
#[derive(Clone, Debug, PartialEq)]
pub struct RemovedNode {
    /// The removed node's name and addresses.
    pub member: Member,
    /// The node's entry that was removed from the CIB.
    pub entry: Option<NodeEntry>,
}

impl ClusterState {
    /// The state with `survivor` as the only node, and the removed nodes. The configuration is kept, and the removed
    /// nodes' resources may start on the survivor. Remote nodes outlive the members, so their state becomes unknown.
    pub fn recover_single_node(self, survivor: NodeId, at: WallTime) -> (Self, Vec<RemovedNode>) {
        let mut state = self;
        Lifecycle::new(&mut state).reset_to_survivor(survivor);
        for peer in Vec::from_iter(state.roster.keys().copied().filter(|node| *node != survivor)) {
            Instances::new(&mut state).on_host_event(peer, HostEvent::PoweredOff);
        }
        let last_epoch = state.remotes().map(|it| it.epoch).max().unwrap_or_default();
        state.forget_remote_states(last_epoch + LOST_SESSIONS_MAX, at);
        state.watchdogs = Watchdogs::default();
        // The survivor's log may lack a revocation.
        state.api_tokens = Default::default();
        // Another site may hold the tickets by now. Revoking a known ticket cannot fail.
        let _ = tickets::revoke_all(&mut state, at, &mut Vec::new());
        let others = state.roster.values().filter(|member| member.id != survivor).cloned();
        let with_entry = |member: Member| {
            let id = cib::node_uuid(member.id);
            let entry = state.cib.config.nodes.iter().find(|entry| entry.id == id).cloned();
            RemovedNode { member, entry }
        };
        let removed: Vec<RemovedNode> = others.map(with_entry).collect();
        for node in &removed {
            // This fails only for online or unclean nodes.
            let _ = node_list::remove_node(&mut state, node.member.id, None, at, &mut Vec::new());
        }
        // Keep the old keys, so that this node can tell the removed nodes of their removal. They are a majority in
        // their own logs, and would re-form the old cluster after a key rotation.
        Credentials::new(&mut state).waive_rotation();
        operations::write_changed_rows_to_cib(&mut state, at, &mut Vec::new());
        (state, removed)
    }

    fn forget_remote_states(&mut self, first_epoch: u64, at: WallTime) {
        self.remotes = Arc::new(self.remotes.without_sessions(first_epoch));
        for node in self.remotes().map(|it| it.node.id).collect::<Vec<_>>() {
            // This fails only for a node that is not enrolled.
            let _ = remote_nodes::mark_unknown(self, node, at);
        }
    }

    /// What administrators have configured: resources, nodes, keys and links. Whatever the cluster has
    /// observed is left out, because it would be outdated by the time of a restore.
    #[must_use]
    pub fn without_status(&self) -> Self {
        let mut header = self.cib.header.clone();
        (header.version.num_updates, header.dc_uuid) = (0, None);
        let cib = Cib { header, config: self.cib.config.clone(), status: Default::default() };
        let mut state = Self {
            name: self.name.clone(),
            cib: Arc::new(cib),
            roster: self.roster.clone(),
            highest_id: self.highest_id,
            witnesses: self.witnesses.clone(),
            remotes: Arc::new(self.remotes.without_sessions(1)),
            keys: self.keys.clone(),
            left_with_keys: self.left_with_keys.clone(),
            links: self.links.clone(),
            detection_time: self.detection_time,
            link_priorities: self.link_priorities.clone(),
            link_mode: self.link_mode,
            quorum_device: self.quorum_device.clone(),
            management: Arc::clone(&self.management),
            feature_level: self.feature_level,
            ..Self::default()
        };
        release_0_4::select_fields(&mut state);
        state
    }

    /// Turns a [`Self::without_status`] into a state in which these members have just joined.
    /// Memberships and sessions are numbered from `first_epoch`, which must exceed all earlier numbers.
    ///
    /// Remote nodes keep running their resources, whose tickets and promotion scores are lost. A cluster
    /// that has any therefore resumes in maintenance mode.
    ///
    /// # Errors
    /// Fails if the configuration contradicts the list of nodes.
    pub fn resume_with_members(
        mut self,
        members: BTreeMap<NodeId, Incarnation>,
        first_epoch: u64,
        at: WallTime,
    ) -> Result<Self, ResumeError> {
        self.view.id = ViewId(first_epoch);
        if self.remotes().len() > 0 {
            let remotes: Vec<_> =
                self.remotes().map(|it| (it.node.id, it.node.name.clone())).collect();
            let changes = cib::add_remotes(&self.cib, &remotes);
            change_cib_all(&mut self, changes, at).map_err(ResumeError)?;
            self.forget_remote_states(first_epoch, at);
            CibStore::new(&mut self).set_maintenance_mode();
        }
        let view = self.view.next(members, &BTreeMap::new());
        membership::install(&mut self, &view, at, &mut Vec::new()).map_err(ResumeError)?;
        operations::write_changed_rows_to_cib(&mut self, at, &mut Vec::new());
        Ok(self)
    }
}
