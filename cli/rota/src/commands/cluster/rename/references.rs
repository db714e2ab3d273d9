//! Finds and replaces references to a node in a configuration.

use std::collections::BTreeSet;

use rota_cib::constraint::Constraint;
use rota_cib::fencing::LevelTarget;
use rota_cib::nvset::NvPair;
use rota_cib::pattern::is_match;
use rota_cib::resource::Primitive;
use rota_cib::rule::{Condition, Rule};
use rota_cib::{Config, Text};
use rota_fencing::multi_host::NODE_NAME;
use rota_fencing_devices::redfish;
use rota_types::NodeName;
use serde_json::Value;

/// Replaces the unambiguous references to the node.
pub(super) fn rename_references(config: &mut Config, old: &str, new: &str) {
    let nodes: Vec<Text> = config.nodes.iter().map(|node| node.uname.clone()).collect();
    let is_old = |name: &str| {
        NodeName::resolve(name, nodes.iter().map(Text::as_str).chain([old, new])) == Some(old)
    };
    let replace_name = |name: &mut Text| {
        if is_old(name) {
            *name = new.into();
        }
    };
    for constraint in &mut config.constraints {
        let Constraint::Location(location) = constraint else { continue };
        location.node.iter_mut().for_each(replace_name);
        location.rules.iter_mut().for_each(|rule| rename_in_rule(rule, &replace_name));
        // Also rename the constraint id, because bans are looked up by an id that contains the node name.
        if let Some(ban) = location.id.strip_suffix(&format!("-on-{old}")) {
            location.id = format!("{ban}-on-{new}").into();
        }
    }
    for level in &mut config.fencing_topology {
        if let LevelTarget::Node(name) = &mut level.target {
            replace_name(name);
        }
    }
    let sets = primitives_mut(config).flat_map(|primitive| &mut primitive.parameters);
    sets.flat_map(|set| &mut set.pairs).for_each(|pair| rename_in_device_param(pair, &is_old, new));
}

/// Whether `config` has a reference to `node` that [`rename_references`] would change to `other`. The two names may
/// differ only in case.
pub(super) fn references_node(config: &Config, node: &str, other: &str) -> bool {
    let mut renamed = config.clone();
    rename_references(&mut renamed, node, other);
    renamed != *config
}

/// The configuration items that may still refer to the node's old name or old node id, for the user to review.
pub(super) fn remaining_references(config: &Config, old: &str, new: &str) -> Vec<String> {
    let patterns = config.fencing_topology.iter().filter(|level| {
        matches!(&level.target, LevelTarget::Pattern(one) if is_match(one, old) != is_match(one, new))
    });
    let patterns = patterns.map(|level| format!("{} (its pattern)", level.id));
    // Ignore the `nodename` of Redfish devices, which deliberately keeps the old name, as host maps do.
    let mut rest = config.clone();
    for device in
        primitives_mut(&mut rest).filter(|one| one.agent.as_deref() == Some(redfish::NAME))
    {
        for set in &mut device.parameters {
            set.pairs.retain(|pair| pair.name.as_deref() != Some(NODE_NAME));
        }
    }
    patterns.chain(ids_containing(&rest, old)).chain(ids_containing(config, "#id")).collect()
}

/// All primitives and templates.
pub(super) fn primitives_mut(config: &mut Config) -> impl Iterator<Item = &mut Primitive> {
    let own = config.resources.iter_mut().flat_map(|resource| resource.primitives_mut());
    own.chain(&mut config.templates)
}

fn rename_in_rule(rule: &mut Rule, replace_name: &dyn Fn(&mut Text)) {
    for condition in &mut rule.conditions {
        match condition {
            Condition::Rule(inner) => rename_in_rule(inner, replace_name),
            Condition::Attribute(test) if test.attribute == "#uname" => {
                test.value.iter_mut().for_each(replace_name);
            }
            _ => {}
        }
    }
}

fn rename_in_device_param(pair: &mut NvPair, is_old: &dyn Fn(&str) -> bool, new: &str) {
    const LIST_SEPARATORS: &[char] = &[';', ' ', '\t', ','];
    let (separators, name_terminators): (&[char], &[char]) = match pair.name.as_deref() {
        Some(HOST_MAP_PARAM | "pcmk_delay_base") => (&[';', ' ', '\t', '\n'], &[':', '=']),
        Some("pcmk_host_list") => (LIST_SEPARATORS, LIST_SEPARATORS),
        Some(_) | None => return,
    };
    let entry = |entry: &str| {
        let (name, rest) = entry.split_at(entry.find(name_terminators).unwrap_or(entry.len()));
        if is_old(name) { format!("{new}{rest}") } else { entry.to_owned() }
    };
    if let Some(value) = &mut pair.value {
        *value = value.split_inclusive(separators).map(entry).collect::<String>().into();
    }
}

/// The parameter that maps nodes to plugs.
pub(super) const HOST_MAP_PARAM: &str = "pcmk_host_map";

/// The ids of items with `arg` in a value. Host maps are skipped, because plug names belong to the device.
pub(super) fn ids_containing(config: &Config, arg: &str) -> Vec<String> {
    let mut found = BTreeSet::new();
    collect_ids_containing(&serde_json::to_value(config).unwrap_or_default(), "", arg, &mut found);
    found.into_iter().collect()
}

fn collect_ids_containing(value: &Value, id: &str, arg: &str, found: &mut BTreeSet<String>) {
    match value {
        Value::Array(all) => all.iter().for_each(|one| collect_ids_containing(one, id, arg, found)),
        Value::Object(fields) if fields.get("name").is_some_and(|name| name == HOST_MAP_PARAM) => {}
        Value::Object(fields) => {
            let id = fields.get("id").and_then(Value::as_str).unwrap_or(id);
            let values =
                ["value", "attribute"].map(|field| fields.get(field).and_then(Value::as_str));
            let is_separator = |c: char| !(c.is_alphanumeric() || ".-_#".contains(c));
            if values.iter().flatten().any(|text| text.split(is_separator).any(|one| one == arg)) {
                found.insert(id.to_owned());
            }
            fields.values().for_each(|one| collect_ids_containing(one, id, arg, found));
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}
