//! Operation history and failures as text.

use rota_cib::status::OperationRecord;
use rota_client::host::clock::ctime;
use rota_client::status_view::StatusView;
use rota_scheduler::status_tree::text::bullet_line;

use super::super::format_iso8601;
use super::super::history::{
    FailCount, FailedOperation, display_id, displayed_operations, fail_count, failed_operations,
    fence_action_noun, pending_fence_targets, rc_text, status_text,
};
use super::super::xml::migration_threshold;

/// Fail counts per node, optionally with all operations.
pub fn history_lines(view: &StatusView, with_operations: bool, with_times: bool) -> Vec<String> {
    let mut lines = Vec::new();
    for state in &view.cib.status.nodes {
        if !view.node(&state.uname).is_some_and(|node| node.online) {
            continue;
        }
        let mut inner = Vec::new();
        for history in &state.history {
            let failures = fail_count(state, &history.id);
            let completed = displayed_operations(history);
            if (with_operations && completed.is_empty())
                || (!with_operations && failures.count.is_none())
            {
                continue;
            }
            let id = display_id(view, &history.id);
            let limit = migration_threshold(view, &history.id);
            let end = if with_operations { ":" } else { "" };
            let counts = fail_count_suffix(&failures);
            let text = format!("{id}: migration-threshold={limit}{counts}{end}");
            inner.push(bullet_line(2, &text));
            if !with_operations {
                continue;
            }
            for op in completed {
                inner.push(bullet_line(3, &operation_line(op, with_times)));
            }
        }
        if !inner.is_empty() {
            lines.push(bullet_line(1, &format!("Node: {}:", state.uname)));
            lines.extend(inner);
        }
    }
    lines
}

fn operation_line(op: &OperationRecord, with_times: bool) -> String {
    let mut details = String::new();
    if op.interval_ms > 0 {
        details.push_str(&format!(" interval=\"{}ms\"", op.interval_ms));
    }
    if let Some(at) = op.last_rc_change.filter(|_| with_times) {
        details.push_str(&format!(
            " last-rc-change=\"{}\" exec-time=\"{}ms\" queue-time=\"{}ms\" rc={} ({})",
            ctime(at),
            op.exec_time_ms.unwrap_or_default(),
            op.queue_time_ms.unwrap_or_default(),
            op.rc,
            rc_text(op.rc)
        ));
    }
    let colon = if details.is_empty() { "" } else { ":" };
    format!("({}) {}{colon}{details}", op.call_id, op.operation)
}

fn fail_count_suffix(count: &FailCount) -> String {
    let number = count.count.map(|n| format!(" fail-count={}", n.value())).unwrap_or_default();
    let last = count
        .last_failure_at
        .map(|at| format!(" last-failure='{}'", ctime(at)))
        .unwrap_or_default();
    format!("{number}{last}")
}

/// Formats a duration like `crm_mon`, which uses a unit only when the duration exceeds it (`60s`, `1m30s`, `60m`).
fn format_interval(ms: u32) -> String {
    let units = [(86_400_000, "d"), (3_600_000, "h"), (60_000, "m")];
    let mut rest = ms;
    let mut text = String::new();
    for (size, unit) in units {
        if rest > size {
            text.push_str(&format!("{}{unit}", rest / size));
            rest %= size;
        }
    }
    text + &match (rest / 1_000, rest % 1_000) {
        (0, 0) => String::new(),
        _ if rest <= 1_000 => format!("{rest}ms"),
        (seconds, 0) => format!("{seconds}s"),
        (seconds, part) => format!("{seconds}.{part:03}s"),
    }
}

/// Formats a failed operation with all recorded details.
fn detailed_failure(failure: &FailedOperation<'_>) -> String {
    let op = failure.op;
    let key = op.key.as_deref().unwrap_or_default();
    let (rc, call, status) = (rc_text(op.rc), op.call_id, status_text(op.op_status));
    let reason = op.exit_reason.as_deref().filter(|reason| !reason.is_empty()).unwrap_or("none");
    let mut text = format!(
        "{key} on {} '{rc}' ({}): call={call}, status='{status}', exitreason='{reason}'",
        failure.node, op.rc
    );
    if let Some(at) = op.last_rc_change {
        text.push_str(&format!(", last-rc-change='{}'", ctime(at)));
    }
    for (name, time) in [("queued", op.queue_time_ms), ("exec", op.exec_time_ms)] {
        time.into_iter().for_each(|time| text.push_str(&format!(", {name}={time}ms")));
    }
    text
}

/// The recorded failures.
pub fn failure_lines(view: &StatusView, detail: bool) -> Vec<String> {
    if detail {
        return failed_operations(view)
            .iter()
            .map(|failure| bullet_line(1, &detailed_failure(failure)))
            .collect();
    }
    let each = failed_operations(view).into_iter().map(|failure| {
        let op = failure.op;
        let repeated = match op.interval_ms {
            0 => String::new(),
            ms => format!("{}-interval ", format_interval(ms)),
        };
        let operation = if op.is_probe() { "probe" } else { op.operation.as_str() };
        let reason = op.exit_reason.as_deref().filter(|reason| !reason.is_empty());
        let outcome = if op.op_status == rota_cib::status::DONE {
            let reason = reason.map(|reason| format!(" ({reason})")).unwrap_or_default();
            format!("returned '{}'{reason}", rc_text(op.rc))
        } else {
            let reason = reason.map(|reason| format!(": {reason}")).unwrap_or_default();
            format!("could not be executed ({}{reason})", status_text(op.op_status))
        };
        let mut text =
            format!("{} {repeated}{operation} on {} {outcome}", failure.resource, failure.node);
        if let Some(at) = op.last_rc_change {
            text.push_str(&format!(" at {}", ctime(at)));
        }
        if let Some(ms) = op.exec_time_ms.filter(|ms| *ms > 0) {
            text.push_str(&format!(
                " after {}",
                format_interval(u32::try_from(ms).unwrap_or(u32::MAX))
            ));
        }
        bullet_line(1, &text)
    });
    each.collect()
}

/// Failed fencing attempts.
pub fn failed_fencing_lines(view: &StatusView) -> Vec<String> {
    let Some(report) = &view.report else { return Vec::new() };
    let indices = report.failed_fencing_indices.iter().rev();
    let failed = indices.filter_map(|index| report.fencing_history.get(*index));
    let each = failed.map(|event| {
        let at = format_iso8601(event.at.0);
        let (action, target, outcome) = (fence_action_noun(event), &event.target, &event.outcome);
        bullet_line(1, &format!("{action} of {target} failed: {outcome}, completed='{at}'"))
    });
    each.collect()
}

/// Pending fencing.
pub fn pending_fencing_lines(view: &StatusView) -> Vec<String> {
    let each = pending_fence_targets(view).into_iter().map(|(node, origin)| {
        bullet_line(1, &format!("reboot of {node} pending: client=rota, origin={origin}"))
    });
    each.collect()
}

/// Successful fencing.
pub fn fencing_history_lines(view: &StatusView) -> Vec<String> {
    let Some(report) = &view.report else { return Vec::new() };
    let completed = report.fencing_history.iter().rev().filter(|event| event.proven);
    let each = completed.map(|event| {
        let (at, via) = (format_iso8601(event.at.0), &report.via);
        let (action, target) = (fence_action_noun(event), &event.target);
        bullet_line(
            1,
            &format!(
                "{action} of {target} successful: delegate={via}, client=rota, origin={via}, \
                 completed='{at}'"
            ),
        )
    });
    each.collect()
}
