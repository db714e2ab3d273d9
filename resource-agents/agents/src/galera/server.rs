//! Controls and queries the MariaDB server.

use std::fs;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::os::unix::fs::chown;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use nix::unistd::User;

use super::damage::Unread;
use super::place;
use super::position::{COPIES_ALL, NOTE, Position, rewrite_note};
use super::status::{QUESTION, Status, noted, progress, read};
use crate::mark::{Known, Mark};
use crate::ocf::{Call, Failure, OcfCode};
use crate::process::{Home, done, end, last_line, launch, patience};
use crate::program::run;

/// The timeout of a query.
const ANSWER: Duration = Duration::from_secs(10);

/// The server of one resource.
pub struct Server<'a> {
    call: &'a Call,
    datadir: PathBuf,
    log: PathBuf,
    /// The marker that records the state of the data directory.
    pub mark: Mark,
}

/// How the server is started.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Part {
    /// Bootstrap and continue the existing history.
    Founder,
    /// Bootstrap with a new history. A missing node may be further along in the old one, and must not be mistaken for a
    /// member that only lacks the latest changes.
    Beginner,
    /// Join an existing cluster.
    Member,
}

impl<'a> Server<'a> {
    /// The server that this call is about.
    pub fn of(call: &'a Call) -> Result<Self, Failure> {
        let path = |name| call.needed(name).map(PathBuf::from);
        let datadir = path("datadir")?;
        let mark = Mark::beside(&datadir, datadir.clone());
        Ok(Self { call, datadir, log: path("log")?, mark })
    }

    /// Identifies the server's processes and their children, such as a state transfer.
    fn home(&self) -> Result<Home, Failure> {
        Home::of(&self.datadir, self.call.needed("user")?, self.datadir_option())
    }

    fn datadir_option(&self) -> String {
        format!("--datadir={}", self.datadir.display())
    }

    /// Whether a server process exists.
    ///
    /// # Errors
    /// If that cannot be determined.
    pub fn runs(&self) -> Result<bool, Failure> {
        let program = Path::new(self.call.text("binary").unwrap_or_default()).file_name();
        let program = program.unwrap_or_default().to_string_lossy();
        let processes = self.home()?.processes();
        Ok(processes.iter().any(|process| program.starts_with(&process.name)))
    }

    /// Whether the server is known to have exited.
    pub fn has_ended(&self) -> bool {
        matches!(self.runs(), Ok(false))
    }

    /// Checks that the server's configuration uses the same data directory. See [`place`].
    pub fn check_place(&self) -> Result<(), Failure> {
        place::check(self.call, &self.datadir, &self.mark)
    }

    fn user(&self) -> Result<User, Failure> {
        let user = self.call.needed("user")?;
        User::from_name(user).ok().flatten().ok_or_else(|| {
            Failure::new(OcfCode::NotInstalled, format!("there is no user '{user}' on this host"))
        })
    }

    /// Creates the directories that the server needs and, if allowed, the initial database. A joining node gets its
    /// data by state transfer.
    pub fn prepare(&self, has_cluster: bool) -> Result<(), Failure> {
        self.mark.check_disk()?;
        let user = self.user()?;
        let owned = |directory: &Path| {
            if directory.is_dir() {
                return Ok(());
            }
            fs::create_dir_all(directory)
                .and_then(|()| chown(directory, Some(user.uid.as_raw()), Some(user.gid.as_raw())))
                .map_err(|error| Failure::generic(format!("{}: {error}", directory.display())))
        };
        owned(self.log.parent().unwrap_or(&self.log))?;
        // The socket and PID file directories. Debian's packages rely on systemd to create the default one.
        for file in ["socket", "pid"] {
            let file = Path::new(self.call.text(file).unwrap_or("/run/mysqld/any"));
            owned(file.parent().unwrap_or(file))?;
        }
        owned(&self.datadir)?;
        // A marker means that this node had a database, so nodes that are not up yet may have it too.
        let has_one = has_cluster || self.has_databases()? || self.mark.read()?.is_some();
        if has_one || !self.call.boolean("enable_creation")? {
            return Ok(());
        }
        let datadir = self.datadir.display();
        let mut creation = Command::new("mariadb-install-db");
        if let Some(config) = self.call.text("config") {
            creation.arg(format!("--defaults-file={config}"));
        }
        creation.arg(format!("--user={}", user.name)).arg(format!("--datadir={datadir}"));
        done(creation.arg("--wsrep-on=OFF"), self.call.time_left()).map(drop)
    }

