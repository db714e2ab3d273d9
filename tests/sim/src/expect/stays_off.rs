//! Part of *economy*: a host that somebody has had switched off for good is not switched on by anybody who can know.

use std::collections::BTreeMap;

use crate::clock::{SECOND, Time};
use crate::host::Host;
use crate::world::World;

/// How long who drives a card may not know yet what somebody was promised.
const HEARD_WITHIN: Time = 2 * SECOND;

/// A time in which a host has read no log.
#[derive(Debug)]
struct Away {
    /// When its daemon ran last.
    since: Time,
    /// When a later one first had a quorum.
    until: Option<Time>,
}

/// Who is wanted off, and who cannot know.
#[derive(Debug, Default)]
pub(super) struct StaysOff {
    /// Which boot somebody has asked to end for good, by host; and whether the cluster knew of it.
    ends: BTreeMap<usize, (Option<rota_ids::BootId>, bool)>,
    /// Whom somebody wants to stay off, and since when.
    promised: BTreeMap<usize, Time>,
    /// The last such time of each host.
    away: BTreeMap<usize, Away>,
}

impl World {
    /// Somebody was told that this host will be switched off, and not on again.
    pub(crate) fn is_to_stay_off(&mut self, place: usize) {
        // A request is about the boot of its moment, or the one before if there is none: another one has
        // answered it.
        let boot = self.hosts[place].boot;
        if self.expect.stays_off.ends.get(&place) == Some(&(boot, true)) {
            self.expect.stays_off.promised.insert(place, self.now);
        }
    }

    /// Somebody asks for a host to be switched off for good.
    pub(crate) fn asked_to_end(&mut self, place: usize) {
        self.asked_to_fence(place);
        // Till it is a member the cluster knows only of the boot before.
        let is_known = self.dc().is_some_and(|(dc, ..)| self.is_seen_by(dc, place));
        let boot = self.hosts[place].boot;
        self.expect.stays_off.ends.insert(place, (boot, is_known || boot.is_none()));
    }

    /// Nothing is promised any more, whichever answer comes first or is lost.
    pub(crate) fn asked_to_take_back(&mut self, place: usize) {
        self.may_be_switched_on(place);
        self.expect.stays_off.ends.entry(place).and_modify(|(_, is_promised)| *is_promised = false);
    }

    /// It is on, or somebody wants it to be.
    pub(crate) fn may_be_switched_on(&mut self, place: usize) {
        self.expect.stays_off.promised.remove(&place);
    }

    /// A card is about to switch a host on, as one host asked at `told_at`.
    pub(crate) fn expect_switched_on(&mut self, executor: usize, target: usize, told_at: Time) {
        let wanted_off = self.expect.stays_off.promised.get(&target);
        // Who stands still in the middle of a reboot hears nothing, and ends it when it wakes.
        let Host { paused_until, hung_until, .. } = self.hosts[executor];
        let woke = [paused_until, hung_until].into_iter().filter(|at| *at <= told_at).max();
        let knows = |at: &Time| told_at > woke.unwrap_or(0).max(*at) + HEARD_WITHIN;
        // Nor does who was away at the promise, and ends its reboot without a quorum: the "on" needs no leader.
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

    /// Whether somebody has asked for that, whatever the answer was: the request may outlive a DC, and a boot.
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
