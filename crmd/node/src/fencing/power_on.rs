//! Ensures that a host that was powered off for a reboot is powered on again.
//!
//! The DC normally does that as part of the fencing. The node that ran the device does it on its own if the fencing
//! cost the cluster its leader, or was cancelled after the device may have received the command. A new DC completes the
//! power-ons that the log records as pending.

mod kept;
#[cfg(test)]
mod tests;

pub use kept::Kept;

use std::collections::BTreeMap;
use std::time::Duration;

use rota_fencing::{Action, AttemptId, Reply};
use rota_ids::{Moment, NodeName, Text};
use serde::{Deserialize, Serialize};

use crate::event::Effect;
use crate::limits::{
    BOOTS_WITHIN, OWED_ON_AGAIN, OWED_ON_PATIENCE, OWED_ON_PAUSE, OWED_ON_PAUSE_MAX, SLOW_CARD_MAX,
};
use crate::protocol::message::DeviceOrder;

/// The pending power-ons.
#[derive(Default)]
pub struct Owed {
    /// By target and device, because both power supplies of a host must be restored.
    driven: BTreeMap<(NodeName, Text), Debt>,
    asked: BTreeMap<NodeName, (Moment, u32)>,
    next: u64,
    /// Since when there has been no leader.
    unled: Option<Moment>,
    /// Since when this node has delayed its shutdown.
    stays_since: Option<Moment>,
    /// The state saved for a restarted daemon.
    kept: Kept,
    /// When this incarnation began, while the state saved by an earlier one is not adopted yet.
    recalled_at: Option<Moment>,
}

struct Debt {
    order: Box<DeviceOrder>,
    due: Moment,
    tried: u32,
    under_way: Option<AttemptId>,
    /// Until when an abandoned power-off may still take effect. No leader tracks it.
    may_act_until: Option<Moment>,
    stage: Stage,
    /// The log has recorded the power-off, or the host has been reachable since.
    is_seen_to: bool,
}

/// The progress of a reboot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Stage {
    /// In progress. A reachable host may be about to lose its other power supply.
    Fencing,
    /// A leader has requested the power-on.
    Over,
    /// The host has returned. If it is unreachable again, it may have been powered off on purpose.
    Back,
}

/// The state of the target of a pending power-on.
#[derive(Clone, Copy, Debug, Default)]
pub struct Seen {
    /// Its heartbeats arrive.
    pub is_heard: bool,
    /// A leader is fencing it, or will once its loss is committed.
    pub is_to_be_off: bool,
    /// The log has it as lost and not fenced.
    pub is_unclean: bool,
    /// The log records the power-off and what is to follow.
    pub is_noted: bool,
    /// The device controls one of several power supplies, so it may be off although the host is reachable.
    pub is_supply: bool,
    /// This node waits for another device to switch the host off.
    pub is_being_shot: bool,
}

fn pause(tried: u32) -> Duration {
    OWED_ON_PAUSE.saturating_mul(1 << tried.min(8)).min(OWED_ON_PAUSE_MAX)
}

impl Owed {
    /// Records a power-off by this node, if its request asks for a power-on afterwards.
    pub fn switched_off(&mut self, order: Box<DeviceOrder>, now: Moment) {
        if !order.then_on {
            return;
        }
        let key = (order.target.clone(), order.device.clone());
        let before = self.driven.remove(&key);
        let debt = Debt {
            order,
            due: now + OWED_ON_PATIENCE,
            tried: 0,
            under_way: None,
            may_act_until: before.and_then(|debt| debt.may_act_until),
            stage: Stage::Fencing,
            is_seen_to: false,
        };
        self.driven.insert(key, debt);
    }

    /// Records a power-off that was cancelled in progress or timed out.
    pub fn called_off(&mut self, order: Box<DeviceOrder>, now: Moment) {
        if order.action == Action::Off {
            let key = (order.target.clone(), order.device.clone());
            self.switched_off(order, now);
            let until = now + SLOW_CARD_MAX;
            self.driven.entry(key).and_modify(|debt| debt.may_act_until = Some(until));
        }
    }

