//! Operation results.

use rota_cib::status::{self, DONE, normalize_degraded_rc};
use rota_cib::status_names::{rc_text, status_text};
use rota_protocol::entry::Entry;
use rota_types::{NodeName, Text, strip_instance_suffix};
use serde::{Deserialize, Serialize};

/// The result of a resource operation, with Pacemaker's exit and status codes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Operation {
    /// The node that ran the operation.
    pub node: NodeName,
    /// The resource, with the number of its instance, if it has one.
    pub instance: Text,
    /// The action's name, such as `start`, `stop` or `monitor`.
    pub task: Text,
    /// The recurrence interval in milliseconds; 0 for a non-recurring operation.
    pub interval_ms: u32,
    /// The exit code.
    pub rc: i32,
    /// The exit code that was expected.
    pub expected_rc: i32,
    /// The execution status ([`rota_cib::status::OperationRecord::op_status`]).
    pub status: i32,
    /// The execution time in milliseconds.
    pub exec_ms: i64,
    /// The agent's exit reason.
    pub reason: Text,
    /// Whether the operation was a probe.
    pub is_probe: bool,
}

impl Operation {
    /// The operation result in an entry, if any.
    pub fn from_entry(entry: &Entry) -> Option<Self> {
        match (entry, entry.result()) {
            (_, Some(result)) => {
                let record = &result.record;

                Some(Self {
                    node: result.node.clone(),
                    instance: result.resource.clone(),
                    task: record.operation.clone(),
                    interval_ms: record.interval_ms,
                    rc: record.rc,
                    expected_rc: result.expected_rc,
                    status: record.op_status,
                    exec_ms: record.exec_time_ms.unwrap_or(0),
                    reason: record.exit_reason.clone().unwrap_or_default(),
                    is_probe: result.is_probe,
                })
            }
            (Entry::Cancelled { node, resource, operation, interval, .. }, _) => Some(Self {
                node: node.clone(),
                instance: resource.clone(),
                task: operation.clone(),
                interval_ms: *interval,
                rc: 0,
                expected_rc: 0,
                status: status::CANCELLED,
                exec_ms: 0,
                reason: Text::default(),
                is_probe: false,
            }),
            _ => None,
        }
    }

    /// The resource, without the number of its instance.
    pub fn resource(&self) -> &str {
        strip_instance_suffix(&self.instance)
    }

    /// Whether the operation had the expected result.
    pub fn succeeded(&self) -> bool {
        self.status == DONE && normalize_degraded_rc(self.rc) == self.expected_rc
    }

    /// Whether this is a probe that found the resource started or promoted, which is no failure.
    pub fn is_discovery(&self) -> bool {
        self.is_probe && self.status == DONE && matches!(normalize_degraded_rc(self.rc), 0 | 8)
    }

    /// Whether to send an alert. A probe with the expected result gets none.
    pub fn should_alert(&self) -> bool {
        !self.is_probe || !self.succeeded()
    }

    /// The operation's result, in the wording that Pacemaker passes to alert agents.
    pub fn outcome_text(&self) -> &'static str {
        match self.status {
            DONE => rc_text(self.rc),
            other => status_text(other),
        }
    }

    /// Describes the operation and its result in one sentence.
    pub fn describe(&self) -> String {
        let Self { instance, task, node, .. } = self;
        let every = match self.interval_ms {
            0 => String::new(),
            interval => format!(" (every {} s)", f64::from(interval) / 1e3),
        };
        let end = match self.outcome_text() {
            _ if self.succeeded() => "succeeded".to_owned(),
            _ if self.is_discovery() => "found it active".to_owned(),
            outcome => format!("failed ({outcome})"),
        };
        let task = if self.is_probe { "probe" } else { task };
        let separator = if self.reason.is_empty() { "" } else { ": " };
        format!("{task} of {instance} on {node}{every} {end}{separator}{}", self.reason)
    }
}
