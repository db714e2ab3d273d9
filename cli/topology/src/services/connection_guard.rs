//! The clone that closes the connections of fenced hosts.

use std::collections::BTreeSet;

use super::{BLOCK_ON_FAILURE, CommandBuilder, FAILURE_TIMEOUT_META};
use crate::command::Command;

const GUARD_CLONE: &str = "connection-guard-clone";

/// The node attribute that the guard sets while the host's service link is down.
pub(super) const LINK_DOWN_ATTRIBUTE: &str = "connection-guard-link-down";

/// MariaDB and its health check, RabbitMQ and memcached. Galera's replication is left to its own membership protocol.
const INFRASTRUCTURE_PORTS: [u16; 6] = [3306, 4369, 5672, 9200, 11211, 25672];

/// OVN's northbound and southbound databases. Their Raft traffic is left alone, like Galera's replication.
const OVN_PORTS: [u16; 2] = [6641, 6642];

/// Adds the guard on all members and remote nodes.
pub(super) fn add_connection_guard(builder: &mut CommandBuilder<'_>) {
    let remotes = builder.placement.remote_nodes(builder.cluster);
    let hosts = builder.cluster.members.iter().chain(&remotes);
    let addresses: Vec<String> =
        hosts.map(|host| format!("{}:{}", host.name, host.address)).collect();
    let apis = builder.placement.services().filter_map(|unit| Some(unit.port.as_ref()?.number));
    let ovn = OVN_PORTS.into_iter().filter(|_| builder.placement.site.cloud.has_ovn);
    let ports: BTreeSet<u16> = apis.chain(INFRASTRUCTURE_PORTS).chain(ovn).collect();
    let create = Command::new("resource create connection-guard ocf:rota:connection-guard")
        .with_param("address_map", &addresses.join(";"))
        .with_param("ports", &ports.iter().map(u16::to_string).collect::<Vec<_>>().join(","))
        .with_args(&format!(
            "op stop timeout=60s {BLOCK_ON_FAILURE} meta {FAILURE_TIMEOUT_META} clone notify=true"
        ));
    builder.commands.push(create);
    builder.resource_ids.push(GUARD_CLONE.to_owned());
}
