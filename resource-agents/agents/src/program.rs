//! Programs that an agent runs: to their end within a limit, or on their own from then on.

use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::os::unix::process::CommandExt as _;
use std::process::{Command, ExitStatus, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use nix::sys::memfd::{MFdFlags, memfd_create};
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;

use crate::ocf::{Code, Failure};

/// How often it is looked whether a program has ended.
const LOOK: Duration = Duration::from_millis(2);
/// How long the kernel may take to end one that was killed.
const KILLING: Duration = Duration::from_secs(1);
/// What is kept of its words: the last ones.
const SAID_BYTES_MAX: u64 = 64 * 1024;

/// A program that has ended.
pub struct Ended {
    /// How.
    pub status: ExitStatus,
    /// What it wrote, on either output.
    pub said: String,
}

/// Runs a program to its end. What it leaves in the background may keep its outputs open.
///
/// # Errors
/// When it cannot be started, or not ended within `limit`; then it was killed.
pub fn run(command: &mut Command, limit: Duration) -> Result<Ended, Failure> {
    let name = command.get_program().to_string_lossy().into_owned();
    let cannot = |error: std::io::Error| {
        Failure::new(Code::NotInstalled, format!("{name} cannot be run: {error}"))
    };
    // A file, as a pipe would have to be read all the time, and has no end while somebody holds it.
    let output = memfd_create("output", MFdFlags::MFD_CLOEXEC).map_err(|e| cannot(e.into()))?;
    let mut output = File::from(output);
    command.stdin(Stdio::null()).process_group(0);
    command.stdout(output.try_clone().map_err(cannot)?);
    command.stderr(output.try_clone().map_err(cannot)?);
    let mut child = command.spawn().map_err(cannot)?;

    let begun = Instant::now();
    let status = loop {
        if let Some(status) = child.try_wait().map_err(cannot)? {
            break status;
        }
        if begun.elapsed() >= limit {
            if let Ok(id) = i32::try_from(child.id()) {
                // It has not been waited for: the number is still its own.
                let _ = killpg(Pid::from_raw(id), Signal::SIGKILL);
            }
            // One that hangs in the kernel, on a dead disk, is not ended by that, and nobody waits for it.
            let killed = Instant::now();
            while killed.elapsed() < KILLING && child.try_wait().map_err(cannot)?.is_none() {
                sleep(LOOK);
            }
            let limit = limit.as_secs_f32();
            return Err(Failure::generic(format!("{name} did not finish within {limit:.1} s")));
        }
        sleep(LOOK);
    };
    let mut said = Vec::new();
    let length = output.seek(SeekFrom::End(0)).map_err(cannot)?;
    output.seek(SeekFrom::Start(length.saturating_sub(SAID_BYTES_MAX))).map_err(cannot)?;
    output.take(SAID_BYTES_MAX).read_to_end(&mut said).map_err(cannot)?;
    Ok(Ended { status, said: String::from_utf8_lossy(&said).trim().to_owned() })
}

/// Begins a task of an agent (see [`crate::ocf::Agent::background`]) that goes on when this call has
/// ended, and may be given something to read or to listen to. `words` only tell people and [`crate::instance`] what it is for.
///
/// # Errors
/// When it cannot be started.
pub fn begin(agent: &str, task: &str, words: &[&str], input: Stdio) -> Result<(), Failure> {
    let cannot =
        |error| Failure::generic(format!("could not start the background task '{task}': {error}"));
    let mut command = Command::new(std::env::current_exe().map_err(cannot)?);
    // It may have been called by a link with the agent's name.
    command.arg0("rota-agent").args([agent, task]).args(words).current_dir("/").process_group(0);
    command.stdin(input).stdout(Stdio::null()).stderr(Stdio::null());
    command.spawn().map(drop).map_err(cannot)
}
