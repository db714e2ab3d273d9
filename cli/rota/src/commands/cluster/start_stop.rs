//! `rota cluster start | stop [NODE… | --all]`: starts or stops the daemon on this host and on other hosts.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use rota_cib::Cib;
use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_cib::status::NodeState;
use rota_client::client::Client;
use rota_client::command::Command;
use rota_client::host::config_directory;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_edit::outage_warning;
use rota_settings::{ConfigDir, DaemonLiveness, Member};
use rota_status::evaluation::{Evaluator, QuorumProblem, Votes};
use rota_status::{NodeCondition, NodeReport};
use rota_types::{NodeId, NodeName};

use super::{already_stopped, exit_wait, remote_nodes, shutdown_claim, ssh, unmanaged};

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

/// How long nodes may take to become members after their daemons start. `--wait=TIME` overrides it.
pub(super) const JOIN_TIMEOUT: Duration = Duration::from_secs(60);

/// The polling interval.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The hosts that a command applies to.
pub(super) struct TargetHosts {
    /// Whether the local host is included.
    pub(super) includes_local: bool,
    /// The selected hosts other than the local host.
    pub(super) other_hosts: Vec<String>,
}

impl TargetHosts {
    /// Parses `NODE… | --all`. The default is the local host.
    pub(super) fn from_args(
        args: &CommandArgs<'_>,
        local_node: &str,
        known_nodes: &[String],
    ) -> Result<Self, Error> {
        let named: Vec<String> = match (args.has_option("--all"), args.positionals()) {
            (true, []) => known_nodes.to_vec(),
            (true, _) => return Err(Error::Usage("give node names or --all, not both".to_owned())),
            (false, []) => vec![local_node.to_owned()],
            (false, names) => {
                let nodes = || known_nodes.iter().map(String::as_str).chain([local_node]);
                names
                    .iter()
                    .map(|name| rota_types::NodeName::canonical(name, nodes()).to_string())
                    .collect()
            }
        };
        if let Some(unknown) =
            named.iter().find(|name| *name != local_node && !known_nodes.contains(name))
        {
            remote_nodes::refuse_remote_node(unknown)?;
            let known_nodes = known_nodes.join(", ");
            return Err(Error::Refused(format!(
                "there is no node '{unknown}'; the nodes are {known_nodes}"
            )));
        }
        let local = named.iter().any(|name| name == local_node);
        Ok(Self {
            includes_local: local,
            other_hosts: named.into_iter().filter(|name| name != local_node).collect(),
        })
    }
}

/// Starts daemons, on other hosts over ssh.
///
/// # Errors
/// When a daemon fails to start or its host is unreachable. The other daemons are still started.
pub fn start(args: &CommandArgs<'_>) -> Result<(), Error> {
    let config_dir = config_directory(args.value("--config"));
    if !config_dir.is_provisioned() {
        // This host has no cluster, so this call fails and explains how to create or join one.
        return super::start(&config_dir);
    }
    let (local_node, known_nodes) = local_and_member_names(&config_dir)?;
    let targets = TargetHosts::from_args(args, &local_node, &known_nodes)?;
    let remote_args = ["cluster", "start"];
    let timeout = request_timeout(args)?.unwrap_or_else(ssh::connect_timeout);
    let (local, others) = std::thread::scope(|scope| {
        let others = scope
            .spawn(|| ssh::run_on_nodes_with_timeout(timeout, &targets.other_hosts, &remote_args));
        let local = if targets.includes_local { super::start(&config_dir) } else { Ok(()) };
        (local, others.join().unwrap_or_default())
    });
    ssh::print_results(&others, &remote_args)?;
    local?;
    let mut all = targets.other_hosts;
    all.extend(targets.includes_local.then_some(local_node));
    wait_for_members(args, &all)
}

/// The value of `--request-timeout`.
fn request_timeout(args: &CommandArgs<'_>) -> Result<Option<Duration>, Error> {
    args.value("--request-timeout").map(parse_timeout).transpose()
}

fn parse_timeout(text: &str) -> Result<Duration, Error> {
    rota_cib::value::parse_duration(text)
        .ok_or_else(|| Error::Usage(format!("'{text}' is not a valid time; give a number of seconds, or a number with a unit such as 5min")))
}

/// Waits until nodes are members, if `--wait` asks for it.
pub(super) fn wait_for_members(args: &CommandArgs<'_>, names: &[String]) -> Result<(), Error> {
    if !args.has_option("--wait") {
        return Ok(());
    }
    let timeout = match args.value("--wait") {
        None => JOIN_TIMEOUT,
        Some(text) => parse_timeout(text)?,
    };
    wait_until_online(names, timeout)
}

