//! Items that only earlier releases used. New code must not use them.

use crate::bugs::Bug;

/// A selection of deliberate bugs. A world now takes a single [`Bug`].
#[derive(Clone, Copy, Debug, Default)]
pub struct Bugs {
    /// Selects [`Bug::NoProof`].
    pub no_proof: bool,
    /// Selects [`Bug::ForgetsVote`].
    pub forgets_vote: bool,
    /// Selects [`Bug::ObeysOldOrders`].
    pub obeys_old_orders: bool,
}

impl Bugs {
    /// The first selected bug, for [`crate::world::World::bug`].
    pub fn first(self) -> Option<Bug> {
        self.no_proof
            .then_some(Bug::NoProof)
            .or(self.forgets_vote.then_some(Bug::ForgetsVote))
            .or(self.obeys_old_orders.then_some(Bug::ObeysOldOrders))
    }
}
