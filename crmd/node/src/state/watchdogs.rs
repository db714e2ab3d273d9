//! The replicated state of the watchdogs (see [`crate::protocol::watchdog`]).

use std::collections::BTreeMap;

use rota_fencing::{Proof, Verdict};
use rota_ids::{BootId, NodeId, NodeName, Text};
use serde::{Deserialize, Serialize};

use super::{ApplyError, ClusterState};
use crate::protocol::watchdog::{Armed, Word};

/// The reported state of all watchdogs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Watchdogs {
    /// Those that the cluster counts on.
    pub armed: BTreeMap<NodeId, Armed>,
    /// Why those of members cannot be used.
    pub unusable: BTreeMap<NodeId, Text>,
}

impl Watchdogs {
    pub(super) fn is_empty(&self) -> bool {
        self.armed.is_empty() && self.unusable.is_empty()
    }

    /// The watchdog of this boot of a node, if it is armed.
    pub fn of(&self, node: NodeId, boot: BootId) -> Option<Armed> {
        self.armed.get(&node).copied().filter(|armed| armed.boot == boot)
    }
}

impl ClusterState {
    /// The armed watchdog of the node of this name.
    pub fn watchdog_of(&self, name: &NodeName) -> Option<Armed> {
        self.watchdogs.armed.get(&self.node_named(name)?.id).copied()
    }

    /// Whether this boot of a node may feed its watchdog now.
    pub(crate) fn may_feed(&self, node: NodeId, boot: BootId) -> bool {
        self.view.members.get(&node).is_some_and(|life| life.boot == boot)
            && !self.has_ended(node, boot)
            && !self.watchdogs.of(node, boot).is_some_and(|armed| armed.is_doomed)
    }

    /// Applies a watchdog change. A node that gets no leases cannot change it, because others are waiting for its
    /// timeout.
    pub(super) fn watchdog_word(&mut self, node: NodeId, boot: BootId, word: &Word) {
        if !self.may_feed(node, boot) {
            return;
        }
        let Watchdogs { armed, unusable } = &mut self.watchdogs;
        let before = armed.remove(&node);
        unusable.remove(&node);
        let new = match word {
            Word::Armed(timeout_s) => {
                Some(Armed { boot, timeout_s: *timeout_s, starves_since: None, is_doomed: false })
            }
            Word::Doomed => {
                let starves_since = Some(self.view.id);
                before.map(|armed| Armed { starves_since, is_doomed: true, ..armed })
            }
            Word::Unusable(why) => {
                unusable.insert(node, why.clone());
                None
            }
            Word::Off => None,
        };
        armed.extend(new.map(|new| (node, new)));
    }

    /// Updates the watchdogs for a new membership. Lost nodes get no leases, returned ones do, and a node that has left
    /// or rebooted must report its watchdog again.
    pub(super) fn note_who_starves(&mut self) {
        let (view, unclean) = (&self.view, BTreeMap::from_iter(self.lost_nodes()));
        self.watchdogs.unusable.retain(|node, _| view.members.contains_key(node));
        self.watchdogs.armed.retain(|node, armed| {
            let member = view.members.get(node);
            if member.is_none() {
                armed.starves_since.get_or_insert(view.id);
            } else if !armed.is_doomed {
                armed.starves_since = None;
            }
            member.or_else(|| unclean.get(node)).is_some_and(|life| life.boot == armed.boot)
        });
    }

    /// Checks a watchdog verdict: the node must be lost, and must have had no lease during the whole wait.
    pub(super) fn check_wait(&self, node: NodeId, verdict: &Verdict) -> Result<(), ApplyError> {
        let Proof::Watchdog { since, .. } = verdict.proof else { return Ok(()) };
        let lost = self.node_state(node).lost().filter(|life| Some(*life) == verdict.incarnation);
        let armed = lost.and_then(|life| self.watchdogs.of(node, life.boot));
        match armed.and_then(|armed| armed.starves_since) == Some(since) {
            true => Ok(()),
            false => Err(ApplyError::WatchdogWaitInterrupted),
        }
    }
}
