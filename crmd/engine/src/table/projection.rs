//! Converts a row of the instance table into the operation history that clients know from Pacemaker.

use rota_cib::status::{self, OperationRecord, ResourceHistory, operation_key};
use rota_execution::executor::Instance;
use rota_instance::{Key, OcfCode, Role};
use rota_types::OpKind;

use super::InstanceTable;
use super::records::{FailureState, InstanceRecords};
use crate::cib;

impl InstanceTable {
    /// The instance's name and agent, without records.
    pub(crate) fn empty_history(&self, key: &Key) -> ResourceHistory {
        self.records(key).empty_history(key, self.get(key))
    }

    /// A history that shows the instance in its highest possible role.
    pub(crate) fn worst_case_history(&self, key: &Key, instance: &Instance) -> ResourceHistory {
        let mut history =
            cib::history_with_probe(instance.possible_roles().highest(), self.empty_history(key));
        let digest = instance.possible_definitions().last().map(|it| it.digest.clone());
        history.operations.iter_mut().for_each(|record| record.digest.clone_from(&digest));
        history
    }

    /// An instance's operation records for the CIB's status section. If the records that Pacemaker would keep hide a
    /// role or a recovery, a synthetic record is added that shows it.
    pub(crate) fn history(&self, key: &Key) -> Vec<OperationRecord> {
        let Some(instance) = self.get(key) else { return Vec::new() };
        let (records, name) = (self.records(key), key.name.as_str());
        let mut history: Vec<OperationRecord> = Vec::new();
        let mut put = |record: &OperationRecord| {
            let id = record.record_ids(name).pop().unwrap_or_default();
            history.retain(|old| old.id != id);
            history.push(OperationRecord { id, ..record.clone() });
        };
        records.definition_record(name, instance).iter().for_each(&mut put);
        if let Some(attempt) = &records.later_attempt {
            put(role_record(name, instance, records, attempt).as_ref().unwrap_or(attempt));
        }
        let monitors = records.monitors.iter().filter(|(id, _)| instance.intent(*id).is_some());
        monitors.for_each(|(_, record)| put(record));
        history.extend(recovery_record(name, instance, records, &history));
        history.extend(records.failure_record(name));
        history.shrink_to_fit();
        history
    }
}

impl InstanceRecords {
    pub(super) fn empty_history(&self, key: &Key, instance: Option<&Instance>) -> ResourceHistory {
        let (class, provider, agent) =
            match instance.and_then(|it| it.possible_definitions().next()) {
                Some(it) => (Some(it.class.clone()), it.provider.clone(), Some(it.agent.clone())),
                None => self.agent.as_ref().map_or((None, None, None), |it| {
                    (it.class.clone(), it.provider.clone(), it.name.clone())
                }),
            };
        ResourceHistory {
            id: key.name.clone(),
            class,
            provider,
            agent,
            ..ResourceHistory::default()
        }
    }

    /// The record of the last successful non-recurring operation. A reload is shown as a start or promote.
    pub(super) fn definition_record(
        &self,
        name: &str,
        instance: &Instance,
    ) -> Option<OperationRecord> {
        let mut record = self.last_success.as_deref()?.clone();
        if record.kind() == OpKind::ReloadAgent {
            record.operation = operation_for_role(instance.presumed.max(Role::Started)).into();
            record.key = Some(operation_key(name, &record.operation, 0));
        }
        Some(record)
    }

    pub(super) fn failure_record(&self, name: &str) -> Option<OperationRecord> {
        let record = OperationRecord::clone(&self.failure.as_ref()?.record);
        Some(OperationRecord { id: format!("{name}_last_failure_0").into(), ..record })
    }
}

/// A synthetic probe record that shows the role before a failed stop or reload, which does not reveal the role.
fn role_record(
    name: &str,
    instance: &Instance,
    records: &InstanceRecords,
    attempt: &OperationRecord,
) -> Option<OperationRecord> {
    let is_shown_anyway = records.failure.as_ref().is_some_and(|it| *it.record == *attempt);
    let hides_role = matches!(attempt.kind(), OpKind::Stop | OpKind::ReloadAgent);
    let code = if instance.presumed == Role::Promoted { OcfCode::Promoted } else { OcfCode::Error };
    (is_shown_anyway && hides_role && instance.settled.contains(Role::Promoted)).then(|| {
        let template = records.last_success.as_deref().unwrap_or(attempt);
        synthetic_record(name, (OpKind::Monitor, code), attempt.call_id - 1, template)
    })
}

/// A synthetic record of the operation that recovered from the failure, if its own record has been overwritten.
fn recovery_record(
    name: &str,
    instance: &Instance,
    records: &InstanceRecords,
    shown: &[OperationRecord],
) -> Option<OperationRecord> {
    let failure = records.failure.as_ref()?;
    let FailureState::Recovered(call) = failure.state else { return None };
    let template = records.last_success.as_deref().filter(|_| call > failure.record.call_id)?;
    let shows_recovery = |record: &OperationRecord| {
        let restarts = matches!(
            record.kind(),
            OpKind::Start | OpKind::Stop | OpKind::Promote | OpKind::MigrateFrom
        );
        // A successful monitor cannot replace the record of a restart, which on-fail=fence requires.
        let repeats =
            template.call_id < call && record.interval_ms > 0 && record.key == failure.record.key;
        record.call_id == call || record.call_id > call && (restarts || repeats)
    };
    let operation = (operation_for_role(instance.presumed), OcfCode::Success);
    (!shown.iter().any(shows_recovery)).then(|| synthetic_record(name, operation, call, template))
}

fn synthetic_record(
    name: &str,
    (operation, code): (OpKind, OcfCode),
    call_id: i64,
    template: &OperationRecord,
) -> OperationRecord {
    let key = operation_key(name, operation.name(), 0);
    OperationRecord {
        id: key.clone(),
        key: Some(key),
        operation: operation.into(),
        call_id,
        rc: code.number(),
        op_status: status::DONE,
        transition_key: None,
        transition_magic: None,
        exit_reason: None,
        ..template.clone()
    }
}

const fn operation_for_role(role: Role) -> OpKind {
    match role {
        Role::Stopped => OpKind::Stop,
        Role::Started => OpKind::Start,
        Role::Promoted => OpKind::Promote,
    }
}
