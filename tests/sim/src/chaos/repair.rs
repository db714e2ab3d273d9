//! Ends faults.

use crate::admin::AdminAction;
use crate::bmc::BmcBehaviour;
use crate::chaos::FaultEvent;
use crate::client::ClientAction;
use crate::clock::{MS, SECOND};
use crate::world::{SimEvent, World};

impl World {
    pub(crate) fn on_fault_event(&mut self, event: FaultEvent) {
        match event {
            FaultEvent::PowerOn(host) if self.is_held_off(host) => {
                self.schedule(5 * SECOND, SimEvent::Undo(event))
            }
            FaultEvent::PowerOn(host) => {
                let boot_time = self.rng.between(2 * SECOND, 10 * SECOND);
                self.power_on(host, boot_time);
            }
            FaultEvent::Mend(from, to) => self.net.cut(from, to, false),
            FaultEvent::Weather => {
                self.net.rough = false;
                for link in 0..self.net.links() {
                    for from in 0..self.hosts.len() {
                        for to in 0..self.hosts.len() {
                            let path = self.net.path(link, from, to);
                            *path = crate::net::NetworkPath {
                                cut: path.cut,
                                ..crate::net::NetworkPath::HEALTHY
                            };
                        }
                    }
                }
            }
            FaultEvent::Card(host) => self.hosts[host].bmc = BmcBehaviour::Good,
            FaultEvent::ButtonHeld(host) => self.on_button_held(host),
            FaultEvent::Packages => {
                for host in &mut self.hosts {
                    host.run.services.broken.clear();
                }
            }
            FaultEvent::Ambush => self.inject_dc_fault(),
            FaultEvent::KillDriver(_) if self.calm => {}
            FaultEvent::KillDriver(host) => self.crash(host, 300 * crate::clock::MS),
            FaultEvent::Migration(source, target) => self.inject_migration_fault(source, target),
            FaultEvent::Meddle(spec, host) => self.disrupt_role_change(spec, host),
            FaultEvent::Member(host) => self.ensure_member(host),
            FaultEvent::Disk(host) => self.repair_disk(host),
            FaultEvent::Post(from, to) => {
                *self.net.message_faults_mut(from, to) = crate::net::MessageFaults::NONE
            }
            FaultEvent::Kinds => self.loses = None,
            FaultEvent::CardNet(host) => self.net.no_bmc[host] = false,
            FaultEvent::Return(host) => {
                if self.hosts[host].departed {
                    self.hosts[host].departed = false;
                    self.start_daemon(host);
                }
            }
            FaultEvent::Flap(a, b, left) => {
                let cut = left % 2 == 0 && left > 0 && !self.calm;
                self.net.cut(a, b, cut);
                self.net.cut(b, a, cut);
                self.record_fenceable_hosts();
                if left > 0 && !self.calm {
                    self.schedule(300 * MS, SimEvent::Undo(FaultEvent::Flap(a, b, left - 1)));
                }
            }
        }
    }

    /// All faults end: everything is repaired and switched on.
    pub fn heal(&mut self) {
        self.calm = true;
        self.dc_fault_armed = false;
        self.log("* all faults end".into());
        self.net.heal();
        self.loses = None;
        self.start_convergence_check();
        for host in 0..self.hosts.len() {
            self.hosts[host].bmc = BmcBehaviour::Good;
            // Otherwise a timed ban could outlast the run.
            self.hosts[host].run.services.wall_is_fast = 0;
            self.hosts[host].run.services.one_time_faults.clear();
            self.hosts[host].run.services.broken.clear();
            self.hosts[host].paused_until = self.hosts[host].paused_until.min(self.now);
            self.hosts[host].hung_until = self.hosts[host].hung_until.min(self.now);
            self.schedule(0, SimEvent::Resume(host));
            self.schedule(0, SimEvent::Unhang(host));
            if let Some(daemon) = &mut self.hosts[host].daemon {
                daemon.crash_after = None;
            }
            // Cancel a pending disk failure.
            self.hosts[host].disk.log.fail_after(u64::MAX);
            self.schedule(0, SimEvent::Undo(FaultEvent::Disk(host)));
            self.schedule(0, SimEvent::Undo(FaultEvent::Return(host)));
            self.schedule(0, SimEvent::Undo(FaultEvent::PowerOn(host)));
            // Also restart hosts that go down later; a shutdown may wait a minute for a slow BMC.
            for late in [20, 40, 60, 80] {
                self.schedule(late * SECOND, SimEvent::Undo(FaultEvent::Return(host)));
                self.schedule(late * SECOND, SimEvent::Undo(FaultEvent::PowerOn(host)));
            }
            if self.profile.members > 0 {
                for late in [5, 15, 25, 35, 45, 60] {
                    self.schedule(late * SECOND, SimEvent::Undo(FaultEvent::Member(host)));
                }
            }
            for late in [10, 30, 50] {
                self.schedule(late * SECOND, SimEvent::Client(ClientAction::Standby(host, false)));
            }
        }
        if self.setup.pieces.is_some() {
            for late in [5, 15, 31, 52] {
                self.schedule(late * SECOND, SimEvent::Admin(AdminAction::Restore));
                self.schedule(late * SECOND, SimEvent::Admin(AdminAction::Delete));
            }
        }
        for late in [35, 55] {
            self.schedule(late * SECOND, SimEvent::Client(ClientAction::Cleanup(0)));
        }
    }
}
