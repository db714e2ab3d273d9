//! Nodes that the cluster manager knows to be stopped, or fenced.
//!
//! A host without power closes no connection. The others wait a minute for it (`net_ticktime`), and so
//! does whoever declares a queue meanwhile. Here somebody has proof after half a second.

use super::server::Server;
use crate::ocf::{Call, Failure};
use crate::process::done;

/// Has this server drop its connections to those of whose stop this notification tells. Nothing is
/// forgotten by that: they connect again when they are started.
///
/// # Errors
/// When it does not take the word. It finds out by itself then.
pub fn disconnect(call: &Call) -> Result<(), Failure> {
    let nodes = call.meta_attribute("notify_stop_uname").unwrap_or_default();
    let Some(expression) = expression(nodes, &call.node()) else { return Ok(()) };
    done(Server::tool("rabbitmqctl").args(["-q", "eval", &expression]), call.time_left()).map(drop)
}

/// The same in Erlang; nothing where nobody else is meant.
fn expression(nodes: &str, me: &str) -> Option<String> {
    let others = nodes.split_whitespace().filter(|node| *node != me);
    let names: Vec<String> = others.map(|node| format!("'{}'", Server::name_on(node))).collect();
    let all = names.join(",");
    (!names.is_empty()).then(|| format!("[erlang:disconnect_node(N) || N <- [{all}]]."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn others_are_named_as_rabbitmq_calls_them() {
        let both = "[erlang:disconnect_node(N) || N <- ['rabbit@b','rabbit@c']].";
        assert_eq!(expression("a b c.example.org ", "a").as_deref(), Some(both));
        assert_eq!(expression("a", "a"), None);
        assert_eq!(expression(" ", "a"), None);
    }
}
