//! Traces an action back to its root cause.

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_types::OpKind;
use smol_str::format_smolstr;

use super::reason::{PlacementFactor, Reason};
use super::unassigned::why_unassigned;
use super::{definition_changes, failure, promotion, resource_wide, score_factors};
use crate::assign::Assignment;
use crate::model::{NodeIdx, ResourceIdx};
use crate::schedule::actions::{ActionIdx, ActionKind, ActionReason, Actions};

/// The maximum number of actions that are traced back to find a root cause.
const TRACE_STEPS_MAX: usize = 24;

/// The maximum number of colocations followed to find a root cause, because colocations may form a cycle.
pub(super) const COLOCATION_DEPTH_MAX: usize = 8;

/// The root cause of an action and the path to it.
#[derive(Clone, Debug)]
pub(crate) struct RootCause {
    /// The steps from the action back to the cause, as text.
    pub causal_chain: Vec<Text>,
    /// The root cause.
    pub reason: Reason,
}

impl RootCause {
    pub(super) fn direct(reason: Reason) -> Self {
        Self { causal_chain: Vec::new(), reason }
    }
}

/// Traces the actions of a computed transition back to their root causes.
pub(crate) struct CauseTracer<'w, 'a> {
    /// The final assignment.
    pub world: &'w Assignment<'a>,
    /// All candidate actions.
    pub acts: &'w Actions,
    /// The previous configuration, for describing changes.
    pub previous_config: Option<&'w rota_cib::Config>,
}

impl CauseTracer<'_, '_> {
    /// The cause of a scheduled action.
    pub fn root_cause(&self, aid: ActionIdx) -> RootCause {
        let mut causal_chain = Vec::new();
        let reason = self.trace(aid, &mut causal_chain, &mut Vec::new());
        causal_chain.dedup();
        RootCause { causal_chain, reason }
    }

    fn trace(&self, aid: ActionIdx, path: &mut Vec<Text>, seen: &mut Vec<ActionIdx>) -> Reason {
        let act = &self.acts.acts[aid];
        if seen.contains(&aid) || seen.len() >= TRACE_STEPS_MAX {
            return self.fallback_cause(aid);
        }
        seen.push(aid);
        if let Some(reason) = self.cause_by_action_kind(aid) {
            return reason;
        }
        let Some(rid) = act.rid else { return self.fallback_cause(aid) };
        if self.world.rscs[rid].is_primitive()
            && let Some(origin) = self.resource_cause(
                rid,
                act.kind,
                act.node,
                act.reason.as_ref(),
                COLOCATION_DEPTH_MAX,
            )
        {
            path.extend(origin.causal_chain);
            return origin.reason;
        }
        if let Some(other) = self.causing_action(aid, seen) {
            if self.acts.acts[other].rid != act.rid
                && let Some(step) = self.describe_step(other)
            {
                path.push(step);
            }
            return self.trace(other, path, seen);
        }
        self.fallback_cause(aid)
    }

    /// The action that made `aid` required or, if `aid` is a collective action, a required member action.
    fn causing_action(&self, aid: ActionIdx, seen: &[ActionIdx]) -> Option<ActionIdx> {
        let act = &self.acts.acts[aid];
        let blamed = self.acts.caused_by.get(&(aid, false)).copied();
        let mirrored = act.flag_source;
        let members = act.members.iter().copied().filter(|&m| !self.acts.acts[m].optional);
        blamed.into_iter().chain(mirrored).chain(members).find(|a| !seen.contains(a))
    }

