//! Applies the result of reading one history: role, location and failure response.

use rota_cib::constraint::Role;

use super::reading::{OnFail, Reading};
use crate::asked::LiveRule;
use crate::model::{Banned, Condition, Control, Limit, Nid, NodeSort, Rid, World};

/// Updates the resource and its node from a completed `Reading`.
pub(super) fn place(world: &mut World<'_>, nid: Nid, rid: Rid, reading: &Reading, old_role: Role) {
    let managed = world.rscs[rid].is_managed();
    if reading.role > Role::Stopped && managed {
        lost(world, nid, rid);
    }
    let role = if world.has_left(nid) { Role::Stopped } else { reading.role };
    let on_fail = in_force(world, nid, rid, reading, role);
    // If another failure blocks the resource, no stop follows the failed demote and it may still be promoted.
    let is_left = on_fail == OnFail::Block && reading.demotion_failed && role > Role::Stopped;
    let role = if is_left && world.asked.applies(LiveRule::CompleteRecovery) {
        Role::Promoted
    } else {
        role
    };
    if let Some(next) = reading.fail_next {
        limit(world, rid, next, Limit::Failure);
    }
    consequences(world, nid, rid, on_fail, role, reading);
    if role > Role::Stopped {
        if reading.promotion_failed {
            world.rscs[rid].promotion_failed = true;
        }
        world.rscs[rid].role_is_open |=
            reading.role_is_open && world.asked.applies(LiveRule::CompleteRecovery);
        if harm(on_fail, role) == Condition::Broken {
            world.rscs[rid].stops_for_failure.push(nid);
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
fn lost(world: &mut World<'_>, nid: Nid, rid: Rid) {
    let node = &world.nodes[nid];
    if node.found.online || node.maintenance {
        return;
    }
    if node.sort == NodeSort::Guest {
        world.rscs[rid].condition.add(Condition::Broken);
    } else if !world.opts.fencing {
        return;
    }
    if node_is_reachable_elsewhere(world, nid) {
        world.nodes[nid].unseen = true;
    }
    let name = &world.rscs[rid].id;
    let reason = if world.nodes[nid].unseen && world.nodes[nid].sort == NodeSort::Remote {
        format!(
            "{name} is active there (fencing will be revoked if remote connection can be \
             re-established elsewhere)"
        )
    } else {
        format!("{name} is thought to be active there")
    };
    world.fence(nid, &reason);
}

/// Whether another member may reach a remote node: it is fenced only if none will.
fn node_is_reachable_elsewhere(world: &World<'_>, nid: Nid) -> bool {
    let node = &world.nodes[nid];
    node.sort == NodeSort::Remote && node.connection.is_some_and(|c| !world.rscs[c].has_failed())
}

/// The failure response that applies given the node's state.
fn in_force(world: &mut World<'_>, nid: Nid, rid: Rid, reading: &Reading, role: Role) -> OnFail {
    let mut on_fail = reading.on_fail;
    if world.asked.alone {
        on_fail = on_fail.min(OnFail::Recover);
    }
    if world.nodes[nid].found.unclean && role > Role::Stopped {
        // Fencing recovers any failure on the node, provided that the node can be fenced.
        let stays = reading.hopeless && !world.can_fence(nid, &world.nodes[nid].found);
        on_fail = if stays { OnFail::Block } else { OnFail::Ignore };
    }
    if world.nodes[nid].maintenance && role > Role::Stopped {
        // Nothing is done to anything on this node.
        world.rscs[rid].control.leave_alone();
        if reading.on_fail >= OnFail::Recover {
            world.rscs[rid].condition.add(Condition::Failed);
        }
        on_fail = OnFail::Ignore;
    }
    on_fail
}

/// The condition in which a failure leaves a resource ("Failure Response" in Pacemaker Explained). An inactive resource
/// needs no stop unless the response affects its node.
fn harm(on_fail: OnFail, role: Role) -> Condition {
    use Condition::{Broken, Failed, Well};
    let (active, inactive) = match on_fail {
        OnFail::Ignore => (Well, Well),
        OnFail::Demote | OnFail::Block => (Failed, Failed),
        OnFail::Recover | OnFail::Ban | OnFail::Stop | OnFail::Standby => (Broken, Well),
        OnFail::Fence | OnFail::RestartContainer | OnFail::ResetRemote => (Broken, Broken),
    };
    if role > Role::Stopped { active } else { inactive }
}

/// Applies a failure response to the resource's condition, role, allowed nodes and current node.
fn consequences(
    world: &mut World<'_>,
    nid: Nid,
    rid: Rid,
    on_fail: OnFail,
    role: Role,
    reading: &Reading,
) {
    world.rscs[rid].condition.add(harm(on_fail, role));
    match on_fail {
        OnFail::Ignore | OnFail::Recover => {}
        OnFail::ResetRemote => reset_remote(world, rid, role, reading),
        OnFail::Demote => limit(world, rid, Role::Unpromoted, Limit::Failure),
        OnFail::Fence => {
            let reason = format!("{} failed there", world.rscs[rid].id);
            world.fence(nid, &reason);
        }
        OnFail::Standby => {
            world.nodes[nid].standby = true;
            world.nodes[nid].standby_by_failure = true;
        }
        OnFail::Block => world.rscs[rid].control = Control::Blocked(reading.spared),
        OnFail::Ban => world.ban(rid, nid, Banned::OnFailBan),
        OnFail::Stop => stop_for_good(world, rid),
        OnFail::RestartContainer => {
            if let Some(container) = world.rscs[rid].container {
                world.rscs[container].condition.add(Condition::Doomed);
            }
        }
    }
}

/// Keeps a resource stopped until a cleanup. An anonymous clone stops as a whole, as in `crm_simulate`: otherwise
/// another instance would take the same node and be stopped for the same failure.
fn stop_for_good(world: &mut World<'_>, rid: Rid) {
    limit(world, rid, Role::Stopped, Limit::Failure);
    let top = world.instance_top(rid);
    if top != rid {
        for nid in world.nodes.ids() {
            world.ban(top, nid, Banned::OnFailStop);
        }
    }
}

/// Fences a remote node whose connection was lost.
fn reset_remote(world: &mut World<'_>, rid: Rid, role: Role, reading: &Reading) {
    if world.opts.fencing
        && let Some(served) = world.rscs[rid].serves
        && world.nodes[served].sort == NodeSort::Remote
    {
        world.nodes[served].unseen = false;
        world.fence(served, "remote connection is unrecoverable");
    }
    if role > Role::Stopped && reading.fail_next == Some(Role::Stopped) {
        limit(world, rid, Role::Stopped, Limit::RemoteReset);
    }
}

/// Caps a resource's next role. The lowest cap wins.
pub(super) fn limit(world: &mut World<'_>, rid: Rid, next: Role, why: Limit) {
    let rsc = &mut world.rscs[rid];
    if rsc.role_at_most().is_none_or(|known| next < known) {
        rsc.limit = Some((next, why));
    }
}

/// Applies `multiple-active`, which needs the histories of all nodes.
pub(super) fn finish(world: &mut World<'_>) {
    for rid in world.rscs.ids() {
        if world.rscs[rid].running_on.len() > 1
            && world.rscs[rid].is_primitive()
            && world.rscs[rid].migration_target.is_none()
        {
            multiple_active(world, rid);
        }
    }
}

pub(super) fn multiple_active(world: &mut World<'_>, rid: Rid) {
    use crate::model::Multiple;
    match world.rscs[rid].meta.multiple {
        Multiple::StopOnly => {
            limit(world, rid, Role::Stopped, Limit::MultiplyActive);
        }
        Multiple::Block => {
            world.rscs[rid].control.block();
            // Block all members if the group itself has `multiple-active=block`.
            if let Some(parent) = world.rscs[rid].parent
                && world.rscs[parent].is_group()
                && world.rscs[parent].meta.multiple == Multiple::Block
            {
                for sibling in world.rscs[parent].children.clone() {
                    world.rscs[sibling].control.block();
                }
            }
        }
        Multiple::StopStart | Multiple::StopUnexpected => {}
    }
}

impl World<'_> {
    /// Records that a resource and its ancestors are active on a node.
    pub(crate) fn add_running(&mut self, rid: Rid, nid: Nid) {
        if self.rscs[rid].running_on.contains(&nid) {
            return;
        }
        self.rscs[rid].running_on.push(nid);
        if self.rscs[rid].is_primitive() {
            self.nodes[nid].running.push(rid);
            if self.nodes[nid].maintenance {
                self.rscs[rid].control.leave_alone();
            }
            if !self.rscs[rid].is_managed() {
                self.rscs[rid].held_on.push(nid);
            }
        }
        if let Some(parent) = self.rscs[rid].parent {
            self.add_running(parent, nid);
        }
    }

    /// Bans a resource from a node, regardless of constraints.
    pub(crate) fn ban(&mut self, rid: Rid, nid: Nid, why: Banned) {
        self.constraints.bans.push(crate::model::Ban { rid, nid, why });
    }

    /// For anonymous instances the whole clone, else the resource itself.
    pub(crate) fn instance_top(&self, rid: Rid) -> Rid {
        if self.rscs[rid].anonymous { self.instance_owner(rid).unwrap_or(rid) } else { rid }
    }
}
