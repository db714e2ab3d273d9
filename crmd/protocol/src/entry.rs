//! The entries of the Raft log.
//!
//! Entries are MessagePack with field names, so that fields can be added: an older node skips unknown fields, and a
//! newer one uses defaults for missing ones.

mod codec;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use rota_cib::change::{Change, Edit, Lifetime, NewValue};
pub use rota_fencing::FenceCause;
use rota_fencing::{HistoryEntry, Verdict};
use rota_instance::management::Management;
use rota_membership::View;
use rota_raft::limits::PROPOSAL_BYTES_MAX;
use rota_types::{BootId, Incarnation, NodeId, NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

pub use super::intent::{DispatchRequest, ExecutorEvent};
use crate::api_token::ApiTokenChange;
use crate::cluster_settings::ClusterSetting;
use crate::command::CommandRecord;
use crate::keys::{KeySet, RotationStep};
use crate::level::{FLOOR, RELEASE_0_5};
use crate::limits::{CLOCK_TOLERANCE_S, PROPOSAL_HEAD_BYTES};
use crate::links::LinkChangeRequest;
use crate::observations::{Interruption, PowerReading};
use crate::promotion_hold::HoldUpdate;
use crate::quorum_device::QuorumDevice;
use crate::remote::RemoteEvent;
use crate::ticket::TicketUpdate;
use crate::watchdog::{ArmedDevice, WatchdogReport};
use rota_execution::executor::action_request::ActionRequestId;
pub use rota_execution::executor::{OperationResult, Report};

/// A proposal's unique ID, by which duplicates are recognized.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ProposalId {
    /// The proposer.
    pub node: NodeId,
    /// The proposing node's incarnation.
    #[serde(rename = "life")]
    pub incarnation: Incarnation,
    /// The proposal's sequence number within the proposer's incarnation, starting at 1.
    pub number: u64,
}

/// An entry that is proposed for the Raft log, with its ID and time.
#[derive(Clone, Debug, PartialEq)]
pub struct Proposal {
    /// The proposal's unique ID.
    pub id: ProposalId,
    /// The proposer's proposals with a number below this are complete, and will not be resent.
    pub settled_below: u64,
    /// When the proposal was sent, by the leader's clock or one close to it. Used for display and expiry.
    pub at: WallTime,
    /// The proposed state change.
    pub entry: Entry,
    /// The user who requested the entry, for the history. It does not change the entry's effect.
    pub requested_by: Option<Text>,
    /// What the entry does to the configuration. The leader adds this to each entry that may change it.
    pub outcome: Option<Box<ConfigOutcome>>,
}

/// What an entry does to the configuration, so that a later release can read the log without this release's rules.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ConfigOutcome {
    /// Whether the entry takes effect. A refused entry and a duplicate do not.
    pub is_accepted: bool,
    /// The `admin_epoch` and the `epoch` after the entry.
    pub version: (u64, u64),
    /// The edits that follow from an entry other than a client's change, such as the scores that a promotion deletes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub edits: Vec<Edit>,
}

