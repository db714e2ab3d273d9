//! Servers that outlive the agent's call, and their processes.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, User};

use crate::ocf::{Failure, OcfCode};
use crate::program::{Ended, run};

/// The polling interval while waiting for processes to exit.
const LOOK: Duration = Duration::from_millis(50);

/// The grace period for stopping an unresponsive server.
const HANGS: Duration = Duration::from_secs(15);

/// How long the kernel may take to end what was killed.
const KILLING: Duration = Duration::from_secs(2);

/// The open file limit for servers, as set by the RabbitMQ packages.
const OPEN_FILES: u64 = 65_536;

/// Runs a program to completion and returns its output.
///
/// # Errors
/// If it cannot be run, exceeds `limit` or fails. A failure includes the last line of output.
pub fn done(command: &mut Command, limit: Duration) -> Result<String, Failure> {
    let Ended { status, said } = run(command, limit)?;
    if status.success() {
        return Ok(said);
    }
    let program = command.get_program().to_string_lossy();
    Err(Failure::generic(format!("{program}: {}", last_line(&said))))
}

/// The last line of a program's output.
pub fn last_line(said: &str) -> &str {
    said.lines().last().unwrap_or("no word")
}

/// Starts a server in its own session, so that it is not killed with the agent.
///
/// # Errors
/// If setsid(1) cannot be run. A server that fails to execute shows only as an exited child.
pub fn launch(server: &Command, log: &Path) -> Result<Child, Failure> {
    let cannot = |error| Failure::generic(format!("{}: {error}", log.display()));
    let log = fs::OpenOptions::new().append(true).create(true).open(log).map_err(cannot)?;
    let mut command = Command::new("setsid");
    command.arg(server.get_program()).args(server.get_args());
    for (name, value) in server.get_envs() {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
    command.current_dir(server.get_current_dir().unwrap_or(Path::new("/"))).stdin(Stdio::null());
    // A server needs a higher limit than it inherits from the cluster manager's service.
    let (_, most) = getrlimit(Resource::RLIMIT_NOFILE).unwrap_or((0, OPEN_FILES));
    if setrlimit(Resource::RLIMIT_NOFILE, most.max(OPEN_FILES), most.max(OPEN_FILES)).is_err() {
        // In a container the hard limit cannot be raised.
        let _ = setrlimit(Resource::RLIMIT_NOFILE, most, most);
    }
    command.stdout(log.try_clone().map_err(cannot)?).stderr(log);
    command.spawn().map_err(|error| cannot_run(&command, &error))
}

fn cannot_run(command: &Command, error: &std::io::Error) -> Failure {
    let program = command.get_program().to_string_lossy();
    Failure::new(OcfCode::NotInstalled, format!("{program}: {error}"))
}

/// What /proc says of a process.
pub struct Process {
    /// The process ID.
    pub pid: i32,
    /// The first 15 characters of the program name.
    pub name: String,
    /// The user that it runs as.
    pub user: u32,
    /// The session ID.
    pub session: i32,
    /// The /proc directory of a live thread.
    shown: PathBuf,
}

impl Process {
    /// All processes except zombies.
    pub fn all() -> Vec<Self> {
        let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
        entries.filter_map(|entry| Self::read(entry.file_name().to_str()?.parse().ok()?)).collect()
    }

    /// The live process with this PID.
    pub fn read(pid: i32) -> Option<Self> {
        let shown = PathBuf::from(format!("/proc/{pid}"));
        let text = fs::read_to_string(shown.join("status")).ok()?;
        let value = |name| status(&text, name);
        let user = value("Uid:")?.split_whitespace().next()?.parse().ok()?;
        // The first value is for this PID namespace, and the others for nested ones.
        let session = value("NSsid:")?.split_whitespace().next()?.parse().ok()?;
        let name = value("Name:")?.to_owned();
        // After SIGKILL the main thread exits at once, while others may be blocked in the kernel on a dead disk.
        let shown = if is_dead(&text) { living_thread(&shown)? } else { shown };
        Some(Self { pid, name, user, session, shown })
    }

    /// The NUL-terminated command-line arguments.
    pub fn line(&self) -> Vec<u8> {
        fs::read(self.shown.join("cmdline")).unwrap_or_default()
    }

    /// Whether the command line has this argument.
    pub fn mentions(&self, word: impl AsRef<OsStr>) -> bool {
        self.line().split(|byte| *byte == 0).any(|one| one == word.as_ref().as_bytes())
    }

    /// Whether it is this program, or an interpreter with this script.
    pub fn executes(&self, program: &Path) -> bool {
        executes(&self.line(), program)
    }
}

fn executes(line: &[u8], program: &Path) -> bool {
    let mut words = line.split(|byte| *byte == 0).map(|word| Path::new(OsStr::from_bytes(word)));
    let first = words.next().unwrap_or(Path::new(""));
    let is_python = first.file_name().is_some_and(|name| name.as_bytes().starts_with(b"python"));
    // Packages may have options for the interpreter in a script's first line, such as -s.
    let is_option = |word: &&Path| word.as_os_str().as_bytes().starts_with(b"-");
    first == program || is_python && words.find(|word| !is_option(word)) == Some(program)
}

/// A value of `/proc/PID/status`.
fn status<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    text.lines().find_map(|line| line.strip_prefix(name)).map(str::trim)
}

