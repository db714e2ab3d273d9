//! The size limits and timeouts for alerts, metrics, history and the web UI.

use std::time::Duration;

/// The queue limit for log entries, which bounds memory. On overflow the state is fetched again, and the skipped events
/// are not reported.
pub const QUEUED_ENTRIES_MAX: usize = 4_096;

/// The maximum number of concurrent agent calls per alert recipient. Pacemaker has no limit, so a failover of hundreds
/// of resources starts as many processes just when the node is busy.
pub const CONCURRENT_ALERTS_MAX: usize = 4;

/// The maximum number of queued agent calls per alert recipient. A hung agent uses its full timeout on each.
pub const QUEUED_ALERTS_MAX: usize = 256;

/// How much of a failed agent's error output is kept.
pub const STDERR_BYTES_MAX: usize = 4 << 10;

/// How long to read after an agent has exited. Its children may hold the pipe open.
pub const STDERR_DRAIN_TIMEOUT: Duration = Duration::from_millis(200);

/// The maximum number of HTTP connections per listen address. A browser keeps one or two, and opens up to six.
pub const CONNECTIONS_MAX: usize = 64;

/// How many history records are read for the web UI, before routine ones are filtered out.
pub const WEB_EVENTS_MAX: usize = 300;

/// The timeout for receiving a request, and for an idle connection.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum lifetime of a connection, so that slow readers release their slot.
pub const CONNECTION_LIFETIME: Duration = Duration::from_secs(600);

/// The maximum HTTP request size, which must fit a form with an agent's parameters.
pub const REQUEST_BYTES_MAX: usize = 32 << 10;

/// The longest name of a node or a resource that is taken from a browser.
pub const NAME_BYTES_MAX: usize = 256;

/// The maximum number of `rota` commands that the web UI runs concurrently.
pub const COMMANDS_MAX: usize = 8;

/// The maximum output size of a web UI command, which must fit thousands of resources as JSON.
pub const OUTPUT_BYTES_MAX: u64 = 16 << 20;

/// The timeout of a web UI command. It is long because a resource restart waits for the service.
pub const COMMAND_TIMEOUT: Duration = Duration::from_secs(300);

/// How long a sign-in link is valid.
pub const TICKET_LIFETIME: Duration = Duration::from_secs(300);
/// The maximum number of unused sign-in links.
pub const TICKETS_MAX: usize = 16;

/// The lifetime of a session: one working day.
pub const SESSION_LIFETIME: Duration = Duration::from_secs(12 * 3_600);
/// The maximum number of concurrent web UI sessions.
pub const SESSIONS_MAX: usize = 64;

/// How many history records may be queued for writing. Further records are dropped.
pub const RECORDS_WAITING_MAX: usize = 4_096;

/// The size limit of the history directory, including sled's overhead. A failover takes a few kilobytes.
pub const HISTORY_BYTES_MAX: u64 = 64 << 20;

/// The history's retention: 13 months, so that years can be compared.
pub const HISTORY_RETENTION: Duration = Duration::from_secs(396 * 24 * 3_600);

/// The history's flush interval, which limits its interference with the Raft log on the same disk.
pub const FLUSH_INTERVAL: Duration = Duration::from_secs(1);

/// How often the host's last-running time is written.
pub const LAST_ALIVE_INTERVAL: Duration = Duration::from_secs(10);

/// The delay before reopening the history after a disk error.
pub const REOPEN_AFTER: Duration = Duration::from_secs(60);
