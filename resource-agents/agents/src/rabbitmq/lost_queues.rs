//! Repairs the queues that RabbitMQ loses while it cleans up after a failed broker.
//!
//! With Mnesia, every survivor deletes the failed broker's transient queues by name. A client that declares its queue
//! again in between has it deleted by the slower survivor. The queue's process lives on, so its consumer is not
//! cancelled, and never receives another message. In OpenStack, all RPC calls of that service then time out.

use super::server::Server;
use crate::ocf::{AgentCall, Failure};
use crate::process::run_checked;
use crate::state_file::StateFile;

/// Stops the local queue processes that have no queue, which cancels their consumers, and returns their number.
///
/// A broker's node monitor answers only when its cleanup has finished. The second search spares the queues that were
/// just being declared.
const STOP_LOST_QUEUES: &str = "\
Lost = fun() -> [P || P <- processes(), {dictionary, D} <- [process_info(P, dictionary)], \
{process_name, {rabbit_amqqueue_process, Q}} <- D, rabbit_amqqueue:lookup(Q) =:= {error, not_found}] end, \
rpc:multicall([node() | nodes()], rabbit_node_monitor, partitions, [], 15000), \
First = Lost(), First =:= [] orelse timer:sleep(1000), \
length([exit(P, shutdown) || P <- Lost(), lists:member(P, First)]).";

/// Searches once after each change in the running brokers, because that costs a second of CPU time.
///
/// # Errors
/// If rabbitmqctl fails. The next monitor tries again.
pub fn repair(call: &AgentCall, server: &Server<'_>) -> Result<(), Failure> {
    let Some(change) = server.database().running_members_changed_at() else { return Ok(()) };
    let (handled, change) =
        (StateFile::for_resource(call, "queues-rabbitmq"), format!("{change:?}"));
    if handled.read().as_ref() == Some(&change) {
        return Ok(());
    }
    let mut tool = Server::cli_command("rabbitmqctl");
    // Leave the monitor time to succeed.
    let output = run_checked(tool.args(["-q", "eval", STOP_LOST_QUEUES]), call.time_left() / 2)?;
    let count = output.lines().last().and_then(|line| line.trim().parse::<u32>().ok());
    if let Some(count @ 1..) = count {
        eprintln!(
            "RabbitMQ had lost {count} queues; cancelled their consumers, so that they declare them again"
        );
    }
    handled.write(&change)
}
