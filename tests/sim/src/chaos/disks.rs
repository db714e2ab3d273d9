//! Disk faults, on one host or on several that share their storage.

use crate::chaos::Undo;
use crate::client::Step;
use crate::clock::{MS, SECOND, Time};
use crate::world::{What, World};

impl World {
    pub(crate) fn strike_disk(&mut self, host: usize) {
        let span = self.some_while();
        // Sometimes it takes an operator a while to react.
        let span = if self.rng.chance(50) { span + 150 * SECOND } else { span };
        let all = self.hosts.len();
        let count = [1, 1, all / 2 + 1, all][self.rng.index(4)];
        let kind = self.rng.below(4);
        let takes = [30 * MS, 200 * MS, 900 * MS][self.rng.index(3)];
        for host in (host..host + count).map(|host| host % all) {
            match kind {
                0 => self.disk_full(host, true),
                1 => self.disk_slow(host, takes),
                2 => self.disk_stalls(host),
                _ => self.disk_fails_syncs(host),
            }
            let lag = self.rng.between(0, SECOND);
            self.later(span + lag, What::Undo(Undo::Disk(host)));
        }
        self.client_step(Step::Change);
    }

    /// The disk of a host has no space for its log, or has space again.
    pub fn disk_full(&mut self, host: usize, full: bool) {
        self.tell(format!("* disk of {} is full: {full}", self.name(host)));
        self.hosts[host].disk.log.fill(full);
        self.note_outsiders();
    }

    /// Each sync of a host takes this long.
    pub fn disk_slow(&mut self, host: usize, takes: Time) {
        self.tell(format!("* fsync of {} takes {} ms", self.name(host), takes / MS));
        self.hosts[host].disk.log.slow(takes);
        self.note_outsiders();
    }

    /// No sync of a host completes until [`Self::disk_recovers`].
    pub fn disk_stalls(&mut self, host: usize) {
        self.tell(format!("* disk of {} stalls", self.name(host)));
        self.hosts[host].disk.log.slow(Time::MAX);
    }

    /// The syncs of a host fail, and leave their pages readable in the cache.
    pub fn disk_fails_syncs(&mut self, host: usize) {
        self.tell(format!("* fsync of {} fails", self.name(host)));
        self.hosts[host].disk.log.fail_syncs(true);
    }

    /// Ends all faults of a disk. In runs with disk faults, healthy syncs take time too.
    pub fn disk_recovers(&mut self, host: usize) {
        let log = self.hosts[host].disk.log.clone();
        if log.is_ill() {
            self.tell(format!("* disk of {} recovers", self.name(host)));
        }
        log.fill(false);
        log.fail_syncs(false);
        log.slow(if self.profile.disk > 0 { (1 + host as Time) * MS } else { 0 });
    }
}
