//! Nodes on loopback, as real as they get in one process.

use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};

use rota_membership::{Options, Report, Timing};
use rota_membership_net::{Config, Handle, Key, Keys, PeerAddresses, start};
use rota_types::{BootId, Incarnation, NodeId, StartId};

/// The timeout for all waits. Only a failing test reaches it.
pub const WAIT_TIMEOUT: Duration = Duration::from_secs(30);

/// A running node and what it reported.
pub struct Node {
    pub handle: Handle,
    pub reports: Receiver<Report>,
}

pub fn make_incarnation(boot: u64, start: u32) -> Incarnation {
    Incarnation { boot: BootId(boot), start: StartId(start) }
}

pub fn key(byte: u8) -> Keys {
    Keys { current: Key::new([byte; 32]), older: Vec::new() }
}

/// The address of `node` on `link`: each test has a loopback network and each process a port.
pub fn address(test_id: u8, link: u8, node: u32) -> SocketAddr {
    let port = 20_000 + u16::try_from(std::process::id() % 10_000).unwrap();
    let host = u8::try_from(node).unwrap();
    (Ipv4Addr::new(127, 100 + test_id, link, host), port).into()
}

pub fn peers_of(test_id: u8, links: u8, local_id: u32, nodes: u32) -> Vec<PeerAddresses> {
    let on_links = |peer| (0..links).map(|link| Some(address(test_id, link, peer))).collect();
    let others = (1..=nodes).filter(|&peer| peer != local_id);
    others.map(|peer| PeerAddresses { peer: NodeId(peer), addresses: on_links(peer) }).collect()
}

/// Node `local_id` of `nodes` on two links.
pub fn config(test_id: u8, local_id: u32, nodes: u32) -> Config {
    Config {
        me: NodeId(local_id),
        incarnation: make_incarnation(u64::from(local_id), 1),
        links: (0..2).map(|link| address(test_id, link, local_id)).collect(),
        peers: peers_of(test_id, 2, local_id, nodes),
        keys: key(7),
        options: Options::new(Timing { stall: Duration::from_millis(1500), ..Timing::default() })
            .unwrap(),
        realtime: true,
        lock_memory: false,
    }
}

pub fn start_node(config: Config) -> Node {
    let (sender, reports) = mpsc::channel();
    let report = move |report| {
        let _test_over = sender.send(report);
    };
    Node { handle: start(config, Box::new(report)).unwrap(), reports }
}

impl Node {
    /// The first report from now on that `select` picks; what comes before it is returned too.
    pub fn wait_for<T>(
        &self,
        description: &str,
        select: impl Fn(&Report) -> Option<T>,
    ) -> (T, Vec<Report>) {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        let mut before = Vec::new();
        loop {
            let left = deadline.saturating_duration_since(Instant::now());
            let Ok(report) = self.reports.recv_timeout(left) else {
                panic!("no {description}; reported were {before:#?}");
            };
            if let Some(found) = select(&report) {
                return (found, before);
            }
            before.push(report);
        }
    }

    pub fn wait_until_reachable(&self, peer: u32) -> Incarnation {
        self.wait_for(&format!("PeerHeard of {peer}"), |report| match report {
            Report::PeerHeard { peer: who, incarnation, .. } if who.0 == peer => Some(*incarnation),
            _ => None,
        })
        .0
    }

    /// Waits until all `nodes` reach each other.
    pub fn wait_fully_connected(&self, nodes: usize) {
        self.wait_for("full hearing", |report| match report {
            Report::HearingChanged(reachability) => {
                let full = reachability.rows.len() == nodes
                    && reachability.rows.values().all(|row| row.reachable_peers.len() == nodes - 1);
                full.then_some(())
            }
            _ => None,
        });
    }

    /// Everything reported so far that is not about our own lateness or a link's quality.
    pub fn alarms(&self) -> Vec<Report> {
        let quiet = |report: &Report| {
            !matches!(
                report,
                Report::WokeLate { .. }
                    | Report::BestLinkChanged { .. }
                    | Report::LinkChanged { .. }
            )
        };
        self.reports.try_iter().filter(quiet).collect()
    }
}

/// Starts three nodes and consumes their reports until they all reach each other.
pub fn start_three_nodes(test_id: u8) -> Vec<Node> {
    let nodes: Vec<Node> =
        (1..=3).map(|local_id| start_node(config(test_id, local_id, 3))).collect();
    for node in &nodes {
        node.wait_fully_connected(3);
    }
    nodes
}

/// Forwards datagrams from its own address to `to` and keeps a copy of each.
pub struct Relay {
    socket: UdpSocket,
    to: SocketAddr,
    pub recorded: Vec<Vec<u8>>,
}

impl Relay {
    pub fn new(at: SocketAddr, to: SocketAddr) -> Self {
        let socket = UdpSocket::bind(at).unwrap();
        socket.set_read_timeout(Some(Duration::from_millis(10))).unwrap();
        Self { socket, to, recorded: Vec::new() }
    }

    /// Forwards until `count` datagrams are recorded.
    pub fn record(&mut self, count: usize) {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        let mut bytes = [0; 2000];
        while self.recorded.len() < count && Instant::now() < deadline {
            if let Ok(length) = self.socket.recv(&mut bytes) {
                self.socket.send_to(&bytes[..length], self.to).unwrap();
                self.recorded.push(bytes[..length].to_vec());
            }
        }
        assert!(self.recorded.len() >= count, "recorded only {}", self.recorded.len());
    }
}
