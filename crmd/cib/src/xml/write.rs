//! Serializes a [`Cib`] to XML deterministically.
//!
//! The output order is fixed: attributes follow the code's order, name-value sets precede the elements they apply to,
//! and lists keep their order. Empty optional sections are omitted.

mod constraints;
mod resources;
mod sections;
mod status;
mod writer;

use crate::constraint::Constraint;
use crate::resource::Resource;
use crate::{Cib, Config, Header};
pub use writer::UnwritableText;
use writer::XmlWriter;

/// Serializes a CIB to XML, with one element per line.
pub fn write(cib: &Cib) -> String {
    let mut out = XmlWriter::default();
    write_header(&mut out, &cib.header);
    write_configuration(&mut out, &cib.config);
    status::write_status(&mut out, &cib.status);
    out.end("cib");
    out.into_text()
}

/// Serializes only the `configuration` element to XML.
pub fn write_config(config: &Config) -> String {
    let mut out = XmlWriter::default();
    write_configuration(&mut out, config);
    out.into_text()
}

/// The first text in a CIB that XML cannot represent. [`write()`] substitutes such text.
pub fn find_unwritable(cib: &Cib) -> Option<UnwritableText> {
    let mut out = XmlWriter::dry_run();
    write_header(&mut out, &cib.header);
    write_configuration(&mut out, &cib.config);
    status::write_status(&mut out, &cib.status);
    out.end("cib");
    out.first_unwritable()
}

/// Like [`find_unwritable`], for a configuration.
pub fn find_unwritable_in_config(config: &Config) -> Option<UnwritableText> {
    let mut out = XmlWriter::dry_run();
    write_configuration(&mut out, config);
    out.first_unwritable()
}

/// Serializes one resource to XML.
pub fn write_resource(resource: &Resource) -> String {
    let mut out = XmlWriter::default();
    resources::write_resource(&mut out, resource);
    out.into_text()
}

/// Serializes one constraint to XML.
pub fn write_constraint(constraint: &Constraint) -> String {
    let mut out = XmlWriter::default();
    constraints::write_constraint(&mut out, constraint);
    out.into_text()
}

fn write_header(out: &mut XmlWriter, header: &Header) {
    out.start("cib");
    if !header.validate_with.is_empty() {
        out.attr("validate-with", &header.validate_with);
    }
    out.opt_attr("crm_feature_set", &header.crm_feature_set);
    out.raw_attr("admin_epoch", header.version.admin_epoch);
    out.raw_attr("epoch", header.version.epoch);
    out.raw_attr("num_updates", header.version.num_updates);
    out.opt_bool("have-quorum", header.have_quorum);
    out.opt_attr("dc-uuid", &header.dc_uuid);
    out.opt_raw_attr("execution-date", header.execution_date);
    out.attrs(&header.other);
}

fn write_configuration(out: &mut XmlWriter, config: &Config) {
    out.start("configuration");
    out.start("crm_config");
    sections::write_nv_sets(out, "cluster_property_set", &config.properties);
    out.end("crm_config");
    sections::write_nodes(out, &config.nodes);
    resources::write_resources(out, config);
    constraints::write_constraints(out, &config.constraints);
    sections::write_topology(out, &config.fencing_topology);
    for (section, sets) in
        [("rsc_defaults", &config.rsc_defaults), ("op_defaults", &config.op_defaults)]
    {
        if !sets.is_empty() {
            out.start(section);
            sections::write_nv_sets(out, "meta_attributes", sets);
            out.end(section);
        }
    }
    sections::write_tags(out, &config.tags);
    sections::write_acls(out, &config.acls);
    sections::write_alerts(out, &config.alerts);
    out.end("configuration");
}
