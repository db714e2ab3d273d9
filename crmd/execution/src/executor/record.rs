//! Operation records in Pacemaker's format.

use crate::transition::{Digests, ResourceOp};
use rota_cib::status::{self, OperationRecord};
use rota_instance::OcfCode;
use rota_types::{NodeName, OpKind};

use crate::executor::action_request::ActionRequest;
use crate::executor::agent::{AgentOutcome, ExecStatus};

/// The CRM feature set written to operation records. Agents select tool options based on it, and Pacemaker 2.1.5's
/// tools refuse documents with a newer one.
pub const FEATURE_SET: &str = "3.16.1";

/// The record of a completed operation; `call_id` orders the records of a node.
pub fn completed_record(
    node: &NodeName,
    op: &ResourceOp,
    request: Option<&ActionRequest>,
    outcome: &AgentOutcome,
    call_id: i64,
) -> OperationRecord {
    let status = match outcome.status {
        // Record a stop that could not be executed as "not installed", so that it does not cause fencing.
        ExecStatus::NotExecuted if op.kind() == OpKind::Stop => ExecStatus::NotInstalled,
        other => other,
    };
    // Date a failure by the operation's end, or a slow failure could expire before it is reported.
    let is_expected = status::normalize_degraded_rc(outcome.rc) == op.expected_rc;
    let elapsed_s = if is_expected { 0 } else { outcome.exec_ms / 1_000 };
    let key = transition_key(op, request);
    let mut record = OperationRecord {
        rc: outcome.rc,
        op_status: status.number(),
        call_id,
        transition_magic: Some(format!("{}:{};{key}", status.number(), outcome.rc).into()),
        exit_reason: Some(outcome.reason.clone()),
        last_run: (op.interval == 0).then_some(outcome.started.0),
        last_rc_change: Some(outcome.started.0.saturating_add(elapsed_s)),
        exec_time_ms: Some(outcome.exec_ms),
        queue_time_ms: Some(outcome.queue_ms),
        ..blank_record(node, op, key)
    };
    if let Some(agent) = &outcome.agent {
        let Digests { restart, force_restart, secure, secure_params, .. } =
            agent.digests(&op.params, op.interval, op.class == "stonith");
        (record.restart_digest, record.force_restart) = (restart, force_restart);
        (record.secure_digest, record.secure_params) = (secure, secure_params);
    }
    record
}

/// Builds an operation record whose result fields are not filled in.
pub fn blank_record(node: &NodeName, op: &ResourceOp, transition_key: String) -> OperationRecord {
    let key = status::operation_key(&op.resource, &op.key.operation, op.key.interval);
    OperationRecord {
        id: if op.key.interval == 0 {
            format!("{}_last_0", op.resource).into()
        } else {
            key.clone()
        },
        key: Some(key),
        operation: op.key.operation.clone(),
        interval_ms: op.key.interval,
        transition_key: Some(transition_key.into()),
        on_node: Some(node.0.clone()),
        digest: Some(op.digests.all.clone()),
        restart_digest: op.digests.restart.clone(),
        force_restart: op.digests.force_restart.clone(),
        secure_digest: op.digests.secure.clone(),
        secure_params: op.digests.secure_params.clone(),
        migrate_source: op.migrate_source.as_ref().map(|name| name.0.clone()),
        migrate_target: op.migrate_target.as_ref().map(|name| name.0.clone()),
        crm_feature_set: Some(FEATURE_SET.into()),
        ..OperationRecord::default()
    }
}

/// `action:transition:expected-rc:uuid`, where the UUID encodes the DC's Raft term.
pub fn transition_key(op: &ResourceOp, request: Option<&ActionRequest>) -> String {
    let request = request.filter(|request| !request.id.is_local());
    let (number, transition, term) = request.map_or((0, 0, 0), |request| {
        (request.id.number, request.token.transition, request.id.term.0)
    });
    format!("{number}:{transition}:{}:00000000-0000-4000-8000-{term:012x}", op.expected_rc)
}

/// Converts an exit code and execution status to an OCF code. A timeout or other abnormal end is a generic error.
pub fn ocf_code(rc: i32, op_status: i32) -> OcfCode {
    match OcfCode::parse(rc) {
        code if op_status == status::DONE || code == OcfCode::NotInstalled => code,
        _ => OcfCode::Error,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The recorded execution status of a call, and whether it counts as a failure.
    fn recorded(operation: &str, rc: i32, status: ExecStatus) -> (i32, bool) {
        let interval = if operation == "monitor" { 1_000 } else { 0 };
        let mut op = ResourceOp { operation: operation.into(), interval, ..ResourceOp::default() };
        (op.key.operation, op.key.interval) = (operation.into(), interval);
        let outcome = AgentOutcome { status, ..AgentOutcome::immediate(Default::default(), rc) };
        let record = completed_record(&"n1".into(), &op, None, &outcome, 1);
        (record.op_status, record.has_failed())
    }

    #[test]
    fn the_execution_status_is_done_for_any_exit_code() {
        for rc in [1, 2, 3, 6, 7, 9, 99] {
            assert_eq!(recorded("monitor", rc, ExecStatus::Done), (0, true), "{rc}");
        }
        assert_eq!(recorded("monitor", 1, ExecStatus::Error), (4, true));
        assert_eq!(recorded("monitor", 1, ExecStatus::TimedOut), (2, true));
    }

    #[test]
    fn a_stop_that_never_ran_is_recorded_as_not_installed() {
        assert_eq!(recorded("stop", 1, ExecStatus::NotExecuted), (7, true));
        assert_eq!(recorded("stop", 1, ExecStatus::Error), (4, true));
        assert_eq!(recorded("start", 1, ExecStatus::NotExecuted), (4, true));
    }

    #[test]
    fn a_degraded_result_in_the_expected_role_is_no_failure() {
        assert_eq!(recorded("monitor", 190, ExecStatus::Done), (0, false));
    }
}
