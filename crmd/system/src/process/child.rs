//! Runs one process in its own process group, with bounded output and a deadline.
//!
//! The pipes are not managed by tokio's `Child`, so that they can be drained at exit without waiting for the reactor.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::future::Future;
use std::os::fd::AsFd;
use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::pin::{Pin, pin};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use tokio::io::AsyncWriteExt as _;
use tokio::net::unix::pipe::Receiver;
use tokio::process::{Child, ChildStdin};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};
use zeroize::Zeroizing;

use crate::process::kill_guard::KillGuard;
use crate::process::limits::{KILL_POLL, KILL_WAIT, TERM_GRACE};
use crate::process::spawn::spawn_with_retries;
use crate::process::tail_buffer::TailBuffer;

/// A program to run.
#[derive(Debug)]
pub struct Invocation {
    /// The program's path.
    pub program: PathBuf,
    /// The program's arguments.
    pub args: Vec<OsString>,
    /// The program's complete environment; nothing is inherited.
    pub env: BTreeMap<String, String>,
    /// How many bytes are kept from the end of each output stream.
    pub output_limit: usize,
}

/// How a process ended.
#[derive(Debug, PartialEq, Eq)]
pub enum ExitKind {
    /// The process exited with this code.
    Exited(i32),
    /// The process was killed by this external signal.
    Signaled(i32),
    /// The process was killed at its deadline.
    TimedOut,
    /// The process was killed because its operation was cancelled.
    Cancelled,
    /// The exit status is unknown, because the keeper (the helper process that runs the agent) was killed.
    Lost,
    /// The process could not be started, for the given reason.
    Failed(String),
}

impl From<ExitStatus> for ExitKind {
    fn from(status: ExitStatus) -> Self {
        match (status.code(), status.signal()) {
            (Some(code), _) => Self::Exited(code),
            (None, Some(signal)) => Self::Signaled(signal),
            (None, None) => Self::Lost,
        }
    }
}

/// A finished process and its output.
#[derive(Debug)]
pub struct ProcessResult {
    /// How the process ended.
    pub end: ExitKind,
    /// The end of standard output, with invalid UTF-8 replaced.
    pub stdout: String,
    /// The end of standard error.
    pub stderr: String,
    /// How long the process ran.
    pub ran: Duration,
    /// The process group, if part of it survived SIGKILL. It is blocked in the kernel, and its system call may still
    /// take effect.
    pub unkillable_group: Option<Pid>,
}

impl ProcessResult {
    /// The result for a process that never started.
    pub fn not_started(exit: ExitKind) -> Self {
        Self {
            end: exit,
            stdout: String::new(),
            stderr: String::new(),
            ran: Duration::ZERO,
            unkillable_group: None,
        }
    }
}

/// Runs a process, and returns shortly after `timeout` at the latest. The process outlives its caller, so that the next
/// daemon can adopt it.
pub async fn run(invocation: Invocation, timeout: Duration, cancel: &Notify) -> ProcessResult {
    let started_at = Instant::now();
    let (mut child, group, mut streams) =
        match spawn_in_group(invocation, Stdio::null, started_at + timeout, cancel).await {
            Ok(started) => started,
            Err(exit) => return ProcessResult::not_started(exit),
        };
    let exit = supervise(
        pin!(wait_for_exit(&mut child)),
        group,
        &mut streams,
        started_at + timeout,
        cancel,
    )
    .await;
    let unkillable_group = surviving_group(&exit, group).await;
    let (stdout, stderr) = streams.finish();
    ProcessResult { end: exit, stdout, stderr, ran: started_at.elapsed(), unkillable_group }
}

/// Runs an agent that reads its request from standard input and must not act late. Its group gets SIGKILL without a
/// grace period at the deadline, or when the caller is dropped or killed.
pub async fn run_with_input(
    invocation: Invocation,
    input: &Zeroizing<String>,
    deadline: Instant,
) -> ProcessResult {
    let started_at = Instant::now();
    let (mut child, group, mut streams) =
        match spawn_in_group(invocation, Stdio::piped, deadline, &Notify::new()).await {
            Ok(started) => started,
            Err(exit) => return ProcessResult::not_started(exit),
        };
    let mut kill_guard = KillOnDrop(Some(group));
    // Start the kill guard before the agent gets its input. Fencing must proceed even if that fails.
    let _guard = KillGuard::spawn(group, deadline).await.inspect_err(|error| {
        tracing::warn!(%error, "could not start the helper process that kills a running agent if Rota dies, so the agent could be left \
         running");
    });
    let mut feeding = pin!(write_stdin(child.stdin.take(), input.as_bytes()));
    let exit = loop {
        tokio::select! {
            exit = wait_for_exit(&mut child) => break exit,
            () = &mut feeding => {}
            () = streams.read_chunk() => {}
            () = sleep_until(deadline) => {
                signal_group(group, Signal::SIGKILL);
                // Bound the wait: SIGKILL does not end a process that is blocked on a dead disk or server.
                let _ = tokio::time::timeout(KILL_WAIT / 2, child.wait()).await;
                break ExitKind::TimedOut;
            }
        }
    };
    // Do not kill the group on drop any more, because its ID may now be reused.
    kill_guard.0 = None;
    let (stdout, stderr) = streams.finish();
    ProcessResult { end: exit, stdout, stderr, ran: started_at.elapsed(), unkillable_group: None }
}

