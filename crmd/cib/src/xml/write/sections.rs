//! Writes name-value sets, rules, and the nodes, fencing topology, tags, ACL and alerts sections.

use super::constraints::{write_other_attributes, write_role};
use super::writer::XmlWriter;
use crate::Text;
use crate::acl::{Acls, Alert, Select};
use crate::fencing::{Level, LevelTarget};
use crate::node::{Node, NodeKind};
use crate::nvset::NvSet;
use crate::rule::{AttributeTest, BooleanOp, Condition, DateTest, Rule, ValueKind};
use crate::tag::Tag;

/// Writes each name-value set as an element called `name`.
pub(super) fn write_nv_sets(out: &mut XmlWriter, name: &str, sets: &[NvSet]) {
    for set in sets {
        out.start(name);
        out.opt_attr("id", &set.id);
        out.opt_attr("id-ref", &set.id_ref);
        out.score(set.score);
        if let Some(item) = &set.rule {
            write_rule(out, item);
        }
        for pair in &set.pairs {
            out.start("nvpair");
            out.opt_attr("id", &pair.id);
            out.opt_attr("id-ref", &pair.id_ref);
            out.opt_attr("name", &pair.name);
            out.opt_attr("value", &pair.value);
            out.end("nvpair");
        }
        out.end(name);
    }
}

/// Writes a rule and its conditions.
pub(super) fn write_rule(out: &mut XmlWriter, rule: &Rule) {
    out.start("rule");
    out.opt_attr("id", &rule.id);
    out.opt_attr("id-ref", &rule.id_ref);
    out.score(rule.score);
    out.opt_attr("score-attribute", &rule.score_attribute);
    write_role(out, "role", rule.role, &rule.other);
    out.opt_raw_attr("boolean-op", rule.boolean_op.map(BooleanOp::as_str));
    write_other_attributes(out, &rule.other);
    for condition in &rule.conditions {
        self::write_condition(out, condition);
    }
    out.end("rule");
}

fn write_condition(out: &mut XmlWriter, condition: &Condition) {
    match condition {
        Condition::Rule(inner) => write_rule(out, inner),
        Condition::Attribute(test) => write_attribute_test(out, test),
        Condition::Date(test) => write_date_test(out, test),
        Condition::Resource { id, class, provider, agent } => {
            out.start("rsc_expression");
            out.attr("id", id);
            out.opt_attr("class", class);
            out.opt_attr("provider", provider);
            out.opt_attr("type", agent);
            out.end("rsc_expression");
        }
        Condition::Operation { id, name, interval } => {
            out.start("op_expression");
            out.attr("id", id);
            out.attr("name", name);
            out.opt_attr("interval", interval);
            out.end("op_expression");
        }
    }
}

fn write_attribute_test(out: &mut XmlWriter, test: &AttributeTest) {
    out.start("expression");
    out.attr("id", &test.id);
    out.attr("attribute", &test.attribute);
    out.attr("operation", test.operation.as_str());
    out.opt_attr("value", &test.value);
    out.opt_attr("value-source", &test.value_source);
    out.opt_raw_attr("type", test.kind.map(ValueKind::as_str));
    out.end("expression");
}

fn write_date_test(out: &mut XmlWriter, test: &DateTest) {
    out.start("date_expression");
    out.attr("id", &test.id);
    out.attr("operation", &test.operation);
    out.opt_attr("start", &test.start);
    out.opt_attr("end", &test.end);
    if let Some(duration) = &test.duration {
        out.empty_element("duration", duration);
    }
    if let Some(spec) = &test.spec {
        out.empty_element("date_spec", spec);
    }
    out.end("date_expression");
}

/// Writes the `nodes` section.
pub(super) fn write_nodes(out: &mut XmlWriter, nodes: &[Node]) {
    out.start("nodes");
    for node in nodes {
        out.start("node");
        out.attr("id", &node.id);
        out.attr("uname", &node.uname);
        out.opt_raw_attr("type", node.kind.map(NodeKind::as_str));
        out.opt_attr("description", &node.description);
        out.score(node.score);
        out.attrs(&node.other);
        write_nv_sets(out, "instance_attributes", &node.attributes);
        write_nv_sets(out, "utilization", &node.utilization);
        out.end("node");
    }
    out.end("nodes");
}

