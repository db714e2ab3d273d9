//! Applies the effects of an ordering to its two actions.

use super::{Act, ActionReason, Collect, Dependency};
use super::{Actions, Aid, Edge, Verb, edge};
use crate::assign::Assignment;
use crate::model::Nid;
use rota_cib::constraint::Role;

/// The flags of an ordering's two actions. For a clone, only instances on the other action's node count.
#[derive(Clone, Copy)]
struct Ends {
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
    /// Carries the effects of one ordering from either end to the other.
    pub(super) fn update(&mut self, world: &Assignment<'_>, edge: Edge) {
        let kind = edge.kind;
        self.following = Some((edge.first, edge.then));
        if kind.has(edge::SERIAL) {
            return;
        }
        if kind.has(edge::ANY) {
            return self.enough(edge.then);
        }
        let ends = self.ends(world, edge);
        if kind.has(edge::RESTART) {
            return self.restart(world, edge, ends);
        }
        if kind.has(edge::IF_ABLE)
            && !ends.first_optional
            && !ends.first_runnable
            && ends.then_runnable
            && !ends.then_optional
        {
            let why = self.words(world, edge.first, Dependency::Unrunnable);
            return self.forbid(edge.then, Some(why));
        }
        if kind.has(edge::ONEWAY) {
            return self.one_way(world, edge, ends);
        }
        if kind.has(edge::TOGETHER) && self.together(world, edge, ends) {
            return;
        }
        if kind.has(edge::NEEDS) && !ends.first_runnable && ends.then_runnable {
            let why = (!kind.has(edge::QUIET)).then(|| self.why_not(world, edge));
            self.forbid(edge.then, why);
        }
        if kind.has(edge::FORCES | edge::NEEDS) && !ends.first_optional {
            self.migration_builds_on(world, edge);
        }
        let idle = kind.has(edge::USER) && self.begins_nothing(edge.first);
        if kind.has(edge::FORCES) && !ends.first_optional && !idle {
            self.forces(world, edge);
        }
        if kind.has(edge::WANTS) && !ends.then_optional && ends.first_optional {
            self.wants(world, edge);
        }
        if !ends.then_optional && !ends.first_optional && !ends.first_runnable {
            self.stuck_stop(world, edge);
        }
    }

    fn ends(&self, world: &Assignment<'_>, edge: Edge) -> Ends {
        let (first, then) = (&self.acts[edge.first], &self.acts[edge.then]);
        Ends {
            first_optional: self.optional_on(world, edge.first, place(world, then)),
            first_runnable: first.runnable || self.nothing_to_undo(edge.first),
            then_optional: self.optional_on(world, edge.then, place(world, first)),
            then_runnable: self.could_some(edge.then),
        }
    }

    /// Links the stop and start of one resource. The stop is required if the start is required or unrunnable.
    fn restart(&mut self, world: &Assignment<'_>, edge: Edge, ends: Ends) {
        let rsc = self.acts[edge.first].rid.map(|r| &world.rscs[r]);
        let managed = rsc.is_none_or(|r| r.is_managed());
        if ends.first_optional && (!ends.then_optional || (!ends.then_runnable && managed)) {
            let reason = self.acts[edge.then].reason.clone();
            self.require(edge.first, reason);
        }
        let stays = self.acts[edge.then].idle;
        if !stays && !ends.first_runnable && ends.then_runnable && !ends.first_optional {
            self.forbid(edge.then, None);
        }
        if !ends.first_optional && ends.then_optional && !rsc.is_some_and(|r| r.is_blocked()) {
            let reason = self.acts[edge.first].reason.clone();
            self.require(edge.then, reason);
        }
    }

    /// Applies an asymmetric ordering, which blocks starts but never disturbs a running dependent.
    fn one_way(&mut self, world: &Assignment<'_>, edge: Edge, ends: Ends) {
        let starts = ends.then_runnable && !ends.then_optional;
        if edge.kind.has(edge::NEEDS) && !ends.first_runnable && starts {
            let why = self.words(world, edge.first, Dependency::Unrunnable);
            self.forbid_what_begins(edge.then, &why);
        }
    }

    /// Makes an action unrunnable, sparing the members of a group or clone that are already running.
    fn forbid_what_begins(&mut self, aid: Aid, why: &ActionReason) {
        let mut members = self.acts[aid].members.clone();
        let all = members.len();
        members.retain(|&m| !self.acts[m].optional);
        if members.len() == all {
            return self.forbid(aid, Some(why.clone()));
        }
        for member in members {
            self.forbid_what_begins(member, why);
        }
    }

