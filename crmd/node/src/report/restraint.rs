//! Reports the limits on fencing that are not in the CIB, which clients need to explain or predict a transition.

use rota_ids::{NodeName, Text, leaf};
use rota_policy::Running;

pub use crate::planner::Restraint;
use crate::sight::Sight;

/// The prefix of the reason for an instance whose node is spared from fencing.
pub(super) const SPARED: &str = "its stop has failed";

impl Restraint {
    /// The limits as any member derives them from the log. The DC also knows which nodes have just become unreachable.
    pub fn of(sight: &Sight) -> Self {
        let (state, votes) = (&sight.state, sight.voters.len());
        let there = || sight.voters.iter().filter(|node| state.view.members.contains_key(node));
        // One of two voters can continue alone.
        let is_tight = votes != 2 && there().count() <= votes / 2 + 1;
        let needed = there().filter(|_| is_tight).filter_map(|node| state.name_of(*node));
        let needed = needed.map(|name| name.0.clone()).collect();
        // The configuration is already filtered to what the client may see.
        let is_seen = |id: &Text| state.cib.config.resource_holding(leaf(id)).is_some();
        let mut left_behind = state.left_running();
        left_behind.values_mut().for_each(|left| left.retain(|one| is_seen(&one.id)));
        let doubted = state.doubted().into_iter().filter(|(id, _)| is_seen(id)).collect();
        Self { spared: state.spared(), needed, left_behind, doubted, observed: None }
    }

    /// The reason and remedy for an instance that is blocked because its failed stop has already caused a fencing.
    pub(super) fn blocks(&self, found: &Running) -> Option<Text> {
        let id = leaf(&found.id);
        let is_it = |(resource, node): &&(Text, NodeName)| {
            (*resource == found.id || resource == id) && found.nodes.contains(node)
        };
        let (_, node) = self.spared.iter().find(is_it).filter(|_| found.failed)?;
        Some(Text::from(format!(
            "{SPARED}, and {node} is not fenced for that, because this resource has already caused a fencing -> rota \
             resource cleanup {id} node={node}"
        )))
    }
}
