//! Detects changes of `is-managed` and of maintenance settings.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::Cib;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::rule::Rule;
use rota_cib::walk::SetKind;

/// The resources that a change of `is-managed` or maintenance settings may affect.
#[derive(Debug, PartialEq, Eq)]
pub enum ManagementChange<'c> {
    /// Only the resources with these IDs.
    Of(BTreeSet<&'c str>),
    /// All resources: the changed setting is on the cluster, a node, defaults or a template, or may be referenced.
    OfAll,
}

impl ManagementChange<'_> {
    /// Whether the change may affect a primitive.
    pub fn affects(&self, primitive: &str) -> bool {
        match self {
            Self::Of(ids) => ids.contains(primitive),
            Self::OfAll => true,
        }
    }
}

/// The resources whose management settings differ between `then` and `now`; none if nothing differs.
pub fn management_change<'c>(then: &'c Cib, now: &'c Cib) -> Option<ManagementChange<'c>> {
    let (before, after) = (words(then), words(now));
    if before == after {
        return None;
    }
    let mut refers = false;
    now.config.for_each_set(|kind, _, set| {
        let by_reference = set.id_ref.is_some() || set.pairs.iter().any(|p| p.id_ref.is_some());
        refers |= by_reference && matches!(kind, SetKind::Meta | SetKind::ResourceDefaults);
    });
    let mut ids = BTreeSet::new();
    for (own, other, cib) in [(&before, &after, then), (&after, &before, now)] {
        // Use an index: one change may unmanage thousands of resources, and this blocks the event loop.
        let mut others: BTreeMap<&str, Vec<&Word<'_>>> = BTreeMap::new();
        other.iter().for_each(|word| others.entry(word.owner).or_default().push(word));
        let tops = cib.config.resources.iter();
        let tops: BTreeMap<&str, _> =
            tops.flat_map(|top| top.ids().into_iter().map(move |id| (id, top))).collect();
        let is_new =
            |word: &&Word<'c>| others.get(word.owner).is_none_or(|known| !known.contains(word));
        for word in own.iter().filter(is_new) {
            match tops.get(word.owner) {
                Some(top) if word.kind == SetKind::Meta && !refers => ids.extend(top.ids()),
                _ => return Some(ManagementChange::OfAll),
            }
        }
    }
    // The same settings in a different order may have a different precedence.
    Some(if ids.is_empty() { ManagementChange::OfAll } else { ManagementChange::Of(ids) })
}

/// Whether the CIB has any `is-managed` or maintenance setting.
pub(crate) fn has_management_settings(cib: &Cib) -> bool {
    !words(cib).is_empty()
}

/// An `is-managed` or maintenance setting.
#[derive(PartialEq)]
struct Word<'c> {
    kind: SetKind,
    owner: &'c str,
    pair: &'c NvPair,
    /// The rule of the attribute set that contains the setting.
    rule: Option<&'c Rule>,
}

fn words(cib: &Cib) -> Vec<Word<'_>> {
    const NAMES: [&str; 4] =
        ["maintenance-mode", "maintenance", "is-managed", "is-managed-default"];
    let mut sets: Vec<(SetKind, &str, &NvSet)> = Vec::new();
    cib.config.for_each_set(|kind, owner, set| sets.push((kind, owner, set)));
    for state in &cib.status.nodes {
        let of_node = |set| (SetKind::NodeAttributes, state.uname.as_str(), set);
        sets.extend(state.attributes.iter().map(of_node));
    }
    let says = |pair: &&NvPair| pair.name.as_deref().is_some_and(|name| NAMES.contains(&name));
    let words = sets.into_iter().flat_map(|(kind, owner, set)| {
        let pairs = set.pairs.iter().filter(says);
        pairs.map(move |pair| Word { kind, owner, pair, rule: set.rule.as_ref() })
    });
    words.collect()
}
