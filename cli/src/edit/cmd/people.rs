//! Exports alerts and ACLs as commands.

use rota_cib::acl::{AclRole, AclSubject, Alert, Recipient};
use rota_cib::nvset::NvSet;
use rota_cib::{Config, Text};

use super::{Parameters, after, conditional, line, not_written, option, pairs, quoted};

/// Alerts and their recipients.
pub(super) fn alerts(config: &Config, secrets: bool) -> Vec<String> {
    config.alerts.iter().flat_map(|one| alert(one, secrets)).collect()
}

fn alert(one: &Alert, secrets: bool) -> Vec<String> {
    let own = [
        option("path", Some(&one.path)),
        option("id", Some(&one.id)),
        option("description", one.description.as_ref()),
    ];
    let begin = ["alert", "create", "--force", "--"].map(str::to_owned).to_vec();
    let begin = [begin, own.into_iter().flatten().collect()].concat();
    let mut lines = with_options(begin, &one.id, [&one.parameters, &one.meta], secrets);
    if one.select.is_some() {
        lines.push(not_written(&one.id, "its event filter"));
    }
    lines.extend(one.recipients.iter().flat_map(|to| recipient(&one.id, to, secrets)));
    lines
}

fn recipient(alert: &Text, one: &Recipient, secrets: bool) -> Vec<String> {
    let own = [
        option("value", Some(&one.value)),
        option("id", Some(&one.id)),
        option("description", one.description.as_ref()),
    ];
    let begin = ["alert", "recipient", "add", "--force", "--", alert].map(str::to_owned).to_vec();
    let begin = [begin, own.into_iter().flatten().collect()].concat();
    with_options(begin, &one.id, [&one.parameters, &one.meta], secrets)
}

fn with_options(
    begin: Vec<String>,
    id: &str,
    [parameters, meta]: [&[NvSet]; 2],
    secrets: bool,
) -> Vec<String> {
    let Parameters { open, hidden } = Parameters::of(id, parameters, secrets);
    let keyword = (!open.is_empty() || !hidden.is_empty()).then(|| "options".to_owned());
    let mut text = line([begin, keyword.into_iter().chain(open).collect()].concat()) + &hidden;
    let meta_words = after("meta", pairs(meta));
    if !meta_words.is_empty() {
        text = format!("{text} {}", quoted(&meta_words));
    }
    [vec![text], conditional(id, &[parameters, meta])].concat()
}

/// Roles, users and groups.
pub(super) fn acls(config: &Config) -> Vec<String> {
    let roles = config.acls.roles.iter().flat_map(role);
    roles.chain(config.acls.subjects.iter().map(subject)).collect()
}

fn role(one: &AclRole) -> Vec<String> {
    let mut lines = Vec::new();
    let mut words = ["acl", "role", "create", &one.id].map(str::to_owned).to_vec();
    words.extend(option("description", one.description.as_ref()));
    for permission in &one.permissions {
        let get = |name: &str| {
            let found = permission.iter().find(|(known, _)| known == name);
            found.map(|(_, value)| value.to_string())
        };
        let scope = match (get("xpath"), get("reference")) {
            (Some(query), None) => Some(["xpath".to_owned(), query]),
            (None, Some(id)) => Some(["id".to_owned(), id]),
            _ => None,
        };
        // A permission may be limited to one attribute.
        match (get("kind"), scope.filter(|_| get("attribute").is_none())) {
            (Some(kind), Some(scope)) => {
                words.push(kind);
                words.extend(scope);
            }
            _ => lines.push(not_written(&one.id, "a permission by type or for an attribute")),
        }
    }
    lines.insert(0, line(words));
    lines
}

fn subject(one: &AclSubject) -> String {
    let kind = if one.is_group { "group" } else { "user" };
    let name = one.name.as_ref().unwrap_or(&one.id);
    let words = ["acl", kind, "create", name].map(str::to_owned).to_vec();
    line([words, one.roles.iter().map(ToString::to_string).collect()].concat())
}
