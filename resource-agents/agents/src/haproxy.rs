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

use crate::cmdline_matcher::CmdlineMatcher;
use crate::node_attributes::log_and_ignore;
use crate::ocf::{Agent, AgentCall, AgentMetadata, Failure, OcfCode, ResourceState};
use crate::process::Process;
use crate::program::run;
use crate::state_file::StateFile;

/// The polling interval while waiting for a worker.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// How many polls (2 s) may still show the old worker before a reload counts as failed. A master that responds has
/// finished reading its configuration.
const OLD_WORKER_POLLS_MAX: u32 = 200;
/// How long HAProxy may take to exit after SIGTERM.
const SIGTERM_TIMEOUT: Duration = Duration::from_secs(1);
/// How long the kernel may take to end a process.
const SIGKILL_TIMEOUT: Duration = Duration::from_secs(5);
/// The number of HAProxy alerts included in an exit reason.
const ALERTS_MAX: usize = 3;
/// The distribution's systemd unit, relative to the root directory.
const PACKAGED_UNIT: &str = "usr/lib/systemd/system/haproxy.service";
/// The directory of additional configuration files on some distributions.
const CONFIG_DIRECTORY: &str = "/etc/haproxy/conf.d";

/// The `ocf:rota:haproxy` resource agent.
pub struct Haproxy;

impl Agent for Haproxy {
    fn meta(&self) -> &'static AgentMetadata {
        &meta::META
    }

    fn validate(&self, call: &AgentCall) -> Result<(), Failure> {
        let checked = run_haproxy(haproxy_command(call)?.arg("-c"), call.time_left());
        // Report a node-specific error, because the configuration file may be valid on another node.
        checked.map_err(|failure| match failure.code {
            OcfCode::Error => Failure::new(OcfCode::InvalidParameter, failure.reason),
            _ => failure,
        })
    }

    fn monitor(&self, call: &AgentCall) -> Result<ResourceState, Failure> {
        let files = RuntimeFiles::from_call(call);
        match master::worker_pid(&files.socket, call.time_left()) {
            Ok(_) => {
                let faults = [reload_error_file(call).read(), backend_fault(call, &files.socket)?];
                let faults: Vec<String> = faults.into_iter().flatten().collect();
                Ok(if faults.is_empty() {
                    ResourceState::Running
                } else {
                    ResourceState::Degraded(faults.join("; "))
                })
            }
            Err(_) if files.process_matcher().processes().is_empty() => Ok(ResourceState::Stopped),
            Err(error) => Err(Failure::generic(format!("HAProxy does not answer: {error}"))),
        }
    }

    fn start(&self, call: &AgentCall) -> Result<(), Failure> {
        if matches!(self.monitor(call), Ok(ResourceState::Running | ResourceState::Degraded(_))) {
            return Ok(());
        }
        // Clean up leftovers, such as a worker whose master was killed.
        self.stop(call)?;
        check_no_other_instance(call)?;
        let RuntimeFiles { pid, socket } = RuntimeFiles::from_call(call);
        for directory in [pid.parent(), socket.parent()].into_iter().flatten() {
            let created = fs::create_dir_all(directory);
            created.map_err(|e| Failure::generic(format!("{}: {e}", directory.display())))?;
        }
        let mut command = haproxy_command(call)?;
        command.args(["-W", "-D", "-S", &format!("{},mode,600", socket.display())]);
        run_haproxy(command.arg("-p").arg(pid), call.time_left())?;
        await_worker(&socket, None, call.time_left())
    }

    fn stop(&self, call: &AgentCall) -> Result<(), Failure> {
        let files = RuntimeFiles::from_call(call);
        let budget = call.time_left().saturating_sub(SIGTERM_TIMEOUT + SIGKILL_TIMEOUT);
        // An invalid parameter must not fail a stop.
        let drain = call.integer_param("drain").ok().flatten().map_or(budget, Duration::from_secs);
        let steps = [
            (Signal::SIGUSR1, drain.min(budget)),
            (Signal::SIGTERM, SIGTERM_TIMEOUT),
            (Signal::SIGKILL, SIGKILL_TIMEOUT),
        ];
        files.process_matcher().terminate(&steps)?;
        for left in [files.pid, files.socket] {
            // Leftover files are harmless, because the next start replaces them.
            let _ = fs::remove_file(left);
        }
        log_and_ignore(reload_error_file(call).remove());
        Ok(())
    }

    fn reload(&self, call: &AgentCall) -> Result<(), Failure> {
        self.validate(call)?;
        let no_response = |error| Failure::generic(format!("HAProxy does not answer: {error}"));
        let socket = RuntimeFiles::from_call(call).socket;
        let old_pid = master::worker_pid(&socket, call.time_left()).map_err(no_response)?;
        let output = master::reload(&socket, call.time_left()).map_err(no_response)?;
        await_worker(&socket, Some(old_pid), call.time_left()).map_err(|failure| {
            Failure::generic(format!("{failure}; {}", extract_alerts(&output)))
        })?;
        log_and_ignore(reload_error_file(call).remove());
        Ok(())
    }

    /// Reloads HAProxy and always reports success. A failure would cause a restart, so a configuration error would stop
    /// a working HAProxy.
    fn reload_agent(&self, call: &AgentCall) -> Result<(), Failure> {
        if let Err(failure) = self.reload(call) {
            let why = format!("the old configuration stays in use until the next start: {failure}");
            eprintln!("{why}");
            log_and_ignore(reload_error_file(call).write(&why));
        }
        Ok(())
    }
}

