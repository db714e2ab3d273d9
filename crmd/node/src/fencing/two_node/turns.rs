//! Which of two nodes that have lost contact fences first.

use std::cmp::Ordering;
use std::time::Duration;

use rota_fencing::two_node::{CLOUD_SLOT, FenceSlotSchedule, SLOT};
use rota_fencing::{AttemptId, Device, RandomFraction, arp_check};
use rota_ids::{NodeId, NodeName};
use rota_replica::LogStore;

use crate::context::Context;
use crate::event::Output;
use crate::fencing::configured;
use crate::protocol::level::INSTANCE_TABLE;

/// This node's standing against its peer.
pub(super) struct Preference {
    pub is_preferred: bool,
    /// The time slots in which this node may fence its peer.
    pub schedule: FenceSlotSchedule,
}

/// Ranks the two nodes. The preferred node is the one that `pcmk_delay_base`
/// protects, else the one that `priority-fencing-delay` favours, else the one with the lower ID.
pub(super) fn preference(
    (peer, peer_name): (NodeId, &NodeName),
    was_dc: bool,
    trusted_devices: impl Fn(&NodeName) -> Vec<Device>,
    cx: &Context<impl LogStore>,
) -> Preference {
    let devices_of = |name: &NodeName| {
        let devices = trusted_devices(name).into_iter();
        devices.filter(|device| device.can_fence(name)).collect::<Vec<_>>()
    };
    let protection = |name: &NodeName| {
        let delays =
            devices_of(name).into_iter().map(|it| it.delay.for_target(name, RandomFraction(0)));
        delays.max().unwrap_or_default()
    };
    let own = &cx.config.name;
    let priority = rota_policy::priority_fencing(&cx.state.cib, cx.now.wall, &cx.zone);
    let weight = |name| priority.weights.get(name).copied().filter(|_| !priority.delay.is_zero());
    let by_weight = weight(own).unwrap_or_default().cmp(&weight(peer_name).unwrap_or_default());
    let by_delay = protection(own).cmp(&protection(peer_name));
    let (is_preferred, owns_even_slots) = if cx.state.feature_level() >= INSTANCE_TABLE {
        let by_id = peer.cmp(&cx.config.me);
        (by_delay.then(by_weight).then(by_id).is_gt(), by_id.is_gt())
    } else {
        // Earlier releases break the tie in favour of the last DC, which then uses the first slot.
        let is_first = by_delay.is_gt() || by_delay.is_eq() && by_weight.is_ge() && was_dc;
        (is_first, is_first)
    };
    let has_cloud_agent =
        [own, peer_name].into_iter().flat_map(devices_of).any(|it| it.acts_asynchronously());
    let slot = if has_cloud_agent { CLOUD_SLOT } else { SLOT };
    let by_priority = if by_weight == Ordering::Less { priority.delay } else { Duration::ZERO };
    let schedule = match is_preferred {
        true => FenceSlotSchedule::preferred(owns_even_slots, slot),
        false => FenceSlotSchedule::non_preferred(
            owns_even_slots,
            slot,
            protection(peer_name).max(by_priority),
        ),
    };
    Preference { is_preferred, schedule }
}

/// Starts the ARP reachability check, if it is enabled and no delay selects the survivor.
pub(super) fn start_arp_check(race: AttemptId, peer: NodeId, cx: &mut Context<impl LogStore>) {
    if !configured::uses_arp_check(&cx.state.cib, cx.now.wall, &cx.zone) {
        return;
    }
    let devices = configured::devices(&cx.state, cx.now.wall, &cx.zone);
    let names = || cx.state.roster.values().map(|member| &member.name);
    let delays =
        |one: &Device| names().any(|name| !one.delay.for_target(name, RandomFraction(0)).is_zero());
    let priority = rota_policy::priority_fencing(&cx.state.cib, cx.now.wall, &cx.zone);
    if priority.delay.is_zero()
        && !devices.iter().any(|device| delays(device) || device.acts_asynchronously())
        && let Some(devices) = arp_check::device_addresses(&devices)
    {
        cx.outputs.push(Output::CheckArp { race, peer, devices, grace: cx.timers().grace() });
    }
}
