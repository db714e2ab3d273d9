//! The post-notifications of a clone action.
//!
//! They are logged with the action and its result, so that a later DC can still send them.

use rota_ids::{NodeName, Term};
use rota_transition::{Digests, Params, ResourceOp, UnitId};
use serde::{Deserialize, Serialize};

/// The prefix of the notification variables that all instances of a clone share.
const LISTS: &str = "CRM_meta_notify_";

/// Uniquely identifies a unit of work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnitName {
    /// The term of the DC that planned it.
    pub term: Term,
    /// The transition's number in that term.
    pub transition: u64,
    /// The unit's number in that transition.
    pub unit: UnitId,
}

/// Notifications that follow a step of a clone.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Notices {
    /// The unit of work that they follow.
    pub unit: UnitName,
    /// The variables that all of them share.
    lists: Params,
    /// Each notification's node and operation, without the shared variables.
    told: Vec<(NodeName, ResourceOp)>,
}

impl Notices {
    /// The notifications that follow a step; none if there is no recipient.
    pub fn new(
        unit: UnitName,
        step: &ResourceOp,
        told: impl Iterator<Item = (NodeName, ResourceOp)>,
    ) -> Option<Self> {
        let lists = step.meta.iter().filter(|(name, _)| name.starts_with(LISTS));
        let lists: Params = lists.cloned().collect();
        let told = told.map(|(node, mut op)| {
            op.meta.retain(|pair| !lists.contains(pair));
            // Notifications are not recorded, so they need no digests.
            op.digests = Digests::default();
            (node, op)
        });
        let told: Vec<_> = told.collect();
        (!told.is_empty()).then_some(Self { unit, lists, told })
    }

    /// Each notification, with the shared variables restored.
    pub fn each(&self) -> impl Iterator<Item = (&NodeName, ResourceOp)> {
        self.told.iter().map(|(node, op)| {
            let mut op = op.clone();
            op.meta.extend(self.lists.iter().cloned());
            (node, op)
        })
    }

    /// Keeps the notifications that satisfy `is_kept`. Returns whether any remain.
    pub fn keep(&mut self, is_kept: impl Fn(&NodeName, &ResourceOp) -> bool) -> bool {
        self.told.retain(|(node, op)| is_kept(node, op));
        !self.told.is_empty()
    }
}
