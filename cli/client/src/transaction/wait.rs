//! Waiting for moves, restarts and deletions.

use std::collections::BTreeSet;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::spawn;
use std::time::{Duration, Instant};

use rota_cib::change::{Author, Change, Configure, diff};
use rota_cib::{Cib, Text};
use rota_edit::error::Error;
use rota_edit::goal::Goal;
use rota_edit::{Outcome, PreliminaryStop, TEMPORARY_CONSTRAINT_LIFETIME};
use rota_status::{NodeCondition, ResourceReport, Status};
use rota_types::{NodeName, strip_instance_suffix};
use tokio::signal::unix::{SignalKind, signal};

use crate::client::Client;
use crate::transaction::temporary_constraints::TemporaryConstraints;

use crate::transaction::verify;

/// The default timeout for a move, stop or start, long enough for large databases.
pub const DEFAULT_WAIT_TIMEOUT: Duration = Duration::from_secs(3600);

/// How long a move waits for unrelated actions.
const UNRELATED_ACTIONS_TIMEOUT: Duration = Duration::from_secs(120);

/// How often a move checks whether only unrelated actions remain.
const MOVE_POLL_INTERVAL: Duration = Duration::from_secs(10);

/// The polling interval for moving a promoted role. It is short because no node has the role while promotion fails.
const PROMOTION_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The polling interval, which adds to the downtime of a restart.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The exit code after an interrupt.
const EXIT_INTERRUPTED: i32 = 130;

/// The result of waiting for the cluster to become idle.
pub type WaitResult = Result<(), Error>;

/// Waits until the cluster is idle, removes a move's constraints, and waits again, since the resource may move back.
/// `wait_limit` limits the total time.
///
/// # Errors
/// On a timeout, an interrupt or a failed `check`. An unfinished move keeps its constraints until they expire.
pub fn complete_move(
    client: &mut Client,
    outcome: &Outcome,
    wait_limit: Option<Duration>,
    check: &dyn Fn(&mut Client) -> Result<(), Error>,
) -> Result<(), Error> {
    let started_at = Instant::now();
    let waiter = spawn_interruptible_waiter(wait_limit.unwrap_or(DEFAULT_WAIT_TIMEOUT));
    let constraints = &outcome.remove_when_settled;
    let mut temporary = TemporaryConstraints::load(client, constraints)?;
    temporary.role_move.clone_from(&outcome.moved_role);
    let mut reported = BTreeSet::new();
    let result = loop {
        let result = recv_wait_result(
            &waiter,
            if temporary.role_move.is_some() {
                PROMOTION_POLL_INTERVAL
            } else {
                MOVE_POLL_INTERVAL
            },
        );
        cancel_if_promotion_failed(client, &temporary)?;
        if let Some(result) = result {
            break result;
        }
        report_unclean_nodes(client, &mut reported);
        temporary.renew_if_due(client);
        if wait_limit.is_none()
            && started_at.elapsed() >= UNRELATED_ACTIONS_TIMEOUT
            && check(client).is_ok()
        {
            return temporary.finish_and_remove(client);
        }
    };
    match result {
        Ok(()) => temporary.finish_and_remove(client)?,
        // The move has succeeded, so the wait failed only because of unrelated actions.
        Err(_) if check(client).is_ok() => return temporary.finish_and_remove(client),
        Err(error) => {
            return Err(Error::TimedOut(format!(
                "{error}. The move continues, and its temporary location constraint remains. Unless you gave a \
                 lifetime, the constraint expires within {} minutes. When the resource has moved, run: rota \
                 constraint delete {}",
                TEMPORARY_CONSTRAINT_LIFETIME.as_secs() / 60,
                constraints.join(" ")
            )));
        }
    }
    // Drop the waiter, so that an interrupt now terminates the command.
    drop(waiter);
    let left = wait_limit.map_or(UNRELATED_ACTIONS_TIMEOUT, |wait_limit| {
        wait_limit.saturating_sub(started_at.elapsed())
    });
    client.wait_idle(left)?;
    check(client)
}

