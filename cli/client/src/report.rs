//! A diagnostic archive without passwords.

mod redaction;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt::Write as _;
use std::ops::ControlFlow;
use std::path::{Component, Path, PathBuf};
use std::process::Command;

use rota_cib::{Cib, Text, xml};
use rota_edit::REDACTED;
use rota_edit::document::diff::render_edits;
use rota_edit::error::Error;
use rota_settings::ConfigDir;
use rota_status::history::HistoryEvent;

use crate::client::{Client, HistoryRange};
use crate::host::clock::{format_millis, parse_since_ms};
use redaction::{
    collect_secrets, edited_elements, redact_document, without_free_text, without_free_text_in_log,
};

/// How much of the end of a log file is included.
const LOG_BYTES_MAX: u64 = 32 << 20;

/// How many journal lines are included.
const JOURNAL_LINES_MAX: u32 = 200_000;

/// How many of a node's scheduler inputs are included.
const SCHEDULER_INPUTS_MAX: usize = 20;

/// The text of each file, by its path in the archive.
pub type Files = BTreeMap<String, String>;

/// The period that a report covers, in milliseconds since the Unix epoch.
#[derive(Clone, Copy)]
pub struct Period {
    /// The start of the period, if it has one.
    pub from_ms: Option<i64>,
    /// The end of the period, if it has one.
    pub to_ms: Option<i64>,
}

impl Period {
    /// Parses the values of `--from` and `--to`.
    pub fn parse(from: Option<&str>, to: Option<&str>) -> Result<Self, Error> {
        Ok(Self {
            from_ms: from.map(parse_since_ms).transpose()?,
            to_ms: to.map(parse_since_ms).transpose()?,
        })
    }

    fn contains(self, at_ms: i64) -> bool {
        self.from_ms.is_none_or(|from| from <= at_ms) && self.to_ms.is_none_or(|to| at_ms <= to)
    }

    fn journal_options(self) -> Vec<String> {
        let option = |(name, ms): (&str, Option<i64>)| Some(format!("{name}=@{}", ms? / 1_000));
        [("--since", self.from_ms), ("--until", self.to_ms)]
            .into_iter()
            .filter_map(option)
            .collect()
    }
}

/// The files of a report, and the passwords to remove from them.
#[derive(Default)]
pub struct Report {
    files: Files,
    secrets: rota_cib::secret::Secrets,
    /// The nodes' names. A list of them is not free text.
    nodes: BTreeSet<Text>,
}

impl Report {
    /// Collects this host's files. An unresponsive daemon is not an error, since that is when reports are needed.
    pub fn collect(config_dir: &ConfigDir, period: Period) -> Result<Self, Error> {
        let mut report = Self::default();
        report.add("version.txt", rota_system::version::current());
        if let Err(error) = report.add_cluster_state(period) {
            report.add("no-daemon.txt", error.to_string());
        }
        report.add_host_files(config_dir, period).map_err(|error| {
            Error::File(format!("could not read this host's settings or log: {error}"))
        })?;
        Ok(report)
    }

    /// Adds a file.
    pub fn add(&mut self, path: impl Into<String>, text: impl Into<String>) {
        self.files.insert(path.into(), text.into());
    }

    fn add_log(&mut self, path: &str, log: &[u8]) {
        self.add(path, without_free_text_in_log(&String::from_utf8_lossy(log)));
    }

    fn add_cib(&mut self, path: &str, cib: &Cib) -> Result<(), Error> {
        self.nodes.extend(cib.config.nodes.iter().map(|node| node.uname.clone()));
        collect_secrets(&cib.config, &self.nodes, &mut self.secrets);
        self.add(
            path,
            redact_document(&xml::write(cib))
                .map_err(|error| Error::Document(error.to_string()))?,
        );
        Ok(())
    }

