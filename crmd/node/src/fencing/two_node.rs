//! Two nodes that have lost each other: whoever proves the other one off goes on alone.
//!
//! When the cable between them is cut, both try. One goes first, the other one waits for longer than a management
//! card takes. Neither waits when the devices say that the other one has no power, or a roll call that it cannot
//! reach them.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_fencing::roll_call::CutOff;
use rota_fencing::{
    AttemptId, Chance, Event, Fencer, Mistaken, Reply, Request, RequestDelay, Wish,
};
use rota_ids::{Incarnation, Moment, NodeId, NodeName};

use crate::limits::{RACE_HANDICAP, RACE_PATIENCE, ROLL_CALL_HOLDS};

/// One such race, as one of the two runs it.
pub struct Race {
    name: NodeName,
    life: Incarnation,
    since: Moment,
    /// When a device answered first: its turn counts from then, where devices can tell.
    /// (Two had both been trying to shoot when the network
    /// of the devices came back, and both were off.)
    reached: Option<Moment>,
    /// How long it waits before it shoots whom it cannot see to have no power.
    waits: Duration,
    /// Somebody wants the other one off, and not on again.
    stays_off: bool,
    has_begun: bool,
    /// Its first attempt, by which its roll call is known.
    first: AttemptId,
    /// What that has shown.
    cut_off: Option<CutOff>,
    /// What each device says of the other one's power.
    looks: BTreeMap<AttemptId, Option<Reply>>,
    fencer: Fencer,
}

impl Race {
    /// The other one is lost since now. `waits` is how long this node leaves it to the other one, `stays_off` when
    /// somebody wants the other one off; `first` names its attempts.
    pub fn new(
        (name, life): (NodeName, Incarnation),
        me: NodeId,
        (waits, stays_off): (Duration, bool),
        first: AttemptId,
        now: Moment,
    ) -> Self {
        let fencer = Fencer::new(me, AttemptId(first.0 + LOOKS_MAX));
        let looks = BTreeMap::new();
        let (has_begun, cut_off, reached) = (false, None, None);
        Self {
            name,
            life,
            since: now,
            reached,
            waits,
            stays_off,
            has_begun,
            first,
            cut_off,
            looks,
            fencer,
        }
    }

    /// It waits for this answer of a device about the other one's power.
    pub fn looks(&mut self, attempt: AttemptId, device: &rota_fencing::Device) {
        if !device.knows_silence() {
            self.reached = Some(self.since);
        }
        self.looks.insert(attempt, None);
    }

    /// The roll call of some race has shown this.
    pub fn roll_called(&mut self, race: AttemptId, who: CutOff) {
        if race == self.first {
            self.cut_off.get_or_insert(who);
        }
    }

    /// Whether the other one is to be switched on again.
    pub fn reboots(&self) -> bool {
        !self.stays_off
    }

    /// A device has answered.
    pub fn answered(
        &mut self,
        attempt: AttemptId,
        reply: Reply,
        now: Moment,
        todo: &mut Vec<rota_fencing::Effect>,
    ) {
        match self.looks.get_mut(&attempt) {
            Some(look) => {
                if !matches!(reply, Reply::Unreachable { .. } | Reply::TimedOut { .. }) {
                    self.reached.get_or_insert(now);
                }
                *look = Some(reply);
            }
            None => self.fencer.step(now, Event::Replied { attempt, reply }, todo),
        }
    }

    /// What became of a look, when all have ended and none has reached its device.
    pub fn reaches_nobody(&self) -> Option<&Reply> {
        let is_so =
            !self.has_begun && self.reached.is_none() && self.looks.values().all(Option::is_some);
        self.looks.values().flatten().next().filter(|_| is_so)
    }

    /// Time has passed, or the world has changed: `world` is what the fencer has to know of it. `is_audible` says that
    /// heartbeats of the other one arrive, though it is lost.
    pub fn go_on(
        &mut self,
        now: Moment,
        world: [Event; 3],
        (may_shoot, is_audible): (bool, bool),
        todo: &mut Vec<rota_fencing::Effect>,
    ) {
        for event in world {
            self.fencer.step(now, event, todo);
        }
        let has_no_power = !is_audible
            && !self.looks.is_empty()
            && self.looks.values().all(|look| *look == Some(Reply::Off));
        let cannot_shoot = !is_audible
            && self.cut_off == Some(CutOff::Rival)
            && now.since(self.since) < ROLL_CALL_HOLDS;
        // The other one may have shot at once: who was first lets it go ahead.
        let gives_way = self.cut_off == Some(CutOff::Caller) && self.waits <= RACE_PATIENCE;
        let waits = if gives_way { self.waits + 2 * RACE_HANDICAP } else { self.waits };
        let from = if self.looks.is_empty() { Some(self.since) } else { self.reached };
        let is_due =
            has_no_power || cannot_shoot || from.is_some_and(|from| now.since(from) >= waits);
        if self.has_begun || !is_due || !may_shoot {
            return self.fencer.step(now, Event::Woken, todo);
        }
        self.has_begun = true;
        let request = Request {
            target: self.name.clone(),
            incarnation: Some(self.life),
            wish: if self.stays_off { Wish::Off } else { Wish::Reboot },
            delay: RequestDelay::Skip,
            anew: false,
            requested_by: "the other one of two nodes".into(),
            why: "it is lost, and one of two goes on alone when the other one is proven off".into(),
        };
        self.fencer.step(now, Event::Asked { request, chance: Chance(0) }, todo);
    }

    /// Devices that have switched another host than the other one.
    pub fn strangers(&self) -> impl Iterator<Item = Mistaken> {
        self.fencer.strangers()
    }

    /// Nobody is to be shot any more.
    pub fn call_off(&mut self, now: Moment, todo: &mut Vec<rota_fencing::Effect>) {
        self.fencer.step(now, Event::Withdrawn { target: self.name.clone() }, todo);
    }
}

/// Numbers of attempts that are left for looks.
const LOOKS_MAX: u64 = 64;
