//! Every limit of this crate, each with its reason.

use std::time::Duration;

/// How long a process group has between TERM and KILL. Agents that clean up on TERM do so in
/// milliseconds; each moment more delays the recovery that waits for the timeout.
pub const TERM_GRACE: Duration = Duration::from_millis(500);

/// How long we wait for a killed agent to be gone. Only a process stuck in the kernel (a dead
/// disk, a dead NFS server) takes longer; its action has failed all the same.
pub const KILL_WAIT: Duration = Duration::from_secs(2);

/// How often a killed group is looked at until it is gone.
pub const KILL_POLL: Duration = Duration::from_millis(10);

/// How deep meta-data may nest; the standard needs five levels.
pub const METADATA_DEPTH: usize = 32;

/// An agent that could not be started for want of memory, processes or files is tried again after
/// this long: others end all the time.
pub const SPAWN_AGAIN: Duration = Duration::from_millis(100);

/// How long after an agent's deadline its guard ends it. The caller comes first: it can say that the time was up.
pub(crate) const GUARD_LATER: Duration = Duration::from_millis(250);
