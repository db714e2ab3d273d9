//! The event loop. The daemon and the simulator run the same loop with different [`Environment`].

use rota_executor::remote::GatewayNotice;
use rota_protocol::extension::Extension;
use rota_protocol::quorum_device::Exchange;
use rota_protocol::refusal::Refusal;
use rota_protocol::stream::StreamId;
use rota_replica::LogStore;

use crate::event::observer::ObserverEvent;
use crate::event::{ClientReply, Effect, Event, Now, RequestId};
use crate::node::{Error, Node};

pub use crate::compat::event_loop_aliases::*;

/// The maximum number of events handled in one iteration of the event loop.
pub const BATCH_MAX: usize = 256;

/// A node's environment: sockets, processes and a clock, real or simulated.
pub trait Environment {
    /// The store of the Raft log.
    type Store: LogStore;

    /// The node; none once its daemon has exited, which any effect may cause.
    fn node(&mut self) -> Option<&mut Node<Self::Store>>;

    /// The time.
    fn now(&self) -> Now;

    /// The next event, without blocking.
    fn next_event(&mut self) -> Option<Event>;

    /// Executes an effect.
    fn carry_out(&mut self, effect: Effect);

    /// Refuses a client's request. The default delivers the message without its kind.
    fn refuse(&mut self, request: RequestId, refusal: Refusal) {
        self.carry_out(Effect::Tell { request, told: ClientReply::Refused(refusal.message) });
    }

    /// Sends a notice to a remote node. The default drops it, as a remote node of release 0.2.0 does.
    fn notify_remote(&mut self, _stream: StreamId, _notice: GatewayNotice) {}

    /// Begins an exchange with the pair's tie-breaker. [`Node::tie_breaker_replied`] must follow once, when its write
    /// has ended. The default never replies, so the tie-breaker counts as unusable.
    fn access_tie_breaker(&mut self, _exchange: Exchange) {}

    /// Notifies the observers of an applied entry that has an extension. The default delivers only the event.
    fn observe_extended(&mut self, event: ObserverEvent, _extension: Extension) {
        self.carry_out(Effect::Log(event));
    }
}

/// Runs one event loop iteration: handles pending events, sends the leader's new Raft entries, then flushes the node
/// and executes its effects until none are left.
///
/// # Errors
/// Every error is fatal for the node.
pub fn run_round(environment: &mut impl Environment) -> Result<(), Error> {
    for _ in 0..BATCH_MAX {
        let (Some(event), now, Some(node)) =
            (environment.next_event(), environment.now(), environment.node())
        else {
            break;
        };
        node.step(now, event)?;
    }
    let now = environment.now();
    let early = environment.node().map(|node| node.take_early_messages(now));
    execute_effects(environment, early.unwrap_or_default());
    while let Some(node) = environment.node() {
        let (effects, has_more) = (node.flush(now)?, node.has_more_effects());
        execute_effects(environment, effects);
        if !has_more {
            break;
        }
    }
    for (stream, notice) in environment.node().map(Node::take_remote_notices).unwrap_or_default() {
        environment.notify_remote(stream, notice);
    }
    if let Some(exchange) = environment.node().and_then(Node::take_tie_breaker_exchange) {
        environment.access_tie_breaker(exchange);
    }
    Ok(())
}

fn execute_effects(environment: &mut impl Environment, effects: Vec<Effect>) {
    for effect in effects {
        let Some(node) = environment.node() else { continue };
        match effect {
            Effect::Tell { request, told: ClientReply::Refused(message) } => {
                let refusal = Refusal::new(node.refusal_kind(request), message);
                environment.refuse(request, refusal);
            }
            Effect::Log(event @ ObserverEvent::Applied { at, .. }) => match node.take_extension(at)
            {
                Some(extension) => environment.observe_extended(event, extension),
                None => environment.carry_out(Effect::Log(event)),
            },
            other => environment.carry_out(other),
        }
    }
}
