//! Keeps the scheduler from reverting a resource move because of the move's own first steps.
//!
//! Dependents stop before a resource moves, and a stopped resource has no stickiness. If that stickiness caused the
//! move, the next transition would undo it and the one after would repeat it. A dependent could also start elsewhere
//! and pull the resource after it, forever.

use std::collections::{BTreeMap, BTreeSet};

use rota_scheduler::{InstancePlacement, Plan};
use rota_types::{NodeName, Text};

/// The moves that a transition intends.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct PlannedMoves {
    /// The moving resources and their destinations.
    destinations: BTreeMap<Text, Option<NodeName>>,
    /// The resources that should stay where they ran when the move began.
    unmoved_resources: BTreeSet<(Text, NodeName)>,
}

impl PlannedMoves {
    /// Returns the moves that `plan` intends, for comparison with the following transition.
    pub(super) fn updated_for(&self, plan: &Plan) -> Self {
        let is_moving = |placement: &&InstancePlacement| {
            placement.node.is_some() && !placement.from.is_empty() && !stays_on_node(placement)
        };
        let destinations = plan.placements.iter().filter(is_moving);
        let destinations: BTreeMap<_, _> = destinations
            .map(|placement| (placement.resource.clone(), placement.node.clone()))
            .collect();
        if destinations.is_empty() {
            let mut unmoved_resources = self.temporarily_stopped(plan);
            let starts: BTreeSet<_> = planned_starts(plan).collect();
            unmoved_resources.retain(|(resource, node)| starts.contains(&(resource, node)));
            return Self { destinations, unmoved_resources };
        }
        let in_place = plan.placements.iter().filter(|placement| stays_on_node(placement));
        let in_place = in_place
            .filter_map(|placement| Some((placement.resource.clone(), placement.node.clone()?)));
        Self {
            destinations,
            unmoved_resources: in_place.chain(self.temporarily_stopped(plan)).collect(),
        }
    }

    /// Whether a transition keeps a moving resource on a node other than its destination.
    pub(super) fn are_reverted_by(&self, plan: &Plan) -> bool {
        let is_elsewhere = |placement: &InstancePlacement| {
            self.destinations.get(&placement.resource).is_some_and(|to| *to != placement.node)
        };
        plan.placements.iter().any(|placement| is_elsewhere(placement) && stays_on_node(placement))
    }

    /// Whether a transition starts a resource on another node although the resource was meant to stay in place.
    pub(super) fn displaces_unmoved_resource(&self, plan: &Plan) -> bool {
        let places: BTreeMap<&Text, &NodeName> =
            self.unmoved_resources.iter().map(|(id, node)| (id, node)).collect();
        planned_starts(plan)
            .any(|(resource, node)| places.get(resource).is_some_and(|place| *place != node))
    }

    /// The resources that are meant to stay in place but are stopped at the start of this transition.
    pub(super) fn temporarily_stopped(&self, plan: &Plan) -> BTreeSet<(Text, NodeName)> {
        let stopped = plan.placements.iter().filter(|placement| placement.from.is_empty());
        let stopped: BTreeSet<&Text> = stopped.map(|placement| &placement.resource).collect();
        self.unmoved_resources
            .iter()
            .filter(|(resource, _)| stopped.contains(resource))
            .cloned()
            .collect()
    }
}

/// The stopped resources that the transition starts, with their nodes.
fn planned_starts(plan: &Plan) -> impl Iterator<Item = (&Text, &NodeName)> {
    let stopped = plan.placements.iter().filter(|placement| placement.from.is_empty());
    stopped.filter_map(|placement| Some((&placement.resource, placement.node.as_ref()?)))
}

fn stays_on_node(placement: &InstancePlacement) -> bool {
    placement.node.as_ref().is_some_and(|node| placement.from.contains(node))
}
