//! Waiting for moves, restarts and deletions.

use std::collections::BTreeSet;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::spawn;
use std::time::{Duration, Instant};

use rota_cib::change::{Author, Change, Configure, diff};
use rota_cib::{Cib, Text};
use rota_ids::{NodeName, leaf};
use rota_status::{NodeCondition, ResourceReport, StatusReport};
use tokio::signal::unix::{SignalKind, signal};

use crate::client::Client;
use crate::edit::{Outcome, PASSING};
use crate::error::Error;
use crate::transaction::temporary::Temporary;

use crate::transaction::verdict;

/// The default timeout for a move, stop or start, long enough for large databases.
pub const PATIENCE: Duration = Duration::from_secs(3600);

/// How long a move waits for unrelated actions.
const FOR_OTHERS: Duration = Duration::from_secs(120);

/// How often a move checks whether only unrelated actions remain.
const LOOK_AROUND: Duration = Duration::from_secs(10);

/// The shorter interval for a promoted role, which no node has while its promotion fails.
const LOOK_AT_ROLE: Duration = Duration::from_secs(1);

/// The polling interval, which adds to the downtime of a restart.
const LOOK_AGAIN: Duration = Duration::from_millis(200);

/// The exit code after an interrupt.
const INTERRUPTED: i32 = 130;

/// How waiting ended.
pub type Ended = Result<(), Error>;

/// Waits for the cluster to settle, removes a move's constraints, and waits again, since the resource may move back.
/// `asked` limits the total time.
///
/// # Errors
/// On a timeout, an interrupt or a failed `check`. An unfinished move keeps its constraints until they expire.
pub fn wait_and_remove(
    client: &mut Client,
    outcome: &Outcome,
    asked: Option<Duration>,
    check: &dyn Fn(&mut Client) -> Result<(), Error>,
) -> Result<(), Error> {
    let begun = Instant::now();
    let ends = ends(asked.unwrap_or(PATIENCE));
    let constraints = &outcome.remove_when_settled;
    let mut put = Temporary::find(client, constraints)?;
    put.role.clone_from(&outcome.moved_role);
    let mut told = BTreeSet::new();
    let ended = loop {
        let ended = ended(&ends, if put.role.is_some() { LOOK_AT_ROLE } else { LOOK_AROUND });
        give_up_a_failed_role(client, &put)?;
        if let Some(ended) = ended {
            break ended;
        }
        tell_who_holds_up(client, &mut told);
        put.keep(client);
        if asked.is_none() && begun.elapsed() >= FOR_OTHERS && check(client).is_ok() {
            return put.remove(client);
        }
    };
    match ended {
        Ok(()) => put.remove(client)?,
        // The cluster may be busy with something else.
        Err(_) if check(client).is_ok() => return put.remove(client),
        Err(error) => {
            return Err(Error::TimedOut(format!(
                "{error}. The move continues, and its temporary location constraint remains. Unless you gave a \
                 lifetime, the constraint expires within {} minutes. When the resource has moved, run: rota \
                 constraint delete {}",
                PASSING.as_secs() / 60,
                constraints.join(" ")
            )));
        }
    }
    // From now on an interruption ends the command.
    drop(ends);
    let left = asked.map_or(FOR_OTHERS, |asked| asked.saturating_sub(begun.elapsed()));
    client.wait_idle(left)?;
    check(client)
}

/// Cancels a move whose promotion failed. It would be retried forever, and keep the role from other nodes.
fn give_up_a_failed_role(client: &mut Client, put: &Temporary) -> Result<(), Error> {
    let failed = put.role.as_ref().and_then(|role| role.has_failed(&client.cib().ok()?));
    let Some((id, nodes)) = failed else { return Ok(()) };
    let nodes = nodes.join(", ");
    put.take_back(client)?;
    Err(Error::Unsettled(format!(
        "promoting {id} failed on {nodes}, so the move is cancelled. The cluster now handles the failure as \
         configured   -> rota status {id}"
    )))
}

