//! Tracks the in-place recovery of failed promoted instances across transitions.
//!
//! PostgreSQL's agent recognizes such a recovery from the notification lists, and promotes without an election. If the
//! transition is replaced halfway, the next one would list the instance as a replica. Having just started, it would
//! lose the election and its latest changes.

use std::collections::BTreeSet;

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_ids::NodeName;

use crate::act::actions::{Actions, Verb};
use crate::assign::Assignment;
use crate::model::{Nid, Rid};

/// The promoted instances that this transition recovers in place.
pub(crate) fn planned(world: &Assignment<'_>, acts: &Actions) -> BTreeSet<(Text, NodeName)> {
    let rids = world.rscs.ids();
    let found = rids.filter(|&rid| world.rscs[rid].is_primitive()).filter_map(|rid| {
        let nid = promoted_on(acts, rid)?;
        let rsc = &world.rscs[rid];
        let was_here = rsc.role == Role::Promoted && rsc.running_on.contains(&nid);
        (was_here || began_before(world, rid, nid)).then(|| key(world, rid, nid))
    });
    found.collect()
}

/// The node on which an instance is promoted again after an earlier transition began its recovery.
pub(super) fn half_done(world: &Assignment<'_>, acts: &Actions, rid: Rid) -> Option<Nid> {
    let is_down = world.rscs[rid].role != Role::Promoted;
    promoted_on(acts, rid).filter(|&nid| is_down && began_before(world, rid, nid))
}

fn began_before(world: &Assignment<'_>, rid: Rid, nid: Nid) -> bool {
    !world.asked.recovering.is_empty() && world.asked.recovering.contains(&key(world, rid, nid))
}

fn key(world: &Assignment<'_>, rid: Rid, nid: Nid) -> (Text, NodeName) {
    (world.rscs[rid].conf_id.clone(), NodeName(world.nodes[nid].name.clone()))
}

fn promoted_on(acts: &Actions, rid: Rid) -> Option<Nid> {
    let all = acts.all(rid, Verb::Promote).into_iter().map(|aid| &acts.acts[aid]);
    all.filter(|act| !act.optional && act.runnable).find_map(|act| act.node)
}