    /// Blocks a dependent whose colocation primary cannot start. Returns whether it did.
    fn together(&mut self, world: &Assignment<'_>, edge: Edge, ends: Ends) -> bool {
        let first = &self.acts[edge.first];
        // A group or clone that is active and stays active has no start to wait for.
        let is_up = first
            .rid
            .is_some_and(|r| !world.rscs[r].running_on.is_empty() && world.choice[r].is_to_run());
        let nothing_starts =
            first.verb == Verb::Start && first.collect != Collect::No && first.optional && is_up;
        if ends.first_runnable || !ends.then_runnable || nothing_starts {
            return false;
        }
        let name = first.rid.map_or("", |r| world.rscs[r].id.as_str());
        let why = ActionReason::ColocatedWith(name.into());
        self.forbid(edge.then, Some(why));
        true
    }

    /// Replaces a live migration with a stop and start if a dependency restarts, or if an earlier member of the same
    /// group starts.
    fn migration_builds_on(&mut self, world: &Assignment<'_>, edge: Edge) {
        let (first, then) = (&self.acts[edge.first], &self.acts[edge.then]);
        if !then.migratable || first.migratable {
            return;
        }
        let up = matches!(first.verb, Verb::Start | Verb::Promote | Verb::Running | Verb::Promoted)
            // The start of a clone with notifications is complete once they have been sent.
            || (first.verb == Verb::Notice && first.mirrors.is_some_and(|all| self.acts[all].verb == Verb::Start));
        let builds = up || (first.verb == Verb::Fence && edge.kind.has(edge::FORCES));
        let anew = first.rid.is_none_or(|r| {
            let group = world.rscs[r].parent.filter(|&p| world.rscs[p].is_group());
            let member = then.rid.and_then(|t| world.rscs[t].parent) == group;
            world.rscs[r].is_group()
                || world.rscs[r].is_clone()
                || !world.rscs[r].running_on.is_empty()
                || (group.is_some() && member)
                || then.rid.and_then(|t| world.rscs[t].container) == Some(r)
        });
        if builds && anew && then.verb == Verb::Start && first.rid != then.rid {
            let is_inside =
                first.rid.is_some() && then.rid.and_then(|t| world.rscs[t].container) == first.rid;
            let is_told = first.verb == Verb::Notice;
            let why = (!is_told && !is_inside).then(|| self.unmigrateable(world, edge.first));
            self.give_up_migration(edge.then, why);
            if is_inside {
                let why = self.words(world, edge.first, Dependency::Required);
                self.acts[edge.then].reason.get_or_insert(why);
            }
        }
    }

    /// Requires the second action because the first is required.
    fn forces(&mut self, world: &Assignment<'_>, edge: Edge) {
        if self.spares_some(edge.then) && !self.acts[edge.first].migratable {
            let quiet = edge.kind.has(edge::QUIET) || self.acts[edge.then].verb == Verb::Stop;
            let why = (!quiet).then(|| self.reason_of(world, edge, Dependency::Required));
            self.require(edge.then, why);
        }
    }

    /// Requires the first action because the second is required.
    fn wants(&mut self, world: &Assignment<'_>, edge: Edge) {
        // Stopping or demoting some clone instances does not affect dependents. They stop only when no instance can be
        // active.
        let some_only =
            edge.kind.has(edge::USER) && matches!(self.acts[edge.then].collect, Collect::Least(_));
        // A migration stops no dependents, but must not leave a later, unmanaged group member behind.
        let is_tied = self.acts[edge.first].fixed && !edge.kind.has(edge::USER);
        if (self.acts[edge.then].migratable && !is_tied) || some_only {
            return;
        }
        let lets_in = self.acts[edge.first].verb == Verb::Fence;
        let dependency = if lets_in { Dependency::RequiredBy } else { Dependency::Required };
        let quiet = edge.kind.has(edge::QUIET);
        let why = (lets_in || !quiet).then(|| self.words(world, edge.then, dependency));
        self.require(edge.first, why);
    }

