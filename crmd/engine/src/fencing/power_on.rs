//! Ensures that a host that was powered off for a reboot is powered on again.
//!
//! The DC normally requests the power-on as part of the fencing. The node that ran the device powers the host on itself
//! if the cluster has no leader that can commit, or the fencing was cancelled after the device may have received the
//! command. A new DC completes the power-ons that the Raft log records as pending.

mod persistence;
#[cfg(test)]
mod tests;

pub use persistence::SavedPowerOns;

use std::collections::BTreeMap;
use std::time::Duration;

use rota_fencing::{Action, AttemptId, Reply};
use rota_types::{Moment, NodeName, Text};
use serde::{Deserialize, Serialize};

use crate::event::Output;
use crate::limits::{
    BMC_COMMAND_DELAY_MAX, BOOT_TIMEOUT, POWER_ON_REPEATS, POWER_ON_RETRY_DELAY,
    POWER_ON_RETRY_DELAY_MAX, POWER_ON_TAKEOVER_DELAY,
};
use crate::protocol::message::FenceDeviceRequest;

/// The power-ons that must still follow the power-off of a fencing reboot.
#[derive(Default)]
pub struct PendingPowerOns {
    /// The pending power-ons, keyed by target and device because both power supplies of a host must be restored.
    by_device: BTreeMap<(NodeName, Text), PendingPowerOn>,
    dc_retries: BTreeMap<NodeName, (Moment, u32)>,
    attempt_count: u64,
    /// When the cluster lost its Raft leader; `None` while it has one.
    leaderless_since: Option<Moment>,
    /// When this node began to delay its shutdown for a pending power-on.
    shutdown_delayed_since: Option<Moment>,
    /// The state saved for a restarted daemon.
    saved_state: SavedPowerOns,
    /// When the daemon loaded the previous daemon's saved power-ons; `None` if none are waiting to be adopted.
    loaded_at: Option<Moment>,
}

struct PendingPowerOn {
    request: Box<FenceDeviceRequest>,
    due_at: Moment,
    attempts: u32,
    in_flight: Option<AttemptId>,
    /// The latest time at which an abandoned power-off, which no leader tracks, may still take effect.
    late_power_off_until: Option<Moment>,
    stage: RebootStage,
    /// Whether the Raft log has recorded the power-off, or the host has been reachable after it.
    is_logged_or_up: bool,
}

/// The progress of a reboot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum RebootStage {
    /// The fencing is in progress. A reachable host may be about to lose its other power supply.
    Fencing,
    /// The power-off phase is over: a leader has requested the power-on.
    Over,
    /// The host has returned. If it is unreachable again, it may have been powered off on purpose.
    Back,
}

/// The state of the target of a pending power-on.
#[derive(Clone, Copy, Debug, Default)]
pub struct TargetState {
    /// Whether the target's heartbeats arrive.
    pub is_reachable: bool,
    /// Whether a leader is fencing the target, or will once the target's loss is committed.
    pub is_being_fenced: bool,
    /// Whether the Raft log records the target as lost and not yet fenced.
    pub is_unclean: bool,
    /// Whether the Raft log records the power-off, and so determines if a power-on follows.
    pub is_power_off_logged: bool,
    /// The device controls one of several power supplies, so it may be off although the host is reachable.
    pub has_redundant_supply: bool,
    /// This node waits for a device to confirm that the host is off, which a power-on would prevent.
    pub is_being_switched_off: bool,
}

fn retry_delay(attempts: u32) -> Duration {
    POWER_ON_RETRY_DELAY.saturating_mul(1 << attempts.min(8)).min(POWER_ON_RETRY_DELAY_MAX)
}

impl PendingPowerOns {
    /// Records a power-off by this node, if its request asks for a power-on afterwards.
    pub fn record_power_off(&mut self, request: Box<FenceDeviceRequest>, now: Moment) {
        if !request.then_on {
            return;
        }
        let key = (request.target.clone(), request.device.clone());
        let before = self.by_device.remove(&key);
        let pending = PendingPowerOn {
            request,
            due_at: now + POWER_ON_TAKEOVER_DELAY,
            attempts: 0,
            in_flight: None,
            late_power_off_until: before.and_then(|pending| pending.late_power_off_until),
            stage: RebootStage::Fencing,
            is_logged_or_up: false,
        };
        self.by_device.insert(key, pending);
    }

    /// Records a power-off that was cancelled in progress or timed out.
    pub fn record_aborted_power_off(&mut self, request: Box<FenceDeviceRequest>, now: Moment) {
        if request.action == Action::Off {
            let key = (request.target.clone(), request.device.clone());
            self.record_power_off(request, now);
            let until = now + BMC_COMMAND_DELAY_MAX;
            self.by_device
                .entry(key)
                .and_modify(|pending| pending.late_power_off_until = Some(until));
        }
    }

