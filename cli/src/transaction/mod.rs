//! Commits the outcome of a command to the cluster or a file, and waits for its effects.

mod file;
pub mod merge;
mod restart;
mod retry;
mod temporary;
pub mod verdict;
mod wait;

use std::process::ExitCode;
use std::time::Duration;

pub use file::CibFile;
use rota_cib::Cib;
use rota_cib::change::{Author, Change, Configure, Edit, Place, diff};
use rota_status::Restraint;

use crate::agents::HostAgents;
use crate::args::Words;
use crate::client::{Client, Histories};
use crate::edit::{Context, Needs, Outcome, Request, Wait};
use crate::error::Error;
use crate::error::UserError;
use crate::host::clock::now;

/// The maximum number of attempts when other clients change the configuration concurrently.
pub const ATTEMPTS: usize = 20;

/// The exit code of a question whose answer is no.
const NO: u8 = 2;

/// Runs a command on the configuration: of the file, if one is named, or else of the cluster.
///
/// # Errors
/// When the command fails.
pub fn run(request: &Request) -> Result<ExitCode, Error> {
    let outcome = match &request.arguments.words().file() {
        Some(file) => on_file(file, request)?,
        None if request.needs() == Needs::NoCluster => {
            let outcome = evaluate(request, &Cib::default(), None)?;
            crate::output::say(&outcome.text);
            outcome
        }
        None => on_cluster(request)?,
    };
    Ok(if outcome.is_no { ExitCode::from(NO) } else { ExitCode::SUCCESS })
}

fn on_cluster(request: &Request) -> Result<Outcome, Error> {
    let mut client = Client::connect()?;
    // Most commands read no operation history, but `--wait` needs it to tell old failures from new ones.
    let waits = request.arguments.words().has("--wait");
    let whole = if waits { Some(client.cib()?) } else { None };
    // An invalid duration is reported when the command is evaluated.
    client.set_write_timeout(request.arguments.words().wait().unwrap_or_default());
    let (outcome, before) = commit(&mut client, request)?;

    let before = whole.filter(|_| request.needs() != Needs::Histories).unwrap_or(before);
    finish(&mut client, &outcome, request, &before)?;
    Ok(outcome)
}

/// Evaluates and commits a command, retrying after concurrent changes. Also returns the CIB that it used.
///
/// # Errors
/// When it is refused.
pub fn commit(client: &mut Client, request: &Request) -> Result<(Outcome, Cib), Error> {
    // The base version does not cover operation history, so this node must be current.
    if request.is_change() && request.needs() == Needs::Histories {
        client.catch_up()?;
    }
    // The stop phase of a deletion removes constraints, which the next attempt would not report.
    let mut earlier_messages = Vec::new();
    for attempt in 1..=ATTEMPTS {
        let (mut outcome, cib) = match on_excerpt(client, request)? {
            Some(worked_out) => worked_out,
            None => on_whole(client, request)?,
        };
        outcome.messages.retain(|message| !earlier_messages.contains(message));
        outcome.messages.splice(..0, earlier_messages.iter().cloned());
        if wait::stop_first(client, &request.line(), &outcome, &cib)? {
            earlier_messages = outcome.messages;
            continue;
        }
        if !outcome.remove_when_settled.is_empty() {
            // Committed after a timeout, temporary constraints would stay until they expire.
            client.set_write_timeout(None);
        }
        let mut changes = outcome.changes_for(&cib, Author::default());
        // The first change is the one with a base version.
        if let Some(wanted) = outcome.config.as_ref().filter(|_| attempt == ATTEMPTS)
            && let Some(attributes) = retry::as_attributes(&cib, wanted)
        {
            changes.splice(..1, attributes);
        }
        if changes.is_empty() && request.is_change() {
            changes.push(nothing_since(&cib));
        }
        match changes.into_iter().try_for_each(|change| client.step(change)).err() {
            None => return Ok((outcome, cib)),
            // Another client committed first.
            Some(Error::Stale(_)) if attempt < ATTEMPTS => {}
            Some(error) => return Err(error),
        }
    }
    Err(Error::Refused("the change was not applied, because other clients keep changing the configuration; try again".to_owned()))
}

/// An empty change that is refused as stale if the configuration has changed. Only the leader can confirm a no-op,
/// because this node may be lagging.
pub fn nothing_since(cib: &Cib) -> Change {
    Change::Configure(Configure { base: Some(cib.header.version), ..Configure::default() })
}

