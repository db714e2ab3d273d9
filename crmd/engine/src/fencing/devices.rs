//! Runs fence devices, on this node or through a peer, and completes the reboots that this node began.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_execution::executor::action_request::FencingToken;
use rota_fencing::lifecycle::PowerState;
use rota_fencing::{Action, AttemptId, Device, DeviceId, DeviceProof, FenceGoal, Reply};
use rota_raft::LogIndex;
use rota_types::{Incarnation, Moment, NodeId, NodeName, Text};

use super::configured;
use super::device_requests::{LocalDeviceRuns, OutgoingRequests};
use super::power_on::{PendingPowerOns, SavedPowerOns, TargetState};
use super::readings::Readings;
use super::results::lacks_majority;
use super::targets::is_up;
use crate::cib;
use crate::context::Context;
use crate::event::Now;
use crate::log_event::LogEvent;
use crate::protocol::entry::Entry;
use crate::protocol::message::{FenceDeviceRequest, Message};
use crate::replica_health::ReplicaHealth;
use crate::state::ClusterState;

/// A target, its incarnation, and a device's confirmation that it is off.
pub(super) type PowerOff = (NodeName, Incarnation, DeviceProof);

/// How much longer than the failure detection time a confirmed power-off is reported to peers.
const POWER_OFF_VALIDITY: Duration = Duration::from_secs(15);

/// The device operations that this node has requested or executes.
pub(super) struct DeviceRunner {
    requests_to_peers: OutgoingRequests,
    local_runs: LocalDeviceRuns,
    pub readings: Readings,
    power_ons: PendingPowerOns,
    /// The confirmed power-offs of members, and when they were confirmed.
    power_offs: Vec<(Moment, PowerOff)>,
    /// The running members that this node is powering off: when that began, and when it times out.
    timed_power_offs: BTreeMap<NodeId, (Moment, Moment)>,
}

/// The fence devices of the current configuration.
pub(super) fn configured_devices(cx: &Context) -> Vec<Device> {
    configured::devices(&cx.state, cx.now.wall, &cx.zone)
}

/// Whether `device` controls one of the target's redundant power supplies, which must all be off together.
fn is_power_supply(state: &ClusterState, target: &NodeName, device: &Text) -> bool {
    !configured::topology(state).is_sole_device(target, &DeviceId(device.clone()))
}

pub(super) fn is_sending_heartbeats(node: NodeId, cx: &Context) -> bool {
    cx.peers.is_reachable(node) && cx.peers.suspicion_of(node).is_none()
}

impl DeviceRunner {
    pub fn new(saved: SavedPowerOns, now: Now) -> Self {
        let power_ons = PendingPowerOns::from_saved(saved, now.moment, now.wall);
        Self {
            requests_to_peers: OutgoingRequests::default(),
            local_runs: LocalDeviceRuns::default(),
            readings: Readings::default(),
            power_ons,
            power_offs: Vec::new(),
            timed_power_offs: BTreeMap::new(),
        }
    }

