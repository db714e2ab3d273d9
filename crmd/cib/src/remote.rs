//! The remote and guest nodes that a configuration defines.
//!
//! A remote node is an `ocf:pacemaker:remote` resource, a guest is the `remote-node` meta attribute of
//! the resource that it runs in, and each replica of a bundle with a resource inside is a guest too.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use rota_types::{NodeName, OpKind, WallTime};
use serde::{Deserialize, Serialize};

use crate::evaluate::{ResolvedValues, RuleContext, resolve};
use crate::index::Index;
use crate::resource::{Bundle, Primitive, Resource};
use crate::validate::unsupported::is_remote;
use crate::value::{lenient_integer, parse_bool, parse_duration};
use crate::zone::Zone;
use crate::{Config, Text};

/// The UDP port on which a remote node answers network checks.
pub const DEFAULT_PORT: u16 = 3121;

/// The minimum `remote-timeout` in seconds. A shorter one would expire while a node switches to another member.
pub const TIMEOUT_MIN_S: u64 = 3;

/// The network that carries a remote node's connection.
pub const MANAGEMENT_NETWORK: &str = "management";

/// The prefix of the node attributes that say whether a network is `up` or `down`.
pub const NETWORK_ATTRIBUTE: &str = "remote-network-";

/// The node state attribute that names a remote node's gateway (the cluster member it is connected to).
pub const GATEWAY_ATTRIBUTE: &str = "connection_host";

/// The maximum number of replicas that the scheduler creates for a bundle.
const REPLICAS_MAX: i64 = 1_000;

/// Whether a remote node runs on its own host, in a virtual machine or in a bundle's container.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Kind {
    /// A separate host, which is fenced through a fence device.
    Host,
    /// A virtual machine, which is powered off by stopping the named resource.
    Guest(Text),
    /// A bundle's container, which is removed by stopping the named resource.
    Replica(Text),
}

impl Kind {
    /// The resource that the node runs in.
    pub const fn parent(&self) -> Option<&Text> {
        match self {
            Self::Host => None,
            Self::Guest(parent) | Self::Replica(parent) => Some(parent),
        }
    }
}

/// A remote or guest node as it is configured.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Definition {
    /// The node's name.
    pub name: NodeName,
    /// Whether the node is a separate host, a virtual machine or a container.
    pub kind: Kind,
    /// The node's management address; `None` means the address that the node connects from.
    pub address: Option<IpAddr>,
    /// The node's UDP port for network checks.
    pub port: u16,
    /// The node's additional networks, each with its name and the node's address.
    pub networks: Vec<(Text, IpAddr)>,
    /// Sets of network names. The node is fenced when all networks of any one set are down.
    pub fence_when_lost: Vec<Vec<Text>>,
    /// How long the node may not reconnect after it was lost and recovered.
    pub reconnect_interval: Duration,
    /// Whether the node's connection resource has `target-role=Stopped`.
    pub is_disabled: bool,
    /// Whether the node's connection resource is unmanaged or in maintenance.
    pub is_unmanaged: bool,
    /// The timeout of the connection's monitor: the node may be unreachable for at least this long. Zero if unset.
    pub monitor_timeout: Duration,
}

impl Definition {
    fn new(name: &Text, kind: Kind) -> Self {
        Self {
            name: NodeName(name.clone()),
            kind,
            address: None,
            port: DEFAULT_PORT,
            networks: Vec::new(),
            fence_when_lost: vec![vec![MANAGEMENT_NETWORK.into()]],
            reconnect_interval: Duration::ZERO,
            is_disabled: false,
            is_unmanaged: false,
            monitor_timeout: Duration::ZERO,
        }
    }

    /// Whether the node must be fenced because all networks of a `fence_when_lost` set are down.
    pub fn requires_fencing(&self, is_down: impl Fn(&str) -> bool) -> bool {
        self.fence_when_lost.iter().any(|set| set.iter().all(|network| is_down(network)))
    }

    /// The names of all of the node's networks, starting with the management network.
    pub fn network_names(&self) -> impl Iterator<Item = &str> {
        [MANAGEMENT_NETWORK].into_iter().chain(self.networks.iter().map(|(name, _)| name.as_str()))
    }
}

