//! Controls and queries the MariaDB server.

use std::fs;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::os::unix::fs::chown;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use nix::unistd::User;

use super::corruption::PositionError;
use super::datadir;
use super::position::{GRASTATE_FILE, GRASTATE_FULL_SST, Position, write_grastate};
use super::status::{STATUS_QUERY, Status, parse_progress, parse_status_file, parse_status_rows};
use crate::data_marker::{DataMarker, DataState};
use crate::ocf::{AgentCall, Failure, OcfCode};
use crate::process::{
    WorkdirMatcher, last_line, run_checked, shutdown_grace, spawn_detached, terminate,
};
use crate::program::run;

/// The timeout of a query.
const QUERY_TIMEOUT: Duration = Duration::from_secs(10);

/// The longest timeout of a status query on an overloaded host.
const OVERLOADED_QUERY_TIMEOUT: Duration = Duration::from_secs(50);

const CPU_PRESSURE_FILE: &str = "/proc/pressure/cpu";

/// The host is overloaded if processes wait for a CPU during at least this percentage of the time.
const OVERLOADED_PERCENT: f64 = 90.0;

/// The timeout of a status query. On an overloaded host, a late answer does not show that the server is hung, and a
/// restart would add to the load. `time_left` must suffice for a second attempt.
fn status_timeout(cpu_pressure: &str, time_left: Duration) -> Duration {
    let percent = cpu_pressure.split_whitespace().find_map(|word| word.strip_prefix("avg10="));
    match percent.and_then(|text| text.parse::<f64>().ok()) {
        Some(percent) if percent >= OVERLOADED_PERCENT => {
            (time_left / 3).clamp(QUERY_TIMEOUT, OVERLOADED_QUERY_TIMEOUT)
        }
        _ => QUERY_TIMEOUT,
    }
}

/// The MariaDB server of one Galera resource.
pub struct Server<'a> {
    call: &'a AgentCall,
    datadir: PathBuf,
    log: PathBuf,
    /// The marker that records the state of the data directory.
    pub data_marker: DataMarker,
}

/// How the server is started.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StartMode {
    /// Bootstrap the Galera cluster, keeping its existing UUID and sequence number.
    Bootstrap,
    /// Bootstrap with a new cluster UUID. A missing node may have later transactions under the old UUID, and must not
    /// be mistaken for a member that only lacks the latest changes.
    BootstrapNewHistory,
    /// Join an existing cluster.
    Join,
}

impl<'a> Server<'a> {
    /// Creates the server handle from the parameters of this agent call.
    pub fn from_call(call: &'a AgentCall) -> Result<Self, Failure> {
        let path = |name| call.required_param(name).map(PathBuf::from);
        let datadir = path("datadir")?;
        let marker = DataMarker::next_to(&datadir, datadir.clone());
        Ok(Self { call, datadir, log: path("log")?, data_marker: marker })
    }

    /// Identifies the server's processes and their children, such as a state transfer.
    fn process_matcher(&self) -> Result<WorkdirMatcher, Failure> {
        WorkdirMatcher::new(&self.datadir, self.call.required_param("user")?, self.datadir_option())
    }

    fn datadir_option(&self) -> String {
        format!("--datadir={}", self.datadir.display())
    }

    /// Whether a server process exists.
    ///
    /// # Errors
    /// If the server's processes cannot be identified, such as when the user lookup fails.
    pub fn is_running(&self) -> Result<bool, Failure> {
        let program = Path::new(self.call.param("binary").unwrap_or_default()).file_name();
        let program = program.unwrap_or_default().to_string_lossy();
        let processes = self.process_matcher()?.processes();
        Ok(processes.iter().any(|process| program.starts_with(&process.name)))
    }

    /// Whether the server is known to have exited.
    pub fn has_exited(&self) -> bool {
        matches!(self.is_running(), Ok(false))
    }

    /// Checks that the server's configuration uses the same data directory. See [`datadir`].
    pub fn check_datadir(&self) -> Result<(), Failure> {
        datadir::check_matches_config(self.call, &self.datadir, &self.data_marker)
    }

    fn user(&self) -> Result<User, Failure> {
        let user = self.call.required_param("user")?;
        User::from_name(user).ok().flatten().ok_or_else(|| {
            Failure::new(OcfCode::NotInstalled, format!("there is no user '{user}' on this host"))
        })
    }

