//! Runs programs with a timeout or in the background.

use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::os::unix::process::CommandExt as _;
use std::process::{Command, ExitStatus, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use nix::sys::memfd::{MFdFlags, memfd_create};
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;

use crate::ocf::{Failure, OcfCode};

/// The polling interval while waiting for a program to exit.
const POLL_INTERVAL: Duration = Duration::from_millis(2);
/// The interval grows to this for a slow program, so that polling does not add to the load that slows it.
const POLL_INTERVAL_MAX: Duration = Duration::from_millis(50);
/// How long a killed program may take to exit.
const SIGKILL_TIMEOUT: Duration = Duration::from_secs(1);
/// The maximum size of the captured output. Only the end of longer output is kept.
const OUTPUT_BYTES_MAX: u64 = 64 * 1024;

/// The exit status and output of a finished program.
pub struct ProgramOutput {
    /// The exit status.
    pub status: ExitStatus,
    /// The combined standard output and standard error.
    pub output: String,
}

/// Runs a program to completion. Background children that keep its output open do not delay the result.
///
/// # Errors
/// If the program cannot be started, or exceeds `timeout` and is killed.
pub fn run(command: &mut Command, timeout: Duration) -> Result<ProgramOutput, Failure> {
    let name = command.get_program().to_string_lossy().into_owned();
    let to_failure = |error: std::io::Error| {
        Failure::new(OcfCode::NotInstalled, format!("{name} cannot be run: {error}"))
    };
    // Capture into a memfd: a pipe needs constant reading, and has no EOF while a child holds it open.
    let output = memfd_create("output", MFdFlags::MFD_CLOEXEC).map_err(|e| to_failure(e.into()))?;
    let mut output = File::from(output);
    command.stdin(Stdio::null()).process_group(0);
    command.stdout(output.try_clone().map_err(to_failure)?);
    command.stderr(output.try_clone().map_err(to_failure)?);
    let mut child = command.spawn().map_err(to_failure)?;

    let started_at = Instant::now();
    let status = loop {
        if let Some(status) = child.try_wait().map_err(to_failure)? {
            break status;
        }
        if started_at.elapsed() >= timeout {
            if let Ok(id) = i32::try_from(child.id()) {
                // The child has not been reaped, so its PID cannot have been reused.
                let _ = killpg(Pid::from_raw(id), Signal::SIGKILL);
            }
            // Bound the wait, because SIGKILL does not end a process that is blocked on a dead disk.
            let killed = Instant::now();
            while killed.elapsed() < SIGKILL_TIMEOUT
                && child.try_wait().map_err(to_failure)?.is_none()
            {
                sleep(POLL_INTERVAL);
            }
            let timeout = timeout.as_secs_f32();
            return Err(Failure::generic(format!("{name} did not finish within {timeout:.1} s")));
        }
        sleep((started_at.elapsed() / 20).clamp(POLL_INTERVAL, POLL_INTERVAL_MAX));
    };
    let mut bytes = Vec::new();
    let length = output.seek(SeekFrom::End(0)).map_err(to_failure)?;
    output.seek(SeekFrom::Start(length.saturating_sub(OUTPUT_BYTES_MAX))).map_err(to_failure)?;
    output.take(OUTPUT_BYTES_MAX).read_to_end(&mut bytes).map_err(to_failure)?;
    Ok(ProgramOutput { status, output: String::from_utf8_lossy(&bytes).trim().to_owned() })
}

/// Starts a background task (see [`crate::ocf::Agent::background`]) that outlives this call, with `input` as its
/// standard input. `identifying_args` only identify the process, to operators and to [`crate::cmdline_matcher`].
///
/// # Errors
/// If the task's process cannot be started.
pub fn spawn_background_task(
    agent: &str,
    task: &str,
    identifying_args: &[&str],
    input: Stdio,
) -> Result<(), Failure> {
    let to_failure =
        |error| Failure::generic(format!("could not start the background task '{task}': {error}"));
    let mut command = Command::new(rota_system::version::program_path().map_err(to_failure)?);
    // Override argv[0], because this program may have been called through a link with the agent's name.
    command
        .arg0("rota-agent")
        .args([agent, task])
        .args(identifying_args)
        .current_dir("/")
        .process_group(0);
    command.stdin(input).stdout(Stdio::null()).stderr(Stdio::null());
    command.spawn().map(drop).map_err(to_failure)
}
