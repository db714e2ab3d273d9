//! Clone notifications, sent to all instances before and after an action on any of them.

use rota_cib::Text;
use rota_cib::constraint::Role;
use rustc_hash::{FxHashMap, FxHashSet};
use smol_str::format_smolstr;

use crate::act::actions::{Act, Actions, Aid, Collect, Extra, Verb, blank, edge};
use crate::assign::Assignment;
use crate::model::{Nid, Rid};

/// One round of notifications to all instances.
#[derive(Clone, Copy)]
struct Round {
    /// `pre` or `post`.
    stage: &'static str,
    /// The action being announced.
    verb: Verb,
    /// The action whose flags the notifications copy.
    all: Aid,
    /// The pseudo-actions before and after the notifications.
    between: (Aid, Aid),
}

/// Adds the notifications of one clone around its collective actions.
pub(crate) fn create(world: &Assignment<'_>, acts: &mut Actions, clone: Rid) {
    let mut ends: Vec<(Verb, Aid, Aid)> = Vec::new();
    let mut verbs = vec![Verb::Stop, Verb::Start];
    if world.rscs[clone].promotable {
        verbs = vec![Verb::Demote, Verb::Stop, Verb::Start, Verb::Promote];
    }
    for verb in verbs {
        let Some(&all) = acts.all(clone, verb).first() else { continue };
        let Some(done_verb) = verb.done() else { continue };
        let Some(&done) = acts.all(clone, done_verb).first() else { continue };
        let pre = notice(world, acts, clone, "pre_notify", verb.name(), all);
        let pre_done = notice(world, acts, clone, "confirmed-pre_notify", verb.name(), all);
        let post = notice(world, acts, clone, "post_notify", done_verb.name(), all);
        let post_done = notice(world, acts, clone, "confirmed-post_notify", done_verb.name(), all);
        acts.order(pre, pre_done, edge::ORDER);
        acts.order(pre_done, all, edge::ORDER);
        acts.order(done, post, edge::ORDER);
        acts.order(post, post_done, edge::ORDER);
        let before = Round { stage: "pre", verb, all, between: (pre, pre_done) };
        let after = Round { stage: "post", between: (post, post_done), ..before };
        for leaf in world.leaves(clone) {
            tell(world, acts, leaf, [before, after]);
        }
        ends.push((verb, pre, post_done));
    }
    // Recurring monitors start after all notifications.
    for &(_, _, over) in &ends {
        for leaf in world.leaves(clone) {
            for watch in acts.all(leaf, Verb::Monitor) {
                if acts.acts[watch].interval > 0 {
                    acts.order(over, watch, edge::ORDER);
                }
            }
        }
    }
    // One round of notifications is over before the next begins.
    for (i, &(_, _, over)) in ends.iter().enumerate() {
        for &(_, pre, _) in &ends[i + 1..] {
            acts.order(over, pre, edge::ORDER);
        }
    }
}

/// Creates a notification pseudo-action that copies the flags of the collective action.
fn notice(
    world: &Assignment<'_>,
    acts: &mut Actions,
    clone: Rid,
    stage: &str,
    what: &str,
    all: Aid,
) -> Aid {
    let mut act = blank(Some(clone), Verb::Notice, None);
    act.name = format_smolstr!("{stage}_{what}");
    act.pseudo = true;
    act.mirrors = Some(all);
    let name = act.name.clone();
    let aid = acts.add(act);
    acts.acts[all].mirrored.push(aid);
    acts.named.insert(format_smolstr!("{}_{name}_0", world.rscs[clone].id), aid);
    aid
}

/// Creates pre and post notifications for an instance on its current and assigned nodes. [`settle`] later decides which
/// are sent.
fn tell(world: &Assignment<'_>, acts: &mut Actions, leaf: Rid, rounds: [Round; 2]) {
    let rsc = &world.rscs[leaf];
    // Unmanaged instances are not notified.
    if !rsc.is_managed() {
        return;
    }
    let mut places: Vec<Nid> = Vec::new();
    if rsc.role > Role::Stopped {
        places.extend(&rsc.running_on);
    }
    if world.choice[leaf].is_to_run() {
        places.extend(world.choice[leaf].assigned.filter(|n| !rsc.running_on.contains(n)));
    }
    for nid in places {
        if hears_on(world, nid) {
            rounds.into_iter().for_each(|round| message(world, acts, leaf, nid, round));
        }
    }
}

/// Whether a node can receive notifications: it is neither lost nor still joining.
fn hears_on(world: &Assignment<'_>, nid: Nid) -> bool {
    let node = &world.nodes[nid];
    world.presence[nid].is_sound() && !node.pending
}

/// Notifies the peers of an instance on a fenced node after the fencing. This also applies if `notify` is set on the
/// cloned resource rather than on the clone.
pub(crate) fn fenced(world: &Assignment<'_>, acts: &mut Actions, instance: Rid, fence: Aid) {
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
    let [gone, told] = names.map(|what| {
        let name = format_smolstr!("{name}_{what}_0");
        acts.add(Act { name, pseudo: true, optional: false, ..blank(None, Verb::Point, None) })
    });
    acts.order(fence, gone, edge::ORDER);
    acts.order(gone, told, edge::ORDER);
    for leaf in world.leaves(clone) {
        if !world.rscs[clone].notify
            && let Some(&stop) = acts.all(instance, Verb::Stop).first()
        {
            for nid in world.rscs[leaf].running_on.clone() {
                if hears_on(world, nid) {
                    let round =
                        Round { stage: "post", verb: Verb::Stop, all: stop, between: (gone, told) };
                    message(world, acts, leaf, nid, round);
                }
            }
        }
        for aid in acts.of_rsc[leaf].clone() {
            let act = &acts.acts[aid];
            match act.verb {
                Verb::Notify if act.name == "post_notify_stop" => {
                    acts.order(gone, aid, edge::ORDER);
                    acts.order(aid, told, edge::ORDER);
                    // Skip peers whose own stop is already required.
                    let stop = acts.find(leaf, Verb::Stop, acts.acts[aid].node);
                    if stop.is_none_or(|stop| acts.acts[stop].optional) {
                        acts.after_fencing.push(aid);
                    }
                }
                Verb::Monitor if act.interval > 0 => acts.order(told, aid, edge::ORDER),
                _ => {}
            }
        }
    }
}

