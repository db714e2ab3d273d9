//! The entries of the Raft log.
//!
//! Entries are MessagePack with field names, so that fields can be added: an older node skips unknown fields, and a
//! newer one uses defaults for missing ones.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use rota_cib::change::{Change, Lifetime, NewValue};
use rota_fencing::{HistoryEntry, Verdict};
use rota_ids::{BootId, Incarnation, NodeId, NodeName, Text, WallTime};
use rota_membership::View;
use rota_replica::limits::PROPOSAL_BYTES_MAX;
use serde::{Deserialize, Serialize};

pub use super::intent::{DispatchRequest, ExecutorEvent};
pub use crate::compat::entry_aliases::*;
use crate::keys::{KeySet, RotationStep};
use crate::limits::{CLOCK_TOLERANCE_S, PROPOSAL_HEAD_BYTES};
use crate::links::LinkChangeRequest;
use crate::watchdog::WatchdogReport;
use rota_executor::action_request::ActionRequestId;
pub use rota_executor::{OperationResult, Report};

/// A proposal's unique ID, by which duplicates are recognized.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ProposalId {
    /// The proposer.
    pub node: NodeId,
    /// Its incarnation.
    pub life: Incarnation,
    /// Numbers that incarnation's proposals from 1.
    pub number: u64,
}

/// An entry on its way into the log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Proposal {
    /// Its ID.
    pub id: ProposalId,
    /// This incarnation's proposals below this number are settled and will not be resent.
    pub settled_below: u64,
    /// When it was sent, by the leader's clock or one close to it. Used for display and expiry.
    pub at: WallTime,
    /// The entry.
    pub entry: Entry,
}

/// A change of the cluster state.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Entry {
    /// The first node creates the cluster.
    Found {
        /// The cluster's name.
        cluster: Text,
        /// The first node.
        member: Member,
        /// Its incarnation.
        life: Incarnation,
    },
    /// A change of configuration or status.
    Change(Change),
    /// A write of a private attribute (`attrd_updater --private`).
    Private {
        /// The node.
        node: NodeName,
        /// Its name.
        name: Text,
        /// The new value.
        value: NewValue,
    },
    /// A write of a dampened attribute, or a change of its delay.
    Dampened(DampenedWrite),
    /// The pending values of a dampened attribute take effect.
    Released {
        /// The attribute.
        name: Text,
    },
    /// An operation ended on a node.
    Result(Box<OperationResult>),
    /// A recurring operation was cancelled.
    Cancelled {
        /// The node.
        node: NodeName,
        /// The request that it answers.
        order: ActionRequestId,
        /// The resource.
        resource: Text,
        /// The operation.
        operation: Text,
        /// Its interval in milliseconds.
        interval: u32,
    },
    /// A resource is about to migrate: from now on it may be active on the target, whose own
    /// history does not say so.
    Migrating {
        /// The resource.
        resource: Text,
        /// The source node.
        source: NodeName,
        /// The target node.
        target: NodeName,
        /// The `migrate_from` operation, which has the resource's parameters.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        arrival: Option<Box<rota_transition::ResourceOp>>,
    },
    /// A new membership.
    View(View),
    /// A node's fencing is confirmed.
    Verdict(Verdict),
    /// An entry for the fencing history.
    FencingNote(HistoryEntry),
    /// A manual fencing request.
    FenceAsked {
        /// The node.
        target: NodeName,
        /// off, reboot or on.
        wish: rota_fencing::FenceGoal,
        /// The requester.
        by: Text,
        /// The target's incarnation as the proposer knew it; none if the target is off.
        life: Option<Incarnation>,
    },
    /// A manual fencing request is withdrawn.
    FenceTakenBack {
        /// The node.
        target: NodeName,
        /// The requester.
        by: Text,
    },
    /// The state of a node's watchdog.
    Watchdog {
        /// The node.
        node: NodeId,
        /// Its boot.
        boot: BootId,
        /// The new state.
        word: WatchdogReport,
    },
    /// A join token was created.
    TokenMade {
        /// Digest of its secret.
        digest: [u8; 32],
        /// When it expires.
        expires: WallTime,
    },
    /// A new node is added. Refused unless its token is valid.
    Admitted {
        /// Digest of its secret.
        digest: [u8; 32],
        /// Its name.
        name: NodeName,
        /// Its addresses.
        links: Vec<SocketAddr>,
        /// Whether it is a witness, which votes and runs no resources.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        witness: bool,
    },
    /// A node is removed permanently.
    Removed {
        /// The node.
        node: NodeId,
        /// New keys for the remaining nodes, because the removed one has the old keys.
        #[serde(default)]
        keys: Option<Box<KeySet>>,
    },
    /// A key rotation begins.
    KeysMade(Box<KeySet>),
    /// A node has completed a step of a key rotation.
    KeysFollowed {
        /// The node.
        node: NodeId,
        /// Which change.
        number: u64,
        /// Which step.
        step: RotationStep,
    },
    /// A link change is requested.
    LinksWanted(LinkChangeRequest),
    /// A member has tested a link change.
    LinksTried {
        /// The member.
        node: NodeId,
        /// Which change.
        number: u64,
        /// Why the test failed.
        refused: Option<Text>,
    },
    /// Sets the failure detection time of all nodes; none selects each host's setting.
    LostAfter(Option<Duration>),
    /// Changes a cluster-wide setting.
    Agreed(crate::cluster_settings::ClusterSetting),
    /// The operator raised the cluster's feature level (`rota upgrade finalize`).
    Finalize {
        /// The new level.
        level: u32,
    },
    /// Logged in place of a proposal that failed validation. It uses up the proposal's id, so
    /// that a later leader cannot accept a resent copy.
    Rejected {
        /// The reason, for the client.
        why: Text,
    },
    /// The DC requests an operation. It runs only if the admission check accepts it.
    Dispatch(Box<DispatchRequest>),
    /// An executor reports an outcome.
    Report(Box<Report>),
    /// Something else changes a node's rows of the instance table.
    Executor {
        /// The node.
        node: NodeId,
        /// What happened.
        event: ExecutorEvent,
    },
    /// Something changes about remote and guest nodes.
    Remote(Vec<crate::remote::RemoteEvent>),
}

