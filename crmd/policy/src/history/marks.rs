//! Reads the flags that clusters below feature level 31 add to operation records.

use rota_cib::status::{OperationRecord, RecordFlag};

/// Whether the failed operation may have left the instance promoted.
pub(crate) fn role_is_uncertain(op: &OperationRecord) -> bool {
    op.is_marked(RecordFlag::Doubted)
}

/// Whether the failed monitor succeeded again before it was cancelled.
pub(crate) fn monitor_recovered(op: &OperationRecord) -> bool {
    op.is_marked(RecordFlag::Over)
}

/// Whether the failed monitor was cancelled.
pub(crate) fn monitor_was_cancelled(op: &OperationRecord) -> bool {
    op.is_marked(RecordFlag::Ended)
}

/// Whether this demote record replaced the record of an operation that recovered from a failure.
pub(crate) fn follows_recovery(op: &OperationRecord) -> bool {
    op.is_marked(RecordFlag::Recovered)
}
