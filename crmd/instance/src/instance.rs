//! The state machine of one instance on one node.

use rota_ids::NodeId;
use serde::{Deserialize, Serialize};

use crate::operation::{Intent, IntentId, OcfCode, Op, Outcome};
use crate::role::Role::{Promoted, Started, Stopped};
use crate::role::{Role, RoleSet};

/// Why an instance has to be probed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum ProbeCause {
    /// The cluster does not know its state.
    Unknown,
    /// An administrator may have changed it, so the configured definition is tried first.
    Refresh,
}

/// An instance's part in a live migration, with the node at the other end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Migration {
    /// The source's `migrate_to` is pending and can deliver the instance at any moment.
    Receiving(NodeId),
    /// It succeeded; `migrate_from` comes next.
    Received(NodeId),
    /// This instance's `migrate_to` succeeded; a stop comes next.
    Sent(NodeId),
}

/// A recurring operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Monitor<D, P> {
    /// What is run.
    pub intent: Intent<D, P>,
    /// Its latest logged result. The executor reports only results that differ.
    pub last: Option<OcfCode>,
}

/// What the cluster knows about one instance on one node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Instance<D, P> {
    /// The roles that completed operations may have left it in.
    pub settled: RoleSet,
    /// The role from which recovery starts. Lower than the highest possible one only after a failed
    /// probe or demotion, where a stop is the remedy.
    pub presumed: Role,
    /// The definitions that completed operations may have left it running with.
    pub definitions: Vec<D>,
    /// It was seen running, and has not been seen stopped since.
    pub was_running: bool,
    /// Only a probe that is logged after this was set clears it.
    pub probe_due: Option<ProbeCause>,
    /// Logged operations without an outcome. The executor runs them in this order.
    pub pending: Vec<Intent<D, P>>,
    /// The recurring operations.
    pub monitors: Vec<Monitor<D, P>>,
    /// Its part in an unfinished migration.
    pub migration: Option<Migration>,
}

/// Something that happens to an instance.
#[derive(Clone, Debug)]
pub enum Event<D, P> {
    /// An admitted intent was logged.
    Dispatched(Intent<D, P>),
    /// An intent has ended, or a monitor has a new result.
    Reported(IntentId, Outcome<D>),
    /// An intent will have no outcome. It may have run, wholly or in part.
    Abandoned(IntentId),
    /// The node ran a stop or demotion without an intent, because it had no quorum.
    RanAlone(Op, OcfCode),
    /// The instance may have changed unobserved.
    Invalidated(ProbeCause),
    /// A source other than an intent says that it may have this role, under these definitions.
    Suspected(Role, Vec<D>),
    /// A monitor was cancelled.
    MonitorCancelled(IntentId),
    /// Its failures were cleared: a monitor that still fails has to report again.
    FailuresCleared,
    /// A `migrate_to` towards it was logged on this node, with this definition.
    Receiving(NodeId, Option<D>),
    /// That operation has ended.
    SourceFinished {
        /// Whether it is known to have succeeded.
        succeeded: bool,
    },
    /// Its daemon has left the cluster, and the host may still be up.
    Departed,
}

/// What an outcome says about the role.
#[derive(Clone, Copy)]
enum RoleEvidence {
    /// It is in this role.
    Exactly(Role),
    /// It is in this role or a lower one.
    AtMost(Role),
    /// It may also be in this role or a lower one.
    Possibly(Role),
    /// As `Possibly`, without a sign of promotion.
    Unknown(Role),
    /// Nothing new.
    None,
}

impl<D, P> Default for Instance<D, P> {
    /// An instance that was never probed or started.
    fn default() -> Self {
        Self {
            settled: RoleSet::only(Stopped),
            presumed: Stopped,
            definitions: Vec::new(),
            was_running: false,
            probe_due: Some(ProbeCause::Unknown),
            pending: Vec::new(),
            monitors: Vec::new(),
            migration: None,
        }
    }
}

impl<D: Clone + PartialEq, P> Instance<D, P> {
    /// The roles that it may be in now.
    pub fn possible_roles(&self) -> RoleSet {
        let targets = self.pending.iter().filter_map(|intent| intent.op.target_role());
        targets.map(RoleSet::only).fold(self.settled, RoleSet::union)
    }

    /// The definitions that it may be running with now.
    pub fn possible_definitions(&self) -> impl Iterator<Item = &D> {
        let defining = self.pending.iter().filter(|it| matches!(it.op, Op::Start | Op::Reload));
        self.definitions.iter().chain(defining.filter_map(|intent| intent.definition.as_ref()))
    }

    /// Whether it may be running.
    pub fn may_be_active(&self) -> bool {
        self.possible_roles().highest() > Stopped
    }

