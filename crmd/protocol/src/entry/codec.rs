//! The bytes of a proposal.
//!
//! Releases up to 0.4.0 have two fields for the entry. The kinds of [`Extension`] are in the second, with a stand-in in
//! the first. Stored logs have that form for good, and a 0.4.0 peer reads no other.

use std::borrow::Cow;
use std::time::Duration;

use rota_fencing::{FenceCause, HistoryEntry};
use rota_types::{Incarnation, NodeId, Text, WallTime};
use serde::{Deserialize, Serialize};

use super::{
    CodecError, ConfigOutcome, ConfirmStopped, DispatchRequest, Entry, Proposal, ProposalId,
};
use crate::api_token::ApiTokenChange;
use crate::command::CommandRecord;
use crate::observations::{Interruption, PowerReading};
use crate::quorum_device::QuorumDevice;
use crate::rolling::RollingUpdate;
use crate::ticket::TicketUpdate;

#[derive(Serialize, Deserialize)]
struct EncodedProposal<'a> {
    id: ProposalId,
    settled_below: u64,
    at: WallTime,
    entry: Cow<'a, Entry>,
    #[serde(skip_serializing_if = "Option::is_none")]
    extension: Option<Extension>,
    #[serde(skip_serializing_if = "Option::is_none")]
    outcome: Option<Box<ConfigOutcome>>,
}

/// The second field. This list is complete: newer kinds of entry are in the first field.
#[derive(Serialize, Deserialize)]
enum Extension {
    /// The user who requested the entry in the first field.
    RequestedBy(Text),
    Ticket(TicketUpdate, Text),
    TicketExpired(Text, WallTime),
    ApiToken(ApiTokenChange, Text),
    ConfirmStopped(ConfirmStopped),
    FencingResult(Box<HistoryEntry>, FenceCause),
    AbsentAtColdStart(Vec<NodeId>, Incarnation),
    QuorumDevice(Option<Box<QuorumDevice>>, Text),
    Interruptions(Vec<Interruption>),
    PowerReadings(Vec<PowerReading>),
    PowerOffTime(NodeId, Duration),
    Validation(Box<DispatchRequest>),
    Rolling(Box<RollingUpdate>, Text),
    Command(Box<CommandRecord>),
}

/// Converts between the variants that [`Entry`] and [`Extension`] share.
macro_rules! shared_variants {
    ($($variant:ident($($field:ident),+)),+) => {
        impl Extension {
            fn from_entry(entry: &Entry) -> Option<Self> {
                match entry {
                    $(Entry::$variant($($field),+) => Some(Self::$variant($(Clone::clone($field)),+)),)+
                    _ => None,
                }
            }

            fn apply_to(self, proposal: &mut Proposal) {
                match self {
                    Self::RequestedBy(user) => proposal.requested_by = Some(user),
                    $(Self::$variant($($field),+) => proposal.entry = Entry::$variant($($field),+),)+
                }
            }
        }
    };
}

shared_variants!(
    Ticket(update, user),
    TicketExpired(id, expiry),
    ApiToken(change, user),
    ConfirmStopped(confirmation),
    FencingResult(job, cause),
    AbsentAtColdStart(nodes, incarnation),
    QuorumDevice(device, user),
    Interruptions(interruptions),
    PowerReadings(readings),
    PowerOffTime(node, time),
    Validation(request),
    Rolling(update, user),
    Command(record)
);

/// What the first field holds for an extension. 0.4.0 takes a fencing job's alert and history record from there.
fn stand_in(entry: &Entry) -> Entry {
    match entry.fencing_job() {
        Some(job) => Entry::FencingNote(job.clone()),
        None => Entry::Rejected { why: Text::default() },
    }
}

impl Proposal {
    /// Encodes the proposal as MessagePack.
    ///
    /// # Errors
    /// Does not fail in practice, because all fields can be encoded.
    pub fn encode(&self) -> Result<Vec<u8>, CodecError> {
        let (entry, extension) = match Extension::from_entry(&self.entry) {
            Some(extension) => (Cow::Owned(stand_in(&self.entry)), Some(extension)),
            None => {
                (Cow::Borrowed(&self.entry), self.requested_by.clone().map(Extension::RequestedBy))
            }
        };
        let (id, settled_below, at, outcome) =
            (self.id, self.settled_below, self.at, self.outcome.clone());
        Ok(rmp_serde::to_vec_named(&EncodedProposal {
            id,
            settled_below,
            at,
            entry,
            extension,
            outcome,
        })?)
    }

    /// Decodes a proposal of any release up to this one.
    ///
    /// # Errors
    /// Fails if the bytes are not a proposal that this release can read.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let EncodedProposal { id, settled_below, at, entry, extension, outcome } =
            rmp_serde::from_slice(bytes)?;
        let mut proposal = Self { settled_below, outcome, ..Self::new(id, at, entry.into_owned()) };
        if let Some(extension) = extension {
            extension.apply_to(&mut proposal);
        }
        Ok(proposal)
    }
}
