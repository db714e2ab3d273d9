//! The cinder-volume processes and their health.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::Duration;

use super::config;
use super::report::{self, Reports};
use crate::ocf::{Call, Failure};
use crate::process::{Process, done, end, launch};

/// The backends' heartbeat interval (`report_interval`) plus a margin.
const REPORTS_EVERY: Duration = Duration::from_secs(12);

/// How long a successful heartbeat check remains valid.
const LOOKED: Duration = Duration::from_secs(120);

/// The service of one resource.
pub struct Service<'a> {
    call: &'a Call,
    /// The state file. It holds the service's session ID, and its mtime is the time of the last heartbeat check.
    note: PathBuf,
}

/// The current time in the database's format.
pub fn now() -> Result<String, Failure> {
    let date = done(Command::new("date").args(["-u", "+%Y-%m-%d %H:%M:%S"]), LOOKED)?;
    Ok(date.trim().to_owned())
}

impl<'a> Service<'a> {
    /// The service that this call is about.
    pub fn of(call: &'a Call) -> Result<Self, Failure> {
        let note = call.state_directory().join(format!("rota-cinder-volume-{}", call.resource()));
        Ok(Self { call, note })
    }

    fn session(&self) -> Option<i32> {
        fs::read_to_string(&self.note).ok()?.parse().ok()
    }

    /// Whether the state file says that the service was started.
    pub fn was_started(&self) -> bool {
        self.note.exists()
    }

    /// The workers and all their descendants, including orphans.
    fn processes(&self) -> Vec<Process> {
        let binary = Path::new(self.call.text("binary").unwrap_or_default());
        let mut all = Process::all();
        // A session ID is not reused while the session has members. If its leader is another program, such as an
        // administrator's shell, the ID was reused and no member belongs to the service.
        let is_ours = |session: &i32| {
            let leader = all.iter().find(|process| process.pid == *session);
            leader.is_none_or(|leader| leader.mentions(binary))
        };
        let session = self.session().filter(is_ours);
        all.retain(|process| session == Some(process.session) || process.executes(binary));
        all
    }

    /// Whether any process of the service exists.
    pub fn runs(&self) -> bool {
        !self.processes().is_empty()
    }

    /// Starts the service and records its session ID.
    pub fn start(&self) -> Result<Child, Failure> {
        let user = self.call.needed("user")?;
        let mut command = Command::new("setpriv");
        command.args(["--reuid", user, "--regid", user, "--init-groups"]);
        command.arg(self.call.needed("binary")?);
        command.arg(format!("--config-file={}", self.call.needed("config")?));
        command.arg(format!("--log-file={}", self.call.needed("log")?));
        command
            .args(self.call.text("additional_parameters").unwrap_or_default().split_whitespace());
        let log = PathBuf::from(self.call.needed("log")?).with_extension("start");
        let child = launch(&command, &log)?;
        self.write(&child.id().to_string())?;
        Ok(child)
    }

    fn write(&self, session: &str) -> Result<(), Failure> {
        fs::create_dir_all(self.call.state_directory())
            .and_then(|()| fs::write(&self.note, session))
            .map_err(|error| Failure::generic(format!("{}: {error}", self.note.display())))
    }

    /// Reads the backends' rows from the database.
    pub fn reports(&self) -> Result<Reports, Failure> {
        let files = config::files(self.call)?;
        let host = nix::unistd::gethostname().unwrap_or_default();
        let hosts = report::hosts(&config::read(&files)?, &host.to_string_lossy());
        let mut manage = Command::new("cinder-manage");
        manage.args(files.iter().map(|file| format!("--config-file={}", file.display())));
        let list = done(manage.args(["service", "list"]), self.call.time_left())?;
        Ok(Reports::parse(&list, hosts))
    }

    /// Whether a heartbeat check is due.
    pub fn is_look_due(&self) -> bool {
        let looked = fs::metadata(&self.note).and_then(|note| note.modified());
        looked.is_ok_and(|looked| looked.elapsed().is_ok_and(|age| age > LOOKED))
    }

    /// Records a successful heartbeat check.
    pub fn note_look(&self) -> Result<(), Failure> {
        match self.session() {
            Some(session) => self.write(&session.to_string()),
            None => Ok(()),
        }
    }

    /// Checks that Cinder counts a backend as up. A failed query, for example during a database failover, is not a
    /// failure of this service.
    pub fn check_reports(&self) -> Result<(), Failure> {
        let mut has_waited = false;
        loop {
            let reports = match self.reports() {
                Ok(reports) => reports,
                Err(failure) => {
                    eprintln!(
                        "could not read the service list from Cinder, so the agent cannot verify that \
                         cinder-volume is up; skipping that check: {failure}"
                    );
                    return Ok(());
                }
            };
            let down = reports.down();
            let reason = format!("{} no longer reports its state to the database", down.join(", "));
            if down.len() < reports.count() {
                if !down.is_empty() {
                    eprintln!("{reason}");
                }
                return self.note_look();
            }
            // The database may just have recovered, so wait for one more heartbeat.
            if has_waited || self.call.time_left() <= 2 * REPORTS_EVERY {
                return Err(Failure::generic(reason));
            }
            has_waited = true;
            std::thread::sleep(REPORTS_EVERY);
        }
    }

    /// Stops the service gracefully, and kills it when the timeout is near.
    pub fn stop(&self) -> Result<(), Failure> {
        let left = self.call.time_left();
        end(&[], || self.processes(), left.mul_f32(0.8), left)?;
        match fs::remove_file(&self.note) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                Err(Failure::generic(format!("{}: {error}", self.note.display())))
            }
            _ => Ok(()),
        }
    }
}
