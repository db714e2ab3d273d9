//! Sections of the configuration as separate documents: `scope=resources`.

use rota_cib::{Cib, Config, xml};

use crate::commands::cib::as_of;
use crate::error::Error;
use rota_tree::Element;

/// The section names of `pcs` and `cibadmin`.
const NAMES: [&str; 11] = [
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
const MARK: (&str, &str) = ("<!-- as of ", " -->");

/// A part of the configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Scope(&'static str);

/// A section from a file, merged into the current configuration.
pub struct Part {
    /// The whole configuration with the part in it.
    pub config: Config,
    /// Which configuration the part was read from, if it says so.
    pub as_of: Option<String>,
}

impl Scope {
    /// The section that `scope=NAME` or `--config` selects, if either is given.
    ///
    /// # Errors
    /// When there is no such part.
    pub fn asked(word: Option<&str>, config: bool) -> Result<Option<Self>, Error> {
        let Some(word) = word else { return Ok(config.then_some(Self("configuration"))) };
        let name = word.strip_prefix("scope=").filter(|_| !config);
        let known = NAMES.into_iter().find(|known| name == Some(known));
        known.map(|known| Some(Self(known))).ok_or_else(|| {
            Error::Usage(format!(
                "'{word}' is not a valid scope; the valid scopes are {}",
                NAMES.join(", ")
            ))
        })
    }

    /// Exports the section, with a comment that records the configuration's version.
    ///
    /// # Errors
    /// When the configuration cannot be converted.
    pub fn write(self, cib: &Cib) -> Result<String, Error> {
        let odd = |error| Error::Refused(format!("the configuration is invalid: {error}"));
        let whole = Element::from_xml(&xml::write_config(&cib.config)).map_err(odd)?;
        let part = match self.0 {
            "configuration" => Some(&whole),
            name => whole.children.iter().find(|child| child.name == name),
        };
        let part = part.map_or_else(|| format!("<{}/>\n", self.0), Element::text);
        Ok(format!("{}{}{}\n{}\n", MARK.0, as_of(cib), MARK.1, part.trim_end()))
    }

    /// Merges the section from a document into the current configuration.
    ///
    /// # Errors
    /// When the document does not hold it.
    pub fn read(self, path: &str, text: &[u8], now: &Cib) -> Result<Part, Error> {
        let refused = |error: String| Error::Refused(format!("{path}: {error}"));
        let text = String::from_utf8_lossy(text);
        let marked = text.split_once(MARK.0).and_then(|(_, rest)| rest.split_once(MARK.1));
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
            "configuration" => around("cib", root),
            _ => around("cib", around("configuration", root)),
        };
        let found =
            xml::read(wrapped.text().as_bytes()).map_err(|error| Error::document(path, &error))?;
        let as_of =
            if is_whole { Some(as_of(&found)) } else { marked.map(|(of, _)| of.to_owned()) };
        Ok(Part { config: self.put(found.config, now.config.clone()), as_of })
    }

    fn put(self, part: Config, now: Config) -> Config {
        match self.0 {
            "acls" => Config { acls: part.acls, ..now },
            "alerts" => Config { alerts: part.alerts, ..now },
            "constraints" => Config { constraints: part.constraints, ..now },
            "crm_config" => Config { properties: part.properties, ..now },
            "fencing-topology" => Config { fencing_topology: part.fencing_topology, ..now },
            "nodes" => Config { nodes: part.nodes, ..now },
            "op_defaults" => Config { op_defaults: part.op_defaults, ..now },
            "resources" => Config { resources: part.resources, templates: part.templates, ..now },
            "rsc_defaults" => Config { rsc_defaults: part.rsc_defaults, ..now },
            "tags" => Config { tags: part.tags, ..now },
            _ => part,
        }
    }
}

fn around(name: &str, child: Element) -> Element {
    Element {
        name: name.to_owned(),
        attributes: Vec::new(),
        children: vec![child],
        ..Element::default()
    }
}
