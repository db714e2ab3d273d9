//! Fencing: scheduled and manual requests, the fencer's effects, and device replies.

mod confirmed;
mod manual;
mod power_on;
mod reboots;
mod restart;
mod turns;
mod two_node;
mod unfencing;

pub(super) use two_node::Races;

use std::collections::BTreeSet;

use rota_fencing::lifecycle::PowerState;
use rota_fencing::{AttemptId, Chance, HistoryEntry, Outcome, Request, RequestDelay};
use rota_ids::{Incarnation, NodeId, NodeName, Text};
use rota_replica::LogStore;
use rota_transition::FenceAction;

use crate::consensus::proposals::Purpose;
use crate::event::{Effect, Now};
use crate::fencing::{RestartCheck, configured as fences};
use crate::hash::fnv;
use crate::protocol::entry::Entry;
use crate::protocol::message::{DeviceOrder, Message};
use crate::story::Story;
use rota_executor::order::Token;

use super::Node;

/// A pseudo-random value for `pcmk_delay_max`, determined by the time and the target.
pub(super) fn thrown(now: Now, target: &NodeName) -> Chance {
    let nanos = now.moment.elapsed().subsec_nanos();
    let seconds = now.wall.0.to_le_bytes();
    let bytes = nanos.to_le_bytes().into_iter().chain(seconds).chain(target.as_str().bytes());
    // Mix once more, so that close times give distant values.
    let hash = fnv(bytes);
    Chance((hash ^ (hash >> 16)).wrapping_mul(0x85eb_ca6b))
}

/// This node's part in fencing.
pub(super) struct Fencing {
    /// The DC's fencing jobs.
    pub fencer: rota_fencing::Fencer,
    /// Pending manual requests, in the order of the Raft log.
    manual: Vec<manual::Queued>,
    /// Device operations that this node has asked others for.
    pub requested: crate::fencing::Asked,
    /// Device operations that this node executes.
    pub executing: crate::fencing::Driven,
    /// The hosts that this node has to power on again.
    pub power_on: crate::fencing::Owed,
    pub unfencing: crate::fencing::Doors,
    pub two_node: Races,
    /// None once this node may elect itself as the only voter.
    pub restart: Option<RestartCheck>,
    /// The state has changed since the fencer last read it.
    pub needs_refresh: bool,
    /// Effects of the fencer that wait for the quorum.
    pub deferred: Vec<rota_fencing::Effect>,
}

impl Fencing {
    /// Whether no job is running and no manual request is pending.
    pub fn is_idle(&self) -> bool {
        self.fencer.jobs().next().is_none() && self.manual.is_empty()
    }

    pub fn new(config: &super::Config, owed: crate::fencing::Kept, now: Now) -> Self {
        let first_attempt = rota_fencing::AttemptId(u64::from(config.life.start.0) << 32);
        Self {
            fencer: rota_fencing::Fencer::new(config.me, first_attempt),
            manual: Vec::new(),
            requested: Default::default(),
            executing: Default::default(),
            power_on: crate::fencing::Owed::recalled(owed, now.moment, now.wall),
            unfencing: Default::default(),
            two_node: Races::default(),
            restart: Some(RestartCheck::new(config.life, now.moment)),
            needs_refresh: false,
            deferred: Vec::new(),
        }
    }
}

impl<S: LogStore> Node<S> {
    /// The members that are not fenced because they are needed for quorum; empty unless this node is the DC.
    pub fn needed(&self) -> BTreeSet<Text> {
        self.controller
            .as_ref()
            .map(|controller| controller.needed(&self.state))
            .unwrap_or_default()
    }

    /// The incarnation that a manual fencing request targets, which may be stalled or not a member. The log's
    /// incarnation is used only with quorum: a request for an old boot would succeed without any action. With none, it
    /// is chosen when the entry is applied.
    pub(super) fn life_to_end(&self, target: &NodeName) -> Option<Incarnation> {
        // Compare names, because a new daemon has not read the node IDs from the log yet.
        let own = (*target == self.config.name).then_some(self.config.life);
        let heard = || self.neighbours.audible_life_of(self.state.node_named(target)?.id);
        let written = || self.life_of(target).filter(|_| self.is_quorate());
        own.or_else(heard).or_else(written)
    }

