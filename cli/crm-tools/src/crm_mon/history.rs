//! Operation history and failures for `crm_mon`.

use rota_cib::failures::parse_name;
use rota_cib::status::{NodeState, OperationRecord, ResourceHistory};
use rota_cib::value::{parse_duration, parse_score};
use rota_cib::{Score, Text};
use rota_client::status_view::StatusView;
use rota_status::{FencingReport, NodeCondition};
use rota_types::strip_instance_suffix;

pub use rota_cib::status_names::{rc_text, status_text};

/// `OCF_NOT_RUNNING` (OCF 1.1, chapter 3.7).
const OCF_NOT_RUNNING: i32 = 7;

/// A resource's fail count and last failure time on one node, read from the node's attributes.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct FailCount {
    /// The fail count.
    pub count: Option<Score>,
    /// The time of the last failure, in seconds since the Unix epoch.
    pub last_failure_at: Option<i64>,
}

/// The failures of a resource on a node.
pub fn fail_count(state: &NodeState, resource: &str) -> FailCount {
    let mut count = FailCount::default();
    for pair in state.attributes.iter().flat_map(|set| &set.pairs) {
        let Some(name) = pair.name.as_deref().and_then(parse_name) else { continue };
        if name.resource != resource && name.resource != strip_instance_suffix(resource) {
            continue;
        }
        let value = pair.value.as_deref().unwrap_or_default();
        if name.is_time {
            count.last_failure_at = count.last_failure_at.max(value.parse().ok());
        } else if let Some(number) = parse_score(value).filter(|n| *n != Score::ZERO) {
            count.count = Some(count.count.unwrap_or(Score::ZERO) + number);
        }
    }
    count
}

/// The operations to show, without pending ones, notifications and uneventful probes.
pub fn displayed_operations(history: &ResourceHistory) -> Vec<&OperationRecord> {
    let mut shown: Vec<&OperationRecord> = history
        .operations
        .iter()
        .filter(|op| op.op_status != rota_cib::status::PENDING && op.operation != "notify")
        .filter(|op| !(op.operation == "monitor" && op.interval_ms == 0 && is_uneventful_probe(op)))
        .collect();
    shown.sort_by_key(|op| op.call_id);
    shown
}

fn is_uneventful_probe(op: &OperationRecord) -> bool {
    // OCF exit codes: 7 is "not running", 5 is "not installed", and 0 is "running".
    matches!(op.rc, 7 | 5) || op.rc == op.expected_rc()
}

/// A recorded failure.
pub struct FailedOperation<'c> {
    /// The node's name.
    pub node: &'c Text,
    /// The resource.
    pub resource: &'c Text,
    /// The failed operation.
    pub op: &'c OperationRecord,
}

/// All failures in status order, one per operation and node. Those past their `failure-timeout` are omitted.
pub fn failed_operations(view: &StatusView) -> Vec<FailedOperation<'_>> {
    let is_expired = |resource: &str, op: &OperationRecord| {
        let timeout = view.meta_attribute(resource, "failure-timeout");
        let timeout = timeout.and_then(|text| parse_duration(text)).filter(|t| !t.is_zero());
        let since = op.last_rc_change.map(|at| view.now.0.saturating_sub(at));
        timeout.zip(since).is_some_and(|(timeout, since)| {
            u64::try_from(since).is_ok_and(|since| since > timeout.as_secs())
        })
    };
    let mut found: Vec<FailedOperation<'_>> = Vec::new();
    for state in &view.cib.status.nodes {
        for history in &state.history {
            let mut ops: Vec<&OperationRecord> = history
                .operations
                .iter()
                .filter(|op| op.has_failed() && !op.is_agent_not_installed())
                .collect();
            if ops.is_empty() {
                continue;
            }
            // Hide "not running" for unmanaged resources, which may be stopped by hand. Blocked instances do not count
            // as unmanaged here, or they would hide the failures of other instances.
            let id = strip_instance_suffix(&history.id);
            let is_unmanaged = view
                .instances()
                .any(|instance| instance.id == id && !instance.managed && !instance.blocked);
            ops.retain(|op| !is_expired(&history.id, op));
            ops.retain(|op| !is_unmanaged || op.rc != OCF_NOT_RUNNING);
            ops.sort_by_key(|op| !op.id.ends_with("_last_failure_0"));
            for (at, op) in ops.iter().enumerate() {
                if !ops[..at].iter().any(|other| other.key == op.key) {
                    found.push(FailedOperation { node: &state.uname, resource: &history.id, op });
                }
            }
        }
    }
    found
}

/// The display name for a history id. Anonymous clone instances have no number.
pub fn display_id<'h>(view: &StatusView, history_id: &'h str) -> &'h str {
    let id = strip_instance_suffix(history_id);
    if id == history_id {
        return history_id;
    }
    let is_anonymous = view.instances().any(|instance| instance.id == id && !instance.numbered);
    if is_anonymous { id } else { history_id }
}

/// The nodes awaiting fencing, each with the requesting node. Every member knows them, but only the DC knows the
/// progress.
pub fn pending_fence_targets(view: &StatusView) -> Vec<(String, String)> {
    let Some(report) = &view.report else { return Vec::new() };
    let origin = report.dc.as_ref().unwrap_or(&report.via).to_string();
    let lost =
        report.all_nodes().filter(|node| report.fencing && node.state == NodeCondition::Unclean);
    let mut names: Vec<String> = lost.map(|node| node.name.to_string()).collect();
    names.extend(report.fencing_now.iter().map(|job| job.target.to_string()));
    names.sort();
    names.dedup();
    names.into_iter().map(|name| (name, origin.clone())).collect()
}

/// The fencing action as a noun.
pub fn fence_action_noun(event: &FencingReport) -> &'static str {
    match event.action.as_str() {
        "off" => "turning off",
        "on" => "unfencing",
        _ => "reboot",
    }
}
