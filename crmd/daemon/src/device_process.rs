//! Child processes that access devices for the daemon.
//!
//! A call into a hung device cannot be interrupted, and its process can neither `exec` nor exit. So the daemon makes no
//! such call. It sends requests to a child, which serves them in order, and exits when the daemon has closed its
//! socket. The child may therefore outlive the daemon. It holds a lock until it exits, and the next child for that
//! device starts only then, so that no access overtakes an earlier one.

use std::ffi::CString;
use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::Shutdown;
use std::os::fd::{AsFd as _, AsRawFd as _, OwnedFd};
use std::os::unix::fs::OpenOptionsExt as _;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitCode, ExitStatus};
use std::sync::mpsc;
use std::time::Duration;

use nix::sys::signal::{SigSet, Signal};
use nix::sys::socket::{MsgFlags, send};
use nix::sys::wait::{WaitPidFlag, waitpid};
use nix::unistd::Pid;
use rota_settings::LogLevel;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::priority;

/// Why a device process gives no more replies.
#[derive(Debug, thiserror::Error)]
pub enum ProcessError {
    #[error("could not lock {}: {}", .0.display(), .1)]
    Lock(PathBuf, io::Error),
    #[error("could not run the process that accesses the device: {0}")]
    Io(#[from] io::Error),
    #[error("the process that accesses the device has exited ({0})")]
    Exited(ExitStatus),
}

/// The daemon's connection to a child. When it is dropped, the child serves the remaining requests and exits.
pub struct DeviceProcess {
    socket: UnixStream,
    /// Disconnects when the child has exited.
    exited: mpsc::Receiver<()>,
}

impl DeviceProcess {
    /// Runs `rotad NAME` as soon as `lock` is free, without waiting for that, and sends it `request`. `on_reply` is
    /// called on another thread, with each reply and at most one final error.
    pub fn start<Reply: DeserializeOwned>(
        name: &'static str,
        lock: PathBuf,
        request: &impl Serialize,
        mut on_reply: impl FnMut(Result<Reply, ProcessError>) + Send + 'static,
    ) -> io::Result<Self> {
        let (socket, child_socket) = UnixStream::pair()?;
        (&socket).write_all(&encode(request)?)?;
        let (replies, (running, exited)) = (socket.try_clone()?, mpsc::channel());
        std::thread::Builder::new().name("device-replies".to_owned()).spawn(move || {
            let _running = running;
            let result = spawn(name, &lock, child_socket).and_then(|mut child| {
                reap_predecessors(name, &child);
                read_messages(&replies).for_each(|reply| on_reply(Ok(reply)));
                let status = child.wait()?;
                if status.success() { Ok(()) } else { Err(ProcessError::Exited(status)) }
            });
            if let Err(error) = result {
                on_reply(Err(error));
            }
        })?;
        Ok(Self { socket, exited })
    }

    /// Queues a request without blocking.
    ///
    /// # Errors
    /// `WouldBlock` if hundreds of requests are queued, and `BrokenPipe` if the child has exited.
    pub fn send(&self, request: &impl Serialize) -> io::Result<()> {
        // A message this small is queued whole or not at all.
        send(self.socket.as_raw_fd(), &encode(request)?, MsgFlags::MSG_DONTWAIT)?;
        Ok(())
    }

    /// Waits until the child has served all requests and exited. Returns false after `timeout`.
    pub fn finish(self, timeout: Duration) -> bool {
        self.close();
        self.exited.recv_timeout(timeout) != Err(mpsc::RecvTimeoutError::Timeout)
    }

    fn close(&self) {
        // Fails only if the child has already exited.
        let _ = self.socket.shutdown(Shutdown::Write);
    }
}

impl Drop for DeviceProcess {
    fn drop(&mut self) {
        self.close();
    }
}

fn spawn(name: &str, lock: &Path, socket: UnixStream) -> Result<Child, ProcessError> {
    // The daemon waits for the lock, not the child: the waiting children of several daemons could get it in any order.
    let file = File::options().create(true).append(true).mode(0o600).open(lock);
    let held = file.and_then(|file| file.lock().map(|()| file));
    let held = held.map_err(|error| ProcessError::Lock(lock.to_owned(), error))?;
    // /proc/self/exe is this release even after an upgrade. The child holds the lock as its standard error.
    let mut command = Command::new("/proc/self/exe");
    Ok(command.arg0("rotad").arg(name).stdin(OwnedFd::from(socket)).stderr(held).spawn()?)
}

/// Collects the exit status of the children that a daemon started before its reload.
fn reap_predecessors(name: &str, current: &Child) {
    for entry in std::fs::read_dir("/proc").into_iter().flatten().flatten() {
        let Some(pid) = entry.file_name().to_str().and_then(|it| it.parse().ok()) else { continue };
        let program = std::fs::read_to_string(entry.path().join("comm")).unwrap_or_default();
        if program.trim_end() == name && pid != current.id().cast_signed() {
            // This has no effect on a running process, or on the child of another daemon.
            let _ = waitpid(Pid::from_raw(pid), Some(WaitPidFlag::WNOHANG));
        }
    }
}

/// The child's main function: answers each request with the result of `handle`, until the daemon closes the socket.
pub fn serve<Request: DeserializeOwned, Reply: Serialize>(
    name: &str,
    mut handle: impl FnMut(Request) -> Reply,
) -> ExitCode {
    // A signal to all of the daemon's processes must leave the device usable during the graceful shutdown.
    let _ = SigSet::from_iter([Signal::SIGTERM, Signal::SIGINT, Signal::SIGHUP]).thread_block();
    let _ = CString::new(name).map(|name| nix::sys::prctl::set_name(&name));
    rota_host::logging::init(Some(LogLevel::Warn));
    let socket = rota_host::logging::write_in_background()
        .and_then(|()| io::stdin().as_fd().try_clone_to_owned().map(UnixStream::from));
    let Ok(socket) = socket else { return ExitCode::FAILURE };
    // The daemon has the same privileges, and has logged any refusal.
    let _ = rota_membership_net::lock_memory();
    let _ = priority::try_raise_priority();
    for request in read_messages(&socket) {
        // The remaining requests are served even if the daemon has exited.
        let _ = encode(&handle(request)).and_then(|reply| (&socket).write_all(&reply));
    }
    // Close the device before the exit releases the lock.
    drop(handle);
    rota_host::logging::flush();
    ExitCode::SUCCESS
}

/// A message is one line of JSON. Both sides are the same program, so the format may change freely.
fn encode(message: &impl Serialize) -> io::Result<Vec<u8>> {
    let mut line = serde_json::to_vec(message)?;
    line.push(b'\n');
    Ok(line)
}

fn read_messages<T: DeserializeOwned>(socket: &UnixStream) -> impl Iterator<Item = T> {
    BufReader::new(socket).lines().map_while(|line| serde_json::from_str(&line.ok()?).ok())
}
