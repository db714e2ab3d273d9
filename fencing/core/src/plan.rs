//! Which devices are tried for a target, in which order.

use rota_ids::NodeName;

use crate::device::DeviceId;
use crate::leg::Surroundings;

/// The levels of one round. Without a topology, each capable device is its own level, and those that another node has
/// verified come first.
pub(crate) fn levels(target: &NodeName, around: &Surroundings<'_>) -> Vec<Vec<DeviceId>> {
    if let Some(mut levels) = around.topology.levels_of(target) {
        // A level with only heuristics cannot fence.
        levels.retain(|level| !level.iter().all(|device| around.only_permits(device)));
        return levels;
    }
    let mut able: Vec<_> = around.devices.iter().filter(|device| device.fences(target)).collect();
    // Stable: the configured order decides among equals.
    able.sort_by_key(|device| !around.reached_by_another(&device.id, target));
    able.into_iter().map(|device| vec![device.id.clone()]).collect()
}
