//! Edits attribute sets (nvsets) in the same way as pcs.

use rota_cib::id_generator::IdGenerator;
use rota_cib::nvset::{NvSet, is_agents_set};
pub(super) use rota_cib::nvset::{remove_value, set_values as set_in_first};
use rota_cib::{Score, Text};

/// Creates one attribute set with `pairs` in alphabetical order, or no set if `pairs` is empty.
pub(super) fn new_set(base_id: &str, pairs: &[(&str, &str)], ids: &mut IdGenerator) -> Vec<NvSet> {
    let mut sorted = pairs.to_vec();
    sorted.sort_unstable();
    let mut sets = Vec::new();
    set_in_first(&mut sets, base_id, &sorted, ids);
    sets
}

/// Sets each value in the highest-priority set that has its name, or else in the highest-priority set. Sets with a rule
/// or reference are skipped. An empty value removes the name. A new set's id derives from `base_id`.
pub(super) fn set_values(
    sets: &mut Vec<NvSet>,
    base_id: &str,
    pairs: &[(&str, &str)],
    ids: &mut IdGenerator,
) {
    for (name, value) in pairs {
        if value.is_empty() {
            remove_value(sets, name);
            continue;
        }
        let (at, mut target) = match highest_priority_set(sets, name) {
            Some(at) => (at, vec![sets.remove(at)]),
            None => (sets.len(), Vec::new()),
        };
        // Remove an `id-ref` pair of this name, which would keep resolving to the referenced value.
        for set in &mut target {
            set.pairs.retain(|pair| pair.name.as_deref() != Some(name) || pair.id_ref.is_none());
        }
        set_in_first(&mut target, base_id, &[(*name, *value)], ids);
        sets.splice(at..at, target);
    }
}

/// The unconditional set to write `name` to, in the order of [`rota_cib::evaluate::resolve`]: by score, and the last
/// set first among equal scores.
fn highest_priority_set(sets: &[NvSet], name: &str) -> Option<usize> {
    let is_plain = |at: &usize| sets[*at].rule.is_none() && sets[*at].id_ref.is_none();
    let mut plain: Vec<usize> = (0..sets.len()).rev().filter(is_plain).collect();
    plain.sort_by_key(|at| -sets[*at].score.unwrap_or(Score::ZERO).value());
    let has = |at: &&usize| sets[**at].pairs.iter().any(|pair| pair.name.as_deref() == Some(name));
    let is_shared = |at: &&usize| !sets[**at].id.as_deref().is_some_and(is_agents_set);
    plain.iter().find(has).or(plain.iter().find(is_shared)).copied()
}

/// The value of a name in the first set that has it.
pub(super) fn first_value<'s>(sets: &'s [NvSet], name: &str) -> Option<&'s Text> {
    sets.iter().find_map(|set| set.get(name))
}
