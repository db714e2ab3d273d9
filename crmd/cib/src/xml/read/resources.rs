//! Reads the `resources` section.

use super::super::error::Problem;
use super::common::{read_nv_set, read_plain_attributes};
use super::reader::{Element, ReadResult, XmlReader};
use crate::constraint::Role;
use crate::resource::{
    AgentClass, Bundle, BundleNetwork, Clone_, CloneChild, Group, Operation, Operations, Primitive,
    Resource,
};
use crate::{Config, Text};

/// Reads all resources and templates into `config`.
pub(super) fn read_resources<'a>(
    doc: &mut XmlReader<'a>,
    section: &Element<'a>,
    config: &mut Config,
) -> ReadResult<()> {
    doc.attributes(section)?.finish()?;
    doc.for_each_child(section, |doc, element| {
        let resource = match element.name() {
            "primitive" => read_primitive(doc, &element)?.into(),
            "group" => Resource::Group(read_group(doc, &element)?),
            "clone" | "master" => Resource::Clone(read_clone(doc, &element)?),
            "bundle" => Resource::Bundle(read_bundle(doc, &element)?),
            "template" => {
                config.templates.push(read_primitive(doc, &element)?);
                return Ok(());
            }
            _ => {
                return doc.unknown_element(
                    &element,
                    "resources",
                    "that element may contain primitive, group, clone, bundle and template",
                );
            }
        };
        config.resources.push(resource);
        Ok(())
    })
}

fn read_primitive<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Primitive> {
    let mut a = doc.attributes(element)?;
    let mut primitive = Primitive {
        id: a.id(doc)?,
        class: a.take("class").map(|class| AgentClass::parse(&class)),
        provider: a.take_text("provider"),
        agent: a.take_text("type"),
        template: a.take_text("template"),
        description: a.take_text("description"),
        parameters: Vec::new(),
        meta: Vec::new(),
        utilization: Vec::new(),
        operations: Operations::default(),
    };
    a.finish()?;
    if doc.strict && primitive.template.is_none() {
        let missing = match &primitive {
            Primitive { class: None, .. } => Some("class"),
            Primitive { agent: None, .. } => Some("type"),
            _ => None,
        };
        if let Some(name) = missing {
            return element
                .error(Problem::MissingAttribute { element: element.name().into(), name });
        }
    }
    doc.for_each_child(element, |doc, child| {
        match child.name() {
            "instance_attributes" => primitive.parameters.push(read_nv_set(doc, &child)?),
            "meta_attributes" => primitive.meta.push(read_nv_set(doc, &child)?),
            "utilization" => primitive.utilization.push(read_nv_set(doc, &child)?),
            "operations" => read_operations(doc, &child, &mut primitive.operations)?,
            _ => doc.unknown_element(
                &child,
                element.name(),
                "that element may contain instance_attributes, meta_attributes, utilization and operations",
            )?,
        }
        Ok(())
    })?;
    Ok(primitive)
}

fn read_operations<'a>(
    doc: &mut XmlReader<'a>,
    element: &Element<'a>,
    into: &mut Operations,
) -> ReadResult<()> {
    let mut a = doc.attributes(element)?;
    into.id = a.optional_id(doc)?.or(into.id.take());
    into.id_ref = a.take_text("id-ref").or(into.id_ref.take());
    // Ignore the remaining attributes: the oldest schema allowed more on `operations`, all unused.
    a.remaining.clear();
    doc.for_each_child(element, |doc, child| {
        if child.name() != "op" {
            return doc.unknown_element(&child, "operations", "that element may contain 'op' only");
        }
        into.ops.push(read_operation(doc, &child)?);
        Ok(())
    })
}

fn read_operation<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Operation> {
    let mut a = doc.attributes(element)?;
    let mut operation = Operation {
        id: a.id(doc)?,
        name: a.required("name")?,
        interval: a.take_text("interval").unwrap_or_default(),
        ..Operation::default()
    };
    operation.attributes = a.into_remaining();
    for (name, value) in &mut operation.attributes {
        if name == "role"
            && let Some(role) = Role::parse(value)
        {
            *value = Text::new_static(role.as_str());
        }
    }
    doc.for_each_child(element, |doc, child| {
        match child.name() {
            "instance_attributes" => operation.parameters.push(read_nv_set(doc, &child)?),
            "meta_attributes" => operation.meta.push(read_nv_set(doc, &child)?),
            _ => doc.unknown_element(
                &child,
                "op",
                "that element may contain instance_attributes and meta_attributes",
            )?,
        }
        Ok(())
    })?;
    Ok(operation)
}

