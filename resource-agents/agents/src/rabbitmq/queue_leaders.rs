//! Hands the quorum queues that this broker leads to other brokers before it stops.
//!
//! RabbitMQ rejects messages while a queue elects a leader, and OpenStack does not send them again.

use std::time::Duration;

use super::server::Server;
use crate::ocf::{AgentCall, Failure};
use crate::process::run_checked;

/// How long the handover may delay a stop.
const TIMEOUT: Duration = Duration::from_secs(15);

/// Transfers the leadership to the brokers that keep running.
///
/// # Errors
/// If rabbitmqctl fails. The queues then elect their leaders after the stop.
pub fn hand_over(call: &AgentCall) -> Result<(), Failure> {
    let expression =
        transfer_expression(call.meta_attribute("notify_stop_uname").unwrap_or_default());
    let mut tool = Server::cli_command("rabbitmqctl");
    run_checked(tool.args(["-q", "eval", &expression]), TIMEOUT.min(call.time_left() / 4)).map(drop)
}

/// The Erlang expression that spreads the queues over their running replicas, except those on `stopping_nodes`.
///
/// A queue's replicas are a list of nodes, or from RabbitMQ 4.3 a map with the nodes as its keys.
fn transfer_expression(stopping_nodes: &str) -> String {
    let names = stopping_nodes.split_whitespace().map(Server::node_name_for);
    let stopping = Vec::from_iter(names.map(|name| format!("'{name}'"))).join(",");
    format!(
        "Up = [N || N <- nodes() -- [{stopping}], rabbit:is_running(N)], \
         length([catch rabbit_quorum_queue:transfer_leadership(Q, lists:nth(1 + erlang:phash2(Q, length(Ns)), Ns)) || \
         Q <- rabbit_amqqueue:list_local_leaders(), #{{nodes := Replicas}} <- [amqqueue:get_type_state(Q)], \
         Nodes <- [if is_map(Replicas) -> maps:keys(Replicas); true -> Replicas end], \
         Ns <- [[N || N <- Up, lists:member(N, Nodes)]], Ns =/= []])."
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn brokers_that_also_stop_get_no_queues() {
        assert!(
            transfer_expression("a b.example.org ").contains("nodes() -- ['rabbit@a','rabbit@b'],")
        );
        assert!(transfer_expression(" ").contains("nodes() -- [],"));
    }
}
