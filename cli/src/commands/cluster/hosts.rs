//! `rota cluster start | stop [NODE… | --all]`: this host and others.

use std::time::{Duration, Instant};

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_cib::status::NodeState;
use rota_ids::NodeId;
use rota_settings::{Directory, Member, Seen};
use rota_status::{NodeCondition, NodeReport};

use super::{away, claim, remote, stopped, unmanaged};
use crate::args::Command;
use crate::args::Words;
use crate::client::Client;
use crate::error::Error;
use crate::host::directory;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "cluster start",
        "[NODE… | --all] [--wait[=TIME]] [--request-timeout=TIME] [--config DIR]",
        "Start rotad on this host, or on other hosts over ssh",
        start,
    ),
    Command::new(
        "cluster stop",
        "[NODE… | --all] [--force] [--request-timeout=TIME]",
        "Move the resources off a node, and stop rotad",
        stop,
    ),
];

/// How long nodes may take to be members after their daemons came up, unless `--wait=TIME` says so.
pub(super) const JOIN_PATIENCE: Duration = Duration::from_secs(60);

/// The polling interval.
const LOOK_AGAIN: Duration = Duration::from_millis(100);

/// The hosts that a command applies to.
pub(super) struct Meant {
    /// Whether the local host is included.
    pub(super) here: bool,
    /// The other hosts.
    pub(super) others: Vec<String>,
}

impl Meant {
    /// Parses `NODE… | --all`. The default is the local host.
    pub(super) fn by(words: &Words<'_>, own: &str, known: &[String]) -> Result<Self, Error> {
        let named: Vec<String> = match (words.has("--all"), words.words()) {
            (true, []) => known.to_vec(),
            (true, _) => return Err(Error::Usage("give node names or --all, not both".to_owned())),
            (false, []) => vec![own.to_owned()],
            (false, names) => {
                let nodes = || known.iter().map(String::as_str).chain([own]);
                names
                    .iter()
                    .map(|name| rota_ids::NodeName::canonical(name, nodes()).to_string())
                    .collect()
            }
        };
        if let Some(odd) = named.iter().find(|name| *name != own && !known.contains(name)) {
            let known = known.join(", ");
            return Err(Error::Refused(format!("there is no node '{odd}'; the nodes are {known}")));
        }
        let here = named.iter().any(|name| name == own);
        Ok(Self { here, others: named.into_iter().filter(|name| name != own).collect() })
    }
}

/// Starts daemons, on other hosts over ssh.
///
/// # Errors
/// When one fails to start or is unreachable. The others are still started.
pub fn start(words: &Words<'_>) -> Result<(), Error> {
    let place = directory(words.value("--config"));
    if !place.is_provisioned() {
        // Fails with advice.
        return super::start(&place);
    }
    let (own, known) = members(&place)?;
    let meant = Meant::by(words, &own, &known)?;
    let begin = ["cluster", "start"];
    let patience = request_timeout(words)?.unwrap_or_else(remote::patience);
    let (here, others) = std::thread::scope(|scope| {
        let others = scope.spawn(|| remote::everywhere_within(patience, &meant.others, &begin));
        let here = if meant.here { super::start(&place) } else { Ok(()) };
        (here, others.join().unwrap_or_default())
    });
    remote::report(&others, &begin)?;
    here?;
    let mut all = meant.others;
    all.extend(meant.here.then_some(own));
    wait_for_members(words, &all)
}

/// The value of `--request-timeout`.
fn request_timeout(words: &Words<'_>) -> Result<Option<Duration>, Error> {
    words.value("--request-timeout").map(time).transpose()
}

fn time(text: &str) -> Result<Duration, Error> {
    rota_cib::value::parse_duration(text)
        .ok_or_else(|| Error::Usage(format!("'{text}' is not a valid time; give a number of seconds, or a number with a unit such as 5min")))
}

/// Waits until nodes are members, if `--wait` asks for it.
pub(super) fn wait_for_members(words: &Words<'_>, names: &[String]) -> Result<(), Error> {
    if !words.has("--wait") {
        return Ok(());
    }
    let patience = match words.value("--wait") {
        None => JOIN_PATIENCE,
        Some(text) => time(text)?,
    };
    until_online(names, patience)
}

/// Waits until nodes are members.
pub(super) fn until_online(names: &[String], patience: Duration) -> Result<(), Error> {
    until_all(names, patience, "online", is_there)
}

const fn is_there(state: NodeCondition) -> bool {
    !matches!(state, NodeCondition::Offline | NodeCondition::Pending | NodeCondition::Unclean)
}

