//! A model check of the production decision whether one of two nodes may continue alone.
//!
//! A Raft log is reduced to its length, a power-off is atomic, and the tie-breaker is one register, whose protocol
//! `pair_model` checks. A daemon may crash between deciding to continue and writing that to its Raft log.

use rota_membership::survival::{
    Claim, ClaimStep, Condition, Decision, Facts, Finding, History, Logged, Means, Merge, Peer,
    PowerStep, Reason, Standing, Waited,
};
use stateright::{Checker, HasDiscoveries, Model, Property};

const SAFETY: &str = "at most one node is in charge alone, and it has every committed entry";
const LIVENESS: &str = "a member whose peer is gone continues if it can fence or claim";

#[derive(Clone, Copy, Debug, PartialEq)]
enum Kind {
    Power,
    TieBreaker,
    TieBreakerAndWatchdogs,
    Unfenced,
}

/// A wrong fact or a lost standing, which the properties must notice.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Weakening {
    StandingSurvivesReboot,
    CrashLosesStanding,
    LostCountsAsDown,
    RemovalIsIgnored,
    DeviceAlwaysWorks,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Node {
    is_on: bool,
    standing: Standing,
    logged: Logged,
    is_sole_voter: bool,
    can_lead: bool,
    has_fenced_peer: bool,
    can_reach_bmc: bool,
    is_removed: bool,
    is_stalled: bool,
    waited: Waited,
    log: u8,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct State {
    nodes: [Node; 2],
    is_split: bool,
    /// The holder of the claim, and whether it has used it.
    claim: Option<(usize, bool)>,
    floor: u8,
    committed: u8,
    faults: u8,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Step {
    Act,
    Wait,
    Commit,
    Boot,
    Heal,
    Rejoin,
    RemovePeer,
    Split,
    PowerCut,
    Crash,
    CrashWhileContinuing,
    LoseBmc,
    Stall,
}

const FAULTS: [Step; 6] = [
    Step::Split,
    Step::PowerCut,
    Step::Crash,
    Step::CrashWhileContinuing,
    Step::LoseBmc,
    Step::Stall,
];

struct SurvivalModel {
    kind: Kind,
    faults: u8,
    weakening: Option<Weakening>,
}

impl State {
    fn is_connected(&self) -> bool {
        !self.is_split && self.nodes.iter().all(|it| it.is_on && !it.is_removed)
    }
}

impl SurvivalModel {
    fn has(&self, weakening: Weakening) -> bool {
        self.weakening == Some(weakening)
    }

    fn facts(&self, state: &State, index: usize) -> Facts {
        let (own, peer) = (state.nodes[index], state.nodes[1 - index]);
        let claim = match state.claim {
            Some((holder, _)) if holder != index => Claim::HeldByPeer,
            _ if own.log < state.floor => Claim::Outdated,
            Some((_, is_used)) => [Claim::Won, Claim::Used][usize::from(is_used)],
            None => Claim::Open,
        };
        let finding = match (state.is_connected(), own.can_reach_bmc) {
            (true, _) if own.log >= peer.log && !peer.can_lead => Finding::OlderLog,
            (true, _) => Finding::NewerLog,
            (false, true) => [Finding::Off, Finding::On][usize::from(peer.is_on)],
            (false, false) => Finding::PowerUnknown,
        };
        let is_working = own.can_reach_bmc || self.has(Weakening::DeviceAlwaysWorks);
        Facts {
            own: match own {
                Node { is_removed: true, .. } if !self.has(Weakening::RemovalIsIgnored) => {
                    Condition::Removed
                }
                Node { is_stalled: true, .. } => Condition::Stalled,
                _ => Condition::Sound,
            },
            logged: own.logged,
            is_sole_voter: own.is_sole_voter,
            peer: match () {
                () if state.is_connected() => Peer::Connected,
                () if own.has_fenced_peer || self.has(Weakening::LostCountsAsDown) => Peer::Down,
                () => Peer::Lost,
            },
            means: match self.kind {
                Kind::Unfenced => Means::Disabled,
                kind => Means::Power {
                    is_working,
                    has_alternative: kind == Kind::TieBreakerAndWatchdogs,
                },
            },
            claim: matches!(self.kind, Kind::TieBreaker | Kind::TieBreakerAndWatchdogs)
                .then_some(claim),
            finding: own.is_sole_voter.then_some(finding),
            is_confirmed: false,
            waited: own.waited,
        }
    }

    fn decide(&self, state: &State, index: usize) -> Decision {
        state.nodes[index].standing.decide(&self.facts(state, index))
    }

    fn power_off(&self, node: &mut Node) {
        (node.is_on, node.can_lead, node.has_fenced_peer, node.is_stalled) =
            (false, false, false, false);
        node.waited = Waited::Briefly;
        if !self.has(Weakening::StandingSurvivesReboot) {
            (node.standing, node.logged) = (Standing::Unproven, Logged::Earlier);
        }
    }

    fn crash(&self, state: &mut State, index: usize) {
        let node = &mut state.nodes[index];
        (node.can_lead, node.has_fenced_peer, node.waited) = (false, false, Waited::Briefly);
        if node.logged == Logged::Member {
            node.logged = Logged::MemberInThisBoot;
        }
        if self.has(Weakening::CrashLosesStanding) {
            node.standing = Standing::Unproven;
        }
        state.claim = state.claim.map(|(holder, is_used)| (holder, is_used || holder == index));
    }

    fn act(&self, state: &mut State, index: usize) {
        let decision = self.decide(state, index);
        let [own, peer] = state.nodes.get_disjoint_mut([index, 1 - index]).unwrap();
        own.can_lead = matches!(decision, Decision::Continue { .. });
        match decision {
            Decision::VoteTogether => {}
            Decision::Continue { .. } => {
                (own.is_sole_voter, own.standing, own.logged) =
                    (true, Standing::Alone, Logged::Member);
                state.claim =
                    state.claim.map(|(holder, is_used)| (holder, is_used || holder == index));
            }
            Decision::Wait(wait) => {
                match wait.claim {
                    Some(ClaimStep::Acquire) if state.claim.is_none() && own.log >= state.floor => {
                        state.claim = Some((index, own.is_sole_voter))
                    }
                    Some(ClaimStep::Return) => state.claim = None,
                    _ => {}
                }
                if own.can_reach_bmc
                    && matches!(wait.power, Some(PowerStep::OffInTurn | PowerStep::OffNow))
                {
                    self.power_off(peer);
                    own.has_fenced_peer = true;
                }
            }
        }
    }

    /// Lets time pass for the nodes that are on, without a further fault.
    fn settle(&self, mut state: State) -> State {
        for waited in [Waited::Delay, Waited::Turn] {
            for index in [0, 1].repeat(4) {
                if state.nodes[index].is_on {
                    state.nodes[index].waited = state.nodes[index].waited.max(waited);
                    self.act(&mut state, index);
                }
            }
        }
        state
    }

    /// The members that have no fault of their own.
    fn sound_members(state: &State) -> impl Iterator<Item = usize> {
        let is_sound = |it: &Node| {
            it.is_on && it.logged != Logged::Earlier && !it.is_stalled && !it.is_removed
        };
        (0..2).filter(move |index| is_sound(&state.nodes[*index]))
    }

    fn is_live(&self, state: &State) -> bool {
        let can_continue = |index: &usize| match self.kind {
            Kind::Power => state.nodes[*index].can_reach_bmc,
            Kind::Unfenced => true,
            _ => state.claim.is_none_or(|(holder, _)| holder == *index),
        };
        state.is_connected()
            || !Self::sound_members(state).any(|it| can_continue(&it))
            || self.settle(*state).nodes.iter().any(|it| it.can_lead)
    }

    /// Until a turn has passed, a node that cannot fence does not take the claim from one that can.
    fn favours_the_able(&self, state: &State) -> bool {
        let is_fresh = |it: &Node| {
            it.logged == Logged::Member && it.waited < Waited::Turn && !it.has_fenced_peer
        };
        let is_contest = self.kind == Kind::TieBreaker
            && !state.is_connected()
            && state.claim.is_none_or(|(_, is_used)| !is_used)
            && Self::sound_members(state).count() == 2
            && state.nodes.iter().all(is_fresh)
            && state.nodes.iter().any(|it| it.can_reach_bmc);
        !is_contest || self.settle(*state).nodes.iter().any(|it| it.can_lead && it.can_reach_bmc)
    }
}

impl Model for SurvivalModel {
    type State = State;
    type Action = (usize, Step);

    fn init_states(&self) -> Vec<State> {
        let node = Node {
            is_on: true,
            standing: Standing::Member,
            logged: Logged::Member,
            is_sole_voter: false,
            can_lead: false,
            has_fenced_peer: false,
            can_reach_bmc: true,
            is_removed: false,
            is_stalled: false,
            waited: Waited::Briefly,
            log: 0,
        };
        vec![State {
            nodes: [node; 2],
            is_split: false,
            claim: None,
            floor: 0,
            committed: 0,
            faults: 0,
        }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Self::Action>) {
        let usual =
            [Step::Act, Step::Wait, Step::Commit, Step::Heal, Step::Rejoin, Step::RemovePeer];
        for (index, node) in state.nodes.iter().enumerate() {
            let faults = FAULTS.into_iter().filter(|_| state.faults < self.faults);
            match node.is_on {
                true => actions.extend(usual.into_iter().chain(faults).map(|step| (index, step))),
                false => actions.push((index, Step::Boot)),
            }
        }
    }

    fn next_state(&self, last: &State, (index, step): Self::Action) -> Option<State> {
        let (mut state, is_connected) = (*last, last.is_connected());
        state.faults += u8::from(FAULTS.contains(&step));
        let [own, peer] = state.nodes.get_disjoint_mut([index, 1 - index]).unwrap();
        match step {
            Step::Act => self.act(&mut state, index),
            Step::Wait if own.waited == Waited::Briefly => own.waited = Waited::Delay,
            Step::Wait => own.waited = Waited::Turn,
            Step::Commit if !own.can_lead || own.is_stalled || state.committed == 2 => {
                return None;
            }
            Step::Commit => (own.log, state.committed) = (state.committed + 1, state.committed + 1),
            Step::Boot => own.is_on = true,
            Step::Heal => {
                (state.is_split, own.can_reach_bmc, own.is_stalled) = (false, true, false)
            }
            Step::Rejoin if !is_connected || own.log < peer.log || peer.can_lead => {
                return None;
            }
            Step::Rejoin => {
                (peer.log, state.floor, state.claim) = (own.log, own.log, None);
                for node in &mut state.nodes {
                    (node.is_sole_voter, node.can_lead, node.has_fenced_peer) =
                        (false, false, false);
                    (node.logged, node.waited) = (Logged::Member, Waited::Briefly);
                    node.standing.observe(node.logged, node.is_sole_voter);
                }
            }
            Step::RemovePeer if !own.can_lead || peer.is_on => return None,
            // The tie-breaker is removed first, so its record no longer protects the cluster.
            Step::RemovePeer => (peer.is_removed, state.claim, state.floor) = (true, None, 0),
            Step::Split => state.is_split = true,
            Step::PowerCut => self.power_off(own),
            Step::Crash => self.crash(&mut state, index),
            Step::CrashWhileContinuing => {
                matches!(self.decide(last, index), Decision::Continue { .. }).then_some(())?;
                own.standing = Standing::Alone;
                self.crash(&mut state, index);
            }
            Step::LoseBmc => own.can_reach_bmc = false,
            Step::Stall => own.is_stalled = true,
        }
        Some(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::<Self>::always(SAFETY, |model, state| {
                let alone = || state.nodes.iter().filter(|it| it.can_lead);
                !alone().any(|it| it.is_removed)
                    && (model.kind == Kind::Unfenced
                        || alone().count() <= 1 && alone().all(|it| it.log == state.committed))
            }),
            Property::<Self>::always(LIVENESS, |model, state| {
                model.is_live(state) && model.favours_the_able(state)
            }),
            Property::<Self>::always(
                "a member stops its resources only for the tie-breaker",
                |model, state| {
                    Self::sound_members(state).all(|index| match model.decide(state, index) {
                        Decision::Wait(wait) => {
                            wait.keeps_resources || matches!(wait.reason, Reason::Claim(_))
                        }
                        Decision::VoteTogether | Decision::Continue { .. } => true,
                    })
                },
            ),
            Property::<Self>::always(
                "provisional writes follow the peer's turn",
                |model, state| {
                    (0..2).all(|index| match model.decide(state, index) {
                        Decision::Wait(wait) if wait.accepts_writes => {
                            wait.keeps_resources
                                && wait.claim.is_none()
                                && state.nodes[index].waited == Waited::Turn
                        }
                        _ => true,
                    })
                },
            ),
            Property::<Self>::sometimes("the nodes are in charge in turn", |_, state| {
                state.floor > 0 && state.nodes[1].can_lead
            }),
        ]
    }
}

#[test]
fn every_kind_of_pair_is_safe_and_live() {
    let faults = std::env::var("ROTA_MODEL_FAULTS").map_or(3, |it| it.parse::<u8>().unwrap() + 2);
    for kind in [Kind::Power, Kind::TieBreaker, Kind::TieBreakerAndWatchdogs, Kind::Unfenced] {
        let checker = SurvivalModel { kind, faults, weakening: None }.checker().spawn_bfs().join();
        println!("{kind:?}, {faults} faults: {} states", checker.unique_state_count());
        checker.assert_properties();
    }
}

#[test]
fn each_weakening_of_the_decision_gives_a_counterexample() {
    for (weakening, kind, property) in [
        (Weakening::StandingSurvivesReboot, Kind::Power, SAFETY),
        (Weakening::LostCountsAsDown, Kind::Power, SAFETY),
        (Weakening::RemovalIsIgnored, Kind::TieBreaker, SAFETY),
        (Weakening::CrashLosesStanding, Kind::Power, LIVENESS),
        (Weakening::DeviceAlwaysWorks, Kind::TieBreaker, LIVENESS),
    ] {
        let checker = SurvivalModel { kind, faults: 3, weakening: Some(weakening) }.checker();
        let checker =
            checker.finish_when(HasDiscoveries::AllOf([property].into())).spawn_bfs().join();
        assert!(checker.discovery(property).is_some(), "{weakening:?} is harmless");
    }
}

#[test]
fn of_two_histories_exactly_one_gives_way() {
    let ranks = [(0, 5, true), (0, 5, false), (0, 6, false), (1, 1, false)];
    for (first, second, generations) in ranks
        .into_iter()
        .flat_map(|a| ranks.into_iter().flat_map(move |b| [(a, b, [1, 2]), (a, b, [3, 2])]))
    {
        let mut nodes =
            [(first, generations[0]), (second, generations[1])].map(|(rank, generation)| History {
                generation,
                alone: Some(rank),
                ..History::default()
            });
        let loser = (0..4).find_map(|round| {
            let (own, peer) = (round % 2, 1 - round % 2);
            match nodes[own].meets(nodes[peer], own == 0)? {
                Merge::GiveWay => return Some(own),
                Merge::Prevail => nodes[own].generation = nodes[peer].generation + 1,
            }
            None
        });
        assert_eq!(loser, Some(usize::from(first >= second)), "{nodes:?}");
        assert_eq!(
            nodes[usize::from(first < second)].meets(nodes[loser.unwrap()], first >= second),
            None
        );
    }
}
