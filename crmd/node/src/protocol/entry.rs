//! What stands in the log.
//!
//! Entries are MessagePack with field names, so that fields can be added: an older node skips
//! what it does not know, a newer one takes defaults for what is missing (architecture, D11).

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use rota_cib::change::{Change, Lifetime, NewValue};
use rota_fencing::{HistoryEntry, Verdict};
use rota_ids::{BootId, Incarnation, NodeId, NodeName, Text, WallTime};
use rota_membership::View;
use rota_replica::limits::PROPOSAL_BYTES_MAX;
use serde::{Deserialize, Serialize};

pub use super::intent::{ExecutorEvent, Request};
use crate::limits::{PROPOSAL_HEAD_BYTES, SAME_CLOCK_S};
use crate::protocol::keys::{KeySet, Step};
use crate::protocol::links::LinkWish;
use crate::protocol::watchdog::Word;
use rota_executor::order::OrderId;
pub use rota_executor::{OperationResult, Report};

/// Names a proposal for ever: asked twice, it is applied once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ProposalId {
    /// Who proposes.
    pub node: NodeId,
    /// In which life.
    pub life: Incarnation,
    /// Counts the proposals of that life from 1.
    pub number: u64,
}

/// An entry on its way into the log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Proposal {
    /// Its name.
    pub id: ProposalId,
    /// All earlier proposals of this life up to here have been seen in the log by their
    /// proposer and will not come again.
    pub settled_below: u64,
    /// When it was sent, by the leader's clock (or one that differs little from it), for people and
    /// for what expires.
    pub at: WallTime,
    /// What is to happen.
    pub entry: Entry,
}

/// One step in the history of the cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Entry {
    /// The founder begins the cluster.
    Found {
        /// The cluster's name.
        cluster: Text,
        /// The first node.
        member: Member,
        /// Its life.
        life: Incarnation,
    },
    /// A change of configuration or status.
    Change(Change),
    /// A transient attribute is written that is to be private (`attrd_updater --private`).
    Private {
        /// Whose attribute.
        node: NodeName,
        /// Its name.
        name: Text,
        /// What it becomes.
        value: NewValue,
    },
    /// A transient attribute is written whose changes wait for more, or its delay is changed.
    Dampened(Dampening),
    /// What waited of an attribute with a delay is written now.
    Released {
        /// The attribute.
        name: Text,
    },
    /// An operation ended on a node.
    Result(Box<OperationResult>),
    /// A node no longer repeats an operation.
    Cancelled {
        /// Where.
        node: NodeName,
        /// The order that it answers.
        order: OrderId,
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
        /// Where it comes from.
        source: NodeName,
        /// Where it goes.
        target: NodeName,
        /// The operation that is to receive it: it has the parameters that it comes with.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        arrival: Option<Box<rota_transition::ResourceOp>>,
    },
    /// Who belongs together from now on.
    View(View),
    /// A node was proven off.
    Verdict(Verdict),
    /// Something worth remembering about fencing.
    FencingNote(HistoryEntry),
    /// Somebody asks for a node to be fenced.
    FenceAsked {
        /// The node.
        target: NodeName,
        /// off, reboot or on.
        wish: rota_fencing::Wish,
        /// Who asks.
        by: Text,
        /// The life that is to end: the one that the asked node knew of; none when it is off.
        life: Option<Incarnation>,
    },
    /// Somebody takes that back.
    FenceTakenBack {
        /// The node.
        target: NodeName,
        /// Who.
        by: Text,
    },
    /// What the cluster may count on of a node's watchdog.
    Watchdog {
        /// Whose.
        node: NodeId,
        /// In which boot.
        boot: BootId,
        /// What is said.
        word: Word,
    },
    /// A join line was made.
    TokenMade {
        /// Digest of its secret.
        digest: [u8; 32],
        /// It is worthless after this.
        expires: WallTime,
    },
    /// A newcomer with a good secret is given a number. Refused when the secret is not known.
    Admitted {
        /// Digest of its secret.
        digest: [u8; 32],
        /// Its name.
        name: NodeName,
        /// Its addresses.
        links: Vec<SocketAddr>,
        /// Whether it is there for its vote, and runs no service ever.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        witness: bool,
    },
    /// A node is taken out for good.
    Removed {
        /// The node.
        node: NodeId,
        /// New keys for the others: it keeps the old ones.
        #[serde(default)]
        keys: Option<Box<KeySet>>,
    },
    /// All nodes are to go over to other keys.
    KeysMade(Box<KeySet>),
    /// A node has done a step of that.
    KeysFollowed {
        /// Who.
        node: NodeId,
        /// Which change.
        number: u64,
        /// Which step.
        step: Step,
    },
    /// Somebody wants other links.
    LinksWanted(LinkWish),
    /// A member has tried them.
    LinksTried {
        /// Who.
        node: NodeId,
        /// Which change.
        number: u64,
        /// Why it cannot do it.
        refused: Option<Text>,
    },
    /// All nodes wait so long for a silent one; none: as their own settings say.
    LostAfter(Option<Duration>),
    /// All nodes go by this.
    Agreed(crate::protocol::common::Common),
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
    Dispatch(Box<Request>),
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
    Remote(Vec<crate::protocol::remote::RemoteEvent>),
}

