//! Reports the limits on fencing that are not in the CIB, which clients need to explain or predict a transition.

use rota_scheduler::InstanceStatus;
use rota_status::{SchedulerContext, SchedulerContextSource};
use rota_types::{Text, strip_instance_suffix};

use crate::status_snapshot::StatusSnapshot;

impl SchedulerContextSource for StatusSnapshot {
    /// Derives the restrictions on fencing from the Raft log, as any member can. Only the DC also knows which nodes
    /// have just become unreachable.
    fn scheduler_context(&self) -> SchedulerContext {
        let (state, votes) = (&self.state, self.voters.len());
        let online_voters =
            || self.voters.iter().filter(|node| state.view.members.contains_key(node));
        // With exactly two voters, neither is needed for quorum, because one can continue alone.
        let is_tight = votes != 2 && online_voters().count() <= votes / 2 + 1;
        let needed = online_voters().filter(|_| is_tight).filter_map(|node| state.name_of(*node));
        let needed = needed.map(|name| name.0.clone()).collect();
        // The configuration is already filtered to what the client may see.
        let is_visible =
            |id: &Text| state.cib.config.top_level_resource(strip_instance_suffix(id)).is_some();
        let mut left_running = state.resources_left_running();
        left_running.values_mut().for_each(|left| left.retain(|one| is_visible(&one.id)));
        let probe_due =
            state.instances_needing_probe().into_iter().filter(|(id, _)| is_visible(id)).collect();
        let mut held_promotions = self.held_promotions.clone();
        held_promotions.retain(|id, _| is_visible(id));
        SchedulerContext {
            held_promotions,
            fencing_exemptions: state.fencing_exemptions(),
            needed,
            left_running,
            probe_due,
            observed: None,
        }
    }
}

/// The reason and remedy for an instance that is blocked because its failed stop has already caused a fencing.
pub(super) fn fencing_skipped_reason(
    context: &SchedulerContext,
    instance: &InstanceStatus,
) -> Option<Text> {
    let node = context.spared_node(&instance.id, &instance.nodes).filter(|_| instance.failed)?;
    Some(Text::from(format!(
        "its stop has failed, and {node} is not fenced for that, because this resource has already caused a \
         fencing -> rota resource cleanup {} node={node}",
        strip_instance_suffix(&instance.id)
    )))
}
