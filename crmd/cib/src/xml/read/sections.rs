//! Reads the nodes, fencing topology, tags, ACL and alerts sections.

use super::common::{read_nv_set, read_plain_attributes};
use super::reader::{Element, ReadResult, XmlReader};
use crate::Text;
use crate::acl::{AclRole, AclSubject, Acls, Alert, Recipient, Select, SelectedAttribute};
use crate::fencing::{Level, LevelTarget};
use crate::node::{Node, NodeKind};
use crate::tag::Tag;
use crate::value::parse_score;

/// Reads the `nodes` section.
pub(super) fn read_nodes<'a>(
    doc: &mut XmlReader<'a>,
    section: &Element<'a>,
) -> ReadResult<Vec<Node>> {
    doc.attributes(section)?.finish()?;
    let mut nodes = Vec::new();
    doc.for_each_child(section, |doc, element| {
        if element.name() != "node" {
            return doc.unknown_element(&element, "nodes", "that element may contain 'node' only");
        }
        nodes.push(read_node(doc, &element)?);
        Ok(())
    })?;
    Ok(nodes)
}

fn read_node<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Node> {
    let mut a = doc.attributes(element)?;
    let mut node = Node {
        id: a.required("id")?,
        uname: a.take_text("uname").unwrap_or_default(),
        kind: a.take_if_valid("type", NodeKind::parse),
        description: a.take_text("description"),
        score: a.take_if_valid("score", parse_score),
        ..Node::default()
    };
    node.other = a.into_remaining();
    doc.for_each_child(element, |doc, child| {
        match child.name() {
            "instance_attributes" => node.attributes.push(read_nv_set(doc, &child)?),
            "utilization" => node.utilization.push(read_nv_set(doc, &child)?),
            _ => doc.unknown_element(
                &child,
                "node",
                "that element may contain instance_attributes and utilization",
            )?,
        }
        Ok(())
    })?;
    Ok(node)
}

/// Reads the `fencing-topology` section.
pub(super) fn read_topology<'a>(
    doc: &mut XmlReader<'a>,
    section: &Element<'a>,
) -> ReadResult<Vec<Level>> {
    doc.attributes(section)?.finish()?;
    let mut levels = Vec::new();
    doc.for_each_child(section, |doc, element| {
        if element.name() != "fencing-level" {
            return doc.unknown_element(
                &element,
                "fencing-topology",
                "that element may contain 'fencing-level' only",
            );
        }
        levels.push(read_level(doc, &element)?);
        Ok(())
    })?;
    Ok(levels)
}

fn read_level<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Level> {
    let mut a = doc.attributes(element)?;
    let id = a.id(doc)?;
    let target = match (
        a.take_text("target"),
        a.take_text("target-pattern"),
        a.take_text("target-attribute"),
    ) {
        (Some(node), None, None) => LevelTarget::Node(node),
        (None, Some(pattern), None) => LevelTarget::Pattern(pattern),
        (None, None, Some(name)) => LevelTarget::Attribute(name, a.required("target-value")?),
        // Not exactly one target attribute: report `target` as missing.
        _ => LevelTarget::Node(a.required("target")?),
    };
    let index = a.require_parsed("index", "a number from 1 to 9", |v| v.parse().ok())?;
    let devices = a.required("devices")?;
    a.finish()?;
    doc.expect_no_children(element)?;
    let devices = devices.split(',').map(|d| Text::from(d.trim())).filter(|d| !d.is_empty());
    Ok(Level { id, target, index, devices: devices.collect() })
}

/// Reads the `tags` section.
pub(super) fn read_tags<'a>(
    doc: &mut XmlReader<'a>,
    section: &Element<'a>,
) -> ReadResult<Vec<Tag>> {
    doc.attributes(section)?.finish()?;
    let mut tags = Vec::new();
    doc.for_each_child(section, |doc, element| {
        if element.name() != "tag" {
            return doc.unknown_element(&element, "tags", "that element may contain 'tag' only");
        }
        let mut a = doc.attributes(&element)?;
        let mut tag = Tag { id: a.id(doc)?, references: Vec::new() };
        a.finish()?;
        read_references(doc, &element, &["obj_ref"], &mut tag.references)?;
        tags.push(tag);
        Ok(())
    })?;
    Ok(tags)
}