/// Waits until nodes are members.
pub(super) fn wait_until_online(names: &[String], timeout: Duration) -> Result<(), Error> {
    wait_for_node_state(names, timeout, "online", is_member)
}

const fn is_member(state: NodeCondition) -> bool {
    !matches!(state, NodeCondition::Offline | NodeCondition::Pending | NodeCondition::Unclean)
}

/// The local node's name, and all node names from the local roster.
pub(super) fn local_and_member_names(
    config_dir: &ConfigDir,
) -> Result<(String, Vec<String>), Error> {
    let local_node = config_dir.base_settings()?.node;
    let mut known_nodes: Vec<String> =
        config_dir.roster()?.members.into_iter().map(|member| member.name).collect();
    if !known_nodes.contains(&local_node) {
        known_nodes.push(local_node.clone());
    }
    Ok((local_node, known_nodes))
}

/// Moves resources off nodes and stops their daemons.
///
/// # Errors
/// When quorum would be lost without `--force`, or resources fail to stop.
pub fn stop(args: &CommandArgs<'_>) -> Result<(), Error> {
    let timeout = request_timeout(args)?.unwrap_or(super::STOP_TIMEOUT);
    let mut client = match Client::connect() {
        Err(Error::NoDaemon(_)) if already_stopped::is_stopped_cleanly() => {
            return already_stopped::report_already_stopped(args);
        }
        connected => connected?,
    };
    let report = client.status()?;
    let known_nodes: Vec<String> = report.nodes.iter().map(|node| node.name.to_string()).collect();
    let targets = TargetHosts::from_args(args, report.via.as_str(), &known_nodes)?;
    let is_leaving = |name: &str| {
        (targets.includes_local && name == report.via.as_str())
            || targets.other_hosts.iter().any(|one| one == name)
    };
    let stalled = client.stalled_nodes()?;
    let stalled = report.nodes.iter().filter(|node| stalled.contains(&NodeId(node.id)));
    let stalled: BTreeSet<NodeName> = stalled.map(|node| node.name.clone()).collect();
    let votes =
        Votes { nodes: &report.nodes, stalled: &stalled, tie_breaker: report.tie_breaker.as_ref() };
    let can_commit = report.quorum && (stalled.is_empty() || has_writable_majority(&votes));
    if report.quorum && !args.has_option("--force") {
        let up = report.nodes.iter().filter(|node| is_member(node.state));
        let names: Vec<&str> =
            up.map(|node| node.name.as_str()).filter(|n| is_leaving(n)).collect();
        let check_quorum = |nodes: &[NodeReport], leaving: &[String]| {
            check_quorum_after_stop(Votes { nodes, ..votes }, is_leaving, leaving)
        };
        if can_commit {
            shutdown_claim::claim_for_shutdown(&mut client, &report, &names, check_quorum)?;
        } else {
            check_quorum(&report.nodes, &[])?;
        }
    }
    warn_about_remaining_resources(&report, is_leaving, can_commit);
    if can_commit && votes.after_shutdown(is_leaving).is_none() {
        warn_about_outages(&client.cib()?, &report, is_leaving);
    }
    // Nodes that are already offline need no shutdown request.
    let is_up = |name: &String| {
        let node = report.nodes.iter().find(|node| node.name.as_str() == name);
        node.is_some_and(|node| node.state != NodeCondition::Offline)
    };
    let others: Vec<String> =
        targets.other_hosts.iter().filter(|name| is_up(name)).cloned().collect();
    if !can_commit && !others.is_empty() {
        return stop_over_ssh(args, &others, targets.includes_local, timeout);
    }
    for node in report.nodes.iter().filter(|node| others.iter().any(|o| o == node.name.as_str())) {
        request_shutdown(&mut client, node)?;
    }
    if targets.includes_local {
        others.iter().for_each(|name| out!("{name} is also shutting down."));
        super::stop_local_node(timeout)?;
        return wait_for_peer_exits(&report.nodes, &others, timeout);
    }
    out!("Moving resources away …");
    wait_for_node_state(&others, timeout, "gone", |state| state == NodeCondition::Offline)?;
    check_none_fenced(&report, &others)?;
    report_daemon_exits(&targets.other_hosts, &others);
    Ok(())
}

/// Whether most voters can write their Raft log. One of two nodes cannot commit while its stalled peer is a member.
fn has_writable_majority(votes: &Votes<'_>) -> bool {
    let voters = || votes.nodes.iter().filter(|node| node.votes);
    let writable = voters().filter(|it| is_member(it.state) && !votes.stalled.contains(&it.name));
    writable.count() * 2 > voters().count()
}

