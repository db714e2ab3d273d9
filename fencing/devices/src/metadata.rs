//! Fence agent metadata: how fencing interprets and renders the shared [`Metadata`].
//!
//! The format is the fence-agent API's XML (`lib/metadata.rng` of fence-agents).

use rota_fencing::agents;
use rota_system::process::metadata::{ActionSpec, Metadata, MetadataParseError, Parameter};
use rota_types::Text;
use rota_types::xml::Escaping::AnyQuoted;

/// The type of a parameter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ParameterType {
    /// Any text.
    String,
    /// A boolean in any of the usual spellings.
    Boolean,
    /// A whole number.
    Integer,
    /// A time in seconds.
    Second,
    /// One of the listed values.
    Select(Vec<Text>),
}

/// Declares the parameters of the built-in agents.
pub(crate) trait ParameterBuilder: Sized {
    fn with_type(kind: &str, name: &str, shortdesc: &str) -> Self;
    fn select(name: &str, shortdesc: &str, choices: &[&str]) -> Self;
    fn required(self) -> Self;
    fn deprecated(self) -> Self;
    fn default_value(self, value: &str) -> Self;
    fn obsoletes(self, old_name: &str) -> Self;

    fn string(name: &str, shortdesc: &str) -> Self {
        Self::with_type("string", name, shortdesc)
    }

    fn boolean(name: &str, shortdesc: &str) -> Self {
        Self::with_type("boolean", name, shortdesc)
    }

    fn integer(name: &str, shortdesc: &str) -> Self {
        Self::with_type("integer", name, shortdesc)
    }

    fn seconds(name: &str, shortdesc: &str) -> Self {
        Self::with_type("second", name, shortdesc)
    }
}

impl ParameterBuilder for Parameter {
    fn with_type(kind: &str, name: &str, shortdesc: &str) -> Self {
        Self {
            name: name.into(),
            kind: kind.into(),
            shortdesc: shortdesc.into(),
            ..Self::default()
        }
    }

    fn select(name: &str, shortdesc: &str, choices: &[&str]) -> Self {
        let choices = choices.iter().map(ToString::to_string).collect();
        Self { choices, ..Self::with_type("select", name, shortdesc) }
    }

    fn required(self) -> Self {
        Self { required: true, ..self }
    }

    fn deprecated(self) -> Self {
        Self { deprecated: Some(Vec::new()), ..self }
    }

    fn default_value(self, value: &str) -> Self {
        Self { default: Some(value.into()), ..self }
    }

    fn obsoletes(self, old_name: &str) -> Self {
        Self { obsoletes: Some(old_name.into()), ..self }
    }
}

/// The actions of every built-in agent.
pub(crate) fn built_in_actions() -> Vec<ActionSpec> {
    ["on", "off", "reboot", "status", "monitor", "metadata", "validate-all"]
        .map(|name| ActionSpec { name: name.into(), ..ActionSpec::default() })
        .into()
}

impl ParameterType {
    /// The type of a parameter. An unknown type accepts any text.
    pub fn from_parameter(parameter: &Parameter) -> Self {
        match parameter.kind.as_str() {
            "boolean" => Self::Boolean,
            "integer" => Self::Integer,
            "second" => Self::Second,
            "select" => Self::Select(parameter.choices.iter().map(Text::from).collect()),
            _ => Self::String,
        }
    }

    /// Why `value` is invalid for this type, as a phrase such as "is not a whole number"; `None` if it is valid.
    pub fn validation_error(&self, value: &str) -> Option<String> {
        match self {
            Self::String => None,
            Self::Boolean => {
                let spellings = ["0", "1", "yes", "no", "on", "off", "true", "false"];
                let is_one = spellings.contains(&value.to_ascii_lowercase().as_str());
                (!is_one).then(|| "is not yes or no (1, 0)".into())
            }
            Self::Integer => {
                value.trim().parse::<i64>().is_err().then(|| "is not a whole number".into())
            }
            Self::Second => rota_types::duration::parse(value)
                .is_none()
                .then(|| "is not a time in seconds".into()),
            Self::Select(values) => (!values.iter().any(|known| known == value)).then(|| {
                let values: Vec<&str> = values.iter().map(Text::as_str).collect();
                format!("is not one of {}", values.join(", "))
            }),
        }
    }
}

