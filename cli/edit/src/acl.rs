//! `rota acl …`: access control lists.

use rota_cib::acl::{AclRole, AclSubject, are_enforced};
use rota_cib::dom::XPath;
use rota_cib::{Config, Text};

use super::command::{CibCommand, CibScope};
use super::property;
use super::resource::check_new_id;
use super::session::{EditSession, OutputFormat};
use crate::error::UserError;

/// The `rota acl` commands.
pub(super) const CIB_COMMANDS: &[CibCommand] = &[
    CibCommand::query(
        "acl [config|show]",
        "[--output-format FORMAT]",
        "Show roles, users and groups",
        show_acls,
    ),
    CibCommand::edit("acl enable", "", "Enforce ACLs", |session, _| {
        property::set_properties(session, &["enable-acl=true"])
    })
    .with_cib_scope(CibScope::Nothing),
    CibCommand::edit("acl disable", "", "Stop enforcing ACLs", |session, _| {
        property::set_properties(session, &["enable-acl=false"])
    })
    .with_cib_scope(CibScope::Nothing),
    CibCommand::edit(
        "acl role create",
        "ROLE [description=TEXT] [((read | write | deny) (xpath QUERY | id ID))…]",
        "Create a role with permissions",
        create_role,
    ),
    CibCommand::edit(
        "acl role delete|remove",
        "ROLE",
        "Delete a role and its assignments",
        delete_role,
    ),
    CibCommand::edit(
        "acl role assign",
        "ROLE [to] [user | group] NAME",
        "Assign a role to a user or group",
        assign_role,
    ),
    CibCommand::edit(
        "acl role unassign",
        "ROLE [from] [user | group] NAME",
        "Remove a role from a user or group",
        unassign_role,
    ),
    CibCommand::edit(
        "acl user create",
        "USER [ROLE…]",
        "Give roles to a system user",
        |w, args| create_subject(w, args, SubjectKind::User),
    ),
    CibCommand::edit(
        "acl user delete|remove",
        "USER",
        "Delete a user's ACL entry",
        |session, args| delete_subject(session, args, SubjectKind::User),
    ),
    CibCommand::edit(
        "acl group create",
        "GROUP [ROLE…]",
        "Give roles to a system group",
        |session, args| create_subject(session, args, SubjectKind::Group),
    ),
    CibCommand::edit(
        "acl group delete|remove",
        "GROUP",
        "Delete a group's ACL entry",
        |session, args| delete_subject(session, args, SubjectKind::Group),
    ),
    CibCommand::edit(
        "acl permission add",
        "ROLE ((read | write | deny) (xpath QUERY | id ID))…",
        "Add permissions to a role",
        add_permissions,
    ),
    CibCommand::edit(
        "acl permission delete|remove",
        "PERMISSION",
        "Delete a permission",
        delete_permission,
    ),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum SubjectKind {
    User,
    Group,
}

impl SubjectKind {
    fn as_str(self) -> &'static str {
        match self {
            Self::User => "user",
            Self::Group => "group",
        }
    }
}

fn role_mut<'c>(config: &'c mut Config, id: &str) -> Result<&'c mut AclRole, UserError> {
    let roles = &mut config.acls.roles;
    match roles.iter().position(|role| role.id == id) {
        Some(at) => Ok(&mut roles[at]),
        None => Err(UserError::not_found("role", id, roles.iter().map(|role| role.id.as_str()))),
    }
}

