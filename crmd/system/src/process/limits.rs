//! Limits and timeouts.

use std::time::Duration;

/// The time between SIGTERM and SIGKILL. Agents clean up within milliseconds, and a longer wait would delay recovery
/// after a timeout.
pub const TERM_GRACE: Duration = Duration::from_millis(500);

/// How long to wait for a killed agent to exit. Only a process stuck in the kernel (on a dead disk or NFS server) takes
/// longer, and its action fails either way.
pub const KILL_WAIT: Duration = Duration::from_secs(2);

/// The polling interval while waiting for a killed group to exit.
pub const KILL_POLL: Duration = Duration::from_millis(10);

/// How deep meta-data may nest; the standard needs five levels.
pub const METADATA_DEPTH: usize = 32;

/// The delay before retrying a spawn that failed for lack of memory, processes or file descriptors.
pub const SPAWN_RETRY_DELAY: Duration = Duration::from_millis(100);

/// How long after the deadline the guard kills an agent. The caller should act first, so that it can report a timeout.
pub(crate) const GUARD_GRACE: Duration = Duration::from_millis(250);
