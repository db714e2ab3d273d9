//! Three-way merge of an edited copy into the current configuration.

use std::collections::BTreeMap;

use rota_cib::change::{Author, Change, Configure, Edit, Item, apply, diff};
use rota_cib::nvset::NvSet;
use rota_cib::{Cib, Config, Text};

use crate::error::Error;

/// Why a merge failed.
#[derive(Debug)]
pub enum Unmerged {
    /// Both sides changed the items with these ids.
    Both(String),
    /// The edits do not apply to the current configuration.
    Refused(String),
}

impl From<Unmerged> for Error {
    fn from(why: Unmerged) -> Self {
        Self::Refused(match why {
            Unmerged::Both(ids) => format!(
                "another client has changed the same objects: {ids}. Nothing was changed; read the configuration \
                 again and repeat your change"
            ),
            Unmerged::Refused(why) => why,
        })
    }
}

/// `current` with the changes that lead from `original` to `mine`.
///
/// # Errors
/// When both changed the same item in different ways.
pub fn merge(original: &Config, mine: &Config, current: &Cib) -> Result<Config, Unmerged> {
    if *original == current.config {
        return Ok(mine.clone());
    }
    let (mut original, mut mine) = (original.clone(), mine.clone());
    // Merge properties individually, because unrelated ones share a set.
    let properties = sets(&original.properties, &mine.properties, &current.config.properties)?;
    original.properties.clone_from(&current.config.properties);
    mine.properties = properties;
    let wanted = diff(&original, &mine);
    let by_others = touched(&diff(&original, &current.config));
    let by_me = touched(&wanted);
    let both = by_me.iter().filter(|(key, to)| by_others.get(*key).is_some_and(|o| o != *to));
    let both: Vec<&str> = both.map(|((_, id), _)| id.as_str()).collect();
    if !both.is_empty() {
        return Err(conflict(&both));
    }
    let mut merged = current.clone();
    let edits = wanted.into_iter().filter(|edit| !is_done(edit, &by_others)).collect();
    // The cluster validates the result.
    let change = Configure { base: None, edits, force: true, author: Author::default() };
    apply(&mut merged, &Change::Configure(change), crate::host::clock::now())
        .map_err(|refused| Unmerged::Refused(refused.to_string()))?;
    Ok(merged.config)
}

fn conflict(ids: &[&str]) -> Unmerged {
    Unmerged::Both(ids.join(", "))
}

/// The new value of each edited item; `None` if it is removed.
type Touched = BTreeMap<(String, Text), Option<Item>>;

fn touched(edits: &[Edit]) -> Touched {
    let mut touched = Touched::new();
    for edit in edits {
        match edit {
            Edit::Put { item, .. } => {
                let (list, id) = item.key();
                touched.insert((format!("{list:?}"), id), Some((**item).clone()));
            }
            Edit::Remove { list, id } => {
                touched.insert((format!("{list:?}"), id.clone()), None);
            }
            // Neither comes out of a comparison of documents whose ids are unique.
            Edit::SetProperties { set, .. } => {
                touched.insert((String::new(), set.clone()), None);
            }
            Edit::ReplaceAll(_) => {
                touched.insert((String::new(), "the whole configuration".into()), None);
            }
        }
    }
    touched
}

/// Whether others have removed already what this edit removes.
fn is_done(edit: &Edit, by_others: &Touched) -> bool {
    match edit {
        Edit::Remove { list, id } => by_others.contains_key(&(format!("{list:?}"), id.clone())),
        Edit::Put { .. } | Edit::SetProperties { .. } | Edit::ReplaceAll(_) => false,
    }
}

/// Merges property sets value by value.
fn sets(original: &[NvSet], mine: &[NvSet], theirs: &[NvSet]) -> Result<Vec<NvSet>, Unmerged> {
    if mine == original || mine == theirs {
        return Ok(theirs.to_vec());
    }
    let find = |sets: &[NvSet], id: &Option<Text>| sets.iter().find(|s| s.id == *id).cloned();
    let mut merged: Vec<NvSet> = Vec::new();
    for set in theirs {
        match (find(original, &set.id), find(mine, &set.id)) {
            (Some(old), Some(mine)) => merged.push(pairs(&old, &mine, set)?),
            (Some(old), None) if old == *set => {}
            (Some(_), None) => return Err(conflict(&[set.id.as_deref().unwrap_or_default()])),
            (None, Some(mine)) => merged.push(pairs(&NvSet::default(), &mine, set)?),
            (None, None) => merged.push(set.clone()),
        }
    }
    let is_new = |set: &&NvSet| {
        find(theirs, &set.id).is_none() && find(original, &set.id).is_none_or(|old| old != **set)
    };
    merged.extend(mine.iter().filter(is_new).cloned());
    Ok(merged)
}

fn pairs(original: &NvSet, mine: &NvSet, theirs: &NvSet) -> Result<NvSet, Unmerged> {
    let mut merged = theirs.clone();
    let names = original.pairs.iter().chain(&mine.pairs).filter_map(|pair| pair.name.as_deref());
    for name in names {
        let (old, new, now) = (original.get(name), mine.get(name), theirs.get(name));
        if old == new || new == now {
            continue;
        }
        if now != old {
            return Err(conflict(&[name]));
        }
        let wanted = mine.pairs.iter().find(|pair| pair.name.as_deref() == Some(name));
        match merged.pairs.iter().position(|pair| pair.name.as_deref() == Some(name)) {
            Some(at) => merged.pairs.splice(at..=at, wanted.cloned()).for_each(drop),
            None => merged.pairs.extend(wanted.cloned()),
        }
    }
    Ok(merged)
}
