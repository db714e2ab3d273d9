//! Tells the user when watchdog fencing waits longer than a new `stonith-watchdog-timeout`.

use std::time::Duration;

use rota_cib::change::Edit;
use rota_cib::{Config, Text};
use rota_edit::Outcome;
use rota_protocol::watchdog::TIMEOUT_PROPERTIES;

use crate::client::Client;

/// Prints the effective wait, if the committed command has set the property to less.
pub(super) fn warn_if_exceeded(client: &mut Client, before: &Config, outcome: &Outcome) {
    let is_changed = |after| timeout_value(after) != timeout_value(before);
    if !outcome.edits.iter().any(sets_timeout) && !outcome.config.as_ref().is_some_and(is_changed) {
        return;
    }
    // The change is committed, so a failed query must not fail the command.
    let Some(detection) = client.brief_status().ok().and_then(|it| it.failure_detection) else {
        return;
    };
    if let Some(watchdog) = detection.watchdog.filter(|it| it.wait_ms > it.configured_wait_ms) {
        eprintln!(
            "warning: watchdog fencing will wait {:?}, because the failure detection time of {:?} needs a watchdog \
             timeout of {}s, and a reset can take several timeouts, depending on the driver. For a shorter wait, shorten that time with 'rota cluster timing TIME'",
            Duration::from_millis(watchdog.wait_ms),
            detection.time(),
            watchdog.timeout_s
        );
    }
}

fn sets_timeout(edit: &Edit) -> bool {
    let Edit::SetProperties { values, .. } = edit else { return false };
    values.iter().any(|(name, _)| TIMEOUT_PROPERTIES.contains(&name.as_str()))
}

fn timeout_value(config: &Config) -> Option<&Text> {
    TIMEOUT_PROPERTIES
        .iter()
        .find_map(|name| config.properties.iter().find_map(|set| set.get(name)))
}
