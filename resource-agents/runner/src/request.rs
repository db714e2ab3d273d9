//! Agent names, actions and requests.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use rota_types::{NodeName, Text};
use serde::{Deserialize, Serialize};

/// Identifies an operation on this host. The caller must keep it unique within one boot, for example by combining the
/// daemon's start number with a counter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct OpId(pub u64);

/// The resource agent class. `stonith` agents belong to fencing and are not run by this crate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Class {
    /// An Open Cluster Framework agent: `resource.d/PROVIDER/TYPE`.
    Ocf,
    /// A systemd unit.
    Systemd,
    /// An init script.
    Lsb,
    /// An init script when there is one, else a systemd unit.
    Service,
}

/// Why the name of an agent is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AgentError {
    /// The class is not `ocf`, `systemd`, `lsb` or `service`.
    #[error("class '{0}' is not one of ocf, systemd, lsb, service")]
    Class(String),
    /// An OCF agent needs a provider, the other classes have none.
    #[error("'{0}' is not CLASS:TYPE or ocf:PROVIDER:TYPE")]
    Form(String),
    /// The name is not a plain file name, and could escape the agent directory.
    #[error("'{0}' cannot be the name of an agent")]
    Name(String),
}

/// An agent's full name, `ocf:heartbeat:IPaddr2`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Agent {
    class: Class,
    provider: Text,
    name: Text,
}

impl Agent {
    /// Validates the parts and builds the agent name. `provider` is empty for every class but OCF.
    pub fn new(class: Class, provider: &str, name: &str) -> Result<Self, AgentError> {
        if (class == Class::Ocf) == provider.is_empty() {
            return Err(AgentError::Form(format!("{class}:{provider}:{name}")));
        }
        for part in [provider, name] {
            if part.starts_with('.') || part.contains(['/', '\0']) {
                return Err(AgentError::Name(part.to_owned()));
            }
        }
        // Unit names may contain `@` and `:`, but a leading dash would be read as an option.
        if name.is_empty() || name.starts_with('-') {
            return Err(AgentError::Name(name.to_owned()));
        }
        Ok(Self { class, provider: provider.into(), name: name.into() })
    }

    /// The class.
    pub fn class(&self) -> Class {
        self.class
    }

    /// The provider; empty for every class but OCF.
    pub fn provider(&self) -> &str {
        &self.provider
    }

    /// The agent's type, such as `IPaddr2`.
    pub fn name(&self) -> &str {
        &self.name
    }
}

impl fmt::Display for Agent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.class {
            Class::Ocf => write!(f, "ocf:{}:{}", self.provider, self.name),
            class => write!(f, "{class}:{}", self.name),
        }
    }
}

impl FromStr for Agent {
    type Err = AgentError;

    fn from_str(text: &str) -> Result<Self, AgentError> {
        let (class, rest) =
            text.split_once(':').ok_or_else(|| AgentError::Form(text.to_owned()))?;
        match class.parse()? {
            Class::Ocf => {
                let (provider, name) =
                    rest.split_once(':').ok_or_else(|| AgentError::Form(text.to_owned()))?;
                Self::new(Class::Ocf, provider, name)
            }
            class => Self::new(class, "", rest),
        }
    }
}

impl fmt::Display for Class {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Ocf => "ocf",
            Self::Systemd => "systemd",
            Self::Lsb => "lsb",
            Self::Service => "service",
        })
    }
}

impl FromStr for Class {
    type Err = AgentError;

    fn from_str(text: &str) -> Result<Self, AgentError> {
        match text {
            "ocf" => Ok(Self::Ocf),
            "systemd" => Ok(Self::Systemd),
            "lsb" => Ok(Self::Lsb),
            "service" => Ok(Self::Service),
            other => Err(AgentError::Class(other.to_owned())),
        }
    }
}

/// An agent action.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Action {
    /// Start the resource.
    Start,
    /// Stop the resource.
    Stop,
    /// Check the resource. Without an interval, this is a probe.
    Monitor,
    /// Promote the instance.
    Promote,
    /// Demote the instance.
    Demote,
    /// The legacy name of `monitor`, which some configurations still use.
    Status,
    /// Notify the instance of an action on its peers.
    Notify,
    /// Read the service's configuration again.
    Reload,
    /// Apply changed reloadable parameters (OCF 1.1).
    ReloadAgent,
    /// The source side of a live migration.
    MigrateTo,
    /// The target side of a live migration.
    MigrateFrom,
    /// Print the agent's description.
    MetaData,
    /// Check the parameters.
    ValidateAll,
}

impl AsRef<str> for Action {
    fn as_ref(&self) -> &str {
        self.as_str()
    }
}

