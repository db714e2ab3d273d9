//! Explains why a required action is blocked.

use rota_cib::Text;
use smol_str::format_smolstr;

use super::cause::{CauseTracer, forces_stop};
use super::reason::{PlacementFactor, Reason};
use super::render::{self, RenderContext};
use super::resource_wide;
use super::unassigned::why_unassigned;
use crate::model::{NodeIdx, ResourceIdx};
use crate::schedule::actions::{ActionIdx, ActionKind};

impl CauseTracer<'_, '_> {
    /// Why a resource cannot be started or promoted on its assigned node.
    pub fn why_start_blocked(&self, rid: ResourceIdx) -> Option<PlacementFactor> {
        let rsc = &self.world.rscs[rid];
        let assigned = self.world.placement[rid].assigned.filter(|_| !rsc.is_blocked())?;
        let blocked = |verb| {
            let aid = self.acts.find(rid, verb, Some(assigned))?;
            let act = &self.acts.acts[aid];
            (!act.optional && !act.runnable).then_some(aid)
        };
        let aid = blocked(ActionKind::Start).or_else(|| blocked(ActionKind::Promote))?;
        let context = RenderContext { resource: &rsc.id, node: &self.world.nodes[assigned].name };
        let verb = self.acts.acts[aid].kind.name();
        let text = format_smolstr!("cannot {verb}: {}", self.describe_blockers(aid));
        Some(PlacementFactor {
            decisive: true,
            ..PlacementFactor::new(Reason::Other { words: text }, None, context)
        })
    }

    /// Why a required stop is blocked.
    pub fn why_stop_blocked(&self, rid: ResourceIdx) -> Option<PlacementFactor> {
        let rsc = &self.world.rscs[rid];
        let stuck = |&nid: &NodeIdx| {
            let aid = self.acts.find(rid, ActionKind::Stop, Some(nid))?;
            let act = &self.acts.acts[aid];
            (!act.optional && !act.runnable && rsc.is_managed() && !rsc.is_blocked())
                .then_some((nid, aid))
        };
        let (nid, aid) = rsc.running_on.iter().find_map(stuck)?;
        let context = RenderContext { resource: &rsc.id, node: &self.world.nodes[nid].name };
        let text = format_smolstr!("cannot stop: {}", self.describe_blockers(aid));
        Some(PlacementFactor {
            decisive: true,
            ..PlacementFactor::new(Reason::Other { words: text }, None, context)
        })
    }

    /// Describes the chain of actions that block this one, back to the root cause.
    fn describe_blockers(&self, aid: ActionIdx) -> Text {
        let (mut at, mut steps, mut seen) = (aid, Vec::new(), vec![aid]);
        let mut previous = self.acts.acts[aid].rid;
        while let Some(other) = self.blocking_action(at).filter(|a| !seen.contains(a)) {
            seen.push(other);
            at = other;
            let act = &self.acts.acts[other];
            // These only mark phases of the actions that follow in the chain.
            if matches!(act.kind, ActionKind::NotifyPseudo | ActionKind::Pseudo) {
                continue;
            }
            if let Some(rid) = act.rid.filter(|_| act.rid != previous) {
                let (id, action) = (&self.world.rscs[rid].id, act.kind.base_action().name());
                steps.push(format_smolstr!("it needs {action} of {id} first"));
            }
            previous = act.rid;
        }
        steps.dedup();
        let last = self.why_unrunnable(at);
        if steps.is_empty() {
            return last;
        }
        format_smolstr!("{}: {last}", steps.join(", and in turn "))
    }

    fn blocking_action(&self, aid: ActionIdx) -> Option<ActionIdx> {
        let act = &self.acts.acts[aid];
        let members = act.members.iter().copied().find(|&m| !self.acts.acts[m].runnable);
        self.acts.caused_by.get(&(aid, true)).copied().or(act.flag_source).or(members)
    }

    /// Why an action is unrunnable regardless of other actions.
    fn why_unrunnable(&self, aid: ActionIdx) -> Text {
        let act = &self.acts.acts[aid];
        if let Some(reason) = act.reason.as_ref().filter(|_| act.has_blocking_reason) {
            return reason.to_text();
        }
        if let Some(state) = act
            .node
            .and_then(|n| super::node::unavailable_reasons(self.world, n).into_iter().next())
        {
            return render::render_reason(&state, None, RenderContext { resource: "", node: "" })
                .into();
        }
        let Some(rid) = act.rid else {
            return "the fencing that this action needs is not possible".into();
        };
        let leaf = self.world.leaves(rid).first().copied().unwrap_or(rid);
        let id = &self.world.rscs[leaf].id;
        let global = resource_wide::factors(self.world, leaf);
        let starts = !matches!(act.kind, ActionKind::Stop | ActionKind::Demote);
        // A reason to stop the resource does not explain a blocked stop.
        match global.into_iter().find(|fact| starts || !forces_stop(&fact.reason)) {
            Some(fact) => format_smolstr!("{id}: {}", fact.text),
            None if self.world.placement[leaf].assigned.is_none() => {
                let context = RenderContext { resource: id, node: "" };
                let text = render::render_reason(&why_unassigned(self.world, leaf), None, context);
                format_smolstr!("{id}: {text}")
            }
            None => "a required action cannot run".into(),
        }
    }
}
