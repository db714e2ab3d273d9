//! Where a configuration names a node.

use std::collections::BTreeSet;

use rota_cib::constraint::Constraint;
use rota_cib::fencing::LevelTarget;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::pattern::is_found;
use rota_cib::rule::{Condition, Rule};
use rota_cib::{Config, Text};
use serde_json::Value;

/// Puts the new name where the old one can only mean the node. Gives what may mean it and was left.
pub(super) fn rename(config: &mut Config, old: &str, new: &str) -> Vec<String> {
    let mut left = Vec::new();
    let put = |name: &mut Text| {
        if name == old {
            *name = new.into();
        }
    };
    for constraint in &mut config.constraints {
        let Constraint::Location(location) = constraint else { continue };
        location.node.iter_mut().for_each(put);
        location.rules.iter_mut().for_each(|rule| in_rule(rule, &put));
        // A ban is found again by its id.
        if let Some(ban) = location.id.strip_suffix(&format!("-on-{old}")) {
            location.id = format!("{ban}-on-{new}").into();
        }
    }
    for level in &mut config.fencing_topology {
        match &mut level.target {
            LevelTarget::Node(name) => put(name),
            LevelTarget::Pattern(pattern) if is_found(pattern, old) != is_found(pattern, new) => {
                left.push(level.id.to_string());
            }
            LevelTarget::Pattern(_) | LevelTarget::Attribute(..) => {}
        }
    }
    let primitives = config.resources.iter_mut().flat_map(|resource| resource.primitives_mut());
    for device in
        primitives.filter(|one| one.class == Some(rota_cib::resource::AgentClass::Stonith))
    {
        if !device.parameters.iter_mut().fold(false, |says, set| in_device(set, old, new) | says) {
            left.push(format!("{} (it asks its device for the hosts)", device.id));
        }
    }
    left.extend(holders(config, old));
    left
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

/// Whether these parameters say which hosts a device is for.
fn in_device(set: &mut NvSet, old: &str, new: &str) -> bool {
    let mut change = |name: &str, between: &[char], ends: &[char]| {
        let pair = set.pairs.iter_mut().find(|pair| pair.name.as_deref() == Some(name))?;
        let before = pair.value.clone()?;
        let entry = |entry: &str| match entry.strip_prefix(old) {
            Some(rest) if rest.is_empty() || rest.starts_with(ends) => format!("{new}{rest}"),
            Some(_) | None => entry.to_owned(),
        };
        let after: String = before.split_inclusive(between).map(entry).collect();
        pair.value = Some(after.as_str().into());
        Some(after != before)
    };
    let (of_map, of_list) = ([';', ' ', '\t', '\n'], [';', ' ', '\t', ',']);
    change(DELAY, &of_map, &[':', '=']);
    let (mapped, listed) = (change(MAP, &of_map, &[':', '=']), change(LIST, &of_list, &of_list));
    // Without a map the node's name was its plug, and the device has not heard of the new one.
    if listed == Some(true) && mapped != Some(true) {
        match set.pairs.iter_mut().find(|pair| pair.name.as_deref() == Some(MAP)) {
            Some(NvPair { value: Some(map), .. }) => *map = format!("{map};{new}:{old}").into(),
            Some(_) | None => set.pairs.push(NvPair {
                id: set.id.as_ref().map(|id| format!("{id}-{MAP}").into()),
                name: Some(MAP.into()),
                value: Some(format!("{new}:{old}").into()),
                id_ref: None,
            }),
        }
    }
    mapped.or(listed).is_some()
}

const LIST: &str = "pcmk_host_list";
const MAP: &str = "pcmk_host_map";
const DELAY: &str = "pcmk_delay_base";

/// Ids of what holds a word in a value. Plugs of fence devices are the devices' names, and are not looked at.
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

#[cfg(test)]
mod tests {
    use super::*;

    /// The parameters of a device after n1 has become m1, and whether they say whom it is for.
    fn device(given: &[(&str, &str)]) -> (Vec<String>, bool) {
        let pair = |(name, value): &(&str, &str)| NvPair {
            name: Some((*name).into()),
            value: Some((*value).into()),
            ..NvPair::default()
        };
        let mut set = NvSet { pairs: given.iter().map(pair).collect(), ..NvSet::default() };
        let says = in_device(&mut set, "n1", "m1");
        (set.pairs.iter().filter_map(|pair| Some(pair.value.as_ref()?.to_string())).collect(), says)
    }

    #[test]
    fn a_node_keeps_its_plug() {
        assert_eq!(device(&[(MAP, "n11:n1;n1:2,3 n2:n1")]).0, ["n11:n1;m1:2,3 n2:n1"]);
        assert_eq!(device(&[(LIST, "n11,n1 n2")]).0, ["n11,m1 n2", "m1:n1"]);
        assert_eq!(device(&[(LIST, "n1"), (MAP, "n2:2")]).0, ["m1", "n2:2;m1:n1"]);
        assert_eq!(
            device(&[(LIST, "n1"), (MAP, "n1:1"), (DELAY, "n1:5s")]).0,
            ["m1", "m1:1", "m1:5s"]
        );
        assert_eq!(device(&[(LIST, "n2")]), (vec!["n2".to_owned()], true));
    }

    #[test]
    fn a_device_that_names_no_hosts_is_for_people_to_look_at() {
        assert!(!device(&[("ip", "10.0.0.9")]).1);
    }
}
