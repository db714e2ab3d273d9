//! Limits and timeouts.

use std::time::Duration;

/// The maximum amount of agent output that is captured. The largest known metadata is about 40 KiB.
pub(crate) const OUTPUT_BYTES_MAX: usize = 256 * 1024;

/// The timeout of an agent's metadata action. Python agents start slowly on a busy host.
pub(crate) const METADATA_TIMEOUT: Duration = Duration::from_secs(30);

/// The maximum length of an agent's message in a reply.
pub(crate) const MESSAGE_BYTES_MAX: usize = 300;

/// A name within this edit distance of a known one is treated as a typo.
pub(crate) const MISSPELT_DISTANCE_MAX: usize = 2;

/// The initial retransmission timeout. It is short, because a BMC on a LAN answers within milliseconds.
pub(crate) const RETRY_FIRST: Duration = Duration::from_millis(250);

/// The maximum retransmission timeout. Slow BMCs need more than a second, but longer waits do not help.
pub(crate) const RETRY_MAX: Duration = Duration::from_secs(2);

/// Transmissions of one handshake message before the handshake restarts.
pub(crate) const HANDSHAKE_SENDS: u32 = 3;

/// Transmissions of one command before its session counts as lost.
pub(crate) const COMMAND_SENDS: u32 = 4;

/// The maximum number of commands per IPMI session. The six-bit rqSeq then never wraps, so a stale response never
/// matches a new request, however the BMC numbers its own packets.
pub(crate) const COMMANDS_MAX: u8 = 60;

/// How long to wait before retransmitting a power command. Some BMCs answer nothing until they have switched the power.
pub(crate) const POWER_COMMAND_TIMEOUT: Duration = Duration::from_secs(2);

/// How long to wait for a response in a persistent session before opening a new one. The BMC may have restarted.
pub(crate) const REUSED_SESSION_TIMEOUT: Duration = Duration::from_millis(500);

/// The pause before a handshake that the BMC asked to repeat.
pub(crate) const RETRY_DELAY: Duration = Duration::from_millis(100);

/// Handshakes without a correctly signed response before the password is reported as wrong.
pub(crate) const MAC_MISMATCHES_MAX: u32 = 2;

/// Handshakes that may fail because RAKP 3 raced with a duplicate RAKP 1, before the login is abandoned.
pub(crate) const RAKP_RACES_MAX: u32 = 12;

/// How much the wait for another RAKP 2 grows after each duplicate RAKP 1. Network duplicates arrive promptly.
pub(crate) const RAKP2_WAIT_STEP: Duration = Duration::from_millis(50);

/// The maximum number of BMCs whose accepted cipher suite is cached.
pub(crate) const CACHED_SUITES_MAX: usize = 1024;

/// The interval of the first power status queries. It is short, because recovery waits for them.
pub(crate) const FAST_POLL_INTERVAL: Duration = Duration::from_millis(50);
pub(crate) const FAST_POLLS: u32 = 20;
pub(crate) const SLOW_POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The number of consecutive "off" status results that confirm a power-off.
pub(crate) const OFF_CONFIRMATIONS: u32 = 2;

/// The maximum number of a Redfish system's chassis that are read. A GPU server links one for each of its boards.
pub(crate) const CHASSIS_MAX: usize = 4;

/// An accepted "off" is sent again if it has had no effect for this long.
pub(crate) const POWER_RESEND_DELAY: Duration = Duration::from_secs(5);

/// Concurrent sessions of the simulated BMC. The oldest is evicted. Real BMCs have 4 to 36.
pub(crate) const SESSIONS_MAX: usize = 32;

/// The timeout of the simulated BMC's power control program.
pub(crate) const PROGRAM_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum size of a Redfish response. A system resource has 5 to 30 KiB, and a list of systems less.
pub(crate) const BODY_BYTES_MAX: usize = 1024 * 1024;

/// The maximum number of HTTP redirects to follow, such as from `/redfish/v1` to `/redfish/v1/`.
pub(crate) const REDIRECTS_MAX: u32 = 3;

/// Transmissions and timeout of the cipher suite 0 check. Most BMCs refuse at once, and some never respond.
pub(crate) const CIPHER_ZERO_SENDS: u32 = 2;
pub(crate) const CIPHER_ZERO_TIMEOUT: Duration = Duration::from_millis(500);

/// The delay before a reset is retried on a busy BMC.
pub(crate) const BUSY_RETRY_DELAY: Duration = Duration::from_millis(500);

/// The part of a call's timeout reserved for logging out.
pub(crate) const LOGOUT_TIME: Duration = Duration::from_secs(1);

/// How often the target and the nonexistent host are each queried. Agents use the same exit code for an unknown host
/// and for a connection failure, so a single query could mistake one for the other.
pub(crate) const HOST_CHECK_ROUNDS: u32 = 2;

/// The fraction of the timeout after which a failed agent is not retried, because it would be killed midway.
pub(crate) const RETRY_CUTOFF_FRACTION: f64 = 0.7;

/// The maximum number of pages read from one Redfish collection, in case their links form a loop.
pub(crate) const PAGES_MAX: u32 = 64;

/// The number of consecutive failed status queries that fails an action. Single failures occur while the power changes.
pub(crate) const STATUS_ERRORS_MAX: u32 = 4;
