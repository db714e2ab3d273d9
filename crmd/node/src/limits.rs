//! Every limit of a node, with the reason for its number.

use std::time::Duration;

pub use crate::compat::RECHECK;

/// A proposal that the log has not shown for this long is sent again; duplicates are harmless
/// (see [`crate::state::ClusterState`]), silence is not.
pub const RESEND_PROPOSAL: Duration = Duration::from_millis(400);

/// Changes that change nothing whose answer may wait for the proof that the leader still leads; more
/// go into the log like any other.
pub const UNCHANGED_MAX: usize = 256;

/// Clients of one node whose changes, and clients whose question for idleness, may wait at once.
pub const CLIENTS_MAX: usize = 1_024;

/// What a proposal has beside its entry, names of fields included, is less than this.
pub const PROPOSAL_HEAD_BYTES: usize = 256;

/// Clocks that are so few seconds apart count as the same: whole seconds and the way of a message
/// make up for as much.
pub const SAME_CLOCK_S: u64 = 2;

/// An order that its node has not acknowledged for this long is sent again.
pub const RESEND_ORDER: Duration = Duration::from_millis(400);

/// An order that a node has taken is answered so long after its timeout, if ever: others of the same
/// resource may stand before it in the line there, and hang.
pub const UNANSWERED: Duration = Duration::from_secs(60);

/// A leader that leaves waits this long for another to take over; then it goes all the same.
pub const HAND_OVER_PATIENCE: Duration = Duration::from_secs(3);

/// A node with an empty store asks again to be let learn after this long.
pub const RESEND_SEAT: Duration = Duration::from_millis(300);

/// A new DC asks again who has what in flight after this long without an answer.
pub const RESEND_SYNC: Duration = Duration::from_millis(200);

/// Lives of each node before the newest of which the state knows what they proposed: a daemon that
/// was restarted so often within the time of a message on its way is not worth more.
pub const REMEMBERED_LIVES: usize = 3;

/// Join secrets that may wait at once; the oldest go first.
pub const TOKENS_MAX: usize = 64;

/// Keys that somebody may still use at once: heartbeats are opened with the newest and three older ones.
pub const KEYS_IN_USE_MAX: usize = 4;

/// A host that has not said that it follows a change of keys is asked again after this long: its disk
/// may have been full.
pub const RESEND_KEYS: Duration = Duration::from_secs(5);

/// A host that has not said whether it can do with other links is asked again after this long.
pub const RESEND_TRIAL: Duration = Duration::from_secs(1);

/// A node whose level the log does not hold says it again after this long.
pub const RESEND_LEVEL: Duration = Duration::from_secs(5);

/// What the log does not hold of fence devices that switch another host is said again after this long.
pub const RESEND_STRANGERS: Duration = Duration::from_secs(1);

/// Finished orders whose outcome a node remembers, should the order be repeated.
pub const REMEMBERED_ORDERS: usize = 4_096;

/// Attempts at fence devices that a node remembers, should their answers be asked for again: many
/// more than run at once.
pub const REMEMBERED_ATTEMPTS: usize = 256;

/// When the first slot of a two-node fence race begins.
pub const RACE_PATIENCE: Duration = rota_fencing::two_node::GRACE;

/// When the second slot begins.
pub const RACE_HANDICAP: Duration = RACE_PATIENCE.saturating_add(rota_fencing::two_node::SLOT);

/// For so long after the beginning of a race its roll call says that the other one cannot shoot: cables come back.
pub const ROLL_CALL_HOLDS: Duration = Duration::from_millis(500);

/// The length of a slot with cloud fence agents.
pub const RACE_HANDICAP_OF_CLOUDS: Duration = rota_fencing::two_node::CLOUD_SLOT;

/// When no device could prove the other one of two off they are asked again after this pause, which doubles: a card
/// that is tried ever again locks its users out.
pub const RACE_AGAIN: Duration = Duration::from_secs(2);

/// How soon devices that were not reached at all are looked at again. They lock nobody out for that, and both of two
/// have to notice at about the same time that they are back.
pub const RACE_LOOKS_AGAIN: Duration = Duration::from_secs(1);

/// The longest [`RACE_AGAIN`].
pub const RACE_AGAIN_MAX: Duration = Duration::from_secs(60);

/// Clients of a node that cannot prove the other one of two off wait for so long.
pub const RACE_IS_LONG: Duration = Duration::from_secs(10);

