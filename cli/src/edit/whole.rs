//! `rota config` and `rota cluster verify`: show and check the whole configuration.

use std::collections::BTreeMap;

use rota_cib::Config;
use rota_cib::acl::AclRole;
use rota_cib::nvset::NvSet;
use rota_cib::options::{CLUSTER, find};
use rota_cib::validate::{Severity, validate};
use rota_status::votes;
use serde_json::{Value, json};

use super::resource::{operation_defaults, resource_defaults};
use super::sets::value;
use super::verb::Verb;
use super::work::Work;
use super::{acl, alert, cmd, constraint, json, property, show, stonith, tag};
use crate::document::difference::hide_secrets;
use crate::document::schema;
use crate::error::UserError;

/// The commands on the whole configuration.
pub(super) const VERBS: &[Verb] = &[
    Verb::question(
        "config [show]",
        "[--show-secrets] [--output-format FORMAT]",
        "Show the whole configuration (text, json or cmd)",
        config,
    ),
    Verb::question(
        "cluster verify",
        "[--full]",
        "Check the configuration for errors, and with --full for warnings",
        verify,
    ),
    Verb::question(
        "quorum config",
        "",
        "Show the number of votes and the no-quorum policy",
        quorum,
    ),
];

/// A section's heading and the function that prints it.
type Part = (&'static str, fn(&mut Work<'_>, &[&str]) -> Result<(), UserError>);

const PARTS: [Part; 11] = [
    ("", nodes),
    ("Resources:", show::resources),
    ("Fence devices:", show::devices),
    ("Fencing levels:", stonith::show_levels),
    ("", constraint::show_all),
    ("Resource defaults:", resource_defaults),
    ("Operation defaults:", operation_defaults),
    ("", property::config),
    ("Tags:", tag::config),
    ("", alerts),
    ("ACLs:", acls),
];

/// Node attributes and utilization, if any. Standby and maintenance appear here.
fn nodes(work: &mut Work<'_>, _: &[&str]) -> Result<(), UserError> {
    let has = |sets: &[NvSet]| sets.iter().any(|set| !set.pairs.is_empty());
    if work.config.nodes.iter().any(|node| has(&node.attributes)) {
        show::node_attributes(work, None)?;
    }
    if work.config.nodes.iter().any(|node| has(&node.utilization)) {
        show::node_utilization(work, None)?;
    }
    Ok(())
}

fn alerts(work: &mut Work<'_>, _: &[&str]) -> Result<(), UserError> {
    if work.config.alerts.is_empty() { Ok(()) } else { alert::config(work, &[]) }
}

fn acls(work: &mut Work<'_>, _: &[&str]) -> Result<(), UserError> {
    let acls = &work.config.acls;
    if acls.roles.is_empty() && acls.subjects.is_empty() { Ok(()) } else { acl::config(work, &[]) }
}

fn config(work: &mut Work<'_>, _: &[&str]) -> Result<(), UserError> {
    let secrets = work.has("--show-secrets");
    if work.for_programs(|config| as_json(config, secrets), |config| cmd::all(config, secrets))? {
        return Ok(());
    }
    let names: Vec<&str> = work.config.nodes.iter().map(|node| node.uname.as_str()).collect();
    let names = names.join(" ");
    work.line(format!("Nodes:\n  {names}"));
    for (heading, show) in PARTS {
        let before = std::mem::take(&mut work.out.text);
        show(work, &[])?;
        let part = std::mem::replace(&mut work.out.text, before);
        if part.is_empty() {
            continue;
        }
        work.line("");
        if !heading.is_empty() {
            work.line(heading);
        }
        let indent = if heading.is_empty() { "" } else { "  " };
        part.lines().for_each(|line| work.line(format!("{indent}{line}").trim_end()));
    }
    Ok(())
}

