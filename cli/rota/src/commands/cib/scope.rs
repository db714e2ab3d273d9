//! Sections of the configuration as separate documents: `scope=resources`.

use rota_cib::{Cib, Config, xml};
use rota_edit::error::Error;

use crate::commands::cib::version_label;
use rota_cib::dom::Element;

/// The section names of `pcs` and `cibadmin`.
const SECTION_NAMES: [&str; 11] = [
    "acls",
    "alerts",
    "configuration",
    "constraints",
    "crm_config",
    "fencing-topology",
    "nodes",
    "op_defaults",
    "resources",
    "rsc_defaults",
    "tags",
];

/// Delimits the comment that records which configuration a section was exported from.
const VERSION_COMMENT: (&str, &str) = ("<!-- as of ", " -->");

/// A part of the configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Scope(&'static str);

/// A section from a file, merged into the current configuration.
pub struct MergedSection {
    /// The full configuration, including the imported section.
    pub config: Config,
    /// The configuration version that the section was exported from, if the file records it.
    pub base_version: Option<String>,
}

impl Scope {
    /// The section that `scope=NAME` or `--config` selects, if either is given.
    ///
    /// # Errors
    /// When `arg` does not name a configuration section.
    pub fn from_args(arg: Option<&str>, config: bool) -> Result<Option<Self>, Error> {
        let Some(arg) = arg else { return Ok(config.then_some(Self("configuration"))) };
        let name = arg.strip_prefix("scope=").filter(|_| !config);
        let known = SECTION_NAMES.into_iter().find(|known| name == Some(known));
        known.map(|known| Some(Self(known))).ok_or_else(|| {
            Error::Usage(format!(
                "'{arg}' is not a valid scope; the valid scopes are {}",
                SECTION_NAMES.join(", ")
            ))
        })
    }

    /// Exports the section, with a comment that records the configuration's version.
    ///
    /// # Errors
    /// When the configuration cannot be converted.
    pub fn export_section(self, cib: &Cib) -> Result<String, Error> {
        let invalid = |error| Error::Refused(format!("the configuration is invalid: {error}"));
        let whole = Element::from_xml(&xml::write_config(&cib.config)).map_err(invalid)?;
        let part = match self.0 {
            "configuration" => Some(&whole),
            name => whole.children.iter().find(|child| child.name == name),
        };
        let part = part.map_or_else(|| format!("<{}/>\n", self.0), Element::text);
        Ok(format!(
            "{}{}{}\n{}\n",
            VERSION_COMMENT.0,
            version_label(cib),
            VERSION_COMMENT.1,
            part.trim_end()
        ))
    }

    /// Merges the section from a document into the current configuration.
    ///
    /// # Errors
    /// When the document does not contain this section.
    pub fn import_section(
        self,
        path: &str,
        text: &[u8],
        current: &Cib,
    ) -> Result<MergedSection, Error> {
        let refused = |error: String| Error::Refused(format!("{path}: {error}"));
        let text = String::from_utf8_lossy(text);
        let marked = text
            .split_once(VERSION_COMMENT.0)
            .and_then(|(_, rest)| rest.split_once(VERSION_COMMENT.1));
        let root = Element::from_xml(&text).map_err(|error| refused(error.to_string()))?;
        let is_whole = root.name == "cib";
        let wrapped = match self.0 {
            _ if is_whole => root,
            name if name != root.name => {
                return Err(refused(format!(
                    "the file contains the section '{}', not '{name}'",
                    root.name
                )));
            }
            "configuration" => wrap_element("cib", root),
            _ => wrap_element("cib", wrap_element("configuration", root)),
        };
        let found = xml::read(wrapped.text().as_bytes())
            .map_err(|error| Error::invalid_document(path, &error))?;
        let base_version = if is_whole {
            Some(version_label(&found))
        } else {
            marked.map(|(version, _)| version.to_owned())
        };
        Ok(MergedSection {
            config: self.replace_section(found.config, current.config.clone()),
            base_version,
        })
    }

    fn replace_section(self, part: Config, current: Config) -> Config {
        match self.0 {
            "acls" => Config { acls: part.acls, ..current },
            "alerts" => Config { alerts: part.alerts, ..current },
            "constraints" => Config { constraints: part.constraints, ..current },
            "crm_config" => Config { properties: part.properties, ..current },
            "fencing-topology" => Config { fencing_topology: part.fencing_topology, ..current },
            "nodes" => Config { nodes: part.nodes, ..current },
            "op_defaults" => Config { op_defaults: part.op_defaults, ..current },
            "resources" => {
                Config { resources: part.resources, templates: part.templates, ..current }
            }
            "rsc_defaults" => Config { rsc_defaults: part.rsc_defaults, ..current },
            "tags" => Config { tags: part.tags, ..current },
            _ => part,
        }
    }
}

fn wrap_element(name: &str, child: Element) -> Element {
    Element {
        name: name.to_owned(),
        attributes: Vec::new(),
        children: vec![child],
        ..Element::default()
    }
}