async fn spawn_in_group(
    invocation: Invocation,
    stdin: fn() -> Stdio,
    deadline: Instant,
    cancel: &Notify,
) -> Result<(Child, Pid, OutputPipes), ExitKind> {
    let limit = invocation.output_limit;
    let (child, stdout, stderr) = spawn_with_retries(invocation, stdin, deadline, cancel).await?;
    let group = child.id().and_then(|id| i32::try_from(id).ok()).map(Pid::from_raw);
    let group =
        group.ok_or_else(|| ExitKind::Failed("could not get the agent's process id".into()))?;
    Ok((child, group, OutputPipes::new(Some(stdout), Some(stderr), limit)))
}

async fn wait_for_exit(child: &mut Child) -> ExitKind {
    child.wait().await.map_or(ExitKind::Lost, ExitKind::from)
}

/// Writes the input and then never completes. An agent may close its input early or ignore it.
async fn write_stdin(pipe: Option<ChildStdin>, input: &[u8]) {
    if let Some(mut pipe) = pipe {
        let _ = pipe.write_all(input).await;
    }
    std::future::pending().await
}

struct KillOnDrop(Option<Pid>);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        if let Some(group) = self.0 {
            signal_group(group, Signal::SIGKILL);
        }
    }
}

/// The stage of terminating a process.
enum TerminationStage {
    Running,
    SigtermSent(ExitKind),
    SigkillSent(ExitKind),
}

/// Waits for `exited` while reading the pipes, and kills the group at the deadline or on `cancel`. The group is never
/// killed after a normal exit, because the service may run in it.
pub async fn supervise(
    mut exited: Pin<&mut impl Future<Output = ExitKind>>,
    group: Pid,
    streams: &mut OutputPipes,
    deadline: Instant,
    cancel: &Notify,
) -> ExitKind {
    let mut stage = TerminationStage::Running;
    let mut timer = pin!(sleep_until(deadline));
    loop {
        let running = matches!(stage, TerminationStage::Running);
        let cause = tokio::select! {
            exit = &mut exited => {
                return match stage {
                    TerminationStage::Running => {
                        if matches!(exit, ExitKind::Signaled(_)) {
                            // Kill the group: the signal may have hit only the keeper (the agent's parent process). The
                            // action counts as finished, so a survivor could start the service twice.
                            signal_group(group, Signal::SIGKILL);
                        }
                        exit
                    }
                    TerminationStage::SigtermSent(cause) | TerminationStage::SigkillSent(cause) => {
                        // The agent has exited, but its children may have ignored SIGTERM.
                        signal_group(group, Signal::SIGKILL);
                        cause
                    }
                };
            }
            () = streams.read_chunk() => continue,
            () = timer.as_mut() => ExitKind::TimedOut,
            () = cancel.notified(), if running => ExitKind::Cancelled,
        };
        stage = match stage {
            TerminationStage::Running => {
                signal_group(group, Signal::SIGTERM);
                timer.as_mut().reset(Instant::now() + TERM_GRACE);
                TerminationStage::SigtermSent(cause)
            }
            TerminationStage::SigtermSent(cause) => {
                signal_group(group, Signal::SIGKILL);
                timer.as_mut().reset(Instant::now() + KILL_WAIT);
                TerminationStage::SigkillSent(cause)
            }
            // The process is blocked in the kernel. Report now and leave the reaping for later.
            TerminationStage::SigkillSent(cause) => return cause,
        };
    }
}

/// The process group, if it was killed and part of it survived.
pub async fn surviving_group(exit: &ExitKind, group: Pid) -> Option<Pid> {
    let was_killed =
        matches!(exit, ExitKind::TimedOut | ExitKind::Cancelled | ExitKind::Signaled(_));
    (was_killed && survives_sigkill(group).await).then_some(group)
}

/// Whether any process of a killed group is still alive after [`KILL_WAIT`].
async fn survives_sigkill(group: Pid) -> bool {
    let deadline = Instant::now() + KILL_WAIT;
    while is_group_alive(group) {
        if Instant::now() >= deadline {
            return true;
        }
        sleep_until(Instant::now() + KILL_POLL).await;
    }
    false
}

