//! Runs an agent in the foreground, with streamed output and a timeout.

use std::process::{Command, Stdio};
use std::time::Duration;

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use rota_cib::secret::Secrets;
use rota_client::out_part;
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::time::{Instant, sleep_until, timeout_at};

/// How long an agent has to clean up before it is killed.
const KILL_GRACE_PERIOD: Duration = Duration::from_millis(500);

/// How long to keep reading after the agent exits. A service that it started may hold the pipes open.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(100);

/// The exit status and captured output of an agent run.
pub struct AgentOutput {
    /// The agent's exit code; `None` if the agent was killed.
    pub exit_code: Option<u8>,
    /// Whether the agent was killed after a timeout or Ctrl-C.
    pub was_killed: bool,
    /// The agent's standard output.
    pub stdout: String,
    /// The agent's standard error.
    pub stderr: String,
}

/// An output pipe of the agent.
struct OutputPipe<R> {
    pipe: Option<R>,
    buffer: Vec<u8>,
    /// How many bytes of `buffer` have already been printed.
    printed_bytes: usize,
}

impl<R: AsyncRead + Unpin> OutputPipe<R> {
    const fn new(pipe: Option<R>) -> Self {
        Self { pipe, buffer: Vec::new(), printed_bytes: 0 }
    }

    /// Reads the next chunk and prints complete lines. Never completes once the pipe is closed.
    async fn read_chunk(&mut self, echo: bool, secrets: &Secrets) {
        let Some(pipe) = &mut self.pipe else { return std::future::pending().await };
        if !matches!(pipe.read_buf(&mut self.buffer).await, Ok(length) if length > 0) {
            self.pipe = None;
        }
        let new = &self.buffer[self.printed_bytes..];
        let end = match self.pipe {
            Some(_) => new.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1),
            None => new.len(),
        };
        if echo && end > 0 {
            out_part!("{}", secrets.redact(&String::from_utf8_lossy(&new[..end])));
        }
        self.printed_bytes += end;
    }

    fn into_text(self, secrets: &Secrets) -> String {
        secrets.redact(&String::from_utf8_lossy(&self.buffer))
    }
}

/// Runs an agent until it exits, `timeout` expires or Ctrl-C is pressed. `echo` streams its output, which never
/// contains the `secrets`.
///
/// # Errors
/// When the agent process cannot be started.
pub fn run_agent(
    command: Command,
    timeout: Duration,
    echo: bool,
    secrets: &Secrets,
) -> std::io::Result<AgentOutput> {
    let runtime = rota_client::host::runtime::current_thread_runtime()?;
    runtime.block_on(supervise_agent(command, timeout, echo, secrets))
}

async fn supervise_agent(
    command: Command,
    timeout: Duration,
    echo: bool,
    secrets: &Secrets,
) -> std::io::Result<AgentOutput> {
    let mut command = tokio::process::Command::from(command);
    // Give the agent its own process group, so that its children can be killed with it.
    command.process_group(0).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn()?;
    let group = child.id().and_then(|id| i32::try_from(id).ok()).map(Pid::from_raw);
    let signal = |signal| group.map(|group| killpg(group, signal));
    let (mut out, mut err) =
        (OutputPipe::new(child.stdout.take()), OutputPipe::new(child.stderr.take()));
    let mut deadline = Instant::now() + timeout;
    let mut was_killed = false;
    let status = loop {
        tokio::select! {
            status = child.wait() => break status?,
            () = out.read_chunk(echo, secrets) => continue,
            () = err.read_chunk(echo, secrets) => continue,
            () = sleep_until(deadline) => {}
            _ = tokio::signal::ctrl_c() => {}
        }
        signal(if was_killed { Signal::SIGKILL } else { Signal::SIGTERM });
        deadline = Instant::now() + KILL_GRACE_PERIOD;
        was_killed = true;
    };
    if was_killed {
        // Kill the whole process group, because the agent's children may have ignored SIGTERM.
        signal(Signal::SIGKILL);
    }
    let drain_deadline = Instant::now() + DRAIN_TIMEOUT;
    let _ = timeout_at(drain_deadline, async {
        while out.pipe.is_some() {
            out.read_chunk(echo, secrets).await
        }
    })
    .await;
    let _ = timeout_at(drain_deadline, async {
        while err.pipe.is_some() {
            err.read_chunk(echo, secrets).await
        }
    })
    .await;
    let exit_code = status.code().filter(|_| !was_killed).and_then(|code| u8::try_from(code).ok());
    Ok(AgentOutput {
        exit_code,
        was_killed,
        stdout: out.into_text(secrets),
        stderr: err.into_text(secrets),
    })
}
