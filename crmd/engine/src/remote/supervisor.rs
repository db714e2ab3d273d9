//! The DC's decisions about remote nodes: which exist, which are lost, and what is done about a loss.
//!
//! Time is counted in one-second rounds that run only with quorum, so that a stalled or newly elected DC declares no
//! node lost by mistake.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use rota_cib::remote::{Definition, Kind, MANAGEMENT_NETWORK};
use rota_fencing::lifecycle::NodeState;
use rota_types::{NodeId, WallTime};

use super::settings::RemoteSettings;
use crate::protocol::remote::{LossResponse, RemoteEvent, RemoteReachability, UnansweredChecks};
use crate::state::{ClusterState, PowerCheck, RemoteNode};

/// How many one-second rounds a member's reachability report stays valid.
const OBSERVATION_ROUNDS: u64 = 2;

/// How many seconds fencing stays paused after the share of lost nodes has fallen to `remote-max-lost`. The remaining
/// lost nodes are probably about to return too.
const PAUSE_TAIL: u64 = 60;

/// The time window of `remote-fencing-rate`, in one-second rounds.
const MINUTE: u64 = 60;

/// How many seconds a recovered node counts towards `remote-max-lost`, so that a slowly spreading failure pauses
/// fencing too.
const RECENT_LOSS_S: u64 = 600;

/// A guest whose daemon answers checks is restarted after this many timeouts without a session.
const GUEST_TIMEOUT_FACTOR: u32 = 6;

/// How many seconds beyond its timeout a host that answers checks may take to connect, trying one member after another.
const CONNECT_GRACE: u32 = 40;

/// How many seconds the DC waits for a host whose state is unknown, before it treats the host as lost.
const UNKNOWN_GRACE: u32 = 30;

/// How many seconds a cluster that has just started waits for the hosts that were shut down with it.
const STARTUP_GRACE: u64 = 4;

/// Up to this many lost hosts are no mass failure, whatever their share.
const TOLERATED_LOSSES: usize = 2;

/// With fewer hosts, completed recoveries do not count towards `remote-max-lost`: a few would exceed any share.
const FLEET_MIN: usize = 20;

/// What the supervisor reads.
pub struct SupervisorInput<'a> {
    pub state: &'a ClusterState,
    pub settings: &'a RemoteSettings,
    pub now: WallTime,
    pub is_fencing_enabled: bool,
}

#[derive(Default)]
pub struct Supervisor {
    round: u64,
    /// The latest observation of each member, and the round in which it arrived.
    observations: BTreeMap<NodeId, (u64, RemoteReachability)>,
    /// For each remote node without a stream: its session's epoch, and how many seconds it has been disconnected.
    disconnected: BTreeMap<NodeId, (u64, u32)>,
    /// The one-second rounds in which the recovery of a lost host began, for enforcing `remote-fencing-rate`.
    recovery_rounds: VecDeque<u64>,
    /// The one-second round until which fencing is paused, and the `remote-max-lost` value that was exceeded.
    pause: Option<(u64, usize)>,
    /// The one-second round in which the network checks of each node's current boot began.
    checked_since: BTreeMap<NodeId, u64>,
    /// The hosts that answer no member on the management network, and whether there is evidence of their death.
    silent_hosts: BTreeMap<NodeId, bool>,
    /// Whether this DC is the first since the cluster was stopped.
    is_cold_start: bool,
}

/// The status of one network of a remote node, combined from all members' checks.
#[derive(Clone, Copy, PartialEq, Eq)]
enum NetworkStatus {
    Up,
    /// No member got an answer in its latest check.
    Failing,
    /// No member has got an answer for `remote-timeout`, as two members confirm.
    Down,
    Unknown,
}

/// The supervisor's current assessment of a remote node that may be lost.
struct SuspectNode<'a> {
    remote: &'a RemoteNode,
    /// Whether the node has had no stream for `remote-timeout`, or has stopped answering checks.
    is_unreachable: bool,
    /// Whether the node's network failures require fencing.
    needs_fencing: bool,
}

