//! Handles `PartOf=` units and wrapper units such as Debian's `postgresql.service`. systemd reports a wrapper as
//! "active (exited)" even if its servers have failed, and as "inactive" while they are still shutting down.

use super::SystemctlCall;
use super::cgroups::UnitCgroups;
use super::state::{UnitState, parse_state, property_value, split_units};

/// A unit that is being stopped, with the `PartOf=` units that stop with it.
pub(super) struct UnitsToStop {
    pub(super) units: Vec<String>,
    pub(super) cgroups: UnitCgroups,
}

impl UnitsToStop {
    /// Collects a unit's parts recursively. This must precede the stop, after which systemd forgets them.
    pub(super) async fn collect(call: &SystemctlCall<'_>, unit: &str) -> Self {
        let mut all = Self { units: vec![unit.to_owned()], cgroups: UnitCgroups::default() };
        let mut queried = 0;
        while queried < all.units.len() {
            let next: Vec<&str> = all.units[queried..].iter().map(String::as_str).collect();
            let output =
                call.show_properties("ConsistsOf,ControlGroup,KillMode", &next).await.stdout;
            queried = all.units.len();
            for unit in split_units(&output) {
                all.cgroups.add(&call.config.cgroups, unit);
                for part in part_units(unit) {
                    if !all.units.iter().any(|known| known == part) {
                        all.units.push(part.to_owned());
                    }
                }
            }
        }
        all
    }
}

pub(super) fn part_units(properties: &str) -> impl Iterator<Item = &str> {
    property_value(properties, "ConsistsOf").unwrap_or_default().split_whitespace()
}

/// Whether the unit is a wrapper without a process of its own.
fn is_wrapper(properties: &str) -> bool {
    property_value(properties, "RemainAfterExit") == Some("yes")
        || property_value(properties, "Id").is_some_and(|name| name.ends_with(".target"))
}

/// The combined state of a stopping unit, which comes first in `output`, and its parts.
pub(super) fn combined_stop_state(output: &str) -> UnitState {
    let own = parse_state(output.split("\n\n").next().unwrap_or_default());
    let parts: Vec<UnitState> = split_units(output).skip(1).map(parse_state).collect();
    let is_any = |state| parts.contains(&state);
    match own {
        UnitState::Active | UnitState::Transitioning | UnitState::AutoRestarting => own,
        _ if is_any(UnitState::Transitioning) || is_any(UnitState::AutoRestarting) => {
            UnitState::Transitioning
        }
        // An active `PartOf=` unit counts only for a wrapper; elsewhere it is a helper that a timer may restart.
        _ if is_any(UnitState::Active) && is_wrapper(output) => UnitState::Active,
        _ => own,
    }
}

/// A unit's state. A wrapper is active while any part is, because a part may have been started directly.
pub(super) async fn effective_state(call: &SystemctlCall<'_>, properties: &str) -> UnitState {
    let own = parse_state(properties);
    let parts: Vec<&str> = part_units(properties).collect();
    if own != UnitState::Inactive || !is_wrapper(properties) || parts.is_empty() {
        return own;
    }
    let output = call.show_properties("ActiveState,SubState", &parts).await.stdout;
    let states: Vec<UnitState> = split_units(&output).map(parse_state).collect();
    let is_any = |state| states.contains(&state);
    match own {
        _ if is_any(UnitState::Active) => UnitState::Active,
        _ if is_any(UnitState::Transitioning) || is_any(UnitState::AutoRestarting) => {
            UnitState::Transitioning
        }
        _ => own,
    }
}

/// Names a wrapper's failed part if no part is running. One broken part must not cause endless restarts of the others.
pub(super) async fn failed_part_reason(
    call: &SystemctlCall<'_>,
    properties: &str,
) -> Option<String> {
    let parts: Vec<&str> = part_units(properties).collect();
    if property_value(properties, "SubState") != Some("exited") || parts.is_empty() {
        return None;
    }
    let output = call.show_properties("Id,ActiveState", &parts).await.stdout;
    let states = || {
        split_units(&output)
            .map(|unit| (property_value(unit, "Id"), property_value(unit, "ActiveState")))
    };
    if states().any(|(_, state)| !matches!(state, Some("inactive" | "failed"))) {
        return None;
    }
    let (failed, _) = states().find(|(_, state)| *state == Some("failed"))?;
    Some(format!(
        "{} has failed, and the unit is only a wrapper for it",
        failed.unwrap_or("a unit that is part of it")
    ))
}
