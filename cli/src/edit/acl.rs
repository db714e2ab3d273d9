//! `rota acl …`: access control lists.

use rota_cib::acl::{AclRole, AclSubject, are_enforced};
use rota_cib::{Config, Text};
use rota_tree::XPath;

use super::property;
use super::resource::check_new_id;
use super::verb::{Needs, Verb};
use super::work::{Format, Work};
use crate::error::UserError;

/// The `rota acl` commands.
pub(super) const VERBS: &[Verb] = &[
    Verb::question(
        "acl [config|show]",
        "[--output-format FORMAT]",
        "Show roles, users and groups",
        config,
    ),
    Verb::edit("acl enable", "", "Enforce ACLs", |work, _| {
        property::set(work, &["enable-acl=true"])
    })
    .needing(Needs::Nothing),
    Verb::edit("acl disable", "", "Stop enforcing ACLs", |work, _| {
        property::set(work, &["enable-acl=false"])
    })
    .needing(Needs::Nothing),
    Verb::edit(
        "acl role create",
        "ROLE [description=TEXT] [((read | write | deny) (xpath QUERY | id ID))…]",
        "Create a role with permissions",
        create_role,
    ),
    Verb::edit("acl role delete|remove", "ROLE", "Delete a role and its assignments", delete_role),
    Verb::edit(
        "acl role assign",
        "ROLE [to] [user | group] NAME",
        "Assign a role to a user or group",
        assign,
    ),
    Verb::edit(
        "acl role unassign",
        "ROLE [from] [user | group] NAME",
        "Remove a role from a user or group",
        unassign,
    ),
    Verb::edit("acl user create", "USER [ROLE…]", "Give roles to a system user", |w, words| {
        create_subject(w, words, Kind::User)
    }),
    Verb::edit("acl user delete|remove", "USER", "Delete a user's ACL entry", |work, words| {
        delete_subject(work, words, Kind::User)
    }),
    Verb::edit(
        "acl group create",
        "GROUP [ROLE…]",
        "Give roles to a system group",
        |work, words| create_subject(work, words, Kind::Group),
    ),
    Verb::edit("acl group delete|remove", "GROUP", "Delete a group's ACL entry", |work, words| {
        delete_subject(work, words, Kind::Group)
    }),
    Verb::edit(
        "acl permission add",
        "ROLE ((read | write | deny) (xpath QUERY | id ID))…",
        "Add permissions to a role",
        add_permissions,
    ),
    Verb::edit(
        "acl permission delete|remove",
        "PERMISSION",
        "Delete a permission",
        delete_permission,
    ),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    User,
    Group,
}

impl Kind {
    fn word(self) -> &'static str {
        match self {
            Self::User => "user",
            Self::Group => "group",
        }
    }
}

fn role<'c>(config: &'c mut Config, id: &str) -> Result<&'c mut AclRole, UserError> {
    let roles = &mut config.acls.roles;
    match roles.iter().position(|role| role.id == id) {
        Some(at) => Ok(&mut roles[at]),
        None => Err(UserError::not_found("role", id, roles.iter().map(|role| role.id.as_str()))),
    }
}

/// Adds `read xpath QUERY`, `write id ID` … to a role.
fn permit(work: &mut Work<'_>, id: &str, words: &[&str]) -> Result<(), UserError> {
    let mut ids = work.ids();
    let (triples, rest) = words.as_chunks::<3>();
    if !rest.is_empty() {
        return Err(UserError::Form);
    }
    let mut permissions = Vec::new();
    for [kind, scope, what] in triples {
        if !matches!(*kind, "read" | "write" | "deny") {
            return Err(UserError::refused(
                format!("'{kind}' is not a valid permission"),
                "give read, write or deny",
            ));
        }
        let scope = match *scope {
            "xpath" if XPath::parse(what).is_none() => {
                return Err(UserError::refused(
                    format!("'{what}' is not a valid XPath"),
                    "write something like /cib or //nvpair[@name='target-role']",
                ));
            }
            "xpath" => "xpath",
            "id" => {
                if !work.ids().has(what) {
                    return Err(UserError::refused(
                        format!("no configuration element has the id '{what}'"),
                        "'rota cib query' shows the existing ids",
                    ));
                }
                "reference"
            }
            other => {
                return Err(UserError::refused(
                    format!("'{other}' is not a valid scope"),
                    "give xpath or id",
                ));
            }
        };
        let own: Text = ids.fresh(&format!("{id}-{kind}"));
        let pairs = [("id", own.as_str()), ("kind", *kind), (scope, *what)];
        permissions.push(pairs.map(|(name, value)| (name.into(), value.into())).to_vec());
    }
    role(&mut work.config, id)?.permissions.extend(permissions);
    Ok(())
}

fn create_role(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let Some((&id, mut words)) = words.split_first() else { return Err(UserError::Form) };
    check_new_id(id, &work.ids())?;
    let mut description = None;
    if let Some(text) = words.first().and_then(|word| word.strip_prefix("description=")) {
        description = Some(text.into());
        words = &words[1..];
    }
    work.config.acls.roles.push(AclRole { id: id.into(), description, permissions: Vec::new() });
    permit(work, id, words)
}

fn delete_role(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let [id] = words else { return Err(UserError::Form) };
    role(&mut work.config, id)?;
    let acls = &mut work.config.acls;
    acls.roles.retain(|role| role.id != *id);
    acls.subjects.iter_mut().for_each(|subject| subject.roles.retain(|role| role != id));
    Ok(())
}

