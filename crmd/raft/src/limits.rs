//! The replica's timeouts and size limits, each with its rationale.

/// One tick of the caller's clock, in milliseconds. Twenty wake-ups a second cost nothing that
/// can be measured and are fine enough for a fallback timer.
pub const TICK_MS: u64 = 50;

/// The election timeout (1 s), used when the failure detector reports nothing. It is also how long a follower refuses
/// votes after a leader's message, and the interval of Raft's quorum check.
pub const ELECTION_TICKS: u32 = 20;

/// The leader's heartbeat interval (250 ms). Failures are detected elsewhere, so it only renews the lease, four times
/// per election timeout.
pub const HEARTBEAT_TICKS: u32 = 5;

/// A snapshot is lost if its receiver answers heartbeats for this long (5 s) without acknowledging it.
pub const SNAPSHOT_RETRY_TICKS: u32 = 100;

/// The delay between the campaigns of successive candidates: 50 ms, or many LAN round trips.
pub const STAGGER_TICKS: u32 = 1;

/// The ticks between one replica's election attempts while the leader is known to be lost.
pub const RETRY_TICKS: u32 = 2;

/// How long a candidate that was not rejected waits for votes (1 s). It doubles after each timeout, because every vote
/// must be written to a possibly slow disk.
pub const CANDIDACY_TICKS: u32 = 20;

/// How many times [`CANDIDACY_TICKS`] is doubled at most, giving 16 s.
pub const CANDIDACY_DOUBLINGS: u32 = 4;

/// The number of fast election attempts after a leader is lost, before the normal timeout applies.
pub const FAST_CAMPAIGN_ATTEMPTS: u32 = 10;

/// How long a leader that stepped aside does not campaign (4 s). The others campaign after one to two election
/// timeouts.
pub const STEP_DOWN_PAUSE_TICKS: u32 = 80;

/// How long a node that may have been removed from the cluster does not campaign (1 s). That gives it time to ask its
/// peers, and can be renewed.
pub const CAMPAIGN_PAUSE_TICKS: u32 = 20;

/// A learner this close behind the commit index has caught up and may vote.
pub const CAUGHT_UP_ENTRIES: u64 = 16;

/// The maximum number of voters. Each commit waits for a majority, and 7 voters survive three failures.
pub const VOTERS_MAX: usize = 7;

/// The maximum number of members, including learners: the largest cluster that Rota is designed for.
pub const MEMBERS_MAX: usize = 128;

/// Entries kept below a snapshot, so that a follower that was away for a moment needs no snapshot.
pub const KEEP_ENTRIES: u64 = 1_000;

/// The number of entries since the last snapshot at which compaction is due.
pub const COMPACT_ENTRIES: u64 = 5_000;

/// The total size of the entries since the last snapshot at which compaction is due.
pub const COMPACT_BYTES: u64 = 8 << 20;

/// The maximum size of one proposal. A whole imported configuration must fit.
pub const PROPOSAL_BYTES_MAX: usize = 16 << 20;

/// The maximum size of the entries in one append message. A larger entry is sent alone.
pub const APPEND_BYTES: u64 = 256 << 10;

/// The maximum number of unacknowledged append messages per follower.
pub const INFLIGHT_MESSAGES: usize = 64;

/// The maximum total size of a leader's uncommitted entries.
pub const UNCOMMITTED_BYTES_MAX: u64 = 64 << 20;

/// The maximum total size of the committed entries in one raft-rs `Ready`.
pub const COMMITTED_BYTES: u64 = 1 << 20;

/// The maximum size of a peer message, including snapshots. Larger messages are dropped before decoding.
pub const MESSAGE_BYTES_MAX: usize = 256 << 20;

/// A new leader that has not committed within this time has no majority. It allows for slow disks.
pub const FIRST_COMMIT_TIMEOUT_TICKS: u64 = 5_000 / TICK_MS;

/// The window for recent Raft messages from a peer. It is longer than the heartbeat interval, and shorter than the
/// failure detection time (0.4 s).
pub const RECENT_CONTACT_TICKS: u64 = 6;
