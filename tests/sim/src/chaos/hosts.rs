//! What happens to hosts, their daemons, their stores and their clocks.

use rota_raft::LogStore as _;

use crate::bmc::BmcBehaviour;
use crate::chaos::FaultEvent;
use crate::client::ClientAction;
use crate::clock::{MS, SECOND, Time};
use crate::world::{SimEvent, World};

/// How long a removal may take to be committed and to change the voters.
const REMOVAL_TIMEOUT: Time = 15 * SECOND;

impl World {
    pub(super) fn inject_power_cut(&mut self, host: usize) {
        match self.rng.below(10) {
            // All at once.
            0 => {
                for host in 0..self.hosts.len() {
                    self.power_off(host);
                    let downtime = self.rng.between(SECOND, 30 * SECOND);
                    self.schedule(downtime, SimEvent::Undo(FaultEvent::PowerOn(host)));
                }
            }
            // In the middle of a write.
            1..=3 => {
                let calls = self.rng.below(6);
                self.log(format!("* disk of {} will fail soon", self.name(host)));
                self.hosts[host].disk.log.fail_after(calls);
            }
            // The BMC loses power too.
            4 => {
                self.hosts[host].bmc = BmcBehaviour::Dead;
                self.power_off(host);
                let downtime = self.rng.between(5 * SECOND, 60 * SECOND);
                if self.rng.chance(500) {
                    self.schedule(downtime / 2, SimEvent::Client(ClientAction::Confirm(host)));
                }
                self.schedule(downtime, SimEvent::Undo(FaultEvent::PowerOn(host)));
                // The BMC is not repaired while the host works.
                let dead = downtime + self.random_duration();
                self.schedule(dead, SimEvent::Undo(FaultEvent::Card(host)));
            }
            _ => {
                self.power_off(host);
                let downtime = self.random_duration();
                self.schedule(downtime, SimEvent::Undo(FaultEvent::PowerOn(host)));
            }
        }
    }

    pub(super) fn inject_daemon_crash(&mut self, host: usize) {
        let restart_delay = match self.rng.below(3) {
            0 => self.rng.between(20 * MS, 300 * MS),
            1 => self.rng.between(300 * MS, 2 * SECOND),
            _ => self.rng.between(SECOND, 20 * SECOND),
        };
        if self.rng.chance(400) {
            let effects = u32::try_from(self.rng.between(1, 60)).unwrap_or(1);
            if let Some(daemon) = &mut self.hosts[host].daemon {
                daemon.crash_after = Some(effects);
            }
        } else {
            self.crash(host, restart_delay);
        }
    }

    pub(super) fn inject_pause(&mut self, host: usize) {
        let duration = self.random_duration();
        if self.rng.chance(300) {
            self.hang(host, duration);
        } else {
            self.pause(host, duration);
        }
    }

    pub(super) fn inject_admin_action(&mut self, host: usize) {
        let duration = self.random_duration();
        match self.rng.below(5) {
            0 => {
                self.run_client_action(ClientAction::Standby(host, true));
                self.schedule(duration, SimEvent::Client(ClientAction::Standby(host, false)));
            }
            // The whole cluster is stopped, and not all come back at once.
            1 if duration.is_multiple_of(3) => {
                for host in 0..self.hosts.len() {
                    self.run_client_action(ClientAction::Leave(host));
                    let away = 5 * SECOND + duration * (host as u64 + 1) / 2;
                    self.schedule(away, SimEvent::Undo(FaultEvent::Return(host)));
                }
            }
            1 => {
                self.run_client_action(ClientAction::Leave(host));
                self.schedule(duration + 5 * SECOND, SimEvent::Undo(FaultEvent::Return(host)));
            }
            2 => {
                self.run_client_action(ClientAction::Fence(host));
                self.maybe_cancel_fencing(host);
            }
            3 => {
                self.run_client_action(ClientAction::SwitchOff(host));
                self.maybe_cancel_fencing(host);
                self.schedule(duration + 20 * SECOND, SimEvent::Undo(FaultEvent::PowerOn(host)));
            }
            _ => self.run_client_action(ClientAction::Cleanup(0)),
        }
    }

    /// May withdraw a fencing request, during the device operation or after failed rounds.
    fn maybe_cancel_fencing(&mut self, host: usize) {
        if self.profile.regrets && self.rng.chance(500) {
            let within = if self.rng.chance(600) { SECOND / 4 } else { 10 * SECOND };
            let after = self.rng.between(1, within);
            self.schedule(after, SimEvent::Client(ClientAction::CancelFencing(host)));
        }
    }

