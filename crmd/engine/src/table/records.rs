//! The operation records and failures of one instance. No role is ever inferred from them.

use std::sync::Arc;

use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_execution::executor::{Definition, Instance, Intent, OperationResult};
use rota_instance::{IntentId, OcfCode, Op, ProbeCause, Role};
use rota_types::Text;
use serde::{Deserialize, Serialize};

pub(super) static EMPTY_RECORDS: InstanceRecords = InstanceRecords {
    agent: None,
    last_success: None,
    later_attempt: None,
    failure: None,
    monitors: Vec::new(),
    awaits_promoted_monitor: false,
    last_report_number: 0,
};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct InstanceRecords {
    pub(super) agent: Option<Arc<Agent>>,
    /// The latest successful operation that is not recurring. It has the digests of the definition.
    #[serde(rename = "established")]
    pub(super) last_success: Option<Arc<OperationRecord>>,
    /// A non-recurring operation after `last_success` that failed or was a `migrate_to`.
    #[serde(rename = "attempt")]
    pub(super) later_attempt: Option<Arc<OperationRecord>>,
    /// The latest failure of any kind.
    pub(super) failure: Option<Failure>,
    /// The latest success of each monitor.
    pub(super) monitors: Vec<(IntentId, Arc<OperationRecord>)>,
    /// Whether the instance was promoted and no monitor has reported since.
    pub awaits_promoted_monitor: bool,
    /// The sequence number of the executor's latest report on this instance.
    #[serde(rename = "sequence")]
    pub last_report_number: i64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Agent {
    pub class: Option<Text>,
    pub provider: Option<Text>,
    pub name: Option<Text>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Failure {
    pub record: Arc<OperationRecord>,
    pub state: FailureState,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum FailureState {
    /// The failure is unresolved. A successful stop, start, promote or `migrate_from`, or the given remedy, resolves
    /// it.
    Open(Remedy),
    /// The failure was resolved by the operation with the given call ID.
    Recovered(i64),
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Remedy {
    /// The failure is resolved when the failed probe or monitor succeeds.
    Retry,
    /// The failure is resolved by a demotion (`on-fail=demote`), or when the failed probe or monitor succeeds.
    Demotion,
    /// Neither a successful monitor nor a demotion resolves the failure (`on-fail=fence`).
    Restart,
}

impl Failure {
    fn unresolved(record: Arc<OperationRecord>, intent: Option<&Intent>) -> Self {
        let remedy = match intent.and_then(|intent| intent.payload.on_fail()) {
            Some("demote") => Remedy::Demotion,
            Some("fence") => Remedy::Restart,
            _ => Remedy::Retry,
        };
        Self { record, state: FailureState::Open(remedy) }
    }

    fn is_remedied_by(&self, op: Op, success: &OperationRecord) -> bool {
        match op {
            Op::Start | Op::Stop | Op::Promote | Op::MigrateFrom(_) => true,
            Op::Demote => self.state == FailureState::Open(Remedy::Demotion),
            Op::Probe { .. } | Op::Monitor { .. } => {
                self.state != FailureState::Open(Remedy::Restart) && self.record.key == success.key
            }
            Op::Reload | Op::MigrateTo(_) | Op::Notify => false,
        }
    }

    const fn is_unresolved(&self) -> bool {
        matches!(self.state, FailureState::Open(_))
    }
}

impl InstanceRecords {
    /// Records the instance's agent, if the history names one.
    pub fn name_agent(&mut self, history: &ResourceHistory) {
        if history.agent.is_some() {
            self.agent = Some(agent_of(history));
        }
    }

    /// Stores the record of a result that was already applied to `instance`.
    pub(super) fn add_result(
        &mut self,
        instance: &Instance,
        op: Op,
        intent: Option<&Intent>,
        result: &OperationResult,
    ) {
        let (class, name) = (Some(result.class.clone()), Some(result.agent.clone()));
        self.agent = Some(Arc::new(Agent { class, provider: result.provider.clone(), name }));
        self.last_report_number = self.last_report_number.max(result.record.call_id);
        self.monitors.retain(|(id, _)| instance.intent(*id).is_some());
        let mut record = result.record.clone();
        record.exit_reason =
            record.exit_reason.as_deref().map(rota_cib::change::sanitize_exit_reason);
        // Copy the known restart digest, which a call under an earlier definition may lack.
        if let Some(before) = self.last_success.as_ref().filter(|it| it.digest == record.digest)
            && record.restart_digest.is_none()
        {
            copy_digests(&mut record, before);
        }
        let (has_failed, record) = (record.has_failed(), Arc::new(record));
        self.awaits_promoted_monitor = op == Op::Promote && !has_failed;
        if has_failed {
            self.failure = Some(Failure::unresolved(Arc::clone(&record), intent));
        } else if op == Op::Stop {
            self.failure.take_if(|failure| failure.record.key == record.key);
        }
        let is_stopped = instance.presumed == Role::Stopped;
        if let Some(failure) = self.failure.as_mut().filter(|failure| failure.is_unresolved())
            && (is_stopped || !has_failed && failure.is_remedied_by(op, &record))
        {
            failure.state = FailureState::Recovered(record.call_id);
        }
        match (op, has_failed) {
            (Op::Monitor { .. }, true) => {}
            (Op::Monitor { .. }, false) => {
                self.monitors.retain(|(_, old)| old.key != record.key);
                self.monitors.extend(intent.map(|intent| (intent.id, record)));
            }
            (Op::Reload, true) if intent.is_some_and(|intent| intent.ignores_failure) => {
                self.last_success
                    .iter_mut()
                    .for_each(|it| copy_digests(Arc::make_mut(it), &record));
            }
            // Store no record while a refresh probe is due: clients would mistake it for the probe's result.
            (_, false) if instance.probe_due == Some(ProbeCause::Refresh) => {
                self.later_attempt = None
            }
            (_, true) | (Op::MigrateTo(_), _) => {
                self.last_success.take_if(|_| is_stopped);
                self.later_attempt = Some(record);
            }
            (_, false) => (self.last_success, self.later_attempt) = (Some(record), None),
        }
    }

    /// Updates the recorded digest after a monitor has found the instance running under another definition.
    pub(super) fn adopt_definition(&mut self, definition: &Definition) {
        let digest = Some(definition.digest.clone());
        if let Some(record) = self.last_success.as_mut().filter(|it| it.digest != digest) {
            copy_digests(Arc::make_mut(record), &OperationRecord { digest, ..Default::default() });
        }
    }

    pub(super) fn inject_failure(
        &mut self,
        history: &ResourceHistory,
        record: &OperationRecord,
        monitor: Option<&Intent>,
    ) {
        self.agent.get_or_insert_with(|| agent_of(history));
        self.failure = Some(Failure::unresolved(Arc::new(record.clone()), monitor));
    }

    pub(super) fn clear(&mut self) {
        *self = Self {
            agent: self.agent.take(),
            last_report_number: self.last_report_number,
            ..Self::default()
        };
    }

    pub(super) fn clear_failure(&mut self) {
        self.failure = None;
    }

    pub fn is_empty(&self) -> bool {
        self.last_success.is_none()
            && self.later_attempt.is_none()
            && self.failure.is_none()
            && self.monitors.is_empty()
    }

    /// All failures on record.
    pub fn failures(&self) -> impl Iterator<Item = &OperationRecord> {
        self.failed_attempt().into_iter().chain(self.failure.iter().map(|it| &*it.record))
    }

    /// The failures that still need recovery.
    pub fn open_failures(&self, instance: &Instance) -> impl Iterator<Item = &OperationRecord> {
        let attempt = self.failed_attempt().filter(|_| instance.presumed > Role::Stopped);
        attempt.into_iter().chain(self.open_failure())
    }

    /// The failure that requires a probe of the instance once it is cleared: a failed action, or a failed monitor that
    /// could not rule out a higher role than it expected.
    pub(super) fn failure_needing_probe(&self, instance: &Instance) -> Option<&OperationRecord> {
        let found_more = |record: &&OperationRecord| {
            record.interval_ms > 0
                && instance.settled.contains(Role::Stopped)
                && OcfCode::parse(record.expected_rc()).role() < Some(instance.settled.highest())
        };
        self.failed_attempt().or(self.open_failure().filter(found_more))
    }

    fn open_failure(&self) -> Option<&OperationRecord> {
        self.failure
            .as_ref()
            .filter(|failure| failure.is_unresolved())
            .map(|failure| &*failure.record)
    }

    fn failed_attempt(&self) -> Option<&OperationRecord> {
        self.later_attempt.as_deref().filter(|record| record.has_failed())
    }
}

fn agent_of(history: &ResourceHistory) -> Arc<Agent> {
    let (class, provider) = (history.class.clone(), history.provider.clone());
    Arc::new(Agent { class, provider, name: history.agent.clone() })
}

fn copy_digests(record: &mut OperationRecord, from: &OperationRecord) {
    record.digest.clone_from(&from.digest);
    record.restart_digest.clone_from(&from.restart_digest);
    record.force_restart.clone_from(&from.force_restart);
}
