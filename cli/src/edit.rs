//! Commands on the configuration: the grammar of `pcs`, worked out on the CIB as it stands (or on
//! that of a file, with `-f FILE`) and handed in as changes.

use std::io::Write as _;
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, fchown};
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use rota_cib::change::{Author, Change, Configure, Edit, Place, diff};
use rota_cib::{Cib, xml};
use rota_ids::WallTime;
use rota_node::report::Restraint;

use crate::agents::HostAgents;
use crate::client::{Client, Histories};
use crate::commands::{self, Context, Needs, Outcome, Wait};
use crate::error::Error;
use crate::{overtaken, passing, settled};

/// How often a command is worked out anew when somebody else changed the configuration meanwhile.
pub const ATTEMPTS: usize = 20;

/// How long `--wait` waits.
const FOREVER: Duration = Duration::from_secs(24 * 3600);

/// The exit code of a question whose answer is no.
const NO: u8 = 2;

/// Runs a command on the configuration: of the file, if one is named, or else of the cluster.
///
/// # Errors
/// With what to do about it.
pub fn run(words: &[String], file: Option<&str>) -> Result<ExitCode, Error> {
    let outcome = match file {
        Some(file) => on_file(file, words)?,
        None if commands::needs(words) == Needs::NoCluster => {
            let outcome = work_out(words, &Cib::default(), None)?;
            crate::say(&outcome.text);
            outcome
        }
        None => on_cluster(words)?,
    };
    Ok(if outcome.is_no { ExitCode::from(NO) } else { ExitCode::SUCCESS })
}

/// Takes `-f FILE` out of the words: the configuration to work on instead of the cluster's.
///
/// # Errors
/// When no file is named.
pub fn take_file(words: &mut Vec<String>) -> Result<Option<String>, Error> {
    let end = words.iter().position(|word| word == "--").unwrap_or(words.len());
    let Some(at) = words[..end].iter().position(|word| word == "-f") else { return Ok(None) };
    if at + 1 >= end {
        return Err(Error::Usage("-f wants a file with a CIB".to_owned()));
    }
    let file = words.remove(at + 1);
    words.remove(at);
    Ok(Some(file))
}

fn on_cluster(words: &[String]) -> Result<Outcome, Error> {
    let mut client = Client::connect()?;
    // Most commands are worked out without histories: old failures would pass for theirs.
    let waits = words.iter().any(|word| word.starts_with("--wait"));
    let whole = if waits { Some(client.cib()?) } else { None };
    let (outcome, before) = make(&mut client, words)?;
    let before = whole.filter(|_| commands::needs(words) != Needs::Histories).unwrap_or(before);
    finish(&mut client, &outcome, words, &before)?;
    Ok(outcome)
}

/// Works a command out on the cluster's configuration and has its changes made, anew as long as others are
/// faster. Also gives the state that it was worked out on.
///
/// # Errors
/// When it is refused.
pub fn make(client: &mut Client, words: &[String]) -> Result<(Outcome, Cib), Error> {
    // The version that a change is tied to says nothing of what ran and failed.
    if commands::is_change(words) && commands::needs(words) == Needs::Histories {
        client.catch_up()?;
    }
    // The stop phase of a deletion removes constraints, which the next attempt would not report.
    let mut earlier_messages = Vec::new();
    for attempt in 1..=ATTEMPTS {
        let (mut outcome, cib) = match on_excerpt(client, words)? {
            Some(worked_out) => worked_out,
            None => on_whole(client, words)?,
        };
        outcome.messages.retain(|message| !earlier_messages.contains(message));
        outcome.messages.splice(..0, earlier_messages.iter().cloned());
        if passing::stop_first(client, words, &outcome, &cib)? {
            earlier_messages = outcome.messages;
            continue;
        }
        let author = Author { client: "rota".into(), ..Author::default() };
        let mut refused = None;
        let mut changes = outcome.changes_for(&cib, author);
        // The first of them is what was worked out on a version.
        if let Some(wanted) = outcome.config.as_ref().filter(|_| attempt == ATTEMPTS)
            && let Some(attributes) = overtaken::as_attributes(&cib, wanted)
        {
            changes.splice(..1, attributes);
        }
        if changes.is_empty() && commands::is_change(words) {
            changes.push(nothing_since(&cib));
        }
        for change in changes {
            if let Err(error) = client.change(&change) {
                refused = Some(error);
                break;
            }
        }
        match refused {
            None => return Ok((outcome, cib)),
            // Compare-and-swap: somebody was faster.
            Some(Error::Stale(_)) if attempt < ATTEMPTS => {}
            Some(error) => return Err(error),
        }
    }
    Err(Error::Refused("the configuration keeps changing; try again".to_owned()))
}

