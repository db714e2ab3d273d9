//! Flags for the effects that an ordering has besides sequencing two actions.

/// A set of effects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Effects(u16);

impl Effects {
    /// Whether any flag in `any` is set.
    pub fn has(self, any: Self) -> bool {
        self.0 & any.0 != 0
    }

    /// Returns the set with `these` flags cleared.
    pub fn without(self, these: Self) -> Self {
        Self(self.0 & !these.0)
    }
}

impl std::ops::BitOr for Effects {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}

impl std::ops::BitOrAssign for Effects {
    fn bitor_assign(&mut self, other: Self) {
        self.0 |= other.0;
    }
}

/// Only sequences the two actions, if both are scheduled.
pub const ORDER: Effects = Effects(0);
/// A required first action makes the second required.
pub const FORCES: Effects = Effects(1);
/// A required second action makes the first required.
pub const WANTS: Effects = Effects(1 << 1);
/// An unrunnable first action makes the second unrunnable.
pub const NEEDS: Effects = Effects(1 << 2);
/// A restart: first is the stop, second the start of one resource.
pub const RESTART: Effects = Effects(1 << 3);
/// The actions never run concurrently. They keep the given order unless that creates a cycle.
pub const SERIAL: Effects = Effects(1 << 4);
/// The second action needs only some of its predecessors to be runnable.
pub const ANY: Effects = Effects(1 << 5);
/// The constraint is asymmetric (`symmetrical=false`).
pub const ONEWAY: Effects = Effects(1 << 6);
/// The ordering does not set the reason shown for an action.
pub const QUIET: Effects = Effects(1 << 7);
/// The first action starts the primary of a mandatory colocation, and the second starts the dependent.
pub const TOGETHER: Effects = Effects(1 << 8);
/// Like `NEEDS`, but only if both actions are required.
pub const IF_ABLE: Effects = Effects(1 << 9);
/// The second action inherits the first one's reason. Used between a guest's connection and actions on the guest.
pub const SAME_REASON: Effects = Effects(1 << 10);
/// The ordering adds no edge to the graph, though its other effects apply. Used when a migration replaces one of the
/// actions, or when there is no need to wait.
pub const VOID: Effects = Effects(1 << 11);
/// The ordering comes from a configured constraint.
pub const USER: Effects = Effects(1 << 12);
