//! A stream on each link to a peer, for the modes that use all links (`link_mode` in `corosync.conf(5)`).

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, RandomState};
use std::time::{Duration, Instant};

use rota_ids::LinkId;
use rota_membership::LinkState;
use rota_node::common::LinkMode;
use rota_wire::peer::{Envelope, Serial};

use super::caller::{Caller, Duty, Stream};
use crate::call::Way;

/// The next link has its turn after a pause of this length, by which all that was sent has arrived on a LAN. Messages
/// that overtake each other do no harm, but raft sends them again.
const TURN_AFTER: Duration = Duration::from_millis(10);

/// A lane that broke while its heartbeats went on has no turn for so long, and twice as long each time. (With a wrong
/// MTU it was connected again at once and swallowed every other entry: healthy nodes were fenced.)
const REST: Duration = Duration::from_secs(60);

/// So often that time is doubled: up to some 17 hours.
const REST_DOUBLINGS: u32 = 10;

/// Those to one peer.
pub(super) struct Lanes {
    caller: Caller,
    mode: LinkMode,
    streams: BTreeMap<LinkId, Stream>,
    /// Heartbeats know that sooner than a stream does.
    lost: BTreeSet<LinkId>,
    rests: BTreeMap<LinkId, Rest>,
    serial: Serial,
    turn: Turn,
}

impl Lanes {
    /// None yet.
    pub fn new(caller: Caller) -> Self {
        let serial = Serial { series: RandomState::new().hash_one(caller.peer), number: 0 };
        let (mode, streams, lost, rests, turn) = Default::default();
        Self { caller, mode, streams, lost, rests, serial, turn }
    }

    /// Opens and closes streams, so that there are those that a mode wants on these links.
    pub fn lay(&mut self, mode: LinkMode, ways: &[(LinkId, Way)]) {
        if std::mem::replace(&mut self.mode, mode) != mode {
            self.forgive(|_| true);
        }
        let ways = if mode.is_passive() || ways.len() < 2 { &[] } else { ways };
        self.streams.retain(|link, _| ways.iter().any(|(stays, _)| stays == link));
        self.rests.retain(|link, _| self.streams.contains_key(link));
        for &(link, way) in ways {
            let open = || self.caller.open(vec![way], Duty::Lane);
            self.streams.entry(link).or_insert_with(open).aim_at(vec![way]);
        }
    }

    /// Takes down what heartbeats say of a link.
    pub fn note(&mut self, link: LinkId, state: LinkState) {
        if state == LinkState::Lost {
            self.lost.insert(link);
        } else if self.lost.remove(&link) {
            self.forgive(|back| back == link);
        }
    }

    /// What has broken so far counts for nothing.
    fn forgive(&mut self, is_meant: impl Fn(LinkId) -> bool) {
        for (link, stream) in self.streams.iter().filter(|(link, _)| is_meant(**link)) {
            self.rests.insert(*link, Rest { breaks: stream.breaks(), ..Rest::default() });
        }
    }

    /// Sends a message, or gives it back if no lane can take it.
    pub fn carry(&mut self, envelope: Envelope) -> Option<Envelope> {
        let now = Instant::now();
        let usable = self.streams.iter().filter(|(link, stream)| {
            let rests = self.rests.entry(**link).or_default().lasts(stream.breaks(), now);
            let has_turns = !rests && !self.lost.contains(link);
            stream.is_open() && (has_turns || self.mode == LinkMode::Active)
        });
        let usable: BTreeMap<LinkId, &Stream> = usable.map(|(link, one)| (*link, one)).collect();
        if usable.is_empty() {
            return Some(envelope);
        }
        if self.mode == LinkMode::Active {
            self.serial.number += 1;
            let envelope = Envelope { serial: Some(self.serial), ..envelope };
            usable.values().for_each(|stream| stream.put(envelope.clone()));
        } else if let Some(stream) = self.turn.among(&usable, now) {
            stream.put(envelope);
        }
        None
    }
}

/// For how long a lane has no turn.
#[derive(Default)]
struct Rest {
    /// Those of its stream that were seen.
    breaks: u32,
    /// How often it has rested.
    times: u32,
    until: Option<Instant>,
}

impl Rest {
    fn lasts(&mut self, breaks: u32, now: Instant) -> bool {
        let lasts = self.until.is_some_and(|until| now < until);
        if std::mem::replace(&mut self.breaks, breaks) == breaks || lasts {
            return lasts;
        }
        self.until = Some(now + REST * (1 << self.times.min(REST_DOUBLINGS)));
        self.times += 1;
        true
    }
}

/// The link that was used last, and when.
#[derive(Default)]
struct Turn(Option<(LinkId, Instant)>);

impl Turn {
    fn among<'a, T>(&mut self, usable: &'a BTreeMap<LinkId, T>, now: Instant) -> Option<&'a T> {
        let is_next = |link: LinkId| match self.0 {
            Some((last, at)) if now.duration_since(at) < TURN_AFTER => link >= last,
            Some((last, _)) => link > last,
            None => true,
        };
        let (link, one) =
            usable.iter().find(|(link, _)| is_next(**link)).or(usable.first_key_value())?;
        self.0 = Some((*link, now));
        Some(one)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lane_that_breaks_again_and_again_rests_longer_each_time() {
        let (mut rest, began) = (Rest::default(), Instant::now());
        let mut at = |seconds, breaks| rest.lasts(breaks, began + Duration::from_secs(seconds));
        assert!(!at(0, 0) && at(1, 1) && at(60, 1) && !at(61, 1));
        assert!(at(62, 2) && at(181, 2) && !at(182, 2));
    }

    #[test]
    fn what_is_sent_together_takes_one_link_and_the_next_burst_another() {
        let (mut turn, began) = (Turn::default(), Instant::now());
        let mut at = |ms, links: &[u8]| {
            let usable = links.iter().map(|link| (LinkId(*link), *link)).collect();
            turn.among(&usable, began + Duration::from_millis(ms)).copied()
        };
        let all = [0, 1, 3];
        let taken = [0, 1, 50, 51, 100, 150].map(|ms| at(ms, &all));
        assert_eq!(taken, [0, 0, 1, 1, 3, 0].map(Some));
        assert_eq!(at(151, &[1, 3]), Some(1), "a lost link is left at once");
        assert_eq!(at(152, &[]), None);
    }
}
