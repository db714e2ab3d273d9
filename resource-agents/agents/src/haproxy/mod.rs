//! `ocf:rota:haproxy`: HAProxy in its master-worker mode, which hands listening sockets from one
//! worker to the next.

mod master;
mod meta;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;

use crate::instance::Instance;
use crate::note::Note;
use crate::ocf::{Agent, Call, Failure, Meta, OcfCode, State};
use crate::peers::not_needed;
use crate::process::Process;
use crate::program::run;

/// The polling interval while waiting for a worker.
const LOOK: Duration = Duration::from_millis(10);
/// A responding master has read its configuration, so if the old worker is still current 2 s later, the reload failed.
const OLD_ANSWERS_MAX: u32 = 200;
/// How long HAProxy may take to exit after SIGTERM.
const CLOSING: Duration = Duration::from_secs(1);
/// How long the kernel may take to end a process.
const KILLING: Duration = Duration::from_secs(5);
/// The number of HAProxy alerts included in an exit reason.
const COMPLAINTS_MAX: usize = 3;

/// The agent.
pub struct Haproxy;

impl Agent for Haproxy {
    fn meta(&self) -> &'static Meta {
        &meta::META
    }

    fn validate(&self, call: &Call) -> Result<(), Failure> {
        let checked = successful(command(call)?.arg("-c"), call.time_left());
        // The file may be valid on another node.
        checked.map_err(|failure| match failure.ocf_code() {
            OcfCode::Error => Failure::new(OcfCode::InvalidParameter, failure.reason),
            _ => failure,
        })
    }

    fn monitor(&self, call: &Call) -> Result<State, Failure> {
        let files = Files::of(call);
        match master::worker(&files.socket, call.time_left()) {
            Ok(_) => {
                let faults = [refusal(call).read(), backend_fault(call, &files.socket)?];
                let faults: Vec<String> = faults.into_iter().flatten().collect();
                Ok(if faults.is_empty() {
                    State::Running
                } else {
                    State::Degraded(faults.join("; "))
                })
            }
            Err(_) if files.instance().processes().is_empty() => Ok(State::Stopped),
            Err(error) => Err(Failure::generic(format!("HAProxy does not answer: {error}"))),
        }
    }

    fn start(&self, call: &Call) -> Result<(), Failure> {
        if matches!(self.monitor(call), Ok(State::Running | State::Degraded(_))) {
            return Ok(());
        }
        // Clean up leftovers, such as a worker whose master was killed.
        self.stop(call)?;
        check_is_alone(call)?;
        let Files { pid, socket } = Files::of(call);
        for directory in [pid.parent(), socket.parent()].into_iter().flatten() {
            let made = fs::create_dir_all(directory);
            made.map_err(|e| Failure::generic(format!("{}: {e}", directory.display())))?;
        }
        let mut command = command(call)?;
        command.args(["-W", "-D", "-S", &format!("{},mode,600", socket.display())]);
        successful(command.arg("-p").arg(pid), call.time_left())?;
        await_worker(&socket, None, call.time_left())
    }

    fn stop(&self, call: &Call) -> Result<(), Failure> {
        let files = Files::of(call);
        let in_all = call.time_left().saturating_sub(CLOSING + KILLING);
        // An invalid parameter must not fail a stop.
        let drain = call.integer("drain").ok().flatten().map_or(in_all, Duration::from_secs);
        let steps = [
            (Signal::SIGUSR1, drain.min(in_all)),
            (Signal::SIGTERM, CLOSING),
            (Signal::SIGKILL, KILLING),
        ];
        files.instance().end(&steps)?;
        for left in [files.pid, files.socket] {
            // Leftover files are harmless, because the next start replaces them.
            let _ = fs::remove_file(left);
        }
        not_needed(refusal(call).remove());
        Ok(())
    }

    fn reload(&self, call: &Call) -> Result<(), Failure> {
        self.validate(call)?;
        let silent = |error| Failure::generic(format!("HAProxy does not answer: {error}"));
        let socket = Files::of(call).socket;
        let before = master::worker(&socket, call.time_left()).map_err(silent)?;
        let said = master::reload(&socket, call.time_left()).map_err(silent)?;
        await_worker(&socket, Some(before), call.time_left())
            .map_err(|failure| Failure::generic(format!("{failure}; {}", complaints(&said))))?;
        not_needed(refusal(call).remove());
        Ok(())
    }

    /// Never fails. A failed reload causes a restart, so a configuration error would stop a working HAProxy.
    fn reload_agent(&self, call: &Call) -> Result<(), Failure> {
        if let Err(failure) = self.reload(call) {
            let why = format!("the old configuration stays in use until the next start: {failure}");
            eprintln!("{why}");
            not_needed(refusal(call).write(&why));
        }
        Ok(())
    }
}

