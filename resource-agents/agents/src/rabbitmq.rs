//! `ocf:rota:rabbitmq`: a RabbitMQ cluster that keeps its data through a full outage.
//!
//! A start succeeds when the server accepts clients, or when it is waiting for brokers that are down. That wait is
//! unbounded, and must not keep the cluster manager from starting those brokers. The monitor names the awaited brokers.

mod database;
mod formation;
mod lost_queues;
mod meta;
mod node;
mod partition;
mod queue_leaders;
mod queue_replicas;
mod server;
mod stopped_peers;

use crate::node_attributes;
use crate::ocf::{Agent, AgentCall, AgentMetadata, Failure, OcfCode, ResourceState};
use node::{LaunchOutcome, Node, Phase};
use server::{AmqpStatus, Server};

/// The warning for a cluster of two brokers: both `pause_minority` and Khepri need a majority.
const TWO_BROKERS: &str =
    "RabbitMQ has only two brokers, and stops serving when either one stops: add a third";

/// The `ocf:rota:rabbitmq` resource agent.
pub struct RabbitMq;

impl Agent for RabbitMq {
    fn meta(&self) -> &'static AgentMetadata {
        &meta::META
    }

    /// Checks that the host name matches the cluster node name. RabbitMQ names its nodes after their hosts, so with a
    /// mismatch the broker would be treated as removed while it is down.
    fn validate(&self, call: &AgentCall) -> Result<(), Failure> {
        let (name, wanted) = (Server::local_node_name(), Server::node_name_for(&call.node()));
        if name == wanted {
            return Ok(());
        }
        let reason = format!(
            "RabbitMQ's node name would be {name} here, but the other brokers expect \
                 {wanted}: give the host and its cluster node the same name, including case"
        );
        Err(Failure::new(OcfCode::InvalidParameter, reason))
    }

    fn monitor(&self, call: &AgentCall) -> Result<ResourceState, Failure> {
        let node = Node::from_call(call)?;
        match (node.phase(), node.server.is_running()?) {
            (None, false) => return Ok(ResourceState::Stopped),
            (Some(Phase::Waiting), false) if call.is_probe() => {}
            (Some(Phase::Waiting), false) => {
                if let LaunchOutcome::Blocked(reason) = node.launch()? {
                    return Ok(ResourceState::Degraded(format!(
                        "RabbitMQ is not started yet: {reason}"
                    )));
                }
            }
            (Some(_), false) => {
                return Err(Failure::generic("the RabbitMQ server exited unexpectedly"));
            }
            (_, true) => match node.server.amqp_status()? {
                AmqpStatus::Serving | AmqpStatus::NotListening if call.is_probe() => {}
                AmqpStatus::Serving => {
                    node.maintain_membership()?;
                    partition::check(call, &node.server, &node.serving_brokers())?;
                    node_attributes::log_and_ignore(lost_queues::repair(call, &node.server));
                    if node.has_two_brokers() {
                        return Ok(ResourceState::Degraded(TWO_BROKERS.to_owned()));
                    }
                }
                AmqpStatus::NotListening => {
                    return node.check_listen_timeout().map(ResourceState::Degraded);
                }
                AmqpStatus::Unresponsive => {
                    return Err(Failure::generic(
                        "the RabbitMQ server does not answer AMQP connections",
                    ));
                }
            },
        }
        Ok(ResourceState::Running)
    }

    fn start(&self, call: &AgentCall) -> Result<(), Failure> {
        let node = Node::from_call(call)?;
        if node.server.is_running()? && node.server.amqp_status()? == AmqpStatus::Serving {
            return node.maintain_membership();
        }
        node.start()
    }

    fn stop(&self, call: &AgentCall) -> Result<(), Failure> {
        let node = Node::from_call(call)?;
        node.unpublish_state();
        node_attributes::log_and_ignore(queue_replicas::stop_grow_task(call));
        let status = node.server.amqp_status().ok();
        if status == Some(AmqpStatus::Serving) {
            node_attributes::log_and_ignore(queue_leaders::hand_over(call));
        }
        node.server.stop(status == Some(AmqpStatus::Unresponsive))?;
        node.remove_state_file()
    }

    /// Does nothing: `nodes` matters only to a broker without data, and every call reads it again.
    fn reload_agent(&self, _: &AgentCall) -> Result<(), Failure> {
        Ok(())
    }

    fn notify(&self, call: &AgentCall) -> Result<(), Failure> {
        if call.is_post_notify("stop") && Node::from_call(call)?.server.is_running()? {
            stopped_peers::disconnect(call)?;
        }
        Ok(())
    }

    fn background(&self, task: &str, call: &AgentCall) -> Result<(), Failure> {
        if task == queue_replicas::GROW_TASK {
            queue_replicas::grow_quorum_queues(call)
        } else {
            Err(Failure::unimplemented(task))
        }
    }
}
