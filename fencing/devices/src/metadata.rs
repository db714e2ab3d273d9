//! Fence agent metadata: parameters with their types, and actions.
//!
//! The format is the fence-agent API's XML (`lib/metadata.rng` of fence-agents).

use rota_calling::metadata as said;
use rota_fencing::agents;
use rota_ids::Text;
use rota_ids::xml::Escaping::AnyQuoted;

/// An agent's description.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Metadata {
    /// Its name.
    pub name: Text,
    /// The one-line description.
    pub short: Text,
    /// The long description.
    pub long: Text,
    /// The supported parameters.
    pub parameters: Vec<Parameter>,
    /// The supported actions.
    pub actions: Vec<ActionInfo>,
}

/// A parameter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parameter {
    /// Its name.
    pub name: Text,
    /// It must be given.
    pub required: bool,
    /// It should not be used any more.
    pub deprecated: bool,
    /// The older name that it replaces.
    pub obsoletes: Option<Text>,
    /// What values it takes.
    pub kind: Kind,
    /// Its value when it is not given.
    pub default: Option<Text>,
    /// The one-line description.
    pub short: Text,
}

/// The type of a parameter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Any text.
    String,
    /// A boolean in any of the usual spellings.
    Boolean,
    /// A whole number.
    Integer,
    /// A time in seconds.
    Second,
    /// One of these.
    Select(Vec<Text>),
}

/// An action that an agent supports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActionInfo {
    /// Its name.
    pub name: Text,
    /// "on" is done by the cluster when the node joins (unfencing).
    pub automatic: bool,
    /// The action must run on the target node.
    pub on_target: bool,
}

impl ActionInfo {
    /// An action with no flags set.
    pub fn plain(name: &str) -> Self {
        Self { name: name.into(), automatic: false, on_target: false }
    }
}

impl Parameter {
    fn new(name: &str, kind: Kind, short: &str) -> Self {
        Self {
            name: name.into(),
            required: false,
            deprecated: false,
            obsoletes: None,
            kind,
            default: None,
            short: short.into(),
        }
    }

    pub(crate) fn string(name: &str, short: &str) -> Self {
        Self::new(name, Kind::String, short)
    }

    pub(crate) fn boolean(name: &str, short: &str) -> Self {
        Self::new(name, Kind::Boolean, short)
    }

    pub(crate) fn integer(name: &str, short: &str) -> Self {
        Self::new(name, Kind::Integer, short)
    }

    pub(crate) fn second(name: &str, short: &str) -> Self {
        Self::new(name, Kind::Second, short)
    }

    pub(crate) fn select(name: &str, short: &str, values: &[&str]) -> Self {
        Self::new(name, Kind::Select(values.iter().map(|v| (*v).into()).collect()), short)
    }

    pub(crate) fn required(mut self) -> Self {
        self.required = true;
        self
    }

    pub(crate) fn deprecated(mut self) -> Self {
        self.deprecated = true;
        self
    }

    pub(crate) fn default(mut self, value: &str) -> Self {
        self.default = Some(value.into());
        self
    }

    pub(crate) fn obsoletes(mut self, older: &str) -> Self {
        self.obsoletes = Some(older.into());
        self
    }
}

impl From<said::Parameter> for Parameter {
    fn from(said: said::Parameter) -> Self {
        Self {
            name: said.name.into(),
            required: said.required,
            deprecated: said.deprecated.is_some(),
            obsoletes: said.obsoletes.map(Text::from),
            kind: match said.kind.as_str() {
                "boolean" => Kind::Boolean,
                "integer" => Kind::Integer,
                "second" => Kind::Second,
                "select" => Kind::Select(said.choices.into_iter().map(Text::from).collect()),
                _ => Kind::String,
            },
            default: said.default.map(Text::from),
            short: said.shortdesc.into(),
        }
    }
}

impl Kind {
    /// What is wrong with this value, if anything, as the end of a sentence.
    pub fn problem_with(&self, value: &str) -> Option<String> {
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
            Self::Second => rota_ids::duration::parse(value)
                .is_none()
                .then(|| "is not a time in seconds".into()),
            Self::Select(values) => (!values.iter().any(|known| known == value)).then(|| {
                let values: Vec<&str> = values.iter().map(Text::as_str).collect();
                format!("is not one of {}", values.join(", "))
            }),
        }
    }
}