/// Collects the `id` of each child of `parent`. Only child elements listed in `names` are allowed.
fn read_references<'a>(
    doc: &mut XmlReader<'a>,
    parent: &Element<'a>,
    names: &[&str],
    into: &mut Vec<Text>,
) -> ReadResult<()> {
    doc.for_each_child(parent, |doc, child| {
        if !names.contains(&child.name()) {
            return doc.unknown_element(
                &child,
                parent.name(),
                "that element may contain references only",
            );
        }
        let mut a = doc.attributes(&child)?;
        into.push(a.required("id")?);
        a.finish()?;
        doc.expect_no_children(&child)
    })
}

/// Reads the `acls` section.
pub(super) fn read_acls<'a>(doc: &mut XmlReader<'a>, section: &Element<'a>) -> ReadResult<Acls> {
    doc.attributes(section)?.finish()?;
    let mut acls = Acls::default();
    doc.for_each_child(section, |doc, element| {
        match element.name() {
            "acl_role" => acls.roles.push(read_acl_role(doc, &element)?),
            "acl_target" | "acl_group" => acls.subjects.push(read_acl_subject(doc, &element)?),
            "acl_user" => read_old_acl_user(doc, &element, &mut acls)?,
            _ => doc.unknown_element(
                &element,
                "acls",
                "that element may contain acl_role, acl_target and acl_group",
            )?,
        }
        Ok(())
    })?;
    Ok(acls)
}

fn read_acl_role<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<AclRole> {
    let mut a = doc.attributes(element)?;
    let mut role = AclRole {
        id: a.id(doc)?,
        description: a.take_text("description"),
        permissions: Vec::new(),
    };
    a.finish()?;
    doc.for_each_child(element, |doc, child| {
        match child.name() {
            "acl_permission" => role.permissions.push(read_plain_attributes(doc, &child)?),
            "read" | "write" | "deny" => role.permissions.push(read_old_permission(doc, &child)?),
            _ => doc.unknown_element(
                &child,
                "acl_role",
                "that element may contain 'acl_permission' only",
            )?,
        }
        Ok(())
    })?;
    Ok(role)
}

fn read_acl_subject<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<AclSubject> {
    let is_group = element.name() == "acl_group";
    let mut a = doc.attributes(element)?;
    // The schema wants unique ids for groups only: a user's id may be any name.
    let id = if is_group { a.id(doc)? } else { a.required("id")? };
    let mut subject = AclSubject { is_group, id, name: a.take_text("name"), roles: Vec::new() };
    a.finish()?;
    read_references(doc, element, &["role", "role_ref"], &mut subject.roles)?;
    Ok(subject)
}

/// Reads an ACL permission from before schema 2.0, whose element name is the kind (read, write or deny).
fn read_old_permission<'a>(
    doc: &mut XmlReader<'a>,
    element: &Element<'a>,
) -> ReadResult<Vec<(Text, Text)>> {
    let mut permission = read_plain_attributes(doc, element)?;
    for (name, _) in &mut permission {
        match name.as_str() {
            "ref" => *name = "reference".into(),
            "tag" => *name = "object-type".into(),
            _ => {}
        }
    }
    let after_id = permission.iter().position(|(name, _)| name == "id").map_or(0, |i| i + 1);
    permission.insert(after_id, ("kind".into(), element.name().into()));
    Ok(permission)
}

