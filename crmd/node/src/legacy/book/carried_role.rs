//! Results that take the place of what told an instance's role, and tell none themselves: a reload, and a stop that
//! has failed. What was known before them goes on record with them, also when people have had it forgotten meanwhile.
//!
//! Whether the resource is promotable is not asked: it may have ceased to be so, and be so again in a moment.

use rota_cib::Cib;
use rota_cib::change::Change;
use rota_cib::status::{OperationRecord, RecordFlag, ResourceHistory};
use rota_ids::{NodeId, NodeName, Text};

use crate::protocol::entry::OperationResult;

use super::node_uuid;
use super::records::is_watched_at_most;
use super::roles::{RELOAD, found_promoted, has_successor, is_doubt, last_role};

/// Whether the end of a reload would be all that is known of an instance, and pass for the start of a replica. It is
/// left out then, and the instance looked for. (A primary was refreshed while it reloaded, and another one promoted.)
pub fn reload_would_mislead(cib: &Cib, node: &NodeName, resource: &Text) -> bool {
    let mut states = cib.status.nodes.iter().filter(|state| state.uname == node.0);
    states.all(|state| is_watched_at_most(state, resource))
}

/// Adds to the changes for a stop or a reload that has failed what the instance was before: by its history, or by the
/// one that was `forgotten`.
pub fn carry_the_role(
    cib: &Cib,
    node: NodeId,
    result: &OperationResult,
    forgotten: Option<&ResourceHistory>,
    changes: &mut Vec<Change>,
) {
    let failure = &result.record;
    let is_stop = failure.operation == "stop";
    let is_meant = (is_stop || failure.operation == RELOAD) && result.is_unexpected();
    if !is_meant {
        return;
    }
    let id = node_uuid(node);
    let states = cib.status.nodes.iter().filter(|state| state.id == id);
    let on_record = states.flat_map(|state| &state.history).find(|one| one.id == result.resource);
    match on_record.or(forgotten).map_or(Known::Nothing, known) {
        Known::Replica => {}
        // Its successor is not to be demoted for it; nor is a third one to be promoted beside it.
        Known::Promoted(..) if is_stop && has_successor(cib, node, &result.resource) => {
            doubt(changes);
        }
        Known::Promoted(history, last) if is_stop => {
            changes.push(found_promoted(id, history, last))
        }
        Known::Promoted(history, last) => {
            // With the parameters that were tried: a failure that is ignored would be tried for ever.
            let (call_id, last_rc_change) = (last.call_id, last.last_rc_change);
            let tried = OperationRecord { call_id, last_rc_change, ..failure.clone() };
            changes.push(found_promoted(id, history, &tried));
        }
        Known::Nothing => doubt(changes),
    }
}

/// What a history says of a role.
enum Known<'a> {
    /// It may be promoted, by this record.
    Promoted(&'a ResourceHistory, &'a OperationRecord),
    /// It is not, or has never been brought up well.
    Replica,
    /// A look has failed, and nothing has told since.
    Nothing,
}

fn known(history: &ResourceHistory) -> Known<'_> {
    let doubted = history.operations.iter().filter(|op| is_doubt(op)).map(|op| op.call_id).max();
    match last_role(history) {
        Some((last, true)) => Known::Promoted(history, last),
        told if doubted > told.map(|(last, _)| last.call_id) => Known::Nothing,
        _ => Known::Replica,
    }
}

fn doubt(changes: &mut [Change]) {
    for change in changes {
        if let Change::RecordOperation(recorded) = change {
            recorded.record.mark(RecordFlag::Doubted);
        }
    }
}
