//! `--cleanup` and `--refresh`: clear a resource's failures or its whole history.

use std::collections::BTreeSet;

use rota_cib::change::{Change, OperationFilter};
use rota_cib::failures::counted_instances;
use rota_cib::resource::Resource;
use rota_cib::status::NodeState;
use rota_cib::{Cib, Text};
use rota_ids::leaf;

use super::super::args::Args;
use super::super::crm_failcount::operation;
use super::super::fail::{Failure, Outcome, UNSAFE};
use super::super::source::Source;
use super::{TOOL, find, no_node};
use crate::edit::failed::Meant;
use crate::edit::forgetting::Lost;
use crate::host::clock::now;
use crate::view::node_id;

/// Clears failures, or with `everything` the whole history.
pub fn run(source: &mut Source, args: &Args, everything: bool) -> Outcome {
    let cib = source.cib()?;
    let node = match args.value("node") {
        None => None,
        Some(name) => Some(node_id(&cib, name).ok_or_else(|| no_node(name))?),
    };
    let named = args.value("resource");
    let asked = Meant { resource: named, node: args.value("node"), operation: operation(args)? };
    let filter = if everything { OperationFilter::All } else { asked.filter() };
    let meant = match named {
        None => all(&cib),
        Some(id) => meant_by(&cib, id, args.has("force"))?,
    };
    let missed = asked.misses(&cib, &meant.iter().cloned().collect()).filter(|_| !everything);
    missed.iter().for_each(|warning| eprintln!("{TOOL}: {warning}"));
    let lost = Lost::of(&cib, now());
    let mut count = 0;
    for state in cib.status.nodes.iter().filter(|s| node.as_ref().is_none_or(|id| s.id == *id)) {
        let keeps = |id: &Text| lost.keeping(id, &filter).iter().any(|one| one.id == state.id);
        let (kept, meant): (Vec<Text>, Vec<Text>) = meant.iter().cloned().partition(keeps);
        if !kept.is_empty() {
            let why = format!("{TOOL}: {}", Lost::why(&state.uname));
            if node.is_some() {
                return Err(Failure::new(
                    UNSAFE,
                    format!("{why}; {}", Lost::way_out(&state.uname)),
                ));
            }
            eprintln!("{why}");
        }
        // Without a resource name, a cleanup covers only failed resources.
        let counts = |id: &&Text| has_history(state, id, !everything && named.is_none());
        for resource in meant.iter().filter(counts) {
            count += 1;
            forget(source, state, resource, &filter)?;
        }
        // A resource without history may have a probe in flight, whose result would be stale.
        if everything && source.client().is_some() {
            for resource in meant.iter().filter(|id| !counts(id)).cloned() {
                let (node, filter) = (Some(state.id.clone()), filter.clone());
                source.change(&Change::ForgetOperations { resource, node, filter })?;
            }
        }
    }
    if named.is_none() {
        let whom = args.value("node").unwrap_or("all nodes");
        eprintln!("Cleaned up all resources on {whom}");
    } else if count == 0 {
        eprintln!("{TOOL}: there is nothing to clean up");
    }
    Ok(())
}

fn has_history(state: &NodeState, resource: &str, only_failed: bool) -> bool {
    let mut known = state.history.iter().filter(|known| leaf(&known.id) == resource);
    known.any(|known| !only_failed || known.operations.iter().any(|op| op.has_failed()))
        || !counted_instances(state, resource).is_empty()
}

fn forget(
    source: &mut Source,
    state: &NodeState,
    resource: &Text,
    filter: &OperationFilter,
) -> Outcome {
    let name = &state.uname;
    if source.client().is_none() {
        eprintln!("Dry run: skipping clean-up of {resource} on {name} due to CIB_file");
        return Ok(());
    }
    eprintln!("Cleaned up {resource} on {name}");
    // Unique clone instances have their own fail counts.
    let instances = counted_instances(state, resource).into_iter();
    for resource in instances.chain([resource.clone()]) {
        let (node, filter) = (Some(state.id.clone()), filter.clone());
        source.change(&Change::ForgetOperations { resource, node, filter })?;
    }
    Ok(())
}

/// The resources that have history, configured or not.
fn remembered(cib: &Cib) -> impl Iterator<Item = &str> {
    cib.status.nodes.iter().flat_map(|state| &state.history).map(|known| leaf(&known.id))
}

/// All configured primitives, then deleted ones that still have history.
fn all(cib: &Cib) -> Vec<Text> {
    let mut all: Vec<Text> = cib.config.resources.iter().flat_map(primitive_ids).collect();
    let known: BTreeSet<&str> = all.iter().map(Text::as_str).collect();
    let strays: BTreeSet<&str> = remembered(cib).filter(|id| !known.contains(id)).collect();
    let strays: Vec<Text> = strays.into_iter().map(Text::from).collect();
    all.extend(strays);
    all
}

/// The primitives to clean. A group member selects its whole group unless `alone` is set.
fn meant_by(cib: &Cib, id: &str, alone: bool) -> Result<Vec<Text>, Failure> {
    let plain = leaf(id);
    let holding = match find(cib, id) {
        // A deleted resource may still have failures.
        Err(_) if remembered(cib).any(|known| known == plain) => return Ok(vec![plain.into()]),
        found => found?,
    };
    let group = holding.group().map(|group| &group.members[..]).unwrap_or_default();
    if !alone && group.iter().any(|member| member.id == plain) {
        return Ok(group.iter().map(|member| member.id.clone()).collect());
    }
    let inside = primitive_ids(holding);
    let is_inside = inside.iter().any(|inner| inner == plain);
    Ok(if is_inside { vec![plain.into()] } else { inside })
}

fn primitive_ids(resource: &Resource) -> Vec<Text> {
    resource.primitives().iter().map(|primitive| primitive.id.clone()).collect()
}