    /// Blocks the action that follows a required but unrunnable stop.
    fn stuck_stop(&mut self, world: &Assignment<'_>, edge: Edge) {
        let (first, user) = (&self.acts[edge.first], edge.kind.has(edge::USER));
        let ordered = edge.kind.has(edge::FORCES) && user && first.verb == Verb::Stop;
        let stuck = (first.fixed && !user)
            || first.rid.is_some_and(|r| world.rscs[r].is_blocked())
            || (first.stuck && first.verb == Verb::Stop && first.collect == Collect::No);
        // Test the action's own flag so that this runs once: members of a collective action may stay runnable.
        if (edge.kind.has(edge::WANTS) || ordered) && self.acts[edge.then].runnable && stuck {
            self.accuse(edge.then, true, true);
            self.acts[edge.then].runnable = false;
            self.acts[edge.then].stuck = true;
            self.changed(edge.then);
        }
    }

    /// Replaces the migration with an ordinary stop and start.
    fn give_up_migration(&mut self, start: Aid, why: Option<ActionReason>) {
        let Some(rid) = self.acts[start].rid else { return };
        for aid in self.of_rsc[rid].clone() {
            if self.acts[aid].migratable {
                self.acts[aid].migratable = false;
                let known = self.acts[aid].reason.take();
                self.acts[aid].reason = known.or_else(|| why.clone());
                self.changed(aid);
            }
        }
    }

    /// Whether an action or any of its members is still optional.
    pub(super) fn spares_some(&self, aid: Aid) -> bool {
        let act = &self.acts[aid];
        act.optional || act.members.iter().any(|&m| self.spares_some(m))
    }

    /// Whether this is a clone's stop or demote with no instances to act on, which counts as complete.
    fn nothing_to_undo(&self, aid: Aid) -> bool {
        let act = &self.acts[self.acts[aid].mirrors.unwrap_or(aid)];
        matches!(act.verb, Verb::Stop | Verb::Demote)
            && matches!(act.collect, Collect::Least(_))
            && act.members.is_empty()
    }

    /// Whether this is the start of an active clone in which no further instance starts. Dependents need no restart
    /// then.
    fn begins_nothing(&self, aid: Aid) -> bool {
        let act = &self.acts[self.acts[aid].mirrors.unwrap_or(aid)];
        let starts = |&m: &Aid| !self.acts[m].optional && self.acts[m].runnable;
        act.verb == Verb::Start
            && matches!(act.collect, Collect::Least(_))
            && act.runnable
            && !act.members.iter().any(starts)
    }

    /// Whether an action or any of its members is still runnable.
    fn could_some(&self, aid: Aid) -> bool {
        let act = &self.acts[aid];
        act.runnable || act.members.iter().any(|&m| self.could_some(m))
    }

    /// Whether an action is optional as far as a node is concerned.
    fn optional_on(&self, world: &Assignment<'_>, aid: Aid, node: Option<Nid>) -> bool {
        let act = &self.acts[aid];
        let Some(node) = node else { return act.optional };
        if act.optional {
            return true;
        }
        let of = act.mirrors.unwrap_or(aid);
        match self.acts[of].collect {
            Collect::Least(_) => !self.required_on(world, of, node),
            Collect::No | Collect::All => false,
        }
    }

    fn required_on(&self, world: &Assignment<'_>, aid: Aid, node: Nid) -> bool {
        self.acts[aid].members.iter().any(|&m| {
            let member = &self.acts[m];
            if member.members.is_empty() {
                // As in `crm_simulate`, a promoted instance that restarts unpromoted does not restart its
                // dependents. One that is promoted again does.
                let steps_down = member.rid.is_some_and(|r| {
                    world.rscs[r].role == Role::Promoted
                        && world.choice[r].next_role != Some(Role::Promoted)
                });
                !member.optional
                    && member.node == Some(node)
                    && !(steps_down && member.verb == Verb::Start)
            } else {
                !member.optional && self.required_on(world, m, node)
            }
        })
    }

    /// Makes a one-or-more pseudo-action unrunnable if too few of its predecessors are runnable.
    fn enough(&mut self, then: Aid) {
        let able = self.ins[then]
            .iter()
            .map(|&i| self.edges[i as usize])
            .filter(|e| e.kind.has(edge::ANY) && self.acts[e.first].runnable)
            .count();
        if able < self.acts[then].needed && self.acts[then].runnable {
            self.forbid(then, None);
        }
    }
}

/// The node of an action. A group's start counts as being on the group's assigned node.
fn place(world: &Assignment<'_>, act: &Act) -> Option<Nid> {
    act.node.or_else(|| {
        let rsc = &world.rscs[act.rid?];
        (act.verb == Verb::Start && rsc.is_group())
            .then_some(world.choice[act.rid?].assigned)
            .flatten()
    })
}
