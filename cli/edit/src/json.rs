//! Renders the configuration as JSON, with the field names that programs expect from `pcs … --output-format json`.

use rota_cib::fencing::LevelTarget;
use rota_cib::nvset::NvSet;
use rota_cib::resource::{Bundle, CloneChild, Group, Operation, Primitive, Resource};
use rota_cib::rule::{Condition, Rule};
use rota_cib::rule_format::format_rule;
use rota_cib::{Config, Text};
use serde_json::{Map, Value, json};

/// Renders resources and their members as JSON lists of primitives, clones, groups and bundles.
pub(super) fn resources_json<'c>(resources: impl Iterator<Item = &'c Resource>) -> Value {
    let (mut primitives, mut clones) = (Vec::new(), Vec::new());
    let (mut groups, mut bundles) = (Vec::new(), Vec::new());
    for resource in resources {
        primitives.extend(resource.primitives().iter().map(primitive_json));
        groups.extend(resource.group().map(group_json));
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
                    "meta_attributes": nvsets_json(&clone.meta),
                    "instance_attributes": nvsets_json(&clone.parameters),
                }));
            }
            Resource::Bundle(one) => bundles.push(bundle_json(one)),
            Resource::Primitive(_) | Resource::Group(_) => {}
        }
    }
    json!({ "primitives": primitives, "clones": clones, "groups": groups, "bundles": bundles })
}

fn group_json(group: &Group) -> Value {
    let members: Vec<&Text> = group.members.iter().map(|member| &member.id).collect();
    json!({
        "id": group.id,
        "description": group.description,
        "member_ids": members,
        "meta_attributes": nvsets_json(&group.meta),
        "instance_attributes": nvsets_json(&group.parameters),
    })
}

pub(super) fn primitive_json(primitive: &Primitive) -> Value {
    let operations: Vec<Value> = primitive.operations.ops.iter().map(operation_json).collect();
    json!({
        "id": primitive.id,
        "agent_name": {
            "standard": primitive.class.as_ref().map(rota_cib::resource::AgentClass::as_str),
            "provider": primitive.provider,
            "type": primitive.agent,
        },
        "description": primitive.description,
        "operations": operations,
        "meta_attributes": nvsets_json(&primitive.meta),
        "instance_attributes": nvsets_json(&primitive.parameters),
        "utilization": nvsets_json(&primitive.utilization),
    })
}

fn operation_json(op: &Operation) -> Value {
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
        "meta_attributes": nvsets_json(&op.meta),
        "instance_attributes": nvsets_json(&op.parameters),
    })
}

/// Renders attribute sets and their nvpairs as JSON.
pub(super) fn nvsets_json(sets: &[NvSet]) -> Vec<Value> {
    let to_json = |set: &NvSet| {
        let pairs = set
            .pairs
            .iter()
            .map(|pair| json!({ "id": pair.id, "name": pair.name, "value": pair.value }));
        let score = set.score.map(|score| ("score".to_owned(), json!(score.to_string())));
        json!({
            "id": set.id,
            "options": score.into_iter().collect::<Map<_, _>>(),
            "rule": set.rule.as_ref().map(rule_json),
            "nvpairs": pairs.collect::<Vec<_>>(),
        })
    };
    sets.iter().map(to_json).collect()
}

/// Renders a rule and its expressions as JSON. The `in_effect` field is always `UNKNOWN`.
pub(super) fn rule_json(rule: &Rule) -> Value {
    let mut options = Map::new();
    for (name, value) in [
        ("score", rule.score.map(|score| score.to_string())),
        ("score-attribute", rule.score_attribute.as_ref().map(ToString::to_string)),
        ("boolean-op", rule.boolean_op.map(|op| op.as_str().to_owned())),
        ("role", rule.role.map(|role| role.as_str().to_owned())),
    ] {
        options.extend(value.map(|value| (name.to_owned(), json!(value))));
    }
    let expressions: Vec<Value> = rule.conditions.iter().map(condition_json).collect();
    json!({
        "id": rule.id,
        "type": "RULE",
        "in_effect": "UNKNOWN",
        "options": options,
        "date_spec": null,
        "duration": null,
        "expressions": expressions,
        "as_string": format_rule(rule),
    })
}

fn condition_json(condition: &Condition) -> Value {
    let kind = match condition {
        Condition::Rule(inner) => return rule_json(inner),
        Condition::Attribute(_) => "EXPRESSION",
        Condition::Date(_) => "DATE_EXPRESSION",
        Condition::Resource { .. } => "RSC_EXPRESSION",
        Condition::Operation { .. } => "OP_EXPRESSION",
    };
    let alone = Rule { conditions: vec![condition.clone()], ..Rule::default() };
    json!({ "type": kind, "in_effect": "UNKNOWN", "expressions": [], "as_string": format_rule(&alone) })
}

/// The attributes in `names`, with '_' for '-' in the keys. Missing ones are null.
fn attributes_json(pairs: &[(Text, Text)], names: &[&str]) -> Map<String, Value> {
    let to_entry = |name: &&str| {
        let value = pairs.iter().find(|(known, _)| known == name).map(|(_, value)| value);
        let value = value.map(|text| match text.parse::<u64>() {
            Ok(number) if !matches!(*name, "range" | "host-netmask" | "options") => json!(number),
            _ => json!(text),
        });
        (name.replace('-', "_"), value.unwrap_or_default())
    };
    names.iter().map(to_entry).collect()
}

fn bundle_json(bundle: &Bundle) -> Value {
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
    let network = bundle.network.as_ref();
    let ports = network.map(|network| &network.ports[..]).unwrap_or_default();
    json!({
        "id": bundle.id,
        "description": bundle.description,
        "member_id": bundle.primitive.as_ref().map(|primitive| &primitive.id),
        "container_type": bundle.engine,
        "container_options": attributes_json(&bundle.container, &CONTAINER),
        "network": network.map(|network| attributes_json(&network.attributes, &NETWORK)),
        "port_mappings": ports.iter().map(|port| attributes_json(port, &PORT)).collect::<Vec<_>>(),
        "storage_mappings": bundle.storage.iter().map(|s| attributes_json(s, &STORAGE)).collect::<Vec<_>>(),
        "meta_attributes": nvsets_json(&bundle.meta),
        "instance_attributes": nvsets_json(&bundle.parameters),
    })
}

/// Nodes with their attributes and utilization.
pub(super) fn nodes_json(config: &Config) -> Value {
    let to_json = |node: &rota_cib::node::Node| {
        json!({
            "id": node.id,
            "uname": node.uname,
            "instance_attributes": nvsets_json(&node.attributes),
            "utilization": nvsets_json(&node.utilization),
        })
    };
    json!({ "nodes": config.nodes.iter().map(to_json).collect::<Vec<_>>() })
}

/// Renders the tags and their members as JSON.
pub(super) fn tags_json(config: &Config) -> Value {
    let to_json = |tag: &rota_cib::tag::Tag| json!({ "id": tag.id, "idref_list": tag.references });
    json!({ "tags": config.tags.iter().map(to_json).collect::<Vec<_>>() })
}

/// Renders the fencing levels as JSON, grouped by target type: node, pattern or attribute.
pub(super) fn fencing_levels_json(config: &Config) -> Value {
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
