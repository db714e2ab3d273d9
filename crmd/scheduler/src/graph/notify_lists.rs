//! The lists that agents receive as `OCF_RESKEY_CRM_meta_notify_…` ("Pacemaker Administration", "Clone Notifications").
//!
//! All instances of a clone get the same lists throughout a transition: the current state and the scheduled actions.
//! Resource and node lists correspond by position. An empty list is a single space.

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_execution::transition::{Graph, Task};
use rustc_hash::FxHashMap;
use smol_str::format_smolstr;

use super::recovery;
use crate::assign::Assignment;
use crate::model::{Discovery, NodeIdx, NodeType, ResourceIdx};
use crate::nvset_resolver::get;
use crate::schedule::actions::{ActionIdx, ActionKind, Actions};

/// Adds the `CRM_meta_notify_*` variables to the operations of clones that have `notify` enabled.
pub(crate) fn add_notify_variables(
    world: &Assignment<'_>,
    acts: &Actions,
    order: &[ActionIdx],
    graph: &mut Graph,
) {
    let mut cache: FxHashMap<ResourceIdx, Vec<(Text, Text)>> = FxHashMap::default();
    for (action, &aid) in graph.actions.iter_mut().zip(order) {
        let act = &acts.acts[aid];
        let gets_lists = matches!(
            act.kind,
            ActionKind::Start
                | ActionKind::Stop
                | ActionKind::Promote
                | ActionKind::Demote
                | ActionKind::Notify
        );
        let (true, Some(rid), Task::Resource(op)) = (gets_lists, act.rid, &mut action.task) else {
            continue;
        };
        let Some(clone) = world.instance_owner(rid).filter(|_| world.rscs[rid].notify) else {
            continue;
        };
        op.meta.extend(
            cache
                .entry(clone)
                .or_insert_with(|| clone_variables(world, acts, clone))
                .iter()
                .cloned(),
        );
    }
}

/// The `CRM_meta_notify_*` variables for the operations of one clone.
fn clone_variables(
    world: &Assignment<'_>,
    acts: &Actions,
    clone: ResourceIdx,
) -> Vec<(Text, Text)> {
    let leaves: Vec<ResourceIdx> = world.leaves(clone);
    let mut lists = NotifyVariables { world, pairs: Vec::new() };
    let active = |wanted| active_instances(world, acts, &leaves, wanted);
    let planned = |verb: ActionKind| -> Vec<(ResourceIdx, NodeIdx)> {
        let of_leaf = |&leaf: &ResourceIdx| {
            let all = acts.find_all(leaf, verb).into_iter().map(|aid| &acts.acts[aid]);
            let real = all.filter(|act| !act.optional && act.runnable);
            real.filter_map(|act| act.node).map(|nid| (leaf, nid)).collect::<Vec<_>>()
        };
        leaves.iter().flat_map(of_leaf).collect()
    };
    let (promoted, unpromoted) = (active(Some(Role::Promoted)), active(Some(Role::Unpromoted)));
    lists.push_resources_and_nodes("active", &active(None));
    lists.push_resources_and_nodes("promoted", &promoted);
    lists.push_resources_and_nodes("master", &promoted);
    lists.push_resources_and_nodes("unpromoted", &unpromoted);
    lists.push_resources_and_nodes("slave", &unpromoted);
    for verb in [ActionKind::Start, ActionKind::Stop, ActionKind::Promote, ActionKind::Demote] {
        lists.push_resources_and_nodes(verb.name(), &planned(verb));
    }
    let idle = leaves.iter().filter(|&&leaf| world.rscs[leaf].role <= Role::Stopped);
    lists.push_list("inactive_resource", idle.map(|&leaf| &world.rscs[leaf].id));
    let real = |nid: &NodeIdx| world.nodes[*nid].kind != NodeType::Ping;
    let all: Vec<NodeIdx> = world.nodes.ids().filter(real).collect();
    let open = all.iter().filter(|&&nid| is_candidate(world, clone, nid));
    lists.push_list("available_uname", open.map(|&nid| &world.nodes[nid].name));
    lists.push_list("all_uname", all.iter().map(|&nid| &world.nodes[nid].name));
    let by_host = |rid: ResourceIdx| {
        let target = get(&world.rscs[rid].meta.pairs, "container-attribute-target");
        target.is_some_and(|target| target == "host")
    };
    if by_host(clone) || leaves.first().is_some_and(|&leaf| by_host(leaf)) {
        lists.push_list("all_hosts", all.iter().map(|&nid| host_name(world, nid)));
    }
    lists.pairs
}

/// The instances in the given role, or in any active role, with their nodes.
fn active_instances(
    world: &Assignment<'_>,
    acts: &Actions,
    leaves: &[ResourceIdx],
    wanted: Option<Role>,
) -> Vec<(ResourceIdx, NodeIdx)> {
    let mut found = Vec::new();
    for &leaf in leaves {
        let rsc = &world.rscs[leaf];
        let recovered = recovery::resumed_recovery_node(world, acts, leaf);
        let role = if recovered.is_some() { Role::Promoted } else { rsc.role };
        let fits = match wanted {
            Some(Role::Promoted) => role == Role::Promoted,
            Some(Role::Unpromoted) => role == Role::Unpromoted,
            Some(Role::Stopped | Role::Started) | None => role > Role::Stopped,
        };
        // A blocked instance gets no notifications. If it were listed, the instance being promoted would wait for its
        // answer, which prevents a PostgreSQL failover.
        let is_unnotified = rsc.is_blocked() && rsc.role != Role::Promoted;
        if fits
            && !is_unnotified
            && let Some(nid) = rsc.running_on.first().copied().or(recovered)
        {
            found.push((leaf, nid));
        }
    }
    found
}

/// Whether the configuration makes a node a candidate for a clone.
fn is_candidate(world: &Assignment<'_>, clone: ResourceIdx, nid: NodeIdx) -> bool {
    let cand = world.placement[clone].scores[nid];
    cand.is_candidate
        && (!world.placement[clone].exclusive_discover || cand.discovery == Discovery::Exclusive)
}

/// The name of the node that currently hosts a guest node; any other node is its own host.
fn host_name<'w>(world: &'w Assignment<'_>, nid: NodeIdx) -> &'w Text {
    let container = world.nodes[nid].container;
    let host = container.and_then(|c| world.rscs[c].running_on.first().copied());
    &world.nodes[host.unwrap_or(nid)].name
}

struct NotifyVariables<'w, 'a> {
    world: &'w Assignment<'a>,
    pairs: Vec<(Text, Text)>,
}

impl NotifyVariables<'_, '_> {
    fn push_resources_and_nodes(&mut self, name: &str, list: &[(ResourceIdx, NodeIdx)]) {
        let world = self.world;
        let resources = list.iter().map(|&(rid, _)| &world.rscs[rid].id);
        self.push_list(&format_smolstr!("{name}_resource"), resources);
        let nodes = list.iter().map(|&(_, nid)| &world.nodes[nid].name);
        self.push_list(&format_smolstr!("{name}_uname"), nodes);
    }

    fn push_list<'t>(&mut self, name: &str, items: impl Iterator<Item = &'t Text>) {
        let items: Vec<&str> = items.map(Text::as_str).collect();
        let text = if items.is_empty() { " ".into() } else { items.join(" ") };
        self.pairs.push((format_smolstr!("CRM_meta_notify_{name}"), text.into()));
    }
}
