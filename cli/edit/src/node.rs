//! `rota node …`: standby, maintenance, attributes, utilization.

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_cib::node::{Node, NodeKind};

use super::command::{CibCommand, CibScope};
use super::goal::Goal;
use super::nvsets::{first_value, remove_value, set_values};
use super::resource::check_utilization_values;
use super::session::EditSession;
use super::{name_value, show};
use crate::error::UserError;

/// The `rota node` commands.
pub(super) const CIB_COMMANDS: &[CibCommand] = &[
    CibCommand::edit(
        "node standby",
        "[NODE… | --all]",
        "Move all resources off nodes (default: this node)",
        standby,
    )
    .with_cib_scope(CibScope::Histories),
    CibCommand::edit(
        "node unstandby",
        "[NODE… | --all]",
        "Let nodes run resources again",
        unstandby,
    )
    .with_cib_scope(CibScope::Histories),
    CibCommand::edit(
        "node maintenance",
        "[NODE… | --all]",
        "Stop managing the resources on nodes (default: this node)",
        |session, nodes| set_node_flag(session, nodes, "maintenance", Some("on")),
    ),
    CibCommand::edit(
        "node unmaintenance",
        "[NODE… | --all]",
        "Manage the resources on nodes again",
        |session, nodes| set_node_flag(session, nodes, "maintenance", None),
    ),
    CibCommand::query(
        "node attribute",
        "[NODE [NAME=VALUE…]] [--name NAME] [--output-format FORMAT]",
        "Show or set node attributes; an empty value removes one",
        show_or_set_attributes,
    )
    .with_change_predicate(name_value::has_pair),
    CibCommand::query(
        "node utilization",
        "[NODE [NAME=VALUE…]] [--name NAME] [--output-format FORMAT]",
        "Show or set node capacities; an empty value removes one",
        show_or_set_utilization,
    )
    .with_change_predicate(name_value::has_pair),
];

/// The names of all nodes in the configuration or status, including remote and guest nodes.
pub(super) fn node_names(session: &EditSession<'_>) -> Vec<String> {
    let configured = session.config.nodes.iter().map(|node| node.uname.to_string());
    let mut names: Vec<String> = configured.collect();
    for state in &session.context.cib.status.nodes {
        if !names.iter().any(|name| *name == state.uname) {
            names.push(state.uname.to_string());
        }
    }
    // Remote and guest nodes are defined by resources.
    for primitive in session.config.all_primitives() {
        let is_remote = primitive.provider.as_deref() == Some("pacemaker")
            && primitive.agent.as_deref() == Some("remote");
        if is_remote {
            names.push(primitive.id.to_string());
        }
        if let Some(guest) = first_value(&primitive.meta, "remote-node") {
            names.push(guest.to_string());
        }
    }
    let mut seen = std::collections::BTreeSet::new();
    names.retain(|name| seen.insert(name.clone()));
    names
}

/// Checks that a node exists. The check is skipped if the CIB lists no nodes, as may happen with a file.
pub(super) fn check_node(session: &EditSession<'_>, name: &str) -> Result<(), UserError> {
    let names = node_names(session);
    if names.is_empty()
        || names.iter().any(|known| known == name)
        || session.try_override(format!("node '{name}' does not exist"))
    {
        return Ok(());
    }
    Err(UserError::not_found("node", name, names.iter().map(String::as_str)))
}

/// A node's configuration entry, created if the node is known only from the status or from a resource.
fn node_entry_mut<'w>(
    session: &'w mut EditSession<'_>,
    name: &str,
) -> Result<&'w mut Node, UserError> {
    let at = match session.config.nodes.iter().position(|node| node.uname == name) {
        Some(at) => at,
        None => {
            let names = node_names(session);
            if !names.iter().any(|known| known == name) {
                return Err(UserError::not_found("node", name, names.iter().map(String::as_str)));
            }
            let node_state =
                session.context.cib.status.nodes.iter().find(|state| state.uname == name);
            let id = node_state.map_or_else(|| name.into(), |state| state.id.clone());
            // Without a status, only a resource can have defined the node.
            let kind = node_state.is_none().then_some(NodeKind::Remote);
            session.config.nodes.push(Node { id, kind, uname: name.into(), ..Node::default() });
            session.config.nodes.len() - 1
        }
    };
    Ok(&mut session.config.nodes[at])
}

