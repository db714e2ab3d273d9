//! The log entries of feature level 33 and above.
//!
//! An [`Extension`] is stored in an additional field of the encoded [`Proposal`]. The field is omitted without one.

pub use rota_fencing::FenceCause;
use rota_fencing::HistoryEntry;
use rota_ids::{BootId, Incarnation, NodeId, NodeName, Text, WallTime};
use rota_instance::management::Management;
use rota_replica::limits::PROPOSAL_BYTES_MAX;
use serde::{Deserialize, Serialize};

pub use crate::api_token::ApiTokenChange;
use crate::command::CommandRecord;
use crate::entry::{CodecError, Entry, Proposal, ProposalId};
use crate::limits::PROPOSAL_HEAD_BYTES;
use crate::observations::{Interruption, PowerReading};
use crate::promotion_hold::HoldUpdate;
use crate::quorum_device::QuorumDevice;
use crate::ticket::TicketUpdate;
use crate::watchdog::ArmedDevice;

/// A state change that [`Entry`] cannot express.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Extension {
    /// The user who requested the base entry, for the history. It does not change the entry's effect.
    RequestedBy(Text),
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
    Validation(Box<crate::intent::DispatchRequest>),
    /// A change to the job of a rolling maintenance, and the user who made it.
    Rolling(Box<crate::rolling::RollingUpdate>, Text),
    /// A command has begun or ended. This is only for the history, and changes no state.
    Command(Box<CommandRecord>),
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

impl ConfirmStopped {
    /// A confirmation by the administrator `by`.
    pub const fn new(resource: Text, node: NodeName, by: Text) -> Self {
        Self { resource, node, by }
    }
}

/// The extensible successor of [`Entry`].
#[derive(Clone, Debug, PartialEq)]
pub struct ExtendedEntry {
    /// The entry without its extension.
    pub base: Entry,
    /// If present, this determines the entry's effect, unless it is [`Extension::RequestedBy`].
    pub extension: Option<Extension>,
}

impl ExtendedEntry {
    /// An entry with the name of the user who requested it, if that is known.
    pub fn requested_by(base: Entry, user: Option<Text>) -> Self {
        Self { base, extension: user.map(Extension::RequestedBy) }
    }

    /// Whether the entry is within the log's size limit.
    pub fn fits_into_log(&self) -> bool {
        rmp_serde::to_vec_named(&(&self.base, &self.extension))
            .is_ok_and(|bytes| bytes.len() + PROPOSAL_HEAD_BYTES <= PROPOSAL_BYTES_MAX)
    }
}

impl From<Entry> for ExtendedEntry {
    fn from(base: Entry) -> Self {
        Self { base, extension: None }
    }
}

impl From<Extension> for ExtendedEntry {
    fn from(extension: Extension) -> Self {
        let base = match &extension {
            Extension::FencingResult(result, _) => Entry::FencingNote(HistoryEntry::clone(result)),
            other => Entry::Rejected {
                why: format!("this entry needs feature level {}", other.level()).into(),
            },
        };
        Self { base, extension: Some(extension) }
    }
}

/// The extensible successor of [`Proposal`].
#[derive(Clone, Debug, PartialEq)]
pub struct ExtendedProposal {
    /// The proposal's ID and time, and [`ExtendedEntry::base`].
    pub base: Proposal,
    /// See [`ExtendedEntry::extension`].
    pub extension: Option<Extension>,
}

/// Repeats the fields of [`Proposal`], because `serde(flatten)` would change how socket addresses are decoded.
#[derive(Serialize, Deserialize)]
struct EncodedProposal<E, X> {
    id: ProposalId,
    settled_below: u64,
    at: WallTime,
    entry: E,
    #[serde(skip_serializing_if = "Option::is_none")]
    extension: Option<X>,
}

impl ExtendedProposal {
    /// A proposal that has not been sent yet.
    pub fn new(id: ProposalId, at: WallTime, entry: impl Into<ExtendedEntry>) -> Self {
        let ExtendedEntry { base: entry, extension } = entry.into();
        Self { base: Proposal { id, settled_below: 0, at, entry }, extension }
    }

    /// Encodes the proposal as MessagePack.
    ///
    /// # Errors
    /// Does not fail in practice, because all fields can be encoded.
    pub fn encode(&self) -> Result<Vec<u8>, CodecError> {
        let Proposal { id, settled_below, at, ref entry } = self.base;
        let extension = self.extension.as_ref();
        Ok(rmp_serde::to_vec_named(&EncodedProposal { id, settled_below, at, entry, extension })?)
    }

    /// Decodes a proposal of any feature level.
    ///
    /// # Errors
    /// Fails if the bytes are not a proposal that this release can read.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let EncodedProposal { id, settled_below, at, entry, extension } =
            rmp_serde::from_slice(bytes)?;
        Ok(Self { base: Proposal { id, settled_below, at, entry }, extension })
    }
}
