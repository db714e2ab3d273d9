//! Which of the cluster's nodes are to have a server.

use crate::ocf::{Call, Code, Failure};
use crate::peers;

/// The nodes of `wsrep_cluster_address`, by their names in the cluster.
///
/// # Errors
/// When the address names nobody.
pub fn of(call: &Call) -> Result<Vec<String>, Failure> {
    let address = call.needed("wsrep_cluster_address")?;
    let nodes = read(address, call.text("cluster_host_map").unwrap_or_default());
    if nodes.is_empty() {
        let reason =
            format!("'wsrep_cluster_address' must be gcomm://NODE,NODE,..., not '{address}'");
        return Err(Failure::configured(reason));
    }
    Ok(nodes)
}

/// Whether the cluster manager knows them all: for an unknown one, a host that was removed say,
/// everybody would wait for ever. Who only joins waits for nobody.
///
/// # Errors
/// When it does not and there is no cluster, or this node is not one of them. Never with a code that
/// is for all hosts: their servers would be stopped.
pub fn check_known(call: &Call, has_cluster: bool) -> Result<(), Failure> {
    let (nodes, known) = (of(call)?, peers::nodes()?);
    if let Some(stranger) = nodes.iter().find(|node| !known.contains(node)) {
        let reason = format!(
            "'{stranger}' in wsrep_cluster_address is not a node of this cluster: map it \
                 to a node in cluster_host_map (NODE:{stranger}), or remove it"
        );
        if !has_cluster {
            return Err(Failure::new(Code::Arguments, reason));
        }
        eprintln!("{reason}; until that is fixed, the Galera cluster cannot be bootstrapped");
    }
    if !nodes.contains(&call.node()) {
        let reason = format!("{} is not in wsrep_cluster_address", call.node());
        return Err(Failure::new(Code::Arguments, reason));
    }
    Ok(())
}

fn read(address: &str, map: &str) -> Vec<String> {
    let hosts = address.strip_prefix("gcomm://").unwrap_or_default().split('?').next();
    let owner = |host: &str| {
        let mut pairs = map.split(';').filter_map(|pair| pair.trim().split_once(':'));
        pairs.find(|(_, address)| *address == host).map(|(node, _)| node.to_owned())
    };
    // HOST or HOST:PORT; in brackets when it is an IPv6 address.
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
    fn the_address_names_nodes_or_is_mapped_to_them() {
        let check = |address, map, expected: &[&str]| assert_eq!(read(address, map), expected);
        check("gcomm://node1,node2:4567", "", &["node1", "node2"]);
        check("gcomm://node1, node2?pc.wait_prim=no", "", &["node1", "node2"]);
        check("gcomm://10.0.0.1,[fd00::2]:4567", "a:10.0.0.1;b:fd00::2", &["a", "b"]);
        check("gcomm://", "", &[]);
        check("node1,node2", "", &[]);
    }
}