fn add_permissions(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let Some((id, words)) = words.split_first().filter(|(_, words)| !words.is_empty()) else {
        return Err(UserError::Form);
    };
    role(&mut work.config, id)?;
    permit(work, id, words)
}

fn delete_permission(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let [id] = words else { return Err(UserError::Form) };
    let is_it = |pairs: &Vec<(Text, Text)>| pairs.iter().any(|(n, v)| n == "id" && v == id);
    let all = work.config.acls.roles.iter().flat_map(|role| &role.permissions).flatten();
    let ids: Vec<Text> = all.filter(|(name, _)| name == "id").map(|(_, id)| id.clone()).collect();
    if !ids.iter().any(|known| known == id) {
        return Err(UserError::not_found("permission", id, ids.iter().map(Text::as_str)));
    }
    work.config.acls.roles.iter_mut().for_each(|role| role.permissions.retain(|p| !is_it(p)));
    Ok(())
}

fn create_subject(work: &mut Work<'_>, words: &[&str], kind: Kind) -> Result<(), UserError> {
    let Some((name, roles)) = words.split_first() else { return Err(UserError::Form) };
    check_new_id(name, &work.ids())?;
    roles.iter().try_for_each(|id| role(&mut work.config, id).map(drop))?;
    work.config.acls.subjects.push(AclSubject {
        is_group: kind == Kind::Group,
        id: (*name).into(),
        name: None,
        roles: roles.iter().map(|id| (*id).into()).collect(),
    });
    Ok(())
}

fn delete_subject(work: &mut Work<'_>, words: &[&str], kind: Kind) -> Result<(), UserError> {
    let [name] = words else { return Err(UserError::Form) };
    let at = position(&work.config, name, Some(kind))?;
    work.config.acls.subjects.remove(at);
    Ok(())
}

/// The index of a user or group. Without `kind`, a user takes precedence.
fn position(config: &Config, name: &str, kind: Option<Kind>) -> Result<usize, UserError> {
    let subjects = &config.acls.subjects;
    let find = |kind: Kind| {
        subjects.iter().position(|s| s.id == name && s.is_group == (kind == Kind::Group))
    };
    let found = match kind {
        Some(kind) => find(kind),
        None => find(Kind::User).or_else(|| find(Kind::Group)),
    };
    let word = kind.map_or("user or group", Kind::word);
    let known = subjects.iter().map(|subject| subject.id.as_str());
    found.ok_or_else(|| UserError::not_found(word, name, known))
}

/// Parses `ROLE [to | from] [user | group] NAME` into the role and the subject's index.
fn pair<'w>(
    work: &mut Work<'_>,
    words: &[&'w str],
    between: &str,
) -> Result<(&'w str, usize), UserError> {
    let Some((id, rest)) = words.split_first() else { return Err(UserError::Form) };
    let rest = rest.strip_prefix(&[between]).unwrap_or(rest);
    let (kind, name) = match rest {
        ["user", name] => (Some(Kind::User), name),
        ["group", name] => (Some(Kind::Group), name),
        [name] => (None, name),
        _ => return Err(UserError::Form),
    };
    role(&mut work.config, id)?;
    Ok((id, position(&work.config, name, kind)?))
}

fn assign(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let (id, at) = pair(work, words, "to")?;
    let subject = &mut work.config.acls.subjects[at];
    if subject.roles.iter().any(|role| role == id) {
        let advice = "'rota acl' shows the assigned roles";
        return Err(UserError::refused(
            format!("'{}' has the role '{id}' already", subject.id),
            advice,
        ));
    }
    subject.roles.push(id.into());
    Ok(())
}

fn unassign(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let (id, at) = pair(work, words, "from")?;
    let subject = &mut work.config.acls.subjects[at];
    let before = subject.roles.len();
    subject.roles.retain(|role| role != id);
    if subject.roles.len() == before {
        let known = subject.roles.iter().map(Text::as_str);
        return Err(UserError::not_found("assigned role", id, known));
    }
    Ok(())
}

/// `rota acl config`
pub(super) fn config(work: &mut Work<'_>, _: &[&str]) -> Result<(), UserError> {
    work.format(&[Format::Text])?;
    let config = work.config.clone();
    work.line(match are_enforced(&config) {
        true => "ACLs are enabled",
        false => "ACLs are disabled, run 'rota acl enable' to enable",
    });
    work.line("");
    for subject in &config.acls.subjects {
        let kind = if subject.is_group { "Group" } else { "User" };
        work.line(format!("{kind}: {}", subject.name.as_ref().unwrap_or(&subject.id)));
        let roles: Vec<&str> = subject.roles.iter().map(Text::as_str).collect();
        work.line(format!("  Roles: {}", roles.join(" ")));
    }
    for role in &config.acls.roles {
        work.line(format!("Role: {}", role.id));
        if let Some(description) = &role.description {
            work.line(format!("  Description: {description}"));
        }
        for pairs in &role.permissions {
            let get = |name: &str| {
                pairs.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
            };
            let what = [("xpath", "xpath"), ("reference", "id"), ("object-type", "tag")];
            let what = what.iter().find_map(|(name, word)| Some(format!("{word} {}", get(name)?)));
            let (kind, id) = (get("kind").unwrap_or_default(), get("id").unwrap_or_default());
            work.line(format!("  Permission: {kind} {} ({id})", what.unwrap_or_default()));
        }
    }
    Ok(())
}
