//! Which devices are tried for a target, in which order.

use rota_types::NodeName;

use crate::device::DeviceId;
use crate::device_task::JobContext;

/// The fencing levels to try for `target`, in order. Without a topology, each capable device is its own level, and
/// those that another node has verified come first.
pub(crate) fn levels_for_target(target: &NodeName, context: &JobContext<'_>) -> Vec<Vec<DeviceId>> {
    if let Some(mut levels) = context.topology.levels_of(target) {
        levels.retain(|level| !level.iter().all(|device| context.is_auxiliary(device)));
        return levels;
    }
    let mut eligible: Vec<_> =
        context.devices.iter().filter(|device| device.can_fence(target)).collect();
    // The sort is stable, so ties keep the configured order.
    eligible.sort_by_key(|device| !context.is_verified_by_peer(&device.id, target));
    eligible.into_iter().map(|device| vec![device.id.clone()]).collect()
}
