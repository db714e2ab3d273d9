//! Operation history, failures and fencing history as XML.

use super::super::format_iso8601;
use super::super::history::{
    display_id, displayed_operations, fail_count, failed_operations, pending_fence_targets,
    rc_text, status_text,
};
use rota_cib::dom::{Element, element};
use rota_client::host::clock::ctime;
use rota_client::status_view::StatusView;

/// The number of failures after which a resource leaves a node.
pub fn migration_threshold(view: &StatusView, resource: &str) -> String {
    let configured = view.meta_attribute(resource, "migration-threshold");
    configured.map_or_else(
        || "1000000".to_owned(),
        |value| match value.as_str() {
            "INFINITY" | "+INFINITY" => "1000000".to_owned(),
            other => other.to_owned(),
        },
    )
}

pub(super) fn node_history_element(view: &StatusView, with_operations: bool) -> Option<Element> {
    let mut section = element("node_history", &[]);
    for state in &view.cib.status.nodes {
        if !view.node(&state.uname).is_some_and(|node| node.online) {
            continue;
        }
        let mut xml = element("node", &[("name", &state.uname)]);
        for history in &state.history {
            let completed =
                if with_operations { displayed_operations(history) } else { Vec::new() };
            let failures = fail_count(state, &history.id);
            if completed.is_empty() && failures.count.is_none() {
                continue;
            }
            let limit = migration_threshold(view, &history.id);
            let mut resource = element(
                "resource_history",
                &[
                    ("id", display_id(view, &history.id)),
                    ("orphan", "false"),
                    ("migration-threshold", &limit),
                ],
            );
            if let Some(number) = failures.count {
                resource.set("fail-count", &number.value().to_string());
            }
            if let Some(last) = failures.last_failure_at {
                resource.set("last-failure", &ctime(last));
            }
            for op in completed {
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
                resource.children.push(entry);
            }
            xml.children.push(resource);
        }
        if !xml.children.is_empty() {
            section.children.push(xml);
        }
    }
    Some(section).filter(|section| !section.children.is_empty())
}

pub(super) fn failures_element(view: &StatusView) -> Option<Element> {
    let mut section = element("failures", &[]);
    for failure in failed_operations(view) {
        let op = failure.op;
        let reason = op.exit_reason.as_deref().filter(|reason| !reason.is_empty());
        let mut xml = element(
            "failure",
            &[
                ("op_key", op.key.as_deref().unwrap_or_default()),
                ("node", failure.node),
                ("exitstatus", rc_text(op.rc)),
                ("exitreason", reason.unwrap_or("none")),
                ("exitcode", &op.rc.to_string()),
                ("call", &op.call_id.to_string()),
                ("status", status_text(op.op_status)),
            ],
        );
        if let Some(at) = op.last_rc_change {
            xml.set("last-rc-change", &format_iso8601(at));
            for (name, time) in [("queued", op.queue_time_ms), ("exec", op.exec_time_ms)] {
                // The XML schema requires both times, so write 0 for a time that was not measured.
                xml.set(name, &time.unwrap_or_default().to_string());
            }
            xml.set("interval", &op.interval_ms.to_string());
            xml.set("task", &op.operation);
        }
        section.children.push(xml);
    }
    Some(section).filter(|section| !section.children.is_empty())
}

/// Builds the `fence_event` XML element for a completed fencing attempt.
pub fn fence_event_element(event: &rota_status::FencingReport, origin: &str) -> Element {
    let status = if event.proven { "success" } else { "failed" };
    let mut xml = element("fence_event", &[("status", status)]);
    if !event.proven {
        xml.set("exit-reason", &event.outcome);
    }
    let action = if event.action.is_empty() { "reboot" } else { event.action.as_str() };
    for (name, value) in [
        ("action", action),
        ("target", event.target.as_str()),
        ("client", "rota"),
        ("origin", origin),
        ("completed", &format_iso8601(event.at.0)),
    ] {
        xml.set(name, value);
    }
    xml
}

pub(super) fn fence_history_element(view: &StatusView) -> Option<Element> {
    let report = view.report.as_ref()?;
    let mut section = element("fence_history", &[("status", "0")]);
    for (node, origin) in pending_fence_targets(view) {
        section.children.push(element(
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
    section.children.extend(events.map(|event| fence_event_element(event, report.via.as_str())));
    Some(section).filter(|section| !section.children.is_empty())
}

#[cfg(test)]
mod tests {
    use rota_status::FencingReport;
    use rota_types::WallTime;

    use super::fence_event_element;

    #[test]
    fn power_off_is_not_reported_as_reboot() {
        let event = FencingReport {
            target: "n3".into(),
            at: WallTime(0),
            action: "off".into(),
            outcome: "proven off".into(),
            proven: true,
        };
        assert_eq!(fence_event_element(&event, "n1").get("action"), Some("off"));
    }
}
