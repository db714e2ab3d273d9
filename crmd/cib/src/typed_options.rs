//! Typed access to option values, as in `options::FAILURE_TIMEOUT.get(&resolved)`.
//!
//! Defaults and choices come from the tables in [`crate::options`], so validation, help and behaviour agree. An option
//! name that is missing from its table is a compile-time error.

use std::time::Duration;

use crate::constraint::Role;
use crate::evaluate::ResolvedValues;
use crate::options::{CLUSTER, FailurePolicy, META, OPERATION, OptionSpec, OptionType};
use crate::value::{lenient_integer, lenient_score, parse_bool, parse_duration, parse_timeout};
use crate::{Score, Text};

/// Name-value pairs after sets and rules have been resolved.
pub trait OptionSource {
    /// The configured value of the option `name`, if it is set.
    fn given(&self, name: &str) -> Option<&Text>;
}

impl OptionSource for ResolvedValues<'_> {
    fn given(&self, name: &str) -> Option<&Text> {
        self.get(name)
    }
}

impl OptionSource for Vec<(Text, Text)> {
    fn given(&self, name: &str) -> Option<&Text> {
        self.iter().find(|(known, _)| known == name).map(|(_, value)| value)
    }
}

/// An option whose values are `T`.
pub struct TypedOption<T> {
    /// The option's entry in the table of known options.
    spec: &'static OptionSpec,
    /// The accepted names in order of precedence, the newest first.
    names: &'static [&'static str],
    /// The value parser.
    parse: fn(&OptionSpec, &str) -> Option<T>,
}

impl<T> TypedOption<T> {
    pub(crate) const fn new(
        table: &'static [OptionSpec],
        names: &'static [&'static str],
        parse: fn(&OptionSpec, &str) -> Option<T>,
    ) -> Self {
        let mut row = 0;
        // An unknown name runs past the end of the table, which is a compile-time error.
        while !is_among(table[row].name, names) {
            row += 1;
        }
        Self { spec: &table[row], names, parse }
    }

    /// The option's unparsed value, if it is set under any of its names.
    pub fn raw_value<'g>(&self, source: &'g impl OptionSource) -> Option<&'g Text> {
        self.names.iter().find_map(|name| source.given(name))
    }

    /// The parsed value; `None` if it is unset or invalid.
    pub fn get(&self, source: &impl OptionSource) -> Option<T> {
        (self.parse)(self.spec, self.raw_value(source)?)
    }

    /// The option's parsed value, or its default if it is unset or invalid.
    pub fn get_or_default(&self, source: &impl OptionSource) -> T
    where
        T: Default,
    {
        self.get(source).or_else(|| (self.parse)(self.spec, self.spec.default)).unwrap_or_default()
    }
}

const fn is_among(name: &str, names: &[&str]) -> bool {
    match names {
        [] => false,
        [first, rest @ ..] => {
            name.as_bytes().eq_ignore_ascii_case(first.as_bytes()) || is_among(name, rest)
        }
    }
}

pub(crate) fn bool_value(_: &OptionSpec, text: &str) -> Option<bool> {
    parse_bool(text)
}

fn score_value(_: &OptionSpec, text: &str) -> Option<Score> {
    lenient_score(text)
}

fn integer_value(_: &OptionSpec, text: &str) -> Option<i64> {
    lenient_integer(text)
}

pub(crate) fn duration_value(_: &OptionSpec, text: &str) -> Option<Duration> {
    parse_duration(text)
}

fn timeout_value(_: &OptionSpec, text: &str) -> Option<Duration> {
    parse_timeout(text)
}

fn list_value(_: &OptionSpec, text: &str) -> Option<Vec<Text>> {
    Some(text.split([',', ' ']).filter(|word| !word.is_empty()).map(Text::from).collect())
}

fn role_value(_: &OptionSpec, text: &str) -> Option<Role> {
    Role::parse(text)
}

/// Matches a choice case-insensitively, as validation does, and returns the table's spelling.
fn choice_value(spec: &OptionSpec, text: &str) -> Option<&'static str> {
    let OptionType::Choice(choices) = spec.kind else { return None };
    choices.iter().copied().find(|choice| choice.eq_ignore_ascii_case(text))
}

// Cluster properties.

/// `no-quorum-policy`.
pub const NO_QUORUM_POLICY: TypedOption<&'static str> =
    TypedOption::new(CLUSTER, &["no-quorum-policy"], choice_value);