    fn add_cluster_state(&mut self, period: Period) -> Result<(), Error> {
        let mut client = Client::connect()?;
        let (cib, local_node) = client.cib_and_local_node(crate::client::OpHistory::Include)?;
        self.add_cib("cib.xml", &cib)?;
        self.add("status.json", client.status_json()?);
        let (mut history, mut transitions) = (String::new(), VecDeque::new());
        client.history(HistoryRange::default(), |position, record| {
            // The logs may quote values from before the period.
            if let HistoryEvent::Configured(change) = &record.what {
                for edits in [&change.edits, &change.back] {
                    collect_secrets(&edited_elements(edits), &self.nodes, &mut self.secrets);
                }
            }
            if period.contains(record.at_ms) {
                let what = match record.what.as_command() {
                    Some(_) => without_free_text(&record.what.to_string()),
                    None => record.what.to_string(),
                };
                let _ = writeln!(history, "{position}  {}  {what}", format_millis(record.at_ms));
                match &record.what {
                    HistoryEvent::Configured(change) => {
                        let _ = write!(
                            history,
                            "  by {} on {}\n{}",
                            change.by.user,
                            change.by.origin,
                            render_edits(&change.edits, &change.back)
                        );
                    }
                    HistoryEvent::Planned { plan, dc, .. } if dc.as_str() == local_node => {
                        transitions.push_front(*plan)
                    }
                    _ => {}
                }
            }
            ControlFlow::Continue(())
        })?;
        self.add("history.txt", history);
        for id in transitions.into_iter().take(SCHEDULER_INPUTS_MAX) {
            let path = format!("scheduler/{}-{}", id.term, id.number);
            match client.scheduler_input(id) {
                Ok((input, context)) => {
                    self.add_cib(&format!("{path}.xml"), &input)?;
                    self.add(format!("{path}.json"), serde_json::json!(context).to_string());
                }
                Err(error) => self.add(format!("{path}.txt"), error.to_string()),
            }
        }
        Ok(())
    }

    fn add_host_files(&mut self, config_dir: &ConfigDir, period: Period) -> std::io::Result<()> {
        if config_dir.settings_path().exists() {
            let folder = PrivateDir::create()?;
            write_settings(&folder.0, config_dir)?;
            for file in std::fs::read_dir(&folder.0)?.flatten() {
                self.add(file.file_name().to_string_lossy(), std::fs::read_to_string(file.path())?);
            }
        }
        let log = crate::host::daemon_log::log_path(config_dir);
        if log.exists() {
            self.add_log("rotad.log", &read_log_tail(&log)?);
        }
        // Include the journal even if a log file exists, because the file may predate the use of systemd.
        if let Some(text) = read_journal(&period.journal_options()) {
            self.add_log("journal.log", &text);
        }
        Ok(())
    }

    /// The files, without any password of the current configuration or of an included earlier one.
    pub fn into_redacted(self) -> Files {
        self.files.into_iter().map(|(path, text)| (path, self.secrets.redact(&text))).collect()
    }

    /// Writes the archive.
    pub fn write_archive(self, archive: &str) -> Result<(), Error> {
        let file_error = |error: std::io::Error| Error::File(format!("{archive}: {error}"));
        let folder = PrivateDir::create().map_err(file_error)?;
        for (name, text) in self.into_redacted() {
            // Some names come from other hosts.
            if !Path::new(&name).components().all(|part| matches!(part, Component::Normal(_))) {
                return Err(Error::File(format!("{archive}: invalid file name {name:?}")));
            }
            let path = folder.0.join(name);
            path.parent()
                .map_or(Ok(()), std::fs::create_dir_all)
                .and_then(|()| std::fs::write(&path, text))
                .map_err(file_error)?;
        }
        create_tarball(&folder.0, archive)?;
        out!(
            "Wrote {archive}, without passwords and free-text values. The logs contain the output of agents: review them before you share it"
        );
        Ok(())
    }
}

/// The archive's file name, ending in `.tar.gz`.
pub fn archive_name(target: &str) -> String {
    format!("{}.tar.gz", target.trim_end_matches(".gz").trim_end_matches(".tar"))
}

/// A temporary directory that only its owner can access.
struct PrivateDir(PathBuf);

