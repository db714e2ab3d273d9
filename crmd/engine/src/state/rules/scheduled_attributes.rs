//! Determines which node attributes can affect scheduling.
//!
//! Agents may write attributes on every monitor, and scheduling after each write would be wasteful. If in doubt, an
//! attribute counts as relevant: an extra scheduler run costs only time, but a missed one can cause an outage.
//!
//! This module is the state machine's own copy of `rota_scheduler::depends_on_attribute`. It decides only whether a write
//! triggers scheduling, so an attribute that the scheduler starts to read must be added here, and needs no feature
//! level.

use rota_cib::Cib;
use rota_cib::constraint::Constraint;
use rota_cib::fencing::LevelTarget;
use rota_cib::rule::{Condition, Rule};

/// Attributes with a built-in meaning.
const BUILTIN_NAMES: [&str; 7] = [
    "standby",
    "maintenance",
    "terminate",
    "shutdown",
    "probe_complete",
    "resource-discovery-enabled",
    "site-name",
];

/// Prefixes with a built-in meaning: internal and health attributes, promotion scores, failures and fencing.
const BUILTIN_PREFIXES: [&str; 6] =
    ["#", "master-", "promotion-", "fail-count-", "last-failure-", "pcmk_"];

/// Whether a transition may depend on the node attribute of this name, permanent or transient.
pub(super) fn affects_scheduling(cib: &Cib, name: &str) -> bool {
    BUILTIN_NAMES.contains(&name)
        || BUILTIN_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
        || is_used_by_constraints(cib, name)
        || is_used_by_sets(cib, name)
        || cib.config.fencing_topology.iter().any(|level| {
            matches!(&level.target, LevelTarget::Attribute(attribute, _) if attribute == name)
        })
}

fn is_used_by_constraints(cib: &Cib, name: &str) -> bool {
    let any = |rules: &[Rule]| rules.iter().any(|rule| is_used_by_rule(rule, name));
    cib.config.constraints.iter().any(|constraint| match constraint {
        Constraint::Location(c) => any(&c.rules) || any(&c.lifetime),
        Constraint::Colocation(c) => c.node_attribute.as_deref() == Some(name) || any(&c.lifetime),
        Constraint::Order(c) => any(&c.lifetime),
        Constraint::Ticket(_) => false,
    })
}

fn is_used_by_sets(cib: &Cib, name: &str) -> bool {
    let mut read = false;
    cib.config.for_each_set(|_, _, set| {
        read = read || set.rule.as_ref().is_some_and(|rule| is_used_by_rule(rule, name));
    });
    read
}

fn is_used_by_rule(rule: &Rule, name: &str) -> bool {
    // A pattern submatch such as `%1` can expand to any name.
    let is_named = |attribute: &str| attribute == name || attribute.contains('%');
    rule.score_attribute.as_deref().is_some_and(is_named)
        || rule.conditions.iter().any(|condition| match condition {
            Condition::Rule(inner) => is_used_by_rule(inner, name),
            Condition::Attribute(test) => is_named(&test.attribute),
            Condition::Date(_) | Condition::Resource { .. } | Condition::Operation { .. } => false,
        })
}
