//! The cluster's state: the result of applying all committed entries, identical on every node.
//!
//! [`ClusterState::apply`] is pure and deterministic. It makes no decisions about resources: it records decisions and
//! observations, and reports what changed.
//!
//! The state consists of parts, one per module. The current rules change a field only through its part. Where the
//! fields are public, the part borrows them: its own mutably, and those that it consults immutably. `rules` routes each
//! entry to the parts.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use rota_cib::change::Change;
use rota_cib::status::ResourceHistory;
use rota_cib::{Cib, Version};
use rota_fencing::{History, Proof};
use rota_ids::{Incarnation, NodeId, NodeName, Text, WallTime};
use rota_membership::{View, ViewChange};
use serde::{Deserialize, Serialize};

pub(crate) mod attributes;
pub(crate) mod cib_store;
pub(crate) mod credentials;
mod deduplication;
mod digest;
mod error;
mod fencing_cost;
mod fencing_history;
pub(crate) mod host_lists;
mod instances;
pub(crate) mod lifecycle;
pub(crate) mod links;
mod node_records;
pub(crate) mod notifications;
mod preconditions;
mod queries;
mod recovery;
mod remotes;
mod roster;
pub(crate) mod rules;
pub(crate) mod settings;
mod watchdogs;

pub use crate::compat::state_aliases::*;
pub use crate::legacy::{Migration, SideTables};
pub use attributes::{DampenedAttribute, PrivateAttributes};
pub use credentials::NO_SUCH_TOKEN;
use deduplication::{AppliedProposals, Deduplication};
pub use digest::DigestJob;
pub use error::ResumeError;
pub(crate) use error::{ApplyError, LinkError, RemoteError};
use fencing_cost::FencingCosts;
use instances::{HostEvent, InstanceReader, Instances};
pub use recovery::RemovedNode;
pub use remotes::{FIRST_REMOTE_ID, RemoteChange, RemoteNode};
pub use rota_fencing::lifecycle::ManualFenceRequest;
pub use watchdogs::Watchdogs;

use crate::legacy;
use crate::protocol::entry::{CodecError, Entry, Member, Proposal, ProposalId, Roster};
use crate::protocol::keys::KeyRotation;
use crate::protocol::links::LinkTrial;
use crate::table::InstanceTable;
use rota_executor::PlugsByNode;
use rota_executor::action_request::ActionRequestId;
use rota_executor::notifications::PostNotifications;

