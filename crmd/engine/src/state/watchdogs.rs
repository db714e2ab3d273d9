//! The replicated state of the watchdogs (see [`crate::protocol::watchdog`]).

use std::collections::BTreeMap;

use rota_fencing::lifecycle::NodeState;
use rota_fencing::{Proof, Verdict};
use rota_membership::View;
use rota_types::{BootId, Incarnation, NodeId, Text, ViewId};
use serde::{Deserialize, Serialize};

use super::ApplyError;
use crate::protocol::watchdog::{ArmedWatchdogRecord, WatchdogReport};

/// The reported state of all watchdogs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Watchdogs {
    /// The armed watchdogs, which the cluster relies on for fencing.
    pub armed: BTreeMap<NodeId, ArmedWatchdogRecord>,
    /// For each member whose watchdog is unusable, the reason.
    pub unusable: BTreeMap<NodeId, Text>,
}

impl Watchdogs {
    pub(super) fn is_empty(&self) -> bool {
        self.armed.is_empty() && self.unusable.is_empty()
    }

    /// The watchdog of this boot of a node, if it is armed.
    pub fn armed_in_boot(&self, node: NodeId, boot: BootId) -> Option<ArmedWatchdogRecord> {
        self.armed.get(&node).copied().filter(|armed| armed.boot == boot)
    }

    /// Applies a watchdog change that was committed in this membership.
    pub(super) fn apply(
        &mut self,
        node: NodeId,
        boot: BootId,
        change: &WatchdogReport,
        view: ViewId,
    ) {
        let Self { armed, unusable } = self;
        let before = armed.remove(&node);
        unusable.remove(&node);
        let new = match change {
            WatchdogReport::Armed(timeout_s) => Some(ArmedWatchdogRecord {
                boot,
                timeout_s: *timeout_s,
                leases_denied_since: None,
                is_reset_pending: false,
                driver: None,
            }),
            WatchdogReport::Doomed => {
                let leases_denied_since = Some(view);
                before.map(|armed| ArmedWatchdogRecord {
                    leases_denied_since,
                    is_reset_pending: true,
                    ..armed
                })
            }
            WatchdogReport::Unusable(reason) => {
                unusable.insert(node, reason.clone());
                None
            }
            WatchdogReport::Off => None,
        };
        armed.extend(new.map(|new| (node, new)));
        debug_assert!(!(armed.contains_key(&node) && unusable.contains_key(&node)));
    }

    /// Updates the watchdogs for a new membership. Lost nodes get no leases, returned ones do, and a node that has left
    /// or rebooted must report its watchdog again.
    pub(crate) fn on_membership(&mut self, view: &View, unclean: &BTreeMap<NodeId, Incarnation>) {
        self.unusable.retain(|node, _| view.members.contains_key(node));
        self.armed.retain(|node, armed| {
            let member = view.members.get(node);
            if member.is_none() {
                armed.leases_denied_since.get_or_insert(view.id);
            } else if !armed.is_reset_pending {
                armed.leases_denied_since = None;
            }
            member
                .or_else(|| unclean.get(node))
                .is_some_and(|incarnation| incarnation.boot == armed.boot)
        });
    }

    pub(super) fn remove_node(&mut self, node: NodeId) {
        self.armed.remove(&node);
    }

    /// Validates a watchdog fencing result: the node must be lost, and must have had no lease during the whole wait.
    pub(crate) fn check_verdict(
        &self,
        node: NodeId,
        node_state: NodeState,
        verdict: &Verdict,
    ) -> Result<(), ApplyError> {
        let Proof::Watchdog { since, .. } = verdict.proof else { return Ok(()) };
        let lost =
            node_state.lost().filter(|incarnation| Some(*incarnation) == verdict.incarnation);
        let armed = lost.and_then(|incarnation| self.armed_in_boot(node, incarnation.boot));
        match armed.and_then(|armed| armed.leases_denied_since) == Some(since) {
            true => Ok(()),
            false => Err(ApplyError::WatchdogWaitInterrupted),
        }
    }
}
