//! Keeps a move from being reverted because of its own first steps.
//!
//! Dependents stop before a resource moves, and a stopped resource has no stickiness. If that stickiness caused the
//! move, the next transition would undo it and the one after would repeat it. A dependent could also start elsewhere
//! and pull the resource after it, forever.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::{NodeName, Text};
use rota_policy::{Placed, Plan};

/// The moves that a transition intends.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Moves {
    /// The moving resources and their destinations.
    going: BTreeMap<Text, Option<NodeName>>,
    /// The resources that should stay where they ran when the move began.
    staying: BTreeSet<(Text, NodeName)>,
}

impl Moves {
    /// The moves of the next transition.
    pub(super) fn next(&self, plan: &Plan) -> Self {
        let goes = |one: &&Placed| one.node.is_some() && !one.from.is_empty() && !is_in_place(one);
        let going = plan.placements.iter().filter(goes);
        let going: BTreeMap<_, _> =
            going.map(|one| (one.resource.clone(), one.node.clone())).collect();
        if going.is_empty() {
            let mut staying = self.stopped_meanwhile(plan);
            let starts: BTreeSet<_> = starts(plan).collect();
            staying.retain(|(resource, node)| starts.contains(&(resource, node)));
            return Self { going, staying };
        }
        let in_place = plan.placements.iter().filter(|one| is_in_place(one));
        let in_place = in_place.filter_map(|one| Some((one.resource.clone(), one.node.clone()?)));
        Self { going, staying: in_place.chain(self.stopped_meanwhile(plan)).collect() }
    }

    /// Whether a transition keeps a moving resource on a node other than its destination.
    pub(super) fn are_called_off_by(&self, plan: &Plan) -> bool {
        let is_elsewhere =
            |one: &Placed| self.going.get(&one.resource).is_some_and(|to| *to != one.node);
        plan.placements.iter().any(|one| is_elsewhere(one) && is_in_place(one))
    }

    /// Whether a transition starts a staying resource on another node.
    pub(super) fn are_left_by(&self, plan: &Plan) -> bool {
        let places: BTreeMap<&Text, &NodeName> =
            self.staying.iter().map(|(id, node)| (id, node)).collect();
        starts(plan)
            .any(|(resource, node)| places.get(resource).is_some_and(|place| *place != node))
    }

    /// The staying resources that are stopped at the start of this transition.
    pub(super) fn stopped_meanwhile(&self, plan: &Plan) -> BTreeSet<(Text, NodeName)> {
        let stopped = plan.placements.iter().filter(|one| one.from.is_empty());
        let stopped: BTreeSet<&Text> = stopped.map(|one| &one.resource).collect();
        self.staying.iter().filter(|(resource, _)| stopped.contains(resource)).cloned().collect()
    }
}

/// The stopped resources that are to start, with their nodes.
fn starts(plan: &Plan) -> impl Iterator<Item = (&Text, &NodeName)> {
    let stopped = plan.placements.iter().filter(|one| one.from.is_empty());
    stopped.filter_map(|one| Some((&one.resource, one.node.as_ref()?)))
}

fn is_in_place(one: &Placed) -> bool {
    one.node.as_ref().is_some_and(|node| one.from.contains(node))
}
