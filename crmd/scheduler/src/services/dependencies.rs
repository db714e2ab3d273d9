//! Which primitives cannot run without which others.

use std::collections::BTreeSet;

use rota_cib::Text;
use rota_cib::constraint::{OrderKind, Role};
use rota_types::OpKind;

use crate::model::{ResourceIdx, ResourceKind, WorkingSet};
use crate::score::INF;
use crate::unpack::constraints;

/// A mandatory order or colocation between two primitives, by their configured IDs.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Dependency {
    pub dependent: Text,
    pub primary: Text,
    /// Whether only the dependent's promotion needs the primary.
    pub is_for_promotion: bool,
    /// Whether the primary must be promoted.
    pub needs_promoted: bool,
}

/// Unpacks the constraints on first use, because a healthy cluster without tickets needs none.
#[derive(Default)]
pub(super) struct Dependencies(Option<BTreeSet<Dependency>>);

impl Dependencies {
    /// All dependencies. Afterwards, `world` has its constraints.
    pub fn get(&mut self, world: &mut WorkingSet<'_>) -> &BTreeSet<Dependency> {
        self.0.get_or_insert_with(|| {
            constraints::unpack(world);
            collect(world)
        })
    }
}

fn collect(world: &WorkingSet<'_>) -> BTreeSet<Dependency> {
    let primitives = |rid: ResourceIdx, is_promoted: bool| -> BTreeSet<(&Text, bool)> {
        let leaves = world.leaves(rid).into_iter().map(|leaf| &world.rscs[leaf]);
        leaves.map(|rsc| (&rsc.conf_id, is_promoted && rsc.promotable)).collect()
    };
    let mut all = BTreeSet::new();
    let mut add = |dependents: BTreeSet<(&Text, bool)>, primaries: BTreeSet<(&Text, bool)>| {
        for (dependent, is_for_promotion) in dependents {
            all.extend(primaries.iter().map(|&(primary, needs_promoted)| Dependency {
                dependent: dependent.clone(),
                primary: primary.clone(),
                is_for_promotion,
                needs_promoted,
            }));
        }
    };
    for it in &world.constraints.colocations {
        if it.score >= INF && it.dependent_role != Some(Role::Unpromoted) {
            add(
                primitives(it.dependent, it.dependent_role == Some(Role::Promoted)),
                primitives(it.primary, it.primary_role == Some(Role::Promoted)),
            );
        }
    }
    let activates = |action| matches!(action, OpKind::Start | OpKind::Promote);
    for it in world.constraints.orders.iter().filter(|it| it.kind == OrderKind::Mandatory) {
        if activates(it.first_action) && activates(it.then_action) {
            add(
                primitives(it.then, it.then_action == OpKind::Promote),
                primitives(it.first, it.first_action == OpKind::Promote),
            );
        }
    }
    for group in world.rscs.iter() {
        if matches!(group.kind, ResourceKind::Group { ordered: true, colocated: false }) {
            for pair in group.children.windows(2) {
                add(primitives(pair[1], false), primitives(pair[0], false));
            }
        }
    }
    all
}
