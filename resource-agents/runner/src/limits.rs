//! Limits and timeouts.

use std::time::Duration;

pub use rota_system::process::limits::{
    KILL_POLL, KILL_WAIT, METADATA_DEPTH, SPAWN_RETRY_DELAY, TERM_GRACE,
};

/// How long another action waits for a recurring monitor before it kills it. Most monitors end
/// within this time; one that hangs must not keep a stop from running.
pub const MONITOR_GRACE: Duration = Duration::from_millis(500);

/// How long a post notification waits for a recurring monitor. The notification is not urgent, and killing a monitor
/// that changes state, such as PostgreSQL's, can leave the change half done.
pub const POST_NOTIFY_MONITOR_GRACE: Duration = Duration::from_secs(5);

/// How much of the end of an agent's output is kept. The cause of a failure is usually there.
pub const OUTPUT_BYTES: usize = 16 * 1024;

/// The maximum length of a log line used as an exit reason, which is replicated to every node.
pub const REASON_CHARS_MAX: usize = 300;

/// How much meta-data an agent may print; the largest known agent prints less than 50 kB.
pub const METADATA_BYTES: usize = 1024 * 1024;

/// How long an agent may take to print its meta-data.
pub const METADATA_TIMEOUT: Duration = Duration::from_secs(20);

/// The size at which the journal is compacted.
pub const JOURNAL_BYTES: u64 = 256 * 1024;

/// The largest valid journal record: both output streams, escaped, plus a margin.
pub const RECORD_BYTES: u32 = 1024 * 1024;

/// The polling interval for an agent left by a crashed daemon.
pub const ORPHAN_POLL: Duration = Duration::from_millis(20);

/// How long a service must stay up for its start to succeed. systemd calls a simple service active once it has forked.
pub(crate) const UNIT_UPTIME_MIN: Duration = Duration::from_secs(2);

/// How often a stop job is submitted if it is lost or cancelled.
pub(crate) const STOP_JOB_ATTEMPTS: usize = 3;

/// How much `systemctl` may print; enough for a unit with a thousand parts.
pub(crate) const SYSTEMCTL_BYTES: usize = 1024 * 1024;

/// The polling interval for a unit that is starting or stopping.
pub const UNIT_POLL: Duration = Duration::from_millis(250);
