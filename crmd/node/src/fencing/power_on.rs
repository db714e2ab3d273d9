//! Who switched a node off for a reboot owes it the "on".
//!
//! The leader that asked for the reboot does it as part of its fencing. What if there is no leader
//! any more, because the death of that very node cost the cluster its majority? Then whoever drove
//! the device does it, without being told. So it does when the fencing was called off with the device
//! at work: the card may have had its order. And what the log holds as owed every new leader does.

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

/// The "on" that this node, or the leader, still has to see to.
#[derive(Default)]
pub struct Owed {
    /// By the device that switched a node off: a host with two supplies wants both back.
    driven: BTreeMap<(NodeName, Text), Debt>,
    asked: BTreeMap<NodeName, (Moment, u32)>,
    next: u64,
    /// Since when nobody leads.
    unled: Option<Moment>,
    /// Since when this node would have left.
    stays_since: Option<Moment>,
    /// What a restarted daemon would find.
    kept: Kept,
    /// That is of an earlier life, and not taken up yet; when this one began.
    recalled_at: Option<Moment>,
}

struct Debt {
    order: Box<DeviceOrder>,
    due: Moment,
    tried: u32,
    under_way: Option<AttemptId>,
    /// The card was told to switch the host off, and nobody waits for it any more: till then it may yet
    /// do so, and no leader sees to what comes of it.
    may_act_until: Option<Moment>,
    stage: Stage,
    /// The log has had word of it, or the host was heard again: it is not only this node that knows.
    is_seen_to: bool,
}

/// How far the reboot is that a debt belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Stage {
    /// A host that is heard may be about to go off by its other supply.
    Fencing,
    /// A leader has asked for "on".
    Over,
    /// The host has been there since. If it is silent now, that is another story: somebody may want it off.
    Back,
}

/// How a node is to which an "on" is owed by a device.
#[derive(Clone, Copy, Debug, Default)]
pub struct Seen {
    /// Its heartbeats arrive.
    pub is_heard: bool,
    /// A leader has it proven off, or will as soon as the log knows that it is silent.
    pub is_to_be_off: bool,
    /// The log has it as lost, and no proof.
    pub is_unclean: bool,
    /// The log knows that it was switched off, and what is to follow.
    pub is_noted: bool,
    /// The device is one of several that have to be off together: that the host is heard does not say that it is on.
    pub is_supply: bool,
    /// This node waits for another device to switch the host off.
    pub is_being_shot: bool,
}

fn pause(tried: u32) -> Duration {
    OWED_ON_PAUSE.saturating_mul(1 << tried.min(8)).min(OWED_ON_PAUSE_MAX)
}

impl Owed {
    /// A device that this node drove has switched a node off; its order says whether it owes "on".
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

    /// The fencing was called off while a device was at it, or the device has not answered in time.
    pub fn called_off(&mut self, order: Box<DeviceOrder>, now: Moment) {
        if order.action == Action::Off {
            let key = (order.target.clone(), order.device.clone());
            self.switched_off(order, now);
            let until = now + SLOW_CARD_MAX;
            self.driven.entry(key).and_modify(|debt| debt.may_act_until = Some(until));
        }
    }

    /// A leader asks for the device, and sees to what it does by that. An "on" is paid when it has worked: the
    /// leader may be none any more when it has to be tried again.
    pub fn led(&mut self, order: &DeviceOrder, now: Moment) {
        let key = (order.target.clone(), order.device.clone());
        if order.action == Action::On {
            self.driven.entry(key).and_modify(|debt| {
                (debt.due, debt.stage) = (now + OWED_ON_PATIENCE, Stage::Over);
            });
            return;
        }
        // A look at the power, as before each race, changes nothing.
        if order.action != Action::Off {
            return;
        }
        self.driven.entry(key.clone()).and_modify(|debt| debt.stage = Stage::Fencing);
        match self.driven.get_mut(&key).filter(|debt| debt.may_act_until.is_none()) {
            // An order that is said again, or that fails, brings no new debt for the one that it would end.
            Some(debt) if order.then_on => {
                debt.due = now + Duration::from_millis(order.timeout_ms) + OWED_ON_PATIENCE;
            }
            _ => self.forget_unless_slow(&order.target, |device| *device == order.device),
        }
        self.asked.remove(&order.target);
    }

