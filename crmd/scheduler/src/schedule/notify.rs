//! Clone notifications, sent to all instances before and after an action on any of them.

use rota_cib::Text;
use rota_cib::constraint::Role;
use rustc_hash::{FxHashMap, FxHashSet};
use smol_str::format_smolstr;

use crate::assign::Assignment;
use crate::model::{NodeIdx, ResourceIdx};
use crate::schedule::actions::{
    ActionDetails, ActionIdx, ActionKind, Actions, DraftAction, MemberRule, edge, new_action,
};

/// The pre- or post-notifications of one clone action, sent to all instances.
#[derive(Clone, Copy)]
struct NotifyRound {
    /// The notification type: `pre` or `post`.
    stage: &'static str,
    /// The action being announced.
    action: ActionKind,
    /// The action whose flags the notifications copy.
    collective: ActionIdx,
    /// The pseudo-actions before and after the notifications.
    enclosing_pseudos: (ActionIdx, ActionIdx),
}

/// Adds the notifications of one clone around its collective actions.
pub(crate) fn create(world: &Assignment<'_>, acts: &mut Actions, clone: ResourceIdx) {
    let mut ends: Vec<(ActionKind, ActionIdx, ActionIdx)> = Vec::new();
    let mut verbs = vec![ActionKind::Stop, ActionKind::Start];
    if world.rscs[clone].promotable {
        verbs = vec![ActionKind::Demote, ActionKind::Stop, ActionKind::Start, ActionKind::Promote];
    }
    for action in verbs {
        let Some(&collective) = acts.find_all(clone, action).first() else { continue };
        let Some(done_verb) = action.completion() else { continue };
        let Some(&done) = acts.find_all(clone, done_verb).first() else { continue };
        let pre = add_notify_pseudo(world, acts, clone, "pre_notify", action.name(), collective);
        let pre_done = add_notify_pseudo(
            world,
            acts,
            clone,
            "confirmed-pre_notify",
            action.name(),
            collective,
        );
        let post =
            add_notify_pseudo(world, acts, clone, "post_notify", done_verb.name(), collective);
        let post_done = add_notify_pseudo(
            world,
            acts,
            clone,
            "confirmed-post_notify",
            done_verb.name(),
            collective,
        );
        acts.order(pre, pre_done, edge::ORDER);
        acts.order(pre_done, collective, edge::ORDER);
        acts.order(done, post, edge::ORDER);
        acts.order(post, post_done, edge::ORDER);
        let before =
            NotifyRound { stage: "pre", action, collective, enclosing_pseudos: (pre, pre_done) };
        let after = NotifyRound { stage: "post", enclosing_pseudos: (post, post_done), ..before };
        for leaf in world.leaves(clone) {
            notify_instance(world, acts, leaf, [before, after]);
        }
        ends.push((action, pre, post_done));
    }
    // Recurring monitors start after all notifications.
    for &(_, _, confirmed) in &ends {
        for leaf in world.leaves(clone) {
            for monitor in acts.find_all(leaf, ActionKind::Monitor) {
                if acts.acts[monitor].interval_ms > 0 {
                    acts.order(confirmed, monitor, edge::ORDER);
                }
            }
        }
    }
    // Each clone action's post-notifications complete before the next action's pre-notifications begin.
    for (i, &(_, _, confirmed)) in ends.iter().enumerate() {
        for &(_, pre, _) in &ends[i + 1..] {
            acts.order(confirmed, pre, edge::ORDER);
        }
    }
}

/// Creates a notification pseudo-action that copies the flags of the collective action.
fn add_notify_pseudo(
    world: &Assignment<'_>,
    acts: &mut Actions,
    clone: ResourceIdx,
    stage: &str,
    action: &str,
    collective: ActionIdx,
) -> ActionIdx {
    let mut act = new_action(Some(clone), ActionKind::NotifyPseudo, None);
    act.name = format_smolstr!("{stage}_{action}");
    act.pseudo = true;
    act.flag_source = Some(collective);
    let name = act.name.clone();
    let aid = acts.add(act);
    acts.acts[collective].mirrored_by.push(aid);
    acts.pseudo_by_name.insert(format_smolstr!("{}_{name}_0", world.rscs[clone].id), aid);
    aid
}

