//! Options with the types of their values: `options::FAILURE_TIMEOUT.of(&resolved)`.
//!
//! Defaults and choices are those of the tables in [`crate::options`], so that what is validated and
//! described is what is acted upon. A name that no table has does not compile.

use std::time::Duration;

use crate::constraint::Role;
use crate::evaluate::Resolved;
use crate::options::{CLUSTER, Kind, Known, META, OPERATION};
use crate::value::{lenient_integer, lenient_score, parse_bool, parse_duration, parse_limit};
use crate::{Score, Text};

/// Name-value pairs after sets and rules have been resolved.
pub trait Given {
    /// The value of a name.
    fn given(&self, name: &str) -> Option<&Text>;
}

impl Given for Resolved<'_> {
    fn given(&self, name: &str) -> Option<&Text> {
        self.get(name)
    }
}

impl Given for Vec<(Text, Text)> {
    fn given(&self, name: &str) -> Option<&Text> {
        self.iter().find(|(known, _)| known == name).map(|(_, value)| value)
    }
}

/// An option whose values are `T`.
pub struct Typed<T> {
    /// Its row in a table.
    known: &'static Known,
    /// The accepted names in order of precedence, the newest first.
    names: &'static [&'static str],
    /// The value parser.
    read: fn(&Known, &str) -> Option<T>,
}

impl<T> Typed<T> {
    const fn new(
        table: &'static [Known],
        names: &'static [&'static str],
        read: fn(&Known, &str) -> Option<T>,
    ) -> Self {
        let mut row = 0;
        // An unknown name runs past the end of the table, which is a compile-time error.
        while !is_among(table[row].name, names) {
            row += 1;
        }
        Self { known: &table[row], names, read }
    }

    /// The value as it is written.
    pub fn text<'g>(&self, given: &'g impl Given) -> Option<&'g Text> {
        self.names.iter().find_map(|name| given.given(name))
    }

    /// The parsed value; `None` if it is unset or invalid.
    pub fn said(&self, given: &impl Given) -> Option<T> {
        (self.read)(self.known, self.text(given)?)
    }

    /// The value, else the default.
    pub fn of(&self, given: &impl Given) -> T
    where
        T: Default,
    {
        self.said(given).or_else(|| (self.read)(self.known, self.known.default)).unwrap_or_default()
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

fn truth(_: &Known, text: &str) -> Option<bool> {
    parse_bool(text)
}

fn score(_: &Known, text: &str) -> Option<Score> {
    lenient_score(text)
}

fn integer(_: &Known, text: &str) -> Option<i64> {
    lenient_integer(text)
}

fn duration(_: &Known, text: &str) -> Option<Duration> {
    parse_duration(text)
}

fn limit(_: &Known, text: &str) -> Option<Duration> {
    parse_limit(text)
}

fn role(_: &Known, text: &str) -> Option<Role> {
    Role::parse(text)
}

/// Matches a choice case-insensitively, as validation does, and returns the table's spelling.
fn word(known: &Known, text: &str) -> Option<&'static str> {
    let Kind::Choice(words) = known.kind else { return None };
    words.iter().copied().find(|word| word.eq_ignore_ascii_case(text))
}

// Cluster properties.

/// `no-quorum-policy`.
pub const NO_QUORUM_POLICY: Typed<&'static str> = Typed::new(CLUSTER, &["no-quorum-policy"], word);
/// `fencing-enabled`.
pub const FENCING_ENABLED: Typed<bool> =
    Typed::new(CLUSTER, &["fencing-enabled", "stonith-enabled"], truth);
/// `fencing-action`.
pub const FENCING_ACTION: Typed<&'static str> =
    Typed::new(CLUSTER, &["fencing-action", "stonith-action"], word);
/// `fencing-timeout`.
pub const FENCING_TIMEOUT: Typed<Duration> =
    Typed::new(CLUSTER, &["fencing-timeout", "stonith-timeout"], limit);
/// `have-watchdog`.
pub const HAVE_WATCHDOG: Typed<bool> = Typed::new(CLUSTER, &["have-watchdog"], truth);
/// `startup-fencing`.
pub const STARTUP_FENCING: Typed<bool> = Typed::new(CLUSTER, &["startup-fencing"], truth);
/// `concurrent-fencing`.
pub const CONCURRENT_FENCING: Typed<bool> = Typed::new(CLUSTER, &["concurrent-fencing"], truth);
/// `priority-fencing-delay`.
pub const PRIORITY_FENCING_DELAY: Typed<Duration> =
    Typed::new(CLUSTER, &["priority-fencing-delay"], duration);
