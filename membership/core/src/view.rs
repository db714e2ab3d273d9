//! Committed memberships and the differences between them.

use std::collections::BTreeMap;

use rota_types::{Incarnation, NodeId, ViewId};
use serde::{Deserialize, Serialize};

/// A membership, which takes effect identically on all nodes when the Raft log commits it.
///
/// In Totem's terms, the id is the ring id, and log order provides agreed delivery: between two views, all members see
/// the same changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct View {
    /// The membership's ID, which increases by one with each new membership.
    pub id: ViewId,
    /// The members with their incarnations.
    pub members: BTreeMap<NodeId, Incarnation>,
    /// The nodes that left gracefully and have not rejoined.
    pub left: BTreeMap<NodeId, Incarnation>,
}

/// The difference between two successive memberships. Each list is ordered by node ID.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ViewChange {
    /// New members, and members whose host rebooted.
    pub joined: Vec<(NodeId, Incarnation)>,
    /// Members whose daemon was restarted within the same boot; their resources still run.
    pub restarted: Vec<(NodeId, Incarnation)>,
    /// Incarnations that ended without a graceful leave. They are unclean until fenced.
    ///
    /// A rebooted host appears here with its old incarnation and in `joined` with the new one.
    pub lost: Vec<(NodeId, Incarnation)>,
    /// Incarnations that left gracefully.
    pub left: Vec<(NodeId, Incarnation)>,
}

impl View {
    /// The next membership, consisting of `members`. The nodes in `graceful_leaves` left gracefully.
    ///
    /// Nodes that left earlier stay listed until they rejoin.
    pub fn next(
        &self,
        members: BTreeMap<NodeId, Incarnation>,
        graceful_leaves: &BTreeMap<NodeId, Incarnation>,
    ) -> Self {
        let mut left = self.left.clone();
        left.extend(graceful_leaves.iter().map(|(&node, &incarnation)| (node, incarnation)));
        left.retain(|node, _| !members.contains_key(node));
        Self { id: ViewId(self.id.0.saturating_add(1)), members, left }
    }

    /// How the membership `new` differs from this one.
    pub fn diff(&self, new: &Self) -> ViewChange {
        let mut change = ViewChange::default();
        for (&node, &incarnation) in &new.members {
            match self.members.get(&node) {
                Some(&old) if old == incarnation => {}
                Some(&old) if old.boot == incarnation.boot => {
                    change.restarted.push((node, incarnation))
                }
                Some(_) | None => change.joined.push((node, incarnation)),
            }
        }
        for (&node, &old) in &self.members {
            match new.members.get(&node) {
                Some(incarnation) if incarnation.boot == old.boot => {}
                Some(_) => change.lost.push((node, old)),
                None if new.left.get(&node) == Some(&old) => change.left.push((node, old)),
                None => change.lost.push((node, old)),
            }
        }
        change
    }
}

#[cfg(test)]
mod tests {
    use rota_types::{BootId, StartId};

    use super::*;

    fn make_incarnation(boot: u64, start: u32) -> Incarnation {
        Incarnation { boot: BootId(boot), start: StartId(start) }
    }

    fn members(entries: &[(u32, Incarnation)]) -> BTreeMap<NodeId, Incarnation> {
        entries.iter().map(|&(node, incarnation)| (NodeId(node), incarnation)).collect()
    }

    #[test]
    fn view_change_classifies_joins_restarts_losses_and_leaves() {
        let old = View::default().next(
            members(&[
                (1, make_incarnation(1, 1)),
                (2, make_incarnation(2, 1)),
                (3, make_incarnation(3, 1)),
                (4, make_incarnation(4, 1)),
                (5, make_incarnation(5, 1)),
            ]),
            &BTreeMap::new(),
        );
        let new = old.next(
            members(&[
                (1, make_incarnation(1, 1)),
                (2, make_incarnation(2, 2)),
                (3, make_incarnation(33, 1)),
                (6, make_incarnation(6, 1)),
            ]),
            &members(&[(4, make_incarnation(4, 1))]),
        );
        assert_eq!(
            old.diff(&new),
            ViewChange {
                joined: vec![
                    (NodeId(3), make_incarnation(33, 1)),
                    (NodeId(6), make_incarnation(6, 1))
                ],
                restarted: vec![(NodeId(2), make_incarnation(2, 2))],
                lost: vec![
                    (NodeId(3), make_incarnation(3, 1)),
                    (NodeId(5), make_incarnation(5, 1))
                ],
                left: vec![(NodeId(4), make_incarnation(4, 1))],
            }
        );
        assert_eq!(new.id, ViewId(2));
    }

    #[test]
    fn graceful_leave_applies_only_to_its_own_incarnation() {
        let old = View::default().next(members(&[(1, make_incarnation(1, 2))]), &BTreeMap::new());
        let new = old.next(BTreeMap::new(), &members(&[(1, make_incarnation(1, 1))]));
        assert_eq!(old.diff(&new).lost, vec![(NodeId(1), make_incarnation(1, 2))]);
        assert_eq!(old.diff(&new).left, vec![]);
    }

    #[test]
    fn rejoined_node_is_removed_from_the_left_list() {
        let gone = View::default().next(BTreeMap::new(), &members(&[(1, make_incarnation(1, 1))]));
        assert_eq!(
            gone.next(members(&[(2, make_incarnation(2, 1))]), &BTreeMap::new()).left.len(),
            1
        );
        let back = gone.next(members(&[(1, make_incarnation(7, 1))]), &BTreeMap::new());
        assert!(back.left.is_empty());
    }
}
