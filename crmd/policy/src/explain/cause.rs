//! Traces an action back to its root cause.

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_ids::OpKind;
use smol_str::format_smolstr;

use super::nowhere::no_node;
use super::reason::{Fact, Reason};
use super::{definition, facts, failure, promotion, whole};
use crate::act::actions::{ActionReason, Actions, Aid, Verb};
use crate::assign::Assignment;
use crate::model::{Nid, Rid};

/// How many steps back are followed.
const STEPS: usize = 24;

/// How many colocations are followed. They may form a cycle.
pub(super) const COMPANY: usize = 8;

/// The root cause of an action and the path to it.
#[derive(Clone, Debug)]
pub(crate) struct Origin {
    /// The steps from the action back to the cause, as text.
    pub path: Vec<Text>,
    /// The root cause.
    pub reason: Reason,
}

impl Origin {
    pub(super) fn at_once(reason: Reason) -> Self {
        Self { path: Vec::new(), reason }
    }
}

/// Finds causes in a finished plan.
pub(crate) struct Causes<'w, 'a> {
    /// The final assignment.
    pub world: &'w Assignment<'a>,
    /// All candidate actions.
    pub acts: &'w Actions,
    /// The previous configuration, for describing changes.
    pub before: Option<&'w rota_cib::Config>,
}

impl Causes<'_, '_> {
    /// The cause of a scheduled action.
    pub fn of(&self, aid: Aid) -> Origin {
        let mut path = Vec::new();
        let reason = self.trace(aid, &mut path, &mut Vec::new());
        path.dedup();
        Origin { path, reason }
    }

    fn trace(&self, aid: Aid, path: &mut Vec<Text>, seen: &mut Vec<Aid>) -> Reason {
        let act = &self.acts.acts[aid];
        if seen.contains(&aid) || seen.len() >= STEPS {
            return self.fallback(aid);
        }
        seen.push(aid);
        if let Some(reason) = self.simple(aid) {
            return reason;
        }
        let Some(rid) = act.rid else { return self.fallback(aid) };
        if self.world.rscs[rid].is_primitive()
            && let Some(origin) = self.own(rid, act.verb, act.node, act.reason.as_ref(), COMPANY)
        {
            path.extend(origin.path);
            return origin.reason;
        }
        if let Some(other) = self.next_suspect(aid, seen) {
            if self.acts.acts[other].rid != act.rid
                && let Some(step) = self.step(other)
            {
                path.push(step);
            }
            return self.trace(other, path, seen);
        }
        self.fallback(aid)
    }

    /// The action that made this one required or, for a collective action, a required member.
    fn next_suspect(&self, aid: Aid, seen: &[Aid]) -> Option<Aid> {
        let act = &self.acts.acts[aid];
        let blamed = self.acts.blame.get(&(aid, false)).copied();
        let mirrored = act.mirrors;
        let members = act.members.iter().copied().filter(|&m| !self.acts.acts[m].optional);
        blamed.into_iter().chain(mirrored).chain(members).find(|a| !seen.contains(a))
    }