fn on_whole(client: &mut Client, request: &Request) -> Result<(Outcome, Cib), Error> {
    let (cib, via) = match request.needs() {
        Needs::Nothing | Needs::NoCluster => (Cib::default(), None),
        Needs::Named | Needs::Configuration => {
            client.cib_and_name(Histories::LeftOut).map(known)?
        }
        Needs::Histories => client.cib_and_name(Histories::Wanted).map(known)?,
    };
    let restraint = restraint(client, &cib)?;
    Ok((evaluate(request, &cib, via.as_deref().zip(Some(&restraint)))?, cib))
}

/// Evaluates a command on an excerpt. Returns `None` if it needs the whole CIB or fails, since the failure may be
/// caused by the omitted parts.
fn on_excerpt(client: &mut Client, request: &Request) -> Result<Option<(Outcome, Cib)>, Error> {
    let Some(ids) = request.about() else { return Ok(None) };
    let (cib, via) = client.cib_about(ids)?;
    let outcome = evaluate(request, &cib, Some((&via, &Restraint::default()))).ok();
    // Any edit but an in-place replacement could delete omitted items.
    let is_safe = |outcome: &Outcome| {
        let edits = outcome.config.iter().flat_map(|config| diff(&cib.config, config));
        edits.into_iter().all(|edit| matches!(edit, Edit::Put { place: Place::Same, .. }))
    };
    Ok(outcome.filter(is_safe).map(|outcome| (outcome, cib)))
}

/// The DC's restrictions on fencing. The extra request is made only after a failure or a node's departure.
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
    request: &Request,
    before: &Cib,
) -> Result<(), Error> {
    for message in &outcome.messages {
        eprintln!("{message}");
    }
    crate::output::say(&outcome.text);
    if let Some(node) = &outcome.new_node {
        let token = client.remote_token(node, crate::client::TOKEN_VALID)?;
        eprintln!("Run this on {node} (the token can be used once, and expires after a day):");
        out!("rota-remoted join {token}");
    }
    let asked = timeout(outcome);
    let (is_passing, is_deletion) =
        (!outcome.remove_when_settled.is_empty(), !outcome.deleted.is_empty());
    if asked.is_none() && !is_passing && !is_deletion {
        return Ok(());
    }
    let before = verdict::Before {
        cib: before,
        fenced: client.status().ok().map(|report| report.fencing_history),
    };
    let check = |client: &mut Client| verdict::check(client, &request.line(), &before);
    let constraints = &outcome.remove_when_settled;
    match &outcome.restart {
        Some(restart) => return restart.see_through(client, constraints, asked, &check),
        None if is_passing => {
            return wait::wait_and_remove(client, outcome, asked, &check);
        }
        None if is_deletion => {
            return wait::wait_until_gone(client, &outcome.deleted, asked, &check);
        }
        None => {}
    }
    client.wait_idle(asked.unwrap_or_default())?;
    check(client)
}

/// The timeout of `--wait`, if given.
pub fn timeout(outcome: &Outcome) -> Option<Duration> {
    outcome.wait.map(|wait| match wait {
        Wait::Forever => Words::LONGEST_WAIT,
        Wait::Seconds(seconds) => Duration::from_secs(seconds),
    })
}

/// Waits for the cluster to settle if the command has `--wait`.
pub fn wait_if_asked(client: &mut Client, words: &Words<'_>) -> Result<(), Error> {
    words.wait()?.map_or(Ok(()), |timeout| client.wait_idle(timeout))
}

fn on_file(path: &str, request: &Request) -> Result<Outcome, Error> {
    let file = CibFile::open(path)?;
    let outcome = evaluate(request, &file.cib, None)?;
    if !outcome.remove_when_settled.is_empty() {
        // Nothing moves in a file, and the constraints would stay.
        return Err(UserError::OnlyLive(request.line().join(" ")).into());
    }
    let changes = outcome.changes_for(&file.cib, Author::default());
    file.commit(&changes)?;
    for message in &outcome.messages {
        eprintln!("{message}");
    }
    crate::output::say(&outcome.text);
    Ok(outcome)
}

fn evaluate(
    request: &Request,
    cib: &Cib,
    live: Option<(&str, &Restraint)>,
) -> Result<Outcome, Error> {
    let (local_node, restraint) = live.unzip();
    let agents = HostAgents::default();
    let context = Context { cib, agents: &agents, local_node, now: now(), restraint };
    request.run(&context).map_err(Error::from)
}
