//! Matches each resource history to a resource or clone instance, creating orphans as needed.

use rota_cib::Text;
use rota_cib::status::{NodeState, ResourceHistory};
use rustc_hash::FxHashMap;

use crate::model::{NodeIdx, NodeType, Requires, ResourceIdx, WorkingSet};
use crate::unpack::resources::{self, CloneFlags, NewResource};

/// Cached search results, which avoid scanning a large clone once per node.
#[derive(Default)]
pub(super) struct InstanceSearchCache {
    /// For each clone, the number of leading instances that have a node. It never decreases.
    first_free_instance: FxHashMap<ResourceIdx, usize>,
    /// For each clone and node, the resources that histories have been matched to.
    matched: FxHashMap<(ResourceIdx, NodeIdx), Vec<ResourceIdx>>,
}

impl InstanceSearchCache {
    /// The instances of a clone that are active or have a pending operation on a node, in order.
    fn instances_on(
        &self,
        world: &WorkingSet<'_>,
        clone: ResourceIdx,
        nid: NodeIdx,
    ) -> Vec<ResourceIdx> {
        let (children, running) = (&world.rscs[clone].children, &world.nodes[nid].running);
        let instance_of = |&rid: &ResourceIdx| {
            std::iter::successors(Some(rid), |&it| world.rscs[it].parent)
                .find(|&it| world.rscs[it].parent == Some(clone))
        };
        // Both lists cover the active instances, and either can be long.
        let shorter = if children.len() < running.len() { children } else { running };
        let matched = self.matched.get(&(clone, nid)).into_iter().flatten();
        let mut found: Vec<_> = matched.chain(shorter).filter_map(instance_of).collect();
        found.sort_unstable();
        found.dedup();
        found.retain(|&instance| occupied_nodes(world, instance).any(|it| it == nid));
        found
    }
}

/// Finds the instance that a history belongs to, or creates an orphan.
pub(super) fn resource_for_history(
    world: &mut WorkingSet<'_>,
    cache: &mut InstanceSearchCache,
    nid: NodeIdx,
    history: &ResourceHistory,
) -> ResourceIdx {
    let id = &history.id;
    let base = match id.rsplit_once(':') {
        Some((base, n)) if !n.is_empty() && n.bytes().all(|b| b.is_ascii_digit()) => {
            Text::from(base)
        }
        _ => id.clone(),
    };
    if let Some(&rid) = world.rsc_by_id.get(id)
        && !world.rscs[rid].anonymous
        && world.rscs[rid].is_primitive()
    {
        return rid;
    }
    if let Some(&clone) = world.clone_by_child_id.get(&base) {
        let unique = world.rscs[clone].unique;
        if !unique {
            let rid = pick_anonymous_instance(world, cache, clone, &base, nid);
            cache.matched.entry((clone, nid)).or_default().push(rid);
            return rid;
        }
    }
    // Anything else is an orphan, including a unique clone's history with a removed instance number or from when the
    // clone was anonymous.
    find_or_add_orphan(world, history, id)
}

/// Finds the resource with the configured ID `base`: the instance `rid` itself or one of its group members.
pub(super) fn find_member(
    world: &WorkingSet<'_>,
    rid: ResourceIdx,
    base: &Text,
) -> Option<ResourceIdx> {
    if world.rscs[rid].conf_id == *base {
        return Some(rid);
    }
    world.rscs[rid].children.iter().copied().find(|&c| world.rscs[c].conf_id == *base)
}

/// Picks an anonymous instance for a node: the one already there, a free one, or a new orphan.
fn pick_anonymous_instance(
    world: &mut WorkingSet<'_>,
    cache: &mut InstanceSearchCache,
    clone: ResourceIdx,
    base: &Text,
    nid: NodeIdx,
) -> ResourceIdx {
    // A bundled instance is identified by its replica.
    if let Some(child) = world.replica_child(clone, nid) {
        return child;
    }
    let (children, mut is_duplicate) = (&world.rscs[clone].children, false);
    let here = cache.instances_on(world, clone, nid);
    for member in here.into_iter().filter_map(|child| find_member(world, child, base)) {
        // If the member already runs there under another name, this history is a second instance.
        if !world.rscs[member].running_on.contains(&nid) {
            return member;
        }
        is_duplicate = true;
    }
    let is_free = |child: &&ResourceIdx| occupied_nodes(world, **child).next().is_none();
    let placed = cache.first_free_instance.entry(clone).or_default();
    *placed += children[*placed..].iter().take_while(|child| !is_free(child)).count();
    // An orphan created for an inactive history can be reused.
    let free =
        children[*placed..].iter().filter(is_free).find_map(|&it| find_member(world, it, base));
    // A resource that does not require fencing may start elsewhere before a lost node is fenced. Make the lost instance
    // an orphan, so that its number is free.
    let needs_fencing = |member: ResourceIdx| {
        matches!(world.rscs[member].meta.requires, Requires::Fencing | Requires::Unfencing)
    };
    let node = &world.nodes[nid];
    let members = || world.nodes.iter().filter(|n| n.kind != NodeType::Ping).count();
    // If the clone has an instance for every node, the lost instance's number is not needed elsewhere.
    let everywhere = || world.rscs[clone].clone_conf().is_some_and(|c| c.max >= members());
    let lost = (node.status.unclean || !node.status.online) && node.kind != NodeType::Guest;
    if let Some(free) =
        free.filter(|&f| !is_duplicate && (!lost || needs_fencing(f) || everywhere()))
    {
        return free;
    }
    let number = world.rscs[clone].children.len();
    let child = add_orphan_instance(world, clone, number);
    find_member(world, child, base).unwrap_or(child)
}