    /// Whatever this node did or does for a reboot, the target is not switched on for it.
    pub(super) fn leave_off(&mut self, target: &NodeName) {
        self.fencing.power_on.settled(target);
        self.fencing.executing.stays_off(target);
        self.fencing.requested.stays_off(target);
    }

    pub(super) fn fence(&mut self, now: Now, target: &NodeName, action: FenceAction, delay_s: u32) {
        if action != FenceAction::On {
            self.suspend_failing_requests(now, target);
        }
        let request = Request {
            target: target.clone(),
            incarnation: self.life_of(target),
            wish: fences::wish(action),
            delay: RequestDelay::Add(std::time::Duration::from_secs(u64::from(delay_s))),
            anew: false,
            requested_by: self.config.name.0.clone(),
            why: self.state.why_fenced(target).into(),
        };
        self.fence_with(now, request);
    }

    pub(super) fn fence_with(&mut self, now: Now, request: Request) {
        if self.controller.is_none() {
            return;
        }
        if let Some(verdict) = self.reboot_verdict(&request) {
            return self.proposals.submit(now, Entry::Verdict(verdict), Purpose::Plain);
        }
        // The message "is to be fenced" would be misleading for a power-on.
        if request.wish.needs_off() {
            let (target, why) = (request.target.clone(), request.why.clone());
            self.todo.push(Effect::Tale(Story::Fencing { target, why }));
        }
        self.tell_fencer_the_world(now);
        self.tell_fencer_who_is_heard(now);
        let chance = thrown(now, &request.target);
        self.fencer_step(now, rota_fencing::Event::Asked { request, chance });
    }

    /// Cancels scheduled fencing that is no longer wanted, so that a node that has returned is not fenced. Manual
    /// requests remain.
    pub(super) fn fence_only(&mut self, now: Now, wanted: &BTreeSet<NodeName>) {
        let unwanted: Vec<NodeName> = self
            .fencing
            .fencer
            .jobs()
            .map(|job| job.target.clone())
            .filter(|t| {
                !wanted.contains(t)
                    && self.state.fence_request(t).is_none()
                    && self.state.power(t) != PowerState::OnOwed
            })
            .collect();
        for target in unwanted {
            self.withdraw(now, &target);
        }
    }

    /// Cancels the fencing of a node, unless it is already being powered on again.
    pub(super) fn withdraw(&mut self, now: Now, target: &NodeName) {
        let is_searching = self.fencing.fencer.jobs().any(|job| {
            job.target == target && !matches!(job.phase, rota_fencing::Phase::TurningOn)
        });
        if is_searching {
            let target = target.clone();
            self.fencer_step(now, rota_fencing::Event::Withdrawn { target });
        }
    }

    /// Passes the current devices and executors to the fencer, which may unblock failed jobs.
    pub(super) fn tell_fencer_the_world(&mut self, now: Now) {
        self.fencing.needs_refresh = false;
        let devices = fences::devices(&self.state, now.wall, &self.zone);
        let topology = fences::topology(&self.state);
        self.fencer_step(now, rota_fencing::Event::Devices { devices, topology });
        let pause = fences::pause(&self.state.cib, now.wall, &self.zone);
        self.fencer_step(now, rota_fencing::Event::Pauses(pause));
        let executors = fences::executors(&self.state);
        self.fencer_step(now, rota_fencing::Event::Nodes(executors));
    }

    /// Passes the time to the fencer and, if it is busy, the reachable nodes.
    pub(super) fn wake_fencer(&mut self, now: Now) {
        let is_idle =
            self.fencing.fencer.jobs().next().is_none() && !self.fencing.fencer.is_looking();
        match is_idle {
            true => self.fencer_step(now, rota_fencing::Event::Woken),
            false => self.tell_fencer_who_is_heard(now),
        }
    }