/// Parses permissions such as `read xpath QUERY` or `write id ID`, and adds them to a role.
fn append_permissions(
    session: &mut EditSession<'_>,
    id: &str,
    args: &[&str],
) -> Result<(), UserError> {
    let mut ids = session.id_allocator();
    let (triples, rest) = args.as_chunks::<3>();
    if !rest.is_empty() {
        return Err(UserError::Form);
    }
    let mut permissions = Vec::new();
    for [kind, scope, target] in triples {
        if !matches!(*kind, "read" | "write" | "deny") {
            return Err(UserError::refused(
                format!("'{kind}' is not a valid permission"),
                "give read, write or deny",
            ));
        }
        let scope = match *scope {
            "xpath" if XPath::parse(target).is_none() => {
                return Err(UserError::refused(
                    format!("'{target}' is not a valid XPath"),
                    "write something like /cib or //nvpair[@name='target-role']",
                ));
            }
            "xpath" => "xpath",
            "id" => {
                if !session.id_allocator().is_used(target) {
                    return Err(UserError::refused(
                        format!("no configuration element has the id '{target}'"),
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
        let permission_id: Text = ids.generate(&format!("{id}-{kind}"));
        let pairs = [("id", permission_id.as_str()), ("kind", *kind), (scope, *target)];
        permissions.push(pairs.map(|(name, value)| (name.into(), value.into())).to_vec());
    }
    role_mut(&mut session.config, id)?.permissions.extend(permissions);
    Ok(())
}

fn create_role(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let Some((&id, mut args)) = args.split_first() else { return Err(UserError::Form) };
    check_new_id(id, &session.id_allocator())?;
    let mut description = None;
    if let Some(text) = args.first().and_then(|label| label.strip_prefix("description=")) {
        description = Some(text.into());
        args = &args[1..];
    }
    session.config.acls.roles.push(AclRole { id: id.into(), description, permissions: Vec::new() });
    append_permissions(session, id, args)
}

fn delete_role(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let [id] = args else { return Err(UserError::Form) };
    role_mut(&mut session.config, id)?;
    let acls = &mut session.config.acls;
    acls.roles.retain(|role| role.id != *id);
    acls.subjects.iter_mut().for_each(|subject| subject.roles.retain(|role| role != id));
    Ok(())
}

fn add_permissions(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let Some((id, args)) = args.split_first().filter(|(_, args)| !args.is_empty()) else {
        return Err(UserError::Form);
    };
    role_mut(&mut session.config, id)?;
    append_permissions(session, id, args)
}

fn delete_permission(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let [id] = args else { return Err(UserError::Form) };
    let is_match = |pairs: &Vec<(Text, Text)>| pairs.iter().any(|(n, v)| n == "id" && v == id);
    let all = session.config.acls.roles.iter().flat_map(|role| &role.permissions).flatten();
    let ids: Vec<Text> = all.filter(|(name, _)| name == "id").map(|(_, id)| id.clone()).collect();
    if !ids.iter().any(|known| known == id) {
        return Err(UserError::not_found("permission", id, ids.iter().map(Text::as_str)));
    }
    session.config.acls.roles.iter_mut().for_each(|role| role.permissions.retain(|p| !is_match(p)));
    Ok(())
}

fn create_subject(
    session: &mut EditSession<'_>,
    args: &[&str],
    kind: SubjectKind,
) -> Result<(), UserError> {
    let Some((name, roles)) = args.split_first() else { return Err(UserError::Form) };
    check_new_id(name, &session.id_allocator())?;
    roles.iter().try_for_each(|id| role_mut(&mut session.config, id).map(drop))?;
    session.config.acls.subjects.push(AclSubject {
        is_group: kind == SubjectKind::Group,
        id: (*name).into(),
        name: None,
        roles: roles.iter().map(|id| (*id).into()).collect(),
    });
    Ok(())
}

fn delete_subject(
    session: &mut EditSession<'_>,
    args: &[&str],
    kind: SubjectKind,
) -> Result<(), UserError> {
    let [name] = args else { return Err(UserError::Form) };
    let at = subject_index(&session.config, name, Some(kind))?;
    session.config.acls.subjects.remove(at);
    Ok(())
}

/// The index of a user or group. Without `kind`, a user takes precedence.
fn subject_index(
    config: &Config,
    name: &str,
    kind: Option<SubjectKind>,
) -> Result<usize, UserError> {
    let subjects = &config.acls.subjects;
    let find = |kind: SubjectKind| {
        subjects.iter().position(|s| s.id == name && s.is_group == (kind == SubjectKind::Group))
    };
    let found = match kind {
        Some(kind) => find(kind),
        None => find(SubjectKind::User).or_else(|| find(SubjectKind::Group)),
    };
    let label = kind.map_or("user or group", SubjectKind::as_str);
    let known = subjects.iter().map(|subject| subject.id.as_str());
    found.ok_or_else(|| UserError::not_found(label, name, known))
}

/// Parses `ROLE [to | from] [user | group] NAME` into the role and the subject's index.
fn parse_assignment<'w>(
    session: &mut EditSession<'_>,
    args: &[&'w str],
    preposition: &str,
) -> Result<(&'w str, usize), UserError> {
    let Some((id, rest)) = args.split_first() else { return Err(UserError::Form) };
    let rest = rest.strip_prefix(&[preposition]).unwrap_or(rest);
    let (kind, name) = match rest {
        ["user", name] => (Some(SubjectKind::User), name),
        ["group", name] => (Some(SubjectKind::Group), name),
        [name] => (None, name),
        _ => return Err(UserError::Form),
    };
    role_mut(&mut session.config, id)?;
    Ok((id, subject_index(&session.config, name, kind)?))
}

fn assign_role(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let (id, at) = parse_assignment(session, args, "to")?;
    let subject = &mut session.config.acls.subjects[at];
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

fn unassign_role(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let (id, at) = parse_assignment(session, args, "from")?;
    let subject = &mut session.config.acls.subjects[at];
    let before = subject.roles.len();
    subject.roles.retain(|role| role != id);
    if subject.roles.len() == before {
        let known = subject.roles.iter().map(Text::as_str);
        return Err(UserError::not_found("assigned role", id, known));
    }
    Ok(())
}

/// `rota acl config`
pub(super) fn show_acls(session: &mut EditSession<'_>, _: &[&str]) -> Result<(), UserError> {
    session.output_format(&[OutputFormat::Text])?;
    let config = session.config.clone();
    session.write_line(match are_enforced(&config) {
        true => "ACLs are enabled",
        false => "ACLs are disabled, run 'rota acl enable' to enable",
    });
    session.write_line("");
    for subject in &config.acls.subjects {
        let kind = if subject.is_group { "Group" } else { "User" };
        session.write_line(format!("{kind}: {}", subject.name.as_ref().unwrap_or(&subject.id)));
        let roles: Vec<&str> = subject.roles.iter().map(Text::as_str).collect();
        session.write_line(format!("  Roles: {}", roles.join(" ")));
    }
    for role in &config.acls.roles {
        session.write_line(format!("Role: {}", role.id));
        if let Some(description) = &role.description {
            session.write_line(format!("  Description: {description}"));
        }
        for pairs in &role.permissions {
            let get = |name: &str| {
                pairs.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
            };
            let target = [("xpath", "xpath"), ("reference", "id"), ("object-type", "tag")];
            let target =
                target.iter().find_map(|(name, label)| Some(format!("{label} {}", get(name)?)));
            let (kind, id) = (get("kind").unwrap_or_default(), get("id").unwrap_or_default());
            session
                .write_line(format!("  Permission: {kind} {} ({id})", target.unwrap_or_default()));
        }
    }
    Ok(())
}
