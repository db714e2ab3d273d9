//! Items that only earlier releases used. New code must not use them.

use std::sync::Arc;

use rota_calling::metadata as shared;
use rota_ids::Text;

use crate::metadata::{self, Kind};
use crate::{BuiltIn, Error, Registry};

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

impl From<shared::Parameter> for Parameter {
    fn from(parameter: shared::Parameter) -> Self {
        Self {
            kind: Kind::from_parameter(&parameter),
            name: parameter.name.into(),
            required: parameter.required,
            deprecated: parameter.deprecated.is_some(),
            obsoletes: parameter.obsoletes.map(Text::from),
            default: parameter.default.map(Text::from),
            short: parameter.shortdesc.into(),
        }
    }
}

impl Parameter {
    fn to_shared(&self) -> shared::Parameter {
        let (kind, choices) = match &self.kind {
            Kind::String => ("string", Vec::new()),
            Kind::Boolean => ("boolean", Vec::new()),
            Kind::Integer => ("integer", Vec::new()),
            Kind::Second => ("second", Vec::new()),
            Kind::Select(choices) => ("select", choices.iter().map(Text::to_string).collect()),
        };
        shared::Parameter {
            name: self.name.to_string(),
            required: self.required,
            deprecated: self.deprecated.then(Vec::new),
            obsoletes: self.obsoletes.as_ref().map(Text::to_string),
            kind: kind.into(),
            choices,
            default: self.default.as_ref().map(Text::to_string),
            shortdesc: self.short.to_string(),
            ..Default::default()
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

    /// See [`metadata::is_trusted`].
    pub fn is_believed(&self) -> bool {
        metadata::is_trusted(&self.to_shared())
    }

    /// See [`metadata::unfences`].
    pub fn unfences(&self) -> bool {
        metadata::unfences(&self.to_shared())
    }

    /// Parses agent metadata. The error is a message for the operator.
    pub fn parse(xml: &str) -> Result<Self, String> {
        metadata::parse(xml).map(Self::from_shared).map_err(|error| error.to_string())
    }

    /// See [`metadata::render_xml`].
    pub fn to_xml(&self) -> String {
        metadata::render_xml(&self.to_shared())
    }

    fn from_shared(metadata: shared::Metadata) -> Self {
        let action = |action: shared::ActionSpec| ActionInfo {
            name: action.name.into(),
            automatic: action.automatic,
            on_target: action.on_target,
        };
        Self {
            name: metadata.name.into(),
            short: metadata.shortdesc.into(),
            long: metadata.longdesc.into(),
            parameters: metadata.parameters.into_iter().map(Parameter::from).collect(),
            actions: metadata.actions.into_iter().map(action).collect(),
        }
    }

    fn to_shared(&self) -> shared::Metadata {
        let action = |action: &ActionInfo| shared::ActionSpec {
            name: action.name.to_string(),
            automatic: action.automatic,
            on_target: action.on_target,
            ..Default::default()
        };
        shared::Metadata {
            name: self.name.to_string(),
            shortdesc: self.short.to_string(),
            longdesc: self.long.to_string(),
            parameters: self.parameters.iter().map(Parameter::to_shared).collect(),
            actions: self.actions.iter().map(action).collect(),
            ..Default::default()
        }
    }
}

impl BuiltIn {
    /// [`Self::agent_metadata`] in the released type.
    pub fn metadata(self) -> Metadata {
        Metadata::from_shared(self.agent_metadata())
    }
}

impl Registry {
    /// [`Self::agent_metadata`] in the released type.
    pub async fn metadata(&self, agent: &str) -> Result<Arc<Metadata>, Error> {
        let metadata = Arc::unwrap_or_clone(self.agent_metadata(agent).await?);
        Ok(Arc::new(Metadata::from_shared(metadata)))
    }
}

/// The metadata of the IPMI agent.
pub fn ipmi_metadata() -> Metadata {
    BuiltIn::Ipmi.metadata()
}

/// The metadata of the Redfish agent.
pub fn redfish_metadata() -> Metadata {
    BuiltIn::Redfish.metadata()
}
