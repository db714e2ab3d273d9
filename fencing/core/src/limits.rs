//! Every number that bounds something here, with its reason.

use std::time::Duration;

/// How many past fencing actions are remembered; Pacemaker keeps as many.
pub const HISTORY_ENTRIES_MAX: usize = 500;

/// How often a device is asked in one round where one node alone can drive it: an answer may have been lost.
pub(crate) const ATTEMPTS_MIN: usize = 2;

/// How many executors try one device in one round where its own count does not say so. Three
/// cover one broken path and one broken host; more would only delay the next level.
pub(crate) const EXECUTORS_PER_ROUND: usize = 3;

/// First pause after every level failed. Short: a management card may just be rebooting.
pub(crate) const RETRY_FIRST: Duration = Duration::from_secs(2);

/// Longest pause between rounds, so that a repaired device is used within a minute.
pub(crate) const RETRY_MAX: Duration = Duration::from_secs(60);

/// How much later than the attempt's own timeout its reply may arrive before the next executor
/// is asked: covers the way to the executor and back.
pub(crate) const REPLY_GRACE: Duration = Duration::from_millis(500);

/// Reasons kept per round; a round of nine levels with three executors each fits.
pub(crate) const REASONS_MAX: usize = 32;

/// Attempts whose late reply would still be understood. Older ones are forgotten; losing a late
/// proof costs time, never safety.
pub(crate) const OUTSTANDING_MAX: usize = 64;

/// Topology levels are numbered 1 to 9 in Pacemaker.
pub(crate) const LEVEL_MAX: u8 = 9;

/// Seconds after which a device that was made or changed is tried from every node: people change
/// several things one after the other.
pub(crate) const CHECK_AFTER_CHANGE: i64 = 10;

/// Seconds until a way to a device that was good is tried again. Its monitor watches the device
/// itself; cables and firewalls change rarely, and each try costs a BMC a session.
pub(crate) const CHECK_GOOD: i64 = 4 * 3600;

/// The same where nobody answered: a BMC or a switch may just have been restarting.
pub(crate) const CHECK_SILENT: i64 = 10 * 60;

/// The same where the device said no. A wrong password that is tried often locks the user out.
pub(crate) const CHECK_REFUSED: i64 = 3600;

/// At how many looks, a second apart, a node that was shown off may still be heard. Silence is noticed within
/// half a second; a daemon that said that it would be back soon counts as heard for five.
pub(crate) const LOOKS_AFTER_OFF: u32 = 8;
