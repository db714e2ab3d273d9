//! What happens to hosts, their daemons, their stores and their clocks.

use rota_replica::LogStore as _;

use crate::chaos::Undo;
use crate::client::Step;
use crate::clock::{MS, SECOND, Time};
use crate::fence::Mood;
use crate::world::{What, World};

/// How long a removal may take to be committed and to change the voters.
const REMOVED_WITHIN: Time = 15 * SECOND;

impl World {
    pub(super) fn strike_power(&mut self, host: usize) {
        match self.rng.below(10) {
            // All at once.
            0 => {
                for host in 0..self.hosts.len() {
                    self.power_off(host);
                    let dark = self.rng.between(SECOND, 30 * SECOND);
                    self.later(dark, What::Undo(Undo::PowerOn(host)));
                }
            }
            // In the middle of a write.
            1..=3 => {
                let calls = self.rng.below(6);
                self.tell(format!("* disk of {} will fail soon", self.name(host)));
                self.hosts[host].disk.log.fail_after(calls);
            }
            // The BMC loses power too.
            4 => {
                self.hosts[host].card = Mood::Dead;
                self.power_off(host);
                let dark = self.rng.between(5 * SECOND, 60 * SECOND);
                if self.rng.chance(500) {
                    self.later(dark / 2, What::Client(Step::Confirm(host)));
                }
                self.later(dark, What::Undo(Undo::PowerOn(host)));
                // The BMC is not repaired while the host works.
                let dead = dark + self.some_while();
                self.later(dead, What::Undo(Undo::Card(host)));
            }
            _ => {
                self.power_off(host);
                let dark = self.some_while();
                self.later(dark, What::Undo(Undo::PowerOn(host)));
            }
        }
    }

    pub(super) fn strike_daemon(&mut self, host: usize) {
        let again = match self.rng.below(3) {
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
            self.crash(host, again);
        }
    }

    pub(super) fn strike_pause(&mut self, host: usize) {
        let span = self.some_while();
        if self.rng.chance(300) {
            self.hang(host, span);
        } else {
            self.pause(host, span);
        }
    }

    pub(super) fn strike_admin(&mut self, host: usize) {
        let span = self.some_while();
        match self.rng.below(5) {
            0 => {
                self.client_step(Step::Standby(host, true));
                self.later(span, What::Client(Step::Standby(host, false)));
            }
            // The whole cluster is stopped, and not all come back at once.
            1 if span.is_multiple_of(3) => {
                for host in 0..self.hosts.len() {
                    self.client_step(Step::Leave(host));
                    let away = 5 * SECOND + span * (host as u64 + 1) / 2;
                    self.later(away, What::Undo(Undo::Return(host)));
                }
            }
            1 => {
                self.client_step(Step::Leave(host));
                self.later(span + 5 * SECOND, What::Undo(Undo::Return(host)));
            }
            2 => {
                self.client_step(Step::Fence(host));
                self.regret(host);
            }
            3 => {
                self.client_step(Step::SwitchOff(host));
                self.regret(host);
                self.later(span + 20 * SECOND, What::Undo(Undo::PowerOn(host)));
            }
            _ => self.client_step(Step::Cleanup(0)),
        }
    }

    /// May withdraw a fencing request, during the device operation or after failed rounds.
    fn regret(&mut self, host: usize) {
        if self.profile.regrets && self.rng.chance(500) {
            let within = if self.rng.chance(600) { SECOND / 4 } else { 10 * SECOND };
            let after = self.rng.between(1, within);
            self.later(after, What::Client(Step::TakeBack(host)));
        }
    }