/// The local node's name, and all node names from the local roster.
pub(super) fn members(place: &Directory) -> Result<(String, Vec<String>), Error> {
    let own = place.base_settings()?.node;
    let mut known: Vec<String> =
        place.roster()?.members.into_iter().map(|member| member.name).collect();
    if !known.contains(&own) {
        known.push(own.clone());
    }
    Ok((own, known))
}

/// Moves resources off nodes and stops their daemons.
///
/// # Errors
/// When quorum would be lost without `--force`, or resources fail to stop.
pub fn stop(words: &Words<'_>) -> Result<(), Error> {
    let patience = request_timeout(words)?.unwrap_or(super::STOP_PATIENCE);
    let mut client = match Client::connect() {
        Err(Error::NoDaemon(_)) if stopped::is_so_here() => return stopped::say(words),
        connected => connected?,
    };
    let report = client.status()?;
    let known: Vec<String> = report.nodes.iter().map(|node| node.name.to_string()).collect();
    let meant = Meant::by(words, report.via.as_str(), &known)?;
    let leaves = |name: &str| {
        (meant.here && name == report.via.as_str()) || meant.others.iter().any(|one| one == name)
    };
    let stalled = client.stalled_nodes()?;
    let stalled = report.nodes.iter().filter(|node| stalled.contains(&NodeId(node.id)));
    let stalled: Vec<&str> = stalled.map(|node| node.name.as_str()).collect();
    let (writable, voters) = votes_without(&report.nodes, |name| stalled.contains(&name));
    let can_commit = report.quorum && (stalled.is_empty() || writable * 2 > voters);
    if report.quorum && !words.has("--force") {
        keeps_committing(&report.nodes, leaves, &stalled)?;
        let up = report.nodes.iter().filter(|node| is_there(node.state));
        let names: Vec<&str> = up.map(|node| node.name.as_str()).filter(|n| leaves(n)).collect();
        let may = |nodes: &[NodeReport], leaving: &[String]| keeps_quorum(nodes, leaves, leaving);
        if can_commit {
            claim::claim(&mut client, &report, &names, may)?;
        } else {
            may(&report.nodes, &[])?;
        }
    }
    unmanaged::say(&report, leaves);
    // Those that are down already need not be asked.
    let is_up = |name: &String| {
        let node = report.nodes.iter().find(|node| node.name.as_str() == name);
        node.is_some_and(|node| node.state != NodeCondition::Offline)
    };
    let others: Vec<String> = meant.others.iter().filter(|name| is_up(name)).cloned().collect();
    if !can_commit && !others.is_empty() {
        return stop_each(words, &others, meant.here, patience);
    }
    for node in report.nodes.iter().filter(|node| others.iter().any(|o| o == node.name.as_str())) {
        client.change(&Change::SetAttribute(AttributeChange {
            node: node.id.to_string().into(),
            name: "shutdown".into(),
            value: NewValue::Set(crate::host::clock::now().0.to_string().into()),
            lifetime: Lifetime::UntilReboot,
            kind: AttributeKind::Plain,
            set: None,
        }))?;
    }
    if meant.here {
        others.iter().for_each(|name| out!("{name} is also shutting down."));
        super::stop(patience)?;
        return wait_for_others(&report.nodes, &others, patience);
    }
    out!("Moving resources away …");
    until_all(&others, patience, "gone", |state| state == NodeCondition::Offline)?;
    // A node that was fenced after a failed stop is also offline, but will reboot.
    let shot = Client::connect()?.status()?.fencing_history.into_iter().find(|shot| {
        let is_news = !report.fencing_history.contains(shot);
        shot.proven && is_news && others.iter().any(|name| name == shot.target.as_str())
    });
    if let Some(shot) = shot {
        return Err(Error::Refused(format!(
            "{} failed to stop its resources and was fenced: {}. It may reboot and rejoin; 'rota status' shows the \
             failed stop",
            shot.target, shot.outcome
        )));
    }
    say_who_has_ended(&meant.others, &others);
    Ok(())
}

/// Stops each host directly, because a shutdown request cannot be committed.
fn stop_each(
    words: &Words<'_>,
    others: &[String],
    here: bool,
    patience: Duration,
) -> Result<(), Error> {
    let asks: Vec<&str> =
        ["cluster", "stop"].into_iter().chain(words.has("--force").then_some("--force")).collect();
    out!("No change can be committed: each host stops its own resources, without moving them.");
    let (here, others) = std::thread::scope(|scope| {
        let others = scope.spawn(|| remote::everywhere(others, &asks));
        let here = if here { super::stop(patience) } else { Ok(()) };
        (here, others.join().unwrap_or_default())
    });
    remote::report(&others, &asks).and(here)
}

