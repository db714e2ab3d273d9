use super::*;

const NODES: [&str; 3] = ["node1", "node2", "node3"];

fn nodes() -> Vec<String> {
    NODES.map(str::to_owned).to_vec()
}

fn at(change: u64) -> Position {
    Position::At { history: "ea5c12e6".to_owned(), change }
}

/// `token`, data and vote of each node that waits.
fn words(waiting: &[(&str, Position, &str)]) -> BTreeMap<String, Word> {
    let word = |(token, position, vote): &(&str, Position, &str)| {
        let follows = (!vote.is_empty()).then(|| (*vote).to_owned());
        let (token, position) = ((*token).to_owned(), position.clone());
        Word::Waits(Waiting { token, position, follows, is_told: false })
    };
    NODES.iter().zip(waiting).map(|(node, one)| ((*node).to_owned(), word(one))).collect()
}

#[track_caller]
fn check(waiting: &[(&str, Position, &str)], expected: [Course; 3]) {
    let words = words(waiting);
    assert_eq!(NODES.map(|me| course(me, &nodes(), &words)), expected);
}

fn follow(token: &str) -> Course {
    Course::Follow(token.to_owned())
}

#[test]
fn newest_node_bootstraps_once_all_others_have_voted() {
    use Course::{Expect, Found, Join};
    check(
        &[("a", at(5), ""), ("b", at(9), ""), ("c", at(8), "")],
        [follow("b"), Expect, follow("b")],
    );
    check(&[("a", at(5), "b"), ("b", at(9), ""), ("c", at(8), "")], [Expect, Expect, follow("b")]);
    check(&[("a", at(5), "b"), ("b", at(9), ""), ("c", at(8), "b")], [Join, Found, Join]);
}

#[test]
fn vote_for_an_old_token_is_ignored() {
    check(
        &[("a", at(5), "old"), ("b", at(9), ""), ("c", at(8), "b")],
        [follow("b"), Course::Expect, Course::Expect],
    );
}

#[test]
fn voter_takes_a_new_token_before_it_bootstraps() {
    check(
        &[("a", at(9), "b"), ("b", at(5), "a"), ("c", at(8), "a")],
        [Course::WaitAnew, Course::Expect, Course::Expect],
    );
}

#[test]
fn bootstrap_waits_for_every_node_unless_overridden() {
    let mut words = words(&[("a", at(5), ""), ("b", at(4), "a")]);
    let missing = Course::Wait(
        "node3 may have newer data and has not reported its Galera sequence number yet, so the bootstrap has to wait".to_owned(),
    );
    assert_eq!(course("node1", &nodes(), &words), missing);
    if let Some(Word::Waits(waiting)) = words.get_mut("node1") {
        waiting.is_told = true;
    }
    assert_eq!(course("node1", &nodes(), &words), Course::Found);
    assert_eq!(course("node2", &nodes(), &words), Course::Join);
}

#[test]
fn running_or_bootstrapping_node_is_always_joined() {
    for word in [Word::Founds, Word::Serves] {
        let mut words = words(&[("a", at(5), "")]);
        words.insert("node3".to_owned(), word);
        assert_eq!(course("node1", &nodes(), &words), Course::Join);
    }
}

#[test]
fn incomparable_data_needs_the_administrator() {
    let refuses = |waiting: &[(&str, Position, &str)], why: &str| {
        check(waiting, [(); 3].map(|()| Course::Wait(why.to_owned())));
    };
    let other = Position::At { history: "0b".to_owned(), change: 1 };
    refuses(
        &[("a", at(5), ""), ("b", other, ""), ("c", at(5), "")],
        "node1 and node2 have data from different Galera clusters, so the agent cannot tell whose data is newer; choose the bootstrap node manually",
    );
    refuses(
        &[("a", Position::Alone, ""), ("b", Position::Empty, ""), ("c", Position::Alone, "")],
        "node1 and node3 both have data that never belonged to a Galera cluster, so the agent cannot tell whose data is newer; choose the bootstrap node manually",
    );
}

#[test]
fn only_node_with_data_bootstraps_among_empty_ones() {
    use Course::{Found, Join};
    check(
        &[("a", Position::Empty, "c"), ("b", Position::Empty, "c"), ("c", Position::Alone, "")],
        [Join, Join, Found],
    );
}

#[test]
fn incomplete_data_bootstraps_only_if_no_node_is_complete() {
    let torn = |change| Position::Torn { history: "ea5c12e6".to_owned(), change };
    let founder = |positions: [Position; 3]| {
        let words = words(&positions.map(|position| ("a", position, "")));
        let waiting = words.iter().filter_map(|(node, word)| match word {
            Word::Waits(waiting) => Some((node.as_str(), waiting)),
            _ => None,
        });
        founder(&nodes(), &waiting.collect()).map(str::to_owned).map_err(|error| error.to_string())
    };
    assert_eq!(founder([torn(9), at(9), at(9)]).unwrap(), "node2");
    assert_eq!(founder([torn(4), torn(9), torn(5)]).unwrap(), "node2");
    let old = Position::Torn { history: "0b".to_owned(), change: 20 };
    assert_eq!(founder([old, at(8), at(9)]).unwrap(), "node3");
    let why = founder([torn(10), at(9), at(9)]).unwrap_err();
    assert!(why.starts_with("node1 may have newer data than node2"), "{why}");
    assert!(founder([torn(1), Position::Empty, Position::Nothing]).is_err());
    let why = founder([(); 3].map(|()| Position::Nothing)).unwrap_err();
    assert!(why.starts_with("no node has a database"), "{why}");
}