    /// An I/O error must not be mistaken for an empty directory.
    fn has_databases(&self) -> Result<bool, Failure> {
        match fs::metadata(self.datadir.join("mysql")) {
            Ok(found) => Ok(found.is_dir()),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(false),
            Err(error) => Err(self.cannot(&error)),
        }
    }

    /// The data's position. After a crash this runs the server's recovery, which takes a moment.
    pub fn position(&self) -> Result<Position, Unread> {
        if !self.has_databases()? {
            if self.mark.read()? == Some(Known::Served) {
                return Err(Unread { is_damage: true, why: self.mark.missing() });
            }
            return Ok(Position::Nothing);
        }
        if let Some(position) = Position::noted(&self.datadir) {
            return Ok(position);
        }
        let was_whole = self.was_whole()?;
        let mut recovery = self.command()?;
        recovery.args(["--wsrep-recover", "--skip-log-error"]);
        let ended = run(&mut recovery, self.call.time_left())?;
        let said = ended.said;
        if !ended.status.success() || !said.contains("Recovered position:") {
            let why = first_error(&said).unwrap_or_else(|| last_line(&said).to_owned());
            if !was_whole && Position::is_unknown(&self.datadir) {
                eprintln!(
                    "this node's Galera data is incomplete because a state transfer was \
                     interrupted: {why}"
                );
                return Ok(Position::Nothing);
            }
            return Err(Unread::by(&said, &why));
        }
        let found = Position::recovered(&said);
        let found = found.unwrap_or_else(|| Position::without_history(&self.datadir));
        Ok(found.beside_the_note(&self.datadir, was_whole))
    }

    /// Whether no state transfer was in progress when the server stopped. MariaDB's own flag file counts too, because
    /// another agent may have begun the transfer.
    fn was_whole(&self) -> Result<bool, Failure> {
        let is_copied = self.datadir.join("sst_in_progress").exists();
        Ok(!is_copied && self.mark.read()? == Some(Known::Served))
    }

    fn command(&self) -> Result<Command, Failure> {
        let mut command = Command::new(self.call.needed("binary")?);
        // This option must come first.
        if let Some(config) = self.call.text("config") {
            command.arg(format!("--defaults-file={config}"));
        }
        for (option, parameter) in [
            ("user", "user"),
            ("socket", "socket"),
            ("pid-file", "pid"),
            ("wsrep-cluster-address", "wsrep_cluster_address"),
        ] {
            if let Some(value) = self.call.text(parameter) {
                command.arg(format!("--{option}={value}"));
            }
        }
        // The option and the working directory identify the process from the moment it starts.
        command.arg(self.datadir_option()).current_dir(&self.datadir);
        command
            .args(self.call.text("additional_parameters").unwrap_or_default().split_whitespace());
        Ok(command)
    }

