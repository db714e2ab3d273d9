//! The marks that clusters below feature level 31 add to operation records.

use rota_cib::status::{OperationRecord, RecordFlag};

/// The failed operation may have left the instance promoted.
pub(crate) fn role_is_uncertain(op: &OperationRecord) -> bool {
    op.is_marked(RecordFlag::Doubted)
}

/// The failed monitor succeeded again before it was cancelled.
pub(crate) fn monitor_recovered(op: &OperationRecord) -> bool {
    op.is_marked(RecordFlag::Over)
}

/// The failed monitor was cancelled.
pub(crate) fn monitor_was_cancelled(op: &OperationRecord) -> bool {
    op.is_marked(RecordFlag::Ended)
}

/// The demotion replaced the record of a recovery.
pub(crate) fn follows_recovery(op: &OperationRecord) -> bool {
    op.is_marked(RecordFlag::Recovered)
}