/// The nodes on which an instance or its members are active or have a pending operation.
fn occupied_nodes(world: &WorkingSet<'_>, rid: ResourceIdx) -> impl Iterator<Item = NodeIdx> {
    let parts = std::iter::once(rid).chain(world.rscs[rid].children.iter().copied());
    parts.map(|part| &world.rscs[part]).flat_map(|rsc| {
        rsc.running_on.iter().copied().chain(rsc.pending_task.iter().map(|(_, nid)| *nid))
    })
}

/// Creates an orphan instance beyond `clone-max`.
pub(super) fn add_orphan_instance(
    world: &mut WorkingSet<'_>,
    clone: ResourceIdx,
    number: usize,
) -> ResourceIdx {
    let Some(&model) = world.rscs[clone].children.first() else { return clone };
    let child = resources::copy_instance(world, model, clone, number);
    resources::mark_orphan(world, child);
    child
}

/// Finds or creates the orphan for a resource that is no longer configured.
pub(super) fn find_or_add_orphan(
    world: &mut WorkingSet<'_>,
    history: &ResourceHistory,
    id: &Text,
) -> ResourceIdx {
    // The orphan's name may now belong to a clone or group.
    let renamed = world.rsc_by_id.get(id).copied();
    if let Some(rid) = renamed {
        if world.rscs[rid].is_primitive() {
            return rid;
        }
        let known =
            world.top_level.iter().find(|&&t| world.rscs[t].orphan && world.rscs[t].id == *id);
        if let Some(&rid) = known {
            return rid;
        }
    }
    let rid = add_primitive_from_history(world, history, id);
    resources::mark_orphan(world, rid);
    world.top_level.push(rid);
    if let Some(configured) = renamed {
        world.rsc_by_id.insert(id.clone(), configured);
    }
    if world.conf(rid).is_some_and(crate::model::PrimitiveConf::is_connection) {
        let name = id.clone();
        let nid = match world.node_by_name.get(&name) {
            Some(&nid) => nid,
            // A live cluster lists all its nodes, so this guest has been removed.
            None if world.options.observed.is_some() => return rid,
            None => crate::unpack::connection::add_node(world, name.clone(), NodeType::Remote),
        };
        if !world.nodes[nid].is_native_remote_host() {
            world.nodes[nid].connection = Some(rid);
            world.rscs[rid].remote_node = Some(nid);
        }
    }
    rid
}

/// Adds a primitive of which nothing is known but its history.
fn add_primitive_from_history(
    world: &mut WorkingSet<'_>,
    history: &ResourceHistory,
    id: &Text,
) -> ResourceIdx {
    let class = history.class.clone().unwrap_or_default();
    let conf = crate::model::PrimitiveConf {
        class,
        provider: history.provider.clone(),
        agent: history.agent.clone().unwrap_or_default(),
        params: Vec::new(),
        utilization: Vec::new(),
        ops: Vec::new(),
        implicit_params: Vec::new(),
        params_depend_on_node: false,
        param_cache: Default::default(),
    };
    let (fencing, connection) = (conf.is_fence_device(), conf.is_connection());
    world.primitives.push(conf);
    let prim = world.primitives.len() - 1;
    let mut pairs = Vec::new();
    let defaults: Vec<_> = world.cib.config.rsc_defaults.iter().collect();
    world.resolver.resolve_into(
        &defaults,
        None,
        &crate::nvset_resolver::RuleInputs::default(),
        &mut pairs,
    );
    let meta = resources::parse_meta(pairs, &world.props, fencing, connection, false);
    let new = NewResource {
        id,
        kind: crate::model::ResourceKind::Primitive,
        primitive_index: Some(prim),
        parent: None,
        meta: std::sync::Arc::new(meta),
    };
    resources::add_resource(world, new, CloneFlags::default())
}

/// Links orphans to their containers, after all of a node's history has been read.
pub(super) fn bind_containers(world: &mut WorkingSet<'_>, state: &NodeState) {
    for history in &state.history {
        let Some(container) = &history.container else { continue };
        let (Some(&rid), Some(&c)) =
            (world.rsc_by_id.get(&history.id), world.rsc_by_id.get(container))
        else {
            continue;
        };
        if !world.rscs[rid].orphan || world.rscs[rid].container.is_some() || c == rid {
            continue;
        }
        world.rscs[rid].container = Some(c);
        world.rscs[c].contained.push(rid);
        if let Some(nid) = world.rscs[rid].remote_node {
            // The orphan was a guest's connection.
            world.nodes[nid].kind = NodeType::Guest;
            world.nodes[nid].container = Some(c);
        }
    }
}

/// Indexes the probed nodes of anonymous clones by resource name, because one probe covers all instances.
pub(crate) fn index_probed_nodes(world: &mut WorkingSet<'_>) {
    for rid in world.rscs.ids() {
        if world.rscs[rid].anonymous
            && world.rscs[rid].is_primitive()
            && let Some(owner) = world.instance_owner(rid)
        {
            let key = (owner, world.rscs[rid].conf_id.clone());
            let known = world.rscs[rid].known_on.clone();
            world.clone_probed_nodes.entry(key).or_default().extend(known);
        }
    }
}