/// Writes the `fencing-topology` section, unless it is empty.
pub(super) fn write_topology(out: &mut XmlWriter, levels: &[Level]) {
    if levels.is_empty() {
        return;
    }
    out.start("fencing-topology");
    for level in levels {
        out.start("fencing-level");
        out.attr("id", &level.id);
        match &level.target {
            LevelTarget::Node(name) => out.attr("target", name),
            LevelTarget::Pattern(pattern) => out.attr("target-pattern", pattern),
            LevelTarget::Attribute(name, value) => {
                out.attr("target-attribute", name);
                out.attr("target-value", value);
            }
        }
        out.raw_attr("index", level.index);
        out.attr("devices", &level.devices.join(","));
        out.end("fencing-level");
    }
    out.end("fencing-topology");
}

/// Writes one `<name id="…"/>` element for each id.
fn write_references(out: &mut XmlWriter, name: &str, ids: &[Text]) {
    for id in ids {
        out.start(name);
        out.attr("id", id);
        out.end(name);
    }
}

/// Writes the `tags` section, unless it is empty.
pub(super) fn write_tags(out: &mut XmlWriter, tags: &[Tag]) {
    if tags.is_empty() {
        return;
    }
    out.start("tags");
    for tag in tags {
        out.start("tag");
        out.attr("id", &tag.id);
        write_references(out, "obj_ref", &tag.references);
        out.end("tag");
    }
    out.end("tags");
}

/// Writes the `acls` section, unless it is empty.
pub(super) fn write_acls(out: &mut XmlWriter, acls: &Acls) {
    if *acls == Acls::default() {
        return;
    }
    out.start("acls");
    for role in &acls.roles {
        out.start("acl_role");
        out.attr("id", &role.id);
        out.opt_attr("description", &role.description);
        for permission in &role.permissions {
            out.empty_element("acl_permission", permission);
        }
        out.end("acl_role");
    }
    for subject in &acls.subjects {
        let name = if subject.is_group { "acl_group" } else { "acl_target" };
        out.start(name);
        out.attr("id", &subject.id);
        out.opt_attr("name", &subject.name);
        write_references(out, "role", &subject.roles);
        out.end(name);
    }
    out.end("acls");
}

/// Writes the `alerts` section, unless it is empty.
pub(super) fn write_alerts(out: &mut XmlWriter, alerts: &[Alert]) {
    if alerts.is_empty() {
        return;
    }
    out.start("alerts");
    for alert in alerts {
        out.start("alert");
        out.attr("id", &alert.id);
        out.attr("path", &alert.path);
        out.opt_attr("description", &alert.description);
        write_nv_sets(out, "meta_attributes", &alert.meta);
        write_nv_sets(out, "instance_attributes", &alert.parameters);
        if let Some(select) = &alert.select {
            self::write_select(out, select);
        }
        for recipient in &alert.recipients {
            out.start("recipient");
            out.attr("id", &recipient.id);
            out.attr("value", &recipient.value);
            out.opt_attr("description", &recipient.description);
            write_nv_sets(out, "meta_attributes", &recipient.meta);
            write_nv_sets(out, "instance_attributes", &recipient.parameters);
            out.end("recipient");
        }
        out.end("alert");
    }
    out.end("alerts");
}

fn write_select(out: &mut XmlWriter, select: &Select) {
    out.start("select");
    if let Some(attributes) = &select.attributes {
        out.start("select_attributes");
        for attribute in attributes {
            out.start("attribute");
            out.attr("id", &attribute.id);
            out.attr("name", &attribute.name);
            out.end("attribute");
        }
        out.end("select_attributes");
    }
    for (name, wanted) in [
        ("select_fencing", select.fencing),
        ("select_nodes", select.nodes),
        ("select_resources", select.resources),
    ] {
        if wanted {
            out.empty_element(name, &[]);
        }
    }
    out.end("select");
}