/// Each part has the format of its own `config` command.
fn as_json(config: &Config, secrets: bool) -> Value {
    let role = |role: &AclRole| {
        let permissions =
            role.permissions.iter().map(|pairs| BTreeMap::from_iter(pairs.iter().cloned()));
        json!({ "id": role.id, "description": role.description, "permissions": Vec::from_iter(permissions) })
    };
    let subjects = |is_group: bool| -> Value {
        let found = config.acls.subjects.iter().filter(|subject| subject.is_group == is_group);
        found
            .map(
                |subject| json!({ "id": subject.id, "name": subject.name, "roles": subject.roles }),
            )
            .collect()
    };
    let mut all = json!({
        "nodes": json::nodes(config)["nodes"],
        "properties": json::sets(&config.properties),
        "resource_defaults": json::sets(&config.rsc_defaults),
        "operation_defaults": json::sets(&config.op_defaults),
        "templates": Value::from_iter(config.templates.iter().map(json::primitive)),
        "resources": json::resources(config.resources.iter()),
        "constraints": constraint::json::constraints(config.constraints.iter()),
        "fencing_levels": json::levels(config),
        "tags": json::tags(config)["tags"],
        "alerts": Value::from_iter(config.alerts.iter().map(alert::as_json)),
        "acl_roles": Value::from_iter(config.acls.roles.iter().map(role)),
        "acl_users": subjects(false),
        "acl_groups": subjects(true),
    });
    if !secrets {
        hide_secrets(&mut all);
    }
    all
}

fn quorum(work: &mut Work<'_>, _: &[&str]) -> Result<(), UserError> {
    let count = work.config.nodes.len();
    let policy = find(CLUSTER, "no-quorum-policy");
    let default = policy.map(|known| known.default).unwrap_or_default();
    let policy = value(&work.config.properties, "no-quorum-policy").map_or(default, |set| set);
    let policy = policy.to_owned();
    let (voters, majority) = (votes::voters(count), votes::majority(count));
    work.line(format!("Nodes: {count}; {voters} vote, and quorum needs {majority}"));
    if voters == 2 {
        work.line("One node continues alone after the other has left or is fenced");
    }
    work.line(format!("Without quorum: no-quorum-policy={policy}"));
    Ok(())
}

fn verify(work: &mut Work<'_>, _: &[&str]) -> Result<(), UserError> {
    let (errors, odd): (Vec<_>, Vec<_>) =
        validate(&work.config).into_iter().partition(|one| one.severity == Severity::Error);
    let odd = odd.iter().map(ToString::to_string);
    let zone = rota_settings::system_zone();
    let odd = odd.chain(rota_fencing::config::unmatched_target_warnings(
        &work.config,
        work.context.now,
        &zone,
    ));
    let odd: Vec<String> = odd.chain(super::pointless::all(&work.config)).collect();
    if let Some(warning) = unfenced(work.context.cib, work.context.now) {
        work.remark(format!("warning: {warning}"));
    }
    if work.has("--full") {
        odd.iter().for_each(|finding| work.remark(format!("warning: {finding}")));
    } else if !odd.is_empty() {
        work.remark(format!("{} warnings; --full shows them", odd.len()));
    }
    let violations = schema::violations(&schema::tree(&work.config));
    let errors: Vec<String> = errors.iter().map(ToString::to_string).chain(violations).collect();
    if errors.is_empty() {
        return Ok(());
    }
    let errors: String = errors.iter().map(|finding| format!("\n  {finding}")).collect();
    Err(UserError::refused(
        format!("the configuration is invalid:{errors}\n"),
        "fix these errors, then verify again",
    ))
}

/// A warning if there are resources but no means of fencing. Pacemaker treats that as an error and starts nothing.
pub fn unfenced(cib: &rota_cib::Cib, now: rota_ids::WallTime) -> Option<&'static str> {
    let has_services = !cib.config.resources.is_empty();
    (has_services && rota_policy::lacks_fencer(cib, now, &rota_settings::system_zone()))
        .then_some(rota_status::NO_FENCER)
}
