//! `rota cluster rolling`: drains, maintains and restores one node after another.

mod gates;
mod progress;

use std::process::ExitCode;
use std::time::Duration;

use rota_cib::value::parse_duration;

use super::ssh::HostShell;
use super::start_stop::TargetHosts;
use crate::args::{Command, CommandArgs};
use crate::client::Client;
use crate::error::Error;
use crate::output::quote;
use gates::{Gates, boot_id};
use progress::{InstanceCounts, Phase, Progress};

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
        |args| Maintenance::new(args)?.run(),
    ),
    Command::new(
        "cluster rolling abort",
        "",
        "End a rolling maintenance; a drained node stays in standby",
        abort,
    ),
];

/// Long enough for a server's boot, or for the state transfer of a database.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30 * 60);

const EXIT_UNFINISHED: u8 = 2;

/// ssh's exit code for a lost connection.
const SSH_DISCONNECTED: i32 = 255;

fn show_progress(_: &CommandArgs<'_>) -> Result<ExitCode, Error> {
    let progress = progress::read()?;
    if progress.is_empty() {
        out!("No rolling maintenance is in progress.");
        return Ok(ExitCode::SUCCESS);
    }
    progress.iter().for_each(|(node, phase)| out!("{node}: {}", phase.name()));
    Ok(ExitCode::from(EXIT_UNFINISHED))
}

fn abort(args: &CommandArgs<'_>) -> Result<(), Error> {
    let progress = progress::read()?;
    progress::replace(&progress, &Progress::new())?;
    for (node, phase) in progress {
        if matches!(phase, Phase::Draining(_) | Phase::Rebooting(..)) {
            out!("{node} stays in standby until: rota node unstandby {node}");
        }
    }
    show_progress(args).map(drop)
}

fn start(args: &CommandArgs<'_>) -> Result<(), Error> {
    if args.positionals().is_empty() && !args.has_option("--all") {
        return Err(Error::Usage("name the nodes, or use --all".to_owned()));
    }
    let mut maintenance = Maintenance::new(args)?;
    maintenance.require_action()?;
    if !maintenance.progress.is_empty() {
        return Err(Error::Refused(
            "a rolling maintenance is unfinished; use 'rota cluster rolling resume' or 'abort'"
                .to_owned(),
        ));
    }
    let local = maintenance.local_node().to_owned();
    let members =
        Vec::from_iter(maintenance.gates.initial.nodes.iter().map(|node| node.name.to_string()));
    let targets = TargetHosts::from_args(args, &local, &members)?;
    let nodes = targets.other_hosts.into_iter().chain(targets.includes_local.then_some(local));
    maintenance.progress = nodes.map(|node| (node, Phase::Queued)).collect();
    for node in maintenance.order() {
        maintenance.gates.check_before_drain(&node)?;
        maintenance.check_host(&node)?;
    }
    out!("Order: {}", maintenance.order().join(" "));
    if args.has_option("--dry-run") {
        return Ok(());
    }
    progress::replace(&Progress::new(), &maintenance.progress)?;
    maintenance.run()
}

struct Maintenance<'a> {
    command: Option<&'a str>,
    reboot: bool,
    gates: Gates,
    progress: Progress,
}

impl<'a> Maintenance<'a> {
    fn new(args: &CommandArgs<'a>) -> Result<Self, Error> {
        let command = args.value("--command");
        if command.is_some_and(|command| command.trim().is_empty()) {
            return Err(Error::Usage("--command must not be empty".to_owned()));
        }
        let parse = |text| parse_duration(text).ok_or_else(|| Error::invalid_duration(text));
        let timeout = args.value("--timeout").map_or(Ok(DEFAULT_TIMEOUT), parse)?;
        let mut client = Client::connect()?;
        client.catch_up()?;
        let gates = Gates { initial: client.status()?, timeout, force: args.has_option("--force") };
        Ok(Self {
            command,
            reboot: args.has_option("--reboot"),
            gates,
            progress: progress::read()?,
        })
    }

    fn local_node(&self) -> &str {
        self.gates.initial.via.as_str()
    }

    fn require_action(&self) -> Result<(), Error> {
        match self.command.is_some() || self.reboot {
            true => Ok(()),
            false => Err(Error::Usage("give --command COMMAND, --reboot or both".to_owned())),
        }
    }

    /// The unfinished nodes. An interrupted one is first, and this one is last, because its reboot ends the command.
    fn order(&self) -> Vec<String> {
        let mut nodes = Vec::from_iter(&self.progress);
        nodes.sort_by_key(|(node, phase)| (**phase == Phase::Queued, *node == self.local_node()));
        nodes.into_iter().map(|(node, _)| node.clone()).collect()
    }

    fn shell(&self, node: &str) -> Result<HostShell, Error> {
        if node == self.local_node() { Ok(HostShell::Local) } else { HostShell::connect(node) }
    }