/// Creates pre and post notifications for an instance on its current and assigned nodes. [`prune_notifications`] later decides which
/// are sent.
fn notify_instance(
    world: &Assignment<'_>,
    acts: &mut Actions,
    leaf: ResourceIdx,
    rounds: [NotifyRound; 2],
) {
    let rsc = &world.rscs[leaf];
    // Unmanaged instances are not notified.
    if !rsc.is_managed() {
        return;
    }
    let mut nodes: Vec<NodeIdx> = Vec::new();
    if rsc.role > Role::Stopped {
        nodes.extend(&rsc.running_on);
    }
    if world.placement[leaf].will_run() {
        nodes.extend(world.placement[leaf].assigned.filter(|n| !rsc.running_on.contains(n)));
    }
    for nid in nodes {
        if can_notify_node(world, nid) {
            rounds.into_iter().for_each(|round| add_notification(world, acts, leaf, nid, round));
        }
    }
}

/// Whether a node can receive notifications: it is neither lost nor still joining.
fn can_notify_node(world: &Assignment<'_>, nid: NodeIdx) -> bool {
    let node = &world.nodes[nid];
    world.presence[nid].is_online_clean() && !node.pending
}

/// Notifies the peers of an instance on a fenced node after the fencing. This also applies if `notify` is set on the
/// cloned resource rather than on the clone.
pub(crate) fn notify_peers_of_fencing(
    world: &Assignment<'_>,
    acts: &mut Actions,
    instance: ResourceIdx,
    fence: ActionIdx,
) {
    let owner = world.instance_owner(instance);
    let Some(clone) = owner.filter(|&o| world.rscs[o].is_clone()) else { return };
    if !world.rscs[instance].is_managed() {
        return;
    }
    let name = &world.rscs[instance].history_id;
    // Each instance gets its own pseudo-actions, although anonymous instances share a name.
    let names = match world.rscs[instance].unique {
        true => ["post_notify_stonith", "confirmed-post_notify_stonith"],
        false => ["post_notify_stop", "notified"],
    };
    let [post_notify, notified] = names.map(|action| {
        let name = format_smolstr!("{name}_{action}_0");
        acts.add(DraftAction {
            name,
            pseudo: true,
            optional: false,
            ..new_action(None, ActionKind::Pseudo, None)
        })
    });
    acts.order(fence, post_notify, edge::ORDER);
    acts.order(post_notify, notified, edge::ORDER);
    for leaf in world.leaves(clone) {
        if !world.rscs[clone].notify
            && let Some(&stop) = acts.find_all(instance, ActionKind::Stop).first()
        {
            for nid in world.rscs[leaf].running_on.clone() {
                if can_notify_node(world, nid) {
                    let round = NotifyRound {
                        stage: "post",
                        action: ActionKind::Stop,
                        collective: stop,
                        enclosing_pseudos: (post_notify, notified),
                    };
                    add_notification(world, acts, leaf, nid, round);
                }
            }
        }
        for aid in acts.by_resource[leaf].clone() {
            let act = &acts.acts[aid];
            match act.kind {
                ActionKind::Notify if act.name == "post_notify_stop" => {
                    acts.order(post_notify, aid, edge::ORDER);
                    acts.order(aid, notified, edge::ORDER);
                    // Skip peers whose own stop is already required.
                    let stop = acts.find(leaf, ActionKind::Stop, acts.acts[aid].node);
                    if stop.is_none_or(|stop| acts.acts[stop].optional) {
                        acts.fencing_notifications.push(aid);
                    }
                }
                ActionKind::Monitor if act.interval_ms > 0 => {
                    acts.order(notified, aid, edge::ORDER)
                }
                _ => {}
            }
        }
    }
}

/// Drops notifications about unscheduled actions, and notifications to instances that will be inactive.
pub(crate) fn prune_notifications(world: &Assignment<'_>, acts: &mut Actions) {
    let ended: FxHashSet<ActionIdx> =
        std::mem::take(&mut acts.fencing_notifications).into_iter().collect();
    let mut stop_by_notification: FxHashMap<ActionIdx, ActionIdx> = FxHashMap::default();
    for aid in acts.acts.ids() {
        let act = &acts.acts[aid];
        let (ActionKind::Notify, Some(leaf), Some(nid), Some(collective)) =
            (act.kind, act.rid, act.node, act.flag_source)
        else {
            continue;
        };
        let is_active = is_active_when_notified(
            world,
            acts,
            leaf,
            nid,
            act.name.starts_with("pre"),
            acts.acts[collective].kind,
        );
        let stop =
            acts.find(leaf, ActionKind::Stop, Some(nid)).filter(|&stop| acts.is_scheduled(stop));
        let leaves = stop.filter(|_| !is_active && ended.contains(&aid));
        if (!is_active && leaves.is_none())
            || world.presence[nid].unclean
            || !any_member_scheduled(acts, collective)
        {
            acts.acts[aid].runnable = false;
        } else if let Some(stop) = leaves {
            stop_by_notification.insert(aid, stop);
        }
    }
    notify_before_stop(acts, &stop_by_notification);
}