/// Drops notifications about unscheduled actions, and notifications to instances that will be inactive.
pub(crate) fn settle(world: &Assignment<'_>, acts: &mut Actions) {
    let ended: FxHashSet<Aid> = std::mem::take(&mut acts.after_fencing).into_iter().collect();
    let mut early: FxHashMap<Aid, Aid> = FxHashMap::default();
    for aid in acts.acts.ids() {
        let act = &acts.acts[aid];
        let (Verb::Notify, Some(leaf), Some(nid), Some(all)) =
            (act.verb, act.rid, act.node, act.mirrors)
        else {
            continue;
        };
        let there = hears(world, acts, leaf, nid, act.name.starts_with("pre"), acts.acts[all].verb);
        let stop = acts.find(leaf, Verb::Stop, Some(nid)).filter(|&stop| acts.happens(stop));
        let leaves = stop.filter(|_| !there && ended.contains(&aid));
        if (!there && leaves.is_none()) || world.presence[nid].unclean || !any_happens(acts, all) {
            acts.acts[aid].runnable = false;
        } else if let Some(stop) = leaves {
            early.insert(aid, stop);
        }
    }
    before_leaving(acts, &early);
}

/// Notifies a stopping instance of a fenced peer before its own stop, without waiting for the other stops.
fn before_leaving(acts: &mut Actions, early: &FxHashMap<Aid, Aid>) {
    if early.is_empty() {
        return;
    }
    let Actions { acts: all, edges, .. } = acts;
    for e in edges.iter_mut() {
        let after_all = early.contains_key(&e.then) && all[e.first].verb == Verb::Notice;
        if after_all || (early.contains_key(&e.first) && all[e.then].verb == Verb::Notice) {
            e.kind |= edge::VOID;
        }
    }
    let mut pairs: Vec<(Aid, Aid)> = early.iter().map(|(&told, &stop)| (told, stop)).collect();
    pairs.sort_unstable();
    for (told, stop) in pairs {
        acts.order(told, stop, edge::ORDER);
    }
}

/// Whether an instance is active on a node when a notification is sent. A stopping instance gets no post-stop
/// notification, and a starting one no pre-start notification.
fn hears(
    world: &Assignment<'_>,
    acts: &Actions,
    leaf: Rid,
    nid: Nid,
    pre: bool,
    verb: Verb,
) -> bool {
    let rsc = &world.rscs[leaf];
    // An instance on a guest that is being reset is unreachable until it has restarted.
    let now = rsc.role > Role::Stopped
        && rsc.running_on.contains(&nid)
        && !world.presence[nid].remote_reset;
    // An instance whose stop is blocked stays active.
    let stops = acts.find(leaf, Verb::Stop, Some(nid)).is_some_and(|s| acts.happens(s));
    let starts = acts.find(leaf, Verb::Start, Some(nid)).is_some_and(|s| acts.happens(s));
    let stays = now && !stops;
    match (verb, pre) {
        (Verb::Demote, _) | (Verb::Stop, true) => now,
        (Verb::Stop, false) | (Verb::Start, true) => stays,
        (_, _) => stays || starts,
    }
}

/// Whether any member of a collective action is scheduled.
pub(crate) fn any_happens(acts: &Actions, all: Aid) -> bool {
    if acts.acts[all].collect == Collect::No {
        return acts.happens(all);
    }
    acts.acts[all].members.iter().any(|&member| {
        if acts.acts[member].members.is_empty() {
            acts.happens(member)
        } else {
            any_happens(acts, member)
        }
    })
}

fn message(world: &Assignment<'_>, acts: &mut Actions, leaf: Rid, nid: Nid, round: Round) {
    let Round { stage, verb, all, between } = round;
    let what = if stage == "pre" { verb.name() } else { verb.done().map_or("", Verb::name) };
    let name: Text = format_smolstr!("{stage}_notify_{}", verb.name());
    let known = acts.of_rsc[leaf].iter().any(|&a| {
        let act = &acts.acts[a];
        act.verb == Verb::Notify && act.name == name && act.node == Some(nid)
    });
    if known {
        return;
    }
    let mut act = blank(Some(leaf), Verb::Notify, Some(nid));
    act.name = name;
    act.priority = world.choice[leaf].priority;
    act.mirrors = Some(all);
    act.extra = Some(Box::new(Extra {
        meta: vec![
            ("CRM_meta_notify_type".into(), stage.into()),
            ("CRM_meta_notify_operation".into(), verb.name().into()),
            ("CRM_meta_notify_key_type".into(), stage.into()),
            ("CRM_meta_notify_key_operation".into(), what.into()),
        ],
        ..Extra::default()
    }));
    let aid = acts.add(act);
    acts.acts[all].mirrored.push(aid);
    acts.of_node.entry(nid).or_default().push(aid);
    acts.order(between.0, aid, edge::ORDER);
    acts.order(aid, between.1, edge::ORDER);
}
