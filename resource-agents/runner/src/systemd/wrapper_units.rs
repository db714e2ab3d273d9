//! Handles `PartOf=` units and wrapper units such as Debian's `postgresql.service`. systemd reports a wrapper as
//! "active (exited)" even if its servers have failed, and as "inactive" while they are still shutting down.

use super::SystemctlCall;
use super::state::{PROPERTIES, UnitState, has_job, parse_state, property_value, split_units};
use crate::child::ProcessResult;

/// The units that name this one in `PartOf=`. `systemctl` quotes a name that has a backslash, and doubles the
/// backslash. Unit names have no spaces or other special characters.
pub(super) fn part_units(properties: &str) -> Vec<String> {
    let unquote = |name: &str| match name.strip_prefix('"') {
        Some(quoted) => quoted.trim_end_matches('"').replace(r"\\", r"\"),
        None => name.to_owned(),
    };
    property_value(properties, "ConsistsOf")
        .unwrap_or_default()
        .split_whitespace()
        .map(unquote)
        .collect()
}

/// Whether the unit is a wrapper without a process of its own.
pub(super) fn is_wrapper(properties: &str) -> bool {
    property_value(properties, "RemainAfterExit") == Some("yes")
        || property_value(properties, "Id").is_some_and(|name| name.ends_with(".target"))
}

/// The combined state of a stopping unit, which comes first in `output`, and its parts.
pub(super) fn combined_stop_state(output: &str) -> UnitState {
    let first = split_units(output).next().unwrap_or_default();
    let own = if has_job(first) { UnitState::Transitioning } else { parse_state(first) };
    let parts = || split_units(output).skip(1);
    let is_any = |state| parts().any(|part| parse_state(part) == state);
    match own {
        _ if !own.is_down() => own,
        _ if is_any(UnitState::Transitioning) || is_any(UnitState::AutoRestarting) => {
            UnitState::Transitioning
        }
        // An active or queued part of a real service is only a helper, which a timer may have restarted.
        _ if !is_wrapper(first) => own,
        _ if parts().any(has_job) => UnitState::Transitioning,
        _ if is_any(UnitState::Active) => UnitState::Active,
        _ => own,
    }
}

/// The properties of a wrapper's parts; empty for other units.
pub(super) async fn query_parts(
    call: &SystemctlCall<'_>,
    properties: &str,
) -> Result<String, ProcessResult> {
    let parts = part_units(properties);
    if parts.is_empty() || !(is_wrapper(properties) || has_exited(properties)) {
        return Ok(String::new());
    }
    call.query(PROPERTIES, &parts).await
}

/// Whether the unit is "active (exited)".
fn has_exited(properties: &str) -> bool {
    property_value(properties, "SubState") == Some("exited")
}

/// Whether the unit is a service that fails when its own process or those of its parts exit.
pub(super) fn can_exit(properties: &str) -> bool {
    property_value(properties, "SubState") == Some("running")
        || (has_exited(properties) && !part_units(properties).is_empty())
}

/// A unit's state. A wrapper is active while any part is, because a part may have been started directly.
pub(super) fn effective_state(properties: &str, parts: &str) -> UnitState {
    let states = || split_units(parts).map(parse_state);
    match parse_state(properties) {
        UnitState::Inactive if states().any(|state| state == UnitState::Active) => {
            UnitState::Active
        }
        UnitState::Inactive if states().any(UnitState::is_pending) => UnitState::Transitioning,
        own => own,
    }
}

/// Names a wrapper's failed part if no part is running. One broken part must not cause endless restarts of the others.
pub(super) fn failed_part_reason(properties: &str, parts: &str) -> Option<String> {
    if !has_exited(properties) || !split_units(parts).all(|part| parse_state(part).is_down()) {
        return None;
    }
    let failed =
        split_units(parts).find(|part| property_value(part, "ActiveState") == Some("failed"))?;
    Some(format!(
        "{} has failed, and the unit is only a wrapper for it",
        property_value(failed, "Id").unwrap_or("a unit that is part of it")
    ))
}