impl PrivateDir {
    fn create() -> std::io::Result<Self> {
        use std::os::unix::fs::DirBuilderExt as _;
        let path = std::env::temp_dir().join(format!("rota-report-{}", std::process::id()));
        std::fs::DirBuilder::new().mode(0o700).create(&path)?;
        Ok(Self(path))
    }
}

impl Drop for PrivateDir {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

fn create_tarball(folder: &Path, archive: &str) -> Result<(), Error> {
    use std::os::unix::fs::OpenOptionsExt as _;
    // Recreate the file privately, because the log contains agent output.
    let _ = std::fs::remove_file(archive);
    let file = std::fs::File::options().write(true).create_new(true).mode(0o600).open(archive);
    let file = file.map_err(|error| Error::File(format!("{archive}: {error}")))?;
    let output =
        Command::new("tar").arg("-cz").arg("-C").arg(folder).arg(".").stdout(file).output();
    let output = output.map_err(|error| Error::File(format!("could not run tar: {error}")))?;
    let stderr = String::from_utf8_lossy(&output.stderr);
    if output.status.success() {
        Ok(())
    } else {
        Err(Error::File(format!("tar: {}", stderr.trim())))
    }
}

/// The daemon's last systemd journal lines within `time_range`; `None` if no journal is available.
fn read_journal(time_range: &[String]) -> Option<Vec<u8>> {
    let lines = format!("--lines={JOURNAL_LINES_MAX}");
    let args = [
        "--unit=rotad",
        "--unit=rota-remoted",
        "--unit=rota-rolling",
        "--no-pager",
        "--output=short-iso-precise",
        &lines,
    ];
    let output = Command::new("journalctl").args(args).args(time_range).output().ok()?;
    if !output.status.success() && !time_range.is_empty() {
        eprintln!("no journal: {}", String::from_utf8_lossy(&output.stderr).trim());
    }
    (output.status.success() && !output.stdout.is_empty()).then_some(output.stdout)
}

fn read_log_tail(path: &Path) -> std::io::Result<Vec<u8>> {
    use std::io::{Read as _, Seek as _, SeekFrom};
    let mut file = std::fs::File::open(path)?;
    let length = file.metadata()?.len();
    file.seek(SeekFrom::Start(length.saturating_sub(LOG_BYTES_MAX)))?;
    let mut end = Vec::new();
    file.take(LOG_BYTES_MAX).read_to_end(&mut end)?;
    Ok(end)
}

/// Writes the settings, with secrets in `agent_env` redacted.
fn write_settings(folder: &Path, config_dir: &ConfigDir) -> std::io::Result<()> {
    let written = config_dir.settings().and_then(|mut settings| {
        let given = settings
            .agent_env
            .iter_mut()
            .filter(|(name, value)| rota_cib::access::display::is_sensitive(name, value));
        given.for_each(|(_, value)| REDACTED.clone_into(value));
        ConfigDir::new(folder).write_settings(&settings)
    });
    // Record a settings error, which may be the problem. Keep only its first line: later lines may quote the file.
    written.or_else(|error| {
        let error = error.to_string();
        let reason = error.lines().next().unwrap_or_default();
        std::fs::write(folder.join("rotad.toml.txt"), reason)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_in_agent_env_are_redacted() {
        let temp_dir = tempfile::tempdir().expect("a directory");
        let (place, folder) = (temp_dir.path().join("etc"), temp_dir.path().join("report"));
        std::fs::create_dir_all(&place).expect("it is made");
        std::fs::create_dir_all(&folder).expect("it is made");
        let text = "cluster = \"c\"\nnode = \"n1\"\nnode_id = 1\nlinks = [\"127.0.0.1:7610\"]\nfounder = \
                    true\nstate_dir = \"/s\"\nrun_dir = \"/r\"\nagent_env = { DB_PASSWORD = \"abc\", LANG = \
                    \"C\" }\n";
        std::fs::write(place.join("rotad.toml"), text).expect("it is written");
        write_settings(&folder, &ConfigDir::new(&place)).expect("it is written");
        let redacted = std::fs::read_to_string(folder.join("rotad.toml")).expect("it is there");
        assert!(redacted.contains("LANG") && !redacted.contains("abc"), "{redacted}");
    }
}
