//! The DC's decisions about remote nodes: which exist, which are lost, and what is done about a loss.
//!
//! Time is counted in rounds with quorum, so a DC that has stalled or just begun loses no node.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use rota_cib::remote::{Definition, Kind, MANAGEMENT};
use rota_cib::value::parse_bool;
use rota_fencing::lifecycle::NodeState;
use rota_ids::{NodeId, WallTime};

use super::configured::Configured;
use crate::cib;
use crate::protocol::remote::{Observation, RemoteEvent, Response, Unanswered};
use crate::state::{ClusterState, Remote};

/// A member's observation counts for this many rounds.
const OBSERVATION_HOLDS: u64 = 2;

/// Fencing resumes this long after the lost share has fallen: the last nodes are probably about to
/// return too.
const PAUSE_TAIL: u64 = 60;

/// The window of `remote-fencing-rate`.
const MINUTE: u64 = 60;

/// A recovered node counts as lost for this many seconds, so that a spreading failure pauses too.
const COUNTS_FOR_S: u64 = 600;

/// A guest whose daemon answers checks is restarted after this many timeouts without a session.
const GUEST_PATIENCE: u32 = 6;

/// What the supervisor reads.
pub struct Situation<'a> {
    pub state: &'a ClusterState,
    pub configured: &'a Configured,
    pub now: WallTime,
    pub fences: bool,
    pub is_maintenance: bool,
}

#[derive(Default)]
pub struct Supervisor {
    round: u64,
    /// The latest observation of each member, and the round in which it arrived.
    observations: BTreeMap<NodeId, (u64, Observation)>,
    /// The nodes without a stream: their session's epoch, and for how many rounds.
    disconnected: BTreeMap<NodeId, (u64, u32)>,
    /// The rounds in which nodes were given up.
    given_up: VecDeque<u64>,
    /// The round until which fencing is paused, and the limit that was exceeded.
    pause: Option<(u64, usize)>,
    /// The round since which each node has been checked in its present boot.
    checked_since: BTreeMap<NodeId, u64>,
}

/// The members' checks of one network.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reach {
    Up,
    /// No member had an answer in the latest round.
    Failing,
    /// That has lasted for the timeout, as two members confirm.
    Down,
    Unknown,
}

/// One node in one round.
struct Finding<'a> {
    remote: &'a Remote,
    /// It has had no stream for the timeout, or has stopped answering.
    is_unreachable: bool,
    /// Its networks call for fencing.
    is_due: bool,
    /// Either may become true within the timeout.
    is_suspect: bool,
}

impl Supervisor {
    pub fn observe(&mut self, member: NodeId, observation: Observation) {
        self.observations.insert(member, (self.round, observation));
    }

    /// Forgets what was observed before a loss of quorum.
    pub fn suspend(&mut self) {
        self.observations.clear();
        self.disconnected.clear();
    }

    /// Whether a node still responds. If so, a device that reports it as off controls another host.
    pub fn is_alive(&self, remote: &Remote, state: &ClusterState, configured: &Configured) -> bool {
        let (id, mut names) = (remote.node.id, network_names(configured.of(remote)));
        let checks = self.checks_of(id, configured);
        let answers = |name| reach(&checks, name, true, (state, configured)) == Reach::Up;
        state.is_online(id) && !self.disconnected.contains_key(&id)
            || state.node_state(id).live().is_some() && is_checked(remote) && names.any(answers)
    }

    /// One round of one second. Returns the events to log.
    pub fn round(&mut self, situation: &Situation<'_>) -> Vec<RemoteEvent> {
        let Situation { state, configured, .. } = *situation;
        self.round += 1;
        let round = self.round;
        self.observations
            .retain(|member, (at, _)| round - *at <= OBSERVATION_HOLDS && state.is_online(*member));
        self.count_disconnected(state);
        self.checked_since.retain(|node, _| state.node_state(*node).live().is_some());
        let (mut events, mut findings) = (Vec::new(), Vec::new());
        for remote in state.remotes().filter(|it| state.node_state(it.node.id).live().is_some()) {
            self.checked_since.entry(remote.node.id).or_insert(round);
            findings.extend(self.examine(remote, situation, &mut events));
        }
        self.update_pause(&findings, situation);
        self.given_up.retain(|at| round - at < MINUTE);
        for finding in findings.iter().filter(|it| !it.remote.is_given_up()) {
            let Some(response) = self.respond(finding, situation) else { continue };
            let Remote { node, epoch, loss, kind, .. } = finding.remote;
            if loss.map(|loss| loss.response) != Some(response) {
                events.push(RemoteEvent::Lost { node: node.id, epoch: *epoch, response });
            }
            if response == Response::Recover && *kind == Kind::Host {
                self.given_up.push_back(round);
            }
        }
        let is_obsolete = |it: &&Remote| configured.of(it).is_none() && runs_nothing(it, situation);
        let obsolete: Vec<_> = state.remotes().filter(is_obsolete).map(|it| it.node.id).collect();
        events.extend((!obsolete.is_empty()).then_some(RemoteEvent::Removed(obsolete)));
        events
    }