/// Names the backends without an available server, if `check_backends` is set.
fn backend_fault(call: &Call, socket: &Path) -> Result<Option<String>, Failure> {
    if !call.boolean("check_backends")? {
        return Ok(None);
    }
    // The worker has just answered, so a failed query is no reason to restart it.
    let dead = master::dead_backends(socket, call.time_left()).unwrap_or_else(|error| {
        eprintln!("could not read the state of the backends: {error}");
        Vec::new()
    });
    Ok((!dead.is_empty()).then(|| format!("no server is available for {}", dead.join(", "))))
}

/// Records why the last reload failed. The monitor keeps reporting it, because the next start will fail.
fn refusal(call: &Call) -> Note {
    Note::of(call, "haproxy")
}

/// The files that identify an instance.
struct Files {
    pid: PathBuf,
    socket: PathBuf,
}

impl Files {
    fn of(call: &Call) -> Self {
        let file = |parameter, ending| {
            let ours =
                || call.state_directory().join(format!("haproxy-{}.{ending}", call.resource()));
            call.text(parameter).map_or_else(ours, PathBuf::from)
        };
        Self { pid: file("pidfile", "pid"), socket: file("master_socket", "sock") }
    }

    /// The processes started with this PID file.
    fn instance(&self) -> Instance {
        Instance { mark: vec!["-p".to_owned(), self.pid.to_string_lossy().into_owned()] }
    }
}

/// HAProxy with its configuration.
fn command(call: &Call) -> Result<Command, Failure> {
    let mut command = Command::new(call.needed("binary")?);
    for path in call.needed("config")?.split_whitespace() {
        command.args(["-f", path]);
    }
    command.args(call.text("options").unwrap_or_default().split_whitespace());
    Ok(command)
}

/// Checks that no other HAProxy, such as one started at boot, uses the same configuration. Both would share the ports
/// without an error, and the other would keep receiving connections after this one reloads or stops.
fn check_is_alone(call: &Call) -> Result<(), Failure> {
    let program = Path::new(call.needed("binary")?).file_name().unwrap_or_default();
    let program = program.to_string_lossy();
    // With -c, HAProxy only validates the configuration.
    let serves = |one: &Process| program.starts_with(&one.name) && !one.mentions("-c");
    for path in call.needed("config")?.split_whitespace() {
        let those = Instance { mark: vec!["-f".to_owned(), path.to_owned()] }.processes();
        let mut those = those.iter().filter_map(|pid| Process::read(pid.as_raw()));
        if let Some(other) = those.find(serves) {
            return Err(Failure::generic(format!(
                "an HAProxy that the cluster did not start is already running with configuration \
                 {path} (process {}): stop that HAProxy and disable its autostart (systemctl \
                 disable --now haproxy)",
                other.pid
            )));
        }
    }
    Ok(())
}

/// Runs the command. On failure, HAProxy's alerts become the exit reason.
fn successful(command: &mut Command, limit: Duration) -> Result<(), Failure> {
    let ended = run(command, limit)?;
    if ended.status.success() {
        return Ok(());
    }
    Err(Failure::generic(complaints(&ended.said)))
}

/// Extracts the messages from lines like `[ALERT] (4711) : config : parsing [file:3] : unknown keyword 'bnd'`.
fn complaints(said: &str) -> String {
    let is_telling = |line: &&str| line.starts_with("[ALERT]") && !line.contains(" found in conf");
    let alerts = said.lines().filter(is_telling);
    let alerts = alerts.map(|line| line.split_once(" : ").map_or(line, |(_, rest)| rest).trim());
    let alerts: Vec<&str> = alerts.take(COMPLAINTS_MAX).collect();
    if alerts.is_empty() {
        said.lines()
            .last()
            .unwrap_or(
                "HAProxy gave no reason; check that the addresses in its configuration \
                     belong to this host and that the ports are free",
            )
            .to_owned()
    } else {
        alerts.join("; ")
    }
}

/// Waits for a responding worker other than `before`.
fn await_worker(socket: &Path, before: Option<u32>, limit: Duration) -> Result<(), Failure> {
    let until = Instant::now() + limit;
    let mut old_answers = 0;
    while Instant::now() < until && old_answers < OLD_ANSWERS_MAX {
        match master::worker(socket, until.saturating_duration_since(Instant::now())) {
            Ok(pid) if Some(pid) == before => old_answers += 1,
            Ok(_) => return Ok(()),
            // A master that reads its configuration does not answer yet.
            Err(_) => {}
        }
        sleep(LOOK);
    }
    Err(Failure::generic("no new HAProxy worker responded, so the configuration may not be loaded"))
}