/// Reports each unclean node once, since it may block the wait until an operator acts.
fn tell_who_holds_up(client: &mut Client, told: &mut BTreeSet<NodeName>) {
    let nodes = client.status().into_iter().flat_map(|report| report.absent_nodes());
    for name in nodes.filter(|node| node.state == NodeCondition::Unclean).map(|node| node.name) {
        if told.insert(name.clone()) {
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
/// When a resource does not stop. It is not deleted then.
pub fn stop_first(
    client: &mut Client,
    words: &[String],
    outcome: &Outcome,
    cib: &Cib,
) -> Result<bool, Error> {
    let Some(stopped) = &outcome.stopped_first else { return Ok(false) };
    // This node may not have applied the latest start yet.
    client.catch_up()?;
    let report = client.status()?;
    if let Some((id, left)) =
        outcome.deleted.iter().find_map(|id| Some((id, report.restraint.left_running(id)?)))
    {
        return Err(Error::Refused(format!(
            "resource {id} was not deleted, because it cannot be stopped: {left}; nothing has changed. First \
             start the node that the resource runs on. With --force the resource is deleted now, and stopped when \
             the node rejoins"
        )));
    }
    if is_gone(client, &report, &outcome.deleted)? {
        return Ok(false);
    }
    let mut going = report.resources.iter().filter(|one| is_among(&one.id, &outcome.deleted));
    if let Some(one) = going.find(|one| may_run(&report, one) && (one.blocked || !one.managed)) {
        let (id, is) = (leaf(&one.id), if one.blocked { "blocked" } else { "not managed" });
        return Err(Error::Refused(format!(
            "cannot delete the resource: {id} is {is}, so the cluster cannot stop it first; nothing has changed. \
             See 'rota status {id}'. With --force it is deleted anyway, and then stopped as an orphan (except in \
             maintenance mode). If that stop fails, the node is fenced"
        )));
    }

    let (base, edits) = (Some(cib.header.version), diff(&cib.config, stopped));
    match client.step(Change::Configure(Configure {
        base,
        edits,
        force: true,
        author: Author::default(),
    })) {
        Err(Error::Stale(_)) => return Ok(true),
        done => done?,
    };
    let before = verdict::Before { cib, fenced: Some(report.fencing_history.clone()) };
    let check = |client: &mut Client| verdict::check(client, words, &before);
    let ended = wait_until_gone(client, &outcome.deleted, super::timeout(outcome), &check);
    let now = client.status()?;
    if is_gone(client, &now, &outcome.deleted)? {
        let was_there = |host: &NodeName| {
            let mut going =
                report.resources.iter().filter(|one| is_among(&one.id, &outcome.deleted));
            going.any(|one| one.nodes.contains(host))
        };
        let fenced = now.fencing_history.iter().filter(|one| one.proven && was_there(&one.target));
        for new in fenced.filter(|one| !report.fencing_history.contains(one)) {
            eprintln!("{}", verdict::was_fenced(new.target.as_str()));
        }
        return Ok(true);
    }
    let why =
        ended.err().map_or_else(|| "the resource still runs".to_owned(), |error| error.to_string());
    Err(Error::Unsettled(format!(
        "{why}. The deletion is incomplete: the resource is now disabled and has no constraints, but is still \
         configured. Fix the cause and repeat the deletion, or run 'rota history undo' to keep the resource. With \
         --force, a failed stop can get the node fenced; preview that with --dry-run"
    )))
}

/// Whether the resources that were or will be deleted are known to be stopped.
fn is_gone(client: &Client, report: &StatusReport, deleted: &[Text]) -> Result<bool, Error> {
    // The report also covers orphans, and feature levels without an instance table.
    if report.resources.iter().any(|one| is_among(&one.id, deleted) && may_run(report, one)) {
        return Ok(false);
    }
    // With an older daemon, only an idle cluster has no probe or start outstanding.
    Ok(client.are_stopped(deleted)?.unwrap_or(report.pending.is_empty()))
}

/// After a refresh, an active instance is shown on no node until it has been probed.
fn may_run(report: &StatusReport, resource: &ResourceReport) -> bool {
    let mut unprobed = report.restraint.doubted.iter();
    !resource.nodes.is_empty() || unprobed.any(|(id, _)| leaf(id) == leaf(&resource.id))
}

fn is_among(instance: &str, ids: &[Text]) -> bool {
    ids.iter().any(|id| id == leaf(instance))
}

/// Waits up to `asked` for deleted resources to stop, ignoring unrelated actions.
///
/// # Errors
/// When one is still running; `check` gives the reason.
pub fn wait_until_gone(
    client: &mut Client,
    deleted: &[Text],
    asked: Option<Duration>,
    check: &dyn Fn(&mut Client) -> Result<(), Error>,
) -> Result<(), Error> {
    let report = client.status()?;
    if is_gone(client, &report, deleted)? {
        return Ok(());
    }
    let ended = look_until(client, &rests(asked.unwrap_or(PATIENCE)), &mut |client, report| {
        is_gone(client, report, deleted).unwrap_or(false)
    });
    let report = client.status()?;
    if is_gone(client, &report, deleted)? {
        return Ok(());
    }
    check(client)?;
    ended
}

/// A channel that signals when the cluster is idle, the time is up, or the user interrupts.
pub fn ends(patience: Duration) -> Receiver<Ended> {
    let (tell, ended) = channel();
    let interrupt = tell.clone();
    spawn(move || until_interrupted(&interrupt));
    spawn(move || until_idle(&tell, patience));
    ended
}

/// Like [`ends`], for a command with nothing to clean up, which an interrupt may simply kill.
pub fn rests(patience: Duration) -> Receiver<Ended> {
    let (tell, ended) = channel();
    spawn(move || until_idle(&tell, patience));
    ended
}

/// The result of the wait, if it arrives within `pause`.
fn ended(ends: &Receiver<Ended>, pause: Duration) -> Option<Ended> {
    match ends.recv_timeout(pause) {
        Ok(ended) => Some(ended),
        Err(RecvTimeoutError::Disconnected) => Some(Err(Error::TimedOut(
            "the change was committed, but this command could not determine whether the \
             resulting resource actions finished; see 'rota status'"
                .to_owned(),
        ))),
        Err(RecvTimeoutError::Timeout) => None,
    }
}

/// Polls the status until `is_enough` holds or `ends` signals.
///
/// # Errors
/// The error from `ends`.
pub fn look_until(
    client: &mut Client,
    ends: &Receiver<Ended>,
    is_enough: &mut dyn FnMut(&mut Client, &StatusReport) -> bool,
) -> Ended {
    loop {
        if let Some(ended) = ended(ends, LOOK_AGAIN) {
            return ended;
        }
        // A failed request is retried in the next round.
        if client.status().is_ok_and(|report| is_enough(client, &report)) {
            return Ok(());
        }
    }
}

fn until_idle(tell: &Sender<Ended>, patience: Duration) {
    let waited = Client::connect().and_then(|mut client| client.wait_idle(patience));
    // The receiver is gone after an interrupt.
    drop(tell.send(waited));
}

/// Reports the first SIGINT, SIGTERM or SIGHUP as an error. A second one exits.
fn until_interrupted(tell: &Sender<Ended>) {
    let Ok(runtime) = crate::host::runtime::here() else {
        return;
    };
    runtime.block_on(async {
        let kinds = [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()];
        let [Ok(mut pressed), Ok(mut ended), Ok(mut hung_up)] = kinds.map(signal) else { return };
        for attempt in 1.. {
            tokio::select! {
                _ = pressed.recv() => {}
                _ = ended.recv() => {}
                _ = hung_up.recv() => {}
            }
            let told = tell.send(Err(Error::TimedOut("interrupted".to_owned())));
            if attempt > 1 || told.is_err() {
                std::process::exit(INTERRUPTED);
            }
        }
    });
}
