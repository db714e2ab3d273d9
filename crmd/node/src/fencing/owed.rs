//! Who switched a node off for a reboot owes it the "on".
//!
//! The leader that asked for the reboot does it as part of its fencing. What if there is no leader
//! any more, because the death of that very node cost the cluster its majority? Then whoever drove
//! the device does it, without being told. So it does when the fencing was called off with the device
//! at work: the card may have had its order. And what the log holds as owed every new leader does.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_fencing::{Action, AttemptId, Reply};
use rota_ids::{Moment, NodeName, Text};

use crate::event::Effect;
use crate::limits::{
    BOOTS_WITHIN, OWED_ON_AGAIN, OWED_ON_PATIENCE, OWED_ON_PAUSE, OWED_ON_PAUSE_MAX, SLOW_CARD_MAX,
};
use crate::message::DeviceOrder;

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
}

struct Debt {
    order: Box<DeviceOrder>,
    due: Moment,
    tried: u32,
    under_way: Option<AttemptId>,
    /// The card was told to switch the host off, and nobody waits for it any more: till then it may yet
    /// do so, and no leader sees to what comes of it.
    may_act_until: Option<Moment>,
    /// Another device was at it, too: that the host is heard does not say that this supply is on.
    has_company: bool,
    /// The log has had word of it, or the host was heard again: it is not only this node that knows.
    is_seen_to: bool,
}

