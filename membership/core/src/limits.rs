//! The membership protocol's limits and timeouts, each with its rationale.

use std::time::Duration;

/// The maximum number of full nodes. A node set is one 64-bit word in [`crate::select_members`], and a heartbeat that
/// lists all nodes still fits one Ethernet frame.
pub const NODES_MAX: usize = 64;

/// The maximum number of networks between the nodes.
pub const LINKS_MAX: usize = 8;

/// The number of send times kept per link: more than the heartbeats, including immediate replies, whose echoes can
/// still be fresh.
pub(crate) const SEND_HISTORY_LEN: usize = 64;

/// Superseded boot ids that are remembered per peer and never accepted again.
pub(crate) const RETIRED_BOOTS_MAX: usize = 8;

/// How long a duplicate of a peer is shown after its last heartbeat. Two hosts with one address are received
/// alternately.
pub(crate) const DUPLICATE_WARNING_DURATION: Duration = Duration::from_secs(60);

/// How long a starting node waits for all peers before its first matrix report. It is short so that a dead peer does
/// not delay it. The leader waits for slower members.
pub(crate) const STARTUP_WAIT: Duration = Duration::from_secs(1);

/// The period within which repeated losses of a peer count as flapping.
pub(crate) const FLAPPING_WINDOW: Duration = Duration::from_secs(60);

/// The number of recent losses, as from a power cut or reboot, after which a new incarnation needs no probation.
pub(crate) const LOSSES_TOLERATED: usize = 1;

/// The number of loss timestamps kept per peer.
pub(crate) const LOSS_HISTORY_LEN: usize = 8;

/// The longest probation of a flapping peer.
pub(crate) const PROBATION_MAX: Duration = Duration::from_secs(10);

/// More restarts than this within [`RESTARTS_WINDOW`] are a crash loop. Such a daemon sends heartbeats but does no
/// work, and would otherwise never be lost. A rolling upgrade restarts it once.
pub(crate) const RESTARTS_TOLERATED: usize = 3;

/// The period within which more than [`RESTARTS_TOLERATED`] daemon restarts count as a crash loop.
pub(crate) const RESTARTS_WINDOW: Duration = Duration::from_secs(10);

/// How long a crash-looping daemon must stay up before it counts as reachable again.
pub(crate) const CRASH_LOOP_PROBATION: Duration = Duration::from_secs(5);

/// How long a re-executing daemon may be silent. This is enough for a busy host to start it, and an acceptable failover
/// delay if the host dies just then.
pub(crate) const REEXEC_TIMEOUT: Duration = Duration::from_secs(5);

/// How often local pauses may extend a silent peer's timeout, so that they cannot postpone its loss forever.
pub(crate) const TIMEOUT_EXTENSIONS_MAX: u32 = 4;

/// The longest delay of a reachability report because of late or new nodes, in failure detection times.
pub(crate) const SETTLE_PERIODS_MAX: u32 = 4;

/// Leave announcements per link. At 20% packet loss, all are lost once in 15,000 times.
pub(crate) const LEAVE_ANNOUNCEMENTS: u32 = 6;

/// The minimum heartbeat interval. Timers on a busy host are no more precise than this.
pub(crate) const INTERVAL_MIN: Duration = Duration::from_millis(5);
/// The maximum heartbeat interval, chosen to suit the maximum failure detection time.
pub(crate) const INTERVAL_MAX: Duration = Duration::from_secs(5);
/// The minimum number of heartbeats per detection time. With fewer, one dropped packet and one late timer would lose a
/// peer.
pub(crate) const HEARTBEATS_PER_TIMEOUT_MIN: u32 = 4;
/// The maximum age of an acknowledged heartbeat, in intervals. The send history must cover this span.
pub(crate) const ECHO_AGE_INTERVALS_MAX: u32 = 30;
/// The silence after which a link is down and a peer is quiet, regardless of the detection time. Messages must switch
/// links before the leader's lease expires.
pub(crate) const LINK_TIMEOUT: Duration = Duration::from_millis(400);
/// The maximum failure detection time. Beyond it, an operator would react sooner.
pub(crate) const DETECTION_TIME_MAX: Duration = Duration::from_secs(120);
/// The maximum of the `steady`, `stall`, `starting` and `absent` timeouts.
pub(crate) const WAIT_MAX: Duration = Duration::from_secs(600);
