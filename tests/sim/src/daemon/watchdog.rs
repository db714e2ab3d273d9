//! The hardware watchdog of each host, which keeps counting while software stalls.

use rota_engine::watchdog::{ArmedDevice, DriverKind};
use rota_engine::{HostAcknowledgement, Input};
use rota_types::{BootId, Moment};

use crate::clock::{SECOND, Time};
use crate::injected_bugs::InjectedBug;
use crate::world::{SimEvent, World};

/// A watchdog that is armed.
#[derive(Clone, Copy, Debug)]
pub struct ArmedWatchdog {
    /// The real time from a feed to the reset.
    timeout: Time,
    expires_at: Time,
    /// The serial of the daemon that has it open.
    owner_serial: u64,
}

impl World {
    pub(super) fn feed_watchdog(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        timeout_s: u32,
        until: Moment,
    ) {
        let late = self.hosts[host_index].letters_late;
        let Some(boot) = self.hosts[host_index].boot else { return };
        if self.local_time(host_index, late).moment > until {
            return;
        }
        let timeout_s = timeout_s.min(self.setup.watchdog_has_s);
        let (identity, periods) = self.hosts[host_index].firmware.watchdog;
        let device = ArmedDevice { timeout_s, driver: DriverKind::from_identity(identity) };
        let timeout = Time::from(timeout_s) * SECOND * periods;
        let watchdog = ArmedWatchdog {
            timeout,
            expires_at: self.now + late + timeout,
            owner_serial: daemon_serial,
        };
        let before = self.hosts[host_index].run.dog.replace(watchdog);
        if before
            .is_none_or(|before| (before.owner_serial, before.timeout) != (daemon_serial, timeout))
        {
            self.push_input(
                host_index,
                Input::HostAcknowledged(HostAcknowledgement::Watchdog(Ok(device))),
            );
        }
        self.schedule(late + timeout, SimEvent::Bite(host_index, boot));
    }

    /// The kernel feeds the watchdog once more when the process that holds it dies.
    pub(super) fn close_watchdog(&mut self, host_index: usize) {
        let (now, host) = (self.now, &mut self.hosts[host_index]);
        let (Some(boot), Some(watchdog), Some(daemon)) =
            (host.boot, &mut host.run.dog, &host.daemon)
        else {
            return;
        };
        if watchdog.owner_serial == daemon.serial {
            watchdog.expires_at = now + watchdog.timeout;
            let timeout = watchdog.timeout;
            self.schedule(timeout, SimEvent::Bite(host_index, boot));
        }
    }

    pub(crate) fn on_watchdog_timer(&mut self, host_index: usize, boot: BootId) {
        let host = &self.hosts[host_index];
        let is_due = host.boot == Some(boot)
            && host.run.dog.is_some_and(|watchdog| watchdog.expires_at <= self.now);
        if is_due && !self.has_bug(InjectedBug::ToothlessWatchdog) {
            self.log(format!("* the watchdog of {} bites", self.name(host_index)));
            self.power_off(host_index);
            let boot_time = self.rng.between(3 * SECOND, 40 * SECOND);
            self.power_on(host_index, boot_time);
        }
    }
}