/// Names the services that no other node will take over.
fn warn_about_outages(cib: &Cib, report: &rota_status::Status, is_leaving: impl Fn(&str) -> bool) {
    let leaving =
        Vec::from_iter(report.nodes.iter().map(|it| it.name.as_str()).filter(|it| is_leaving(it)));
    let evaluator = Evaluator::new(
        Some(&report.scheduler_context),
        rota_client::host::clock::now(),
        rota_settings::system_zone(),
    );
    evaluator
        .shutdown(cib, &leaving)
        .outages
        .iter()
        .for_each(|it| eprintln!("{}", outage_warning(it)));
}

/// Asks the DC to shut a node down.
fn request_shutdown(client: &mut Client, node: &NodeReport) -> Result<(), Error> {
    let request = Change::SetAttribute(AttributeChange {
        node: node.id.to_string().into(),
        name: "shutdown".into(),
        value: NewValue::Set(rota_client::host::clock::now().0.to_string().into()),
        lifetime: Lifetime::UntilReboot,
        kind: AttributeKind::Plain,
        set: None,
    });
    client.commit_change(&request).map(drop)
}

/// Names the resources that keep running. Remote hosts shut down with the last member.
fn warn_about_remaining_resources(
    report: &rota_status::Status,
    is_leaving: impl Fn(&str) -> bool,
    can_commit: bool,
) {
    let is_last = !report
        .nodes
        .iter()
        .any(|it| it.votes && is_member(it.state) && !is_leaving(it.name.as_str()));
    let is_remote = |name: &str| report.remotes.iter().any(|it| it.node.name.as_str() == name);
    unmanaged::warn_about_unmanaged(report, |name| is_leaving(name) || is_last && is_remote(name));
    if is_last {
        remote_nodes::warn_about_unreachable(report, can_commit);
    }
}

/// Fails if one of `others` has been fenced since `report`.
fn check_none_fenced(report: &rota_status::Status, others: &[String]) -> Result<(), Error> {
    // A node that was fenced after a failed stop is also offline, but will reboot.
    let fencing = Client::connect()?.status()?.fencing_history.into_iter().find(|fencing| {
        let is_new = !report.fencing_history.contains(fencing);
        fencing.proven && is_new && others.iter().any(|name| name == fencing.target.as_str())
    });
    if let Some(fencing) = fencing {
        return Err(Error::Refused(format!(
            "{} failed to stop its resources and was fenced: {}. It may reboot and rejoin; 'rota status' shows the \
             failed stop",
            fencing.target, fencing.outcome
        )));
    }
    Ok(())
}

/// Stops each host directly over ssh. Used when the cluster cannot commit a shutdown request.
fn stop_over_ssh(
    args: &CommandArgs<'_>,
    others: &[String],
    local: bool,
    timeout: Duration,
) -> Result<(), Error> {
    let remote_args: Vec<&str> = ["cluster", "stop"]
        .into_iter()
        .chain(args.has_option("--force").then_some("--force"))
        .collect();
    out!("No change can be committed: each host stops its own resources, without moving them.");
    let (local, others) = std::thread::scope(|scope| {
        let others = scope.spawn(|| ssh::run_on_nodes(others, &remote_args));
        let local = if local { super::stop_local_node(timeout) } else { Ok(()) };
        (local, others.join().unwrap_or_default())
    });
    ssh::print_results(&others, &remote_args).and(local)
}

/// Reports whether each daemon has exited, which happens some time after its node has left.
fn report_daemon_exits(targets: &[String], requested: &[String]) {
    // Tolerate an unreadable member list: a user who may stop a node may lack access to that file.
    let members = config_directory(None).roster().unwrap_or_default().members;
    for name in targets {
        let member = members.iter().find(|member| member.name == *name && requested.contains(name));
        if member.is_none_or(exit_wait::wait_for_daemon_exit) {
            out!("{name} has left and its daemon has ended.");
        } else {
            out!("{name} has left, but its daemon is still running.");
        }
    }
}

