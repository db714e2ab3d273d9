//! A few replicas, a network and disks, in one thread and from one seed.
//!
//! Checks at every step: one leader per term, and no two replicas ever hand out different entries
//! for one index, be it as an entry or inside a snapshot.

use std::collections::{BTreeMap, BTreeSet};

use rota_raft::{
    Config, Effect, Error, Input, LogIndex, LogStore, MemStore, Position, Replica, Role, StoreId,
};
use rota_types::{NodeId, Term};

/// A cheap deterministic random generator.
pub struct Random(pub u64);

impl Random {
    pub fn below(&mut self, limit: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (z ^ (z >> 31)) % limit
    }

    pub fn percent(&mut self, chance: u64) -> bool {
        self.below(100) < chance
    }
}

/// A node's state: all applied entries, so that snapshots can be compared.
pub type State = BTreeMap<u64, Vec<u8>>;

pub struct Node {
    pub replica: Option<Replica<MemStore>>,
    pub disk: Option<MemStore>,
    pub state: State,
    pub effects: Vec<Effect>,
}

struct Packet {
    due_tick: u64,
    order: u64,
    from: NodeId,
    to: NodeId,
    bytes: Vec<u8>,
}

pub struct SimCluster {
    pub nodes: BTreeMap<NodeId, Node>,
    pub random: Random,
    pub now: u64,
    /// Probabilities are in percent, and delays in ticks.
    pub loss_percent: u64,
    pub duplicate_percent: u64,
    pub max_delay_ticks: u64,
    pub blocked_links: BTreeSet<(NodeId, NodeId)>,
    pub committed: BTreeMap<u64, (Term, Vec<u8>)>,
    pub keep_entries: u64,
    leaders: BTreeMap<Term, NodeId>,
    in_flight: Vec<Packet>,
    packets_sent: u64,
    last_store_id: u64,
    pub label: String,
}

impl SimCluster {
    pub fn new(seed: u64) -> Self {
        SimCluster {
            nodes: BTreeMap::new(),
            random: Random(seed),
            now: 0,
            loss_percent: 0,
            duplicate_percent: 0,
            max_delay_ticks: 0,
            blocked_links: BTreeSet::new(),
            committed: BTreeMap::new(),
            keep_entries: 10,
            leaders: BTreeMap::new(),
            in_flight: Vec::new(),
            packets_sent: 0,
            last_store_id: 0,
            label: format!("seed {seed}"),
        }
    }

    /// A cluster of `count` voters, which join one by one.
    pub fn with_voters(seed: u64, count: u32) -> Self {
        let mut cluster = SimCluster::new(seed);
        cluster.bootstrap(NodeId(1));
        for id in 2..=count {
            cluster.join_and_wait(NodeId(id));
        }
        cluster.run(10);
        cluster
    }

    fn config(&self, me: NodeId) -> Config {
        let mut config = Config::new(me);
        config.keep_entries = self.keep_entries;
        config.snapshot_retry_ticks = 20;
        config
    }

    fn new_store(&mut self) -> MemStore {
        self.last_store_id += 1;
        MemStore::new(StoreId(self.last_store_id))
    }

    pub fn bootstrap(&mut self, me: NodeId) {
        let store = self.new_store();
        let replica = Replica::bootstrap(self.config(me), store, encode(&State::new())).unwrap();
        self.insert_node(me, replica);
    }

    /// Starts a node on an empty disk.
    pub fn start_empty_node(&mut self, me: NodeId) -> StoreId {
        let store = self.new_store();
        let id = store.id();
        let replica = Replica::open(self.config(me), store).unwrap();
        self.insert_node(me, replica);
        id
    }

    pub fn join_and_wait(&mut self, me: NodeId) {
        let store = self.start_empty_node(me);
        for _ in 0..200 {
            if let Some(leader) = self.leader() {
                let role = rota_raft::MemberRole::Voter;
                let _ = self.replica(leader).add_member(me, store, role);
                if self.replica(leader).members().voters.contains(&me) {
                    return;
                }
            }
            self.tick();
        }
        panic!("{}: {me} did not become a voter", self.label);
    }

