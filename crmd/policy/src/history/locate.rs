//! Matches each resource history to a resource or clone instance, creating orphans as needed.

use rota_cib::Text;
use rota_cib::status::{NodeState, ResourceHistory};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::model::{Nid, NodeSort, Requires, Rid, World};
use crate::read::resources::{self, Instance, New};

/// Cached search results, which avoid scanning a large clone once per node.
#[derive(Default)]
pub(super) struct Searches {
    /// For each clone, the number of leading instances that have a node. It never decreases.
    placed: FxHashMap<Rid, usize>,
    /// The clones and nodes that had a history so far.
    seen: FxHashSet<(Rid, Nid)>,
}

/// Finds the instance that a history belongs to, or creates an orphan.
pub(super) fn locate(
    world: &mut World<'_>,
    searches: &mut Searches,
    nid: Nid,
    history: &ResourceHistory,
) -> Rid {
    let id = &history.id;
    let base = match id.rsplit_once(':') {
        Some((base, n)) if !n.is_empty() && n.bytes().all(|b| b.is_ascii_digit()) => {
            Text::from(base)
        }
        _ => id.clone(),
    };
    if let Some(&rid) = world.by_id.get(id)
        && !world.rscs[rid].anonymous
        && world.rscs[rid].is_primitive()
    {
        return rid;
    }
    if let Some(&clone) = world.clone_of.get(&base) {
        let unique = world.rscs[clone].unique;
        if !unique {
            return anonymous(world, searches, clone, &base, nid);
        }
    }
    // This includes a unique clone's history with a removed instance number, or from when the clone was anonymous.
    orphan(world, history, id)
}

/// Member (or instance itself) with this configured name.
pub(super) fn find_in(world: &World<'_>, rid: Rid, base: &Text) -> Option<Rid> {
    if world.rscs[rid].conf_id == *base {
        return Some(rid);
    }
    world.rscs[rid].children.iter().copied().find(|&c| world.rscs[c].conf_id == *base)
}

/// Picks an anonymous instance for a node: the one already there, a free one, or a new orphan.
fn anonymous(
    world: &mut World<'_>,
    searches: &mut Searches,
    clone: Rid,
    base: &Text,
    nid: Nid,
) -> Rid {
    // A bundled instance is identified by its replica.
    if let Some(child) = world.replica_child(clone, nid) {
        return child;
    }
    let (children, mut again) = (&world.rscs[clone].children, false);
    if !searches.seen.insert((clone, nid)) || world.rscs[clone].running_on.contains(&nid) {
        let here = children.iter().filter(|&&child| places(world, child).any(|it| it == nid));
        for member in here.filter_map(|&child| find_in(world, child, base)) {
            // If the member already runs there under another name, this history is a second instance.
            if !world.rscs[member].running_on.contains(&nid) {
                return member;
            }
            again = true;
        }
    }
    let is_free = |child: &&Rid| places(world, **child).next().is_none();
    let placed = searches.placed.entry(clone).or_default();
    *placed += children[*placed..].iter().take_while(|child| !is_free(child)).count();
    // An orphan created for an inactive history can be reused.
    let free = children[*placed..].iter().filter(is_free).find_map(|&it| find_in(world, it, base));
    // A resource that does not require fencing may start elsewhere before a lost node is fenced. Make the lost instance
    // an orphan, so that its number is free.
    let proof = |member: Rid| {
        matches!(world.rscs[member].meta.requires, Requires::Fencing | Requires::Unfencing)
    };
    let node = &world.nodes[nid];
    let members = || world.nodes.iter().filter(|n| n.sort != NodeSort::Ping).count();
    // With one instance per node, the number is not needed elsewhere.
    let everywhere = || world.rscs[clone].clone_conf().is_some_and(|c| c.max >= members());
    let lost = (node.found.unclean || !node.found.online) && node.sort != NodeSort::Guest;
    if let Some(free) = free.filter(|&f| !again && (!lost || proof(f) || everywhere())) {
        return free;
    }
    let number = world.rscs[clone].children.len();
    let child = make_instance(world, clone, number);
    find_in(world, child, base).unwrap_or(child)
}

/// The nodes on which an instance or its members are active or have a pending operation.
fn places(world: &World<'_>, rid: Rid) -> impl Iterator<Item = Nid> {
    let parts = std::iter::once(rid).chain(world.rscs[rid].children.iter().copied());
    parts.map(|part| &world.rscs[part]).flat_map(|rsc| {
        rsc.running_on.iter().copied().chain(rsc.pending_task.iter().map(|(_, nid)| *nid))
    })
}

