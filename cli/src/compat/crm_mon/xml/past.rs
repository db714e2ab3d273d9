//! Operation history, failures and fencing history as XML.

use super::super::history::{count, failed, known_as, operations, pending, rc_text, status_text};
use super::super::iso;
use crate::host::clock::ctime;
use crate::view::View;
use rota_tree::{Element, element};

/// The number of failures after which a resource leaves a node.
pub fn threshold(view: &View, resource: &str) -> String {
    let found = view.meta(resource, "migration-threshold");
    found.map_or_else(
        || "1000000".to_owned(),
        |value| match value.as_str() {
            "INFINITY" | "+INFINITY" => "1000000".to_owned(),
            other => other.to_owned(),
        },
    )
}

pub(super) fn node_history(view: &View, with_operations: bool) -> Option<Element> {
    let mut all = element("node_history", &[]);
    for state in &view.cib.status.nodes {
        if !view.node(&state.uname).is_some_and(|node| node.online) {
            continue;
        }
        let mut shown = element("node", &[("name", &state.uname)]);
        for history in &state.history {
            let done = if with_operations { operations(history) } else { Vec::new() };
            let counted = count(state, &history.id);
            if done.is_empty() && counted.number.is_none() {
                continue;
            }
            let limit = threshold(view, &history.id);
            let mut one = element(
                "resource_history",
                &[
                    ("id", known_as(view, &history.id)),
                    ("orphan", "false"),
                    ("migration-threshold", &limit),
                ],
            );
            if let Some(number) = counted.number {
                one.set("fail-count", &number.value().to_string());
            }
            if let Some(last) = counted.last {
                one.set("last-failure", &ctime(last));
            }
            for op in done {
                let call = op.call_id.to_string();
                let rc = op.rc.to_string();
                let mut entry = element(
                    "operation_history",
                    &[
                        ("call", &call),
                        ("task", &op.operation),
                        ("rc", &rc),
                        ("rc_text", rc_text(op.rc)),
                    ],
                );
                if op.interval_ms > 0 {
                    entry.set("interval", &format!("{}ms", op.interval_ms));
                }
                if let Some(at) = op.last_rc_change {
                    entry.set("last-rc-change", &ctime(at));
                }
                for (name, time) in
                    [("exec-time", op.exec_time_ms), ("queue-time", op.queue_time_ms)]
                {
                    time.into_iter().for_each(|time| entry.set(name, &format!("{time}ms")));
                }
                one.children.push(entry);
            }
            shown.children.push(one);
        }
        if !shown.children.is_empty() {
            all.children.push(shown);
        }
    }
    Some(all).filter(|all| !all.children.is_empty())
}

pub(super) fn failures(view: &View) -> Option<Element> {
    let mut all = element("failures", &[]);
    for found in failed(view) {
        let op = found.op;
        let reason = op.exit_reason.as_deref().filter(|reason| !reason.is_empty());
        let mut shown = element(
            "failure",
            &[
                ("op_key", op.key.as_deref().unwrap_or_default()),
                ("node", found.node),
                ("exitstatus", rc_text(op.rc)),
                ("exitreason", reason.unwrap_or("none")),
                ("exitcode", &op.rc.to_string()),
                ("call", &op.call_id.to_string()),
                ("status", status_text(op.op_status)),
            ],
        );
        if let Some(at) = op.last_rc_change {
            shown.set("last-rc-change", &iso(at));
            for (name, time) in [("queued", op.queue_time_ms), ("exec", op.exec_time_ms)] {
                // The schema requires them even if they were not measured.
                shown.set(name, &time.unwrap_or_default().to_string());
            }
            shown.set("interval", &op.interval_ms.to_string());
            shown.set("task", &op.operation);
        }
        all.children.push(shown);
    }
    Some(all).filter(|all| !all.children.is_empty())
}

/// A `fence_event` element.
pub fn fence_event(event: &rota_status::FencingReport, via: &str) -> Element {
    let status = if event.proven { "success" } else { "failed" };
    let mut shown = element("fence_event", &[("status", status)]);
    if !event.proven {
        shown.set("exit-reason", &event.outcome);
    }
    let action = if event.action.is_empty() { "reboot" } else { event.action.as_str() };
    for (name, value) in [
        ("action", action),
        ("target", event.target.as_str()),
        ("client", "rota"),
        ("origin", via),
        ("completed", &iso(event.at.0)),
    ] {
        shown.set(name, value);
    }
    shown
}

pub(super) fn fence_history(view: &View) -> Option<Element> {
    let report = view.report.as_ref()?;
    let mut all = element("fence_history", &[("status", "0")]);
    for (node, origin) in pending(view) {
        all.children.push(element(
            "fence_event",
            &[
                ("status", "pending"),
                ("action", "reboot"),
                ("target", &node),
                ("client", "rota"),
                ("origin", &origin),
            ],
        ));
    }
    let events = report.fencing_history.iter().rev();
    all.children.extend(events.map(|event| fence_event(event, report.via.as_str())));
    Some(all).filter(|all| !all.children.is_empty())
}

#[cfg(test)]
mod tests {
    use rota_ids::WallTime;
    use rota_status::FencingReport;

    use super::fence_event;

    #[test]
    fn power_off_is_not_reported_as_reboot() {
        let event = FencingReport {
            target: "n3".into(),
            at: WallTime(0),
            action: "off".into(),
            outcome: "proven off".into(),
            proven: true,
        };
        assert_eq!(fence_event(&event, "n1").get("action"), Some("off"));
    }
}