    /// Records a leader's request to a device. A power-on stays pending until it succeeds, because the leader may be
    /// deposed before a retry.
    pub fn led(&mut self, order: &DeviceOrder, now: Moment) {
        let key = (order.target.clone(), order.device.clone());
        if order.action == Action::On {
            self.driven.entry(key).and_modify(|debt| {
                (debt.due, debt.stage) = (now + OWED_ON_PATIENCE, Stage::Over);
            });
            return;
        }
        // A status query, as before each fence race, changes nothing.
        if order.action != Action::Off {
            return;
        }
        self.driven.entry(key.clone()).and_modify(|debt| debt.stage = Stage::Fencing);
        match self.driven.get_mut(&key).filter(|debt| debt.may_act_until.is_none()) {
            // Keep the pending power-on: a repeated or failed request would not record a new one.
            Some(debt) if order.then_on => {
                debt.due = now + Duration::from_millis(order.timeout_ms) + OWED_ON_PATIENCE;
            }
            _ => self.forget_unless_slow(&order.target, |device| *device == order.device),
        }
        self.asked.remove(&order.target);
    }

    /// A power-on that a leader requested has succeeded.
    pub fn is_on(&mut self, order: &DeviceOrder) {
        self.forget_unless_slow(&order.target, |device| *device == order.device);
    }

    /// Drops the pending power-ons of the selected devices, unless a delayed power-off may still take effect.
    fn forget_unless_slow(&mut self, target: &NodeName, is_meant: impl Fn(&Text) -> bool) {
        self.driven.retain(|(known, device), debt| {
            known != target || !is_meant(device) || debt.may_act_until.is_some()
        });
    }

    /// The node has returned, perhaps on one power supply. A delayed power-off may still take effect.
    pub fn is_back(&mut self, target: &NodeName, is_supply: impl Fn(&Text) -> bool) {
        self.forget_unless_slow(target, |device| !is_supply(device));
        for debt in self.driven.values_mut().filter(|debt| debt.order.target == *target) {
            debt.stage = Stage::Back;
        }
        self.asked.remove(target);
    }

    /// Drops all pending power-ons of a target that is on, or is to stay off.
    pub fn settled(&mut self, target: &NodeName) {
        self.driven.retain(|(known, _), _| known != target);
        self.asked.remove(target);
    }

    /// Whether no power-on is pending on this node.
    pub fn is_empty(&self) -> bool {
        self.driven.is_empty()
    }

    /// The host for which this node delays its shutdown, and whether it was delayed before: a host that its
    /// power-off may still hit, or has hit. `is_inherited` says whether a later DC powers a host on.
    pub fn stays_for(
        &mut self,
        now: Moment,
        in_flight: Option<&NodeName>,
        is_reachable: impl Fn(&NodeName) -> bool,
        is_inherited: impl Fn(&NodeName) -> bool,
    ) -> Option<(NodeName, bool)> {
        let is_open = |debt: &&Debt| {
            let target = &debt.order.target;
            debt.may_act_until.is_some_and(|until| now < until)
                || debt.stage != Stage::Back && !is_reachable(target) && !is_inherited(target)
        };
        let owed = self.driven.values().find(is_open).map(|debt| &debt.order.target);
        let Some(target) = in_flight.or(owed) else {
            self.stays_since = None;
            return None;
        };
        let has_stayed = self.stays_since.is_some();
        let since = *self.stays_since.get_or_insert(now);
        (now.since(since) < SLOW_CARD_MAX).then(|| (target.clone(), has_stayed))
    }

    /// Updates each request with `renew`, and drops those for which it returns false.
    pub fn keep(&mut self, renew: impl Fn(&mut DeviceOrder) -> bool) {
        self.driven.retain(|_, debt| renew(&mut debt.order));
    }