fn is_dead(text: &str) -> bool {
    status(text, "State:").is_none_or(|state| state.starts_with(['Z', 'X']))
}

fn living_thread(process: &Path) -> Option<PathBuf> {
    let threads = fs::read_dir(process.join("task")).ok()?.flatten().map(|entry| entry.path());
    let lives = |thread: &PathBuf| {
        fs::read_to_string(thread.join("status")).is_ok_and(|text| !is_dead(&text))
    };
    { threads }.find(lives)
}

/// Identifies a server's processes by working directory and user. Using both excludes an administrator's shell.
pub struct Home {
    path: PathBuf,
    /// `None` if the directory is missing or inaccessible.
    place: Option<Place>,
    /// None when there is no such user.
    user: Option<u32>,
    /// A command-line argument that identifies the server while it still runs as root.
    word: String,
}

/// A directory's device and inode, which distinguish it from the same path in a container.
type Place = (u64, u64);

impl Home {
    /// Resolves the directory and the user.
    ///
    /// # Errors
    /// If the user lookup fails, in which case the server's state is unknown.
    pub fn of(directory: &Path, user: &str, word: String) -> Result<Self, Failure> {
        let user = User::from_name(user);
        let user =
            user.map_err(|e| Failure::generic(format!("could not read this host's users: {e}")))?;
        Ok(Self {
            path: fs::canonicalize(directory).unwrap_or_else(|_| directory.to_owned()),
            place: place(directory).ok(),
            user: user.map(|user| user.uid.as_raw()),
            word,
        })
    }

    /// The server's processes.
    pub fn processes(&self) -> Vec<Process> {
        let mut all = Process::all();
        all.retain(|one| {
            let is_own = Some(one.user) == self.user;
            self.is_at_home(one) && (is_own || one.mentions(&self.word))
                || is_own && self.is_below(one)
        });
        all
    }

    /// Whether the process works in a subdirectory, as a state transfer receiver does. If left running, it would write
    /// into the next server's data.
    fn is_below(&self, process: &Process) -> bool {
        let works_in = fs::read_link(process.shown.join("cwd"));
        works_in.is_ok_and(|works_in| works_in != self.path && works_in.starts_with(&self.path))
            && shares_files(process)
    }

