//! Reasons that name the action which caused another.

use super::{Act, ActionReason, Actions, Aid, Dependency, Edge, Verb, edge};
use crate::assign::Assignment;
use crate::model::Kind;

impl Actions {
    /// The reason for giving up a migration, such as "unmigrateable web stop": a dependency stops or has yet to start.
    pub(super) fn unmigrateable(&self, world: &Assignment<'_>, first: Aid) -> ActionReason {
        match self.acts[first].rid {
            Some(rid) => {
                let rsc = &world.rscs[rid];
                let verb = if rsc.running_on.is_empty() { Verb::Start } else { Verb::Stop };
                ActionReason::ResourceAction(Dependency::Unmigratable, rsc.id.clone(), verb)
            }
            None => self.words(world, first, Dependency::Unmigratable),
        }
    }

    /// The reason for blocking an edge's second action. If both resources are running, an order constraint first
    /// requires a restart, so the text says "required" instead of "unrunnable".
    pub(super) fn why_not(&self, world: &Assignment<'_>, edge: Edge) -> ActionReason {
        let running = |aid: Aid| {
            self.acts[aid].rid.map(|r| &world.rscs[r]).filter(|r| !r.running_on.is_empty())
        };
        let is_plain = running(edge.first).is_some_and(|rsc| {
            rsc.is_primitive() && rsc.is_managed() && rsc.fillers.is_empty() && rsc.serves.is_none()
        });
        let restarts = edge.kind.has(edge::USER)
            && edge.kind.has(edge::FORCES)
            && is_plain
            && running(edge.then).is_some()
            && self.spares_some(edge.then);
        self.reason_of(
            world,
            edge,
            if restarts { Dependency::Required } else { Dependency::Unrunnable },
        )
    }

    /// Picks the most direct of several reasons for a start: unfencing of the node, or else the previous group member.
    pub fn name_the_nearest(&mut self, world: &Assignment<'_>) {
        let is_called = |act: &Act| act.reason.as_ref().is_some_and(ActionReason::is_requirement);
        for group in
            world.rscs.iter().filter(|r| matches!(r.kind, Kind::Group { ordered: true, .. }))
        {
            for two in
                group.children.windows(2).filter(|two| !world.rscs[two[1]].running_on.is_empty())
            {
                let start = |member| self.all(member, Verb::Start).first().copied();
                let (Some(first), Some(then)) = (start(two[0]), start(two[1])) else { continue };
                let for_a_stop = matches!(
                    self.acts[then].reason,
                    Some(ActionReason::ResourceAction(_, _, Verb::Stop))
                );
                if !self.acts[first].optional && is_called(&self.acts[then]) && !for_a_stop {
                    self.acts[then].reason = Some(self.words(world, first, Dependency::Required));
                }
            }
        }
        for e in self.edges.iter().filter(|e| e.kind.has(edge::FORCES)) {
            let (first, then) = (&self.acts[e.first], &self.acts[e.then]);
            let lets_in = first.verb == Verb::Fence && !first.optional && !first.pseudo;
            if lets_in && then.verb == Verb::Start && is_called(then) {
                self.acts[e.then].reason = Some(self.words(world, e.first, Dependency::Required));
            }
        }
    }

    /// Why the first of an edge acts on the second.
    pub(super) fn reason_of(
        &self,
        world: &Assignment<'_>,
        edge: Edge,
        dependency: Dependency,
    ) -> ActionReason {
        let first = &self.acts[edge.first];
        if edge.kind.has(edge::SAME_REASON)
            && let Some(own) = &first.reason
            && match dependency {
                Dependency::Unrunnable => first.why_blocked || own.dependency() == Some(dependency),
                _ => own.is_requirement(),
            }
        {
            return own.clone();
        }
        // Instances and bundles name the bundle's action; other resources name its completion. A whole clone or group
        // names the completion only for a start.
        let of_instances = |aid: Aid| {
            self.acts[aid].rid.is_some_and(|r| {
                let is_whole = !world.rscs[r].is_primitive() && first.verb != Verb::Running;
                is_whole || world.rscs[r].is_bundle() || world.instance_owner(r).is_some()
            })
        };
        match first.rid {
            Some(rid) if world.rscs[rid].is_bundle() && of_instances(edge.then) => {
                ActionReason::ResourceAction(
                    dependency,
                    world.rscs[rid].id.clone(),
                    first.verb.begun(),
                )
            }
            _ => self.words(world, edge.first, dependency),
        }
    }

    /// A reason that refers to another action, such as "required web start".
    pub fn words(&self, world: &Assignment<'_>, aid: Aid, dependency: Dependency) -> ActionReason {
        let act = &self.acts[aid];
        match act.rid {
            Some(rid) if act.verb == Verb::Notice => ActionReason::NamedAction(
                dependency,
                format!("{} notified", world.rscs[rid].id).into(),
            ),
            Some(rid) => {
                ActionReason::ResourceAction(dependency, world.rscs[rid].id.clone(), act.verb)
            }
            None if act.verb == Verb::Fence => {
                ActionReason::NamedAction(dependency, act.verb.name().into())
            }
            None => ActionReason::NamedAction(dependency, act.name.clone()),
        }
    }
}
