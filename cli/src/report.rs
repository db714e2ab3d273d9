//! `rota cluster report`: a diagnostic archive without passwords.

use std::path::Path;
use std::process::Command;

use rota_cib::{Cib, xml};
use rota_ids::xml::Escaping;
use rota_settings::Directory;
use rota_tree::Element;

use crate::args;
use crate::client::Client;
use rota_cib::secret::is_private;

use crate::args::Words;
use crate::edit::{VEIL, is_secret};
use crate::error::Error;
use crate::host::directory;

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
/// When there is such a file already, and those of [`write`].
pub fn run(words: &Words<'_>) -> Result<(), Error> {
    let [target] = words.words() else {
        return Err(Error::Usage("rota cluster report DEST [--overwrite] [--config DIR]".into()));
    };
    let archive = archive(target);
    if Path::new(&archive).exists() && !words.has("--overwrite") {
        return Err(Error::File(format!("{archive} already exists; use --overwrite")));
    }
    let place = directory(words.value("--config"));
    write(&archive, &place, words.value("--from"), words.value("--to"))
}

/// The archive's file name, ending in `.tar.gz`.
pub fn archive(target: &str) -> String {
    format!("{}.tar.gz", target.trim_end_matches(".gz").trim_end_matches(".tar"))
}

/// Writes the archive. `from` and `to` limit the journal.
///
/// # Errors
/// When it cannot be written. An unresponsive daemon is not an error, since that is when reports are needed.
pub fn write(
    archive: &str,
    place: &Directory,
    from: Option<&str>,
    to: Option<&str>,
) -> Result<(), Error> {
    let time = |(option, time): (&str, Option<&str>)| {
        Some(crate::host::clock::since(time?).map(|ms| format!("{option}=@{}", ms / 1_000)))
    };
    let span = [("--since", from), ("--until", to)].into_iter().filter_map(time);
    let span: Vec<String> = span.collect::<Result<_, _>>()?;
    let explain = |error: std::io::Error| Error::File(format!("{archive}: {error}"));
    let folder = std::env::temp_dir().join(format!("rota-report-{}", std::process::id()));
    make_private(&folder).map_err(explain)?;
    let written = write_parts(&folder, place, &span).map_err(explain);
    let packed = written.and_then(|()| pack(&folder, archive));
    std::fs::remove_dir_all(&folder).map_err(explain)?;
    packed?;
    out!(
        "{archive}: this host's configuration (without passwords), status and log. The log contains the output of \
         agents: review it before you share it"
    );
    Ok(())
}

/// Creates a directory that only its owner can access.
fn make_private(folder: &Path) -> std::io::Result<()> {
    use std::os::unix::fs::DirBuilderExt as _;
    std::fs::DirBuilder::new().mode(0o700).create(folder)
}

fn pack(folder: &Path, archive: &str) -> Result<(), Error> {
    use std::os::unix::fs::OpenOptionsExt as _;
    // Recreate the file privately, because the log contains agent output.
    let _ = std::fs::remove_file(archive);
    let file = std::fs::File::options().write(true).create_new(true).mode(0o600).open(archive);
    let file = file.map_err(|error| Error::File(format!("{archive}: {error}")))?;
    let done = Command::new("tar").arg("-cz").arg("-C").arg(folder).arg(".").stdout(file).output();
    let done = done.map_err(|error| Error::File(format!("could not run tar: {error}")))?;
    let said = String::from_utf8_lossy(&done.stderr);
    if done.status.success() { Ok(()) } else { Err(Error::File(format!("tar: {}", said.trim()))) }
}

fn write_parts(folder: &Path, place: &Directory, span: &[String]) -> std::io::Result<()> {
    std::fs::write(folder.join("version.txt"), rota_version::current())?;
    let asked = asked();
    let secrets = asked.as_ref().map(|(_, cib)| secrets_of(cib)).unwrap_or_default();
    let put = |name: &str, text: &[u8]| std::fs::write(folder.join(name), veiled(text, &secrets));
    match asked {
        Ok((status, cib)) => {
            put("status.json", status.as_bytes())?;
            let document = without_secrets(&xml::write(&cib)).map_err(std::io::Error::other)?;
            put("cib.xml", document.as_bytes())?;
        }
        Err(error) => std::fs::write(folder.join("no-daemon.txt"), error.to_string())?,
    }
    if place.settings_path().exists() {
        write_settings(folder, place)?;
    }
    let log = crate::host::log::path(place);
    if log.exists() {
        put("rotad.log", &end_of(&log)?)?;
    }
    // The file may be from before systemd ran the daemon.
    if let Some(text) = journal(span) {
        put("journal.log", &text)?;
    }
    Ok(())
}

/// The end of the daemon's log where systemd runs it, or of a span of time in it; none without a journal.
fn journal(span: &[String]) -> Option<Vec<u8>> {
    let lines = format!("--lines={JOURNAL_LINES_MAX}");
    let args = ["--unit=rotad", "--no-pager", "--output=short-iso-precise", &lines];
    let done = Command::new("journalctl").args(args).args(span).output().ok()?;
    if !done.status.success() && !span.is_empty() {
        eprintln!("no journal: {}", String::from_utf8_lossy(&done.stderr).trim());
    }
    (done.status.success() && !done.stdout.is_empty()).then_some(done.stdout)
}

