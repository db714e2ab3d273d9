//! A bundle's collective actions and the ordering of its parts.

use smol_str::format_smolstr;

use crate::act::actions::{Actions, Aid, Collect, Verb, blank, edge};
use crate::act::remote::pairwise;
use crate::assign::Assignment;
use crate::model::{BundleConf, Rid};

/// Makes a bundle's actions and ties its parts together.
pub(super) fn actions(world: &Assignment<'_>, acts: &mut Actions, rid: Rid, conf: &BundleConf) {
    let mut verbs = vec![Verb::Start, Verb::Stop];
    if conf.promoted_max > 0 {
        verbs.extend([Verb::Promote, Verb::Demote]);
    }
    for verb in verbs {
        let mut all = blank(Some(rid), verb, None);
        all.pseudo = true;
        all.collect = Collect::Least(0);
        let all = acts.add(all);
        let done_verb = verb.done().unwrap_or(Verb::Point);
        let mut done = blank(Some(rid), done_verb, None);
        done.pseudo = true;
        done.mirrors = Some(all);
        let done = acts.add(done);
        acts.acts[all].mirrored.push(done);
        for r in &conf.replicas {
            // The replica's IP address starts and stops with its container.
            for member in acts.all(r.container, verb) {
                acts.join(all, member);
                acts.order(all, member, edge::ORDER);
                acts.order(member, done, edge::ORDER);
            }
        }
        if let Some(clone) = conf.clone {
            inside(world, acts, clone, all, done);
        }
    }
    for (first, then) in [
        (Verb::Stopped, Verb::Start),
        (Verb::Demoted, Verb::Stop),
        (Verb::Demoted, Verb::Start),
        (Verb::Running, Verb::Promote),
        (Verb::Demoted, Verb::Promote),
    ] {
        pairwise(acts, rid, first, rid, then, edge::ORDER);
    }
    for r in &conf.replicas {
        if let Some(ip) = r.ip {
            pairwise(acts, ip, Verb::Start, r.container, Verb::Start, edge::NEEDS | edge::FORCES);
            pairwise(acts, r.container, Verb::Stop, ip, Verb::Stop, edge::WANTS);
        }
    }
}

/// Links a bundle's action and its completion to those of the bundled clone.
fn inside(world: &Assignment<'_>, acts: &mut Actions, clone: Rid, all: Aid, done: Aid) {
    let (verb, done_verb) = (acts.acts[all].verb, acts.acts[done].verb);
    // A bundle's start and stop are those of its containers. Its promote and demote are those of the bundled clone.
    let of_containers = matches!(verb, Verb::Start | Verb::Stop);
    for inner in acts.all(clone, verb) {
        acts.order(all, inner, edge::ORDER);
        if !of_containers {
            acts.join(all, inner);
        } else if !acts.acts[inner].members.iter().all(|&m| acts.acts[m].optional) {
            acts.acts[all].optional = false;
        }
    }
    for inner in acts.all(clone, done_verb) {
        acts.order(inner, done, edge::FORCES | edge::QUIET);
    }
    if world.rscs[clone].notify {
        let key = format_smolstr!(
            "{}_confirmed-post_notify_{}_0",
            world.rscs[clone].id,
            done_verb.name()
        );
        if let Some(&confirmed) = acts.named.get(&key) {
            acts.order(confirmed, done, edge::ORDER);
        }
    }
}