/// `dc-deadtime`.
pub const DC_DEADTIME: TypedOption<Duration> =
    TypedOption::new(CLUSTER, &["dc-deadtime"], duration_value);
/// `quorum-auto-tie-breaker`.
pub const AUTO_TIE_BREAKER: TypedOption<bool> =
    TypedOption::new(CLUSTER, &["quorum-auto-tie-breaker"], bool_value);
/// `quorum-auto-tie-breaker-node`.
pub const AUTO_TIE_BREAKER_NODES: TypedOption<Vec<Text>> =
    TypedOption::new(CLUSTER, &["quorum-auto-tie-breaker-node"], list_value);
/// `quorum-last-man-standing`.
pub const LAST_MAN_STANDING: TypedOption<bool> =
    TypedOption::new(CLUSTER, &["quorum-last-man-standing"], bool_value);
/// `quorum-last-man-standing-window`.
pub const LAST_MAN_STANDING_WINDOW: TypedOption<Duration> =
    TypedOption::new(CLUSTER, &["quorum-last-man-standing-window"], duration_value);
/// `fencing-enabled`.
pub const FENCING_ENABLED: TypedOption<bool> =
    TypedOption::new(CLUSTER, &["fencing-enabled", "stonith-enabled"], bool_value);
/// `fencing-action`.
pub const FENCING_ACTION: TypedOption<&'static str> =
    TypedOption::new(CLUSTER, &["fencing-action", "stonith-action"], choice_value);
/// `fencing-timeout`.
pub const FENCING_TIMEOUT: TypedOption<Duration> =
    TypedOption::new(CLUSTER, &["fencing-timeout", "stonith-timeout"], timeout_value);
/// `have-watchdog`.
pub const HAVE_WATCHDOG: TypedOption<bool> =
    TypedOption::new(CLUSTER, &["have-watchdog"], bool_value);
/// `startup-fencing`.
pub const STARTUP_FENCING: TypedOption<bool> =
    TypedOption::new(CLUSTER, &["startup-fencing"], bool_value);
/// `concurrent-fencing`.
pub const CONCURRENT_FENCING: TypedOption<bool> =
    TypedOption::new(CLUSTER, &["concurrent-fencing"], bool_value);
/// `priority-fencing-delay`.
pub const PRIORITY_FENCING_DELAY: TypedOption<Duration> =
    TypedOption::new(CLUSTER, &["priority-fencing-delay"], duration_value);
/// `node-pending-timeout`.
pub const NODE_PENDING_TIMEOUT: TypedOption<Duration> =
    TypedOption::new(CLUSTER, &["node-pending-timeout"], duration_value);
/// `symmetric-cluster`.
pub const SYMMETRIC_CLUSTER: TypedOption<bool> =
    TypedOption::new(CLUSTER, &["symmetric-cluster"], bool_value);
/// `maintenance-mode`.
pub const MAINTENANCE_MODE: TypedOption<bool> =
    TypedOption::new(CLUSTER, &["maintenance-mode"], bool_value);
/// `enable-startup-probes`.
pub const ENABLE_STARTUP_PROBES: TypedOption<bool> =
    TypedOption::new(CLUSTER, &["enable-startup-probes"], bool_value);
/// `stop-removed-resources`.
pub const STOP_REMOVED_RESOURCES: TypedOption<bool> =
    TypedOption::new(CLUSTER, &["stop-removed-resources", "stop-orphan-resources"], bool_value);
/// `cancel-removed-actions`.
pub const CANCEL_REMOVED_ACTIONS: TypedOption<bool> =
    TypedOption::new(CLUSTER, &["cancel-removed-actions", "stop-orphan-actions"], bool_value);
/// `remove-after-stop`.
pub const REMOVE_AFTER_STOP: TypedOption<bool> =
    TypedOption::new(CLUSTER, &["remove-after-stop"], bool_value);
/// `start-failure-is-fatal`.
pub const START_FAILURE_IS_FATAL: TypedOption<bool> =
    TypedOption::new(CLUSTER, &["start-failure-is-fatal"], bool_value);
/// `stop-all-resources`.
pub const STOP_ALL_RESOURCES: TypedOption<bool> =
    TypedOption::new(CLUSTER, &["stop-all-resources"], bool_value);
