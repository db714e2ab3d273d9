//! The role that an operation history shows.

use rota_types::strip_instance_suffix;

use super::{OperationRecord, ResourceHistory, normalize_degraded_rc};
use crate::Config;
use crate::resource::Resource;

/// The exit code of a monitor that finds a promoted instance.
const PROMOTED: i32 = 8;
/// The exit code for a promoted instance that has failed.
const FAILED_PROMOTED: i32 = 9;

/// Whether a possibly active instance may be promoted: its latest records say so, or its role is unknown.
pub fn may_be_promoted(config: &Config, history: &ResourceHistory) -> bool {
    let done = history.operations.iter().filter(|record| record.interval_ms == 0);
    let is_promoted_by_action =
        done.max_by_key(|record| record.call_id).and_then(is_promoted_after) == Some(true);
    let may_have_roles = || matches!(config.top_level_resource(strip_instance_suffix(&history.id)), Some(Resource::Clone(clone)) if config.is_promotable(clone));
    is_promoted_by_action || last_role(history).unwrap_or_else(may_have_roles)
}

/// Whether the last operation that shows an instance's role leaves it possibly promoted.
fn last_role(history: &ResourceHistory) -> Option<bool> {
    let roles =
        history.operations.iter().filter_map(|it| Some((it.call_id, is_promoted_after(it)?)));
    roles.max_by_key(|(call_id, _)| *call_id).map(|(_, is_promoted)| is_promoted)
}

/// Whether an instance may be promoted after this operation; `None` if the result does not reveal the role.
fn is_promoted_after(record: &OperationRecord) -> Option<bool> {
    let has_failed = record.has_failed();

    match record.operation.as_str() {
        "promote" => Some(true),
        "demote" => Some(has_failed),
        "start" | "stop" if !has_failed => Some(false),
        "monitor" => match normalize_degraded_rc(record.rc) {
            PROMOTED | FAILED_PROMOTED => Some(true),
            0 | 7 => Some(false),
            _ => None,
        },
        _ => None,
    }
}
