//! Parses unit states and maps them to action results.

use rota_instance::OcfCode;

use crate::request::Action;

/// The properties queried for every action.
pub(super) const PROPERTIES: &str = "Id,LoadState,ActiveState,SubState,Result,ExecMainStatus,\
                                     ConsistsOf,RemainAfterExit,UnitFileState";

/// A simplified unit state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UnitState {
    Active,
    /// Starting or stopping: ask again.
    Changing,
    /// It has failed, and systemd is about to start it again by itself.
    Returning,
    Inactive,
    NotFound,
}

/// A property, as `systemctl show` prints it.
pub(super) fn value<'a>(properties: &'a str, name: &str) -> Option<&'a str> {
    properties.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix('='))
}

/// Splits the output of `systemctl show` into units.
pub(super) fn each(said: &str) -> impl Iterator<Item = &str> {
    said.split("\n\n").filter(|unit| !unit.trim().is_empty())
}

pub(super) fn parse_state(properties: &str) -> UnitState {
    let returns = || value(properties, "SubState").is_some_and(|s| s.starts_with("auto-restart"));
    match value(properties, "ActiveState") {
        Some("active" | "reloading" | "refreshing") => UnitState::Active,
        Some("activating") if returns() => UnitState::Returning,
        Some("activating" | "deactivating" | "maintenance") => UnitState::Changing,
        // Checked last, because a unit file may be removed while its service is running.
        _ if value(properties, "LoadState") == Some("not-found") => UnitState::NotFound,
        Some(_) | None => UnitState::Inactive,
    }
}

/// What a state means for an action; `None` when it is too early to say.
pub(super) fn answer(action: Action, state: UnitState) -> Option<OcfCode> {
    match (action, state) {
        // `RestartSec` may be longer than a start may take, and another host may do better.
        (Action::Start, UnitState::Returning) => Some(OcfCode::Error),
        (_, UnitState::Changing | UnitState::Returning) => None,
        (Action::Stop, UnitState::Inactive | UnitState::NotFound) => Some(OcfCode::Success),
        (Action::Stop, UnitState::Active) => Some(OcfCode::Error),
        (_, UnitState::Active) => Some(OcfCode::Success),
        (_, UnitState::NotFound) => Some(OcfCode::NotInstalled),
        (Action::Monitor, UnitState::Inactive) => Some(OcfCode::NotRunning),
        (_, UnitState::Inactive) => Some(OcfCode::Error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn states_are_read_as_systemd_prints_them() {
        for (text, state) in [
            ("LoadState=loaded\nActiveState=active\n", UnitState::Active),
            ("ActiveState=reloading\nLoadState=loaded\n", UnitState::Active),
            ("LoadState=loaded\nActiveState=activating\n", UnitState::Changing),
            ("ActiveState=activating\nSubState=auto-restart\n", UnitState::Returning),
            ("LoadState=loaded\nActiveState=failed\n", UnitState::Inactive),
            ("LoadState=not-found\nActiveState=inactive\n", UnitState::NotFound),
            ("LoadState=not-found\nActiveState=active\n", UnitState::Active),
            ("LoadState=not-found\nActiveState=deactivating\n", UnitState::Changing),
            ("", UnitState::Inactive),
        ] {
            assert_eq!(parse_state(text), state, "{text:?}");
        }
    }

    #[test]
    fn unit_states_map_to_action_results() {
        use UnitState::*;
        assert_eq!(answer(Action::Monitor, Inactive), Some(OcfCode::NotRunning));
        assert_eq!(answer(Action::Monitor, NotFound), Some(OcfCode::NotInstalled));
        assert_eq!(answer(Action::Start, Active), Some(OcfCode::Success));
        assert_eq!(answer(Action::Start, Inactive), Some(OcfCode::Error));
        assert_eq!(answer(Action::Start, Changing), None);
        assert_eq!(answer(Action::Monitor, Returning), None);
        assert_eq!(answer(Action::Stop, Inactive), Some(OcfCode::Success));
        assert_eq!(answer(Action::Stop, Active), Some(OcfCode::Error));
    }
}
