//! Two nodes without a witness, over the production node records and the rules for continuing alone.
//!
//! Unlike the instance model, each node has its own log, which can be backed up and restored. Raft is
//! reduced to its election rule. Fencing is atomic here; `fence_race` covers its timing.

use rota_fencing::lifecycle::{NodeEvent, NodeRecord, NodeState};
use rota_fencing::two_node::{LogState, is_own_latest_log, may_take_over};
use rota_types::{BootId, Incarnation, StartId, Term, WallTime};
use stateright::{Checker, HasDiscoveries, Model, Property};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Weakening {
    NoRestartCheck,
    IgnoreLogOfPeer,
    TakeOverAfterRestart,
    LateVerdictEndsAnyBoot,
    RecoverWithoutFencing,
}

struct TwoNodeModel {
    max_faults: u8,
    weakening: Option<Weakening>,
}

#[derive(Clone, Debug, PartialEq, Hash)]
struct Log {
    sole_voter: Option<usize>,
    last: (Term, u64),
    records: [NodeRecord; 2],
    has_change: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Hash)]
enum Phase {
    Off,
    Stopped,
    Running,
    /// The only voter, and past the restart check.
    SoleLeader,
}

#[derive(Clone, Debug, PartialEq, Hash)]
struct Host {
    phase: Phase,
    incarnation: Incarnation,
    term: Term,
    log: Log,
    is_promoted: bool,
}

