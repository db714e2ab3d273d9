//! Network and BMC faults.

use crate::chaos::Undo;
use crate::clock::{MS, SECOND, Time};
use crate::fence::Mood;
use crate::world::{What, World};

impl World {
    pub(super) fn strike_cut(&mut self, host: usize) {
        let span = self.some_while();
        let other = (host + 1 + self.rng.index(self.hosts.len() - 1)) % self.hosts.len();
        let kind = self.rng.below(6);
        let (a, b) = (self.name(host), self.name(other));
        match kind {
            0 => {
                self.tell(format!("* {a} is no longer heard by {b}"));
                self.cut_for(host, other, span);
            }
            1 => {
                self.tell(format!("* {a} and {b} cannot reach each other"));
                self.cut_for(host, other, span);
                self.cut_for(other, host, span);
            }
            2 => {
                self.tell(format!("* link between {a} and {b} flaps"));
                self.later(0, What::Undo(Undo::Flap(host, other, 60)));
            }
            3 => {
                self.tell(format!("* {a} hears nobody"));
                for peer in (0..self.hosts.len()).filter(|peer| *peer != host) {
                    self.cut_for(peer, host, span);
                }
            }
            _ => {
                self.tell(format!("* {a} is cut off"));
                let no_bmc = self.rng.chance(500);
                if no_bmc {
                    self.net.no_bmc[host] = true;
                    self.later(span, What::Undo(Undo::CardNet(host)));
                }
                for peer in (0..self.hosts.len()).filter(|peer| *peer != host) {
                    self.cut_for(peer, host, span);
                    self.cut_for(host, peer, span);
                }
            }
        }
        self.note_outsiders();
    }

    fn cut_for(&mut self, from: usize, to: usize, span: Time) {
        self.net.cut(from, to, true);
        self.later(span, What::Undo(Undo::Mend(from, to)));
    }

    pub(super) fn strike_weather(&mut self) {
        let span = self.some_while();
        let loss = [0, 10, 50, 200, 400][self.rng.index(5)];
        let delay = [MS, 5 * MS, 30 * MS, 150 * MS][self.rng.index(4)];
        let one_link = self.rng.chance(500);
        self.net.rough = self.rng.chance(500);
        self.tell(format!(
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
        self.note_outsiders();
        self.later(span, What::Undo(Undo::Weather));
    }

    pub(super) fn strike_card(&mut self, host: usize) {
        let moods = [Mood::Dead, Mood::Slow, Mood::Refusing, Mood::Mute];
        let mood = moods[self.rng.index(moods.len())];
        self.hosts[host].card = mood;
        self.tell(format!("* card of {} is {mood:?}", self.name(host)));
        let span = self.some_while();
        self.later(span, What::Undo(Undo::Card(host)));
    }

    /// Cuts a host's power and makes its BMC lie or control the next host. The host really is off, so a recovery cannot
    /// start anything twice.
    pub(super) fn strike_truth(&mut self, host: usize) {
        if self.hosts[host].boot.is_none() {
            return;
        }
        let mood = [Mood::Liar, Mood::NextPlug, Mood::Denies][self.rng.index(3)];
        self.power_off(host);
        self.hosts[host].card = mood;
        self.tell(format!("* card of {} is {mood:?}", self.name(host)));
        let dark = self.rng.between(5 * SECOND, 60 * SECOND);
        self.later(dark, What::Undo(Undo::Card(host)));
        for host in [host, (host + 1) % self.hosts.len()] {
            self.later(dark + SECOND, What::Undo(Undo::PowerOn(host)));
        }
    }
}