    fn tell_fencer_who_is_heard(&mut self, now: Now) {
        self.end_jobs_of_rebooted_nodes(now);
        let mut nodes = self.heard_in_their_lives();
        let fencer = &self.fencing.fencer;
        let targets = fencer.jobs().map(|job| job.target).chain(fencer.suspected());
        nodes.extend(targets.filter(|target| self.is_remote_alive(target)).cloned());
        let state = &self.state;
        let copies = self.neighbours.audible().filter(|(id, life)| state.is_copy(*id, *life));
        let copies = copies.filter_map(|(id, _)| state.name_of(id).cloned()).collect();
        self.fencer_step(now, rota_fencing::Event::Heard { nodes, copies });
    }

    /// The nodes, including this one, that send heartbeats from the boot that fencing would target.
    pub(super) fn heard_in_their_lives(&self) -> BTreeSet<NodeName> {
        let own = (self.config.me, self.config.life);
        let lives = self.neighbours.audible().chain([own]);
        let named = lives.filter_map(|(id, life)| Some((self.state.name_of(id)?, life)));
        let in_life = named
            .filter(|(name, life)| self.life_of(name).is_none_or(|meant| meant.boot == life.boot));
        in_life.map(|(name, _)| name.clone()).collect()
    }

    pub(super) fn life_of(&self, target: &NodeName) -> Option<Incarnation> {
        let id = self.state.node_named(target)?.id;
        let unclean = self.state.node_state(id).lost();
        let present = unclean.or_else(|| self.state.incarnation_of(id));
        present.or_else(|| self.state.life_left_behind(id))
    }

    pub(super) fn fencer_step(&mut self, now: Now, event: rota_fencing::Event) {
        if self.controller.is_none() {
            return;
        }
        let mut effects = Vec::new();
        self.fencing.fencer.step(now.moment, event, &mut effects);
        for effect in effects {
            self.fencer_effect(now, effect);
        }
    }

    pub(super) fn fencer_effect(&mut self, now: Now, effect: rota_fencing::Effect) {
        use rota_fencing::Effect as E;
        match effect {
            run @ E::Run { action: rota_fencing::Action::Off, .. }
                if !self.replica.is_quorate() =>
            {
                self.fencing.deferred.push(run);
            }
            run @ E::Run { .. } => {
                let Some(controller) = &self.controller else { return };
                let token = controller.token(&self.state);
                let order = self.device_order(now, run, token, |target| self.is_to_reboot(target));
                let Some((executor, order)) = order else { return };
                if executor == self.config.me {
                    self.drive(now, executor, order);
                } else {
                    let effect = self.fencing.requested.ask(now, executor, order);
                    self.todo.push(effect);
                }
            }
            E::Cancel { attempt, executor } => {
                self.fencing
                    .deferred
                    .retain(|held| !matches!(held, E::Run { attempt: it, .. } if *it == attempt));
                if executor == self.config.me {
                    self.take_back_device(now, attempt);
                } else {
                    self.fencing.requested.forget(attempt);
                    let message = Message::CancelDevice { attempt };
                    self.todo.push(Effect::Peer { to: executor, message });
                }
            }
            E::Proven(verdict) => {
                self.adopt_verdict_of_dc(now, &verdict);
                self.proposals.submit(now, Entry::Verdict(verdict), Purpose::Plain);
            }
            // Without any device, this is the normal path to watchdog fencing and not a failure.
            E::Exhausted { target, .. }
            | E::Note(HistoryEntry { target, outcome: Outcome::Exhausted { .. }, .. })
                if self.has_watchdog_alone(now, &target) => {}
            E::Exhausted { target, why, .. } => {
                self.todo.push(Effect::Tale(Story::Stuck { target, why }));
            }
            E::Note(entry) => {
                self.proposals.submit(now, Entry::FencingNote(entry), Purpose::Plain);
            }
            E::WakeAt(_) => {}
        }
    }