/// The nodes to change: the named ones, all, or the local one.
fn selected_nodes(
    session: &EditSession<'_>,
    nodes: &[&str],
    name: &str,
) -> Result<Vec<String>, UserError> {
    // `--all` skips witnesses, whose standby cannot be changed.
    let is_selected = |node: &&Node| name != "standby" || !node.is_witness();
    Ok(match (nodes, session.has_option("--all"), session.context.local_node) {
        ([], true, _) => {
            let all = session.config.nodes.iter().filter(is_selected);
            all.map(|node| node.uname.to_string()).collect()
        }
        ([], false, Some(local)) => vec![local.to_owned()],
        ([], false, None) => {
            return Err(UserError::refused("no node is named", "name nodes, or use --all"));
        }
        (_, true, _) => {
            return Err(UserError::refused(
                "--all and node names are mutually exclusive",
                "give only one of them",
            ));
        }
        (nodes, false, _) => nodes.iter().map(|node| (*node).to_owned()).collect(),
    })
}

fn standby(session: &mut EditSession<'_>, nodes: &[&str]) -> Result<(), UserError> {
    let selected = selected_nodes(session, nodes, "standby")?;
    session.goal = Goal::Drained(selected.into_iter().map(Into::into).collect());
    set_node_flag(session, nodes, "standby", Some("on"))
}

/// Clears standby, and warns about nodes that stay in standby because of a failure.
fn unstandby(session: &mut EditSession<'_>, nodes: &[&str]) -> Result<(), UserError> {
    set_node_flag(session, nodes, "standby", None)?;
    let (cib, zone) = (session.context.cib, session.context.zone);
    let failed = rota_scheduler::in_standby_by_failure(cib, session.context.now, zone);
    for node in selected_nodes(session, nodes, "standby")? {
        if failed.iter().any(|failed| failed.as_str() == node) {
            session.add_message(format!(
                "warning: {node} stays in standby because of a failure (on-fail=standby): rota resource cleanup \
                 node={node}"
            ));
        }
    }
    Ok(())
}

/// Sets or removes an attribute on the selected nodes.
fn set_node_flag(
    session: &mut EditSession<'_>,
    nodes: &[&str],
    name: &str,
    new_value: Option<&str>,
) -> Result<(), UserError> {
    for node in selected_nodes(session, nodes, name)? {
        let mut ids = session.id_allocator();
        let entry = node_entry_mut(session, &node)?;
        match new_value {
            Some(new_value) => {
                let base = format!("nodes-{}", entry.id);
                set_values(&mut entry.attributes, &base, &[(name, new_value)], &mut ids);
            }
            None => {
                remove_value(&mut entry.attributes, name);
            }
        }
        unset_transient(session, &node, name);
    }
    Ok(())
}

/// Removes the transient attribute (`crm_standby -l reboot`), which would override the permanent one.
fn unset_transient(session: &mut EditSession<'_>, node: &str, name: &str) {
    let Some(state) = session.context.cib.status.nodes.iter().find(|state| state.uname == node)
    else {
        return;
    };
    if first_value(&state.attributes, name).is_none() {
        return;
    }
    session.outcome.changes.push(Change::SetAttribute(AttributeChange {
        node: state.id.clone(),
        name: name.into(),
        value: NewValue::Unset,
        lifetime: Lifetime::UntilReboot,
        kind: AttributeKind::Plain,
        set: None,
    }));
}

fn show_or_set_attributes(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let Some((node, options)) = args.split_first().filter(|(_, options)| !options.is_empty())
    else {
        return show::show_node_attributes(session, args.first().copied());
    };
    let pairs = name_value::parse_pairs(options)?;
    let mut ids = session.id_allocator();
    let entry = node_entry_mut(session, node)?;
    let base = format!("nodes-{}", entry.id);
    set_values(&mut entry.attributes, &base, &pairs, &mut ids);
    Ok(())
}

fn show_or_set_utilization(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let Some((node, options)) = args.split_first().filter(|(_, options)| !options.is_empty())
    else {
        return show::show_node_utilization(session, args.first().copied());
    };
    let pairs = name_value::parse_pairs(options)?;
    check_utilization_values(session, &pairs)?;
    let mut ids = session.id_allocator();
    let entry = node_entry_mut(session, node)?;
    let base = format!("nodes-{}-utilization", entry.id);
    set_values(&mut entry.utilization, &base, &pairs, &mut ids);
    Ok(())
}
