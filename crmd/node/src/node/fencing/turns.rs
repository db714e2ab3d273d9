//! Which of two that have lost each other shoots first.

use std::cmp::Ordering;
use std::time::Duration;

use rota_fencing::{AttemptId, Chance, Device, roll_call};
use rota_ids::{NodeId, NodeName};
use rota_replica::LogStore;

use crate::event::{Effect, Now};
use crate::fencing::configured;
use crate::limits::{RACE_HANDICAP, RACE_HANDICAP_OF_CLOUDS, RACE_PATIENCE};
use crate::node::Node;

impl<S: LogStore> Node<S> {
    /// How long this one of two waits before it shoots. Both come to the same order: whom `pcmk_delay_base` spares,
    /// else what is more important with `priority-fencing-delay`, else who led.
    ///
    /// Whoever comes second leaves the other one the time that its devices need to act, and what `pcmk_delay_base` says.
    pub(super) fn waits_for(&self, now: Now, rival: &NodeName) -> Duration {
        let own_devices = |name: &NodeName| {
            let devices = self.race_devices(now, name).into_iter();
            devices.filter(|device| device.fences(name)).collect::<Vec<_>>()
        };
        let spared = |name: &NodeName| {
            let delays =
                own_devices(name).into_iter().map(|device| device.delay.before(name, Chance(0)));
            delays.max().unwrap_or_default()
        };
        let priority = rota_policy::priority_fencing(&self.state.cib, now.wall, &self.zone);
        let weight = |name| priority.weights.get(name).copied().unwrap_or_default();
        let own = &self.config.name;
        let by_weight = weight(own).cmp(&weight(rival)).reverse();
        let by_weight = if priority.delay.is_zero() { Ordering::Equal } else { by_weight };
        let by_delay = spared(rival).cmp(&spared(own));
        let has_led = self.fencing.two_node.led_last == Some(self.config.me);
        // What runs where may have changed with the last entry, of which one of the two had not heard: by weight
        // both would go first.
        let is_first = match (by_delay, by_weight) {
            (Ordering::Equal, Ordering::Equal | Ordering::Less) => has_led,
            (Ordering::Equal, Ordering::Greater) => false,
            (by_delay, _) => by_delay == Ordering::Less,
        };
        if is_first {
            return RACE_PATIENCE;
        }
        let acts_later = own_devices(own).iter().any(Device::acts_later);
        let acts = if acts_later { RACE_HANDICAP_OF_CLOUDS } else { RACE_HANDICAP };
        let is_lighter = by_weight == Ordering::Greater;
        let delay = if is_lighter { priority.delay } else { Duration::ZERO };
        let waits = acts.max(RACE_PATIENCE + spared(rival).max(delay));
        if is_lighter && has_led && by_delay == Ordering::Equal { waits + acts } else { waits }
    }

    /// Has it found out whether one of the two cannot shoot at all; not where people have said who is to wait.
    pub(super) fn call_the_roll(&mut self, now: Now, race: AttemptId, rival: NodeId) {
        let devices = configured::devices(&self.state, now.wall, &self.zone);
        let names = || self.state.roster.values().map(|member| &member.name);
        let spares =
            |one: &Device| names().any(|name| !one.delay.before(name, Chance(0)).is_zero());
        let priority = rota_policy::priority_fencing(&self.state.cib, now.wall, &self.zone);
        if priority.delay.is_zero()
            && !devices.iter().any(|device| spares(device) || device.acts_later())
            && let Some(devices) = roll_call::addresses(&devices)
        {
            self.todo.push(Effect::RollCall { race, rival, devices });
        }
    }
}
