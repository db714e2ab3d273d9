//! `rota config` and `rota cluster verify`: show and check the whole configuration.

use std::collections::BTreeMap;

use rota_cib::Config;
use rota_cib::acl::AclRole;
use rota_cib::nvset::NvSet;
use rota_cib::validate::{Severity, validate};
use rota_cib::zone::Zone;
use serde_json::{Value, json};

use super::command::CibCommand;
use super::resource::{operation_defaults, resource_defaults};
use super::session::EditSession;
use super::{acl, alert, constraint, desired, export, json, property, show, stonith, tag};
use crate::document::diff::redact_secrets;
use crate::document::schema;
use crate::error::UserError;

/// The commands on the whole configuration.
pub(super) const CIB_COMMANDS: &[CibCommand] = &[
    CibCommand::query(
        "config [show]",
        "[--show-secrets] [--output-format FORMAT]",
        "Show the whole configuration (text, json or cmd)",
        show_config,
    ),
    CibCommand::query(
        "cluster verify",
        "[--full]",
        "Check the configuration for errors, and with --full for warnings",
        verify_config,
    ),
];

/// A section's heading and the function that prints it.
type ConfigSection = (&'static str, fn(&mut EditSession<'_>, &[&str]) -> Result<(), UserError>);

const CONFIG_SECTIONS: [ConfigSection; 11] = [
    ("", show_node_section),
    ("Resources:", show::show_resources),
    ("Fence devices:", show::show_fence_devices),
    ("Fencing levels:", stonith::show_levels),
    ("", constraint::show_all),
    ("Resource defaults:", resource_defaults),
    ("Operation defaults:", operation_defaults),
    ("", property::show_properties),
    ("Tags:", tag::show_tags),
    ("", show_alert_section),
    ("ACLs:", show_acl_section),
];

/// Shows node attributes, which include standby and maintenance, and node utilization, if any are set.
fn show_node_section(session: &mut EditSession<'_>, _: &[&str]) -> Result<(), UserError> {
    let has = |sets: &[NvSet]| sets.iter().any(|set| !set.pairs.is_empty());
    if session.config.nodes.iter().any(|node| has(&node.attributes)) {
        show::show_node_attributes(session, None)?;
    }
    if session.config.nodes.iter().any(|node| has(&node.utilization)) {
        show::show_node_utilization(session, None)?;
    }
    Ok(())
}

fn show_alert_section(session: &mut EditSession<'_>, _: &[&str]) -> Result<(), UserError> {
    if session.config.alerts.is_empty() { Ok(()) } else { alert::show_alerts(session, &[]) }
}

fn show_acl_section(session: &mut EditSession<'_>, _: &[&str]) -> Result<(), UserError> {
    let acls = &session.config.acls;
    if acls.roles.is_empty() && acls.subjects.is_empty() {
        Ok(())
    } else {
        acl::show_acls(session, &[])
    }
}

fn show_config(session: &mut EditSession<'_>, _: &[&str]) -> Result<(), UserError> {
    let secrets = session.has_option("--show-secrets");
    let mut exported = session.config.clone();
    if session.args.value("--output-format") == Some("cmd") {
        (exported, session.outcome.messages) = desired::without_runtime_state(&exported)?;
    }
    if session.write_json_or_commands(
        |config| config_json(config, secrets),
        |_| export::export_config(&exported, secrets),
    )? {
        return Ok(());
    }
    let names: Vec<&str> = session.config.nodes.iter().map(|node| node.uname.as_str()).collect();
    let names = names.join(" ");
    session.write_line(format!("Nodes:\n  {names}"));
    for (heading, show) in CONFIG_SECTIONS {
        let before = std::mem::take(&mut session.outcome.text);
        show(session, &[])?;
        let part = std::mem::replace(&mut session.outcome.text, before);
        let part = if secrets { part } else { rota_cib::secret::redact_text(&part) };
        if part.is_empty() {
            continue;
        }
        session.write_line("");
        if !heading.is_empty() {
            session.write_line(heading);
        }
        let indent = if heading.is_empty() { "" } else { "  " };
        part.lines().for_each(|line| session.write_line(format!("{indent}{line}").trim_end()));
    }
    Ok(())
}

/// The whole configuration as JSON. Each section has the same format as in its own `config` command.
fn config_json(config: &Config, show_secrets: bool) -> Value {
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
        "nodes": json::nodes_json(config)["nodes"],
        "properties": json::nvsets_json(&property::shown_sets(config)),
        "resource_defaults": json::nvsets_json(&config.rsc_defaults),
        "operation_defaults": json::nvsets_json(&config.op_defaults),
        "templates": Value::from_iter(config.templates.iter().map(json::primitive_json)),
        "resources": json::resources_json(config.resources.iter()),
        "constraints": constraint::json::constraints_json(config.constraints.iter()),
        "fencing_levels": json::fencing_levels_json(config),
        "tags": json::tags_json(config)["tags"],
        "alerts": Value::from_iter(config.alerts.iter().map(alert::alert_json)),
        "acl_roles": Value::from_iter(config.acls.roles.iter().map(role)),
        "acl_users": subjects(false),
        "acl_groups": subjects(true),
    });
    if !show_secrets {
        redact_secrets(&mut all);
    }
    all
}

fn verify_config(session: &mut EditSession<'_>, _: &[&str]) -> Result<(), UserError> {
    let (errors, warnings): (Vec<_>, Vec<_>) =
        validate(&session.config).into_iter().partition(|one| one.severity == Severity::Error);
    let warnings = warnings.iter().map(ToString::to_string);
    let zone = session.context.zone;
    let warnings = warnings.chain(rota_fencing::config::unmatched_target_warnings(
        &session.config,
        session.context.now,
        zone,
    ));
    let warnings: Vec<String> = warnings
        .chain(super::lint::lint_config(&session.config))
        .chain(super::deployment_checks::unusable_settings(
            &session.config,
            session.context.now,
            zone,
        ))
        .collect();
    if let Some(warning) = no_fencing_warning(session.context.cib, session.context.now, zone) {
        session.add_message(format!("warning: {warning}"));
    }
    if session.has_option("--full") {
        warnings.iter().for_each(|finding| session.add_message(format!("warning: {finding}")));
    } else if !warnings.is_empty() {
        session.add_message(format!("{} warnings; --full shows them", warnings.len()));
    }
    let violations = schema::violations(&schema::config_to_element(&session.config));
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
pub fn no_fencing_warning(
    cib: &rota_cib::Cib,
    now: rota_types::WallTime,
    zone: &Zone,
) -> Option<&'static str> {
    let has_services = !cib.config.resources.is_empty();
    (has_services && rota_scheduler::lacks_fencer(cib, now, zone))
        .then_some(rota_status::NO_FENCE_DEVICE_WARNING)
}
