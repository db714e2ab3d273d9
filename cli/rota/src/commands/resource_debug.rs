//! `rota resource debug-*`: runs an agent on this host by hand.

use std::process::ExitCode;

use rota_client::command::Command;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::with_exit_code(
        "resource debug-start",
        "ID [--full] [--force]",
        "Start a resource on this host by hand; the cluster then probes it",
        |args| run_debug_action(args, "--force-start"),
    ),
    Command::with_exit_code(
        "resource debug-stop",
        "ID [--full] [--force]",
        "Stop a resource on this host, bypassing the cluster",
        |args| run_debug_action(args, "--force-stop"),
    ),
    Command::with_exit_code(
        "resource debug-promote",
        "ID [--full] [--force]",
        "Promote a resource on this host by hand; the cluster then probes it",
        |args| run_debug_action(args, "--force-promote"),
    ),
    Command::with_exit_code(
        "resource debug-demote",
        "ID [--full] [--force]",
        "Demote a resource on this host, bypassing the cluster",
        |args| run_debug_action(args, "--force-demote"),
    ),
    Command::with_exit_code(
        "resource debug-monitor",
        "ID [--full] [--force]",
        "Probe a resource on this host, bypassing the cluster",
        |args| run_debug_action(args, "--force-check"),
    ),
];

fn run_debug_action(argv: &CommandArgs<'_>, action: &str) -> Result<ExitCode, Error> {
    let [id] = argv.positionals() else {
        return Err(Error::Usage("name one resource; 'rota resource' lists them".to_owned()));
    };
    let mut args = vec![action, "--resource", id];
    args.extend(argv.has_option("--full").then_some("--verbose"));
    args.extend(argv.has_option("--force").then_some("--force"));
    Ok(rota_crm_tools::run_tool("crm_resource", &args))
}
