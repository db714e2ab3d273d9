//! `rota cluster rolling`: drains, maintains and restores one node after another.

mod gates;
mod host;
mod lease;
mod maintenance;
mod progress;

use std::process::ExitCode;

use rota_client::client::Client;
use rota_client::command::Command;
use rota_client::host::clock::now;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_protocol::request::ClientRequest;
use rota_protocol::rolling::RollingUpdate;

use super::start_stop::TargetHosts;
use maintenance::Maintenance;
use progress::{Phase, Progress};

pub(crate) const COMMANDS: &[Command] = &[
    Command::with_exit_code(
        "cluster rolling [status]",
        "",
        "Show the progress of a rolling maintenance; the exit code is 2 while it is unfinished",
        show_progress,
    ),
    Command::new(
        "cluster rolling start",
        "[NODE… | --all] [--command COMMAND] [--reboot] [--timeout TIME] [--force] [--dry-run]",
        "Drain each node in turn, run a command on it or reboot it, and wait for health",
        start,
    ),
    Command::new(
        "cluster rolling resume",
        "[--command COMMAND] [--reboot] [--timeout TIME] [--force]",
        "Continue a rolling maintenance that has stopped\n\nRepeat the options that it was started with.",
        |args| Maintenance::new(args)?.resume(),
    ),
    Command::new(
        "cluster rolling abort",
        "",
        "End a rolling maintenance; a drained node stays in standby",
        abort,
    ),
];

const EXIT_UNFINISHED: u8 = 2;

fn show_progress(_: &CommandArgs<'_>) -> Result<ExitCode, Error> {
    let progress = progress::read()?;
    let job = Client::connect()?.status()?.rolling_job;
    if progress.is_empty() {
        out!("No rolling maintenance is in progress.");
        job.iter().for_each(|job| out!("The last one {}.", job.describe(now())));
        return Ok(ExitCode::SUCCESS);
    }
    progress.iter().for_each(|(node, phase)| out!("{node}: {}", phase.name()));
    job.iter().for_each(|job| out!("The rolling maintenance {}.", job.describe(now())));
    Ok(ExitCode::from(EXIT_UNFINISHED))
}

fn abort(_: &CommandArgs<'_>) -> Result<(), Error> {
    let mut client = Client::connect()?;
    client.catch_up()?;
    let local = client.status()?.via;
    if !progress::read()?.is_empty() {
        // This comes first, so that the owner takes no further step.
        let runner = lease::runner(local.clone());
        client.submit(&ClientRequest::Rolling(Box::new(RollingUpdate::Abort(runner))))?;
    }
    let progress = progress::read()?;
    // A node counts as being maintained for as long as its command runs.
    for (node, _) in progress.iter().filter(|(_, phase)| matches!(phase, Phase::Draining(_))) {
        let waited = host::shell(node, local.as_str()).and_then(|it| host::wait_for_command(&it));
        if let Err(error) = waited {
            eprintln!("Warning: the command may still be running on {node}: {error}");
        }
    }
    progress::replace(&progress, &Progress::new())?;
    for (node, phase) in progress {
        if matches!(phase, Phase::Draining(_) | Phase::Rebooting(..)) {
            out!("{node} stays in standby until: rota node unstandby {node}");
        }
    }
    out!("No rolling maintenance is in progress.");
    Ok(())
}

fn start(args: &CommandArgs<'_>) -> Result<(), Error> {
    if args.positionals().is_empty() && !args.has_option("--all") {
        return Err(Error::Usage("name the nodes, or use --all".to_owned()));
    }
    let mut maintenance = Maintenance::new(args)?;
    maintenance.require_action()?;
    if !progress::read()?.is_empty() {
        let advice = match maintenance.status().rolling_job.as_ref() {
            Some(job) if job.is_running(now()) => format!("{} is running it", job.owner()),
            _ => "use 'rota cluster rolling resume' or 'abort'".to_owned(),
        };
        return Err(Error::Refused(format!("a rolling maintenance is unfinished; {advice}")));
    }
    let local = maintenance.status().via.to_string();
    let members = Vec::from_iter(maintenance.status().nodes.iter().map(|it| it.name.to_string()));
    let targets = TargetHosts::from_args(args, &local, &members)?;
    maintenance
        .plan(targets.other_hosts.into_iter().chain(targets.includes_local.then_some(local)))?;
    if args.has_option("--dry-run") { Ok(()) } else { maintenance.start() }
}