/// A write with a delay (`attrd_updater --delay`).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Dampening {
    /// The attribute.
    pub name: Text,
    /// How long its changes wait for more.
    pub delay: Duration,
    /// Whether an attribute that is there already gets this delay.
    pub sets_delay: bool,
    /// On which node it becomes what, if it does.
    pub write: Option<(NodeName, NewValue)>,
}

/// A full node and how it is reached.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// Its number.
    pub id: NodeId,
    /// Its name.
    pub name: NodeName,
    /// Its address on each link; [`crate::protocol::links::NO_LINK`] where there is none any more.
    pub links: Vec<SocketAddr>,
}

/// Members by number.
pub type Roster = BTreeMap<NodeId, Member>;

/// Why bytes are no proposal.
#[derive(Debug, thiserror::Error)]
pub enum CodecError {
    /// A newer version wrote something that this one cannot read, or the bytes are damaged.
    #[error("could not decode a Raft log entry")]
    Decode(#[from] rmp_serde::decode::Error),
    /// Something cannot be written as bytes.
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

    /// The order of which it tells the end.
    pub(crate) fn order(&self) -> Option<OrderId> {
        match self {
            Self::Result(result) => result.order,
            Self::Report(report) => Some(report.order),
            Self::Cancelled { order, .. } => Some(*order),
            _ => None,
        }
    }

    /// Whether nobody needs it any more when this boot is over.
    pub(crate) fn is_of_this_boot(&self) -> bool {
        match self {
            Self::Change(Change::SetAttribute(asked)) => asked.lifetime == Lifetime::UntilReboot,
            Self::Private { .. } | Self::Dampened(_) => true,
            _ => false,
        }
    }

    /// Whether the log takes an entry of this size. One that it does not would be sent for ever,
    /// and nobody would say so.
    pub fn fits_into_log(&self) -> bool {
        rmp_serde::to_vec_named(self)
            .is_ok_and(|bytes| bytes.len() + PROPOSAL_HEAD_BYTES <= PROPOSAL_BYTES_MAX)
    }
}

impl Proposal {
    /// The node and resource of which it tells that an operation has ended, or is repeated no more.
    pub(crate) fn result_of(&self) -> Option<(&NodeName, &Text)> {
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

    /// Puts a proposal that has just arrived at the leader on the leader's clock, which is the one
    /// that plans go by. By a clock that is late a failure would have expired before it was told:
    /// the service would stay down, and be looked at for ever. Whether anything was changed.
    pub fn put_on_clock(&mut self, now: WallTime) -> bool {
        let behind = now.0.saturating_sub(self.at.0);
        if behind.unsigned_abs() <= SAME_CLOCK_S {
            return false;
        }
        self.at = now;
        let shift = |time: &mut i64| *time = time.saturating_add(behind);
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

    /// The proposal behind the bytes.
    ///
    /// # Errors
    /// When the bytes are not a proposal that this version knows.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(rmp_serde::from_slice(bytes)?)
    }
}
