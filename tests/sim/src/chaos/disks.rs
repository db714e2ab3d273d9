//! Disk faults, on one host or on several that share their storage.

use crate::chaos::FaultEvent;
use crate::client::ClientAction;
use crate::clock::{MS, SECOND, Time};
use crate::world::{SimEvent, World};

impl World {
    pub(crate) fn inject_disk_fault(&mut self, host: usize) {
        let duration = self.random_duration();
        // Sometimes it takes an operator a while to react.
        let duration = if self.rng.chance(50) { duration + 150 * SECOND } else { duration };
        let all = self.hosts.len();
        let count = [1, 1, all / 2 + 1, all][self.rng.index(4)];
        let kind = self.rng.below(4);
        let latency = [30 * MS, 200 * MS, 900 * MS][self.rng.index(3)];
        for host in (host..host + count).map(|host| host % all) {
            match kind {
                0 => self.set_disk_full(host, true),
                1 => self.set_sync_latency(host, latency),
                2 => self.stall_disk(host),
                _ => self.fail_disk_syncs(host),
            }
            let lag = self.rng.between(0, SECOND);
            self.schedule(duration + lag, SimEvent::Undo(FaultEvent::Disk(host)));
        }
        self.run_client_action(ClientAction::Change);
    }

    /// The disk of a host has no space for its log, or has space again.
    pub fn set_disk_full(&mut self, host: usize, full: bool) {
        self.log(format!("* disk of {} is full: {full}", self.name(host)));
        self.hosts[host].disk.log.set_full(full);
        self.record_fenceable_hosts();
    }

    /// Each sync of a host takes this long.
    pub fn set_sync_latency(&mut self, host: usize, latency: Time) {
        self.log(format!("* fsync of {} takes {} ms", self.name(host), latency / MS));
        self.hosts[host].disk.log.set_sync_latency(latency);
        self.record_fenceable_hosts();
    }

    /// No sync of a host completes until [`Self::repair_disk`].
    pub fn stall_disk(&mut self, host: usize) {
        self.log(format!("* disk of {} stalls", self.name(host)));
        self.hosts[host].disk.log.set_sync_latency(Time::MAX);
    }

    /// The syncs of a host fail, and leave their pages readable in the cache.
    pub fn fail_disk_syncs(&mut self, host: usize) {
        self.log(format!("* fsync of {} fails", self.name(host)));
        self.hosts[host].disk.log.fail_syncs(true);
    }

    /// Ends all faults of a disk. In runs with disk faults, healthy syncs take time too.
    pub fn repair_disk(&mut self, host: usize) {
        let log = self.hosts[host].disk.log.clone();
        if log.is_faulty() {
            self.log(format!("* disk of {} recovers", self.name(host)));
        }
        log.set_full(false);
        log.fail_syncs(false);
        log.set_sync_latency(if self.profile.disk > 0 { (1 + host as Time) * MS } else { 0 });
    }
}
