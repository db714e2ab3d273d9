//! Commits the outcome of a command to the cluster or a file, and waits for its effects.

mod attempts;
mod attribute_fallback;
mod deletion;
mod file;
pub(crate) mod judgement;
pub mod manual_run;
pub mod merge;
pub mod restart;
mod temporary_constraints;
pub mod verify;
mod wait;
mod watchdog_notice;

use std::process::ExitCode;
use std::time::Duration;

pub use attempts::Attempts;
pub use deletion::Deletion;
pub use file::CibFile;
pub use judgement::{Observation, judge};
use rota_cib::Cib;
use rota_cib::change::{Author, Change, Configure, Edit, InsertPosition, diff};
use rota_edit::args::CommandArgs;
use rota_edit::error::{Error, UserError};
use rota_edit::goal::Goal;
use rota_edit::{CibScope, Context, EditRequest, Outcome, WaitTimeout};
use rota_status::SchedulerContext;

use crate::agents::HostAgents;
use crate::client::{Client, OpHistory};
use crate::host::clock::now;

/// The maximum number of attempts when other clients change the configuration concurrently.
pub const MAX_ATTEMPTS: usize = 20;

/// The exit code when the answer to `rota status query` is no.
const EXIT_QUERY_FALSE: u8 = 2;

/// What a command changes, and what it is meant to achieve.
type Evaluated = (Outcome, Goal);

/// Runs a CIB command on the named file, or else on the cluster.
///
/// # Errors
/// When the command fails.
pub fn run(request: &EditRequest) -> Result<ExitCode, Error> {
    let outcome = match &crate::host::cib_file(&request.arguments.view()) {
        Some(file) => run_on_file(file, request)?,
        None if request.required_cib_scope() == CibScope::NoCluster => {
            let (outcome, _) = evaluate(request, &Cib::default(), None)?;
            crate::output::print_block(&outcome.text);
            outcome
        }
        None => run_on_cluster(request)?,
    };
    Ok(if outcome.is_no { ExitCode::from(EXIT_QUERY_FALSE) } else { ExitCode::SUCCESS })
}

fn run_on_cluster(request: &EditRequest) -> Result<Outcome, Error> {
    let mut client = Client::connect()?;
    // Most commands read no operation history, but `--wait` needs it to tell old failures from new ones.
    let has_wait = request.arguments.view().has_option("--wait");
    let reads_history = request.required_cib_scope() == CibScope::Histories;
    let full_cib = if has_wait && !reads_history { Some(client.cib()?) } else { None };
    // Ignore an invalid `--wait` duration here; it is reported when the command is evaluated.
    client.set_write_timeout(request.arguments.view().wait_timeout().unwrap_or_default());
    let ((outcome, goal, before), deletion) = commit_request(&mut client, request)?;
    let before = full_cib.unwrap_or(before);
    report_and_wait(&mut client, &outcome, &goal, &before)?;
    deletion.report_fencing(&mut client)?;
    Ok(outcome)
}

/// Evaluates and commits a command, retrying after concurrent changes. Also returns its goal and the CIB that it used.
///
/// # Errors
/// When the command is invalid, or the cluster refuses the change.
pub fn commit_with_goal(
    client: &mut Client,
    request: &EditRequest,
) -> Result<(Outcome, Goal, Cib), Error> {
    commit_request(client, request).map(|(committed, _)| committed)
}