    /// Deletes a store while its daemon is down, if all others are intact. The log cannot survive several losses at
    /// once.
    pub(super) fn inject_store_loss(&mut self, host: usize) {
        let voter_count = rota_engine::report::votes::odd_voter_count(self.hosts.len());
        let all_vote = self.leaders().first().is_some_and(|(leader, _)| {
            self.hosts[*leader].daemon.as_ref().is_some_and(|daemon| {
                let members = daemon.node.members();
                let has_its_store = |host: &crate::host::Host| {
                    members.stores.get(&host.id) == Some(&host.disk.log.id())
                };
                members.voters.len() == voter_count
                    && members.voters.len() + members.learners.len() == self.hosts.len()
                    && !members.is_joint()
                    && self.hosts.iter().all(has_its_store)
            })
        });
        // A node that does not know yet that it votes again cannot replace the lost vote.
        let knows = |host: &crate::host::Host| {
            host.daemon.as_ref().is_none_or(|d| d.node.members().voters.len() == voter_count)
        };
        // A removal may leave two voters, both of whose logs are needed.
        let is_removing = self.client.removal_at.is_some_and(|at| self.now < at + REMOVAL_TIMEOUT);
        let all_vote = all_vote && self.hosts.iter().all(knows);
        let others_up = (0..self.hosts.len())
            .all(|other| other == host || self.hosts[other].is_working(self.now));
        // With two nodes, a reboot of the peer before the resynchronisation would need `cluster recover`.
        let is_pair = self.hosts.len() == 2;
        if is_pair || is_removing || !all_vote || !others_up || self.hosts[host].boot.is_none() {
            return;
        }
        self.log(format!("* {} loses its store", self.name(host)));
        let restart_delay = self.rng.between(200 * MS, 10 * SECOND);
        if self.hosts[host].daemon.is_some() {
            self.crash(host, restart_delay);
        }
        // Stores are numbered by the clock, which may be years behind or ahead.
        let number = self.now / MS;
        let id = match number % 3 {
            1 if self.setup.pieces.is_some() => 1 + number / 10_000,
            2 if self.setup.pieces.is_some() => 1_000_000_000 + number,
            _ => 1_000_000 + number,
        };
        self.hosts[host].disk.log.wipe(id);
    }

    /// Arms a fault that hits the DC during the next promotion or fencing.
    pub(super) fn arm_dc_fault(&mut self) {
        self.log("* something will happen to the DC at the wrong moment".into());
        self.dc_fault_armed = true;
    }

    /// Triggers that fault, because a promotion or a fencing has begun.
    pub(crate) fn trigger_dc_fault(&mut self) {
        if std::mem::take(&mut self.dc_fault_armed) {
            let soon = self.rng.between(0, 400 * MS);
            self.schedule(soon, SimEvent::Undo(FaultEvent::Ambush));
        }
    }

    /// Sometimes kills the daemon that has just sent a power-off.
    pub(crate) fn maybe_kill_fence_executor(&mut self, executor: usize) {
        if !(self.profile.drivers && self.rng.chance(150)) {
            return self.trigger_dc_fault();
        }
        let soon = self.rng.between(0, 400 * MS);
        self.schedule(soon, SimEvent::Undo(FaultEvent::KillDriver(executor)));
    }

    pub(super) fn inject_dc_fault(&mut self) {
        let Some(&(dc, _)) = self.leaders().first().filter(|_| !self.calm) else { return };
        let duration = self.random_duration();
        match self.rng.below(5) {
            0 => {
                self.power_off(dc);
                self.schedule(duration, SimEvent::Undo(FaultEvent::PowerOn(dc)));
            }
            1 => self.crash(dc, 300 * MS),
            2 => self.pause(dc, duration),
            3 => self.hang(dc, duration),
            _ => {
                self.run_client_action(ClientAction::Leave(dc));
                self.schedule(duration + 5 * SECOND, SimEvent::Undo(FaultEvent::Return(dc)));
            }
        }
    }

    /// How long a daemon that starts now needs to open its log. Its heartbeats begin before.
    pub(crate) fn log_open_delay(&mut self) -> Time {
        let is_large =
            self.client.configured && !self.calm && self.profile.logs > 0 && self.rng.chance(300);
        if is_large { self.rng.between(100 * MS, 10 * SECOND) } else { 0 }
    }

    /// Empties `/run` while the daemon is down, which loses its runtime state and its agents' results.
    pub(super) fn inject_runtime_state_loss(&mut self, host: usize) {
        if self.hosts[host].daemon.is_none() {
            return;
        }
        let restart_delay = self.rng.between(200 * MS, 6 * SECOND);
        self.lose_runtime_state(host, restart_delay);
    }

    /// Kills the daemon and its agents, empties `/run`, and restarts the daemon after `restart_delay`.
    pub fn lose_runtime_state(&mut self, host: usize, restart_delay: Time) {
        self.crash(host, restart_delay);
        self.log(format!("* /run of {} is emptied", self.name(host)));
        self.hosts[host].has_lost_memory = true;
        let run = &mut self.hosts[host].run;
        run.memory = None;
        let failed = run.services.kill_all_runs(&mut self.rng);
        for resource in failed {
            self.record_failure(host, &resource);
        }
    }

    /// Makes a host's wall clock jump.
    pub(super) fn inject_clock_jump(&mut self, host: usize) {
        let spans = [5, 90, 3_700, 5 * 3_600, 400 * 86_400];
        let duration = spans[self.rng.index(spans.len())];
        let by = if self.rng.chance(500) { duration } else { -duration };
        let back_to_truth = self.rng.chance(300);
        let offset = &mut self.hosts[host].run.services.wall_is_fast;
        *offset = if back_to_truth { 0 } else { *offset + by };
        let offset = *offset;
        self.log(format!("* wall clock of {} is {offset} s fast now", self.name(host)));
    }
}