    /// Creates the directories that the server needs and, if allowed, the initial database. A joining node gets its
    /// data by state transfer.
    pub fn prepare_datadir(&self, has_cluster: bool) -> Result<(), Failure> {
        self.data_marker.check_disk_mounted()?;
        let user = self.user()?;
        let ensure_dir = |directory: &Path| {
            if directory.is_dir() {
                return Ok(());
            }
            fs::create_dir_all(directory)
                .and_then(|()| chown(directory, Some(user.uid.as_raw()), Some(user.gid.as_raw())))
                .map_err(|error| Failure::generic(format!("{}: {error}", directory.display())))
        };
        ensure_dir(self.log.parent().unwrap_or(&self.log))?;
        // Create the socket and PID file directories. Debian's packages rely on systemd for the default one.
        for file in ["socket", "pid"] {
            let file = Path::new(self.call.param(file).unwrap_or("/run/mysqld/any"));
            ensure_dir(file.parent().unwrap_or(file))?;
        }
        ensure_dir(&self.datadir)?;
        // Create no database if a marker exists: this node had one, and nodes that are still down may have a copy.
        let has_one = has_cluster || self.has_databases()? || self.data_marker.read()?.is_some();
        if has_one || !self.call.bool_param("enable_creation")? {
            return Ok(());
        }
        let datadir = self.datadir.display();
        let mut creation = Command::new("mariadb-install-db");
        if let Some(config) = self.call.param("config") {
            creation.arg(format!("--defaults-file={config}"));
        }
        creation.arg(format!("--user={}", user.name)).arg(format!("--datadir={datadir}"));
        run_checked(creation.arg("--wsrep-on=OFF"), self.call.time_left()).map(drop)
    }

    /// Whether the data directory holds the `mysql` database. An I/O error fails instead of counting as empty.
    fn has_databases(&self) -> Result<bool, Failure> {
        match fs::metadata(self.datadir.join("mysql")) {
            Ok(found) => Ok(found.is_dir()),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(false),
            Err(error) => Err(self.io_failure(&error)),
        }
    }

    /// The data's Galera position. After a crash this runs the server's recovery, which takes a moment.
    pub fn position(&self) -> Result<Position, PositionError> {
        if !self.has_databases()? {
            if self.data_marker.read()? == Some(DataState::Served) {
                return Err(PositionError {
                    is_corruption: true,
                    cause: self.data_marker.data_missing_failure(),
                });
            }
            return Ok(Position::NoDatabase);
        }
        if let Some(position) = Position::from_grastate(&self.datadir) {
            return Ok(position);
        }
        let was_complete = self.was_data_complete()?;
        let mut recovery = self.command()?;
        recovery.args(["--wsrep-recover", "--skip-log-error"]);
        let result = run(&mut recovery, self.call.time_left())?;
        let output = result.output;
        if !result.status.success() || !output.contains("Recovered position:") {
            let why = first_error(&output).unwrap_or_else(|| last_line(&output).to_owned());
            if !was_complete && Position::has_zero_uuid(&self.datadir) {
                eprintln!(
                    "this node's Galera data is incomplete because a state transfer was \
                     interrupted: {why}"
                );
                return Ok(Position::NoDatabase);
            }
            return Err(PositionError::from_recovery_output(&output, &why));
        }
        let found = Position::from_recovery_output(&output);
        let found = found.unwrap_or_else(|| Position::from_unclustered_datadir(&self.datadir));
        Ok(found.reconcile_with_grastate(&self.datadir, was_complete))
    }

    /// Whether no state transfer was in progress when the server stopped. MariaDB's own flag file counts too, because
    /// another agent may have begun the transfer.
    fn was_data_complete(&self) -> Result<bool, Failure> {
        let is_sst_running = self.datadir.join("sst_in_progress").exists();
        Ok(!is_sst_running && self.data_marker.read()? == Some(DataState::Served))
    }