    fn insert_node(&mut self, me: NodeId, replica: Replica<MemStore>) {
        let node =
            Node { replica: Some(replica), disk: None, state: State::new(), effects: Vec::new() };
        self.nodes.insert(me, node);
        self.flush(me);
    }

    pub fn replica(&mut self, me: NodeId) -> &mut Replica<MemStore> {
        self.nodes.get_mut(&me).unwrap().replica.as_mut().unwrap()
    }

    pub fn running_nodes(&self) -> Vec<NodeId> {
        self.nodes.iter().filter(|(_, node)| node.replica.is_some()).map(|(id, _)| *id).collect()
    }

    /// The leader with the highest term that may act.
    pub fn leader(&self) -> Option<NodeId> {
        let replicas = self.nodes.iter().filter_map(|(id, n)| Some((*id, n.replica.as_ref()?)));
        let leaders = replicas.filter(|(_, replica)| replica.role() == Role::Leader);
        leaders.max_by_key(|(_, replica)| replica.term()).map(|(id, _)| id)
    }

    pub fn tick(&mut self) {
        self.now += 1;
        for me in self.running_nodes() {
            self.input(me, Input::Tick);
        }
        self.deliver();
    }

    pub fn run(&mut self, ticks: u64) {
        for _ in 0..ticks {
            self.tick();
        }
    }

    /// Delivers everything that is due, and what follows from it, within this tick.
    pub fn deliver(&mut self) {
        loop {
            let now = self.now;
            let due =
                self.in_flight.iter().enumerate().filter(|(_, packet)| packet.due_tick <= now);
            let next = due.min_by_key(|(_, packet)| (packet.due_tick, packet.order));
            let Some((at, _)) = next else { return };
            let packet = self.in_flight.swap_remove(at);
            if !self.blocked_links.contains(&(packet.from, packet.to)) {
                let message = packet.bytes;
                self.input(packet.to, Input::Received { from: packet.from, message });
            }
        }
    }

    pub fn input(&mut self, me: NodeId, input: Input) {
        let Some(node) = self.nodes.get_mut(&me) else { return };
        let Some(replica) = node.replica.as_mut() else { return };
        match replica.step(input) {
            Ok(()) => self.flush(me),
            Err(error) => self.handle_crash(me, &error),
        }
    }

    pub fn flush(&mut self, me: NodeId) {
        let mut out = Vec::new();
        if self.nodes[&me].replica.is_none() {
            return;
        }
        if self.random.percent(50) {
            // Half of the time, send entries before the local write, as the daemon does.
            self.replica(me).send_before_persist(&mut out);
            for effect in std::mem::take(&mut out) {
                self.apply_effect(me, effect);
            }
        }
        let result = self.replica(me).flush(&mut out);
        for effect in out {
            self.apply_effect(me, effect);
        }
        if let Err(error) = result {
            self.handle_crash(me, &error);
        }
    }

    fn handle_crash(&mut self, me: NodeId, error: &Error) {
        let crash = matches!(error, Error::Store(_));
        assert!(crash, "{}: {me} died of {error}", self.label);
        let chance = self.random.below(5);
        self.power_off(me, chance);
    }

    /// Cuts the power; of the un-synced writes `keep` survive.
    pub fn power_off(&mut self, me: NodeId, keep: u64) {
        let node = self.nodes.get_mut(&me).unwrap();
        let Some(replica) = node.replica.take() else { return };
        let mut disk = replica.into_store();
        disk.power_cut(keep as usize);
        node.disk = Some(disk);
        node.state.clear();
    }

    pub fn power_on(&mut self, me: NodeId) {
        let config = self.config(me);
        let node = self.nodes.get_mut(&me).unwrap();
        let Some(disk) = node.disk.take() else { return };
        node.replica = Some(Replica::open(config, disk).unwrap());
        self.flush(me);
    }

    /// Proposes on that node. Returns the position if it leads.
    pub fn propose(&mut self, me: NodeId, data: &str) -> Option<Position> {
        let at = self.replica(me).propose(data.as_bytes().to_vec()).ok();
        self.flush(me);
        at
    }