    /// Causes that follow from the kind of action alone.
    fn cause_by_action_kind(&self, aid: ActionIdx) -> Option<Reason> {
        let act = &self.acts.acts[aid];
        let reason = || act.reason.as_ref().map(ActionReason::to_text);
        let node = || act.node.map(|n| self.world.nodes[n].name.clone()).unwrap_or_default();
        Some(match act.kind {
            ActionKind::Fence => Reason::Fence {
                node: node(),
                why: super::node::describe_fence_reason(self.world, &reason().unwrap_or_default()),
            },
            ActionKind::Shutdown => {
                Reason::Node { node: node(), state: super::NodeState::Leaving, why: None }
            }
            ActionKind::Monitor if act.details.as_ref().is_some_and(|e| e.is_probe) => {
                Reason::Unknown
            }
            ActionKind::Monitor => return self.monitor_cause(aid),
            ActionKind::Validate => self.definition_change_cause(act.rid?, act.node),
            ActionKind::Cancel => {
                let why = match act.reason.as_ref() {
                    Some(ActionReason::OperationRemoved) => {
                        "this recurring operation is not configured any more".into()
                    }
                    Some(ActionReason::OperationDisabled) => {
                        "this recurring operation is disabled".into()
                    }
                    Some(other) => other.to_text(),
                    None => "this recurring operation does not apply to this role".into(),
                };
                Reason::Recurring { why }
            }
            ActionKind::ClearFailures => {
                Reason::Other { words: format_smolstr!("its failures are cleared: {}", reason()?) }
            }
            ActionKind::ClearShutdownLock => {
                Reason::Other { words: "the resource's shutdown lock has expired".into() }
            }
            ActionKind::Delete => Reason::Other {
                words: "the resource's operation history is no longer needed".into(),
            },
            ActionKind::Start
            | ActionKind::Stop
            | ActionKind::Promote
            | ActionKind::Demote
            | ActionKind::MigrateTo
            | ActionKind::MigrateFrom
            | ActionKind::Reload
            | ActionKind::Running
            | ActionKind::Stopped
            | ActionKind::Promoted
            | ActionKind::Demoted
            | ActionKind::Notify
            | ActionKind::NotifyPseudo
            | ActionKind::Pseudo => return None,
        })
    }

    /// Why a recurring monitor is scheduled: its resource changes state, or it is configured but not running.
    fn monitor_cause(&self, aid: ActionIdx) -> Option<Reason> {
        let act = &self.acts.acts[aid];
        let rid = act.rid?;
        let begins = [
            ActionKind::Start,
            ActionKind::Promote,
            ActionKind::Demote,
            ActionKind::MigrateFrom,
            ActionKind::Reload,
        ]
        .iter()
        .flat_map(|&verb| self.acts.find_all(rid, verb))
        .any(|a| self.acts.is_scheduled(a));
        let why = if begins {
            "recurring operation, as configured"
        } else {
            "the recurring operation is configured but not active"
        };
        Some(Reason::Recurring { why: why.into() })
    }

    /// The cause of an action, if it lies in the resource's own state or placement and not in another action.
    pub(super) fn resource_cause(
        &self,
        rid: ResourceIdx,
        verb: ActionKind,
        node: Option<NodeIdx>,
        stated_reason: Option<&ActionReason>,
        depth: usize,
    ) -> Option<RootCause> {
        let (world, rsc) = (self.world, &self.world.rscs[rid]);
        let next = world.placement[rid].next_role.unwrap_or(Role::Stopped);
        let assigned = world.placement[rid].assigned.filter(|_| next > Role::Stopped);
        let ending = matches!(verb, ActionKind::Stop | ActionKind::Demote);
        let sole = world.sole_active_node(rid);
        let current = match node.filter(|n| ending && rsc.running_on.contains(n)) {
            Some(nid) => Some(nid),
            None => sole.or(rsc.running_on.first().copied()),
        };
        if let Some(current) = current.filter(|&n| world.presence[n].unclean) {
            return Some(RootCause::direct(
                super::node::unavailable_reasons(world, current).into_iter().next()?,
            ));
        }
        let Some(current) = current else {
            return self.start_cause(rid, verb);
        };
        if sole.is_none() && rsc.migration_target.is_none() {
            let nodes = rsc.running_on.iter().map(|&n| world.nodes[n].name.clone()).collect();
            return Some(RootCause::direct(Reason::MultiplyActive { nodes }));
        }
        let Some(assigned) = assigned else { return Some(self.stop_cause(rid, current, depth)) };
        if !rsc.running_on.contains(&assigned) {
            return Some(self.move_cause(rid, current, assigned, depth));
        }
        match stated_reason {
            Some(ActionReason::DanglingMigration) => {
                return Some(RootCause::direct(Reason::Dangling));
            }
            Some(ActionReason::DefinitionChanged) => {
                return Some(RootCause::direct(self.definition_change_cause(rid, node)));
            }
            Some(_) | None => {}
        }
        let redefined = |start: ActionIdx| {
            let start = &self.acts.acts[start];
            start.reason == Some(ActionReason::DefinitionChanged) && !start.optional
        };
        if verb == ActionKind::Reload
            || self.acts.find_all(rid, ActionKind::Start).into_iter().any(redefined)
        {
            return Some(RootCause::direct(self.definition_change_cause(rid, node)));
        }
        if rsc.has_failed() || self.acts.must_stop(world, rid) {
            return Some(RootCause::direct(self.failure_cause(rid, current)));
        }
        self.role_change_cause(rid, verb, next, depth)
    }