    /// Whether a migration can deliver it at any moment.
    pub const fn is_receiving(&self) -> bool {
        matches!(self.migration, Some(Migration::Receiving(_)))
    }

    /// The intent that the executor may begin. During a delivery no result would be valid.
    pub fn next_intent(&self) -> Option<&Intent<D, P>> {
        self.pending.first().filter(|_| !self.is_receiving())
    }

    /// The pending intent or monitor with this identity.
    pub fn intent(&self, id: IntentId) -> Option<&Intent<D, P>> {
        let monitors = self.monitors.iter().map(|monitor| &monitor.intent);
        self.pending.iter().chain(monitors).find(|intent| intent.id == id)
    }

    /// The transition function.
    pub fn step(&mut self, event: Event<D, P>) {
        match event {
            Event::Dispatched(intent) => self.enqueue(intent),
            Event::Reported(id, outcome) => match self.take_pending(id) {
                Some(intent) => self.complete(intent, outcome),
                None => self.apply_monitor_result(id, outcome),
            },
            Event::Abandoned(id) => {
                let Some(intent) = self.take_pending(id) else { return };
                if intent.op.target_role().is_some() {
                    self.complete(Intent { is_stale: true, ..intent }, OcfCode::Error.into());
                    self.invalidate(ProbeCause::Unknown);
                }
            }
            Event::RanAlone(op, code) => {
                // It may have run before the delivery.
                if matches!(self.migration, Some(Migration::Receiving(_) | Migration::Received(_)))
                {
                    self.invalidate(ProbeCause::Unknown);
                }
                // Reports arrive in execution order, so it ran after the last valid probe.
                self.apply_evidence(self.role_evidence(op, code, false), self.probe_due.is_none());
                self.monitors.clear();
            }
            Event::Invalidated(cause) => self.invalidate(cause),
            Event::Suspected(role, definitions) => {
                self.add_definitions(definitions);
                self.apply_evidence(RoleEvidence::Possibly(role), false);
            }
            Event::MonitorCancelled(id) => self.monitors.retain(|it| it.intent.id != id),
            Event::FailuresCleared => {
                for Monitor { intent, last } in &mut self.monitors {
                    last.take_if(|code| {
                        code.role().is_none_or(|expects| intent.op != Op::Monitor { expects })
                    });
                }
            }
            Event::Receiving(source, definition) => {
                self.mark_intents_stale();
                self.step(Event::Suspected(Started, definition.into_iter().collect()));
                self.migration = Some(Migration::Receiving(source));
            }
            Event::SourceFinished { succeeded } => match self.migration.take() {
                Some(Migration::Receiving(source)) if succeeded => {
                    self.migration = Some(Migration::Received(source));
                }
                _ => self.invalidate(ProbeCause::Unknown),
            },
            Event::Departed => {
                while let Some(intent) = self.pending.first() {
                    self.step(Event::Abandoned(intent.id));
                }
                self.monitors.clear();
                // It is probed when the node returns.
                self.probe_due = None;
            }
        }
    }

    /// What each outcome of each operation says about the role.
    fn role_evidence(&self, op: Op, code: OcfCode, ignores_failure: bool) -> RoleEvidence {
        let ok = code.is_success();
        match (op, code.role()) {
            (Op::Start | Op::MigrateFrom(_), _) if ok => RoleEvidence::Exactly(Started),
            (Op::Start | Op::MigrateFrom(_), _) => RoleEvidence::Possibly(Started),
            (Op::Promote, _) if ok => RoleEvidence::Exactly(Promoted),
            (Op::Promote, _) => RoleEvidence::Possibly(Promoted),
            (Op::Demote, _) if ok => RoleEvidence::Exactly(Started),
            (Op::Demote, Some(Stopped)) => RoleEvidence::AtMost(Started),
            (Op::Demote, _) => RoleEvidence::Possibly(Started),
            (Op::Stop, _) if ok || ignores_failure => RoleEvidence::Exactly(Stopped),
            (Op::Stop, _) => RoleEvidence::Possibly(Started),
            // Only the stop that follows proves the source clean.
            (Op::MigrateTo(_), _) => RoleEvidence::Possibly(Stopped),
            (Op::Reload, _) if !ok => RoleEvidence::Possibly(Stopped),
            (Op::Reload | Op::Notify, _) => RoleEvidence::None,
            (Op::Probe { .. }, Some(role)) => RoleEvidence::Exactly(role),
            (Op::Monitor { expects }, Some(role)) if role == expects => RoleEvidence::Exactly(role),
            // A crashed instance is still stopped before it starts elsewhere.
            (Op::Monitor { .. }, Some(role)) => RoleEvidence::Possibly(role),
            (_, None) if code == OcfCode::FailedPromoted => RoleEvidence::Possibly(Promoted),
            (Op::Probe { .. }, None) if code.is_unavailable() && !self.was_running => {
                RoleEvidence::Exactly(Stopped)
            }
            (Op::Probe { at_most }, None) => RoleEvidence::Unknown(at_most),
            (Op::Monitor { .. }, None) if ignores_failure => RoleEvidence::None,
            (Op::Monitor { .. }, None) => RoleEvidence::Possibly(Started),
        }
    }

