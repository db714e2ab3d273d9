//! Corosync's tools: `corosync-quorumtool`, `corosync-cfgtool` and `corosync-cmapctl`.

mod cmap;
mod dlm_conf;

pub use cmap::{CMAPCTL_OPTIONS, cmapctl, print_corosync_conf};
pub use dlm_conf::print_dlm_conf;

use rota_client::host::clock::{ctime, now};
use rota_client::out;
use rota_status::{NodeCondition, NodeReport, Status};

use super::args::{Args, FlagSpec, OptionValue::Flag, OptionValue::Value};
use super::cib_source::CibSource;
use super::crm_node::is_member;
use super::failure::{EXIT_ERROR, EXIT_USAGE, Failure, ToolResult};

/// The options of `corosync-quorumtool`.
pub const QUORUMTOOL_OPTIONS: &[FlagSpec] = &[
    ("status", "s", &[], Flag),
    ("devices", "p", &[], Flag),
    ("list", "l", &[], Flag),
    ("names", "n", &[], Flag),
    ("address", "i", &[], Flag),
    ("expected", "e", &[], Value),
];

/// The options of `corosync-cfgtool`.
pub const CFGTOOL_OPTIONS: &[FlagSpec] = &[
    ("status", "s", &[], Flag),
    ("brief", "b", &[], Flag),
    ("nodes", "n", &[], Flag),
    ("reload", "R", &[], Flag),
];

/// The exit code for a partition without quorum.
const EXIT_NOT_QUORATE: u8 = 2;

fn fetch_status() -> Result<Status, Failure> {
    let unavailable = || Failure::new(EXIT_ERROR, "Cannot initialize CMAP service");
    CibSource::connect().map_err(|_| unavailable())?.status_report()?.ok_or_else(unavailable)
}

/// Runs `corosync-quorumtool`.
pub fn quorumtool(argv: &[String]) -> ToolResult {
    let args = Args::parse("corosync-quorumtool", argv, QUORUMTOOL_OPTIONS)?;
    let report = fetch_status()?;
    if let Some(votes) = args.value("expected") {
        if votes.parse() == Ok(expected_votes(&report)) {
            return Ok(());
        }
        let argv =
            "expected votes follow the cluster's members; 'rota cluster node remove' takes one out";
        return Err(Failure::new(EXIT_ERROR, argv));
    }
    let with_devices = args.has("devices");
    if !args.has("list") {
        print_quorum(&report);
    }
    out!("Membership information");
    out!("----------------------");
    let qdevice = if with_devices { "    Qdevice" } else { "" };
    out!("    Nodeid      Votes{qdevice} Name");
    for node in members(&report) {
        let qdevice = if with_devices { "         NR" } else { "" };
        let local = if node.name == report.via { " (local)" } else { "" };
        let votes = u8::from(node.votes);
        out!("{:>10} {votes:>10}{qdevice} {}{local}", node.id, node.name);
    }
    // Listing succeeds without quorum too.
    if report.quorum || args.has("list") { Ok(()) } else { Err(Failure::silent(EXIT_NOT_QUORATE)) }
}

/// The number of votes if all nodes are online.
pub fn expected_votes(report: &Status) -> usize {
    report.nodes.iter().filter(|node| node.votes).count()
}

fn members(report: &Status) -> impl Iterator<Item = &NodeReport> {
    report.nodes.iter().filter(|node| is_member(node))
}

fn print_quorum(report: &Status) {
    let local_id =
        report.nodes.iter().find(|node| node.name == report.via).map_or(0, |node| node.id);
    let lowest = members(report).map(|node| node.id).min().unwrap_or(local_id);
    let (yes, flag) = if report.quorum { ("Yes", "Quorate ") } else { ("No", "") };
    let expected = expected_votes(report);
    let votes = members(report).filter(|node| node.votes).count();
    // One of two nodes continues alone, as with Corosync's `two_node`. pcs refuses a stop that it takes to cost quorum.
    let is_pair = expected == 2 && report.quorum;
    let (needed, pair_flag) = if is_pair { (1, "2Node ") } else { (expected / 2 + 1, "") };
    let blocked = if report.quorum { "" } else { "Activity blocked" };
    out!("Quorum information");
    out!("------------------");
    out!("Date:             {}", ctime(now().0));
    out!("Quorum provider:  corosync_votequorum");
    out!("Nodes:            {}", members(report).count());
    out!("Node ID:          {local_id}");
    out!("Ring ID:          {lowest}.{:x}", report.view);
    out!("Quorate:          {yes}\n");
    out!("Votequorum information");
    out!("----------------------");
    out!("Expected votes:   {expected}");
    out!("Highest expected: {expected}");
    out!("Total votes:      {votes}");
    out!("Quorum:           {needed} {blocked} ");
    out!("Flags:            {pair_flag}{flag}\n");
}

