//! Applies the effects of an ordering to its two actions.

use super::{ActionIdx, ActionKind, Actions, Edge, edge};
use super::{ActionReason, Dependency, DraftAction, MemberRule};
use crate::assign::Assignment;
use crate::model::NodeIdx;
use rota_cib::constraint::Role;

/// The flags of an ordering's two actions. For a clone, only instances on the other action's node count.
#[derive(Clone, Copy)]
struct EndpointFlags {
    /// Whether the first action is optional.
    first_optional: bool,
    /// Whether the first action is runnable.
    first_runnable: bool,
    /// Whether the second action is optional.
    then_optional: bool,
    /// Whether the second action is runnable.
    then_runnable: bool,
}

impl Actions {
    /// Propagates the required and runnable flags across one ordering, in both directions.
    pub(super) fn apply_ordering(&mut self, world: &Assignment<'_>, edge: Edge) {
        let kind = edge.flags;
        self.current_edge = Some((edge.first, edge.then));
        if kind.has(edge::SERIALIZE) {
            return;
        }
        if kind.has(edge::ONE_OR_MORE) {
            return self.apply_one_or_more(edge.then);
        }
        let flags = self.endpoint_flags(world, edge);
        if kind.has(edge::RESTART) {
            return self.apply_restart(world, edge, flags);
        }
        if kind.has(edge::BLOCKS_IF_REQUIRED)
            && !flags.first_optional
            && !flags.first_runnable
            && flags.then_runnable
            && !flags.then_optional
        {
            let reason = self.format_reason(world, edge.first, Dependency::Unrunnable);
            return self.mark_unrunnable(edge.then, Some(reason));
        }
        if kind.has(edge::ASYMMETRIC) {
            return self.apply_asymmetric(world, edge, flags);
        }
        if kind.has(edge::COLOCATION) && self.apply_colocation(world, edge, flags) {
            return;
        }
        if kind.has(edge::BLOCKS_THEN) && !flags.first_runnable && flags.then_runnable {
            let reason = (!kind.has(edge::NO_REASON)).then(|| self.blocked_reason(world, edge));
            self.mark_unrunnable(edge.then, reason);
        }
        if kind.has(edge::IMPLIES_THEN | edge::BLOCKS_THEN) && !flags.first_optional {
            self.check_migration_dependency(world, edge);
        }
        let idle = kind.has(edge::CONSTRAINT) && self.starts_no_instance(edge.first);
        if kind.has(edge::IMPLIES_THEN) && !flags.first_optional && !idle {
            self.require_then(world, edge);
        }
        if kind.has(edge::IMPLIES_FIRST) && !flags.then_optional && flags.first_optional {
            self.require_first(world, edge);
        }
        if !flags.then_optional && !flags.first_optional && !flags.first_runnable {
            self.propagate_blocked_stop(world, edge);
        }
    }

    fn endpoint_flags(&self, world: &Assignment<'_>, edge: Edge) -> EndpointFlags {
        let (first, then) = (&self.acts[edge.first], &self.acts[edge.then]);
        EndpointFlags {
            first_optional: self.is_optional_on(world, edge.first, action_node(world, then)),
            first_runnable: first.runnable || self.is_empty_clone_stop(edge.first),
            then_optional: self.is_optional_on(world, edge.then, action_node(world, first)),
            then_runnable: self.any_runnable(edge.then),
        }
    }

    /// Links the stop and start of one resource. The stop is required if the start is required or unrunnable.
    fn apply_restart(&mut self, world: &Assignment<'_>, edge: Edge, flags: EndpointFlags) {
        let rsc = self.acts[edge.first].rid.map(|r| &world.rscs[r]);
        let managed = rsc.is_none_or(|r| r.is_managed());
        if flags.first_optional && (!flags.then_optional || (!flags.then_runnable && managed)) {
            let reason = self.acts[edge.then].reason.clone();
            self.require(edge.first, reason);
        }
        let stays = self.acts[edge.then].never_required;
        if !stays && !flags.first_runnable && flags.then_runnable && !flags.first_optional {
            self.mark_unrunnable(edge.then, None);
        }
        if !flags.first_optional && flags.then_optional && !rsc.is_some_and(|r| r.is_blocked()) {
            let reason = self.acts[edge.first].reason.clone();
            self.require(edge.then, reason);
        }
    }

    /// Applies an asymmetric ordering, which blocks starts but never disturbs a running dependent.
    fn apply_asymmetric(&mut self, world: &Assignment<'_>, edge: Edge, flags: EndpointFlags) {
        let starts = flags.then_runnable && !flags.then_optional;
        if edge.flags.has(edge::BLOCKS_THEN) && !flags.first_runnable && starts {
            let reason = self.format_reason(world, edge.first, Dependency::Unrunnable);
            self.block_required_members(edge.then, &reason);
        }
    }