/// A write with a delay (`attrd_updater --delay`).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DampenedWrite {
    /// The attribute.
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
    /// Its ID.
    pub id: NodeId,
    /// Its name.
    pub name: NodeName,
    /// Its address on each link; [`crate::links::NO_LINK`] where there is none any more.
    pub links: Vec<SocketAddr>,
}

/// Members by ID.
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

impl Entry {
    /// The operation result that it carries, if any.
    pub fn result(&self) -> Option<&OperationResult> {
        match self {
            Self::Result(result) => Some(result),
            Self::Report(report) => report.result.as_ref(),
            _ => None,
        }
    }

    /// The request whose result it reports.
    pub fn request_id(&self) -> Option<ActionRequestId> {
        match self {
            Self::Result(result) => result.order,
            Self::Report(report) => Some(report.order),
            Self::Cancelled { order, .. } => Some(*order),
            _ => None,
        }
    }

    /// Whether it writes a transient attribute.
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
    /// The node and resource, if it reports a result or a cancellation.
    pub fn reported_instance(&self) -> Option<(&NodeName, &Text)> {
        match &self.entry {
            Entry::Result(result) if result.recorded => Some((&result.node, &result.resource)),
            Entry::Cancelled { node, resource, .. } => Some((node, resource)),
            Entry::Report(report) => Some((&report.node, &report.instance)),
            _ => None,
        }
    }

    /// The proposal as bytes.
    ///
    /// # Errors
    /// None in practice: all fields can be encoded.
    pub fn encode(&self) -> Result<Vec<u8>, CodecError> {
        Ok(rmp_serde::to_vec_named(self)?)
    }

    /// Shifts the times of a received proposal to the leader's clock, which the scheduler uses. With a slow clock, a
    /// failure would already be expired, and the resource would be probed forever instead of recovered. Returns whether
    /// anything changed.
    pub fn adjust_to_leader_clock(&mut self, now: WallTime) -> bool {
        let clock_lag_s = now.0.saturating_sub(self.at.0);
        if clock_lag_s.unsigned_abs() <= CLOCK_TOLERANCE_S {
            return false;
        }
        self.at = now;
        let shift = |time: &mut i64| *time = time.saturating_add(clock_lag_s);
        let redate = |OperationResult { record, .. }: &mut OperationResult| {
            record.last_run.iter_mut().chain(&mut record.last_rc_change).for_each(shift);
        };
        match &mut self.entry {
            Entry::Result(result) => redate(result),
            Entry::Report(report) => report.result.iter_mut().for_each(redate),
            Entry::TokenMade { expires, .. } => shift(&mut expires.0),
            _ => {}
        }
        true
    }

    /// Decodes a proposal.
    ///
    /// # Errors
    /// When the bytes are not a proposal that this version knows.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(rmp_serde::from_slice(bytes)?)
    }
}
