//! The limits of entries and messages, with the reasons for their numbers.

use std::time::Duration;

/// An upper bound on a proposal's size without its entry, including field names.
pub const PROPOSAL_HEAD_BYTES: usize = 256;

/// Clocks that differ by at most this many seconds count as equal, which allows for rounding and message delay.
pub const SAME_CLOCK_S: u64 = 2;

/// The minimum interval between the DC's activity reports to the members.
pub const DOINGS_TOLD: Duration = Duration::from_millis(250);

/// An unchanged activity report is repeated after this long, in case it was lost.
pub const DOINGS_REPEAT: Duration = Duration::from_secs(1);

/// How long the last activity report of a silent DC is shown.
pub const DOINGS_HOLD: Duration = Duration::from_secs(3);

/// The maximum number of waiting actions in an activity report.
pub const DOINGS_SHOWN: usize = 200;