    /// Makes an action unrunnable, except for the members of a group or clone that are already running.
    fn block_required_members(&mut self, aid: ActionIdx, reason: &ActionReason) {
        let mut members = self.acts[aid].members.clone();
        let all = members.len();
        members.retain(|&m| !self.acts[m].optional);
        if members.len() == all {
            return self.mark_unrunnable(aid, Some(reason.clone()));
        }
        for member in members {
            self.block_required_members(member, reason);
        }
    }

    /// Blocks a dependent whose colocation primary cannot start. Returns whether it did.
    fn apply_colocation(
        &mut self,
        world: &Assignment<'_>,
        edge: Edge,
        flags: EndpointFlags,
    ) -> bool {
        let first = &self.acts[edge.first];
        // A group or clone that is active and stays active has no start to wait for.
        let is_up = first
            .rid
            .is_some_and(|r| !world.rscs[r].running_on.is_empty() && world.placement[r].will_run());
        let nothing_starts = first.kind == ActionKind::Start
            && first.member_rule != MemberRule::NotCollective
            && first.optional
            && is_up;
        if flags.first_runnable || !flags.then_runnable || nothing_starts {
            return false;
        }
        let name = first.rid.map_or("", |r| world.rscs[r].id.as_str());
        let reason = ActionReason::ColocatedWith(name.into());
        self.mark_unrunnable(edge.then, Some(reason));
        true
    }

    /// Replaces a live migration with a stop and start if a dependency restarts, or if an earlier member of the same
    /// group starts.
    fn check_migration_dependency(&mut self, world: &Assignment<'_>, edge: Edge) {
        let (first, then) = (&self.acts[edge.first], &self.acts[edge.then]);
        if !then.migratable || first.migratable {
            return;
        }
        let up = matches!(first.kind, ActionKind::Start | ActionKind::Promote | ActionKind::Running | ActionKind::Promoted)
            // With clone notifications, a start is complete only once the notifications have been sent.
            || (first.kind == ActionKind::NotifyPseudo && first.flag_source.is_some_and(|all| self.acts[all].kind == ActionKind::Start));
        let is_dependency =
            up || (first.kind == ActionKind::Fence && edge.flags.has(edge::IMPLIES_THEN));
        let restarts = first.rid.is_none_or(|r| {
            let group = world.rscs[r].parent.filter(|&p| world.rscs[p].is_group());
            let member = then.rid.and_then(|t| world.rscs[t].parent) == group;
            world.rscs[r].is_group()
                || world.rscs[r].is_clone()
                || !world.rscs[r].running_on.is_empty()
                || (group.is_some() && member)
                || then.rid.and_then(|t| world.rscs[t].container) == Some(r)
        });
        if is_dependency && restarts && then.kind == ActionKind::Start && first.rid != then.rid {
            let is_inside =
                first.rid.is_some() && then.rid.and_then(|t| world.rscs[t].container) == first.rid;
            let is_notification = first.kind == ActionKind::NotifyPseudo;
            let reason = (!is_notification && !is_inside)
                .then(|| self.unmigratable_reason(world, edge.first));
            self.cancel_migration(edge.then, reason);
            if is_inside {
                let reason = self.format_reason(world, edge.first, Dependency::Required);
                self.acts[edge.then].reason.get_or_insert(reason);
            }
        }
    }

    /// Requires the second action because the first is required.
    fn require_then(&mut self, world: &Assignment<'_>, edge: Edge) {
        if self.any_optional(edge.then) && !self.acts[edge.first].migratable {
            let quiet =
                edge.flags.has(edge::NO_REASON) || self.acts[edge.then].kind == ActionKind::Stop;
            let reason = (!quiet).then(|| self.edge_reason(world, edge, Dependency::Required));
            self.require(edge.then, reason);
        }
    }

    /// Requires the first action because the second is required.
    fn require_first(&mut self, world: &Assignment<'_>, edge: Edge) {
        // Stopping or demoting some clone instances does not affect dependents. They stop only when no instance can be
        // active.
        let some_only = edge.flags.has(edge::CONSTRAINT)
            && matches!(self.acts[edge.then].member_rule, MemberRule::AtLeast(_));
        // A migration stops no dependents, but must not leave a later, unmanaged group member behind.
        let is_tied = self.acts[edge.first].unmanaged && !edge.flags.has(edge::CONSTRAINT);
        if (self.acts[edge.then].migratable && !is_tied) || some_only {
            return;
        }
        let is_unfencing = self.acts[edge.first].kind == ActionKind::Fence;
        let dependency = if is_unfencing { Dependency::RequiredBy } else { Dependency::Required };
        let quiet = edge.flags.has(edge::NO_REASON);
        let reason =
            (is_unfencing || !quiet).then(|| self.format_reason(world, edge.then, dependency));
        self.require(edge.first, reason);
    }

