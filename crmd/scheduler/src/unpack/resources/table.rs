//! Adds resources to the scheduler's resource table.

use std::sync::Arc;

use rota_cib::Text;
use rota_cib::constraint::Role;
use smol_str::format_smolstr;

use crate::model::{
    ManagementState, MetaAttributes, Node, NodeScore, NodeType, ResourceHealth, ResourceIdx,
    ResourceKind, Rsc, Scores, WorkingSet,
};

/// Marks a resource and its descendants as orphans. `stop-orphan-resources=false` leaves deleted resources running, but
/// not instances beyond `clone-max`, or that limit would have no effect.
pub(crate) fn mark_orphan(world: &mut WorkingSet<'_>, rid: ResourceIdx) {
    world.rscs[rid].orphan = true;
    if !world.props.stop_orphans && world.rscs[rid].parent.is_none() {
        world.rscs[rid].management.unmanage();
    }
    for child in world.rscs[rid].children.clone() {
        mark_orphan(world, child);
    }
}

/// A resource to add to the scheduler's resource table.
pub(crate) struct NewResource<'t> {
    /// The resource's configured ID.
    pub id: &'t Text,
    /// The resource type.
    pub kind: ResourceKind,
    /// For a primitive, the index of its definition in `WorkingSet::primitives`.
    pub primitive_index: Option<usize>,
    /// The parent resource.
    pub parent: Option<ResourceIdx>,
    /// The resource's meta attributes.
    pub meta: Arc<MetaAttributes>,
}

/// Adds a resource to the working set, and returns its index.
pub(crate) fn add_resource(
    world: &mut WorkingSet<'_>,
    new: NewResource<'_>,
    instance: CloneFlags,
) -> ResourceIdx {
    let NewResource { id, kind, primitive_index, parent, meta } = new;
    let rid = world.rscs.next_id();
    let name = match instance.instance_number {
        Some(n) => format_smolstr!("{id}:{n}"),
        None => id.clone(),
    };
    let anonymous = instance.instance_number.is_some() && !instance.unique;
    let maintenance = world.props.maintenance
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
        primitive_index,
        management: if meta.managed && !maintenance {
            ManagementState::Managed
        } else {
            ManagementState::Unmanaged
        },
        maintenance,
        anonymous,
        unique: instance.unique,
        notify: instance.notify,
        promotable: instance.promotable,
        orphan: false,
        condition: ResourceHealth::Healthy,
        failure_ignored: false,
        probe_error: None,
        start_pending: false,
        must_stop_on: Vec::new(),
        role_implied_by_start: false,
        role: Role::Stopped,
        role_limit: None,
        running_on: Vec::new(),
        unmanaged_on: Vec::new(),
        promotion_failed: false,
        role_is_unknown: false,
        known_on: Vec::new(),
        history_indices: Vec::new(),
        dangling_migrations: Vec::new(),
        migration_source: None,
        migration_target: None,
        pending_task: None,
        lock_node: None,
        candidates,
        reconnect_interval_s: 0,
        failures_never_expire: false,
        fail_counts: Vec::new(),
        container: None,
        contained: Vec::new(),
        remote_node: None,
        meta,
    });
    world.rsc_by_id.insert(name, rid);
    rid
}

/// Adds another instance with the configuration of the clone instance `model`, and appends it to `parent`.
pub(crate) fn copy_instance(
    world: &mut WorkingSet<'_>,
    model: ResourceIdx,
    parent: ResourceIdx,
    number: usize,
) -> ResourceIdx {
    let rsc = &world.rscs[model];
    let Rsc { unique, notify, promotable, primitive_index, .. } = *rsc;
    let new = NewResource {
        id: &rsc.conf_id.clone(),
        kind: rsc.kind.clone(),
        primitive_index,
        parent: Some(parent),
        meta: Arc::clone(&rsc.meta),
    };
    let flags = CloneFlags { instance_number: Some(number), unique, notify, promotable };
    let copy = add_resource(world, new, flags);
    world.rscs[parent].children.push(copy);
    for member in world.rscs[model].children.clone() {
        copy_instance(world, member, copy, number);
    }
    copy
}

/// The shared initial scores for a new resource. They are rebuilt if nodes were added while reading resources.
fn initial_scores(world: &mut WorkingSet<'_>) -> Scores {
    if world.initial_scores.ids().next_back() != world.nodes.ids().next_back() {
        let is_open = |node: &Node| world.props.symmetric && node.kind != NodeType::Ping;
        world.initial_scores = world
            .nodes
            .map(|n| if is_open(n) { NodeScore::NEUTRAL } else { NodeScore::NOT_CANDIDATE })
            .into();
    }
    world.initial_scores.clone()
}

/// The clone-related properties of a new resource.
#[derive(Clone, Copy, Default)]
pub(crate) struct CloneFlags {
    /// The instance number; `None` outside a clone.
    pub instance_number: Option<usize>,
    /// Whether the clone is globally unique.
    pub unique: bool,
    /// Whether clone notifications are enabled.
    pub notify: bool,
    /// Whether the clone is promotable.
    pub promotable: bool,
}
