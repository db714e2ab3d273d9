//! Part of *economy*: a host that was powered off on request is not powered on by any node that could know of the
//! request.

use std::collections::BTreeMap;

use crate::clock::{SECOND, Time};
use crate::host::Host;
use crate::world::World;

/// How long the executor of a fence device may take to learn of an acknowledged request.
const HEARD_WITHIN: Time = 2 * SECOND;

/// A period in which a host received no log entries.
#[derive(Debug)]
struct Away {
    /// When its daemon ran last.
    since: Time,
    /// When a later one first had a quorum.
    until: Option<Time>,
}

/// The hosts that must stay off, and the nodes that cannot know it.
#[derive(Debug, Default)]
pub(super) struct StaysOff {
    /// For each host: the boot whose power-off was requested, and whether the cluster knew that boot.
    ends: BTreeMap<usize, (Option<rota_ids::BootId>, bool)>,
    /// The hosts with an acknowledged power-off request, and since when.
    promised: BTreeMap<usize, Time>,
    /// Each host's latest period without the log.
    away: BTreeMap<usize, Away>,
}

impl World {
    /// A power-off request for this host was acknowledged.
    pub(crate) fn is_to_stay_off(&mut self, place: usize) {
        // A request applies to the current or last boot, so a newer boot has already satisfied it.
        let boot = self.hosts[place].boot;
        if self.expect.stays_off.ends.get(&place) == Some(&(boot, true)) {
            self.expect.stays_off.promised.insert(place, self.now);
        }
    }

    /// Records a power-off request.
    pub(crate) fn asked_to_end(&mut self, place: usize) {
        self.asked_to_fence(place);
        // Until the host joins, the cluster knows only its previous boot.
        let is_known = self.dc().is_some_and(|(dc, ..)| self.is_seen_by(dc, place));
        let boot = self.hosts[place].boot;
        self.expect.stays_off.ends.insert(place, (boot, is_known || boot.is_none()));
    }

    /// A withdrawal ends the guarantee, whichever answer arrives first or is lost.
    pub(crate) fn asked_to_take_back(&mut self, place: usize) {
        self.may_be_switched_on(place);
        self.expect.stays_off.ends.entry(place).and_modify(|(_, is_promised)| *is_promised = false);
    }

    /// Ends the guarantee, because the host is on or is meant to be.
    pub(crate) fn may_be_switched_on(&mut self, place: usize) {
        self.expect.stays_off.promised.remove(&place);
    }

    /// Checks a power-on that `executor` requested at `told_at`.
    pub(crate) fn expect_switched_on(&mut self, executor: usize, target: usize, told_at: Time) {
        let wanted_off = self.expect.stays_off.promised.get(&target);
        // An executor that stalls during a reboot misses the request, and completes the reboot afterwards.
        let Host { paused_until, hung_until, .. } = self.hosts[executor];
        let woke = [paused_until, hung_until].into_iter().filter(|at| *at <= told_at).max();
        let knows = |at: &Time| told_at > woke.unwrap_or(0).max(*at) + HEARD_WITHIN;
        // So does one that was down at the time, because the power-on needs no quorum.
        let has_missed = |at: &Time| {
            self.expect.stays_off.away.get(&executor).is_some_and(|away| {
                away.since < at + HEARD_WITHIN && away.until.is_none_or(|until| told_at < until)
            })
        };
        let is_against_it = wanted_off.is_some_and(|at| knows(at) && !has_missed(at));
        if is_against_it && self.hosts[target].boot.is_none() {
            self.violated(format!("n{} is switched on, and somebody wants it off", target + 1));
        }
    }

    /// Whether a power-off was ever requested, whatever the answer. The request may outlive a DC and a boot.
    pub(super) fn may_stay_off(&self, place: usize) -> bool {
        self.expect.stays_off.ends.contains_key(&place)
    }

    /// A daemon starts, and the one before ran until `since`.
    pub(super) fn was_away(&mut self, place: usize, since: Time) {
        let away = &mut self.expect.stays_off.away;
        if away.get(&place).is_none_or(|last| last.until.is_some()) {
            away.insert(place, Away { since, until: None });
        }
    }

    pub(super) fn note_who_is_back(&mut self) {
        for (place, away) in &mut self.expect.stays_off.away {
            if self.hosts[*place].daemon.as_ref().is_some_and(|daemon| daemon.node.is_quorate()) {
                away.until.get_or_insert(self.now);
            }
        }
    }
}
