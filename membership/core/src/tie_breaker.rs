//! Decides through a shared store which of two voters may continue alone.
//!
//! Each node owns one [`Record`]. In an *exchange*, it may write its record, and then reads both. A node first requests
//! the claim, and holds it only if it then finds the peer's record clear. Each node writes before it reads, so at least
//! one of them sees the other's request. Claims never expire, so no clock is involved.
//!
//! The holder clears its claim once the peer has all its entries, and leaves a *floor*: a node whose Raft log does not
//! reach that position is outdated, and cannot win.

use serde::{Deserialize, Serialize};

/// The term and index of a Raft log entry. A log whose last entry compares at least equal to a committed entry has it.
pub type LogPosition = (u64, u64);

/// The state of a node's claim to vote alone.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Claim {
    /// The node does not vote alone.
    #[default]
    Clear,
    /// The node wants to vote alone, and has committed nothing that way.
    Requested,
    /// The node may have committed entries that its peer lacks.
    Held,
}

impl Claim {
    /// All states, each at the position of its [`Self::number`].
    pub const ALL: [Self; 3] = [Self::Clear, Self::Requested, Self::Held];

    /// The state's number in stored records.
    pub const fn number(self) -> u8 {
        self as u8
    }
}

/// One node's record in the tie-breaker. The default is the record of a new tie-breaker.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Record {
    /// Orders the node's writes. A store never lets a delayed write replace a later one.
    pub sequence: u64,
    /// The node's claim.
    pub claim: Claim,
    /// A committed position, which both nodes had when the claim was last clear.
    pub floor: LogPosition,
}

impl Record {
    /// The length of [`Self::to_bytes`].
    pub const LENGTH: usize = 25;

    /// The stored form: the claim's number, then the sequence, term and index in big-endian order.
    pub fn to_bytes(self) -> Vec<u8> {
        let numbers = [self.sequence, self.floor.0, self.floor.1].map(u64::to_be_bytes);
        [&[self.claim.number()], numbers.as_flattened()].concat()
    }

    /// Parses the stored form.
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (claim, numbers) = bytes.split_first()?;
        let (&[sequence, term, index], []) = numbers.as_chunks::<8>() else { return None };
        Some(Self {
            sequence: u64::from_be_bytes(sequence),
            claim: *Claim::ALL.get(usize::from(*claim))?,
            floor: (u64::from_be_bytes(term), u64::from_be_bytes(index)),
        })
    }
}

/// What a node needs from the tie-breaker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Demand {
    /// Nothing, but the peer may lack entries that this node has committed alone.
    Nothing,
    /// Nothing, and both nodes have this committed position, which covers all that this node has committed alone.
    Release(LogPosition),
    /// The claim, for a Raft log that ends at this position.
    Acquire(LogPosition),
    /// The node votes alone, after winning the claim or on an administrator's confirmation.
    Hold,
}

/// Whether a node may vote alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ClaimOutcome {
    /// That needs further exchanges.
    Undecided,
    /// It may.
    Won,
    /// The peer holds the claim.
    HeldByPeer,
    /// The node's Raft log lacks committed entries.
    Outdated,
}

/// One daemon's side of the protocol. The caller runs one exchange at a time.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Claimant {
    /// Whether this node keeps its request when both request the claim.
    wins_ties: bool,
    /// The last record that this daemon has tried to write.
    written: Option<Record>,
    /// This node's and the peer's record, if the last exchange has read them.
    read: Option<(Record, Record)>,
}

impl Claimant {
    /// A daemon that has just started. Exactly one of the two nodes `wins_ties`.
    pub const fn new(wins_ties: bool) -> Self {
        Self { wins_ties, written: None, read: None }
    }

    /// Begins an exchange, and returns the record to write in it.
    pub fn begin_exchange(&mut self, demand: Demand) -> Option<Record> {
        let write = self.next_write(demand);
        if write.is_some() {
            (self.written, self.read) = (write, None);
        }
        write
    }

    /// Takes this node's and the peer's record from an exchange; none if it failed.
    pub fn end_exchange(&mut self, records: Option<(Record, Record)>) {
        self.read = records;
        if let Some((own, _)) = records {
            // Another writer has used this node's record. Continue from there, as after a restart.
            self.written.take_if(|it| own != *it && own.sequence >= it.sequence);
        }
    }

    /// Whether the next exchange changes the claim, and so should not wait for the next periodic one.
    pub fn has_urgent_write(&self, demand: Demand) -> bool {
        let Some(((own, _), write)) = self.read.zip(self.next_write(demand)) else { return false };
        self.confirmed().is_none() || own.claim != write.claim
    }

    /// Whether a node whose Raft log ends at `log` may vote alone.
    pub fn outcome(&self, log: LogPosition) -> ClaimOutcome {
        match self.confirmed() {
            Some((_, peer)) if peer.claim == Claim::Held => ClaimOutcome::HeldByPeer,
            Some((own, peer)) if log < own.floor.max(peer.floor) => ClaimOutcome::Outdated,
            Some((own, _)) if own.claim == Claim::Held => ClaimOutcome::Won,
            Some(_) | None => ClaimOutcome::Undecided,
        }
    }

    /// This node's and the peer's record, if no write of this node can still change its own.
    pub fn confirmed(&self) -> Option<(Record, Record)> {
        self.read.filter(|(own, _)| Some(*own) == self.written)
    }

    fn next_write(&self, demand: Demand) -> Option<Record> {
        let Some((own, peer)) = self.confirmed() else {
            // A write is repeated until it is confirmed, so the previous daemon has left at most one in transit. Skip
            // its sequence number.
            let first =
                |(own, _): (Record, _)| Record { sequence: own.sequence.saturating_add(2), ..own };
            return self.written.or(self.read.map(first));
        };
        let (claim, floor) = match (demand, own.claim) {
            (Demand::Release(floor), _) => (Claim::Clear, floor),
            (Demand::Hold, _) | (_, Claim::Held) => (Claim::Held, own.floor),
            (Demand::Acquire(log), _) if self.outcome(log) == ClaimOutcome::Undecided => {
                let claim = match (own.claim, peer.claim) {
                    (Claim::Requested, Claim::Clear) => Claim::Held,
                    (Claim::Requested, _) if self.wins_ties => Claim::Requested,
                    (_, Claim::Clear) => Claim::Requested,
                    _ => Claim::Clear,
                };
                (claim, own.floor)
            }
            (Demand::Acquire(_) | Demand::Nothing, _) => (Claim::Clear, own.floor),
        };
        let next = Record { sequence: own.sequence.saturating_add(1), claim, floor };
        ((claim, floor) != (own.claim, own.floor)).then_some(next)
    }
}
