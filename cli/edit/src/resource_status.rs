//! `rota resource status` and `rota stonith status`: show where resources run, or why they are stopped.

use std::collections::BTreeSet;

use rota_cib::constraint::Role;
use rota_cib::{Config, Text};
use rota_scheduler::InstanceStatus;
use rota_types::{NodeName, WallTime};

use super::node::check_node;
use super::session::EditSession;
use super::{find, name_value};
use crate::error::UserError;

/// Selects ordinary resources or fence devices.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ResourceKind {
    Services,
    FenceDevices,
}

/// `rota resource status [ID | TAG] [node=NODE] [--hide-inactive]`
pub(super) fn show_resource_status(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    show_status(session, args, ResourceKind::Services)
}

/// `rota stonith status [ID | TAG] [node=NODE] [--hide-inactive]`
pub(super) fn show_fence_device_status(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    show_status(session, args, ResourceKind::FenceDevices)?;
    if !session.config.fencing_topology.is_empty() {
        session.write_line("\nFencing Levels:");
        super::stonith::levels(session, "  ");
    }
    Ok(())
}

fn show_status(
    session: &mut EditSession<'_>,
    args: &[&str],
    kind: ResourceKind,
) -> Result<(), UserError> {
    let names = usize::from(args.first().is_some_and(|word| !word.contains('=')));
    let (names, options) = args.split_at(names);
    let mut options = name_value::parse_pairs(options)?;
    let node = name_value::take_option(&mut options, "node");
    name_value::reject_unknown_options(&options, &["node"])?;
    if let Some(node) = node {
        check_node(session, node)?;
    }
    let target_ids = find::expand_tags(&session.config, names)?;
    let (cib, hide_inactive) = (session.context.cib, session.has_option("--hide-inactive"));
    // A saved CIB is evaluated at its execution date.
    let now = cib.header.execution_date.map_or(session.context.now, WallTime);
    let zone = session.context.zone;
    let is_selected = |instance: &InstanceStatus| {
        let is_device = instance.agent.starts_with("stonith:");
        let is_target = |id: &Text| {
            id == base_id(&instance.id) || *id == instance.id || instance.parents.contains(id)
        };
        (kind == ResourceKind::FenceDevices) == is_device
            && (target_ids.is_empty() || target_ids.iter().any(is_target))
            && node.is_none_or(|node| instance.nodes.iter().any(|on| on.as_str() == node))
            && !(hide_inactive && instance.nodes.is_empty())
    };
    let mut instances = rota_scheduler::instance_statuses(cib, now, zone);
    instances.retain(is_selected);
    if instances.is_empty() {
        session.write_line(match kind {
            ResourceKind::Services if args.is_empty() && !hide_inactive => "No resources",
            ResourceKind::FenceDevices if args.is_empty() && !hide_inactive => "No fence devices",
            _ => "No such resources are active",
        });
        return Ok(());
    }
    let unclean = rota_scheduler::unclean_nodes(cib, now, zone);
    let options = rota_scheduler::Options {
        explain: true,
        zone: zone.clone(),
        ..rota_scheduler::Options::default()
    };
    // Run the scheduler for stop reasons only if the CIB has a status and a resource is stopped or unmanaged.
    let all_running =
        instances.iter().all(|instance| instance.role != Role::Stopped && instance.managed);
    let stuck = match all_running || cib.status.nodes.is_empty() {
        true => Vec::new(),
        false => rota_scheduler::plan(cib, now, &options).blocked_reasons,
    };
    let mut ancestors: &[Text] = &[];
    for instance in &instances {
        for (depth, parent) in instance.parents.iter().enumerate() {
            if ancestors.get(depth) != Some(parent) {
                session.write_line(format!("{:indent$}{parent}:", "", indent = depth * 2));
            }
        }
        ancestors = &instance.parents;
        session.write_line(status_line(instance, &session.config, &unclean));
        if let Some(stuck) = stuck.iter().find(|stuck| stuck.resource == instance.id) {
            session.write_line(format!(
                "{:indent$}{}",
                "",
                stuck.to_line(),
                indent = instance.parents.len() * 2 + 2
            ));
        }
    }
    Ok(())
}

/// A resource id without its clone instance suffix.
fn base_id(id: &str) -> &str {
    id.split(':').next().unwrap_or_default()
}

fn status_line(instance: &InstanceStatus, config: &Config, unclean: &BTreeSet<NodeName>) -> String {
    let is_surplus = instance.orphan && find::resource_exists(config, base_id(&instance.id));
    let indent = instance.parents.len() * 2;
    let mark = |node| if unclean.contains(node) { " (UNCLEAN)" } else { "" };
    let nodes: String =
        instance.nodes.iter().map(|node| format!(" {node}{}", mark(node))).collect();
    let marks: String = [
        (instance.failed, " (FAILED)"),
        (instance.blocked, " (blocked)"),
        (!instance.managed, " (unmanaged)"),
        (is_surplus, " (more than clone-max allows)"),
        (instance.orphan && !is_surplus, " (no longer configured)"),
    ]
    .into_iter()
    .filter_map(|(applies, mark)| applies.then_some(mark))
    .collect();
    let width = 24usize.saturating_sub(indent);
    let role = instance.pending_state.as_deref().unwrap_or(instance.role.as_str());
    format!("{:indent$}{:<width$} {:<28} {role}{nodes}{marks}", "", instance.id, instance.agent)
}
