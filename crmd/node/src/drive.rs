//! The event loop. The daemon and the simulator run the same loop with different [`Edges`].

use rota_protocol::refusal::Refusal;
use rota_replica::LogStore;

use crate::event::{Effect, Event, Now, RequestId, Told};
use crate::node::{Error, Node};

/// The maximum number of events in one round.
pub const BATCH_MAX: usize = 256;

/// A node's environment: sockets, processes and a clock, real or simulated.
pub trait Edges {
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
        self.carry_out(Effect::Tell { request, told: Told::Refused(refusal.message) });
    }
}

/// Runs one round: takes the pending events, sends the leader's new entries, then flushes the node and executes its
/// effects until none are left.
///
/// # Errors
/// Every error is fatal for the node.
pub fn round(edges: &mut impl Edges) -> Result<(), Error> {
    for _ in 0..BATCH_MAX {
        let (Some(event), now, Some(node)) = (edges.next_event(), edges.now(), edges.node()) else {
            break;
        };
        node.step(now, event)?;
    }
    let now = edges.now();
    let early = edges.node().map(|node| node.early(now));
    carry_out(edges, early.unwrap_or_default());
    while let Some(node) = edges.node() {
        let (effects, has_more) = (node.flush_effects(now)?, node.has_more());
        for (request, refusal) in node.take_refusals() {
            edges.refuse(request, refusal);
        }
        carry_out(edges, effects);
        if !has_more {
            break;
        }
    }
    Ok(())
}

fn carry_out(edges: &mut impl Edges, effects: Vec<Effect>) {
    for effect in effects {
        if edges.node().is_some() {
            edges.carry_out(effect);
        }
    }
}
