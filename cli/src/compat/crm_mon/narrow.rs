//! The `--resource` and `--node` filters. Totals still cover the whole cluster.

use rota_cib::Text;
use rota_cib::constraint::Constraint;
use rota_ids::leaf;
use rota_policy::picture::{Instance, Shown};

use super::super::args::Args;
use crate::view::View;

/// Expands a tag to its members; any other name stands for itself.
fn meant(view: &View, word: &str) -> Vec<Text> {
    let tag = view.cib.config.tags.iter().find(|tag| tag.id == word);
    tag.map_or_else(|| vec![word.into()], |tag| tag.references.clone())
}

/// Keeps bans whose ids match `--neg-locations=PREFIX` or `--include=bans:PREFIX`.
pub fn to_bans(view: &mut View, args: &Args) {
    let mut beginning = "";
    for (key, value) in args.each() {
        let value = value.unwrap_or_default();
        match key {
            "bans" => beginning = value,
            "include" => {
                let mut said = value.split(',').filter_map(|word| word.strip_prefix("bans:"));
                beginning = said.next_back().unwrap_or(beginning);
            }
            _ => {}
        }
    }
    view.cib.config.constraints.retain(|one| one.id().starts_with(beginning));
}

/// Keeps one resource, with its parents and children.
pub fn to_resource(view: &mut View, word: &str) {
    let names = meant(view, word);
    let is_meant = |id: &Text| names.contains(id) || names.iter().any(|n| n == leaf(id));
    view.picture.resources.retain_mut(|shown| {
        if is_meant(shown.id()) {
            return true;
        }
        match shown {
            Shown::Primitive(_) => false,
            Shown::Group(group) => {
                group.members.retain(|one| is_meant(&one.id));
                !group.members.is_empty()
            }
            Shown::Clone(clone) if is_meant(&clone.child) => true,
            Shown::Clone(clone) => {
                for instance in &mut clone.instances {
                    if let Shown::Group(group) = instance {
                        group.members.retain(|one| is_meant(&one.id));
                    }
                }
                clone.instances.retain(|one| one.instances().iter().any(|one| is_meant(&one.id)));
                !clone.instances.is_empty()
            }
            Shown::Bundle(bundle) => {
                let has_it = |one: &&Instance| is_meant(&one.id);
                bundle.replicas.retain(|replica| replica.parts().any(|one| has_it(&one)));
                !bundle.replicas.is_empty()
            }
        }
    });
    let tops: Vec<&Text> = view.picture.resources.iter().map(Shown::id).collect();
    view.cib.config.constraints.retain(|constraint| match constraint {
        Constraint::Location(location) => {
            location.rsc.as_ref().is_some_and(|id| is_meant(id) || tops.contains(&id))
        }
        _ => true,
    });
    let left: Vec<Text> = view.instances().map(|one| one.id.clone()).collect();
    for state in &mut view.cib.status.nodes {
        state.history.retain(|known| left.iter().any(|id| id == leaf(&known.id)));
    }
}

/// Keeps one node and the resources active on it.
pub fn to_node(view: &mut View, word: &str, keeps_stopped: bool) {
    // A tag refers to nodes by id.
    let name_of = |id: Text| {
        view.picture
            .nodes
            .iter()
            .find(|node| node.id == id && id != word)
            .map_or(id.clone(), |node| node.name.clone())
    };
    let names: Vec<Text> = meant(view, word).into_iter().map(name_of).collect();
    view.picture.nodes.retain(|node| names.contains(&node.name));
    view.cib.status.nodes.retain(|state| names.contains(&state.uname));
    let here = |one: &Instance| one.nodes.iter().any(|node| names.contains(node));
    view.picture.resources.retain_mut(|shown| {
        if keeps_stopped && !shown.instances().into_iter().any(Instance::is_active) {
            return true;
        }
        match shown {
            Shown::Primitive(_) | Shown::Bundle(_) => {}
            Shown::Group(group) => group.members.retain(|one| here(one)),
            Shown::Clone(clone) => {
                clone.instances.retain(|one| one.instances().into_iter().any(here));
                clone.stopped_on.retain(|node| names.contains(node));
            }
        }
        shown.instances().into_iter().any(here)
    });
}
