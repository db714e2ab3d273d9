//! Finds valid settings that have no effect. They are reported when added, and by `cluster verify`.

mod operations;

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::ops::RangeInclusive;

use rota_cib::constraint::{Constraint, Location};
use rota_cib::nvset::NvSet;
use rota_cib::resource::{Primitive, Resource};
use rota_cib::rule::{Condition, DateTest, Rule};
use rota_cib::validate::unsupported::is_remote;
use rota_cib::validate::{Problem, validate};
use rota_cib::value::parse_duration;
use rota_cib::{Config, date, zone};

use super::ignored_options::{has_watchdog, ignored_reason, is_ignored_by_agent};
use super::nvsets::first_value;

/// Meta attributes that apply to a clone and not to its child.
const CLONE_ONLY_META: [&str; 8] = [
    "clone-max",
    "clone-min",
    "clone-node-max",
    "interleave",
    "notify",
    "promotable",
    "promoted-max",
    "promoted-node-max",
];

/// The valid range of each date field.
const DATE_FIELD_RANGES: [(&str, RangeInclusive<i64>); 9] = [
    ("seconds", 0..=59),
    ("minutes", 0..=59),
    ("hours", 0..=23),
    ("weekdays", 1..=7),
    ("monthdays", 1..=31),
    ("yeardays", 1..=366),
    ("yearsdays", 1..=366),
    ("weeks", 1..=53),
    ("months", 1..=12),
];

/// Warnings for the ineffective settings that `config` adds.
pub fn new_warnings(config: &Config, before: &Config) -> Vec<String> {
    let mut found = lint_config(config);
    if !found.is_empty() {
        let known: BTreeSet<String> = lint_config(before).into_iter().collect();
        found.retain(|one| !known.contains(one));
    }
    if !order_constraints(config).eq(order_constraints(before)) {
        let known = order_cycle_warnings(before);
        found.extend(order_cycle_warnings(config).into_iter().filter(|one| !known.contains(one)));
    }
    found.into_iter().map(|one| format!("warning: {one}")).collect()
}

fn order_constraints(config: &Config) -> impl Iterator<Item = &Constraint> {
    config.constraints.iter().filter(|one| matches!(one, Constraint::Order(_)))
}

fn order_cycle_warnings(config: &Config) -> Vec<String> {
    let all = validate(config).into_iter();
    let cycles = all.filter(|found| matches!(found.problem, Problem::OrderCycle { .. }));
    cycles
        .map(|found| {
            format!(
                "{}, which cannot be satisfied: rota constraint delete {}",
                found.problem, found.id
            )
        })
        .collect()
}

/// The problems that [`validate`] does not report, each with advice.
pub fn lint_config(config: &Config) -> Vec<String> {
    let mut warnings = lint_ignored_options(config);
    for primitive in config.all_primitives() {
        warnings.extend(
            primitive
                .operations
                .ops
                .iter()
                .flat_map(|op| operations::lint_operation(&primitive.id, op)),
        );
    }
    for op in config.all_primitives().flat_map(|primitive| &primitive.operations.ops) {
        if parse_duration(&op.interval)
            .is_some_and(|interval| (1..100).contains(&interval.as_millis()))
        {
            warnings.push(format!(
                "'{}' has an interval below 100ms, so its agent runs almost continuously",
                op.id
            ));
        }
    }
    for resource in &config.resources {
        warnings.extend(operations::lint_unmonitored_roles(config, resource));
        let inside = resource.primitives().iter().map(|one| (&one.id, &one.meta));
        for (id, meta) in inside.chain(resource.group().map(|group| (&group.id, &group.meta))) {
            warnings.extend(lint_clone_options(resource, id, meta));
        }
    }
    for constraint in &config.constraints {
        if let Constraint::Location(location) = constraint {
            location.rules.iter().for_each(|rule| lint_date_rules(rule, &mut warnings));
            warnings.extend(lint_resource_discovery(location));
        }
    }
    warnings
        .extend(config.all_primitives().filter(|it| is_remote(it)).filter_map(lint_remote_address));
    warnings.extend(connection_warnings(config));
    config.for_each_set(|_, owner, set| warnings.extend(lint_values(owner, set)));
    config.for_each_set(|_, _, set| {
        set.rule.iter().for_each(|rule| lint_date_rules(rule, &mut warnings))
    });
    warnings
}

fn lint_ignored_options(config: &Config) -> Vec<String> {
    fn pairs(sets: &[NvSet]) -> impl Iterator<Item = (&str, &str)> {
        sets.iter()
            .flat_map(|set| &set.pairs)
            .filter_map(|pair| pair.name.as_deref().zip(pair.value.as_deref()))
    }
    let mut warnings = Vec::new();
    for (name, value) in pairs(&config.properties).chain(pairs(&config.op_defaults)) {
        warnings.extend(
            ignored_reason(name, value, has_watchdog(config, &[]))
                .map(|reason| format!("'{name}' has no effect here: {reason}")),
        );
    }
    for primitive in config.all_primitives() {
        let agent = primitive.agent.as_deref().unwrap_or_default();
        for (name, _) in
            pairs(&primitive.parameters).filter(|(name, _)| is_ignored_by_agent(agent, name))
        {
            warnings
                .push(format!("'{name}' has no effect on {}: {agent} ignores it", primitive.id));
        }
    }
    warnings
}

