//! Starts, finds and stops the server processes that outlive an agent call.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use std::{fs, thread};

use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, User};

use crate::ocf::{Failure, OcfCode};
use crate::program::{ProgramOutput, run};

/// The polling interval while waiting for processes to exit.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The grace period for stopping an unresponsive server.
const HUNG_SERVER_GRACE: Duration = Duration::from_secs(15);

/// How long to wait for a process to exit after SIGKILL.
const SIGKILL_TIMEOUT: Duration = Duration::from_secs(2);

/// The open file limit for servers, as set by the RabbitMQ packages.
const OPEN_FILES: u64 = 65_536;

/// Runs a program to completion and returns its output.
///
/// # Errors
/// If the program cannot be run, exceeds `timeout` or fails. A failure includes its last line of output.
pub fn run_checked(command: &mut Command, timeout: Duration) -> Result<String, Failure> {
    let ProgramOutput { status, output } = run(command, timeout)?;
    if status.success() {
        return Ok(output);
    }
    let program = command.get_program().to_string_lossy();
    Err(Failure::generic(format!("{program}: {}", last_line(&output))))
}

/// The last line of a program's output.
pub fn last_line(output: &str) -> &str {
    output.lines().last().unwrap_or("no word")
}

/// Starts a server in its own session, so that it is not killed with the agent.
///
/// # Errors
/// If setsid(1) cannot be run. A server that fails to execute shows only as an exited child.
pub fn spawn_detached(server: &Command, log: &Path) -> Result<Child, Failure> {
    let io_failure = |error| Failure::generic(format!("{}: {error}", log.display()));
    let log = fs::OpenOptions::new().append(true).create(true).open(log).map_err(io_failure)?;
    let mut command = Command::new("setsid");
    command.arg(server.get_program()).args(server.get_args());
    for (name, value) in server.get_envs() {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
    command.current_dir(server.get_current_dir().unwrap_or(Path::new("/"))).stdin(Stdio::null());
    // Raise the open file limit: a server needs more than it inherits from the cluster manager's service.
    let (_, hard_limit) = getrlimit(Resource::RLIMIT_NOFILE).unwrap_or((0, OPEN_FILES));
    if setrlimit(Resource::RLIMIT_NOFILE, hard_limit.max(OPEN_FILES), hard_limit.max(OPEN_FILES))
        .is_err()
    {
        // In a container the hard limit cannot be raised.
        let _ = setrlimit(Resource::RLIMIT_NOFILE, hard_limit, hard_limit);
    }
    command.stdout(log.try_clone().map_err(io_failure)?).stderr(log);
    command.spawn().map_err(|error| spawn_failure(&command, &error))
}

fn spawn_failure(command: &Command, error: &std::io::Error) -> Failure {
    let program = command.get_program().to_string_lossy();
    Failure::new(OcfCode::NotInstalled, format!("{program}: {error}"))
}

/// A process, as read from `/proc`.
pub struct Process {
    /// The process ID.
    pub pid: i32,
    /// The first 15 characters of the program name.
    pub name: String,
    /// The process's real user ID.
    pub user: u32,
    /// The session ID.
    pub session: i32,
    /// The /proc directory of a live thread.
    proc_dir: PathBuf,
}

impl Process {
    /// All processes except zombies.
    pub fn all() -> Vec<Self> {
        let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
        entries.filter_map(|entry| Self::read(entry.file_name().to_str()?.parse().ok()?)).collect()
    }

    /// The live process with this PID.
    pub fn read(pid: i32) -> Option<Self> {
        let proc_dir = PathBuf::from(format!("/proc/{pid}"));
        let text = fs::read_to_string(proc_dir.join("status")).ok()?;
        let value = |name| status_field(&text, name);
        let user = value("Uid:")?.split_whitespace().next()?.parse().ok()?;
        // The first value is for this PID namespace, and the others for nested ones.
        let session = value("NSsid:")?.split_whitespace().next()?.parse().ok()?;
        let name = value("Name:")?.to_owned();
        // After SIGKILL the main thread exits at once, while others may be blocked in the kernel on a dead disk.
        let proc_dir = if is_dead(&text) { live_thread_dir(&proc_dir)? } else { proc_dir };
        Some(Self { pid, name, user, session, proc_dir })
    }

    /// The NUL-terminated command-line arguments.
    pub fn cmdline(&self) -> Vec<u8> {
        fs::read(self.proc_dir.join("cmdline")).unwrap_or_default()
    }

    /// Whether the command line has this argument.
    pub fn has_argument(&self, arg: impl AsRef<OsStr>) -> bool {
        self.cmdline()
            .split(|byte| *byte == 0)
            .any(|candidate| candidate == arg.as_ref().as_bytes())
    }

    /// Whether the process runs `program`, directly or as the script of a Python interpreter.
    pub fn runs_program(&self, program: &Path) -> bool {
        cmdline_runs_program(&self.cmdline(), program)
    }
}

fn cmdline_runs_program(line: &[u8], program: &Path) -> bool {
    let mut args = line.split(|byte| *byte == 0).map(|arg| Path::new(OsStr::from_bytes(arg)));
    let first = args.next().unwrap_or(Path::new(""));
    let is_python = first.file_name().is_some_and(|name| name.as_bytes().starts_with(b"python"));
    // Skip interpreter options such as -s, which packages may put in a script's shebang line.
    let is_option = |arg: &&Path| arg.as_os_str().as_bytes().starts_with(b"-");
    first == program || is_python && args.find(|arg| !is_option(arg)) == Some(program)
}

/// A value of `/proc/PID/status`.
fn status_field<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    text.lines().find_map(|line| line.strip_prefix(name)).map(str::trim)
}

