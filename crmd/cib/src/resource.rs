//! Resources: primitives, groups, clones, bundles, and their operations.

use rota_types::OpKind;
use serde::{Deserialize, Serialize};

use crate::Text;
use crate::nvset::NvSet;
use crate::value::parse_duration;

/// A top-level cluster resource: a primitive, group, clone or bundle.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Resource {
    /// A primitive resource. It is copy-on-write, so that changing one of thousands does not copy the others.
    Primitive(crate::Shared<Primitive>),
    /// A group of primitives that run on one node and start in order.
    Group(Group),
    /// A primitive or group that runs as multiple instances, which may be promotable.
    Clone(Clone_),
    /// A set of container replicas, optionally with a primitive inside each.
    Bundle(Bundle),
}

impl From<Primitive> for Resource {
    fn from(primitive: Primitive) -> Self {
        Self::Primitive(primitive.into())
    }
}

impl Resource {
    /// The configured id.
    pub fn id(&self) -> &Text {
        match self {
            Self::Primitive(p) => &p.id,
            Self::Group(g) => &g.id,
            Self::Clone(c) => &c.id,
            Self::Bundle(b) => &b.id,
        }
    }
}

/// The class (standard) of a resource agent.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum AgentClass {
    /// Open Cluster Framework, with a provider.
    Ocf,
    /// A systemd unit.
    Systemd,
    /// An LSB init script.
    Lsb,
    /// A systemd unit or an LSB init script, whichever the host has under the agent's name.
    Service,
    /// A fence device.
    Stonith,
    /// A class that this version does not run (nagios, upstart …), kept as written.
    Other(Text),
}

impl AgentClass {
    /// Parses the XML attribute value.
    pub fn parse(text: &str) -> Self {
        match text {
            "ocf" => Self::Ocf,
            "systemd" => Self::Systemd,
            "lsb" => Self::Lsb,
            "service" => Self::Service,
            "stonith" => Self::Stonith,
            other => Self::Other(other.into()),
        }
    }

    /// The value as written in XML.
    pub fn as_str(&self) -> &str {
        match self {
            Self::Ocf => "ocf",
            Self::Systemd => "systemd",
            Self::Lsb => "lsb",
            Self::Service => "service",
            Self::Stonith => "stonith",
            Self::Other(text) => text,
        }
    }
}

/// A primitive resource or a resource template.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Primitive {
    /// Unique id.
    pub id: Text,
    /// The agent class; `None` if it is inherited from a template.
    pub class: Option<AgentClass>,
    /// Provider of an OCF agent.
    pub provider: Option<Text>,
    /// The agent's name; `None` if it is inherited from a template.
    pub agent: Option<Text>,
    /// The id of the template from which the primitive inherits unset values.
    pub template: Option<Text>,
    /// A free-form description.
    pub description: Option<Text>,
    /// Parameters of the agent.
    pub parameters: Vec<NvSet>,
    /// Meta attributes.
    pub meta: Vec<NvSet>,
    /// The node capacity that the resource consumes.
    pub utilization: Vec<NvSet>,
    /// Configured operations.
    pub operations: Operations,
}

/// The `operations` element.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Operations {
    /// The id of the `operations` element, if it has one.
    pub id: Option<Text>,
    /// The id of the referenced `operations` element.
    pub id_ref: Option<Text>,
    /// The operations in written order.
    pub ops: Vec<Operation>,
}

/// One configured operation.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Operation {
    /// Unique id.
    pub id: Text,
    /// The operation name, such as `start`, `stop` or `monitor`.
    pub name: Text,
    /// The unparsed interval, such as "10s", "PT1M" or "0".
    pub interval: Text,
    /// All further attributes of the element as written: timeout, on-fail, role, enabled,
    /// record-pending, start-delay, interval-origin, requires, description.
    pub attributes: Vec<(Text, Text)>,
    /// Sets of instance attributes under the operation.
    pub parameters: Vec<NvSet>,
    /// Sets of meta attributes under the operation.
    pub meta: Vec<NvSet>,
}

impl Operation {
    /// Whether the operation is recurring, that is, has a non-zero interval.
    pub fn recurs(&self) -> bool {
        parse_duration(&self.interval).is_some_and(|interval| !interval.is_zero())
    }

    /// The parsed operation name.
    pub fn kind(&self) -> OpKind {
        OpKind::from_name(&self.name)
    }

    /// Whether the operation is ignored because it changes state and has an interval. A recurring promote would promote
    /// every replica. Pacemaker 2.1.5 ignores the same operations.
    pub fn is_recurring_state_change(&self) -> bool {
        use OpKind::{Demote, MigrateFrom, MigrateTo, Promote, ReloadAgent, Start, Stop};
        matches!(
            self.kind(),
            Start | Stop | Promote | Demote | MigrateTo | MigrateFrom | ReloadAgent
        ) && self.recurs()
    }
}

/// A group of primitives that run on one node and start in order.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Group {
    /// Unique id.
    pub id: Text,
    /// A free-form description.
    pub description: Option<Text>,
    /// Parameters for all members.
    pub parameters: Vec<NvSet>,
    /// Options for all members.
    pub meta: Vec<NvSet>,
    /// Members in start order.
    pub members: Vec<Primitive>,
}

/// A clone: a primitive or group that runs as multiple instances.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Clone_ {
    /// Unique id.
    pub id: Text,
    /// Whether the clone is a legacy `master` element, which is promotable regardless of its meta attributes.
    pub written_as_master: bool,
    /// A free-form description.
    pub description: Option<Text>,
    /// Parameters for the instances.
    pub parameters: Vec<NvSet>,
    /// Meta attributes.
    pub meta: Vec<NvSet>,
    /// The cloned resource.
    pub child: CloneChild,
}

/// The resource inside a clone.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum CloneChild {
    /// A single cloned primitive.
    Primitive(Primitive),
    /// A group.
    Group(Group),
}

/// A container image run as replicas.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Bundle {
    /// Unique id.
    pub id: Text,
    /// A free-form description.
    pub description: Option<Text>,
    /// Parameters (the schema allows them; nothing reads them).
    pub parameters: Vec<NvSet>,
    /// Meta attributes.
    pub meta: Vec<NvSet>,
    /// Engine: docker, podman, rkt.
    pub engine: Text,
    /// Attributes of the engine's element: image, replicas, replicas-per-host, promoted-max,
    /// masters, network, options, run-command.
    pub container: Vec<(Text, Text)>,
    /// Attributes of the network element, and its port mappings.
    pub network: Option<BundleNetwork>,
    /// Directories shared with the container: attributes of each storage mapping.
    pub storage: Vec<Vec<(Text, Text)>>,
    /// The primitive that runs inside each container, if any.
    pub primitive: Option<Primitive>,
}

/// A bundle's network settings.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct BundleNetwork {
    /// The `network` element's attributes: ip-range-start, control-port, host-interface, host-netmask, add-host.
    pub attributes: Vec<(Text, Text)>,
    /// Attributes of each port mapping: id, port, internal-port, range.
    pub ports: Vec<Vec<(Text, Text)>>,
}
