//! Folds the steps of one command into one history entry; see [`crate::client::steps`].

use std::collections::HashMap;

use rota_cib::Text;
use rota_cib::change::{Edit, List};
use rota_status::history::{Configured, Place, Record, What};

use crate::client::steps::continued;

/// Identifies the command that a change belongs to.
pub fn command_of(change: &Configured) -> ((u64, u64), Text) {
    (continued(&change.by).unwrap_or(change.to), change.by.user.clone())
}

/// Replaces the steps of each command with one record, at the place of the last step.
pub fn fold(records: Vec<(Place, Record)>) -> Vec<(Place, Record)> {
    let (mut folded, mut latest) = (Vec::<Option<(Place, Record)>>::new(), HashMap::new());
    for (place, mut record) in records {
        if let What::Configured(change) = &mut record.what
            && let Some(at) = latest.insert(command_of(change), folded.len())
            && continued(&change.by).is_some()
            && let Some((_, Record { what: What::Configured(earlier), .. })) = folded[at].take()
        {
            **change = combined(*earlier, change);
        }
        folded.push(Some((place, record)));
    }
    folded.into_iter().flatten().collect()
}

fn combined(mut first: Configured, second: &Configured) -> Configured {
    let (edits, back) =
        (overlaid(&first.edits, &second.edits), overlaid(&second.back, &first.back));
    let net = |these: &[Edit], others: &[Edit]| {
        Vec::from_iter(these.iter().filter(|edit| !others.contains(edit)).cloned())
    };
    let (edits, back) = (net(&edits, &back), net(&back, &edits));
    if edits.is_empty() {
        // A move or restart leaves nothing behind. Its temporary constraints show what it did.
        first.by.client = "rota, temporarily,".into();
        return Configured { to: second.to, ..first };
    }
    Configured { to: second.to, edits, back, ..first }
}

/// The edits of both, with only the later one for each item.
fn overlaid(earlier: &[Edit], later: &[Edit]) -> Vec<Edit> {
    let replaced: Vec<_> = later.iter().filter_map(key).collect();
    let kept = earlier.iter().filter(|edit| key(edit).is_none_or(|key| !replaced.contains(&key)));
    kept.chain(later).cloned().collect()
}

fn key(edit: &Edit) -> Option<(List, Text)> {
    match edit {
        Edit::Put { item, .. } => Some(item.key()),
        Edit::Remove { list, id } => Some((*list, id.clone())),
        Edit::SetProperties { .. } | Edit::ReplaceAll(_) => None,
    }
}