    /// Executes a fencer's [`rota_fencing::Effect::Run`], unless its device is no longer configured.
    pub fn run_effect(
        &mut self,
        run: rota_fencing::Effect,
        token: FencingToken,
        is_reboot: bool,
        cx: &mut Context,
    ) {
        let rota_fencing::Effect::Run { attempt, executor, device, action, target, plug, timeout } =
            run
        else {
            return;
        };
        let Some(mut device) = configured_devices(cx).into_iter().find(|it| it.id == device) else {
            return;
        };
        if device.is_evacuator() {
            device.params.push((rota_fencing::agents::FENCING_CONFIRMED.into(), "true".into()));
        }
        let request = FenceDeviceRequest {
            attempt,
            token,
            then_on: action == Action::Off && device.powers_on_in_reboot() && is_reboot,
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
        cx: &mut Context,
    ) {
        self.readings.query_began(attempt, target.clone(), device.id.clone(), cx.now.moment);
        let (executor, action, timeout, device) =
            (cx.config.me, Action::Status, device.timeouts.status, device.id);
        let run =
            rota_fencing::Effect::Run { attempt, executor, device, action, target, plug, timeout };
        self.run_effect(run, cx.lowest_token(), false, cx);
    }

    pub fn run_on(&mut self, executor: NodeId, request: Box<FenceDeviceRequest>, cx: &mut Context) {
        match executor == cx.config.me {
            true => self.run_here(executor, request, cx),
            false => cx.outputs.push(self.requests_to_peers.send(cx.now, executor, request)),
        }
    }

    pub fn run_here(
        &mut self,
        requester: NodeId,
        mut request: Box<FenceDeviceRequest>,
        cx: &mut Context,
    ) {
        // Drop the power-on if the target must stay off; the leader may not have applied that request yet.
        request.then_on &=
            cx.state.fence_request(&request.target).is_none_or(|it| it.goal != FenceGoal::Off);
        self.power_ons.adopt_saved();
        self.power_ons.record_leader_request(&request, cx.now.moment);
        let target = cx.state.node_named(&request.target).map(|it| it.id);
        if request.action == Action::Off
            && let Some(node) = target.filter(|it| is_sending_heartbeats(*it, cx))
        {
            let now = cx.now.moment;
            self.timed_power_offs
                .insert(node, (now, now + Duration::from_millis(request.timeout_ms)));
        }
        self.local_runs.start(requester, request, &mut cx.outputs);
    }

    pub fn cancel(&mut self, executor: NodeId, attempt: AttemptId, cx: &mut Context) {
        self.readings.query_cancelled(attempt);
        if executor != cx.config.me {
            self.requests_to_peers.remove(attempt);
            cx.send(executor, Message::CancelDevice { attempt });
        } else if let Some(request) = self.local_runs.cancel(attempt, &mut cx.outputs) {
            self.power_ons.record_aborted_power_off(request, cx.now.moment);
            self.update_power_ons(cx);
        }
    }

    /// Handles a local fence device's reply, forwarding it to a requesting peer. Returns whether this node was the
    /// requester.
    pub fn run_ended(&mut self, attempt: AttemptId, reply: &Reply, cx: &mut Context) -> bool {
        let now = cx.now.moment;
        if self.power_ons.record_reply(attempt, reply, now) {
            return false;
        }
        let Some((requester, request)) = self.local_runs.record_reply(attempt, reply) else {
            return false;
        };
        match reply {
            Reply::ProvenOff { how } => {
                if let Some(incarnation) = cx.state.member_incarnation(&request.target) {
                    let (device, agent) = (DeviceId(request.device.clone()), request.agent.clone());
                    let proof =
                        DeviceProof { device, agent, executor: cx.config.me, how: how.clone() };
                    self.power_offs.push((now, (request.target.clone(), incarnation, proof)));
                }
                self.power_ons.record_power_off(request, now);
            }
            Reply::On => self.power_ons.record_power_on(&request),
            // A slow BMC may still execute the command after another node has powered the host on.
            Reply::TimedOut { .. } => self.power_ons.record_aborted_power_off(request, now),
            _ if request.action == Action::Off => {
                self.timed_power_offs.retain(|it, _| cx.state.name_of(*it) != Some(&request.target))
            }
            _ => {}
        }
        // The device may have been reconfigured during the operation.
        self.update_power_ons(cx);
        if requester != cx.config.me {
            cx.send(requester, Message::DeviceReplied { attempt, reply: reply.clone() });
        }
        requester == cx.config.me
    }

    /// Records how long a power-off took to silence its target. The device's reply may come much later, or be cancelled.
    pub fn time_power_offs(&mut self, cx: &mut Context) {
        let now = cx.now.moment;
        self.timed_power_offs.retain(|node, (began, deadline)| {
            let is_silent = !is_sending_heartbeats(*node, cx);
            if is_silent && now < *deadline {
                cx.propose(Entry::PowerOffTime(*node, now.since(*began)));
            }
            !is_silent && now < *deadline
        });
    }

    /// The recent power-offs for manual requests, if they cannot be committed.
    pub fn uncommitted_power_offs(&mut self, cx: &Context) -> Vec<PowerOff> {
        let validity = POWER_OFF_VALIDITY + cx.timers().detection();
        self.power_offs.retain(|(at, _)| cx.now.moment.since(*at) < validity);
        let recent = self.power_offs.iter().map(|(_, it)| it);
        recent
            .filter(|(target, ..)| cx.state.fence_request(target).is_some() && lacks_majority(cx))
            .cloned()
            .collect()
    }

    pub fn is_powering_off(&self, target: &NodeName) -> bool {
        self.local_runs.running_power_offs().any(|it| it.target == *target)
    }

    pub fn peer_replied(&mut self, attempt: AttemptId) {
        self.requests_to_peers.remove(attempt);
    }

    pub fn member_gone(&mut self, node: NodeId) {
        self.requests_to_peers.node_gone(node);
    }

    pub fn drop_requests_to_peers(&mut self) {
        self.requests_to_peers = OutgoingRequests::default();
    }

    pub fn resend_requests(&mut self, token: FencingToken, cx: &mut Context) {
        self.requests_to_peers.resend_overdue(cx.now, token, &mut cx.outputs);
    }

    /// Cancels the power-on of every past and running reboot of a target.
    pub fn keep_off(&mut self, target: &NodeName) {
        self.power_ons.remove_target(target);
        self.local_runs.cancel_power_on(target);
        self.requests_to_peers.cancel_power_on(target);
    }

    pub fn log_applied(&mut self, index: LogIndex, now: Now) {
        self.power_ons.log_applied(index, now.moment);
    }

    /// Updates pending power-ons after a snapshot restore, which may include requests to keep a host off.
    pub fn snapshot_restored(&mut self, index: LogIndex, cx: &Context) {
        self.log_applied(index, cx.now);
        let requested = cx.state.fence_requests().filter(|(_, it)| it.goal == FenceGoal::Off);
        let held = cx.state.power_changes().filter(|(_, power)| *power == PowerState::HeldOff);
        requested
            .map(|it| it.0)
            .chain(held.map(|it| it.0))
            .for_each(|target| self.keep_off(target));
        self.update_power_ons(cx);
    }

    /// Drops the pending power-ons of a host that has joined, except for redundant power supplies not confirmed on.
    pub fn node_joined(&mut self, target: &NodeName, state: &ClusterState) {
        self.power_ons.record_rejoin(target, |device| is_power_supply(state, target, device));
    }

    /// Updates pending power-ons to the current device configuration, or drops them. An old address may belong to
    /// another host, and an old password causes a lockout.
    pub fn update_power_ons(&mut self, cx: &Context) {
        if self.power_ons.is_empty() {
            return;
        }
        let devices = configured_devices(cx);
        self.power_ons.retain_requests(|request| {
            let is_node = cx.state.node_named(&request.target).is_some();
            let device = devices.iter().find(|it| it.id.0 == request.device);
            let Some(device) = device.filter(|it| it.powers_on_in_reboot() && is_node) else {
                return false;
            };
            let Some(plug) = device.targets.plug(&request.target) else { return false };
            (request.agent, request.params) = (device.agent.clone(), device.params.clone());
            request.plug = plug;
            true
        });
    }

    /// Starts the pending power-ons that are due and that no DC will request.
    pub fn start_local_power_ons(&mut self, cx: &mut Context, health: &ReplicaHealth) {
        self.log_applied(cx.replica.applied_index(), cx.now);
        let (state, runs) = (&cx.state, &self.local_runs);
        let target_state =
            |FenceDeviceRequest { target, device, .. }: &FenceDeviceRequest| TargetState {
                is_reachable: is_up(target, state, &cx.peers),
                is_being_fenced: state.will_be_fenced(
                    target,
                    cib::schedules_fencing(&state.cib, cx.now.wall, &cx.zone),
                ),
                is_unclean: state.node_named(target).is_some_and(|it| state.is_lost(it.id)),
                is_power_off_logged: state.power_state(target) != PowerState::On,
                has_redundant_supply: is_power_supply(state, target, device),
                is_being_switched_off: runs.running_power_offs().any(|it| it.target == *target),
            };
        let first = AttemptId(u64::from(cx.config.incarnation.start.0) << 32);
        // A leader that cannot commit may never request the power-on, and the target's disk may be the one it needs.
        // It can still be switching off redundant supplies, however, and those must be off at the same time.
        let is_supply = |it: &FenceDeviceRequest| is_power_supply(state, &it.target, &it.device);
        let has_leader = cx.replica.leader().is_some()
            && (health.commit_stall().is_none() || self.power_ons.requests().any(is_supply));
        self.power_ons.start_due(cx.now.moment, has_leader, target_state, first, &mut cx.outputs);
    }

    /// Whether the DC should now request a power-on that the log records. If so, its timer restarts.
    pub fn claim_power_on(&mut self, target: &NodeName, was_done: bool, now: Now) -> bool {
        self.power_ons.is_due(target, was_done, now.moment)
    }

    pub fn delays_shutdown(&mut self, cx: &mut Context) -> bool {
        let has_successor = cx.others_keep_quorum();
        let is_reachable = |target: &NodeName| is_up(target, &cx.state, &cx.peers);
        let is_inherited =
            |target: &NodeName| has_successor && cx.state.power_state(target) != PowerState::On;
        let in_flight =
            self.local_runs.running_power_offs().find(|it| it.then_on).map(|it| &it.target);
        let awaited =
            self.power_ons.shutdown_blocker(cx.now.moment, in_flight, is_reachable, is_inherited);
        if let Some((target, false)) = &awaited {
            cx.log(LogEvent::StaysFor { target: target.clone() });
        }
        awaited.is_some()
    }

    pub fn power_ons_to_save(&mut self, cx: &Context) -> (&SavedPowerOns, bool) {
        let has_changed = self.power_ons.update_saved_state(
            self.local_runs.running_power_offs(),
            cx.replica.applied_index(),
            cx.now.wall,
        );
        (self.power_ons.saved_state(), has_changed)
    }
}
