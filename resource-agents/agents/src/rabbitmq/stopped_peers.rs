//! Disconnects from nodes that the cluster manager has stopped or fenced.
//!
//! A host that loses power does not close its connections. The other brokers then wait a minute (`net_ticktime`), and
//! queue declarations block meanwhile. Fencing confirms the loss much sooner.

use super::server::Server;
use crate::ocf::{AgentCall, Failure};
use crate::process::run_checked;

/// Disconnects the local server from the nodes in a stop notification. They remain members and reconnect when they
/// start.
///
/// # Errors
/// If rabbitmqctl fails. RabbitMQ's own failure detection applies then.
pub fn disconnect(call: &AgentCall) -> Result<(), Failure> {
    let nodes = call.meta_attribute("notify_stop_uname").unwrap_or_default();
    let Some(expression) = disconnect_expression(nodes, &call.node()) else { return Ok(()) };
    run_checked(
        Server::cli_command("rabbitmqctl").args(["-q", "eval", &expression]),
        call.time_left(),
    )
    .map(drop)
}

/// The Erlang expression that disconnects the other nodes, or `None` if there are none.
fn disconnect_expression(nodes: &str, local_node: &str) -> Option<String> {
    let others = nodes.split_whitespace().filter(|node| *node != local_node);
    let names: Vec<String> =
        others.map(|node| format!("'{}'", Server::node_name_for(node))).collect();
    let all = names.join(",");
    (!names.is_empty()).then(|| format!("[erlang:disconnect_node(N) || N <- [{all}]]."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disconnect_expression_uses_rabbitmq_node_names() {
        let both = "[erlang:disconnect_node(N) || N <- ['rabbit@b','rabbit@c']].";
        assert_eq!(disconnect_expression("a b c.example.org ", "a").as_deref(), Some(both));
        assert_eq!(disconnect_expression("a", "a"), None);
        assert_eq!(disconnect_expression(" ", "a"), None);
    }
}
