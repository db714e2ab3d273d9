//! Which of two nodes that have lost contact fences first.

use std::time::Duration;

use rota_cib::options::{FENCING_TURN, FENCING_TURN_MAX};
use rota_cib::zone::Zone;
use rota_fencing::two_node::{CLOUD_SLOT, FenceSlotSchedule, SLOT};
use rota_fencing::{AttemptId, Device, RandomFraction, arp_check};
use rota_types::{NodeId, NodeName, WallTime};

use crate::cib;
use crate::context::Context;
use crate::event::Output;
use crate::fencing::configured;
use crate::state::ClusterState;

/// The turns in which the two nodes may fence each other.
#[derive(Clone, Copy)]
pub(crate) struct Turns {
    pub length: Duration,
    /// Whether the configuration favours this node.
    pub is_preferred: bool,
    pub own: FenceSlotSchedule,
    /// How long after the first turn begins the peer's first turn ends.
    pub peer_first_turn_end: Duration,
}

impl Turns {
    /// Ranks the two nodes. The preferred node is the one that `pcmk_delay_base`
    /// protects, else the one that `priority-fencing-delay` favours, else the one with the lower ID.
    pub(super) fn against(
        peer: NodeId,
        trusted_devices: impl Fn(&NodeName) -> Vec<Device>,
        cx: &Context,
    ) -> Self {
        let own = &cx.config.name;
        let other = cx.state.name_of(peer).unwrap_or(own);
        let protection = |name: &NodeName| {
            let devices = trusted_devices(name).into_iter().filter(|it| it.can_fence(name));
            devices.map(|it| it.delay.for_target(name, RandomFraction(0))).max().unwrap_or_default()
        };
        let priority = rota_scheduler::priority_fencing(&cx.state.cib, cx.now.wall, &cx.zone);
        let weight =
            |name| priority.weights.get(name).copied().filter(|_| !priority.delay.is_zero());
        let by_weight = weight(own).unwrap_or_default().cmp(&weight(other).unwrap_or_default());
        let by_delay = protection(own).cmp(&protection(other));
        let by_id = peer.cmp(&cx.config.me);
        let (is_preferred, owns_even_slots) =
            (by_delay.then(by_weight).then(by_id).is_gt(), by_id.is_gt());
        let length = turn_length(&cx.state, cx.now.wall, &cx.zone);
        let (winner, lead) =
            if is_preferred { (own, by_weight) } else { (other, by_weight.reverse()) };
        let delay =
            protection(winner).max(if lead.is_gt() { priority.delay } else { Duration::ZERO });
        let first = FenceSlotSchedule::preferred(owns_even_slots == is_preferred, length);
        let second =
            FenceSlotSchedule::non_preferred(owns_even_slots != is_preferred, length, delay);
        let (own, theirs) = if is_preferred { (first, second) } else { (second, first) };
        Self { length, is_preferred, own, peer_first_turn_end: theirs.delay() + length }
    }
}

/// The length of a turn. Both nodes must use the same.
pub(crate) fn turn_length(state: &ClusterState, now: WallTime, zone: &Zone) -> Duration {
    let is_cloud = |device: &Device| {
        device.acts_asynchronously()
            && !device.unfences
            && state.roster.values().any(|it| device.can_fence(&it.name))
    };
    let least =
        if configured::devices(state, now, zone).iter().any(is_cloud) { CLOUD_SLOT } else { SLOT };
    cib::typed_property(&state.cib, &FENCING_TURN, now, zone).clamp(least, FENCING_TURN_MAX)
}

/// Starts the ARP reachability check, if it is enabled and no delay selects the survivor.
pub(super) fn start_arp_check(race: AttemptId, peer: NodeId, cx: &mut Context) {
    if !configured::uses_arp_check(&cx.state.cib, cx.now.wall, &cx.zone) {
        return;
    }
    let devices = configured::devices(&cx.state, cx.now.wall, &cx.zone);
    let names = || cx.state.roster.values().map(|member| &member.name);
    let delays =
        |one: &Device| names().any(|name| !one.delay.for_target(name, RandomFraction(0)).is_zero());
    let priority = rota_scheduler::priority_fencing(&cx.state.cib, cx.now.wall, &cx.zone);
    if priority.delay.is_zero()
        && !devices.iter().any(|device| delays(device) || device.acts_asynchronously())
        && let Some(devices) = arp_check::device_addresses(&devices)
    {
        cx.outputs.push(Output::CheckArp { race, peer, devices, grace: cx.timers().grace() });
    }
}
