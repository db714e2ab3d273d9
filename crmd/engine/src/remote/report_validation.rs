//! What a gateway accepts from a remote node. The node is trusted with its own instances only.

use rota_cib::Cib;
use rota_cib::change::{self, sanitize_exit_reason};
use rota_execution::executor::remote::Hello;
use rota_execution::executor::{Definition, Report, is_validation};
use rota_instance::Op;
use rota_types::{Incarnation, OpKind, WallTime};

use crate::cib;
use crate::state::{ClusterState, RemoteNode, UNSEEN_START};
use crate::table::Key;

/// The result of validating a remote node's report.
pub enum ReportValidity {
    /// The report is valid, and is proposed to the Raft log.
    Valid(Box<Report>),
    /// The operation request that the report answers has already ended, so the report is only acknowledged.
    Obsolete(Box<Report>),
    /// The report is not permitted, and the session is closed with the given reason.
    Forbidden(&'static str),
}

/// Checks a report against the logged operation request that it answers, and overwrites the fields that could affect
/// other nodes.
pub fn validate_report(
    mut report: Box<Report>,
    (remote, daemon): (&RemoteNode, Incarnation),
    state: &ClusterState,
) -> ReportValidity {
    if report.node != remote.node.name || report.incarnation != daemon {
        return ReportValidity::Forbidden("the remote node reported for another node");
    }
    let key = Key { node: remote.node.id, name: report.instance.clone() };
    let Some(row) = state.instance_table().get(&key) else {
        return ReportValidity::Obsolete(report);
    };
    let intent = row.intent(report.order.into());
    if intent.is_none() && !report.order.is_local() {
        return ReportValidity::Obsolete(report);
    }
    let (order, instance) = (report.order, report.instance.clone());
    let are_plain = report.definitions.iter().all(|it| has_valid_names(it));
    let Some(result) = &mut report.result else { return ReportValidity::Valid(report) };
    // Release 0.2.0 runs a validation as an ordinary action, and does not test whether the agent can validate.
    if result.recorded && intent.and_then(|it| it.payload.operation()).is_some_and(is_validation) {
        (result.recorded, result.record.rc, result.record.op_status) =
            (false, 0, rota_cib::status::DONE);
    }
    let record = &result.record;
    let is_as_requested = match intent.and_then(|it| Some((it.op, it.payload.operation()?))) {
        Some((op, call)) => {
            record.operation == call.key.operation
                && record.interval_ms == call.key.interval
                && record.migrate_target.as_ref() == call.migrate_target.as_ref().map(|it| &it.0)
                && result.recorded == (op != Op::Notify)
        }
        None => record.kind() == OpKind::Stop,
    };
    if result.node != remote.node.name
        || result.resource != instance
        || result.order.is_some_and(|answered| answered != order)
        || !is_as_requested
    {
        return ReportValidity::Forbidden(
            "the remote node reported an action that was not requested of it",
        );
    }
    result.listed = None;
    result.post_notifications =
        result.order.and(intent).and_then(|it| it.payload.post_notifications.clone());
    result.record.exit_reason = result.record.exit_reason.as_deref().map(sanitize_exit_reason);
    let mut scratch = Cib::default();
    let changes = cib::changes_for_result(&scratch, key.node, result);
    if are_plain && changes.iter().all(|it| change::apply(&mut scratch, it, WallTime(0)).is_ok()) {
        ReportValidity::Valid(report)
    } else {
        ReportValidity::Forbidden("the remote node's report contains text that the CIB cannot hold")
    }
}

/// Whether the names in a session request are valid for use in the CIB and in the status report.
pub fn is_well_formed(hello: &Hello) -> bool {
    hello.incarnation.start != UNSEEN_START
        && is_valid_name(&hello.version.replace([' ', '(', ')'], ""))
        && hello.running.iter().all(|(name, definitions)| {
            !name.is_empty()
                && is_valid_name(name)
                && definitions.iter().all(|it| has_valid_names(it))
        })
}

fn has_valid_names(definition: &Definition) -> bool {
    let names = [&definition.class, &definition.agent, &definition.digest];
    names.into_iter().chain(&definition.provider).all(|name| is_valid_name(name))
}

fn is_valid_name(text: &str) -> bool {
    text.len() <= 1_024 && text.chars().all(|c| c.is_alphanumeric() || c.is_ascii_graphic())
}
