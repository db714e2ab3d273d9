//! Agent metadata: the OCF resource agent API 1.1 and the fence agent extensions.

use std::collections::BTreeMap;
use std::time::Duration;

mod parser;

/// An agent's metadata.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Metadata {
    /// The agent's name, as it gives it.
    pub name: String,
    /// The OCF version. The default is `1.0`.
    pub standard: String,
    /// The one-line description.
    pub shortdesc: String,
    /// The long description.
    pub longdesc: String,
    /// The parameters, in document order.
    pub parameters: Vec<Parameter>,
    /// The actions, in document order.
    pub actions: Vec<ActionSpec>,
}

/// One parameter of an agent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Parameter {
    /// The parameter's name.
    pub name: String,
    /// Whether the parameter must be set.
    pub required: bool,
    /// No two resources of this agent may have the same value.
    pub unique: bool,
    /// No two resources may have the same values in all parameters of this group.
    pub unique_group: Option<String>,
    /// `reload-agent` can apply a changed value.
    pub reloadable: bool,
    /// Whether the parameter's value is a secret.
    pub private: bool,
    /// Set if the parameter is deprecated, with the names of any replacements.
    pub deprecated: Option<Vec<String>>,
    /// The deprecated parameter name that this parameter replaces (fence agents only).
    pub obsoletes: Option<String>,
    /// The value's type, such as `string`, `integer`, `boolean` or `select`.
    pub kind: String,
    /// The parameter's default value.
    pub default: Option<String>,
    /// The values that a `select` allows.
    pub choices: Vec<String>,
    /// The one-line description.
    pub shortdesc: String,
    /// The long description.
    pub longdesc: String,
}

/// An action with its suggested settings.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ActionSpec {
    /// The action name.
    pub name: String,
    /// The suggested minimum timeout.
    pub timeout: Option<Duration>,
    /// How often a monitor should run.
    pub interval: Option<Duration>,
    /// The monitor's check level.
    pub depth: Option<u32>,
    /// The resource role that the action's settings apply to.
    pub role: Option<String>,
    /// Whether the cluster runs the action when a node joins, as it does a fence agent's "on" for unfencing.
    pub automatic: bool,
    /// Whether the action must run on its target node (fence agents only).
    pub on_target: bool,
}

/// Invalid metadata.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("meta-data, byte {at}: {what}")]
pub struct MetadataParseError {
    /// The byte offset of the error.
    pub at: u64,
    /// A description of the parse error.
    pub what: String,
}

/// What is wrong with a set of parameters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ParameterFault {
    /// The agent has no such parameter.
    Unknown {
        /// The name given.
        name: String,
        /// A known parameter with a similar name.
        meant: Option<String>,
    },
    /// A required parameter is missing.
    Missing(String),
    /// The parameter's value is not one of the allowed choices.
    NotAllowed {
        /// The name.
        name: String,
        /// The values allowed.
        choices: Vec<String>,
    },
}

impl Metadata {
    /// Parses an agent's metadata XML.
    ///
    /// # Errors
    /// If the input is not valid metadata.
    pub fn parse(xml: &str) -> Result<Self, MetadataParseError> {
        parser::parse(xml)
    }

    /// Looks up a parameter by name.
    pub fn parameter(&self, name: &str) -> Option<&Parameter> {
        self.parameters.iter().find(|parameter| parameter.name == name)
    }

    /// Whether the agent's metadata lists this action.
    pub fn supports_action(&self, action: impl AsRef<str>) -> bool {
        self.actions.iter().any(|spec| spec.name == action.as_ref())
    }

    /// Whether changed parameters are applied with `reload`, as in OCF 1.0. Since OCF 1.1 that action only reloads
    /// the service's own configuration.
    pub fn uses_legacy_reload(&self) -> bool {
        let mut version = self.standard.trim().split('.').map(|part| part.parse().unwrap_or(0_u32));
        let version = (version.next().unwrap_or(0), version.next().unwrap_or(0));
        version < (1, 1) && self.supports_action("reload") && !self.supports_action("reload-agent")
    }

    /// Whether a change of this parameter can be applied without a restart.
    pub fn is_reloadable(&self, name: &str) -> bool {
        self.parameter(name).is_some()
            && self.restart_parameters().is_some_and(|mut fixed| fixed.all(|it| it != name))
    }

    /// Parameters whose change needs a restart; `None` when the agent cannot reload at all.
    pub fn restart_parameters(&self) -> Option<impl Iterator<Item = &str>> {
        let is_legacy = self.uses_legacy_reload();
        let is_fixed = move |p: &&Parameter| if is_legacy { p.unique } else { !p.reloadable };
        let fixed = self.parameters.iter().filter(is_fixed).map(|p| p.name.as_str());
        (is_legacy || self.supports_action("reload-agent")).then_some(fixed)
    }

    /// The names of secret parameters: those marked `private` (OCF 1.1), and `password` or `passwd` in older agents.
    pub fn secret_parameters(&self) -> impl Iterator<Item = &str> {
        let is_secret =
            |p: &&Parameter| p.private || matches!(p.name.as_str(), "password" | "passwd");
        self.parameters.iter().filter(is_secret).map(|p| p.name.as_str())
    }

    /// Checks the parameters against the metadata, and returns all errors.
    pub fn validate_params<'a>(
        &self,
        params: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Vec<ParameterFault> {
        let mut faults = Vec::new();
        let params: BTreeMap<&str, &str> = params.into_iter().collect();
        for (name, value) in &params {
            match self.parameter(name) {
                None if *name == "OCF_CHECK_LEVEL" || *name == "trace_ra" => {}
                None => faults.push(ParameterFault::Unknown {
                    name: (*name).to_owned(),
                    meant: self.closest_parameter(name),
                }),
                Some(known)
                    if !known.choices.is_empty() && !known.choices.iter().any(|c| c == value) =>
                {
                    faults.push(ParameterFault::NotAllowed {
                        name: (*name).to_owned(),
                        choices: known.choices.clone(),
                    });
                }
                Some(_) => {}
            }
        }
        for parameter in self.parameters.iter().filter(|p| p.required) {
            let replaced = self.parameters.iter().any(|old| {
                old.deprecated.iter().flatten().any(|new| *new == parameter.name)
                    && params.contains_key(old.name.as_str())
            });
            if !params.contains_key(parameter.name.as_str()) && !replaced {
                faults.push(ParameterFault::Missing(parameter.name.clone()));
            }
        }
        faults
    }

    fn closest_parameter(&self, name: &str) -> Option<String> {
        let near = |known: &&Parameter| {
            let distance = strsim::levenshtein(&name.to_lowercase(), &known.name.to_lowercase());
            (distance * 2 <= known.name.len()).then_some(distance)
        };
        let found = self.parameters.iter().filter_map(|known| Some((near(&known)?, &known.name)));
        found.min().map(|(_, name)| name.clone())
    }
}
