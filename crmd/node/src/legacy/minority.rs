//! What the policy engine is asked by a node that is alone, or that has to empty itself.

use std::collections::BTreeMap;

use rota_cib::Cib;
use rota_cib::nvset::remove_value;
use rota_cib::zone::Zone;
use rota_ids::{NodeName, Text, WallTime, strip_instance_suffix};
use rota_transition::{Graph, Task};

use crate::execution::schedule_alone as plan;
use crate::legacy::book::{self, Sign};
use crate::legacy::local::{Local, Suspect};
use crate::state::ClusterState;
use rota_executor::action_request::RequestedAction;

/// What has to be stopped for this node to be empty, as far as anybody can know.
pub fn to_empty_node(
    state: &ClusterState,
    name: &NodeName,
    local: &Local,
    now: WallTime,
    zone: &Zone,
) -> Vec<Suspect> {
    let (mut cib, signs) = alone(state, name, local, now);
    book::reset_no_quorum_policy(&mut cib);
    // Nobody looks for anything meanwhile, and it may be deleted before that ends.
    remove_value(&mut cib.config.properties, "maintenance-mode");
    suspects(&plan(&mut cib, now, zone), name, &signs)
}

/// What a plan takes down on this node.
pub(super) fn suspects(
    graph: &Graph,
    name: &NodeName,
    signs: &BTreeMap<Text, Sign>,
) -> Vec<Suspect> {
    let found = graph.actions.iter().filter_map(|action| match &action.task {
        Task::Resource(op)
            if matches!(op.operation.as_str(), "stop" | "demote")
                && action.node.as_ref() == Some(name) =>
        {
            Some(Suspect {
                op: (**op).clone(),
                sign: signs.get(strip_instance_suffix(&op.resource)).copied(),
            })
        }
        _ => None,
    });
    found.collect()
}

/// The Cib as a node without quorum must see it: it is there, nobody else is, and nobody can be
/// fenced. What it began and could not tell the log any more may be active, too, and what was
/// about to migrate here may have arrived; what it began may be unknown to a log that it has lost.
/// When the cluster holds this node for off, the log has forgotten what runs here, others run it,
/// and no policy can want that it goes on.
///
/// With it come the primitives of which the log has a sign here; all others are guessed or remembered.
pub(super) fn alone(
    state: &ClusterState,
    name: &NodeName,
    local: &Local,
    now: WallTime,
) -> (Cib, BTreeMap<Text, Sign>) {
    let mut cib = Cib::clone(&state.cib);
    cib.header.have_quorum = Some(false);
    for order in local.open_orders() {
        if let RequestedAction::Run(op) = &order.task {
            book::write_pending(&mut cib, name, op, Some(order), now);
        }
    }
    // Also if its source is gone or has stopped it, and nobody has looked here since. (It left with that.)
    for doubted in state.on_its_way_to(name).chain(state.unasked_on(name)) {
        book::write_found(&mut cib, name, doubted);
    }
    let signs = book::signs(&cib, name, state.unseen.get(name));
    let is_held_for_over = local.is_held_for_over(state);
    local.write_what_was_begun(&mut cib, is_held_for_over);
    // What an earlier life of this daemon has begun, and nobody has looked for since, may be there. (A
    // history that was refreshed, and a lost memory: it said goodbye with a service running.)
    if local.has_earlier_life() {
        book::write_unknown(&mut cib, name, local.has_lost_its_memory());
    }
    if is_held_for_over {
        book::reset_no_quorum_policy(&mut cib);
    }
    book::mark_other_nodes_down(&mut cib, name);
    (cib, signs)
}

/// The transition of a node without quorum.
pub(crate) fn plan_alone(
    state: &ClusterState,
    (name, local): (&NodeName, &mut Local),
    leaving: bool,
    now: WallTime,
    zone: &Zone,
) -> Graph {
    let (mut cib, signs) = alone(state, name, local, now);
    if leaving {
        book::reset_no_quorum_policy(&mut cib);
    }
    let graph = plan(&mut cib, now, zone);
    // An intact memory knows better than the log what was started.
    let is_lost = local.has_lost_its_memory();
    local.learn(
        suspects(&graph, name, &signs).into_iter().filter(|it| is_lost || it.sign.is_none()),
    );
    graph
}
