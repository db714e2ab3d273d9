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
use rota_cib::zone::Zone;
use rota_cib::{Cib, Config, Score, Text, failures};
use rota_types::WallTime;

use super::{find, preview};

/// The promotion score used by agents that give a score to only one instance.
const SINGLE_INSTANCE_SCORE: Score = Score::new(100);

/// A promoted role being moved, with the state before the move.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PromotedRoleMove {
    resource: String,
    score_attributes: Vec<ScoreAttribute>,
    /// The promotion failures recorded before the move; see [`failed_promotions`].
    earlier_failures: BTreeSet<PromotionFailure>,
}

/// A node, a primitive, and its promotion fail count there.
type PromotionFailure = (Text, Text, Text);

#[derive(Clone, Debug, PartialEq, Eq)]
struct ScoreAttribute {
    /// The name of the promotion score attribute, such as `master-db`.
    name: Text,
    /// Whether exactly one instance had a score.
    is_single_instance: bool,
    /// Whether the scores are permanent attributes.
    is_permanent: bool,
}

impl PromotedRoleMove {
    /// Records the state before the move.
    pub(super) fn capture(cib: &Cib, resource: &str) -> Self {
        let scores = find::primitive_ids(&cib.config, resource).into_iter().filter_map(|id| {
            let name = Text::from(format!("master-{id}"));
            let has = |sets: &[NvSet]| sets.iter().any(|set| set.get(&name).is_some());
            let is_permanent = cib.config.nodes.iter().any(|node| has(&node.attributes));
            let states = cib.status.nodes.iter().filter(|state| has(&state.attributes));
            let count = states.count();
            (is_permanent || count > 0).then_some(ScoreAttribute {
                name,
                is_single_instance: !is_permanent && count == 1,
                is_permanent,
            })
        });
        Self {
            resource: resource.to_owned(),
            score_attributes: scores.collect(),
            earlier_failures: failed_promotions(cib, resource),
        }
    }

    /// A primitive whose promotion has failed since the move began, with all nodes where it failed.
    pub fn new_promotion_failure(&self, cib: &Cib) -> Option<(Text, Vec<Text>)> {
        let current = failed_promotions(cib, &self.resource);
        let (_, id, _) = current.difference(&self.earlier_failures).next()?;
        let new = current.difference(&self.earlier_failures).filter(|(_, other, _)| other == id);
        Some((id.clone(), new.map(|(node, ..)| node.clone()).collect()))
    }

    /// The changes that give the currently promoted instance the highest score.
    pub fn score_changes(&self, cib: &Cib, now: WallTime, zone: &Zone) -> Vec<Change> {
        let promoted = preview::running_nodes_in(cib, now, zone, &self.resource, Role::Promoted);
        let scores = self.score_attributes.iter().filter(|scores| !scores.is_permanent);
        scores.flat_map(|scores| scores.score_changes(cib, &promoted)).collect()
    }

    /// Simulates the promotion score changes after a move, including those that agents make themselves.
    pub(super) fn simulate(
        &self,
        cib: &mut Cib,
        final_config: &Config,
        now: WallTime,
        zone: &Zone,
    ) {
        let promoted = preview::running_nodes_in(cib, now, zone, &self.resource, Role::Promoted);
        cib.config.clone_from(final_config);
        let changes =
            self.score_attributes.iter().flat_map(|scores| scores.score_changes(cib, &promoted));
        for change in changes.collect::<Vec<_>>() {
            // Ignore errors, because the promotion score of an absent node does not matter.
            drop(apply(cib, &change, now));
        }
    }
}

fn failed_promotions(cib: &Cib, resource: &str) -> BTreeSet<PromotionFailure> {
    let mut all = BTreeSet::new();
    for id in find::primitive_ids(&cib.config, resource) {
        let name = failures::fail_count_name(&id, "promote", 0);
        for state in &cib.status.nodes {
            let count = state.attributes.iter().find_map(|set| set.get(&name));
            all.extend(count.map(|count| (state.uname.clone(), Text::from(&*id), count.clone())));
        }
    }
    all
}

impl ScoreAttribute {
    fn score_changes(&self, cib: &Cib, promoted: &[String]) -> Vec<Change> {
        let states = cib.status.nodes.iter().map(|one| (&one.id, &one.uname, &one.attributes));
        let nodes = cib.config.nodes.iter().map(|one| (&one.id, &one.uname, &one.attributes));
        let all: Vec<_> = if self.is_permanent { nodes.collect() } else { states.collect() };
        let score =
            |sets: &[NvSet]| sets.iter().find_map(|set| lenient_score(set.get(&self.name)?));
        let best =
            all.iter().filter_map(|(.., sets)| score(sets)).max().unwrap_or(SINGLE_INSTANCE_SCORE);
        let mut changes = Vec::new();
        for (id, uname, sets) in all {
            let (is_promoted, old_score) =
                (promoted.iter().any(|one| *one == uname.as_str()), score(sets));
            let value = if is_promoted && self.is_single_instance {
                NewValue::Set(SINGLE_INSTANCE_SCORE.value().to_string().into())
            } else if is_promoted && old_score != Some(best) {
                NewValue::Set((best + Score::new(1)).value().to_string().into())
            } else if !is_promoted && self.is_single_instance && old_score.is_some() {
                NewValue::Unset
            } else {
                continue;
            };
            changes.push(self.attribute_change(id, value));
        }
        changes
    }

    fn attribute_change(&self, node: &Text, value: NewValue) -> Change {
        Change::SetAttribute(AttributeChange {
            node: node.clone(),
            name: self.name.clone(),
            value,
            lifetime: if self.is_permanent { Lifetime::Forever } else { Lifetime::UntilReboot },
            kind: AttributeKind::Plain,
            set: None,
        })
    }
}