fn asked() -> Result<(String, Cib), Error> {
    let mut client = Client::connect()?;
    Ok((client.status_json()?, client.cib()?))
}

fn end_of(path: &Path) -> std::io::Result<Vec<u8>> {
    use std::io::{Read as _, Seek as _, SeekFrom};
    let mut file = std::fs::File::open(path)?;
    let length = file.metadata()?.len();
    file.seek(SeekFrom::Start(length.saturating_sub(LOG_BYTES_MAX)))?;
    let mut end = Vec::new();
    file.take(LOG_BYTES_MAX).read_to_end(&mut end)?;
    Ok(end)
}

/// Writes the settings, with secrets in `agent_env` redacted.
fn write_settings(folder: &Path, place: &Directory) -> std::io::Result<()> {
    let written = place.settings().and_then(|mut settings| {
        let given = settings.agent_env.iter_mut().filter(|(name, _)| is_secret(name));
        given.for_each(|(_, value)| VEIL.clone_into(value));
        Directory::at(folder).write_settings(&settings)
    });
    // Invalid settings may be the fault. Keep only the error's first line: later ones may quote the file.
    written.or_else(|error| {
        let error = error.to_string();
        let why = error.lines().next().unwrap_or_default();
        std::fs::write(folder.join("rotad.toml.txt"), why)
    })
}

/// A document with all passwords redacted.
fn without_secrets(document: &str) -> Result<String, rota_tree::XmlError> {
    let mut root = Element::from_xml(document)?;
    hide(&mut root);
    Ok(root.text())
}

/// The configuration's passwords in plain and escaped forms, longest first.
fn secrets_of(cib: &Cib) -> Vec<String> {
    let mut all = Vec::new();
    cib.config.all_sets(|_, _, set| {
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
fn veiled(text: &[u8], secrets: &[String]) -> String {
    let text = String::from_utf8_lossy(text).into_owned();
    secrets.iter().fold(text, |text, secret| text.replace(secret, VEIL))
}

fn hide(element: &mut Element) {
    let pair = element.get("name").zip(element.get("value"));
    if pair.is_some_and(|(name, value)| is_private(name, value)) {
        element.set("value", VEIL);
    }
    element.children.iter_mut().for_each(hide);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_are_redacted_throughout_the_cib() {
        let pair =
            r#"<nvpair id="p" name="password" value="abc"/><nvpair id="i" name="ip" value="::1"/>"#;
        let of = |what: &str| format!("<{what} id=\"x\">{pair}</{what}>");
        let text = format!(
            "<cib><configuration><nodes><node id=\"1\" uname=\"n1\">{0}</node></nodes><resources><group \
             id=\"g\">{0}<primitive id=\"a\" class=\"ocf\" provider=\"x\" type=\"y\">{0}<operations><op \
             id=\"o\" name=\"monitor\" interval=\"5\">{0}</op></operations></primitive></group></resources>\
             </configuration></cib>",
            of("instance_attributes")
        );
        let told = without_secrets(&text).expect("a document");
        assert_eq!((told.matches(VEIL).count(), told.matches("::1").count()), (4, 4), "{told}");
        assert!(!told.contains("abc"), "{told}");
    }

    #[test]
    fn passwords_in_agent_output_are_redacted() {
        let text = r#"<cib validate-with="pacemaker-3.9"><configuration><resources><primitive id="a" class="ocf"
            provider="x" type="y"><instance_attributes id="i"><nvpair id="p" name="password" value="a&amp;b&quot;c"/>
            <nvpair id="u" name="user" value="keystone"/></instance_attributes></primitive></resources></configuration></cib>"#;
        let secrets = secrets_of(&xml::read(text.as_bytes()).expect("a document"));
        let told = veiled(br#"keystone: a&b"c a&amp;b&quot;c a&b\"c"#, &secrets);
        assert_eq!(told, format!("keystone: {VEIL} {VEIL} {VEIL}"));
    }

    #[test]
    fn passwords_in_agent_env_are_redacted() {
        let here = tempfile::tempdir().expect("a directory");
        let (place, folder) = (here.path().join("etc"), here.path().join("report"));
        std::fs::create_dir_all(&place).expect("it is made");
        std::fs::create_dir_all(&folder).expect("it is made");
        let text = "cluster = \"c\"\nnode = \"n1\"\nnode_id = 1\nlinks = [\"127.0.0.1:7610\"]\nfounder = \
                    true\nstate_dir = \"/s\"\nrun_dir = \"/r\"\nagent_env = { DB_PASSWORD = \"abc\", LANG = \
                    \"C\" }\n";
        std::fs::write(place.join("rotad.toml"), text).expect("it is written");
        write_settings(&folder, &Directory::at(&place)).expect("it is written");
        let told = std::fs::read_to_string(folder.join("rotad.toml")).expect("it is there");
        assert!(told.contains("LANG") && !told.contains("abc"), "{told}");
    }
}
