//! The post-notifications of a clone action.
//!
//! They are logged with the action and its result, so that a later DC can still send them.

use rota_ids::{NodeName, Term};
use rota_transition::{Digests, Params, ResourceOp, UnitId};
use serde::{Deserialize, Serialize};

pub use crate::compat::notifications_aliases::*;

/// The prefix of the notification variables that all instances of a clone share.
const NOTIFY_PREFIX: &str = "CRM_meta_notify_";

/// Uniquely identifies a unit of work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkUnitId {
    /// The term of the DC that planned it.
    pub term: Term,
    /// The transition's number in that term.
    pub transition: u64,
    /// The unit's number in that transition.
    pub unit: UnitId,
}

/// Notifications that follow a step of a clone.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PostNotifications {
    /// The unit of work that they follow.
    pub unit: WorkUnitId,
    /// The variables that all of them share.
    #[serde(rename = "lists")]
    shared_variables: Params,
    /// Each notification's node and operation, without the shared variables.
    #[serde(rename = "told")]
    recipients: Vec<(NodeName, ResourceOp)>,
}

impl PostNotifications {
    /// The notifications that follow a step; none if there is no recipient.
    pub fn new(
        unit: WorkUnitId,
        step: &ResourceOp,
        recipients: impl Iterator<Item = (NodeName, ResourceOp)>,
    ) -> Option<Self> {
        let shared_variables = step.meta.iter().filter(|(name, _)| name.starts_with(NOTIFY_PREFIX));
        let shared_variables: Params = shared_variables.cloned().collect();
        let recipients = recipients.map(|(node, mut op)| {
            op.meta.retain(|pair| !shared_variables.contains(pair));
            // Notifications are not recorded, so they need no digests.
            op.digests = Digests::default();
            (node, op)
        });
        let recipients: Vec<_> = recipients.collect();
        (!recipients.is_empty()).then_some(Self { unit, shared_variables, recipients })
    }

    /// Each notification, with the shared variables restored.
    pub fn iter(&self) -> impl Iterator<Item = (&NodeName, ResourceOp)> {
        self.recipients.iter().map(|(node, op)| {
            let mut op = op.clone();
            op.meta.extend(self.shared_variables.iter().cloned());
            (node, op)
        })
    }

    /// Keeps the notifications that satisfy `predicate`. Returns whether any remain.
    pub fn retain(&mut self, predicate: impl Fn(&NodeName, &ResourceOp) -> bool) -> bool {
        self.recipients.retain(|(node, op)| predicate(node, op));
        !self.recipients.is_empty()
    }
}