/// `node-pending-timeout`.
pub const NODE_PENDING_TIMEOUT: Typed<Duration> =
    Typed::new(CLUSTER, &["node-pending-timeout"], duration);
/// `symmetric-cluster`.
pub const SYMMETRIC_CLUSTER: Typed<bool> = Typed::new(CLUSTER, &["symmetric-cluster"], truth);
/// `maintenance-mode`.
pub const MAINTENANCE_MODE: Typed<bool> = Typed::new(CLUSTER, &["maintenance-mode"], truth);
/// `enable-startup-probes`.
pub const ENABLE_STARTUP_PROBES: Typed<bool> =
    Typed::new(CLUSTER, &["enable-startup-probes"], truth);
/// `stop-removed-resources`.
pub const STOP_REMOVED_RESOURCES: Typed<bool> =
    Typed::new(CLUSTER, &["stop-removed-resources", "stop-orphan-resources"], truth);
/// `cancel-removed-actions`.
pub const CANCEL_REMOVED_ACTIONS: Typed<bool> =
    Typed::new(CLUSTER, &["cancel-removed-actions", "stop-orphan-actions"], truth);
/// `remove-after-stop`.
pub const REMOVE_AFTER_STOP: Typed<bool> = Typed::new(CLUSTER, &["remove-after-stop"], truth);
/// `start-failure-is-fatal`.
pub const START_FAILURE_IS_FATAL: Typed<bool> =
    Typed::new(CLUSTER, &["start-failure-is-fatal"], truth);
/// `stop-all-resources`.
pub const STOP_ALL_RESOURCES: Typed<bool> = Typed::new(CLUSTER, &["stop-all-resources"], truth);
/// `placement-strategy`.
pub const PLACEMENT_STRATEGY: Typed<&'static str> =
    Typed::new(CLUSTER, &["placement-strategy"], word);
/// `node-health-strategy`.
pub const NODE_HEALTH_STRATEGY: Typed<&'static str> =
    Typed::new(CLUSTER, &["node-health-strategy"], word);
/// `node-health-base`.
pub const NODE_HEALTH_BASE: Typed<Score> = Typed::new(CLUSTER, &["node-health-base"], score);
/// `node-health-green`.
pub const NODE_HEALTH_GREEN: Typed<Score> = Typed::new(CLUSTER, &["node-health-green"], score);
/// `node-health-yellow`.
pub const NODE_HEALTH_YELLOW: Typed<Score> = Typed::new(CLUSTER, &["node-health-yellow"], score);
/// `node-health-red`.
pub const NODE_HEALTH_RED: Typed<Score> = Typed::new(CLUSTER, &["node-health-red"], score);
/// `shutdown-lock`.
pub const SHUTDOWN_LOCK: Typed<bool> = Typed::new(CLUSTER, &["shutdown-lock"], truth);
/// `shutdown-lock-limit`.
pub const SHUTDOWN_LOCK_LIMIT: Typed<Duration> =
    Typed::new(CLUSTER, &["shutdown-lock-limit"], duration);
/// `batch-limit`.
pub const BATCH_LIMIT: Typed<i64> = Typed::new(CLUSTER, &["batch-limit"], integer);
/// `migration-limit`.
pub const MIGRATION_LIMIT: Typed<i64> = Typed::new(CLUSTER, &["migration-limit"], integer);
/// `cluster-delay`.
pub const CLUSTER_DELAY: Typed<Duration> = Typed::new(CLUSTER, &["cluster-delay"], duration);
/// `cluster-recheck-interval`.
pub const CLUSTER_RECHECK_INTERVAL: Typed<Duration> =
    Typed::new(CLUSTER, &["cluster-recheck-interval"], duration);

// Resource meta attributes.

