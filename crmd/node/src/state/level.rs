//! The cluster's feature level.

use rota_ids::{NodeName, Text};

use super::ClusterState;
use crate::protocol::level::{ATTRIBUTE, STAYS, VALIDATED};

impl ClusterState {
    /// What a member has said that it understands.
    pub fn level_of(&self, name: &NodeName) -> u32 {
        let said = self.private.get(name).and_then(|known| known.get(ATTRIBUTE));
        said.and_then(|level| level.parse().ok()).unwrap_or(0)
    }

    /// What the cluster does: what all nodes have understood together, or till that has been [`STAYS`] what all
    /// members understand.
    ///
    /// It never goes back. A member that has just come has not said what it understands, and for that moment all
    /// went by the rules of the first day; and a host that was away while the others were upgraded read their
    /// entries by older rules than they had.
    pub fn level(&self) -> u32 {
        if self.reached > 0 { self.reached } else { self.understood() }
    }

    fn understood(&self) -> u32 {
        let names = self.view.members.keys().filter_map(|node| self.name_of(*node));
        names.map(|name| self.level_of(name)).min().unwrap_or(0)
    }

    /// Takes down what all nodes understand, when all are here.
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

    /// Why nothing of this level can be done now: who is away may have a program that could not read of it.
    pub(crate) fn why_not_yet(&self, level: u32) -> Option<Text> {
        let mut nodes = self.roster.values();
        let away = &nodes.find(|node| !self.view.members.contains_key(&node.id))?.name;
        (self.reached < level).then(|| {
            Text::from(format!(
                "{away} is offline, and may run an older release that does not support this: upgrade and start it \
                 first, or remove it with 'rota cluster node remove {away}'"
            ))
        })
    }

    /// Members that understand less than this.
    pub fn older_than(&self, level: u32) -> Vec<&NodeName> {
        if self.reached >= level {
            return Vec::new();
        }
        let names = self.view.members.keys().filter_map(|node| self.name_of(*node));
        names.filter(|name| self.level_of(name) < level).collect()
    }
}