/// Runs `corosync-cfgtool`.
pub fn cfgtool(argv: &[String]) -> ToolResult {
    let args = Args::parse("corosync-cfgtool", argv, CFGTOOL_OPTIONS)?;
    if args.has("reload") {
        cmap::check_corosync_conf_unedited()?;
        out!("Reloading corosync.conf...\nDone");
        return Ok(());
    }
    if !args.has("status") && !args.has("nodes") {
        return Err(Failure::new(EXIT_USAGE, "corosync-cfgtool -s | -n | -R"));
    }
    let report = fetch_status()?;
    let local_id =
        report.nodes.iter().find(|node| node.name == report.via).map_or(0, |node| node.id);
    out!("Local node ID {local_id}, transport knet");
    let last_link = report.links.iter().map(|link| link.link).max().unwrap_or(0);
    if args.has("nodes") {
        print_links_by_node(&report, last_link);
        return Ok(());
    }
    let mut is_faulty = false;
    for link in 0..=last_link {
        out!("LINK ID {link} udp");
        out!("\taddr\t= {}", report.via);
        if args.has("brief") {
            let digits = brief_link_states(&report, link);
            is_faulty |= digits.contains(FAULTY_LINK_DIGIT);
            out!("\tstatus\t= {digits}");
            continue;
        }
        out!("\tstatus:");
        for node in &report.nodes {
            out!("\t\tnodeid: {:>10}:\t{}", node.id, link_state(&report, node, link));
        }
    }
    // Monitoring checks use only the exit code.
    if is_faulty { Err(Failure::silent(EXIT_ERROR)) } else { Ok(()) }
}

/// The state digit of a link that is enabled but disconnected.
const FAULTY_LINK_DIGIT: char = '1';

/// A link's states to all nodes, in one character each.
fn brief_link_states(report: &Status, link: u8) -> String {
    let digit = |node| match link_state(report, node, link) {
        "localhost" => 'n',
        "connected" => '3',
        _ => FAULTY_LINK_DIGIT,
    };
    report.nodes.iter().map(digit).collect()
}

/// The state of a link to a node. Without heartbeat data, it follows the node's state.
fn link_state(report: &Status, node: &NodeReport, link: u8) -> &'static str {
    let known = report.links.iter().find(|one| one.peer == node.name && one.link == link);
    let is_up = known.map_or_else(
        || !matches!(node.state, NodeCondition::Unclean | NodeCondition::Offline),
        |known| known.up,
    );
    match is_up {
        _ if node.name == report.via => "localhost",
        true => "connected",
        false => "disconnected",
    }
}

fn print_links_by_node(report: &Status, last_link: u8) {
    for node in report.nodes.iter().filter(|node| node.name != report.via) {
        let reachable = if is_member(node) { "reachable" } else { "not reachable" };
        out!("nodeid: {}: {reachable}", node.id);
        for link in 0..=last_link {
            let state = link_state(report, node, link);
            out!("   LINK: {link} udp ({}->{}) enabled {state}", report.via, node.name);
        }
        out!();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Link 0 is down, and the node is reachable on link 1.
    const REPORT: &str = r#"{"cluster": "c", "via": "n1", "dc": "n1", "quorum": true, "fencing": true,
        "term": 1, "view": 1, "resources": [], "failures": [], "fencing_history": [], "fencing_now": [],
        "pending": [], "warnings": [],
        "nodes": [{"id": 1, "name": "n1", "state": "online", "votes": true, "life": null},
                  {"id": 2, "name": "n2", "state": "online", "votes": true, "life": null}],
        "links": [{"peer": "n2", "link": 0, "up": false, "state": "lost", "used": false,
                   "round_trip_us": null, "loss_here_permille": 0, "loss_there_permille": 0},
                  {"peer": "n2", "link": 1, "up": true, "state": "heard", "used": true,
                   "round_trip_us": 90, "loss_here_permille": 0, "loss_there_permille": 0}]}"#;

    #[test]
    fn down_link_is_reported_while_the_node_is_online() {
        let report: Status = serde_json::from_str(REPORT).expect("a report");
        assert_eq!([0, 1].map(|link| brief_link_states(&report, link)), ["n1", "n3"]);
        assert_eq!(link_state(&report, &report.nodes[1], 0), "disconnected");
    }
}