    /// Causes that follow from the kind of action alone.
    fn simple(&self, aid: Aid) -> Option<Reason> {
        let act = &self.acts.acts[aid];
        let reason = || act.reason.as_ref().map(ActionReason::to_text);
        let node = || act.node.map(|n| self.world.nodes[n].name.clone()).unwrap_or_default();
        Some(match act.verb {
            Verb::Fence => Reason::Fence {
                node: node(),
                why: super::node::why_fenced(self.world, &reason().unwrap_or_default()),
            },
            Verb::Shutdown => {
                Reason::Node { node: node(), state: super::NodeState::Leaving, why: None }
            }
            Verb::Monitor if act.extra.as_ref().is_some_and(|e| e.probe) => Reason::Unknown,
            Verb::Monitor => return self.monitor(aid),
            Verb::Cancel => {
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
            Verb::ClearFailures => {
                Reason::Other { words: format_smolstr!("its failures are cleared: {}", reason()?) }
            }
            Verb::LiftLock => {
                Reason::Other { words: "the resource's shutdown lock has expired".into() }
            }
            Verb::Delete => Reason::Other {
                words: "the resource's operation history is no longer needed".into(),
            },
            Verb::Start
            | Verb::Stop
            | Verb::Promote
            | Verb::Demote
            | Verb::MigrateTo
            | Verb::MigrateFrom
            | Verb::Reload
            | Verb::Running
            | Verb::Stopped
            | Verb::Promoted
            | Verb::Demoted
            | Verb::Notify
            | Verb::Notice
            | Verb::Point => return None,
        })
    }

    /// A recurring monitor is scheduled because its resource changes state, or because it is not running as configured.
    fn monitor(&self, aid: Aid) -> Option<Reason> {
        let act = &self.acts.acts[aid];
        let rid = act.rid?;
        let begins = [Verb::Start, Verb::Promote, Verb::Demote, Verb::MigrateFrom, Verb::Reload]
            .iter()
            .flat_map(|&verb| self.acts.all(rid, verb))
            .any(|a| self.acts.happens(a));
        let why = if begins {
            "recurring operation, as configured"
        } else {
            "the recurring operation is configured but not active"
        };
        Some(Reason::Recurring { why: why.into() })
    }

    /// Causes that lie in the resource itself.
    pub(super) fn own(
        &self,
        rid: Rid,
        verb: Verb,
        node: Option<Nid>,
        said: Option<&ActionReason>,
        company: usize,
    ) -> Option<Origin> {
        let (world, rsc) = (self.world, &self.world.rscs[rid]);
        let next = world.choice[rid].next_role.unwrap_or(Role::Stopped);
        let there = world.choice[rid].assigned.filter(|_| next > Role::Stopped);
        let ending = matches!(verb, Verb::Stop | Verb::Demote);
        let here = match node.filter(|n| ending && rsc.running_on.contains(n)) {
            Some(nid) => Some(nid),
            None => rsc.running_on.first().copied(),
        };
        if let Some(here) = here.filter(|&n| world.presence[n].unclean) {
            return Some(Origin::at_once(super::node::states(world, here).into_iter().next()?));
        }
        let Some(here) = here else {
            return self.begins(rid, verb);
        };
        if rsc.running_on.len() > 1 && rsc.migration_target.is_none() {
            let nodes = rsc.running_on.iter().map(|&n| world.nodes[n].name.clone()).collect();
            return Some(Origin::at_once(Reason::MultiplyActive { nodes }));
        }
        let Some(there) = there else { return Some(self.ends(rid, here, company)) };
        if !rsc.running_on.contains(&there) {
            return Some(self.leaves(rid, here, there, company));
        }
        match said {
            Some(ActionReason::DanglingMigration) => {
                return Some(Origin::at_once(Reason::Dangling));
            }
            Some(ActionReason::DefinitionChanged) => {
                return Some(Origin::at_once(self.definition(rid, node)));
            }
            Some(_) | None => {}
        }
        let redefined = |start: Aid| {
            let start = &self.acts.acts[start];
            start.reason == Some(ActionReason::DefinitionChanged) && !start.optional
        };
        if verb == Verb::Reload || self.acts.all(rid, Verb::Start).into_iter().any(redefined) {
            return Some(Origin::at_once(self.definition(rid, node)));
        }
        if rsc.has_failed() || self.acts.must_stop(world, rid) {
            return Some(Origin::at_once(self.failed(rid, here)));
        }
        self.role_change(rid, verb, next, company)
    }

    /// Why a resource stops and is assigned to no node.
    fn ends(&self, rid: Rid, here: Nid, company: usize) -> Origin {
        let whole = whole::of(self.world, rid);
        if let Some(fact) = whole.into_iter().find(|f| stops(&f.reason)) {
            return Origin::at_once(fact.reason);
        }
        self.barred(rid, here, company).unwrap_or_else(|| {
            if let Some(clone) = self.world.instance_owner(rid)
                && let Some(conf) = self.world.rscs[clone].clone_conf()
            {
                let (clone, limit) = (self.world.rscs[clone].conf_id.clone(), conf.max);
                return Origin::at_once(Reason::CloneEnough { clone, limit });
            }
            Origin::at_once(no_node(self.world, rid))
        })
    }

    fn leaves(&self, rid: Rid, here: Nid, there: Nid, company: usize) -> Origin {
        if let Some(origin) = self.barred(rid, here, company) {
            return origin;
        }
        let rsc = &self.world.rscs[rid];
        if rsc.has_failed() {
            return Origin::at_once(self.failed(rid, here));
        }
        // Another node was chosen, but it is stopped because it may not be started on any.
        let no_quorum = |f: &Fact| matches!(f.reason, Reason::NoQuorum { .. });
        if self.start_blocked(rid).is_some()
            && let Some(fact) = whole::of(self.world, rid).into_iter().find(no_quorum)
        {
            return Origin::at_once(fact.reason);
        }
        match facts::better(self.world, rid, here, there) {
            Some(fact) => Origin::at_once(fact.reason),
            None => Origin::at_once(Reason::NotRunning),
        }
    }

    fn failed(&self, rid: Rid, here: Nid) -> Reason {
        let rsc = &self.world.rscs[rid];
        if let Some(container) = rsc.container.filter(|&c| self.world.rscs[c].has_failed()) {
            return Reason::Container { container: self.world.rscs[container].id.clone() };
        }
        let failure = failure::find(self.world, rid, here)
            .or_else(|| rsc.fillers.iter().find_map(|&f| failure::anywhere(self.world, f)));
        Reason::Failed { failure, consequence: "it must be recovered".into() }
    }

    /// Why an inactive resource starts.
    fn begins(&self, rid: Rid, verb: Verb) -> Option<Origin> {
        if !matches!(verb, Verb::Start | Verb::Promote) {
            return None;
        }
        let there = self.world.choice[rid].assigned?;
        // A recurring monitor found it stopped on this node.
        let failure = failure::find(self.world, rid, there).filter(|f| {
            OpKind::from_name(&f.operation) == OpKind::Monitor && f.rc == 7 && f.interval_ms > 0
        });
        Some(Origin::at_once(match failure {
            Some(failure) => {
                Reason::Failed { failure: Some(failure), consequence: "it must run".into() }
            }
            None => Reason::NotRunning,
        }))
    }

    fn role_change(&self, rid: Rid, verb: Verb, next: Role, company: usize) -> Option<Origin> {
        let (world, rsc) = (self.world, &self.world.rscs[rid]);
        let clone = world.instance_owner(rid)?;
        match verb {
            Verb::Promote if rsc.role != Role::Promoted => {
                let loser = world.leaves(clone).into_iter().find(|&l| {
                    let other = &world.rscs[l];
                    l != rid
                        && other.conf_id == rsc.conf_id
                        && other.role == Role::Promoted
                        && world.choice[l].next_role != Some(Role::Promoted)
                });
                let Some(loser) = loser.filter(|_| company > 0) else {
                    return Some(Origin::at_once(Reason::NotPromoted));
                };
                let further =
                    self.own(loser, Verb::Demote, None, None, company.saturating_sub(1))?;
                let mut path = vec![self.movement(loser)];
                path.extend(further.path);
                Some(Origin { path, reason: further.reason })
            }
            Verb::Demote if next != Role::Promoted => {
                let whole = whole::of(world, rid);
                let said = whole.into_iter().find(|f| demotes(&f.reason)).map(|f| f.reason);
                let score = || promotion::total(world, clone, rid).unwrap_or(-crate::score::INF);
                let lost = || {
                    let words = format_smolstr!("promotion score {}", crate::score::text(score()));
                    promotion::better(world, clone, rid).unwrap_or(Reason::Other { words })
                };
                Some(Origin::at_once(said.unwrap_or_else(lost)))
            }
            _ => None,
        }
    }

    fn definition(&self, rid: Rid, node: Option<Nid>) -> Reason {
        let changes = definition::changes(self.world, self.before, rid, node);
        let rsc = &self.world.rscs[rid];
        Reason::Definition { resource: rsc.conf_id.clone(), changes }
    }

    fn fallback(&self, aid: Aid) -> Reason {
        let act = &self.acts.acts[aid];
        let primitive = act.rid.is_some_and(|r| self.world.rscs[r].is_primitive());
        match (&act.reason, act.verb) {
            (Some(reason), _) => Reason::Other { words: reason.to_text() },
            (None, Verb::Promote) if primitive => Reason::NotPromoted,
            (None, Verb::Start) if primitive => Reason::NotRunning,
            (None, _) => Reason::Other { words: "other actions depend on this action".into() },
        }
    }

    /// Describes one step of the causal chain.
    fn step(&self, aid: Aid) -> Option<Text> {
        let act = &self.acts.acts[aid];
        match (act.rid, act.verb) {
            (None, Verb::Fence) => None,
            (None, _) => None,
            (Some(rid), _) => Some(self.movement(rid)),
        }
    }
}

/// Whether a reason stops a resource on every node.
pub(super) fn stops(reason: &Reason) -> bool {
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
fn demotes(reason: &Reason) -> bool {
    stops(reason) || matches!(reason, Reason::NotToPromote { .. })
}
