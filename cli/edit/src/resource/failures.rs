//! `rota resource cleanup`, `refresh` and `failcount`

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::Score;
use rota_cib::Text;
use rota_cib::change::{Change, OperationFilter};
use rota_cib::failures::parse_name;
use rota_cib::resource::Resource;
use rota_cib::status::NodeState;
use rota_cib::value::parse_score;
use rota_types::strip_instance_suffix;

use super::super::cleanup_guard::UnfencedNodes;
use super::super::cleanup_order::sort_for_cleanup;
use super::super::failure_filter::FailureFilter;
use super::super::find;
use super::super::goal::{Goal, Intended};
use super::super::node::check_node;
use super::super::session::EditSession;
use crate::error::UserError;

/// How much history to clear.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in super::super) enum CleanupScope {
    /// Clear only the recorded failures.
    Failures,
    /// Clear the whole operation history, so that the resource is probed again.
    AllHistory,
}

/// Parses the filter, and refuses unknown names.
fn parse_failure_filter<'a>(
    session: &EditSession<'_>,
    args: &[&'a str],
) -> Result<FailureFilter<'a>, UserError> {
    let is_node = |arg: &&&str| session.config.nodes.iter().any(|node| node.uname == **arg);
    if let Some(node) = args.iter().skip(1).find(is_node) {
        return Err(UserError::refused(
            format!("'{node}' is not a valid option"),
            format!("write node={node}"),
        ));
    }
    let selection = FailureFilter::parse(args)?;
    // A deleted resource may still be running, and may have failed.
    if let Some(resource) = selection.resource.filter(|id| !has_history(session, id)) {
        find::check_exists(&session.config, resource)?;
    }
    if let Some(node) = selection.node {
        check_node(session, node)?;
    }
    Ok(selection)
}

/// Whether any node has operation history for the resource, which need not be configured.
fn has_history(session: &EditSession<'_>, id: &str) -> bool {
    let histories = session.context.cib.status.nodes.iter().flat_map(|state| &state.history);
    histories.map(|history| strip_instance_suffix(&history.id)).any(|known| known == id)
}

/// The primitives in resource `id`, or just `id` if the resource is no longer configured.
fn primitives_or_orphan(session: &EditSession<'_>, id: &str) -> Vec<Text> {
    match find::resource_exists(&session.config, id) {
        true => find::primitive_ids(&session.config, id),
        false => vec![id.into()],
    }
}

/// The primitives to clean up. Without `--strict`, a group member selects its whole group, because any member's failure
/// can keep the group off a node.
fn cleanup_targets(session: &EditSession<'_>, id: &str) -> Vec<Text> {
    let group = session.config.top_level_resource(id).and_then(Resource::group);
    let group = group.filter(|group| group.members.iter().any(|member| member.id == id));
    match group.filter(|_| !session.has_option("--strict")) {
        Some(group) => group.members.iter().map(|member| member.id.clone()).collect(),
        None => primitives_or_orphan(session, id),
    }
}

/// The id of a node in the status, or in the configuration.
fn node_id(session: &EditSession<'_>, name: &str) -> Option<Text> {
    let states = &session.context.cib.status.nodes;
    let in_status = states.iter().find(|state| state.uname == name).map(|state| state.id.clone());
    let configured = session.config.nodes.iter().find(|node| node.uname == name);
    in_status.or_else(|| configured.map(|node| node.id.clone()))
}

