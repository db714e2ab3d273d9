//! The agent calls that validate proposed parameters.

use std::collections::BTreeSet;

use rota_cib::constraint::Role;
use rota_cib::{Cib, Text};
use rota_execution::transition::{ResourceOp, Task};
use rota_types::{NodeName, WallTime};

use crate::assign::secrets::is_withheld;
use crate::assign::{ScoreScope, assign_all};
use crate::graph::emit;
use crate::input::{SchedulerInput, unpack_state};
use crate::options::Options;
use crate::schedule::actions::{ActionKind, Actions, DraftAction, new_action};
use crate::schedule::definition_changes::param_change_on;

/// An instance that would stop, because its node must not receive its secret and no other node can run it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WithheldSecret {
    /// The primitive.
    pub resource: Text,
    /// The node on which it runs.
    pub node: NodeName,
}

/// The agent calls that validate a change, or why the change must be refused without them.
pub type ValidationCalls = Result<Vec<(NodeName, ResourceOp)>, WithheldSecret>;

/// A `validate-all` for each active OCF instance of these primitives whose parameters in `cib` are not those that it
/// runs with. Unmanaged instances are included, because their parameters take effect once they are managed again.
///
/// # Errors
/// When one of these instances would stop because of a secret.
pub fn validation_calls(
    cib: &Cib,
    now: WallTime,
    options: &Options,
    primitives: &BTreeSet<Text>,
) -> ValidationCalls {
    let facts = SchedulerInput::with_constraints(unpack_state(cib, now, options), options);
    let (world, _) = assign_all(&facts, ScoreScope::Shortlist);
    let mut acts = Actions::new(&world);
    for (rid, rsc) in world.rscs.enumerate().filter(|(_, it)| it.is_primitive()) {
        if !primitives.contains(&rsc.conf_id) {
            continue;
        }
        let can_validate =
            world.conf(rid).is_some_and(|it| it.class == "ocf" && !it.is_connection());
        let is_stranded =
            world.placement[rid].assigned.is_none() && rsc.meta.target_role != Some(Role::Stopped);
        for &nid in rsc.running_on.iter().filter(|it| world.presence[**it].is_online_clean()) {
            if param_change_on(&world, rid, nid).is_none() {
                continue;
            }
            let is_withheld = is_withheld(&world, rid, nid);
            if is_withheld && is_stranded {
                let node = NodeName(world.nodes[nid].name.clone());
                return Err(WithheldSecret { resource: rsc.conf_id.clone(), node });
            }
            if can_validate && !is_withheld {
                let action = new_action(Some(rid), ActionKind::Validate, Some(nid));
                acts.add(DraftAction { optional: false, ..action });
            }
        }
    }
    let actions = emit::build_graph(&world, &acts).actions.into_iter();
    let calls = actions.filter_map(|action| match action.task {
        Task::Resource(op) => Some((action.node?, *op)),
        _ => None,
    });
    Ok(calls.collect())
}
