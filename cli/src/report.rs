//! `rota cluster report`: a diagnostic archive without passwords.

use std::path::Path;
use std::process::Command;

use rota_cib::{Cib, xml};
use rota_ids::xml::Escaping;
use rota_settings::ConfigDir;
use rota_xml::Element;

use crate::args;
use crate::client::Client;
use rota_cib::secret::contains_secret;

use crate::args::CommandArgs;
use crate::edit::{REDACTED, is_secret};
use crate::error::Error;
use crate::host::config_directory;

/// The commands of this module.
pub const COMMANDS: &[args::Command] = &[args::Command::new(
    "cluster report",
    "DEST [--from TIME] [--to TIME] [--overwrite] [--config DIR]",
    "Write this host's configuration, status and logs to DEST.tar.gz, without passwords",
    run,
)];

/// How much of the end of a log file is included.
const LOG_BYTES_MAX: u64 = 32 << 20;

/// How many journal lines are included.
const JOURNAL_LINES_MAX: u32 = 200_000;

/// Shorter secrets are not searched for, because they would match by chance.
const SECRET_BYTES_MIN: usize = 4;

/// `rota cluster report DEST`
///
/// # Errors
/// When the archive already exists without `--overwrite`, or [`write_archive`] fails.
pub fn run(args: &CommandArgs<'_>) -> Result<(), Error> {
    let [target] = args.positionals() else {
        return Err(Error::Usage("rota cluster report DEST [--overwrite] [--config DIR]".into()));
    };
    let archive = archive_name(target);
    if Path::new(&archive).exists() && !args.has_option("--overwrite") {
        return Err(Error::File(format!("{archive} already exists; use --overwrite")));
    }
    let config_dir = config_directory(args.value("--config"));
    write_archive(&archive, &config_dir, args.value("--from"), args.value("--to"))
}

/// The archive's file name, ending in `.tar.gz`.
pub fn archive_name(target: &str) -> String {
    format!("{}.tar.gz", target.trim_end_matches(".gz").trim_end_matches(".tar"))
}

/// Writes the archive. `from` and `to` limit the journal.
///
/// # Errors
/// When the archive cannot be written. An unresponsive daemon is not an error, since that is when reports are needed.
pub fn write_archive(
    archive: &str,
    config_dir: &ConfigDir,
    from: Option<&str>,
    to: Option<&str>,
) -> Result<(), Error> {
    let time = |(option, time): (&str, Option<&str>)| {
        Some(
            crate::host::clock::parse_since_ms(time?).map(|ms| format!("{option}=@{}", ms / 1_000)),
        )
    };
    let time_range = [("--since", from), ("--until", to)].into_iter().filter_map(time);
    let time_range: Vec<String> = time_range.collect::<Result<_, _>>()?;
    let file_error = |error: std::io::Error| Error::File(format!("{archive}: {error}"));
    let folder = std::env::temp_dir().join(format!("rota-report-{}", std::process::id()));
    create_private_dir(&folder).map_err(file_error)?;
    let written = write_report_files(&folder, config_dir, &time_range).map_err(file_error);
    let packed = written.and_then(|()| create_tarball(&folder, archive));
    std::fs::remove_dir_all(&folder).map_err(file_error)?;
    packed?;
    out!(
        "{archive}: this host's configuration (without passwords), status and log. The log contains the output of \
         agents: review it before you share it"
    );
    Ok(())
}

