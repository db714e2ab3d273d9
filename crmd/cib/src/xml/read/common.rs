//! Reads name-value sets and rules, which occur in most CIB sections.

use super::super::error::Problem;
use super::reader::{Element, ReadResult, XmlReader};
use crate::Text;
use crate::constraint::old_role_names::is_old_role_name;
use crate::nvset::{NvPair, NvSet};
use crate::rule::{AttributeTest, BooleanOp, Comparison, Condition, DateTest, Rule, ValueKind};

/// Reads a section that contains only name-value sets.
pub(super) fn read_nv_sets<'a>(
    doc: &mut XmlReader<'a>,
    section: &Element<'a>,
    set_name: &str,
) -> ReadResult<Vec<NvSet>> {
    doc.attributes(section)?.finish()?;
    let mut sets = Vec::new();
    doc.for_each_child(section, |doc, element| {
        if element.name() == set_name {
            sets.push(read_nv_set(doc, &element)?);
            return Ok(());
        }
        doc.unknown_element(
            &element,
            section.name(),
            "that element may contain sets of name-value pairs only",
        )
    })?;
    Ok(sets)
}

/// Reads one name-value set.
pub(super) fn read_nv_set<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<NvSet> {
    let mut a = doc.attributes(element)?;
    let mut set = NvSet {
        id: a.optional_id(doc)?,
        id_ref: a.take_text("id-ref"),
        score: a.score()?,
        ..NvSet::default()
    };
    a.finish()?;
    if set.id.is_none() && set.id_ref.is_none() && doc.strict {
        let element_name = element.name().into();
        return element.error(Problem::MissingAttribute { element: element_name, name: "id" });
    }
    doc.for_each_child(element, |doc, child| match child.name() {
        "nvpair" => {
            set.pairs.push(read_nv_pair(doc, &child)?);
            Ok(())
        }
        "rule" if set.rule.is_some() => child.error(Problem::Twice("rule".into())),
        "rule" => {
            set.rule = Some(read_rule(doc, &child)?);
            Ok(())
        }
        // The oldest schema wraps the pairs in an `attributes` element.
        "attributes" => doc.for_each_child(&child, |doc, inner| {
            set.pairs.push(read_nv_pair(doc, &inner)?);
            Ok(())
        }),
        _ => doc.unknown_element(
            &child,
            element.name(),
            "that element may contain 'nvpair' and one 'rule'",
        ),
    })?;
    Ok(set)
}

fn read_nv_pair<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<NvPair> {
    if element.name() != "nvpair" {
        doc.unknown_element(element, "attributes", "that element may contain 'nvpair' only")?;
        return Ok(NvPair::default());
    }
    let mut a = doc.attributes(element)?;
    let pair = NvPair {
        id: a.optional_id(doc)?,
        id_ref: a.take_text("id-ref"),
        name: a.take_text("name"),
        value: a.take("value").map(|value| doc.intern(&value)),
    };
    a.finish()?;
    doc.expect_no_children(element)?;
    if doc.strict && pair.id_ref.is_none() {
        let missing = match &pair {
            NvPair { id: None, .. } => Some("id"),
            NvPair { name: None, .. } => Some("name"),
            _ => None,
        };
        if let Some(name) = missing {
            return element.error(Problem::MissingAttribute { element: "nvpair".into(), name });
        }
    }
    Ok(pair)
}

/// Reads a rule and its conditions.
pub(super) fn read_rule<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Rule> {
    let mut rule = read_location_rule(doc, element)?;
    rule.other.retain(|(name, value)| !is_old_role_name(name, value));
    Ok(rule)
}