fn lint_values<'s>(owner: &'s str, set: &'s NvSet) -> impl Iterator<Item = String> + 's {
    set.pairs.iter().filter_map(move |pair| match (pair.name.as_deref()?, pair.value.as_deref()?) {
        (name, "lrm://") => Some(format!(
            "{name} of {owner} is a cibsecret placeholder: keep its files in \
                 /var/lib/pacemaker/lrm/secrets on every node"
        )),
        ("remote-fencing-rate", rate) if rate.parse::<i64>().is_ok_and(|rate| rate < 1) => {
            Some(format!("remote-fencing-rate={rate} is not a positive rate; with 0, no lost remote node is fenced automatically"))
        }
        ("clone-max", count) if count.parse::<u64>().is_ok_and(|count| count > 1000) => {
            Some(format!("clone-max of {owner} exceeds the limit of 1000 instances"))
        }
        _ => None,
    })
}

/// Warnings for the operation settings that do not apply to a remote node's connection.
pub(super) fn connection_warnings(config: &Config) -> impl Iterator<Item = String> {
    let ops = config.all_primitives().filter(|it| is_remote(it)).flat_map(|it| &it.operations.ops);
    let settings =
        ops.flat_map(|op| op.attributes.iter().map(move |(name, value)| (&op.id, name, value)));
    let ignored = settings.filter(|(_, name, value)| match name.as_str() {
        "on-fail" => !["restart", "fence"].contains(&value.as_str()),
        "enabled" => rota_cib::value::parse_bool(value) == Some(false),
        _ => false,
    });
    ignored.map(|(op, name, value)| {
        format!(
            "{name}={value} has no effect in {op}: a remote node is always checked, and is recovered unless it is in \
             maintenance"
        )
})
}

fn lint_remote_address(connection: &Primitive) -> Option<String> {
    let server = first_value(&connection.parameters, "server")?;
    server.parse::<IpAddr>().is_err().then(|| {
        format!(
            "server={server} of {} is not an IP address, so network checks use the address that the \
             node connects from",
            connection.id
        )
    })
}

fn lint_resource_discovery(location: &Location) -> Option<String> {
    location.disables_probes_without_ban().then(|| {
        format!(
            "'resource-discovery=never' has no effect in {}: a resource is always probed where it may run; use it \
             with the score -INFINITY",
            location.id
        )
    })
}

fn lint_clone_options(top: &Resource, id: &str, meta: &[NvSet]) -> Vec<String> {
    let set = CLONE_ONLY_META.iter().filter_map(|name| Some((name, first_value(meta, name)?)));
    let warnings = set.filter_map(|(name, set)| {
        let command = match top {
            Resource::Clone(clone) => format!("meta {}", clone.id),
            Resource::Primitive(_) | Resource::Group(_) => format!("clone {}", top.id()),
            // A bundle passes these options on to its implicit clone, so they do take effect.
            Resource::Bundle(_) => return None,
        };
        Some(format!(
            "'{name}' has no effect on {id}, it is an option of clones: rota resource {command} {name}={set}"
        ))
    });
    warnings.collect()
}

fn lint_date_rules(rule: &Rule, warnings: &mut Vec<String>) {
    for condition in &rule.conditions {
        match condition {
            Condition::Rule(inner) => lint_date_rules(inner, warnings),
            Condition::Date(test) => {
                warnings.extend(never_true_reason(test).map(|reason| {
                    format!("the date expression '{}' is never true: {reason}", test.id)
                }));
            }
            Condition::Attribute(_) | Condition::Resource { .. } | Condition::Operation { .. } => {}
        }
    }
}

/// Why a date expression can never be true, if so.
fn never_true_reason(test: &DateTest) -> Option<String> {
    if let (Some(start), Some(end)) = (&test.start, &test.end)
        && date::parse(start, &zone::UTC)? > date::parse(end, &zone::UTC)?
    {
        return Some(format!("{start} is after {end}; write the earlier date first"));
    }
    test.spec.iter().flatten().find_map(|(name, range)| {
        let (_, possible) = DATE_FIELD_RANGES.iter().find(|(known, _)| known == name)?;
        let (first, last) = (*possible.start(), *possible.end());
        let (low, high) = range.split_once('-').unwrap_or((range, range));
        let bound = |text: &str, open| if text.is_empty() { Ok(open) } else { text.trim().parse() };
        let fits = match (bound(low, first), bound(high, last)) {
            (Ok(low), Ok(high)) => low.max(first) <= high.min(last),
            _ => false,
        };
        let advice = format!(
            "valid {name} run from {first} to {last}; a range must begin with the lower value"
        );
        (!fits).then(|| format!("{name}={range}; {advice}"))
    })
}
