//! The cluster's feature level.

use rota_ids::NodeName;

use super::{ApplyError, ClusterState};
use crate::protocol::level::{ATTRIBUTE, STAYS, VALIDATED};

impl ClusterState {
    /// The level that a member has announced.
    pub fn level_of(&self, name: &NodeName) -> u32 {
        let said = self.private.get(name).and_then(|known| known.get(ATTRIBUTE));
        said.and_then(|level| level.parse().ok()).unwrap_or(0)
    }

    /// The level in effect: the recorded one or, before [`STAYS`] is reached, the lowest that the members have
    /// announced.
    ///
    /// The recorded level never decreases. Otherwise a member that has not announced its level yet would drop the
    /// cluster to level 0, and a host that missed an upgrade would apply entries by older rules than its peers.
    pub fn level(&self) -> u32 {
        if self.reached > 0 { self.reached } else { self.understood() }
    }

    fn understood(&self) -> u32 {
        let names = self.view.members.keys().filter_map(|node| self.name_of(*node));
        names.map(|name| self.level_of(name)).min().unwrap_or(0)
    }

    /// Records the lowest announced level when all nodes are members.
    pub(crate) fn note_level(&mut self) {
        // No member announces a level this high.
        if self.reached >= VALIDATED {
            return;
        }
        let is_whole = self.roster.keys().all(|node| self.view.members.contains_key(node));
        let understood = self.understood();
        if is_whole && understood >= STAYS {
            self.reached = self.reached.max(understood);
        }
    }

    /// Why an entry of this level is refused: an offline node may be unable to read it.
    pub(crate) fn why_not_yet(&self, level: u32) -> Option<ApplyError> {
        let mut nodes = self.roster.values();
        let away = &nodes.find(|node| !self.view.members.contains_key(&node.id))?.name;
        (self.reached < level).then(|| ApplyError::OfflineNodeMayBeOlder { node: away.clone() })
    }

    /// The members with a lower level.
    pub fn older_than(&self, level: u32) -> Vec<&NodeName> {
        if self.reached >= level {
            return Vec::new();
        }
        let names = self.view.members.keys().filter_map(|node| self.name_of(*node));
        names.filter(|name| self.level_of(name) < level).collect()
    }
}