/// `rota resource cleanup …` and `refresh …`
pub(in super::super) fn cleanup(
    session: &mut EditSession<'_>,
    args: &[&str],
    scope: CleanupScope,
) -> Result<(), UserError> {
    let selection = parse_failure_filter(session, args)?;
    session.goal = match selection.resource {
        Some(id) => Goal::configured(id),
        None => {
            Goal::resources(selection.failed_resources(session.context.cib), Intended::Configured)
        }
    };
    // `--strict` has no effect without a resource name.
    session.accept_options(&["--strict"]);
    let filter = match (scope, selection.operation) {
        (CleanupScope::AllHistory, None) => OperationFilter::All,
        (CleanupScope::AllHistory, Some(_)) => {
            return Err(UserError::refused(
                "refresh clears a resource's whole history, so it cannot be limited to \
                     one operation",
                "omit 'operation', or use: rota resource cleanup",
            ));
        }
        (CleanupScope::Failures, _) => selection.operation_filter(),
    };
    // An unknown node must never select all nodes, even with `--force`.
    let known = |name: &str| {
        let nodes = session.config.nodes.iter().map(|node| node.uname.as_str());
        let unknown = || UserError::not_found("node", name, nodes);
        node_id(session, name).ok_or_else(unknown)
    };
    let node = selection.node.map(known).transpose()?;
    let mut resources =
        BTreeSet::from_iter(targets_with_history(session, selection.resource, node.as_deref()));
    if filter == OperationFilter::All && session.context.local_node.is_some() {
        // Also refresh resources without history: a probe may be in flight, and its result would be stale.
        let all = || session.config.all_primitives().map(|one| one.id.clone()).collect();
        let named =
            selection.resource.map_or_else(all, |resource| cleanup_targets(session, resource));
        resources.extend(named);
    }
    // The cleanup of a connection, which has no history, ends its node's `reconnect_interval`.
    let offline = session
        .context
        .cib
        .status
        .nodes
        .iter()
        .filter(|it| it.is_enrolled_remote() && it.gateway().is_none());
    resources.extend(
        offline
            .map(|it| it.uname.clone())
            .filter(|it| selection.resource.is_none_or(|id| it == id)),
    );
    if resources.is_empty() {
        session.add_message("there is nothing to clear: no resource matches");
    }
    if let Some(warning) = selection.no_match_warning(session.context.cib, &resources) {
        session.add_message(warning);
    }
    clear_history(session, resources, node.as_ref(), &filter)
}

/// Clears operation history on `node`, or else on all nodes except lost nodes that are not fenced yet.
fn clear_history(
    session: &mut EditSession<'_>,
    resources: BTreeSet<Text>,
    node: Option<&Text>,
    filter: &OperationFilter,
) -> Result<(), UserError> {
    let cib = session.context.cib;
    let lost = UnfencedNodes::from_cib(cib, session.context.now, session.context.zone);
    let mut skipped = BTreeSet::new();
    let mut resources = Vec::from_iter(resources);
    if *filter != OperationFilter::All {
        sort_for_cleanup(&mut resources, cib, session.context.now, session.context.zone);
    }
    for resource in resources {
        let protected = lost.protected_nodes(&resource, filter);
        if let Some(named) = protected.iter().find(|one| node == Some(&one.id)) {
            return Err(UserError::refused(
                UnfencedNodes::skip_reason(&named.uname),
                UnfencedNodes::fencing_advice(&named.uname),
            ));
        }
        let nodes = if node.is_some() || protected.is_empty() {
            vec![node.cloned()]
        } else {
            skipped.extend(protected.iter().map(|one| &one.uname));
            let all = cib.status.nodes.iter().map(|one| &one.id);
            all.filter(|id| protected.iter().all(|one| one.id != **id)).cloned().map(Some).collect()
        };
        for node in nodes {
            let (resource, filter) = (resource.clone(), filter.clone());
            session.outcome.changes.push(Change::ForgetOperations { resource, node, filter });
        }
    }
    for name in skipped {
        session.add_message(format!("warning: {}", UnfencedNodes::skip_reason(name)));
    }
    Ok(())
}