    /// Checks that the host is reachable, and would rejoin after a reboot.
    fn check_host(&self, node: &str) -> Result<(), Error> {
        let shell = self.shell(node)?;
        if self.reboot && !shell.run("systemctl --quiet is-enabled rotad")?.success() {
            return Err(Error::Refused(format!(
                "{node} does not start rotad at boot; run: rota cluster enable {node}"
            )));
        }
        Ok(())
    }

    fn run(mut self) -> Result<(), Error> {
        let order = self.order();
        for (at, node) in order.iter().enumerate() {
            out!("{node} ({} of {})", at + 1, order.len());
            self.maintain(node).inspect_err(|_| {
                eprintln!("The rolling maintenance has stopped at {node}. Fix the cause, then run 'rota cluster rolling resume' with the same options.");
            })?;
            if self.progress.contains_key(node) {
                // This host is rebooting.
                return Ok(());
            }
        }
        out!("The rolling maintenance is complete.");
        Ok(())
    }

    fn set_phase(&mut self, node: &str, phase: Option<Phase>) -> Result<(), Error> {
        let name = phase.as_ref().map_or("done", Phase::name);
        let mut new = self.progress.clone();
        new.remove(node);
        new.extend(phase.map(|phase| (node.to_owned(), phase)));
        progress::replace(&self.progress, &new)?;
        self.progress = new;
        out!("  {name}");
        Ok(())
    }

    fn maintain(&mut self, node: &str) -> Result<(), Error> {
        while let Some(phase) = self.progress.get(node).cloned() {
            match phase {
                Phase::Queued => {
                    self.require_action()?;
                    self.check_host(node)?;
                    self.set_phase(
                        node,
                        Some(Phase::Draining(self.gates.check_before_drain(node)?)),
                    )?;
                }
                Phase::Draining(counts) => {
                    self.require_action()?;
                    self.work_on(node, counts)?;
                    if self.reboot && node == self.local_node() {
                        break;
                    }
                }
                Phase::Rebooting(counts, boot) => {
                    self.gates.wait_until_rebooted(node, &boot)?;
                    self.set_phase(node, Some(Phase::Recovering(counts)))?;
                }
                Phase::Recovering(counts) => {
                    self.gates.wait_until_recovered(node, counts)?;
                    self.set_phase(node, None)?;
                }
            }
        }
        Ok(())
    }

    /// Runs the command and requests the reboot, each only on a drained node.
    fn work_on(&mut self, node: &str, counts: InstanceCounts) -> Result<(), Error> {
        let mut status = self.gates.wait_until_drained(node)?;
        let shell = self.shell(node)?;
        if let Some(command) = self.command {
            // Detects an abort during the wait.
            progress::replace(&self.progress, &self.progress)?;
            out!("  running the command");
            let result =
                shell.run(&format!("env ROTA_NODE={} sh -c {}", quote(node), quote(command)))?;
            if !result.success() {
                return Err(Error::Unsettled(format!("the command failed on {node} ({result})")));
            }
            status = self.gates.wait_until_drained(node)?;
        }
        if !self.reboot {
            return self.set_phase(node, Some(Phase::Recovering(counts)));
        }
        let boot = boot_id(&status, node)
            .ok_or_else(|| Error::Unsettled(format!("{node} reports no boot id")))?;
        self.set_phase(node, Some(Phase::Rebooting(counts, boot.to_owned())))?;
        if node == self.local_node() {
            self.hand_over();
        }
        let result = shell.run("systemctl reboot")?;
        // The shutdown may end the connection or the shell first.
        if matches!(result.code(), None | Some(0 | SSH_DISCONNECTED)) {
            return Ok(());
        }
        self.set_phase(node, Some(Phase::Draining(counts)))?;
        Err(Error::Unsettled(format!("'systemctl reboot' failed on {node} ({result})")))
    }

    /// Has another member wait for this node and restore it.
    fn hand_over(&self) {
        let resume = format!(
            "systemd-run --quiet --collect --unit rota-rolling rota cluster rolling resume --timeout {}{}",
            self.gates.timeout.as_secs(),
            if self.gates.force { " --force" } else { "" }
        );
        let starts_on = |peer: &&str| {
            self.shell(peer)
                .and_then(|shell| shell.run(&resume))
                .is_ok_and(|result| result.success())
        };
        let members = self
            .gates
            .initial
            .nodes
            .iter()
            .filter(|node| node.state.is_member())
            .map(|node| node.name.as_str());
        match members.filter(|peer| *peer != self.local_node()).find(starts_on) {
            Some(peer) => out!(
                "This host reboots now, and {peer} restores it. Follow that there: journalctl -fu rota-rolling"
            ),
            None => out!(
                "This host reboots now. No other node could take over, so afterwards run: rota cluster rolling resume"
            ),
        }
    }
}
