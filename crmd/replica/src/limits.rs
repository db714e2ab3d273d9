//! Every bound of this crate, with its reason.

pub use crate::compat::limits_aliases::*;

/// One tick of the caller's clock, in milliseconds. Twenty wake-ups a second cost nothing that
/// can be measured and are fine enough for a fallback timer.
pub const TICK_MS: u64 = 50;

/// Without the detector's help a follower waits this long (1 s) before it campaigns; also the
/// time for which a follower that heard its leader refuses others, and raft's quorum check.
pub const ELECTION_TICKS: u32 = 20;

/// The leader's heartbeat interval (250 ms). Failures are detected elsewhere, so it only renews the lease, four times
/// per election timeout.
pub const HEARTBEAT_TICKS: u32 = 5;

/// A snapshot is lost if its receiver answers heartbeats for this long (5 s) without acknowledging it.
pub const SNAPSHOT_RETRY_TICKS: u32 = 100;

/// Ticks between the campaigns of neighbouring ranks: 50 ms, many round trips of a LAN.
pub const STAGGER_TICKS: u32 = 1;

/// Ticks between two attempts of one replica while the leader is known to be lost.
pub const RETRY_TICKS: u32 = 2;

/// How long a candidate that was not rejected waits for votes (1 s). It doubles after each timeout, because every vote
/// must be written to a possibly slow disk.
pub const CANDIDACY_TICKS: u32 = 20;

/// How often that wait is doubled: 16 s.
pub const CANDIDACY_DOUBLINGS: u32 = 4;

/// Fast attempts after the loss of a leader; then raft's slow timer takes over.
pub const FAST_CAMPAIGN_ATTEMPTS: u32 = 10;

/// How long a leader that stepped aside does not campaign (4 s). The others campaign after one to two election
/// timeouts.
pub const STEP_DOWN_PAUSE_TICKS: u32 = 80;

/// How long a node that may have been removed from the cluster does not campaign (1 s). That gives it time to ask its
/// peers, and can be renewed.
pub const CAMPAIGN_PAUSE_TICKS: u32 = 20;

/// A learner this close behind the commit index has caught up and may vote.
pub const CAUGHT_UP_ENTRIES: u64 = 16;

/// Voting members. Each commit waits for the majority of them, and 7 survive three failures.
pub const VOTERS_MAX: usize = 7;

/// All members, learners included: the largest cluster that is planned for.
pub const MEMBERS_MAX: usize = 128;

/// Entries kept below a snapshot, so that a follower that was away for a moment needs no snapshot.
pub const KEEP_ENTRIES: u64 = 1_000;

/// After this many entries since the last snapshot a new one is worth its cost.
pub const COMPACT_ENTRIES: u64 = 5_000;

/// The same, in bytes of entries.
pub const COMPACT_BYTES: u64 = 8 << 20;

/// One proposal. A whole imported configuration must fit.
pub const PROPOSAL_BYTES_MAX: usize = 16 << 20;

/// Entries in one append message; a single larger entry still goes alone.
pub const APPEND_BYTES: u64 = 256 << 10;

/// Append messages on the way to one follower.
pub const INFLIGHT_MESSAGES: usize = 64;

/// Entries that a leader holds without having committed them.
pub const UNCOMMITTED_BYTES_MAX: u64 = 64 << 20;

/// Committed entries handed out in one round.
pub const COMMITTED_BYTES: u64 = 1 << 20;

/// A message from a peer, snapshot included; larger ones are dropped before decoding.
pub const MESSAGE_BYTES_MAX: usize = 256 << 20;

/// A new leader that has not committed within this time has no majority. It allows for slow disks.
pub const FIRST_COMMIT_TIMEOUT_TICKS: u64 = 5_000 / TICK_MS;

/// The window for recent Raft messages from a peer. It is longer than the heartbeat interval, and shorter than the
/// failure detection time (0.4 s).
pub const RECENT_CONTACT_TICKS: u64 = 6;
