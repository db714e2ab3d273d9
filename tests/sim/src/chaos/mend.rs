//! Ends faults.

use crate::admin::Deed;
use crate::chaos::Undo;
use crate::client::Step;
use crate::clock::{MS, SECOND};
use crate::fence::Mood;
use crate::world::{What, World};

impl World {
    pub(crate) fn undo(&mut self, undo: Undo) {
        match undo {
            Undo::PowerOn(host) => {
                let boots_for = self.rng.between(2 * SECOND, 10 * SECOND);
                self.power_on(host, boots_for);
            }
            Undo::Mend(from, to) => self.net.cut(from, to, false),
            Undo::Weather => {
                self.net.rough = false;
                for link in 0..self.net.links() {
                    for from in 0..self.hosts.len() {
                        for to in 0..self.hosts.len() {
                            let path = self.net.path(link, from, to);
                            *path = crate::net::Path { cut: path.cut, ..crate::net::Path::GOOD };
                        }
                    }
                }
            }
            Undo::Card(host) => self.hosts[host].card = Mood::Good,
            Undo::Packages => {
                for host in &mut self.hosts {
                    host.run.services.broken.clear();
                }
            }
            Undo::Ambush => self.strike_dc(),
            Undo::KillDriver(_) if self.calm => {}
            Undo::KillDriver(host) => self.crash(host, 300 * crate::clock::MS),
            Undo::Migration(source, target) => self.strike_migration(source, target),
            Undo::Meddle(piece, host) => self.meddle(piece, host),
            Undo::Member(host) => self.see_to_membership(host),
            Undo::Disk(host) => self.disk_recovers(host),
            Undo::Post(from, to) => *self.net.post(from, to) = crate::net::Post::GOOD,
            Undo::Kinds => self.loses = None,
            Undo::CardNet(host) => self.net.no_bmc[host] = false,
            Undo::Return(host) => {
                if self.hosts[host].departed {
                    self.hosts[host].departed = false;
                    self.start_daemon(host);
                }
            }
            Undo::Flap(a, b, left) => {
                let cut = left % 2 == 0 && left > 0 && !self.calm;
                self.net.cut(a, b, cut);
                self.net.cut(b, a, cut);
                self.note_outsiders();
                if left > 0 && !self.calm {
                    self.later(300 * MS, What::Undo(Undo::Flap(a, b, left - 1)));
                }
            }
        }
    }

    /// All faults end: everything is repaired and switched on.
    pub fn heal(&mut self) {
        self.calm = true;
        self.ambush = false;
        self.tell("* all faults end".into());
        self.net.heal();
        self.loses = None;
        self.expect_calm();
        for host in 0..self.hosts.len() {
            self.hosts[host].card = Mood::Good;
            // Otherwise a timed ban could outlast the run.
            self.hosts[host].run.services.wall_is_fast = 0;
            self.hosts[host].run.services.tricks.clear();
            self.hosts[host].run.services.broken.clear();
            self.hosts[host].paused_until = self.hosts[host].paused_until.min(self.now);
            self.hosts[host].hung_until = self.hosts[host].hung_until.min(self.now);
            self.later(0, What::Resume(host));
            self.later(0, What::Unhang(host));
            if let Some(daemon) = &mut self.hosts[host].daemon {
                daemon.crash_after = None;
            }
            // Cancel a pending disk failure.
            self.hosts[host].disk.log.fail_after(u64::MAX);
            self.later(0, What::Undo(Undo::Disk(host)));
            self.later(0, What::Undo(Undo::Return(host)));
            self.later(0, What::Undo(Undo::PowerOn(host)));
            // Also restart hosts that go down later; a shutdown may wait a minute for a slow BMC.
            for late in [20, 40, 60, 80] {
                self.later(late * SECOND, What::Undo(Undo::Return(host)));
                self.later(late * SECOND, What::Undo(Undo::PowerOn(host)));
            }
            if self.profile.members > 0 {
                for late in [5, 15, 25, 35, 45, 60] {
                    self.later(late * SECOND, What::Undo(Undo::Member(host)));
                }
            }
            for late in [10, 30, 50] {
                self.later(late * SECOND, What::Client(Step::Standby(host, false)));
            }
        }
        if self.setup.pieces.is_some() {
            for late in [5, 15, 31, 52] {
                self.later(late * SECOND, What::Admin(Deed::Restore));
                self.later(late * SECOND, What::Admin(Deed::Delete));
            }
        }
        for late in [35, 55] {
            self.later(late * SECOND, What::Client(Step::Cleanup(0)));
        }
    }
}
