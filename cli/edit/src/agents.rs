//! Agent metadata: names, parameters and operations.

use rota_cib::resource::Primitive;
use rota_fencing_devices::ParameterType;

use crate::error::UserError;

/// A primitive's agent; `None` if the primitive does not name one itself, as when it uses a template.
pub(crate) fn agent_spec(primitive: &Primitive) -> Option<AgentSpec> {
    Some(AgentSpec {
        class: primitive.class.as_ref()?.as_str().to_owned(),
        provider: primitive.provider.as_ref().map(ToString::to_string),
        agent: primitive.agent.as_ref()?.to_string(),
    })
}

/// A source of agent metadata.
pub trait AgentMetadata {
    /// All agents of a class, sorted.
    fn all(&self, class: &str) -> Vec<AgentSpec>;

    /// All agents of this bare name, such as `ocf:heartbeat:IPaddr2` for `IPaddr2`.
    fn find(&self, agent: &str) -> Vec<AgentSpec>;

    /// Asks an agent to validate `parameters`. Returns the agent's error message, or `None` if they are valid.
    fn objection(&self, agent: &AgentSpec, parameters: &[(&str, &str)]) -> Option<String>;

    /// An agent's metadata; `None` if it is not installed here.
    fn describe(&self, agent: &AgentSpec) -> Option<AgentInfo>;

    /// The groups of parameters whose values, taken together, must differ between resources of this agent.
    fn unique_parameters(&self, _agent: &AgentSpec) -> Vec<Vec<String>> {
        Vec::new()
    }

    /// Whether the path is an executable file, as an alert agent must be. The default assumes that it is.
    fn is_program(&self, _path: &str) -> bool {
        true
    }
}

/// The full name of an agent.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct AgentSpec {
    /// Class: ocf, systemd, lsb, service, stonith.
    pub class: String,
    /// The agent's provider; only OCF agents have one.
    pub provider: Option<String>,
    /// The agent's name.
    pub agent: String,
}

impl std::fmt::Display for AgentSpec {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.provider {
            Some(provider) => write!(f, "{}:{provider}:{}", self.class, self.agent),
            None => write!(f, "{}:{}", self.class, self.agent),
        }
    }
}

/// An agent's metadata.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AgentInfo {
    /// The short description.
    pub summary: String,
    /// The long description.
    pub description: String,
    /// The parameters that the agent accepts.
    pub parameters: Vec<Parameter>,
    /// The operations that the agent advertises.
    pub actions: Vec<Action>,
    /// Whether a fence agent must unfence joining nodes, as storage agents do.
    pub unfences: bool,
    /// Whether this fence agent cannot confirm that a host is off.
    pub is_blind: bool,
    /// If this host starts the service at boot, the command that disables that.
    pub at_boot: Option<String>,
}

impl AgentInfo {
    /// A warning if the service also starts at boot, outside cluster control. `clone_options` is set if it is cloned.
    pub fn boot_conflict_warning(
        &self,
        agent: &AgentSpec,
        clone_options: Option<&[&str]>,
    ) -> Option<String> {
        let command = self.at_boot.as_ref()?;
        // A clone without `clone-max` runs on every host anyway, so it needs no warning.
        if clone_options
            .is_some_and(|words| !words.iter().any(|word| word.starts_with("clone-max=")))
        {
            return None;
        }
        Some(format!(
            "warning: this host starts '{agent}' at boot, outside the cluster's control, and the cluster then stops \
             both copies; run this on each host: {command}"
        ))
    }
}

/// A parameter of an agent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Parameter {
    /// The parameter's name.
    pub name: String,
    /// Whether the parameter must be set.
    pub required: bool,
    /// An older or newer name of the same parameter.
    pub same_as: Option<String>,
    /// The default value.
    pub default: Option<String>,
    /// The parameter's description from the agent's metadata.
    pub meaning: String,
    /// The value type, which is checked only for fence agents.
    pub kind: Option<ParameterType>,
    /// The values to offer in a form; empty for free text.
    pub choices: Vec<String>,
    /// Whether the agent's metadata marks the parameter as deprecated.
    pub is_deprecated: bool,
}

/// An operation of an agent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Action {
    /// The operation's name, such as `start` or `monitor`.
    pub name: String,
    /// The operation's attributes from the metadata, such as interval, timeout, role, depth and start-delay.
    pub attributes: Vec<(String, String)>,
}

/// Classes that agents may have.
const CLASSES: [&str; 7] = ["ocf", "systemd", "lsb", "service", "stonith", "nagios", "upstart"];

/// Parses `[class:[provider:]]agent`. A bare agent name is resolved among the installed agents.
pub(super) fn parse_agent_spec(
    text: &str,
    agents: &dyn AgentMetadata,
) -> Result<AgentSpec, UserError> {
    let spec = |class: &str, provider: Option<&str>, agent: &str| AgentSpec {
        class: class.to_owned(),
        provider: provider.map(str::to_owned),
        agent: agent.to_owned(),
    };
    let bad =
        |advice: &str| UserError::refused(format!("'{text}' is not a valid agent name"), advice);
    let (class, rest) = match text.split_once(':') {
        Some((class, rest)) if !rest.is_empty() => (class, rest),
        Some(_) => return Err(bad("write class:provider:agent, such as ocf:heartbeat:IPaddr2")),
        None => {
            let mut found = agents.find(text);
            if found.is_empty() {
                found = agents.all("ocf");
                found.retain(|known| known.agent.eq_ignore_ascii_case(text));
            }
            // Installing Rota must not change what a short name means.
            let is_foreign = |known: &AgentSpec| known.provider.as_deref() != Some("rota");
            if found.iter().any(is_foreign) {
                found.retain(is_foreign);
            }
            return single_match(text, found);
        }
    };
    if !CLASSES.contains(&class) {
        let suggestion = rota_cib::suggest::closest_match(class, CLASSES)
            .map(|suggestion| format!("did you mean '{suggestion}'?"));
        let advice = suggestion.unwrap_or_else(|| format!("classes are {}", CLASSES.join(", ")));
        return Err(UserError::refused(format!("there are no agents of class '{class}'"), advice));
    }
    match (class, rest.split_once(':')) {
        ("ocf", Some((provider, agent))) if !provider.is_empty() && !agent.is_empty() => {
            Ok(spec(class, Some(provider), agent))
        }
        ("ocf", _) => Err(bad("OCF agents have a provider: write ocf:PROVIDER:AGENT")),
        // The instance of a template unit may have colons: getty@tty:1.
        _ => Ok(spec(class, None, rest)),
    }
}

fn single_match(name: &str, mut found: Vec<AgentSpec>) -> Result<AgentSpec, UserError> {
    match (found.len(), found.pop()) {
        (1, Some(agent)) => Ok(agent),
        (_, None) if name.starts_with("fence_") => Err(UserError::refused(
            format!("'{name}' is a fence agent"),
            format!("write: rota stonith create ID {name} …"),
        )),
        (_, None) => Err(UserError::refused(
            format!("no agent '{name}' is installed here"),
            "write its full name (class:provider:agent) and use --force if it is installed elsewhere",
        )),
        (_, Some(last)) => {
            found.push(last);
            found.sort();
            let names: Vec<String> = found.iter().map(ToString::to_string).collect();
            Err(UserError::refused(
                format!("there are several agents '{name}'"),
                format!("write one of {}", names.join(", ")),
            ))
        }
    }
}
