//! The cluster's state: the result of applying all committed entries, identical on every node.
//!
//! [`ClusterState::apply`] is pure and deterministic. It makes no decisions about resources: it records decisions and
//! observations, and reports what changed.
//!
//! The state is divided into components, one per module, and the current rules change a field only through its
//! component. Where the fields are public, the component borrows them: its own fields mutably, and the fields that it
//! only reads immutably. `rules` routes each log entry to the components.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use rota_cib::{Cib, Version};
use rota_fencing::{History, Proof};
use rota_instance::management::Management;
use rota_membership::{View, ViewChange};
use rota_types::{Incarnation, NodeId, NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

mod api_tokens;
pub(crate) mod attributes;
pub(crate) mod cib_store;
pub(crate) mod credentials;
pub(crate) mod deduplication;
pub(crate) mod deletions;
mod digest;
mod error;
pub(crate) mod evacuations;
mod fencing_cost;
mod fencing_history;
pub(crate) mod host_lists;
pub(crate) mod instances;
pub(crate) mod lifecycle;
pub(crate) mod links;
mod node_records;
pub(crate) mod notifications;
pub(crate) mod observations;
mod preconditions;
mod promotion_holds;
mod queries;
mod recovery;
pub(crate) mod release_0_4;
mod remotes;
mod roster;
pub(crate) mod rules;
pub(crate) mod settings;
mod watchdogs;

pub use attributes::{DampenedAttribute, PrivateAttributes};
pub use credentials::NO_SUCH_TOKEN;
use deduplication::{AppliedProposals, Deduplication};
pub use digest::DigestJob;
pub use error::ResumeError;
pub(crate) use error::{ApplyError, LinkError, RemoteError};
use fencing_cost::FencingCosts;
pub use observations::InterruptionRecord;
pub use recovery::RemovedNode;
pub use remotes::{FIRST_REMOTE_ID, RemoteChange, RemoteNode};
pub(crate) use remotes::{PowerCheck, UNSEEN_START, unseen_incarnation};
pub use rota_fencing::lifecycle::ManualFenceRequest;
pub use watchdogs::Watchdogs;

use crate::protocol::entry::{CodecError, Entry, Member, Proposal, ProposalId, Roster};
use crate::protocol::keys::KeyRotation;
use crate::protocol::links::LinkTrial;
use crate::protocol::quorum_device::QuorumDevice;
use crate::table::InstanceTable;
use rota_execution::executor::PlugsByNode;
use rota_execution::executor::action_request::ActionRequestId;
use rota_execution::executor::notifications::PostNotifications;

/// Everything the cluster agrees on.
///
/// Replicas of different releases compare digests of the encoded state, so a new field must be left out of the encoding
/// while it is empty.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ClusterState {
    /// The cluster's name.
    pub name: Text,
    /// The CIB, with its configuration and status sections.
    pub cib: Arc<Cib>,
    /// All full cluster nodes (not remote or guest nodes), whether online or not.
    pub roster: Roster,
    /// The highest node ID so far. IDs are never reused.
    pub highest_id: u32,
    /// The witnesses, which vote and run no resources.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub witnesses: BTreeSet<NodeId>,
    /// The remote and guest nodes.
    #[serde(default, skip_serializing_if = "remotes::RemoteNodes::is_unused")]
    pub(crate) remotes: Arc<remotes::RemoteNodes>,
    /// The current membership.
    pub view: View,
    /// Each node's lifecycle and power state.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    nodes: node_records::NodeRecords,
    /// What 0.4.0 stores about nodes besides their records; `None` once the upgrade is finalized.
    #[serde(flatten, deserialize_with = "release_0_4::always_present")]
    node_tables: Option<release_0_4::NodeTables>,
    /// The fencing that failed stops have caused, by resource.
    #[serde(default, skip_serializing_if = "FencingCosts::is_empty")]
    #[serde(rename = "costs")]
    pub(crate) fencing_costs: FencingCosts,
    /// The fields that 0.4.0 stores although they are empty; `None` once the upgrade is finalized.
    #[serde(flatten, deserialize_with = "release_0_4::always_present")]
    empty_tables: Option<release_0_4::EmptyTables>,
    /// The instance table: the state of each resource on each node. The CIB's operation history is derived from it.
    #[serde(default)]
    pub(crate) instances: Arc<InstanceTable>,
    /// What deleted resources need for their stops. An entry that has ended goes with the next configuration change.
    #[serde(default, skip_serializing_if = "deletions::Deletions::is_empty")]
    pub(crate) deletions: Arc<deletions::Deletions>,
    /// The clone post-notifications that have not been delivered yet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(rename = "unheard")]
    pub pending_notifications: Vec<PostNotifications>,
    /// The private attributes, which are not in the CIB.
    #[serde(default)]
    pub private: PrivateAttributes,
    /// The private attributes that were written during their node's fencing, and outlive its incarnation.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    lasting_attributes: BTreeSet<(NodeName, Text)>,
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
    /// The tokens of the HTTP API.
    #[serde(default, skip_serializing_if = "api_tokens::ApiTokens::is_empty")]
    api_tokens: api_tokens::ApiTokens,
    /// The latest rolling maintenance.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) rolling_job: Option<crate::protocol::rolling::RollingJob>,
    /// After every member's daemon was replaced: the members that stayed in their boot, and have not said yet whether
    /// they were shut down. The granted tickets depend on their answers.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    possible_ticket_holders: BTreeSet<NodeId>,
    /// The promotions that wait for the former primary of a pair, by that node.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    promotion_holds: BTreeMap<NodeId, promotion_holds::PromotionHold>,
    /// What the cluster manages, as the DC has last recorded it.
    #[serde(default, skip_serializing_if = "Management::is_empty")]
    pub(crate) management: Arc<Management>,
    /// The latest key rotation.
    #[serde(default)]
    pub keys: Option<KeyRotation>,
    /// The first node removed since the last key rotation, and when. It still has valid keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left_with_keys: Option<(NodeName, WallTime)>,
    /// The most recent change to the cluster links, and the state of its test.
    #[serde(default)]
    pub links: Option<LinkTrial>,
    /// The cluster-wide failure detection time, if set (see [`crate::protocol::timing`]).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "lost_after")]
    pub detection_time: Option<Duration>,
    /// The link priorities (see [`crate::protocol::cluster_settings`]).
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub link_priorities: BTreeMap<rota_types::LinkId, u8>,
    /// How the links are used.
    #[serde(
        default,
        skip_serializing_if = "crate::protocol::cluster_settings::LinkMode::is_passive"
    )]
    pub link_mode: crate::protocol::cluster_settings::LinkMode,
    /// The tie-breaker of a pair.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    quorum_device: Option<Arc<QuorumDevice>>,
    /// What the failure detection has recorded.
    #[serde(default, skip_serializing_if = "observations::Observations::is_empty")]
    observations: observations::Observations,
    /// The cluster's feature level (see [`crate::protocol::level`]); 0 while a node has no log.
    #[serde(default)]
    #[serde(rename = "reached")]
    pub feature_level: u32,
    /// The applied proposals of each node's latest incarnation, so that none is applied twice.
    #[serde(rename = "seen")]
    pub(crate) applied_proposals: BTreeMap<NodeId, AppliedProposals>,
    /// The applied proposals of each node's earlier incarnations (newest last), whose proposals may still arrive.
    #[serde(default)]
    #[serde(rename = "seen_before")]
    pub(crate) earlier_applied_proposals: BTreeMap<NodeId, VecDeque<AppliedProposals>>,
}

