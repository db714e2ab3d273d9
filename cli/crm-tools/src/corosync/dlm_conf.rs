//! `rota compat corosync.conf --dlm`: the configuration of a real Corosync that runs beside Rota, for the DLM.

use std::net::IpAddr;

use rota_client::client::Client;
use rota_client::out_part;
use rota_protocol::links::address_on_link;
use rota_status::NodeReport;

use super::super::failure::{EXIT_ERROR, Failure, ToolResult};
use super::fetch_status;

/// Corosync's default token timeout, to which twice Rota's detection time is added: Rota must notice a failure first.
const BASE_TOKEN_MS: u64 = 3_000;

/// Prints the file. Corosync gets Rota's node IDs, because dlm_controld names a failed node by its ID.
pub fn print_dlm_conf() -> ToolResult {
    let report = fetch_status()?;
    let settings = Client::connect()?.cluster_settings()?;
    let token = BASE_TOKEN_MS + 2 * settings.lost_after_ms.unwrap_or(settings.own_lost_after_ms);
    let roster = rota_client::host::config_directory(None)
        .roster()
        .map_err(|error| Failure::new(EXIT_ERROR, error.to_string()))?;
    let with_address = |node: &NodeReport| {
        let links = &roster.members.iter().find(|it| it.node_id.0 == node.id)?.links;
        // The DLM uses one TCP address for each node, so a second link would only hide the failure of that one.
        Some((
            node.id,
            node.name.to_string(),
            (0..links.len()).find_map(|link| address_on_link(links, link))?.ip(),
        ))
    };
    let nodes: Option<Vec<_>> =
        report.nodes.iter().filter(|it| !it.witness).map(with_address).collect();
    let nodes = nodes.ok_or_else(|| {
        Failure::new(EXIT_ERROR, "this host does not know every node's address yet; try again")
    })?;
    out_part!("{}", render(&report.cluster, token, &nodes));
    Ok(())
}

fn render(cluster: &str, token_ms: u64, nodes: &[(u32, String, IpAddr)]) -> String {
    let entry = |(id, name, address): &(u32, String, IpAddr)| {
        format!(
            "    node {{\n        name: {name}\n        nodeid: {id}\n        ring0_addr: {address}\n    }}\n"
        )
    };
    // Rota decides when a node may start alone.
    let pair = if nodes.len() == 2 { "    two_node: 1\n    wait_for_all: 0\n" } else { "" };
    format!(
        "# Written by 'rota compat corosync.conf --dlm'. Write it again after adding or removing a node.\n\
         totem {{\n    version: 2\n    cluster_name: {cluster}\n    transport: knet\n    token: {token_ms}\n    \
         crypto_cipher: aes256\n    crypto_hash: sha256\n}}\n\n\
         nodelist {{\n{}}}\n\nquorum {{\n    provider: corosync_votequorum\n{pair}}}\n",
        nodes.iter().map(entry).collect::<String>()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_keep_their_ids_and_only_a_pair_gets_two_node() {
        let node = |id: u8| (u32::from(id), format!("n{id}"), IpAddr::from([10, 0, 0, id]));
        let pair = render("c", 3_800, &[node(1), node(7)]);
        assert!(
            pair.contains("name: n7\n        nodeid: 7\n        ring0_addr: 10.0.0.7\n"),
            "{pair}"
        );
        assert!(pair.contains("token: 3800\n") && pair.contains("two_node: 1\n"), "{pair}");
        assert!(!render("c", 3_800, &[node(1), node(2), node(3)]).contains("two_node"));
    }
}