/// Everything the cluster agrees on.
///
/// Replicas of different releases compare digests of its encoding, so a new field must be left out
/// of the encoding while it is empty.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ClusterState {
    /// The cluster's name.
    pub name: Text,
    /// Configuration and status.
    pub cib: Arc<Cib>,
    /// The full nodes.
    pub roster: Roster,
    /// The highest node ID so far. IDs are never reused.
    pub highest_id: u32,
    /// The witnesses, which vote and run no resources.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub witnesses: BTreeSet<NodeId>,
    /// The remote and guest nodes.
    #[serde(default, skip_serializing_if = "remotes::RemoteNodes::is_unused")]
    remotes: Arc<remotes::RemoteNodes>,
    /// The membership.
    pub view: View,
    /// Node and power state, from feature level 31 on. The next six fields are then its projection.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    nodes: node_records::NodeRecords,
    /// See [`Self::lost_nodes`].
    pub unclean: BTreeMap<NodeId, Incarnation>,
    /// See [`Self::last_ended_incarnation`].
    pub ended: BTreeMap<NodeId, Incarnation>,
    /// See [`Self::fence_requests`].
    pub fence_asked: BTreeMap<NodeName, ManualFenceRequest>,
    /// Nodes that are owed a power-on; see [`Self::power_state`].
    #[serde(default)]
    pub owes_on: BTreeSet<NodeName>,
    /// Nodes that were powered on and have not joined, with the time; see [`Self::power_state`].
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub switched_on: BTreeMap<NodeName, WallTime>,
    /// Nodes that must stay off; see [`Self::power_state`].
    #[serde(default)]
    pub left_off: BTreeSet<NodeName>,
    /// The fencing that failed stops have caused, by resource.
    #[serde(default, skip_serializing_if = "FencingCosts::is_empty")]
    #[serde(rename = "costs")]
    pub(crate) fencing_costs: FencingCosts,
    /// The same in the format of older releases.
    #[serde(default, skip_serializing)]
    #[serde(rename = "costly")]
    old_fencing_costs: BTreeSet<Text>,
    /// Empty once the instance table is active.
    #[serde(flatten)]
    pub(crate) legacy: legacy::SideTables,
    /// The instance table, from feature level 31 on. The CIB's operation history is its projection.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) instances: Option<Arc<InstanceTable>>,
    /// The post-notifications that are still to be delivered.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unheard: Vec<PostNotifications>,
    /// The private attributes, which are not in the CIB.
    #[serde(default)]
    pub private: PrivateAttributes,
    /// The dampened attributes.
    #[serde(default)]
    pub dampened: BTreeMap<Text, DampenedAttribute>,
    /// The fencing history.
    pub fencing: History,
    /// The state of the watchdogs.
    #[serde(default, skip_serializing_if = "Watchdogs::is_empty")]
    pub watchdogs: Watchdogs,
    /// The dynamic host lists of fence devices.
    #[serde(default)]
    pub listed: BTreeMap<Text, PlugsByNode>,
    /// The digests of unused join tokens, and their expiry.
    pub tokens: VecDeque<([u8; 32], WallTime)>,
    /// The latest key rotation.
    #[serde(default)]
    pub keys: Option<KeyRotation>,
    /// The first node removed since the last key rotation, and when. It still has valid keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left_with_keys: Option<(NodeName, WallTime)>,
    /// The newest change of the links.
    #[serde(default)]
    pub links: Option<LinkTrial>,
    /// The cluster-wide failure detection time, if set (see [`crate::protocol::timing`]).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost_after: Option<Duration>,
    /// The link priorities (see [`crate::protocol::cluster_settings`]).
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub link_priorities: BTreeMap<rota_ids::LinkId, u8>,
    /// How the links are used.
    #[serde(
        default,
        skip_serializing_if = "crate::protocol::cluster_settings::LinkMode::is_passive"
    )]
    pub link_mode: crate::protocol::cluster_settings::LinkMode,
    /// The cluster's feature level (see [`crate::protocol::level`]); 0 until one is recorded.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub reached: u32,
    /// Set while the rules of release bbe5289 apply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "unversioned")]
    pub(crate) first_release_rules: Option<legacy::Unversioned>,
    /// Proposals seen, so that none is applied twice.
    #[serde(rename = "seen")]
    pub(crate) applied_proposals: BTreeMap<NodeId, AppliedProposals>,
    /// The same for earlier incarnations, newest last, whose proposals may still arrive.
    #[serde(default)]
    #[serde(rename = "seen_before")]
    pub(crate) earlier_applied_proposals: BTreeMap<NodeId, VecDeque<AppliedProposals>>,
}

// Serde requires this signature.
#[allow(clippy::trivially_copy_pass_by_ref)]
fn is_zero(number: &u32) -> bool {
    *number == 0
}

/// How an operation ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OperationOutcome {
    /// With the expected result.
    Well,
    /// With another result.
    Unexpectedly,
    /// It was cancelled, or never began.
    Cancelled,
}