    /// What a leader has asked for has switched it on.
    pub fn is_on(&mut self, order: &DeviceOrder) {
        self.forget_unless_slow(&order.target, |device| *device == order.device);
    }

    /// Forgets what devices have done to a node, but for what a slow card may do yet.
    fn forget_unless_slow(&mut self, target: &NodeName, is_meant: impl Fn(&Text) -> bool) {
        self.driven.retain(|(known, device), debt| {
            known != target || !is_meant(device) || debt.may_act_until.is_some()
        });
    }

    /// The node is back, perhaps by one of its supplies. What a slow card was told may yet come.
    pub fn is_back(&mut self, target: &NodeName, is_supply: impl Fn(&Text) -> bool) {
        self.forget_unless_slow(target, |device| !is_supply(device));
        for debt in self.driven.values_mut().filter(|debt| debt.order.target == *target) {
            debt.stage = Stage::Back;
        }
        self.asked.remove(target);
    }

    /// It is on, or shall not be.
    pub fn settled(&mut self, target: &NodeName) {
        self.driven.retain(|(known, _), _| known != target);
        self.asked.remove(target);
    }

    /// Whether this node owes nobody anything.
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

    /// Has each order brought up to date, and forgets those of which `renew` says that they are of no use any more.
    pub fn keep(&mut self, renew: impl Fn(&mut DeviceOrder) -> bool) {
        self.driven.retain(|_, debt| renew(&mut debt.order));
    }

    /// What this node does by itself: all of it when nobody leads, else what no leader knows of, while
    /// the target is not heard. `first` names its attempts.
    pub fn alone(
        &mut self,
        now: Moment,
        is_led: bool,
        look: impl Fn(&DeviceOrder) -> Seen,
        first: AttemptId,
        todo: &mut Vec<Effect>,
    ) {
        self.unled = if is_led { None } else { self.unled.or(Some(now)) };
        // Between two leaders nobody leads for a moment.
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
                // Switched on now, it would not be off by all its supplies when the last one is seen off.
                Some(_) => !(seen.is_heard || is_led && seen.is_to_be_off),
                // A supply that stays off would be missed only when the other one fails.
                None if debt.stage == Stage::Back => seen.is_heard,
                None if seen.is_supply && seen.is_heard => debt.stage == Stage::Over || !is_led,
                // The DC that asked is gone, and the next one fences nobody: maintenance has begun. Or the proof
                // was needed no more before it arrived: the host had said that it has stopped everything.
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

    /// A device has answered an "on" of [`Self::alone`]. Whether it was one.
    pub fn answered(&mut self, attempt: AttemptId, reply: &Reply, now: Moment) -> bool {
        let found = self.driven.iter_mut().find(|(_, debt)| debt.under_way == Some(attempt));
        let Some((key, debt)) = found else { return false };
        // What a slow card was told may yet come, also after this: one that is heard has got over it.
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

    /// Whether the leader shall ask (again) for the "on" that the log holds as owed to this node. One that
    /// `was_done` is asked for some few times more, until the node is heard: a slow card may have switched it off
    /// since. (Nobody owed it anything then, and it stayed off.)
    pub fn is_due(&mut self, target: &NodeName, was_done: bool, now: Moment) -> bool {
        // What was done a moment ago may be on its way into the log, and what was switched on boots.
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
    /// The order that switches it on, and the attempt that it is.
    fn switches_on(&self, first: AttemptId, next: &mut u64) -> (AttemptId, Effect) {
        *next += 1;
        // The upper half is of no term: there is no leader that could mean the same.
        let attempt = AttemptId(first.0 | (1 << 63) | *next);
        let order = DeviceOrder { attempt, action: Action::On, ..(*self.order).clone() };
        (attempt, Effect::RunDevice(Box::new(order)))
    }
}