/// A change of the cluster state.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Entry {
    /// A change of configuration or status.
    Change(Change),
    /// A write of a private attribute (`attrd_updater --private`).
    Private {
        /// The node that the attribute belongs to.
        node: NodeName,
        /// The attribute's name.
        name: Text,
        /// The new value.
        value: NewValue,
    },
    /// A write of a dampened attribute, or a change of its delay.
    Dampened(DampenedWrite),
    /// The pending values of a dampened attribute take effect.
    Released {
        /// The dampened attribute's name.
        name: Text,
    },
    /// An operation ended on a node. Only releases without the instance table write this.
    Result(Box<OperationResult>),
    /// A recurring operation was cancelled.
    Cancelled {
        /// The node on which the recurring operation ran.
        node: NodeName,
        /// The ID of the action request that asked for the cancellation.
        order: ActionRequestId,
        /// The resource whose recurring operation was cancelled.
        resource: Text,
        /// The cancelled operation's name.
        operation: Text,
        /// The cancelled operation's interval in milliseconds.
        interval: u32,
    },
    /// A resource is about to migrate. Only releases without the instance table write this.
    Migrating {
        /// The migrating resource.
        resource: Text,
        /// The source node.
        source: NodeName,
        /// The target node.
        target: NodeName,
        /// The `migrate_from` operation, which has the resource's parameters.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        arrival: Option<Box<rota_execution::transition::ResourceOp>>,
    },
    /// A new membership.
    View(View),
    /// A node's fencing is confirmed.
    Verdict(Verdict),
    /// An entry for the fencing history.
    FencingNote(HistoryEntry),
    /// A manual fencing request.
    #[serde(rename = "FenceAsked")]
    FenceRequested {
        /// The node to fence.
        target: NodeName,
        /// The requested fencing action: off, reboot or on.
        #[serde(rename = "wish")]
        goal: rota_fencing::FenceGoal,
        /// The user who requested the fencing.
        by: Text,
        /// The target's incarnation as the proposer knew it; none if the target is off.
        #[serde(rename = "life")]
        incarnation: Option<Incarnation>,
    },
    /// A manual fencing request is withdrawn.
    #[serde(rename = "FenceTakenBack")]
    FencingCancelled {
        /// The target of the cancelled fencing request.
        target: NodeName,
        /// The user who cancelled the request.
        by: Text,
    },
    /// The state of a node's watchdog.
    Watchdog {
        /// The node that has the watchdog.
        node: NodeId,
        /// The node's boot to which the watchdog state applies.
        boot: BootId,
        /// The watchdog's new state.
        word: WatchdogReport,
    },
    /// A join token was created.
    #[serde(rename = "TokenMade")]
    TokenCreated {
        /// The digest of the join token's secret.
        digest: [u8; 32],
        /// When the join token expires.
        expires: WallTime,
    },
    /// A new node is added. Refused unless its token is valid.
    Admitted {
        /// The digest of the join token's secret.
        digest: [u8; 32],
        /// The new node's name.
        name: NodeName,
        /// The new node's address on each link.
        links: Vec<SocketAddr>,
        /// Whether the new node is a witness, which votes and runs no resources.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        witness: bool,
    },
    /// A node is removed permanently.
    Removed {
        /// The node to remove.
        node: NodeId,
        /// New keys for the remaining nodes, because the removed one has the old keys.
        #[serde(default)]
        keys: Option<Box<KeySet>>,
    },
    /// A key rotation begins.
    #[serde(rename = "KeysMade")]
    KeyRotationStarted(Box<KeySet>),
    /// A node has completed a step of a key rotation.
    #[serde(rename = "KeysFollowed")]
    KeyStepCompleted {
        /// The node that completed the step.
        node: NodeId,
        /// The key rotation's number.
        number: u64,
        /// The completed rotation step.
        step: RotationStep,
    },
    /// A link change is requested.
    #[serde(rename = "LinksWanted")]
    LinkChangeRequested(LinkChangeRequest),
    /// A member has tested a link change.
    #[serde(rename = "LinksTried")]
    LinkChangeTested {
        /// The member that ran the test.
        node: NodeId,
        /// The link change's number.
        number: u64,
        /// Why the test failed; `None` if it passed.
        refused: Option<Text>,
    },
    /// Sets the failure detection time of all nodes; none selects each host's setting.
    #[serde(rename = "LostAfter")]
    DetectionTime(Option<Duration>),
    /// Changes a cluster-wide setting.
    #[serde(rename = "Agreed")]
    SettingChanged(ClusterSetting),
    /// The operator raised the cluster's feature level (`rota upgrade finalize`).
    Finalize {
        /// The new feature level.
        level: u32,
    },
    /// Logged in place of a proposal that failed validation. It uses up the proposal's id, so
    /// that a later leader cannot accept a resent copy.
    Rejected {
        /// Why validation failed, as a message for the client.
        why: Text,
    },
    /// The DC requests a resource operation. It runs only if the instance table's admission check accepts it.
    Dispatch(Box<DispatchRequest>),
    /// A node's executor reports the outcome of a resource operation.
    Report(Box<Report>),
    /// An event other than an operation request or result changes a node's rows of the instance table.
    Executor {
        /// The node whose resource instances are affected.
        node: NodeId,
        /// The event, such as a daemon's registration.
        event: ExecutorEvent,
    },
    /// A batch of events about remote and guest nodes.
    Remote(Vec<RemoteEvent>),
    /// Changes to a ticket, and the user who made them.
    Ticket(TicketUpdate, Text),
    /// A ticket has reached this expiry time on the proposer's clock. It is revoked unless it was renewed meanwhile.
    TicketExpired(Text, WallTime),
    /// A ticket was revoked without quorum, while it had this `last-granted`. A later grant is not affected.
    TicketRevoked(Text, Option<Text>),
    /// A change to the hold on the resources that this node of a pair had promoted.
    PromotionHold(NodeId, HoldUpdate),
    /// What the cluster manages now. Whatever it manages again is probed.
    Management(Box<Management>),
    /// The only member has asked the fence devices about its offline remote hosts, and these are powered on.
    PoweredRemotes(Vec<NodeId>),
    /// A change to the API tokens, and the user who made it.
    ApiToken(ApiTokenChange, Text),
    /// An administrator confirms that a resource is stopped on a node.
    ConfirmStopped(ConfirmStopped),
    /// An entry for the fencing history, with its cause.
    FencingResult(Box<HistoryEntry>, FenceCause),
    /// These nodes left gracefully, and are absent after a cold start. They become unclean, with this incarnation.
    AbsentAtColdStart(Vec<NodeId>, Incarnation),
    /// Adds the tie-breaker of a pair, or removes it. The text names the user.
    QuorumDevice(Option<Box<QuorumDevice>>, Text),
    /// Members were silent, and were reachable again before they were lost.
    Interruptions(Vec<Interruption>),
    /// Fence devices have reported another power status for running nodes than the log records.
    PowerReadings(Vec<PowerReading>),
    /// This boot of a node has armed its watchdog.
    WatchdogArmed(NodeId, BootId, ArmedDevice),
    /// A write of a host's private attribute during its fencing. The attribute outlives the host's incarnation.
    LastingAttribute(NodeName, Text, rota_cib::change::NewValue),
    /// A fence device took this long to power a member off.
    PowerOffTime(NodeId, std::time::Duration),
    /// Asks an instance's agent to validate parameters that are not committed yet. Any member may propose this.
    Validation(Box<DispatchRequest>),
    /// A change to the job of a rolling maintenance, and the user who made it.
    Rolling(Box<crate::rolling::RollingUpdate>, Text),
    /// A command has begun or ended. This is only for the history, and changes no state.
    Command(Box<CommandRecord>),
    /// The leader's whole state, encoded. It replaces the state of every replica, so that those with an old store need
    /// not agree on what that store means.
    Import(#[serde(with = "serde_bytes")] Vec<u8>),
}