impl Metadata {
    /// The parameter of this name.
    pub fn parameter(&self, name: &str) -> Option<&Parameter> {
        self.parameters.iter().find(|p| p.name == name)
    }

    /// Whether the agent has this action.
    pub fn can(&self, action: &str) -> bool {
        self.actions.iter().any(|a| a.name == action)
    }

    /// Whether the agent can confirm fencing, or is a helper that is not expected to.
    pub fn is_believed(&self) -> bool {
        self.can("status") || agents::hears_a_crash(&self.name) || agents::only_permits(&self.name)
    }

    /// "on" is unfencing, done when a node joins.
    pub fn unfences(&self) -> bool {
        self.actions.iter().any(|a| a.name == "on" && a.automatic)
    }

    /// Parses agent metadata. The error is a message for the operator.
    pub fn parse(xml: &str) -> Result<Self, String> {
        let said = said::Metadata::parse(xml).map_err(|error| error.to_string())?;
        if said.name.is_empty() {
            return Err(
                "the fence agent's metadata has no <resource-agent name=...> element".into()
            );
        }
        let action = |said: said::ActionSpec| ActionInfo {
            name: said.name.into(),
            automatic: said.automatic,
            on_target: said.on_target,
        };
        Ok(Self {
            name: said.name.into(),
            short: said.shortdesc.into(),
            long: said.longdesc.into(),
            parameters: said.parameters.into_iter().map(Parameter::from).collect(),
            actions: said.actions.into_iter().map(action).collect(),
        })
    }

    /// The metadata as fence-agent API XML.
    pub fn to_xml(&self) -> String {
        let mut xml = format!(
            "<?xml version=\"1.0\" ?>\n<resource-agent name=\"{}\" shortdesc=\"{}\" >\n\
             <longdesc>{}</longdesc>\n<vendor-url></vendor-url>\n<parameters>\n",
            AnyQuoted.escape(&self.name),
            AnyQuoted.escape(&self.short),
            AnyQuoted.escape(&self.long)
        );
        for parameter in &self.parameters {
            xml.push_str(&parameter.to_xml());
        }
        xml.push_str("</parameters>\n<actions>\n");
        for action in &self.actions {
            let automatic = if action.automatic { " automatic=\"1\"" } else { "" };
            let on_target = if action.on_target { " on_target=\"1\"" } else { "" };
            let name = AnyQuoted.escape(&action.name);
            xml.push_str(&format!("\t<action name=\"{name}\"{automatic}{on_target} />\n"));
        }
        xml.push_str("</actions>\n</resource-agent>\n");
        xml
    }
}

impl Parameter {
    fn to_xml(&self) -> String {
        let (kind, options) = match &self.kind {
            Kind::String => ("string", String::new()),
            Kind::Boolean => ("boolean", String::new()),
            Kind::Integer => ("integer", String::new()),
            Kind::Second => ("second", String::new()),
            Kind::Select(values) => {
                let option = |v: &Text| format!("<option value=\"{}\" />", AnyQuoted.escape(v));
                ("select", values.iter().map(option).collect())
            }
        };
        let default = self
            .default
            .as_ref()
            .map(|d| format!(" default=\"{}\"", AnyQuoted.escape(d)))
            .unwrap_or_default();
        let obsoletes = self
            .obsoletes
            .as_ref()
            .map(|o| format!(" obsoletes=\"{}\"", AnyQuoted.escape(o)))
            .unwrap_or_default();
        format!(
            "\t<parameter name=\"{name}\" unique=\"0\" required=\"{required}\"{deprecated}{obsoletes}>\n\
             \t\t<getopt mixed=\"--{option}=[{name}]\" />\n\
             \t\t<content type=\"{kind}\"{default} >{options}</content>\n\
             \t\t<shortdesc lang=\"en\">{short}</shortdesc>\n\t</parameter>\n",
            name = AnyQuoted.escape(&self.name),
            option = AnyQuoted.escape(&self.name.replace('_', "-")),
            required = u8::from(self.required),
            deprecated = if self.deprecated { " deprecated=\"1\"" } else { "" },
            short = AnyQuoted.escape(&self.short),
        )
    }
}
