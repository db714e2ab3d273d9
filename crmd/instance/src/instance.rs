//! The state machine of one instance on one node.

use rota_types::NodeId;
use serde::{Deserialize, Serialize};

use crate::operation::{Intent, IntentId, OcfCode, Op, Outcome};
use crate::role::Role::{Promoted, Started, Stopped};
use crate::role::{Role, RoleSet};

/// Why an instance has to be probed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum ProbeCause {
    /// The cluster does not know the instance's state.
    Unknown,
    /// An administrator may have changed the instance, so the probe tries the configured parameters first.
    Refresh,
}

/// An instance's part in a live migration, with the node at the other end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Migration {
    /// The source's `migrate_to` is pending and can deliver the instance at any moment.
    Receiving(NodeId),
    /// The source node's `migrate_to` succeeded; `migrate_from` on this node comes next.
    Received(NodeId),
    /// This instance's `migrate_to` succeeded; a stop comes next.
    Sent(NodeId),
}

/// A recurring operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Monitor<D, P> {
    /// The logged request that defines the recurring operation.
    pub intent: Intent<D, P>,
    /// The monitor's latest committed result. The executor reports only results that differ from it.
    pub last: Option<OcfCode>,
}

/// What the cluster knows about one instance on one node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Instance<D, P> {
    /// The roles that the instance may have as a result of completed operations, ignoring pending ones.
    pub settled: RoleSet,
    /// The role that recovery assumes the instance to have. It is below the highest possible role only after a failed
    /// probe or demotion, which is recovered by a stop.
    pub presumed: Role,
    /// The definitions (agent and parameters) that the instance may be running with after its completed operations.
    pub definitions: Vec<D>,
    /// Whether the instance was observed running, here or on the source of a migration to this node, and has not been
    /// observed stopped since.
    pub was_running: bool,
    /// Why the instance must be probed, if it must. A probe requested before this was set does not clear it.
    pub probe_due: Option<ProbeCause>,
    /// The logged operation requests that have no result yet, in execution order.
    pub pending: Vec<Intent<D, P>>,
    /// The recurring operations.
    pub monitors: Vec<Monitor<D, P>>,
    /// The instance's part in an unfinished live migration.
    pub migration: Option<Migration>,
}

/// An input to the state machine of a resource instance.
#[derive(Clone, Debug)]
pub enum Event<D, P> {
    /// An operation request passed the safety check and was committed to the Raft log.
    Dispatched(Intent<D, P>),
    /// A requested operation has completed, or a recurring monitor has a new result.
    Reported(IntentId, Outcome<D>),
    /// A requested operation will never report a result. It may have run, wholly or in part.
    Abandoned(IntentId),
    /// The node ran a stop or demotion without a request from the DC, because it had no quorum.
    RanAlone(Op, OcfCode),
    /// The instance may have changed unobserved.
    Invalidated(ProbeCause),
    /// Evidence other than an operation result says that the instance may have this role, with these parameters.
    Suspected(Role, Vec<D>),
    /// A monitor was cancelled.
    MonitorCancelled(IntentId),
    /// The instance's failures were cleared, so a monitor that still fails must report again.
    FailuresCleared,
    /// The given source node was asked to migrate the instance here (`migrate_to`), with the given parameters.
    Receiving(NodeId, Option<D>),
    /// The source node's `migrate_to` has ended.
    SourceFinished {
        /// Whether the `migrate_to` is known to have succeeded.
        succeeded: bool,
    },
    /// The daemon on the instance's node has left the cluster, but the host may still be up.
    Departed,
}

/// What an operation's result reveals about an instance's role.
#[derive(Clone, Copy)]
enum RoleEvidence {
    /// The instance has exactly this role.
    Exactly(Role),
    /// The instance has this role or a lower one.
    AtMost(Role),
    /// The instance may have this role or a lower one, in addition to the roles that were already possible.
    Possibly(Role),
    /// Like `Possibly`, but the instance is not presumed to be promoted.
    Unknown(Role),
    /// The result reveals nothing about the role.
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
    /// The roles that the instance may have now, including the targets of pending operations.
    pub fn possible_roles(&self) -> RoleSet {
        let targets = self.pending.iter().filter_map(|intent| intent.op.target_role());
        targets.map(RoleSet::only).fold(self.settled, RoleSet::union)
    }

    /// The definitions (agent and parameters) that the instance may be running with now.
    pub fn possible_definitions(&self) -> impl Iterator<Item = &D> {
        let defining = self.pending.iter().filter(|it| matches!(it.op, Op::Start | Op::Reload));
        self.definitions.iter().chain(defining.filter_map(|intent| intent.definition.as_ref()))
    }

    /// Whether the instance may be running.
    pub fn may_be_active(&self) -> bool {
        self.possible_roles().highest() > Stopped
    }

    /// Whether a pending live migration may move the instance to this node at any moment.
    pub const fn is_receiving(&self) -> bool {
        matches!(self.migration, Some(Migration::Receiving(_)))
    }

    /// The next operation request to run; `None` during an inbound migration, which would invalidate any result.
    pub fn next_intent(&self) -> Option<&Intent<D, P>> {
        self.pending.first().filter(|_| !self.is_receiving())
    }

    /// The pending operation request or recurring monitor with this id.
    pub fn intent(&self, id: IntentId) -> Option<&Intent<D, P>> {
        let monitors = self.monitors.iter().map(|monitor| &monitor.intent);
        self.pending.iter().chain(monitors).find(|intent| intent.id == id)
    }

    /// Applies an event to the instance's state machine.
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
                // The local stop or demotion may have run before the migrating instance arrived.
                if matches!(self.migration, Some(Migration::Receiving(_) | Migration::Received(_)))
                {
                    self.invalidate(ProbeCause::Unknown);
                }
                // Reports arrive in execution order, so the operation ran after the last valid probe.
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
                // No probe is due now; the instance is probed when its node returns.
                self.probe_due = None;
            }
        }
    }

    /// Derives what the exit code of `op` reveals about the instance's role.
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
            // After `migrate_to`, only the following stop proves that the source no longer runs the instance.
            (Op::MigrateTo(_), _) => RoleEvidence::Possibly(Stopped),
            (Op::Reload, _) if !ok => RoleEvidence::Possibly(Stopped),
            (Op::Reload | Op::Notify, _) => RoleEvidence::None,
            (Op::Probe { .. }, Some(role)) => RoleEvidence::Exactly(role),
            (Op::Monitor { expects }, Some(role)) if role == expects => RoleEvidence::Exactly(role),
            // Keep the old roles: a crashed instance must still be stopped before it starts elsewhere.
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

    /// Updates the instance's possible roles. Roles are ruled out only here, and only by `conclusive` evidence.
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
            // A reload changes the running instance in place, so its parameters replace the old ones.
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
        // A demotion runs with only one of the possible parameter sets; stops and probes cover all of them.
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
        // Invalidation cancels all monitors, so a remaining monitor's result is as valid as a probe's.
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
