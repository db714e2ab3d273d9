//! Flags for the effects that an ordering has besides sequencing two actions.

/// The effects of an ordering between two actions, as bit flags.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct OrderFlags(u16);

impl OrderFlags {
    /// Whether any flag in `flags` is set.
    pub fn has(self, flags: Self) -> bool {
        self.0 & flags.0 != 0
    }

    /// Returns the set with `flags` flags cleared.
    pub fn without(self, flags: Self) -> Self {
        Self(self.0 & !flags.0)
    }
}

impl std::ops::BitOr for OrderFlags {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}

impl std::ops::BitOrAssign for OrderFlags {
    fn bitor_assign(&mut self, other: Self) {
        self.0 |= other.0;
    }
}

/// Only sequences the two actions, if both are scheduled.
pub const ORDER: OrderFlags = OrderFlags(0);
/// A required first action makes the second required.
pub const IMPLIES_THEN: OrderFlags = OrderFlags(1);
/// A required second action makes the first required.
pub const IMPLIES_FIRST: OrderFlags = OrderFlags(1 << 1);
/// An unrunnable first action makes the second unrunnable.
pub const BLOCKS_THEN: OrderFlags = OrderFlags(1 << 2);
/// The ordering is a restart: the first action stops a resource, and the second starts it.
pub const RESTART: OrderFlags = OrderFlags(1 << 3);
/// The actions never run concurrently. They keep the given order unless that creates a cycle.
pub const SERIALIZE: OrderFlags = OrderFlags(1 << 4);
/// The second action needs only some of its predecessors to be runnable.
pub const ONE_OR_MORE: OrderFlags = OrderFlags(1 << 5);
/// The constraint is asymmetric (`symmetrical=false`).
pub const ASYMMETRIC: OrderFlags = OrderFlags(1 << 6);
/// The ordering does not set the reason shown for an action.
pub const NO_REASON: OrderFlags = OrderFlags(1 << 7);
/// The first action starts the primary of a mandatory colocation, and the second starts the dependent.
pub const COLOCATION: OrderFlags = OrderFlags(1 << 8);
/// Like `BLOCKS_THEN`, but only if both actions are required.
pub const BLOCKS_IF_REQUIRED: OrderFlags = OrderFlags(1 << 9);
/// The second action inherits the first one's reason. Used between a guest's connection and actions on the guest.
pub const INHERIT_REASON: OrderFlags = OrderFlags(1 << 10);
/// The ordering adds no edge to the graph, though its other effects apply. Used when a migration replaces one of the
/// actions, or when there is no need to wait.
pub const NOT_IN_GRAPH: OrderFlags = OrderFlags(1 << 11);
/// The ordering comes from a configured constraint.
pub const CONSTRAINT: OrderFlags = OrderFlags(1 << 12);
/// Like `ORDER`, but among the first orderings to be dropped from a cycle.
pub const ADVISORY: OrderFlags = OrderFlags(1 << 13);
/// Like `ORDER`, but dropped from a cycle before any other ordering.
pub const TENTATIVE: OrderFlags = OrderFlags(1 << 14);