/// An invalid definition of a remote or guest node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvalidDefinition {
    /// The id of the resource that contains the invalid definition.
    pub resource: Text,
    /// What is wrong, as a noun phrase.
    pub what: String,
}

/// The valid remote and guest node definitions in `config`.
pub fn definitions(config: &Config, now: WallTime, zone: &Zone) -> Vec<Definition> {
    parse_definitions(config, now, zone).into_iter().flatten().collect()
}

/// Whether a configuration has a remote node, a guest, or a bundle with a resource inside.
pub fn has_remote_nodes(config: &Config) -> bool {
    config.resources.iter().any(|top_level| match top_level {
        Resource::Bundle(bundle) => bundle.primitive.is_some(),
        other => other.primitives().iter().any(|it| is_remote(it) || defines_guest(it)),
    })
}

/// Why a resource defines no valid node. Each text is a noun phrase for [`InvalidDefinition::what`].
#[derive(Debug, thiserror::Error)]
enum DefinitionError {
    #[error("the node name {0:?}")]
    InvalidName(String),
    #[error("a second node named {0}")]
    DuplicateName(NodeName),
    #[error("a guest node with the name of the resource {0}")]
    NameOfResource(NodeName),
    #[error("a remote connection inside a group, clone or bundle")]
    NestedConnection,
    #[error("a guest node in a clone or bundle")]
    ClonedGuest,
    #[error("reconnect_interval={0}, which is not a duration,")]
    InvalidReconnectInterval(Text),
    #[error("the network '{0}', which is not a new NAME with an address (NAME:IP),")]
    InvalidNetwork(Text),
    #[error("fence_when_lost={rule}, which names the unknown network '{network}',")]
    UnknownNetwork { rule: Text, network: Text },
    #[error("{parameter}={value}, which is not a port,")]
    InvalidPort { parameter: Text, value: Text },
}

/// Parses all remote and guest node definitions, including invalid ones, in configuration order.
pub fn parse_definitions(
    config: &Config,
    now: WallTime,
    zone: &Zone,
) -> Vec<Result<Definition, InvalidDefinition>> {
    if !has_remote_nodes(config) {
        return Vec::new();
    }
    let index = Index::new(config);
    let context = RuleContext { zone, ..RuleContext::new(now, &index) };
    let ids: BTreeSet<&str> = config.resources.iter().flat_map(Resource::ids).collect();
    let members = config.nodes.iter().filter(|it| it.kind != Some(crate::node::NodeKind::Remote));
    let mut taken: BTreeSet<String> = members.map(|it| it.uname.to_ascii_lowercase()).collect();
    let mut all = Vec::new();
    for top_level in &config.resources {
        for (resource, found) in resource_definitions(top_level, &context) {
            let checked = found.and_then(|it: Definition| {
                let name = &it.name;
                if name.validate().is_err() {
                    Err(DefinitionError::InvalidName(name.as_str().into()))
                } else if !taken.insert(name.as_str().to_ascii_lowercase()) {
                    Err(DefinitionError::DuplicateName(name.clone()))
                } else if it.kind != Kind::Host && ids.contains(name.as_str()) {
                    Err(DefinitionError::NameOfResource(name.clone()))
                } else {
                    Ok(it)
                }
            });
            all.push(checked.map_err(|error| InvalidDefinition {
                resource: resource.clone(),
                what: error.to_string(),
            }));
        }
    }
    all
}

fn resource_definitions<'c>(
    top_level: &'c Resource,
    context: &RuleContext<'c>,
) -> Vec<(&'c Text, Result<Definition, DefinitionError>)> {
    let of_primitive = |primitive: &'c Primitive| {
        let found = match top_level {
            Resource::Primitive(_) if is_remote(primitive) => Some(parse_host(primitive, context)),
            _ if is_remote(primitive) => Some(Err(DefinitionError::NestedConnection)),
            Resource::Primitive(_) | Resource::Group(_) => parse_guest(primitive, context),
            _ => defines_guest(primitive).then_some(Err(DefinitionError::ClonedGuest)),
        };
        Some((&primitive.id, found?))
    };
    let mut found: Vec<_> = top_level.primitives().iter().filter_map(of_primitive).collect();
    if let Resource::Bundle(bundle) = top_level {
        found.extend(replicas(bundle).map(|replica| (&bundle.id, Ok(replica))));
    }
    found
}