/// The cleanup targets that have operation history or fail counts.
fn targets_with_history(
    session: &EditSession<'_>,
    resource: Option<&str>,
    node: Option<&str>,
) -> Vec<Text> {
    let selection = resource.map(|resource| cleanup_targets(session, resource));
    let mut found = BTreeMap::new();
    let states = session.context.cib.status.nodes.iter();
    for state in states.filter(|state| node.is_none_or(|node| state.id == node)) {
        let histories = state.history.iter().map(|history| strip_instance_suffix(&history.id));
        let counts = state.attributes.iter().flat_map(|set| &set.pairs);
        let counts = counts.filter_map(|pair| parse_name(pair.name.as_deref()?));
        for name in histories.chain(counts.map(|count| count.resource)) {
            // Strip the instance number, because unique clone instances have their own fail counts.
            let is_match = |id: &Text| id == strip_instance_suffix(name);
            if selection.as_ref().is_none_or(|selection| selection.iter().any(is_match)) {
                found.insert(Text::from(name), ());
            }
        }
    }
    found.into_keys().collect()
}

/// The usage of `failcount`.
pub(in super::super) const FAILCOUNT_USAGE: &str = "\
[show] [ID] [node=NODE] [operation=ACTION [interval=TIME]] [--full]
reset [ID] [node=NODE] [operation=ACTION [interval=TIME]] [--strict]";

/// Whether the arguments select `failcount reset`.
pub(in super::super) fn is_reset(args: &[&str]) -> bool {
    matches!(args, ["reset", ..])
}

/// `rota resource failcount [show|reset] …`
pub(in super::super) fn failcount(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    match args {
        ["reset", rest @ ..] => cleanup(session, rest, CleanupScope::Failures),
        ["show", rest @ ..] => show_fail_counts(session, rest),
        rest => show_fail_counts(session, rest),
    }
}

fn show_fail_counts(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let selection = parse_failure_filter(session, args)?;
    let members = selection.resource.map(|resource| primitives_or_orphan(session, resource));
    let full = session.has_option("--full");
    let mut counts: BTreeMap<String, BTreeMap<String, Score>> = BTreeMap::new();
    for state in &session.context.cib.status.nodes {
        if selection.node.is_some_and(|node| state.uname != node) {
            continue;
        }
        for FailCount { resource, operation, count } in fail_counts(state) {
            // Strip the instance number, because unique clone instances have their own fail counts.
            let is_match = |id: &Text| id == strip_instance_suffix(resource);
            let is_selected = members.as_ref().is_none_or(|ids| ids.iter().any(is_match))
                && selection.matches_operation(operation);
            if !is_selected {
                continue;
            }
            let line = match (full, operation) {
                (false, _) => state.uname.to_string(),
                (true, Some((name, interval_ms))) => {
                    format!("{}: {name} {interval_ms}ms", state.uname)
                }
                (true, None) => format!("{}: any ", state.uname),
            };
            let resource_counts = counts.entry(resource.to_owned()).or_default();
            let sum = resource_counts.entry(line).or_insert(Score::ZERO);
            *sum = *sum + count;
        }
    }
    if counts.is_empty() {
        let suffix =
            selection.resource.map(|id| format!(" for resource '{id}'")).unwrap_or_default();
        session.write_line(format!("No failcounts{suffix}"));
    }
    for (resource, lines) in counts {
        session.write_line(format!("Failcounts for resource '{resource}'"));
        for (line, count) in lines {
            session.write_line(format!("  {line}: {count}"));
        }
    }
    Ok(())
}

/// A fail count on one node.
struct FailCount<'c> {
    resource: &'c str,
    /// The operation and its interval in milliseconds, if the count is per operation.
    operation: Option<(&'c str, u32)>,
    count: Score,
}

fn fail_counts(state: &NodeState) -> impl Iterator<Item = FailCount<'_>> {
    let pairs = state.attributes.iter().flat_map(|set| &set.pairs);
    let counts = pairs.filter_map(|pair| {
        let name = parse_name(pair.name.as_deref()?).filter(|name| !name.is_time)?;
        let count = pair.value.as_deref().and_then(parse_score)?;
        Some(FailCount { resource: name.resource, operation: name.operation, count })
    });
    counts.filter(|one| one.count != Score::ZERO)
}