/// Waits for the daemons of the other stopping nodes to exit, after the local daemon has exited.
fn wait_for_peer_exits(
    nodes: &[NodeReport],
    names: &[String],
    timeout: Duration,
) -> Result<(), Error> {
    if names.is_empty() {
        return Ok(());
    }
    // Pending nodes, and unclean nodes that are still running, do not receive the shutdown request.
    let is_unreachable = |member: &Member| {
        let node = nodes.iter().find(|node| node.name.as_str() == member.name);
        match node.map(|node| node.state) {
            Some(NodeCondition::Pending) => true,
            Some(NodeCondition::Unclean) => member.probe_daemon() == DaemonLiveness::Runs,
            _ => false,
        }
    };
    let mut members = config_directory(None).roster()?.members;
    members.retain(|member| names.contains(&member.name));
    let (unreachable, members): (Vec<_>, Vec<_>) = members.into_iter().partition(is_unreachable);
    exit_wait::wait_for_daemons_exit(&members, timeout)?;
    match unreachable.first() {
        None => Ok(()),
        Some(Member { name, .. }) => Err(Error::Refused(format!(
            "{name} may still be running: the cluster has no contact with that node, so it could not be told to \
             stop. Run 'rota cluster stop' there"
        ))),
    }
}

/// The nodes that are shutting down. They must not count towards the remaining quorum.
pub(super) fn shutting_down_nodes(states: &[NodeState]) -> Vec<String> {
    let is_shutting_down = |state: &&NodeState| {
        let mut requested = state.attributes.iter().filter_map(|set| set.get("shutdown"));
        requested.any(|at| at != "0")
    };
    states.iter().filter(is_shutting_down).map(|state| state.uname.to_string()).collect()
}

/// The suffix of a refusal that lists the nodes already shutting down.
fn shutting_down_suffix(leaving: &[String]) -> String {
    match leaving {
        [] => String::new(),
        names => format!(". Already shutting down: {}", names.join(", ")),
    }
}

/// Refuses a stop that would leave the remaining nodes unable to commit. `leaving` are already shutting down.
pub(crate) fn check_quorum_after_stop(
    votes: Votes<'_>,
    is_leaving: impl Fn(&str) -> bool,
    leaving: &[String],
) -> Result<(), Error> {
    let is_leaving = |name: &str| is_leaving(name) || leaving.iter().any(|one| one == name);
    let stops_all =
        votes.nodes.iter().all(|node| !is_member(node.state) || is_leaving(node.name.as_str()));
    Err(Error::Refused(match votes.after_shutdown(is_leaving).filter(|_| !stops_all) {
        None => return Ok(()),
        Some(QuorumProblem::NoMajority { remaining, total }) => format!(
            "after this stop only {remaining} of {total} votes would be left, which is not a majority: \
             the remaining nodes would lose quorum and stop all resources. Nothing was done. To stop \
             the whole cluster use --all; to continue anyway, use --force{}",
            shutting_down_suffix(leaving)
        ),
        Some(QuorumProblem::Stalled { .. }) => format!(
            "after this stop the cluster could not move or recover resources, because the Raft log cannot be \
             written on {}. Nothing was done. Repair the disks first; to continue anyway, use --force",
            Vec::from_iter(votes.stalled.iter().map(NodeName::as_str)).join(", ")
        ),
        Some(QuorumProblem::TieBreaker(node)) => format!(
            "after this stop {node} would lose quorum and stop all resources, because it cannot use the tie-breaker. \
             Nothing was done. Repair or remove that first; to continue anyway, use --force"
        ),
    }))
}

/// Refuses a node removal that would lose quorum. `--force` does not override this: the cluster would stop all
/// resources and could not commit the removal.
pub(super) fn check_quorum_after_removal(
    nodes: &[NodeReport],
    removed: &[&str],
    leaving: &[String],
) -> Result<(), Error> {
    let is_leaving = |name: &str| removed.contains(&name) || leaving.iter().any(|one| one == name);
    let votes = Votes { nodes, stalled: &BTreeSet::new(), tie_breaker: None };
    let Some(QuorumProblem::NoMajority { remaining, total: voters }) =
        votes.after_shutdown(is_leaving)
    else {
        return Ok(());
    };
    let names = removed.join(", ");
    Err(Error::Refused(format!(
        "the removal is refused: without {names}, {remaining} of {voters} votes would be left, which is not a \
         majority: the cluster would lose quorum and stop all resources. Nothing was done. Remove any offline \
         nodes first, then the online nodes one at a time{}",
        shutting_down_suffix(leaving)
    )))
}