    /// Starts the power-ons that fall to this node: all if there is no leader, else those that no leader knows of while
    /// the target is unreachable. Attempt IDs derive from `first`.
    pub fn alone(
        &mut self,
        now: Moment,
        is_led: bool,
        look: impl Fn(&DeviceOrder) -> Seen,
        first: AttemptId,
        todo: &mut Vec<Effect>,
    ) {
        self.unled = if is_led { None } else { self.unled.or(Some(now)) };
        // Allow time for an election.
        let is_led = self.unled.is_none_or(|since| now.since(since) < OWED_ON_PATIENCE);
        self.driven.retain(|_, debt| {
            let has_acted = debt.may_act_until.is_some_and(|until| now >= until);
            let Some(seen) = has_acted.then(|| look(&debt.order)).filter(|seen| seen.is_heard)
            else {
                return true;
            };
            (debt.may_act_until, debt.stage) = (None, Stage::Back);
            seen.is_supply
        });
        for debt in self.driven.values_mut() {
            let seen = look(&debt.order);
            debt.is_seen_to |= seen.is_noted || seen.is_heard && now >= debt.due;
            let is_given_up = !seen.is_to_be_off && !seen.is_heard;
            let is_left_to_us = match debt.may_act_until {
                // A power-on during fencing could keep the supplies from being off at the same time.
                Some(_) => !(seen.is_heard || is_led && seen.is_to_be_off),
                // A supply that stays off would go unnoticed until the other one fails.
                None if debt.stage == Stage::Back => seen.is_heard,
                None if seen.is_supply && seen.is_heard => debt.stage == Stage::Over || !is_led,
                // The fencing was abandoned: a new DC is in maintenance mode, or the host reported that it had stopped
                // everything before the confirmation arrived.
                None => !is_led || is_given_up && (seen.is_unclean || !debt.is_seen_to),
            };
            if debt.under_way.is_some() || now < debt.due || !is_left_to_us || seen.is_being_shot {
                continue;
            }
            let (attempt, effect) = debt.switches_on(first, &mut self.next);
            debt.under_way = Some(attempt);
            todo.push(effect);
        }
    }

    /// Takes a device's reply. Returns whether it belongs to a power-on from [`Self::alone`].
    pub fn answered(&mut self, attempt: AttemptId, reply: &Reply, now: Moment) -> bool {
        let found = self.driven.iter_mut().find(|(_, debt)| debt.under_way == Some(attempt));
        let Some((key, debt)) = found else { return false };
        // A delayed power-off may still follow this power-on.
        let may_go_off = debt.may_act_until.is_some() && debt.tried < OWED_ON_AGAIN;
        if *reply == Reply::On && !may_go_off {
            let key = key.clone();
            self.driven.remove(&key);
            self.asked.remove(&key.0);
        } else {
            debt.under_way = None;
            debt.tried += 1;
            debt.due = now + pause(debt.tried);
        }
        true
    }

    /// Whether the leader should request a power-on that the log records as pending. One that `was_done` is repeated a
    /// few times until the node is reachable, because a delayed power-off may have followed it.
    pub fn is_due(&mut self, target: &NodeName, was_done: bool, now: Moment) -> bool {
        // A recent result may not be committed yet, and a host needs time to boot.
        let first = (now + if was_done { BOOTS_WITHIN } else { OWED_ON_PAUSE }, 0);
        let (at, tried) = self.asked.entry(target.clone()).or_insert(first);
        if now < *at || was_done && *tried >= OWED_ON_AGAIN {
            return false;
        }
        *tried += 1;
        *at = now + pause(*tried);
        true
    }
}

impl Debt {
    /// A new attempt ID and its power-on request.
    fn switches_on(&self, first: AttemptId, next: &mut u64) -> (AttemptId, Effect) {
        *next += 1;
        // The top bit keeps the ID distinct from those of any leader.
        let attempt = AttemptId(first.0 | (1 << 63) | *next);
        let order = DeviceOrder { attempt, action: Action::On, ..(*self.order).clone() };
        (attempt, Effect::RunDevice(Box::new(order)))
    }
}
