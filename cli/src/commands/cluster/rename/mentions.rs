//! Finds and replaces references to a node in a configuration.

use std::collections::BTreeSet;

use rota_cib::constraint::Constraint;
use rota_cib::fencing::LevelTarget;
use rota_cib::nvset::NvPair;
use rota_cib::pattern::is_found;
use rota_cib::resource::Primitive;
use rota_cib::rule::{Condition, Rule};
use rota_cib::{Config, Text};
use rota_fencing::several::NODE_NAME;
use rota_fencing_devices::redfish;
use rota_ids::NodeName;
use serde_json::Value;

/// Replaces the unambiguous references to the node.
pub(super) fn rename(config: &mut Config, old: &str, new: &str) {
    let nodes: Vec<Text> = config.nodes.iter().map(|node| node.uname.clone()).collect();
    let is_old = |name: &str| {
        NodeName::resolve(name, nodes.iter().map(Text::as_str).chain([old, new])) == Some(old)
    };
    let put = |name: &mut Text| {
        if is_old(name) {
            *name = new.into();
        }
    };
    for constraint in &mut config.constraints {
        let Constraint::Location(location) = constraint else { continue };
        location.node.iter_mut().for_each(put);
        location.rules.iter_mut().for_each(|rule| in_rule(rule, &put));
        // Bans are looked up by id.
        if let Some(ban) = location.id.strip_suffix(&format!("-on-{old}")) {
            location.id = format!("{ban}-on-{new}").into();
        }
    }
    for level in &mut config.fencing_topology {
        if let LevelTarget::Node(name) = &mut level.target {
            put(name);
        }
    }
    let sets = primitives(config).flat_map(|primitive| &mut primitive.parameters);
    sets.flat_map(|set| &mut set.pairs).for_each(|pair| in_device(pair, &is_old, new));
}

/// Whether [`rename`] would find `node`; `other` is the other name of the renaming, and may differ only in case.
pub(super) fn names(config: &Config, node: &str, other: &str) -> bool {
    let mut without = config.clone();
    rename(&mut without, node, other);
    without != *config
}

/// The items that may still refer to the node, for the user to review. Its node id changes too.
pub(super) fn left(config: &Config, old: &str, new: &str) -> Vec<String> {
    let patterns = config.fencing_topology.iter().filter(|level| {
        matches!(&level.target, LevelTarget::Pattern(one) if is_found(one, old) != is_found(one, new))
    });
    let patterns = patterns.map(|level| format!("{} (its pattern)", level.id));
    // There the old name is kept on purpose, as in a host map.
    let mut rest = config.clone();
    for device in primitives(&mut rest).filter(|one| one.agent.as_deref() == Some(redfish::NAME)) {
        for set in &mut device.parameters {
            set.pairs.retain(|pair| pair.name.as_deref() != Some(NODE_NAME));
        }
    }
    patterns.chain(holders(&rest, old)).chain(holders(config, "#id")).collect()
}

/// All primitives and templates.
pub(super) fn primitives(config: &mut Config) -> impl Iterator<Item = &mut Primitive> {
    let own = config.resources.iter_mut().flat_map(|resource| resource.primitives_mut());
    own.chain(&mut config.templates)
}

fn in_rule(rule: &mut Rule, put: &dyn Fn(&mut Text)) {
    for condition in &mut rule.conditions {
        match condition {
            Condition::Rule(inner) => in_rule(inner, put),
            Condition::Attribute(test) if test.attribute == "#uname" => {
                test.value.iter_mut().for_each(put);
            }
            _ => {}
        }
    }
}

fn in_device(pair: &mut NvPair, is_old: &dyn Fn(&str) -> bool, new: &str) {
    const OF_LIST: &[char] = &[';', ' ', '\t', ','];
    let (between, ends): (&[char], &[char]) = match pair.name.as_deref() {
        Some(MAP | "pcmk_delay_base") => (&[';', ' ', '\t', '\n'], &[':', '=']),
        Some("pcmk_host_list") => (OF_LIST, OF_LIST),
        Some(_) | None => return,
    };
    let entry = |entry: &str| {
        let (name, rest) = entry.split_at(entry.find(ends).unwrap_or(entry.len()));
        if is_old(name) { format!("{new}{rest}") } else { entry.to_owned() }
    };
    if let Some(value) = &mut pair.value {
        *value = value.split_inclusive(between).map(entry).collect::<String>().into();
    }
}

/// The parameter that maps nodes to plugs.
pub(super) const MAP: &str = "pcmk_host_map";

/// The ids of items with `word` in a value. Host maps are skipped, because plug names belong to the device.
pub(super) fn holders(config: &Config, word: &str) -> Vec<String> {
    let mut found = BTreeSet::new();
    look(&serde_json::to_value(config).unwrap_or_default(), "", word, &mut found);
    found.into_iter().collect()
}

fn look(value: &Value, id: &str, word: &str, found: &mut BTreeSet<String>) {
    match value {
        Value::Array(all) => all.iter().for_each(|one| look(one, id, word, found)),
        Value::Object(fields) if fields.get("name").is_some_and(|name| name == MAP) => {}
        Value::Object(fields) => {
            let id = fields.get("id").and_then(Value::as_str).unwrap_or(id);
            let said =
                ["value", "attribute"].map(|field| fields.get(field).and_then(Value::as_str));
            let is_between = |c: char| !(c.is_alphanumeric() || ".-_#".contains(c));
            if said.iter().flatten().any(|text| text.split(is_between).any(|one| one == word)) {
                found.insert(id.to_owned());
            }
            fields.values().for_each(|one| look(one, id, word, found));
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}
