//! The order in which a remote node stops its resources when no DC can schedule that.

use std::collections::BTreeMap;
use std::slice;

use rota_cib::Cib;
use rota_types::{NodeId, Text, strip_instance_suffix};

use crate::planner::ordering::OrderingRelations;
use crate::state::ClusterState;

/// The stage of each primitive that stops after another. It is higher than the stages of those that it waits for.
#[derive(Default)]
pub struct StopOrder {
    stages: BTreeMap<Text, u32>,
}

impl StopOrder {
    /// Derives the stages from groups and order constraints.
    pub fn read(cib: &Cib) -> Self {
        let relations = OrderingRelations::from_cib(cib);
        let groups = cib.config.resources.iter().filter_map(|it| it.group());
        let neighbours = groups.flat_map(|group| group.members.windows(2).rev());
        let orderings: Vec<(&[Text], &[Text])> = neighbours
            .map(|pair| (slice::from_ref(&pair[1].id), slice::from_ref(&pair[0].id)))
            .chain(relations.stop_orderings())
            .collect();
        let mut stages = BTreeMap::new();
        // Only a cycle needs more passes than there are orderings.
        for _ in 0..orderings.len() {
            let mut is_settled = true;
            for (first, then) in &orderings {
                let stage_of = |id: &Text| stages.get(id).copied().unwrap_or(0);
                let Some(before) = first.iter().map(stage_of).max() else { continue };
                for id in then.iter().filter(|id| !first.contains(id)) {
                    let stage: &mut u32 = stages.entry(id.clone()).or_default();
                    is_settled &= *stage > before;
                    *stage = before.saturating_add(1).max(*stage);
                }
            }
            if is_settled {
                break;
            }
        }
        Self { stages }
    }

    /// Whether an instance stops after another resource.
    pub fn covers(&self, instance: &str) -> bool {
        self.stages.contains_key(strip_instance_suffix(instance))
    }

    /// The stages of the resources that have been probed or started on a node. It may know of no others.
    pub fn stages_on(&self, node: NodeId, state: &ClusterState) -> BTreeMap<Text, u32> {
        if self.stages.is_empty() {
            return BTreeMap::new();
        }
        let rows = state.instance_table().rows_on(node);
        rows.filter_map(|(key, _)| self.stages.get_key_value(strip_instance_suffix(&key.name)))
            .map(|(id, stage)| (id.clone(), *stage))
            .collect()
    }
}
