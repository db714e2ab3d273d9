//! What an ordering means beside the order itself: a set of named effects.

/// A set of effects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Effects(u16);

impl Effects {
    /// Whether it has any of these.
    pub fn has(self, any: Self) -> bool {
        self.0 & any.0 != 0
    }

    /// The same but these.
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

/// Nothing but order, if both happen.
pub const ORDER: Effects = Effects(0);
/// When the first happens, the second must.
pub const FORCES: Effects = Effects(1);
/// When the second happens, the first must have.
pub const WANTS: Effects = Effects(1 << 1);
/// When the first cannot happen, the second cannot.
pub const NEEDS: Effects = Effects(1 << 2);
/// A restart: first is the stop, second the start of one resource.
pub const RESTART: Effects = Effects(1 << 3);
/// Never both at once; the first first, unless that makes a circle.
pub const SERIAL: Effects = Effects(1 << 4);
/// One of several firsts is enough.
pub const ANY: Effects = Effects(1 << 5);
/// The order as written has no opposite.
pub const ONEWAY: Effects = Effects(1 << 6);
/// Says nothing about reasons.
pub const QUIET: Effects = Effects(1 << 7);
/// The first is the start of what the second must be together with.
pub const TOGETHER: Effects = Effects(1 << 8);
/// When both must happen and the first cannot, the second cannot.
pub const IF_ABLE: Effects = Effects(1 << 9);
/// What keeps the first from happening, or calls for it, does so for the second: between a
/// guest's connection and what is behind it.
pub const SAME_REASON: Effects = Effects(1 << 10);
/// Is no order after all, whatever else it means: one of the two is migrated instead, or
/// need not be waited for.
pub const VOID: Effects = Effects(1 << 11);
/// Between two resources by the user's constraint.
pub const USER: Effects = Effects(1 << 12);
