//! Network and BMC faults.

use crate::bmc::BmcBehaviour;
use crate::chaos::FaultEvent;
use crate::clock::{MS, SECOND, Time};
use crate::world::{SimEvent, World};

impl World {
    pub(super) fn inject_network_cut(&mut self, host: usize) {
        let duration = self.random_duration();
        let other = (host + 1 + self.rng.index(self.hosts.len() - 1)) % self.hosts.len();
        let kind = self.rng.below(6);
        let (a, b) = (self.name(host), self.name(other));
        match kind {
            0 => {
                self.log(format!("* {a} is no longer heard by {b}"));
                self.cut_link_for(host, other, duration);
            }
            1 => {
                self.log(format!("* {a} and {b} cannot reach each other"));
                self.cut_link_for(host, other, duration);
                self.cut_link_for(other, host, duration);
            }
            2 => {
                self.log(format!("* link between {a} and {b} flaps"));
                self.schedule(0, SimEvent::Undo(FaultEvent::Flap(host, other, 60)));
            }
            3 => {
                self.log(format!("* {a} hears nobody"));
                for peer in (0..self.hosts.len()).filter(|peer| *peer != host) {
                    self.cut_link_for(peer, host, duration);
                }
            }
            _ => {
                self.log(format!("* {a} is cut off"));
                let no_bmc = self.rng.chance(500);
                if no_bmc {
                    self.net.no_bmc[host] = true;
                    self.schedule(duration, SimEvent::Undo(FaultEvent::CardNet(host)));
                }
                for peer in (0..self.hosts.len()).filter(|peer| *peer != host) {
                    self.cut_link_for(peer, host, duration);
                    self.cut_link_for(host, peer, duration);
                }
            }
        }
        self.record_fenceable_hosts();
    }

    fn cut_link_for(&mut self, from: usize, to: usize, duration: Time) {
        self.net.cut(from, to, true);
        self.schedule(duration, SimEvent::Undo(FaultEvent::Mend(from, to)));
    }

    pub(super) fn inject_packet_loss(&mut self) {
        let duration = self.random_duration();
        let loss = [0, 10, 50, 200, 400][self.rng.index(5)];
        let delay = [MS, 5 * MS, 30 * MS, 150 * MS][self.rng.index(4)];
        let one_link = self.rng.chance(500);
        self.net.rough = self.rng.chance(500);
        self.log(format!(
            "* weather: {loss} permille lost, up to {} ms late, rough: {}",
            delay / MS,
            self.net.rough
        ));
        for link in 0..self.net.links() {
            if link > 0 && one_link {
                continue;
            }
            for from in 0..self.hosts.len() {
                for to in 0..self.hosts.len() {
                    let path = self.net.path(link, from, to);
                    path.loss = u32::try_from(loss).unwrap_or(0);
                    path.delay_max = path.delay_min + delay;
                }
            }
        }
        self.record_fenceable_hosts();
        self.schedule(duration, SimEvent::Undo(FaultEvent::Weather));
    }

    pub(super) fn inject_bmc_fault(&mut self, host: usize) {
        let behaviours =
            [BmcBehaviour::Dead, BmcBehaviour::Slow, BmcBehaviour::Refusing, BmcBehaviour::Mute];
        let behaviour = behaviours[self.rng.index(behaviours.len())];
        self.hosts[host].bmc = behaviour;
        self.log(format!("* card of {} is {behaviour:?}", self.name(host)));
        let duration = self.random_duration();
        self.schedule(duration, SimEvent::Undo(FaultEvent::Card(host)));
    }

    /// Cuts a host's power and makes its BMC lie or control the next host. The host really is off, so a recovery cannot
    /// start anything twice.
    pub(super) fn inject_false_bmc_reports(&mut self, host: usize) {
        if self.hosts[host].boot.is_none() {
            return;
        }
        let behaviour =
            [BmcBehaviour::Liar, BmcBehaviour::NextPlug, BmcBehaviour::Denies][self.rng.index(3)];
        self.power_off(host);
        self.hosts[host].bmc = behaviour;
        self.log(format!("* card of {} is {behaviour:?}", self.name(host)));
        let downtime = self.rng.between(5 * SECOND, 60 * SECOND);
        self.schedule(downtime, SimEvent::Undo(FaultEvent::Card(host)));
        for host in [host, (host + 1) % self.hosts.len()] {
            self.schedule(downtime + SECOND, SimEvent::Undo(FaultEvent::PowerOn(host)));
        }
    }
}
