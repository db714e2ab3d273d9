//! What a gateway accepts from a remote node. The node is trusted with its own instances only.

use rota_cib::Cib;
use rota_cib::change::{self, sanitize_exit_reason};
use rota_executor::remote::Hello;
use rota_executor::{Definition, Report};
use rota_ids::{Incarnation, OpKind, WallTime};
use rota_instance::Op;

use crate::cib;
use crate::state::{ClusterState, RemoteNode};
use crate::table::Key;

/// What to do with a report.
pub enum ReportVerdict {
    /// Log it.
    Valid(Box<Report>),
    /// Its intent has already ended, so it only needs an acknowledgement.
    Obsolete(Box<Report>),
    /// Close the session, for this reason.
    Forbidden(&'static str),
}

/// Checks a report against the intent that it answers, and replaces what could affect other nodes.
pub fn validate_report(
    mut report: Box<Report>,
    (remote, daemon): (&RemoteNode, Incarnation),
    state: &ClusterState,
) -> ReportVerdict {
    if report.node != remote.node.name || report.incarnation != daemon {
        return ReportVerdict::Forbidden("the remote node reported for another node");
    }
    let key = Key { node: remote.node.id, name: report.instance.clone() };
    let Some(row) = state.instance_table().and_then(|table| table.get(&key)) else {
        return ReportVerdict::Obsolete(report);
    };
    let intent = row.intent(report.order.into());
    if intent.is_none() && !report.order.is_local() {
        return ReportVerdict::Obsolete(report);
    }
    let (order, instance) = (report.order, report.instance.clone());
    let are_plain = report.definitions.iter().all(|it| has_valid_names(it));
    let Some(result) = &mut report.result else { return ReportVerdict::Valid(report) };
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
        return ReportVerdict::Forbidden(
            "the remote node reported an action that was not requested of it",
        );
    }
    result.listed = None;
    result.afterwards = result.order.and(intent).and_then(|it| it.payload.afterwards.clone());
    result.record.exit_reason = result.record.exit_reason.as_deref().map(sanitize_exit_reason);
    let mut scratch = Cib::default();
    let changes = cib::changes_for_result(&scratch, key.node, result);
    if are_plain && changes.iter().all(|it| change::apply(&mut scratch, it, WallTime(0)).is_ok()) {
        ReportVerdict::Valid(report)
    } else {
        ReportVerdict::Forbidden("the remote node's report contains text that the CIB cannot hold")
    }
}

/// Whether the names in a request for a session can stand in the CIB and in the status.
pub fn is_well_formed(hello: &Hello) -> bool {
    is_valid_name(&hello.version.replace([' ', '(', ')'], ""))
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
