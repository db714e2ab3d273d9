//! Items that only earlier releases used. New code must not use them.

use std::sync::Arc;

use rota_agent_process::metadata as shared;
use rota_ids::Text;

use crate::metadata::{self, ParameterType};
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
    pub kind: ParameterType,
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
            kind: ParameterType::from_parameter(&parameter),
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
            ParameterType::String => ("string", Vec::new()),
            ParameterType::Boolean => ("boolean", Vec::new()),
            ParameterType::Integer => ("integer", Vec::new()),
            ParameterType::Second => ("second", Vec::new()),
            ParameterType::Select(choices) => {
                ("select", choices.iter().map(Text::to_string).collect())
            }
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

pub(crate) mod root_aliases {
    pub use crate::{
        ClusterToolPaths as Tools, HostList as Listing, ParameterProblem as Finding,
        ParameterType as Kind, PreflightReport as Looked, disable_core_dumps as write_no_core,
    };
}

pub(crate) mod ipmi_aliases {
    pub use crate::ipmi::{
        CipherSuite as Suite, SESSION_REFRESH_INTERVAL as KEEP_WARM_EVERY, preflight as look,
        refresh_sessions as keep_warm, validate_params as check,
    };
}

pub(crate) mod ipmi_server_aliases {
    pub use crate::ipmi::server::{
        Direction as Way, FaultInjector as Weather, PacketFault as Fate, PowerBackend as Power,
        RequestLog as Log,
    };
}

pub(crate) mod redfish_aliases {
    pub use crate::redfish::{preflight as look, validate_params as check};
}

pub(crate) mod redfish_server_aliases {
    pub use crate::redfish::server::{
        FaultInjector as Whims, PowerBackend as Power, RequestFault as Fate, RequestLog as Log,
        tls_acceptor as identity,
    };
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use std::time::Duration;

    use rota_fencing::Reply;

    use crate::ipmi::server::{Behaviour, Bmc};
    use crate::{
        BuiltIn, DeviceCall, Error, HostList, ParameterType, Params, PreflightReport, Registry,
    };

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Bmc {
        pub fn behave(&self, change: impl FnOnce(&mut Behaviour)) {
            self.with_behaviour(change)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl BuiltIn {
        pub fn named(agent: &str) -> Option<Self> {
            Self::from_name(agent)
        }

        pub fn check(self, params: &Params) -> Result<(), Error> {
            self.validate_params(params)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl HostList {
        pub fn concern(&self) -> Option<String> {
            self.duplicate_warning()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl ParameterType {
        pub fn problem_with(&self, value: &str) -> Option<String> {
            self.validation_error(value)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Registry {
        pub async fn knows(&self, call: &DeviceCall, deadline: Duration) -> Result<(), Reply> {
            self.check_target_known(call, deadline).await
        }

        pub async fn look(&self, call: &DeviceCall, deadline: Duration) -> PreflightReport {
            self.preflight(call, deadline).await
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl crate::redfish::server::Bmc {
        pub fn behave<T>(
            &self,
            change: impl FnOnce(&mut crate::redfish::server::Behaviour) -> T,
        ) -> T {
            self.with_behaviour(change)
        }

        pub fn forget_sessions(&self) {
            self.clear_sessions()
        }
    }
}
