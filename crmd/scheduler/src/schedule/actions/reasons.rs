//! Reasons that name the action which caused another.

use super::{ActionIdx, ActionKind, ActionReason, Actions, Dependency, DraftAction, Edge, edge};
use crate::assign::Assignment;
use crate::model::ResourceKind;

impl Actions {
    /// The reason for giving up a migration, such as "unmigrateable web stop": a dependency stops or has yet to start.
    pub(super) fn unmigratable_reason(
        &self,
        world: &Assignment<'_>,
        first: ActionIdx,
    ) -> ActionReason {
        match self.acts[first].rid {
            Some(rid) => {
                let rsc = &world.rscs[rid];
                let verb =
                    if rsc.running_on.is_empty() { ActionKind::Start } else { ActionKind::Stop };
                ActionReason::ResourceAction(Dependency::Unmigratable, rsc.id.clone(), verb)
            }
            None => self.format_reason(world, first, Dependency::Unmigratable),
        }
    }

    /// The reason for blocking an edge's second action. If both resources are running, an order constraint first
    /// requires a restart, so the text says "required" instead of "unrunnable".
    pub(super) fn blocked_reason(&self, world: &Assignment<'_>, edge: Edge) -> ActionReason {
        let running = |aid: ActionIdx| {
            self.acts[aid].rid.map(|r| &world.rscs[r]).filter(|r| !r.running_on.is_empty())
        };
        let is_plain = running(edge.first).is_some_and(|rsc| {
            rsc.is_primitive()
                && rsc.is_managed()
                && rsc.contained.is_empty()
                && rsc.remote_node.is_none()
        });
        let restarts = edge.flags.has(edge::CONSTRAINT)
            && edge.flags.has(edge::IMPLIES_THEN)
            && is_plain
            && running(edge.then).is_some()
            && self.any_optional(edge.then);
        self.edge_reason(
            world,
            edge,
            if restarts { Dependency::Required } else { Dependency::Unrunnable },
        )
    }

    /// Picks the most direct of several reasons for a start: unfencing of the node, or else the previous group member.
    pub fn refine_start_reasons(&mut self, world: &Assignment<'_>) {
        let is_required =
            |act: &DraftAction| act.reason.as_ref().is_some_and(ActionReason::is_requirement);
        for group in world
            .rscs
            .iter()
            .filter(|r| matches!(r.kind, ResourceKind::Group { ordered: true, .. }))
        {
            for pair in
                group.children.windows(2).filter(|pair| !world.rscs[pair[1]].running_on.is_empty())
            {
                let start = |member| self.find_all(member, ActionKind::Start).first().copied();
                let (Some(first), Some(then)) = (start(pair[0]), start(pair[1])) else { continue };
                let for_a_stop = matches!(
                    self.acts[then].reason,
                    Some(ActionReason::ResourceAction(_, _, ActionKind::Stop))
                );
                if !self.acts[first].optional && is_required(&self.acts[then]) && !for_a_stop {
                    self.acts[then].reason =
                        Some(self.format_reason(world, first, Dependency::Required));
                }
            }
        }
        for e in self.edges.iter().filter(|e| e.flags.has(edge::IMPLIES_THEN)) {
            let (first, then) = (&self.acts[e.first], &self.acts[e.then]);
            let is_unfencing = first.kind == ActionKind::Fence && !first.optional && !first.pseudo;
            if is_unfencing && then.kind == ActionKind::Start && is_required(then) {
                self.acts[e.then].reason =
                    Some(self.format_reason(world, e.first, Dependency::Required));
            }
        }
    }

    /// The reason to report when an ordering's first action requires or blocks its second action.
    pub(super) fn edge_reason(
        &self,
        world: &Assignment<'_>,
        edge: Edge,
        dependency: Dependency,
    ) -> ActionReason {
        let first = &self.acts[edge.first];
        if edge.flags.has(edge::INHERIT_REASON)
            && let Some(own) = &first.reason
            && match dependency {
                Dependency::Unrunnable => {
                    first.has_blocking_reason || own.dependency() == Some(dependency)
                }
                _ => own.is_requirement(),
            }
        {
            return own.clone();
        }
        // After a bundle, the reason of an instance or bundle names the bundle's action, and that of other resources
        // its completion. A whole clone or group names the completion only for a start.
        let of_instances = |aid: ActionIdx| {
            self.acts[aid].rid.is_some_and(|r| {
                let is_collective =
                    !world.rscs[r].is_primitive() && first.kind != ActionKind::Running;
                is_collective || world.rscs[r].is_bundle() || world.instance_owner(r).is_some()
            })
        };
        match first.rid {
            Some(rid) if world.rscs[rid].is_bundle() && of_instances(edge.then) => {
                ActionReason::ResourceAction(
                    dependency,
                    world.rscs[rid].id.clone(),
                    first.kind.base_action(),
                )
            }
            _ => self.format_reason(world, edge.first, dependency),
        }
    }

    /// A reason that refers to another action, such as "required web start".
    pub fn format_reason(
        &self,
        world: &Assignment<'_>,
        aid: ActionIdx,
        dependency: Dependency,
    ) -> ActionReason {
        let act = &self.acts[aid];
        match act.rid {
            Some(rid) if act.kind == ActionKind::NotifyPseudo => ActionReason::NamedAction(
                dependency,
                format!("{} notified", world.rscs[rid].id).into(),
            ),
            Some(rid) => {
                ActionReason::ResourceAction(dependency, world.rscs[rid].id.clone(), act.kind)
            }
            None if act.kind == ActionKind::Fence => {
                ActionReason::NamedAction(dependency, act.kind.name().into())
            }
            None => ActionReason::NamedAction(dependency, act.name.clone()),
        }
    }
}