    /// Starts the server. [`Launched`] reports its progress.
    pub fn start(&self, part: Part, position: &Position) -> Result<Launched<'_>, Failure> {
        let remove = |path: &Path| remove(path).map_err(|error| self.cannot(&error));
        let mut command = self.command()?;
        command.arg(format!("--log-error={}", self.log.display()));
        command.arg(format!("--loose-wsrep-status-file={}", self.progress_file().display()));
        if part == Part::Member {
            self.mark.write(Known::Joins)?;
        }
        match (part, position) {
            (Part::Founder | Part::Member, Position::At { .. }) => {
                command.arg(format!("--wsrep-start-position={position}"));
            }
            (Part::Member, _) => self.ask_for_all()?,
            // Without `grastate.dat`, Galera begins a new history.
            _ => remove(&self.datadir.join(NOTE))?,
        }
        match part {
            Part::Founder | Part::Beginner => {
                command.arg("--wsrep-new-cluster");
                self.may_found()?;
            }
            // With the saved view, members would restore their own Primary component (pc.recovery).
            Part::Member => remove(&self.datadir.join("gvwstate.dat"))?,
        }
        // The file is stale until the server rewrites it.
        remove(&self.progress_file())?;
        let log_begins = fs::metadata(&self.log).map_or(0, |found| found.len());
        Ok(Launched { server: self, child: launch(&command, &self.log)?, log_begins })
    }

    /// Records that a full state transfer is needed. Galera does not do so if it had no `grastate.dat`, and after a
    /// crash a partial copy would look like the node's own data.
    fn ask_for_all(&self) -> Result<(), Failure> {
        self.rewrite_note(COPIES_ALL)
    }

    /// Sets `safe_to_bootstrap`. Without it, Galera bootstraps only on the node that stopped last.
    fn may_found(&self) -> Result<(), Failure> {
        match fs::read_to_string(self.datadir.join(NOTE)) {
            Ok(text) => {
                self.rewrite_note(&text.replace("safe_to_bootstrap: 0", "safe_to_bootstrap: 1"))
            }
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
            Err(error) => Err(self.cannot(&error)),
        }
    }

    fn cannot(&self, error: &std::io::Error) -> Failure {
        Failure::generic(format!("{}: {error}", self.datadir.display()))
    }

    fn rewrite_note(&self, text: &str) -> Result<(), Failure> {
        rewrite_note(&self.datadir, text, &self.user()?).map_err(|error| self.cannot(&error))
    }

    fn progress_file(&self) -> PathBuf {
        self.datadir.join("wsrep_status.json")
    }

    /// Queries the server's Galera status.
    ///
    /// # Errors
    /// If the server does not respond.
    pub fn status(&self) -> Result<Status, Failure> {
        self.ask(ANSWER)
    }

    /// Runs a statement and returns the result rows.
    ///
    /// # Errors
    /// If the statement fails.
    pub fn query(&self, statement: &str) -> Result<String, Failure> {
        done(&mut self.client(statement)?, ANSWER)
    }

    fn client(&self, statement: &str) -> Result<Command, Failure> {
        let mut client = Command::new(self.call.needed("client_binary")?);
        if let Some(config) = self.call.text("config") {
            client.arg(format!("--defaults-file={config}"));
        }
        if let Some(socket) = self.call.text("socket") {
            client.arg(format!("--socket={socket}"));
        }
        client.arg(format!("--user={}", self.call.needed("check_user")?));
        if let Some(password) = self.call.text("check_passwd") {
            client.env("MYSQL_PWD", password);
        }
        client.args(["--batch", "--skip-column-names", "-e", statement]);
        Ok(client)
    }

    fn ask(&self, limit: Duration) -> Result<Status, Failure> {
        let ended = run(&mut self.client(QUESTION)?, limit)?;
        if ended.status.success() {
            return Ok(read(&ended.said));
        }
        let why = last_line(&ended.said);
        // A server error, such as too many connections or a wrong password, shows that the server is alive. Codes 2000
        // to 2999 are client errors.
        if why.strip_prefix("ERROR ").is_some_and(|code| !code.starts_with('2')) {
            eprintln!(
                "the database refused the login or query of check_user, so the monitor reads \
                 Galera's status file instead: {why}"
            );
            let text = fs::read_to_string(self.progress_file()).unwrap_or_default();
            return Ok(noted(&text).unwrap_or_else(|| Status::Refuses(why.to_owned())));
        }
        Err(Failure::generic(format!("the database server does not answer: {why}")))
    }

    /// Stops the server and its children, and kills them when the timeout is near.
    pub fn stop(&self) -> Result<(), Failure> {
        let home = self.home()?;
        let hangs = self.runs()? && self.ask(ANSWER.min(self.call.time_left() / 4)).is_err();
        let left = self.call.time_left();
        end(&[], || home.processes(), patience(left, hangs), left)
    }
}

/// Removes a file that may be gone already.
pub fn remove(path: &Path) -> std::io::Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// A server that was started by this call.
pub struct Launched<'a> {
    server: &'a Server<'a>,
    child: std::process::Child,
    log_begins: u64,
}

impl Launched<'_> {
    /// Why the server exited, if it did.
    pub fn why_ended(&mut self) -> Option<String> {
        let how = self.child.try_wait().ok().flatten()?;
        let mut said = Vec::new();
        let read = fs::File::open(&self.server.log).and_then(|mut log| {
            log.seek(SeekFrom::Start(self.log_begins))?;
            log.read_to_end(&mut said)
        });
        let said = String::from_utf8_lossy(&said);
        let error = read.ok().and_then(|_| first_error(&said));
        Some(error.unwrap_or_else(|| format!("{how}, see {}", self.server.log.display())))
    }

    /// Whether the cluster has accepted the server. A server without a status file is only checked later, by a query.
    pub fn is_connected(&self) -> bool {
        let text = fs::read_to_string(self.server.progress_file()).unwrap_or_default();
        progress(&text).is_some_and(|state| !state.starts_with("disconnected"))
    }

    /// The server's current activity, such as a state transfer, from its status file.
    pub fn progress(&self) -> String {
        let text = fs::read_to_string(self.server.progress_file()).unwrap_or_default();
        progress(&text)
            .unwrap_or_else(|| "the database server has not reported its state".to_owned())
    }
}

/// The first error is the reason, those after it are consequences.
fn first_error(said: &str) -> Option<String> {
    let (_, error) = said.lines().find_map(|line| line.split_once("[ERROR] "))?;
    Some(error.trim().to_owned())
}
