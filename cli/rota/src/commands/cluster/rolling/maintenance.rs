//! Takes each node through its phases, as the owner of the job.

use std::time::Duration;

use rota_cib::change::sanitize_exit_reason;
use rota_cib::value::parse_duration;
use rota_client::client::Client;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_protocol::rolling::{RollingCheckpoint, RollingResult};
use rota_status::Status;

use super::super::ssh::HostShell;
use super::gates::{Gates, boot_id, not_installed};
use super::host;
use super::lease::Lease;
use super::progress::{self, InstanceCounts, Phase, Progress};

/// Long enough for a server's boot, or for the state transfer of a database.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30 * 60);

/// ssh's exit code for a lost connection.
const SSH_DISCONNECTED: i32 = 255;

pub(super) struct Maintenance<'a> {
    command: Option<&'a str>,
    reboot: bool,
    gates: Gates,
    progress: Progress,
}

impl<'a> Maintenance<'a> {
    pub fn new(args: &CommandArgs<'a>) -> Result<Self, Error> {
        let command = args.value("--command");
        if command.is_some_and(|command| command.trim().is_empty()) {
            return Err(Error::Usage("--command must not be empty".to_owned()));
        }
        let parse = |text| parse_duration(text).ok_or_else(|| Error::invalid_duration(text));
        let timeout = args.value("--timeout").map_or(Ok(DEFAULT_TIMEOUT), parse)?;
        let mut client = Client::connect()?;
        client.catch_up()?;
        let (force, reboot) = (args.has_option("--force"), args.has_option("--reboot"));
        if reboot && std::env::var_os(rota_client::host::SANDBOX_HOST_VAR).is_some() {
            return Err(Error::Refused(
                "--reboot would reboot the machine that runs the sandbox".to_owned(),
            ));
        }
        // For a drain that an earlier runner has begun.
        let down = if force { client.health(false)?.unavailable } else { Vec::new() };
        let given_up = down.into_iter().map(|service| service.resource).collect();
        let gates = Gates { initial: client.status()?, timeout, force, given_up, lease: None };
        Ok(Self { command, reboot, gates, progress: Progress::new() })
    }

    /// The status when the command began.
    pub const fn status(&self) -> &Status {
        &self.gates.initial
    }

    /// Checks every node of a new maintenance, and prints their order.
    pub fn plan(&mut self, nodes: impl Iterator<Item = String>) -> Result<(), Error> {
        self.progress = nodes.map(|node| (node, Phase::Queued)).collect();
        for node in self.order() {
            self.gates.check_before_drain(&node)?;
            self.check_host(&node)?;
        }
        out!("Order: {}", self.order().join(" "));
        Ok(())
    }

    /// Runs the planned maintenance.
    pub fn start(self) -> Result<(), Error> {
        self.run_as_owner(|this| progress::replace(&Progress::new(), &this.progress))
    }

    /// Continues the stored maintenance.
    pub fn resume(mut self) -> Result<(), Error> {
        self.progress = progress::read()?;
        if self.progress.is_empty() {
            out!("The rolling maintenance is complete.");
            return Ok(());
        }
        if self.progress.values().any(|it| matches!(it, Phase::Queued | Phase::Draining(_))) {
            self.require_action()?;
        }
        // The previous owner may have advanced before it ended.
        self.run_as_owner(|this| progress::read().map(|stored| this.progress = stored))
    }

    fn run_as_owner(
        mut self,
        prepare: impl FnOnce(&mut Self) -> Result<(), Error>,
    ) -> Result<(), Error> {
        self.gates.lease = Some(Lease::claim(self.status().via.clone())?);
        let result = prepare(&mut self).and_then(|()| self.run());
        self.end(match &result {
            Ok(()) => RollingResult::Complete,
            Err(error) => RollingResult::Failed(sanitize_exit_reason(&error.to_string())),
        });
        result
    }

    fn end(&self, result: RollingResult) {
        if let Some(lease) = &self.gates.lease {
            lease.end(result);
        }
    }