    /// Releases deferred power-offs once the DC has quorum. A DC that resumes after a stall could otherwise fence a
    /// host that another DC has long since recovered.
    pub(super) fn release_held_shots(&mut self, now: Now) {
        if self.replica.is_quorate() {
            for shot in std::mem::take(&mut self.fencing.deferred) {
                self.fencer_effect(now, shot);
            }
        }
    }

    /// Converts a fencer effect to a device request and its executor.
    pub(super) fn device_order(
        &self,
        now: Now,
        run: rota_fencing::Effect,
        token: Token,
        is_to_reboot: impl FnOnce(&NodeName) -> bool,
    ) -> Option<(NodeId, Box<DeviceOrder>)> {
        let rota_fencing::Effect::Run { attempt, executor, device, action, target, plug, timeout } =
            run
        else {
            return None;
        };
        let devices = fences::devices(&self.state, now.wall, &self.zone);
        let found = devices.into_iter().find(|d| d.id == device)?;
        let is_off = action == rota_fencing::Action::Off;
        let order = DeviceOrder {
            attempt,
            token,
            device: device.0,
            then_on: is_off && found.switches_on_again() && is_to_reboot(&target),
            agent: found.agent,
            params: found.params,
            action,
            plug,
            timeout_ms: u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX),
            target,
        };
        Some((executor, Box::new(order)))
    }

    /// Whether a node that is being switched off is to be switched on again.
    fn is_to_reboot(&self, target: &NodeName) -> bool {
        let is_reboot = |request: &&Request| request.wish == rota_fencing::Wish::Reboot;
        let mut jobs =
            self.fencing.fencer.jobs().filter(|job| job.target == target && !job.stays_off);
        jobs.any(|job| job.requests.iter().any(is_reboot))
    }

    pub(super) fn device_ended(
        &mut self,
        now: Now,
        attempt: AttemptId,
        reply: rota_fencing::Reply,
    ) {
        if self.fencing.power_on.answered(attempt, &reply, now.moment) {
            return;
        }
        let Some((asker, order)) = self.fencing.executing.ended(attempt, &reply) else { return };
        if let Some(check) = &mut self.fencing.restart {
            check.device_replied(attempt, &reply, now.moment);
        }
        match reply {
            rota_fencing::Reply::ProvenOff { .. } => {
                self.fencing.power_on.switched_off(order, now.moment)
            }
            rota_fencing::Reply::On => self.fencing.power_on.is_on(&order),
            // A slow BMC may still execute the command after another node has powered the host on.
            rota_fencing::Reply::TimedOut { .. } => {
                self.fencing.power_on.called_off(order, now.moment)
            }
            _ => {}
        }
        // The device may have been reconfigured during the operation.
        self.owe_by_the_devices_of_now(now);
        if asker == self.config.me {
            self.device_replied(now, attempt, reply);
        } else {
            let message = Message::DeviceReplied { attempt, reply };
            self.todo.push(Effect::Peer { to: asker, message });
        }
    }

    /// Cancels a device operation.
    pub(super) fn take_back_device(&mut self, now: Now, attempt: AttemptId) {
        if let Some(order) = self.fencing.executing.take_back(attempt, &mut self.todo) {
            self.fencing.power_on.called_off(order, now.moment);
            self.owe_by_the_devices_of_now(now);
        }
    }

    /// Executes a device request from this node or another leader.
    pub(super) fn drive(&mut self, now: Now, asker: rota_ids::NodeId, mut order: Box<DeviceOrder>) {
        // The leader may have sent it before it applied a newer request to stay off.
        let asked = self.state.fence_request(&order.target);
        order.then_on &= asked.is_none_or(|asked| asked.wish != rota_fencing::Wish::Off);
        self.fencing.power_on.take_up();
        self.fencing.power_on.led(&order, now.moment);
        self.fencing.executing.take(asker, order, &mut self.todo);
    }
}