    /// Whether the process works in the directory. Falls back to comparing paths, or a stop would miss a server whose
    /// disk has failed or whose directory was removed.
    fn is_at_home(&self, process: &Process) -> bool {
        let of = |what: &str| process.shown.join(what);
        if self.place.is_some() && place(&of("cwd")).ok() == self.place {
            return true;
        }
        let Ok(works_in) = fs::read_link(of("cwd")) else { return false };
        let works_in = works_in.as_os_str().as_bytes();
        let works_in = works_in.strip_suffix(b" (deleted)").unwrap_or(works_in);
        works_in == self.path.as_os_str().as_bytes() && shares_files(process)
    }
}

/// Whether the process is in this mount namespace, so that its paths are comparable.
fn shares_files(process: &Process) -> bool {
    let files = |process: &Path| fs::read_link(process.join("ns/mnt")).ok();
    files(&process.shown) == files(Path::new("/proc/self"))
}

fn place(directory: &Path) -> std::io::Result<Place> {
    fs::metadata(directory).map(|found| (found.dev(), found.ino()))
}

/// The part of a stop's remaining time to allow for a graceful shutdown. An unresponsive server gets less, because it
/// may not react to SIGTERM and its data must survive a crash anyway.
pub fn patience(left: Duration, hangs: bool) -> Duration {
    let all = left.mul_f32(0.9);
    if hangs { all.min(HANGS) } else { all }
}

/// Stops the processes that `find` returns. Sends SIGTERM to `servers`, or to all if that is empty, and SIGKILL to all
/// after `patience`. Returns when none is left.
///
/// # Errors
/// If a process outlives both `limit` and the wait after SIGKILL.
pub fn end(
    servers: &[Process],
    find: impl Fn() -> Vec<Process>,
    patience: Duration,
    limit: Duration,
) -> Result<(), Failure> {
    let begun = Instant::now();
    // If the time is already used up, skip the grace period but still try SIGKILL before failing.
    let patience = patience.min(limit.saturating_sub(KILLING));
    let limit = limit.max(KILLING);
    let mut left = find();
    send(if servers.is_empty() { &left } else { servers }, Signal::SIGTERM);
    while !left.is_empty() {
        if begun.elapsed() >= limit {
            let pids: Vec<String> = left.iter().map(|one| one.pid.to_string()).collect();
            let reason = format!("these processes survived SIGKILL: {}", pids.join(", "));
            return Err(Failure::generic(reason));
        }
        if begun.elapsed() >= patience {
            send(&left, Signal::SIGKILL);
        }
        thread::sleep(LOOK);
        left = find();
    }
    Ok(())
}

fn send(processes: &[Process], signal: Signal) {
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
            executes(line.replace(' ', "\0").as_bytes(), Path::new("/usr/bin/cinder-volume"))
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
        let word = "--datadir=here".to_owned();
        let mut server = Command::new("python3")
            .args(["-c", FIRST_THREAD_ENDS, &word])
            .current_dir(data.path())
            .spawn()
            .unwrap();
        let status = format!("/proc/{}/status", server.id());
        while !is_dead(&fs::read_to_string(&status).unwrap()) {
            thread::sleep(LOOK);
        }
        let home = Home::of(data.path(), "nobody", word).unwrap();
        let found: Vec<i32> = home.processes().iter().map(|process| process.pid).collect();
        server.kill().unwrap();
        assert_eq!(found, [i32::try_from(server.id()).unwrap()]);
        // The process is an unreaped zombie with no live thread.
        let ended = end(&[], || home.processes(), Duration::ZERO, Duration::from_secs(20));
        server.wait().unwrap();
        ended.unwrap();
    }

    /// Regression: the cluster tools used up the stop timeout, so the server was never killed and the node was fenced.
    #[test]
    fn server_is_killed_even_with_no_time_left() {
        let deaf = "trap '' TERM; while :; do sleep 0.1; done";
        let mut server = Command::new("sh").args(["-c", deaf]).spawn().unwrap();
        let pid = i32::try_from(server.id()).unwrap();
        let find = || Process::read(pid).into_iter().collect();
        let ended = end(&[], find, Duration::ZERO, Duration::ZERO);
        server.kill().unwrap();
        server.wait().unwrap();
        ended.unwrap();
    }
}
