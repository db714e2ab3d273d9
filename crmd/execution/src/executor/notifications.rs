//! The post-notifications of a clone action.
//!
//! Post-notifications are stored in the Raft log with the action and its result, so a later DC can still send them.

use crate::transition::{Digests, Params, ResourceOp, UnitId};
use rota_types::{NodeName, Term};
use serde::{Deserialize, Serialize};

/// The prefix of the notification variables that all instances of a clone share.
const NOTIFY_PREFIX: &str = "CRM_meta_notify_";

/// Identifies a unit of work in a transition, uniquely across all transitions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkUnitId {
    /// The Raft term of the DC that computed the transition.
    pub term: Term,
    /// The transition's number within the Raft term.
    pub transition: u64,
    /// The work unit's number within the transition.
    pub unit: UnitId,
}

/// The notifications to send after an action on a clone instance.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PostNotifications {
    /// The transition's unit of work after which the notifications are sent.
    pub unit: WorkUnitId,
    /// The `CRM_meta_notify_*` variables that all of the notifications share.
    #[serde(rename = "lists")]
    shared_variables: Params,
    /// Each notification's node and operation, without the shared variables.
    #[serde(rename = "told")]
    recipients: Vec<(NodeName, ResourceOp)>,
}

impl PostNotifications {
    /// Builds the post-notifications for the action `step`; `None` if there are no recipients.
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