fn defines_guest(primitive: &Primitive) -> bool {
    let pairs = primitive.meta.iter().flat_map(|set| &set.pairs);
    pairs.into_iter().any(|pair| pair.name.as_deref() == Some("remote-node"))
}

fn parse_host<'c>(
    primitive: &'c Primitive,
    context: &RuleContext<'c>,
) -> Result<Definition, DefinitionError> {
    let params = resolve(&primitive.parameters, None, context);
    let meta = resolve(&primitive.meta, None, context);
    let (role, flag) = (meta.get("target-role"), |name| parse_bool(meta.get(name)?));
    let mut host = Definition {
        address: params.get("server").or(params.get("addr")).and_then(|it| it.parse().ok()),
        port: parse_port(&params, "port")?,
        is_disabled: role.is_some_and(|role| role.eq_ignore_ascii_case("stopped")),
        is_unmanaged: flag("is-managed") == Some(false) || flag("maintenance") == Some(true),
        monitor_timeout: monitor_timeout(primitive, context).unwrap_or_default(),
        ..Definition::new(&primitive.id, Kind::Host)
    };
    if let Some(value) = params.get("reconnect_interval") {
        host.reconnect_interval = parse_duration(value)
            .ok_or_else(|| DefinitionError::InvalidReconnectInterval(value.clone()))?;
    }
    for entry in split_list(params.get("networks").map_or("", |it| it)) {
        let parsed = entry.split_once(':').and_then(|(name, at)| Some((name, at.parse().ok()?)));
        let is_new = |name: &str| {
            !["", "all", "any"].contains(&name)
                && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_'))
                && host.network_names().all(|known| known != name)
        };
        let (name, address) = parsed
            .filter(|(name, _)| is_new(name))
            .ok_or_else(|| DefinitionError::InvalidNetwork(entry.into()))?;
        host.networks.push((name.into(), address));
    }
    host.fence_when_lost =
        parse_fence_when_lost(params.get("fence_when_lost").map_or("", |it| it), &host)?;
    Ok(host)
}

fn monitor_timeout<'c>(primitive: &'c Primitive, context: &RuleContext<'c>) -> Option<Duration> {
    let monitors =
        primitive.operations.ops.iter().filter(|it| it.kind() == OpKind::Monitor && it.recurs());
    let timeouts = monitors.filter_map(|op| {
        let own = op.attributes.iter().find(|(name, _)| name == "timeout").map(|(_, value)| value);
        parse_duration(own.or(resolve(&op.meta, None, context).get("timeout"))?)
    });
    timeouts.min()
}

fn split_list(list: &str) -> impl Iterator<Item = &str> {
    list.split([' ', ',']).filter(|entry| !entry.is_empty())
}

fn parse_fence_when_lost(
    value: &str,
    host: &Definition,
) -> Result<Vec<Vec<Text>>, DefinitionError> {
    let all = || host.network_names().map(Text::from);
    let known = |name: &str| {
        all().find(|known| known == name).ok_or_else(|| DefinitionError::UnknownNetwork {
            rule: value.into(),
            network: name.into(),
        })
    };
    match value.trim() {
        "" | "all" => Ok(vec![all().collect()]),
        "any" => Ok(all().map(|name| vec![name]).collect()),
        sets => split_list(sets).map(|set| set.split('+').map(known).collect()).collect(),
    }
}

fn parse_port(values: &ResolvedValues<'_>, name: &str) -> Result<u16, DefinitionError> {
    let Some(value) = values.get(name) else { return Ok(DEFAULT_PORT) };
    let port = value.trim().parse().ok().filter(|port| *port != 0);
    port.ok_or_else(|| DefinitionError::InvalidPort {
        parameter: name.into(),
        value: value.clone(),
    })
}

