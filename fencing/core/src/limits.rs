//! Limits and timeouts.

use std::time::Duration;

/// How many past fencing actions are remembered; Pacemaker keeps as many.
pub const HISTORY_ENTRIES_MAX: usize = 500;

/// The minimum number of attempts per device, so that a sole executing node retries after a lost reply.
pub(crate) const ATTEMPTS_MIN: usize = 2;

/// The default limit on the nodes that try one device before it counts as failed. Three cover one broken path and one
/// broken host; more would only delay the next level.
pub(crate) const EXECUTORS_PER_ROUND: usize = 3;

/// The first backoff after every level has failed. It is short, because a BMC may just be rebooting.
pub(crate) const RETRY_FIRST: Duration = Duration::from_secs(2);

/// The longest backoff after every level has failed, so that a repaired device is used within a minute.
pub(crate) const RETRY_MAX: Duration = Duration::from_secs(60);

/// The allowance for the network round trip, added to an attempt's timeout before the next node is tried.
pub(crate) const REPLY_GRACE: Duration = Duration::from_millis(500);

/// The maximum number of failure reasons kept per pass: enough for nine levels with three executors each.
pub(crate) const REASONS_MAX: usize = 32;

/// The number of attempts whose late reply is still accepted. Dropping a late confirmation costs only time.
pub(crate) const OUTSTANDING_MAX: usize = 64;

/// Topology levels are numbered 1 to 9 in Pacemaker.
pub(crate) const LEVEL_MAX: u8 = 9;

/// Seconds from a device change to its test, because operators often make several changes in a row.
pub(crate) const CHECK_AFTER_CHANGE: i64 = 10;

/// Seconds until a successful test is repeated. The monitor covers the device itself, network paths rarely change, and
/// each test uses a BMC session.
pub(crate) const RECHECK_AFTER_SUCCESS: i64 = 4 * 3600;

/// Seconds until an unanswered test is repeated. A BMC or switch may have been restarting.
pub(crate) const RECHECK_AFTER_TIMEOUT: i64 = 10 * 60;

/// Seconds until a refused test is repeated. Frequent tries with a wrong password lock the account.
pub(crate) const RECHECK_AFTER_REFUSAL: i64 = 3600;

/// The number of checks, one second apart, for which a node may still appear alive after a confirmed power-off. Silence
/// is detected within half a second, but a daemon that announced a restart counts as alive for five.
pub(crate) const POST_FENCE_CHECKS: u32 = 8;
