//! A fence race between two nodes that have lost contact: the node that fences its peer continues alone.
//!
//! Each node waits for its [`Turn`], unless the devices report that the peer is already off, or the
//! optional ARP check shows that the peer cannot reach them.

use std::collections::BTreeMap;

use rota_fencing::roll_call::CutOff;
use rota_fencing::two_node::{GRACE, Turn};
use rota_fencing::{
    AttemptId, Chance, Event, Fencer, Mistaken, Reply, Request, RequestDelay, Wish,
};
use rota_ids::{Incarnation, Moment, NodeId, NodeName};

use crate::limits::{RACE_HANDICAP, ROLL_CALL_HOLDS};

/// The attempt numbers that are reserved for power status queries.
const QUERIES_MAX: u64 = 64;

/// When the contact between the two nodes ended.
#[derive(Clone, Copy)]
pub struct Split {
    /// When either node lost the other. Both nodes count their slots from here.
    pub began: Moment,
    /// When this node lost its peer, which is later if the split began in one direction.
    pub peer_lost: Moment,
}

/// One node's side of a race.
pub struct Race {
    name: NodeName,
    incarnation: Incarnation,
    since: Moment,
    /// When a device first responded. A power-off sent before would hit whenever the network returns.
    responded: Option<Moment>,
    turn: Turn,
    /// Whether the peer stays off, in place of a reboot.
    stays_off: bool,
    has_begun: bool,
    /// The first attempt, which also identifies the ARP check.
    first: AttemptId,
    /// The result of the ARP check.
    cut_off: Option<CutOff>,
    /// The peer's power status according to each device.
    queries: BTreeMap<AttemptId, Option<Reply>>,
    fencer: Fencer,
}

impl Race {
    /// A race against this incarnation of the peer. Its attempts are numbered from `first`.
    pub fn new(
        (name, incarnation): (NodeName, Incarnation),
        me: NodeId,
        (turn, stays_off): (Turn, bool),
        first: AttemptId,
        now: Moment,
    ) -> Self {
        Self {
            name,
            incarnation,
            since: now,
            responded: None,
            turn,
            stays_off,
            has_begun: false,
            first,
            cut_off: None,
            queries: BTreeMap::new(),
            fencer: Fencer::new(me, AttemptId(first.0 + QUERIES_MAX)),
        }
    }

    /// Records a power status query.
    pub fn await_status(&mut self, attempt: AttemptId, device: &rota_fencing::Device) {
        if !device.knows_silence() {
            self.responded = Some(self.since);
        }
        self.queries.insert(attempt, None);
    }

    /// Records the result of an ARP check, if it belongs to this race.
    pub fn arp_checked(&mut self, race: AttemptId, who: CutOff) {
        if race == self.first {
            self.cut_off.get_or_insert(who);
        }
    }

    /// Whether the peer is to be powered on again.
    pub fn reboots(&self) -> bool {
        !self.stays_off
    }

    /// Takes a device's reply.
    pub fn answered(
        &mut self,
        attempt: AttemptId,
        reply: Reply,
        now: Moment,
        todo: &mut Vec<rota_fencing::Effect>,
    ) {
        match self.queries.get_mut(&attempt) {
            Some(status) => {
                if !matches!(reply, Reply::Unreachable { .. } | Reply::TimedOut { .. }) {
                    self.responded.get_or_insert(now);
                }
                *status = Some(reply);
            }
            None => self.fencer.step(now, Event::Replied { attempt, reply }, todo),
        }
    }

    /// One of the errors, if all queries have ended without reaching their device.
    pub fn devices_unreachable(&self) -> Option<&Reply> {
        let is_so = !self.has_begun
            && self.responded.is_none()
            && self.queries.values().all(Option::is_some);
        self.queries.values().flatten().next().filter(|_| is_so)
    }

    /// Whether the peer may be fenced now. `is_alive` says that its heartbeats still arrive.
    pub fn is_due(&self, now: Moment, split: Split, is_alive: bool) -> bool {
        let is_off =
            !self.queries.is_empty() && self.queries.values().all(|it| *it == Some(Reply::Off));
        let is_cut_off =
            self.cut_off == Some(CutOff::Rival) && now.since(self.since) < ROLL_CALL_HOLDS;
        if !is_alive && (is_off || is_cut_off) {
            return true;
        }
        let responded = if self.queries.is_empty() { Some(self.since) } else { self.responded };
        responded.is_some_and(|at| {
            // The peer may have sent its power-off at once, because this node failed the ARP check.
            let gives_way =
                self.cut_off == Some(CutOff::Caller) && now.since(at) < 2 * RACE_HANDICAP;
            !gives_way
                && now.since(split.peer_lost) >= GRACE
                && self.turn.is_due(now.since(split.began), now.since(at))
        })
    }

    /// Passes the current devices and nodes to the fencer, and starts the fencing if `may_begin`.
    pub fn advance(
        &mut self,
        now: Moment,
        world: [Event; 3],
        may_begin: bool,
        todo: &mut Vec<rota_fencing::Effect>,
    ) {
        for event in world {
            self.fencer.step(now, event, todo);
        }
        if self.has_begun || !may_begin {
            return self.fencer.step(now, Event::Woken, todo);
        }
        self.has_begun = true;
        let request = Request {
            target: self.name.clone(),
            incarnation: Some(self.incarnation),
            wish: if self.stays_off { Wish::Off } else { Wish::Reboot },
            delay: RequestDelay::Skip,
            anew: false,
            requested_by: "its peer".into(),
            why: "it was lost in a two-node cluster".into(),
        };
        self.fencer.step(now, Event::Asked { request, chance: Chance(0) }, todo);
    }

    /// Devices that have powered off another host than the peer.
    pub fn strangers(&self) -> impl Iterator<Item = Mistaken> {
        self.fencer.strangers()
    }

    /// Cancels the fencing.
    pub fn cancel(&mut self, now: Moment, todo: &mut Vec<rota_fencing::Effect>) {
        self.fencer.step(now, Event::Withdrawn { target: self.name.clone() }, todo);
    }
}
