//! Exports alerts and ACLs as commands.

use rota_cib::acl::{AclRole, AclSubject, Alert, Recipient};
use rota_cib::nvset::NvSet;
use rota_cib::{Config, Text};

use super::{
    ExportedParameters, command_line, command_line_with_secrets, conditional_set_comments,
    meta_args, not_exported_comment, optional_arg,
};

/// The commands that recreate all alerts and their recipients.
pub(in super::super) fn export_alerts(config: &Config, show_secrets: bool) -> Vec<String> {
    config.alerts.iter().flat_map(|one| export_alert(one, show_secrets)).collect()
}

fn export_alert(alert: &Alert, show_secrets: bool) -> Vec<String> {
    let attributes = [
        optional_arg("path", Some(&alert.path)),
        optional_arg("id", Some(&alert.id)),
        optional_arg("description", alert.description.as_ref()),
    ];
    let prefix = ["alert", "create", "--force", "--"].map(str::to_owned).to_vec();
    let prefix = [prefix, attributes.into_iter().flatten().collect()].concat();
    let mut lines =
        command_with_options(prefix, &alert.id, [&alert.parameters, &alert.meta], show_secrets);
    if alert.select.is_some() {
        lines.push(not_exported_comment(&alert.id, "its event filter"));
    }
    lines.extend(
        alert.recipients.iter().flat_map(|to| export_recipient(&alert.id, to, show_secrets)),
    );
    lines
}

fn export_recipient(alert: &Text, recipient: &Recipient, show_secrets: bool) -> Vec<String> {
    let attributes = [
        optional_arg("value", Some(&recipient.value)),
        optional_arg("id", Some(&recipient.id)),
        optional_arg("description", recipient.description.as_ref()),
    ];
    let prefix = ["alert", "recipient", "add", "--force", "--", alert].map(str::to_owned).to_vec();
    let prefix = [prefix, attributes.into_iter().flatten().collect()].concat();
    command_with_options(
        prefix,
        &recipient.id,
        [&recipient.parameters, &recipient.meta],
        show_secrets,
    )
}

fn command_with_options(
    prefix: Vec<String>,
    id: &str,
    [parameters, meta]: [&[NvSet]; 2],
    show_secrets: bool,
) -> Vec<String> {
    let ExportedParameters { public_args: public, secret_args: secret } =
        ExportedParameters::from_sets(id, parameters, show_secrets);
    let keyword = (!public.is_empty() || !secret.is_empty()).then(|| "options".to_owned());
    let args = [prefix, keyword.into_iter().chain(public).collect()].concat();
    let text = command_line_with_secrets(id, &args, show_secrets)
        + &secret
        + &meta_args(id, meta, show_secrets);
    [vec![text], conditional_set_comments(id, &[parameters, meta])].concat()
}

/// The commands that recreate all ACL roles, users and groups.
pub(super) fn export_acls(config: &Config) -> Vec<String> {
    let roles = config.acls.roles.iter().flat_map(export_role);
    roles.chain(config.acls.subjects.iter().map(export_subject)).collect()
}

fn export_role(role: &AclRole) -> Vec<String> {
    let mut lines = Vec::new();
    let mut args = ["acl", "role", "create", &role.id].map(str::to_owned).to_vec();
    args.extend(optional_arg("description", role.description.as_ref()));
    for permission in &role.permissions {
        let get = |name: &str| {
            let found = permission.iter().find(|(known, _)| known == name);
            found.map(|(_, value)| value.to_string())
        };
        let scope = match (get("xpath"), get("reference")) {
            (Some(query), None) => Some(["xpath".to_owned(), query]),
            (None, Some(id)) => Some(["id".to_owned(), id]),
            _ => None,
        };
        // A permission that is limited to one attribute has no command syntax, and is not exported.
        match (get("kind"), scope.filter(|_| get("attribute").is_none())) {
            (Some(kind), Some(scope)) => {
                args.push(kind);
                args.extend(scope);
            }
            _ => lines
                .push(not_exported_comment(&role.id, "a permission by type or for an attribute")),
        }
    }
    lines.insert(0, command_line(args));
    lines
}

fn export_subject(subject: &AclSubject) -> String {
    let kind = if subject.is_group { "group" } else { "user" };
    let name = subject.name.as_ref().unwrap_or(&subject.id);
    let args = ["acl", kind, "create", name].map(str::to_owned).to_vec();
    command_line([args, subject.roles.iter().map(ToString::to_string).collect()].concat())
}