fn commit_request(
    client: &mut Client,
    request: &EditRequest,
) -> Result<((Outcome, Goal, Cib), Deletion), Error> {
    // Catch up with the leader first, because the version check does not detect stale operation history.
    if request.is_change() && request.decisive_cib_scope() == CibScope::Histories {
        client.catch_up()?;
    }
    // Keep messages across attempts: a deletion's stop phase removes constraints that the next attempt cannot report.
    let mut earlier_messages = Vec::new();
    let mut attempts = Attempts::default();
    while attempts.begin() {
        let ((mut outcome, goal), cib) = match evaluate_on_excerpt(client, request)? {
            Some(evaluated) => evaluated,
            None => evaluate_on_full_cib(client, request)?,
        };
        outcome.messages.retain(|message| !earlier_messages.contains(message));
        outcome.messages.splice(..0, earlier_messages.iter().cloned());
        let deletion = match Deletion::prepare(client, &outcome, &cib) {
            Ok(Some(deletion)) => deletion,
            Ok(None) => {
                attempts.record_stop();
                earlier_messages = outcome.messages;
                continue;
            }
            Err(Error::Stale(_)) => continue,
            Err(error) => return Err(error),
        };
        if !outcome.remove_when_settled.is_empty() {
            // Disable the timeout: temporary constraints that commit after it would stay until they expire.
            client.set_write_timeout(None);
        }
        let mut changes = outcome.changes_to_commit(&cib, Author::default());
        // On the last attempt, replace the version-checked first change with individual attribute changes.
        if let Some(new_config) = outcome.config.as_ref().filter(|_| attempts.is_last())
            && let Some(attributes) = attribute_fallback::to_attribute_changes(&cib, new_config)
        {
            changes.splice(..1, attributes);
        }
        if changes.is_empty() && request.is_change() {
            changes.push(version_check_change(&cib));
        }
        match changes.into_iter().try_for_each(|change| client.commit_step(change)).err() {
            None => return Ok(((outcome, goal, cib), deletion)),
            // Another client committed first.
            Some(Error::Stale(_)) if !attempts.is_last() => {}
            Some(error @ Error::Stale(_)) => return Err(attempts.exhausted(error)),
            Some(error) => return Err(error),
        }
    }
    Err(attempts.exhausted(Error::Refused("the change was not applied, because other clients keep changing the configuration; try again".to_owned())))
}

/// An empty change that is refused as stale if the configuration has changed. Only the leader can confirm a no-op,
/// because this node may be lagging.
pub fn version_check_change(cib: &Cib) -> Change {
    Change::Configure(Configure { base: Some(cib.header.version), ..Configure::default() })
}

fn evaluate_on_full_cib(
    client: &mut Client,
    request: &EditRequest,
) -> Result<(Evaluated, Cib), Error> {
    let (cib, local_node) = match request.required_cib_scope() {
        CibScope::Nothing | CibScope::NoCluster => (Cib::default(), None),
        CibScope::Named | CibScope::Configuration => {
            client.cib_and_local_node(OpHistory::Omit).map(with_local_node)?
        }
        CibScope::Histories => {
            client.cib_and_local_node(OpHistory::Include).map(with_local_node)?
        }
    };
    let scheduler_context = fetch_fencing_restrictions(client, &cib)?;
    Ok((evaluate(request, &cib, local_node.as_deref().zip(Some(&scheduler_context)))?, cib))
}

/// Evaluates a command on a partial CIB with only the named resources. Returns `None` if the command needs the whole
/// CIB or fails, since the omitted parts may have caused the failure.
fn evaluate_on_excerpt(
    client: &mut Client,
    request: &EditRequest,
) -> Result<Option<(Evaluated, Cib)>, Error> {
    let Some(ids) = request.excerpt_resource_ids() else { return Ok(None) };
    let (cib, local_node) = client.cib_excerpt(ids)?;
    let outcome = evaluate(request, &cib, Some((&local_node, &SchedulerContext::default()))).ok();
    // Accept only in-place replacements; other edits could delete items that the excerpt omits.
    let is_safe = |(outcome, _): &Evaluated| {
        let edits = outcome.config.iter().flat_map(|config| diff(&cib.config, config));
        edits.into_iter().all(|edit| matches!(edit, Edit::Put { place: InsertPosition::Same, .. }))
    };
    Ok(outcome.filter(is_safe).map(|outcome| (outcome, cib)))
}

/// Fetches the DC's restrictions on fencing, but only if an operation has failed or a node has left.
fn fetch_fencing_restrictions(client: &mut Client, cib: &Cib) -> Result<SchedulerContext, Error> {
    let histories = cib.status.nodes.iter().flat_map(|node| &node.history);
    let mut records = histories.flat_map(|history| &history.operations);
    let has_failed = records.any(|record| record.id.ends_with("_last_failure_0"));
    let nodes = || cib.status.nodes.iter();
    let has_left = nodes().any(|node| !node.history.is_empty())
        && nodes().any(|node| node.expected.as_deref() == Some("down"));
    Ok(if has_failed || has_left {
        client.status()?.scheduler_context
    } else {
        SchedulerContext::default()
    })
}

