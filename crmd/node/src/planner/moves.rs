//! A move is not called off for its own first steps.
//!
//! What depends on a resource stops before that moves, and what is stopped has no stickiness. Where that stickiness was
//! the reason for the move, the next plan started it all again as it was, and the one after that began the move anew.
//! Or it was started elsewhere when the move was over, and drew the other one after it, for ever.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::{NodeName, Text};
use rota_policy::{Placed, Plan};

/// What a plan has in mind, if it moves anything.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Moves {
    /// What goes to another node, and to which.
    going: BTreeMap<Text, Option<NodeName>>,
    /// What is to run where it ran when the move began.
    staying: BTreeSet<(Text, NodeName)>,
}

impl Moves {
    /// Those of the plan that follows.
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

    /// Whether a plan leaves something where it is that was to go; not so what has arrived.
    pub(super) fn are_called_off_by(&self, plan: &Plan) -> bool {
        let is_elsewhere =
            |one: &Placed| self.going.get(&one.resource).is_some_and(|to| *to != one.node);
        plan.placements.iter().any(|one| is_elsewhere(one) && is_in_place(one))
    }

    /// Whether a plan starts something elsewhere that was to stay.
    pub(super) fn are_left_by(&self, plan: &Plan) -> bool {
        let places: BTreeMap<&Text, &NodeName> =
            self.staying.iter().map(|(id, node)| (id, node)).collect();
        starts(plan)
            .any(|(resource, node)| places.get(resource).is_some_and(|place| *place != node))
    }

    /// What was to stay, and does not run by the time of this plan.
    pub(super) fn stopped_meanwhile(&self, plan: &Plan) -> BTreeSet<(Text, NodeName)> {
        let stopped = plan.placements.iter().filter(|one| one.from.is_empty());
        let stopped: BTreeSet<&Text> = stopped.map(|one| &one.resource).collect();
        self.staying.iter().filter(|(resource, _)| stopped.contains(resource)).cloned().collect()
    }
}

/// What does not run and is to, with its node.
fn starts(plan: &Plan) -> impl Iterator<Item = (&Text, &NodeName)> {
    let stopped = plan.placements.iter().filter(|one| one.from.is_empty());
    stopped.filter_map(|one| Some((&one.resource, one.node.as_ref()?)))
}

fn is_in_place(one: &Placed) -> bool {
    one.node.as_ref().is_some_and(|node| one.from.contains(node))
}