fn is_dead(text: &str) -> bool {
    status_field(text, "State:").is_none_or(|state| state.starts_with(['Z', 'X']))
}

fn live_thread_dir(process: &Path) -> Option<PathBuf> {
    let threads = fs::read_dir(process.join("task")).ok()?.flatten().map(|entry| entry.path());
    let is_alive = |thread: &PathBuf| {
        fs::read_to_string(thread.join("status")).is_ok_and(|text| !is_dead(&text))
    };
    { threads }.find(is_alive)
}

/// Identifies a server's processes by working directory and user. Using both excludes an administrator's shell.
pub struct WorkdirMatcher {
    path: PathBuf,
    /// The directory's device and inode; `None` if it is missing or inaccessible.
    inode: Option<DeviceInode>,
    /// The server's user ID; `None` if the user does not exist.
    uid: Option<u32>,
    /// A command-line argument that identifies the server while it still runs as root.
    identifying_arg: String,
}

/// A directory's device and inode, which distinguish it from the same path in a container.
type DeviceInode = (u64, u64);

impl WorkdirMatcher {
    /// Resolves the directory and the user.
    ///
    /// # Errors
    /// If the user lookup fails, in which case the server's state is unknown.
    pub fn new(directory: &Path, user: &str, arg: String) -> Result<Self, Failure> {
        let user = User::from_name(user);
        let user =
            user.map_err(|e| Failure::generic(format!("could not read this host's users: {e}")))?;
        Ok(Self {
            path: fs::canonicalize(directory).unwrap_or_else(|_| directory.to_owned()),
            inode: device_inode(directory).ok(),
            uid: user.map(|user| user.uid.as_raw()),
            identifying_arg: arg,
        })
    }

    /// The server's processes.
    pub fn processes(&self) -> Vec<Process> {
        let mut all = Process::all();
        all.retain(|candidate| {
            let is_own = Some(candidate.user) == self.uid;
            self.is_cwd_match(candidate)
                && (is_own || candidate.has_argument(&self.identifying_arg))
                || is_own && self.is_cwd_in_subdirectory(candidate)
        });
        all
    }

    /// Whether the process works in a subdirectory, as a state transfer receiver does. If left running, it would write
    /// into the next server's data.
    fn is_cwd_in_subdirectory(&self, process: &Process) -> bool {
        let cwd = fs::read_link(process.proc_dir.join("cwd"));
        cwd.is_ok_and(|cwd| cwd != self.path && cwd.starts_with(&self.path))
            && shares_mount_namespace(process)
    }

    /// Whether the process works in the directory. Falls back to comparing paths, or a stop would miss a server whose
    /// disk has failed or whose directory was removed.
    fn is_cwd_match(&self, process: &Process) -> bool {
        let proc_path = |name: &str| process.proc_dir.join(name);
        if self.inode.is_some() && device_inode(&proc_path("cwd")).ok() == self.inode {
            return true;
        }
        let Ok(cwd) = fs::read_link(proc_path("cwd")) else { return false };
        let cwd = cwd.as_os_str().as_bytes();
        let cwd = cwd.strip_suffix(b" (deleted)").unwrap_or(cwd);
        cwd == self.path.as_os_str().as_bytes() && shares_mount_namespace(process)
    }
}

/// Whether the process is in this mount namespace, so that its paths are comparable.
fn shares_mount_namespace(process: &Process) -> bool {
    let files = |process: &Path| fs::read_link(process.join("ns/mnt")).ok();
    files(&process.proc_dir) == files(Path::new("/proc/self"))
}

