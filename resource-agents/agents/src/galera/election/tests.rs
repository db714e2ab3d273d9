use super::*;

const NODES: [&str; 3] = ["node1", "node2", "node3"];

fn nodes() -> Vec<String> {
    NODES.map(str::to_owned).to_vec()
}

fn at_seqno(seqno: u64) -> Position {
    Position::At { uuid: "ea5c12e6".to_owned(), seqno }
}

/// `token`, data and vote of each node that waits.
fn waiting_states(waiting: &[(&str, Position, &str)]) -> BTreeMap<String, PublishedState> {
    let state = |(token, position, vote): &(&str, Position, &str)| {
        let voted_token = (!vote.is_empty()).then(|| (*vote).to_owned());
        let (token, position) = ((*token).to_owned(), position.clone());
        PublishedState::Waiting(WaitingState {
            token,
            position,
            voted_token,
            is_bootstrap_forced: false,
        })
    };
    NODES.iter().zip(waiting).map(|(node, one)| ((*node).to_owned(), state(one))).collect()
}

#[track_caller]
fn assert_steps(waiting: &[(&str, Position, &str)], expected: [ElectionStep; 3]) {
    let states = waiting_states(waiting);
    assert_eq!(NODES.map(|local| next_step(local, &nodes(), &states)), expected);
}

fn vote_for(token: &str) -> ElectionStep {
    ElectionStep::Vote(token.to_owned())
}

#[test]
fn newest_node_bootstraps_once_all_others_have_voted() {
    use ElectionStep::{AwaitVotes, Bootstrap, Join};
    assert_steps(
        &[("a", at_seqno(5), ""), ("b", at_seqno(9), ""), ("c", at_seqno(8), "")],
        [vote_for("b"), AwaitVotes, vote_for("b")],
    );
    assert_steps(
        &[("a", at_seqno(5), "b"), ("b", at_seqno(9), ""), ("c", at_seqno(8), "")],
        [AwaitVotes, AwaitVotes, vote_for("b")],
    );
    assert_steps(
        &[("a", at_seqno(5), "b"), ("b", at_seqno(9), ""), ("c", at_seqno(8), "b")],
        [Join, Bootstrap, Join],
    );
}

#[test]
fn vote_for_an_old_token_is_ignored() {
    assert_steps(
        &[("a", at_seqno(5), "old"), ("b", at_seqno(9), ""), ("c", at_seqno(8), "b")],
        [vote_for("b"), ElectionStep::AwaitVotes, ElectionStep::AwaitVotes],
    );
}

#[test]
fn voter_takes_a_new_token_before_it_bootstraps() {
    assert_steps(
        &[("a", at_seqno(9), "b"), ("b", at_seqno(5), "a"), ("c", at_seqno(8), "a")],
        [ElectionStep::RenewToken, ElectionStep::AwaitVotes, ElectionStep::AwaitVotes],
    );
}

#[test]
fn bootstrap_waits_for_every_node_unless_overridden() {
    let mut states = waiting_states(&[("a", at_seqno(5), ""), ("b", at_seqno(4), "a")]);
    let missing = ElectionStep::Wait(
        "node3 may have newer data and has not reported its Galera sequence number yet, so the bootstrap has to wait".to_owned(),
    );
    assert_eq!(next_step("node1", &nodes(), &states), missing);
    if let Some(PublishedState::Waiting(waiting)) = states.get_mut("node1") {
        waiting.is_bootstrap_forced = true;
    }
    assert_eq!(next_step("node1", &nodes(), &states), ElectionStep::Bootstrap);
    assert_eq!(next_step("node2", &nodes(), &states), ElectionStep::Join);
}

#[test]
fn running_or_bootstrapping_node_is_always_joined() {
    for state in [PublishedState::Bootstrapping, PublishedState::Serving] {
        let mut states = waiting_states(&[("a", at_seqno(5), "")]);
        states.insert("node3".to_owned(), state);
        assert_eq!(next_step("node1", &nodes(), &states), ElectionStep::Join);
    }
}

