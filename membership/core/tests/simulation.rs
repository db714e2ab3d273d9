//! A few nodes, a network with faults, and a clock that ticks in milliseconds.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::time::Duration;

use rota_membership::{
    Effect, Heartbeat, Input, Membership, Options, PeerLinks, Reachability, Report, select_members,
};
use rota_types::{BootId, Incarnation, LinkId, Moment, NodeId, StartId};

/// How long a packet travels.
const LATENCY_MS: u64 = 1;
/// How often a main loop makes a round.
const ROUND_MS: u64 = 500;

/// From, to, link.
type DirectedLink = (u32, u32, u8);

/// The simulated nodes, network and clock.
#[derive(Default)]
pub struct Simulation {
    now_ms: u64,
    nodes: BTreeMap<u32, Node>,
    node_count: u32,
    link_count: u8,
    in_flight: BTreeMap<u64, Vec<(DirectedLink, Heartbeat)>>,
    recorded: Vec<(DirectedLink, Heartbeat)>,
    cut_links: BTreeSet<DirectedLink>,
    loss_percent: BTreeMap<DirectedLink, u64>,
    flaps: Vec<(Vec<DirectedLink>, u64)>,
    pause_cycles: BTreeMap<u32, (u64, u64)>,
    rng_state: u64,
    output: String,
}

struct Node {
    machine: Membership,
    incarnation: Incarnation,
    wake_at: Option<Moment>,
    alive: bool,
    paused: bool,
    hung: bool,
    progress: u64,
    backlog: Vec<(DirectedLink, Heartbeat)>,
}

impl Simulation {
    /// Executes one command and returns the reports that it caused.
    ///
    /// - `cluster N links L` starts N nodes. `run TIME` advances the clock, and `rest TIME` also discards the reports.
    /// - `kill A`, `start A`, `boot A`, `pause A`, `resume A`, `hang A`, `unhang A` and `leave A` control a node.
    ///   `replace A` announces a re-execution, and `pulse A AWAY HERE` pauses and resumes it repeatedly.
    /// - `cut A B [LINK]`, `oneway A B [LINK]`, `heal A B [LINK]`, `loss A B LINK PERCENT`, `flap A B TIME [LINK]` and
    ///   `calm` control the links. `replay A B` redelivers everything that A has sent to B.
    /// - `forget A B`, `know A` and `prefer A LINK PRIORITY` change the configuration.
    /// - `status A` and `choose A` query a node.
    pub fn command(&mut self, line: &str) -> String {
        let words: Vec<&str> = line.split_whitespace().collect();
        let arguments: Vec<u64> = words[1..].iter().filter_map(|word| parse_number(word)).collect();
        let node = || u32::try_from(arguments[0]).unwrap();
        let other = || u32::try_from(arguments[1]).unwrap();
        match words[0] {
            "cluster" => self.start_cluster(node(), arguments[1]),
            "run" => self.run(arguments[0]),
            "rest" => {
                self.run(arguments[0]);
                self.output.clear();
            }
            "kill" => self.node(node()).alive = false,
            "start" => self.start(node(), 1, 0),
            "boot" => self.start(node(), 0, 100),
            "pause" => self.node(node()).paused = true,
            "resume" => self.resume(node()),
            "hang" => self.node(node()).hung = true,
            "unhang" => self.node(node()).hung = false,
            "leave" => self.step(node(), Input::Leave),
            "replace" => self.step(node(), Input::Replaced(true)),
            "prefer" => {
                let [link, priority] = [1, 2].map(|at| u8::try_from(arguments[at]).unwrap());
                self.step(node(), Input::Prefer([(LinkId(link), priority)].into()));
            }
            "cut" => {
                let wires = self.links_between(node(), other(), arguments.get(2));
                self.cut_links.extend(wires);
            }
            "oneway" => {
                let wires = self.links_between(node(), other(), arguments.get(2));
                self.cut_links.extend(wires.into_iter().filter(|wire| wire.0 == node()));
            }
            "heal" => {
                for wire in self.links_between(node(), other(), arguments.get(2)) {
                    self.cut_links.remove(&wire);
                }
            }
            "loss" => {
                for wire in self.links_between(node(), other(), arguments.get(2)) {
                    self.loss_percent.insert(wire, arguments[3]);
                }
            }
            "flap" => {
                let wires = self.links_between(node(), other(), arguments.get(3));
                self.flaps.push((wires, arguments[2]));
            }
            "calm" => {
                self.flaps.clear();
                self.loss_percent.clear();
                self.cut_links.clear();
                self.pause_cycles.clear();
            }
            "pulse" => {
                self.pause_cycles.insert(node(), (arguments[1], arguments[2]));
            }
            "replay" => self.replay(node(), other()),
            "forget" => self.configure(node(), Some(other())),
            "know" => self.configure(node(), None),
            "status" => self.print_status(node()),
            "choose" => self.print_selection(node()),
            unknown => panic!("no command {unknown:?}"),
        }
        std::mem::take(&mut self.output)
    }