/// Reports whether each daemon has exited, which happens some time after its node has left.
fn say_who_has_ended(meant: &[String], asked: &[String]) {
    // A user who may stop a node cannot always read the roster.
    let members = directory(None).roster().unwrap_or_default().members;
    for name in meant {
        let member = members.iter().find(|member| member.name == *name && asked.contains(name));
        if member.is_none_or(away::ends_soon) {
            out!("{name} has left and its daemon has ended.");
        } else {
            out!("{name} has left, but its daemon is still running.");
        }
    }
}

/// Waits for hosts that leave together with this one, whose daemon has ended.
fn wait_for_others(
    nodes: &[NodeReport],
    names: &[String],
    patience: Duration,
) -> Result<(), Error> {
    if names.is_empty() {
        return Ok(());
    }
    // Pending nodes, and unclean nodes that still run, do not receive the request.
    let is_deaf = |member: &Member| {
        let node = nodes.iter().find(|node| node.name.as_str() == member.name);
        match node.map(|node| node.state) {
            Some(NodeCondition::Pending) => true,
            Some(NodeCondition::Unclean) => member.look() == Seen::Runs,
            _ => false,
        }
    };
    let mut members = directory(None).roster()?.members;
    members.retain(|member| names.contains(&member.name));
    let (deaf, members): (Vec<_>, Vec<_>) = members.into_iter().partition(is_deaf);
    away::until_ended(&members, patience)?;
    match deaf.first() {
        None => Ok(()),
        Some(Member { name, .. }) => Err(Error::Refused(format!(
            "{name} may still be running: the cluster has no contact with that node, so it could not be told to \
             stop. Run 'rota cluster stop' there"
        ))),
    }
}

/// The nodes that are shutting down. They must not count towards the remaining quorum.
pub(super) fn leaving(states: &[NodeState]) -> Vec<String> {
    let is_asked = |state: &&NodeState| {
        let mut asked = state.attributes.iter().filter_map(|set| set.get("shutdown"));
        asked.any(|at| at != "0")
    };
    states.iter().filter(is_asked).map(|state| state.uname.to_string()).collect()
}

/// The suffix of a refusal that lists the nodes already shutting down.
fn besides(leaving: &[String]) -> String {
    match leaving {
        [] => String::new(),
        names => format!(". Already shutting down: {}", names.join(", ")),
    }
}

/// The number of voters that would remain online, and the total.
fn votes_without(nodes: &[NodeReport], leaves: impl Fn(&str) -> bool) -> (usize, usize) {
    let voters: Vec<_> = nodes.iter().filter(|node| node.votes).collect();
    let stay = voters.iter().filter(|node| is_there(node.state) && !leaves(node.name.as_str()));
    (stay.count(), voters.len())
}

/// Whether `stay` voters keep quorum. One of two does, because the other leaves gracefully.
const fn go_on(stay: usize, voters: usize) -> bool {
    stay * 2 > voters || stay == 1 && voters == 2
}

/// Refuses a stop that would leave the remaining nodes without quorum, since they would stop all resources.
fn keeps_quorum(
    nodes: &[NodeReport],
    leaves: impl Fn(&str) -> bool,
    leaving: &[String],
) -> Result<(), Error> {
    let (stay, voters) =
        votes_without(nodes, |name| leaves(name) || leaving.iter().any(|one| one == name));
    if stay == 0 || go_on(stay, voters) {
        return Ok(());
    }
    Err(Error::Refused(format!(
        "after this stop only {stay} of {voters} nodes would be left, which is not a majority: \
         the remaining nodes would lose quorum and stop all resources. Nothing was done. To stop \
         the whole cluster use --all; to continue anyway, use --force{}",
        besides(leaving)
    )))
}

/// Refuses a stop after which a majority would remain, but too few of its disks work.
fn keeps_committing(
    nodes: &[NodeReport],
    leaves: impl Fn(&str) -> bool,
    stalled: &[&str],
) -> Result<(), Error> {
    let (stay, voters) = votes_without(nodes, &leaves);
    let (writable, _) = votes_without(nodes, |name| leaves(name) || stalled.contains(&name));
    if !go_on(stay, voters) || go_on(writable, voters) {
        return Ok(());
    }
    Err(Error::Refused(format!(
        "after this stop the cluster could not move or recover resources, because the Raft log cannot be \
         written on {}. Nothing was done. Repair the disks first; to continue anyway, use --force",
        stalled.join(", ")
    )))
}