    fn count_disconnected(&mut self, state: &ClusterState) {
        let reported = self.observations.iter().flat_map(|(member, (_, observation))| {
            observation.disconnected.iter().map(move |node| (*node, *member))
        });
        let reported: BTreeSet<(NodeId, NodeId)> = reported.collect();
        let before = std::mem::take(&mut self.disconnected);
        for remote in state.remotes() {
            let id = remote.node.id;
            let has_stream = remote.gateway.is_some_and(|gateway| {
                self.observations.contains_key(&gateway) && !reported.contains(&(id, gateway))
            });
            if !has_stream && state.is_online(id) {
                let rounds = before.get(&id).filter(|(epoch, _)| *epoch == remote.epoch);
                self.disconnected.insert(id, (remote.epoch, rounds.map_or(0, |it| it.1 + 1)));
            }
        }
    }

    /// For each member that follows the present configuration, its failing checks of a node.
    fn checks_of(&self, node: NodeId, configured: &Configured) -> Vec<Checks<'_>> {
        let all = self.observations.values().map(|(_, observation)| observation);
        let current = all.filter(|it| Some(it.configuration) == configured.version);
        current.map(|it| it.unanswered.get(&node)).collect()
    }

    fn examine<'a>(
        &self,
        remote: &'a Remote,
        situation: &Situation<'_>,
        events: &mut Vec<RemoteEvent>,
    ) -> Option<Finding<'a>> {
        let Situation { state, configured, .. } = *situation;
        let (node, definition) = (remote.node.id, configured.of(remote));
        let silent_for = self.disconnected.get(&node).map(|(_, rounds)| *rounds);
        let is_lost = state.is_lost(node);
        let has_stream = !is_lost && silent_for.is_none();
        // The members' reports lag, and the absence of a failure must not pass for an answer.
        let is_settled =
            self.checked_since.get(&node).is_some_and(|at| self.round - at > OBSERVATION_HOLDS + 1);
        let checks = self.checks_of(node, configured);
        let reach_of = |name: &str| match reach(&checks, name, has_stream, (state, configured)) {
            _ if name == MANAGEMENT && has_stream => Reach::Up,
            _ if !is_checked(remote) => Reach::Unknown,
            Reach::Up if !is_settled => Reach::Unknown,
            found => found,
        };
        for name in network_names(definition) {
            let is_up = match reach_of(name) {
                Reach::Up => true,
                Reach::Down => false,
                Reach::Failing | Reach::Unknown => continue,
            };
            if remote.networks.get(name) != Some(&is_up) {
                events.push(RemoteEvent::Network { node, name: name.into(), is_up });
            }
        }
        let calls_for = |is_down: &dyn Fn(&str) -> bool| match definition {
            Some(definition) => definition.calls_for_fencing(is_down),
            None => is_down(MANAGEMENT),
        };
        let is_silent =
            |timeouts: u32| silent_for >= Some(configured.timeout.saturating_mul(timeouts));
        let is_unreachable = is_lost || reach_of(MANAGEMENT) == Reach::Down || is_silent(1);
        let is_down = calls_for(&|name| reach_of(name) == Reach::Down);
        let is_due = match remote.kind {
            // Without fencing, a node that is connected would keep running its resources.
            Kind::Host => is_down && (is_unreachable || situation.fences),
            _ => is_down || is_silent(if is_checked(remote) { GUEST_PATIENCE } else { 1 }),
        };
        let is_suspect = is_unreachable
            || calls_for(&|name| matches!(reach_of(name), Reach::Failing | Reach::Down));
        is_suspect.then_some(Finding { remote, is_unreachable, is_due, is_suspect })
    }

    fn update_pause(&mut self, findings: &[Finding<'_>], situation: &Situation<'_>) {
        let Situation { state, configured, now, .. } = *situation;
        let is_recent = |remote: &Remote| {
            remote.loss.is_some_and(|loss| loss.since.0.abs_diff(now.0) < COUNTS_FOR_S)
        };
        let (mut all, mut lost) = (0, 0);
        for remote in state.remotes().filter(|remote| remote.kind == Kind::Host) {
            let record = state.node_state(remote.node.id);
            let was_recovered = remote.is_given_up() || matches!(record, NodeState::Fenced(_));
            let counts = was_recovered && is_recent(remote);
            all += usize::from(counts || record.live().is_some());
            lost += usize::from(counts);
        }
        let is_open = |it: &&Finding<'_>| it.remote.kind == Kind::Host && !it.remote.is_given_up();
        lost += findings.iter().filter(is_open).filter(|it| it.is_suspect).count();
        let limit = configured.max_lost_percent;
        let is_inherited = self.round == 1
            && findings
                .iter()
                .any(|it| it.remote.loss.is_some_and(|it| it.response == Response::Pause));
        if is_inherited || lost > 1 && lost * 100 > all * limit {
            self.pause = Some((self.round + PAUSE_TAIL, limit));
        }
        // An operator who raises the limit does not wait.
        self.pause.take_if(|(until, exceeded)| self.round >= *until || limit > *exceeded);
    }

    /// None for a node that stays online.
    fn respond(&self, finding: &Finding<'_>, situation: &Situation<'_>) -> Option<Response> {
        let Finding { remote, is_unreachable, is_due, .. } = *finding;
        if remote.kind != Kind::Host {
            return is_due.then_some(Response::Recover);
        }
        let response = if !is_due {
            Response::Wait
        } else if is_in_maintenance(remote, situation) {
            Response::Maintenance
        } else if self.pause.is_some() {
            Response::Pause
        } else if self.given_up.len() >= situation.configured.per_minute {
            Response::Queue
        } else {
            Response::Recover
        };
        (is_unreachable || response == Response::Recover).then_some(response)
    }
}