impl Supervisor {
    pub fn new(is_cold_start: bool) -> Self {
        Self { is_cold_start, ..Self::default() }
    }

    /// Whether hosts are probably about to connect. Scheduling without them would stop or misplace resources.
    pub fn awaits_hosts(&self, state: &ClusterState) -> bool {
        let is_starting = self.is_cold_start && self.round <= STARTUP_GRACE;
        state.remotes().filter(|it| it.kind == Kind::Host && it.epoch > 0).any(|it| {
            it.loss.is_none()
                && state.is_unknown(it.node.id)
                && it.power_check != Some(PowerCheck::On)
                || is_starting && matches!(state.node_state(it.node.id), NodeState::Left(_))
        })
    }

    pub fn observe(&mut self, member: NodeId, observation: RemoteReachability) {
        self.observations.insert(member, (self.round, observation));
    }

    /// Forgets what was observed before a loss of quorum.
    pub fn suspend(&mut self) {
        self.observations.clear();
        self.disconnected.clear();
        self.silent_hosts.clear();
    }

    /// The silent hosts for whose death there is no evidence yet.
    pub fn silent_hosts(&self) -> impl Iterator<Item = NodeId> {
        self.silent_hosts.iter().filter(|(_, is_dead)| !**is_dead).map(|(node, _)| *node)
    }

    /// Records that a silent host is evidently dead. Returns whether that is new.
    pub fn confirm_death(&mut self, node: NodeId) -> bool {
        self.silent_hosts.get_mut(&node).is_some_and(|is_dead| !std::mem::replace(is_dead, true))
    }

    /// Forgets a host's silence and the evidence of its death, which say nothing about its new session.
    pub fn session_began(&mut self, node: NodeId) {
        self.silent_hosts.remove(&node);
    }

    fn update_silent_hosts(&mut self, input: &SupervisorInput<'_>) {
        let before = std::mem::take(&mut self.silent_hosts);
        // Only nodes with failed checks are listed, which spares a pass over thousands of healthy ones.
        let failing = self.observations.values().flat_map(|(_, it)| it.unanswered.keys());
        for node in failing.copied().collect::<BTreeSet<NodeId>>() {
            let Some(remote) = input.state.remote(node) else { continue };
            let checks = self.failing_checks_by_member(remote, input.settings);
            let has_worked = checks
                .iter()
                .flatten()
                .filter_map(|it| it.get(MANAGEMENT_NETWORK))
                .any(|it| it.was_answered);
            let is_silent = has_worked && !is_answered(&checks, MANAGEMENT_NETWORK);
            if is_silent && remote.kind == Kind::Host && !remote.is_being_recovered() {
                self.silent_hosts.insert(node, before.get(&node) == Some(&true));
            }
        }
    }

    /// Whether a node still responds. If so, a device that reports it as off controls another host.
    pub fn is_alive(
        &self,
        remote: &RemoteNode,
        state: &ClusterState,
        settings: &RemoteSettings,
    ) -> bool {
        let (id, mut names) = (remote.node.id, network_names(settings.definition_of(remote)));
        let checks = self.failing_checks_by_member(remote, settings);
        let answers = |name| is_answered(&checks, name);
        state.is_online(id) && !self.disconnected.contains_key(&id)
            || state.node_state(id).live().is_some() && is_checked(remote) && names.any(answers)
    }

