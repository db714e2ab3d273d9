//! Merges the commits of one command into one history entry; see [`crate::client::linked_commits`].

use std::collections::HashMap;

use rota_cib::Text;
use rota_cib::change::{ConfigSection, Edit};
use rota_status::history::{ConfigChange, HistoryEvent, Record, RecordPosition};

use crate::client::linked_commits::first_step_epochs;

/// Identifies the command that a change belongs to.
pub fn command_key(change: &ConfigChange) -> ((u64, u64), Text) {
    (first_step_epochs(&change.by).unwrap_or(change.to), change.by.user.clone())
}

/// Merges the commits of each command into one record, at the position of its last commit.
pub fn merge_command_steps(
    records: Vec<(RecordPosition, Record)>,
) -> Vec<(RecordPosition, Record)> {
    let (mut folded, mut latest) = (Vec::<Option<(RecordPosition, Record)>>::new(), HashMap::new());
    for (position, mut record) in records {
        if let HistoryEvent::Configured(change) = &mut record.what
            && let Some(at) = latest.insert(command_key(change), folded.len())
            && first_step_epochs(&change.by).is_some()
            && let Some((_, Record { what: HistoryEvent::Configured(earlier), .. })) =
                folded[at].take()
        {
            **change = combine_changes(*earlier, change);
        }
        folded.push(Some((position, record)));
    }
    folded.into_iter().flatten().collect()
}

fn combine_changes(mut first: ConfigChange, second: &ConfigChange) -> ConfigChange {
    let (edits, inverse) =
        (overlay_edits(&first.edits, &second.edits), overlay_edits(&second.back, &first.back));
    let net = |these: &[Edit], others: &[Edit]| {
        Vec::from_iter(these.iter().filter(|edit| !others.contains(edit)).cloned())
    };
    let (edits, inverse) = (net(&edits, &inverse), net(&inverse, &edits));
    if edits.is_empty() {
        // A move or restart has no net change, so show its temporary constraints instead.
        first.by.client = "rota, temporarily,".into();
        return ConfigChange { to: second.to, ..first };
    }
    ConfigChange { to: second.to, edits, back: inverse, ..first }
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