/// An administrator's confirmation that a resource is stopped on a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfirmStopped {
    /// The resource's ID.
    pub resource: Text,
    /// The node.
    pub node: NodeName,
    /// The administrator.
    pub by: Text,
}

/// A dampened attribute write (`attrd_updater --delay`).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DampenedWrite {
    /// The attribute's name.
    pub name: Text,
    /// How long changes are collected before they are written.
    pub delay: Duration,
    /// Whether the delay also applies to an existing attribute.
    pub sets_delay: bool,
    /// The node and the new value, if a value is written.
    pub write: Option<(NodeName, NewValue)>,
}

/// A full node and how it is reached.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// The node's ID.
    pub id: NodeId,
    /// The node's name.
    pub name: NodeName,
    /// The node's address on each link, by link number; [`crate::links::NO_LINK`] for a removed link.
    pub links: Vec<SocketAddr>,
}

/// All full cluster nodes, whether online or not, by ID.
pub type Roster = BTreeMap<NodeId, Member>;

/// An encoding or decoding failure.
#[derive(Debug, thiserror::Error)]
pub enum CodecError {
    /// A newer version wrote something that this one cannot read, or the bytes are damaged.
    #[error("could not decode a Raft log entry")]
    Decode(#[from] rmp_serde::decode::Error),
    /// Encoding failed.
    #[error("could not encode a Raft log entry")]
    Encode(#[from] rmp_serde::encode::Error),
}

/// Like [`Change::decode`], but shares its code with the decoder of log entries, which saves `rotad` a second copy.
///
/// # Errors
/// If the bytes are damaged, or hold a variant that this release does not know.
#[inline(never)]
pub fn decode_change(bytes: &[u8]) -> Result<Change, rota_cib::codec::DecodeError> {
    rmp_serde::from_slice(bytes)
}

impl Entry {
    /// The lowest feature level at which this entry may be written.
    pub const fn level(&self) -> u32 {
        match self {
            Self::TicketRevoked(..)
            | Self::PromotionHold(..)
            | Self::Management(_)
            | Self::PoweredRemotes(_)
            | Self::WatchdogArmed(..)
            | Self::LastingAttribute(..) => RELEASE_0_5,
            _ => FLOOR,
        }
    }

    /// Whether applying this entry may change the configuration or its version.
    pub fn may_change_configuration(&self) -> bool {
        match self {
            Self::Change(Change::SetAttribute(write)) => write.lifetime == Lifetime::Forever,
            Self::Change(change) => {
                change.edits_configuration() || matches!(change, Change::RaiseAdminEpoch(_))
            }
            Self::Admitted { .. }
            | Self::Removed { .. }
            | Self::SettingChanged(ClusterSetting::Name(_)) => true,
            Self::Remote(events) => events
                .iter()
                .any(|it| matches!(it, RemoteEvent::Added(_) | RemoteEvent::Removed(_))),
            // A promotion deletes the permanent scores of offline nodes.
            _ => self.result().is_some_and(|it| it.record.kind() == rota_types::OpKind::Promote),
        }
    }

    /// The fencing job whose result this entry records, if any.
    pub fn fencing_job(&self) -> Option<&HistoryEntry> {
        match self {
            Self::FencingNote(job) => Some(job),
            Self::FencingResult(job, _) => Some(job),
            _ => None,
        }
    }

    /// The operation result that this entry carries, if any.
    pub fn result(&self) -> Option<&OperationResult> {
        match self {
            Self::Result(result) => Some(result),
            Self::Report(report) => report.result.as_ref(),
            _ => None,
        }
    }

    /// The ID of the action request whose result this entry reports.
    pub fn request_id(&self) -> Option<ActionRequestId> {
        match self {
            Self::Result(result) => result.order,
            Self::Report(report) => Some(report.order),
            Self::Cancelled { order, .. } => Some(*order),
            _ => None,
        }
    }

    /// Whether this entry writes a transient attribute.
    pub fn writes_transient_attribute(&self) -> bool {
        match self {
            Self::Change(Change::SetAttribute(change)) => change.lifetime == Lifetime::UntilReboot,
            Self::Private { .. } | Self::Dampened(_) => true,
            _ => false,
        }
    }

    /// Whether the entry is within the log's size limit. An oversized one would be resent forever without an error.
    pub fn fits_into_log(&self) -> bool {
        rmp_serde::to_vec_named(self)
            .is_ok_and(|bytes| bytes.len() + PROPOSAL_HEAD_BYTES <= PROPOSAL_BYTES_MAX)
    }
}

impl Proposal {
    /// A proposal that has not been sent yet.
    pub const fn new(id: ProposalId, at: WallTime, entry: Entry) -> Self {
        Self { id, settled_below: 0, at, entry, requested_by: None, outcome: None }
    }

    /// The node and resource that this proposal reports a result or a cancellation for, if any.
    pub fn reported_instance(&self) -> Option<(&NodeName, &Text)> {
        match &self.entry {
            Entry::Result(result) if result.recorded => Some((&result.node, &result.resource)),
            Entry::Cancelled { node, resource, .. } => Some((node, resource)),
            Entry::Report(report) => Some((&report.node, &report.instance)),
            _ => None,
        }
    }

    /// Shifts the times of a received proposal to the leader's clock, which the scheduler uses. If the sender's clock
    /// is behind, its failures would otherwise arrive expired, and the resource would be probed forever instead of
    /// recovered.
    pub fn adjust_to_leader_clock(&mut self, now: WallTime) {
        let clock_lag_s = now.0.saturating_sub(self.at.0);
        if clock_lag_s.unsigned_abs() <= CLOCK_TOLERANCE_S {
            return;
        }
        self.at = now;
        let shift = |time: &mut i64| *time = time.saturating_add(clock_lag_s);
        let redate = |OperationResult { record, .. }: &mut OperationResult| {
            record.last_run.iter_mut().chain(&mut record.last_rc_change).for_each(shift);
        };
        match &mut self.entry {
            Entry::Result(result) => redate(result),
            Entry::Report(report) => report.result.iter_mut().for_each(redate),
            Entry::TokenCreated { expires, .. } => shift(&mut expires.0),
            _ => {}
        }
    }
}
