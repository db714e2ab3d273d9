//! The `--resource` and `--node` filters. Totals still cover the whole cluster.

use rota_cib::Text;
use rota_cib::constraint::Constraint;
use rota_client::status_view::StatusView;
use rota_scheduler::status_tree::{Instance, ResourceStatus};
use rota_types::strip_instance_suffix;

use super::super::args::Args;

/// Expands a tag to its members; any other name stands for itself.
fn expand_tag(view: &StatusView, name: &str) -> Vec<Text> {
    let tag = view.cib.config.tags.iter().find(|tag| tag.id == name);
    tag.map_or_else(|| vec![name.into()], |tag| tag.references.clone())
}

/// Keeps bans whose ids match `--neg-locations=PREFIX` or `--include=bans:PREFIX`.
pub fn filter_bans(view: &mut StatusView, args: &Args) {
    let mut prefix = "";
    for (key, value) in args.options() {
        let value = value.unwrap_or_default();
        match key {
            "bans" => prefix = value,
            "include" => {
                let mut prefixes = value.split(',').filter_map(|name| name.strip_prefix("bans:"));
                prefix = prefixes.next_back().unwrap_or(prefix);
            }
            _ => {}
        }
    }
    view.cib.config.constraints.retain(|one| one.id().starts_with(prefix));
}

/// Keeps one resource, with its parents and children.
pub fn filter_by_resource(view: &mut StatusView, name: &str) {
    let names = expand_tag(view, name);
    let is_selected =
        |id: &Text| names.contains(id) || names.iter().any(|n| n == strip_instance_suffix(id));
    view.snapshot.resources.retain_mut(|resource| {
        if is_selected(resource.id()) {
            return true;
        }
        match resource {
            ResourceStatus::Primitive(_) => false,
            ResourceStatus::Group(group) => {
                group.members.retain(|one| is_selected(&one.id));
                !group.members.is_empty()
            }
            ResourceStatus::Clone(clone) if is_selected(&clone.child) => true,
            ResourceStatus::Clone(clone) => {
                for instance in &mut clone.instances {
                    if let ResourceStatus::Group(group) = instance {
                        group.members.retain(|one| is_selected(&one.id));
                    }
                }
                clone
                    .instances
                    .retain(|one| one.instances().iter().any(|one| is_selected(&one.id)));
                !clone.instances.is_empty()
            }
            ResourceStatus::Bundle(bundle) => {
                let is_selected_part = |one: &&Instance| is_selected(&one.id);
                bundle.replicas.retain(|replica| replica.parts().any(|one| is_selected_part(&one)));
                !bundle.replicas.is_empty()
            }
        }
    });
    let top_level_ids: Vec<&Text> =
        view.snapshot.resources.iter().map(ResourceStatus::id).collect();
    view.cib.config.constraints.retain(|constraint| match constraint {
        Constraint::Location(location) => {
            location.rsc.as_ref().is_some_and(|id| is_selected(id) || top_level_ids.contains(&id))
        }
        _ => true,
    });
    let remaining: Vec<Text> = view.instances().map(|one| one.id.clone()).collect();
    for state in &mut view.cib.status.nodes {
        state
            .history
            .retain(|known| remaining.iter().any(|id| id == strip_instance_suffix(&known.id)));
    }
}

/// Keeps one node and the resources active on it.
pub fn filter_by_node(view: &mut StatusView, name: &str, keep_stopped: bool) {
    // A tag refers to nodes by id.
    let name_of = |id: Text| {
        view.snapshot
            .nodes
            .iter()
            .find(|node| node.id == id && id != name)
            .map_or(id.clone(), |node| node.name.clone())
    };
    let names: Vec<Text> = expand_tag(view, name).into_iter().map(name_of).collect();
    view.snapshot.nodes.retain(|node| names.contains(&node.name));
    view.cib.status.nodes.retain(|state| names.contains(&state.uname));
    let is_on_node = |one: &Instance| one.nodes.iter().any(|node| names.contains(node));
    view.snapshot.resources.retain_mut(|resource| {
        if keep_stopped && !resource.instances().into_iter().any(Instance::is_active) {
            return true;
        }
        match resource {
            ResourceStatus::Primitive(_) | ResourceStatus::Bundle(_) => {}
            ResourceStatus::Group(group) => group.members.retain(|one| is_on_node(one)),
            ResourceStatus::Clone(clone) => {
                clone.instances.retain(|one| one.instances().into_iter().any(is_on_node));
                clone.stopped_on.retain(|node| names.contains(node));
            }
        }
        resource.instances().into_iter().any(is_on_node)
    });
}
