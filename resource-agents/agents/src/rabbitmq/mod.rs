//! `ocf:rota:rabbitmq`: a RabbitMQ cluster that keeps its data through a full outage.
//!
//! A start succeeds when the server accepts clients, or when it is waiting for brokers that are down. That wait is
//! unbounded, and must not keep the cluster manager from starting those brokers. The monitor names the awaited brokers.

mod copies;
mod database;
mod formation;
mod gone;
mod meta;
mod node;
mod server;

use crate::ocf::{Agent, Call, Failure, Meta, OcfCode, State};
use crate::peers;
use node::{Launch, Node, Phase};
use server::{Answer, Server};

/// Both `pause_minority` and Khepri need a majority of the brokers.
const TWO_BROKERS: &str =
    "RabbitMQ has only two brokers, and stops serving when either one stops: add a third";

/// The agent.
pub struct RabbitMq;

impl Agent for RabbitMq {
    fn meta(&self) -> &'static Meta {
        &meta::META
    }

    /// Checks that the host name matches the cluster node name. RabbitMQ names its nodes after their hosts, so with a
    /// mismatch the broker would be treated as removed while it is down.
    fn validate(&self, call: &Call) -> Result<(), Failure> {
        let (name, wanted) = (Server::name(), Server::name_on(&call.node()));
        if name == wanted {
            return Ok(());
        }
        let reason = format!(
            "RabbitMQ's node name would be {name} here, but the other brokers expect \
                 {wanted}: give the host and its cluster node the same name, including case"
        );
        Err(Failure::new(OcfCode::InvalidParameter, reason))
    }

    fn monitor(&self, call: &Call) -> Result<State, Failure> {
        let node = Node::of(call)?;
        match (node.phase(), node.server.runs()?) {
            (None, false) => return Ok(State::Stopped),
            (Some(Phase::Waits), false) if call.is_probe() => {}
            (Some(Phase::Waits), false) => {
                if let Launch::Later(reason) = node.launch()? {
                    return Ok(State::Degraded(format!("RabbitMQ is not started yet: {reason}")));
                }
            }
            (Some(_), false) => {
                return Err(Failure::generic("the RabbitMQ server exited unexpectedly"));
            }
            (_, true) => match node.server.answer()? {
                Answer::Serves | Answer::Closed if call.is_probe() => {}
                Answer::Serves => {
                    node.keep()?;
                    if node.has_two_brokers() {
                        return Ok(State::Degraded(TWO_BROKERS.to_owned()));
                    }
                }
                Answer::Closed => return node.check_patience().map(State::Degraded),
                Answer::Mute => {
                    return Err(Failure::generic(
                        "the RabbitMQ server does not answer AMQP connections",
                    ));
                }
            },
        }
        Ok(State::Running)
    }

    fn start(&self, call: &Call) -> Result<(), Failure> {
        let node = Node::of(call)?;
        if node.server.runs()? && node.server.answer()? == Answer::Serves {
            return node.keep();
        }
        node.start()
    }

    fn stop(&self, call: &Call) -> Result<(), Failure> {
        let node = Node::of(call)?;
        node.fall_silent();
        peers::not_needed(copies::end(call));
        node.server.stop()?;
        node.forget()
    }

    /// `nodes` only matters to a broker that has no data yet, and every call reads it again.
    fn reload_agent(&self, _: &Call) -> Result<(), Failure> {
        Ok(())
    }

    fn notify(&self, call: &Call) -> Result<(), Failure> {
        if call.is_after("stop") && Node::of(call)?.server.runs()? {
            gone::disconnect(call)?;
        }
        Ok(())
    }

    fn background(&self, task: &str, call: &Call) -> Result<(), Failure> {
        if task == copies::GROW { copies::grow(call) } else { Err(Failure::unimplemented(task)) }
    }
}
