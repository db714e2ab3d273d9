//! Every bound of this crate, with its reason.

use std::time::Duration;

/// Entries of the log that may wait to be looked at. Beyond that the state is fetched anew, and what
/// was between is not told: whoever is that far behind must not hold memory, too.
pub const BEHIND_MAX: usize = 4_096;

/// Calls for one recipient of an alert that run at the same time. Pacemaker calls all at once; a failover of hundreds
/// of resources would then be a burst of as many processes, just when the node has other work.
pub const CALLS_AT_ONCE: usize = 4;

/// Calls for one recipient of an alert that may wait. An agent that hangs takes its timeout each time.
pub const CALLS_WAITING_MAX: usize = 256;

/// What is kept of what an agent says when it fails.
pub const WORDS_BYTES_MAX: usize = 4 << 10;

/// How long to wait for the last words of an agent that has ended: children of it may hold its
/// output open for ever.
pub const LAST_WORDS: Duration = Duration::from_millis(200);

/// Connections of scrapers and browsers at one address: a browser keeps one or two, and opens up to six.
pub const BROWSERS_MAX: usize = 64;

/// Records of the history that the page is made of; it leaves out those that nobody wants to read.
pub const EVENTS_READ: usize = 300;

/// How long a question may take to arrive, and how long a connection may wait for the next one.
pub const QUESTION_PATIENCE: Duration = Duration::from_secs(10);

/// How long a connection may last, whatever comes over it: who reads slowly gives their place back.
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

/// How long a link to sign in by is good for, and how many there may be.
pub const TICKET_LIFE: Duration = Duration::from_secs(300);
/// See [`TICKET_LIFE`].
pub const TICKETS_MAX: usize = 16;

/// Who has signed in does so again after a day's work.
pub const KEY_LIFE: Duration = Duration::from_secs(12 * 3_600);
/// Browsers that are signed in at the same time.
pub const KEYS_MAX: usize = 64;

/// Records that may wait for the disk; more are left out of the history.
pub const RECORDS_WAITING_MAX: usize = 4_096;

/// The history's directory, including sled's overhead. A failover takes a few kilobytes.
pub const HISTORY_BYTES_MAX: u64 = 64 << 20;

/// What is older goes: a year and a month, so that years can be compared.
pub const HISTORY_AGE: Duration = Duration::from_secs(396 * 24 * 3_600);

/// How often the history is written through: the log on the same disk is not to wait for it.
pub const FLUSH_EVERY: Duration = Duration::from_secs(1);

/// How often it is noted that this host is awake.
pub const AWAKE_EVERY: Duration = Duration::from_secs(10);

/// After a failure of the disk the history is tried again so much later.
pub const REOPEN_AFTER: Duration = Duration::from_secs(60);
