//! Configuration as JSON, with the names that `pcs … --output-format json` has: programs read it.

use rota_cib::fencing::LevelTarget;
use rota_cib::nvset::NvSet;
use rota_cib::resource::{Bundle, CloneChild, Group, Operation, Primitive, Resource};
use rota_cib::rule::{Condition, Rule};
use rota_cib::rule_words::to_words;
use rota_cib::{Config, Text};
use serde_json::{Map, Value, json};

/// Resources with all that is inside, by kind.
pub(super) fn resources<'c>(resources: impl Iterator<Item = &'c Resource>) -> Value {
    let (mut primitives, mut clones) = (Vec::new(), Vec::new());
    let (mut groups, mut bundles) = (Vec::new(), Vec::new());
    for resource in resources {
        primitives.extend(resource.primitives().iter().map(primitive));
        groups.extend(resource.group().map(group));
        match resource {
            Resource::Clone(clone) => {
                let member = match &clone.child {
                    CloneChild::Primitive(primitive) => &primitive.id,
                    CloneChild::Group(group) => &group.id,
                };
                clones.push(json!({
                    "id": clone.id,
                    "description": clone.description,
                    "member_id": member,
                    "meta_attributes": sets(&clone.meta),
                    "instance_attributes": sets(&clone.parameters),
                }));
            }
            Resource::Bundle(one) => bundles.push(bundle(one)),
            Resource::Primitive(_) | Resource::Group(_) => {}
        }
    }
    json!({ "primitives": primitives, "clones": clones, "groups": groups, "bundles": bundles })
}

fn group(group: &Group) -> Value {
    let members: Vec<&Text> = group.members.iter().map(|member| &member.id).collect();
    json!({
        "id": group.id,
        "description": group.description,
        "member_ids": members,
        "meta_attributes": sets(&group.meta),
        "instance_attributes": sets(&group.parameters),
    })
}

pub(super) fn primitive(one: &Primitive) -> Value {
    let operations: Vec<Value> = one.operations.ops.iter().map(operation).collect();
    json!({
        "id": one.id,
        "agent_name": {
            "standard": one.class.as_ref().map(rota_cib::resource::AgentClass::as_str),
            "provider": one.provider,
            "type": one.agent,
        },
        "description": one.description,
        "operations": operations,
        "meta_attributes": sets(&one.meta),
        "instance_attributes": sets(&one.parameters),
        "utilization": sets(&one.utilization),
    })
}

fn operation(op: &Operation) -> Value {
    let option = |name: &str| op.attributes.iter().find(|(n, _)| n == name).map(|(_, v)| v);
    json!({
        "id": op.id,
        "name": op.name,
        "interval": op.interval,
        "description": option("description"),
        "start_delay": option("start-delay"),
        "interval_origin": option("interval-origin"),
        "timeout": option("timeout"),
        "enabled": option("enabled").and_then(|value| rota_cib::value::parse_bool(value)),
        "record_pending": option("record-pending").and_then(|v| rota_cib::value::parse_bool(v)),
        "role": option("role"),
        "on_fail": option("on-fail"),
        "meta_attributes": sets(&op.meta),
        "instance_attributes": sets(&op.parameters),
    })
}

/// Sets of names and values.
pub(super) fn sets(sets: &[NvSet]) -> Vec<Value> {
    let one = |set: &NvSet| {
        let pairs = set
            .pairs
            .iter()
            .map(|pair| json!({ "id": pair.id, "name": pair.name, "value": pair.value }));
        let score = set.score.map(|score| ("score".to_owned(), json!(score.to_string())));
        json!({
            "id": set.id,
            "options": score.into_iter().collect::<Map<_, _>>(),
            "rule": set.rule.as_ref().map(rule),
            "nvpairs": pairs.collect::<Vec<_>>(),
        })
    };
    sets.iter().map(one).collect()
}

/// A rule with its expression. Whether it is in effect is reported as unknown.
pub(super) fn rule(rule: &Rule) -> Value {
    let mut options = Map::new();
    for (name, value) in [
        ("score", rule.score.map(|score| score.to_string())),
        ("score-attribute", rule.score_attribute.as_ref().map(ToString::to_string)),
        ("boolean-op", rule.boolean_op.map(|op| op.as_str().to_owned())),
        ("role", rule.role.map(|role| role.as_str().to_owned())),
    ] {
        options.extend(value.map(|value| (name.to_owned(), json!(value))));
    }
    let expressions: Vec<Value> = rule.conditions.iter().map(condition).collect();
    json!({
        "id": rule.id,
        "type": "RULE",
        "in_effect": "UNKNOWN",
        "options": options,
        "date_spec": null,
        "duration": null,
        "expressions": expressions,
        "as_string": to_words(rule),
    })
}