/// A change of nothing, which is refused as stale if the configuration is another by now. That something is so
/// already only the leader can say: this node may not have heard yet that somebody has changed it back.
pub fn nothing_since(cib: &Cib) -> Change {
    Change::Configure(Configure { base: Some(cib.header.version), ..Configure::default() })
}

fn on_whole(client: &mut Client, words: &[String]) -> Result<(Outcome, Cib), Error> {
    let (cib, via) = match commands::needs(words) {
        Needs::Nothing | Needs::NoCluster => (Cib::default(), None),
        Needs::Named | Needs::Configuration => {
            client.cib_and_name(Histories::LeftOut).map(known)?
        }
        Needs::Histories => client.cib_and_name(Histories::Wanted).map(known)?,
    };
    let restraint = restraint(client, &cib)?;
    Ok((work_out(words, &cib, via.as_deref().zip(Some(&restraint)))?, cib))
}

/// None if the command needs the whole. Only that is a reason for a refusal: what seems to be missing may have
/// been left out.
fn on_excerpt(client: &mut Client, words: &[String]) -> Result<Option<(Outcome, Cib)>, Error> {
    let Some(ids) = commands::about(words) else { return Ok(None) };
    let (cib, via) = client.cib_about(ids)?;
    let outcome = work_out(words, &cib, Some((&via, &Restraint::default()))).ok();
    // Whatever else than one resource in its own place might take away what was left out.
    let is_safe = |outcome: &Outcome| {
        let edits = outcome.config.iter().flat_map(|config| diff(&cib.config, config));
        edits.into_iter().all(|edit| matches!(edit, Edit::Put { place: Place::Same, .. }))
    };
    Ok(outcome.filter(is_safe).map(|outcome| (outcome, cib)))
}

/// Whom the DC does not fence. Only where something has failed, or a node has left, is that worth a second question.
fn restraint(client: &mut Client, cib: &Cib) -> Result<Restraint, Error> {
    let histories = cib.status.nodes.iter().flat_map(|node| &node.history);
    let mut records = histories.flat_map(|history| &history.operations);
    let has_failed = records.any(|record| record.id.ends_with("_last_failure_0"));
    let nodes = || cib.status.nodes.iter();
    let has_left = nodes().any(|node| !node.history.is_empty())
        && nodes().any(|node| node.expected.as_deref() == Some("down"));
    Ok(if has_failed || has_left { client.status()?.restraint } else { Restraint::default() })
}

fn known((cib, via): (Cib, String)) -> (Cib, Option<String>) {
    (cib, Some(via))
}

fn finish(
    client: &mut Client,
    outcome: &Outcome,
    words: &[String],
    before: &Cib,
) -> Result<(), Error> {
    for message in &outcome.messages {
        eprintln!("{message}");
    }
    crate::say(&outcome.text);
    let asked = patience(outcome);
    let (is_passing, is_deletion) =
        (!outcome.remove_when_settled.is_empty(), !outcome.deleted.is_empty());
    if asked.is_none() && !is_passing && !is_deletion {
        return Ok(());
    }
    let before = settled::Before {
        cib: before,
        fenced: client.status().ok().map(|report| report.fencing_history),
    };
    let check = |client: &mut Client| settled::check(client, words, &before);
    let constraints = &outcome.remove_when_settled;
    match &outcome.restart {
        Some(restart) => return restart.see_through(client, constraints, asked, &check),
        None if is_passing => {
            return passing::wait_and_remove(client, outcome, asked, &check);
        }
        None if is_deletion => {
            return passing::wait_until_gone(client, &outcome.deleted, asked, &check);
        }
        None => {}
    }
    client.wait_idle(asked.unwrap_or_default())?;
    check(client)
}

