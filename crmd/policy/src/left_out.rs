//! What a plan has in mind and cannot do: actions that wait for something impossible are not in its graph.

use std::collections::BTreeSet;

use rota_cib::Text;
use rota_ids::{NodeName, leaf};
use rota_transition::Task;

use crate::plan::Plan;

/// Primitives and instances that do not get to their places.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LeftOut {
    /// They are to move, and cannot be stopped.
    pub held: BTreeSet<Text>,
    /// They are stopped, and cannot be started again.
    pub stranded: BTreeSet<Text>,
}

impl Plan {
    /// Where its graph falls short of its placements.
    pub(crate) fn left_out(&self) -> LeftOut {
        let places_of = |names: [&str; 2]| -> BTreeSet<(&str, &NodeName)> {
            let steps = self.graph.actions.iter().filter_map(|action| match &action.task {
                Task::Resource(op) if names.contains(&op.operation.as_str()) => {
                    Some((op.leaf(), action.node.as_ref()?))
                }
                _ => None,
            });
            steps.collect()
        };
        let (ends, begins) =
            (places_of(["stop", "migrate_to"]), places_of(["start", "migrate_from"]));
        let mut left_out = LeftOut::default();
        for one in &self.placements {
            let id = leaf(&one.resource);
            let Some(to) = one.node.as_ref().filter(|to| !begins.contains(&(id, to))) else {
                continue;
            };
            let kind = if one.from.iter().any(|from| ends.contains(&(id, from))) {
                &mut left_out.stranded
            } else if one.from.is_empty() || one.from.contains(to) {
                continue;
            } else {
                &mut left_out.held
            };
            kind.insert(one.resource.clone());
        }
        left_out
    }
}