/// Reads an `acl_user` from before schema 2.0. The user's direct permissions are moved into a generated role.
fn read_old_acl_user<'a>(
    doc: &mut XmlReader<'a>,
    element: &Element<'a>,
    acls: &mut Acls,
) -> ReadResult<()> {
    let mut a = doc.attributes(element)?;
    let mut user = AclSubject { id: a.id(doc)?, ..AclSubject::default() };
    a.finish()?;
    let mut own = AclRole { id: format!("auto-{}", user.id).into(), ..AclRole::default() };
    doc.for_each_child(element, |doc, child| {
        if child.name() == "role_ref" {
            let mut a = doc.attributes(&child)?;
            user.roles.push(a.required("id")?);
            a.finish()?;
            return doc.expect_no_children(&child);
        }
        if !matches!(child.name(), "read" | "write" | "deny") {
            return doc.unknown_element(
                &child,
                "acl_user",
                "that element may contain permissions and 'role_ref'",
            );
        }
        own.permissions.push(read_old_permission(doc, &child)?);
        Ok(())
    })?;
    if !own.permissions.is_empty() {
        doc.register_id(&own.id, element.offset)?;
        user.roles.push(own.id.clone());
        acls.roles.push(own);
    }
    acls.subjects.push(user);
    Ok(())
}

/// Reads the `alerts` section.
pub(super) fn read_alerts<'a>(
    doc: &mut XmlReader<'a>,
    section: &Element<'a>,
) -> ReadResult<Vec<Alert>> {
    doc.attributes(section)?.finish()?;
    let mut alerts = Vec::new();
    doc.for_each_child(section, |doc, element| {
        if element.name() != "alert" {
            return doc.unknown_element(
                &element,
                "alerts",
                "that element may contain 'alert' only",
            );
        }
        alerts.push(read_alert(doc, &element)?);
        Ok(())
    })?;
    Ok(alerts)
}

fn read_alert<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Alert> {
    let mut a = doc.attributes(element)?;
    let mut alert = Alert {
        id: a.id(doc)?,
        path: a.required("path")?,
        description: a.take_text("description"),
        ..Alert::default()
    };
    a.finish()?;
    doc.for_each_child(element, |doc, child| {
        match child.name() {
            "meta_attributes" => alert.meta.push(read_nv_set(doc, &child)?),
            "instance_attributes" => alert.parameters.push(read_nv_set(doc, &child)?),
            "select" => alert.select = Some(read_select(doc, &child)?),
            "recipient" => alert.recipients.push(read_recipient(doc, &child)?),
            _ => doc.unknown_element(
                &child,
                "alert",
                "that element may contain attribute sets, select and recipient",
            )?,
        }
        Ok(())
    })?;
    Ok(alert)
}

fn read_recipient<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Recipient> {
    let mut a = doc.attributes(element)?;
    let mut recipient = Recipient {
        id: a.id(doc)?,
        value: a.required("value")?,
        description: a.take_text("description"),
        ..Recipient::default()
    };
    a.finish()?;
    doc.for_each_child(element, |doc, child| {
        match child.name() {
            "meta_attributes" => recipient.meta.push(read_nv_set(doc, &child)?),
            "instance_attributes" => recipient.parameters.push(read_nv_set(doc, &child)?),
            _ => doc.unknown_element(
                &child,
                "recipient",
                "that element may contain attribute sets only",
            )?,
        }
        Ok(())
    })?;
    Ok(recipient)
}

fn read_select<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Select> {
    let mut select = Select::default();
    doc.attributes(element)?.finish()?;
    doc.for_each_child(element, |doc, child| {
        match child.name() {
            "select_attributes" => select.attributes = Some(read_selected_attributes(doc, &child)?),
            "select_fencing" => select.fencing = true,
            "select_nodes" => select.nodes = true,
            "select_resources" => select.resources = true,
            _ => {
                return doc.unknown_element(
                    &child,
                    "select",
                    "that element may contain select_… elements only",
                );
            }
        }
        if child.name() == "select_attributes" { Ok(()) } else { doc.expect_no_children(&child) }
    })?;
    Ok(select)
}

fn read_selected_attributes<'a>(
    doc: &mut XmlReader<'a>,
    element: &Element<'a>,
) -> ReadResult<Vec<SelectedAttribute>> {
    let mut selected = Vec::new();
    doc.for_each_child(element, |doc, child| {
        if child.name() != "attribute" {
            return doc.unknown_element(
                &child,
                "select_attributes",
                "that element may contain 'attribute' only",
            );
        }
        let mut a = doc.attributes(&child)?;
        selected.push(SelectedAttribute { id: a.id(doc)?, name: a.required("name")? });
        a.finish()?;
        doc.expect_no_children(&child)
    })?;
    Ok(selected)
}
