//! A fence race between two nodes that have lost contact: the node that fences its peer continues alone.
//!
//! Each node waits for its turn, unless the devices report that the peer is already off, or the
//! optional ARP check shows that the peer cannot reach them.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_fencing::arp_check::IsolatedHost;
use rota_fencing::two_node::GRACE;
use rota_fencing::{
    AttemptId, Device, DeviceId, Event, FenceGoal, Fencer, RandomFraction, Reply, Request,
    RequestDelay, WrongTargetDevice,
};
use rota_types::{Incarnation, Moment, NodeId, NodeName};

use super::Turns;
use crate::limits::ARP_CHECK_VALIDITY;

/// The attempt numbers that are reserved for power status queries.
const QUERIES_MAX: u64 = 1 << 15;

/// How often a node that waits for its turn asks whether the peer has gone off meanwhile.
const QUERY_INTERVAL: Duration = Duration::from_secs(5);

/// When the contact between the two nodes ended.
#[derive(Clone, Copy)]
pub struct SplitTimes {
    /// When either node lost the other. Both nodes count their turns from here.
    pub began: Moment,
    /// When this node lost its peer, which is later if the split began in one direction.
    pub peer_lost: Moment,
    /// Whether the peer's host has announced that its daemon is dead.
    pub is_peer_dead: bool,
}

/// One node's side of a race.
pub struct FenceRace {
    peer_name: NodeName,
    incarnation: Incarnation,
    started_at: Moment,
    /// When a fence device first responded. A power-off sent earlier could take effect whenever the network returns.
    first_response_at: Option<Moment>,
    turns: Turns,
    /// Whether the peer stays off, in place of a reboot.
    stays_off: bool,
    has_begun: bool,
    /// The ID of the race's first device attempt, which also identifies its ARP check.
    first_attempt: AttemptId,
    /// The result of the ARP check.
    arp_result: Option<IsolatedHost>,
    /// The peer's power status according to each device.
    queries: BTreeMap<AttemptId, Option<Reply>>,
    /// The devices of those queries.
    queried_devices: Vec<DeviceId>,
    queried_at: Option<Moment>,
    fencer: Fencer,
}

impl FenceRace {
    /// A race against this incarnation of the peer. Its attempts are numbered from `first_attempt`.
    pub fn new(
        (peer_name, incarnation): (NodeName, Incarnation),
        me: NodeId,
        (turns, stays_off): (Turns, bool),
        first_attempt: AttemptId,
        now: Moment,
    ) -> Self {
        Self {
            peer_name,
            incarnation,
            started_at: now,
            first_response_at: None,
            turns,
            stays_off,
            has_begun: false,
            first_attempt,
            arp_result: None,
            queries: BTreeMap::new(),
            queried_devices: Vec::new(),
            queried_at: None,
            fencer: Fencer::new(me, AttemptId(first_attempt.0 + QUERIES_MAX)),
        }
    }

    /// The power status queries to send now.
    pub fn due_queries(&mut self, devices: &[Device], now: Moment) -> Vec<(AttemptId, Device)> {
        let first = self.queries.keys().next_back().map_or(self.first_attempt.0, |it| it.0 + 1);
        // Only a device that has said "on" is asked again, because BMCs lock out repeated failed logins.
        let is_due = |at| {
            now.since(at) >= QUERY_INTERVAL
                && self.queries.values().all(|it| matches!(it, Some(Reply::On | Reply::Off)))
                && first - self.first_attempt.0 < QUERIES_MAX / 2
        };
        if self.has_begun || !self.queried_at.is_none_or(is_due) {
            return Vec::new();
        }
        let usable = devices.iter().filter(|it| it.can_fence(&self.peer_name)).cloned();
        let queries: Vec<_> = (first..).map(AttemptId).zip(usable).collect();
        if queries.iter().any(|(_, device)| !device.detects_unreachable()) {
            self.first_response_at.get_or_insert(now);
        }
        self.queries = queries.iter().map(|(attempt, _)| (*attempt, None)).collect();
        self.queried_devices = queries.iter().map(|(_, device)| device.id.clone()).collect();
        self.queried_at = Some(now);
        queries
    }

    /// Whether a fence device has responded.
    pub const fn has_response(&self) -> bool {
        self.first_response_at.is_some()
    }