/// How long somebody wants to wait, if that was said.
pub fn patience(outcome: &Outcome) -> Option<Duration> {
    outcome.wait.map(|wait| match wait {
        Wait::Forever => FOREVER,
        Wait::Seconds(seconds) => Duration::from_secs(seconds),
    })
}

/// Waits as `--wait` or `--wait=TIME` asks for, if it is there.
///
/// # Errors
/// When it is no time, or something is still going on after it.
pub fn wait(client: &mut Client, asked: Option<Option<&str>>) -> Result<(), Error> {
    let patience = match asked {
        None => return Ok(()),
        Some(None) => FOREVER,
        Some(Some(text)) => rota_cib::value::parse_duration(text)
            .ok_or_else(|| Error::Usage(format!("'{text}' is no time; give seconds, or 5min")))?,
    };
    client.wait_idle(patience)
}

fn on_file(path: &str, words: &[String]) -> Result<Outcome, Error> {
    let explain = |error: std::io::Error| Error::File(format!("{path}: {error}"));
    let text = std::fs::read(path).map_err(explain)?;
    let mut cib = xml::read(&text).map_err(|error| Error::document(path, &error))?;
    let outcome = work_out(words, &cib, None)?;
    if !outcome.remove_when_settled.is_empty() {
        // Nothing moves in a file, and the constraints would stay.
        return Err(commands::only_live(words).into());
    }
    let author = Author { client: "rota".into(), ..Author::default() };
    let changes = outcome.changes_for(&cib, author);
    let header = cib.header.clone();
    for change in &changes {
        rota_cib::change::apply(&mut cib, change, now())
            .map_err(|refused| Error::Refused(refused.to_string()))?;
    }
    // The file goes on saying which configuration it was read from: `cib-push` looks at that.
    cib.header = header;
    // A question leaves the file as it is.
    if !changes.is_empty() {
        write_whole(Path::new(path), &xml::write(&cib)).map_err(explain)?;
    }
    for message in &outcome.messages {
        eprintln!("{message}");
    }
    crate::say(&outcome.text);
    Ok(outcome)
}

/// Writes a file whole or not at all: a full disk must not cost anybody the configuration that was in it.
/// It keeps its owner and mode.
///
/// # Errors
/// When it cannot be written; the file is as before.
pub fn write_whole(path: &Path, text: &str) -> std::io::Result<()> {
    // A link stays one.
    let path = std::fs::canonicalize(path)?;
    let old = std::fs::metadata(&path)?;
    let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let new = path.with_file_name(format!(".{name}.{}", std::process::id()));
    if !old.is_file() {
        return std::fs::write(&path, text);
    }
    let mut options = std::fs::OpenOptions::new();
    let mut file = match options.write(true).create_new(true).mode(0o600).open(&new) {
        // A directory of somebody else's.
        Err(error) if error.kind() == std::io::ErrorKind::PermissionDenied => {
            return std::fs::write(&path, text);
        }
        opened => opened?,
    };
    let written = file.write_all(text.as_bytes()).and_then(|()| {
        // Only root gives files away; a file of a group's then belongs to who wrote it last.
        drop(fchown(&file, Some(old.uid()), Some(old.gid())));
        file.set_permissions(old.permissions())?;
        file.sync_all()?;
        std::fs::rename(&new, &path)
    });
    if written.is_err() {
        std::fs::remove_file(&new)?;
    }
    written
}

fn work_out(
    words: &[String],
    cib: &Cib,
    live: Option<(&str, &Restraint)>,
) -> Result<Outcome, Error> {
    let (local_node, restraint) = live.unzip();
    let agents = HostAgents::default();
    let context = Context { cib, agents: &agents, local_node, now: now(), restraint };
    commands::run(words, &context).map_err(Error::from)
}

/// The time by this host's clock.
pub fn now() -> WallTime {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    WallTime(i64::try_from(since.as_secs()).unwrap_or(i64::MAX))
}
