//! Operation results.

use rota_cib::status::{self, DONE, state_of_exit};
use rota_cib::status_words::{rc_text, status_text};
use rota_ids::{NodeName, Text, leaf};
use rota_protocol::entry::Entry;
use serde::{Deserialize, Serialize};

/// How an operation on a resource ended, with Pacemaker's numbers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Operation {
    /// The node that ran it.
    pub node: NodeName,
    /// The resource, with the number of its instance, if it has one.
    pub instance: Text,
    /// start, stop, monitor …
    pub task: Text,
    /// Milliseconds between repetitions; 0 for once.
    pub interval_ms: u32,
    /// The exit code.
    pub rc: i32,
    /// The exit code that was expected.
    pub expected_rc: i32,
    /// How the execution went ([`rota_cib::status::OperationRecord::op_status`]).
    pub status: i32,
    /// Milliseconds that it took.
    pub exec_ms: i64,
    /// The agent's exit reason.
    pub reason: Text,
    /// Whether it was a probe.
    pub is_probe: bool,
}

impl Operation {
    /// The operation result in an entry, if any.
    pub fn of(entry: &Entry) -> Option<Self> {
        match (entry, entry.result()) {
            (_, Some(result)) => {
                let record = &result.record;
                // Treated as a start, a reload would end the instance's promoted state.
                let is_reload = record.stands_for_reload();
                Some(Self {
                    node: result.node.clone(),
                    instance: result.resource.clone(),
                    task: if is_reload { "reload-agent".into() } else { record.operation.clone() },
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
        leaf(&self.instance)
    }

    /// Whether it had the expected result.
    pub fn went_well(&self) -> bool {
        self.status == DONE && state_of_exit(self.rc) == self.expected_rc
    }

    /// Whether to send an alert. A probe with the expected result gets none.
    pub fn is_worth_telling(&self) -> bool {
        !self.is_probe || !self.went_well()
    }

    /// How it ended, in the words that Pacemaker gives to alerts.
    pub fn outcome(&self) -> &'static str {
        match self.status {
            DONE => rc_text(self.rc),
            other => status_text(other),
        }
    }

    /// What it did, in a sentence.
    pub fn sentence(&self) -> String {
        let Self { instance, task, node, .. } = self;
        let every = match self.interval_ms {
            0 => String::new(),
            interval => format!(" (every {} s)", f64::from(interval) / 1e3),
        };
        let end = if self.went_well() { "done" } else { self.outcome() };
        let said = if self.reason.is_empty() { "" } else { ": " };
        format!("{task} of {instance} on {node}{every} {end}{said}{}", self.reason)
    }
}