    /// Why a resource stops and is assigned to no node.
    fn stop_cause(&self, rid: ResourceIdx, current: NodeIdx, depth: usize) -> RootCause {
        let global = resource_wide::factors(self.world, rid);
        if let Some(fact) = global.into_iter().find(|f| forces_stop(&f.reason)) {
            return RootCause::direct(fact.reason);
        }
        self.ban_cause(rid, current, depth).unwrap_or_else(|| {
            if let Some(clone) = self.world.instance_owner(rid)
                && let Some(conf) = self.world.rscs[clone].clone_conf()
            {
                let (clone, limit) = (self.world.rscs[clone].conf_id.clone(), conf.max);
                return RootCause::direct(Reason::CloneEnough { clone, limit });
            }
            RootCause::direct(why_unassigned(self.world, rid))
        })
    }

    fn move_cause(
        &self,
        rid: ResourceIdx,
        current: NodeIdx,
        assigned: NodeIdx,
        depth: usize,
    ) -> RootCause {
        if let Some(origin) = self.ban_cause(rid, current, depth) {
            return origin;
        }
        let rsc = &self.world.rscs[rid];
        if rsc.has_failed() {
            return RootCause::direct(self.failure_cause(rid, current));
        }
        // Without quorum the resource cannot start on its assigned node, so the lost quorum is the cause.
        let no_quorum = |f: &PlacementFactor| matches!(f.reason, Reason::NoQuorum { .. });
        if self.why_start_blocked(rid).is_some()
            && let Some(fact) = resource_wide::factors(self.world, rid).into_iter().find(no_quorum)
        {
            return RootCause::direct(fact.reason);
        }
        match score_factors::explain_better_node(self.world, rid, current, assigned) {
            Some(fact) => RootCause::direct(fact.reason),
            None => RootCause::direct(Reason::NotRunning),
        }
    }

    fn failure_cause(&self, rid: ResourceIdx, current: NodeIdx) -> Reason {
        let rsc = &self.world.rscs[rid];
        if let Some(container) = rsc.container.filter(|&c| self.world.rscs[c].has_failed()) {
            return Reason::Container { container: self.world.rscs[container].id.clone() };
        }
        let failure = failure::latest_on_node(self.world, rid, current)
            .or_else(|| rsc.contained.iter().find_map(|&f| failure::on_any_node(self.world, f)));
        Reason::Failed { failure, consequence: "it must be recovered".into() }
    }

    /// Why an inactive resource starts.
    fn start_cause(&self, rid: ResourceIdx, verb: ActionKind) -> Option<RootCause> {
        if !matches!(verb, ActionKind::Start | ActionKind::Promote) {
            return None;
        }
        let assigned = self.world.placement[rid].assigned?;
        // Check whether a recurring monitor found the resource stopped on its assigned node.
        let failure = failure::latest_on_node(self.world, rid, assigned).filter(|f| {
            OpKind::from_name(&f.operation) == OpKind::Monitor && f.rc == 7 && f.interval_ms > 0
        });
        Some(RootCause::direct(match failure {
            Some(failure) => {
                Reason::Failed { failure: Some(failure), consequence: "it must run".into() }
            }
            None => Reason::NotRunning,
        }))
    }