/// Names the backends without an available server, if `check_backends` is set.
fn backend_fault(call: &AgentCall, socket: &Path) -> Result<Option<String>, Failure> {
    if !call.bool_param("check_backends")? {
        return Ok(None);
    }
    // The worker has just answered, so a failed query is no reason to restart it.
    let dead = master::dead_backends(socket, call.time_left()).unwrap_or_else(|error| {
        eprintln!("could not read the state of the backends: {error}");
        Vec::new()
    });
    Ok((!dead.is_empty()).then(|| format!("no server is available for {}", dead.join(", "))))
}

/// The file that records why the last reload failed. Monitors report it, because the next start will fail.
fn reload_error_file(call: &AgentCall) -> StateFile {
    StateFile::for_resource(call, "haproxy")
}

/// The PID file and master socket of one HAProxy instance.
struct RuntimeFiles {
    pid: PathBuf,
    socket: PathBuf,
}

impl RuntimeFiles {
    fn from_call(call: &AgentCall) -> Self {
        let file = |parameter, ending| {
            let ours =
                || call.state_directory().join(format!("haproxy-{}.{ending}", call.resource()));
            call.param(parameter).map_or_else(ours, PathBuf::from)
        };
        Self { pid: file("pidfile", "pid"), socket: file("master_socket", "sock") }
    }

    /// The processes started with this PID file.
    fn process_matcher(&self) -> CmdlineMatcher {
        CmdlineMatcher { mark: vec!["-p".to_owned(), self.pid.to_string_lossy().into_owned()] }
    }
}

/// The configuration files and directories. By default, these include [`CONFIG_DIRECTORY`] if the packaged unit under
/// `root` loads it, as on RHEL. Otherwise, proxies that are defined there would silently be missing.
fn config_paths<'a>(call: &'a AgentCall, root: &Path) -> Result<Vec<&'a str>, Failure> {
    let mut paths: Vec<&str> = call.required_param("config")?.split_whitespace().collect();
    let unit = fs::read_to_string(root.join(PACKAGED_UNIT)).unwrap_or_default();
    let mut settings = unit.lines().filter(|line| !line.trim_start().starts_with(['#', ';']));
    if call.env_var("OCF_RESKEY_config").is_none()
        && settings.any(|line| line.contains(CONFIG_DIRECTORY))
        && root.join(CONFIG_DIRECTORY.trim_start_matches('/')).is_dir()
    {
        paths.push(CONFIG_DIRECTORY);
    }
    Ok(paths)
}

