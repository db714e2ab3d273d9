//! Writes the `resources` section.

use super::sections::write_nv_sets;
use super::writer::XmlWriter;
use crate::Config;
use crate::resource::{
    Bundle, Clone_, CloneChild, Group, Operation, Operations, Primitive, Resource,
};

/// Writes the `resources` element, with templates before resources.
pub(super) fn write_resources(out: &mut XmlWriter, config: &Config) {
    out.start("resources");
    for template in &config.templates {
        write_primitive(out, "template", template);
    }
    for item in &config.resources {
        write_resource(out, item);
    }
    out.end("resources");
}

/// Writes the XML element of one resource.
pub(super) fn write_resource(out: &mut XmlWriter, resource: &Resource) {
    match resource {
        Resource::Primitive(p) => write_primitive(out, "primitive", p),
        Resource::Group(g) => write_group(out, g),
        Resource::Clone(c) => write_clone(out, c),
        Resource::Bundle(b) => write_bundle(out, b),
    }
}

fn write_primitive(out: &mut XmlWriter, name: &str, p: &Primitive) {
    out.start(name);
    out.attr("id", &p.id);
    if let Some(class) = &p.class {
        out.attr("class", class.as_str());
    }
    out.opt_attr("provider", &p.provider);
    out.opt_attr("type", &p.agent);
    out.opt_attr("template", &p.template);
    out.opt_attr("description", &p.description);
    write_nv_sets(out, "instance_attributes", &p.parameters);
    write_nv_sets(out, "meta_attributes", &p.meta);
    write_nv_sets(out, "utilization", &p.utilization);
    write_operations(out, &p.operations);
    out.end(name);
}

fn write_operations(out: &mut XmlWriter, operations: &Operations) {
    if *operations == Operations::default() {
        return;
    }
    out.start("operations");
    out.opt_attr("id", &operations.id);
    out.opt_attr("id-ref", &operations.id_ref);
    for op in &operations.ops {
        write_operation(out, op);
    }
    out.end("operations");
}

fn write_operation(out: &mut XmlWriter, op: &Operation) {
    out.start("op");
    out.attr("id", &op.id);
    out.attr("name", &op.name);
    out.attr("interval", &op.interval);
    out.attrs(&op.attributes);
    write_nv_sets(out, "instance_attributes", &op.parameters);
    write_nv_sets(out, "meta_attributes", &op.meta);
    out.end("op");
}

fn write_group(out: &mut XmlWriter, group: &Group) {
    out.start("group");
    out.attr("id", &group.id);
    out.opt_attr("description", &group.description);
    write_nv_sets(out, "instance_attributes", &group.parameters);
    write_nv_sets(out, "meta_attributes", &group.meta);
    for member in &group.members {
        write_primitive(out, "primitive", member);
    }
    out.end("group");
}

fn write_clone(out: &mut XmlWriter, clone: &Clone_) {
    let name = if clone.written_as_master { "master" } else { "clone" };
    out.start(name);
    out.attr("id", &clone.id);
    out.opt_attr("description", &clone.description);
    write_nv_sets(out, "instance_attributes", &clone.parameters);
    write_nv_sets(out, "meta_attributes", &clone.meta);
    match &clone.child {
        CloneChild::Primitive(p) => write_primitive(out, "primitive", p),
        CloneChild::Group(g) => write_group(out, g),
    }
    out.end(name);
}

fn write_bundle(out: &mut XmlWriter, bundle: &Bundle) {
    out.start("bundle");
    out.attr("id", &bundle.id);
    out.opt_attr("description", &bundle.description);
    write_nv_sets(out, "instance_attributes", &bundle.parameters);
    write_nv_sets(out, "meta_attributes", &bundle.meta);
    if !bundle.engine.is_empty() {
        out.empty_element(&bundle.engine, &bundle.container);
    }
    if let Some(network) = &bundle.network {
        out.start("network");
        out.attrs(&network.attributes);
        for port in &network.ports {
            out.empty_element("port-mapping", port);
        }
        out.end("network");
    }
    if !bundle.storage.is_empty() {
        out.start("storage");
        for mapping in &bundle.storage {
            out.empty_element("storage-mapping", mapping);
        }
        out.end("storage");
    }
    if let Some(inside) = &bundle.primitive {
        write_primitive(out, "primitive", inside);
    }
    out.end("bundle");
}