/// Whether the group has a process that is not a zombie.
pub fn is_group_alive(group: Pid) -> bool {
    killpg(group, None).is_ok() && group_members(group).next().is_some()
}

/// The living processes of a group, as directories of proc(5).
pub fn group_members(group: Pid) -> impl Iterator<Item = PathBuf> {
    let group = group.to_string();
    let processes = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    processes.map(|entry| entry.path()).filter(move |process| {
        let Ok(stat) = std::fs::read_to_string(process.join("stat")) else { return false };
        // State, group and thread count are fields 1, 3 and 18 after the name.
        let fields = stat.rsplit_once(')').map_or("", |(_, rest)| rest).split_whitespace();
        let fields: Vec<&str> = fields.collect();
        let field = |at: usize| fields.get(at).copied().unwrap_or_default();
        // The main thread of a killed process exits at once, while others may be blocked in the kernel.
        let is_dead = matches!(field(0), "Z" | "X") && matches!(field(17), "0" | "1");
        field(2) == group && !is_dead
    })
}

/// Signals whatever is left of a process group.
pub fn signal_group(group: Pid, signal: Signal) {
    // ESRCH means that the group is already gone.
    if let Err(error) = killpg(group, signal) {
        tracing::debug!(%group, %signal, %error, "could not signal the process group");
    }
}

/// The two output pipes of a process.
#[derive(Debug)]
pub struct OutputPipes {
    stdout: OutputPipe,
    stderr: OutputPipe,
}

#[derive(Debug)]
struct OutputPipe {
    pipe: Option<Receiver>,
    tail: TailBuffer,
}

impl OutputPipes {
    /// Keeps the last `limit` bytes of each pipe.
    pub fn new(stdout: Option<Receiver>, stderr: Option<Receiver>, limit: usize) -> Self {
        let stream = |pipe| OutputPipe { pipe, tail: TailBuffer::new(limit) };
        Self { stdout: stream(stdout), stderr: stream(stderr) }
    }

    /// Reads the next chunk of output. Never completes once both pipes are closed.
    async fn read_chunk(&mut self) {
        tokio::select! {
            () = self.stdout.read_chunk() => {}
            () = self.stderr.read_chunk() => {}
        }
    }

    /// Drains the pipes without waiting, and closes them.
    pub fn finish(mut self) -> (String, String) {
        self.stdout.drain();
        self.stderr.drain();
        (self.stdout.tail.into_text(), self.stderr.tail.into_text())
    }
}

/// Bounds the final drain. A pipe holds 64 kB by default, so more than this means that a process is still writing.
const DRAIN_BYTES: usize = 1024 * 1024;

impl OutputPipe {
    async fn read_chunk(&mut self) {
        let Some(pipe) = &self.pipe else { return std::future::pending().await };
        let ready = pipe.readable().await;
        let mut buffer = [0; 4096];
        match ready.and_then(|()| pipe.try_read(&mut buffer)) {
            Ok(0) => self.pipe = None,
            Ok(length) => self.tail.push(&buffer[..length]),
            Err(error) if error.kind() == std::io::ErrorKind::WouldBlock => {}
            Err(_) => self.pipe = None,
        }
    }

    fn drain(&mut self) {
        let Some(pipe) = self.pipe.take() else { return };
        let mut buffer = [0; 4096];
        let mut taken = 0;
        while taken < DRAIN_BYTES {
            match nix::unistd::read(pipe.as_fd(), &mut buffer) {
                Ok(length) if length > 0 => self.tail.push(&buffer[..length]),
                Ok(_) | Err(_) => return,
            }
            taken += buffer.len();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Imitates a killed process that is blocked on a dead disk.
    #[test]
    fn group_is_alive_while_any_thread_is() {
        use std::os::unix::process::CommandExt as _;
        let program = "import ctypes, threading, time
threading.Thread(target=time.sleep, args=(60,)).start()
ctypes.CDLL(None).pthread_exit(None)";
        let mut command = std::process::Command::new("python3");
        let mut child = command.args(["-c", program]).process_group(0).spawn().unwrap();
        let group = Pid::from_raw(i32::try_from(child.id()).unwrap());
        let stat = format!("/proc/{group}/stat");
        while !std::fs::read_to_string(&stat).unwrap().contains(") Z ") {
            std::thread::sleep(KILL_POLL);
        }
        let was_alive = is_group_alive(group);
        child.kill().unwrap();
        child.wait().unwrap();
        assert!(was_alive);
        assert!(!is_group_alive(group));
    }
}
