//! A model check of two voters with a tie-breaker, over the production `Claimant`.
//!
//! Each node may suspect its peer at any time, rightly or wrongly. An exchange's write and read are separate steps. A
//! fault fails the exchange or restarts the daemon, and its write may then reach the store at any later time. The store
//! is the disk's: one block for each state of the claim. A Raft log is reduced to its length.

use rota_membership::tie_breaker::{Claim, ClaimOutcome, Claimant, Demand, Record};
use stateright::{Checker, HasDiscoveries, Model, Property};

const ENTRIES: u64 = 1;
/// Allows for a whole claim and its release after the first write.
const SEQUENCE_MAX: u64 = 6;
const SAFETY: &str = "at most one node votes alone, and it has every committed entry";

#[derive(Clone, Copy, Debug, PartialEq)]
enum Weakening {
    ReadsBeforeWriting,
    IgnoresFloor,
    ClaimExpires,
    LateWriteWins,
    WipedRecordIsClear,
    ReleasesEarly,
    TrustsItsBoot,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Exchange {
    Idle,
    /// With the peer's record at the start, for a node that reads too early.
    Writing(Record, Option<Record>),
    Reading(Option<Record>),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Node {
    claimant: Claimant,
    exchange: Exchange,
    late_write: Option<Record>,
    blocks: [Record; 3],
    log: u64,
    is_alone: bool,
    last_alone: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct State {
    nodes: [Node; 2],
    committed: u64,
    faults: u8,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Step {
    Begin(Demand),
    Advance,
    Fail,
    Restart,
    LandLateWrite,
    Wipe,
    RestoreOldLog,
    ContinueAlone,
    Readmit,
    Commit,
    CatchUp,
}

struct PairModel {
    faults: u8,
    weakening: Option<Weakening>,
}

impl Node {
    fn record(&self) -> Record {
        *self.blocks.iter().max_by_key(|it| (it.sequence, it.claim == Claim::Clear)).unwrap()
    }

    fn store(&mut self, record: Record) {
        self.blocks[usize::from(record.claim.number())] = record;
    }

    fn abandon_exchange(&mut self) {
        if let Exchange::Writing(record, _) = std::mem::replace(&mut self.exchange, Exchange::Idle)
        {
            self.late_write = Some(record);
        }
    }

    /// A whole exchange without a fault.
    fn exchange(&mut self, demand: Demand, peer: &Self) {
        self.claimant.begin_exchange(demand).into_iter().for_each(|record| self.store(record));
        self.claimant.end_exchange(Some((self.record(), peer.record())));
    }

    fn has_won(&self) -> bool {
        self.claimant.outcome((0, self.log)) == ClaimOutcome::Won
    }
}

impl PairModel {
    fn has(&self, weakening: Weakening) -> bool {
        self.weakening == Some(weakening)
    }

    fn log_of(&self, node: &Node) -> (u64, u64) {
        (u64::from(self.has(Weakening::IgnoresFloor)), node.log)
    }

    fn advance(&self, own: &mut Node, peer: &Node) -> Option<()> {
        own.exchange = match own.exchange {
            Exchange::Idle => return None,
            Exchange::Writing(record, early) => {
                own.store(record);
                Exchange::Reading(early)
            }
            Exchange::Reading(early) => {
                let mut theirs = early.unwrap_or(peer.record());
                if self.has(Weakening::ClaimExpires) && theirs.claim == Claim::Held {
                    theirs.claim = Claim::Clear;
                }
                own.claimant.end_exchange(Some((own.record(), theirs)));
                Exchange::Idle
            }
        };
        Some(())
    }

    fn continue_alone(&self, own: &mut Node) -> Option<()> {
        own.is_alone = true;
        let has_won = own.claimant.outcome(self.log_of(own)) == ClaimOutcome::Won;
        (has_won || self.has(Weakening::TrustsItsBoot)).then_some(())
    }
}

impl Model for PairModel {
    type State = State;
    type Action = (usize, Step);

    fn init_states(&self) -> Vec<State> {
        let node = |wins_ties| Node {
            claimant: Claimant::new(wins_ties),
            exchange: Exchange::Idle,
            late_write: None,
            blocks: [Record::default(); 3],
            log: 0,
            is_alone: false,
            last_alone: 0,
        };
        let [mut first, mut second] = [true, false].map(node);
        for _ in 0..2 {
            first.exchange(Demand::Nothing, &second);
            second.exchange(Demand::Nothing, &first);
        }
        vec![State { nodes: [first, second], committed: 0, faults: 0 }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Self::Action>) {
        for (index, own) in state.nodes.iter().enumerate() {
            let peer = &state.nodes[1 - index];
            let mut steps = vec![Step::Advance, Step::LandLateWrite, Step::Commit, Step::CatchUp];
            let shared = own.log.min(peer.log);
            let floor = own.record().floor.max(peer.record().floor).1;
            let is_settled =
                shared >= own.last_alone.max(floor) || self.has(Weakening::ReleasesEarly);
            if own.is_alone {
                steps.extend([Step::Begin(Demand::Hold), Step::Readmit]);
            } else {
                let acquire = Step::Begin(Demand::Acquire(self.log_of(own)));
                steps.extend([Step::Begin(Demand::Nothing), acquire, Step::ContinueAlone]);
                steps.extend(is_settled.then_some(Step::Begin(Demand::Release((0, shared)))));
                // A claim that has committed nothing goes back with its old floor.
                let floor = own.claimant.confirmed().map(|it| it.0.floor);
                let is_unused = own.last_alone <= shared;
                steps
                    .extend(floor.filter(|_| is_unused).map(|it| Step::Begin(Demand::Release(it))));
            }
            if state.faults < self.faults {
                steps.extend([Step::Fail, Step::Restart]);
                // A restored disk is noticed only if the floor has been raised for good since the backup.
                let is_noticed = floor == ENTRIES
                    && state
                        .nodes
                        .iter()
                        .all(|it| it.late_write.is_none() && it.exchange == Exchange::Idle);
                steps.extend(
                    (is_noticed && !own.is_alone && peer.log == ENTRIES)
                        .then_some(Step::RestoreOldLog),
                );
                steps.extend(self.has(Weakening::WipedRecordIsClear).then_some(Step::Wipe));
            }
            actions.extend(steps.into_iter().map(|step| (index, step)));
        }
    }

    fn next_state(&self, last: &State, (index, step): Self::Action) -> Option<State> {
        let mut state = last.clone();
        let [own, peer] = state.nodes.get_disjoint_mut([index, 1 - index]).unwrap();
        state.faults +=
            u8::from(matches!(step, Step::Fail | Step::Restart | Step::Wipe | Step::RestoreOldLog));
        match step {
            Step::Begin(_) if own.exchange != Exchange::Idle => return None,
            Step::Begin(demand) => {
                let early = self.has(Weakening::ReadsBeforeWriting).then(|| peer.record());
                own.exchange = match own.claimant.begin_exchange(demand) {
                    Some(record) if record.sequence > SEQUENCE_MAX => return None,
                    Some(record) => Exchange::Writing(record, early),
                    None => Exchange::Reading(None),
                };
            }
            Step::Advance => self.advance(own, peer)?,
            Step::Fail if own.exchange == Exchange::Idle => return None,
            Step::Fail => {
                own.abandon_exchange();
                own.claimant.end_exchange(None);
            }
            Step::Restart => {
                own.abandon_exchange();
                own.claimant = Claimant::new(index == 0);
            }
            Step::LandLateWrite => match own.late_write.take()? {
                record if self.has(Weakening::LateWriteWins) => own.blocks = [record; 3],
                record => own.store(record),
            },
            Step::Wipe => own.blocks = [Record::default(); 3],
            Step::RestoreOldLog => (own.log, own.claimant) = (0, Claimant::new(index == 0)),
            Step::ContinueAlone => self.continue_alone(own)?,
            // The peer gets its vote back although it may still lack a few entries.
            Step::Readmit => own.is_alone = false,
            Step::Commit if state.committed == ENTRIES => return None,
            Step::Commit if own.is_alone => {
                state.committed += 1;
                (own.log, own.last_alone) = (state.committed, state.committed);
            }
            Step::Commit if !peer.is_alone && own.log.min(peer.log) == state.committed => {
                state.committed += 1;
                (own.log, peer.log) = (state.committed, state.committed);
            }
            Step::Commit => return None,
            Step::CatchUp => own.log = own.log.max(peer.log),
        }
        Some(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::<Self>::always(SAFETY, |_, state| {
                let alone = || state.nodes.iter().filter(|it| it.is_alone);
                alone().count() <= 1 && alone().all(|it| it.log == state.committed)
            }),
            Property::<Self>::always("after a split, a node wins", |_, state| {
                let mut nodes = state.nodes.clone();
                nodes.iter_mut().for_each(Node::abandon_exchange);
                // Only an abandoned write can make both hold the claim, which `rota quorum unblock` resolves.
                let is_held = |it: &Node| it.record().claim == Claim::Held;
                for index in [0, 1].repeat(8) {
                    let [own, peer] = nodes.get_disjoint_mut([index, 1 - index]).unwrap();
                    own.exchange(Demand::Acquire((0, own.log)), peer);
                }
                nodes.iter().any(Node::has_won) || state.faults > 0 && nodes.iter().any(is_held)
            }),
            Property::<Self>::sometimes("the nodes vote alone in turn", |_, state| {
                state.nodes[0].last_alone > 0 && state.nodes[1].is_alone
            }),
        ]
    }
}

#[test]
fn slow_a_pair_with_a_tie_breaker_has_no_violation() {
    let faults = std::env::var("ROTA_MODEL_FAULTS").map_or(1, |it| it.parse().unwrap());
    let checker = PairModel { faults, weakening: None }.checker().spawn_bfs().join();
    checker.assert_properties();
    println!("{faults} faults: {} states", checker.unique_state_count());
}

#[test]
fn slow_weakening_the_tie_breaker_gives_a_counterexample() {
    for (weakening, faults) in [
        (Weakening::ReadsBeforeWriting, 0),
        (Weakening::IgnoresFloor, 1),
        (Weakening::ClaimExpires, 1),
        (Weakening::LateWriteWins, 1),
        (Weakening::WipedRecordIsClear, 1),
        (Weakening::ReleasesEarly, 0),
        (Weakening::TrustsItsBoot, 0),
    ] {
        let checker = PairModel { faults, weakening: Some(weakening) }.checker();
        let checker =
            checker.finish_when(HasDiscoveries::AllOf([SAFETY].into())).spawn_bfs().join();
        assert!(checker.discovery(SAFETY).is_some(), "{weakening:?} is harmless");
    }
}

#[test]
fn a_record_reads_back_and_other_bytes_are_refused() {
    let record = Record { sequence: 7, claim: Claim::Held, floor: (3, u64::MAX) };
    let bytes = record.to_bytes();
    assert_eq!((bytes.len(), Record::from_bytes(&bytes)), (Record::LENGTH, Some(record)));
    assert_eq!(Record::from_bytes(&bytes[1..]), None);
    assert_eq!(Record::from_bytes(&[3; Record::LENGTH]), None);
}
