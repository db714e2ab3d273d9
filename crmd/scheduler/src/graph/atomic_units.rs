//! Groups actions into atomic units, such as a live migration, which a transition completes once they have begun.

use std::collections::BTreeMap;

use rota_execution::transition::{UnitId, UnitMembership, UnitPhase};

use crate::assign::Assignment;
use crate::model::ResourceIdx;
use crate::schedule::actions::{ActionIdx, ActionKind, Actions};

/// Assigns IDs to atomic units of actions, in order of first use.
pub(crate) struct UnitAllocator {
    /// The unit ID for each resource and kind of action.
    ids: BTreeMap<(ResourceIdx, ActionKind), UnitId>,
}

impl UnitAllocator {
    pub fn new() -> Self {
        Self { ids: BTreeMap::new() }
    }

    /// The atomic unit that an action belongs to, and its phase in that unit; `None` for an independent action.
    pub fn unit_of(
        &mut self,
        world: &Assignment<'_>,
        acts: &Actions,
        aid: ActionIdx,
    ) -> Option<UnitMembership> {
        let (key, part) =
            migration_unit(acts, aid).or_else(|| notification_unit(world, acts, aid))?;
        let next = u32::try_from(self.ids.len()).ok()?;
        let unit = *self.ids.entry(key).or_insert(UnitId(next));
        Some(UnitMembership { unit, part })
    }
}

/// The atomic unit of a live migration: `migrate_to`, `migrate_from`, the stop on the source and the pseudo-start.
fn migration_unit(
    acts: &Actions,
    aid: ActionIdx,
) -> Option<((ResourceIdx, ActionKind), UnitPhase)> {
    let act = &acts.acts[aid];
    let rid = act.rid?;
    let migrate_from =
        acts.find_all(rid, ActionKind::MigrateFrom).into_iter().find(|&a| acts.is_scheduled(a))?;
    let is_part = match act.kind {
        ActionKind::MigrateTo | ActionKind::MigrateFrom => true,
        ActionKind::Stop => {
            acts.acts[migrate_from].details.as_ref().is_some_and(|e| e.migration_source == act.node)
        }
        ActionKind::Start => act.pseudo,
        _ => false,
    };
    is_part.then_some(((rid, ActionKind::MigrateTo), UnitPhase::Main))
}

/// The atomic unit that consists of a clone action and its notifications.
fn notification_unit(
    world: &Assignment<'_>,
    acts: &Actions,
    aid: ActionIdx,
) -> Option<((ResourceIdx, ActionKind), UnitPhase)> {
    let act = &acts.acts[aid];
    let rid = act.rid?;
    let clone = if world.rscs[rid].is_clone() { rid } else { world.instance_owner(rid)? };
    if !world.rscs[clone].notify {
        return None;
    }
    let verb = match act.kind {
        ActionKind::NotifyPseudo | ActionKind::Notify => acts.acts[act.flag_source?].kind,
        other => other,
    }
    .base_action();
    let part = match act.kind {
        ActionKind::NotifyPseudo | ActionKind::Notify if is_pre_notify(&act.name) => {
            UnitPhase::Before
        }
        ActionKind::NotifyPseudo | ActionKind::Notify => UnitPhase::After,
        ActionKind::Start | ActionKind::Stop | ActionKind::Promote | ActionKind::Demote
            if world.rscs[rid].is_primitive() =>
        {
            UnitPhase::Main
        }
        ActionKind::Start | ActionKind::Stop | ActionKind::Promote | ActionKind::Demote => {
            UnitPhase::Before
        }
        ActionKind::Running | ActionKind::Stopped | ActionKind::Promoted | ActionKind::Demoted => {
            UnitPhase::After
        }
        _ => return None,
    };
    Some(((clone, verb), part))
}

/// Whether a notification or its pseudo-action belongs to the pre stage.
fn is_pre_notify(name: &str) -> bool {
    name.trim_start_matches("confirmed-").starts_with("pre_notify")
}
