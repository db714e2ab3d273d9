//! The one loop around a node. The daemon and the simulator turn it with different [`Edges`]: what is
//! simulated is what runs.

use rota_replica::LogStore;

use crate::event::{Effect, Event, Now};
use crate::node::{Error, Node};

/// How many events one round takes in: all of them share one sync.
pub const BATCH_MAX: usize = 256;

/// What is around a node: sockets, processes and a clock, or their likenesses.
pub trait Edges {
    /// Where its log is.
    type Store: LogStore;

    /// The node; none once its daemon has ended, which any effect may bring about.
    fn node(&mut self) -> Option<&mut Node<Self::Store>>;

    /// The time.
    fn now(&self) -> Now;

    /// The next thing that has happened, without waiting for one.
    fn next_event(&mut self) -> Option<Event>;

    /// Does what the node wants done.
    fn carry_out(&mut self, effect: Effect);
}

/// One round: takes in whatever is at hand, carries out what may leave before our own disk has it, writes and
/// syncs, carries out the rest, and once more while there is more.
///
/// # Errors
/// All errors are final: the node cannot go on.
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
        let (effects, has_more) = (node.flush(now)?, node.has_more());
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