/// `placement-strategy`.
pub const PLACEMENT_STRATEGY: TypedOption<&'static str> =
    TypedOption::new(CLUSTER, &["placement-strategy"], choice_value);
/// `node-health-strategy`.
pub const NODE_HEALTH_STRATEGY: TypedOption<&'static str> =
    TypedOption::new(CLUSTER, &["node-health-strategy"], choice_value);
/// `node-health-base`.
pub const NODE_HEALTH_BASE: TypedOption<Score> =
    TypedOption::new(CLUSTER, &["node-health-base"], score_value);
/// `node-health-green`.
pub const NODE_HEALTH_GREEN: TypedOption<Score> =
    TypedOption::new(CLUSTER, &["node-health-green"], score_value);
/// `node-health-yellow`.
pub const NODE_HEALTH_YELLOW: TypedOption<Score> =
    TypedOption::new(CLUSTER, &["node-health-yellow"], score_value);
/// `node-health-red`.
pub const NODE_HEALTH_RED: TypedOption<Score> =
    TypedOption::new(CLUSTER, &["node-health-red"], score_value);
/// `shutdown-lock`.
pub const SHUTDOWN_LOCK: TypedOption<bool> =
    TypedOption::new(CLUSTER, &["shutdown-lock"], bool_value);
/// `shutdown-lock-limit`.
pub const SHUTDOWN_LOCK_LIMIT: TypedOption<Duration> =
    TypedOption::new(CLUSTER, &["shutdown-lock-limit"], duration_value);
/// `batch-limit`.
pub const BATCH_LIMIT: TypedOption<i64> =
    TypedOption::new(CLUSTER, &["batch-limit"], integer_value);
/// `migration-limit`.
pub const MIGRATION_LIMIT: TypedOption<i64> =
    TypedOption::new(CLUSTER, &["migration-limit"], integer_value);
/// `cluster-delay`.
pub const CLUSTER_DELAY: TypedOption<Duration> =
    TypedOption::new(CLUSTER, &["cluster-delay"], duration_value);
/// `cluster-recheck-interval`.
pub const CLUSTER_RECHECK_INTERVAL: TypedOption<Duration> =
    TypedOption::new(CLUSTER, &["cluster-recheck-interval"], duration_value);

// Resource meta attributes.

/// `priority`.
pub const PRIORITY: TypedOption<Score> = TypedOption::new(META, &["priority"], score_value);
/// `target-role`.
pub const TARGET_ROLE: TypedOption<Role> = TypedOption::new(META, &["target-role"], role_value);
/// `is-managed`.
pub const IS_MANAGED: TypedOption<bool> = TypedOption::new(META, &["is-managed"], bool_value);
/// `maintenance`.
pub const MAINTENANCE: TypedOption<bool> = TypedOption::new(META, &["maintenance"], bool_value);
/// `remote-trusted`.
pub const REMOTE_TRUSTED: TypedOption<bool> =
    TypedOption::new(META, &["remote-trusted"], bool_value);
/// `resource-stickiness`.
pub const RESOURCE_STICKINESS: TypedOption<Score> =
    TypedOption::new(META, &["resource-stickiness"], score_value);
/// `requires`.
pub const REQUIRES: TypedOption<&'static str> = TypedOption::new(META, &["requires"], choice_value);
/// `migration-threshold`.
pub const MIGRATION_THRESHOLD: TypedOption<Score> =
    TypedOption::new(META, &["migration-threshold"], score_value);
/// `failure-timeout`.
pub const FAILURE_TIMEOUT: TypedOption<Duration> =
    TypedOption::new(META, &["failure-timeout"], duration_value);
/// `multiple-active`.
pub const MULTIPLE_ACTIVE: TypedOption<&'static str> =
    TypedOption::new(META, &["multiple-active"], choice_value);
/// `critical`.
pub const CRITICAL: TypedOption<bool> = TypedOption::new(META, &["critical"], bool_value);
/// `allow-migrate`.
pub const ALLOW_MIGRATE: TypedOption<bool> = TypedOption::new(META, &["allow-migrate"], bool_value);
/// `allow-unhealthy-nodes`.
pub const ALLOW_UNHEALTHY_NODES: TypedOption<bool> =
    TypedOption::new(META, &["allow-unhealthy-nodes"], bool_value);