/// Reads a rule of a location constraint, keeping the spelling of its role.
pub(super) fn read_location_rule<'a>(
    doc: &mut XmlReader<'a>,
    element: &Element<'a>,
) -> ReadResult<Rule> {
    let mut a = doc.attributes(element)?;
    let mut rule = Rule {
        id: a.optional_id(doc)?,
        id_ref: a.take_text("id-ref"),
        score: a.score()?,
        score_attribute: a.take_text("score-attribute"),
        role: a.role("role"),
        boolean_op: a.take_parsed("boolean-op", "'and' or 'or'", BooleanOp::parse)?,
        conditions: Vec::new(),
        other: a.into_remaining(),
    };
    doc.for_each_child(element, |doc, child| {
        let condition = match child.name() {
            "rule" => Condition::Rule(self::read_rule(doc, &child)?),
            "expression" => Condition::Attribute(read_attribute_test(doc, &child)?),
            "date_expression" => Condition::Date(read_date_test(doc, &child)?),
            "rsc_expression" => read_resource_test(doc, &child)?,
            "op_expression" => read_operation_test(doc, &child)?,
            _ => {
                return doc.unknown_element(
                    &child,
                    "rule",
                    "that element may contain expressions and rules",
                );
            }
        };
        rule.conditions.push(condition);
        Ok(())
    })?;
    Ok(rule)
}

fn read_attribute_test<'a>(
    doc: &mut XmlReader<'a>,
    element: &Element<'a>,
) -> ReadResult<AttributeTest> {
    const OPERATIONS: &str = "lt, gt, lte, gte, eq, ne, defined or not_defined";
    const KINDS: &str = "string, integer, number or version";
    let mut a = doc.attributes(element)?;
    let test = AttributeTest {
        id: a.id(doc)?,
        attribute: a.required("attribute")?,
        operation: a.require_parsed("operation", OPERATIONS, Comparison::parse)?,
        value: a.take_text("value"),
        value_source: a.take_text("value-source"),
        kind: a.take_parsed("type", KINDS, ValueKind::parse)?,
    };
    a.finish()?;
    doc.expect_no_children(element)?;
    Ok(test)
}

fn read_date_test<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<DateTest> {
    let mut a = doc.attributes(element)?;
    let mut test = DateTest {
        id: a.id(doc)?,
        operation: a.take_text("operation").unwrap_or_else(|| "in_range".into()),
        start: a.take_text("start"),
        end: a.take_text("end"),
        duration: None,
        spec: None,
    };
    a.finish()?;
    doc.for_each_child(element, |doc, child| {
        match child.name() {
            "duration" => test.duration = Some(read_plain_attributes(doc, &child)?),
            "date_spec" => test.spec = Some(read_plain_attributes(doc, &child)?),
            _ => doc.unknown_element(
                &child,
                "date_expression",
                "that element may contain 'duration' or 'date_spec'",
            )?,
        }
        Ok(())
    })?;
    Ok(test)
}

fn read_resource_test<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Condition> {
    let mut a = doc.attributes(element)?;
    let condition = Condition::Resource {
        id: a.id(doc)?,
        class: a.take_text("class"),
        provider: a.take_text("provider"),
        agent: a.take_text("type"),
    };
    a.finish()?;
    doc.expect_no_children(element)?;
    Ok(condition)
}

fn read_operation_test<'a>(
    doc: &mut XmlReader<'a>,
    element: &Element<'a>,
) -> ReadResult<Condition> {
    let mut a = doc.attributes(element)?;
    let condition = Condition::Operation {
        id: a.id(doc)?,
        name: a.required("name")?,
        interval: a.take_text("interval"),
    };
    a.finish()?;
    doc.expect_no_children(element)?;
    Ok(condition)
}

/// Reads all attributes of a childless element verbatim, and registers its id for the duplicate check.
pub(super) fn read_plain_attributes<'a>(
    doc: &mut XmlReader<'a>,
    element: &Element<'a>,
) -> ReadResult<Vec<(Text, Text)>> {
    let attributes = doc.attributes(element)?.into_remaining();
    if let Some((_, id)) = attributes.iter().find(|(name, _)| name == "id") {
        doc.register_id(id, element.offset)?;
    }
    doc.expect_no_children(element)?;
    Ok(attributes)
}
