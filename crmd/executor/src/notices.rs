//! The post-notifications of a clone action.
//!
//! They are logged with the action and its result, so that a later DC can still send them.

use rota_ids::{NodeName, Term};
use rota_transition::{Digests, Params, ResourceOp, UnitId};
use serde::{Deserialize, Serialize};

/// How the names begin of what a plan tells all instances of a clone alike.
const LISTS: &str = "CRM_meta_notify_";

/// Names a unit of work for ever.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnitName {
    /// The term of the DC that planned it.
    pub term: Term,
    /// The plan, counted in that term.
    pub transition: u64,
    /// Its number in that plan.
    pub unit: UnitId,
}

/// Notifications that follow a step of a clone.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Notices {
    /// What they are about.
    pub unit: UnitName,
    /// What all of them say.
    lists: Params,
    /// Where, and how, without what all of them say.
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
            // Nothing of them is recorded.
            op.digests = Digests::default();
            (node, op)
        });
        let told: Vec<_> = told.collect();
        (!told.is_empty()).then_some(Self { unit, lists, told })
    }

    /// Each notification, as it is to be ordered.
    pub fn each(&self) -> impl Iterator<Item = (&NodeName, ResourceOp)> {
        self.told.iter().map(|(node, op)| {
            let mut op = op.clone();
            op.meta.extend(self.lists.iter().cloned());
            (node, op)
        })
    }

    /// Some of them are of no use any more. Whether any is left.
    pub fn keep(&mut self, is_kept: impl Fn(&NodeName, &ResourceOp) -> bool) -> bool {
        self.told.retain(|(node, op)| is_kept(node, op));
        !self.told.is_empty()
    }
}
