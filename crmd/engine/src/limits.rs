//! A node's limits and timeouts, each with the reason for its value.

use std::time::Duration;

pub use rota_protocol::limits::*;

/// An uncommitted proposal is resent after this long. Duplicates are harmless (see [`crate::state::ClusterState`]).
pub const RESEND_PROPOSAL: Duration = Duration::from_millis(400);

/// How many no-op changes may wait for a leadership check. Further ones go through the log.
pub const PENDING_NO_OPS_MAX: usize = 256;

/// How many clients of one node may wait for a change, and how many for the cluster to be idle.
pub const CLIENTS_MAX: usize = 1_024;

/// An unacknowledged action request is resent after this long.
pub const RESEND_ACTION_REQUEST: Duration = Duration::from_millis(400);

/// How long after its timeout an acknowledged request is abandoned. It may be queued behind hung operations of the same
/// resource.
pub const ACTION_RESULT_GRACE: Duration = Duration::from_secs(60);

/// How long a leader that is shutting down waits for a successor.
pub const LEADER_TRANSFER_TIMEOUT: Duration = Duration::from_secs(3);

/// How often a node with an empty store asks to be added to Raft.
pub const RESEND_RAFT_JOIN: Duration = Duration::from_millis(300);

/// How often a new DC repeats its query for in-flight actions.
pub const RESEND_SYNC: Duration = Duration::from_millis(200);

/// How many earlier incarnations of each node are kept to deduplicate proposals. More restarts within one message delay
/// are unlikely.
pub const REMEMBERED_INCARNATIONS: usize = 3;

/// The maximum number of unused join tokens; the oldest are dropped first.
pub const TOKENS_MAX: usize = 64;

/// The maximum number of keys in use: heartbeats are decrypted with the newest and three older ones.
pub const KEYS_IN_USE_MAX: usize = 4;

/// An unconfirmed key rotation step is repeated after this long; the disk may have been full.
pub const RESEND_KEYS: Duration = Duration::from_secs(5);

/// An unanswered link test is repeated after this long.
pub const RESEND_LINK_TEST: Duration = Duration::from_secs(1);

/// An uncommitted record of devices that control the wrong host is proposed again after this long.
pub const RESEND_MISWIRED_DEVICES: Duration = Duration::from_secs(1);

/// How many finished action requests a node remembers, to recognize duplicates.
pub const REMEMBERED_REQUESTS: usize = 4_096;

/// How many fence device attempts a node remembers, to answer duplicates. Far fewer run at once.
pub const REMEMBERED_ATTEMPTS: usize = 256;

/// The delay from the loss of contact to the first time slot of a two-node fence race.
pub const RACE_FIRST_SLOT_DELAY: Duration = rota_fencing::two_node::GRACE;

/// How long after the start of a fence race its ARP check is valid; the network may recover.
pub const ARP_CHECK_VALIDITY: Duration = Duration::from_millis(500);

/// The initial delay before a failed two-node fencing is retried. It doubles, because BMCs lock out repeated attempts.
pub const RACE_RETRY_DELAY: Duration = Duration::from_secs(2);

/// The interval between queries of unreachable fence devices in a fence race. It is short because such queries cause no
/// lockout, and both nodes must notice the devices' return at about the same time.
pub const RACE_QUERY_INTERVAL: Duration = Duration::from_secs(1);

/// The longest [`RACE_RETRY_DELAY`].
pub const RACE_RETRY_DELAY_MAX: Duration = Duration::from_secs(60);

/// How long this node may lack quorum before it applies `no-quorum-policy`. An election after a leader's loss takes
/// about 100 ms and must not stop services. With fencing enabled the wait is safe, because other nodes take over only
/// after fencing this one.
pub const QUORUM_GRACE: Duration = Duration::from_millis(1_500);

/// How long writes of transient attributes wait for quorum to return. It outlasts a blip, and not the usual timeout of
/// the monitor that writes them.
pub(crate) const BLIP_ATTRIBUTE_TIMEOUT: Duration = Duration::from_secs(9);

/// How long before its watchdog expires a node without quorum begins to stop its resources. It includes the time to
/// notice the loss of quorum.
pub(crate) const WATCHDOG_STOP_TIME: Duration = Duration::from_millis(4_500);