/// `clone-max`.
pub const CLONE_MAX: TypedOption<Score> = TypedOption::new(META, &["clone-max"], score_value);
/// `clone-node-max`.
pub const CLONE_NODE_MAX: TypedOption<Score> =
    TypedOption::new(META, &["clone-node-max"], score_value);
/// `clone-min`.
pub const CLONE_MIN: TypedOption<Score> = TypedOption::new(META, &["clone-min"], score_value);
/// `promoted-max`.
pub const PROMOTED_MAX: TypedOption<Score> =
    TypedOption::new(META, &["promoted-max", "master-max"], score_value);
/// `promoted-node-max`.
pub const PROMOTED_NODE_MAX: TypedOption<Score> =
    TypedOption::new(META, &["promoted-node-max", "master-node-max"], score_value);
/// `promotable`.
pub const PROMOTABLE: TypedOption<bool> = TypedOption::new(META, &["promotable"], bool_value);
/// `globally-unique`.
pub const GLOBALLY_UNIQUE: TypedOption<bool> =
    TypedOption::new(META, &["globally-unique"], bool_value);
/// `notify`.
pub const NOTIFY: TypedOption<bool> = TypedOption::new(META, &["notify"], bool_value);
/// `ordered`.
pub const ORDERED: TypedOption<bool> = TypedOption::new(META, &["ordered"], bool_value);
/// `interleave`.
pub const INTERLEAVE: TypedOption<bool> = TypedOption::new(META, &["interleave"], bool_value);

// Operation attributes.

/// `timeout`.
pub const TIMEOUT: TypedOption<Duration> = TypedOption::new(OPERATION, &["timeout"], timeout_value);
/// `on-fail`.
pub const ON_FAIL: TypedOption<FailurePolicy> =
    TypedOption::new(OPERATION, &["on-fail"], |_, text| FailurePolicy::parse(text));
/// `enabled`.
pub const ENABLED: TypedOption<bool> = TypedOption::new(OPERATION, &["enabled"], bool_value);
/// `record-pending`.
pub const RECORD_PENDING: TypedOption<bool> =
    TypedOption::new(OPERATION, &["record-pending"], bool_value);
/// `role`.
pub const ROLE: TypedOption<Role> = TypedOption::new(OPERATION, &["role"], role_value);
/// `start-delay`.
pub const START_DELAY: TypedOption<Duration> =
    TypedOption::new(OPERATION, &["start-delay"], duration_value);

/// `fencing-turn`.
pub const FENCING_TURN: TypedOption<Duration> =
    TypedOption::new(CLUSTER, &["fencing-turn"], duration_value);

/// `move-on-link-loss`.
pub const MOVE_ON_LINK_LOSS: TypedOption<bool> =
    TypedOption::new(META, &["move-on-link-loss"], bool_value);

/// The longest [`FENCING_TURN`]. One node waits a whole turn before it fences a hung peer.
pub const FENCING_TURN_MAX: Duration = Duration::from_secs(300);

#[cfg(test)]
mod tests {
    use super::*;

    fn option_pairs(pairs: &[(&str, &str)]) -> Vec<(Text, Text)> {
        pairs.iter().map(|&(name, value)| (name.into(), value.into())).collect()
    }

    #[test]
    fn unset_or_invalid_option_uses_the_default() {
        let hour =
            option_pairs(&[("failure-timeout", "1H"), ("timeout", "0"), ("critical", "maybe")]);
        assert_eq!(FAILURE_TIMEOUT.get_or_default(&hour), Duration::from_secs(3600));
        assert_eq!(TIMEOUT.get_or_default(&hour), Duration::from_secs(20));
        assert_eq!((CRITICAL.get(&hour), CRITICAL.get_or_default(&hour)), (None, true));
        assert_eq!(NODE_HEALTH_RED.get_or_default(&hour), Score::NEG_INFINITY);
    }

    #[test]
    fn newer_name_wins_and_choices_ignore_case() {
        let old = [("stonith-enabled", "false"), ("no-quorum-policy", "Freeze")];
        assert!(!FENCING_ENABLED.get_or_default(&option_pairs(&old)));
        assert!(
            FENCING_ENABLED.get_or_default(&option_pairs(&[old[0], ("fencing-enabled", "true")]))
        );
        assert_eq!(NO_QUORUM_POLICY.get_or_default(&option_pairs(&old)), "freeze");
    }
}
