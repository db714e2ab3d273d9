//! Attributes that clusters below feature level 31 add to operation records, and the roles that they
//! infer from those records. Frozen: released log entries are applied with these rules.

use rota_ids::strip_instance_suffix;

use super::{OperationRecord, ResourceHistory, normalize_degraded_rc};
use crate::Config;
use crate::resource::Resource;

/// A Rota-specific flag on an operation record, stored as a `rota-*` attribute.
#[derive(Clone, Copy, Debug)]
pub enum RecordFlag {
    /// The resource has recovered from its recorded failures, through an operation whose record this one replaced.
    Recovered,
    /// The record describes a reload, and takes the place of the start record.
    Reloaded,
    /// The failed recurring operation in this record is no longer running.
    Ended,
    /// The failed recurring operation succeeded again before it was cancelled, which deleted its success record.
    Over,
    /// A monitor ran after this promotion, but the monitor's record has since been deleted.
    Seen,
    /// This stop or reload failed on a possibly promoted instance, and no other record shows that role.
    Doubted,
}

impl RecordFlag {
    const fn attribute(self) -> &'static str {
        match self {
            Self::Recovered => "rota-recovered",
            Self::Reloaded => "rota-reloaded",
            Self::Ended => "rota-ended",
            Self::Over => "rota-over",
            Self::Seen => "rota-seen",
            Self::Doubted => "rota-doubted",
        }
    }
}

impl OperationRecord {
    /// Whether the operation record has the flag `mark`.
    pub fn is_marked(&self, mark: RecordFlag) -> bool {
        self.other.iter().any(|(name, _)| name == mark.attribute())
    }

    /// Sets the flag `mark` on the operation record.
    pub fn mark(&mut self, mark: RecordFlag) {
        if !self.is_marked(mark) {
            self.other.push((mark.attribute().into(), "true".into()));
        }
    }

    /// Whether the record describes a reload that was stored as a start.
    pub fn is_reload_recorded_as_start(&self) -> bool {
        self.is_marked(RecordFlag::Reloaded)
    }
}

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
    let doubts =
        || history.operations.iter().filter(|record| record.is_marked(RecordFlag::Doubted));
    let is_conclusive = |(last, is_promoted): &(&OperationRecord, bool)| {
        *is_promoted || doubts().all(|doubt| doubt.call_id < last.call_id)
    };
    let known_role = last_role(history).filter(is_conclusive);
    is_promoted_by_action || known_role.map_or_else(may_have_roles, |(_, is_promoted)| is_promoted)
}

/// The last operation that shows an instance's role, and whether the instance may be promoted.
pub fn last_role(history: &ResourceHistory) -> Option<(&OperationRecord, bool)> {
    let roles =
        history.operations.iter().filter_map(|record| Some((record, is_promoted_after(record)?)));
    roles.max_by_key(|(record, _)| record.call_id)
}

/// Whether an instance may be promoted after this operation; `None` if the result does not reveal the role.
fn is_promoted_after(record: &OperationRecord) -> Option<bool> {
    let has_failed = record.has_failed();
    let rc = if record.is_marked(RecordFlag::Over) { record.expected_rc() } else { record.rc };
    match record.operation.as_str() {
        "promote" => Some(true),
        "demote" => Some(has_failed),
        "start" | "stop" if !has_failed => Some(false),
        "monitor" => match normalize_degraded_rc(rc) {
            PROMOTED | FAILED_PROMOTED => Some(true),
            0 | 7 => Some(false),
            _ => None,
        },
        _ => None,
    }
}