/// Replaces [`QUORUM_GRACE`] while a majority's heartbeats arrive and fencing is enabled. Slow disks on the other
/// nodes, during a backup for example, delay the election and should not stop services on this node.
pub const SLOW_DISKS_GRACE: Duration = Duration::from_secs(8);

/// The timeout in milliseconds for probing an orphaned resource, equal to the default probe timeout.
pub const ORPHAN_PROBE_TIMEOUT_MS: u32 = 20_000;

/// The initial delay before a stop that failed without quorum is retried. It doubles up to [`RETRY_STOP_MAX`].
pub const RETRY_STOP: Duration = Duration::from_secs(2);

/// The upper limit of the [`RETRY_STOP`] delay. Every stop attempt is logged when quorum returns.
pub const RETRY_STOP_MAX: Duration = Duration::from_secs(120);

/// How many transitions may follow each other immediately. The next waits for [`TRANSITION_BACKOFF`], so that a transition loop
/// cannot saturate the host.
pub const TRANSITION_BURST_MAX: u32 = 50;

/// The delay before the next transition after [`TRANSITION_BURST_MAX`] back-to-back transitions.
pub const TRANSITION_BACKOFF: Duration = Duration::from_secs(1);

/// A scheduler run longer than this is logged as slow. The largest supported cluster needs a quarter of it.
pub const SLOW_SCHEDULER_THRESHOLD: Duration = Duration::from_secs(4);

/// How long the DC leaves it to `rota resource restart` to remove its bans after the stop. The command must have seen
/// the stop by then, or it reports that there was none.
pub const ABANDONED_RESTART_WAIT: Duration = Duration::from_secs(5);

/// How many times a resource may start on a node in quick succession before further starts are delayed.
pub const RESTART_BURST_MAX: u32 = 4;

/// Starts count as consecutive if they are closer than this plus the current back-off.
pub const RESTART_BURST_WINDOW: Duration = Duration::from_secs(2);

/// The initial back-off for consecutive starts. It doubles up to [`RESTART_PAUSE_MAX`].
pub const RESTART_PAUSE: Duration = Duration::from_millis(100);

/// The upper limit of the [`RESTART_PAUSE`] back-off between consecutive starts.
pub const RESTART_PAUSE_MAX: Duration = Duration::from_secs(10);

/// How long a cancelled fencing may take to show an effect: the device has to act, and the loss has to be committed.
pub const CANCELLED_FENCING_GRACE: Duration = Duration::from_secs(5);

/// How long the executor of a power-off waits for a leader to request the power-on. An election takes a fraction of
/// this.
pub const POWER_ON_TAKEOVER_DELAY: Duration = Duration::from_secs(5);

/// How soon a failed unfencing is retried. Resources wait for it.
pub const UNFENCE_RETRY_DELAY: Duration = Duration::from_secs(5);

/// A failed power-on is retried after twice this delay, which doubles up to [`POWER_ON_RETRY_DELAY_MAX`].
pub const POWER_ON_RETRY_DELAY: Duration = Duration::from_secs(5);

/// The upper limit of the delay between power-on retries; see [`POWER_ON_RETRY_DELAY`].
pub const POWER_ON_RETRY_DELAY_MAX: Duration = Duration::from_secs(60);

/// How long the DC waits for other lost nodes after one has returned. After a switch restart, hosts reconnect a few
/// heartbeats apart.
pub const REJOIN_GRACE: Duration = Duration::from_millis(500);

/// The minimum time between two [`REJOIN_GRACE`] waits, so that a flapping link cannot block the cluster.
pub const REJOIN_GRACE_COOLDOWN: Duration = Duration::from_secs(5);

/// How long a member may take to accept the heartbeats of new nodes. It exceeds the longest probation in
/// `rota_membership`.
pub const NEW_PEER_GRACE: Duration = Duration::from_secs(12);

/// How often the power-on is repeated after an unanswered power-off, which a slow BMC may execute minutes later.
pub const POWER_ON_REPEATS: u32 = 4;

/// How long a host may take to boot before its power-on is repeated.
pub const BOOT_TIMEOUT: Duration = Duration::from_secs(20);

/// The period in seconds after a power-on during which it may be repeated automatically.
pub const POWER_ON_REPEAT_WINDOW_S: i64 = 120;