#[derive(Clone, Debug, PartialEq, Hash)]
struct State {
    hosts: [Host; 2],
    is_split: bool,
    backup: Option<(usize, Log)>,
    /// A verdict that may be committed once more.
    verdict: Option<(usize, Incarnation)>,
    /// A change was acknowledged, and no restore has destroyed it beyond detection.
    has_acked_change: bool,
    was_restored: bool,
    faults_left: u8,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Action {
    Start,
    CheckRestart,
    Admit,
    RestoreVoter,
    RecordLoss,
    Fence,
    Promote,
    Write,
    Backup,
    Heal,
    Fault(Fault),
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Fault {
    Split,
    PowerCut,
    Crash,
    Leave,
    Restore,
    LateVerdict,
}

impl State {
    fn is_up(&self, host: usize) -> bool {
        matches!(self.hosts[host].phase, Phase::Running | Phase::SoleLeader)
    }

    fn is_connected(&self) -> bool {
        !self.is_split && self.is_up(0) && self.is_up(1)
    }

    /// The state of `node` in the log of `host`.
    fn logged_node_state(&self, host: usize, node: usize) -> NodeState {
        self.hosts[host].log.records[node].state
    }

    fn both_in_sync(&self) -> bool {
        let is_member = |node: usize| {
            self.logged_node_state(0, node) == NodeState::Member(self.hosts[node].incarnation)
        };
        self.is_connected()
            && self.hosts[0].log == self.hosts[1].log
            && is_member(0)
            && is_member(1)
    }

    fn has_quorum(&self, host: usize) -> bool {
        self.hosts[host].phase == Phase::SoleLeader || self.both_in_sync()
    }

    /// Commits an entry, and replicates it if the peer follows.
    fn commit(&mut self, host: usize, is_replicated: bool, change: impl FnOnce(&mut Log)) {
        let own = &mut self.hosts[host];
        change(&mut own.log);
        own.log.last = (own.term, own.log.last.1 + 1);
        if is_replicated {
            (self.hosts[1 - host].log, self.hosts[1 - host].term) = (own.log.clone(), own.term);
        }
    }

    fn record(&mut self, host: usize, is_replicated: bool, node: usize, event: NodeEvent<'_>) {
        self.commit(host, is_replicated, |log| log.records[node].step(event, WallTime(0)));
    }

    /// The membership takes in the current incarnation of `node`.
    fn join(&mut self, host: usize, is_replicated: bool, node: usize) {
        let (old, new) = (self.logged_node_state(host, node), self.hosts[node].incarnation);
        let event = match old {
            NodeState::Member(old) if old.boot == new.boot => NodeEvent::Restarted(new),
            _ => NodeEvent::Joined(new),
        };
        self.record(host, is_replicated, node, event);
    }

    fn become_sole_voter(&mut self, host: usize) {
        let own = &mut self.hosts[host];
        (own.phase, own.term) = (Phase::SoleLeader, Term(own.term.0 + 1));
        self.commit(host, false, |log| log.sole_voter = Some(host));
    }

    fn power_off(&mut self, host: usize) {
        (self.hosts[host].phase, self.hosts[host].is_promoted) = (Phase::Off, false);
    }

    fn log_state(&self, host: usize) -> LogState {
        let Host { log, phase, .. } = &self.hosts[host];
        LogState {
            last: log.last,
            is_sole_voter: log.sole_voter == Some(host),
            can_lead: *phase == Phase::SoleLeader,
        }
    }
}

impl TwoNodeModel {
    fn has_weakening(&self, weakening: Weakening) -> bool {
        self.weakening == Some(weakening)
    }

    fn start(&self, state: &mut State, host: usize) -> Option<()> {
        let own = &mut state.hosts[host];
        let Incarnation { boot, start } = own.incarnation;
        own.incarnation = match own.phase {
            Phase::Off => Incarnation { boot: BootId(boot.0 + 1), start: StartId(1) },
            Phase::Stopped => Incarnation { boot, start: StartId(start.0 + 1) },
            Phase::Running | Phase::SoleLeader => return None,
        };
        own.phase = Phase::Running;
        // The daemon decides this before it answers its peer.
        if own.log.sole_voter == Some(host)
            && is_own_latest_log(own.log.records[host].state, own.incarnation)
        {
            state.become_sole_voter(host);
            state.join(host, false, host);
        }
        Some(())
    }

    fn check_restart(&self, state: &mut State, host: usize) -> Option<()> {
        let (own, peer) = (&state.hosts[host], &state.hosts[1 - host]);
        (own.phase == Phase::Running && own.log.sole_voter == Some(host)).then_some(())?;
        if peer.phase == Phase::Off {
            // Nothing can reveal the newer log of a host without power.
            state.has_acked_change &= own.log.has_change || !state.was_restored;
        } else {
            let supersedes = state.log_state(host).supersedes(state.log_state(1 - host), host == 0);
            let is_cleared = state.is_connected()
                && (supersedes || self.has_weakening(Weakening::IgnoreLogOfPeer));
            (is_cleared || self.has_weakening(Weakening::NoRestartCheck)).then_some(())?;
        }
        state.become_sole_voter(host);
        state.join(host, false, host);
        Some(())
    }

    /// The host leads, and both nodes become members.
    fn admit(state: &mut State, host: usize) -> Option<()> {
        let (own, peer) = (&state.hosts[host], &state.hosts[1 - host]);
        (state.is_connected() && !state.both_in_sync() && peer.phase != Phase::SoleLeader)
            .then_some(())?;
        let is_elected = own.log.sole_voter.is_none() && own.log.last >= peer.log.last;
        (own.phase == Phase::SoleLeader || is_elected).then_some(())?;
        state.hosts[host].term = Term(own.term.max(peer.term).0 + 1);
        state.join(host, true, host);
        state.join(host, true, 1 - host);
        Some(())
    }

    fn fence(&self, state: &mut State, host: usize) -> Option<()> {
        let (own, peer) = (&state.hosts[host], 1 - host);
        let target = state
            .logged_node_state(host, peer)
            .live()
            .filter(|_| state.is_up(host) && !state.is_connected())?;
        if own.phase != Phase::SoleLeader {
            let is_allowed = may_take_over(state.logged_node_state(host, host), own.incarnation)
                || self.has_weakening(Weakening::TakeOverAfterRestart);
            (own.log.sole_voter.is_none() && is_allowed).then_some(())?;
            state.become_sole_voter(host);
        }
        state.power_off(peer);
        state.record(host, false, peer, NodeEvent::Fenced(target));
        state.verdict.get_or_insert((peer, target));
        Some(())
    }

    fn promote(&self, state: &mut State, host: usize) -> Option<()> {
        let is_free = match state.logged_node_state(host, 1 - host) {
            NodeState::Member(_) => state.both_in_sync() && !state.hosts[1 - host].is_promoted,
            NodeState::Lost(_) => self.has_weakening(Weakening::RecoverWithoutFencing),
            NodeState::Unknown | NodeState::Left(_) | NodeState::Fenced(_) => true,
        };
        state.hosts[host].is_promoted |= is_free && state.has_quorum(host);
        Some(())
    }

    fn inject_fault(&self, state: &mut State, host: usize, fault: Fault) -> Option<()> {
        let (in_sync, incarnation) = (state.both_in_sync(), state.hosts[host].incarnation);
        match fault {
            Fault::Split => state.is_split = true,
            Fault::PowerCut => state.power_off(host),
            Fault::Crash => {
                state.hosts[host].phase = state.is_up(host).then_some(Phase::Stopped)?
            }
            Fault::Leave => {
                state.has_quorum(host).then_some(())?;
                let is_sole_voter = state.hosts[host].phase == Phase::SoleLeader;
                (state.hosts[host].phase, state.hosts[host].is_promoted) = (Phase::Stopped, false);
                if is_sole_voter {
                    state.record(host, in_sync, host, NodeEvent::Left(incarnation));
                } else {
                    state.become_sole_voter(1 - host);
                    state.record(1 - host, false, host, NodeEvent::Left(incarnation));
                }
            }
            Fault::Restore => {
                let (_, log) = state.backup.take().filter(|(of, _)| *of == host)?;
                state.power_off(host);
                state.has_acked_change &= log.has_change || state.hosts[1 - host].log.has_change;
                (state.hosts[host].term, state.hosts[host].log, state.was_restored) =
                    (log.last.0, log, true);
            }
            Fault::LateVerdict => {
                let (target, old) =
                    state.verdict.filter(|it| it.0 != host && state.has_quorum(host))?;
                let now = state.logged_node_state(host, target).live();
                let ended = now
                    .filter(|_| self.has_weakening(Weakening::LateVerdictEndsAnyBoot))
                    .unwrap_or(old);
                state.record(host, in_sync, target, NodeEvent::Fenced(ended));
            }
        }
        Some(())
    }

    fn apply_action(&self, state: &mut State, host: usize, action: Action) -> Option<()> {
        let (in_sync, is_sole_leader) =
            (state.both_in_sync(), state.hosts[host].phase == Phase::SoleLeader);
        match action {
            Action::Start => self.start(state, host)?,
            Action::CheckRestart => self.check_restart(state, host)?,
            Action::Admit => Self::admit(state, host)?,
            Action::RestoreVoter => {
                (is_sole_leader && in_sync).then_some(())?;
                state.hosts[host].phase = Phase::Running;
                state.commit(host, true, |log| log.sole_voter = None);
            }
            Action::RecordLoss => {
                let NodeState::Member(peer) = state.logged_node_state(host, 1 - host) else {
                    return None;
                };
                (is_sole_leader && !state.is_connected()).then_some(())?;
                state.record(host, false, 1 - host, NodeEvent::Lost(peer));
            }
            Action::Fence => self.fence(state, host)?,
            Action::Promote => self.promote(state, host)?,
            Action::Write => {
                (state.has_quorum(host) && !state.has_acked_change && !state.was_restored)
                    .then_some(())?;
                state.commit(host, in_sync, |log| log.has_change = true);
                state.has_acked_change = true;
            }
            Action::Backup => {
                // A restore would need a fault that is no longer available.
                (state.backup.is_none() && !state.was_restored && state.faults_left > 0)
                    .then_some(())?;
                state.backup = Some((host, state.hosts[host].log.clone()));
            }
            Action::Heal => state.is_split = false,
            Action::Fault(fault) => self.inject_fault(state, host, fault)?,
        }
        Some(())
    }
}

impl Model for TwoNodeModel {
    type State = State;
    type Action = (usize, Action);

    fn init_states(&self) -> Vec<State> {
        let incarnation = Incarnation { boot: BootId(1), start: StartId(1) };
        let record = NodeRecord { state: NodeState::Member(incarnation), ..NodeRecord::default() };
        let log = Log {
            sole_voter: None,
            last: (Term(1), 1),
            records: [record.clone(), record],
            has_change: false,
        };
        let host =
            Host { phase: Phase::Running, incarnation, term: Term(1), log, is_promoted: false };
        vec![State {
            hosts: [host.clone(), host],
            is_split: false,
            backup: None,
            verdict: None,
            has_acked_change: false,
            was_restored: false,
            faults_left: self.max_faults,
        }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Self::Action>) {
        use Action::{
            Admit, Backup, CheckRestart, Fence, Heal, Promote, RecordLoss, RestoreVoter, Start,
            Write,
        };
        use Fault::{Crash, LateVerdict, Leave, PowerCut, Restore, Split};
        let normal = [
            Start,
            CheckRestart,
            Admit,
            RestoreVoter,
            RecordLoss,
            Fence,
            Promote,
            Write,
            Backup,
            Heal,
        ];
        let faults = [Split, PowerCut, Crash, Leave, Restore, LateVerdict].map(Action::Fault);
        let all = normal.into_iter().chain(faults.into_iter().filter(|_| state.faults_left > 0));
        actions.extend(all.flat_map(|action| [(0, action), (1, action)]));
    }

    fn next_state(&self, state: &State, (host, action): Self::Action) -> Option<State> {
        let mut next = state.clone();
        self.apply_action(&mut next, host, action).filter(|()| next != *state)?;
        next.faults_left -= u8::from(matches!(action, Action::Fault(_)));
        next.backup.take_if(|_| next.faults_left == 0);
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut properties = vec![
            Property::<Self>::always("at most one node is promoted", |_, state| {
                !state.hosts.iter().all(|host| host.is_promoted)
            }),
            Property::<Self>::always("at most one node is the only voter", |_, state| {
                !state.hosts.iter().all(|host| host.phase == Phase::SoleLeader)
            }),
            Property::<Self>::always("a quorum has the acknowledged change", |_, state| {
                let has_lost_it =
                    |host: usize| state.has_quorum(host) && !state.hosts[host].log.has_change;
                !(state.has_acked_change && (has_lost_it(0) || has_lost_it(1)))
            }),
        ];
        properties.extend(self.weakening.is_none().then(|| {
            Property::<Self>::sometimes("a restored node rejoins", |_, state| {
                state.was_restored && state.has_acked_change && state.both_in_sync()
            })
        }));
        properties
    }
}

fn check_model(max_faults: u8, weakening: Option<Weakening>) -> impl Checker<TwoNodeModel> {
    TwoNodeModel { max_faults, weakening }
        .checker()
        .finish_when(HasDiscoveries::AnyFailures)
        .spawn_bfs()
        .join()
}

#[test]
fn a_two_node_cluster_never_has_two_masters_and_keeps_its_changes() {
    // A restore takes three faults to become dangerous.
    let checker = check_model(super::max_faults().max(2) + 1, None);
    checker.assert_properties();
    println!("two nodes: {} states, depth {}", checker.unique_state_count(), checker.max_depth());
}

#[test]
fn weakening_any_two_node_rule_gives_a_counterexample() {
    use Weakening::{
        IgnoreLogOfPeer, LateVerdictEndsAnyBoot, NoRestartCheck, RecoverWithoutFencing,
        TakeOverAfterRestart,
    };
    let all = [
        NoRestartCheck,
        IgnoreLogOfPeer,
        TakeOverAfterRestart,
        LateVerdictEndsAnyBoot,
        RecoverWithoutFencing,
    ];
    let is_harmless =
        |weakening: &Weakening| check_model(3, Some(*weakening)).discoveries().is_empty();
    assert_eq!(Vec::from_iter(all.into_iter().filter(is_harmless)), []);
}
