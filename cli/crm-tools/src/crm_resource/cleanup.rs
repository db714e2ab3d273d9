//! `--cleanup` and `--refresh`: clear a resource's failures or its whole history.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::change::{Change, OperationFilter};
use rota_cib::failures::{instances_with_failures, parse_name};
use rota_cib::resource::Resource;
use rota_cib::status::NodeState;
use rota_cib::{Cib, Text};
use rota_client::host::clock::{now, zone};
use rota_client::status_view::node_id;
use rota_edit::cleanup_guard::UnfencedNodes;
use rota_edit::cleanup_order::sort_for_cleanup;
use rota_edit::failure_filter::FailureFilter;
use rota_types::strip_instance_suffix;

use super::super::args::Args;
use super::super::cib_source::CibSource;
use super::super::crm_failcount::parse_operation;
use super::super::failure::{EXIT_UNSAFE, Failure, ToolResult};
use super::{TOOL_NAME, find_top_level, unknown_node_failure};

/// Clears failures, or with `is_refresh` the whole history.
pub fn run(source: &mut CibSource, args: &Args, is_refresh: bool) -> ToolResult {
    let cib = source.cib()?;
    let node = match args.value("node") {
        None => None,
        Some(name) => Some(node_id(&cib, name).ok_or_else(|| unknown_node_failure(name))?),
    };
    let named = args.value("resource");
    let selection = FailureFilter {
        resource: named,
        node: args.value("node"),
        operation: parse_operation(args)?,
    };
    let filter = if is_refresh { OperationFilter::All } else { selection.operation_filter() };
    let targets = match named {
        None => all_primitive_ids(&cib),
        Some(id) => cleanup_targets(&cib, id, args.has("force"))?,
    };
    let warnings = selection
        .no_match_warning(&cib, &targets.iter().cloned().collect())
        .filter(|_| !is_refresh);
    warnings.iter().for_each(|warning| eprintln!("{TOOL_NAME}: {warning}"));
    let lost = UnfencedNodes::from_cib(&cib, now(), zone());
    let limited = fencing_limited(source);
    let mut count = 0;
    let mut failed_on = BTreeMap::<Text, Vec<&NodeState>>::new();
    for state in cib.status.nodes.iter().filter(|s| node.as_ref().is_none_or(|id| s.id == *id)) {
        let is_protected =
            |id: &Text| lost.protected_nodes(id, &filter).iter().any(|one| one.id == state.id);
        let (protected, targets): (Vec<Text>, Vec<Text>) =
            targets.iter().cloned().partition(is_protected);
        if !protected.is_empty() {
            skip_lost_node(&state.uname, node.is_some())?;
        }
        // Without a resource name, a cleanup covers only failed resources.
        let counts = |id: &&Text| {
            // The cleanup of a connection, which has no history, ends its node's `reconnect_interval`.
            let is_offline_connection =
                state.uname == **id && state.is_enrolled_remote() && state.gateway().is_none();
            is_offline_connection
                || limited.contains(*id)
                || has_history(state, id, !is_refresh && named.is_none())
        };
        for resource in targets.iter().filter(counts) {
            count += 1;
            match is_refresh {
                true => clear_history(source, &[state], resource, &filter)?,
                false => failed_on.entry(resource.clone()).or_default().push(state),
            }
        }
        // Also refresh resources without history: a probe may be in flight, and its result would be stale.
        if is_refresh && source.client().is_some() {
            for resource in targets.iter().filter(|id| !counts(id)).cloned() {
                let (node, filter) = (Some(state.id.clone()), filter.clone());
                source.commit_change(&Change::ForgetOperations { resource, node, filter })?;
            }
        }
    }
    clear_failures(source, &cib, &lost, &failed_on, &filter)?;
    if named.is_none() {
        let nodes = args.value("node").unwrap_or("all nodes");
        eprintln!("Cleaned up all resources on {nodes}");
    } else if count == 0 {
        eprintln!("{TOOL_NAME}: there is nothing to clean up");
    }
    Ok(())
}

/// Warns that a lost node keeps its history, or fails if the command names that node.
fn skip_lost_node(name: &str, is_named: bool) -> ToolResult {
    let reason = format!("{TOOL_NAME}: {}", UnfencedNodes::skip_reason(name));
    if is_named {
        let advice = UnfencedNodes::fencing_advice(name);
        return Err(Failure::new(EXIT_UNSAFE, format!("{reason}; {advice}")));
    }
    eprintln!("{reason}");
    Ok(())
}