/// Cancels a move whose promotion failed. Otherwise the promotion would be retried forever, and no other node promoted.
fn cancel_if_promotion_failed(
    client: &mut Client,
    temporary: &TemporaryConstraints,
) -> Result<(), Error> {
    let failed = temporary
        .role_move
        .as_ref()
        .and_then(|role| role.new_promotion_failure(&client.cib().ok()?));
    let Some((id, nodes)) = failed else { return Ok(()) };
    let nodes = nodes.join(", ");
    temporary.roll_back(client)?;
    Err(Error::Unsettled(format!(
        "promoting {id} failed on {nodes}, so the move is cancelled. The cluster now handles the failure as \
         configured   -> rota status {id}"
    )))
}

/// Reports each unclean node once, since it may block the wait until an operator acts.
fn report_unclean_nodes(client: &mut Client, reported: &mut BTreeSet<NodeName>) {
    let nodes = client.status().into_iter().flat_map(|report| report.absent_nodes());
    for name in nodes.filter(|node| node.state == NodeCondition::Unclean).map(|node| node.name) {
        if reported.insert(name.clone()) {
            eprintln!(
                "Still waiting: {name} is lost and not fenced yet. 'rota status' shows the cause and the next step."
            );
        }
    }
}

/// Stops the resources that a command will delete, in their configured order. Returns whether that changed the
/// configuration.
///
/// # Errors
/// When `cib` is stale, or a resource does not stop, in which case it is not deleted.
pub fn stop_before_delete(
    client: &mut Client,
    goal: &Goal,
    PreliminaryStop { ids, config }: &PreliminaryStop,
    wait_limit: Option<Duration>,
    cib: &Cib,
) -> Result<bool, Error> {
    let Some(report) = check_stoppable(client, ids)? else { return Ok(false) };
    let (base, edits) = (Some(cib.header.version), diff(&cib.config, config));
    let stop = Configure { base, edits, force: true, author: Author::default() };
    client.commit_step(Change::Configure(stop))?;
    let before = verify::StateBeforeCommand { cib, fenced: Some(report.fencing_history.clone()) };
    let check = |client: &mut Client| verify::print_verdict(client, goal, &before);
    let ended = wait_until_stopped(client, ids, wait_limit, &check);
    let current = client.status()?;
    if are_all_stopped(client, &current, ids)? {
        report_fenced_hosts(ids, &report, &current);
        return Ok(true);
    }
    let reason =
        ended.err().map_or_else(|| "the resource still runs".to_owned(), |error| error.to_string());
    Err(incomplete_deletion(&reason))
}

/// The error of a deletion that has disabled its resources, but has not removed them.
pub(super) fn incomplete_deletion(reason: &str) -> Error {
    Error::Unsettled(format!(
        "{reason}. The deletion is incomplete: the resource is now disabled and has no constraints, but is still \
         configured. Fix the cause and repeat the deletion, or run 'rota history undo' to keep the resource. With \
         --force, a failed stop can get the node fenced; preview that with --dry-run"
    ))
}