/// Notifies a stopping instance of a fenced peer before its own stop, without waiting for the other stops.
fn notify_before_stop(acts: &mut Actions, stop_by_notification: &FxHashMap<ActionIdx, ActionIdx>) {
    if stop_by_notification.is_empty() {
        return;
    }
    let Actions { acts: table, edges, .. } = acts;
    for e in edges.iter_mut() {
        let after_all = stop_by_notification.contains_key(&e.then)
            && table[e.first].kind == ActionKind::NotifyPseudo;
        if after_all
            || (stop_by_notification.contains_key(&e.first)
                && table[e.then].kind == ActionKind::NotifyPseudo)
        {
            e.flags |= edge::NOT_IN_GRAPH;
        }
    }
    let mut pairs: Vec<(ActionIdx, ActionIdx)> =
        stop_by_notification.iter().map(|(&notified, &stop)| (notified, stop)).collect();
    pairs.sort_unstable();
    for (notified, stop) in pairs {
        acts.order(notified, stop, edge::ORDER);
    }
}

/// Whether an instance is active on a node when a notification is sent. A stopping instance gets no post-stop
/// notification, and a starting one no pre-start notification.
fn is_active_when_notified(
    world: &Assignment<'_>,
    acts: &Actions,
    leaf: ResourceIdx,
    nid: NodeIdx,
    pre: bool,
    verb: ActionKind,
) -> bool {
    let rsc = &world.rscs[leaf];
    // An instance on a guest that is being reset is unreachable until it has restarted.
    let now = rsc.role > Role::Stopped
        && rsc.running_on.contains(&nid)
        && !world.presence[nid].remote_reset;
    // An instance whose stop is blocked stays active.
    let stops = acts.find(leaf, ActionKind::Stop, Some(nid)).is_some_and(|s| acts.is_scheduled(s));
    let starts =
        acts.find(leaf, ActionKind::Start, Some(nid)).is_some_and(|s| acts.is_scheduled(s));
    let stays = now && !stops;
    match (verb, pre) {
        (ActionKind::Demote, _) | (ActionKind::Stop, true) => now,
        (ActionKind::Stop, false) | (ActionKind::Start, true) => stays,
        (_, _) => stays || starts,
    }
}

/// Whether any member of a collective action is scheduled.
pub(crate) fn any_member_scheduled(acts: &Actions, collective: ActionIdx) -> bool {
    if acts.acts[collective].member_rule == MemberRule::NotCollective {
        return acts.is_scheduled(collective);
    }
    acts.acts[collective].members.iter().any(|&member| {
        if acts.acts[member].members.is_empty() {
            acts.is_scheduled(member)
        } else {
            any_member_scheduled(acts, member)
        }
    })
}

fn add_notification(
    world: &Assignment<'_>,
    acts: &mut Actions,
    leaf: ResourceIdx,
    nid: NodeIdx,
    round: NotifyRound,
) {
    let NotifyRound { stage, action: verb, collective, enclosing_pseudos } = round;
    let action =
        if stage == "pre" { verb.name() } else { verb.completion().map_or("", ActionKind::name) };
    let name: Text = format_smolstr!("{stage}_notify_{}", verb.name());
    let exists = acts.by_resource[leaf].iter().any(|&a| {
        let act = &acts.acts[a];
        act.kind == ActionKind::Notify && act.name == name && act.node == Some(nid)
    });
    if exists {
        return;
    }
    let mut act = new_action(Some(leaf), ActionKind::Notify, Some(nid));
    act.name = name;
    act.priority = world.placement[leaf].priority;
    act.flag_source = Some(collective);
    act.details = Some(Box::new(ActionDetails {
        meta: vec![
            ("CRM_meta_notify_type".into(), stage.into()),
            ("CRM_meta_notify_operation".into(), verb.name().into()),
            ("CRM_meta_notify_key_type".into(), stage.into()),
            ("CRM_meta_notify_key_operation".into(), action.into()),
        ],
        ..ActionDetails::default()
    }));
    let aid = acts.add(act);
    acts.acts[collective].mirrored_by.push(aid);
    acts.by_node.entry(nid).or_default().push(aid);
    acts.order(enclosing_pseudos.0, aid, edge::ORDER);
    acts.order(aid, enclosing_pseudos.1, edge::ORDER);
}
