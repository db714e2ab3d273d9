//! Parses an XML document into a [`Cib`].
//!
//! The configuration is read strictly: an element or attribute that no schema of Pacemaker 1.0 to
//! 3.10 knows is an error, unless the document says `validate-with="none"`. The status is read
//! leniently, as its schema allows anything. Documents of older schemas are upgraded.

mod attributes;
mod common;
mod constraints;
mod reader;
mod resources;
mod sections;
mod status;

use super::error::{Error, OffsetError, Problem, locate};
use super::is_forbidden;
use super::limits::DOCUMENT_BYTES_MAX;
use super::upgrade::upgrade;
use crate::{Cib, Config, Header, Version};
use common::read_nv_sets;
use reader::{Element, ReadResult, XmlReader};

/// Reads a CIB document.
///
/// # Errors
/// Returns the first error in the document, with its line, its enclosing elements and a remedy.
pub fn read(document: &[u8]) -> Result<Cib, Error> {
    read_with(document, IdPolicy::Unique)
}

/// Reads the CIB of a running cluster. Duplicate ids are accepted, so that the user can view and repair them.
///
/// # Errors
/// Fails like [`read`], except that duplicate ids are not an error.
pub fn read_allowing_duplicate_ids(document: &[u8]) -> Result<Cib, Error> {
    read_with(document, IdPolicy::AllowDuplicates)
}

/// Whether ids must be unique.
#[derive(Clone, Copy, PartialEq, Eq)]
enum IdPolicy {
    Unique,
    AllowDuplicates,
}

fn read_with(document: &[u8], id_policy: IdPolicy) -> Result<Cib, Error> {
    let text = match std::str::from_utf8(document) {
        Ok(text) => text,
        Err(error) => return Err(utf8_error(document, error.valid_up_to())),
    };
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    check_text(text)
        .and_then(|()| read_document(text, id_policy))
        .map_err(|fault| locate(text, fault))
}

fn utf8_error(document: &[u8], valid_up_to: usize) -> Error {
    let text = String::from_utf8_lossy(&document[..valid_up_to]);
    locate(&text, OffsetError::new(valid_up_to, Problem::NotUtf8(valid_up_to)))
}

fn check_text(text: &str) -> ReadResult<()> {
    if text.len() > DOCUMENT_BYTES_MAX {
        return Err(OffsetError::new(0, Problem::TooLarge(text.len())));
    }
    // Fast pre-check: forbidden characters are control codes, or U+FFFE and U+FFFF (lead byte 0xEF).
    let suspicious =
        has_byte(text, |b| (b < 0x20) & (b != b'\n') & (b != b'\t') & (b != b'\r') | (b == 0xef));
    if suspicious && let Some((at, c)) = text.char_indices().find(|(_, c)| is_forbidden(*c)) {
        return Err(OffsetError::new(at, Problem::Character(u32::from(c))));
    }
    Ok(())
}

/// Whether any byte matches. Matches are rare, so this does not short-circuit, which lets it vectorize.
fn has_byte(text: &str, predicate: impl Fn(u8) -> bool) -> bool {
    text.bytes().fold(false, |found, byte| found | predicate(byte))
}

fn read_document(text: &str, id_policy: IdPolicy) -> ReadResult<Cib> {
    let mut doc = XmlReader::new(text);
    let root = doc.root()?;
    if root.name() != "cib" {
        return root.error(Problem::NotACib(root.name().into()));
    }
    let mut cib = Cib { header: read_header(&mut doc, &root)?, ..Cib::default() };
    doc.strict = cib.header.validate_with != "none";
    let mut seen = SeenSections::default();
    doc.for_each_child(&root, |doc, section| match section.name() {
        "configuration" => {
            seen.insert_unique(&section)?;
            doc.check_ids = doc.strict && id_policy == IdPolicy::Unique;
            cib.config = read_configuration(doc, &section)?;
            doc.check_ids = false;
            Ok(())
        }
        "status" => {
            seen.insert_unique(&section)?;
            cib.status = status::read_status(doc, &section)?;
            Ok(())
        }
        _ => doc.unknown_element(
            &section,
            "cib",
            "the 'cib' element may contain a 'configuration' and a 'status'",
        ),
    })?;
    doc.expect_eof()?;
    upgrade(&mut cib);
    Ok(cib)
}

/// The names of the sections read so far, used to reject a repeated section.
#[derive(Default)]
struct SeenSections(Vec<String>);

impl SeenSections {
    fn insert_unique(&mut self, section: &Element<'_>) -> ReadResult<()> {
        if self.0.iter().any(|name| name == section.name()) {
            return section.error(Problem::Twice(section.name().into()));
        }
        self.0.push(section.name().to_owned());
        Ok(())
    }
}

fn read_header(doc: &mut XmlReader<'_>, root: &Element<'_>) -> ReadResult<Header> {
    let mut a = doc.attributes(root)?;
    let mut number = |name| a.take_parsed(name, "a whole number", |v| v.parse().ok());
    let version = Version {
        admin_epoch: number("admin_epoch")?.unwrap_or(0),
        epoch: number("epoch")?.unwrap_or(0),
        num_updates: number("num_updates")?.unwrap_or(0),
    };
    Ok(Header {
        version,
        validate_with: a.take_text("validate-with").unwrap_or_default(),
        crm_feature_set: a.take_text("crm_feature_set"),
        have_quorum: a.take_bool("have-quorum"),
        dc_uuid: a.take_text("dc-uuid"),
        execution_date: a.take_if_valid("execution-date", |v| v.parse().ok()),
        edited: None,
        other: a.into_remaining(),
    })
}

fn read_configuration<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<Config> {
    let mut config = Config::default();
    let mut seen = SeenSections::default();
    doc.for_each_child(element, |doc, section| {
        seen.insert_unique(&section)?;
        match section.name() {
            "crm_config" => {
                config.properties = read_nv_sets(doc, &section, "cluster_property_set")?;
            }
            "rsc_defaults" => config.rsc_defaults = read_nv_sets(doc, &section, "meta_attributes")?,
            "op_defaults" => config.op_defaults = read_nv_sets(doc, &section, "meta_attributes")?,
            "nodes" => config.nodes = sections::read_nodes(doc, &section)?,
            "resources" => resources::read_resources(doc, &section, &mut config)?,
            "constraints" => config.constraints = constraints::read_constraints(doc, &section)?,
            "fencing-topology" => config.fencing_topology = sections::read_topology(doc, &section)?,
            "tags" => config.tags = sections::read_tags(doc, &section)?,
            "acls" => config.acls = sections::read_acls(doc, &section)?,
            "alerts" => config.alerts = sections::read_alerts(doc, &section)?,
            _ => doc.unknown_element(
                &section,
                "configuration",
                "the valid sections are crm_config, nodes, resources, constraints, \
                 fencing-topology, tags, acls, alerts and defaults",
            )?,
        }
        Ok(())
    })?;
    Ok(config)
}
