//! Rejects text that XML cannot represent, which would make the CIB permanently unreadable for every tool.

use super::record::{apply_ticket_action, record_operation, update_node};
use super::{AttributeChange, Change, ChangeError, attribute, edit};
use crate::node::Node;
use crate::xml::{UnwritableText, find_unwritable, find_unwritable_in_config};
use crate::{Cib, Config, Text};
use rota_types::WallTime;

/// The maximum stored length of an exit reason, in characters. Some agents print a whole file.
pub const REASON_CHARS_MAX: usize = 200;

/// Reduces an agent's exit reason to one printable line.
pub fn sanitize_exit_reason(reason: &str) -> Text {
    let is_long = reason.chars().nth(REASON_CHARS_MAX).is_some();
    let is_unprintable = |c: char| c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}');
    let truncated =
        reason.chars().take(REASON_CHARS_MAX).map(|c| if is_unprintable(c) { ' ' } else { c });
    truncated.chain(is_long.then_some('…')).collect()
}

/// Fails if the change introduces text that XML cannot represent.
pub(super) fn check(cib: &Cib, change: &Change) -> Result<(), ChangeError> {
    // Apply the change to an empty CIB to isolate the text that it introduces.
    let mut scratch = Cib::default();
    let found = match change {
        Change::Configure(request) => {
            let is_new = |edit: &&edit::Edit| !matches!(edit, edit::Edit::Remove { .. });
            let new: Vec<edit::Edit> = request.edits.iter().filter(is_new).cloned().collect();
            let mut config = Config::default();
            // Cannot fail: the removals were filtered out.
            let _ = edit::apply(&mut config, &new);
            set_author(&mut scratch, &request.author);
            find_unwritable_in_config(&config).or_else(|| find_unwritable(&scratch))
        }
        Change::ReplaceConfig(request) => {
            scratch.header.validate_with = request.validate_with.clone().unwrap_or_default();
            set_author(&mut scratch, &request.author);
            find_unwritable_in_config(&request.config).or_else(|| find_unwritable(&scratch))
        }
        Change::Leader { dc_uuid, .. } => {
            scratch.header.dc_uuid.clone_from(dc_uuid);
            find_unwritable(&scratch)
        }
        Change::NodeState(update) => {
            update_node(&mut scratch, update);
            find_unwritable(&scratch)
        }
        Change::RecordOperation(recorded) => {
            record_operation(&mut scratch, recorded);
            find_unwritable(&scratch)
        }
        Change::SetAttribute(request) => find_unwritable_in_attribute(request),
        Change::Ticket { id, action } => {
            apply_ticket_action(&mut scratch, id, action, WallTime(0));
            find_unwritable(&scratch)
        }
        Change::RaiseAdminEpoch(_)
        | Change::NodeGone { .. }
        | Change::ClearTransient { .. }
        | Change::ForgetOperations { .. } => None,
    };
    match found {
        // Tolerate existing bad text, or it would block every other repair.
        Some(found) if !is_preexisting(cib, change, &found) => Err(ChangeError::Unwritable(found)),
        _ => Ok(()),
    }
}

pub(super) fn find_unwritable_in_attribute(request: &AttributeChange) -> Option<UnwritableText> {
    let mut scratch = Cib::default();
    scratch.config.nodes.push(Node { id: request.node.clone(), ..Node::default() });
    // Cannot fail: the node was just added.
    let _ = attribute::apply_change(&mut scratch, request, super::Rules::File);
    find_unwritable(&scratch)
}

fn set_author(cib: &mut Cib, author: &super::Author) {
    cib.header.other = vec![
        ("update-origin".into(), author.origin.clone()),
        ("update-client".into(), author.client.clone()),
        ("update-user".into(), author.user.clone()),
    ];
}

/// Whether `change` is an edit and the configuration already contains the unwritable text `found`.
fn is_preexisting(cib: &Cib, change: &Change, found: &UnwritableText) -> bool {
    matches!(change, Change::Configure(_))
        && find_unwritable_in_config(&cib.config).as_ref() == Some(found)
}
