//! Has the agent validate changed parameters before a working instance is stopped for them.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;
use smol_str::format_smolstr;

use crate::assign::Assignment;
use crate::model::{NodeIdx, ResourceIdx};
use crate::schedule::actions::{ActionIdx, ActionKind, Actions, DraftAction, edge, new_action};

/// Requests the validation of an instance's changed parameters if that is due. Returns whether to schedule the change.
pub(crate) fn admit_change(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    nid: NodeIdx,
) -> bool {
    let (rsc, placement) = (&world.rscs[rid], &world.placement[rid]);
    let keeps_running = placement.assigned == Some(nid) && placement.will_run() && !rsc.must_stop();
    let can_validate = world.conf(rid).is_some_and(|it| it.class == "ocf" && !it.is_connection());
    let Some(validations) = world.validations.as_ref().filter(|_| keeps_running && can_validate)
    else {
        return true;
    };
    let known = validations.get(&(rsc.history_id.clone(), world.nodes[nid].name.clone()));
    if !known.is_some_and(|it| it.is_conclusive && it.digest == world.start_digest(rid, nid)) {
        acts.drift.due_validations.insert((rid, nid));
    }
    !world.is_change_rejected(rid)
}

/// Creates the validations. Each precedes the disruption of all related resources, and a rejection aborts the
/// transition. Must run after all other orderings exist.
pub(crate) fn create(world: &Assignment<'_>, acts: &mut Actions) {
    let due = std::mem::take(&mut acts.drift.due_validations);
    if due.is_empty() {
        return;
    }
    let components = related_resources(world, acts);
    let component = |rid| components.get(&world.top_level_of(rid)).copied();
    let mut gates: FxHashMap<Option<ResourceIdx>, ActionIdx> = FxHashMap::default();
    for (rid, nid) in due {
        let action = new_action(Some(rid), ActionKind::Validate, Some(nid));
        let validation = acts.add(DraftAction { optional: false, ..action });
        if !world.is_change_rejected(rid) {
            let name = format_smolstr!("{}_validated", world.rscs[rid].id);
            let gate =
                *gates.entry(component(rid)).or_insert_with(|| acts.pseudo_action(name, None));
            acts.acts[gate].optional = false;
            acts.order(validation, gate, edge::ORDER);
        }
    }
    for aid in acts.acts.ids() {
        if let Some(rid) = acts.acts[aid].rid
            && let Some(&gate) = gates.get(&component(rid))
            && disrupts_service(world, rid, &acts.acts[aid])
        {
            acts.order(gate, aid, edge::ORDER);
        }
    }
}

fn disrupts_service(world: &Assignment<'_>, rid: ResourceIdx, action: &DraftAction) -> bool {
    use ActionKind::{Cancel, Demote, MigrateTo, Notify, NotifyPseudo, Reload, Stop};
    match action.kind {
        Stop | Demote => !action.pseudo && !world.rscs[rid].must_stop(),
        // A monitor of the stopped role would fail with rejected parameters.
        ActionKind::Monitor => action.interval_ms > 0,
        // Once a notification is sent, the action that it announces runs even if the transition is aborted.
        kind => matches!(kind, Cancel | MigrateTo | Notify | NotifyPseudo | Reload),
    }
}

/// Maps each top-level resource to a representative of all those that orderings connect it with.
fn related_resources(world: &Assignment<'_>, acts: &Actions) -> BTreeMap<ResourceIdx, ResourceIdx> {
    let mut neighbours: FxHashMap<ResourceIdx, Vec<ResourceIdx>> = FxHashMap::default();
    let owner = |aid: ActionIdx| acts.acts[aid].rid.map(|rid| world.top_level_of(rid));
    for (one, other) in acts.edges.iter().filter_map(|it| owner(it.first).zip(owner(it.then))) {
        neighbours.entry(one).or_default().push(other);
        neighbours.entry(other).or_default().push(one);
    }
    let mut components = BTreeMap::new();
    for &representative in &world.top_level {
        let mut open = vec![representative];
        while let Some(rid) = open.pop() {
            components.entry(rid).or_insert(representative);
            open.extend(neighbours.remove(&rid).unwrap_or_default());
        }
    }
    components
}
