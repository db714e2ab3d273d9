//! Checks a transition's starts against order and colocation constraints.
//!
//! Only constraints that can be read without the scheduler's code are checked: no roles, rules, templates or tags.

use std::collections::BTreeMap;

use rota_cib::constraint::{Colocation, Constraint, Order, OrderKind, ResourceSet};
use rota_cib::resource::{Clone_, CloneChild, Resource};
use rota_cib::{Cib, Score, Text};
use rota_execution::transition::{Action, Graph, Task};
use rota_types::OpKind;

use super::{Finding, ancestors, cycles, is_active};

/// The primitives that a resource id refers to.
pub(super) enum ResolvedResource<'c> {
    /// A single primitive or the members of a group, outside any clone.
    Uncloned(Vec<&'c Text>),
    /// A clone and the primitives that it contains.
    Clone(&'c Clone_, Vec<&'c Text>),
}

impl<'c> ResolvedResource<'c> {
    /// The IDs of the primitives that the resource contains.
    pub(super) fn into_primitives(self) -> Vec<&'c Text> {
        match self {
            Self::Uncloned(names) | Self::Clone(_, names) => names,
        }
    }

    fn primitives(&self) -> &[&Text] {
        match self {
            Self::Uncloned(names) | Self::Clone(_, names) => names,
        }
    }

    /// The value of a clone's boolean meta attribute; `false` for other resources.
    fn clone_flag(&self, name: &str) -> bool {
        match self {
            Self::Uncloned(_) => false,
            Self::Clone(clone, _) => clone
                .meta
                .iter()
                .find_map(|set| set.get(name))
                .is_some_and(|v| matches!(v.as_str(), "true" | "1" | "yes" | "on")),
        }
    }

    /// Whether this is a clone with `clone-min`.
    fn has_clone_min(&self) -> bool {
        matches!(self, Self::Clone(clone, _)
            if clone.meta.iter().any(|set| set.get("clone-min").is_some()))
    }
}

pub(super) fn resolve_resource<'c>(cib: &'c Cib, id: &str) -> Option<ResolvedResource<'c>> {
    cib.config.resources.iter().find_map(|resource| match resource {
        Resource::Primitive(p) => (p.id == id).then(|| ResolvedResource::Uncloned(vec![&p.id])),
        Resource::Group(g) if g.id == id => {
            Some(ResolvedResource::Uncloned(g.members.iter().map(|m| &m.id).collect()))
        }
        Resource::Group(g) => {
            g.members.iter().find(|m| m.id == id).map(|m| ResolvedResource::Uncloned(vec![&m.id]))
        }
        Resource::Clone(c) if c.id == id => Some(ResolvedResource::Clone(
            c,
            match &c.child {
                CloneChild::Primitive(p) => vec![&p.id],
                CloneChild::Group(g) => g.members.iter().map(|m| &m.id).collect(),
            },
        )),
        Resource::Clone(_) | Resource::Bundle(_) => None,
    })
}

/// Whether `resource` names `primitive` or one of its numbered instances.
fn is_instance_of(resource: &str, primitive: &str) -> bool {
    resource.strip_prefix(primitive).is_some_and(|rest| rest.is_empty() || rest.starts_with(':'))
}

fn start_actions<'g>(graph: &'g Graph, resolved: &ResolvedResource<'_>) -> Vec<&'g Action> {
    graph
        .actions
        .iter()
        .filter(|a| match &a.task {
            Task::Resource(op) => {
                op.kind() == OpKind::Start
                    && resolved.primitives().iter().any(|p| is_instance_of(&op.resource, p))
            }
            _ => false,
        })
        .collect()
}

/// Reports mandatory start orders that the graph violates, including those of clones and resource sets.
pub(super) fn check_orders(cib: &Cib, graph: &Graph, findings: &mut Vec<Finding>) {
    for constraint in &cib.config.constraints {
        let Constraint::Order(order) = constraint else { continue };
        if !is_mandatory_start_order(order) {
            continue;
        }
        let is_satisfied = ordered_pairs(order).iter().all(|(first, then)| {
            match (resolve_resource(cib, first), resolve_resource(cib, then)) {
                (Some(first), Some(then)) => are_starts_ordered(graph, &first, &then),
                _ => true,
            }
        });
        if !is_satisfied && !cycles::leads_to_cycle(cib, order) {
            findings.push(Finding::OrderLost { constraint: order.id.clone() });
        }
    }
}