/// The resources whose failed stop has caused fencing. The fencing has erased that failure from the CIB.
fn fencing_limited(source: &mut CibSource) -> BTreeSet<Text> {
    let status = source.client().and_then(|client| client.status().ok());
    status.map(|status| status.fencing_limited).unwrap_or_default()
}

fn has_history(state: &NodeState, resource: &str, only_failed: bool) -> bool {
    let mut known =
        state.history.iter().filter(|known| strip_instance_suffix(&known.id) == resource);
    let attributes = state.attributes.iter().flat_map(|set| &set.pairs);
    let mut counted = attributes.filter_map(|pair| parse_name(pair.name.as_deref()?));
    known.any(|known| !only_failed || known.operations.iter().any(|op| op.has_failed()))
        || counted.any(|name| strip_instance_suffix(name.resource) == resource)
}

/// Clears each resource on all its nodes at once, or it would start on the first one and then move to a better one.
fn clear_failures(
    source: &mut CibSource,
    cib: &Cib,
    lost: &UnfencedNodes<'_>,
    failed_on: &BTreeMap<Text, Vec<&NodeState>>,
    filter: &OperationFilter,
) -> ToolResult {
    let mut resources: Vec<Text> = failed_on.keys().cloned().collect();
    sort_for_cleanup(&mut resources, cib, now(), zone());
    for resource in &resources {
        let states = &failed_on[resource];
        // A change names one node or all, and a lost node must keep its history.
        let at_once =
            if lost.protected_nodes(resource, filter).is_empty() { states.len() } else { 1 };
        for states in states.chunks(at_once) {
            clear_history(source, states, resource, filter)?;
        }
    }
    Ok(())
}

/// Clears a resource on one node, or on all nodes if `states` has several.
fn clear_history(
    source: &mut CibSource,
    states: &[&NodeState],
    resource: &Text,
    filter: &OperationFilter,
) -> ToolResult {
    let names = states.iter().map(|state| &state.uname);
    if source.client().is_none() {
        for name in names {
            eprintln!("Dry run: skipping clean-up of {resource} on {name} due to CIB_file");
        }
        return Ok(());
    }
    names.for_each(|name| eprintln!("Cleaned up {resource} on {name}"));
    let node = match states {
        [only] => Some(only.id.clone()),
        _ => None,
    };
    // Unique clone instances have their own fail counts.
    let instances: BTreeSet<Text> =
        states.iter().flat_map(|state| instances_with_failures(state, resource)).collect();
    for resource in instances.into_iter().chain([resource.clone()]) {
        let (node, filter) = (node.clone(), filter.clone());
        source.commit_change(&Change::ForgetOperations { resource, node, filter })?;
    }
    Ok(())
}

/// The resources that have history, configured or not.
fn ids_with_history(cib: &Cib) -> impl Iterator<Item = &str> {
    cib.status
        .nodes
        .iter()
        .flat_map(|state| &state.history)
        .map(|known| strip_instance_suffix(&known.id))
}

/// All configured primitives, then deleted ones that still have history.
fn all_primitive_ids(cib: &Cib) -> Vec<Text> {
    let mut all: Vec<Text> = cib.config.resources.iter().flat_map(primitive_ids).collect();
    let known: BTreeSet<&str> = all.iter().map(Text::as_str).collect();
    let orphans: BTreeSet<&str> = ids_with_history(cib).filter(|id| !known.contains(id)).collect();
    let orphans: Vec<Text> = orphans.into_iter().map(Text::from).collect();
    all.extend(orphans);
    all
}

/// The primitives to clean. A group member selects its whole group unless `without_group` is set.
fn cleanup_targets(cib: &Cib, id: &str, without_group: bool) -> Result<Vec<Text>, Failure> {
    let base_id = strip_instance_suffix(id);
    let top_level = match find_top_level(cib, id) {
        // A deleted resource may still have failures.
        Err(_) if ids_with_history(cib).any(|known| known == base_id) => {
            return Ok(vec![base_id.into()]);
        }
        found => found?,
    };
    let group = top_level.group().map(|group| &group.members[..]).unwrap_or_default();
    if !without_group && group.iter().any(|member| member.id == base_id) {
        return Ok(group.iter().map(|member| member.id.clone()).collect());
    }
    let inside = primitive_ids(top_level);
    let is_inside = inside.iter().any(|inner| inner == base_id);
    Ok(if is_inside { vec![base_id.into()] } else { inside })
}

fn primitive_ids(resource: &Resource) -> Vec<Text> {
    resource.primitives().iter().map(|primitive| primitive.id.clone()).collect()
}
