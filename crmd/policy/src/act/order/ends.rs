//! Resolves an order constraint to its actions and edge effects.

use rota_cib::constraint::{OrderKind, Role};
use rota_ids::OpKind;
use smol_str::format_smolstr;

use crate::act::actions::{Actions, Aid, Verb, blank, edge};
use crate::assign::Assignment;
use crate::model::{OrderC, Rid};

/// The strength of an order as edge bits.
pub(super) fn strength(order: &OrderC) -> edge::Effects {
    let starts = |action: OpKind| action == OpKind::Start || action == OpKind::Promote;
    match order.kind {
        OrderKind::Optional => edge::ORDER | edge::USER,
        OrderKind::Serialize => edge::SERIAL | edge::USER,
        // In the inverse order, a stop waits for the stops of dependents. An inverse start is only sequenced and forces
        // no action on the other resource.
        OrderKind::Mandatory if order.inverse && starts(order.then_action) => {
            edge::ORDER | edge::USER
        }
        OrderKind::Mandatory if order.inverse => edge::WANTS | edge::USER,
        OrderKind::Mandatory if !order.symmetrical => {
            if starts(order.then_action) {
                edge::ONEWAY | edge::NEEDS | edge::USER
            } else {
                edge::ONEWAY | edge::USER
            }
        }
        OrderKind::Mandatory => {
            if starts(order.then_action) {
                edge::FORCES | edge::NEEDS | edge::USER
            } else {
                edge::FORCES | edge::USER
            }
        }
    }
}

/// The first actions of an order. If one is `needed` but missing, an unrunnable placeholder is created.
pub(super) fn firsts(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: Rid,
    verb: Verb,
    needed: bool,
) -> Vec<Aid> {
    let rsc = &world.rscs[rid];
    if !rsc.is_primitive() {
        return firsts_done(world, acts, rid, verb);
    }
    let found = acts.all(rid, verb);
    if !found.is_empty() || !needed {
        return found;
    }
    let already = match verb {
        Verb::Stop => rsc.role == Role::Stopped,
        Verb::Demote => rsc.role != Role::Promoted,
        Verb::Start => rsc.role > Role::Stopped && !rsc.is_managed(),
        Verb::Promote => rsc.role == Role::Promoted && !rsc.is_managed(),
        _ => true,
    };
    if already {
        return Vec::new();
    }
    let mut never = blank(Some(rid), verb, None);
    never.runnable = false;
    vec![acts.add(never)]
}

/// The second actions of an order. For a bundle this includes the containers' actions, which the order must affect even
/// if the bundle's own action is already required.
pub(super) fn thens(world: &Assignment<'_>, acts: &Actions, rid: Rid, verb: Verb) -> Vec<Aid> {
    let mut found = acts.all(rid, verb);
    if let Some(conf) = world.rscs[rid].bundle_conf()
        && matches!(verb, Verb::Start | Verb::Stop)
    {
        for replica in &conf.replicas {
            found.extend(acts.all(replica.container, verb));
        }
    }
    found
}

/// The pseudo-actions that complete a collective action, including its notifications.
pub(super) fn firsts_done(
    world: &Assignment<'_>,
    acts: &Actions,
    rid: Rid,
    verb: Verb,
) -> Vec<Aid> {
    let Some(done) = verb.done() else { return Vec::new() };
    if world.rscs[rid].notify {
        let key = format_smolstr!("{}_confirmed-post_notify_{}_0", world.rscs[rid].id, done.name());
        if let Some(&told) = acts.named.get(&key) {
            return vec![told];
        }
    }
    acts.all(rid, done)
}
