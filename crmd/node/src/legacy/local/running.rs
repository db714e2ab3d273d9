//! What runs here, as it was begun: whatever is taken down is taken down as what it is, not as what
//! its definition says meanwhile.
//!
//! An address whose definition was changed would otherwise stay behind for ever: the agent would be
//! asked to remove the new one. The same holds for a resource whose definition was deleted.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::Cib;
use rota_cib::status::ResourceHistory;
use rota_ids::{NodeName, Text};
use rota_transition::ResourceOp;
use serde::{Deserialize, Serialize};

use crate::event::{AgentOutcome, ExecStatus, Now, Output, RunId};
use crate::legacy::book::{self, Sign};
use crate::protocol::entry::Entry;
use rota_executor::action_request::RequestedAction;

use super::begun::{Begun, number_of};
use super::{Local, Run};

/// The exit code of an agent that finds its service stopped (OCF resource agent API 1.1).
pub(crate) const NOT_RUNNING: i32 = 7;

/// What an agent says that cannot look: invalid parameter, not installed (OCF resource agent API 1.1).
pub(super) const CANNOT_LOOK: [i32; 2] = [2, 5];

/// All that was begun here and is not known to have ended, by resource or instance.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct Running {
    pub(super) begun: BTreeMap<Text, Begun>,
    /// What others may have sent here, as the log says.
    #[serde(skip)]
    awaited: BTreeMap<Text, Begun>,
}

impl Running {
    /// The names of all.
    pub(super) fn names(&self) -> Vec<Text> {
        self.begun.keys().cloned().collect()
    }

    /// Whether this resource or instance is among them.
    pub(super) fn has(&self, name: &Text) -> bool {
        self.begun.contains_key(name)
    }

    /// The operation as it must be run: what takes a resource down goes to the agent, and with the
    /// parameters, that brought it up. So does a promotion of what still runs with other ones than it
    /// should; it is recorded as that, or nobody would know any more that a restart is wanted. And so does a
    /// first look: with the new parameters it would not find what runs. (A file system was mounted on
    /// two hosts.)
    pub(super) fn as_begun(&mut self, mut op: ResourceOp) -> ResourceOp {
        // So it is with what a migration has left here. (It ran on beside its successor.)
        if (op.is_probe || op.operation == "stop") && self.awaited.contains_key(&op.key.resource) {
            self.learn(&op, Some(Sign::Faint));
        }
        let Some(begun) = self.begun.get(&op.key.resource) else { return op };
        let looks_for_it = op.is_probe && begun.is_outdated(&op);
        let changes_role = matches!(op.operation.as_str(), "promote" | "demote");
        let is_outdated = changes_role && begun.is_outdated(&op);
        if is_outdated {
            op.digests.clone_from(&begun.digests);
        }
        if is_outdated
            || looks_for_it
            || matches!(op.operation.as_str(), "stop" | "demote" | "migrate_to")
        {
            op.class.clone_from(&begun.class);
            op.provider.clone_from(&begun.provider);
            op.agent.clone_from(&begun.agent);
            op.params.clone_from(&begun.params);
            // (Its agent stopped nothing, said that all was well, and another one was promoted.)
            if number_of(&op).is_empty() && !begun.number.is_empty() {
                op.meta.retain(|(name, _)| begun.number.iter().all(|(own, _)| own != name));
                op.meta.extend(begun.number.iter().cloned());
                op.meta.sort();
            }
        }
        op
    }

    /// A recurring monitor as it must be run: what nobody may restart goes on with the parameters that it was begun
    /// with. (It was shown as stopped, and its node fenced for that.)
    pub(super) fn as_watched(&self, op: &ResourceOp) -> ResourceOp {
        const DEPTH: &str = "OCF_CHECK_LEVEL";
        let mut op = op.clone();
        if let Some(begun) = self.begun.get(&op.key.resource).filter(|begun| begun.is_outdated(&op))
        {
            let depth = op.params.iter().filter(|(name, _)| name == DEPTH);
            let others = begun.params.iter().filter(|(name, _)| name != DEPTH);
            op.params = others.chain(depth).cloned().collect();
            op.params.sort();
            op.class.clone_from(&begun.class);
            op.provider.clone_from(&begun.provider);
            op.agent.clone_from(&begun.agent);
        }
        op
    }

    /// What a first look has found, as its record shall say: it may run with other parameters than it
    /// should, and whoever forgot its history cannot know.
    fn as_found(&self, op: &ResourceOp, rc: i32) -> Option<ResourceOp> {
        let begun = self.begun.get(&op.key.resource).filter(|begun| begun.is_outdated(op))?;
        (op.is_probe && !finds_nothing(rc)).then(|| ResourceOp {
            params: begun.params.clone(),
            digests: begun.digests.clone(),
            ..op.clone()
        })
    }