/// How an operation ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OperationOutcome {
    /// The operation ended with the expected result.
    Expected,
    /// The operation failed or had an unexpected result.
    Unexpected,
    /// The operation was cancelled, or never began.
    Cancelled,
}

/// A change to the cluster state that a log entry has caused.
#[derive(Clone, Debug, PartialEq)]
pub enum StateChange {
    /// The configuration changed.
    Configuration,
    /// Attributes, tickets or fail counts changed.
    Status,
    /// A resource may be active where the history does not show it, and needs a probe.
    ProbeDue,
    /// These rows of the instance table changed.
    Instances(Vec<rota_instance::Key>),
    /// An operation ended.
    Operation {
        /// The ID of the action request that the result answers.
        order: Option<ActionRequestId>,
        /// The node that ran the operation.
        node: NodeName,
        /// The operation key, such as `vip_start_0`.
        key: Text,
        /// How the operation ended.
        ended: OperationOutcome,
    },
    /// A new membership was installed.
    View(ViewChange),
    /// A node's incarnation is confirmed to be down, by fencing or by a reboot.
    Ended {
        /// The node whose incarnation has ended.
        node: NodeName,
        /// How the end of the incarnation was confirmed.
        proof: Proof,
    },
    /// A manual fencing request was recorded.
    FenceRequested(NodeName),
    /// A manual fencing request was withdrawn.
    FencingCancelled,
    /// Full nodes were added to or removed from the cluster, or their addresses changed.
    Roster,
    /// A configuration named these unknown nodes, which were dropped from it.
    LeftOut(Vec<Text>),
    /// Remote or guest nodes have changed.
    Remotes(Vec<(NodeId, RemoteChange)>),
}

