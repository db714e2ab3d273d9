//! The commands that show the cluster's state.

use std::process::ExitCode;
use std::time::Duration;

use rota_cib::value::parse_duration;
use rota_client::client::Client;
use rota_client::command::Command;
use rota_client::{out, out_part};
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_status::{NodeCondition, NodeReport};

use crate::commands::pcs_output;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::with_exit_code("cluster status", "", "Show the cluster status", status),
    Command::with_exit_code(
        "status",
        "[status] [NODE | RESOURCE | failures] [--full] [--hide-inactive] [--output-format \
         FORMAT] [--watch[=TIME]]",
        "Show nodes, resources and problems (text or json)",
        status,
    ),
    Command::with_exit_code("status cluster", "", "Show the cluster status", status),
    Command::new("web", "", "Print a one-time sign-in link for the web UI", |_| print_web_login()),
    Command::new(
        "status nodes",
        "[corosync | both | config]",
        "List the nodes by state",
        print_nodes,
    ),
    Command::with_exit_code(
        "status quorum|corosync",
        "",
        "Show the votes and the quorum",
        print_quorum,
    ),
    Command::with_exit_code("status xml", "", "Print the status as crm_mon's XML", print_xml),
    Command::new("status wait", "[TIME]", "Wait until the cluster has settled", wait_until_idle),
    Command::new(
        "wait",
        "[TIME] [--timeout TIME]",
        "Wait until the cluster has settled",
        wait_until_idle,
    ),
    Command::with_exit_code("quorum [status]", "", "Show the votes and the quorum", print_quorum),
];

fn status(args: &CommandArgs<'_>) -> Result<ExitCode, Error> {
    if args.has_option("--watch") {
        super::watch::run(args)?;
    } else if let Some(code) = pcs_output::print_status(args)? {
        return Ok(code);
    } else {
        super::run(args)?;
    }
    Ok(ExitCode::SUCCESS)
}

fn print_xml(_: &CommandArgs<'_>) -> Result<ExitCode, Error> {
    Ok(rota_crm_tools::run_tool("crm_mon", &["-1", "-r", "--output-as=xml"]))
}

fn print_quorum(args: &CommandArgs<'_>) -> Result<ExitCode, Error> {
    // pcs also shows the column for a quorum device.
    Ok(rota_crm_tools::run_tool("corosync-quorumtool", &[if args.is_pcs() { "-p" } else { "-s" }]))
}

fn wait_until_idle(args: &CommandArgs<'_>) -> Result<(), Error> {
    let timeout = match args.value("--timeout").or(args.positionals().first().copied()) {
        None => Duration::from_secs(3600),
        Some(text) => parse_duration(text).ok_or_else(|| Error::invalid_duration(text))?,
    };
    Client::connect()?.wait_idle(timeout)
}

/// `rota web`: prints a link that signs a browser in as the calling user.
fn print_web_login() -> Result<(), Error> {
    let (link, fingerprint) = Client::connect()?.web_login_link()?;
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
fn print_nodes(args: &CommandArgs<'_>) -> Result<(), Error> {
    let report = Client::connect()?.status()?;
    if let Some(text) =
        pcs_output::format_node_list(&report, args.positionals()).filter(|_| args.is_pcs())
    {
        out_part!("{text}");
        return Ok(());
    }
    let heading = match args.positionals() {
        [] | ["both"] => "Nodes:",
        ["corosync"] => "Members:",
        ["config"] => "Configured Nodes:",
        _ => return Err(Error::Usage("rota status nodes [corosync | both | config]".to_owned())),
    };
    out!("{heading}");
    if args.positionals() == ["config"] {
        let names: Vec<&str> = report.nodes.iter().map(|node| node.name.as_str()).collect();
        out!(" {}", names.join(" "));
        return Ok(());
    }
    print_by_state(&report.nodes.iter().collect::<Vec<_>>());
    if !report.remotes.is_empty() && args.positionals() != ["corosync"] {
        out!("Remote Nodes:");
        print_by_state(&report.remotes.iter().map(|remote| &remote.node).collect::<Vec<_>>());
    }
    Ok(())
}

fn print_by_state(nodes: &[&NodeReport]) {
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
