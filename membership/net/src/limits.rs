//! Every bound of this crate, with the reason for the number.

use std::time::Duration;

/// Most bytes of a datagram: what a heartbeat about 64 nodes needs, and what an Ethernet frame
/// holds below the headers of UDP, IPv6 and one VXLAN tunnel.
pub(crate) const DATAGRAM_MAX: usize = 1400;

/// Datagrams taken from one socket before timers are looked at again: a flood delays our own
/// heartbeats by less than a millisecond.
pub(crate) const BATCH_MAX: usize = 64;

/// Rejected datagrams in one round that count as a flood: as much as half a batch.
pub(crate) const THROTTLE_REJECTIONS: u64 = 32;

/// The pause after an iteration with a flood, without which the real-time thread would occupy a core. A flood then
/// costs about a fifth of a core and affects only its own link.
pub(crate) const FLOOD_BACKOFF: Duration = Duration::from_millis(1);

/// Rejections within [`FLOOD_WINDOW`] that enable the kernel filter. This exceeds the traffic of a whole cluster with wrong
/// keys.
pub(crate) const FLOOD_THRESHOLD: u64 = 64;
/// See [`FLOOD_THRESHOLD`].
pub(crate) const FLOOD_WINDOW: Duration = Duration::from_millis(10);

/// How long the kernel filter stays before the flood is rechecked. It is less than [`AUTH_FAILURE_WINDOW`], so that wrong
/// keys remain visible.
pub(crate) const FLOOD_FILTER_DURATION: Duration = Duration::from_secs(3);

/// Bytes that the kernel may queue for us on each socket: some seconds of heartbeats of 64 nodes.
pub(crate) const RECEIVE_BUFFER: usize = 512 * 1024;

/// Older keys that are still accepted, for one rotation under way and one before it.
pub(crate) const OLDER_KEYS_MAX: usize = 3;

/// Incarnations per peer and link that have a replay window: the current one, a new one, and two from replays.
pub(crate) const REPLAY_WINDOWS_MAX: usize = 4;

/// How long a caller waits for the thread's answer.
pub(crate) const REPLY_TIMEOUT: Duration = Duration::from_secs(1);

/// Stack of the thread: everything it calls is shallow.
pub(crate) const STACK_SIZE: usize = 256 * 1024;

/// How long an authentication failure is reported as recent.
pub(crate) const AUTH_FAILURE_WINDOW: Duration = Duration::from_secs(5);