/// A removal needs quorum. Without it, `--force` would stop all services and remove no node.
pub(super) fn can_remove(
    nodes: &[NodeReport],
    removed: &[&str],
    leaving: &[String],
) -> Result<(), Error> {
    let goes = |name: &str| removed.contains(&name) || leaving.iter().any(|one| one == name);
    let (stay, voters) = votes_without(nodes, goes);
    if go_on(stay, voters) {
        return Ok(());
    }
    let names = removed.join(", ");
    Err(Error::Refused(format!(
        "the removal is refused: without {names}, {stay} of {voters} votes would be left, which is not a \
         majority: the cluster would lose quorum and stop all resources. Nothing was done. Remove any offline \
         nodes first, then the online nodes one at a time{}",
        besides(leaving)
    )))
}

/// Waits until the state of every named node satisfies `is_right`.
fn until_all(
    names: &[String],
    patience: Duration,
    word: &str,
    is_right: impl Fn(NodeCondition) -> bool,
) -> Result<(), Error> {
    let deadline = Instant::now() + patience;
    loop {
        let report = Client::connect().and_then(|mut client| client.status())?;
        let is_done = |name: &&String| {
            let node = report.nodes.iter().find(|node| node.name.as_str() == **name);
            node.is_some_and(|node| is_right(node.state))
        };
        let Some(waits) = names.iter().find(|name| !is_done(name)) else { return Ok(()) };
        if Instant::now() > deadline {
            return Err(Error::TimedOut(format!(
                "node {waits} is not {word} after {} s; check 'rota status' on this node and on \
                 {waits}",
                patience.as_secs()
            )));
        }
        std::thread::sleep(LOOK_AGAIN);
    }
}

#[cfg(test)]
mod tests {
    use rota_cib::nvset::{NvPair, NvSet};

    use super::*;

    fn nodes(states: &[NodeCondition]) -> Vec<NodeReport> {
        let nodes = (1..).zip(states).map(|(id, state)| NodeReport {
            watchdog_s: None,
            id,
            name: format!("n{id}").as_str().into(),
            state: *state,
            votes: true,
            life: None,
            witness: false,
        });
        nodes.collect()
    }

    #[test]
    fn removal_is_refused_if_no_majority_would_remain() {
        use NodeCondition::{Offline, Online};
        let asked = |states: &[NodeCondition], removed: &[&str]| {
            can_remove(&nodes(states), removed, &[]).map_err(|why| why.to_string())
        };
        assert_eq!(asked(&[Online, Online, Online], &["n3"]), Ok(()));
        assert_eq!(asked(&[Online, Online], &["n2"]), Ok(()), "the other one goes on");
        let why =
            asked(&[Online, Online, Offline], &["n2"]).expect_err("one of three is no majority");
        assert!(why.contains("any offline nodes first"), "{why}");
    }

    #[test]
    fn stop_is_refused_if_the_remaining_nodes_would_lose_quorum() {
        use NodeCondition::{Offline, Online};
        let asked = |states: &[NodeCondition], leaving: &[&str]| {
            keeps_quorum(&nodes(states), |name| leaving.contains(&name), &[]).is_ok()
        };
        assert!(asked(&[Online, Online, Online], &["n1"]));
        assert!(!asked(&[Online, Online, Online], &["n1", "n2"]));
        assert!(!asked(&[Online, Online, Offline], &["n2"]));
        assert!(asked(&[Online, Online], &["n2"]), "the other one goes on");
        // Stopping all nodes is deliberate.
        assert!(asked(&[Online, Online, Offline], &["n1", "n2"]));
        assert!(asked(&[Online], &["n1"]));
    }

    /// Two concurrent stops must not lose quorum together.
    #[test]
    fn nodes_shutting_down_do_not_count_towards_quorum() {
        let state = |name: &str, asked: Option<&str>| {
            let pair = |at: &str| NvPair {
                name: Some("shutdown".into()),
                value: Some(at.into()),
                ..NvPair::default()
            };
            let pairs = asked.map(pair).into_iter().collect();
            let set = NvSet { pairs, ..NvSet::default() };
            NodeState { uname: name.into(), attributes: vec![set], ..NodeState::default() }
        };
        let states = [state("n1", Some("1700000000")), state("n2", Some("0")), state("n3", None)];
        let leaving = leaving(&states);
        assert_eq!(leaving, ["n1"]);
        let three = nodes(&[NodeCondition::Online; 3]);
        let why = keeps_quorum(&three, |name| name == "n2", &leaving).expect_err("one is left");
        assert!(why.to_string().ends_with("Already shutting down: n1"), "{why}");
        assert!(keeps_quorum(&three, |name| name == "n1", &leaving).is_ok(), "asked once more");
        assert!(can_remove(&three, &["n2"], &leaving).is_err());
        assert!(can_remove(&three, &["n1"], &leaving).is_ok());
    }
}
