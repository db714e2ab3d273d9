//! Generates the operation history of a resource on a node.

use md5::{Digest, Md5};

use super::{NOW, PrimitiveSpec};
use crate::xml::Element;

/// The state that a history represents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum InstanceState {
    /// Probed and not running.
    ProbedStopped,
    /// Stopped.
    Stopped,
    /// Started and running.
    Running,
    /// Found running by a probe.
    ProbedRunning,
    /// Promoted.
    Promoted,
    /// Demoted again.
    Demoted,
    /// Could not be started.
    FailedStart,
    /// Could not be stopped.
    FailedStop,
    /// Ran until its monitor failed; with the exit code.
    FailedMonitor(u8),
    /// Could not be promoted.
    FailedPromote,
    /// Could not be demoted.
    FailedDemote,
    /// The agent is not installed.
    NotInstalled,
    /// The probe failed.
    FailedProbe,
    /// A start is under way.
    Starting,
    /// A stop is under way.
    Stopping,
    /// A promotion is under way.
    Promoting,
    /// A probe is under way.
    Probing,
}

/// One record.
struct OperationRecord {
    task: &'static str,
    interval: usize,
    /// Exit code, and the one that was expected.
    rc: u8,
    expected_rc: u8,
    /// Not finished.
    pending: bool,
    /// Seconds ago.
    age_s: i64,
}

const fn completed_op(task: &'static str, rc: u8, age_s: i64) -> OperationRecord {
    OperationRecord { task, interval: 0, rc, expected_rc: rc, pending: false, age_s }
}

const fn failed_op(task: &'static str, rc: u8, expected_rc: u8) -> OperationRecord {
    OperationRecord { task, interval: 0, rc, expected_rc, pending: false, age_s: 60 }
}

const fn pending_op(task: &'static str) -> OperationRecord {
    OperationRecord { task, interval: 0, rc: 193, expected_rc: 0, pending: true, age_s: 5 }
}

impl InstanceState {
    /// Whether the resource is, or may be, active after this.
    pub(crate) const fn is_active(self) -> bool {
        match self {
            Self::ProbedStopped
            | Self::Stopped
            | Self::NotInstalled
            | Self::FailedProbe
            | Self::Probing => false,
            Self::Running
            | Self::ProbedRunning
            | Self::Promoted
            | Self::Demoted
            | Self::FailedStart
            | Self::FailedStop
            | Self::FailedMonitor(_)
            | Self::FailedPromote
            | Self::FailedDemote
            | Self::Starting
            | Self::Stopping
            | Self::Promoting => true,
        }
    }

    /// The operation that failed: its name and interval in milliseconds.
    pub(crate) fn failed_operation(
        self,
        primitive: &PrimitiveSpec,
    ) -> Option<(&'static str, usize)> {
        match self {
            Self::FailedStart => Some(("start", 0)),
            Self::FailedStop => Some(("stop", 0)),
            Self::FailedPromote => Some(("promote", 0)),
            Self::FailedDemote => Some(("demote", 0)),
            Self::FailedProbe => Some(("monitor", 0)),
            Self::FailedMonitor(_) => {
                Some(("monitor", primitive.monitors.first().map_or(0, |(s, _)| s * 1000)))
            }
            Self::ProbedStopped
            | Self::Stopped
            | Self::Running
            | Self::ProbedRunning
            | Self::Promoted
            | Self::Demoted
            | Self::NotInstalled
            | Self::Starting
            | Self::Stopping
            | Self::Promoting
            | Self::Probing => None,
        }
    }

    fn records(self, primitive: &PrimitiveSpec) -> Vec<OperationRecord> {
        let promotable = primitive.clone.is_some_and(|c| c.promotable);
        let monitors = |role: Option<&str>| -> Vec<OperationRecord> {
            let expected_rc = if role == Some("Master") { 8 } else { 0 };
            primitive
                .monitors
                .iter()
                .filter(|(_, r)| if promotable { *r == role } else { r.is_none() })
                .map(|(seconds, _)| OperationRecord {
                    task: "monitor",
                    interval: seconds * 1000,
                    rc: expected_rc,
                    expected_rc,
                    pending: false,
                    age_s: 900,
                })
                .collect()
        };
        let slave = Some("Slave");
        let with = |mut first: Vec<OperationRecord>, more: Vec<OperationRecord>| {
            first.extend(more);
            first
        };
        match self {
            Self::ProbedStopped => vec![completed_op("monitor", 7, 2000)],
            Self::Stopped => vec![completed_op("stop", 0, 1000)],
            Self::Running => with(vec![completed_op("start", 0, 1000)], monitors(slave)),
            Self::ProbedRunning => vec![completed_op("monitor", 0, 1000)],
            Self::Promoted => {
                with(vec![completed_op("promote", 0, 1000)], monitors(Some("Master")))
            }
            Self::Demoted => with(vec![completed_op("demote", 0, 1000)], monitors(slave)),
            Self::FailedStart => vec![failed_op("start", 1, 0)],
            Self::FailedStop => vec![failed_op("stop", 1, 0)],
            Self::FailedMonitor(rc) => {
                let mut all = with(vec![completed_op("start", 0, 1000)], monitors(slave));
                if let Some(interval) = all.get(1).map(|record| record.interval) {
                    all.push(OperationRecord { interval, ..failed_op("monitor", rc, 0) });
                } else {
                    all.push(failed_op("monitor", rc, 0));
                }
                all
            }
            Self::FailedPromote => with(vec![failed_op("promote", 1, 0)], monitors(slave)),
            Self::FailedDemote => vec![failed_op("demote", 1, 0)],
            Self::NotInstalled => vec![failed_op("monitor", 5, 7)],
            Self::FailedProbe => vec![failed_op("monitor", 1, 7)],
            Self::Starting => vec![pending_op("start")],
            Self::Stopping => vec![pending_op("stop")],
            Self::Promoting => with(vec![pending_op("promote")], monitors(slave)),
            Self::Probing => vec![OperationRecord { expected_rc: 7, ..pending_op("monitor") }],
        }
    }
}