    /// Records a leader's request to a device. A power-on stays pending until it succeeds, because the leader may be
    /// deposed before a retry.
    pub fn record_leader_request(&mut self, request: &FenceDeviceRequest, now: Moment) {
        let key = (request.target.clone(), request.device.clone());
        if request.action == Action::On {
            self.by_device.entry(key).and_modify(|pending| {
                (pending.due_at, pending.stage) =
                    (now + POWER_ON_TAKEOVER_DELAY, RebootStage::Over);
            });
            return;
        }
        // A status query, such as the one before each fence race, does not affect pending power-ons.
        if request.action != Action::Off {
            return;
        }
        self.by_device
            .entry(key.clone())
            .and_modify(|pending| pending.stage = RebootStage::Fencing);
        match self.by_device.get_mut(&key).filter(|pending| pending.late_power_off_until.is_none())
        {
            // Keep the pending power-on: a repeated or failed request would not record a new one.
            Some(pending) if request.then_on => {
                pending.due_at =
                    now + Duration::from_millis(request.timeout_ms) + POWER_ON_TAKEOVER_DELAY;
            }
            _ => self.remove_unless_power_off_pending(&request.target, |device| {
                *device == request.device
            }),
        }
        self.dc_retries.remove(&request.target);
    }

    /// Records that a power-on requested by a leader has succeeded.
    pub fn record_power_on(&mut self, request: &FenceDeviceRequest) {
        self.remove_unless_power_off_pending(&request.target, |device| *device == request.device);
    }

    /// Drops the pending power-ons of the selected devices, unless a delayed power-off may still take effect.
    fn remove_unless_power_off_pending(
        &mut self,
        target: &NodeName,
        is_selected: impl Fn(&Text) -> bool,
    ) {
        self.by_device.retain(|(known, device), pending| {
            known != target || !is_selected(device) || pending.late_power_off_until.is_some()
        });
    }

    /// Records that the target has rejoined, perhaps on one power supply. A delayed power-off may still take effect.
    pub fn record_rejoin(&mut self, target: &NodeName, is_supply: impl Fn(&Text) -> bool) {
        self.remove_unless_power_off_pending(target, |device| !is_supply(device));
        for pending in
            self.by_device.values_mut().filter(|pending| pending.request.target == *target)
        {
            pending.stage = RebootStage::Back;
        }
        self.dc_retries.remove(target);
    }

    /// Drops all pending power-ons of a target that is powered on or must stay off.
    pub fn remove_target(&mut self, target: &NodeName) {
        self.by_device.retain(|(known, _), _| known != target);
        self.dc_retries.remove(target);
    }

    /// Whether no power-on is pending on this node.
    pub fn is_empty(&self) -> bool {
        self.by_device.is_empty()
    }

    /// The power-offs that a power-on must still follow.
    pub(crate) fn requests(&self) -> impl Iterator<Item = &FenceDeviceRequest> {
        self.by_device.values().map(|pending| &*pending.request)
    }

    /// Returns the host that delays this node's shutdown because this node has powered it off or may still do so, and
    /// whether the shutdown was already delayed. `is_inherited` says whether a later DC will power a host on.
    pub fn shutdown_blocker(
        &mut self,
        now: Moment,
        in_flight: Option<&NodeName>,
        is_reachable: impl Fn(&NodeName) -> bool,
        is_inherited: impl Fn(&NodeName) -> bool,
    ) -> Option<(NodeName, bool)> {
        let is_open = |pending: &&PendingPowerOn| {
            let target = &pending.request.target;
            pending.late_power_off_until.is_some_and(|until| now < until)
                || pending.stage != RebootStage::Back
                    && !is_reachable(target)
                    && !is_inherited(target)
        };
        let awaited = self.by_device.values().find(is_open).map(|pending| &pending.request.target);
        let Some(target) = in_flight.or(awaited) else {
            self.shutdown_delayed_since = None;
            return None;
        };
        let has_stayed = self.shutdown_delayed_since.is_some();
        let since = *self.shutdown_delayed_since.get_or_insert(now);
        (now.since(since) < BMC_COMMAND_DELAY_MAX).then(|| (target.clone(), has_stayed))
    }

    /// Updates each request with `renew`, and drops those for which it returns false.
    pub fn retain_requests(&mut self, renew: impl Fn(&mut FenceDeviceRequest) -> bool) {
        self.by_device.retain(|_, pending| renew(&mut pending.request));
    }

