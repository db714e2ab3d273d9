//! The hardware watchdog of each host, which keeps counting while software stalls.

use rota_ids::{BootId, Moment};
use rota_node::{Event, Followed};

use crate::bugs::Bug;
use crate::clock::{SECOND, Time};
use crate::world::{What, World};

/// A watchdog that is armed.
#[derive(Clone, Copy, Debug)]
pub struct Dog {
    timeout: Time,
    bites_at: Time,
    /// The serial of the daemon that has it open.
    held_by: u64,
}

impl World {
    pub(super) fn feed_watchdog(
        &mut self,
        place: usize,
        serial: u64,
        timeout_s: u32,
        until: Moment,
    ) {
        let late = self.hosts[place].letters_late;
        let Some(boot) = self.hosts[place].boot else { return };
        if self.local_time(place, late).moment > until {
            return;
        }
        let timeout_s = timeout_s.min(self.setup.watchdog_has_s);
        let timeout = Time::from(timeout_s) * SECOND;
        let dog = Dog { timeout, bites_at: self.now + late + timeout, held_by: serial };
        let before = self.hosts[place].run.dog.replace(dog);
        if before.is_none_or(|before| (before.held_by, before.timeout) != (serial, timeout)) {
            self.event(place, Event::Followed(Followed::Watchdog(Ok(timeout_s))));
        }
        self.later(late + timeout, What::Bite(place, boot));
    }

    /// The kernel feeds the watchdog once more when the process that holds it dies.
    pub(super) fn close_watchdog(&mut self, place: usize) {
        let (now, host) = (self.now, &mut self.hosts[place]);
        let (Some(boot), Some(dog), Some(daemon)) = (host.boot, &mut host.run.dog, &host.daemon)
        else {
            return;
        };
        if dog.held_by == daemon.serial {
            dog.bites_at = now + dog.timeout;
            let timeout = dog.timeout;
            self.later(timeout, What::Bite(place, boot));
        }
    }

    pub(crate) fn bite(&mut self, place: usize, boot: BootId) {
        let host = &self.hosts[place];
        let is_due =
            host.boot == Some(boot) && host.run.dog.is_some_and(|dog| dog.bites_at <= self.now);
        if is_due && !self.has(Bug::ToothlessWatchdog) {
            self.tell(format!("* the watchdog of {} bites", self.name(place)));
            self.power_off(place);
            let boots_for = self.rng.between(3 * SECOND, 40 * SECOND);
            self.power_on(place, boots_for);
        }
    }
}