/// The digest of parameters as a record keeps it.
fn digest(params: &[(String, String)], interval: usize) -> String {
    let mut text = String::from(" <parameters");
    if interval > 0 {
        text.push_str(" CRM_meta_timeout=\"20000\"");
    }
    for (name, value) in params {
        text.push_str(&format!(" {name}=\"{value}\""));
    }
    text.push_str("/>\n");
    Md5::digest(text.as_bytes()).iter().map(|byte| format!("{byte:02x}")).collect()
}

/// The history of a resource, known by `name`, on a node; `call_id` counts the node's operations.
pub(crate) fn lrm_resource_element(
    primitive: &PrimitiveSpec,
    name: &str,
    node: &str,
    state: InstanceState,
    changed: bool,
    call_id: &mut usize,
) -> Element {
    let agent = if primitive.clone.is_some_and(|c| c.promotable) { "Stateful" } else { "Dummy" };
    let mut element = Element::new("lrm_resource").with_attr("id", name);
    element = if primitive.stonith {
        element.with_attr("class", "stonith").with_attr("type", "fence_x")
    } else {
        element
            .with_attr("class", "ocf")
            .with_attr("provider", "pacemaker")
            .with_attr("type", agent)
    };
    let mut params = primitive.params.clone();
    if changed {
        params.push(("was".to_owned(), "other".to_owned()));
    }
    for record in state.records(primitive) {
        *call_id += 1;
        let failure = record.rc != record.expected_rc && !record.pending;
        // A failure is recorded in addition to the last operation.
        if failure {
            element.children.push(lrm_op_element(
                &record,
                name,
                node,
                &params,
                *call_id,
                "last_failure_0",
            ));
        }
        let id = if record.interval == 0 {
            "last_0".to_owned()
        } else if failure {
            continue;
        } else {
            format!("monitor_{}", record.interval)
        };
        element.children.push(lrm_op_element(&record, name, node, &params, *call_id, &id));
    }
    let mut seen: Vec<String> = Vec::new();
    // Keep only the first record of each ID. Otherwise the `last_0` of a failed probe would hide the earlier start.
    element.children.retain(|op| {
        let id = op.get("id").unwrap_or_default().to_owned();
        let fresh = !seen.contains(&id);
        seen.push(id);
        fresh
    });
    element
}

fn lrm_op_element(
    record: &OperationRecord,
    name: &str,
    node: &str,
    params: &[(String, String)],
    call_id: usize,
    id: &str,
) -> Element {
    let status = if record.pending {
        -1
    } else if record.rc != record.expected_rc && record.rc != 7 {
        if record.rc == 5 { 5 } else { 4 }
    } else {
        0
    };
    let key = format!("{call_id}:1:{}:0f0f0f0f-0000-4000-8000-000000000000", record.expected_rc);
    let when = NOW - record.age_s;
    Element::new("lrm_rsc_op")
        .with_attr("id", format!("{name}_{id}"))
        .with_attr("operation_key", format!("{name}_{}_{}", record.task, record.interval))
        .with_attr("operation", record.task)
        .with_attr("crm_feature_set", "3.16.1")
        .with_attr("transition-key", &key)
        .with_attr("transition-magic", format!("{status}:{};{key}", record.rc))
        .with_attr("exit-reason", "")
        .with_attr("on_node", node)
        .with_attr("call-id", if record.pending { "-1".to_owned() } else { call_id.to_string() })
        .with_attr("rc-code", record.rc)
        .with_attr("op-status", status)
        .with_attr("interval", record.interval)
        .with_attr("last-rc-change", when)
        .with_attr("exec-time", 0)
        .with_attr("queue-time", 0)
        .with_attr("op-digest", digest(params, record.interval))
}
