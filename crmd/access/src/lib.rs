//! Access rules ("Pacemaker Explained", chapter "Access Control Lists"): what somebody may see of the
//! CIB, and what they may change in it (pure).
//!
//! [`Rights::of`] gathers what the roles of a user and their groups say; [`Rights::visible`] leaves out
//! what they must not see, [`Rights::check`] says what they must not change. Nothing is allowed that no
//! rule allows. Root and `hacluster` have no [`Rights`], for they need none.

mod change;
mod marks;
pub mod veil;
mod whole;

use rota_cib::Config;
use rota_cib::acl::{AclSubject, are_enforced};
use rota_tree::{Element, XPath};

pub use change::Forbidden;
use marks::{Marks, Permission};
pub use whole::keep_hidden_members;

/// The gRPC metadata key by which root names the user whose ACLs are to apply (`CIB_user`).
pub const ACTING_USER_KEY: &str = "rota-user-bin";

/// Users whom no rule binds.
pub const UNRESTRICTED_USERS: [&str; 2] = ["root", "hacluster"];

/// What the roles of somebody say.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Rights(Vec<Rule>);

#[derive(Clone, Debug, PartialEq)]
struct Rule {
    permission: Permission,
    target: Target,
}

/// Which elements a rule is about; all inside belong to them.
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
    /// The rights of a user with these groups; none if no rule binds them: rules are not enforced, or
    /// they are root or `hacluster`.
    pub fn of(config: &Config, user: &str, groups: &[String]) -> Option<Self> {
        if UNRESTRICTED_USERS.contains(&user) || !are_enforced(config) {
            return None;
        }
        let is_meant = |subject: &&AclSubject| {
            let name = subject.name.as_ref().unwrap_or(&subject.id).as_str();
            if subject.is_group { groups.iter().any(|group| group == name) } else { name == user }
        };
        let subjects = config.acls.subjects.iter().filter(is_meant);
        let roles = subjects.flat_map(|subject| &subject.roles);
        let roles = roles.filter_map(|id| config.acls.roles.iter().find(|role| role.id == *id));
        Some(Self(roles.flat_map(|role| &role.permissions).filter_map(|p| Rule::read(p)).collect()))
    }

    /// What they may see of a document; none if that is nothing. Of an element that is hidden, with
    /// something inside that is not, its name and id remain, where these make an element.
    pub fn visible(&self, document: &Element) -> Option<Element> {
        let mut seen = Marks::of(self, document).visible(document)?;
        whole::leave_out_shells(&mut seen);
        Some(seen)
    }

    /// Whether they may see all of a document.
    pub fn see_all(&self, document: &Element) -> bool {
        Marks::of(self, document).all(|permission| permission != Permission::Deny)
    }

    /// Whether they may change all of a document: whoever may is an administrator.
    pub fn change_all(&self, document: &Element) -> bool {
        Marks::of(self, document).all(|permission| permission == Permission::Write)
    }

    /// Whether they may make the one document of the other.
    ///
    /// # Errors
    /// [`Forbidden`], with the first element that they may not touch.
    pub fn check(&self, before: &Element, after: &Element) -> Result<(), Forbidden> {
        change::check((before, &Marks::of(self, before)), (after, &Marks::of(self, after)))
    }
}

impl Rule {
    /// A permission as it stands in the configuration. One that cannot be understood denies all: what
    /// was meant to be hidden must not be seen because of a typing error.
    fn read(pairs: &[(rota_cib::Text, rota_cib::Text)]) -> Option<Self> {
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
