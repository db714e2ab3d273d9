//! Commands that wait: a move and a restart, whose constraints stand only so long, and a deletion.

use std::collections::BTreeSet;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::spawn;
use std::time::{Duration, Instant};

use rota_cib::change::{Author, Change, Configure, diff};
use rota_cib::{Cib, Text};
use rota_ids::{NodeName, leaf};
use rota_node::report::{NodeCondition, ResourceReport, StatusReport};
use tokio::signal::unix::{SignalKind, signal};

use crate::client::Client;
use crate::edit::{Outcome, PASSING};
use crate::error::Error;
use crate::transaction::temporary::Temporary;

use crate::transaction::verdict;

/// How long a service may take to move, to stop or to start, where nobody says. Large databases need that.
pub const PATIENCE: Duration = Duration::from_secs(3600);

/// How long a move waits for what else the cluster does.
const FOR_OTHERS: Duration = Duration::from_secs(120);

/// How often a move looks whether it waits for others only.
const LOOK_AROUND: Duration = Duration::from_secs(10);

/// The same where a role is moved: nobody has it while its promotion fails.
const LOOK_AT_ROLE: Duration = Duration::from_secs(1);

/// How often the cluster is looked at: for so long a service is down for nothing.
const LOOK_AGAIN: Duration = Duration::from_millis(200);

/// The exit code of somebody who was interrupted.
const INTERRUPTED: i32 = 130;

/// How waiting ended.
pub type Ended = Result<(), Error>;

/// Waits until the cluster has settled, takes the constraints of a move back, and waits once more: without
/// them a resource may go back. `asked` is how long that may take in all.
///
/// # Errors
/// When it takes longer, somebody interrupts it, or things are not as they were wanted. Half-way through, the
/// constraints stay until they end by themselves, or all would be for nothing.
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

/// A promotion that fails is tried again without end, and the move would keep the role from all others meanwhile.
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

/// Names, once each, the lost nodes that may be waited for: that can take until somebody acts.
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

/// Has the cluster stop what a command is about to delete, in the order that goes with it. Whether there was anything
/// to be stopped: then the configuration has changed.
///
/// # Errors
/// When something of it does not stop; it is still configured.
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

/// Waits until the cluster has stopped what is no longer configured, whatever else it is busy with. `asked` is
/// how long that may take.
///
/// # Errors
/// When something of it still runs; `check` says why.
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

/// What ends the waiting of a command whose constraints stand: there is nothing left to do, the time is up, or
/// somebody has had enough.
pub fn ends(patience: Duration) -> Receiver<Ended> {
    let (tell, ended) = channel();
    let interrupt = tell.clone();
    spawn(move || until_interrupted(&interrupt));
    spawn(move || until_idle(&tell, patience));
    ended
}

/// The same for a command that holds nothing any more: who interrupts it ends it.
pub fn rests(patience: Duration) -> Receiver<Ended> {
    let (tell, ended) = channel();
    spawn(move || until_idle(&tell, patience));
    ended
}

/// How the waiting has ended, if it does within this time.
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

/// Waits until `is_enough` of what the cluster reports, or for what ends the waiting in any case.
///
/// # Errors
/// With that which ended it.
pub fn look_until(
    client: &mut Client,
    ends: &Receiver<Ended>,
    is_enough: &mut dyn FnMut(&mut Client, &StatusReport) -> bool,
) -> Ended {
    loop {
        if let Some(ended) = ended(ends, LOOK_AGAIN) {
            return ended;
        }
        // Who does not answer now may do so in a moment.
        if client.status().is_ok_and(|report| is_enough(client, &report)) {
            return Ok(());
        }
    }
}

fn until_idle(tell: &Sender<Ended>, patience: Duration) {
    let waited = Client::connect().and_then(|mut client| client.wait_idle(patience));
    // Nobody listens any more after an interruption.
    drop(tell.send(waited));
}

/// Ctrl-C, a closed terminal and a request to end come as an error once; whoever asks again means it.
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