    fn command(&self) -> Result<Command, Failure> {
        let mut command = Command::new(self.call.required_param("binary")?);
        // `--defaults-file` must be the first option.
        if let Some(config) = self.call.param("config") {
            command.arg(format!("--defaults-file={config}"));
        }
        for (option, parameter) in [
            ("user", "user"),
            ("socket", "socket"),
            ("pid-file", "pid"),
            ("wsrep-cluster-address", "wsrep_cluster_address"),
        ] {
            if let Some(value) = self.call.param(parameter) {
                command.arg(format!("--{option}={value}"));
            }
        }
        // The option and the working directory identify the process from the moment it starts.
        command.arg(self.datadir_option()).current_dir(&self.datadir);
        command
            .args(self.call.param("additional_parameters").unwrap_or_default().split_whitespace());
        Ok(command)
    }

    /// Starts the server. [`LaunchedServer`] reports its progress.
    pub fn start(
        &self,
        mode: StartMode,
        position: &Position,
    ) -> Result<LaunchedServer<'_>, Failure> {
        let remove = |path: &Path| remove_if_exists(path).map_err(|error| self.io_failure(&error));
        let mut command = self.command()?;
        command.arg(format!("--log-error={}", self.log.display()));
        command.arg(format!("--loose-wsrep-status-file={}", self.status_file().display()));
        if mode == StartMode::Join {
            self.data_marker.write(DataState::Joins)?;
        }
        match (mode, position) {
            (StartMode::Bootstrap | StartMode::Join, Position::At { .. }) => {
                command.arg(format!("--wsrep-start-position={position}"));
            }
            (StartMode::Join, _) => self.request_full_sst()?,
            // Without `grastate.dat`, Galera begins a new history.
            _ => remove(&self.datadir.join(GRASTATE_FILE))?,
        }
        match mode {
            StartMode::Bootstrap | StartMode::BootstrapNewHistory => {
                command.arg("--wsrep-new-cluster");
                self.set_safe_to_bootstrap()?;
            }
            // Delete the saved Galera view, or members would restore their own Primary component (pc.recovery).
            StartMode::Join => remove(&self.datadir.join("gvwstate.dat"))?,
        }
        // Delete the status file, which is stale until the server rewrites it.
        remove(&self.status_file())?;
        let log_start_offset = fs::metadata(&self.log).map_or(0, |found| found.len());
        Ok(LaunchedServer {
            server: self,
            child: spawn_detached(&command, &self.log)?,
            log_start_offset,
        })
    }

    /// Records that a full state transfer is needed. Galera does not do so if it had no `grastate.dat`, and after a
    /// crash a partial copy would look like the node's own data.
    fn request_full_sst(&self) -> Result<(), Failure> {
        self.write_grastate(GRASTATE_FULL_SST)
    }

    /// Sets `safe_to_bootstrap`. Without it, Galera bootstraps only on the node that stopped last.
    fn set_safe_to_bootstrap(&self) -> Result<(), Failure> {
        match fs::read_to_string(self.datadir.join(GRASTATE_FILE)) {
            Ok(text) => {
                self.write_grastate(&text.replace("safe_to_bootstrap: 0", "safe_to_bootstrap: 1"))
            }
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
            Err(error) => Err(self.io_failure(&error)),
        }
    }

    fn io_failure(&self, error: &std::io::Error) -> Failure {
        Failure::generic(format!("{}: {error}", self.datadir.display()))
    }

    fn write_grastate(&self, text: &str) -> Result<(), Failure> {
        write_grastate(&self.datadir, text, &self.user()?).map_err(|error| self.io_failure(&error))
    }

    fn status_file(&self) -> PathBuf {
        self.datadir.join("wsrep_status.json")
    }

    /// Queries the server's Galera status.
    ///
    /// # Errors
    /// If the server does not respond.
    pub fn status(&self) -> Result<Status, Failure> {
        let pressure = fs::read_to_string(CPU_PRESSURE_FILE).unwrap_or_default();
        self.query_status(status_timeout(&pressure, self.call.time_left()))
    }

    /// Runs a statement and returns the result rows.
    ///
    /// # Errors
    /// If the statement fails.
    pub fn query(&self, statement: &str) -> Result<String, Failure> {
        run_checked(&mut self.client_command(statement)?, QUERY_TIMEOUT)
    }

    fn client_command(&self, statement: &str) -> Result<Command, Failure> {
        let mut client = Command::new(self.call.required_param("client_binary")?);
        if let Some(config) = self.call.param("config") {
            client.arg(format!("--defaults-file={config}"));
        }
        if let Some(socket) = self.call.param("socket") {
            client.arg(format!("--socket={socket}"));
        }
        client.arg(format!("--user={}", self.call.required_param("check_user")?));
        if let Some(password) = self.call.param("check_passwd") {
            client.env("MYSQL_PWD", password);
        }
        client.args(["--batch", "--skip-column-names", "-e", statement]);
        Ok(client)
    }

    fn query_status(&self, timeout: Duration) -> Result<Status, Failure> {
        let result = run(&mut self.client_command(STATUS_QUERY)?, timeout)?;
        if result.status.success() {
            return Ok(parse_status_rows(&result.output));
        }
        let why = last_line(&result.output);
        // A server error, such as too many connections or a wrong password, shows that the server is alive. Codes 2000
        // to 2999 are client errors.
        if why.strip_prefix("ERROR ").is_some_and(|code| !code.starts_with('2')) {
            eprintln!(
                "the database refused the login or query of check_user, so the monitor reads \
                 Galera's status file instead: {why}"
            );
            let text = fs::read_to_string(self.status_file()).unwrap_or_default();
            return Ok(
                parse_status_file(&text).unwrap_or_else(|| Status::QueryRefused(why.to_owned()))
            );
        }
        Err(Failure::generic(format!("the database server does not answer: {why}")))
    }

    /// Stops the server and its children, and kills them when the timeout is near.
    pub fn stop(&self) -> Result<(), Failure> {
        let matcher = self.process_matcher()?;
        let is_hung = self.is_running()?
            && self.query_status(QUERY_TIMEOUT.min(self.call.time_left() / 4)).is_err();
        let left = self.call.time_left();
        terminate(&[], || matcher.processes(), shutdown_grace(left, is_hung), left)
    }
}

