//! Guards against fencing with `softdog`, which cannot reset a host whose kernel hangs.

use rota_cib::Config;
use rota_cib::change::Edit;
use rota_protocol::watchdog::{TIMEOUT_PROPERTIES, parse_fencing_wait};

use super::nvsets::first_value;
use super::session::EditSession;
use crate::error::UserError;

/// Requires `--force` for an edit that enables watchdog fencing while this host's device is `softdog`.
pub(super) fn check(session: &mut EditSession<'_>) -> Result<(), UserError> {
    let is_enabled_by_edit = session.outcome.edits.iter().any(enables_watchdogs)
        || has_watchdogs(&session.config) && !has_watchdogs(&session.context.cib.config);
    // A command of a file does not see whether the cluster has the property already.
    if session.is_replayed || !is_enabled_by_edit {
        return Ok(());
    }
    match (session.context.softdog_device)() {
        None => Ok(()),
        Some(device) => session.fail_unless_forced(format!(
            "{} is softdog, which does not reset a host whose kernel hangs, so resources could run twice: load a \
             hardware watchdog's driver",
            device.display()
        )),
    }
}

fn enables_watchdogs(edit: &Edit) -> bool {
    let Edit::SetProperties { values, .. } = edit else { return false };
    values.iter().any(|(name, value)| {
        TIMEOUT_PROPERTIES.contains(&name.as_str()) && parse_fencing_wait(value).is_some()
    })
}

fn has_watchdogs(config: &Config) -> bool {
    let mut values =
        TIMEOUT_PROPERTIES.iter().filter_map(|name| first_value(&config.properties, name));
    values.any(|value| parse_fencing_wait(value).is_some())
}