    /// Assesses all remote nodes; called once per second. Returns the events for the Raft log.
    pub fn run_round(&mut self, input: &SupervisorInput<'_>) -> Vec<RemoteEvent> {
        let SupervisorInput { state, settings, .. } = *input;
        self.round += 1;
        let round = self.round;
        self.observations.retain(|member, (at, _)| {
            round - *at <= OBSERVATION_ROUNDS && state.is_online(*member)
        });
        self.count_disconnected(state);
        self.update_silent_hosts(input);
        self.checked_since.retain(|node, _| state.node_state(*node).live().is_some());
        let (mut events, mut suspects) = (Vec::new(), Vec::new());
        for remote in state.remotes().filter(|it| state.node_state(it.node.id).live().is_some()) {
            self.checked_since.entry(remote.node.id).or_insert(round);
            suspects.extend(self.examine(remote, input, &mut events));
        }
        self.update_pause(&suspects, input);
        self.recovery_rounds.retain(|at| round - at < MINUTE);
        for suspect in suspects.iter().filter(|it| !it.remote.is_being_recovered()) {
            let Some(response) = self.response_to_loss(suspect, input) else { continue };
            let RemoteNode { node, epoch, loss, kind, .. } = suspect.remote;
            if loss.map(|loss| loss.response) != Some(response) {
                events.push(RemoteEvent::Lost { node: node.id, epoch: *epoch, response });
            }
            if response == LossResponse::Recover && *kind == Kind::Host {
                self.recovery_rounds.push_back(round);
            }
        }
        let is_lost = |id| suspects.iter().any(|it| it.remote.node.id == id && it.needs_fencing);
        let is_obsolete = |it: &&RemoteNode| {
            settings.definition_of(it).is_none() && runs_nothing(it, is_lost(it.node.id), input)
        };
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
            if state.is_lost(id) || !has_stream && state.is_online(id) {
                let rounds = before.get(&id).filter(|(epoch, _)| *epoch == remote.epoch);
                self.disconnected.insert(id, (remote.epoch, rounds.map_or(0, |it| it.1 + 1)));
            }
        }
    }

    /// The failing checks of a node, from each member whose report uses its current definition.
    fn failing_checks_by_member(
        &self,
        remote: &RemoteNode,
        settings: &RemoteSettings,
    ) -> Vec<Checks<'_>> {
        let all = self.observations.values().map(|(_, observation)| observation);
        let current = all.filter(|it| settings.is_unchanged_since(remote, it.configuration));
        current.map(|it| it.unanswered.get(&remote.node.id)).collect()
    }

    fn examine<'a>(
        &self,
        remote: &'a RemoteNode,
        input: &SupervisorInput<'_>,
        events: &mut Vec<RemoteEvent>,
    ) -> Option<SuspectNode<'a>> {
        let SupervisorInput { state, settings, .. } = *input;
        let (node, definition) = (remote.node.id, settings.definition_of(remote));
        let silent_for = self.disconnected.get(&node).map(|(_, rounds)| *rounds);
        let is_awaited = remote.loss.is_none() && silent_for < Some(UNKNOWN_GRACE);
        // A host that has never connected cannot be checked, so only an administrator fences it.
        // The same holds for one that had left, and is merely powered on.
        let is_spared = remote.epoch == 0 || remote.power_check == Some(PowerCheck::On);
        if state.is_unknown(node) && (is_spared || is_awaited) {
            return None;
        }
        if self.silent_hosts.get(&node) == Some(&true) {
            return Some(SuspectNode { remote, is_unreachable: true, needs_fencing: true });
        }
        let (has_stream, timeout) = (silent_for.is_none(), settings.timeout_of(remote));
        // Reports lag, so wait a few rounds before treating the absence of a failure as an answer.
        let is_settled = self
            .checked_since
            .get(&node)
            .is_some_and(|at| self.round - at > OBSERVATION_ROUNDS + 1);
        // The loss of its gateway says nothing about a node, so it gets the whole timeout to connect to another member.
        let is_changing_gateway = silent_for < Some(timeout)
            && remote.gateway.is_some_and(|it| !self.observations.contains_key(&it));
        let checks = self.failing_checks_by_member(remote, settings);
        let reach_of =
            |name: &str| match network_status(&checks, name, (silent_for, timeout), state) {
                _ if name == MANAGEMENT_NETWORK && has_stream => NetworkStatus::Up,
                _ if !is_checked(remote) => NetworkStatus::Unknown,
                NetworkStatus::Up if !is_settled => NetworkStatus::Unknown,
                NetworkStatus::Down if name == MANAGEMENT_NETWORK && is_changing_gateway => {
                    NetworkStatus::Failing
                }
                found => found,
            };
        for name in network_names(definition) {
            let is_up = match reach_of(name) {
                NetworkStatus::Up => true,
                NetworkStatus::Down => false,
                NetworkStatus::Failing | NetworkStatus::Unknown => continue,
            };
            if remote.networks.get(name) != Some(&is_up) {
                events.push(RemoteEvent::Network { node, name: name.into(), is_up });
            }
        }
        let calls_for = |is_down: &dyn Fn(&str) -> bool| match definition {
            Some(definition) => definition.requires_fencing(is_down),
            None => is_down(MANAGEMENT_NETWORK),
        };
        let is_silent = |timeouts: u32| silent_for >= Some(timeout.saturating_mul(timeouts));
        let is_unreachable = state.is_lost(node)
            || reach_of(MANAGEMENT_NETWORK) == NetworkStatus::Down
            || is_silent(1);
        // Without fencing, a host that is known to be alive would keep running the recovered resources.
        let cannot_connect =
            input.is_fencing_enabled && silent_for >= Some(timeout.saturating_add(CONNECT_GRACE));
        let is_down = calls_for(&|name| match reach_of(name) {
            NetworkStatus::Up => name == MANAGEMENT_NETWORK && cannot_connect,
            status => status == NetworkStatus::Down,
        });
        let needs_fencing = match remote.kind {
            // Without fencing, a node that is connected would keep running its resources.
            Kind::Host => is_down && (is_unreachable || input.is_fencing_enabled),
            _ => is_down || is_silent(if is_checked(remote) { GUEST_TIMEOUT_FACTOR } else { 1 }),
        };
        let is_suspect = is_unreachable
            || calls_for(&|name| {
                matches!(reach_of(name), NetworkStatus::Failing | NetworkStatus::Down)
            });
        is_suspect.then_some(SuspectNode { remote, is_unreachable, needs_fencing })
    }

    fn update_pause(&mut self, suspects: &[SuspectNode<'_>], input: &SupervisorInput<'_>) {
        let SupervisorInput { state, settings, now, .. } = *input;
        let is_recent = |remote: &RemoteNode| {
            remote.loss.is_some_and(|loss| loss.since.0.abs_diff(now.0) < RECENT_LOSS_S)
        };
        let is_planned = |it: &RemoteNode| settings.maintenance.is_out_of_service(it, state);
        let (mut all, mut recovered, mut lost) = (0, 0, 0);
        for remote in state.remotes().filter(|remote| remote.kind == Kind::Host) {
            let record = state.node_state(remote.node.id);
            let was_recovered =
                remote.is_being_recovered() || matches!(record, NodeState::Fenced(_));
            let counts = was_recovered && is_recent(remote) && !is_planned(remote);
            all += usize::from(counts || record.live().is_some());
            lost += usize::from(counts && record.live().is_some() && input.is_fencing_enabled);
            recovered += usize::from(counts);
        }
        if all >= FLEET_MIN {
            lost = recovered;
        }
        let is_open =
            |it: &&SuspectNode<'_>| it.remote.kind == Kind::Host && !it.remote.is_being_recovered();
        lost += suspects.iter().filter(is_open).filter(|it| !is_planned(it.remote)).count();
        let limit = settings.max_lost_percent;
        let is_inherited = self.round == 1
            && suspects
                .iter()
                .any(|it| it.remote.loss.is_some_and(|it| it.response == LossResponse::Pause));
        if is_inherited || lost > TOLERATED_LOSSES && lost * 100 > all * limit {
            self.pause = Some((self.round + PAUSE_TAIL, limit));
        }
        // The pause ends when it expires, or at once when an operator raises `remote-max-lost`.
        self.pause.take_if(|(until, exceeded)| self.round >= *until || limit > *exceeded);
    }

    /// Decides how to respond to the loss of a suspect node. Returns `None` if the node stays online.
    fn response_to_loss(
        &self,
        suspect: &SuspectNode<'_>,
        input: &SupervisorInput<'_>,
    ) -> Option<LossResponse> {
        let SuspectNode { remote, is_unreachable, needs_fencing, .. } = *suspect;
        let is_in_maintenance = input.settings.maintenance.covers(remote, input.state);
        if remote.kind != Kind::Host {
            let response =
                if is_in_maintenance { LossResponse::Maintenance } else { LossResponse::Recover };
            return needs_fencing.then_some(response);
        }
        let response = if !needs_fencing {
            LossResponse::Wait
        } else if is_in_maintenance {
            LossResponse::Maintenance
        } else if self.pause.is_some() {
            LossResponse::Pause
        } else if self.recovery_rounds.len() >= input.settings.fencings_per_minute {
            LossResponse::Queue
        } else {
            LossResponse::Recover
        };
        (is_unreachable || response == LossResponse::Recover).then_some(response)
    }
}

