//! Every bound of this crate, with its reason.

use std::time::Duration;

/// The queue limit for log entries, which bounds memory. On overflow the state is fetched again, and the skipped events
/// are not reported.
pub const BEHIND_MAX: usize = 4_096;

/// Calls for one recipient of an alert that run at the same time. Pacemaker calls all at once; a failover of hundreds
/// of resources would then be a burst of as many processes, just when the node has other work.
pub const CALLS_AT_ONCE: usize = 4;

/// Calls for one recipient of an alert that may wait. An agent that hangs takes its timeout each time.
pub const CALLS_WAITING_MAX: usize = 256;

/// How much of a failed agent's error output is kept.
pub const WORDS_BYTES_MAX: usize = 4 << 10;

/// How long to read after an agent has exited. Its children may hold the pipe open.
pub const LAST_WORDS: Duration = Duration::from_millis(200);

/// Connections of scrapers and browsers at one address: a browser keeps one or two, and opens up to six.
pub const BROWSERS_MAX: usize = 64;

/// History records read for the web UI, before routine ones are filtered out.
pub const EVENTS_READ: usize = 300;

/// The timeout for receiving a request, and for an idle connection.
pub const QUESTION_PATIENCE: Duration = Duration::from_secs(10);

/// The maximum lifetime of a connection, so that slow readers release their slot.
pub const CONNECTION_LIFE: Duration = Duration::from_secs(600);

/// The longest request: a form with the parameters of an agent.
pub const QUESTION_BYTES_MAX: usize = 32 << 10;

/// The longest name of a node or a resource that is taken from a browser.
pub const NAME_BYTES_MAX: usize = 256;

/// Commands that run for browsers at the same time.
pub const COMMANDS_MAX: usize = 8;

/// The longest output of a command: the configuration of several thousand resources, as JSON.
pub const ANSWER_BYTES_MAX: u64 = 16 << 20;

/// How long a command may take: a restart waits for the service.
pub const COMMAND_PATIENCE: Duration = Duration::from_secs(300);

/// How long a sign-in link is valid.
pub const TICKET_LIFE: Duration = Duration::from_secs(300);
/// The number of unused sign-in links.
pub const TICKETS_MAX: usize = 16;

/// The lifetime of a session: one working day.
pub const KEY_LIFE: Duration = Duration::from_secs(12 * 3_600);
/// Browsers that are signed in at the same time.
pub const KEYS_MAX: usize = 64;

/// Records that may wait for the disk; more are left out of the history.
pub const RECORDS_WAITING_MAX: usize = 4_096;

/// The history's directory, including sled's overhead. A failover takes a few kilobytes.
pub const HISTORY_BYTES_MAX: u64 = 64 << 20;

/// The history's retention: 13 months, so that years can be compared.
pub const HISTORY_AGE: Duration = Duration::from_secs(396 * 24 * 3_600);

/// The history's flush interval, which limits its interference with the Raft log on the same disk.
pub const FLUSH_EVERY: Duration = Duration::from_secs(1);

/// How often the host's last-running time is written.
pub const AWAKE_EVERY: Duration = Duration::from_secs(10);

/// The delay before reopening the history after a disk error.
pub const REOPEN_AFTER: Duration = Duration::from_secs(60);
