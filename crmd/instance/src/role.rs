//! Roles and sets of roles.

use serde::{Deserialize, Serialize};

/// The role of an instance, from lowest to highest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Role {
    /// Not running.
    Stopped,
    /// Running; unpromoted if the resource is promotable.
    Started,
    /// Running and promoted.
    Promoted,
}

/// A non-empty set of roles.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct RoleSet(u8);

impl RoleSet {
    /// The set of one role.
    pub const fn only(role: Role) -> Self {
        Self(1 << role as u8)
    }

    /// A role and all lower ones.
    pub const fn up_to(role: Role) -> Self {
        Self((2 << role as u8) - 1)
    }

    /// The roles of both sets.
    #[must_use]
    pub const fn union(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// Whether the set has this role.
    pub const fn contains(self, role: Role) -> bool {
        self.0 & Self::only(role).0 != 0
    }

    /// The highest role in the set.
    pub fn highest(self) -> Role {
        self.roles().last().unwrap_or(Role::Stopped)
    }

    fn roles(self) -> impl Iterator<Item = Role> {
        let all = [Role::Stopped, Role::Started, Role::Promoted];
        all.into_iter().filter(move |role| self.contains(*role))
    }
}

impl std::fmt::Debug for RoleSet {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.roles()).finish()
    }
}
