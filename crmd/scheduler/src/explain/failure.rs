//! Finds the recorded operation behind a failure.

use rota_cib::Text;
use rota_cib::status::OperationRecord;
use serde::Serialize;

use crate::assign::Assignment;
use crate::model::{NodeIdx, ResourceIdx};

/// A failed operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Failure {
    /// The resource's ID in the operation history.
    pub resource: Text,
    /// The node on which the operation failed.
    pub node: Text,
    /// The operation, such as `monitor`.
    pub operation: Text,
    /// The operation's interval in milliseconds.
    pub interval_ms: u32,
    /// Exit code of the agent.
    pub rc: i32,
    /// Whether the operation timed out.
    pub timed_out: bool,
    /// Whether the result is still pending.
    pub pending: bool,
    /// The agent's exit reason.
    pub exit_reason: Option<Text>,
    /// The time of the failure, in seconds since the Unix epoch.
    pub at: Option<i64>,
}

impl Failure {
    /// Formats the failure: `start of web on n1 returned 1 (error) at …: port in use`.
    pub fn describe(&self) -> String {
        let every = match self.interval_ms {
            0 => String::new(),
            ms => format!(" (every {})", crate::date::format_duration(i64::from(ms) / 1000)),
        };
        let end = if self.pending {
            "is still pending".to_owned()
        } else if self.timed_out {
            "timed out".to_owned()
        } else {
            format!("returned {} ({})", self.rc, exit_code_name(self.rc))
        };
        let at =
            self.at.map_or_else(String::new, |at| format!(" at {}", crate::date::date_text(at)));
        let exit_reason = self.exit_reason.as_deref().filter(|r| !r.is_empty());
        let exit_reason = exit_reason.map_or_else(String::new, |reason| format!(": {reason}"));
        format!(
            "{} of {}{every} on {} {end}{at}{exit_reason}",
            self.operation, self.resource, self.node
        )
    }
}

/// The meaning of an agent's exit code (OCF 1.1, "Exit codes").
fn exit_code_name(rc: i32) -> &'static str {
    match rc {
        0 => "running",
        1 => "error",
        2 => "invalid parameter",
        3 => "not implemented",
        4 => "insufficient privileges",
        5 => "not installed",
        6 => "not configured",
        7 => "not running",
        8 => "running promoted",
        9 => "failed while promoted",
        124 => "timeout",
        190 | 191 => "degraded",
        193 => "unknown",
        _ => "unexpected",
    }
}

/// The latest failure in a resource's operation history on a node.
pub(super) fn latest_on_node(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    nid: NodeIdx,
) -> Option<Failure> {
    let histories = world.histories.iter().filter(|(r, n, _)| *r == rid && *n == nid);
    let failed = histories
        .flat_map(|(_, _, h)| h.operations.iter().map(move |op| (h, op)))
        .filter(|(_, op)| is_failure(op));
    let (history, op) =
        failed.max_by_key(|(_, op)| (op.last_rc_change.unwrap_or(0), op.call_id))?;
    Some(Failure {
        resource: history.id.clone(),
        node: world.nodes[nid].name.clone(),
        operation: op.operation.clone(),
        interval_ms: op.interval_ms,
        rc: op.rc,
        timed_out: op.op_status == 2,
        pending: op.op_status == -1,
        exit_reason: op.exit_reason.clone(),
        at: op.last_rc_change.filter(|at| *at > 0),
    })
}

/// A resource's failure on any node, preferring nodes where it is active.
pub(super) fn on_any_node(world: &Assignment<'_>, rid: ResourceIdx) -> Option<Failure> {
    let here = world.rscs[rid].running_on.iter().copied();
    here.chain(world.nodes.ids()).find_map(|nid| latest_on_node(world, rid, nid))
}

fn is_failure(op: &OperationRecord) -> bool {
    op.has_failed() && !(op.op_status == rota_cib::status::DONE && op.rc == 193)
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_degraded_exit_codes_are_190_and_191() {
        assert_eq!(
            [189, 190, 191].map(super::exit_code_name),
            ["unexpected", "degraded", "degraded"]
        );
    }
}