/// Why a fence agent's metadata cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum MetadataError {
    /// The XML cannot be parsed.
    #[error(transparent)]
    Malformed(#[from] MetadataParseError),
    /// The metadata does not name the agent.
    #[error("the fence agent's metadata has no <resource-agent name=...> element")]
    Unnamed,
}

/// Parses a fence agent's metadata, which must name the agent.
///
/// # Errors
/// If the XML is malformed, or has no name.
pub fn parse(xml: &str) -> Result<Metadata, MetadataError> {
    let metadata = Metadata::parse(xml)?;
    if metadata.name.is_empty() { Err(MetadataError::Unnamed) } else { Ok(metadata) }
}

/// Whether the agent can confirm fencing, or is a helper that is not expected to.
pub fn is_trusted(metadata: &Metadata) -> bool {
    metadata.supports_action("status")
        || agents::is_kdump_agent(&metadata.name)
        || agents::is_heuristic(&metadata.name)
        || agents::is_evacuation_agent(&metadata.name)
}

/// Whether "on" is unfencing, done when a node joins.
pub fn unfences(metadata: &Metadata) -> bool {
    metadata.actions.iter().any(|action| action.name == "on" && action.automatic)
}

/// The metadata as fence-agent API XML.
pub fn render_xml(metadata: &Metadata) -> String {
    let mut xml = format!(
        "<?xml version=\"1.0\" ?>\n<resource-agent name=\"{}\" shortdesc=\"{}\" >\n\
         <longdesc>{}</longdesc>\n<vendor-url></vendor-url>\n<parameters>\n",
        AnyQuoted.escape(&metadata.name),
        AnyQuoted.escape(&metadata.shortdesc),
        AnyQuoted.escape(&metadata.longdesc)
    );
    for parameter in &metadata.parameters {
        xml.push_str(&render_parameter(parameter));
    }
    xml.push_str("</parameters>\n<actions>\n");
    for action in &metadata.actions {
        let automatic = if action.automatic { " automatic=\"1\"" } else { "" };
        let on_target = if action.on_target { " on_target=\"1\"" } else { "" };
        let name = AnyQuoted.escape(&action.name);
        xml.push_str(&format!("\t<action name=\"{name}\"{automatic}{on_target} />\n"));
    }
    xml.push_str("</actions>\n</resource-agent>\n");
    xml
}

fn render_parameter(parameter: &Parameter) -> String {
    let (kind, options) = match ParameterType::from_parameter(parameter) {
        ParameterType::String => ("string", String::new()),
        ParameterType::Boolean => ("boolean", String::new()),
        ParameterType::Integer => ("integer", String::new()),
        ParameterType::Second => ("second", String::new()),
        ParameterType::Select(values) => {
            let option = |v: &Text| format!("<option value=\"{}\" />", AnyQuoted.escape(v));
            ("select", values.iter().map(option).collect())
        }
    };
    let default = parameter
        .default
        .as_ref()
        .map(|d| format!(" default=\"{}\"", AnyQuoted.escape(d)))
        .unwrap_or_default();
    let obsoletes = parameter
        .obsoletes
        .as_ref()
        .map(|o| format!(" obsoletes=\"{}\"", AnyQuoted.escape(o)))
        .unwrap_or_default();
    format!(
        "\t<parameter name=\"{name}\" unique=\"0\" required=\"{required}\"{deprecated}{obsoletes}>\n\
         \t\t<getopt mixed=\"--{option}=[{name}]\" />\n\
         \t\t<content type=\"{kind}\"{default} >{options}</content>\n\
         \t\t<shortdesc lang=\"en\">{short}</shortdesc>\n\t</parameter>\n",
        name = AnyQuoted.escape(&parameter.name),
        option = AnyQuoted.escape(&parameter.name.replace('_', "-")),
        required = u8::from(parameter.required),
        deprecated = if parameter.deprecated.is_some() { " deprecated=\"1\"" } else { "" },
        short = AnyQuoted.escape(&parameter.shortdesc),
    )
}