/// Builds the HAProxy command with its configuration files and options.
fn haproxy_command(call: &AgentCall) -> Result<Command, Failure> {
    let mut command = Command::new(call.required_param("binary")?);
    for path in config_paths(call, Path::new("/"))? {
        command.args(["-f", path]);
    }
    command.args(call.param("options").unwrap_or_default().split_whitespace());
    Ok(command)
}

/// Checks that no other HAProxy, such as one started at boot, uses the same configuration. Both would share the ports
/// without an error, and the other would keep receiving connections after this one reloads or stops.
fn check_no_other_instance(call: &AgentCall) -> Result<(), Failure> {
    let program = Path::new(call.required_param("binary")?).file_name().unwrap_or_default();
    let program = program.to_string_lossy();
    // With -c, HAProxy only validates the configuration.
    let serves =
        |process: &Process| program.starts_with(&process.name) && !process.has_argument("-c");
    for path in call.required_param("config")?.split_whitespace() {
        let matching = CmdlineMatcher { mark: vec!["-f".to_owned(), path.to_owned()] }.processes();
        let mut matching = matching.iter().filter_map(|pid| Process::read(pid.as_raw()));
        if let Some(other) = matching.find(serves) {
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
fn run_haproxy(command: &mut Command, timeout: Duration) -> Result<(), Failure> {
    let result = run(command, timeout)?;
    if result.status.success() {
        return Ok(());
    }
    Err(Failure::generic(extract_alerts(&result.output)))
}

/// Extracts the messages from lines like `[ALERT] (4711) : config : parsing [file:3] : unknown keyword 'bnd'`.
fn extract_alerts(output: &str) -> String {
    let is_alert = |line: &&str| line.starts_with("[ALERT]") && !line.contains(" found in conf");
    let alerts = output.lines().filter(is_alert);
    let alerts = alerts.map(|line| line.split_once(" : ").map_or(line, |(_, rest)| rest).trim());
    let alerts: Vec<&str> = alerts.take(ALERTS_MAX).collect();
    if alerts.is_empty() {
        output
            .lines()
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

/// Waits for a responding worker other than `old_pid`.
fn await_worker(socket: &Path, old_pid: Option<u32>, timeout: Duration) -> Result<(), Failure> {
    let until = Instant::now() + timeout;
    let mut old_answers = 0;
    while Instant::now() < until && old_answers < OLD_WORKER_POLLS_MAX {
        match master::worker_pid(socket, until.saturating_duration_since(Instant::now())) {
            Ok(pid) if Some(pid) == old_pid => old_answers += 1,
            Ok(_) => return Ok(()),
            // Keep polling: the master does not answer while it reads its configuration.
            Err(_) => {}
        }
        sleep(POLL_INTERVAL);
    }
    Err(Failure::generic("no new HAProxy worker responded, so the configuration may not be loaded"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn conf_d_is_loaded_by_default_where_the_packaged_unit_loads_it() {
        const MAIN: &str = "/etc/haproxy/haproxy.cfg";
        let root = tempfile::tempdir().unwrap();
        let unit = root.path().join(PACKAGED_UNIT);
        let paths = |config: &str| {
            let call = AgentCall::new(&meta::META, [("OCF_RESKEY_config".into(), config.into())]);
            config_paths(&call, root.path()).unwrap().join(" ")
        };
        fs::create_dir_all(unit.parent().unwrap()).unwrap();
        fs::write(&unit, "Environment=CFGDIR=/etc/haproxy/conf.d\n").unwrap();
        assert_eq!(paths(""), MAIN, "HAProxy fails if a directory is missing");
        fs::create_dir_all(root.path().join("etc/haproxy/conf.d")).unwrap();
        assert_eq!(paths(""), format!("{MAIN} {CONFIG_DIRECTORY}"));
        assert_eq!(paths(MAIN), MAIN);
        fs::write(&unit, "# Environment=CFGDIR=/etc/haproxy/conf.d\n").unwrap();
        assert_eq!(paths(""), MAIN);
    }
}
