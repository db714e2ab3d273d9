//! `rota resource debug-*`: runs an agent on this host, bypassing the cluster.

use std::process::ExitCode;

use crate::args::Command;
use crate::args::Words;
use crate::error::Error;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::with_code(
        "resource debug-start",
        "ID [--full] [--force]",
        "Start a resource on this host, bypassing the cluster",
        |words| run(words, "--force-start"),
    ),
    Command::with_code(
        "resource debug-stop",
        "ID [--full] [--force]",
        "Stop a resource on this host, bypassing the cluster",
        |words| run(words, "--force-stop"),
    ),
    Command::with_code(
        "resource debug-promote",
        "ID [--full] [--force]",
        "Promote a resource on this host, bypassing the cluster",
        |words| run(words, "--force-promote"),
    ),
    Command::with_code(
        "resource debug-demote",
        "ID [--full] [--force]",
        "Demote a resource on this host, bypassing the cluster",
        |words| run(words, "--force-demote"),
    ),
    Command::with_code(
        "resource debug-monitor",
        "ID [--full] [--force]",
        "Probe a resource on this host, bypassing the cluster",
        |words| run(words, "--force-check"),
    ),
];

fn run(words: &Words<'_>, action: &str) -> Result<ExitCode, Error> {
    let [id] = words.words() else {
        return Err(Error::Usage("name one resource; 'rota resource' lists them".to_owned()));
    };
    let mut args = vec![action, "--resource", id];
    args.extend(words.has("--full").then_some("--verbose"));
    args.extend(words.has("--force").then_some("--force"));
    Ok(crate::compat::run("crm_resource", &args))
}
