//! Options that Pacemaker has and nobody reads here: taken, since scripts set them, and said to be
//! without effect.

use rota_cib::value::parse_bool;

use super::work::Work;

/// Names, with what counts instead.
pub const IDLE: [(&str, &str); 14] = [
    ("cluster-delay", "an action has its own timeout, wherever it runs"),
    ("dc-deadtime", "who leads is agreed on within a second"),
    ("election-timeout", "who leads is agreed on within a second"),
    ("enable-startup-probes", "a joining node is always probed"),
    ("interval-origin", "an operation is repeated from when it was first due"),
    ("join-finalization-timeout", "joining is a change of the log"),
    ("join-integration-timeout", "joining is a change of the log"),
    ("load-threshold", "'batch-limit' bounds how much is done at once"),
    ("pe-error-series-max", "old plans are not counted by kind"),
    ("pe-input-series-max", "old plans are not counted by kind"),
    ("pe-warn-series-max", "old plans are not counted by kind"),
    ("shutdown-escalation", "a node that leaves waits for 20 minutes at most"),
    ("stonith_enabled", "write stonith-enabled"),
    ("transition-delay", "what happens meanwhile changes the plan that is under way"),
];

/// Says which of the given options have no effect.
pub(super) fn remark(work: &mut Work<'_>, given: &[(&str, &str)]) {
    for (name, value) in given {
        if let Some(instead) = instead(name, value) {
            work.remark(format!("warning: '{name}' has no effect here: {instead}"));
        }
    }
}

/// What counts in the place of an option, if it has no effect.
pub(super) fn instead(name: &str, value: &str) -> Option<&'static str> {
    if name == "startup-fencing" && parse_bool(value) == Some(false) {
        return Some(
            "a node that has joined and is absent without a clean shutdown is always fenced",
        );
    }
    // What is done in any case may be asked for.
    let is_so =
        value.is_empty() || (name == "enable-startup-probes" && parse_bool(value) == Some(true));
    IDLE.iter().find(|(idle, _)| *idle == name && !is_so).map(|(_, instead)| *instead)
}
