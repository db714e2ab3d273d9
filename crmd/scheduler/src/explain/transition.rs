//! The root cause of each action in a transition, and of each stopped or blocked resource.

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_execution::transition::{Graph, Task};
use serde::Serialize;
use smol_str::format_smolstr;

use super::cause::{CauseTracer, RootCause};
use super::reason::Reason;
use super::render::{self, RenderContext};
use super::resource_wide;
use super::unassigned::{missing_dependency, why_unassigned};
use crate::model::ResourceIdx;
use crate::schedule::actions::{ActionIdx, ActionKind};

/// An action, and why it is in the transition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ActionExplanation {
    /// The action's ID in the transition graph.
    pub action: u32,
    /// The action's name, such as `start`, `stop`, `monitor` or `reboot`.
    pub task: Text,
    /// The resource or clone instance that the action applies to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resource: Option<Text>,
    /// The node that the action runs on or targets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<Text>,
    /// Whether the action disrupts a healthy resource only because of another resource or a better node.
    pub needless: bool,
    /// The causal chain as text, from the action back to its root cause.
    pub path: Vec<Text>,
    /// The root cause.
    pub cause: Reason,
    /// The whole explanation as text.
    pub text: String,
}

/// A stopped, blocked or unmanaged resource, with the reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct StuckResource {
    /// The resource or instance.
    pub resource: Text,
    /// Why the resource is stopped, blocked or unmanaged.
    pub text: String,
    /// A command that would remove the cause.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
}

impl StuckResource {
    /// The reason and the suggested command on one line.
    pub fn to_line(&self) -> String {
        match &self.command {
            Some(command) => format!("{}   -> {command}", self.text),
            None => self.text.clone(),
        }
    }
}

impl CauseTracer<'_, '_> {
    /// Explains every action in the graph except pseudo-actions.
    pub fn explain_graph(&self, graph: &Graph) -> Vec<ActionExplanation> {
        let order = crate::graph::action_order::ordered_actions(self.world, self.acts);
        let real = |action: &&rota_execution::transition::Action| {
            !matches!(action.task, Task::Pseudo { .. })
        };
        graph
            .actions
            .iter()
            .filter(real)
            .filter_map(|action| {
                let aid = *order.get(action.id.index())?;
                let node = action.node.as_ref().map(|n| n.0.clone());
                Some(self.explain_action(action.id.0, aid, node))
            })
            .collect()
    }

    fn explain_action(&self, action: u32, aid: ActionIdx, node: Option<Text>) -> ActionExplanation {
        let act = &self.acts.acts[aid];
        let origin = self.root_cause(aid);
        let resource = act.rid.map(|rid| self.world.rscs[rid].id.clone());
        let task: Text = match (act.kind, &act.details) {
            (ActionKind::Fence, Some(extra)) => {
                extra.fence.map_or("reboot", rota_execution::transition::FenceAction::as_str).into()
            }
            (ActionKind::Monitor | ActionKind::Notify, _) => act.name.clone(),
            (verb, _) => verb.name().into(),
        };
        let target = act.node.map(|n| self.world.nodes[n].name.clone());
        let is_collateral =
            act.rid.is_some_and(|rid| self.disrupts_healthy_resource(rid, act.kind, &origin));
        let text = self.render_explanation(aid, &origin, is_collateral);
        let node = node.or(target);
        ActionExplanation {
            action,
            task,
            resource,
            node,
            needless: is_collateral,
            path: origin.causal_chain,
            cause: origin.reason,
            text,
        }
    }

    /// Whether an action disrupts a healthy resource only because of another resource or a better node.
    fn disrupts_healthy_resource(
        &self,
        rid: ResourceIdx,
        verb: ActionKind,
        origin: &RootCause,
    ) -> bool {
        let touches = matches!(
            verb,
            ActionKind::Stop
                | ActionKind::Start
                | ActionKind::MigrateTo
                | ActionKind::MigrateFrom
                | ActionKind::Demote
        );
        let for_others =
            !origin.causal_chain.is_empty() || matches!(origin.reason, Reason::Better { .. });
        touches && for_others && self.is_healthy(rid)
    }

    fn render_explanation(
        &self,
        aid: ActionIdx,
        origin: &RootCause,
        is_collateral: bool,
    ) -> String {
        let act = &self.acts.acts[aid];
        let id = act.rid.map_or("", |rid| self.world.rscs[rid].id.as_str());
        // A location constraint can be a cause only by banning the current node.
        let against =
            matches!(origin.reason, Reason::Location { .. }).then_some(-crate::score::INF);
        let cause = render::render_reason(
            &origin.reason,
            against,
            RenderContext { resource: id, node: "" },
        );
        let moves = matches!(
            act.kind,
            ActionKind::Stop
                | ActionKind::Start
                | ActionKind::Promote
                | ActionKind::Demote
                | ActionKind::MigrateTo
                | ActionKind::MigrateFrom
                | ActionKind::Reload
        );
        let mut text = match act.rid {
            Some(rid) if moves => self.describe_change(rid).to_string(),
            _ => String::new(),
        };
        if is_collateral {
            text.push_str("; it is healthy, and is affected only");
        }
        for step in &origin.causal_chain {
            text.push_str(if text.is_empty() { "because " } else { " because " });
            text.push_str(step);
        }
        match text.is_empty() {
            true => cause,
            false if origin.causal_chain.is_empty() && !is_collateral => format!("{text}: {cause}"),
            false => format!("{text} because {cause}"),
        }
    }

    /// One entry for each stopped, blocked or unmanaged resource.
    pub fn stuck_resources(&self) -> Vec<StuckResource> {
        self.world.rscs.ids().filter_map(|rid| self.explain_stuck(rid)).collect()
    }

    fn explain_stuck(&self, rid: ResourceIdx) -> Option<StuckResource> {
        let rsc = &self.world.rscs[rid];
        if !rsc.is_primitive() {
            return None;
        }
        let next = self.world.placement[rid].next_role.unwrap_or(Role::Stopped);
        let stays_down = next <= Role::Stopped && rsc.running_on.is_empty();
        let spare = stays_down
            && rsc.anonymous
            && self.world.instance_owner(rid).is_some_and(|clone| {
                let instances = self.world.rscs[clone].children.iter();
                let leaves = instances.flat_map(|&instance| self.world.leaves(instance));
                let mut siblings = leaves.filter(|l| self.world.rscs[*l].conf_id == rsc.conf_id);
                siblings.clone().next() != Some(rid)
                    || siblings.any(|l| self.world.placement[l].assigned.is_some())
            });
        // Omit inactive spare clone instances and stopped orphans.
        if stays_down && (spare || rsc.orphan) {
            return None;
        }
        let line =
            |text: String, command| StuckResource { resource: rsc.id.clone(), text, command };
        if let Some(fact) = self.why_start_blocked(rid).or_else(|| self.why_stop_blocked(rid)) {
            return Some(line(fact.text, fact.command));
        }
        if !stays_down && rsc.is_managed() && !rsc.is_blocked() {
            return None;
        }
        let own = resource_wide::factors(self.world, rid).into_iter().next();
        if let Some(fact) = own.or_else(|| missing_dependency(self.world, rid)) {
            return Some(line(fact.text, fact.command));
        }
        let reason = why_unassigned(self.world, rid);
        let context = RenderContext { resource: &rsc.id, node: "" };
        let command = format!("rota resource why {}", rsc.conf_id);
        Some(line(
            format_smolstr!("{}", render::render_reason(&reason, None, context)).into(),
            Some(command),
        ))
    }
}
