//! The response to a resource that is active on several nodes.
//!
//! Once `multiple-active=stop_only` has stopped a resource, its history no longer shows why. The DC therefore counts a
//! failure with each such stop, and the resource stays stopped until those failures are cleared or expire.

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_cib::failures::fail_count_name;
use rota_execution::transition::ResourceOp;

use super::apply::cap_role;
use super::failure::clear_fail_count;
use crate::model::{MultipleActive, ResourceIdx, RoleLimitReason, WorkingSet};

const FAILED_OPERATION: &str = "multiple-active";
const STOP_VARIABLE: &str = "CRM_meta_multiple_active";

/// The operation name under which the DC counts a failure when it requests `op`, if it must.
pub fn failure_to_count(op: &ResourceOp) -> Option<&'static str> {
    op.meta.iter().any(|(name, _)| name == STOP_VARIABLE).then_some(FAILED_OPERATION)
}

/// The variable that identifies the stops of `multiple-active=stop_only`. An instance on a lost node does not count.
pub(crate) fn stop_only_variable(world: &WorkingSet<'_>, rid: ResourceIdx) -> Option<(Text, Text)> {
    let rsc = &world.rscs[rid];
    let online = rsc.running_on.iter().filter(|&&nid| world.nodes[nid].status.online);
    (matches!(rsc.role_limit, Some((_, RoleLimitReason::MultiplyActive)))
        && !rsc.orphan
        && online.count() > 1)
        .then(|| (STOP_VARIABLE.into(), "stop_only".into()))
}

/// Applies `multiple-active`, which needs the histories of all nodes.
pub(super) fn check_multiple_active(world: &mut WorkingSet<'_>) {
    for rid in world.rscs.ids() {
        if world.rscs[rid].running_on.len() > 1
            && world.rscs[rid].is_primitive()
            && world.sole_active_node(rid).is_none()
            && world.rscs[rid].migration_target.is_none()
        {
            apply_multiple_active(world, rid);
        } else if world.rscs[rid].meta.multiple_active == MultipleActive::StopOnly {
            keep_stopped(world, rid);
        }
    }
}

fn apply_multiple_active(world: &mut WorkingSet<'_>, rid: ResourceIdx) {
    match world.rscs[rid].meta.multiple_active {
        MultipleActive::StopOnly => {
            cap_role(world, rid, Role::Stopped, RoleLimitReason::MultiplyActive);
        }
        MultipleActive::Block => {
            world.rscs[rid].management.block();
            // Block all members if the group itself has `multiple-active=block`.
            if let Some(parent) = world.rscs[rid].parent
                && world.rscs[parent].is_group()
                && world.rscs[parent].meta.multiple_active == MultipleActive::Block
            {
                for sibling in world.rscs[parent].children.clone() {
                    world.rscs[sibling].management.block();
                }
            }
        }
        MultipleActive::StopStart | MultipleActive::StopUnexpected => {}
    }
}

fn keep_stopped(world: &mut WorkingSet<'_>, rid: ResourceIdx) {
    let rsc = &world.rscs[rid];
    let (name, timeout) =
        (fail_count_name(&rsc.history_id, FAILED_OPERATION, 0), rsc.failure_timeout_s());
    for (nid, failures) in rsc.fail_counts.clone() {
        if failures.count == 0 || !world.nodes[nid].transient_attributes.contains_key(&name) {
            continue;
        }
        if timeout > 0 && failures.last_failure.saturating_add(timeout) < world.now {
            clear_fail_count(world, rid, nid, "it expired");
        } else {
            cap_role(world, rid, Role::Stopped, RoleLimitReason::MultiplyActive);
        }
    }
}
