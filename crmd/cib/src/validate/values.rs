//! Checks option names and values.

use std::collections::BTreeMap;

use super::{Findings, Problem};
use crate::nvset::NvSet;
use crate::options::{CLUSTER, FENCE_DEVICE, META, OPERATION, OptionSpec, find, suggest};
use crate::resource::{AgentClass, Operation};
use crate::value::{parse_duration, parse_score};
use crate::walk::SetKind;
use crate::{Config, Text};

/// Checks the values of all known options.
pub(super) fn check(config: &Config, findings: &mut Findings) {
    config.for_each_set(|kind, owner, set| match kind {
        // Check only `cib-bootstrap-options`; other sets hold third-party data, such as replication state.
        SetKind::Properties if set.id.as_deref() != Some("cib-bootstrap-options") => {}
        SetKind::Properties => check_set(CLUSTER, owner, set, findings),
        SetKind::ResourceDefaults | SetKind::Meta => check_set(META, owner, set, findings),
        SetKind::OperationDefaults | SetKind::Operation => {
            check_set(OPERATION, owner, set, findings);
        }
        SetKind::Utilization => check_utilization(owner, set, findings),
        SetKind::NodeAttributes | SetKind::Parameters | SetKind::Alert => {}
    });
    for primitive in config.all_primitives() {
        if let Some(AgentClass::Other(class)) = &primitive.class {
            let (name, value) = ("class".into(), class.clone());
            let expected = "ocf, systemd, lsb, service or stonith".into();
            findings.warning(&primitive.id, Problem::BadValue { name, value, expected });
        }
        if primitive.class == Some(AgentClass::Stonith) {
            primitive
                .parameters
                .iter()
                .for_each(|set| check_fence_device(&primitive.id, set, findings));
        }
        for op in &primitive.operations.ops {
            for (name, value) in &op.attributes {
                check_option(OPERATION, &op.id, name, value, findings);
            }
            if !op.interval.is_empty() && parse_duration(&op.interval).is_none() {
                check_option(OPERATION, &op.id, "interval", &op.interval, findings);
            }
        }
        check_intervals(&primitive.id, primitive.operations.ops.iter(), findings);
    }
    check_levels(config, findings);
    check_unparsed_attributes(config, findings);
}

fn check_set(table: &'static [OptionSpec], owner: &str, set: &NvSet, findings: &mut Findings) {
    for pair in &set.pairs {
        if let (Some(name), Some(value)) = (&pair.name, &pair.value) {
            check_option(table, owner, name, value, findings);
        }
    }
}

fn check_option(
    table: &'static [OptionSpec],
    owner: &str,
    name: &str,
    value: &str,
    findings: &mut Findings,
) {
    match find(table, name) {
        Some(spec) if spec.is_obsolete_spelling(name) => {
            let near = Some(spec.name.into());
            findings.warning(owner, Problem::UnknownOption { name: name.into(), near });
        }
        Some(spec) if spec.kind.accepts(value) || value == "#default" => {}
        Some(spec) => {
            let (name, value) = (name.into(), value.into());
            let expected = spec.kind.expected().into();
            findings.warning(owner, Problem::BadValue { name, value, expected });
        }
        None => {
            let near = suggest(table, name).map(Text::from);
            findings.warning(owner, Problem::UnknownOption { name: name.into(), near });
        }
    }
}

fn check_fence_device(owner: &str, set: &NvSet, findings: &mut Findings) {
    for pair in &set.pairs {
        let (Some(name), Some(value)) = (&pair.name, &pair.value) else { continue };
        // Check only the fencer's `pcmk_*` options; other parameters belong to the fence agent.
        if name.starts_with("pcmk_") && !name.ends_with("_cmd") {
            check_option(FENCE_DEVICE, owner, name, value, findings);
        }
    }
}

fn check_utilization(owner: &str, set: &NvSet, findings: &mut Findings) {
    for pair in &set.pairs {
        if let (Some(name), Some(value)) = (&pair.name, &pair.value)
            && value.trim().parse::<i64>().is_err()
        {
            let (name, value) = (name.clone(), value.clone());
            let expected = "a whole number".into();
            findings.warning(owner, Problem::BadValue { name, value, expected });
        }
    }
}

/// Warns about operations with the same name and interval, because results are stored under that pair.
pub(super) fn check_intervals<'o>(
    owner: &str,
    ops: impl Iterator<Item = &'o Operation>,
    findings: &mut Findings,
) {
    let mut seen = BTreeMap::new();
    for op in ops {
        let interval = parse_duration(&op.interval).unwrap_or_default();
        if let Some(other) = seen.insert((&op.name, interval), &op.id) {
            let both = format!("two '{}' operations have the same interval", op.name);
            let why = match interval.is_zero() {
                true => both.into(),
                false => format!("{both}, and neither is executed").into(),
            };
            let with: Text = if *other == op.id { owner.into() } else { other.clone() };
            findings.warning(&op.id, Problem::Conflict { with, why });
        }
    }
}

fn check_levels(config: &Config, findings: &mut Findings) {
    for level in &config.fencing_topology {
        if !(1..=9).contains(&level.index) {
            let problem = Problem::BadValue {
                name: "index".into(),
                value: level.index.to_string().into(),
                expected: "a number from 1 to 9".into(),
            };
            findings.warning(&level.id, problem);
        }
    }
}

/// Warns about constraint attributes that the XML reader could not parse and kept verbatim.
fn check_unparsed_attributes(config: &Config, findings: &mut Findings) {
    use crate::constraint::Constraint;
    for constraint in &config.constraints {
        let other = match constraint {
            Constraint::Location(c) => &c.other,
            Constraint::Colocation(c) => &c.other,
            Constraint::Order(c) => &c.other,
            Constraint::Ticket(c) => &c.other,
        };
        let kind = match constraint {
            Constraint::Order(c) => c.unknown_kind.as_ref(),
            Constraint::Location(_) | Constraint::Colocation(_) | Constraint::Ticket(_) => None,
        };
        let kind = kind.map(|kind| (Text::from("kind"), kind.clone()));
        for (name, value) in other.iter().cloned().chain(kind) {
            let expected = match name.as_str() {
                _ if crate::constraint::old_role_names::is_old_role_name(&name, &value) => continue,
                "score" if parse_score(&value).is_none() => "a whole number or INFINITY",
                "role" | "rsc-role" | "with-rsc-role" => "Started, Stopped, Promoted or Unpromoted",
                "kind" => "Optional, Mandatory or Serialize",
                "influence" | "symmetrical" | "require-all" => "true or false",
                _ => "nothing: this attribute is not used",
            };
            let expected = expected.into();
            findings.warning(constraint.id(), Problem::BadValue { name, value, expected });
        }
    }
}