/// Checks that the cluster can stop the resources that a command will delete. Returns the status, unless they are all
/// stopped.
///
/// # Errors
/// When one is unmanaged or blocked, or runs on a node that has left.
pub fn check_stoppable(client: &mut Client, deleted: &[Text]) -> Result<Option<Status>, Error> {
    // Catch up with the leader first, because this node may not know of a recent start yet.
    client.catch_up()?;
    let report = client.status()?;
    if let Some((id, left)) =
        deleted.iter().find_map(|id| Some((id, report.scheduler_context.left_running_reason(id)?)))
    {
        return Err(Error::Refused(format!(
            "resource {id} was not deleted, because it cannot be stopped: {left}; nothing has changed. First \
             start the node that the resource runs on. With --force the resource is deleted now, and stopped when \
             the node rejoins"
        )));
    }
    if are_all_stopped(client, &report, deleted)? {
        return Ok(None);
    }
    let mut deleting = report.resources.iter().filter(|one| is_instance_of(&one.id, deleted));
    if let Some(one) =
        deleting.find(|one| may_be_running(&report, one) && (one.blocked || !one.managed))
    {
        let (id, state) =
            (strip_instance_suffix(&one.id), if one.blocked { "blocked" } else { "not managed" });
        return Err(Error::Refused(format!(
            "cannot delete the resource: {id} is {state}, so the cluster cannot stop it first; nothing has changed. \
             See 'rota status {id}'. With --force it is deleted anyway, and then stopped as an orphan (except in \
             maintenance mode). If that stop fails, the node is fenced"
        )));
    }
    Ok(Some(report))
}

/// Waits for the probes of resources that a command will delete. Once they are deleted, the cluster would not look for
/// an instance that it does not know of.
///
/// # Errors
/// When a probe is still due after `wait_limit`.
pub(super) fn wait_for_probes(
    client: &mut Client,
    deleted: &[Text],
    wait_limit: Option<Duration>,
) -> Result<(), Error> {
    let mut are_probed = |client: &mut Client, report: &Status| {
        let is_due = |id: &Text| {
            let id = std::slice::from_ref(id);
            let mut instances =
                report.resources.iter().filter(|it| is_instance_of(&it.id, id)).peekable();
            instances.peek().is_some()
                && instances.all(|it| it.nodes.is_empty())
                && !are_all_stopped(client, report, id).unwrap_or(false)
        };
        !deleted.iter().any(is_due)
    };
    let report = client.status()?;
    if are_probed(client, &report) {
        return Ok(());
    }
    let waiter = spawn_idle_waiter(wait_limit.unwrap_or(DEFAULT_WAIT_TIMEOUT));
    poll_status_until(client, &waiter, &mut are_probed).map_err(|error| {
        Error::TimedOut(format!(
            "the resource was not deleted, because it has not been probed yet: {error}"
        ))
    })
}

/// Reports the nodes that ran a deleted resource at the time of `report`, and have been fenced since.
pub(crate) fn report_fenced_hosts(deleted: &[Text], report: &Status, current: &Status) {
    let was_there = |host: &NodeName| {
        let mut deleting = report.resources.iter().filter(|one| is_instance_of(&one.id, deleted));
        deleting.any(|one| one.nodes.contains(host))
    };
    let fenced = current.fencing_history.iter().filter(|one| one.proven && was_there(&one.target));
    for new in fenced.filter(|one| !report.fencing_history.contains(one)) {
        eprintln!("{}", verify::fenced_message(new.target.as_str()));
    }
}

/// Whether the resources that were or will be deleted are known to be stopped.
fn are_all_stopped(client: &Client, report: &Status, deleted: &[Text]) -> Result<bool, Error> {
    // Check the status report first. It also covers orphans, and feature levels where `are_stopped` has no data.
    if report
        .resources
        .iter()
        .any(|one| is_instance_of(&one.id, deleted) && may_be_running(report, one))
    {
        return Ok(false);
    }
    client.are_stopped(deleted)
}

/// Whether a resource is active or awaits a probe. After a refresh, it is shown on no node until it is probed.
fn may_be_running(report: &Status, resource: &ResourceReport) -> bool {
    let mut unprobed = report.scheduler_context.probe_due.iter();
    !resource.nodes.is_empty()
        || unprobed.any(|(id, _)| strip_instance_suffix(id) == strip_instance_suffix(&resource.id))
}

fn is_instance_of(instance: &str, ids: &[Text]) -> bool {
    ids.iter().any(|id| id == strip_instance_suffix(instance))
}

