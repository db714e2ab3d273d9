//! The old role names `Master` and `Slave`, which clients such as DRBD's handlers expect to read back.
//!
//! A constraint stores the legacy role name in its `other` attributes, in addition to the parsed role.

use super::{Constraint, Role};
use crate::Text;
use crate::change::{Change, Edit, Item};

/// Whether an XML attribute is a role with the legacy value `Master` or `Slave`.
pub(crate) fn is_old_role_name(name: &str, value: &str) -> bool {
    matches!(name, "role" | "rsc-role" | "with-rsc-role") && matches!(value, "Master" | "Slave")
}

/// The original spelling of a role: the legacy name if `other` has kept one, otherwise the current name.
pub(crate) fn role_as_written<'a>(name: &str, role: Role, other: &'a [(Text, Text)]) -> &'a str {
    let original =
        other.iter().find(|(known, value)| known == name && Role::parse(value) == Some(role));
    original.map_or(role.as_str(), |(_, value)| value)
}

impl Constraint {
    fn modernize_roles(&mut self) {
        let (own, sets, rules) = match self {
            Self::Location(c) => (&mut c.other, &mut c.sets, c.rules.as_mut_slice()),
            Self::Colocation(c) => (&mut c.other, &mut c.sets, Default::default()),
            Self::Order(c) => (&mut c.other, &mut c.sets, Default::default()),
            Self::Ticket(c) => (&mut c.other, &mut c.sets, Default::default()),
        };
        let inner = sets.iter_mut().map(|set| &mut set.other);
        for other in inner.chain(rules.iter_mut().map(|rule| &mut rule.other)).chain([own]) {
            other.retain(|(name, value)| !is_old_role_name(name, value));
        }
    }
}

impl Change {
    /// Replaces `Master` and `Slave` in constraints, because earlier releases cannot store these legacy names.
    pub fn modernize_roles(&mut self) {
        match self {
            Self::ReplaceConfig(new) => {
                new.config.constraints.iter_mut().for_each(Constraint::modernize_roles);
            }
            Self::Configure(configure) => {
                for edit in &mut configure.edits {
                    if let Edit::Put { item, .. } = edit
                        && let Item::Constraint(constraint) = &mut **item
                    {
                        constraint.modernize_roles();
                    }
                }
            }
            _ => {}
        }
    }
}