/// Regression: `grastate.dat` then has a zero UUID, as during a state transfer, so all nodes waited for the
/// administrator.
#[test]
fn crash_during_ddl_leaves_complete_data() {
    use Course::{Found, Join};
    let altering = |change| Position::Altering { history: "ea5c12e6".to_owned(), change };
    check(&[("a", at(8), "b"), ("b", altering(9), ""), ("c", at(8), "b")], [Join, Found, Join]);
    // With equal data, prefer the node that can continue the history.
    check(&[("a", altering(9), "b"), ("b", at(9), ""), ("c", at(8), "b")], [Join, Found, Join]);
    let all = [("a", altering(9), ""), ("b", altering(9), "a"), ("c", altering(9), "a")];
    check(&all, [Found, Join, Join]);
}

#[test]
fn an_administrator_is_warned_of_newer_data() {
    let mut words = words(&[("a", at(5), ""), ("b", at(9), "")]);
    if let Some(Word::Waits(waiting)) = words.get_mut("node1") {
        waiting.is_told = true;
    }
    let why = "node2 has newer data than node1, which was chosen to bootstrap Galera; choose node2 instead, or the newer transactions would be lost";
    assert_eq!(course("node1", &nodes(), &words), Course::Wait(why.to_owned()));
    // Between two histories only a person can choose.
    if let Some(Word::Waits(waiting)) = words.get_mut("node2") {
        waiting.position = Position::At { history: "0b".to_owned(), change: 9 };
    }
    assert_eq!(course("node2", &nodes(), &words), Course::Follow("a".to_owned()));
}

/// Regression: a restored backup looks like an incomplete state transfer, and an empty node was bootstrapped instead.
#[test]
fn an_administrator_is_warned_of_restored_data() {
    let torn = |change| Position::Torn { history: "ea5c12e6".to_owned(), change };
    let told = |own: Position, other: Position| {
        let mut words = words(&[("a", own, ""), ("b", other, "")]);
        if let Some(Word::Waits(waiting)) = words.get_mut("node1") {
            waiting.is_told = true;
        }
        course("node1", &nodes(), &words)
    };
    for (own, other) in [(Position::Empty, torn(9)), (at(8), torn(9)), (torn(8), torn(9))] {
        let course = told(own, other);
        let Course::Wait(why) = &course else { panic!("{course:?}") };
        assert!(why.contains("interrupted state transfer"), "{why}");
    }
    // The restored node is the chosen one, or has no newer data.
    for (own, other) in [(torn(9), Position::Empty), (at(9), torn(9))] {
        assert_eq!(told(own, other), Course::Expect);
    }
}

/// A seeded pseudorandom generator (Knuth's linear congruential generator).
struct Dice(u64);

impl Dice {
    fn below(&mut self, limit: usize) -> usize {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        usize::try_from(self.0 >> 33).unwrap() % limit
    }
}

/// Simulated nodes with stale reads, and every state that each has published.
struct World {
    dice: Dice,
    said: [Vec<Word>; 3],
    waits: u32,
}

impl World {
    fn wait(&mut self) -> Word {
        self.waits += 1;
        let position = at(self.dice.below(4) as u64);
        let token = self.waits.to_string();
        Word::Waits(Waiting { token, position, follows: None, is_told: false })
    }

    /// The node's own current state and the other nodes' states, which are sometimes stale.
    fn seen_by(&mut self, me: usize) -> BTreeMap<String, Word> {
        let mut seen = BTreeMap::new();
        for (node, said) in self.said.iter().enumerate() {
            let age =
                if node == me || self.dice.below(3) > 0 { 0 } else { self.dice.below(said.len()) };
            seen.insert(NODES[node].to_owned(), said[said.len() - 1 - age].clone());
        }
        seen
    }

    fn restart(&mut self, me: usize, one_in: usize) -> bool {
        let happens = self.dice.below(one_in) == 0;
        if happens {
            let word = self.wait();
            self.said[me].push(word);
        }
        happens
    }

    /// Runs one step of a node, and returns whether it bootstrapped.
    fn turn(&mut self, me: usize) -> bool {
        let now = self.said[me].last().unwrap().clone();
        // Now and then it is restarted, with whatever data it has by then.
        let Word::Waits(waiting) = now else {
            self.restart(me, 6);
            return false;
        };
        if self.restart(me, 30) {
            return false;
        }
        let next = match course(NODES[me], &nodes(), &self.seen_by(me)) {
            Course::Found => Word::Founds,
            Course::Follow(token) => Word::Waits(Waiting { follows: Some(token), ..waiting }),
            Course::WaitAnew => self.wait(),
            Course::Join | Course::Expect | Course::Wait(_) => return false,
        };
        self.said[me].push(next.clone());
        next == Word::Founds
    }
}

#[test]
fn stale_reads_never_cause_two_bootstraps() {
    let mut founded = 0;
    for seed in 0..300 {
        let mut world = World { dice: Dice(seed), said: [const { Vec::new() }; 3], waits: 0 };
        for node in 0..3 {
            let word = world.wait();
            world.said[node].push(word);
        }
        for _ in 0..200 {
            let me = world.dice.below(3);
            founded += u32::from(world.turn(me));
            let founders = world.said.iter().filter(|said| said.last() == Some(&Word::Founds));
            assert!(founders.count() < 2, "seed {seed}: {:?}", world.said);
        }
    }
    assert!(founded > 1000, "only {founded} clusters were founded");
}