fn read_group<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Group> {
    let mut a = doc.attributes(element)?;
    let mut group =
        Group { id: a.id(doc)?, description: a.take_text("description"), ..Group::default() };
    a.finish()?;
    doc.for_each_child(element, |doc, child| {
        match child.name() {
            "instance_attributes" => group.parameters.push(read_nv_set(doc, &child)?),
            "meta_attributes" => group.meta.push(read_nv_set(doc, &child)?),
            "primitive" => group.members.push(read_primitive(doc, &child)?),
            _ => doc.unknown_element(
                &child,
                "group",
                "that element may contain attribute sets and 'primitive'",
            )?,
        }
        Ok(())
    })?;
    Ok(group)
}

fn read_clone<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Clone_> {
    let mut a = doc.attributes(element)?;
    let (id, description) = (a.id(doc)?, a.take_text("description"));
    a.finish()?;
    let (mut parameters, mut meta) = (Vec::new(), Vec::new());
    let mut inside: Option<CloneChild> = None;
    doc.for_each_child(element, |doc, child| {
        match child.name() {
            "instance_attributes" => parameters.push(read_nv_set(doc, &child)?),
            "meta_attributes" => meta.push(read_nv_set(doc, &child)?),
            "primitive" | "group" if inside.is_some() => {
                return child.error(Problem::Twice("primitive or group".into()));
            }
            "primitive" => inside = Some(CloneChild::Primitive(read_primitive(doc, &child)?)),
            "group" => inside = Some(CloneChild::Group(read_group(doc, &child)?)),
            _ => doc.unknown_element(
                &child,
                element.name(),
                "that element may contain attribute sets and one 'primitive' or 'group'",
            )?,
        }
        Ok(())
    })?;
    let Some(child) = inside else {
        let (element_name, child) = (element.name().into(), "primitive");
        return element.error(Problem::MissingElement { element: element_name, child });
    };
    let written_as_master = element.name() == "master";
    Ok(Clone_ { id, written_as_master, description, parameters, meta, child })
}

fn read_bundle<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Bundle> {
    let mut a = doc.attributes(element)?;
    let mut bundle =
        Bundle { id: a.id(doc)?, description: a.take_text("description"), ..Bundle::default() };
    a.finish()?;
    doc.for_each_child(element, |doc, child| {
        match child.name() {
            "instance_attributes" => bundle.parameters.push(read_nv_set(doc, &child)?),
            "meta_attributes" => bundle.meta.push(read_nv_set(doc, &child)?),
            "docker" | "podman" | "rkt" if !bundle.engine.is_empty() => {
                return child.error(Problem::Twice("container engine".into()));
            }
            "docker" | "podman" | "rkt" => {
                bundle.engine = child.name().into();
                bundle.container = read_plain_attributes(doc, &child)?;
            }
            "network" => bundle.network = Some(read_network(doc, &child)?),
            "storage" => read_storage(doc, &child, &mut bundle.storage)?,
            "primitive" if bundle.primitive.is_some() => {
                return child.error(Problem::Twice("primitive".into()));
            }
            "primitive" => bundle.primitive = Some(read_primitive(doc, &child)?),
            _ => doc.unknown_element(
                &child,
                "bundle",
                "that element may contain docker, podman or rkt, network, storage, attribute sets, a primitive",
            )?,
        }
        Ok(())
    })?;
    if bundle.engine.is_empty() && doc.strict {
        let element_name = element.name().into();
        return element.error(Problem::MissingElement { element: element_name, child: "podman" });
    }
    Ok(bundle)
}

fn read_network<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<BundleNetwork> {
    let mut network =
        BundleNetwork { attributes: doc.attributes(element)?.into_remaining(), ports: Vec::new() };
    doc.for_each_child(element, |doc, child| {
        if child.name() != "port-mapping" {
            return doc.unknown_element(
                &child,
                "network",
                "that element may contain 'port-mapping' only",
            );
        }
        network.ports.push(read_plain_attributes(doc, &child)?);
        Ok(())
    })?;
    Ok(network)
}

fn read_storage<'a>(
    doc: &mut XmlReader<'a>,
    element: &Element<'a>,
    mappings: &mut Vec<Vec<(Text, Text)>>,
) -> ReadResult<()> {
    doc.attributes(element)?.finish()?;
    doc.for_each_child(element, |doc, child| {
        if child.name() != "storage-mapping" {
            return doc.unknown_element(
                &child,
                "storage",
                "that element may contain 'storage-mapping' only",
            );
        }
        mappings.push(read_plain_attributes(doc, &child)?);
        Ok(())
    })
}