    /// Deletes a store while its daemon is down, if all others are intact. The log cannot survive several losses at
    /// once.
    pub(super) fn strike_store(&mut self, host: usize) {
        let all_vote = self.leaders().first().is_some_and(|(leader, _)| {
            self.hosts[*leader].daemon.as_ref().is_some_and(|daemon| {
                let members = daemon.node.members();
                let has_its_store = |host: &crate::host::Host| {
                    members.stores.get(&host.id) == Some(&host.disk.log.id())
                };
                members.voters.len() == self.hosts.len()
                    && !members.is_joint()
                    && self.hosts.iter().all(has_its_store)
            })
        });
        // A node that does not know yet that it votes again cannot replace the lost vote.
        let knows = |host: &crate::host::Host| {
            host.daemon.as_ref().is_none_or(|d| d.node.members().voters.len() == self.hosts.len())
        };
        // A removal may leave two voters, both of whose logs are needed.
        let is_removing = self.client.removal_at.is_some_and(|at| self.now < at + REMOVED_WITHIN);
        let all_vote = all_vote && self.hosts.iter().all(knows);
        let others_up = (0..self.hosts.len())
            .all(|other| other == host || self.hosts[other].is_working(self.now));
        // With two nodes, a reboot of the peer before the resynchronisation would need `cluster recover`.
        let is_pair = self.hosts.len() == 2;
        if is_pair || is_removing || !all_vote || !others_up || self.hosts[host].boot.is_none() {
            return;
        }
        self.tell(format!("* {} loses its store", self.name(host)));
        let again = self.rng.between(200 * MS, 10 * SECOND);
        if self.hosts[host].daemon.is_some() {
            self.crash(host, again);
        }
        // Stores are numbered by the clock, which may be years behind or ahead.
        let number = self.now / MS;
        let id = match number % 3 {
            1 if self.setup.pieces.is_some() => 1 + number / 10_000,
            2 if self.setup.pieces.is_some() => 1_000_000_000 + number,
            _ => 1_000_000 + number,
        };
        self.hosts[host].disk.log.lose(id);
    }

    /// Arms a fault that hits the DC during the next promotion or fencing.
    pub(super) fn lie_in_wait(&mut self) {
        self.tell("* something will happen to the DC at the wrong moment".into());
        self.ambush = true;
    }

    /// Triggers that fault, because a promotion or a fencing has begun.
    pub(crate) fn spring(&mut self) {
        if std::mem::take(&mut self.ambush) {
            let soon = self.rng.between(0, 400 * MS);
            self.later(soon, What::Undo(Undo::Ambush));
        }
    }

    /// Sometimes kills the daemon that has just sent a power-off.
    pub(crate) fn spring_on_driver(&mut self, driver: usize) {
        if !(self.profile.drivers && self.rng.chance(150)) {
            return self.spring();
        }
        let soon = self.rng.between(0, 400 * MS);
        self.later(soon, What::Undo(Undo::KillDriver(driver)));
    }

    pub(super) fn strike_dc(&mut self) {
        let Some(&(dc, _)) = self.leaders().first().filter(|_| !self.calm) else { return };
        let span = self.some_while();
        match self.rng.below(5) {
            0 => {
                self.power_off(dc);
                self.later(span, What::Undo(Undo::PowerOn(dc)));
            }
            1 => self.crash(dc, 300 * MS),
            2 => self.pause(dc, span),
            3 => self.hang(dc, span),
            _ => {
                self.client_step(Step::Leave(dc));
                self.later(span + 5 * SECOND, What::Undo(Undo::Return(dc)));
            }
        }
    }

    /// How long a daemon that starts now needs to open its log. Its heartbeats begin before.
    pub(crate) fn opens_for(&mut self) -> Time {
        let is_large =
            self.client.configured && !self.calm && self.profile.logs > 0 && self.rng.chance(300);
        if is_large { self.rng.between(100 * MS, 10 * SECOND) } else { 0 }
    }

    /// Empties `/run` while the daemon is down, which loses its runtime state and its agents' results.
    pub(super) fn strike_memory(&mut self, host: usize) {
        if self.hosts[host].daemon.is_none() {
            return;
        }
        let again = self.rng.between(200 * MS, 6 * SECOND);
        self.lose_runtime_state(host, again);
    }

    /// Kills the daemon and its agents, empties `/run`, and restarts the daemon after `again`.
    pub fn lose_runtime_state(&mut self, host: usize, again: Time) {
        self.crash(host, again);
        self.tell(format!("* /run of {} is emptied", self.name(host)));
        self.hosts[host].has_lost_memory = true;
        let run = &mut self.hosts[host].run;
        run.memory = None;
        let harmed = run.services.lose_all(&mut self.rng);
        for resource in harmed {
            self.harmed(host, &resource);
        }
    }

    /// Makes a host's wall clock jump.
    pub(super) fn strike_wall(&mut self, host: usize) {
        let spans = [5, 90, 3_700, 5 * 3_600, 400 * 86_400];
        let span = spans[self.rng.index(spans.len())];
        let by = if self.rng.chance(500) { span } else { -span };
        let back_to_truth = self.rng.chance(300);
        let fast = &mut self.hosts[host].run.services.wall_is_fast;
        *fast = if back_to_truth { 0 } else { *fast + by };
        let fast = *fast;
        self.tell(format!("* wall clock of {} is {fast} s fast now", self.name(host)));
    }
}
