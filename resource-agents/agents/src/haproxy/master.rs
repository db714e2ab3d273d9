//! Queries HAProxy's master socket (HAProxy management guide, "Master CLI").

use std::io::{self, Read as _, Write as _};
use std::net::Shutdown;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::Duration;

/// The longest wait for the master. It normally responds within a millisecond, but not while it reloads a
/// configuration, which may have thousands of certificates.
const TIMEOUT_MAX: Duration = Duration::from_secs(60);

/// The PID of the current worker.
///
/// # Errors
/// If the master or the worker does not respond within `timeout`.
pub fn worker_pid(socket: &Path, timeout: Duration) -> io::Result<u32> {
    let output = send_command(socket, "@1 show info", timeout)?;
    let pid = output.lines().find_map(|line| line.strip_prefix("Pid: ")?.parse().ok());
    let no_worker = || io::Error::other("HAProxy's master process has no responding worker");
    pid.ok_or_else(no_worker)
}

/// Makes the master reload its configuration and start a new worker, which inherits the listening sockets. Returns the
/// output, in which newer versions report the result.
///
/// # Errors
/// If the master does not respond.
pub fn reload(socket: &Path, timeout: Duration) -> io::Result<String> {
    send_command(socket, "reload", timeout)
}

/// The backends that have servers, none of which is available.
///
/// # Errors
/// When the worker does not answer.
pub fn dead_backends(socket: &Path, timeout: Duration) -> io::Result<Vec<String>> {
    // All proxies, objects of type 2 (backends), all servers.
    let table = send_command(socket, "@1 show stat -1 2 -1", timeout)?;
    let mut rows = table.lines().map(|line| line.split(',').collect::<Vec<_>>());
    let status = rows.next().and_then(|header| header.iter().position(|name| *name == "status"));
    let status = status.ok_or_else(|| {
        io::Error::other("cannot check the backends: HAProxy's statistics have no status column")
    })?;
    let dead = rows.filter(|row| row.get(status).is_some_and(|state| state.starts_with("DOWN")));
    Ok(dead.map(|row| row[0].to_owned()).collect())
}

fn send_command(socket: &Path, command: &str, timeout: Duration) -> io::Result<String> {
    let mut stream = UnixStream::connect(socket)?;
    let io_timeout = timeout.clamp(Duration::from_millis(1), TIMEOUT_MAX);
    stream.set_read_timeout(Some(io_timeout))?;
    stream.set_write_timeout(Some(io_timeout))?;
    writeln!(stream, "{command}")?;
    // Close the write side, or the master would wait for more commands.
    stream.shutdown(Shutdown::Write)?;
    let mut output = Vec::new();
    stream.read_to_end(&mut output).map_err(|error| match error.kind() {
        io::ErrorKind::WouldBlock => io::Error::other(format!("no response within {io_timeout:?}")),
        _ => error,
    })?;
    Ok(String::from_utf8_lossy(&output).into_owned())
}
