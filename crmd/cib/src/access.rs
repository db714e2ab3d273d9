//! Access control lists ("Pacemaker Explained", "Access Control Lists"): which parts of the CIB a user may read and
//! change (pure).
//!
//! [`Rights::for_user`] collects the permissions of a user and their groups. [`Rights::filter_readable`] filters a document, and
//! [`Rights::check`] verifies a change. Access is denied by default. Root and `hacluster` are unrestricted and have no
//! [`Rights`].

mod change;
mod command_line;
pub mod display;
mod documents;
mod hidden_elements;
mod permissions;
pub mod redaction;
mod references;

use crate::Config;
use crate::acl::{AclSubject, are_enforced};
use crate::dom::{Element, XPath};

pub use change::ForbiddenChange;
pub use command_line::RedactedCommand;
pub use documents::{redact_element, redact_json};
pub use hidden_elements::keep_hidden_members;
use permissions::{Permission, PermissionMap};
pub use references::new_secret_reference;

/// The gRPC metadata key by which root names the user whose ACLs are to apply (`CIB_user`).
pub const ACTING_USER_KEY: &str = "rota-user-bin";

/// Users to whom ACLs do not apply.
pub const UNRESTRICTED_USERS: [&str; 2] = ["root", "hacluster"];

/// The permissions from all of a user's roles.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Rights(Vec<Rule>);

#[derive(Clone, Debug, PartialEq)]
struct Rule {
    permission: Permission,
    target: Target,
}

/// The elements that a rule applies to, including their descendants.
#[derive(Clone, Debug, PartialEq)]
enum Target {
    XPath(XPath),
    Id(String),
    /// Elements of this name, with this attribute if one is named.
    Kind {
        name: String,
        attribute: Option<String>,
    },
}

impl Rights {
    /// The rights of a user with these groups. `None` means unrestricted: ACLs are disabled, or the user is root or
    /// `hacluster`.
    pub fn for_user(config: &Config, user: &str, groups: &[String]) -> Option<Self> {
        if UNRESTRICTED_USERS.contains(&user) || !are_enforced(config) {
            return None;
        }
        let matches_user = |subject: &&AclSubject| {
            let name = subject.name.as_ref().unwrap_or(&subject.id).as_str();
            if subject.is_group { groups.iter().any(|group| group == name) } else { name == user }
        };
        let subjects = config.acls.subjects.iter().filter(matches_user);
        let roles = subjects.flat_map(|subject| &subject.roles);
        let roles = roles.filter_map(|id| config.acls.roles.iter().find(|role| role.id == *id));
        Some(Self(
            roles.flat_map(|role| &role.permissions).filter_map(|p| Rule::parse(p)).collect(),
        ))
    }

    /// The readable part of a document, if any. A hidden element with readable descendants keeps its name and id,
    /// provided that it is still valid.
    pub fn filter_readable(&self, document: &Element) -> Option<Element> {
        let mut readable = PermissionMap::new(self, document).filter_readable(document)?;
        hidden_elements::remove_incomplete(&mut readable);
        Some(readable)
    }

    /// Whether the user may read the whole document.
    pub fn can_read_all(&self, document: &Element) -> bool {
        PermissionMap::new(self, document).all(|permission| permission != Permission::Deny)
    }

    /// Whether the user may change the whole document, which makes them an administrator.
    pub fn can_write_all(&self, document: &Element) -> bool {
        PermissionMap::new(self, document).all(|permission| permission == Permission::Write)
    }

    /// Whether no role of the user permits any change.
    pub fn is_read_only(&self) -> bool {
        self.0.iter().all(|rule| rule.permission != Permission::Write)
    }

    /// Checks that the user may change `before` into `after`.
    ///
    /// # Errors
    /// [`ForbiddenChange`], with the first element that the user may not change.
    pub fn check(&self, before: &Element, after: &Element) -> Result<(), ForbiddenChange> {
        change::check(
            (before, &PermissionMap::new(self, before)),
            (after, &PermissionMap::new(self, after)),
        )
    }
}

impl Rule {
    /// Parses an `acl_permission`. A deny with an invalid target denies everything, so that a typo exposes nothing.
    fn parse(pairs: &[(crate::Text, crate::Text)]) -> Option<Self> {
        let get = |name: &str| {
            pairs.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
        };
        let permission = match get("kind")? {
            "read" => Permission::Read,
            "write" => Permission::Write,
            _ => Permission::Deny,
        };
        let target = match (get("xpath"), get("reference"), get("object-type")) {
            (Some(xpath), _, _) => XPath::parse(xpath).map(Target::XPath),
            (_, Some(id), _) => Some(Target::Id(id.to_owned())),
            (_, _, Some(name)) => {
                let attribute = get("attribute").map(str::to_owned);
                Some(Target::Kind { name: name.to_owned(), attribute })
            }
            _ => None,
        };
        match target {
            Some(target) => Some(Self { permission, target }),
            None if permission == Permission::Deny => {
                let everything = Target::Kind { name: "cib".to_owned(), attribute: None };
                Some(Self { permission, target: everything })
            }
            None => None,
        }
    }
}
