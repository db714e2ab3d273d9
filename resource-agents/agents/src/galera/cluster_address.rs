//! The cluster nodes that run a Galera server.

use crate::node_attributes;
use crate::ocf::{AgentCall, Failure, OcfCode};

/// The nodes of `wsrep_cluster_address`, by their cluster node names.
///
/// # Errors
/// If the address names no node.
pub fn configured_nodes(call: &AgentCall) -> Result<Vec<String>, Failure> {
    let address = call.required_param("wsrep_cluster_address")?;
    let nodes = parse_cluster_address(address, call.param("cluster_host_map").unwrap_or_default());
    if nodes.is_empty() {
        let reason =
            format!("'wsrep_cluster_address' must be gcomm://NODE,NODE,..., not '{address}'");
        return Err(Failure::misconfigured(reason));
    }
    Ok(nodes)
}

/// Checks that all listed nodes are cluster nodes. A bootstrap would wait forever for an unknown one, such as a removed
/// node. Joining is unaffected.
///
/// # Errors
/// If a node is unknown and there is no Galera cluster to join, or if this node is not listed. The exit code is never a
/// fatal one, which would stop the servers on all nodes.
pub fn check_nodes_exist(call: &AgentCall, has_cluster: bool) -> Result<(), Failure> {
    let (nodes, known) = (configured_nodes(call)?, node_attributes::cluster_nodes()?);
    if let Some(unknown) = nodes.iter().find(|node| !known.contains(node)) {
        let reason = format!(
            "'{unknown}' in wsrep_cluster_address is not a node of this cluster: map it \
                 to a node in cluster_host_map (NODE:{unknown}), or remove it"
        );
        if !has_cluster {
            return Err(Failure::new(OcfCode::InvalidParameter, reason));
        }
        eprintln!("{reason}; until that is fixed, the Galera cluster cannot be bootstrapped");
    }
    if !nodes.contains(&call.node()) {
        let reason = format!("{} is not in wsrep_cluster_address", call.node());
        return Err(Failure::new(OcfCode::InvalidParameter, reason));
    }
    Ok(())
}

fn parse_cluster_address(address: &str, host_map: &str) -> Vec<String> {
    let hosts = address.strip_prefix("gcomm://").unwrap_or_default().split('?').next();
    let owner = |host: &str| {
        let mut pairs = host_map.split(';').filter_map(|pair| pair.trim().split_once(':'));
        pairs.find(|(_, address)| *address == host).map(|(node, _)| node.to_owned())
    };
    // Extract the host from HOST or HOST:PORT. An IPv6 address is in brackets.
    let name = |host: &str| match host.strip_prefix('[') {
        Some(rest) => rest.split(']').next().unwrap_or_default().to_owned(),
        None => host.split(':').next().unwrap_or_default().to_owned(),
    };
    let hosts = hosts.unwrap_or_default().split(',').map(|host| name(host.trim()));
    hosts.filter(|host| !host.is_empty()).map(|host| owner(&host).unwrap_or(host)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_address_hosts_resolve_to_nodes_directly_or_through_the_host_map() {
        let check = |address, host_map, expected: &[&str]| {
            assert_eq!(parse_cluster_address(address, host_map), expected)
        };
        check("gcomm://node1,node2:4567", "", &["node1", "node2"]);
        check("gcomm://node1, node2?pc.wait_prim=no", "", &["node1", "node2"]);
        check("gcomm://10.0.0.1,[fd00::2]:4567", "a:10.0.0.1;b:fd00::2", &["a", "b"]);
        check("gcomm://", "", &[]);
        check("node1,node2", "", &[]);
    }
}