    /// Whether the power-off has been sent.
    pub const fn has_begun(&self) -> bool {
        self.has_begun
    }

    /// Records the result of an ARP check, if it belongs to this race.
    pub fn arp_checked(&mut self, race: AttemptId, result: IsolatedHost) {
        if race == self.first_attempt {
            self.arp_result.get_or_insert(result);
        }
    }

    /// Whether the peer will be powered on again after the power-off.
    pub fn reboots(&self) -> bool {
        !self.stays_off
    }

    /// Handles a fence device's reply to a status query or a fencing attempt.
    pub fn device_replied(
        &mut self,
        attempt: AttemptId,
        reply: Reply,
        now: Moment,
        effects: &mut Vec<rota_fencing::Effect>,
    ) {
        match self.queries.get_mut(&attempt) {
            Some(status) => {
                if !matches!(reply, Reply::Unreachable { .. } | Reply::TimedOut { .. }) {
                    self.first_response_at.get_or_insert(now);
                }
                // A slow "off" must be weighed before the next query replaces it.
                if reply == Reply::Off {
                    self.queried_at = Some(now);
                }
                *status = Some(reply);
            }
            None => self.fencer.step(now, Event::Replied { attempt, reply }, effects),
        }
    }

    /// Returns one failed reply if all power status queries have ended without reaching their device.
    pub fn devices_unreachable(&self) -> Option<&Reply> {
        let have_all_failed = !self.has_begun
            && self.first_response_at.is_none()
            && self.queries.values().all(Option::is_some);
        self.queries.values().flatten().next().filter(|_| have_all_failed)
    }

    /// Whether all devices report the peer as off, and `is_credible` holds for each. A BMC that says so of a running peer
    /// would otherwise let both nodes fence at once.
    pub fn is_peer_off(&self, is_credible: impl Fn(&DeviceId) -> bool) -> bool {
        !self.queries.is_empty()
            && self.queries.values().all(|it| *it == Some(Reply::Off))
            && self.queried_devices.iter().all(is_credible)
    }

    /// Whether the peer may be fenced now. `is_alive` says that its heartbeats still arrive.
    pub fn is_due(&self, now: Moment, split: SplitTimes, is_alive: bool, is_off: bool) -> bool {
        let is_cut_off = self.arp_result == Some(IsolatedHost::Rival)
            && now.since(self.started_at) < ARP_CHECK_VALIDITY;
        if !is_alive && (is_off || is_cut_off || split.is_peer_dead) {
            return true;
        }
        self.first_response_at.is_some_and(|at| {
            // If this node failed the ARP check, wait: the peer may have sent its power-off at once.
            let gives_way = self.arp_result == Some(IsolatedHost::Caller)
                && now.since(at) < 2 * (GRACE + self.turns.length);
            !gives_way
                && now >= split.began
                && now.since(split.peer_lost) >= GRACE
                && self.turns.own.is_due(now.since(split.began), now.since(at))
        })
    }

    /// Passes the current devices and nodes to the fencer, and starts the fencing if `may_begin`.
    pub fn advance(
        &mut self,
        now: Moment,
        inputs: [Event; 3],
        may_begin: bool,
        effects: &mut Vec<rota_fencing::Effect>,
    ) {
        for event in inputs {
            self.fencer.step(now, event, effects);
        }
        if self.has_begun || !may_begin {
            return self.fencer.step(now, Event::Woken, effects);
        }
        self.has_begun = true;
        let request = Request {
            target: self.peer_name.clone(),
            incarnation: Some(self.incarnation),
            goal: if self.stays_off { FenceGoal::Off } else { FenceGoal::Reboot },
            delay: RequestDelay::Skip,
            must_repeat: false,
            requested_by: "its peer".into(),
            why: "it was lost in a two-node cluster".into(),
        };
        self.fencer.step(now, Event::Asked { request, chance: RandomFraction(0) }, effects);
    }

    /// The fence devices that powered off a host other than the peer.
    pub fn miswired_devices(&self) -> impl Iterator<Item = WrongTargetDevice> {
        self.fencer.wrong_target_devices()
    }

    /// Cancels the fencing.
    pub fn cancel(&mut self, now: Moment, effects: &mut Vec<rota_fencing::Effect>) {
        self.fencer.step(now, Event::Withdrawn { target: self.peer_name.clone() }, effects);
    }
}
