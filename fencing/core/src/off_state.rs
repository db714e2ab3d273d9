//! Decides whether a host is off, for status queries and for the confirmation of a power-off.
//!
//! A Redfish system's power state alone is no proof. OpenBMC sets it to "off" when it begins to hold the power button,
//! about 4 s before the power goes, and can report a running host as off after a restart of the BMC. A chassis reports
//! the power itself, and so do IPMI and the outlets of a PDU.

use std::time::Duration;

use rota_types::Moment;

/// How long a system must report "off" if no chassis confirms it. A chipset cuts the power after its button has been
/// held for 4 s.
pub const SETTLING_TIME: Duration = Duration::from_secs(6);

/// A BMC that gives no reading for longer may have restarted, and may then report even the chassis wrongly.
pub const READING_GAP_MAX: Duration = Duration::from_secs(2);

/// What a BMC reports at one time.
#[derive(Clone, Copy, Debug)]
pub struct Reading {
    /// Whether the system is reported as off.
    pub is_system_off: bool,
    /// Whether the chassis that contains only this system is reported as off; `None` without such a chassis.
    pub is_chassis_off: Option<bool>,
}

/// What the readings so far show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Finding {
    /// The host is off.
    Off,
    /// The host may have power.
    On,
    /// Only further readings can tell.
    Settling,
}

/// Judges the consecutive readings of one host. Begin anew after each power command that the BMC accepts.
#[derive(Clone, Copy, Debug, Default)]
pub struct OffDetector {
    off_since: Option<Moment>,
    power_off: Option<PowerOff>,
}

/// A power-off command that the BMC has accepted.
#[derive(Clone, Copy, Debug)]
struct PowerOff {
    accepted_at: Moment,
    last_response_at: Moment,
    /// Whether the BMC has had an outage since then.
    was_interrupted: bool,
}

impl OffDetector {
    /// A detector for the readings after a power-off that the BMC has accepted at this time.
    pub const fn after_command(at: Moment) -> Self {
        let power_off = PowerOff { accepted_at: at, last_response_at: at, was_interrupted: false };
        Self { off_since: None, power_off: Some(power_off) }
    }

    /// Adds the reading that was taken at this time.
    pub fn observe(&mut self, at: Moment, reading: Reading) -> Finding {
        if let Some(it) = &mut self.power_off {
            it.was_interrupted |= at.since(it.last_response_at) > READING_GAP_MAX;
            it.last_response_at = at;
        }
        let is_chassis_in_doubt = self
            .power_off
            .is_some_and(|it| it.was_interrupted && at.since(it.accepted_at) < SETTLING_TIME);
        if !reading.is_system_off || reading.is_chassis_off == Some(false) {
            self.off_since = None;
            return Finding::On;
        }
        let has_settled = at.since(*self.off_since.get_or_insert(at)) >= SETTLING_TIME;
        if has_settled || reading.is_chassis_off.is_some() && !is_chassis_in_doubt {
            Finding::Off
        } else {
            Finding::Settling
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn off_needs_the_chassis_or_an_unbroken_settling_time() {
        let mut detector = OffDetector::default();
        for (second, is_system_off, is_chassis_off, expected) in [
            (0, true, None, Finding::Settling),
            (5, false, None, Finding::On),
            (6, true, None, Finding::Settling),
            (12, true, None, Finding::Off),
            (13, true, Some(false), Finding::On),
            (14, true, None, Finding::Settling),
            (15, true, Some(true), Finding::Off),
            (16, false, Some(true), Finding::On),
        ] {
            let at = Moment::since_origin(Duration::from_secs(second));
            assert_eq!(
                detector.observe(at, Reading { is_system_off, is_chassis_off }),
                expected,
                "{second}"
            );
        }
    }

    #[test]
    fn a_chassis_that_answers_late_confirms_nothing_while_the_button_may_be_held() {
        let at = |second| Moment::since_origin(Duration::from_secs(second));
        let off = Reading { is_system_off: true, is_chassis_off: Some(true) };
        assert_eq!(OffDetector::after_command(at(10)).observe(at(11), off), Finding::Off);
        let mut detector = OffDetector::after_command(at(10));
        let findings = [13, 14, 16].map(|second| detector.observe(at(second), off));
        assert_eq!(findings, [Finding::Settling, Finding::Settling, Finding::Off]);
    }
}