/// The answer to a proposer.
#[derive(Clone, Debug, PartialEq)]
pub enum ProposalOutcome {
    /// The entry was applied, and the CIB now has the given version.
    Done(Version),
    /// The given node was added to the cluster.
    Admitted(Member),
    /// The entry was refused and changed nothing. The text gives the reason and the remedy.
    Refused(Text),
}

/// The result of applying one entry.
#[derive(Clone, Debug, PartialEq)]
pub struct AppliedEntry {
    /// The ID of the applied proposal.
    pub id: ProposalId,
    /// The answer for the proposer; `None` if the proposal was a duplicate.
    pub answer: Option<ProposalOutcome>,
    /// The state changes that the entry caused.
    pub state_changes: Vec<StateChange>,
}

impl ClusterState {
    /// The state of a new cluster, whose only member is `founder`.
    pub fn bootstrap(
        name: Text,
        founder: Member,
        incarnation: Incarnation,
        at: WallTime,
        level: u32,
    ) -> Self {
        let cib = Arc::new(crate::cib::initial_cib(&name));
        let mut state =
            Self { name, cib, highest_id: founder.id.0, feature_level: level, ..Self::default() };
        release_0_4::select_fields(&mut state);
        let view = state.view.next(BTreeMap::from([(founder.id, incarnation)]), &BTreeMap::new());
        // Neither step can be refused in an empty cluster.
        let _ = rules::node_list::enroll(&mut state, founder, at);
        let _ = rules::membership::install(&mut state, &view, at, &mut Vec::new());
        state
    }

    /// Applies one committed entry.
    pub fn apply(&mut self, proposal: &Proposal) -> AppliedEntry {
        self.apply_with_error(proposal).0
    }

    /// Like [`Self::apply`], but also returns the error behind a [`ProposalOutcome::Refused`].
    pub(crate) fn apply_with_error(
        &mut self,
        proposal: &Proposal,
    ) -> (AppliedEntry, Option<ApplyError>) {
        let id = proposal.id;
        // An import is appended once and never resent.
        if !matches!(proposal.entry, Entry::Import(_))
            && !Deduplication::new(self).record_if_new(proposal)
        {
            return (AppliedEntry { id, answer: None, state_changes: Vec::new() }, None);
        }
        let mut state_changes = Vec::new();
        let (answer, error) =
            match rules::apply(self, &proposal.entry, proposal.at, &mut state_changes) {
                Ok(Some(member)) => (ProposalOutcome::Admitted(member), None),
                Ok(None) => (ProposalOutcome::Done(self.cib.header.version), None),
                Err(error) => (ProposalOutcome::Refused(error.to_string().into()), Some(error)),
            };
        rules::operations::write_changed_rows_to_cib(self, proposal.at, &mut state_changes);
        debug_assert!(!self.instances.has_changes());
        (AppliedEntry { id, answer: Some(answer), state_changes }, error)
    }

    /// Applies an attribute write to a copy of the state, for readers that must see it before it is committed.
    pub(crate) fn apply_uncommitted(
        &mut self,
        entry: &Entry,
        at: WallTime,
    ) -> Result<(), ApplyError> {
        let version = self.cib.header.version;
        rules::apply(self, entry, at, &mut Vec::new())?;
        Arc::make_mut(&mut self.cib).header.version = version;
        Ok(())
    }

    /// The state as bytes, for a snapshot.
    ///
    /// # Errors
    /// Does not fail in practice, because all fields can be encoded.
    pub fn encode(&self) -> Result<Vec<u8>, CodecError> {
        Ok(rmp_serde::to_vec_named(self)?)
    }

    /// Decodes a snapshot. One that [needs an import](Self::needs_import) is incomplete; [`crate::import::replay`] reads
    /// those of any release.
    ///
    /// # Errors
    /// Fails if the snapshot is corrupt, or in a format that this release cannot read.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut state: Self = rmp_serde::from_slice(bytes)?;
        release_0_4::select_fields(&mut state);
        Ok(state)
    }

    /// Whether this is the state of a cluster below the lowest feature level that this release runs.
    pub fn needs_import(&self) -> bool {
        self.feature_level < crate::protocol::level::FLOOR && !self.roster.is_empty()
    }
}
