//! Applies the result of reading one history: role, location and failure response.

use rota_cib::constraint::Role;

use super::summary::{HistorySummary, OnFail};
use crate::model::{
    BanReason, ManagementState, NodeIdx, NodeType, ResourceHealth, ResourceIdx, RoleLimitReason,
    WorkingSet,
};
use crate::options::LiveRule;

/// Updates the resource and its node from a completed `HistorySummary`.
pub(super) fn apply_summary(
    world: &mut WorkingSet<'_>,
    nid: NodeIdx,
    rid: ResourceIdx,
    summary: &HistorySummary,
    old_role: Role,
) {
    let managed = world.rscs[rid].is_managed();
    if summary.role > Role::Stopped && managed {
        handle_active_on_offline(world, nid, rid);
    }
    let role = if world.is_assumed_down(nid) { Role::Stopped } else { summary.role };
    let on_fail = effective_on_fail(world, nid, rid, summary, role);
    // If another failure blocks the resource, no stop follows the failed demote and it may still be promoted.
    let stays_promoted =
        on_fail == OnFail::Block && summary.demotion_failed && role > Role::Stopped;
    let role = if stays_promoted && world.options.applies(LiveRule::CompleteRecovery) {
        Role::Promoted
    } else {
        role
    };
    if let Some(next) = summary.max_role_after_failure {
        cap_role(world, rid, next, RoleLimitReason::Failure);
    }
    apply_on_fail(world, nid, rid, on_fail, role, summary);
    if role > Role::Stopped {
        if summary.promotion_failed {
            world.rscs[rid].promotion_failed = true;
        }
        world.rscs[rid].role_is_unknown |=
            summary.role_is_unknown && world.options.applies(LiveRule::CompleteRecovery);
        if condition_after_failure(on_fail, role) == ResourceHealth::FailedMustStop {
            world.rscs[rid].must_stop_on.push(nid);
        }
        world.add_running(rid, nid);
    }
    if !world.rscs[rid].running_on.contains(&nid) && role == Role::Stopped {
        if old_role > Role::Stopped {
            world.rscs[rid].role = old_role;
        }
        return;
    }
    world.rscs[rid].role = old_role.max(role);
}

/// Handles a resource that is active on an offline node by fencing the node or restarting the guest's container.
fn handle_active_on_offline(world: &mut WorkingSet<'_>, nid: NodeIdx, rid: ResourceIdx) {
    let node = &world.nodes[nid];
    if node.status.online || node.maintenance {
        return;
    }
    if node.kind == NodeType::Guest {
        world.rscs[rid].condition.escalate(ResourceHealth::FailedMustStop);
    } else if !world.props.fencing_enabled {
        return;
    }
    if node_is_reachable_elsewhere(world, nid) {
        world.nodes[nid].unseen = true;
    }
    let name = &world.rscs[rid].id;
    let reason = if world.nodes[nid].unseen && world.nodes[nid].kind == NodeType::Remote {
        format!(
            "{name} is active there (fencing will be revoked if remote connection can be \
             re-established elsewhere)"
        )
    } else {
        format!("{name} is thought to be active there")
    };
    world.mark_for_fencing(nid, &reason);
}

/// Whether another member may still connect to a remote node. The node is fenced only if no member does.
fn node_is_reachable_elsewhere(world: &WorkingSet<'_>, nid: NodeIdx) -> bool {
    let node = &world.nodes[nid];
    node.kind == NodeType::Remote && node.connection.is_some_and(|c| !world.rscs[c].has_failed())
}

/// The failure response that applies given the node's state.
fn effective_on_fail(
    world: &mut WorkingSet<'_>,
    nid: NodeIdx,
    rid: ResourceIdx,
    summary: &HistorySummary,
    role: Role,
) -> OnFail {
    let mut on_fail = summary.on_fail;
    if world.options.alone {
        on_fail = on_fail.min(OnFail::Recover);
    }
    if world.nodes[nid].status.unclean && role > Role::Stopped {
        // Fencing recovers any failure on the node, provided that the node can be fenced.
        let stays = summary.stop_failed_hard && !world.can_fence(nid, &world.nodes[nid].status);
        on_fail = if stays { OnFail::Block } else { OnFail::Ignore };
    }
    if world.nodes[nid].maintenance && role > Role::Stopped {
        // The node is in maintenance, so the resource is unmanaged and its failure is not recovered.
        world.rscs[rid].management.unmanage();
        if summary.on_fail >= OnFail::Recover {
            world.rscs[rid].condition.escalate(ResourceHealth::Failed);
        }
        on_fail = OnFail::Ignore;
    }
    on_fail
}