/// The `(first, then)` pairs of a constraint and of its sequential sets.
fn ordered_pairs(order: &Order) -> Vec<(&Text, &Text)> {
    let mut pairs: Vec<(&Text, &Text)> = Vec::new();
    if let (Some(first), Some(then)) = (&order.first, &order.then) {
        pairs.push((first, then));
    }
    for set in order.sets.iter().filter(|set| is_sequential_start_set(set)) {
        pairs.extend(set.resources.windows(2).map(|window| (&window[0], &window[1])));
    }
    pairs
}

/// Whether this is an unconditional, mandatory start order that needs all instances.
fn is_mandatory_start_order(order: &Order) -> bool {
    let start = |action: &Option<Text>| {
        action.as_deref().is_none_or(|name| OpKind::from_name(name) == OpKind::Start)
    };
    let by_default = order.unknown_kind.is_none() && order.score.is_none();
    order.lifetime.is_empty()
        && order.kind.map_or(by_default, |kind| kind == OrderKind::Mandatory)
        && order.require_all != Some(false)
        && start(&order.first_action)
        && start(&order.then_action)
}

fn is_sequential_start_set(set: &ResourceSet) -> bool {
    set.id_ref.is_none()
        && set.sequential != Some(false)
        && set.require_all != Some(false)
        && set.role.is_none()
        && set.kind.is_none_or(|k| k == OrderKind::Mandatory)
        && set.action.as_deref().is_none_or(|name| OpKind::from_name(name) == OpKind::Start)
}

fn are_starts_ordered(
    graph: &Graph,
    first: &ResolvedResource<'_>,
    then: &ResolvedResource<'_>,
) -> bool {
    if first.has_clone_min() {
        return true;
    }
    let firsts = start_actions(graph, first);
    if firsts.is_empty() {
        return true;
    }
    let by_node = matches!(first, ResolvedResource::Clone(..)) && then.clone_flag("interleave");
    let complete: Vec<&&Action> =
        firsts.iter().filter(|start| instance_starts_fully(first, start, &firsts)).collect();
    start_actions(graph, then).iter().all(|then| {
        let before = ancestors(graph, then.id);
        complete
            .iter()
            .filter(|first| !by_node || first.node == then.node)
            .all(|first| before[first.id.index()])
    })
}

/// Whether a start belongs to an instance that starts completely. Nothing waits for a cloned group whose last member
/// cannot run.
fn instance_starts_fully(
    resolved: &ResolvedResource<'_>,
    start: &Action,
    starts: &[&Action],
) -> bool {
    let (ResolvedResource::Clone(_, members), Task::Resource(op)) = (resolved, &start.task) else {
        return true;
    };
    let Some(last) = members.last() else { return true };
    let number = op.resource.rsplit_once(':').map(|(_, number)| number);
    starts.iter().any(|other| match &other.task {
        Task::Resource(op) => {
            other.node == start.node
                && is_instance_of(&op.resource, last)
                && op.resource.rsplit_once(':').map(|(_, n)| n) == number
        }
        _ => false,
    })
}

/// The node of each uncloned primitive after the transition.
struct FinalPlacement<'c> {
    /// The node of each primitive that is active now and that the transition does not stop.
    running_on: BTreeMap<&'c str, &'c str>,
    starting_on: BTreeMap<&'c str, (&'c Action, &'c str)>,
}

fn final_placement<'c>(cib: &'c Cib, graph: &'c Graph) -> FinalPlacement<'c> {
    let mut placement =
        FinalPlacement { running_on: BTreeMap::new(), starting_on: BTreeMap::new() };
    for state in &cib.status.nodes {
        for history in &state.history {
            if is_active(&history.operations) {
                placement.running_on.insert(&history.id, &state.uname);
            }
        }
    }
    let mut fenced: Vec<&str> = Vec::new();
    for action in &graph.actions {
        match (&action.task, &action.node) {
            (Task::Resource(op), Some(node)) => match op.kind() {
                OpKind::Stop | OpKind::MigrateTo => {
                    placement.running_on.remove(op.resource.as_str());
                }
                OpKind::Start | OpKind::MigrateFrom => {
                    placement.starting_on.insert(&op.resource, (action, node.as_str()));
                }
                _ => {}
            },
            (Task::Fence { target, action, .. }, _)
                if *action != rota_execution::transition::FenceAction::On =>
            {
                fenced.push(target.as_str());
            }
            _ => {}
        }
    }
    placement.running_on.retain(|_, node| !fenced.contains(node));
    placement
}