/// Creates a directory that only its owner can access.
fn create_private_dir(folder: &Path) -> std::io::Result<()> {
    use std::os::unix::fs::DirBuilderExt as _;
    std::fs::DirBuilder::new().mode(0o700).create(folder)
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

fn write_report_files(
    folder: &Path,
    config_dir: &ConfigDir,
    time_range: &[String],
) -> std::io::Result<()> {
    std::fs::write(folder.join("version.txt"), rota_version::current())?;
    let fetched = fetch_status_and_cib();
    let secrets = fetched.as_ref().map(|(_, cib)| collect_secrets(cib)).unwrap_or_default();
    let put =
        |name: &str, text: &[u8]| std::fs::write(folder.join(name), redact_text(text, &secrets));
    match fetched {
        Ok((status, cib)) => {
            put("status.json", status.as_bytes())?;
            let document = redact_document(&xml::write(&cib)).map_err(std::io::Error::other)?;
            put("cib.xml", document.as_bytes())?;
        }
        Err(error) => std::fs::write(folder.join("no-daemon.txt"), error.to_string())?,
    }
    if config_dir.settings_path().exists() {
        write_settings(folder, config_dir)?;
    }
    let log = crate::host::daemon_log::log_path(config_dir);
    if log.exists() {
        put("rotad.log", &read_log_tail(&log)?)?;
    }
    // Include the journal even if a log file exists, because the file may predate the use of systemd.
    if let Some(text) = read_journal(time_range) {
        put("journal.log", &text)?;
    }
    Ok(())
}

/// The daemon's last systemd journal lines within `time_range`; `None` if no journal is available.
fn read_journal(time_range: &[String]) -> Option<Vec<u8>> {
    let lines = format!("--lines={JOURNAL_LINES_MAX}");
    let args = ["--unit=rotad", "--no-pager", "--output=short-iso-precise", &lines];
    let output = Command::new("journalctl").args(args).args(time_range).output().ok()?;
    if !output.status.success() && !time_range.is_empty() {
        eprintln!("no journal: {}", String::from_utf8_lossy(&output.stderr).trim());
    }
    (output.status.success() && !output.stdout.is_empty()).then_some(output.stdout)
}

fn fetch_status_and_cib() -> Result<(String, Cib), Error> {
    let mut client = Client::connect()?;
    Ok((client.status_json()?, client.cib()?))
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
        let given = settings.agent_env.iter_mut().filter(|(name, _)| is_secret(name));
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

/// A document with all passwords redacted.
fn redact_document(document: &str) -> Result<String, rota_xml::XmlError> {
    let mut root = Element::from_xml(document)?;
    redact_element(&mut root);
    Ok(root.text())
}

/// The configuration's passwords in plain and escaped forms, longest first.
fn collect_secrets(cib: &Cib) -> Vec<String> {
    let mut all = Vec::new();
    cib.config.for_each_set(|_, _, set| {
        let pairs = set.pairs.iter().filter_map(|pair| pair.name.as_ref().zip(pair.value.as_ref()));
        for (_, value) in
            pairs.filter(|(name, value)| is_secret(name) && value.len() >= SECRET_BYTES_MIN)
        {
            let in_json = value.replace('\\', "\\\\").replace('"', "\\\"");
            let in_xml = Escaping::DoubleQuoted.escape(value);
            all.extend([value.to_string(), in_json, in_xml]);
        }
    });
    all.sort_by(|a, b| b.len().cmp(&a.len()).then_with(|| a.cmp(b)));
    all.dedup();
    all
}

/// Redacts these passwords from a text, since agents may print them.
fn redact_text(text: &[u8], secrets: &[String]) -> String {
    let text = String::from_utf8_lossy(text).into_owned();
    secrets.iter().fold(text, |text, secret| text.replace(secret, REDACTED))
}

fn redact_element(element: &mut Element) {
    let pair = element.get("name").zip(element.get("value"));
    if pair.is_some_and(|(name, value)| contains_secret(name, value)) {
        element.set("value", REDACTED);
    }
    element.children.iter_mut().for_each(redact_element);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_are_redacted_throughout_the_cib() {
        let pair =
            r#"<nvpair id="p" name="password" value="abc"/><nvpair id="i" name="ip" value="::1"/>"#;
        let wrap = |tag: &str| format!("<{tag} id=\"x\">{pair}</{tag}>");
        let text = format!(
            "<cib><configuration><nodes><node id=\"1\" uname=\"n1\">{0}</node></nodes><resources><group \
             id=\"g\">{0}<primitive id=\"a\" class=\"ocf\" provider=\"x\" type=\"y\">{0}<operations><op \
             id=\"o\" name=\"monitor\" interval=\"5\">{0}</op></operations></primitive></group></resources>\
             </configuration></cib>",
            wrap("instance_attributes")
        );
        let redacted = redact_document(&text).expect("a document");
        assert_eq!(
            (redacted.matches(REDACTED).count(), redacted.matches("::1").count()),
            (4, 4),
            "{redacted}"
        );
        assert!(!redacted.contains("abc"), "{redacted}");
    }

    #[test]
    fn passwords_in_agent_output_are_redacted() {
        let text = r#"<cib validate-with="pacemaker-3.9"><configuration><resources><primitive id="a" class="ocf"
            provider="x" type="y"><instance_attributes id="i"><nvpair id="p" name="password" value="a&amp;b&quot;c"/>
            <nvpair id="u" name="user" value="keystone"/></instance_attributes></primitive></resources></configuration></cib>"#;
        let secrets = collect_secrets(&xml::read(text.as_bytes()).expect("a document"));
        let redacted = redact_text(br#"keystone: a&b"c a&amp;b&quot;c a&b\"c"#, &secrets);
        assert_eq!(redacted, format!("keystone: {REDACTED} {REDACTED} {REDACTED}"));
    }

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
