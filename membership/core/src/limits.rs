//! Every bound of this crate, with the reason for the number.

use std::time::Duration;

/// Most full nodes in one cluster: a set of nodes is one 64-bit word in [`crate::select_members`], and a
/// heartbeat that lists them all still fits one Ethernet frame.
pub const NODES_MAX: usize = 64;

/// The maximum number of networks between the nodes.
pub const LINKS_MAX: usize = 8;

/// Send times kept per link. This exceeds the number of heartbeats that can be fresh, including immediate replies.
pub(crate) const SEND_HISTORY_LEN: usize = 64;

/// Superseded boot ids that are remembered per peer and never accepted again.
pub(crate) const RETIRED_BOOTS_MAX: usize = 8;

/// How long a duplicate of a peer is shown after its last heartbeat. Two hosts with one address are received
/// alternately.
pub(crate) const DUPLICATE_WARNING_DURATION: Duration = Duration::from_secs(60);

/// How long a starting node waits for all peers before its first matrix report. It is short so that a dead peer does
/// not delay it. The leader waits for slower members.
pub(crate) const STARTUP_WAIT: Duration = Duration::from_secs(1);

/// Within this time losses of a peer count as flapping.
pub(crate) const FLAPPING_WINDOW: Duration = Duration::from_secs(60);

/// Losses within the window after which a new incarnation still counts at once, as after a power cut or reboot.
pub(crate) const LOSSES_TOLERATED: usize = 1;

/// Losses of a peer whose times are kept.
pub(crate) const LOSS_HISTORY_LEN: usize = 8;

/// The longest probation of a flapping peer.
pub(crate) const PROBATION_MAX: Duration = Duration::from_secs(10);

/// More restarts than this within [`RESTARTS_WINDOW`] are a crash loop. Such a daemon sends heartbeats but does no
/// work, and would otherwise never be lost. A rolling upgrade restarts it once.
pub(crate) const RESTARTS_TOLERATED: usize = 3;

/// See [`RESTARTS_TOLERATED`].
pub(crate) const RESTARTS_WINDOW: Duration = Duration::from_secs(10);

/// How long a crash-looping daemon must stay up to count again.
pub(crate) const CRASH_LOOP_PROBATION: Duration = Duration::from_secs(5);

/// How long a re-executing daemon may be silent. This is enough for a busy host to start it, and an acceptable failover
/// delay if the host dies just then.
pub(crate) const REEXEC_TIMEOUT: Duration = Duration::from_secs(5);

/// Local pauses that may extend a silent peer's timeout, so that repeated pauses cannot postpone its loss forever.
pub(crate) const TIMEOUT_EXTENSIONS_MAX: u32 = 4;

/// The maximum number of detection times for which late or new nodes can delay a matrix report.
pub(crate) const SETTLE_PERIODS_MAX: u32 = 4;

/// Leave announcements per link. At 20% packet loss, all are lost once in 15,000 times.
pub(crate) const LEAVE_ANNOUNCEMENTS: u32 = 6;

/// Shortest interval: a timer of a busy host is not more exact than this.
pub(crate) const INTERVAL_MIN: Duration = Duration::from_millis(5);
/// Longest interval that still makes sense with the longest detection time.
pub(crate) const INTERVAL_MAX: Duration = Duration::from_secs(5);
/// The minimum number of heartbeats per detection time. With fewer, one dropped packet and one late timer would lose a
/// peer.
pub(crate) const HEARTBEATS_PER_TIMEOUT_MIN: u32 = 4;
/// The maximum age of a fresh echo, in heartbeats. All of their send times must still be stored.
pub(crate) const ECHO_AGE_INTERVALS_MAX: u32 = 30;
/// The silence after which a link is down and a peer is quiet, regardless of the detection time. Messages must switch
/// links before the leader's lease expires.
pub(crate) const LINK_TIMEOUT: Duration = Duration::from_millis(400);
/// Longest detection time: beyond it an operator is faster.
pub(crate) const DETECTION_TIME_MAX: Duration = Duration::from_secs(60);
/// Longest of the other waits.
pub(crate) const WAIT_MAX: Duration = Duration::from_secs(600);
