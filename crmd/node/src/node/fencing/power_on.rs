//! Powers on the hosts whose reboot was left incomplete.

use rota_fencing::lifecycle::PowerState;
use rota_fencing::{AttemptId, DeviceId, Request, RequestDelay, Wish};
use rota_ids::{NodeName, Text, WallTime};
use rota_replica::LogStore;

use crate::cib;
use crate::event::{Effect, Now};
use crate::fencing::{Seen, configured};
use crate::limits::ON_AGAIN_WITHIN_S;
use crate::membership::views::Neighbours;
use crate::protocol::message::DeviceOrder;
use crate::state::ClusterState;
use crate::story::Story;

use crate::node::Node;

/// Whether a device is one of several that have to be off together.
fn is_supply(state: &ClusterState, target: &NodeName, device: &Text) -> bool {
    !configured::topology(state).stands_alone(target, &DeviceId(device.clone()))
}

/// Whether a member sends heartbeats, or a remote node has a session.
fn is_up(target: &NodeName, state: &ClusterState, neighbours: &Neighbours) -> bool {
    match state.remote_named(target) {
        Some(remote) => state.is_online(remote.node.id),
        None => state.node_named(target).is_some_and(|member| neighbours.talks(member.id)),
    }
}

impl<S: LogStore> Node<S> {
    /// Updates pending power-ons to the current device configuration, or drops them. An old address may belong to
    /// another host, and an old password causes a lockout.
    pub(in crate::node) fn owe_by_the_devices_of_now(&mut self, now: Now) {
        if self.fencing.power_on.is_empty() {
            return;
        }
        let (state, devices) =
            (&self.state, configured::devices(&self.state, now.wall, &self.zone));
        self.fencing.power_on.keep(|order| {
            let device = devices.iter().find(|known| known.id.0 == order.device);
            let device = device.filter(|device| device.switches_on_again());
            let Some(device) = device.filter(|_| state.node_named(&order.target).is_some()) else {
                return false;
            };
            let Some(plug) = device.targets.plug(&order.target) else { return false };
            (order.agent, order.params) = (device.agent.clone(), device.params.clone());
            order.plug = plug;
            true
        });
    }

    /// Updates pending power-ons after a snapshot, which may include requests to keep a host off.
    pub(in crate::node) fn owe_by_the_snapshot(&mut self, now: Now) {
        let asked = self.state.fence_requests().filter(|(_, asked)| asked.wish == Wish::Off);
        let held = self.state.power_changes().filter(|(_, power)| *power == PowerState::HeldOff);
        let off = asked.map(|(target, _)| target).chain(held.map(|(target, _)| target));
        for target in off.cloned().collect::<Vec<_>>() {
            self.leave_off(&target);
        }
        self.owe_by_the_devices_of_now(now);
    }

    /// Drops the pending power-ons of a host that has joined, except for supplies not confirmed on.
    pub(in crate::node) fn owe_for_one_that_is_back(&mut self, target: &NodeName) {
        self.fencing.power_on.is_back(target, |device| is_supply(&self.state, target, device));
    }

    /// Whether this node has to delay its shutdown, because no other node would power a fenced host on.
    pub(in crate::node) fn waits_for_fence_device(&mut self, now: Now) -> bool {
        let (state, neighbours, has_successor) =
            (&self.state, &self.neighbours, self.can_be_spared());
        let is_reachable = |target: &NodeName| is_up(target, state, neighbours);
        let is_inherited =
            |target: &NodeName| has_successor && state.power(target) != PowerState::On;
        let in_flight = self.fencing.executing.shots().find(|order| order.then_on);
        let in_flight = in_flight.map(|order| &order.target);
        let stays =
            self.fencing.power_on.stays_for(now.moment, in_flight, is_reachable, is_inherited);
        if let Some((target, false)) = &stays {
            self.todo.push(Effect::Tale(Story::StaysFor { target: target.clone() }));
        }
        stays.is_some()
    }

    /// Starts the pending power-ons that are due.
    pub(in crate::node) fn switch_on_what_is_owed(&mut self, now: Now) {
        let first = AttemptId(u64::from(self.config.life.start.0) << 32);
        let (state, neighbours, zone) = (&self.state, &self.neighbours, &self.zone);
        let driven = &self.fencing.executing;
        let look = |DeviceOrder { target, device, .. }: &DeviceOrder| Seen {
            is_heard: is_up(target, state, neighbours),
            is_to_be_off: state.is_to_be_off(target, cib::plans_fence(&state.cib, now.wall, zone)),
            is_unclean: state.node_named(target).is_some_and(|m| state.is_lost(m.id)),
            is_noted: state.power(target) != PowerState::On,
            is_supply: is_supply(state, target, device),
            is_being_shot: driven.shots().any(|one| one.target == *target && one.device != *device),
        };
        self.fencing.power_on.has_read(self.replica.applied(), now.moment);
        let is_led = self.replica.leader().is_some();
        self.fencing.power_on.alone(now.moment, is_led, look, first, &mut self.todo);
        if self.controller.is_none() {
            return;
        }
        // Repeat only a recent power-on: later, the host may be off for maintenance.
        let is_new =
            |at: WallTime| (0..=ON_AGAIN_WITHIN_S).contains(&now.wall.0.saturating_sub(at.0));
        let owed = self.state.power_changes().filter_map(|(target, power)| match power {
            PowerState::OnOwed => Some((target.clone(), false)),
            PowerState::Booting(at) if is_new(at) => Some((target.clone(), true)),
            PowerState::On | PowerState::Booting(_) | PowerState::HeldOff => None,
        });
        let owed: Vec<(NodeName, bool)> = owed.collect();
        for (target, was_done) in owed {
            let is_heard = is_up(&target, &self.state, &self.neighbours);
            let is_at_it = self.fencing.fencer.jobs().any(|job| *job.target == target);
            if is_heard || is_at_it || !self.fencing.power_on.is_due(&target, was_done, now.moment)
            {
                continue;
            }
            let request = Request {
                target,
                incarnation: None,
                wish: Wish::On,
                delay: RequestDelay::Skip,
                anew: false,
                requested_by: self.config.name.0.clone(),
                why: "it was powered off for a reboot, and has not been powered on again".into(),
            };
            self.fence_with(now, request);
        }
    }
}