/// `priority`.
pub const PRIORITY: Typed<Score> = Typed::new(META, &["priority"], score);
/// `target-role`.
pub const TARGET_ROLE: Typed<Role> = Typed::new(META, &["target-role"], role);
/// `is-managed`.
pub const IS_MANAGED: Typed<bool> = Typed::new(META, &["is-managed"], truth);
/// `maintenance`.
pub const MAINTENANCE: Typed<bool> = Typed::new(META, &["maintenance"], truth);
/// `resource-stickiness`.
pub const RESOURCE_STICKINESS: Typed<Score> = Typed::new(META, &["resource-stickiness"], score);
/// `requires`.
pub const REQUIRES: Typed<&'static str> = Typed::new(META, &["requires"], word);
/// `migration-threshold`.
pub const MIGRATION_THRESHOLD: Typed<Score> = Typed::new(META, &["migration-threshold"], score);
/// `failure-timeout`.
pub const FAILURE_TIMEOUT: Typed<Duration> = Typed::new(META, &["failure-timeout"], duration);
/// `multiple-active`.
pub const MULTIPLE_ACTIVE: Typed<&'static str> = Typed::new(META, &["multiple-active"], word);
/// `critical`.
pub const CRITICAL: Typed<bool> = Typed::new(META, &["critical"], truth);
/// `allow-migrate`.
pub const ALLOW_MIGRATE: Typed<bool> = Typed::new(META, &["allow-migrate"], truth);
/// `allow-unhealthy-nodes`.
pub const ALLOW_UNHEALTHY_NODES: Typed<bool> = Typed::new(META, &["allow-unhealthy-nodes"], truth);
/// `clone-max`.
pub const CLONE_MAX: Typed<Score> = Typed::new(META, &["clone-max"], score);
/// `clone-node-max`.
pub const CLONE_NODE_MAX: Typed<Score> = Typed::new(META, &["clone-node-max"], score);
/// `clone-min`.
pub const CLONE_MIN: Typed<Score> = Typed::new(META, &["clone-min"], score);
/// `promoted-max`.
pub const PROMOTED_MAX: Typed<Score> = Typed::new(META, &["promoted-max", "master-max"], score);
/// `promoted-node-max`.
pub const PROMOTED_NODE_MAX: Typed<Score> =
    Typed::new(META, &["promoted-node-max", "master-node-max"], score);
/// `promotable`.
pub const PROMOTABLE: Typed<bool> = Typed::new(META, &["promotable"], truth);
/// `globally-unique`.
pub const GLOBALLY_UNIQUE: Typed<bool> = Typed::new(META, &["globally-unique"], truth);
/// `notify`.
pub const NOTIFY: Typed<bool> = Typed::new(META, &["notify"], truth);
/// `ordered`.
pub const ORDERED: Typed<bool> = Typed::new(META, &["ordered"], truth);
/// `interleave`.
pub const INTERLEAVE: Typed<bool> = Typed::new(META, &["interleave"], truth);

// Operation attributes.

/// `timeout`.
pub const TIMEOUT: Typed<Duration> = Typed::new(OPERATION, &["timeout"], limit);
/// `enabled`.
pub const ENABLED: Typed<bool> = Typed::new(OPERATION, &["enabled"], truth);
/// `record-pending`.
pub const RECORD_PENDING: Typed<bool> = Typed::new(OPERATION, &["record-pending"], truth);
/// `role`.
pub const ROLE: Typed<Role> = Typed::new(OPERATION, &["role"], role);
/// `start-delay`.
pub const START_DELAY: Typed<Duration> = Typed::new(OPERATION, &["start-delay"], duration);

#[cfg(test)]
mod tests {
    use super::*;

    fn given(pairs: &[(&str, &str)]) -> Vec<(Text, Text)> {
        pairs.iter().map(|&(name, value)| (name.into(), value.into())).collect()
    }

    #[test]
    fn unset_or_invalid_option_uses_the_default() {
        let hour = given(&[("failure-timeout", "1H"), ("timeout", "0"), ("critical", "maybe")]);
        assert_eq!(FAILURE_TIMEOUT.of(&hour), Duration::from_secs(3600));
        assert_eq!(TIMEOUT.of(&hour), Duration::from_secs(20));
        assert_eq!((CRITICAL.said(&hour), CRITICAL.of(&hour)), (None, true));
        assert_eq!(NODE_HEALTH_RED.of(&hour), Score::NEG_INFINITY);
    }

    #[test]
    fn newer_name_wins_and_choices_ignore_case() {
        let old = [("stonith-enabled", "false"), ("no-quorum-policy", "Freeze")];
        assert!(!FENCING_ENABLED.of(&given(&old)));
        assert!(FENCING_ENABLED.of(&given(&[old[0], ("fencing-enabled", "true")])));
        assert_eq!(NO_QUORUM_POLICY.of(&given(&old)), "freeze");
    }
}
