//! Runs commands, and child processes that die with their parent thread.

use std::io::Write;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use nix::errno::Errno;
use nix::sys::prctl::set_pdeathsig;
use nix::sys::signal::Signal;
use nix::unistd::{getpid, getppid};

/// A command that the kernel kills when the thread that started it ends.
#[expect(unsafe_code, reason = "only pre_exec sets the signal before spawn returns")]
pub(crate) fn command_with_pdeathsig(program: impl AsRef<std::ffi::OsStr>) -> Command {
    let parent = getpid();
    let set_signal = move || {
        set_pdeathsig(Signal::SIGKILL)?;
        // No signal follows if the parent was killed since the fork.
        if getppid() == parent { Ok(()) } else { Err(Errno::ESRCH.into()) }
    };
    let mut command = Command::new(program);
    // SAFETY: the closure makes two system calls, and neither allocates nor locks.
    unsafe { command.pre_exec(set_signal) };
    command
}

/// Runs a command, and returns its output. A failure includes the output.
pub(crate) fn run(command: &mut Command) -> Result<String> {
    let output = command.stdin(Stdio::null()).output().with_context(|| format!("{command:?}"))?;
    stdout_or_error(output, command)
}

/// Runs a command with this text on its standard input.
pub(crate) fn run_with_input(command: &mut Command, input: &str) -> Result<String> {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().with_context(|| format!("{command:?}"))?;
    if let Some(mut stdin) = child.stdin.take() {
        stdin.write_all(input.as_bytes())?;
    }
    stdout_or_error(child.wait_with_output()?, command)
}

fn stdout_or_error(output: Output, command: &Command) -> Result<String> {
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    if !output.status.success() {
        let errors = String::from_utf8_lossy(&output.stderr);
        bail!("{command:?}: {}\n{text}{errors}", output.status);
    }
    Ok(text)
}

/// A child that is killed and reaped when dropped.
#[derive(Debug)]
pub(crate) struct ChildGuard(pub(crate) Child);

impl Drop for ChildGuard {
    fn drop(&mut self) {
        // Errors mean that it is gone already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Polls until `condition` holds, and returns the time taken. Fails after `timeout`.
pub fn wait_until(
    description: &str,
    timeout: Duration,
    mut condition: impl FnMut() -> Result<bool>,
) -> Result<Duration> {
    let started_at = Instant::now();
    while !condition()? {
        if started_at.elapsed() > timeout {
            bail!("not within {timeout:?}: {description}");
        }
        std::thread::sleep(Duration::from_millis(5));
    }
    Ok(started_at.elapsed())
}

/// Where the build put its programs: the directory above the test's own.
pub(crate) fn build_dir() -> Result<PathBuf> {
    let own = std::env::current_exe()?;
    let dir = own.parent().context("no directory")?;
    let is_deps = dir.file_name().is_some_and(|name| name == "deps");
    Ok(if is_deps { dir.parent().unwrap_or(dir) } else { dir }.to_owned())
}

/// Where the programs under test are: ROTA_BIN_DIR, else where this test was built.
pub(crate) fn bin_dir() -> Result<PathBuf> {
    match std::env::var_os("ROTA_BIN_DIR") {
        Some(dir) => Ok(dir.into()),
        None => build_dir(),
    }
}

/// The helper program of this crate.
pub(crate) fn lab_tool_path() -> Result<PathBuf> {
    let path = build_dir()?.join("rota-lab-tool");
    if !path.exists() {
        bail!("{} is missing: build the package rota-lab", path.display());
    }
    Ok(path)
}

/// Whether a program can be found.
pub(crate) fn is_installed(program: &str) -> bool {
    ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"]
        .iter()
        .any(|dir| Path::new(dir).join(program).exists())
}
