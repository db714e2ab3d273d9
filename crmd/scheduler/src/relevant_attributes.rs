//! Determines which node attributes can affect scheduling.
//!
//! Agents may write attributes on every monitor, and scheduling after each write would be wasteful. If in doubt, an
//! attribute counts as relevant: an extra scheduler run costs only time, but a missed one can cause an outage.
//!
//! The node crate has its own copy of this logic in `state/rules/scheduled_attributes.rs`. Add a new attribute to both.

use rota_cib::Cib;
use rota_cib::constraint::Constraint;
use rota_cib::fencing::LevelTarget;
use rota_cib::rule::{Condition, Rule};

/// Attributes with a built-in meaning.
const BUILT_IN_ATTRIBUTES: [&str; 7] = [
    "standby",
    "maintenance",
    "terminate",
    "shutdown",
    "probe_complete",
    "resource-discovery-enabled",
    "site-name",
];

/// Prefixes with a built-in meaning: internal and health attributes, promotion scores, failures and fencing.
const BUILT_IN_PREFIXES: [&str; 6] =
    ["#", "master-", "promotion-", "fail-count-", "last-failure-", "pcmk_"];

/// Whether a plan may depend on the node attribute of this name, permanent or transient.
pub fn depends_on_attribute(cib: &Cib, name: &str) -> bool {
    BUILT_IN_ATTRIBUTES.contains(&name)
        || BUILT_IN_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
        || constraints_use_attribute(cib, name)
        || sets_use_attribute(cib, name)
        || cib.config.fencing_topology.iter().any(|level| {
            matches!(&level.target, LevelTarget::Attribute(attribute, _) if attribute == name)
        })
}

fn constraints_use_attribute(cib: &Cib, name: &str) -> bool {
    let any = |rules: &[Rule]| rules.iter().any(|rule| rule_uses_attribute(rule, name));
    cib.config.constraints.iter().any(|constraint| match constraint {
        Constraint::Location(c) => any(&c.rules) || any(&c.lifetime),
        Constraint::Colocation(c) => c.node_attribute.as_deref() == Some(name) || any(&c.lifetime),
        Constraint::Order(c) => any(&c.lifetime),
        Constraint::Ticket(_) => false,
    })
}

fn sets_use_attribute(cib: &Cib, name: &str) -> bool {
    let mut read = false;
    cib.config.for_each_set(|_, _, set| {
        read = read || set.rule.as_ref().is_some_and(|rule| rule_uses_attribute(rule, name));
    });
    read
}

fn rule_uses_attribute(rule: &Rule, name: &str) -> bool {
    // A pattern submatch such as `%1` can expand to any name.
    let is_named = |attribute: &str| attribute == name || attribute.contains('%');
    rule.score_attribute.as_deref().is_some_and(is_named)
        || rule.conditions.iter().any(|condition| match condition {
            Condition::Rule(inner) => rule_uses_attribute(inner, name),
            Condition::Attribute(test) => is_named(&test.attribute),
            Condition::Date(_) | Condition::Resource { .. } | Condition::Operation { .. } => false,
        })
}
