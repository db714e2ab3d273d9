//! Every limit of this crate, each with its reason.

use std::time::Duration;

pub use rota_calling::limits::{KILL_POLL, KILL_WAIT, METADATA_DEPTH, SPAWN_AGAIN, TERM_GRACE};

/// How long another action waits for a recurring monitor before it kills it. Most monitors end
/// within this time; one that hangs must not keep a stop from running.
pub const MONITOR_GRACE: Duration = Duration::from_millis(500);

/// The same for a notification of what was done. It takes nothing down, and some monitors do more than look: one of PostgreSQL that
/// was killed between two steps never did the second one.
pub const MONITOR_GRACE_OF_NEWS: Duration = Duration::from_secs(5);

/// How much of an agent's output is kept: the last bytes, where the reason of a failure stands.
pub const OUTPUT_BYTES: usize = 16 * 1024;

/// How much of a line that an agent logged is taken for its reason: that goes into every node's log.
pub const REASON_CHARS_MAX: usize = 300;

/// How much meta-data an agent may print; the largest known agent prints less than 50 kB.
pub const METADATA_BYTES: usize = 1024 * 1024;

/// How long an agent may take to print its meta-data.
pub const METADATA_TIMEOUT: Duration = Duration::from_secs(20);

/// Size from which the journal is written anew with only what still matters.
pub const JOURNAL_BYTES: u64 = 256 * 1024;

/// Largest record that is believed when a journal is read: output kept, twice, escaped, and room.
pub const RECORD_BYTES: u32 = 1024 * 1024;

/// How often an agent that outlived our predecessor is looked at. Happens only after a crash.
pub const ORPHAN_POLL: Duration = Duration::from_millis(20);

/// How often a unit that is starting or stopping is looked at.
pub const UNIT_POLL: Duration = Duration::from_millis(250);
