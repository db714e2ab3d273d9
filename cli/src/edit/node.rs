//! `rota node …`: standby, maintenance, attributes, utilization.

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_cib::node::Node;

use super::resource::check_numbers;
use super::sets::{remove_value, set_values, value};
use super::verb::{Needs, Verb};
use super::work::Work;
use super::{show, words};
use crate::error::UserError;

/// The `rota node` commands.
pub(super) const VERBS: &[Verb] = &[
    Verb::edit(
        "node standby",
        "[NODE… | --all]",
        "Move all resources off nodes (default: this node)",
        |work, nodes| switch(work, nodes, "standby", Some("on")),
    ),
    Verb::edit("node unstandby", "[NODE… | --all]", "Let nodes run resources again", unstandby)
        .needing(Needs::Histories),
    Verb::edit(
        "node maintenance",
        "[NODE… | --all]",
        "Stop managing the resources on nodes (default: this node)",
        |work, nodes| switch(work, nodes, "maintenance", Some("on")),
    ),
    Verb::edit(
        "node unmaintenance",
        "[NODE… | --all]",
        "Manage the resources on nodes again",
        |work, nodes| switch(work, nodes, "maintenance", None),
    ),
    Verb::question(
        "node attribute",
        "[NODE [NAME=VALUE…]] [--name NAME] [--output-format FORMAT]",
        "Show or set node attributes; an empty value removes one",
        attribute,
    )
    .changing_if(words::has_value),
    Verb::question(
        "node utilization",
        "[NODE [NAME=VALUE…]] [--name NAME] [--output-format FORMAT]",
        "Show or set node capacities; an empty value removes one",
        utilization,
    )
    .changing_if(words::has_value),
];

/// Names of all nodes, configured or seen.
pub(super) fn node_names(work: &Work<'_>) -> Vec<String> {
    let configured = work.config.nodes.iter().map(|node| node.uname.to_string());
    let mut names: Vec<String> = configured.collect();
    for state in &work.context.cib.status.nodes {
        if !names.iter().any(|name| *name == state.uname) {
            names.push(state.uname.to_string());
        }
    }
    // Remote and guest nodes are defined by resources.
    for primitive in work.config.all_primitives() {
        let is_remote = primitive.provider.as_deref() == Some("pacemaker")
            && primitive.agent.as_deref() == Some("remote");
        if is_remote {
            names.push(primitive.id.to_string());
        }
        if let Some(guest) = value(&primitive.meta, "remote-node") {
            names.push(guest.to_string());
        }
    }
    let mut seen = std::collections::BTreeSet::new();
    names.retain(|name| seen.insert(name.clone()));
    names
}

/// Checks that a node exists, if any node is known at all (a file may have none).
pub(super) fn check_node(work: &Work<'_>, name: &str) -> Result<(), UserError> {
    let names = node_names(work);
    if names.is_empty() || names.iter().any(|known| known == name) || work.forced() {
        return Ok(());
    }
    Err(UserError::not_found("node", name, names.iter().map(String::as_str)))
}

/// The entry of a node in the configuration; made if the node is known from elsewhere.
fn entry<'w>(work: &'w mut Work<'_>, name: &str) -> Result<&'w mut Node, UserError> {
    let at = match work.config.nodes.iter().position(|node| node.uname == name) {
        Some(at) => at,
        None => {
            let names = node_names(work);
            if !names.iter().any(|known| known == name) {
                return Err(UserError::not_found("node", name, names.iter().map(String::as_str)));
            }
            let seen = work.context.cib.status.nodes.iter().find(|state| state.uname == name);
            let id = seen.map_or_else(|| name.into(), |state| state.id.clone());
            work.config.nodes.push(Node { id, uname: name.into(), ..Node::default() });
            work.config.nodes.len() - 1
        }
    };
    Ok(&mut work.config.nodes[at])
}

/// The nodes to change: the named ones, all, or the local one.
fn named(work: &Work<'_>, nodes: &[&str], name: &str) -> Result<Vec<String>, UserError> {
    // `--all` skips witnesses, whose standby cannot be changed.
    let is_meant = |node: &&Node| name != "standby" || !node.is_witness();
    Ok(match (nodes, work.has("--all"), work.context.local_node) {
        ([], true, _) => {
            let all = work.config.nodes.iter().filter(is_meant);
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

/// Clears standby, and warns about nodes that stay in standby because of a failure.
fn unstandby(work: &mut Work<'_>, nodes: &[&str]) -> Result<(), UserError> {
    switch(work, nodes, "standby", None)?;
    let (cib, zone) = (work.context.cib, rota_settings::system_zone());
    let failed = rota_policy::in_standby_by_failure(cib, work.context.now, &zone);
    for node in named(work, nodes, "standby")? {
        if failed.iter().any(|failed| failed.as_str() == node) {
            work.remark(format!(
                "warning: {node} stays in standby because of a failure (on-fail=standby): rota resource cleanup \
                 node={node}"
            ));
        }
    }
    Ok(())
}

/// Sets or removes an attribute on the selected nodes.
fn switch(
    work: &mut Work<'_>,
    nodes: &[&str],
    name: &str,
    on: Option<&str>,
) -> Result<(), UserError> {
    for node in named(work, nodes, name)? {
        let mut ids = work.ids();
        let entry = entry(work, &node)?;
        match on {
            Some(on) => {
                let base = format!("nodes-{}", entry.id);
                set_values(&mut entry.attributes, &base, &[(name, on)], &mut ids);
            }
            None => {
                remove_value(&mut entry.attributes, name);
            }
        }
        unset_until_reboot(work, &node, name);
    }
    Ok(())
}

/// Removes the transient attribute (`crm_standby -l reboot`), which would override the permanent one.
fn unset_until_reboot(work: &mut Work<'_>, node: &str, name: &str) {
    let Some(state) = work.context.cib.status.nodes.iter().find(|state| state.uname == node) else {
        return;
    };
    if value(&state.attributes, name).is_none() {
        return;
    }
    work.out.changes.push(Change::SetAttribute(AttributeChange {
        node: state.id.clone(),
        name: name.into(),
        value: NewValue::Unset,
        lifetime: Lifetime::UntilReboot,
        kind: AttributeKind::Plain,
        set: None,
    }));
}

fn attribute(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let Some((node, options)) = given.split_first().filter(|(_, options)| !options.is_empty())
    else {
        return show::node_attributes(work, given.first().copied());
    };
    let pairs = words::pairs(options)?;
    let mut ids = work.ids();
    let entry = entry(work, node)?;
    let base = format!("nodes-{}", entry.id);
    set_values(&mut entry.attributes, &base, &pairs, &mut ids);
    Ok(())
}

fn utilization(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let Some((node, options)) = given.split_first().filter(|(_, options)| !options.is_empty())
    else {
        return show::node_utilization(work, given.first().copied());
    };
    let pairs = words::pairs(options)?;
    check_numbers(work, &pairs)?;
    let mut ids = work.ids();
    let entry = entry(work, node)?;
    let base = format!("nodes-{}-utilization", entry.id);
    set_values(&mut entry.utilization, &base, &pairs, &mut ids);
    Ok(())
}
