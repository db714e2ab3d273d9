//! Runs fence devices, on this node or through a peer, and completes the reboots that this node began.

use rota_executor::order::Token;
use rota_fencing::lifecycle::PowerState;
use rota_fencing::{Action, AttemptId, Device, DeviceId, Reply, Wish};
use rota_ids::{NodeId, NodeName, Text};
use rota_replica::{LogIndex, LogStore};

use super::attempts::{Asked, Driven};
use super::configured;
use super::power_on::{Kept, Owed, Seen};
use super::targets::is_up;
use crate::cib;
use crate::context::Context;
use crate::event::Now;
use crate::protocol::message::{DeviceOrder, Message};
use crate::state::ClusterState;
use crate::story::Story;

/// The device operations that this node has requested or executes.
pub(super) struct DeviceRunner {
    requests_to_peers: Asked,
    local_runs: Driven,
    power_ons: Owed,
}

/// The fence devices of the current configuration.
pub(super) fn configured_devices(cx: &Context<impl LogStore>) -> Vec<Device> {
    configured::devices(&cx.state, cx.now.wall, &cx.zone)
}

/// Whether a device is one of several that have to be off together.
fn is_power_supply(state: &ClusterState, target: &NodeName, device: &Text) -> bool {
    !configured::topology(state).stands_alone(target, &DeviceId(device.clone()))
}

impl DeviceRunner {
    pub fn new(saved: Kept, now: Now) -> Self {
        let power_ons = Owed::recalled(saved, now.moment, now.wall);
        Self { requests_to_peers: Asked::default(), local_runs: Driven::default(), power_ons }
    }

