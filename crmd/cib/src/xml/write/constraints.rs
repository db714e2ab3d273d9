//! Writes the `constraints` section.

use super::sections::write_rule;
use super::writer::XmlWriter;
use crate::Text;
use crate::constraint::old_role_names::{is_old_role_name, role_as_written};
use crate::constraint::{
    Colocation, Constraint, Location, LossPolicy, Order, OrderKind, ResourceSet, Role, Ticket,
};
use crate::rule::Rule;

/// Writes all constraints in configuration order.
pub(super) fn write_constraints(out: &mut XmlWriter, constraints: &[Constraint]) {
    out.start("constraints");
    for item in constraints {
        write_constraint(out, item);
    }
    out.end("constraints");
}

/// Writes the XML element of one constraint.
pub(super) fn write_constraint(out: &mut XmlWriter, constraint: &Constraint) {
    match constraint {
        Constraint::Location(c) => write_location(out, c),
        Constraint::Colocation(c) => write_colocation(out, c),
        Constraint::Order(c) => write_order(out, c),
        Constraint::Ticket(c) => write_ticket(out, c),
    }
}

pub(super) fn write_role(
    out: &mut XmlWriter,
    name: &str,
    role: Option<Role>,
    other: &[(Text, Text)],
) {
    out.opt_raw_attr(name, role.map(|role| role_as_written(name, role, other)));
}

/// Writes the attributes that have no typed field, except the legacy role names that [`write_role`] writes.
pub(super) fn write_other_attributes(out: &mut XmlWriter, other: &[(Text, Text)]) {
    for attribute in other.iter().filter(|(name, value)| !is_old_role_name(name, value)) {
        out.attrs(std::slice::from_ref(attribute));
    }
}

fn write_location(out: &mut XmlWriter, c: &Location) {
    out.start("rsc_location");
    out.attr("id", &c.id);
    out.opt_attr("rsc", &c.rsc);
    out.opt_attr("rsc-pattern", &c.rsc_pattern);
    write_role(out, "role", c.role, &c.other);
    out.opt_attr("node", &c.node);
    out.score(c.score);
    out.opt_attr("resource-discovery", &c.discovery);
    write_other_attributes(out, &c.other);
    write_sets(out, &c.sets);
    for item in &c.rules {
        write_rule(out, item);
    }
    write_lifetime(out, &c.lifetime);
    out.end("rsc_location");
}

fn write_colocation(out: &mut XmlWriter, c: &Colocation) {
    out.start("rsc_colocation");
    out.attr("id", &c.id);
    out.opt_attr("rsc", &c.rsc);
    write_role(out, "rsc-role", c.rsc_role, &c.other);
    out.opt_attr("rsc-instance", &c.rsc_instance);
    out.opt_attr("with-rsc", &c.with_rsc);
    write_role(out, "with-rsc-role", c.with_rsc_role, &c.other);
    out.opt_attr("with-rsc-instance", &c.with_rsc_instance);
    out.score(c.score);
    out.opt_attr("node-attribute", &c.node_attribute);
    out.opt_bool("influence", c.influence);
    write_other_attributes(out, &c.other);
    write_lifetime(out, &c.lifetime);
    write_sets(out, &c.sets);
    out.end("rsc_colocation");
}

fn write_order(out: &mut XmlWriter, c: &Order) {
    out.start("rsc_order");
    out.attr("id", &c.id);
    out.opt_attr("first", &c.first);
    out.opt_attr("first-action", &c.first_action);
    out.opt_attr("first-instance", &c.first_instance);
    out.opt_attr("then", &c.then);
    out.opt_attr("then-action", &c.then_action);
    out.opt_attr("then-instance", &c.then_instance);
    out.opt_raw_attr("kind", c.kind.map(OrderKind::as_str));
    out.opt_attr("kind", &c.unknown_kind);
    out.score(c.score);
    out.opt_bool("symmetrical", c.symmetrical);
    out.opt_bool("require-all", c.require_all);
    write_other_attributes(out, &c.other);
    write_lifetime(out, &c.lifetime);
    write_sets(out, &c.sets);
    out.end("rsc_order");
}

fn write_ticket(out: &mut XmlWriter, c: &Ticket) {
    out.start("rsc_ticket");
    out.attr("id", &c.id);
    out.opt_attr("rsc", &c.rsc);
    write_role(out, "rsc-role", c.rsc_role, &c.other);
    out.attr("ticket", &c.ticket);
    out.opt_raw_attr("loss-policy", c.loss_policy.map(LossPolicy::as_str));
    write_other_attributes(out, &c.other);
    write_sets(out, &c.sets);
    out.end("rsc_ticket");
}

fn write_sets(out: &mut XmlWriter, sets: &[ResourceSet]) {
    for set in sets {
        out.start("resource_set");
        out.opt_attr("id", &set.id);
        out.opt_attr("id-ref", &set.id_ref);
        out.opt_bool("sequential", set.sequential);
        out.opt_bool("require-all", set.require_all);
        out.opt_attr("ordering", &set.ordering);
        out.opt_attr("action", &set.action);
        write_role(out, "role", set.role, &set.other);
        out.score(set.score);
        out.opt_raw_attr("kind", set.kind.map(OrderKind::as_str));
        write_other_attributes(out, &set.other);
        for resource in &set.resources {
            out.start("resource_ref");
            out.attr("id", resource);
            out.end("resource_ref");
        }
        out.end("resource_set");
    }
}

fn write_lifetime(out: &mut XmlWriter, rules: &[Rule]) {
    if rules.is_empty() {
        return;
    }
    out.start("lifetime");
    for item in rules {
        write_rule(out, item);
    }
    out.end("lifetime");
}