/// Removes a file that may be gone already.
pub fn remove_if_exists(path: &Path) -> std::io::Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// A server that was started by this call.
pub struct LaunchedServer<'a> {
    server: &'a Server<'a>,
    child: std::process::Child,
    log_start_offset: u64,
}

impl LaunchedServer<'_> {
    /// Why the server exited, if it did.
    pub fn exit_reason(&mut self) -> Option<String> {
        let status = self.child.try_wait().ok().flatten()?;
        let mut output = Vec::new();
        let read = fs::File::open(&self.server.log).and_then(|mut log| {
            log.seek(SeekFrom::Start(self.log_start_offset))?;
            log.read_to_end(&mut output)
        });
        let output = String::from_utf8_lossy(&output);
        let error = read.ok().and_then(|_| first_error(&output));
        Some(error.unwrap_or_else(|| format!("{status}, see {}", self.server.log.display())))
    }

    /// Whether the cluster has accepted the server. A server without a status file is only checked later, by a query.
    pub fn is_connected(&self) -> bool {
        let text = fs::read_to_string(self.server.status_file()).unwrap_or_default();
        parse_progress(&text).is_some_and(|state| !state.starts_with("disconnected"))
    }

    /// The server's current activity, such as a state transfer, from its status file.
    pub fn progress(&self) -> String {
        let text = fs::read_to_string(self.server.status_file()).unwrap_or_default();
        parse_progress(&text)
            .unwrap_or_else(|| "the database server has not reported its state".to_owned())
    }
}

/// The first error in the server's output. Later errors are only consequences of it.
pub(super) fn first_error(output: &str) -> Option<String> {
    let (_, error) = output.lines().find_map(|line| line.split_once("[ERROR] "))?;
    Some(error.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::{Duration, status_timeout};

    #[test]
    fn only_an_overloaded_host_waits_longer_for_the_status() {
        for (pressure, time_left, expected) in [
            ("some avg10=99.45 avg60=40.00\nfull avg10=0.00", 120, 40),
            ("some avg10=99.45 avg60=40.00\nfull avg10=0.00", 20, 10),
            ("some avg10=99.45 avg60=40.00\nfull avg10=0.00", 86_400, 50),
            ("some avg10=35.00 avg60=99.00\nfull avg10=0.00", 120, 10),
            ("", 120, 10),
        ] {
            let timeout = status_timeout(pressure, Duration::from_secs(time_left));
            assert_eq!(timeout.as_secs(), expected, "{pressure}");
        }
    }
}