    fn role_change_cause(
        &self,
        rid: ResourceIdx,
        verb: ActionKind,
        next: Role,
        depth: usize,
    ) -> Option<RootCause> {
        let (world, rsc) = (self.world, &self.world.rscs[rid]);
        let clone = world.instance_owner(rid)?;
        match verb {
            ActionKind::Promote if rsc.role != Role::Promoted => {
                let loser = world.leaves(clone).into_iter().find(|&l| {
                    let other = &world.rscs[l];
                    l != rid
                        && other.conf_id == rsc.conf_id
                        && other.role == Role::Promoted
                        && world.placement[l].next_role != Some(Role::Promoted)
                });
                let Some(loser) = loser.filter(|_| depth > 0) else {
                    return Some(RootCause::direct(Reason::NotPromoted));
                };
                let further = self.resource_cause(
                    loser,
                    ActionKind::Demote,
                    None,
                    None,
                    depth.saturating_sub(1),
                )?;
                let mut causal_chain = vec![self.describe_change(loser)];
                causal_chain.extend(further.causal_chain);
                Some(RootCause { causal_chain, reason: further.reason })
            }
            ActionKind::Demote if next != Role::Promoted => {
                let global = resource_wide::factors(world, rid);
                let stated_reason =
                    global.into_iter().find(|f| forbids_promotion(&f.reason)).map(|f| f.reason);
                let score =
                    || promotion::final_score(world, clone, rid).unwrap_or(-crate::score::INF);
                let lost = || {
                    let text =
                        format_smolstr!("promotion score {}", crate::score::format_score(score()));
                    promotion::why_outranked(world, clone, rid)
                        .unwrap_or(Reason::Other { words: text })
                };
                Some(RootCause::direct(stated_reason.unwrap_or_else(lost)))
            }
            _ => None,
        }
    }

    fn definition_change_cause(&self, rid: ResourceIdx, node: Option<NodeIdx>) -> Reason {
        let changes =
            definition_changes::describe_changes(self.world, self.previous_config, rid, node);
        let rsc = &self.world.rscs[rid];
        Reason::Definition { resource: rsc.conf_id.clone(), changes }
    }

    fn fallback_cause(&self, aid: ActionIdx) -> Reason {
        let act = &self.acts.acts[aid];
        let primitive = act.rid.is_some_and(|r| self.world.rscs[r].is_primitive());
        match (&act.reason, act.kind) {
            (Some(reason), _) => Reason::Other { words: reason.to_text() },
            (None, ActionKind::Promote) if primitive => Reason::NotPromoted,
            (None, ActionKind::Start) if primitive => Reason::NotRunning,
            (None, _) => Reason::Other { words: "other actions depend on this action".into() },
        }
    }

    /// Describes one step of the causal chain.
    fn describe_step(&self, aid: ActionIdx) -> Option<Text> {
        let act = &self.acts.acts[aid];
        match (act.rid, act.kind) {
            (None, ActionKind::Fence) => None,
            (None, _) => None,
            (Some(rid), _) => Some(self.describe_change(rid)),
        }
    }
}

/// Whether a reason stops a resource on every node.
pub(super) fn forces_stop(reason: &Reason) -> bool {
    matches!(
        reason,
        Reason::Removed
            | Reason::Disabled { .. }
            | Reason::StopAll
            | Reason::Ticket { .. }
            | Reason::Failed { .. }
            | Reason::NoQuorum { .. }
    )
}

/// Whether a reason rules out the promoted role.
fn forbids_promotion(reason: &Reason) -> bool {
    forces_stop(reason) || matches!(reason, Reason::NotToPromote { .. })
}
