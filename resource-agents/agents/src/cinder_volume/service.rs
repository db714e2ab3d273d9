//! cinder-volume itself: its processes, and whether it does its work.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::Duration;

use super::config;
use super::report::{self, Reports};
use crate::ocf::{Call, Failure};
use crate::process::{Process, done, end, launch};

/// How often each backend reports (`report_interval`), and some more.
const REPORTS_EVERY: Duration = Duration::from_secs(12);

/// How long a good look at the reports is good for.
const LOOKED: Duration = Duration::from_secs(120);

/// The service of one resource.
pub struct Service<'a> {
    call: &'a Call,
    /// The session that it was started in; its age is that of the last look.
    note: PathBuf,
}

/// This moment as the database has it.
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

    /// Whether it is to run, by our own note.
    pub fn was_started(&self) -> bool {
        self.note.exists()
    }

    /// Its workers and all that they have started, those whose parents are gone as well.
    fn processes(&self) -> Vec<Process> {
        let binary = Path::new(self.call.text("binary").unwrap_or_default());
        let mut all = Process::all();
        // The number is not given away while anybody is left of the session. If it is somebody
        // else's now, so is everybody in it, an administrator's shell for example.
        let is_ours = |session: &i32| {
            let leader = all.iter().find(|process| process.pid == *session);
            leader.is_none_or(|leader| leader.mentions(binary))
        };
        let session = self.session().filter(is_ours);
        all.retain(|process| session == Some(process.session) || process.executes(binary));
        all
    }

    /// Whether it is there, whatever it does.
    pub fn runs(&self) -> bool {
        !self.processes().is_empty()
    }

    /// Starts it.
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

    /// Whether it is time to look at the reports again.
    pub fn is_look_due(&self) -> bool {
        let looked = fs::metadata(&self.note).and_then(|note| note.modified());
        looked.is_ok_and(|looked| looked.elapsed().is_ok_and(|age| age > LOOKED))
    }

    /// The reports are good now.
    pub fn note_look(&self) -> Result<(), Failure> {
        match self.session() {
            Some(session) => self.write(&session.to_string()),
            None => Ok(()),
        }
    }

    /// Whether cinder itself takes it for alive. That cinder cannot be asked, while the database
    /// moves for example, is no fault of this service.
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
            // The database may just have come back, and the next report with it.
            if has_waited || self.call.time_left() <= 2 * REPORTS_EVERY {
                return Err(Failure::generic(reason));
            }
            has_waited = true;
            std::thread::sleep(REPORTS_EVERY);
        }
    }

    /// Ends it in order; without asking when its time runs out.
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