    fn checkpoint(&self, node: &str) -> Option<RollingCheckpoint> {
        self.gates.lease.as_ref()?.checkpoint(node)
    }

    /// Records a checkpoint. What the node lacked is kept from an earlier one, if the node has been drained already.
    fn record(&self, node: &str, is_modified: bool) -> Result<(), Error> {
        let is_drained = self.progress.get(node) != Some(&Phase::Queued);
        let not_installed = match self.checkpoint(node).filter(|_| is_drained) {
            Some(earlier) => earlier.not_installed,
            None => not_installed(node)?,
        };
        let checkpoint = RollingCheckpoint { node: node.into(), is_modified, not_installed };
        self.gates.lease.iter().try_for_each(|lease| lease.record(Some(checkpoint.clone())))
    }

    fn local_node(&self) -> &str {
        self.gates.initial.via.as_str()
    }

    pub fn require_action(&self) -> Result<(), Error> {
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
        host::shell(node, self.local_node())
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

    fn run(&mut self) -> Result<(), Error> {
        let order = self.order();
        for (at, node) in order.iter().enumerate() {
            out!("{node} ({} of {})", at + 1, order.len());
            self.maintain(node).inspect_err(|error| {
                if matches!(error, Error::Stale(_)) {
                    return;
                }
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
        self.gates.lease.iter().try_for_each(Lease::confirm)?;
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
                    let counts = self.gates.check_before_drain(node)?;
                    self.record(node, false)?;
                    self.set_phase(node, Some(Phase::Draining(counts)))?;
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
                    self.end_standby(node, counts)?;
                }
                Phase::Recovering(counts) => {
                    self.gates.wait_until_recovered(node, counts)?;
                    self.set_phase(node, None)?;
                }
            }
        }
        Ok(())
    }

    /// Waits for the drain, and undoes it if it takes a service down while the node is still unmodified.
    fn drain(&mut self, node: &str) -> Result<Status, Error> {
        let cause = match self.gates.wait_until_drained(node) {
            Err(error) if self.checkpoint(node).is_some_and(|it| !it.is_modified) => error,
            result => return result,
        };
        let Ok(Some(outage)) = self.gates.find_outage() else { return Err(cause) };
        out!("  undoing the drain: {outage}");
        self.set_phase(node, Some(Phase::Queued))?;
        let outcome = match self.gates.wait_until_restored()? {
            Some(outage) => format!("{outage} nevertheless"),
            None => "the services run again".to_owned(),
        };
        Err(Error::Unsettled(format!(
            "the drain of {node} caused an outage and was undone; {outcome}. Cause: {cause}"
        )))
    }

    /// Returns an updated node to service, if it can still run its resources.
    fn end_standby(&mut self, node: &str, counts: InstanceCounts) -> Result<(), Error> {
        self.record(node, true)?;
        let missing_before = self.checkpoint(node).map(|it| it.not_installed).unwrap_or_default();
        self.gates.check_software(node, &missing_before)?;
        self.set_phase(node, Some(Phase::Recovering(counts)))
    }

    /// Runs the command and requests the reboot, each only on a drained node.
    fn work_on(&mut self, node: &str, counts: InstanceCounts) -> Result<(), Error> {
        let mut status = self.drain(node)?;
        let shell = self.shell(node)?;
        let is_resumed = self.checkpoint(node).is_none_or(|it| it.is_modified);
        self.record(node, true)?;
        if let Some(command) = self.command {
            // Detects an abort where there is no job.
            progress::replace(&self.progress, &self.progress)?;
            out!("  running the command");
            host::run_command(&shell, node, command)?;
            status = self.gates.wait_until_drained(node)?;
        } else if is_resumed {
            // An earlier runner may have had a command.
            host::wait_for_command(&shell)?;
        }
        if !self.reboot {
            return self.end_standby(node, counts);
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
        self.end(RollingResult::HandedOver);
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
