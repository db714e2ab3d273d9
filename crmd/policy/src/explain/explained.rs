//! The root cause of each action in a transition, and of each stopped or blocked resource.

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_transition::{Graph, Task};
use serde::Serialize;
use smol_str::format_smolstr;

use super::cause::{Causes, Origin};
use super::nowhere::no_node;
use super::reason::Reason;
use super::whole;
use super::words::{self, About};
use crate::act::actions::{Aid, Verb};
use crate::model::Rid;

/// An action and why it is in the plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Explained {
    /// Its number in the graph.
    pub action: u32,
    /// What is done: `start`, `stop`, `monitor`, `reboot` …
    pub task: Text,
    /// The resource or instance.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resource: Option<Text>,
    /// The node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<Text>,
    /// Whether the action disrupts a healthy resource only because of another resource or a better node.
    pub needless: bool,
    /// From the action back to the cause.
    pub path: Vec<Text>,
    /// The root cause.
    pub cause: Reason,
    /// The whole explanation as text.
    pub text: String,
}

/// A stopped, blocked or unmanaged resource, with the reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Stuck {
    /// The resource or instance.
    pub resource: Text,
    /// The reason as text.
    pub text: String,
    /// A command that would remove the cause.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
}

impl Stuck {
    /// The reason and the suggested command on one line.
    pub fn line(&self) -> String {
        match &self.command {
            Some(command) => format!("{}   -> {command}", self.text),
            None => self.text.clone(),
        }
    }
}

impl Causes<'_, '_> {
    /// Explains every action in the graph except pseudo-actions.
    pub fn graph(&self, graph: &Graph) -> Vec<Explained> {
        let order = crate::graph::sequence::sequence(self.world, self.acts);
        let real = |action: &&rota_transition::Action| !matches!(action.task, Task::Pseudo { .. });
        graph
            .actions
            .iter()
            .filter(real)
            .filter_map(|action| {
                let aid = *order.get(action.id.index())?;
                let node = action.node.as_ref().map(|n| n.0.clone());
                Some(self.explain(action.id.0, aid, node))
            })
            .collect()
    }

    fn explain(&self, action: u32, aid: Aid, node: Option<Text>) -> Explained {
        let act = &self.acts.acts[aid];
        let origin = self.of(aid);
        let resource = act.rid.map(|rid| self.world.rscs[rid].id.clone());
        let task: Text = match (act.verb, &act.extra) {
            (Verb::Fence, Some(extra)) => {
                extra.fence.map_or("reboot", rota_transition::FenceAction::as_str).into()
            }
            (Verb::Monitor | Verb::Notify, _) => act.name.clone(),
            (verb, _) => verb.name().into(),
        };
        let target = act.node.map(|n| self.world.nodes[n].name.clone());
        let needless = act.rid.is_some_and(|rid| self.is_needless(rid, act.verb, &origin));
        let text = self.sentence(aid, &origin, needless);
        let node = node.or(target);
        Explained {
            action,
            task,
            resource,
            node,
            needless,
            path: origin.path,
            cause: origin.reason,
            text,
        }
    }

    /// Whether an action disrupts a healthy resource only because of another resource or a better node.
    fn is_needless(&self, rid: Rid, verb: Verb, origin: &Origin) -> bool {
        let touches = matches!(
            verb,
            Verb::Stop | Verb::Start | Verb::MigrateTo | Verb::MigrateFrom | Verb::Demote
        );
        let for_others = !origin.path.is_empty() || matches!(origin.reason, Reason::Better { .. });
        touches && for_others && self.is_healthy(rid)
    }

    fn sentence(&self, aid: Aid, origin: &Origin, needless: bool) -> String {
        let act = &self.acts.acts[aid];
        let id = act.rid.map_or("", |rid| self.world.rscs[rid].id.as_str());
        // A location constraint can be a cause only by banning the current node.
        let against =
            matches!(origin.reason, Reason::Location { .. }).then_some(-crate::score::INF);
        let cause = words::words(&origin.reason, against, About { resource: id, node: "" });
        let moves = matches!(
            act.verb,
            Verb::Stop
                | Verb::Start
                | Verb::Promote
                | Verb::Demote
                | Verb::MigrateTo
                | Verb::MigrateFrom
                | Verb::Reload
        );
        let mut text = match act.rid {
            Some(rid) if moves => self.movement(rid).to_string(),
            _ => String::new(),
        };
        if needless {
            text.push_str("; it is healthy, and is affected only");
        }
        for step in &origin.path {
            text.push_str(if text.is_empty() { "because " } else { " because " });
            text.push_str(step);
        }
        match text.is_empty() {
            true => cause,
            false if origin.path.is_empty() && !needless => format!("{text}: {cause}"),
            false => format!("{text} because {cause}"),
        }
    }

    /// One entry for each stopped, blocked or unmanaged resource.
    pub fn stuck(&self) -> Vec<Stuck> {
        self.world.rscs.ids().filter_map(|rid| self.stuck_one(rid)).collect()
    }

    fn stuck_one(&self, rid: Rid) -> Option<Stuck> {
        let rsc = &self.world.rscs[rid];
        if !rsc.is_primitive() {
            return None;
        }
        let next = self.world.choice[rid].next_role.unwrap_or(Role::Stopped);
        let stays_down = next <= Role::Stopped && rsc.running_on.is_empty();
        let spare = stays_down
            && rsc.anonymous
            && self.world.instance_owner(rid).is_some_and(|clone| {
                let instances = self.world.rscs[clone].children.iter();
                let leaves = instances.flat_map(|&instance| self.world.leaves(instance));
                let mut alike = leaves.filter(|l| self.world.rscs[*l].conf_id == rsc.conf_id);
                alike.clone().next() != Some(rid)
                    || alike.any(|l| self.world.choice[l].assigned.is_some())
            });
        // Omit inactive spare clone instances and stopped orphans.
        if stays_down && (spare || rsc.orphan) {
            return None;
        }
        let line = |text: String, command| Stuck { resource: rsc.id.clone(), text, command };
        if let Some(fact) = self.start_blocked(rid).or_else(|| self.stop_blocked(rid)) {
            return Some(line(fact.text, fact.command));
        }
        if !stays_down && rsc.is_managed() && !rsc.is_blocked() {
            return None;
        }
        if let Some(fact) = whole::of(self.world, rid).into_iter().next() {
            return Some(line(fact.text, fact.command));
        }
        let reason = no_node(self.world, rid);
        let about = About { resource: &rsc.id, node: "" };
        let command = format!("rota resource why {}", rsc.conf_id);
        Some(line(format_smolstr!("{}", words::words(&reason, None, about)).into(), Some(command)))
    }
}