/// The interval in seconds at which pending power-ons are saved again. A restarted daemon trusts the saved state only
/// for [`POWER_ON_REPEAT_WINDOW_S`].
pub const POWER_ON_SAVE_INTERVAL_S: u64 = 20;

/// How long a slow BMC may take to execute an abandoned command, even after the host has been powered on again.
pub const BMC_COMMAND_DELAY_MAX: Duration = Duration::from_secs(60);

/// How long the DC waits before it removes a member that reaches only some of its peers. The time exceeds the heartbeat
/// probation of a peer that was lost.
pub const PARTIAL_CONNECTIVITY_GRACE: Duration = Duration::from_secs(2);

/// An event loop that was inactive for this long has stalled. It wakes twenty times a second, and peers consider it
/// lost at about this time.
pub const LOOP_STALL_THRESHOLD: Duration = Duration::from_millis(400);

/// After a stall of this length, peers have declared the node lost even if its heartbeats continued.
pub const LOOP_STALL_LOST_AFTER: Duration = Duration::from_secs(3);

/// How long a node is assumed to be processing queued messages after a stall of [`LOOP_STALL_LOST_AFTER`].
pub const BACKLOG_GRACE: Duration = Duration::from_millis(400);

/// How long a leader that was just elected, or unable to commit, waits for lost nodes that are reconnecting: a little
/// more than `rota_membership::Timing::steady`.
pub const NEW_LEADER_GRACE: Duration = Duration::from_millis(1_500);

/// A failed scheduler run is retried after this long, even without a change.
pub const FAILED_PLANNER_PAUSE: Duration = Duration::from_secs(30);

/// A node with heartbeats counts as lost if it leaves Raft, an action request or a `Sync` unanswered for this long. It
/// equals `rota_membership::Timing::stall`.
pub const PEER_RESPONSE_TIMEOUT: Duration = Duration::from_secs(3);

/// A node that has not answered Raft for this long has missed two Raft heartbeats. Its vote is not counted on when
/// another member is to be fenced.
pub const VOTER_SILENCE_MAX: Duration = Duration::from_millis(600);

/// Replaces [`PEER_RESPONSE_TIMEOUT`] while a snapshot is in transit, which delays all later messages on the stream, and while a
/// new daemon opens its log, which may be large or on a slow disk.
pub const RESYNC_TIMEOUT: Duration = Duration::from_secs(30);

/// How long a node that fell behind must keep up before it rejoins. The time doubles with each failure, because every
/// return could end in another fencing.
pub const REJOIN_PROBATION: Duration = Duration::from_secs(2);

/// How far a member's log may lag behind the DC's. A member that lags more is soon removed ([`PEER_RESPONSE_TIMEOUT`]).
pub const MEMBER_LAG_MAX: Duration = Duration::from_secs(5);

/// The upper limit of [`REJOIN_PROBATION`], the time that a lagging node must keep up before it rejoins.
pub const REJOIN_PROBATION_MAX: Duration = Duration::from_secs(60);

/// The number of failures beyond which [`REJOIN_PROBATION`] stops growing.
pub const PROBATION_DOUBLINGS_MAX: u32 = 8;

/// A request that is not resent within this time is no longer awaited. Open requests are resent every [`RESEND_ACTION_REQUEST`].
pub const AWAITED_REPLY_EXPIRY: Duration = Duration::from_millis(1_500);

/// The most time that one event loop iteration counts towards peers' deadlines: a little over a tick. After a longer
/// local stall, their answers may still be queued.
pub const ROUND_ELAPSED_MAX: Duration = Duration::from_millis(150);

/// The maximum number of actions in the transition summary that is sent for the event history.
pub const SUMMARY_ACTIONS_MAX: usize = 200;

/// How long the removal of a node may take to commit.
pub const NODE_REMOVAL_TIMEOUT: Duration = Duration::from_secs(60);

/// How often the watchdog is fed: several times within its shortest timeout, even across an election.
pub const WATCHDOG_FEED_INTERVAL: Duration = Duration::from_millis(400);

/// A watchdog that has not fired this long after its timeout is broken.
pub const WATCHDOG_RESET_GRACE: Duration = Duration::from_secs(1);

/// How long a manual fencing request may wait for its commit. It is shorter than the client's timeout.
pub const FENCE_REQUEST_TIMEOUT: Duration = Duration::from_secs(20);
