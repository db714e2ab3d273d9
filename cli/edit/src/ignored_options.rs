//! Pacemaker options that Rota ignores. They are accepted with a warning, because scripts set them.

use rota_cib::Config;
use rota_cib::value::{parse_bool, parse_duration};
use rota_protocol::watchdog;

use super::nvsets::first_value;
use super::session::EditSession;

/// Each ignored option, and what Rota does instead.
pub const IGNORED_OPTIONS: [(&str, &str); 14] = [
    ("cluster-delay", "each action uses only its own timeout"),
    ("election-timeout", "Raft elects a DC within a second"),
    ("enable-startup-probes", "a joining node is always probed"),
    ("interval-origin", "a recurring operation runs at intervals from its first run"),
    (
        "join-finalization-timeout",
        "a node joins through the Raft log, without a separate join phase",
    ),
    (
        "join-integration-timeout",
        "a node joins through the Raft log, without a separate join phase",
    ),
    ("load-threshold", "'batch-limit' limits the concurrent actions"),
    ("node-pending-timeout", "a node joins through the Raft log, without a separate join phase"),
    ("pe-error-series-max", "Rota has no separate limits for saved scheduler inputs of each kind"),
    ("pe-input-series-max", "Rota has no separate limits for saved scheduler inputs of each kind"),
    ("pe-warn-series-max", "Rota has no separate limits for saved scheduler inputs of each kind"),
    ("shutdown-escalation", "a shutdown waits for at most 20 minutes"),
    ("stonith_enabled", "write stonith-enabled"),
    ("transition-delay", "Rota schedules again as soon as an event arrives"),
];

/// Warns about each given option that Rota ignores.
pub(super) fn warn_about_ignored(session: &mut EditSession<'_>, pairs: &[(&str, &str)]) {
    let has_watchdog = has_watchdog(&session.config, pairs);
    for (name, value) in pairs {
        if let Some(reason) = ignored_reason(name, value, has_watchdog) {
            session.add_message(format!("warning: '{name}' has no effect here: {reason}"));
        }
    }
}

/// Whether watchdog fencing is configured, once these properties are set.
pub(super) fn has_watchdog(config: &Config, new: &[(&str, &str)]) -> bool {
    let value = |name: &&str| {
        let given = new.iter().find(|it| it.0 == *name).map(|it| it.1);
        given.or_else(|| first_value(&config.properties, name).map(AsRef::as_ref))
    };
    watchdog::TIMEOUT_PROPERTIES
        .iter()
        .find_map(value)
        .and_then(watchdog::parse_fencing_wait)
        .is_some()
}

/// What Rota does instead, if this setting is ignored.
pub(super) fn ignored_reason(name: &str, value: &str, has_watchdog: bool) -> Option<&'static str> {
    if name == "startup-fencing" && parse_bool(value) == Some(false) {
        return Some("a node that has joined and is absent after a cold start is always fenced");
    }
    match (name, value.to_ascii_lowercase().as_str()) {
        ("no-quorum-policy", "ignore") => {
            return Some("'ignore' acts as 'freeze', because nothing starts without quorum");
        }
        ("no-quorum-policy", "fence" | "suicide") if !has_watchdog => {
            return Some("this value acts as 'stop' until stonith-watchdog-timeout is set");
        }
        ("fence-remote-without-quorum", _) if parse_bool(value) == Some(true) => {
            return Some("a partition without quorum never fences a remote node");
        }
        ("cluster-ipc-limit", _) if !value.is_empty() => {
            return Some("rotad has no such message queue");
        }
        ("node-pending-timeout", _) if parse_duration(value).is_none_or(|time| time.is_zero()) => {
            return None;
        }
        _ => {}
    }
    // A value that matches Rota's behaviour needs no warning.
    let matches_behaviour =
        value.is_empty() || (name == "enable-startup-probes" && parse_bool(value) == Some(true));
    IGNORED_OPTIONS
        .iter()
        .find(|(ignored, _)| *ignored == name && !matches_behaviour)
        .map(|(_, reason)| *reason)
}

/// Whether a built-in fence agent accepts this parameter only so that other agents' configurations migrate.
pub(super) fn is_ignored_by_agent(agent: &str, name: &str) -> bool {
    const COMMON: &str =
        "timeout shell_timeout retry_on disable_timeout stonith_status_sleep quiet verbose";
    let own = match agent {
        "fence_rota_ipmi" => {
            "plug port nodename auth ipmitool_path sudo use_sudo sudo_path power_wait power_timeout"
        }
        "fence_rota_redfish" => "ssl ssl_secure plug_separator gnutlscli_path verbose_level",
        _ => return false,
    };
    name.starts_with("debug") || COMMON.split(' ').chain(own.split(' ')).any(|known| known == name)
}
