//! Firmware that behaves as some real one does: BMCs that report "off" early or wrongly, and watchdogs that fire late.

use std::time::Duration;

use rota_fencing::off_state::{Finding, OffDetector, Reading};
use rota_fencing::{Action, Reply};
use rota_types::Moment;

use crate::chaos::FaultEvent;
use crate::clock::{MS, SECOND, Time};
use crate::world::{BmcCommand, SimEvent, World};

/// How long a BMC holds the power button until the chipset cuts the power.
const BUTTON_TIME: Time = 4 * SECOND;

/// How long a restarting BMC does not answer, and interrupts the network port that it shares with its host.
const RESTART_TIME: Time = 3 * SECOND;

/// How long a BMC reports its running host as off after a restart.
const STALE_TIME: Time = 60 * SECOND;

/// How often a fence agent reads the power state.
const POLL_INTERVAL: Time = 200 * MS;

/// The identities of some watchdog drivers, and after how many timeouts each really resets its host.
pub const WATCHDOG_DRIVERS: [(&str, Time); 3] =
    [("i6300ESB timer", 1), ("iTCO_wdt", 2), ("unheard of", 2)];

/// The firmware of one host.
#[derive(Clone, Copy, Debug)]
pub struct Firmware {
    /// Whether the BMC powers off by holding the button, and reports the system as off from the beginning.
    pub holds_button: bool,
    /// Whether the BMC has a chassis that reports the power.
    pub has_chassis: bool,
    /// One of [`WATCHDOG_DRIVERS`].
    pub watchdog: (&'static str, Time),
    /// When the button that is being held cuts the power.
    pressed_until: Option<Time>,
    pub(crate) restarting_until: Time,
    stale_until: Time,
    /// Whether the chassis is reported wrongly too, which nothing but the host's heartbeats can reveal.
    is_chassis_stale: bool,
}

impl Default for Firmware {
    fn default() -> Self {
        Self {
            holds_button: false,
            has_chassis: true,
            watchdog: WATCHDOG_DRIVERS[0],
            pressed_until: None,
            restarting_until: 0,
            stale_until: 0,
            is_chassis_stale: false,
        }
    }
}

/// A fence agent that reads the power state until it can answer.
#[derive(Clone, Debug)]
pub struct PowerPoll {
    command: BmcCommand,
    detector: OffDetector,
}

impl World {
    /// Gives each host random firmware. Call it before the watchdogs are armed.
    pub(crate) fn draw_firmware(&mut self) {
        for host in &mut self.hosts {
            host.firmware = Firmware {
                holds_button: self.rng.chance(700),
                has_chassis: self.rng.chance(600),
                watchdog: WATCHDOG_DRIVERS[self.rng.index(WATCHDOG_DRIVERS.len())],
                ..Firmware::default()
            };
        }
    }

    /// Makes a host's BMC report it as off until then, with or without its chassis.
    pub fn report_as_off(&mut self, host_index: usize, until: Time, is_chassis_stale: bool) {
        let firmware = &mut self.hosts[host_index].firmware;
        (firmware.stale_until, firmware.is_chassis_stale) = (until, is_chassis_stale);
    }

    /// Restarts a host's BMC. It answers again a moment before the host's network returns, and then reports "off".
    pub fn restart_bmc(&mut self, host_index: usize, is_chassis_stale: bool) {
        self.log(format!("* card of {} restarts", self.name(host_index)));
        self.hosts[host_index].firmware.restarting_until = self.now + RESTART_TIME - 500 * MS;
        self.report_as_off(host_index, self.now + RESTART_TIME + STALE_TIME, is_chassis_stale);
        for other in (0..self.hosts.len()).filter(|other| *other != host_index) {
            for (from, to) in [(host_index, other), (other, host_index)] {
                self.net.cut(from, to, true);
                self.schedule(RESTART_TIME, SimEvent::Undo(FaultEvent::Mend(from, to)));
            }
        }
        self.record_fenceable_hosts();
    }

    /// Restarts a BMC, unless one is still wrong: nothing protects a pair whose BMCs both fail unnoticed.
    pub(crate) fn inject_bmc_restart(&mut self, host_index: usize) {
        if self.hosts.iter().all(|host| host.firmware.stale_until <= self.now) {
            let is_chassis_stale = self.rng.chance(500);
            self.restart_bmc(host_index, is_chassis_stale);
        }
    }

