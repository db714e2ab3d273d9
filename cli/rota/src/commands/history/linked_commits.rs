//! Merges the commits of one command into one history entry; see [`rota_client::client::linked_commits`].

use std::collections::HashMap;

use rota_cib::Text;
use rota_cib::change::{ConfigSection, Edit};
use rota_client::client::linked_commits::first_step_epochs;
use rota_status::history::{ConfigChange, HistoryEvent, Record, RecordPosition};

/// Identifies the command that a change belongs to.
pub fn command_key(change: &ConfigChange) -> ((u64, u64), Text) {
    (first_step_epochs(&change.by).unwrap_or(change.to), change.by.user.clone())
}

/// Merges the commits of each command into one record, at the position of its last commit, and adds each command's
/// result to the record of its start.
pub fn merge_command_steps(
    records: Vec<(RecordPosition, Record)>,
) -> Vec<(RecordPosition, Record)> {
    let (mut folded, mut latest) = (Vec::<Option<(RecordPosition, Record)>>::new(), HashMap::new());
    let mut running = HashMap::new();
    for (position, mut record) in records {
        if let Some((node, command)) = record.what.as_command() {
            let key = (node.clone(), command.user, command.id);
            if command.result.is_none() {
                running.insert(key, folded.len());
            } else if let Some((_, start)) = running.remove(&key).and_then(|at| folded[at].as_mut())
            {
                start.what = record.what;
                continue;
            }
        }
        if let HistoryEvent::Configured(change) = &mut record.what {
            let key = command_key(change);
            if let Some(&at) = latest.get(&key).filter(|_| first_step_epochs(&change.by).is_some())
                && let Some((_, Record { what: HistoryEvent::Configured(earlier), .. })) =
                    &mut folded[at]
            {
                let Some(combined) = combine_changes(earlier, change) else {
                    // A move or restart has no net change. Its temporary constraints stay ahead of their effects.
                    earlier.by.client = "rota, temporarily,".into();
                    earlier.to = change.to;
                    continue;
                };
                **change = combined;
                folded[at] = None;
            }
            latest.insert(key, folded.len());
        }
        folded.push(Some((position, record)));
    }
    folded.into_iter().flatten().collect()
}

/// The net effect of two changes, if they have one.
fn combine_changes(first: &ConfigChange, second: &ConfigChange) -> Option<ConfigChange> {
    let (edits, inverse) =
        (overlay_edits(&first.edits, &second.edits), overlay_edits(&second.back, &first.back));
    let net = |these: &[Edit], others: &[Edit]| {
        Vec::from_iter(these.iter().filter(|edit| !others.contains(edit)).cloned())
    };
    let (edits, back) = (net(&edits, &inverse), net(&inverse, &edits));
    (!edits.is_empty()).then(|| ConfigChange { to: second.to, edits, back, ..first.clone() })
}

/// Combines two lists of edits. Where both edit the same item, only the edit from `later` is kept.
fn overlay_edits(earlier: &[Edit], later: &[Edit]) -> Vec<Edit> {
    let replaced: Vec<_> = later.iter().filter_map(edit_key).collect();
    let kept =
        earlier.iter().filter(|edit| edit_key(edit).is_none_or(|key| !replaced.contains(&key)));
    kept.chain(later).cloned().collect()
}

fn edit_key(edit: &Edit) -> Option<(ConfigSection, Text)> {
    match edit {
        Edit::Put { item, .. } => Some(item.key()),
        Edit::Remove { list, id } => Some((*list, id.clone())),
        Edit::SetProperties { .. } | Edit::ReplaceAll(_) => None,
    }
}