    /// Executes a fencer's [`rota_fencing::Effect::Run`], unless its device is no longer configured.
    pub fn run_effect(
        &mut self,
        run: rota_fencing::Effect,
        token: Token,
        is_reboot: bool,
        cx: &mut Context<impl LogStore>,
    ) {
        let rota_fencing::Effect::Run { attempt, executor, device, action, target, plug, timeout } =
            run
        else {
            return;
        };
        let Some(device) = configured_devices(cx).into_iter().find(|it| it.id == device) else {
            return;
        };
        let request = DeviceOrder {
            attempt,
            token,
            then_on: action == Action::Off && device.switches_on_again() && is_reboot,
            device: device.id.0,
            agent: device.agent,
            params: device.params,
            action,
            plug,
            timeout_ms: u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX),
            target,
        };
        self.run_on(executor, Box::new(request), cx);
    }

    /// Asks a device, from this node, for the power status of a target.
    pub fn query_power(
        &mut self,
        attempt: AttemptId,
        device: Device,
        (target, plug): (NodeName, Text),
        cx: &mut Context<impl LogStore>,
    ) {
        let (executor, action, timeout, device) =
            (cx.config.me, Action::Status, device.timeouts.status, device.id);
        let run =
            rota_fencing::Effect::Run { attempt, executor, device, action, target, plug, timeout };
        self.run_effect(run, cx.lowest_token(), false, cx);
    }

    pub fn run_on(
        &mut self,
        executor: NodeId,
        request: Box<DeviceOrder>,
        cx: &mut Context<impl LogStore>,
    ) {
        match executor == cx.config.me {
            true => self.run_here(executor, request, cx),
            false => cx.effects.push(self.requests_to_peers.ask(cx.now, executor, request)),
        }
    }

    pub fn run_here(
        &mut self,
        requester: NodeId,
        mut request: Box<DeviceOrder>,
        cx: &mut Context<impl LogStore>,
    ) {
        // The leader may have sent it before it applied a newer request to stay off.
        request.then_on &=
            cx.state.fence_request(&request.target).is_none_or(|it| it.wish != Wish::Off);
        self.power_ons.take_up();
        self.power_ons.led(&request, cx.now.moment);
        self.local_runs.take(requester, request, &mut cx.effects);
    }

    pub fn cancel(
        &mut self,
        executor: NodeId,
        attempt: AttemptId,
        cx: &mut Context<impl LogStore>,
    ) {
        if executor != cx.config.me {
            self.requests_to_peers.forget(attempt);
            cx.send(executor, Message::CancelDevice { attempt });
        } else if let Some(request) = self.local_runs.take_back(attempt, &mut cx.effects) {
            self.power_ons.called_off(request, cx.now.moment);
            self.update_power_ons(cx);
        }
    }

    /// Takes the reply of a local run, and forwards it if a peer requested the run. Returns whether this node did.
    pub fn run_ended(
        &mut self,
        attempt: AttemptId,
        reply: &Reply,
        cx: &mut Context<impl LogStore>,
    ) -> bool {
        let now = cx.now.moment;
        if self.power_ons.answered(attempt, reply, now) {
            return false;
        }
        let Some((requester, request)) = self.local_runs.ended(attempt, reply) else {
            return false;
        };
        match reply {
            Reply::ProvenOff { .. } => self.power_ons.switched_off(request, now),
            Reply::On => self.power_ons.is_on(&request),
            // A slow BMC may still execute the command after another node has powered the host on.
            Reply::TimedOut { .. } => self.power_ons.called_off(request, now),
            _ => {}
        }
        // The device may have been reconfigured during the operation.
        self.update_power_ons(cx);
        if requester != cx.config.me {
            cx.send(requester, Message::DeviceReplied { attempt, reply: reply.clone() });
        }
        requester == cx.config.me
    }

    pub fn peer_replied(&mut self, attempt: AttemptId) {
        self.requests_to_peers.forget(attempt);
    }

    pub fn member_gone(&mut self, node: NodeId) {
        self.requests_to_peers.node_gone(node);
    }

    pub fn drop_requests_to_peers(&mut self) {
        self.requests_to_peers = Asked::default();
    }

    pub fn resend_requests(&mut self, token: Token, cx: &mut Context<impl LogStore>) {
        self.requests_to_peers.repeat(cx.now, token, &mut cx.effects);
    }

    /// Cancels the power-on of every past and running reboot of a target.
    pub fn keep_off(&mut self, target: &NodeName) {
        self.power_ons.settled(target);
        self.local_runs.stays_off(target);
        self.requests_to_peers.stays_off(target);
    }

    pub fn log_applied(&mut self, index: LogIndex, now: Now) {
        self.power_ons.has_read(index, now.moment);
    }

    /// A snapshot may include requests to keep a host off.
    pub fn snapshot_restored(&mut self, index: LogIndex, cx: &Context<impl LogStore>) {
        self.log_applied(index, cx.now);
        let requested = cx.state.fence_requests().filter(|(_, it)| it.wish == Wish::Off);
        let held = cx.state.power_changes().filter(|(_, power)| *power == PowerState::HeldOff);
        requested
            .map(|it| it.0)
            .chain(held.map(|it| it.0))
            .for_each(|target| self.keep_off(target));
        self.update_power_ons(cx);
    }

    /// Drops the pending power-ons of a host that has joined, except for supplies not confirmed on.
    pub fn node_joined(&mut self, target: &NodeName, state: &ClusterState) {
        self.power_ons.is_back(target, |device| is_power_supply(state, target, device));
    }

    /// Updates pending power-ons to the current device configuration, or drops them. An old address may belong to
    /// another host, and an old password causes a lockout.
    pub fn update_power_ons(&mut self, cx: &Context<impl LogStore>) {
        if self.power_ons.is_empty() {
            return;
        }
        let devices = configured_devices(cx);
        self.power_ons.keep(|request| {
            let is_node = cx.state.node_named(&request.target).is_some();
            let device = devices.iter().find(|it| it.id.0 == request.device);
            let Some(device) = device.filter(|it| it.switches_on_again() && is_node) else {
                return false;
            };
            let Some(plug) = device.targets.plug(&request.target) else { return false };
            (request.agent, request.params) = (device.agent.clone(), device.params.clone());
            request.plug = plug;
            true
        });
    }

    /// Starts the pending power-ons that are due and that no DC will request.
    pub fn start_local_power_ons(&mut self, cx: &mut Context<impl LogStore>) {
        self.log_applied(cx.replica.applied(), cx.now);
        let (state, runs) = (&cx.state, &self.local_runs);
        let target_state = |DeviceOrder { target, device, .. }: &DeviceOrder| Seen {
            is_heard: is_up(target, state, &cx.peers),
            is_to_be_off: state
                .is_to_be_off(target, cib::plans_fence(&state.cib, cx.now.wall, &cx.zone)),
            is_unclean: state.node_named(target).is_some_and(|it| state.is_lost(it.id)),
            is_noted: state.power(target) != PowerState::On,
            is_supply: is_power_supply(state, target, device),
            is_being_shot: runs.shots().any(|it| it.target == *target && it.device != *device),
        };
        let first = AttemptId(u64::from(cx.config.life.start.0) << 32);
        let has_leader = cx.replica.leader().is_some();
        self.power_ons.alone(cx.now.moment, has_leader, target_state, first, &mut cx.effects);
    }

    /// Whether the DC should now request a power-on that the log records. If so, its timer restarts.
    pub fn claim_power_on(&mut self, target: &NodeName, was_done: bool, now: Now) -> bool {
        self.power_ons.is_due(target, was_done, now.moment)
    }

    pub fn delays_shutdown(&mut self, cx: &mut Context<impl LogStore>) -> bool {
        let has_successor = cx.others_keep_quorum();
        let is_reachable = |target: &NodeName| is_up(target, &cx.state, &cx.peers);
        let is_inherited =
            |target: &NodeName| has_successor && cx.state.power(target) != PowerState::On;
        let in_flight = self.local_runs.shots().find(|it| it.then_on).map(|it| &it.target);
        let awaited =
            self.power_ons.stays_for(cx.now.moment, in_flight, is_reachable, is_inherited);
        if let Some((target, false)) = &awaited {
            cx.log(Story::StaysFor { target: target.clone() });
        }
        awaited.is_some()
    }

    pub fn power_ons_to_save(&mut self, cx: &Context<impl LogStore>) -> (&Kept, bool) {
        let has_changed =
            self.power_ons.keep_with(self.local_runs.shots(), cx.replica.applied(), cx.now.wall);
        (self.power_ons.kept(), has_changed)
    }
}
