//! The cinder-volume processes and their health.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::Duration;

use super::config;
use super::heartbeats::{self, BackendHeartbeats};
use crate::ocf::{AgentCall, Failure};
use crate::process::{Process, run_checked, spawn_detached, terminate};

/// The backends' heartbeat interval (`report_interval`) plus a margin.
const REPORT_INTERVAL: Duration = Duration::from_secs(12);

/// How long a successful heartbeat check remains valid.
const HEARTBEAT_CHECK_INTERVAL: Duration = Duration::from_secs(120);

/// Controls the cinder-volume service of one resource.
pub struct Service<'a> {
    call: &'a AgentCall,
    /// The state file. It holds the service's session ID, and its mtime is the time of the last heartbeat check.
    state_file: PathBuf,
}

/// The current time in the database's format.
pub fn utc_timestamp() -> Result<String, Failure> {
    let date = run_checked(
        Command::new("date").args(["-u", "+%Y-%m-%d %H:%M:%S"]),
        HEARTBEAT_CHECK_INTERVAL,
    )?;
    Ok(date.trim().to_owned())
}

impl<'a> Service<'a> {
    /// Creates the service handle for the resource of this agent call.
    pub fn from_call(call: &'a AgentCall) -> Result<Self, Failure> {
        let state_file =
            call.state_directory().join(format!("rota-cinder-volume-{}", call.resource()));
        Ok(Self { call, state_file })
    }

    fn session_id(&self) -> Option<i32> {
        fs::read_to_string(&self.state_file).ok()?.parse().ok()
    }

    /// Whether the state file says that the service was started.
    pub fn was_started(&self) -> bool {
        self.state_file.exists()
    }

    /// The workers and all their descendants, including orphans.
    fn processes(&self) -> Vec<Process> {
        let binary = Path::new(self.call.param("binary").unwrap_or_default());
        let mut all = Process::all();
        // A session ID is not reused while the session has members. If its leader is another program, such as an
        // administrator's shell, the ID was reused and no member belongs to the service.
        let is_ours = |session: &i32| {
            let leader = all.iter().find(|process| process.pid == *session);
            leader.is_none_or(|leader| leader.has_argument(binary))
        };
        let session = self.session_id().filter(is_ours);
        all.retain(|process| session == Some(process.session) || process.runs_program(binary));
        all
    }

    /// Whether any process of the service exists.
    pub fn is_running(&self) -> bool {
        !self.processes().is_empty()
    }

    /// Starts the service and records its session ID.
    pub fn start(&self) -> Result<Child, Failure> {
        let user = self.call.required_param("user")?;
        let mut command = Command::new("setpriv");
        command.args(["--reuid", user, "--regid", user, "--init-groups"]);
        command.arg(self.call.required_param("binary")?);
        command.arg(format!("--config-file={}", self.call.required_param("config")?));
        command.arg(format!("--log-file={}", self.call.required_param("log")?));
        command
            .args(self.call.param("additional_parameters").unwrap_or_default().split_whitespace());
        let log = PathBuf::from(self.call.required_param("log")?).with_extension("start");
        let child = spawn_detached(&command, &log)?;
        self.write_state_file(&child.id().to_string())?;
        Ok(child)
    }

    fn write_state_file(&self, session: &str) -> Result<(), Failure> {
        fs::create_dir_all(self.call.state_directory())
            .and_then(|()| fs::write(&self.state_file, session))
            .map_err(|error| Failure::generic(format!("{}: {error}", self.state_file.display())))
    }

    /// Queries the backends' heartbeats in the database. If that fails, it uses `cinder-manage service list`, which
    /// costs as much CPU time as starting the service.
    pub fn query_heartbeats(&self) -> Result<BackendHeartbeats, Failure> {
        let files = config::config_files(self.call)?;
        let host = nix::unistd::gethostname().unwrap_or_default();
        let config = config::read(&files)?;
        let hosts = heartbeats::backend_hosts(&config, &host.to_string_lossy());
        if let Some(url) = config.get("database", "connection") {
            let mut python = Command::new("/usr/bin/python3");
            python.args(["-I", "-c", include_str!("list_services.py")]);
            python.env("CONNECTION", url.replace("$$", "$"));
            python.env("DOWN_TIME", config.get("DEFAULT", "service_down_time").unwrap_or("60"));
            if let Ok(list) = run_checked(&mut python, self.call.time_left() / 2) {
                return Ok(BackendHeartbeats::parse(&list, hosts));
            }
        }
        let mut manage = Command::new("cinder-manage");
        manage.args(files.iter().map(|file| format!("--config-file={}", file.display())));
        let list = run_checked(manage.args(["service", "list"]), self.call.time_left())?;
        Ok(BackendHeartbeats::parse(&list, hosts))
    }

    /// Whether a heartbeat check is due.
    pub fn is_heartbeat_check_due(&self) -> bool {
        let checked_at =
            fs::metadata(&self.state_file).and_then(|state_file| state_file.modified());
        checked_at.is_ok_and(|checked_at| {
            checked_at.elapsed().is_ok_and(|age| age > HEARTBEAT_CHECK_INTERVAL)
        })
    }

    /// Records a successful heartbeat check.
    pub fn record_heartbeat_check(&self) -> Result<(), Failure> {
        match self.session_id() {
            Some(session) => self.write_state_file(&session.to_string()),
            None => Ok(()),
        }
    }

    /// Checks that Cinder counts a backend as up. A failed query, for example during a database failover, is not a
    /// failure of this service.
    pub fn check_heartbeats(&self) -> Result<(), Failure> {
        let mut has_waited = false;
        loop {
            let reports = match self.query_heartbeats() {
                Ok(reports) => reports,
                Err(failure) => {
                    eprintln!(
                        "could not read the service list from Cinder, so the agent cannot verify that \
                         cinder-volume is up; skipping that check: {failure}"
                    );
                    return Ok(());
                }
            };
            let down = reports.down_backends();
            let reason = format!("{} no longer reports its state to the database", down.join(", "));
            if down.len() < reports.count() {
                if !down.is_empty() {
                    eprintln!("{reason}");
                }
                return self.record_heartbeat_check();
            }
            // The database may just have recovered, so wait for one more heartbeat.
            if has_waited || self.call.time_left() <= 2 * REPORT_INTERVAL {
                return Err(Failure::generic(reason));
            }
            has_waited = true;
            std::thread::sleep(REPORT_INTERVAL);
        }
    }

    /// Stops the service gracefully, and kills it when the timeout is near.
    pub fn stop(&self) -> Result<(), Failure> {
        let left = self.call.time_left();
        terminate(&[], || self.processes(), left.mul_f32(0.8), left)?;
        match fs::remove_file(&self.state_file) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                Err(Failure::generic(format!("{}: {error}", self.state_file.display())))
            }
            _ => Ok(()),
        }
    }
}
