//! Every limit of a node, with the reason for its number.

use std::time::Duration;

pub use rota_protocol::limits::*;

pub use crate::compat::RECHECK;

/// An uncommitted proposal is resent after this long. Duplicates are harmless (see [`crate::state::ClusterState`]).
pub const RESEND_PROPOSAL: Duration = Duration::from_millis(400);

/// How many no-op changes may wait for a leadership check. Further ones go through the log.
pub const UNCHANGED_MAX: usize = 256;

/// How many clients of one node may wait for a change, and how many for the cluster to be idle.
pub const CLIENTS_MAX: usize = 1_024;

/// An unacknowledged action request is resent after this long.
pub const RESEND_ORDER: Duration = Duration::from_millis(400);

/// How long after its timeout an acknowledged request is abandoned. It may be queued behind hung operations of the same
/// resource.
pub const UNANSWERED: Duration = Duration::from_secs(60);

/// How long a leader that is shutting down waits for a successor.
pub const HAND_OVER_PATIENCE: Duration = Duration::from_secs(3);

/// How often a node with an empty store asks to be added to Raft.
pub const RESEND_SEAT: Duration = Duration::from_millis(300);

/// How often a new DC repeats its query for in-flight actions.
pub const RESEND_SYNC: Duration = Duration::from_millis(200);

/// How many earlier incarnations of each node are kept to deduplicate proposals. More restarts within one message delay
/// are unlikely.
pub const REMEMBERED_LIVES: usize = 3;

/// The maximum number of unused join tokens; the oldest are dropped first.
pub const TOKENS_MAX: usize = 64;

/// The maximum number of keys in use: heartbeats are decrypted with the newest and three older ones.
pub const KEYS_IN_USE_MAX: usize = 4;

/// An unconfirmed key rotation step is repeated after this long; the disk may have been full.
pub const RESEND_KEYS: Duration = Duration::from_secs(5);

/// An unanswered link test is repeated after this long.
pub const RESEND_TRIAL: Duration = Duration::from_secs(1);

/// An uncommitted feature level announcement is repeated after this long.
pub const RESEND_LEVEL: Duration = Duration::from_secs(5);

/// An uncommitted record of devices that control the wrong host is proposed again after this long.
pub const RESEND_STRANGERS: Duration = Duration::from_secs(1);

/// How many finished action requests a node remembers, to recognize duplicates.
pub const REMEMBERED_ORDERS: usize = 4_096;

/// How many fence device attempts a node remembers, to answer duplicates. Far fewer run at once.
pub const REMEMBERED_ATTEMPTS: usize = 256;

/// When the first slot of a two-node fence race begins.
pub const RACE_PATIENCE: Duration = rota_fencing::two_node::GRACE;

/// When the second slot begins.
pub const RACE_HANDICAP: Duration = RACE_PATIENCE.saturating_add(rota_fencing::two_node::SLOT);

/// How long after the start of a fence race its ARP check is valid; the network may recover.
pub const ROLL_CALL_HOLDS: Duration = Duration::from_millis(500);

/// The length of a slot with cloud fence agents.
pub const RACE_HANDICAP_OF_CLOUDS: Duration = rota_fencing::two_node::CLOUD_SLOT;

/// The initial delay before a failed two-node fencing is retried. It doubles, because BMCs lock out repeated attempts.
pub const RACE_AGAIN: Duration = Duration::from_secs(2);

/// How soon unreachable devices are queried again. That causes no lockout, and both nodes must notice their return at
/// about the same time.
pub const RACE_LOOKS_AGAIN: Duration = Duration::from_secs(1);

/// The longest [`RACE_AGAIN`].
pub const RACE_AGAIN_MAX: Duration = Duration::from_secs(60);

/// How long clients wait while one of two nodes cannot fence its peer.
pub const RACE_IS_LONG: Duration = Duration::from_secs(10);

