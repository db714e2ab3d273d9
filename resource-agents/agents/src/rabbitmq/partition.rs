//! Detects a partition of Mnesia that has outlasted the network fault.
//!
//! `pause_minority` acts only if a broker sees that it is in the minority. If the network returns before that, both
//! sides keep serving with different queues and bindings, until one side restarts.

use super::database::parse_members;
use super::server::Server;
use crate::node_attributes;
use crate::ocf::{AgentCall, Failure};
use crate::process::run_checked;

/// Fails if the local broker has to restart to end a partition. `serving` names the brokers that accept clients.
pub fn check(call: &AgentCall, server: &Server<'_>, serving: &[String]) -> Result<(), Failure> {
    let Some(connected) = server.database().running_members() else { return Ok(()) };
    let winners = winning_side(&connected, serving);
    if winners.is_empty() {
        return Ok(());
    }
    // The status file can lag behind, but asking the broker costs a second of CPU time.
    let mut tool = Server::cli_command("rabbitmqctl");
    tool.args(["-q", "eval", "rabbit_node_monitor:partitions()."]);
    match run_checked(&mut tool, call.time_left() / 2) {
        Ok(output) if parse_members(&output).iter().any(|it| winners.contains(&it.as_str())) => {
            Err(Failure::generic(format!(
                "RabbitMQ is partitioned from {}, and has to restart to rejoin",
                winners.join(", ")
            )))
        }
        result => {
            node_attributes::log_and_ignore(result.map(drop));
            Ok(())
        }
    }
}

/// The serving brokers that are not `connected` to this one, if they keep running: they are more, or as many and
/// include the first name.
fn winning_side<'a>(connected: &[String], serving: &'a [String]) -> Vec<&'a str> {
    let (own, others): (Vec<&str>, Vec<&str>) =
        serving.iter().map(String::as_str).partition(|it| connected.iter().any(|one| one == it));
    let others_win = others.len() > own.len()
        || others.len() == own.len() && others.iter().min() < own.iter().min();
    if others_win { others } else { Vec::new() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exactly_one_side_of_a_partition_restarts() {
        let restarts = |connected: &str, serving: &str| {
            let names = |text: &str| Vec::from_iter(text.chars().map(String::from));
            !winning_side(&names(connected), &names(serving)).is_empty()
        };
        assert_eq!([restarts("a", "abc"), restarts("bc", "abc")], [true, false]);
        assert_eq!([restarts("b", "bc"), restarts("c", "bc")], [false, true]);
        assert_eq!([restarts("ad", "abcd"), restarts("bc", "abcd")], [false, true]);
        assert!(!restarts("abc", "abc") && !restarts("c", "c") && !restarts("abc", "bc"));
    }
}