fn device_inode(directory: &Path) -> std::io::Result<DeviceInode> {
    fs::metadata(directory).map(|found| (found.dev(), found.ino()))
}

/// The part of a stop's remaining time to allow for a graceful shutdown. An unresponsive server gets less, because it
/// may not react to SIGTERM and its data must survive a crash anyway.
pub fn shutdown_grace(remaining: Duration, is_hung: bool) -> Duration {
    let all = remaining.mul_f32(0.9);
    if is_hung { all.min(HUNG_SERVER_GRACE) } else { all }
}

/// Stops the processes that `find` returns. Sends SIGTERM to `servers`, or to all if that is empty, and SIGKILL to all
/// after `grace`. Returns when none is left.
///
/// # Errors
/// If a process outlives both `timeout` and the wait after SIGKILL.
pub fn terminate(
    servers: &[Process],
    find: impl Fn() -> Vec<Process>,
    grace: Duration,
    timeout: Duration,
) -> Result<(), Failure> {
    let started_at = Instant::now();
    // If the time is already used up, skip the grace period but still try SIGKILL before failing.
    let grace = grace.min(timeout.saturating_sub(SIGKILL_TIMEOUT));
    let timeout = timeout.max(SIGKILL_TIMEOUT);
    let mut remaining = find();
    signal_all(if servers.is_empty() { &remaining } else { servers }, Signal::SIGTERM);
    while !remaining.is_empty() {
        if started_at.elapsed() >= timeout {
            let pids: Vec<String> =
                remaining.iter().map(|candidate| candidate.pid.to_string()).collect();
            let reason = format!("these processes survived SIGKILL: {}", pids.join(", "));
            return Err(Failure::generic(reason));
        }
        if started_at.elapsed() >= grace {
            signal_all(&remaining, Signal::SIGKILL);
        }
        thread::sleep(POLL_INTERVAL);
        remaining = find();
    }
    Ok(())
}

fn signal_all(processes: &[Process], signal: Signal) {
    for process in processes {
        // The process may have just exited.
        let _ = kill(Pid::from_raw(process.pid), signal);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Imitates a server on a dead disk after SIGKILL.
    const FIRST_THREAD_ENDS: &str = "
import ctypes, threading, time
threading.Thread(target=time.sleep, args=(60,)).start()
ctypes.CDLL(None).pthread_exit(None)";

    #[test]
    fn script_is_recognised_behind_its_interpreter() {
        let check = |line: &str| {
            cmdline_runs_program(
                line.replace(' ', "\0").as_bytes(),
                Path::new("/usr/bin/cinder-volume"),
            )
        };
        assert!(check("/usr/bin/cinder-volume --config-file=x"));
        assert!(check("/usr/bin/python3 /usr/bin/cinder-volume"));
        // The form in RPM packages.
        assert!(check("/usr/bin/python3 -s /usr/bin/cinder-volume"));
        assert!(!check("/usr/bin/python3 -s /usr/bin/other /usr/bin/cinder-volume"));
        assert!(!check("vi /usr/bin/cinder-volume"));
    }

    #[test]
    fn process_is_alive_while_any_thread_is() {
        let data = tempfile::tempdir().unwrap();
        let arg = "--datadir=here".to_owned();
        let mut server = Command::new("python3")
            .args(["-c", FIRST_THREAD_ENDS, &arg])
            .current_dir(data.path())
            .spawn()
            .unwrap();
        let status = format!("/proc/{}/status", server.id());
        while !is_dead(&fs::read_to_string(&status).unwrap()) {
            thread::sleep(POLL_INTERVAL);
        }
        let home = WorkdirMatcher::new(data.path(), "nobody", arg).unwrap();
        let found: Vec<i32> = home.processes().iter().map(|process| process.pid).collect();
        server.kill().unwrap();
        assert_eq!(found, [i32::try_from(server.id()).unwrap()]);
        // The process is an unreaped zombie with no live thread.
        let ended = terminate(&[], || home.processes(), Duration::ZERO, Duration::from_secs(20));
        server.wait().unwrap();
        ended.unwrap();
    }

    /// Regression: the cluster tools used up the stop timeout, so the server was never killed and the node was fenced.
    #[test]
    fn server_is_killed_even_with_no_time_left() {
        let ignores_sigterm = "trap '' TERM; while :; do sleep 0.1; done";
        let mut server = Command::new("sh").args(["-c", ignores_sigterm]).spawn().unwrap();
        let pid = i32::try_from(server.id()).unwrap();
        let find = || Process::read(pid).into_iter().collect();
        let ended = terminate(&[], find, Duration::ZERO, Duration::ZERO);
        server.kill().unwrap();
        server.wait().unwrap();
        ended.unwrap();
    }
}
