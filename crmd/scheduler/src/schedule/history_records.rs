//! Recognizes history records that must not be taken as definition changes.

use rota_cib::Text;
use rota_cib::status::OperationRecord;
use rota_execution::transition::digest::parameters_digest;

use crate::assign::Assignment;
use crate::model::{NodeIdx, ResourceIdx};

/// Whether this is a `last_failure` record. Unlike the operation's own record, it remains after a cancellation.
pub(super) fn is_last_failure(op: &OperationRecord) -> bool {
    op.id.ends_with("_last_failure_0")
}

/// Whether the only difference from the record is that secrets are redacted (`****`).
///
/// The secure digest excludes the `pcmk_*` parameters of fence devices.
pub(super) fn differs_only_by_redaction(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    nid: NodeIdx,
    op: &OperationRecord,
) -> bool {
    let (Some(recorded), Some(names)) = (&op.secure_digest, &op.secure_params) else {
        return false;
    };
    let secret: Vec<&str> = names.split_whitespace().collect();
    let params = world.op_params(world.planned_call(rid, Some(nid), &op.operation, op.interval_ms));
    let redacted = params.iter().any(|(n, v)| secret.contains(&n.as_str()) && v == "****");
    let device = world.is_fence_device(rid);
    let public: Vec<(Text, Text)> = params
        .iter()
        .filter(|(n, _)| !secret.contains(&n.as_str()) && !n.starts_with("CRM_meta_"))
        .filter(|(n, _)| !(device && n.starts_with("pcmk_")))
        .cloned()
        .collect();
    redacted && parameters_digest(&public) == *recorded
}