/// The condition in which a failure leaves a resource ("Failure Response" in Pacemaker Explained). An inactive resource
/// needs no stop unless the response affects its node.
fn condition_after_failure(on_fail: OnFail, role: Role) -> ResourceHealth {
    use ResourceHealth::{Failed, FailedMustStop, Healthy};
    let (active, inactive) = match on_fail {
        OnFail::Ignore => (Healthy, Healthy),
        OnFail::Demote | OnFail::Block => (Failed, Failed),
        OnFail::Recover | OnFail::Ban | OnFail::Stop | OnFail::Standby => (FailedMustStop, Healthy),
        OnFail::Fence | OnFail::RestartContainer | OnFail::ResetRemote => {
            (FailedMustStop, FailedMustStop)
        }
    };
    if role > Role::Stopped { active } else { inactive }
}

/// Applies a failure response to the resource's condition, role, allowed nodes and current node.
fn apply_on_fail(
    world: &mut WorkingSet<'_>,
    nid: NodeIdx,
    rid: ResourceIdx,
    on_fail: OnFail,
    role: Role,
    summary: &HistorySummary,
) {
    world.rscs[rid].condition.escalate(condition_after_failure(on_fail, role));
    match on_fail {
        OnFail::Ignore | OnFail::Recover => {}
        OnFail::ResetRemote => reset_remote(world, rid, role, summary),
        OnFail::Demote => cap_role(world, rid, Role::Unpromoted, RoleLimitReason::Failure),
        OnFail::Fence => {
            let reason = format!("{} failed there", world.rscs[rid].id);
            let trigger = crate::FenceTrigger::Failure(world.rscs[rid].conf_id.clone());
            world.nodes[nid].status.fence_trigger.get_or_insert(trigger);
            world.mark_for_fencing(nid, &reason);
        }
        OnFail::Standby => {
            world.nodes[nid].standby = true;
            world.nodes[nid].standby_by_failure = true;
        }
        OnFail::Block => {
            world.rscs[rid].management = ManagementState::Blocked(summary.fencing_exemption)
        }
        OnFail::Ban => world.ban(rid, nid, BanReason::OnFailBan),
        OnFail::Stop => stop_until_cleanup(world, rid),
        OnFail::RestartContainer => {
            if let Some(container) = world.rscs[rid].container {
                world.rscs[container].condition.escalate(ResourceHealth::MustStop);
            }
        }
    }
}

/// Keeps a resource stopped until a cleanup. An anonymous clone stops as a whole, as in `crm_simulate`: otherwise
/// another instance would take the same node and be stopped for the same failure.
fn stop_until_cleanup(world: &mut WorkingSet<'_>, rid: ResourceIdx) {
    cap_role(world, rid, Role::Stopped, RoleLimitReason::Failure);
    let top = world.ban_target(rid);
    if top != rid {
        for nid in world.nodes.ids() {
            world.ban(top, nid, BanReason::OnFailStop);
        }
    }
}

/// Fences a remote node whose connection was lost.
fn reset_remote(
    world: &mut WorkingSet<'_>,
    rid: ResourceIdx,
    role: Role,
    summary: &HistorySummary,
) {
    if world.props.fencing_enabled
        && let Some(remote_node) = world.rscs[rid].remote_node
        && world.nodes[remote_node].kind == NodeType::Remote
    {
        world.nodes[remote_node].unseen = false;
        world.mark_for_fencing(remote_node, "remote connection is unrecoverable");
    }
    if role > Role::Stopped && summary.max_role_after_failure == Some(Role::Stopped) {
        cap_role(world, rid, Role::Stopped, RoleLimitReason::RemoteReset);
    }
}

/// Caps a resource's next role. The lowest cap wins.
pub(super) fn cap_role(
    world: &mut WorkingSet<'_>,
    rid: ResourceIdx,
    max_role: Role,
    reason: RoleLimitReason,
) {
    let rsc = &mut world.rscs[rid];
    if rsc.max_role().is_none_or(|current| max_role < current) {
        rsc.role_limit = Some((max_role, reason));
    }
}

impl WorkingSet<'_> {
    /// Records that a resource and its ancestors are active on a node.
    pub(crate) fn add_running(&mut self, rid: ResourceIdx, nid: NodeIdx) {
        if self.rscs[rid].running_on.contains(&nid) {
            return;
        }
        self.rscs[rid].running_on.push(nid);
        if self.rscs[rid].is_primitive() {
            self.nodes[nid].running.push(rid);
            if self.nodes[nid].maintenance {
                self.rscs[rid].management.unmanage();
            }
            if !self.rscs[rid].is_managed() {
                self.rscs[rid].unmanaged_on.push(nid);
            }
        }
        if let Some(parent) = self.rscs[rid].parent {
            self.add_running(parent, nid);
        }
    }

    /// Bans a resource from a node, regardless of constraints.
    pub(crate) fn ban(&mut self, rid: ResourceIdx, nid: NodeIdx, reason: BanReason) {
        self.constraints.bans.push(crate::model::Ban { rid, nid, reason });
    }

    /// The resource that a failure bans: the whole clone for an anonymous instance, else the resource itself.
    pub(crate) fn ban_target(&self, rid: ResourceIdx) -> ResourceIdx {
        if self.rscs[rid].anonymous { self.instance_owner(rid).unwrap_or(rid) } else { rid }
    }
}