    /// Whether a look has not found what was begun here with other parameters than this one has. It is
    /// forgotten then, and somebody has to look for what the definition says now.
    pub(super) fn is_gone(&mut self, asked: &ResourceOp, rc: i32) -> bool {
        let name = &asked.key.resource;
        let is_other = self.begun.get(name).is_some_and(|begun| begun.is_outdated(asked));
        let is_look = asked.is_probe || asked.interval > 0;
        let is_gone = is_look && finds_nothing(rc) && is_other;
        if is_gone {
            self.begun.remove(name);
            // Else the second look would be for the same, and so on for ever.
            self.awaited.remove(name);
        }
        is_gone
    }

    /// Whether a first look tells nothing: the agent is missing that has begun it here, and it may run on. (A
    /// package was removed and the failure forgotten: the service was started elsewhere beside this one.) Or the
    /// agent says that it cannot look, which plans take for "stopped", and it has been seen to run.
    fn is_blind(&self, asked: &ResourceOp, outcome: &AgentOutcome) -> bool {
        let begun = self.begun.get(&asked.key.resource).filter(|begun| !begun.is_another(asked));
        begun.filter(|_| asked.is_probe).is_some_and(|begun| match outcome.status {
            ExecStatus::NotInstalled => !begun.is_guess,
            ExecStatus::Done => begun.has_run && CANNOT_LOOK.contains(&outcome.rc),
            _ => false,
        })
    }

    /// An operation begins. A start counts from here on: one that fails has to be undone too.
    pub(super) fn begins(&mut self, op: &ResourceOp) {
        if matches!(op.operation.as_str(), "start" | "migrate_from") {
            self.begun.insert(op.key.resource.clone(), op.into());
        }
    }

    /// This runs here or may, and would be stopped with the parameters of this operation; what is known better
    /// stays.
    pub(super) fn learn(&mut self, like: &ResourceOp, sign: Option<Sign>) {
        let name = &like.key.resource;
        let guess = || Begun { is_guess: true, ..like.into() };
        let known = || self.awaited.get(name).cloned().unwrap_or_else(guess);
        let begun = self.begun.entry(name.clone()).or_insert_with(known);
        if begun.is_guess && sign.is_some() {
            // (Its agent could not look any more, and it was promoted elsewhere.)
            (begun.is_guess, begun.has_run) = (false, sign == Some(Sign::Up));
        }
    }

    /// Looks for whatever no configuration names and no history on this node knows.
    fn strays(&self, cib: &Cib, node: &NodeName) -> Vec<ResourceOp> {
        let own = cib.status.nodes.iter().filter(|state| state.uname == node.0);
        let known: BTreeSet<&Text> =
            own.flat_map(|state| &state.history).map(|history| &history.id).collect();
        let begun = self.begun.iter().filter(|(_, begun)| !known.contains(&begun.resource));
        let strays = begun.filter(|(_, begun)| begun.is_orphan(cib));
        strays.map(|(name, begun)| begun.look(name)).collect()
    }

    /// Writes it into a Cib that is to be planned with, as found running on this node: all, or what its
    /// history does not say to be up. The last results may be in the log and not known to be committed, after
    /// a restart without a leader. (What had been started last was left running without a quorum.)
    pub(super) fn write_down(&self, cib: &mut Cib, node: &NodeName, all: bool) {
        for begun in self.begun.values().filter(|begun| !begun.resource.is_empty()) {
            if !all && book::is_up_by_history(cib, node, &begun.resource) {
                continue;
            }
            let (class, provider) = (begun.class.clone(), begun.provider.clone());
            let what = ResourceHistory {
                id: begun.resource.clone(),
                class: Some(class),
                provider,
                agent: Some(begun.agent.clone()),
                ..ResourceHistory::default()
            };
            book::write_found(cib, node, what);
        }
    }

    /// An operation has ended with this exit code; as it is to be recorded.
    pub(super) fn ended(&mut self, op: &ResourceOp, rc: i32) -> ResourceOp {
        const OK: i32 = 0;
        /// What runs, replica, promoted or a promoted one that has failed (OCF resource agent API 1.1).
        const FOUND: [i32; 5] = [OK, 8, 9, 190, 191];
        let recorded = self.as_found(op, rc).unwrap_or_else(|| op.clone());
        match op.operation.as_str() {
            "stop" if rc == OK => {
                self.begun.remove(&op.key.resource);
            }
            "monitor" if op.is_probe && finds_nothing(rc) => {
                self.begun.remove(&op.key.resource);
            }
            // Begun by hand, or by the cluster manager before this one: it is taken down as what it was found as.
            // (A file system stayed mounted under its old definition, and was mounted elsewhere by the new one.)
            "monitor" if FOUND.contains(&rc) && op.class != "stonith" => {
                self.begun.entry(op.key.resource.clone()).or_insert_with(|| op.into());
            }
            "reload-agent" if rc == OK => {
                self.begun.insert(op.key.resource.clone(), op.into());
            }
            _ => {}
        }
        if let Some(begun) = self.begun.get_mut(&op.key.resource).filter(|_| op.class != "stonith")
        {
            match op.operation.as_str() {
                "start" | "migrate_from" | "reload-agent" | "monitor" if FOUND.contains(&rc) => {
                    (begun.has_run, begun.is_guess) = (true, false);
                }
                "monitor" if rc == NOT_RUNNING => begun.has_run = false,
                _ => {}
            }
        }
        recorded
    }
}

