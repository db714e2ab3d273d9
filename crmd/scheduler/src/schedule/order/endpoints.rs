//! Resolves an order constraint to its actions and edge effects.

use rota_cib::constraint::{OrderKind, Role};
use rota_types::OpKind;
use smol_str::format_smolstr;

use crate::assign::Assignment;
use crate::model::{OrderConstraint, ResourceIdx};
use crate::schedule::actions::{ActionIdx, ActionKind, Actions, edge, new_action};

/// Converts an order constraint's kind and symmetry into ordering flags.
pub(super) fn order_flags(order: &OrderConstraint) -> edge::OrderFlags {
    let starts = |action: OpKind| action == OpKind::Start || action == OpKind::Promote;
    match order.kind {
        OrderKind::Optional => edge::ORDER | edge::CONSTRAINT,
        OrderKind::Serialize => edge::SERIALIZE | edge::CONSTRAINT,
        // In the inverse order, a stop waits for the stops of dependents. An inverse start is only sequenced and forces
        // no action on the other resource.
        OrderKind::Mandatory if order.inverse && starts(order.then_action) => {
            edge::ORDER | edge::CONSTRAINT
        }
        OrderKind::Mandatory if order.inverse => edge::IMPLIES_FIRST | edge::CONSTRAINT,
        OrderKind::Mandatory if !order.symmetrical => {
            if starts(order.then_action) {
                edge::ASYMMETRIC | edge::BLOCKS_THEN | edge::CONSTRAINT
            } else {
                edge::ASYMMETRIC | edge::CONSTRAINT
            }
        }
        OrderKind::Mandatory => {
            if starts(order.then_action) {
                edge::IMPLIES_THEN | edge::BLOCKS_THEN | edge::CONSTRAINT
            } else {
                edge::IMPLIES_THEN | edge::CONSTRAINT
            }
        }
    }
}

/// The actions on the `first` side of an order. If one is `needed` but missing, creates an unrunnable placeholder.
pub(super) fn first_actions(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    verb: ActionKind,
    needed: bool,
) -> Vec<ActionIdx> {
    let rsc = &world.rscs[rid];
    if !rsc.is_primitive() {
        return completion_actions(world, acts, rid, verb);
    }
    let found = acts.find_all(rid, verb);
    if !found.is_empty() || !needed {
        return found;
    }
    let already = match verb {
        ActionKind::Stop => rsc.role == Role::Stopped,
        ActionKind::Demote => rsc.role != Role::Promoted,
        ActionKind::Start => rsc.role > Role::Stopped && !rsc.is_managed(),
        ActionKind::Promote => rsc.role == Role::Promoted && !rsc.is_managed(),
        _ => true,
    };
    if already {
        return Vec::new();
    }
    let mut placeholder = new_action(Some(rid), verb, None);
    placeholder.runnable = false;
    vec![acts.add(placeholder)]
}

/// The actions on the `then` side of an order. For a bundle this includes the containers' actions, which the order must
/// affect even if the bundle's own action is already required.
pub(super) fn then_actions(
    world: &Assignment<'_>,
    acts: &Actions,
    rid: ResourceIdx,
    verb: ActionKind,
) -> Vec<ActionIdx> {
    let mut found = acts.find_all(rid, verb);
    if let Some(conf) = world.rscs[rid].bundle_conf()
        && matches!(verb, ActionKind::Start | ActionKind::Stop)
    {
        for replica in &conf.replicas {
            found.extend(acts.find_all(replica.container, verb));
        }
    }
    found
}

/// The pseudo-actions that complete a collective action, including its notifications.
pub(super) fn completion_actions(
    world: &Assignment<'_>,
    acts: &Actions,
    rid: ResourceIdx,
    verb: ActionKind,
) -> Vec<ActionIdx> {
    let Some(done) = verb.completion() else { return Vec::new() };
    if world.rscs[rid].notify {
        let key = format_smolstr!("{}_confirmed-post_notify_{}_0", world.rscs[rid].id, done.name());
        if let Some(&confirmed) = acts.pseudo_by_name.get(&key) {
            return vec![confirmed];
        }
    }
    acts.find_all(rid, done)
}
