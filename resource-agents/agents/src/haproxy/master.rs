//! Queries HAProxy's master socket (HAProxy management guide, "Master CLI").

use std::io::{self, Read as _, Write as _};
use std::net::Shutdown;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::Duration;

/// The longest wait for the master. It normally responds within a millisecond, but not while it reloads a
/// configuration, which may have thousands of certificates.
const PATIENCE_MAX: Duration = Duration::from_secs(60);

/// The PID of the current worker.
///
/// # Errors
/// If the master or the worker does not respond within `limit`.
pub fn worker(socket: &Path, limit: Duration) -> io::Result<u32> {
    let said = ask(socket, "@1 show info", limit)?;
    let pid = said.lines().find_map(|line| line.strip_prefix("Pid: ")?.parse().ok());
    let silent = || io::Error::other("HAProxy's master process has no responding worker");
    pid.ok_or_else(silent)
}

/// Makes the master reload its configuration and start a new worker, which inherits the listening sockets. Returns the
/// output, in which newer versions report the result.
///
/// # Errors
/// If the master does not respond.
pub fn reload(socket: &Path, limit: Duration) -> io::Result<String> {
    ask(socket, "reload", limit)
}

/// The backends that have servers, none of which is available.
///
/// # Errors
/// When the worker does not answer.
pub fn dead_backends(socket: &Path, limit: Duration) -> io::Result<Vec<String>> {
    // All proxies, objects of type 2 (backends), all servers.
    let table = ask(socket, "@1 show stat -1 2 -1", limit)?;
    let mut rows = table.lines().map(|line| line.split(',').collect::<Vec<_>>());
    let status = rows.next().and_then(|header| header.iter().position(|name| *name == "status"));
    let status = status.ok_or_else(|| {
        io::Error::other("cannot check the backends: HAProxy's statistics have no status column")
    })?;
    let dead = rows.filter(|row| row.get(status).is_some_and(|state| state.starts_with("DOWN")));
    Ok(dead.map(|row| row[0].to_owned()).collect())
}

fn ask(socket: &Path, question: &str, limit: Duration) -> io::Result<String> {
    let mut stream = UnixStream::connect(socket)?;
    let patience = limit.clamp(Duration::from_millis(1), PATIENCE_MAX);
    stream.set_read_timeout(Some(patience))?;
    stream.set_write_timeout(Some(patience))?;
    writeln!(stream, "{question}")?;
    // Otherwise the master waits for more commands.
    stream.shutdown(Shutdown::Write)?;
    let mut said = Vec::new();
    stream.read_to_end(&mut said).map_err(|error| match error.kind() {
        io::ErrorKind::WouldBlock => io::Error::other(format!("no response within {patience:?}")),
        _ => error,
    })?;
    Ok(String::from_utf8_lossy(&said).into_owned())
}
