//! A bundle's collective actions and the ordering of its parts.

use smol_str::format_smolstr;

use crate::assign::Assignment;
use crate::model::{BundleConf, ResourceIdx};
use crate::schedule::actions::{ActionIdx, ActionKind, Actions, MemberRule, edge, new_action};
use crate::schedule::remote::order_pairwise;

/// Creates a bundle's pseudo-actions, and orders the actions of its parts.
pub(super) fn create_actions(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    conf: &BundleConf,
) {
    let mut verbs = vec![ActionKind::Start, ActionKind::Stop];
    if conf.promoted_max > 0 {
        verbs.extend([ActionKind::Promote, ActionKind::Demote]);
    }
    for verb in verbs {
        let mut collective = new_action(Some(rid), verb, None);
        collective.pseudo = true;
        collective.member_rule = MemberRule::AtLeast(0);
        let collective = acts.add(collective);
        let done_verb = verb.completion().unwrap_or(ActionKind::Pseudo);
        let mut completion = new_action(Some(rid), done_verb, None);
        completion.pseudo = true;
        completion.flag_source = Some(collective);
        let completion = acts.add(completion);
        acts.acts[collective].mirrored_by.push(completion);
        for r in &conf.replicas {
            // The replica's IP address starts and stops with its container.
            for member in acts.find_all(r.container, verb) {
                acts.add_member(collective, member);
                acts.order(collective, member, edge::ORDER);
                acts.order(member, completion, edge::ORDER);
            }
        }
        if let Some(clone) = conf.clone {
            link_bundled_clone(world, acts, clone, collective, completion);
        }
    }
    for (first, then) in [
        (ActionKind::Stopped, ActionKind::Start),
        (ActionKind::Demoted, ActionKind::Stop),
        (ActionKind::Demoted, ActionKind::Start),
        (ActionKind::Running, ActionKind::Promote),
        (ActionKind::Demoted, ActionKind::Promote),
    ] {
        order_pairwise(acts, rid, first, rid, then, edge::ORDER);
    }
    for r in &conf.replicas {
        if let Some(ip) = r.ip {
            order_pairwise(
                acts,
                ip,
                ActionKind::Start,
                r.container,
                ActionKind::Start,
                edge::BLOCKS_THEN | edge::IMPLIES_THEN,
            );
            order_pairwise(
                acts,
                r.container,
                ActionKind::Stop,
                ip,
                ActionKind::Stop,
                edge::IMPLIES_FIRST,
            );
        }
    }
}

/// Links a bundle's action and its completion to those of the bundled clone.
fn link_bundled_clone(
    world: &Assignment<'_>,
    acts: &mut Actions,
    clone: ResourceIdx,
    collective: ActionIdx,
    completion: ActionIdx,
) {
    let (verb, done_verb) = (acts.acts[collective].kind, acts.acts[completion].kind);
    // A bundle's start and stop are those of its containers. Its promote and demote are those of the bundled clone.
    let of_containers = matches!(verb, ActionKind::Start | ActionKind::Stop);
    for inner in acts.find_all(clone, verb) {
        acts.order(collective, inner, edge::ORDER);
        if !of_containers {
            acts.add_member(collective, inner);
        } else if !acts.acts[inner].members.iter().all(|&m| acts.acts[m].optional) {
            acts.acts[collective].optional = false;
        }
    }
    for inner in acts.find_all(clone, done_verb) {
        acts.order(inner, completion, edge::IMPLIES_THEN | edge::NO_REASON);
    }
    if world.rscs[clone].notify {
        let key = format_smolstr!(
            "{}_confirmed-post_notify_{}_0",
            world.rscs[clone].id,
            done_verb.name()
        );
        if let Some(&confirmed) = acts.pseudo_by_name.get(&key) {
            acts.order(confirmed, completion, edge::ORDER);
        }
    }
}
