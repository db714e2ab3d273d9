//! Runs an agent in the foreground, with streamed output and a timeout.

use std::process::{Command, Stdio};
use std::time::Duration;

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::time::{Instant, sleep_until, timeout_at};

/// How long an agent has to clean up before it is killed.
const GRACE: Duration = Duration::from_millis(500);

/// How long to keep reading after the agent exits. A service that it started may hold the pipes open.
const REST: Duration = Duration::from_millis(100);

/// How an agent ended.
pub struct Ended {
    /// Its exit code; none if it did not end by itself.
    pub code: Option<u8>,
    /// Whether it timed out or was interrupted.
    pub was_ended: bool,
    /// Its standard output.
    pub stdout: String,
    /// Its error output.
    pub stderr: String,
}

/// An output pipe of the agent.
struct Stream<R> {
    pipe: Option<R>,
    text: Vec<u8>,
    /// How much of it was shown.
    shown: usize,
}

impl<R: AsyncRead + Unpin> Stream<R> {
    const fn new(pipe: Option<R>) -> Self {
        Self { pipe, text: Vec::new(), shown: 0 }
    }

    /// Reads the next chunk and prints complete lines. Never completes once the pipe is closed.
    async fn flow(&mut self, is_shown: bool) {
        let Some(pipe) = &mut self.pipe else { return std::future::pending().await };
        if !matches!(pipe.read_buf(&mut self.text).await, Ok(length) if length > 0) {
            self.pipe = None;
        }
        let new = &self.text[self.shown..];
        let end = match self.pipe {
            Some(_) => new.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1),
            None => new.len(),
        };
        if is_shown && end > 0 {
            out_part!("{}", String::from_utf8_lossy(&new[..end]));
        }
        self.shown += end;
    }

    fn into_text(self) -> String {
        String::from_utf8_lossy(&self.text).into_owned()
    }
}

/// Runs an agent until it exits, `patience` expires or Ctrl-C is pressed. `is_shown` streams its output.
///
/// # Errors
/// When it cannot be started.
pub fn run(command: Command, patience: Duration, is_shown: bool) -> std::io::Result<Ended> {
    let runtime = crate::host::runtime::here()?;
    runtime.block_on(watch(command, patience, is_shown))
}

async fn watch(command: Command, patience: Duration, is_shown: bool) -> std::io::Result<Ended> {
    let mut command = tokio::process::Command::from(command);
    // A separate process group, so that its children can be killed with it.
    command.process_group(0).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn()?;
    let group = child.id().and_then(|id| i32::try_from(id).ok()).map(Pid::from_raw);
    let signal = |signal| group.map(|group| killpg(group, signal));
    let (mut out, mut err) = (Stream::new(child.stdout.take()), Stream::new(child.stderr.take()));
    let mut deadline = Instant::now() + patience;
    let mut was_ended = false;
    let status = loop {
        tokio::select! {
            status = child.wait() => break status?,
            () = out.flow(is_shown) => continue,
            () = err.flow(is_shown) => continue,
            () = sleep_until(deadline) => {}
            _ = tokio::signal::ctrl_c() => {}
        }
        signal(if was_ended { Signal::SIGKILL } else { Signal::SIGTERM });
        deadline = Instant::now() + GRACE;
        was_ended = true;
    };
    if was_ended {
        // Its children may have ignored the TERM.
        signal(Signal::SIGKILL);
    }
    let rest = Instant::now() + REST;
    let _ = timeout_at(rest, async {
        while out.pipe.is_some() {
            out.flow(is_shown).await
        }
    })
    .await;
    let _ = timeout_at(rest, async {
        while err.pipe.is_some() {
            err.flow(is_shown).await
        }
    })
    .await;
    let code = status.code().filter(|_| !was_ended).and_then(|code| u8::try_from(code).ok());
    Ok(Ended { code, was_ended, stdout: out.into_text(), stderr: err.into_text() })
}
