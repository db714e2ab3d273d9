//! Rejects text that XML cannot represent, which would make the CIB permanently unreadable for every tool.

use super::record::{node_update, record, ticket};
use super::{Change, Refused, Rules, attribute, edit};
use crate::node::Node;
use crate::xml::{Unwritable, unwritable, unwritable_config};
use crate::{Cib, Config, Text};
use rota_ids::WallTime;

/// The maximum stored length of an exit reason, in characters. Some agents print a whole file.
pub const REASON_CHARS_MAX: usize = 200;

/// Reduces an agent's exit reason to one printable line.
pub fn readable_reason(given: &str) -> Text {
    let is_long = given.chars().nth(REASON_CHARS_MAX).is_some();
    let is_odd = |c: char| c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}');
    let kept = given.chars().take(REASON_CHARS_MAX).map(|c| if is_odd(c) { ' ' } else { c });
    kept.chain(is_long.then_some('…')).collect()
}

/// Fails if the change introduces text that XML cannot represent.
pub(super) fn check(cib: &Cib, change: &Change) -> Result<(), Refused> {
    // Apply the change to an empty CIB to isolate the text that it introduces.
    let mut only = Cib::default();
    let found = match change {
        Change::Configure(asked) => {
            let is_new = |edit: &&edit::Edit| !matches!(edit, edit::Edit::Remove { .. });
            let new: Vec<edit::Edit> = asked.edits.iter().filter(is_new).cloned().collect();
            let mut config = Config::default();
            // Cannot fail: the removals were filtered out.
            let _ = edit::apply(&mut config, &new);
            author(&mut only, &asked.author);
            unwritable_config(&config).or_else(|| unwritable(&only))
        }
        Change::ReplaceConfig(asked) => {
            only.header.validate_with = asked.validate_with.clone().unwrap_or_default();
            author(&mut only, &asked.author);
            unwritable_config(&asked.config).or_else(|| unwritable(&only))
        }
        Change::Leader { dc_uuid, .. } => {
            only.header.dc_uuid.clone_from(dc_uuid);
            unwritable(&only)
        }
        Change::NodeState(update) => {
            node_update(&mut only, update);
            unwritable(&only)
        }
        Change::RecordOperation(recorded) => {
            record(&mut only, recorded, Rules::File);
            unwritable(&only)
        }
        Change::SetAttribute(asked) => {
            only.config.nodes.push(Node { id: asked.node.clone(), ..Node::default() });
            // Cannot fail: the node was just added.
            let _ = attribute::change(&mut only, asked, Rules::File);
            unwritable(&only)
        }
        Change::Ticket { id, action } => {
            ticket(&mut only, id, action, WallTime(0), Rules::File);
            unwritable(&only)
        }
        Change::RaiseAdminEpoch(_)
        | Change::NodeGone { .. }
        | Change::ClearTransient { .. }
        | Change::ForgetOperations { .. } => None,
    };
    match found {
        // Tolerate existing bad text, or it would block every other repair.
        Some(found) if !is_there_already(cib, change, &found) => Err(Refused::Unwritable(found)),
        _ => Ok(()),
    }
}

fn author(cib: &mut Cib, author: &super::Author) {
    cib.header.other = vec![
        ("update-origin".into(), author.origin.clone()),
        ("update-client".into(), author.client.clone()),
        ("update-user".into(), author.user.clone()),
    ];
}

/// Whether this is an edit and the configuration already contains the same bad text.
fn is_there_already(cib: &Cib, change: &Change, found: &Unwritable) -> bool {
    matches!(change, Change::Configure(_)) && unwritable_config(&cib.config).as_ref() == Some(found)
}
