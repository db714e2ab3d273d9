//! Reports the limits on fencing that are not in the CIB, which clients need to explain or predict a transition.

use rota_ids::{Text, leaf};
use rota_policy::Running;
use rota_status::{Restraint, SchedulerContextSource};

use crate::sight::Sight;

impl SchedulerContextSource for Sight {
    /// The limits as any member derives them from the log. The DC also knows which nodes have just become unreachable.
    fn scheduler_context(&self) -> Restraint {
        let (state, votes) = (&self.state, self.voters.len());
        let there = || self.voters.iter().filter(|node| state.view.members.contains_key(node));
        // One of two voters can continue alone.
        let is_tight = votes != 2 && there().count() <= votes / 2 + 1;
        let needed = there().filter(|_| is_tight).filter_map(|node| state.name_of(*node));
        let needed = needed.map(|name| name.0.clone()).collect();
        // The configuration is already filtered to what the client may see.
        let is_seen = |id: &Text| state.cib.config.resource_holding(leaf(id)).is_some();
        let mut left_behind = state.left_running();
        left_behind.values_mut().for_each(|left| left.retain(|one| is_seen(&one.id)));
        let doubted = state.doubted().into_iter().filter(|(id, _)| is_seen(id)).collect();
        Restraint { spared: state.spared(), needed, left_behind, doubted, observed: None }
    }
}

/// The reason and remedy for an instance that is blocked because its failed stop has already caused a fencing.
pub(super) fn spared_reason(restraint: &Restraint, instance: &Running) -> Option<Text> {
    let node = restraint.spared_node(&instance.id, &instance.nodes).filter(|_| instance.failed)?;
    Some(Text::from(format!(
        "its stop has failed, and {node} is not fenced for that, because this resource has already caused a \
         fencing -> rota resource cleanup {} node={node}",
        leaf(&instance.id)
    )))
}