#[test]
fn incomparable_data_needs_the_administrator() {
    let refuses = |waiting: &[(&str, Position, &str)], why: &str| {
        assert_steps(waiting, [(); 3].map(|()| ElectionStep::Wait(why.to_owned())));
    };
    let other = Position::At { uuid: "0b".to_owned(), seqno: 1 };
    refuses(
        &[("a", at_seqno(5), ""), ("b", other, ""), ("c", at_seqno(5), "")],
        "node1 and node2 have data from different Galera clusters, so the agent cannot tell whose data is newer; choose the bootstrap node manually",
    );
    refuses(
        &[
            ("a", Position::Standalone, ""),
            ("b", Position::Empty, ""),
            ("c", Position::Standalone, ""),
        ],
        "node1 and node3 both have data that never belonged to a Galera cluster, so the agent cannot tell whose data is newer; choose the bootstrap node manually",
    );
}

#[test]
fn only_node_with_data_bootstraps_among_empty_ones() {
    use ElectionStep::{Bootstrap, Join};
    assert_steps(
        &[
            ("a", Position::Empty, "c"),
            ("b", Position::Empty, "c"),
            ("c", Position::Standalone, ""),
        ],
        [Join, Join, Bootstrap],
    );
}

#[test]
fn incomplete_data_bootstraps_only_if_no_node_is_complete() {
    let torn = |seqno| Position::Incomplete { uuid: "ea5c12e6".to_owned(), seqno };
    let founder = |positions: [Position; 3]| {
        let states = waiting_states(&positions.map(|position| ("a", position, "")));
        let waiting = states.iter().filter_map(|(node, state)| match state {
            PublishedState::Waiting(waiting) => Some((node.as_str(), waiting)),
            _ => None,
        });
        choose_bootstrap_node(&nodes(), &waiting.collect())
            .map(str::to_owned)
            .map_err(|error| error.to_string())
    };
    assert_eq!(founder([torn(9), at_seqno(9), at_seqno(9)]).unwrap(), "node2");
    assert_eq!(founder([torn(4), torn(9), torn(5)]).unwrap(), "node2");
    let old = Position::Incomplete { uuid: "0b".to_owned(), seqno: 20 };
    assert_eq!(founder([old, at_seqno(8), at_seqno(9)]).unwrap(), "node3");
    let why = founder([torn(10), at_seqno(9), at_seqno(9)]).unwrap_err();
    assert!(why.starts_with("node1 may have newer data than node2"), "{why}");
    assert!(founder([torn(1), Position::Empty, Position::NoDatabase]).is_err());
    let why = founder([(); 3].map(|()| Position::NoDatabase)).unwrap_err();
    assert!(why.starts_with("no node has a database"), "{why}");
}

/// Regression: `grastate.dat` then has a zero UUID, as during a state transfer, so all nodes waited for the
/// administrator.
#[test]
fn crash_during_ddl_leaves_complete_data() {
    use ElectionStep::{Bootstrap, Join};
    let altering = |seqno| Position::InterruptedDdl { uuid: "ea5c12e6".to_owned(), seqno };
    assert_steps(
        &[("a", at_seqno(8), "b"), ("b", altering(9), ""), ("c", at_seqno(8), "b")],
        [Join, Bootstrap, Join],
    );
    // With equal data, prefer the node that can continue the history.
    assert_steps(
        &[("a", altering(9), "b"), ("b", at_seqno(9), ""), ("c", at_seqno(8), "b")],
        [Join, Bootstrap, Join],
    );
    let all = [("a", altering(9), ""), ("b", altering(9), "a"), ("c", altering(9), "a")];
    assert_steps(&all, [Bootstrap, Join, Join]);
}

#[test]
fn an_administrator_is_warned_of_newer_data() {
    let mut states = waiting_states(&[("a", at_seqno(5), ""), ("b", at_seqno(9), "")]);
    if let Some(PublishedState::Waiting(waiting)) = states.get_mut("node1") {
        waiting.is_bootstrap_forced = true;
    }
    let why = "node2 has newer data than node1, which was chosen to bootstrap Galera; choose node2 instead, or the newer transactions would be lost";
    assert_eq!(next_step("node1", &nodes(), &states), ElectionStep::Wait(why.to_owned()));
    // Between two histories only a person can choose.
    if let Some(PublishedState::Waiting(waiting)) = states.get_mut("node2") {
        waiting.position = Position::At { uuid: "0b".to_owned(), seqno: 9 };
    }
    assert_eq!(next_step("node2", &nodes(), &states), ElectionStep::Vote("a".to_owned()));
}