    /// The only place where the set of roles shrinks, and only for `conclusive` evidence.
    fn apply_evidence(&mut self, evidence: RoleEvidence, conclusive: bool) {
        let widened = |role| self.settled.union(RoleSet::up_to(role));
        (self.settled, self.presumed) = match evidence {
            RoleEvidence::Exactly(role) if conclusive => (RoleSet::only(role), role),
            RoleEvidence::AtMost(role) if conclusive => (RoleSet::up_to(role), role),
            RoleEvidence::Exactly(role)
            | RoleEvidence::AtMost(role)
            | RoleEvidence::Possibly(role) => (widened(role), self.presumed.max(role)),
            RoleEvidence::Unknown(role) => (widened(role), self.presumed.max(Started)),
            RoleEvidence::None => (self.settled, self.presumed),
        };
        self.was_running |= matches!(evidence, RoleEvidence::Exactly(Started | Promoted));
        if self.settled.highest() == Stopped {
            (self.was_running, self.migration) = (false, None);
            self.definitions.clear();
        }
    }

    fn enqueue(&mut self, intent: Intent<D, P>) {
        match intent.op {
            Op::Monitor { .. } => return self.monitors.push(Monitor { intent, last: None }),
            Op::Stop | Op::MigrateTo(_) => self.monitors.clear(),
            _ => {}
        }
        self.pending.push(intent);
    }

    fn complete(&mut self, intent: Intent<D, P>, outcome: Outcome<D>) {
        let Intent { op, definition, ignores_failure, is_stale, .. } = intent;
        let (code, is_fresh) = (outcome.code, !is_stale);
        match op {
            Op::Notify => return,
            Op::Start => self.add_definitions(definition),
            // Definitions that differ only in reloadable parameters address the same copy.
            Op::Reload if (code.is_success() || ignores_failure) && self.presumed > Stopped => {
                self.definitions = definition.into_iter().collect();
            }
            Op::Probe { .. } if is_fresh => {
                (self.probe_due, self.definitions) = (None, outcome.definitions);
            }
            _ => self.add_definitions(outcome.definitions),
        }
        if is_fresh {
            self.migration = match op {
                Op::MigrateTo(target) if code.is_success() => Some(Migration::Sent(target)),
                _ => None,
            };
        }
        // A demotion addresses one definition; stops and probes address all.
        let is_partial = op == Op::Demote && self.definitions.len() > 1;
        self.apply_evidence(self.role_evidence(op, code, ignores_failure), is_fresh && !is_partial);
        if is_partial {
            self.presumed = self.presumed.min(Started);
        }
        let settled = self.settled;
        self.monitors.retain(
            |it| matches!(it.intent.op, Op::Monitor { expects } if settled.contains(expects)),
        );
    }

    fn apply_monitor_result(&mut self, id: IntentId, outcome: Outcome<D>) {
        let Some(monitor) = self.monitors.iter_mut().find(|it| it.intent.id == id) else { return };
        monitor.last = Some(outcome.code);
        let Intent { op, ignores_failure, .. } = monitor.intent;
        if !outcome.definitions.is_empty() {
            self.definitions = outcome.definitions;
        }
        // An invalidation cancels monitors, so this one is as good as a probe.
        self.probe_due.take_if(|_| outcome.code.role().is_some());
        self.was_running &= outcome.code != OcfCode::NotRunning;
        self.apply_evidence(self.role_evidence(op, outcome.code, ignores_failure), true);
    }

    fn invalidate(&mut self, cause: ProbeCause) {
        self.mark_intents_stale();
        self.probe_due = self.probe_due.max(Some(cause));
    }

    fn mark_intents_stale(&mut self) {
        self.pending.iter_mut().for_each(|intent| intent.is_stale = true);
        self.monitors.clear();
    }

    fn add_definitions(&mut self, definitions: impl IntoIterator<Item = D>) {
        for definition in definitions {
            if !self.definitions.contains(&definition) {
                self.definitions.push(definition);
            }
        }
    }

    fn take_pending(&mut self, id: IntentId) -> Option<Intent<D, P>> {
        let at = self.pending.iter().position(|intent| intent.id == id)?;
        let intent = self.pending.remove(at);
        self.pending.shrink_to_fit();
        Some(intent)
    }
}