/// How long without a quorum before this node acts on `no-quorum-policy`. An election after the
/// loss of a leader takes some 100 ms and must not stop services; others take over only after
/// this node has been fenced, so that waiting costs no safety where fencing is on.
pub const QUORUM_GRACE: Duration = Duration::from_millis(1_500);

/// The same while heartbeats of a majority arrive, and fencing is on: the disks of the others are slow, and there
/// is a leader again when they have written what they owe. (A backup of two hosts stopped all services of the
/// third one.)
pub const SLOW_DISKS_GRACE: Duration = Duration::from_secs(8);

/// How often a node compares what was begun on it with what the log knows: a service that is in neither
/// the configuration nor the history runs on for so long, and comparing costs microseconds.
pub const STRAYS_EVERY: Duration = Duration::from_secs(2);

/// Milliseconds for the agent that looks for such a service, as a probe has by default.
pub const LOOK_TIMEOUT_MS: u32 = 20_000;

/// A stop that failed while this node is alone is tried again after this long, then after twice as
/// long, and so on up to [`RETRY_STOP_MAX`].
pub const RETRY_STOP: Duration = Duration::from_secs(2);

/// See [`RETRY_STOP`]. Each attempt is told to the log when it can be reached again.
pub const RETRY_STOP_MAX: Duration = Duration::from_secs(120);

/// Plans in a row that may change nothing but be followed by another at once. Beyond this the
/// next plan waits for [`CALM_DOWN`]: a loop must not eat the host.
pub const PLANS_IN_A_ROW: u32 = 50;

/// See [`PLANS_IN_A_ROW`].
pub const CALM_DOWN: Duration = Duration::from_secs(1);

/// A plan that takes longer than this is reported. The largest cluster that is built for needs a
/// quarter of it.
pub const PLAN_PATIENCE: Duration = Duration::from_secs(4);

/// So many starts of a resource on a node may follow each other closely before the next waits.
pub const RESTARTS_AT_ONCE: u32 = 4;

/// Starts that are closer to each other than this (and the pause before the second) are in a row:
/// what fails later than that has worked.
pub const RESTARTS_IN_A_ROW_WITHIN: Duration = Duration::from_secs(2);

/// The first pause before a start that follows others closely; each further one is twice as long,
/// up to [`RESTART_PAUSE_MAX`].
pub const RESTART_PAUSE: Duration = Duration::from_millis(100);

/// See [`RESTART_PAUSE`].
pub const RESTART_PAUSE_MAX: Duration = Duration::from_secs(10);

/// For so long after its fencing was called off a member may yet turn out to be off: a card has to act, and the
/// silence has to come into the log.
pub const MAY_HAVE_HIT: Duration = Duration::from_secs(5);

/// How long after a node was switched off for a reboot whoever drove the device waits for a leader
/// that sees to the "on". An election takes a fraction of it.
pub const OWED_ON_PATIENCE: Duration = Duration::from_secs(5);

/// How soon a fence device that did not let a node in is asked again: services wait for it.
pub const LET_IN_PAUSE: Duration = Duration::from_secs(5);

/// After an "on" that failed it is tried again after twice this, then four times this, up to
/// [`OWED_ON_PAUSE_MAX`].
pub const OWED_ON_PAUSE: Duration = Duration::from_secs(5);

/// See [`OWED_ON_PAUSE`].
pub const OWED_ON_PAUSE_MAX: Duration = Duration::from_secs(60);

/// Who is not heard again yet when others have just come back may be back so much later: hosts that
/// were all cut off at once (a switch that restarts) hear each other again within some heartbeats,
/// and not at the same moment.
pub const RETURNS_TOGETHER: Duration = Duration::from_millis(500);

/// Only the first return within this time is waited for: a link that flaps must not hold up everybody.
pub const RETURNS_AGAIN: Duration = Duration::from_secs(5);

/// How long a survivor who does not hear newcomers is waited for: longer than the longest time for which
/// `rota_membership` wants somebody to be steady.
pub const TRUSTS_WITHIN: Duration = Duration::from_secs(12);

/// So many times more a host is switched on whose card was told to switch it off and did not answer: a
/// slow card may do that minutes later.
pub const OWED_ON_AGAIN: u32 = 4;

/// How long a host that was switched on is left to its boot before it is switched on once more.
pub const BOOTS_WITHIN: Duration = Duration::from_secs(20);

/// So many seconds after a host was switched on nobody switches it on once more by himself.
pub const ON_AGAIN_WITHIN_S: i64 = 120;

/// After how many seconds it is written down anew that an "on" is still owed: a restarted daemon believes that for
/// [`ON_AGAIN_WITHIN_S`] only.
pub const OWED_ON_RENEWED_S: u64 = 20;

