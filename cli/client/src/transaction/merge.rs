//! Three-way merge of an edited copy into the current configuration.

use std::collections::BTreeMap;

use rota_cib::change::{Author, Change, Configure, Edit, Item, apply, diff};
use rota_cib::nvset::NvSet;
use rota_cib::{Cib, Config, Text};
use rota_edit::error::Error;

/// Why a merge failed.
#[derive(Debug)]
pub enum MergeError {
    /// The edited copy and the current configuration both changed the items with these ids.
    Both(String),
    /// The edits do not apply to the current configuration.
    Refused(String),
}

impl From<MergeError> for Error {
    fn from(reason: MergeError) -> Self {
        Self::Refused(match reason {
            MergeError::Both(ids) => format!(
                "another client has changed the same objects: {ids}. Nothing was changed; read the configuration \
                 again and repeat your change"
            ),
            MergeError::Refused(reason) => reason,
        })
    }
}

/// Applies the differences between `original` and `ours` to the current configuration.
///
/// # Errors
/// When `ours` and `current` changed the same item in different ways.
pub fn merge(original: &Config, ours: &Config, current: &Cib) -> Result<Config, MergeError> {
    if *original == current.config {
        return Ok(ours.clone());
    }
    let (mut original, mut ours) = (original.clone(), ours.clone());
    // Merge properties individually, because unrelated ones share a set.
    let properties =
        merge_sets(&original.properties, &ours.properties, &current.config.properties)?;
    original.properties.clone_from(&current.config.properties);
    ours.properties = properties;
    let our_edits = diff(&original, &ours);
    let their_items = edited_items(&diff(&original, &current.config));
    let our_items = edited_items(&our_edits);
    let conflicts =
        our_items.iter().filter(|(key, to)| their_items.get(*key).is_some_and(|o| o != *to));
    let conflicts: Vec<&str> = conflicts.map(|((_, id), _)| id.as_str()).collect();
    if !conflicts.is_empty() {
        return Err(conflict(&conflicts));
    }
    let mut merged = current.clone();
    let edits =
        our_edits.into_iter().filter(|edit| !is_already_removed(edit, &their_items)).collect();
    // Skip validation here, because the cluster validates the merged configuration on commit.
    let change = Configure { base: None, edits, force: true, author: Author::default() };
    apply(&mut merged, &Change::Configure(change), crate::host::clock::now())
        .map_err(|refused| MergeError::Refused(refused.to_string()))?;
    Ok(merged.config)
}

fn conflict(ids: &[&str]) -> MergeError {
    MergeError::Both(ids.join(", "))
}

/// The new value of each edited item; `None` if it is removed.
type EditedItems = BTreeMap<(String, Text), Option<Item>>;

fn edited_items(edits: &[Edit]) -> EditedItems {
    let mut items = EditedItems::new();
    for edit in edits {
        match edit {
            Edit::Put { item, .. } => {
                let (list, id) = item.key();
                items.insert((format!("{list:?}"), id), Some((**item).clone()));
            }
            Edit::Remove { list, id } => {
                items.insert((format!("{list:?}"), id.clone()), None);
            }
            // `diff` produces neither `SetProperties` nor `ReplaceAll` for documents with unique ids.
            Edit::SetProperties { set, .. } => {
                items.insert((String::new(), set.clone()), None);
            }
            Edit::ReplaceAll(_) => {
                items.insert((String::new(), "the whole configuration".into()), None);
            }
        }
    }
    items
}

/// Whether the current configuration has already removed the item that `edit` removes.
fn is_already_removed(edit: &Edit, their_items: &EditedItems) -> bool {
    match edit {
        Edit::Remove { list, id } => their_items.contains_key(&(format!("{list:?}"), id.clone())),
        Edit::Put { .. } | Edit::SetProperties { .. } | Edit::ReplaceAll(_) => false,
    }
}

/// Merges property sets value by value.
fn merge_sets(
    original: &[NvSet],
    ours: &[NvSet],
    theirs: &[NvSet],
) -> Result<Vec<NvSet>, MergeError> {
    if ours == original || ours == theirs {
        return Ok(theirs.to_vec());
    }
    let find = |sets: &[NvSet], id: &Option<Text>| sets.iter().find(|s| s.id == *id).cloned();
    let mut merged: Vec<NvSet> = Vec::new();
    for set in theirs {
        match (find(original, &set.id), find(ours, &set.id)) {
            (Some(old), Some(ours)) => merged.push(merge_pairs(&old, &ours, set)?),
            (Some(old), None) if old == *set => {}
            (Some(_), None) => return Err(conflict(&[set.id.as_deref().unwrap_or_default()])),
            (None, Some(ours)) => merged.push(merge_pairs(&NvSet::default(), &ours, set)?),
            (None, None) => merged.push(set.clone()),
        }
    }
    let is_new = |set: &&NvSet| {
        find(theirs, &set.id).is_none() && find(original, &set.id).is_none_or(|old| old != **set)
    };
    merged.extend(ours.iter().filter(is_new).cloned());
    Ok(merged)
}

fn merge_pairs(original: &NvSet, ours: &NvSet, theirs: &NvSet) -> Result<NvSet, MergeError> {
    let mut merged = theirs.clone();
    let names = original.pairs.iter().chain(&ours.pairs).filter_map(|pair| pair.name.as_deref());
    for name in names {
        let (old, new, current) = (original.get(name), ours.get(name), theirs.get(name));
        if old == new || new == current {
            continue;
        }
        if current != old {
            return Err(conflict(&[name]));
        }
        let our_pair = ours.pairs.iter().find(|pair| pair.name.as_deref() == Some(name));
        match merged.pairs.iter().position(|pair| pair.name.as_deref() == Some(name)) {
            Some(at) => merged.pairs.splice(at..=at, our_pair.cloned()).for_each(drop),
            None => merged.pairs.extend(our_pair.cloned()),
        }
    }
    Ok(merged)
}
