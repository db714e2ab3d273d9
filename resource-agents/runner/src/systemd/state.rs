//! Parses unit states and maps them to action results.

use std::time::Duration;

use rota_instance::OcfCode;

use crate::request::Action;

/// The properties queried for every action.
pub(super) const PROPERTIES: &str = "Id,LoadState,ActiveState,SubState,Result,ExecMainStatus,\
                                     ConsistsOf,RemainAfterExit,UnitFileState,Job,ReloadResult,\
                                     ExecMainPID,ExecMainCode,ExecMainStartTimestampMonotonic,\
                                     ActiveEnterTimestampMonotonic";

/// A simplified unit state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UnitState {
    Active,
    /// The unit is starting or stopping, and must be queried again.
    Transitioning,
    /// Inactive, with a job that waits for another unit.
    Queued,
    /// It has failed, and systemd is about to start it again by itself.
    AutoRestarting,
    Inactive,
    NotFound,
}

impl UnitState {
    /// Whether systemd is about to change the state.
    pub(super) fn is_pending(self) -> bool {
        matches!(self, Self::Transitioning | Self::Queued | Self::AutoRestarting)
    }

    /// Whether systemd regards the unit as stopped.
    pub(super) fn is_down(self) -> bool {
        matches!(self, Self::Inactive | Self::NotFound)
    }
}

/// A property, as `systemctl show` prints it.
pub(super) fn property_value<'a>(properties: &'a str, name: &str) -> Option<&'a str> {
    properties.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix('='))
}

/// A numeric property. systemd uses 0 for "none".
pub(super) fn nonzero_property(properties: &str, name: &str) -> Option<u64> {
    property_value(properties, name)?.parse().ok().filter(|number| *number != 0)
}

/// The monotonic time of an event such as `ActiveEnter`, if it has occurred.
pub(super) fn event_time(properties: &str, event: &str) -> Option<Duration> {
    nonzero_property(properties, &format!("{event}TimestampMonotonic")).map(Duration::from_micros)
}

/// Whether the unit has a queued or running job.
pub(super) fn has_job(properties: &str) -> bool {
    nonzero_property(properties, "Job").is_some()
}

/// The value of `Result` or `ReloadResult`, if it is a failure.
pub(super) fn failed_result<'a>(properties: &'a str, name: &str) -> Option<&'a str> {
    property_value(properties, name).filter(|result| !matches!(*result, "" | "success"))
}

/// Splits the output of `systemctl show` into units.
pub(super) fn split_units(output: &str) -> impl Iterator<Item = &str> {
    output.split("\n\n").filter(|unit| !unit.trim().is_empty())
}

pub(super) fn parse_state(properties: &str) -> UnitState {
    let is_auto_restart =
        || property_value(properties, "SubState").is_some_and(|s| s.starts_with("auto-restart"));
    match property_value(properties, "ActiveState") {
        Some("active" | "reloading" | "refreshing") => UnitState::Active,
        Some("activating") if is_auto_restart() => UnitState::AutoRestarting,
        Some("activating" | "deactivating" | "maintenance") => UnitState::Transitioning,
        _ if has_job(properties) => UnitState::Queued,
        // Checked last, because a unit file may be removed while its service is running.
        _ if property_value(properties, "LoadState") == Some("not-found") => UnitState::NotFound,
        Some(_) | None => UnitState::Inactive,
    }
}

/// Maps a unit's state to the action's OCF code; `None` while the state is still changing.
pub(super) fn ocf_code_for(action: Action, state: UnitState) -> Option<OcfCode> {
    match (action, state) {
        // Fail the start at once: `RestartSec` may exceed the start timeout, and another host may succeed.
        (Action::Start, UnitState::AutoRestarting) => Some(OcfCode::Error),
        (_, UnitState::Transitioning | UnitState::Queued | UnitState::AutoRestarting) => None,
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
            ("LoadState=loaded\nActiveState=activating\n", UnitState::Transitioning),
            ("ActiveState=activating\nSubState=auto-restart\n", UnitState::AutoRestarting),
            ("LoadState=loaded\nActiveState=failed\n", UnitState::Inactive),
            ("LoadState=not-found\nActiveState=inactive\n", UnitState::NotFound),
            ("LoadState=not-found\nActiveState=active\n", UnitState::Active),
            ("LoadState=not-found\nActiveState=deactivating\n", UnitState::Transitioning),
            ("", UnitState::Inactive),
        ] {
            assert_eq!(parse_state(text), state, "{text:?}");
        }
    }

    #[test]
    fn unit_states_map_to_action_results() {
        use UnitState::*;
        assert_eq!(ocf_code_for(Action::Monitor, Inactive), Some(OcfCode::NotRunning));
        assert_eq!(ocf_code_for(Action::Monitor, NotFound), Some(OcfCode::NotInstalled));
        assert_eq!(ocf_code_for(Action::Start, Active), Some(OcfCode::Success));
        assert_eq!(ocf_code_for(Action::Start, Inactive), Some(OcfCode::Error));
        assert_eq!(ocf_code_for(Action::Start, Transitioning), None);
        assert_eq!(ocf_code_for(Action::Monitor, AutoRestarting), None);
        assert_eq!(ocf_code_for(Action::Stop, Inactive), Some(OcfCode::Success));
        assert_eq!(ocf_code_for(Action::Stop, Active), Some(OcfCode::Error));
    }
}