/// A slow card may do what it was told so long after nobody waits for it any more, also to a host that
/// has been switched on and heard meanwhile.
pub const SLOW_CARD_MAX: Duration = Duration::from_secs(60);

/// How long a member is waited for that hears some of the others and not all: longer than a peer must be heard
/// steadily to count again after it was lost.
pub const HEARS_AGAIN: Duration = Duration::from_secs(2);

/// A loop that did nothing for so long has stood still: it is woken twenty times a second, and others hold
/// it for lost about now.
pub const STOOD_STILL: Duration = Duration::from_millis(400);

/// A loop that did nothing for so long was given up by the others, even if its heartbeats went on. Less may be one
/// sync of a slow disk.
pub const GIVEN_UP: Duration = Duration::from_secs(3);

/// For so long after such a pause a node reads what has piled up for it.
pub const BACKLOG: Duration = Duration::from_millis(400);

/// How long a new leader that hears no majority yet waits with its first plan: as long as heartbeats
/// must be steady (`rota_membership::Timing::steady`), and some more.
pub const REGROUPS: Duration = Duration::from_millis(1_500);

/// A planner that failed is asked again after this long even when nothing has changed.
pub const FAILED_PLANNER_PAUSE: Duration = Duration::from_secs(30);

/// Who is heard and owes an answer to the log, an order or a `Sync` for this long counts as lost: as
/// long as a main loop may stand still (`rota_membership::Timing::stall`).
pub const STANDS_STILL: Duration = Duration::from_secs(3);

/// Who has not answered the log for so long has missed two of raft's heartbeats. It may be lost soon, and no other
/// member is fenced on the strength of its vote.
pub const FALTERS: Duration = Duration::from_millis(600);

/// [`STANDS_STILL`] while a snapshot is on its way: nothing can be acknowledged before the whole has arrived,
/// and the answers to what is behind it in the stream come no sooner. And while a daemon that has just
/// been started opens its log, which may be large and the disk slow.
pub const LEARNS_STILL: Duration = Duration::from_secs(30);

/// Who fell behind has to follow for this long before it belongs to the cluster again, and twice as
/// long each time that it falls again: each return ends in a fencing otherwise.
pub const FOLLOWS_AGAIN: Duration = Duration::from_secs(2);

/// How far the log of a member may be behind that of the DC: who is further behind is no member for long
/// ([`STANDS_STILL`]).
pub const BEHIND_THE_DC: Duration = Duration::from_secs(5);

/// See [`FOLLOWS_AGAIN`].
pub const FOLLOWS_AGAIN_MAX: Duration = Duration::from_secs(60);

/// See [`FOLLOWS_AGAIN`]: more make the wait no longer.
pub const FALLS_REMEMBERED: u32 = 8;

/// An answer that was not asked for again within this time is wanted no more: what is wanted is asked
/// for every [`RESEND_ORDER`].
pub const OWED_NO_MORE: Duration = Duration::from_millis(1_500);

/// Time between two rounds of the loop counts up to this for what others owe: a tick, and some more.
/// In a longer pause of our own they may have answered long ago.
pub const STEP_MAX: Duration = Duration::from_millis(150);

/// How often the DC tells the members what is going on while that changes: people look no faster.
pub const DOINGS_TOLD: Duration = Duration::from_millis(250);

/// What is going on is told again after this long although nothing is new: the word may be lost.
pub const DOINGS_REPEAT: Duration = Duration::from_secs(1);

/// What a DC that is silent had going on is not shown for longer than this.
pub const DOINGS_HOLD: Duration = Duration::from_secs(3);

/// So many lines of what waits are told to the others; nobody reads more.
pub const DOINGS_SHOWN: usize = 200;

/// So many actions of a plan are told for the history: the probes of a thousand resources tell nobody
/// more.
pub const PLAN_ACTIONS_TOLD: usize = 200;

/// How long the log may take to remove a node that somebody wants to be none any more.
pub const REMOVED_WITHIN: Duration = Duration::from_secs(60);

/// How often a watchdog is fed: several times within its shortest timeout, also where an election comes between.
pub const FEED_EVERY: Duration = Duration::from_millis(400);

/// A watchdog that has not bitten so long after its time does not work.
pub const BITES_WITHIN: Duration = Duration::from_secs(1);

/// How long somebody's wish to fence a node waits for the log. Less than a client waits for its answer.
pub const FENCE_WISH_HOLDS: Duration = Duration::from_secs(20);
