//! Handles `PartOf=` units and wrapper units such as Debian's `postgresql.service`. systemd reports a wrapper as
//! "active (exited)" even if its servers have failed, and as "inactive" while they are still shutting down.

use super::Call;
use super::members::Members;
use super::state::{UnitState, each, parse_state, value};

/// A unit that is to stop, and all that stops with it.
pub(super) struct Leaving {
    pub(super) units: Vec<String>,
    pub(super) members: Members,
}

impl Leaving {
    /// Collects a unit's parts recursively. This must precede the stop, after which systemd forgets them.
    pub(super) async fn of(call: &Call<'_>, unit: &str) -> Self {
        let mut all = Self { units: vec![unit.to_owned()], members: Members::default() };
        let mut asked = 0;
        while asked < all.units.len() {
            let next: Vec<&str> = all.units[asked..].iter().map(String::as_str).collect();
            let said = call.show("ConsistsOf,ControlGroup,KillMode", &next).await.stdout;
            asked = all.units.len();
            for unit in each(&said) {
                all.members.add(&call.config.cgroups, unit);
                for part in names(unit) {
                    if !all.units.iter().any(|known| known == part) {
                        all.units.push(part.to_owned());
                    }
                }
            }
        }
        all
    }
}

pub(super) fn names(properties: &str) -> impl Iterator<Item = &str> {
    value(properties, "ConsistsOf").unwrap_or_default().split_whitespace()
}

/// Whether the unit is a wrapper without a process of its own.
fn stands_for_others(properties: &str) -> bool {
    value(properties, "RemainAfterExit") == Some("yes")
        || value(properties, "Id").is_some_and(|name| name.ends_with(".target"))
}

/// The combined state of a stopping unit, which comes first in `said`, and its parts.
pub(super) fn state_of_all(said: &str) -> UnitState {
    let own = parse_state(said.split("\n\n").next().unwrap_or_default());
    let parts: Vec<UnitState> = each(said).skip(1).map(parse_state).collect();
    let is_any = |state| parts.contains(&state);
    match own {
        UnitState::Active | UnitState::Changing | UnitState::Returning => own,
        _ if is_any(UnitState::Changing) || is_any(UnitState::Returning) => UnitState::Changing,
        // An active part of a real service is only a helper, which a timer may have restarted.
        _ if is_any(UnitState::Active) && stands_for_others(said) => UnitState::Active,
        _ => own,
    }
}

/// A unit's state. A wrapper is active while any part is, because a part may have been started directly.
pub(super) async fn state(call: &Call<'_>, properties: &str) -> UnitState {
    let own = parse_state(properties);
    let parts: Vec<&str> = names(properties).collect();
    if own != UnitState::Inactive || !stands_for_others(properties) || parts.is_empty() {
        return own;
    }
    let said = call.show("ActiveState,SubState", &parts).await.stdout;
    let states: Vec<UnitState> = each(&said).map(parse_state).collect();
    let is_any = |state| states.contains(&state);
    match own {
        _ if is_any(UnitState::Active) => UnitState::Active,
        _ if is_any(UnitState::Changing) || is_any(UnitState::Returning) => UnitState::Changing,
        _ => own,
    }
}

/// Names a wrapper's failed part if no part is running. One broken part must not cause endless restarts of the others.
pub(super) async fn fault(call: &Call<'_>, properties: &str) -> Option<String> {
    let parts: Vec<&str> = names(properties).collect();
    if value(properties, "SubState") != Some("exited") || parts.is_empty() {
        return None;
    }
    let said = call.show("Id,ActiveState", &parts).await.stdout;
    let states = || each(&said).map(|unit| (value(unit, "Id"), value(unit, "ActiveState")));
    if states().any(|(_, state)| !matches!(state, Some("inactive" | "failed"))) {
        return None;
    }
    let (failed, _) = states().find(|(_, state)| *state == Some("failed"))?;
    Some(format!(
        "{} has failed, and the unit is only a wrapper for it",
        failed.unwrap_or("a unit that is part of it")
    ))
}