fn with_local_node((cib, local_node): (Cib, String)) -> (Cib, Option<String>) {
    (cib, Some(local_node))
}

fn report_and_wait(
    client: &mut Client,
    outcome: &Outcome,
    goal: &Goal,
    before: &Cib,
) -> Result<(), Error> {
    for message in &outcome.messages {
        eprintln!("{message}");
    }
    watchdog_notice::warn_if_exceeded(client, &before.config, outcome);
    crate::output::print_block(&outcome.text);
    if let Some(node) = &outcome.new_node {
        let token = client.create_remote_token(node, crate::client::DEFAULT_TOKEN_LIFETIME)?;
        eprintln!("Run this on {node} (the token can be used once, and expires after a day):");
        out!("rota-remoted join {token}");
    }
    let wait_limit = wait_timeout(outcome);
    let (has_temporary, is_deletion) =
        (!outcome.remove_when_settled.is_empty(), !outcome.deleted.is_empty());
    if wait_limit.is_none() && !has_temporary && !is_deletion {
        return Ok(());
    }
    let before = verify::StateBeforeCommand {
        cib: before,
        fenced: client.brief_status().ok().map(|report| report.fencing_history),
    };
    let check = |client: &mut Client| verify::print_verdict(client, goal, &before);
    let constraints = &outcome.remove_when_settled;
    match &outcome.restart {
        Some(restart) => {
            return restart::run_to_completion(restart, client, constraints, wait_limit, &check);
        }
        None if has_temporary => {
            return wait::complete_move(client, outcome, wait_limit, &check);
        }
        None if is_deletion => {
            return wait::wait_until_stopped(client, &outcome.deleted, wait_limit, &check);
        }
        None => {}
    }
    client.wait_idle(wait_limit.unwrap_or_default())?;
    check(client)
}

/// The timeout of `--wait`, if given.
pub fn wait_timeout(outcome: &Outcome) -> Option<Duration> {
    outcome.wait.map(|wait| match wait {
        WaitTimeout::Forever => CommandArgs::DEFAULT_WAIT_TIMEOUT,
        WaitTimeout::Seconds(seconds) => Duration::from_secs(seconds),
    })
}

/// Prepares the `--wait` of a command that replaces much of the configuration. Call the result after the commit.
///
/// # Errors
/// When the time is invalid, or the daemon does not answer. The result fails if a service that the change should
/// have started is unavailable.
pub fn prepare_wait(
    client: &mut Client,
    args: &CommandArgs<'_>,
) -> Result<impl FnOnce(&mut Client) -> Result<(), Error> + use<>, Error> {
    let wait = match args.wait_timeout()? {
        Some(timeout) => Some((timeout, client.cib()?)),
        None => None,
    };
    Ok(move |client: &mut Client| {
        let Some((timeout, cib)) = wait else { return Ok(()) };
        client.wait_idle(timeout)?;
        verify::print_verdict(
            client,
            &Goal::Settled,
            &verify::StateBeforeCommand { cib: &cib, fenced: None },
        )
    })
}

fn run_on_file(path: &str, request: &EditRequest) -> Result<Outcome, Error> {
    let file = CibFile::open(path)?;
    let (outcome, _) = evaluate(request, &file.cib, None)?;
    if !outcome.remove_when_settled.is_empty() {
        // Refuse a move or restart on a file, where its temporary constraints would never be removed.
        return Err(UserError::OnlyLive(request.command_line().join(" ")).into());
    }
    let changes = outcome.changes_to_commit(&file.cib, Author::default());
    file.commit(&changes)?;
    for message in &outcome.messages {
        eprintln!("{message}");
    }
    crate::output::print_block(&outcome.text);
    Ok(outcome)
}

fn evaluate(
    request: &EditRequest,
    cib: &Cib,
    live: Option<(&str, &SchedulerContext)>,
) -> Result<Evaluated, Error> {
    let (local_node, scheduler_context) = live.unzip();
    let agents = HostAgents::default();
    let context = Context {
        cib,
        agents: &agents,
        local_node,
        now: now(),
        scheduler_context,
        zone: crate::host::clock::zone(),
        softdog_device: crate::host::watchdogs::selected_softdog,
    };
    request.run_with_goal(&context).map_err(Error::from)
}