/// Waits up to `wait_limit` for deleted resources to stop, ignoring unrelated actions.
///
/// # Errors
/// When a deleted resource is still running; `check` gives the reason.
pub fn wait_until_stopped(
    client: &mut Client,
    deleted: &[Text],
    wait_limit: Option<Duration>,
    check: &dyn Fn(&mut Client) -> Result<(), Error>,
) -> Result<(), Error> {
    let report = client.status()?;
    if are_all_stopped(client, &report, deleted)? {
        return Ok(());
    }
    let result = poll_status_until(
        client,
        &spawn_idle_waiter(wait_limit.unwrap_or(DEFAULT_WAIT_TIMEOUT)),
        &mut |client, report| are_all_stopped(client, report, deleted).unwrap_or(false),
    );
    let report = client.status()?;
    if are_all_stopped(client, &report, deleted)? {
        return Ok(());
    }
    check(client)?;
    result
}

/// A channel that signals when the cluster is idle, the time is up, or the user interrupts.
pub fn spawn_interruptible_waiter(timeout: Duration) -> Receiver<WaitResult> {
    let (sender, receiver) = channel();
    let interrupt = sender.clone();
    spawn(move || notify_on_signal(&interrupt));
    spawn(move || notify_when_idle(&sender, timeout));
    receiver
}

/// Like [`spawn_interruptible_waiter`], for a command with nothing to clean up, which an interrupt may simply kill.
pub fn spawn_idle_waiter(timeout: Duration) -> Receiver<WaitResult> {
    let (sender, receiver) = channel();
    spawn(move || notify_when_idle(&sender, timeout));
    receiver
}

/// The result of the wait, if it arrives within `timeout`.
fn recv_wait_result(waiter: &Receiver<WaitResult>, timeout: Duration) -> Option<WaitResult> {
    match waiter.recv_timeout(timeout) {
        Ok(result) => Some(result),
        Err(RecvTimeoutError::Disconnected) => Some(Err(Error::TimedOut(
            "the change was committed, but this command could not determine whether the \
             resulting resource actions finished; see 'rota status'"
                .to_owned(),
        ))),
        Err(RecvTimeoutError::Timeout) => None,
    }
}

/// Polls the status until `is_done` holds or `waiter` signals.
///
/// # Errors
/// The error from `waiter`.
pub fn poll_status_until(
    client: &mut Client,
    waiter: &Receiver<WaitResult>,
    is_done: &mut dyn FnMut(&mut Client, &Status) -> bool,
) -> WaitResult {
    loop {
        if let Some(result) = recv_wait_result(waiter, POLL_INTERVAL) {
            return result;
        }
        // A failed status request is retried on the next poll.
        if client.status().is_ok_and(|report| is_done(client, &report)) {
            return Ok(());
        }
    }
}

fn notify_when_idle(sender: &Sender<WaitResult>, timeout: Duration) {
    let waited = Client::connect().and_then(|mut client| client.wait_idle(timeout));
    // Ignore a send error, because the receiver is dropped after an interrupt.
    drop(sender.send(waited));
}

/// Reports the first SIGINT, SIGTERM or SIGHUP as an error. A second signal exits the process.
fn notify_on_signal(sender: &Sender<WaitResult>) {
    let Ok(runtime) = crate::host::runtime::current_thread_runtime() else {
        return;
    };
    runtime.block_on(async {
        let kinds = [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()];
        let [Ok(mut sigint), Ok(mut sigterm), Ok(mut sighup)] = kinds.map(signal) else { return };
        for attempt in 1.. {
            tokio::select! {
                _ = sigint.recv() => {}
                _ = sigterm.recv() => {}
                _ = sighup.recv() => {}
            }
            let sent = sender.send(Err(Error::TimedOut("interrupted".to_owned())));
            if attempt > 1 || sent.is_err() {
                std::process::exit(EXIT_INTERRUPTED);
            }
        }
    });
}
