//! Groups actions into units, which a transition completes once they have begun.

use std::collections::BTreeMap;

use rota_transition::{InUnit, Part, UnitId};

use crate::act::actions::{Actions, Aid, Verb};
use crate::assign::Assignment;
use crate::model::Rid;

/// Numbers units in order of first use.
pub(crate) struct Units {
    /// The number of each step of a resource.
    numbers: BTreeMap<(Rid, Verb), UnitId>,
}

impl Units {
    pub fn new() -> Self {
        Self { numbers: BTreeMap::new() }
    }

    /// An action's unit and its part in it; `None` for an independent action.
    pub fn place(&mut self, world: &Assignment<'_>, acts: &Actions, aid: Aid) -> Option<InUnit> {
        let (key, part) = migration(acts, aid).or_else(|| told(world, acts, aid))?;
        let next = u32::try_from(self.numbers.len()).ok()?;
        let unit = *self.numbers.entry(key).or_insert(UnitId(next));
        Some(InUnit { unit, part })
    }
}

/// The unit of a live migration: `migrate_to`, `migrate_from`, the stop on the source and the pseudo-start.
fn migration(acts: &Actions, aid: Aid) -> Option<((Rid, Verb), Part)> {
    let act = &acts.acts[aid];
    let rid = act.rid?;
    let pull = acts.all(rid, Verb::MigrateFrom).into_iter().find(|&a| acts.happens(a))?;
    let is_part = match act.verb {
        Verb::MigrateTo | Verb::MigrateFrom => true,
        Verb::Stop => acts.acts[pull].extra.as_ref().is_some_and(|e| e.source == act.node),
        Verb::Start => act.pseudo,
        _ => false,
    };
    is_part.then_some(((rid, Verb::MigrateTo), Part::Main))
}

/// The unit of a clone action together with its notifications.
fn told(world: &Assignment<'_>, acts: &Actions, aid: Aid) -> Option<((Rid, Verb), Part)> {
    let act = &acts.acts[aid];
    let rid = act.rid?;
    let clone = if world.rscs[rid].is_clone() { rid } else { world.instance_owner(rid)? };
    if !world.rscs[clone].notify {
        return None;
    }
    let verb = match act.verb {
        Verb::Notice | Verb::Notify => acts.acts[act.mirrors?].verb,
        other => other,
    }
    .begun();
    let part = match act.verb {
        Verb::Notice | Verb::Notify if comes_before(&act.name) => Part::Before,
        Verb::Notice | Verb::Notify => Part::After,
        Verb::Start | Verb::Stop | Verb::Promote | Verb::Demote
            if world.rscs[rid].is_primitive() =>
        {
            Part::Main
        }
        Verb::Start | Verb::Stop | Verb::Promote | Verb::Demote => Part::Before,
        Verb::Running | Verb::Stopped | Verb::Promoted | Verb::Demoted => Part::After,
        _ => return None,
    };
    Some(((clone, verb), part))
}

/// Whether a notification or its pseudo-action belongs to the pre stage.
fn comes_before(name: &str) -> bool {
    name.trim_start_matches("confirmed-").starts_with("pre_notify")
}