/// How long without a quorum before this node acts on `no-quorum-policy`. An election after the
/// loss of a leader takes some 100 ms and must not stop services; others take over only after
/// this node has been fenced, so that waiting costs no safety where fencing is on.
pub const QUORUM_GRACE: Duration = Duration::from_millis(1_500);

/// [`QUORUM_GRACE`] while a majority's heartbeats arrive and fencing is enabled. Slow disks on the other nodes, during
/// a backup for example, delay the election and should not stop services here.
pub const SLOW_DISKS_GRACE: Duration = Duration::from_secs(8);

/// How often a node looks for resources that it started but that are in neither the configuration nor the history. The
/// check takes microseconds.
pub const STRAYS_EVERY: Duration = Duration::from_secs(2);

/// The timeout in milliseconds for probing such a resource: the default of a probe.
pub const LOOK_TIMEOUT_MS: u32 = 20_000;

/// The initial delay before a stop that failed without quorum is retried. It doubles up to [`RETRY_STOP_MAX`].
pub const RETRY_STOP: Duration = Duration::from_secs(2);

/// See [`RETRY_STOP`]. Every attempt is logged when quorum returns.
pub const RETRY_STOP_MAX: Duration = Duration::from_secs(120);

/// How many transitions may follow each other immediately. The next waits for [`CALM_DOWN`], so that a transition loop
/// cannot saturate the host.
pub const PLANS_IN_A_ROW: u32 = 50;

/// See [`PLANS_IN_A_ROW`].
pub const CALM_DOWN: Duration = Duration::from_secs(1);

/// A scheduler run that takes longer is reported. The largest supported cluster needs a quarter of this.
pub const PLAN_PATIENCE: Duration = Duration::from_secs(4);

/// So many starts of a resource on a node may follow each other closely before the next waits.
pub const RESTARTS_AT_ONCE: u32 = 4;

/// Starts count as consecutive if they are closer than this plus the current back-off.
pub const RESTARTS_IN_A_ROW_WITHIN: Duration = Duration::from_secs(2);

/// The initial back-off for consecutive starts. It doubles up to [`RESTART_PAUSE_MAX`].
pub const RESTART_PAUSE: Duration = Duration::from_millis(100);

/// See [`RESTART_PAUSE`].
pub const RESTART_PAUSE_MAX: Duration = Duration::from_secs(10);

/// How long a cancelled fencing may take to show an effect: the device has to act, and the loss has to be committed.
pub const MAY_HAVE_HIT: Duration = Duration::from_secs(5);

/// How long the executor of a power-off waits for a leader to request the power-on. An election takes a fraction of
/// this.
pub const OWED_ON_PATIENCE: Duration = Duration::from_secs(5);

/// How soon a failed unfencing is retried. Resources wait for it.
pub const LET_IN_PAUSE: Duration = Duration::from_secs(5);

/// A failed power-on is retried after twice this delay, which doubles up to [`OWED_ON_PAUSE_MAX`].
pub const OWED_ON_PAUSE: Duration = Duration::from_secs(5);

/// See [`OWED_ON_PAUSE`].
pub const OWED_ON_PAUSE_MAX: Duration = Duration::from_secs(60);

/// How long other lost nodes are awaited after one has returned. After a switch restart, hosts reconnect some
/// heartbeats apart.
pub const RETURNS_TOGETHER: Duration = Duration::from_millis(500);

/// Only the first return within this time causes a wait, so that a flapping link cannot block the cluster.
pub const RETURNS_AGAIN: Duration = Duration::from_secs(5);

/// How long a member may take to accept the heartbeats of new nodes. It exceeds the longest probation in
/// `rota_membership`.
pub const TRUSTS_WITHIN: Duration = Duration::from_secs(12);

/// How often the power-on is repeated after an unanswered power-off, which a slow BMC may execute minutes later.
pub const OWED_ON_AGAIN: u32 = 4;

/// How long a host may take to boot before its power-on is repeated.
pub const BOOTS_WITHIN: Duration = Duration::from_secs(20);