    /// Blocks the action that follows a required but unrunnable stop.
    fn propagate_blocked_stop(&mut self, world: &Assignment<'_>, edge: Edge) {
        let (first, user) = (&self.acts[edge.first], edge.flags.has(edge::CONSTRAINT));
        let ordered = edge.flags.has(edge::IMPLIES_THEN) && user && first.kind == ActionKind::Stop;
        let stuck = (first.unmanaged && !user)
            || first.rid.is_some_and(|r| world.rscs[r].is_blocked())
            || (first.blocked_by_stop
                && first.kind == ActionKind::Stop
                && first.member_rule == MemberRule::NotCollective);
        // Test the action's own flag so that this runs once: members of a collective action may stay runnable.
        if (edge.flags.has(edge::IMPLIES_FIRST) || ordered)
            && self.acts[edge.then].runnable
            && stuck
        {
            self.record_cause(edge.then, true, true);
            self.acts[edge.then].runnable = false;
            self.acts[edge.then].blocked_by_stop = true;
            self.on_flags_changed(edge.then);
        }
    }

    /// Replaces the migration with an ordinary stop and start.
    fn cancel_migration(&mut self, start: ActionIdx, reason: Option<ActionReason>) {
        let Some(rid) = self.acts[start].rid else { return };
        for aid in self.by_resource[rid].clone() {
            if self.acts[aid].migratable {
                self.acts[aid].migratable = false;
                let existing = self.acts[aid].reason.take();
                self.acts[aid].reason = existing.or_else(|| reason.clone());
                self.on_flags_changed(aid);
            }
        }
    }

    /// Whether an action or any of its members is still optional.
    pub(super) fn any_optional(&self, aid: ActionIdx) -> bool {
        let act = &self.acts[aid];
        act.optional || act.members.iter().any(|&m| self.any_optional(m))
    }

    /// Whether `aid` is a clone's stop or demote with no instances to act on, which counts as complete.
    fn is_empty_clone_stop(&self, aid: ActionIdx) -> bool {
        let act = &self.acts[self.acts[aid].flag_source.unwrap_or(aid)];
        matches!(act.kind, ActionKind::Stop | ActionKind::Demote)
            && matches!(act.member_rule, MemberRule::AtLeast(_))
            && act.members.is_empty()
    }

    /// Whether `aid` is the start of an active clone in which no further instance starts, so dependents need no
    /// restart.
    fn starts_no_instance(&self, aid: ActionIdx) -> bool {
        let act = &self.acts[self.acts[aid].flag_source.unwrap_or(aid)];
        let starts = |&m: &ActionIdx| !self.acts[m].optional && self.acts[m].runnable;
        act.kind == ActionKind::Start
            && matches!(act.member_rule, MemberRule::AtLeast(_))
            && act.runnable
            && !act.members.iter().any(starts)
    }

    /// Whether an action or any of its members is still runnable.
    fn any_runnable(&self, aid: ActionIdx) -> bool {
        let act = &self.acts[aid];
        act.runnable || act.members.iter().any(|&m| self.any_runnable(m))
    }

    /// Whether an action is optional on `node`. For a clone action, only the instances on that node count.
    fn is_optional_on(
        &self,
        world: &Assignment<'_>,
        aid: ActionIdx,
        node: Option<NodeIdx>,
    ) -> bool {
        let act = &self.acts[aid];
        let Some(node) = node else { return act.optional };
        if act.optional {
            return true;
        }
        let source = act.flag_source.unwrap_or(aid);
        match self.acts[source].member_rule {
            MemberRule::AtLeast(_) => !self.is_required_on(world, source, node),
            MemberRule::NotCollective | MemberRule::All => false,
        }
    }

    fn is_required_on(&self, world: &Assignment<'_>, aid: ActionIdx, node: NodeIdx) -> bool {
        self.acts[aid].members.iter().any(|&m| {
            let member = &self.acts[m];
            if member.members.is_empty() {
                // As in `crm_simulate`, a promoted instance that restarts unpromoted does not restart its
                // dependents. One that is promoted again does.
                let steps_down = member.rid.is_some_and(|r| {
                    world.rscs[r].role == Role::Promoted
                        && world.placement[r].next_role != Some(Role::Promoted)
                });
                !member.optional
                    && member.node == Some(node)
                    && !(steps_down && member.kind == ActionKind::Start)
            } else {
                !member.optional && self.is_required_on(world, m, node)
            }
        })
    }

    /// Makes a one-or-more pseudo-action unrunnable if too few of its predecessors are runnable.
    fn apply_one_or_more(&mut self, then: ActionIdx) {
        let runnable = self.incoming_edges[then]
            .iter()
            .map(|&i| self.edges[i as usize])
            .filter(|e| e.flags.has(edge::ONE_OR_MORE) && self.acts[e.first].runnable)
            .count();
        if runnable < self.acts[then].min_runnable_inputs && self.acts[then].runnable {
            self.mark_unrunnable(then, None);
        }
    }
}

/// The node of an action. A group's start counts as being on the group's assigned node.
fn action_node(world: &Assignment<'_>, act: &DraftAction) -> Option<NodeIdx> {
    act.node.or_else(|| {
        let rsc = &world.rscs[act.rid?];
        (act.kind == ActionKind::Start && rsc.is_group())
            .then_some(world.placement[act.rid?].assigned)
            .flatten()
    })
}
