//! Agent metadata and its OCF 1.1 XML form.

use std::fmt::Write as _;

use rota_types::xml::Escaping::DoubleQuoted;

/// An inline DTD for the subset of OCF 1.1 in use. Metadata validators need a DTD, and the one shipped with the
/// upstream agents covers only OCF 1.0.
const GRAMMAR: &str = include_str!("grammar.dtd");

/// An agent's description.
pub struct AgentMetadata {
    /// The file name under `resource.d/rota/`.
    pub name: &'static str,
    /// The one-line description.
    pub short: &'static str,
    /// The long description.
    pub long: &'static str,
    /// The supported parameters.
    pub parameters: &'static [Parameter],
    /// The supported actions, with suggested timeouts and intervals.
    pub actions: &'static [Action],
}

/// An agent parameter.
pub struct Parameter {
    /// The parameter's name, without the `OCF_RESKEY_` prefix.
    pub name: &'static str,
    /// The type of the parameter's value.
    pub kind: ParameterType,
    /// The default value.
    pub default: Option<&'static str>,
    /// The parameter must be set.
    pub required: bool,
    /// Whether each resource must have a different value for this parameter.
    pub unique: bool,
    /// `reload-agent` applies a change without a restart.
    pub reloadable: bool,
    /// The one-line description.
    pub short: &'static str,
    /// The long description.
    pub long: &'static str,
}

impl Parameter {
    /// An optional string parameter, as a base for struct update syntax.
    pub const TEXT: Self = Self {
        name: "",
        kind: ParameterType::Text,
        default: None,
        required: false,
        unique: false,
        reloadable: false,
        short: "",
        long: "",
    };
}

/// The value type of an agent parameter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ParameterType {
    /// Any text.
    Text,
    /// A whole number, not negative.
    Integer,
    /// `true`, `yes`, `on`, `1` and their opposites.
    Boolean,
    /// One of the listed values.
    Choice(&'static [&'static str]),
}

/// An action with its suggested timeout and interval, in seconds.
pub struct Action {
    /// The action's name, such as `start`, `stop` or `monitor`.
    pub name: &'static str,
    /// The suggested timeout in seconds.
    pub timeout: u32,
    /// The suggested interval in seconds; set only for monitors.
    pub interval: Option<u32>,
    /// For a monitor of one role: `Promoted` or `Unpromoted`.
    pub role: Option<&'static str>,
}

impl Action {
    /// A non-recurring action.
    pub const fn non_recurring(name: &'static str, timeout: u32) -> Self {
        Self { name, timeout, interval: None, role: None }
    }

    /// A recurring monitor.
    pub const fn monitor(timeout: u32, interval: u32) -> Self {
        Self { name: "monitor", timeout, interval: Some(interval), role: None }
    }
}

impl AgentMetadata {
    /// Renders the OCF XML that the `meta-data` action prints.
    pub fn to_xml(&self) -> String {
        let mut out = format!("<?xml version=\"1.0\"?>\n{GRAMMAR}");
        let (name, version) = (self.name, env!("CARGO_PKG_VERSION"));
        // Writing to a string cannot fail.
        let _ = writeln!(out, "<resource-agent name=\"{name}\" version=\"{version}\">");
        let _ = writeln!(out, "<version>1.1</version>");
        write_descriptions(&mut out, self.short, self.long);
        out.push_str("<parameters>\n");
        for parameter in self.parameters {
            parameter.write_xml(&mut out);
        }
        out.push_str("</parameters>\n<actions>\n");
        for action in self.actions {
            action.write_xml(&mut out);
        }
        out.push_str("</actions>\n</resource-agent>\n");
        out
    }
}

impl Parameter {
    fn write_xml(&self, out: &mut String) {
        let _ = write!(out, "<parameter name=\"{}\"", self.name);
        if self.unique {
            // OCF 1.1 defines uniqueness per group. Each parameter here is its own group.
            let _ = write!(out, " unique-group=\"{}\"", self.name);
        }
        for (name, is_set) in [("required", self.required), ("reloadable", self.reloadable)] {
            if is_set {
                let _ = write!(out, " {name}=\"1\"");
            }
        }
        out.push_str(">\n");
        write_descriptions(out, self.short, self.long);
        let kind = match self.kind {
            ParameterType::Text => "string",
            ParameterType::Integer => "integer",
            ParameterType::Boolean => "boolean",
            ParameterType::Choice(_) => "select",
        };
        let _ = write!(out, "<content type=\"{kind}\"");
        if let Some(default) = self.default {
            let _ = write!(out, " default=\"{}\"", DoubleQuoted.escape(default));
        }
        match self.kind {
            ParameterType::Choice(choices) => {
                out.push_str(">\n");
                for name in choices {
                    let _ = writeln!(out, "<option value=\"{}\"/>", DoubleQuoted.escape(name));
                }
                out.push_str("</content>\n");
            }
            _ => out.push_str("/>\n"),
        }
        out.push_str("</parameter>\n");
    }
}

impl Action {
    fn write_xml(&self, out: &mut String) {
        let _ = write!(out, "<action name=\"{}\" timeout=\"{}s\"", self.name, self.timeout);
        if let Some(interval) = self.interval {
            let _ = write!(out, " interval=\"{interval}s\"");
        }
        if let Some(role) = self.role {
            let _ = write!(out, " role=\"{role}\"");
        }
        out.push_str("/>\n");
    }
}

fn write_descriptions(out: &mut String, short: &str, long: &str) {
    let long = if long.is_empty() { short } else { long };
    let _ = writeln!(out, "<longdesc lang=\"en\">{}</longdesc>", DoubleQuoted.escape(long));
    let _ = writeln!(out, "<shortdesc lang=\"en\">{}</shortdesc>", DoubleQuoted.escape(short));
}