    fn node(&mut self, id: u32) -> &mut Node {
        self.nodes.get_mut(&id).unwrap()
    }

    fn now(&self) -> Moment {
        Moment::from_millis(self.now_ms)
    }

    fn start_cluster(&mut self, size: u32, links: u64) {
        self.node_count = size;
        self.link_count = u8::try_from(links).unwrap();
        for id in 1..=size {
            self.spawn_node(id, make_incarnation(u64::from(id), 1));
        }
    }

    fn spawn_node(&mut self, id: u32, incarnation: Incarnation) {
        let machine = Membership::new(NodeId(id), incarnation, Options::default());
        let node = Node {
            machine,
            incarnation,
            wake_at: None,
            alive: true,
            paused: false,
            hung: false,
            progress: 0,
            backlog: Vec::new(),
        };
        self.nodes.insert(id, node);
        self.configure(id, None);
    }

    /// Starts the node's next incarnation.
    fn start(&mut self, id: u32, starts: u32, boots: u64) {
        let Incarnation { boot, start } = self.node(id).incarnation;
        let start = if boots == 0 { start.0 + starts } else { 1 };
        self.spawn_node(id, make_incarnation(boot.0 + boots, start));
    }

    fn configure(&mut self, id: u32, without: Option<u32>) {
        let links: BTreeSet<LinkId> = (0..self.link_count).map(LinkId).collect();
        let others = (1..=self.node_count).filter(|&other| other != id && Some(other) != without);
        let peers = others.map(|peer| PeerLinks { peer: NodeId(peer), links: links.clone() });
        self.step(id, Input::Configure(peers.collect()));
    }

    /// Both directions between two nodes (0 for the second: all others), on one link or all.
    fn links_between(&self, a: u32, b: u32, link: Option<&u64>) -> Vec<DirectedLink> {
        let links =
            (0..self.link_count).filter(|&id| link.is_none_or(|&link| link == u64::from(id)));
        let others: Vec<u32> =
            (1..=self.node_count).filter(|&id| id != a && (b == 0 || id == b)).collect();
        links
            .flat_map(|link| others.iter().flat_map(move |&b| [(a, b, link), (b, a, link)]))
            .collect()
    }

    fn run(&mut self, ms: u64) {
        for _ in 0..ms {
            self.now_ms += 1;
            self.toggle_flapping_links();
            self.apply_pause_cycles();
            for (wire, heartbeat) in self.in_flight.remove(&self.now_ms).unwrap_or_default() {
                self.deliver(wire, heartbeat);
            }
            for id in 1..=self.node_count {
                self.tick(id);
            }
        }
    }

    fn tick(&mut self, id: u32) {
        let (now, now_ms) = (self.now(), self.now_ms);
        let node = self.node(id);
        if !node.alive || node.paused {
            return;
        }
        if now_ms.is_multiple_of(ROUND_MS) && !node.hung {
            node.progress += 1;
            let progress = Input::Progress(node.progress);
            self.step(id, progress);
        }
        if self.node(id).wake_at.is_some_and(|at| at <= now) {
            self.node(id).wake_at = None;
            self.step(id, Input::Woken);
        }
    }

    fn toggle_flapping_links(&mut self) {
        for (wires, period) in &self.flaps {
            if !self.now_ms.is_multiple_of(*period) {
                continue;
            }
            for wire in wires {
                if !self.cut_links.remove(wire) {
                    self.cut_links.insert(*wire);
                }
            }
        }
    }

    fn apply_pause_cycles(&mut self) {
        for (id, (away, here)) in self.pause_cycles.clone() {
            let phase = self.now_ms % (away + here);
            if phase == 0 {
                self.node(id).paused = true;
            } else if phase == away {
                self.resume(id);
            }
        }
    }

    /// Resumes a node. Queued packets are processed first, as in the heartbeat thread.
    fn resume(&mut self, id: u32) {
        self.node(id).paused = false;
        for (wire, heartbeat) in std::mem::take(&mut self.node(id).backlog) {
            self.deliver(wire, heartbeat);
        }
        self.tick(id);
    }

    fn replay(&mut self, from: u32, to: u32) {
        for (wire, heartbeat) in self.recorded.clone() {
            if (wire.0, wire.1) == (from, to) {
                self.deliver(wire, heartbeat);
            }
        }
    }

    fn deliver(&mut self, wire: DirectedLink, heartbeat: Heartbeat) {
        let (from, to, link) = wire;
        let node = self.node(to);
        if node.paused {
            node.backlog.push((wire, heartbeat));
        } else if node.alive {
            self.step(to, Input::Received { from: NodeId(from), link: LinkId(link), heartbeat });
        }
    }