type Checks<'a> = Option<&'a BTreeMap<rota_ids::Text, Unanswered>>;

/// While the node is `connected`, a member that never had an answer on a network cannot confirm its loss.
fn reach(
    checks: &[Checks<'_>],
    name: &str,
    connected: bool,
    (state, configured): (&ClusterState, &Configured),
) -> Reach {
    let failures = || checks.iter().map(|failing| failing.and_then(|it| it.get(name)));
    if failures().any(|failure| failure.is_none()) {
        return Reach::Up;
    }
    let witnesses = || failures().flatten().filter(|it| it.was_answered || !connected);
    let needed = state.view.members.len().min(2);
    if witnesses().next().is_none() {
        Reach::Unknown
    } else if witnesses().count() >= needed && witnesses().all(|it| it.rounds >= configured.timeout)
    {
        Reach::Down
    } else {
        Reach::Failing
    }
}

const fn is_checked(remote: &Remote) -> bool {
    remote.address.is_some()
}

fn network_names(definition: Option<&Definition>) -> impl Iterator<Item = &str> {
    let further = definition.into_iter().flat_map(|it| it.network_names().skip(1));
    [MANAGEMENT].into_iter().chain(further)
}

fn is_in_maintenance(remote: &Remote, situation: &Situation<'_>) -> bool {
    let attribute = cib::attribute_of(&situation.state.cib, remote.node.id, "maintenance");
    situation.is_maintenance
        || situation.configured.of(remote).is_some_and(|it| it.is_unmanaged)
        || attribute.is_some_and(|value| parse_bool(value) == Some(true))
}

fn runs_nothing(remote: &Remote, situation: &Situation<'_>) -> bool {
    let (state, id) = (situation.state, remote.node.id);
    match state.node_state(id) {
        NodeState::Member(_) => false,
        NodeState::Lost(_) => remote.is_given_up() && !situation.fences,
        NodeState::Left(_) => state.services_on(id).is_empty(),
        NodeState::Unknown | NodeState::Fenced(_) => true,
    }
}

/// The nodes that the configuration defines and the log lacks.
pub fn missing(state: &ClusterState, configured: &Configured) -> Vec<(rota_ids::NodeName, Kind)> {
    let missing = configured.definitions.values().filter(|it| state.node_named(&it.name).is_none());
    missing.map(|it| (it.name.clone(), it.kind.clone())).collect()
}
