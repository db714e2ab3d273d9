//! Primaries that have failed and are brought up again where they were.
//!
//! PostgreSQL's agent promotes such a one without asking the replicas who has the newest data, and sees it in the
//! lists of its notifications: who was promoted, and who will be. When the plan was replaced in the middle, for
//! another service that had failed with its database, the next one knew a mere replica there. That lost the vote,
//! since it had just been started, and its last changes with it.

use std::collections::BTreeSet;

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_ids::NodeName;

use crate::act::actions::{Actions, Verb};
use crate::assign::Assignment;
use crate::model::{Nid, Rid};

/// All that this plan brings up again.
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

/// Where an instance is promoted that an earlier plan has taken down for it.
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