/// Whether a first look has found nothing, be it that the agent is not there any more. (What the old agent had begun was
/// looked for by it for ever, and the new one never started it.)
const fn finds_nothing(rc: i32) -> bool {
    const NOT_INSTALLED: i32 = 5;
    matches!(rc, NOT_INSTALLED | NOT_RUNNING)
}

/// The end of a look that tells nothing.
fn unknown(outcome: &AgentOutcome) -> AgentOutcome {
    const UNKNOWN_ERROR: i32 = 1;
    let advice = match outcome.status {
        ExecStatus::Done => format!("its agent cannot probe it, exit code {}", outcome.rc),
        _ => "install its agent again".to_owned(),
    };
    let reason = format!("it was started here and may run; {advice} ({})", outcome.reason);
    AgentOutcome {
        rc: UNKNOWN_ERROR,
        status: ExecStatus::Error,
        reason: reason.into(),
        ..outcome.clone()
    }
}

impl Local {
    /// An operation has ended with this exit code; as it is to be recorded. A look that finds nothing says nothing of a
    /// start that waits behind it. (What had been started was forgotten, and a change of its parameters with it.)
    pub(super) fn has_ended(&mut self, op: &ResourceOp, rc: i32) -> ResourceOp {
        let is_start = |run: &Run| {
            !run.ended
                && run.op.key.resource == op.key.resource
                && matches!(run.op.operation.as_str(), "start" | "migrate_from")
        };
        if op.is_probe && finds_nothing(rc) && self.runs.values().any(is_start) {
            return op.clone();
        }
        self.running.ended(op, rc)
    }

    /// Whether this is a promotion that waits behind a reload: when its turn comes, the new parameters are those
    /// that the resource runs by. (It was recorded with the old ones, and the reload looked undone.)
    pub(super) fn follows_a_reload(&self, op: &ResourceOp) -> bool {
        let reloads = |run: &Run| {
            !run.ended
                && run.op.key.resource == op.key.resource
                && run.op.operation == "reload-agent"
        };
        op.operation == "promote" && self.runs.values().any(reloads)
    }

    /// These operations were to receive what may have been sent here.
    pub fn awaits<'o>(&mut self, arrivals: impl Iterator<Item = &'o ResourceOp>) {
        self.running.awaited = arrivals.map(|op| (op.key.resource.clone(), op.into())).collect();
    }

    /// Whether anything was begun here that may run.
    pub fn has_begun_something(&self) -> bool {
        !self.running.begun.is_empty()
    }

    /// The same of services alone: a fence device runs nowhere.
    pub fn may_run_a_service(&self) -> bool {
        self.running.begun.values().any(|begun| begun.class != "stonith")
    }

    /// Looks once more, for what the definition says now, when what was begun with other parameters has ended.
    /// What a look without its agent has found is put right.
    pub(super) fn looks_again(
        &mut self,
        now: Now,
        id: RunId,
        run: &mut Run,
        outcome: &mut AgentOutcome,
        entries: &mut Vec<Entry>,
        todo: &mut Vec<Output>,
    ) -> bool {
        let Some(RequestedAction::Run(asked)) = run.order.as_ref().map(|order| &order.task) else {
            return false;
        };
        if run.looks_for.is_none() && self.running.is_blind(asked, outcome) {
            *outcome = unknown(outcome);
            return false;
        }
        let has_answered = matches!(outcome.status, ExecStatus::Done | ExecStatus::NotInstalled);
        if !has_answered || !self.running.is_gone(asked, outcome.rc) {
            return false;
        }
        todo.push(Output::ForgetRun(id));
        let asked = ResourceOp::clone(asked);
        self.begin(now, asked, run.order.take(), entries, todo);
        true
    }

    /// Whether something was begun here that no configuration names any more.
    pub fn has_orphans(&self, cib: &Cib) -> bool {
        self.running.begun.values().any(|begun| begun.is_orphan(cib))
    }

    /// Whether no history knows of it either, though it may be looked for by now.
    pub fn has_strays(&self, cib: &Cib) -> bool {
        !self.running.strays(cib, &self.name).is_empty()
    }

    /// What has to be run to look for services that were begun here and that nobody else knows of.
    pub fn strays(&self, cib: &Cib) -> Vec<ResourceOp> {
        let is_at_work = |look: &ResourceOp| {
            self.open_orders.values().any(|order| match &order.task {
                RequestedAction::Run(op) => op.key.resource == look.key.resource,
                RequestedAction::Cancel { .. } | RequestedAction::Leave => false,
            })
        };
        let strays = self.running.strays(cib, &self.name);
        strays.into_iter().filter(|look| !is_at_work(look)).collect()
    }
}