/// For how many seconds after a power-on it may be repeated automatically.
pub const ON_AGAIN_WITHIN_S: i64 = 120;

/// After how many seconds a pending power-on is saved again. A restarted daemon trusts it only for
/// [`ON_AGAIN_WITHIN_S`].
pub const OWED_ON_RENEWED_S: u64 = 20;

/// How long a slow BMC may take to execute an abandoned command, even after the host has been powered on again.
pub const SLOW_CARD_MAX: Duration = Duration::from_secs(60);

/// How long a member that reaches only some of its peers is awaited. It exceeds the probation of a peer that was lost.
pub const HEARS_AGAIN: Duration = Duration::from_secs(2);

/// An event loop that was inactive for this long has stalled. It wakes twenty times a second, and peers consider it
/// lost at about this time.
pub const STOOD_STILL: Duration = Duration::from_millis(400);

/// After a stall of this length, peers have declared the node lost even if its heartbeats continued.
pub const GIVEN_UP: Duration = Duration::from_secs(3);

/// How long a node is assumed to be processing its backlog after such a stall.
pub const BACKLOG: Duration = Duration::from_millis(400);

/// How long a new leader without a majority's heartbeats delays its first transition: a little more than
/// `rota_membership::Timing::steady`.
pub const REGROUPS: Duration = Duration::from_millis(1_500);

/// A failed scheduler run is retried after this long, even without a change.
pub const FAILED_PLANNER_PAUSE: Duration = Duration::from_secs(30);

/// A node with heartbeats counts as lost if it leaves Raft, an action request or a `Sync` unanswered for this long. It
/// equals `rota_membership::Timing::stall`.
pub const STANDS_STILL: Duration = Duration::from_secs(3);

/// A node that has not answered Raft for this long has missed two Raft heartbeats. Its vote is not counted on when
/// another member is to be fenced.
pub const FALTERS: Duration = Duration::from_millis(600);

/// Replaces [`STANDS_STILL`] while a snapshot is in transit, which delays all later messages on the stream, and while a
/// new daemon opens its log, which may be large or on a slow disk.
pub const LEARNS_STILL: Duration = Duration::from_secs(30);

/// How long a node that fell behind must keep up before it rejoins. The time doubles with each failure, because every
/// return could end in another fencing.
pub const FOLLOWS_AGAIN: Duration = Duration::from_secs(2);

/// How far a member's log may lag behind the DC's. A member that lags more is soon removed ([`STANDS_STILL`]).
pub const BEHIND_THE_DC: Duration = Duration::from_secs(5);

/// See [`FOLLOWS_AGAIN`].
pub const FOLLOWS_AGAIN_MAX: Duration = Duration::from_secs(60);

/// The number of failures beyond which [`FOLLOWS_AGAIN`] stops growing.
pub const FALLS_REMEMBERED: u32 = 8;

/// A request that is not resent within this time is no longer awaited. Open requests are resent every [`RESEND_ORDER`].
pub const OWED_NO_MORE: Duration = Duration::from_millis(1_500);

/// The most that one round of the loop counts towards peers' deadlines: a little over a tick. After a longer local
/// stall their answers may be queued.
pub const STEP_MAX: Duration = Duration::from_millis(150);

/// The maximum number of a transition's actions that are sent for the history.
pub const PLAN_ACTIONS_TOLD: usize = 200;

/// How long the removal of a node may take to commit.
pub const REMOVED_WITHIN: Duration = Duration::from_secs(60);

/// How often the watchdog is fed: several times within its shortest timeout, even across an election.
pub const FEED_EVERY: Duration = Duration::from_millis(400);

/// A watchdog that has not fired this long after its timeout is broken.
pub const BITES_WITHIN: Duration = Duration::from_secs(1);

/// How long a manual fencing request may wait for its commit. It is shorter than the client's timeout.
pub const FENCE_WISH_HOLDS: Duration = Duration::from_secs(20);