impl Action {
    /// The action name that is passed to the agent.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Start => "start",
            Self::Stop => "stop",
            Self::Monitor => "monitor",
            Self::Status => "status",
            Self::Promote => "promote",
            Self::Demote => "demote",
            Self::Notify => "notify",
            Self::Reload => "reload",
            Self::ReloadAgent => "reload-agent",
            Self::MigrateTo => "migrate_to",
            Self::MigrateFrom => "migrate_from",
            Self::MetaData => "meta-data",
            Self::ValidateAll => "validate-all",
        }
    }

    /// The action whose rules apply to the result: `status` is a synonym of `monitor`.
    pub(crate) fn canonical(self) -> Self {
        if self == Self::Status { Self::Monitor } else { self }
    }

    /// Whether the result must survive a daemon crash. Other actions change nothing and can be repeated.
    pub fn is_mutating(self) -> bool {
        !matches!(self, Self::Monitor | Self::Status | Self::MetaData | Self::ValidateAll)
    }
}

impl FromStr for Action {
    type Err = String;

    /// Parses an action name. The error holds the unknown name.
    fn from_str(text: &str) -> Result<Self, String> {
        use Action::*;
        [
            Start,
            Stop,
            Monitor,
            Status,
            Promote,
            Demote,
            Notify,
            Reload,
            ReloadAgent,
            MigrateTo,
            MigrateFrom,
            MetaData,
            ValidateAll,
        ]
        .into_iter()
        .find(|action| action.as_str() == text)
        .ok_or_else(|| text.to_owned())
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// One call of an agent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// The operation's ID, used in the journal, by [`crate::Runner::cancel`] and in the result.
    pub op: OpId,
    /// Opaque caller data that is returned with the result after a daemon restart, to identify the action request.
    pub note: String,
    /// The resource, with its instance number for clones (`web:0`). Each runs one action at a time.
    pub resource: Text,
    /// The value of `OCF_RESOURCE_INSTANCE`, which has no instance number for anonymous clones
    /// ([`Request::instance_name`]).
    pub instance: Text,
    /// The resource agent to run.
    pub agent: Agent,
    /// The action.
    pub action: Action,
    /// Set only for recurring monitors. Agents use it to tell a monitor from a probe.
    pub interval: Option<Duration>,
    /// After this time the agent is killed.
    pub timeout: Duration,
    /// The name of the node on whose behalf the agent runs.
    pub node_name: NodeName,
    /// The node's id as agents see it (`CRM_meta_on_node_uuid`).
    pub node_uuid: Text,
    /// Instance parameters: `OCF_RESKEY_NAME`.
    pub params: BTreeMap<Text, Text>,
    /// The clone, notify and role attributes, passed as `OCF_RESKEY_CRM_meta_NAME`. The timeout, interval, name and
    /// node are added from the request's other fields.
    pub meta: BTreeMap<Text, Text>,
}

impl Request {
    /// A resource's `OCF_RESOURCE_INSTANCE`. Anonymous clone instances are interchangeable, so they lose the `:N`
    /// suffix; globally unique ones keep it.
    pub fn instance_name(resource: &str, globally_unique: bool) -> Text {
        match resource.rsplit_once(':') {
            Some((base, number))
                if !globally_unique
                    && !number.is_empty()
                    && number.bytes().all(|b| b.is_ascii_digit()) =>
            {
                base.into()
            }
            _ => resource.into(),
        }
    }

    /// Whether this is a one-off monitor, for which "not running" is no failure.
    pub(crate) fn is_probe(&self) -> bool {
        self.action.canonical() == Action::Monitor && !self.is_recurring()
    }

    /// Whether this is a recurring operation.
    pub fn is_recurring(&self) -> bool {
        self.interval.is_some_and(|interval| !interval.is_zero())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn agent_names_round_trip() {
        for name in ["ocf:heartbeat:IPaddr2", "systemd:getty@tty1", "lsb:ssh", "service:cron"] {
            assert_eq!(name.parse::<Agent>().unwrap().to_string(), name);
        }
    }

    #[test]
    fn invalid_agent_names_are_rejected() {
        for name in [
            "ocf:heartbeat:../../bin/sh",
            "ocf:..:sh",
            "ocf:Dummy",
            "lsb:../x",
            "systemd:--force",
            "stonith:fence_x",
            "lsb:",
            "plain",
        ] {
            assert!(name.parse::<Agent>().is_err(), "{name}");
        }
    }

    #[test]
    fn only_anonymous_instances_lose_their_number() {
        assert_eq!(Request::instance_name("web:0", false), "web");
        assert_eq!(Request::instance_name("web:12", true), "web:12");
        assert_eq!(Request::instance_name("web", false), "web");
        assert_eq!(Request::instance_name("odd:name", false), "odd:name");
    }

    #[test]
    fn action_names_round_trip() {
        for word in ["start", "reload-agent", "migrate_to", "meta-data", "validate-all"] {
            assert_eq!(word.parse::<Action>().unwrap().as_str(), word);
        }
        assert_eq!("explode".parse::<Action>(), Err("explode".to_owned()));
    }
}
