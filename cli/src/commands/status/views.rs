//! The commands that show the cluster's state.

use std::process::ExitCode;
use std::time::Duration;

use rota_cib::value::parse_duration;
use rota_status::{NodeCondition, NodeReport};

use crate::args::Command;
use crate::args::Words;
use crate::client::Client;
use crate::commands::pcs;
use crate::compat;
use crate::error::Error;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::with_code("cluster status", "", "Show the cluster status", status),
    Command::with_code(
        "status",
        "[status] [NODE | RESOURCE | failures] [--full] [--hide-inactive] [--output-format \
         FORMAT] [--watch[=TIME]]",
        "Show nodes, resources and problems (text or json)",
        status,
    ),
    Command::with_code("status cluster", "", "Show the cluster status", status),
    Command::new("web", "", "Print a one-time sign-in link for the web UI", |_| web()),
    Command::new("status nodes", "[corosync | both | config]", "List the nodes by state", nodes),
    Command::with_code("status quorum|corosync", "", "Show the votes and the quorum", quorum),
    Command::with_code("status xml", "", "Print the status as crm_mon's XML", xml),
    Command::new("status wait", "[TIME]", "Wait until the cluster has settled", wait),
    Command::new("wait", "[TIME] [--timeout TIME]", "Wait until the cluster has settled", wait),
    Command::with_code("quorum [status]", "", "Show the votes and the quorum", quorum),
];

fn status(words: &Words<'_>) -> Result<ExitCode, Error> {
    if words.has("--watch") {
        super::watch::run(words)?;
    } else if let Some(code) = pcs::status(words)? {
        return Ok(code);
    } else {
        super::run(words)?;
    }
    Ok(ExitCode::SUCCESS)
}

fn xml(_: &Words<'_>) -> Result<ExitCode, Error> {
    Ok(compat::run("crm_mon", &["-1", "-r", "--output-as=xml"]))
}

fn quorum(words: &Words<'_>) -> Result<ExitCode, Error> {
    // pcs also shows the column for a quorum device.
    Ok(compat::run("corosync-quorumtool", &[if words.is_pcs() { "-p" } else { "-s" }]))
}

fn wait(words: &Words<'_>) -> Result<(), Error> {
    let timeout = match words.value("--timeout").or(words.words().first().copied()) {
        None => Duration::from_secs(3600),
        Some(text) => parse_duration(text).ok_or_else(|| Error::duration(text))?,
    };
    Client::connect()?.wait_idle(timeout)
}

/// `rota web`: prints a link that signs a browser in as the calling user.
fn web() -> Result<(), Error> {
    let (link, fingerprint) = Client::connect()?.web_link()?;
    out!("{link}");
    eprintln!(
        "This sign-in URL works once, within five minutes. Keep it private: it gives the browser all of your \
         permissions."
    );
    if !fingerprint.is_empty() {
        eprintln!(
            "If the browser warns about the certificate, check that its SHA-256 fingerprint is\n{fingerprint}"
        );
    }
    Ok(())
}

/// `rota status nodes`: node names grouped by state.
fn nodes(words: &Words<'_>) -> Result<(), Error> {
    let report = Client::connect()?.status()?;
    if let Some(text) = pcs::nodes(&report, words.words()).filter(|_| words.is_pcs()) {
        out_part!("{text}");
        return Ok(());
    }
    let heading = match words.words() {
        [] | ["both"] => "Nodes:",
        ["corosync"] => "Members:",
        ["config"] => "Configured Nodes:",
        _ => return Err(Error::Usage("rota status nodes [corosync | both | config]".to_owned())),
    };
    out!("{heading}");
    if words.words() == ["config"] {
        let names: Vec<&str> = report.nodes.iter().map(|node| node.name.as_str()).collect();
        out!(" {}", names.join(" "));
        return Ok(());
    }
    by_state(&report.nodes.iter().collect::<Vec<_>>());
    if !report.remotes.is_empty() && words.words() != ["corosync"] {
        out!("Remote Nodes:");
        by_state(&report.remotes.iter().map(|remote| &remote.node).collect::<Vec<_>>());
    }
    Ok(())
}

fn by_state(nodes: &[&NodeReport]) {
    for (title, condition) in [
        ("Online", NodeCondition::Online),
        ("Standby", NodeCondition::Standby),
        ("Maintenance", NodeCondition::Maintenance),
        ("Joining", NodeCondition::Pending),
        ("Unclean", NodeCondition::Unclean),
        ("Offline", NodeCondition::Offline),
    ] {
        let names = nodes.iter().filter(|node| node.state == condition);
        let names: Vec<String> = names.map(|node| format!(" {}", node.name)).collect();
        out!(" {title}:{}", names.concat());
    }
}
