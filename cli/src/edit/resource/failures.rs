//! `rota resource cleanup`, `refresh` and `failcount`

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::Score;
use rota_cib::Text;
use rota_cib::change::{Change, OperationFilter};
use rota_cib::failures::parse_name;
use rota_cib::resource::Resource;
use rota_cib::status::NodeState;
use rota_cib::value::parse_score;
use rota_ids::leaf;

use super::super::failed::Meant;
use super::super::find;
use super::super::forgetting::Lost;
use super::super::node::check_node;
use super::super::work::Work;
use crate::error::UserError;

/// How much history to clear.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in super::super) enum Depth {
    /// Failures.
    Failures,
    /// Everything, so that the resource is probed again.
    Everything,
}

/// Parses the filter, and refuses unknown names.
fn history_words<'a>(work: &Work<'_>, given: &[&'a str]) -> Result<Meant<'a>, UserError> {
    let is_node = |word: &&&str| work.config.nodes.iter().any(|node| node.uname == **word);
    if let Some(node) = given.iter().skip(1).find(is_node) {
        return Err(UserError::refused(
            format!("'{node}' is not a valid option"),
            format!("write node={node}"),
        ));
    }
    let meant = Meant::read(given)?;
    // A deleted resource may still be running, and may have failed.
    if let Some(resource) = meant.resource.filter(|id| !is_remembered(work, id)) {
        find::check(&work.config, resource)?;
    }
    if let Some(node) = meant.node {
        check_node(work, node)?;
    }
    Ok(meant)
}

/// Whether a node has a history of a resource, configured or not.
fn is_remembered(work: &Work<'_>, id: &str) -> bool {
    let histories = work.context.cib.status.nodes.iter().flat_map(|state| &state.history);
    histories.map(|history| leaf(&history.id)).any(|known| known == id)
}

/// The primitives that an id means; itself, if it is no longer configured.
fn meant_by(work: &Work<'_>, id: &str) -> Vec<Text> {
    match find::exists(&work.config, id) {
        true => find::primitives_of(&work.config, id),
        false => vec![id.into()],
    }
}

/// The primitives to clean. Without `--strict` a member selects its whole group, which any member's failure can keep
/// off a node.
fn to_clean(work: &Work<'_>, id: &str) -> Vec<Text> {
    let group = work.config.resource_holding(id).and_then(Resource::group);
    let group = group.filter(|group| group.members.iter().any(|member| member.id == id));
    match group.filter(|_| !work.has("--strict")) {
        Some(group) => group.members.iter().map(|member| member.id.clone()).collect(),
        None => meant_by(work, id),
    }
}

/// The id of a node in the status, or in the configuration.
fn node_id(work: &Work<'_>, name: &str) -> Option<Text> {
    let states = &work.context.cib.status.nodes;
    let in_status = states.iter().find(|state| state.uname == name).map(|state| state.id.clone());
    let configured = work.config.nodes.iter().find(|node| node.uname == name);
    in_status.or_else(|| configured.map(|node| node.id.clone()))
}

/// `rota resource cleanup …` and `refresh …`
pub(in super::super) fn cleanup(
    work: &mut Work<'_>,
    given: &[&str],
    depth: Depth,
) -> Result<(), UserError> {
    let meant = history_words(work, given)?;
    // `--strict` has no effect without a resource name.
    work.does_anyway(&["--strict"]);
    let filter = match (depth, meant.operation) {
        (Depth::Everything, None) => OperationFilter::All,
        (Depth::Everything, Some(_)) => {
            return Err(UserError::refused(
                "refresh clears a resource's whole history, so it cannot be limited to \
                     one operation",
                "omit 'operation', or use: rota resource cleanup",
            ));
        }
        (Depth::Failures, _) => meant.filter(),
    };
    // An unknown node must never select all nodes, even with `--force`.
    let known = |name: &str| {
        let nodes = work.config.nodes.iter().map(|node| node.uname.as_str());
        let unknown = || UserError::not_found("node", name, nodes);
        node_id(work, name).ok_or_else(unknown)
    };
    let node = meant.node.map(known).transpose()?;
    let mut resources = BTreeSet::from_iter(with_history(work, meant.resource, node.as_deref()));
    if filter == OperationFilter::All && work.context.local_node.is_some() {
        // A resource without history may have a probe in flight, whose result would be stale.
        let all = || work.config.all_primitives().map(|one| one.id.clone()).collect();
        let named = meant.resource.map_or_else(all, |resource| to_clean(work, resource));
        resources.extend(named);
    }
    if resources.is_empty() {
        work.remark("there is nothing to clear: no resource matches");
    }
    if let Some(warning) = meant.misses(work.context.cib, &resources) {
        work.remark(warning);
    }
    forget(work, resources, node.as_ref(), &filter)
}

/// Clears history on one node, or on all but the lost ones.
fn forget(
    work: &mut Work<'_>,
    resources: BTreeSet<Text>,
    node: Option<&Text>,
    filter: &OperationFilter,
) -> Result<(), UserError> {
    let cib = work.context.cib;
    let lost = Lost::of(cib, work.context.now);
    let mut left_out = BTreeSet::new();
    for resource in resources {
        let keeping = lost.keeping(&resource, filter);
        if let Some(named) = keeping.iter().find(|one| node == Some(&one.id)) {
            return Err(UserError::refused(Lost::why(&named.uname), Lost::way_out(&named.uname)));
        }
        let nodes = if node.is_some() || keeping.is_empty() {
            vec![node.cloned()]
        } else {
            left_out.extend(keeping.iter().map(|one| &one.uname));
            let all = cib.status.nodes.iter().map(|one| &one.id);
            all.filter(|id| keeping.iter().all(|one| one.id != **id)).cloned().map(Some).collect()
        };
        for node in nodes {
            let (resource, filter) = (resource.clone(), filter.clone());
            work.out.changes.push(Change::ForgetOperations { resource, node, filter });
        }
    }
    for name in left_out {
        work.remark(format!("warning: {}", Lost::why(name)));
    }
    Ok(())
}

/// Primitives with history or failure counts, of those to be cleaned.
fn with_history(work: &Work<'_>, resource: Option<&str>, node: Option<&str>) -> Vec<Text> {
    let meant = resource.map(|resource| to_clean(work, resource));
    let mut found = BTreeMap::new();
    let states = work.context.cib.status.nodes.iter();
    for state in states.filter(|state| node.is_none_or(|node| state.id == node)) {
        let histories = state.history.iter().map(|history| leaf(&history.id));
        let counts = state.attributes.iter().flat_map(|set| &set.pairs);
        let counts = counts.filter_map(|pair| parse_name(pair.name.as_deref()?));
        for name in histories.chain(counts.map(|count| count.resource)) {
            // Unique clone instances are counted under their own names.
            let is_it = |id: &Text| id == leaf(name);
            if meant.as_ref().is_none_or(|meant| meant.iter().any(is_it)) {
                found.insert(Text::from(name), ());
            }
        }
    }
    found.into_keys().collect()
}

/// The usage of `failcount`.
pub(in super::super) const FAILCOUNT_FORMS: &str = "\
[show] [ID] [node=NODE] [operation=ACTION [interval=TIME]] [--full]
reset [ID] [node=NODE] [operation=ACTION [interval=TIME]] [--strict]";

/// Whether the arguments select `failcount reset`.
pub(in super::super) fn is_reset(given: &[&str]) -> bool {
    matches!(given, ["reset", ..])
}

/// `rota resource failcount [show|reset] …`
pub(in super::super) fn failcount(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    match given {
        ["reset", rest @ ..] => cleanup(work, rest, Depth::Failures),
        ["show", rest @ ..] => show(work, rest),
        rest => show(work, rest),
    }
}

fn show(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let meant = history_words(work, given)?;
    let members = meant.resource.map(|resource| meant_by(work, resource));
    let full = work.has("--full");
    let mut counts: BTreeMap<String, BTreeMap<String, Score>> = BTreeMap::new();
    for state in &work.context.cib.status.nodes {
        if meant.node.is_some_and(|node| state.uname != node) {
            continue;
        }
        for Count { resource, operation, count } in counts_of(state) {
            // Unique clone instances are counted under their own names.
            let is_it = |id: &Text| id == leaf(resource);
            let is_meant =
                members.as_ref().is_none_or(|ids| ids.iter().any(is_it)) && meant.takes(operation);
            if !is_meant {
                continue;
            }
            let line = match (full, operation) {
                (false, _) => state.uname.to_string(),
                (true, Some((name, interval_ms))) => {
                    format!("{}: {name} {interval_ms}ms", state.uname)
                }
                (true, None) => format!("{}: any ", state.uname),
            };
            let of_it = counts.entry(resource.to_owned()).or_default();
            let sum = of_it.entry(line).or_insert(Score::ZERO);
            *sum = *sum + count;
        }
    }
    if counts.is_empty() {
        let of = meant.resource.map(|id| format!(" for resource '{id}'")).unwrap_or_default();
        work.line(format!("No failcounts{of}"));
    }
    for (resource, lines) in counts {
        work.line(format!("Failcounts for resource '{resource}'"));
        for (line, count) in lines {
            work.line(format!("  {line}: {count}"));
        }
    }
    Ok(())
}

/// A fail count on one node.
struct Count<'c> {
    resource: &'c str,
    /// The operation and its interval in milliseconds, if the count is per operation.
    operation: Option<(&'c str, u32)>,
    count: Score,
}

fn counts_of(state: &NodeState) -> impl Iterator<Item = Count<'_>> {
    let pairs = state.attributes.iter().flat_map(|set| &set.pairs);
    let counts = pairs.filter_map(|pair| {
        let name = parse_name(pair.name.as_deref()?).filter(|name| !name.is_time)?;
        let count = pair.value.as_deref().and_then(parse_score)?;
        Some(Count { resource: name.resource, operation: name.operation, count })
    });
    counts.filter(|one| one.count != Score::ZERO)
}