    fn step(&mut self, id: u32, input: Input) {
        let now = self.now();
        let mut effects = Vec::new();
        self.node(id).machine.step(now, input, &mut effects);
        for effect in effects {
            match effect {
                Effect::Send { to, link, heartbeat } => self.send((id, to.0, link.0), heartbeat),
                Effect::WakeAt(at) => self.node(id).wake_at = Some(at),
                Effect::Report(report) => {
                    let seconds = self.now_ms / 1000;
                    let rest = self.now_ms % 1000;
                    writeln!(self.output, "{seconds}.{rest:03} {id}: {}", render_report(&report))
                        .unwrap();
                }
            }
        }
    }

    fn send(&mut self, wire: DirectedLink, heartbeat: Heartbeat) {
        self.rng_state =
            self.rng_state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_041);
        let lost =
            (self.rng_state >> 33) % 100 < self.loss_percent.get(&wire).copied().unwrap_or(0);
        self.recorded.push((wire, heartbeat.clone()));
        if !lost && !self.cut_links.contains(&wire) {
            let at = self.now_ms + LATENCY_MS;
            self.in_flight.entry(at).or_default().push((wire, heartbeat));
        }
    }

    fn print_status(&mut self, id: u32) {
        let now = self.now();
        let table = self.node(id).machine.status(now);
        for peer in table.peers {
            let best = peer.best.map_or("none".into(), |link| link.to_string());
            writeln!(self.output, "{} {:?}, best link {best}", peer.peer, peer.standing).unwrap();
            for link in peer.links {
                writeln!(
                    self.output,
                    "  link {} {:?}, round trip {:?}, loss here {} there {}, silent for {:?}",
                    link.link,
                    link.state,
                    link.round_trip.unwrap_or_default(),
                    link.loss_here_permille,
                    link.loss_there_permille,
                    link.silent_for.unwrap_or_default(),
                )
                .unwrap();
            }
        }
    }

    /// All are voters and members of the present view; the node asked is the leader.
    fn print_selection(&mut self, id: u32) {
        let all: BTreeSet<NodeId> = (1..=self.node_count).map(NodeId).collect();
        let reachability = self.node(id).machine.reachability().clone();
        let output = match select_members(&reachability, &all, &all, NodeId(id)) {
            Ok(group) => format!("{:?}", group.members.keys().map(|id| id.0).collect::<Vec<_>>()),
            Err(why) => why.to_string(),
        };
        writeln!(self.output, "{id} would choose: {output}").unwrap();
    }
}

fn make_incarnation(boot: u64, start: u32) -> Incarnation {
    Incarnation { boot: BootId(boot), start: StartId(start) }
}

/// A bare number, `20%`, `300ms` or `2s`.
fn parse_number(word: &str) -> Option<u64> {
    if let Some(seconds) = word.strip_suffix('s').and_then(|word| word.parse::<u64>().ok()) {
        return Some(seconds * 1000);
    }
    word.trim_end_matches("ms").trim_end_matches('%').parse().ok()
}

fn render_report(report: &Report) -> String {
    let short = |incarnation: &Incarnation| format!("{}/{}", incarnation.boot.0, incarnation.start);
    match report {
        Report::PeerHeard { peer, incarnation, birth } => {
            format!("heard {peer} in life {} ({birth:?})", short(incarnation))
        }
        Report::PeerLost { peer, incarnation, silent_for, reason } => {
            format!("LOST {peer} in life {} ({reason:?}, {silent_for:?})", short(incarnation))
        }
        Report::PeerLeft { peer, incarnation } => {
            format!("{peer} left in life {}", short(incarnation))
        }
        Report::PeerAbsent { peer } => format!("{peer} is absent"),
        Report::HearingChanged(reachability) => format!("hearing {}", render_matrix(reachability)),
        Report::LinkChanged { peer, link, state } => format!("link {link} to {peer} {state:?}"),
        Report::BestLinkChanged { peer, link: Some(link) } => format!("uses link {link} to {peer}"),
        Report::BestLinkChanged { peer, link: None } => format!("has no link to {peer}"),
        Report::WokeLate { by } => {
            format!("overslept by {:?}", Duration::from_millis(by.as_millis() as u64))
        }
        Report::Departed => "departed".into(),
        Report::Quiet(peers) => format!("quiet: {peers:?}"),
        Report::FencedPeerAlive(peers) => {
            let names: Vec<String> = peers.keys().map(|peer| format!("n{peer}")).collect();
            format!("still talking: {}", names.join(" "))
        }
    }
}

fn render_matrix(reachability: &Reachability) -> String {
    let row = |(id, row): (&NodeId, &rota_membership::ReachabilityRow)| {
        let heard: Vec<String> = row.reachable_peers.keys().map(ToString::to_string).collect();
        let on_probation: String =
            row.on_probation.keys().map(|node| format!("({node})")).collect();
        format!("{id}>{}{on_probation}", heard.join(","))
    };
    reachability.rows.iter().map(row).collect::<Vec<_>>().join(" ")
}