/// Creates an orphan instance beyond `clone-max`.
pub(super) fn make_instance(world: &mut World<'_>, clone: Rid, number: usize) -> Rid {
    let Some(&model) = world.rscs[clone].children.first() else { return clone };
    let like = world.rscs[model].clone();
    let instance = Instance {
        number: Some(number),
        unique: like.unique,
        notify: like.notify,
        promotable: like.promotable,
    };
    let new = New {
        id: &like.conf_id,
        kind: like.kind.clone(),
        prim: like.prim,
        parent: Some(clone),
        meta: like.meta.clone(),
    };
    let child = resources::add(world, new, instance);
    for member in like.children {
        let m = world.rscs[member].clone();
        let new = New {
            id: &m.conf_id,
            kind: m.kind.clone(),
            prim: m.prim,
            parent: Some(child),
            meta: m.meta.clone(),
        };
        let made = resources::add(world, new, instance);
        world.rscs[child].children.push(made);
    }
    resources::mark_orphan(world, child);
    world.rscs[clone].children.push(child);
    child
}

/// Finds or creates the orphan for a resource that is no longer configured.
pub(super) fn orphan(world: &mut World<'_>, history: &ResourceHistory, id: &Text) -> Rid {
    // The name may have become that of a clone or group since.
    let renamed = world.by_id.get(id).copied();
    if let Some(rid) = renamed {
        if world.rscs[rid].is_primitive() {
            return rid;
        }
        let known = world.top.iter().find(|&&t| world.rscs[t].orphan && world.rscs[t].id == *id);
        if let Some(&rid) = known {
            return rid;
        }
    }
    let rid = as_recorded(world, history, id);
    resources::mark_orphan(world, rid);
    world.top.push(rid);
    if let Some(configured) = renamed {
        world.by_id.insert(id.clone(), configured);
    }
    if world.conf(rid).is_some_and(crate::model::PrimConf::is_connection) {
        let name = id.clone();
        let nid = match world.node_by_name.get(&name) {
            Some(&nid) => nid,
            None => crate::read::connection::add_node(world, name.clone(), NodeSort::Remote),
        };
        if !world.nodes[nid].connects_itself() {
            world.nodes[nid].connection = Some(rid);
            world.rscs[rid].serves = Some(nid);
        }
    }
    rid
}

/// Adds a primitive of which nothing is known but its history.
fn as_recorded(world: &mut World<'_>, history: &ResourceHistory, id: &Text) -> Rid {
    let class = history.class.clone().unwrap_or_default();
    let conf = crate::model::PrimConf {
        class,
        provider: history.provider.clone(),
        agent: history.agent.clone().unwrap_or_default(),
        params: Vec::new(),
        utilization: Vec::new(),
        ops: Vec::new(),
        fixed_params: Vec::new(),
        params_by_node: false,
        everywhere: Default::default(),
    };
    let (fencing, connection) = (conf.is_fencing(), conf.is_connection());
    world.prims.push(conf);
    let prim = world.prims.len() - 1;
    let mut pairs = Vec::new();
    let defaults: Vec<_> = world.cib.config.rsc_defaults.iter().collect();
    world.values.collect(&defaults, None, &crate::values::Context::default(), &mut pairs);
    let meta = resources::meta(pairs, &world.opts, fencing, connection, false);
    let new = New {
        id,
        kind: crate::model::Kind::Primitive,
        prim: Some(prim),
        parent: None,
        meta: std::sync::Arc::new(meta),
    };
    resources::add(world, new, Instance::default())
}

/// Links orphans to their containers, after all of a node's history has been read.
pub(super) fn bind_containers(world: &mut World<'_>, state: &NodeState) {
    for history in &state.history {
        let Some(container) = &history.container else { continue };
        let (Some(&rid), Some(&c)) = (world.by_id.get(&history.id), world.by_id.get(container))
        else {
            continue;
        };
        if !world.rscs[rid].orphan || world.rscs[rid].container.is_some() || c == rid {
            continue;
        }
        world.rscs[rid].container = Some(c);
        world.rscs[c].fillers.push(rid);
        if let Some(nid) = world.rscs[rid].serves {
            // The orphan was a guest's connection.
            world.nodes[nid].sort = NodeSort::Guest;
            world.nodes[nid].container = Some(c);
        }
    }
}

/// Indexes the probed nodes of anonymous clones by resource name, because one probe covers all instances.
pub(crate) fn known_names(world: &mut World<'_>) {
    for rid in world.rscs.ids() {
        if world.rscs[rid].anonymous
            && world.rscs[rid].is_primitive()
            && let Some(owner) = world.instance_owner(rid)
        {
            let key = (owner, world.rscs[rid].conf_id.clone());
            let known = world.rscs[rid].known_on.clone();
            world.known_by_name.entry(key).or_default().extend(known);
        }
    }
}