    /// Proposes on the leader and waits until every running member has it.
    pub fn commit(&mut self, data: &str) -> Position {
        let leader = self.leader().unwrap_or_else(|| panic!("{}: no leader", self.label));
        let at = self.propose(leader, data).unwrap();
        for _ in 0..100 {
            self.deliver();
            if self.nodes[&leader].state.contains_key(&at.index.0) {
                return at;
            }
            self.tick();
        }
        panic!("{}: {data} was not committed", self.label);
    }

    pub fn compact(&mut self, me: NodeId) {
        if self.nodes[&me].replica.is_none() {
            return;
        }
        let payload = encode(&self.nodes[&me].state);
        let replica = self.replica(me);
        let upto = replica.applied_index();
        if upto == LogIndex(0) {
            return;
        }
        match replica.compact(upto, payload) {
            Ok(()) => self.flush(me),
            Err(error) => self.handle_crash(me, &error),
        }
    }

    pub fn isolate(&mut self, me: NodeId) {
        for other in self.nodes.keys() {
            self.blocked_links.extend([(me, *other), (*other, me)]);
        }
    }

    fn apply_effect(&mut self, me: NodeId, effect: Effect) {
        match effect {
            Effect::Send { to, message } => self.send_packet(me, to, message),
            Effect::Committed { at, data } => {
                let known = self.committed.entry(at.index.0).or_insert((at.term, data.clone()));
                assert_eq!(*known, (at.term, data.clone()), "{}: {me} at {at:?}", self.label);
                let state = &mut self.nodes.get_mut(&me).unwrap().state;
                let last = state.keys().next_back().copied().unwrap_or(0);
                assert!(at.index.0 > last, "{}: {me} got {at:?} after {last}", self.label);
                state.insert(at.index.0, data);
            }
            Effect::Restore { at, snapshot } => {
                let state = decode(&snapshot);
                let upto = self.committed.range(..=at.index.0);
                let expected: State = upto.map(|(i, (_, data))| (*i, data.clone())).collect();
                assert_eq!(state, expected, "{}: snapshot of {me} at {at:?}", self.label);
                self.nodes.get_mut(&me).unwrap().state = state;
            }
            Effect::SnapshotWanted => self.compact(me),
            Effect::Role { term, role: Role::Leader | Role::Elected, .. } => {
                let first = *self.leaders.entry(term).or_insert(me);
                assert_eq!(first, me, "{}: two leaders in term {term}", self.label);
                self.record_effect(me, effect);
            }
            Effect::Role { .. }
            | Effect::Members(_)
            | Effect::ReadReady { .. }
            | Effect::ReadLost { .. } => self.record_effect(me, effect),
        }
    }

    fn record_effect(&mut self, me: NodeId, effect: Effect) {
        self.nodes.get_mut(&me).unwrap().effects.push(effect);
    }

    fn send_packet(&mut self, from: NodeId, to: NodeId, bytes: Vec<u8>) {
        if self.random.percent(self.loss_percent) {
            return;
        }
        let copies = 1 + u64::from(self.random.percent(self.duplicate_percent));
        for _ in 0..copies {
            let due_tick = self.now + self.random.below(self.max_delay_ticks + 1);
            self.packets_sent += 1;
            // With delays, packets of one tick also overtake each other.
            let order = if self.max_delay_ticks > 0 {
                self.random.below(1 << 20)
            } else {
                self.packets_sent
            };
            self.in_flight.push(Packet { due_tick, order, from, to, bytes: bytes.clone() });
        }
    }
}

pub fn encode(state: &State) -> Vec<u8> {
    let mut out = Vec::new();
    for (index, data) in state {
        out.extend(index.to_be_bytes());
        out.extend((data.len() as u64).to_be_bytes());
        out.extend(data);
    }
    out
}

fn decode(mut bytes: &[u8]) -> State {
    let mut state = State::new();
    let number = |bytes: &[u8]| u64::from_be_bytes(bytes[..8].try_into().unwrap());
    while !bytes.is_empty() {
        let (index, size) = (number(bytes), number(&bytes[8..]) as usize);
        state.insert(index, bytes[16..16 + size].to_vec());
        bytes = &bytes[16 + size..];
    }
    state
}
