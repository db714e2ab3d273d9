//! Finds the orderings that a deletion removes from the configuration.
//!
//! The result is replicated, so it may change only with the feature level.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::constraint::{Constraint, Order, OrderKind};
use rota_cib::{Config, Score, Text};
use rota_types::OpKind;

use super::StopOrdering;

/// Primitives that perform an action after those of the earlier steps.
type Step = (Vec<Text>, OpKind);

/// The steps of a group or an order constraint.
struct Sequence {
    steps: Vec<Step>,
    is_symmetrical: bool,
    is_mandatory: bool,
}

/// The orderings of `config` between the stop or demotion of a `deleted` primitive, and the action of another deleted
/// or a `remaining` one.
pub(super) fn involving(
    config: &Config,
    deleted: &BTreeSet<Text>,
    remaining: &BTreeSet<Text>,
) -> Vec<StopOrdering> {
    let members = members_by_id(config);
    let groups = config.resources.iter().filter_map(|it| it.group()).map(|group| Sequence {
        steps: group.members.iter().map(|it| (vec![it.id.clone()], OpKind::Start)).collect(),
        is_symmetrical: true,
        is_mandatory: true,
    });
    let orders = config.constraints.iter().filter_map(|constraint| match constraint {
        Constraint::Order(order) => Some(Sequence::from_order(order, &members)),
        _ => None,
    });
    let mut found = Vec::new();
    for sequence in groups.chain(orders) {
        found.extend(sequence.orderings(deleted, remaining));
        found.extend(sequence.inverse().iter().flat_map(|it| it.orderings(deleted, remaining)));
    }
    found
}

impl Sequence {
    fn from_order(order: &Order, members: &BTreeMap<&str, Vec<Text>>) -> Self {
        let expand = |id: &Text| members.get(id.as_str()).cloned().unwrap_or_default();
        let action = |name: &Option<Text>| name.as_deref().map_or(OpKind::Start, OpKind::from_name);
        let then_action = order.then_action.as_ref().or(order.first_action.as_ref()).cloned();
        let mut steps = Vec::new();
        steps.extend(order.first.iter().map(|id| (expand(id), action(&order.first_action))));
        steps.extend(order.then.iter().map(|id| (expand(id), action(&then_action))));
        for set in &order.sets {
            let parts = set.resources.iter().map(expand);
            match set.sequential.unwrap_or(true) {
                true => steps.extend(parts.map(|it| (it, action(&set.action)))),
                false => steps.push((parts.flatten().collect(), action(&set.action))),
            }
        }
        Self {
            steps,
            is_symmetrical: order.symmetrical.unwrap_or(order.kind != Some(OrderKind::Serialize)),
            is_mandatory: order
                .kind
                .map_or(order.score != Some(Score::ZERO), |it| it == OrderKind::Mandatory),
        }
    }

    /// The sequence that undoes a symmetrical one.
    fn inverse(self) -> Option<Self> {
        let steps = self.steps.into_iter().rev().filter_map(|(ids, it)| Some((ids, it.inverse()?)));
        self.is_symmetrical.then(|| Self { steps: steps.collect(), ..self })
    }

    fn orderings(&self, deleted: &BTreeSet<Text>, remaining: &BTreeSet<Text>) -> Vec<StopOrdering> {
        let select = |ids: &BTreeSet<Text>| -> Vec<(usize, Step)> {
            let steps = self.steps.iter().map(|(all, action)| {
                (Vec::from_iter(all.iter().filter(|id| ids.contains(*id)).cloned()), *action)
            });
            steps.enumerate().filter(|(_, step)| !step.0.is_empty()).collect()
        };
        let mut stopping = select(deleted);
        stopping.retain(|(_, step)| matches!(step.1, OpKind::Stop | OpKind::Demote));
        let staying = select(remaining);
        let mut pairs = Vec::from_iter(stopping.iter().zip(stopping.iter().skip(1)));
        // A remaining neighbour may not act, and then would not pass the ordering on.
        for own in &stopping {
            let others = staying.iter().filter(|other| other.0 != own.0);
            pairs.extend(
                others.map(|other| if other.0 < own.0 { (other, own) } else { (own, other) }),
            );
        }
        let ordering = |((_, first), (_, then)): (&(usize, Step), &(usize, Step))| StopOrdering {
            first: first.0.clone(),
            first_action: first.1.into(),
            then: then.0.clone(),
            then_action: then.1.into(),
            is_mandatory: self.is_mandatory,
        };
        pairs.into_iter().map(ordering).collect()
    }
}

/// The primitives that each resource, template and tag stands for.
fn members_by_id(config: &Config) -> BTreeMap<&str, Vec<Text>> {
    let mut members: BTreeMap<&str, Vec<Text>> = BTreeMap::new();
    for top in &config.resources {
        let parents = [top.id()].into_iter().chain(top.group().map(|group| &group.id));
        members.extend(parents.map(|id| (id.as_str(), super::leaves(top))));
        for primitive in top.primitives() {
            members.insert(&primitive.id, vec![primitive.id.clone()]);
            if let Some(template) = &primitive.template {
                members.entry(template).or_default().push(primitive.id.clone());
            }
        }
    }
    for tag in &config.tags {
        let tagged = tag.references.iter().filter_map(|id| members.get(id.as_str()));
        let tagged = tagged.flatten().cloned().collect();
        members.insert(&tag.id, tagged);
    }
    members
}
