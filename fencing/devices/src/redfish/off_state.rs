//! Reads what [`rota_fencing::off_state`] needs to decide whether a Redfish system is off.

use rota_fencing::off_state::{Finding, Reading};
use rota_types::Moment;
use serde_json::Value;

use super::client::Client;
use super::system::{PowerState, System, linked_paths};
use crate::limits::CHASSIS_MAX;

/// The chassis types that keep their power while a system in them is off.
const ENCLOSURE_TYPES: [&str; 5] = ["Enclosure", "Rack", "RackGroup", "Row", "Pod"];

impl Client {
    /// The power state of a system that was just read. It is `Off` only if the system's own chassis agrees or, without
    /// such a chassis, if the system has reported `Off` for the settling time.
    pub(super) async fn verified_power(&mut self, system: &System) -> PowerState {
        // The time is taken first, so that a slow chassis does not count as time in which the system was off.
        let at = Moment::since_origin(self.began.elapsed());
        let is_system_off = system.power == PowerState::Off;
        let chassis = if is_system_off { self.chassis_power(system).await } else { None };
        let is_chassis_off = chassis.map(|power| power == PowerState::Off);
        match self.off_detector.observe(at, Reading { is_system_off, is_chassis_off }) {
            Finding::Off => PowerState::Off,
            Finding::Settling => PowerState::Settling,
            Finding::On if is_system_off => PowerState::ChassisOn,
            Finding::On => system.power,
        }
    }

    /// The power state of the chassis that contains only this system, if the BMC reports one.
    async fn chassis_power(&mut self, system: &System) -> Option<PowerState> {
        for path in system.chassis.iter().take(CHASSIS_MAX) {
            let chassis = self.read_optional(path).await.unwrap_or_default();
            let power = PowerState::of(&chassis);
            if is_own_chassis(&chassis, system) && power != PowerState::Unknown {
                return Some(power);
            }
        }
        None
    }
}

fn is_own_chassis(chassis: &Value, system: &System) -> bool {
    let is_enclosure = ENCLOSURE_TYPES.iter().any(|kind| chassis["ChassisType"] == *kind);
    let systems = linked_paths(&chassis["Links"]["ComputerSystems"]);
    !is_enclosure && matches!(&systems[..], [only] if only.eq_ignore_ascii_case(&system.path))
}
