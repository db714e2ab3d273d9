//! The heartbeat transport's limits and timeouts, each with its rationale.

use std::time::Duration;

/// The maximum datagram size. It holds a heartbeat for 64 nodes, and fits an Ethernet frame with UDP, IPv6 and one
/// VXLAN header.
pub(crate) const DATAGRAM_MAX: usize = 1400;

/// The most datagrams read from one socket between timer checks, so that a flood delays outgoing heartbeats by less
/// than a millisecond.
pub(crate) const BATCH_MAX: usize = 64;

/// The number of rejected datagrams in one loop iteration that counts as a flood: half a batch.
pub(crate) const THROTTLE_REJECTIONS: u64 = 32;

/// The pause after a flooded iteration, which keeps the real-time thread from occupying a core. A flood then costs
/// about a fifth of a core and affects only its own link.
pub(crate) const FLOOD_BACKOFF: Duration = Duration::from_millis(1);

/// Rejections within [`FLOOD_WINDOW`] that enable the kernel filter. This exceeds the traffic of a whole cluster with wrong
/// keys.
pub(crate) const FLOOD_THRESHOLD: u64 = 64;
/// The period over which rejected datagrams are counted towards [`FLOOD_THRESHOLD`].
pub(crate) const FLOOD_WINDOW: Duration = Duration::from_millis(10);

/// How long the kernel filter stays before the flood is rechecked. It is less than [`AUTH_FAILURE_WINDOW`], so that wrong
/// keys remain visible.
pub(crate) const FLOOD_FILTER_DURATION: Duration = Duration::from_secs(3);

/// The receive buffer size of each link. The kernel doubles it, and it then holds over 2 s of heartbeats from 64 nodes.
pub(crate) const RECEIVE_BUFFER: usize = 4 << 20;

/// The maximum number of older keys accepted, which covers the current key rotation and the previous one.
pub(crate) const OLDER_KEYS_MAX: usize = 3;

/// Incarnations per peer and link that have a replay window: the current one, a new one, and two from replays.
pub(crate) const REPLAY_WINDOWS_MAX: usize = 4;

/// How long a caller waits for the thread's answer.
pub(crate) const REPLY_TIMEOUT: Duration = Duration::from_secs(1);

/// The heartbeat thread's stack size. It is small, because the thread's call chains are shallow.
pub(crate) const STACK_SIZE: usize = 256 * 1024;

/// How long an authentication failure is reported as recent.
pub(crate) const AUTH_FAILURE_WINDOW: Duration = Duration::from_secs(5);

/// How long a failed send is reported as recent.
pub(crate) const SEND_FAILURE_WINDOW: Duration = Duration::from_secs(5);
