//! The simulated networks, with loss, delay, duplication and one-way cuts.

use crate::clock::{MS, Time};
use crate::rng::Rng;

/// A loss rate, per thousand, that must not cost a host its membership.
const TOLERATED_LOSS_PERMILLE: u32 = 50;

/// One direction of one network between two hosts.
#[derive(Clone, Copy, Debug)]
pub struct NetworkPath {
    /// Nothing gets through.
    pub cut: bool,
    /// Streams get through, and datagrams do not.
    pub streams_only: bool,
    /// So many packets in a thousand are lost.
    pub loss: u32,
    /// How long a packet travels at least.
    pub delay_min: Time,
    /// How long it travels at most.
    pub delay_max: Time,
}

impl NetworkPath {
    /// A good LAN.
    pub const HEALTHY: Self =
        Self { cut: false, streams_only: false, loss: 0, delay_min: MS / 20, delay_max: MS / 4 };
}

/// Faults of the messages from one host to another, on any network. Like a firewall or a wrong MTU, they do not affect
/// heartbeats.
#[derive(Clone, Copy, Debug)]
pub struct MessageFaults {
    /// All messages are lost.
    pub cut: bool,
    /// Messages of more bytes than this are lost.
    pub longest: usize,
}

impl MessageFaults {
    /// Every message arrives.
    pub const NONE: Self = Self { cut: false, longest: usize::MAX };
}

/// What was sent so far.
#[derive(Clone, Copy, Debug, Default)]
pub struct Traffic {
    /// Heartbeats.
    pub datagrams: usize,
    /// Raft and node messages.
    pub letters: usize,
    /// Their bytes.
    pub bytes: usize,
}

/// All networks.
#[derive(Debug)]
pub struct Net {
    hosts: usize,
    links: usize,
    paths: Vec<NetworkPath>,
    message_faults: Vec<MessageFaults>,
    /// What all hosts have sent.
    pub sent: Traffic,
    /// Which hosts cannot reach the BMCs.
    pub no_bmc: Vec<bool>,
    /// Messages are reordered, duplicated, lost and delayed. Real ones use streams; this finds code that relies on
    /// that.
    pub rough: bool,
    /// Services migrate on a network of their own, which no cut reaches.
    pub migrates_apart: bool,
    last_delivery_at: Vec<Time>,
}

impl Net {
    /// Good networks.
    pub fn new(hosts: usize, links: usize) -> Self {
        Self {
            hosts,
            links,
            paths: vec![NetworkPath::HEALTHY; hosts * hosts * links],
            message_faults: vec![MessageFaults::NONE; hosts * hosts],
            sent: Traffic::default(),
            no_bmc: vec![false; hosts],
            rough: false,
            migrates_apart: false,

            last_delivery_at: vec![0; hosts * hosts],
        }
    }

    /// How many networks there are.
    pub const fn links(&self) -> usize {
        self.links
    }

    /// One direction of one network.
    pub fn path(&mut self, link: usize, from: usize, to: usize) -> &mut NetworkPath {
        let index = self.path_index(link, from, to);
        &mut self.paths[index]
    }

    /// The message faults from one host to the other.
    pub fn message_faults_mut(&mut self, from: usize, to: usize) -> &mut MessageFaults {
        &mut self.message_faults[from * self.hosts + to]
    }

    fn path_index(&self, link: usize, from: usize, to: usize) -> usize {
        (link * self.hosts + from) * self.hosts + to
    }

    /// Whether anything can get from one host to the other.
    pub fn reaches(&self, from: usize, to: usize) -> bool {
        (0..self.links).any(|link| !self.paths[self.path_index(link, from, to)].cut)
    }

    /// Whether two hosts exchange heartbeats on any network, with at most mild loss.
    pub fn exchange_heartbeats(&self, a: usize, b: usize) -> bool {
        let reaches = |from: usize, to: usize| {
            let mut paths = (0..self.links).map(|link| self.paths[self.path_index(link, from, to)]);
            paths
                .any(|path| !path.cut && !path.streams_only && path.loss <= TOLERATED_LOSS_PERMILLE)
        };
        reaches(a, b) && reaches(b, a)
    }

    /// The same, and every message arrives.
    pub fn fully_connected(&self, a: usize, b: usize) -> bool {
        self.exchange_heartbeats(a, b) && self.delivers_all(a, b) && self.delivers_all(b, a)
    }

    /// Whether every message from one host to the other arrives.
    pub fn delivers_all(&self, from: usize, to: usize) -> bool {
        let faults = self.message_faults[from * self.hosts + to];
        !faults.cut && faults.longest == usize::MAX
    }

    /// Whether at least small messages arrive, which is enough for a follower to look healthy.
    pub fn delivers_small(&self, from: usize, to: usize) -> bool {
        !self.message_faults[from * self.hosts + to].cut
    }

    /// Cuts or restores one direction on all networks.
    pub fn cut(&mut self, from: usize, to: usize, cut: bool) {
        for link in 0..self.links {
            self.path(link, from, to).cut = cut;
        }
    }

    /// Simulates a firewall between two hosts that passes only TCP.
    pub fn drop_datagrams(&mut self, a: usize, b: usize) {
        for link in 0..self.links {
            self.path(link, a, b).streams_only = true;
            self.path(link, b, a).streams_only = true;
        }
    }

    /// Ends all network faults.
    pub fn heal(&mut self) {
        self.paths.fill(NetworkPath::HEALTHY);
        self.message_faults.fill(MessageFaults::NONE);
        self.no_bmc.fill(false);
        self.rough = false;
    }

    /// When a datagram arrives, if it does.
    pub fn datagram_delay(
        &self,
        rng: &mut Rng,
        link: usize,
        from: usize,
        to: usize,
    ) -> Option<Time> {
        let path = self.paths[self.path_index(link, from, to)];
        if path.cut || path.streams_only || (path.loss > 0 && rng.chance(path.loss)) {
            return None;
        }
        Some(rng.between(path.delay_min, path.delay_max))
    }

    /// The arrival times of a message of this size: none, one or two.
    pub fn message_arrivals(
        &mut self,
        rng: &mut Rng,
        now: Time,
        link: usize,
        (from, to): (usize, usize),
        bytes: usize,
    ) -> Vec<Time> {
        let path = self.paths[self.path_index(link, from, to)];
        let faults = self.message_faults[from * self.hosts + to];
        if path.cut || faults.cut || bytes > faults.longest {
            return Vec::new();
        }
        let delay = rng.between(path.delay_min, path.delay_max);
        if self.rough {
            return self.unreliable_arrivals(rng, path, now + delay);
        }
        // A stream retransmits lost data, and later data waits for it.
        let again = if path.loss > 0 && rng.chance(path.loss) { 200 * MS } else { 0 };
        let last = &mut self.last_delivery_at[from * self.hosts + to];
        *last = (*last + 1).max(now + delay + again);
        vec![*last]
    }

    fn unreliable_arrivals(&self, rng: &mut Rng, path: NetworkPath, at: Time) -> Vec<Time> {
        if rng.chance(path.loss.max(10)) {
            return Vec::new();
        }
        let late = match rng.below(1000) {
            0..=4 => rng.between(1_000 * MS, 30_000 * MS),
            5..=50 => rng.between(10 * MS, 1_000 * MS),
            _ => rng.below(3 * MS),
        };
        let mut arrivals = vec![at + late];
        if rng.chance(20) {
            arrivals.push(at + rng.below(2_000 * MS));
        }
        arrivals
    }
}