/// Waits until the state of every named node satisfies `is_expected`.
fn wait_for_node_state(
    names: &[String],
    timeout: Duration,
    state_name: &str,
    is_expected: impl Fn(NodeCondition) -> bool,
) -> Result<(), Error> {
    let deadline = Instant::now() + timeout;
    loop {
        let report = Client::connect().and_then(|mut client| client.status())?;
        let is_done = |name: &&String| {
            let node = report.nodes.iter().find(|node| node.name.as_str() == **name);
            node.is_some_and(|node| is_expected(node.state))
        };
        let Some(pending) = names.iter().find(|name| !is_done(name)) else { return Ok(()) };
        if Instant::now() > deadline {
            return Err(Error::TimedOut(format!(
                "node {pending} is not {state_name} after {} s; check 'rota status' on this node and on \
                 {pending}",
                timeout.as_secs()
            )));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

#[cfg(test)]
mod tests {
    use rota_cib::nvset::{NvPair, NvSet};

    use super::*;

    fn check_quorum_after_stop(
        nodes: &[NodeReport],
        is_leaving: impl Fn(&str) -> bool,
        leaving: &[String],
    ) -> Result<(), Error> {
        let votes = Votes { nodes, stalled: &BTreeSet::new(), tie_breaker: None };
        super::check_quorum_after_stop(votes, is_leaving, leaving)
    }

    fn node_reports(states: &[NodeCondition]) -> Vec<NodeReport> {
        let nodes = (1..).zip(states).map(|(id, state)| NodeReport {
            watchdog_s: None,
            id,
            name: format!("n{id}").as_str().into(),
            state: *state,
            votes: true,
            incarnation: None,
            witness: false,
        });
        nodes.collect()
    }

    #[test]
    fn removal_is_refused_if_no_majority_would_remain() {
        use NodeCondition::{Offline, Online};
        let requested = |states: &[NodeCondition], removed: &[&str]| {
            check_quorum_after_removal(&node_reports(states), removed, &[])
                .map_err(|reason| reason.to_string())
        };
        assert_eq!(requested(&[Online, Online, Online], &["n3"]), Ok(()));
        assert_eq!(requested(&[Online, Online], &["n2"]), Ok(()), "the other one goes on");
        let reason = requested(&[Online, Online, Offline], &["n2"])
            .expect_err("one of three is no majority");
        assert!(reason.contains("any offline nodes first"), "{reason}");
    }

    #[test]
    fn stop_is_refused_if_the_remaining_nodes_would_lose_quorum() {
        use NodeCondition::{Offline, Online};
        let requested = |states: &[NodeCondition], leaving: &[&str]| {
            check_quorum_after_stop(&node_reports(states), |name| leaving.contains(&name), &[])
                .is_ok()
        };
        assert!(requested(&[Online, Online, Online], &["n1"]));
        assert!(!requested(&[Online, Online, Online], &["n1", "n2"]));
        assert!(!requested(&[Online, Online, Offline], &["n2"]));
        assert!(requested(&[Online, Online], &["n2"]), "the other one goes on");
        // Stopping all nodes is deliberate.
        assert!(requested(&[Online, Online, Offline], &["n1", "n2"]));
        assert!(requested(&[Online], &["n1"]));
    }

    #[test]
    fn stopping_all_voters_is_refused_if_another_node_remains() {
        let mut nodes = node_reports(&[NodeCondition::Online; 4]);
        nodes[3].votes = false;
        assert!(check_quorum_after_stop(&nodes, |name| name != "n4", &[]).is_err());
        assert!(check_quorum_after_stop(&nodes, |_| true, &[]).is_ok());
    }

    /// Two concurrent stops must not lose quorum together.
    #[test]
    fn nodes_shutting_down_do_not_count_towards_quorum() {
        let state = |name: &str, requested: Option<&str>| {
            let pair = |at: &str| NvPair {
                name: Some("shutdown".into()),
                value: Some(at.into()),
                ..NvPair::default()
            };
            let pairs = requested.map(pair).into_iter().collect();
            let set = NvSet { pairs, ..NvSet::default() };
            NodeState { uname: name.into(), attributes: vec![set], ..NodeState::default() }
        };
        let states = [state("n1", Some("1700000000")), state("n2", Some("0")), state("n3", None)];
        let leaving = shutting_down_nodes(&states);
        assert_eq!(leaving, ["n1"]);
        let three = node_reports(&[NodeCondition::Online; 3]);
        let reason = check_quorum_after_stop(&three, |name| name == "n2", &leaving)
            .expect_err("one is left");
        assert!(reason.to_string().ends_with("Already shutting down: n1"), "{reason}");
        assert!(
            check_quorum_after_stop(&three, |name| name == "n1", &leaving).is_ok(),
            "asked once more"
        );
        assert!(check_quorum_after_removal(&three, &["n2"], &leaving).is_err());
        assert!(check_quorum_after_removal(&three, &["n1"], &leaving).is_ok());
    }
}
