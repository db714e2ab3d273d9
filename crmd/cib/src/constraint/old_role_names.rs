//! The old role names `Master` and `Slave`, which clients such as DRBD's handlers expect to read back.
//!
//! A constraint stores the legacy role name in its `other` attributes, in addition to the parsed role.

use super::Role;
use crate::Text;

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