/// A change that an entry has caused.
#[derive(Clone, Debug, PartialEq)]
pub enum StateChange {
    /// The configuration changed.
    Configuration,
    /// Attributes, tickets or fail counts changed.
    Status,
    /// A resource may be active where the history does not show it, and needs a probe.
    Doubt,
    /// These rows of the instance table changed.
    Instances(Vec<rota_instance::Key>),
    /// An operation ended.
    Operation {
        /// The request that it answers.
        order: Option<ActionRequestId>,
        /// The node.
        node: NodeName,
        /// Key such as `vip_start_0`.
        key: Text,
        /// The outcome.
        ended: OperationOutcome,
    },
    /// A new membership was installed.
    View(ViewChange),
    /// An incarnation is confirmed to have ended.
    Ended {
        /// The node.
        node: NodeName,
        /// The confirmation.
        proof: Proof,
    },
    /// A manual fencing request was recorded.
    FenceAsked(NodeName),
    /// A manual fencing request was withdrawn.
    FenceTakenBack,
    /// Nodes came into the roster or left it.
    Roster,
    /// A configuration named these unknown nodes, which were dropped from it.
    LeftOut(Vec<Text>),
    /// Remote or guest nodes have changed.
    Remotes(Vec<(NodeId, RemoteChange)>),
}

/// The answer to a proposer.
#[derive(Clone, Debug, PartialEq)]
pub enum ProposalOutcome {
    /// Done; the Cib is at this version.
    Done(Version),
    /// The new node.
    Admitted(Member),
    /// Not done; nothing was changed. The text says why and what to do.
    Refused(Text),
}

/// The result of applying one entry.
#[derive(Clone, Debug, PartialEq)]
pub struct AppliedEntry {
    /// The proposal.
    pub id: ProposalId,
    /// The answer for its proposer; none when it had been applied before.
    pub answer: Option<ProposalOutcome>,
    /// The changes.
    pub news: Vec<StateChange>,
}

impl ClusterState {
    /// The state that a new cluster begins with, given its [`Entry::Found`].
    pub fn bootstrap(entry: &Entry, at: WallTime) -> Self {
        let mut state = Self::default();
        // A cluster is created at feature level 0. This fails only for an existing cluster.
        let _ = state.legacy_apply(entry, at, &mut Vec::new());
        state
    }

    /// [`Self::bootstrap`] at the founder's feature level, so that a new cluster needs no finalizing.
    pub fn bootstrap_at_level(entry: &Entry, at: WallTime, level: u32) -> Self {
        let reached = if level >= crate::protocol::level::LEADER_VALIDATION { level } else { 0 };
        let mut state = Self { reached, ..Self::bootstrap(entry, at) };
        state.activate_table();
        state
    }

    /// Applies one committed entry.
    pub fn apply(&mut self, proposal: &Proposal) -> AppliedEntry {
        self.apply_with_error(proposal).0
    }

    /// [`Self::apply`], with the error behind an [`ProposalOutcome::Refused`].
    pub(crate) fn apply_with_error(
        &mut self,
        proposal: &Proposal,
    ) -> (AppliedEntry, Option<ApplyError>) {
        let id = proposal.id;
        if !Deduplication::new(self).record_if_new(proposal) {
            return (AppliedEntry { id, answer: None, news: Vec::new() }, None);
        }
        let mut state_changes = Vec::new();
        let result = if self.instances.is_some() {
            debug_assert!(self.reached >= crate::protocol::level::INSTANCE_TABLE);
            debug_assert!(
                self.legacy == SideTables::default() && self.first_release_rules.is_none()
            );
            rules::apply(self, &proposal.entry, proposal.at, &mut state_changes)
        } else {
            self.legacy_apply(&proposal.entry, proposal.at, &mut state_changes)
        };
        let (answer, error) = match result {
            Ok(Some(member)) => (ProposalOutcome::Admitted(member), None),
            Ok(None) => (ProposalOutcome::Done(self.cib.header.version), None),
            Err(error) => (ProposalOutcome::Refused(error.to_string().into()), Some(error)),
        };
        rules::operations::project_changes(self, proposal.at, &mut state_changes);
        debug_assert!(!self.instance_table().is_some_and(InstanceTable::has_changes));
        (AppliedEntry { id, answer: Some(answer), news: state_changes }, error)
    }

