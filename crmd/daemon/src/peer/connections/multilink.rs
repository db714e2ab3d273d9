//! A stream on each link to a peer, for the modes that use all links (`link_mode` in `corosync.conf(5)`).

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, RandomState};
use std::time::{Duration, Instant};

use rota_engine::cluster_settings::LinkMode;
use rota_membership::LinkState;
use rota_rpc::peer::{Envelope, Serial};
use rota_types::LinkId;

use super::stream::{Connector, PeerStream, StreamRole};
use crate::peer::client::Route;

/// Round robin changes links only after a pause this long, because reordering makes Raft
/// retransmit.
const ROTATE_AFTER: Duration = Duration::from_millis(10);

/// How long round robin skips a link whose stream broke while its heartbeats still worked. With a wrong MTU, such a
/// link reconnects at once but loses messages, which would get healthy nodes fenced.
const BACKOFF: Duration = Duration::from_secs(60);

/// Limits the back-off to about 17 hours.
const BACKOFF_DOUBLINGS: u32 = 10;

/// The per-link streams to one peer.
pub(super) struct Multilink {
    connector: Connector,
    mode: LinkMode,
    streams: BTreeMap<LinkId, PeerStream>,
    /// The links that heartbeats report as down. Heartbeats detect this sooner than a link's stream does.
    lost_links: BTreeSet<LinkId>,
    backoffs: BTreeMap<LinkId, Backoff>,
    serial: Serial,
    round_robin: RoundRobin,
}

impl Multilink {
    /// Creates the multilink state for one peer, with no streams open yet.
    pub fn new(connector: Connector) -> Self {
        let serial = Serial { series: RandomState::new().hash_one(connector.peer), number: 0 };
        let (mode, streams, lost_links, backoffs, round_robin) = Default::default();
        Self { connector, mode, streams, lost_links, backoffs, serial, round_robin }
    }

    /// Opens and closes streams to match the mode and the links.
    pub fn configure(&mut self, mode: LinkMode, routes: &[(LinkId, Route)]) {
        if std::mem::replace(&mut self.mode, mode) != mode {
            self.reset_backoff(|_| true);
        }
        let routes = if mode.is_passive() || routes.len() < 2 { &[] } else { routes };
        self.streams.retain(|link, _| routes.iter().any(|(configured, _)| configured == link));
        self.backoffs.retain(|link, _| self.streams.contains_key(link));
        for &(link, route) in routes {
            let open = || self.connector.open(vec![route], StreamRole::PerLink);
            self.streams.entry(link).or_insert_with(open).set_routes(vec![route]);
        }
    }

    /// Records a link state that the heartbeats reported.
    pub fn set_link_state(&mut self, link: LinkId, state: LinkState) {
        if state == LinkState::Lost {
            self.lost_links.insert(link);
        } else if self.lost_links.remove(&link) {
            self.reset_backoff(|candidate| candidate == link);
        }
    }

    fn reset_backoff(&mut self, applies_to: impl Fn(LinkId) -> bool) {
        for (link, stream) in self.streams.iter().filter(|(link, _)| applies_to(**link)) {
            self.backoffs.insert(
                *link,
                Backoff { disconnect_count: stream.disconnect_count(), ..Backoff::default() },
            );
        }
    }

    /// Sends a message, or returns it if no stream is usable.
    pub fn send(&mut self, envelope: Envelope) -> Option<Envelope> {
        let now = Instant::now();
        let usable = self.streams.iter().filter(|(link, stream)| {
            let is_suspended =
                self.backoffs.entry(**link).or_default().is_active(stream.disconnect_count(), now);
            let is_eligible = !is_suspended && !self.lost_links.contains(link);
            stream.is_open() && (is_eligible || self.mode == LinkMode::Active)
        });
        let usable: BTreeMap<LinkId, &PeerStream> =
            usable.map(|(link, stream)| (*link, stream)).collect();
        if usable.is_empty() {
            return Some(envelope);
        }
        if self.mode == LinkMode::Active {
            self.serial.number += 1;
            let envelope = Envelope { serial: Some(self.serial), ..envelope };
            usable.values().for_each(|stream| stream.enqueue(envelope.clone()));
        } else if let Some(stream) = self.round_robin.pick(&usable, now) {
            stream.enqueue(envelope);
        }
        None
    }
}

/// Suspends a link after its stream broke.
#[derive(Default)]
struct Backoff {
    /// The stream's disconnect count at the last check.
    disconnect_count: u32,
    /// The number of suspensions so far.
    suspension_count: u32,
    suspended_until: Option<Instant>,
}

impl Backoff {
    fn is_active(&mut self, disconnects: u32, now: Instant) -> bool {
        let is_active = self.suspended_until.is_some_and(|until| now < until);
        if std::mem::replace(&mut self.disconnect_count, disconnects) == disconnects || is_active {
            return is_active;
        }
        self.suspended_until =
            Some(now + BACKOFF * (1 << self.suspension_count.min(BACKOFF_DOUBLINGS)));
        self.suspension_count += 1;
        true
    }
}

/// The link that was used last, and when.
#[derive(Default)]
struct RoundRobin(Option<(LinkId, Instant)>);

impl RoundRobin {
    fn pick<'a, T>(&mut self, usable: &'a BTreeMap<LinkId, T>, now: Instant) -> Option<&'a T> {
        let is_next = |link: LinkId| match self.0 {
            Some((last, at)) if now.duration_since(at) < ROTATE_AFTER => link >= last,
            Some((last, _)) => link > last,
            None => true,
        };
        let (link, stream) =
            usable.iter().find(|(link, _)| is_next(**link)).or(usable.first_key_value())?;
        self.0 = Some((*link, now));
        Some(stream)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn link_backoff_doubles_with_each_disconnect() {
        let (mut backoff, began) = (Backoff::default(), Instant::now());
        let mut at = |seconds, disconnects| {
            backoff.is_active(disconnects, began + Duration::from_secs(seconds))
        };
        assert!(!at(0, 0) && at(1, 1) && at(60, 1) && !at(61, 1));
        assert!(at(62, 2) && at(181, 2) && !at(182, 2));
    }

    #[test]
    fn round_robin_changes_links_between_bursts() {
        let (mut round_robin, began) = (RoundRobin::default(), Instant::now());
        let mut at = |ms, links: &[u8]| {
            let usable = links.iter().map(|link| (LinkId(*link), *link)).collect();
            round_robin.pick(&usable, began + Duration::from_millis(ms)).copied()
        };
        let all = [0, 1, 3];
        let taken = [0, 1, 50, 51, 100, 150].map(|ms| at(ms, &all));
        assert_eq!(taken, [0, 0, 1, 1, 3, 0].map(Some));
        assert_eq!(at(151, &[1, 3]), Some(1), "a lost link is left at once");
        assert_eq!(at(152, &[]), None);
    }
}