type Checks<'a> = Option<&'a BTreeMap<rota_types::Text, UnansweredChecks>>;

fn is_answered(checks: &[Checks<'_>], name: &str) -> bool {
    checks.iter().any(|failing| failing.is_none_or(|it| !it.contains_key(name)))
}

/// Combines the members' checks of one network. A check that has never worked is no evidence while the node is
/// connected, so it counts only for the `silent_for` seconds that the node has had no stream.
fn network_status(
    checks: &[Checks<'_>],
    name: &str,
    (silent_for, timeout): (Option<u32>, u32),
    state: &ClusterState,
) -> NetworkStatus {
    if is_answered(checks, name) {
        return NetworkStatus::Up;
    }
    let failures = || checks.iter().flatten().filter_map(|it| it.get(name));
    let has_worked = failures().any(|it| it.was_answered);
    let witnesses = || failures().filter(|it| it.was_answered || silent_for.is_some());
    let needed = state.view.members.len().min(2);
    if witnesses().next().is_none() {
        NetworkStatus::Unknown
    } else if witnesses().count() >= needed
        && witnesses().all(|it| it.rounds >= timeout)
        && (has_worked || silent_for >= Some(timeout))
    {
        NetworkStatus::Down
    } else {
        NetworkStatus::Failing
    }
}

const fn is_checked(remote: &RemoteNode) -> bool {
    remote.address.is_some()
}

fn network_names(definition: Option<&Definition>) -> impl Iterator<Item = &str> {
    let further = definition.into_iter().flat_map(|it| it.network_names().skip(1));
    [MANAGEMENT_NETWORK].into_iter().chain(further)
}

fn runs_nothing(remote: &RemoteNode, is_lost: bool, input: &SupervisorInput<'_>) -> bool {
    let (state, id) = (input.state, remote.node.id);
    match state.node_state(id) {
        _ if is_lost && remote.kind != Kind::Host => state.services_on(id).is_empty(),
        NodeState::Member(_) => false,
        NodeState::Lost(_) => remote.is_being_recovered() && !input.is_fencing_enabled,
        NodeState::Left(_) => state.services_on(id).is_empty(),
        NodeState::Unknown | NodeState::Fenced(_) => true,
    }
}

/// The remote nodes that the configuration defines and that are not yet registered in the Raft log.
pub fn unenrolled_nodes(
    state: &ClusterState,
    settings: &RemoteSettings,
) -> Vec<(rota_types::NodeName, Kind)> {
    let missing = settings.definitions.values().filter(|it| state.node_named(&it.name).is_none());
    missing.map(|it| (it.name.clone(), it.kind.clone())).collect()
}
