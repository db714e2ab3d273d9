//! Adjusts promotion scores so that a moved role stays on its new node.
//!
//! Agents do not expect manual moves. The Redis agent keeps the first primary's score, so the role would move back. The
//! MariaDB agent scores a single instance after an election, so the role could move to a third node. The PostgreSQL
//! agent rescores all instances on a new primary by itself, and is recognised by its permanent scores.

use std::collections::BTreeSet;

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue, apply};
use rota_cib::constraint::Role;
use rota_cib::nvset::NvSet;
use rota_cib::value::lenient_score;
use rota_cib::{Cib, Config, Score, Text, failures};
use rota_ids::WallTime;

use super::{find, forecast};

/// The score used by agents that score a single instance.
const ONLY: Score = Score::new(100);

/// A promoted role being moved, with the state before the move.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MovedRole {
    resource: String,
    rated: Vec<Rated>,
    /// See [`failed_promotions`].
    failed: BTreeSet<Failed>,
}

/// A node, a primitive, and its promotion fail count there.
type Failed = (Text, Text, Text);

#[derive(Clone, Debug, PartialEq, Eq)]
struct Rated {
    /// The attribute, such as `master-db`.
    name: Text,
    /// Whether exactly one instance had a score.
    is_alone: bool,
    /// Whether the scores are permanent attributes.
    lasts: bool,
}

impl MovedRole {
    /// Records the state before the move.
    pub(super) fn of(cib: &Cib, resource: &str) -> Self {
        let rated = find::primitives_of(&cib.config, resource).into_iter().filter_map(|id| {
            let name = Text::from(format!("master-{id}"));
            let has = |sets: &[NvSet]| sets.iter().any(|set| set.get(&name).is_some());
            let lasts = cib.config.nodes.iter().any(|node| has(&node.attributes));
            let states = cib.status.nodes.iter().filter(|state| has(&state.attributes));
            let count = states.count();
            (lasts || count > 0).then_some(Rated { name, is_alone: !lasts && count == 1, lasts })
        });
        Self {
            resource: resource.to_owned(),
            rated: rated.collect(),
            failed: failed_promotions(cib, resource),
        }
    }

    /// A primitive whose promotion has failed since the move began, with all nodes where it failed.
    pub fn has_failed(&self, cib: &Cib) -> Option<(Text, Vec<Text>)> {
        let now = failed_promotions(cib, &self.resource);
        let (_, id, _) = now.difference(&self.failed).next()?;
        let new = now.difference(&self.failed).filter(|(_, other, _)| other == id);
        Some((id.clone(), new.map(|(node, ..)| node.clone()).collect()))
    }

    /// The changes that give the currently promoted instance the highest score.
    pub fn follow(&self, cib: &Cib, now: WallTime) -> Vec<Change> {
        let promoted = forecast::places_in(cib, now, &self.resource, Role::Promoted);
        let rated = self.rated.iter().filter(|rated| !rated.lasts);
        rated.flat_map(|rated| rated.follow(cib, &promoted)).collect()
    }

    /// Simulates those changes, including the ones that agents make themselves.
    pub(super) fn simulate(&self, cib: &mut Cib, left: &Config, now: WallTime) {
        let promoted = forecast::places_in(cib, now, &self.resource, Role::Promoted);
        cib.config.clone_from(left);
        let changes = self.rated.iter().flat_map(|rated| rated.follow(cib, &promoted));
        for change in changes.collect::<Vec<_>>() {
            // The score of an absent node does not matter.
            drop(apply(cib, &change, now));
        }
    }
}

fn failed_promotions(cib: &Cib, resource: &str) -> BTreeSet<Failed> {
    let mut all = BTreeSet::new();
    for id in find::primitives_of(&cib.config, resource) {
        let name = failures::count_name(&id, "promote", 0);
        for state in &cib.status.nodes {
            let count = state.attributes.iter().find_map(|set| set.get(&name));
            all.extend(count.map(|count| (state.uname.clone(), Text::from(&*id), count.clone())));
        }
    }
    all
}

impl Rated {
    fn follow(&self, cib: &Cib, promoted: &[String]) -> Vec<Change> {
        let states = cib.status.nodes.iter().map(|one| (&one.id, &one.uname, &one.attributes));
        let nodes = cib.config.nodes.iter().map(|one| (&one.id, &one.uname, &one.attributes));
        let all: Vec<_> = if self.lasts { nodes.collect() } else { states.collect() };
        let score =
            |sets: &[NvSet]| sets.iter().find_map(|set| lenient_score(set.get(&self.name)?));
        let best = all.iter().filter_map(|(.., sets)| score(sets)).max().unwrap_or(ONLY);
        let mut changes = Vec::new();
        for (id, uname, sets) in all {
            let (is_promoted, had) =
                (promoted.iter().any(|one| *one == uname.as_str()), score(sets));
            let value = if is_promoted && self.is_alone {
                NewValue::Set(ONLY.value().to_string().into())
            } else if is_promoted && had != Some(best) {
                NewValue::Set((best + Score::new(1)).value().to_string().into())
            } else if !is_promoted && self.is_alone && had.is_some() {
                NewValue::Unset
            } else {
                continue;
            };
            changes.push(self.change(id, value));
        }
        changes
    }

    fn change(&self, node: &Text, value: NewValue) -> Change {
        Change::SetAttribute(AttributeChange {
            node: node.clone(),
            name: self.name.clone(),
            value,
            lifetime: if self.lasts { Lifetime::Forever } else { Lifetime::UntilReboot },
            kind: AttributeKind::Plain,
            set: None,
        })
    }
}
