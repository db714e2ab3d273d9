//! Reads the `constraints` section.

use super::common::{read_location_rule, read_rule};
use super::reader::{Element, ReadResult, XmlReader};
use crate::constraint::{
    Colocation, Constraint, Location, LossPolicy, Order, OrderKind, ResourceSet, Ticket,
};
use crate::rule::Rule;
use crate::value::parse_score;

/// Reads all constraints in document order.
pub(super) fn read_constraints<'a>(
    doc: &mut XmlReader<'a>,
    section: &Element<'a>,
) -> ReadResult<Vec<Constraint>> {
    doc.attributes(section)?.finish()?;
    let mut constraints = Vec::new();
    doc.for_each_child(section, |doc, element| {
        constraints.push(match element.name() {
            "rsc_location" => Constraint::Location(read_location(doc, &element)?),
            "rsc_colocation" => Constraint::Colocation(read_colocation(doc, &element)?),
            "rsc_order" => Constraint::Order(read_order(doc, &element)?),
            "rsc_ticket" => Constraint::Ticket(read_ticket(doc, &element)?),
            _ => {
                return doc.unknown_element(
                    &element,
                    "constraints",
                    "that element may contain rsc_location, rsc_colocation, rsc_order and rsc_ticket",
                );
            }
        });
        Ok(())
    })?;
    Ok(constraints)
}

fn read_location<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Location> {
    let mut a = doc.attributes(element)?;
    let mut location = Location {
        id: a.id(doc)?,
        rsc: a.take_text("rsc"),
        rsc_pattern: a.take_text("rsc-pattern"),
        role: a.role("role"),
        node: a.take_text("node"),
        score: a.take_if_valid("score", parse_score),
        discovery: a.take_text("resource-discovery"),
        ..Location::default()
    };
    location.other = a.into_remaining();
    doc.for_each_child(element, |doc, child| {
        match child.name() {
            "resource_set" => location.sets.push(read_resource_set(doc, &child)?),
            "rule" => location.rules.push(read_location_rule(doc, &child)?),
            "lifetime" => read_lifetime(doc, &child, &mut location.lifetime)?,
            _ => doc.unknown_element(
                &child,
                "rsc_location",
                "that element may contain rules and resource sets",
            )?,
        }
        Ok(())
    })?;
    Ok(location)
}

fn read_colocation<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Colocation> {
    let mut a = doc.attributes(element)?;
    let mut colocation = Colocation {
        id: a.id(doc)?,
        rsc: a.take_text("rsc"),
        rsc_role: a.role("rsc-role"),
        rsc_instance: a.take_text("rsc-instance"),
        with_rsc: a.take_text("with-rsc"),
        with_rsc_role: a.role("with-rsc-role"),
        with_rsc_instance: a.take_text("with-rsc-instance"),
        score: a.take_if_valid("score", parse_score),
        node_attribute: a.take_text("node-attribute"),
        influence: a.take_bool("influence"),
        ..Colocation::default()
    };
    colocation.other = a.into_remaining();
    doc.for_each_child(element, |doc, child| {
        match child.name() {
            "resource_set" => colocation.sets.push(read_resource_set(doc, &child)?),
            "lifetime" => read_lifetime(doc, &child, &mut colocation.lifetime)?,
            _ => doc.unknown_element(
                &child,
                "rsc_colocation",
                "that element may contain resource sets only",
            )?,
        }
        Ok(())
    })?;
    Ok(colocation)
}

fn read_order<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Order> {
    let mut a = doc.attributes(element)?;
    let mut order = Order {
        id: a.id(doc)?,
        first: a.take_text("first"),
        first_action: a.take_text("first-action"),
        first_instance: a.take_text("first-instance"),
        then: a.take_text("then"),
        then_action: a.take_text("then-action"),
        then_instance: a.take_text("then-instance"),
        kind: a.take_if_valid("kind", OrderKind::parse),
        unknown_kind: None,
        score: a.take_if_valid("score", parse_score),
        symmetrical: a.take_bool("symmetrical"),
        require_all: a.take_bool("require-all"),
        ..Order::default()
    };
    // The attribute is still present only if its value was invalid.
    order.unknown_kind = a.take_text("kind");
    order.other = a.into_remaining();
    doc.for_each_child(element, |doc, child| {
        match child.name() {
            "resource_set" => order.sets.push(read_resource_set(doc, &child)?),
            "lifetime" => read_lifetime(doc, &child, &mut order.lifetime)?,
            _ => doc.unknown_element(
                &child,
                "rsc_order",
                "that element may contain resource sets only",
            )?,
        }
        Ok(())
    })?;
    Ok(order)
}

fn read_ticket<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Ticket> {
    let mut a = doc.attributes(element)?;
    let mut ticket = Ticket {
        id: a.id(doc)?,
        ticket: a.required("ticket")?,
        rsc: a.take_text("rsc"),
        rsc_role: a.role("rsc-role"),
        loss_policy: a.take_if_valid("loss-policy", LossPolicy::parse),
        ..Ticket::default()
    };
    ticket.other = a.into_remaining();
    doc.for_each_child(element, |doc, child| {
        if child.name() != "resource_set" {
            return doc.unknown_element(
                &child,
                "rsc_ticket",
                "that element may contain resource sets only",
            );
        }
        ticket.sets.push(read_resource_set(doc, &child)?);
        Ok(())
    })?;
    Ok(ticket)
}

fn read_resource_set<'a>(
    doc: &mut XmlReader<'a>,
    element: &Element<'a>,
) -> ReadResult<ResourceSet> {
    let mut a = doc.attributes(element)?;
    let mut set = ResourceSet {
        id: a.optional_id(doc)?,
        id_ref: a.take_text("id-ref"),
        sequential: a.take_bool("sequential"),
        require_all: a.take_bool("require-all"),
        ordering: a.take_text("ordering"),
        action: a.take_text("action"),
        role: a.role("role"),
        score: a.take_if_valid("score", parse_score),
        kind: a.take_if_valid("kind", OrderKind::parse),
        ..ResourceSet::default()
    };
    set.other = a.into_remaining();
    doc.for_each_child(element, |doc, child| {
        if child.name() != "resource_ref" {
            return doc.unknown_element(
                &child,
                "resource_set",
                "that element may contain 'resource_ref' only",
            );
        }
        let mut a = doc.attributes(&child)?;
        set.resources.push(a.required("id")?);
        a.finish()?;
        doc.expect_no_children(&child)
    })?;
    Ok(set)
}

fn read_lifetime<'a>(
    doc: &mut XmlReader<'a>,
    element: &Element<'a>,
    rules: &mut Vec<Rule>,
) -> ReadResult<()> {
    doc.attributes(element)?.finish()?;
    doc.for_each_child(element, |doc, child| {
        if child.name() != "rule" {
            return doc.unknown_element(&child, "lifetime", "that element may contain rules only");
        }
        rules.push(read_rule(doc, &child)?);
        Ok(())
    })
}