fn condition(condition: &Condition) -> Value {
    let kind = match condition {
        Condition::Rule(inner) => return rule(inner),
        Condition::Attribute(_) => "EXPRESSION",
        Condition::Date(_) => "DATE_EXPRESSION",
        Condition::Resource { .. } => "RSC_EXPRESSION",
        Condition::Operation { .. } => "OP_EXPRESSION",
    };
    let alone = Rule { conditions: vec![condition.clone()], ..Rule::default() };
    json!({ "type": kind, "in_effect": "UNKNOWN", "expressions": [], "as_string": to_words(&alone) })
}

/// The attributes in `names`, with '_' for '-' in the keys. Missing ones are null.
fn attributes(given: &[(Text, Text)], names: &[&str]) -> Map<String, Value> {
    let one = |name: &&str| {
        let value = given.iter().find(|(known, _)| known == name).map(|(_, value)| value);
        let value = value.map(|text| match text.parse::<u64>() {
            Ok(number) if !matches!(*name, "range" | "host-netmask" | "options") => json!(number),
            _ => json!(text),
        });
        (name.replace('-', "_"), value.unwrap_or_default())
    };
    names.iter().map(one).collect()
}

fn bundle(one: &Bundle) -> Value {
    const CONTAINER: [&str; 7] = [
        "image",
        "replicas",
        "replicas-per-host",
        "promoted-max",
        "run-command",
        "network",
        "options",
    ];
    const NETWORK: [&str; 5] =
        ["ip-range-start", "control-port", "host-interface", "host-netmask", "add-host"];
    const PORT: [&str; 4] = ["id", "port", "internal-port", "range"];
    const STORAGE: [&str; 5] = ["id", "source-dir", "source-dir-root", "target-dir", "options"];
    let network = one.network.as_ref();
    let ports = network.map(|network| &network.ports[..]).unwrap_or_default();
    json!({
        "id": one.id,
        "description": one.description,
        "member_id": one.primitive.as_ref().map(|primitive| &primitive.id),
        "container_type": one.engine,
        "container_options": attributes(&one.container, &CONTAINER),
        "network": network.map(|network| attributes(&network.attributes, &NETWORK)),
        "port_mappings": ports.iter().map(|port| attributes(port, &PORT)).collect::<Vec<_>>(),
        "storage_mappings": one.storage.iter().map(|s| attributes(s, &STORAGE)).collect::<Vec<_>>(),
        "meta_attributes": sets(&one.meta),
        "instance_attributes": sets(&one.parameters),
    })
}

/// Nodes with their attributes and utilization.
pub(super) fn nodes(config: &Config) -> Value {
    let one = |node: &rota_cib::node::Node| {
        json!({
            "id": node.id,
            "uname": node.uname,
            "instance_attributes": sets(&node.attributes),
            "utilization": sets(&node.utilization),
        })
    };
    json!({ "nodes": config.nodes.iter().map(one).collect::<Vec<_>>() })
}

/// Tags and what they stand for.
pub(super) fn tags(config: &Config) -> Value {
    let one = |tag: &rota_cib::tag::Tag| json!({ "id": tag.id, "idref_list": tag.references });
    json!({ "tags": config.tags.iter().map(one).collect::<Vec<_>>() })
}

/// Fencing levels by the kind of their targets.
pub(super) fn levels(config: &Config) -> Value {
    let (mut nodes, mut patterns, mut attributes) = (Vec::new(), Vec::new(), Vec::new());
    for level in &config.fencing_topology {
        let mut one = json!({ "id": level.id, "index": level.index, "devices": level.devices });
        match &level.target {
            LevelTarget::Node(name) => {
                one["target"] = json!(name);
                nodes.push(one);
            }
            LevelTarget::Pattern(pattern) => {
                one["target_pattern"] = json!(pattern);
                patterns.push(one);
            }
            LevelTarget::Attribute(name, value) => {
                one["target_attribute"] = json!(name);
                one["target_value"] = json!(value);
                attributes.push(one);
            }
        }
    }
    json!({ "target_node": nodes, "target_regex": patterns, "target_attribute": attributes })
}