    /// What a host's BMC reports now.
    fn read_bmc(&self, host_index: usize) -> Reading {
        let host = &self.hosts[host_index];
        let Firmware { has_chassis, pressed_until, stale_until, is_chassis_stale, .. } =
            host.firmware;
        let (is_off, is_stale) = (host.boot.is_none(), self.now < stale_until);
        Reading {
            is_system_off: is_off || is_stale || pressed_until.is_some(),
            is_chassis_off: has_chassis.then_some(is_off || is_stale && is_chassis_stale),
        }
    }

    /// The power state that a device's monitor finds.
    pub(crate) fn monitored_power(&self, host_index: usize) -> Reply {
        if self.now < self.hosts[host_index].firmware.restarting_until {
            return Reply::Unreachable { why: "the BMC is restarting".into() };
        }
        let finding = OffDetector::default().observe(Moment::default(), self.read_bmc(host_index));
        // A system that is being powered off would settle only after its heartbeats have stopped.
        let is_pressed = self.hosts[host_index].firmware.pressed_until.is_some();
        if finding == Finding::On || is_pressed { Reply::On } else { Reply::Off }
    }

    /// Has a BMC cut its host's power, at once or by its button.
    pub(crate) fn begin_power_off(&mut self, host_index: usize) {
        let host = &mut self.hosts[host_index];
        let firmware = &mut host.firmware;
        // No reading could confirm a slow power-off while the chassis is reported wrongly.
        let is_blind = self.now < firmware.stale_until && firmware.is_chassis_stale;
        if !firmware.holds_button || is_blind || host.boot.is_none() {
            return self.complete_power_off(host_index);
        }
        if firmware.pressed_until.is_none() {
            firmware.pressed_until = Some(self.now + BUTTON_TIME);
            self.schedule(BUTTON_TIME, SimEvent::Undo(FaultEvent::ButtonHeld(host_index)));
        }
    }

    pub(crate) fn on_button_held(&mut self, host_index: usize) {
        if self.hosts[host_index].firmware.pressed_until == Some(self.now) {
            self.complete_power_off(host_index);
        }
    }

    fn complete_power_off(&mut self, host_index: usize) {
        self.power_off(host_index);
        let host = &mut self.hosts[host_index];
        (host.off_by_card, host.firmware.pressed_until) = (true, None);
    }

    /// Answers a status query or a power-off, as soon as the fence agent would.
    pub(crate) fn answer_from_power_state(&mut self, command: BmcCommand) {
        let detector = match command.order.action {
            Action::Off => OffDetector::after_command(self.agent_time()),
            _ => OffDetector::default(),
        };
        self.poll_power(PowerPoll { command, detector });
    }

    fn agent_time(&self) -> Moment {
        Moment::since_origin(Duration::from_millis(self.now / MS))
    }

    pub(crate) fn poll_power(&mut self, mut poll: PowerPoll) {
        let BmcCommand { executor, serial, target, ref order, told_at, answers_after, .. } =
            poll.command;
        let Some(later) = answers_after else { return };
        let is_answering = self.now >= self.hosts[target].firmware.restarting_until;
        let finding =
            is_answering.then(|| poll.detector.observe(self.agent_time(), self.read_bmc(target)));
        let reply = match (finding, order.action) {
            (Some(Finding::Off), Action::Off) => Reply::ProvenOff { how: "seen off".into() },
            (Some(Finding::Off), _) => Reply::Off,
            (Some(Finding::On), Action::Status) => Reply::On,
            _ if self.now >= told_at + order.timeout_ms * MS => {
                Reply::TimedOut { why: "not off in time".into() }
            }
            _ => return self.schedule(POLL_INTERVAL, SimEvent::CardPolled(Box::new(poll))),
        };
        // Among other faults, the cluster may have missed the restart, and then cannot know that the reply is wrong.
        if reply == Reply::Off && self.hosts[target].boot.is_some() && self.profile.firmware > 0 {
            self.record_fence_cause(target);
        }
        self.schedule(later, SimEvent::BmcReplied(executor, serial, order.attempt, reply));
    }
}