    /// Starts the due power-ons that this node is responsible for: all of them if there is no leader, otherwise those
    /// of unreachable targets that no leader tracks. Attempt IDs derive from `first`.
    pub fn start_due(
        &mut self,
        now: Moment,
        has_leader: bool,
        target_state: impl Fn(&FenceDeviceRequest) -> TargetState,
        first: AttemptId,
        outputs: &mut Vec<Output>,
    ) {
        self.leaderless_since = if has_leader { None } else { self.leaderless_since.or(Some(now)) };
        // Treat the leader as present for a short time after its loss, to allow for an election.
        let has_leader =
            self.leaderless_since.is_none_or(|since| now.since(since) < POWER_ON_TAKEOVER_DELAY);
        self.by_device.retain(|_, pending| {
            let has_acted = pending.late_power_off_until.is_some_and(|until| now >= until);
            let Some(state) = has_acted
                .then(|| target_state(&pending.request))
                .filter(|state| state.is_reachable)
            else {
                return true;
            };
            (pending.late_power_off_until, pending.stage) = (None, RebootStage::Back);
            state.has_redundant_supply
        });
        for pending in self.by_device.values_mut() {
            let state = target_state(&pending.request);
            pending.is_logged_or_up |=
                state.is_power_off_logged || state.is_reachable && now >= pending.due_at;
            let is_given_up = !state.is_being_fenced && !state.is_reachable;
            let is_local_duty = match pending.late_power_off_until {
                // A power-on during fencing could keep the supplies from being off at the same time.
                Some(_) => !(state.is_reachable || has_leader && state.is_being_fenced),
                // Restore the returned host's power supply: if left off, it goes unnoticed until the other fails.
                None if pending.stage == RebootStage::Back => state.is_reachable,
                None if state.has_redundant_supply && state.is_reachable => {
                    pending.stage == RebootStage::Over || !has_leader
                }
                // Power on if there is no leader or the fencing was abandoned: a new DC is in maintenance mode, or the
                // host reported a clean stop before the fencing was confirmed.
                None => {
                    !has_leader || is_given_up && (state.is_unclean || !pending.is_logged_or_up)
                }
            };
            if pending.in_flight.is_some()
                || now < pending.due_at
                || !is_local_duty
                || state.is_being_switched_off
            {
                continue;
            }
            let (attempt, output) = pending.power_on_request(first, &mut self.attempt_count);
            pending.in_flight = Some(attempt);
            outputs.push(output);
        }
    }

    /// Takes a device's reply. Returns whether it belongs to a power-on from [`Self::start_due`].
    pub fn record_reply(&mut self, attempt: AttemptId, reply: &Reply, now: Moment) -> bool {
        let found =
            self.by_device.iter_mut().find(|(_, pending)| pending.in_flight == Some(attempt));
        let Some((key, pending)) = found else { return false };
        // A delayed power-off may still follow this power-on.
        let may_go_off =
            pending.late_power_off_until.is_some() && pending.attempts < POWER_ON_REPEATS;
        if *reply == Reply::On && !may_go_off {
            let key = key.clone();
            self.by_device.remove(&key);
            self.dc_retries.remove(&key.0);
        } else {
            pending.in_flight = None;
            pending.attempts += 1;
            pending.due_at = now + retry_delay(pending.attempts);
        }
        true
    }

    /// Whether the leader should request a power-on that the log records as pending. One that `was_done` is repeated a
    /// few times until the node is reachable, because a delayed power-off may have followed it.
    pub fn is_due(&mut self, target: &NodeName, was_done: bool, now: Moment) -> bool {
        // A recent result may not be committed yet, and a host needs time to boot.
        let first = (now + if was_done { BOOT_TIMEOUT } else { POWER_ON_RETRY_DELAY }, 0);
        let (at, attempts) = self.dc_retries.entry(target.clone()).or_insert(first);
        if now < *at || was_done && *attempts >= POWER_ON_REPEATS {
            return false;
        }
        *attempts += 1;
        *at = now + retry_delay(*attempts);
        true
    }
}

impl PendingPowerOn {
    /// A new attempt ID and its power-on request.
    fn power_on_request(&self, first: AttemptId, next: &mut u64) -> (AttemptId, Output) {
        *next += 1;
        // The top bit keeps the ID distinct from those of any leader.
        let attempt = AttemptId(first.0 | (1 << 63) | *next);
        let request = FenceDeviceRequest { attempt, action: Action::On, ..(*self.request).clone() };
        (attempt, Output::RunDevice(Box::new(request)))
    }
}