/// How a node is to which an "on" is owed.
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
        let others = self.driven.iter_mut().filter(|((target, _), _)| *target == key.0);
        let mut has_company = before.as_ref().is_some_and(|debt| debt.has_company);
        for (_, other) in others {
            other.has_company = true;
            has_company = true;
        }
        let debt = Debt {
            order,
            due: now + OWED_ON_PATIENCE,
            tried: 0,
            under_way: None,
            may_act_until: before.and_then(|debt| debt.may_act_until),
            has_company,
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
            self.driven.entry(key).and_modify(|debt| debt.due = now + OWED_ON_PATIENCE);
            return;
        }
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

    /// The node is back. What a slow card was told may yet come.
    pub fn is_back(&mut self, target: &NodeName) {
        self.forget_unless_slow(target, |_| true);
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

    /// For whom this node, which may leave, stays: a slow card may yet switch that one off, and who else would switch it
    /// on? Not for longer than one card may take, and for all of that: the silence of whom it stays for is what
    /// it has waited for. (It left at that moment, and the host stayed off.) Also says whether it has stayed before.
    pub fn stays_for(
        &mut self,
        now: Moment,
        is_heard: impl Fn(&NodeName) -> bool,
    ) -> Option<(NodeName, bool)> {
        let may_act = |debt: &Debt| debt.may_act_until.is_some_and(|until| now < until);
        let mut debts = self.driven.iter().filter(|(_, debt)| may_act(debt));
        let has_stayed = self.stays_since.is_some();
        let Some(((target, _), _)) = debts.find(|((target, _), _)| has_stayed || is_heard(target))
        else {
            self.stays_since = None;
            return None;
        };
        let since = *self.stays_since.get_or_insert(now);
        (now.since(since) < SLOW_CARD_MAX).then(|| (target.clone(), has_stayed))
    }

    /// Forgets what would be done by orders that are of no use any more: a device is another one now, or its
    /// node belongs to another cluster.
    pub fn keep(&mut self, is_good: impl Fn(&DeviceOrder) -> bool) {
        self.driven.retain(|_, debt| is_good(&debt.order));
    }

    /// What this node does by itself: all of it when nobody leads, else what no leader knows of, while
    /// the target is not heard. `first` names its attempts.
    pub fn alone(
        &mut self,
        now: Moment,
        is_led: bool,
        look: impl Fn(&NodeName) -> Seen,
        first: AttemptId,
        todo: &mut Vec<Effect>,
    ) {
        self.unled = if is_led { None } else { self.unled.or(Some(now)) };
        // Between two leaders nobody leads for a moment.
        let is_led = self.unled.is_none_or(|since| now.since(since) < OWED_ON_PATIENCE);
        self.driven.retain(|(target, _), debt| {
            let is_over = debt.may_act_until.is_some_and(|until| now >= until);
            let is_on = is_over && look(target).is_heard;
            if is_on && debt.has_company {
                todo.push(debt.switches_on(first, &mut self.next).1);
            }
            !is_on
        });
        for ((target, _), debt) in &mut self.driven {
            let seen = look(target);
            debt.is_seen_to |= seen.is_noted || seen.is_heard && now >= debt.due;
            let is_given_up = !seen.is_to_be_off && !seen.is_heard;
            let is_left_to_us = match debt.may_act_until {
                // Switched on now, it would not be off by all its supplies when the last one is seen off.
                Some(_) => !(seen.is_heard || is_led && seen.is_to_be_off),
                // The DC that asked is gone, and the next one fences nobody: maintenance has begun. Or the proof
                // was needed no more before it arrived: the host had said that it has stopped everything.
                None => !is_led || is_given_up && (seen.is_unclean || !debt.is_seen_to),
            };
            if debt.under_way.is_some() || now < debt.due || !is_left_to_us {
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::order::Token;

    const HEARD: Seen = Seen { is_heard: true, ..SILENT };
    const SILENT: Seen =
        Seen { is_heard: false, is_to_be_off: false, is_unclean: false, is_noted: true };

    /// An "off" by another device.
    fn off_by(device: &str) -> Box<DeviceOrder> {
        let mut order = off(true);
        order.device = device.into();
        order
    }

    fn off(then_on: bool) -> Box<DeviceOrder> {
        Box::new(DeviceOrder {
            attempt: AttemptId(7),
            token: Token::default(),
            device: "bmc".into(),
            agent: "fence_ipmilan".into(),
            params: Vec::new(),
            action: Action::Off,
            target: NodeName::from("n3"),
            plug: "n3".into(),
            timeout_ms: 1_000,
            then_on,
        })
    }

    fn at(seconds: u64) -> Moment {
        Moment::since_origin(Duration::from_secs(seconds))
    }

    fn begun(owed: &mut Owed, seconds: u64) -> Option<AttemptId> {
        let mut todo = Vec::new();
        owed.alone(at(seconds), false, |_| SILENT, AttemptId(0), &mut todo);
        match todo.pop() {
            Some(Effect::RunDevice(order)) if order.action == Action::On => Some(order.attempt),
            _ => None,
        }
    }

    #[test]
    fn who_switched_off_switches_on_when_nobody_leads() {
        let mut owed = Owed::default();
        owed.switched_off(off(true), at(0));
        assert_eq!(begun(&mut owed, 1), None, "a leader may yet do it");
        let attempt = begun(&mut owed, 10).expect("an attempt");
        assert_eq!(begun(&mut owed, 11), None, "one at a time");
        assert!(owed.answered(attempt, &Reply::TimedOut { why: "".into() }, at(12)));
        let again = begun(&mut owed, 60).expect("another attempt");
        assert!(owed.answered(again, &Reply::On, at(61)));
        assert_eq!(begun(&mut owed, 600), None, "it is on");
    }

    #[test]
    fn what_was_called_off_in_the_middle_is_switched_on_though_somebody_leads() {
        let begun = |owed: &mut Owed, seconds, is_heard| {
            let mut todo = Vec::new();
            let seen = Seen { is_heard, ..SILENT };
            owed.alone(at(seconds), true, |_| seen, AttemptId(0), &mut todo);
            todo.len()
        };
        let mut owed = Owed::default();
        owed.switched_off(off(true), at(0));
        assert_eq!(begun(&mut owed, 600, false), 0, "the leader does it");
        owed.called_off(off(true), at(600));
        assert_eq!(begun(&mut owed, 610, false), 1, "the card may have had its order");
        owed.called_off(off(true), at(700));
        assert_eq!(begun(&mut owed, 710, true), 0, "it is on");
        assert_eq!(begun(&mut owed, 770, true), 0, "it is still on");
        assert_eq!(begun(&mut owed, 780, false), 0, "and may leave later");
    }

    #[test]
    fn a_card_may_switch_off_a_host_that_is_on_again_and_heard() {
        let mut owed = Owed::default();
        owed.called_off(off(true), at(0));
        owed.led(&off(true), at(0));
        let mut todo = Vec::new();
        owed.alone(at(10), true, |_| HEARD, AttemptId(0), &mut todo);
        assert_eq!(todo.len(), 0, "it is on");
        owed.alone(at(20), true, |_| SILENT, AttemptId(0), &mut todo);
        assert_eq!(todo.len(), 1, "the late order has switched it off");
    }

    #[test]
    fn what_a_slow_card_may_do_yet_is_made_good_until_the_target_is_heard() {
        let mut owed = Owed::default();
        owed.called_off(off(true), at(0));
        let times = (1..=60).filter(|minute| {
            let attempt = begun(&mut owed, minute * 60);
            attempt.is_some_and(|attempt| owed.answered(attempt, &Reply::On, at(minute * 60)))
        });
        assert_eq!(times.count(), 5, "an administrator may have switched it off since");
    }

    #[test]
    fn a_node_that_is_to_stay_off_stays_off() {
        let mut owed = Owed::default();
        owed.switched_off(off(false), at(0));
        assert_eq!(begun(&mut owed, 600), None);
    }

    /// One supply was late and is off by now; the leader waits for the other one. The host never lost its
    /// power, and both were seen off.
    #[test]
    fn what_a_leader_has_proven_off_is_not_switched_on_meanwhile() {
        let mut owed = Owed::default();
        owed.called_off(off(true), at(0));
        owed.led(&off(true), at(0));
        owed.switched_off(off(true), at(1));
        let begun = |owed: &mut Owed, seconds, is_to_be_off| {
            let (mut todo, seen) = (Vec::new(), Seen { is_to_be_off, ..SILENT });
            owed.alone(at(seconds), true, |_| seen, AttemptId(0), &mut todo);
            todo.len()
        };
        assert_eq!(begun(&mut owed, 30, true), 0);
        assert_eq!(
            begun(&mut owed, 31, false),
            1,
            "it is proven: what the card may do yet is ours"
        );
    }

    #[test]
    fn what_no_leader_wants_proven_any_more_is_switched_on() {
        let mut owed = Owed::default();
        owed.switched_off(off(true), at(0));
        let mut todo = Vec::new();
        let wanted = Seen { is_unclean: true, is_to_be_off: true, ..SILENT };
        owed.alone(at(30), true, |_| wanted, AttemptId(0), &mut todo);
        assert_eq!(todo.len(), 0);
        let given_up = Seen { is_unclean: true, ..SILENT };
        owed.alone(at(31), true, |_| given_up, AttemptId(0), &mut todo);
        assert_eq!(todo.len(), 1);
    }

    #[test]
    fn what_the_log_never_learns_of_is_switched_on() {
        let unknown = Seen { is_noted: false, ..SILENT };
        let begun = |first: Seen| {
            let (mut owed, mut todo) = (Owed::default(), Vec::new());
            owed.switched_off(off(true), at(0));
            owed.alone(at(10), true, |_| first, AttemptId(0), &mut todo);
            assert_eq!(todo.len(), 0);
            owed.alone(at(600), true, |_| unknown, AttemptId(0), &mut todo);
            todo.len()
        };
        assert_eq!(begun(Seen { is_to_be_off: true, ..unknown }), 1, "the proof came too late");
        assert_eq!(begun(SILENT), 0, "a leader has seen to it");
        assert_eq!(begun(Seen { is_heard: true, ..unknown }), 0, "it was on, and has left since");
    }

    #[test]
    fn an_order_that_is_said_again_leaves_the_debt_and_one_to_stay_off_ends_it() {
        for then_on in [true, false] {
            let mut owed = Owed::default();
            owed.switched_off(off(true), at(0));
            owed.led(&off(then_on), at(4));
            assert_eq!(begun(&mut owed, 4), None);
            assert_eq!(begun(&mut owed, 9), None, "the device may be at it");
            assert_eq!(begun(&mut owed, 20).is_some(), then_on);
        }
    }

    #[test]
    fn a_moment_without_a_leader_switches_nobody_on() {
        let mut owed = Owed::default();
        owed.switched_off(off(true), at(0));
        owed.alone(at(599), true, |_| SILENT, AttemptId(0), &mut Vec::new());
        assert_eq!(begun(&mut owed, 600), None, "another one is being elected");
        assert!(begun(&mut owed, 606).is_some(), "there is none");
    }

    /// Another node had switched it on. Weeks later it was off for maintenance.
    #[test]
    fn a_node_that_came_back_is_owed_nothing() {
        let mut owed = Owed::default();
        owed.switched_off(off(true), at(0));
        owed.is_back(&"n3".into());
        assert_eq!(begun(&mut owed, 600), None);
        assert_eq!(begun(&mut owed, 700), None);
    }

    #[test]
    fn nothing_is_done_with_a_device_that_is_another_one_now() {
        let mut owed = Owed::default();
        owed.called_off(off(true), at(0));
        owed.keep(|order| order.device != "bmc");
        assert_eq!(begun(&mut owed, 600), None);
    }

    #[test]
    fn both_supplies_of_a_host_are_switched_on_again() {
        let mut owed = Owed::default();
        let strips = ["strip-a", "strip-b"];
        strips.iter().for_each(|strip| owed.switched_off(off_by(strip), at(0)));
        assert!(begun(&mut owed, 10).is_none());
        let mut todo = Vec::new();
        owed.alone(at(20), false, |_| SILENT, AttemptId(0), &mut todo);
        assert_eq!(devices(&todo), strips);
    }

    /// The fencing was called off with both at work. One did nothing, so the host is heard.
    #[test]
    fn a_supply_that_may_be_off_is_switched_on_though_the_host_is_heard() {
        let mut owed = Owed::default();
        let strips = ["strip-a", "strip-b"];
        strips.iter().for_each(|strip| owed.called_off(off_by(strip), at(0)));
        let mut todo = Vec::new();
        owed.alone(at(30), true, |_| HEARD, AttemptId(0), &mut todo);
        assert!(todo.is_empty(), "they may yet be told");
        owed.alone(at(60), true, |_| HEARD, AttemptId(0), &mut todo);
        assert_eq!(devices(&todo), strips);
        owed.alone(at(600), true, |_| SILENT, AttemptId(0), &mut todo);
        assert_eq!(todo.len(), 2, "once");
    }

    /// Those that are to switch something on.
    fn devices(todo: &[Effect]) -> Vec<&str> {
        todo.iter()
            .map(|effect| match effect {
                Effect::RunDevice(order) if order.action == Action::On => order.device.as_str(),
                other => panic!("{other:?}"),
            })
            .collect()
    }
}
