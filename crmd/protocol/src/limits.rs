//! The limits of entries and messages, with the reasons for their numbers.

use std::time::Duration;

/// An upper bound on a proposal's size without its entry, including field names.
pub const PROPOSAL_HEAD_BYTES: usize = 256;

/// Clocks that differ by at most this many seconds count as equal, which allows for rounding and message delay.
pub const CLOCK_TOLERANCE_S: u64 = 2;

/// The minimum interval between the DC's activity reports to the members.
pub const ACTIVITY_INTERVAL_MIN: Duration = Duration::from_millis(250);

/// An unchanged activity report is repeated after this long, in case it was lost.
pub const ACTIVITY_RESEND_INTERVAL: Duration = Duration::from_secs(1);

/// How long the last activity report of a silent DC is shown.
pub const ACTIVITY_EXPIRY: Duration = Duration::from_secs(3);

/// The maximum number of waiting actions in an activity report.
pub const ACTIVITY_LINES_MAX: usize = 200;