    /// The state as bytes, for a snapshot.
    ///
    /// # Errors
    /// None in practice: all fields can be encoded.
    pub fn encode(&self) -> Result<Vec<u8>, CodecError> {
        Ok(rmp_serde::to_vec_named(self)?)
    }

    /// Decodes a snapshot.
    ///
    /// # Errors
    /// When the bytes are damaged or of a version that this one cannot read.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut state: Self = rmp_serde::from_slice(bytes)?;
        state
            .fencing_costs
            .import_old_format(&std::mem::take(&mut state.old_fencing_costs), &state.cib);
        state.detect_unversioned(bytes)
    }
}

/// Queries on instances, which the operation history answers until the instance table is active.
impl ClusterState {
    /// The services that may still run on nodes that have left the cluster.
    pub fn resources_left_running(&self) -> BTreeMap<NodeName, Vec<ResourceHistory>> {
        match InstanceReader::new(self) {
            Some(instances) => instances.resources_left_running(),
            None => self.legacy.left_running(),
        }
    }

    /// The instances that may be active and are due a probe, whatever `resource-discovery` says.
    pub fn instances_needing_probe(&self) -> BTreeSet<(Text, NodeName)> {
        match InstanceReader::new(self) {
            Some(instances) => instances.due_probes(),
            None => self.legacy_doubted(),
        }
    }

    /// The instances that a migration may deliver to a node at any moment.
    pub fn incoming_migrations(&self, node: &NodeName) -> BTreeSet<Text> {
        match InstanceReader::new(self) {
            Some(instances) => instances.incoming_migrations(node),
            None => self.legacy_migrating_to(node).cloned().collect(),
        }
    }

    /// The services that may be active on a node.
    pub(crate) fn services_on(&self, node: NodeId) -> Vec<&Text> {
        match (self.instance_table(), self.name_of(node)) {
            (Some(table), _) => table.services_on(node).map(|(key, _)| &key.name).collect(),
            (None, Some(name)) => {
                self.legacy_services_on(name).map(|history| &history.id).collect()
            }
            (None, None) => Vec::new(),
        }
    }

    /// Whether an instance is promoted, and a monitor has reported since.
    pub(crate) fn is_promotion_confirmed(&self, node: &NodeName, instance: &Text) -> bool {
        match InstanceReader::new(self) {
            Some(instances) => instances.is_promotion_confirmed(node, instance),
            None => legacy::has_settled(&self.cib, node, instance),
        }
    }

    fn blocks_takeover(&self, node: NodeId, resource: &str) -> bool {
        match InstanceReader::new(self) {
            Some(instances) => instances.blocks_takeover(node, resource),
            None => legacy::is_awaited(&self.cib, node, resource),
        }
    }

    fn affects_instances(&self, change: &Change) -> bool {
        match InstanceReader::new(self) {
            Some(instances) => !instances.rows_affected_by(change).is_empty(),
            None => self.legacy_is_affected(change),
        }
    }
}

/// The steps of a recovery, which changes the state without log entries.
impl ClusterState {
    fn install_membership(&mut self, view: &View, at: WallTime) -> Result<(), ApplyError> {
        match self.instances {
            Some(_) => rules::membership::install(self, view, at, &mut Vec::new()).map(drop),
            None => self.legacy_install(view, at, &mut Vec::new()).map(drop),
        }
    }

    fn remove_node(&mut self, node: NodeId, at: WallTime) -> Result<(), ApplyError> {
        match self.instances {
            Some(_) => rules::node_list::remove_node(self, node, None, at, &mut Vec::new()),
            None => self.legacy_remove(node, None, at, &mut Vec::new()),
        }
    }

    fn assume_peers_off(&mut self, survivor: NodeId) {
        for member in self.roster.clone().into_values() {
            self.legacy.powered_off(&member.name);
            if member.id != survivor {
                Instances::new(self).on_host_event(member.id, HostEvent::PoweredOff);
            }
        }
    }
}