fn parse_guest<'c>(
    primitive: &'c Primitive,
    context: &RuleContext<'c>,
) -> Option<Result<Definition, DefinitionError>> {
    let meta = resolve(&primitive.meta, None, context);
    let name = meta.get("remote-node").filter(|name| !name.is_empty())?;
    Some(parse_port(&meta, "remote-port").map(|port| Definition {
        address: meta.get("remote-addr").and_then(|it| it.parse().ok()),
        port,
        ..Definition::new(name, Kind::Guest(primitive.id.clone()))
    }))
}

/// Reads an integer attribute of a bundle's container element.
pub fn container_integer_option(bundle: &Bundle, name: &str) -> Option<i64> {
    let (_, value) = bundle.container.iter().find(|(known, _)| known == name)?;
    lenient_integer(value)
}

/// The maximum number of promoted replicas that a bundle's container element allows.
pub fn promoted_replicas(bundle: &Bundle) -> i64 {
    let number = |name| container_integer_option(bundle, name);
    number("promoted-max").or_else(|| number("masters")).unwrap_or(0).max(0)
}

/// The id of each container resource of a bundle.
pub fn container_ids(bundle: &Bundle) -> impl Iterator<Item = Text> {
    let configured = container_integer_option(bundle, "replicas").filter(|count| *count > 0);
    let count = configured.unwrap_or_else(|| promoted_replicas(bundle).max(1)).min(REPLICAS_MAX);
    (0..count).map(|number| format!("{}-{}-{number}", bundle.id, bundle.engine).into())
}

/// The ids of a bundle's implicit IP address resources, one per replica.
pub fn ip_resource_ids(bundle: &Bundle) -> impl Iterator<Item = Text> {
    let attributes = bundle.network.iter().flat_map(|network| &network.attributes);
    let first = attributes.filter(|(name, _)| name == "ip-range-start");
    let first = first.into_iter().find_map(|(_, value)| value.parse::<IpAddr>().ok());
    (0u32..).zip(container_ids(bundle)).filter_map(move |(number, _)| {
        let address: IpAddr = match first? {
            IpAddr::V4(ip) => IpAddr::V4(u32::from(ip).wrapping_add(number).into()),
            IpAddr::V6(ip) => IpAddr::V6(u128::from(ip).wrapping_add(number.into()).into()),
        };
        Some(format!("{}-ip-{}", bundle.id, address.to_string().replace(':', ".")).into())
    })
}

/// The guest node of each replica; none if the bundle has no resource inside.
pub fn replicas(bundle: &Bundle) -> impl Iterator<Item = Definition> {
    let containers = container_ids(bundle).filter(|_| bundle.primitive.is_some());
    containers.enumerate().map(|(number, container)| {
        Definition::new(&format!("{}-{number}", bundle.id).into(), Kind::Replica(container))
    })
}

/// The ids under which a resource and its parts have operation history.
pub fn history_ids(top_level: &Resource) -> Vec<Text> {
    let mut ids: Vec<Text> = top_level.ids().into_iter().map(Text::from).collect();
    if let Resource::Bundle(bundle) = top_level {
        ids.extend(container_ids(bundle).chain(ip_resource_ids(bundle)));
        ids.extend(replicas(bundle).map(|replica| replica.name.0));
    }
    ids
}

impl crate::status::NodeState {
    /// Whether this is a remote or guest node of a Rota cluster, which records its presence as it does
    /// a member's. Pacemaker infers it from the history of the connection resource.
    pub fn is_enrolled_remote(&self) -> bool {
        self.other.iter().any(|(name, value)| name == ENROLLED_ATTRIBUTE && value == "true")
    }

    /// Whether the node is expected to be up, and so may be running resources.
    pub fn is_expected_up(&self) -> bool {
        self.expected.as_deref() == Some("member")
    }

    /// The member that a remote or guest node is connected to.
    pub fn gateway(&self) -> Option<&Text> {
        self.other.iter().find(|(name, _)| name == GATEWAY_ATTRIBUTE).map(|(_, value)| value)
    }
}

/// The name of the node state attribute that [`crate::status::NodeState::is_enrolled_remote`] reads.
pub const ENROLLED_ATTRIBUTE: &str = "enrolled";