/// Reports starts that violate a mandatory colocation or anti-colocation.
pub(super) fn check_colocations(cib: &Cib, graph: &Graph, findings: &mut Vec<Finding>) {
    let placement = final_placement(cib, graph);
    for constraint in &cib.config.constraints {
        let Constraint::Colocation(coloc) = constraint else { continue };
        let plain = coloc.rsc_role.is_none()
            && coloc.with_rsc_role.is_none()
            && coloc.lifetime.is_empty()
            && coloc.other.is_empty()
            && coloc.node_attribute.as_deref().is_none_or(|a| a == "#uname");
        if plain {
            colocated_pairs(coloc).into_iter().for_each(|(score, rsc, with)| {
                check_pair(cib, &placement, coloc, score, rsc, with, findings);
            });
        }
    }
}

/// The `(score, dependent, primary)` triples of a constraint and of its sequential sets.
fn colocated_pairs(coloc: &Colocation) -> Vec<(Score, &Text, &Text)> {
    let mut found = Vec::new();
    let own = coloc.score.unwrap_or(Score::ZERO);
    if let (Some(rsc), Some(with)) = (&coloc.rsc, &coloc.with_rsc) {
        found.push((own, rsc, with));
    }
    for set in &coloc.sets {
        let score = set.score.unwrap_or(own);
        let listed = set.ordering.is_none()
            && set.id_ref.is_none()
            && set.role.is_none()
            && set.sequential != Some(false)
            && score == Score::INFINITY;
        if listed {
            // Each member depends on the previous one.
            found.extend(set.resources.windows(2).map(|window| (score, &window[1], &window[0])));
        }
    }
    found
}

fn check_pair(
    cib: &Cib,
    placement: &FinalPlacement<'_>,
    coloc: &Colocation,
    score: Score,
    rsc: &Text,
    with: &Text,
    findings: &mut Vec<Finding>,
) {
    let (Some(ResolvedResource::Uncloned(rsc)), Some(ResolvedResource::Uncloned(with))) =
        (resolve_resource(cib, rsc), resolve_resource(cib, with))
    else {
        return;
    };
    for dependent in &rsc {
        let Some((start, node)) = placement.starting_on.get(dependent.as_str()) else { continue };
        let broken = with.iter().any(|primary| {
            let primary_node = placement
                .starting_on
                .get(primary.as_str())
                .map(|(_, node)| node)
                .or(placement.running_on.get(primary.as_str()));
            primary_node.is_some_and(|primary_node| match score {
                Score::INFINITY => primary_node != node,
                Score::NEG_INFINITY => primary_node == node,
                _ => false,
            }) && !has_opposite_colocation(cib, score, dependent, primary)
        });
        if broken {
            findings.push(Finding::ColocationViolated {
                action: start.id,
                constraint: coloc.id.clone(),
                node: Text::from(*node),
            });
        }
    }
}

/// Whether another colocation of `dependent` and `primary` has the opposite score, so that no placement satisfies both.
fn has_opposite_colocation(cib: &Cib, score: Score, dependent: &Text, primary: &Text) -> bool {
    let opposite = match score {
        Score::INFINITY => Score::NEG_INFINITY,
        Score::NEG_INFINITY => Score::INFINITY,
        _ => return false,
    };
    let has = |name: &Text, id: &Text| {
        resolve_resource(cib, name).is_some_and(|resolved| resolved.primitives().contains(&id))
    };
    cib.config.constraints.iter().any(|constraint| match constraint {
        Constraint::Colocation(coloc) => {
            colocated_pairs(coloc).into_iter().any(|(score, rsc, with)| {
                score == opposite
                    && ((has(rsc, dependent) && has(with, primary))
                        || (has(rsc, primary) && has(with, dependent)))
            })
        }
        _ => false,
    })
}
