//! Resources as rows of the table.

use std::sync::Arc;

use rota_cib::Text;
use rota_cib::constraint::Role;
use smol_str::format_smolstr;

use crate::model::{Cand, Condition, Control, Kind, Meta, Node, NodeSort, Rid, Rsc, Scores, World};

/// Marks a resource and its descendants as orphans. `stop-orphan-resources=false` spares deleted resources, but not
/// instances beyond `clone-max`, or that limit would have no effect.
pub(crate) fn mark_orphan(world: &mut World<'_>, rid: Rid) {
    world.rscs[rid].orphan = true;
    if !world.opts.stop_orphans && world.rscs[rid].parent.is_none() {
        world.rscs[rid].control.leave_alone();
    }
    for child in world.rscs[rid].children.clone() {
        mark_orphan(world, child);
    }
}

/// A resource to add to the table.
pub(crate) struct New<'t> {
    /// Its configured name.
    pub id: &'t Text,
    /// The resource type.
    pub kind: Kind,
    /// Its definition in `World::prims`, if it is a primitive.
    pub prim: Option<usize>,
    /// The parent resource.
    pub parent: Option<Rid>,
    /// Its meta attributes.
    pub meta: Arc<Meta>,
}

/// Adds a resource to the tables.
pub(crate) fn add(world: &mut World<'_>, new: New<'_>, instance: Instance) -> Rid {
    let New { id, kind, prim, parent, meta } = new;
    let rid = world.rscs.next_id();
    let name = match instance.number {
        Some(n) => format_smolstr!("{id}:{n}"),
        None => id.clone(),
    };
    let anonymous = instance.number.is_some() && !instance.unique;
    let maintenance = world.opts.maintenance
        || meta.maintenance
        || parent.is_some_and(|p| world.rscs[p].maintenance);
    let candidates = initial_scores(world);
    world.rscs.push(Rsc {
        id: name.clone(),
        conf_id: id.clone(),
        history_id: if anonymous { id.clone() } else { name.clone() },
        kind,
        parent,
        children: Vec::new(),
        prim,
        control: if meta.managed && !maintenance { Control::Managed } else { Control::LeftAlone },
        maintenance,
        anonymous,
        unique: instance.unique,
        notify: instance.notify,
        promotable: instance.promotable,
        orphan: false,
        condition: Condition::Well,
        failure_ignored: false,
        probe_error: None,
        start_pending: false,
        stops_for_failure: Vec::new(),
        just_started: false,
        role: Role::Stopped,
        limit: None,
        running_on: Vec::new(),
        held_on: Vec::new(),
        promotion_failed: false,
        role_is_open: false,
        known_on: Vec::new(),
        records: Vec::new(),
        dangling: Vec::new(),
        migration_source: None,
        migration_target: None,
        pending_task: None,
        lock_node: None,
        candidates,
        reconnect_s: 0,
        failures_stay: false,
        fail_counts: Vec::new(),
        container: None,
        fillers: Vec::new(),
        serves: None,
        meta,
    });
    world.by_id.insert(name, rid);
    rid
}

/// Nodes are added while resources are read, so the shared table may have to be extended.
fn initial_scores(world: &mut World<'_>) -> Scores {
    if world.initial_scores.ids().next_back() != world.nodes.ids().next_back() {
        let is_open = |node: &Node| world.opts.symmetric && node.sort != NodeSort::Ping;
        world.initial_scores =
            world.nodes.map(|n| if is_open(n) { Cand::OPEN } else { Cand::ABSENT }).into();
    }
    world.initial_scores.clone()
}

/// The clone-related properties of a new resource.
#[derive(Clone, Copy, Default)]
pub(crate) struct Instance {
    /// The instance number; `None` outside a clone.
    pub number: Option<usize>,
    /// Whether the clone is globally unique.
    pub unique: bool,
    /// Whether clone notifications are enabled.
    pub notify: bool,
    /// Whether it can be promoted.
    pub promotable: bool,
}