/// Regression: a restored backup looks like an incomplete state transfer, and an empty node was bootstrapped instead.
#[test]
fn an_administrator_is_warned_of_restored_data() {
    let torn = |seqno| Position::Incomplete { uuid: "ea5c12e6".to_owned(), seqno };
    let forced = |own: Position, other: Position| {
        let mut states = waiting_states(&[("a", own, ""), ("b", other, "")]);
        if let Some(PublishedState::Waiting(waiting)) = states.get_mut("node1") {
            waiting.is_bootstrap_forced = true;
        }
        next_step("node1", &nodes(), &states)
    };
    for (own, other) in [(Position::Empty, torn(9)), (at_seqno(8), torn(9)), (torn(8), torn(9))] {
        let course = forced(own, other);
        let ElectionStep::Wait(why) = &course else { panic!("{course:?}") };
        assert!(why.contains("interrupted state transfer"), "{why}");
    }
    // The restored node is the chosen one, or has no newer data.
    for (own, other) in [(torn(9), Position::Empty), (at_seqno(9), torn(9))] {
        assert_eq!(forced(own, other), ElectionStep::AwaitVotes);
    }
}

/// A seeded pseudorandom generator (Knuth's linear congruential generator).
struct SeededRng(u64);

impl SeededRng {
    fn below(&mut self, limit: usize) -> usize {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        usize::try_from(self.0 >> 33).unwrap() % limit
    }
}

/// Simulated nodes with stale reads, and every state that each has published.
struct ElectionSim {
    rng: SeededRng,
    published_states: [Vec<PublishedState>; 3],
    last_token: u32,
}

impl ElectionSim {
    fn new_waiting_state(&mut self) -> PublishedState {
        self.last_token += 1;
        let position = at_seqno(self.rng.below(4) as u64);
        let token = self.last_token.to_string();
        PublishedState::Waiting(WaitingState {
            token,
            position,
            voted_token: None,
            is_bootstrap_forced: false,
        })
    }

    /// The node's own current state and the other nodes' states, which are sometimes stale.
    fn states_seen_by(&mut self, local: usize) -> BTreeMap<String, PublishedState> {
        let mut seen = BTreeMap::new();
        for (node, published) in self.published_states.iter().enumerate() {
            let age = if node == local || self.rng.below(3) > 0 {
                0
            } else {
                self.rng.below(published.len())
            };
            seen.insert(NODES[node].to_owned(), published[published.len() - 1 - age].clone());
        }
        seen
    }

    fn maybe_restart(&mut self, local: usize, one_in: usize) -> bool {
        let happens = self.rng.below(one_in) == 0;
        if happens {
            let state = self.new_waiting_state();
            self.published_states[local].push(state);
        }
        happens
    }

    /// Runs one step of a node, and returns whether it bootstrapped.
    fn step_node(&mut self, local: usize) -> bool {
        let now = self.published_states[local].last().unwrap().clone();
        // Now and then it is restarted, with whatever data it has by then.
        let PublishedState::Waiting(waiting) = now else {
            self.maybe_restart(local, 6);
            return false;
        };
        if self.maybe_restart(local, 30) {
            return false;
        }
        let next = match next_step(NODES[local], &nodes(), &self.states_seen_by(local)) {
            ElectionStep::Bootstrap => PublishedState::Bootstrapping,
            ElectionStep::Vote(token) => {
                PublishedState::Waiting(WaitingState { voted_token: Some(token), ..waiting })
            }
            ElectionStep::RenewToken => self.new_waiting_state(),
            ElectionStep::Join | ElectionStep::AwaitVotes | ElectionStep::Wait(_) => return false,
        };
        self.published_states[local].push(next.clone());
        next == PublishedState::Bootstrapping
    }
}

#[test]
fn stale_reads_never_cause_two_bootstraps() {
    let mut bootstraps = 0;
    for seed in 0..300 {
        let mut sim = ElectionSim {
            rng: SeededRng(seed),
            published_states: [const { Vec::new() }; 3],
            last_token: 0,
        };
        for node in 0..3 {
            let state = sim.new_waiting_state();
            sim.published_states[node].push(state);
        }
        for _ in 0..200 {
            let local = sim.rng.below(3);
            bootstraps += u32::from(sim.step_node(local));
            let bootstrapping = sim
                .published_states
                .iter()
                .filter(|published| published.last() == Some(&PublishedState::Bootstrapping));
            assert!(bootstrapping.count() < 2, "seed {seed}: {:?}", sim.published_states);
        }
    }
    assert!(bootstraps > 1000, "only {bootstraps} clusters were founded");
}
