//! Decides an instance's next step. There is no I/O here.
//!
//! When no node has had a Primary component for the grace period, each node stops its unit, deletes Galera's saved
//! view and reads its position. Such a server cannot form a Primary component, whatever starts it, so its vote stays
//! valid across a reboot. The node that [`election`] chooses saves a view of itself alone and starts its unit. The others
//! start theirs when it is Primary, or as soon as the recovery cannot continue.

use std::collections::{BTreeMap, BTreeSet};

use super::state::{DataVersion, Phase, Report};
use crate::galera::election::{self, ElectionStep};
use crate::galera::position::Position;
use crate::galera::state_attribute::{PublishedState, WaitingState};

/// How long the elected server may take to become Primary before the recovery starts over.
const BOOTSTRAP_TIMEOUT_SECS: u64 = 600;

/// The pause before another attempt to read the position.
const READ_RETRY_SECS: u64 = 60;

/// The resource's parameters, as far as they affect decisions.
pub(super) struct Settings {
    pub(super) local_node: String,
    /// All nodes that have a server.
    pub(super) nodes: Vec<String>,
    pub(super) grace_secs: u64,
}

/// The state of the local database server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ServerState {
    /// In a Primary component.
    Primary,
    /// Running outside a Primary component, or still starting.
    NotPrimary,
    /// There is no process.
    Absent,
    /// Listening, but the status query failed.
    Unknown,
}

/// The state of the server's systemd unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum UnitState {
    /// Running, starting or about to restart.
    Active,
    /// Its owner wants it to run, but systemd has given up.
    Failed,
    /// Stopped on purpose, or missing.
    Stopped,
}

/// What the agent finds on its own host.
#[derive(Debug, Clone)]
pub(super) struct Local {
    pub(super) server: ServerState,
    pub(super) unit: UnitState,
    /// The deployment tool has recently worked on the server.
    pub(super) is_owner_busy: bool,
    pub(super) data_version: DataVersion,
    /// Seconds since the boot.
    pub(super) now: u64,
}

impl Local {
    fn runs_outside_unit(&self) -> bool {
        self.server != ServerState::Absent && self.unit != UnitState::Active
    }
}

/// What the agent reads from the node attributes. It may be stale.
#[derive(Debug, Clone, Default)]
pub(super) struct Cluster {
    /// The reports of the cluster's members.
    pub(super) reports: BTreeMap<String, Report>,
    /// The nodes that the administrator has chosen to bootstrap.
    pub(super) forced: BTreeSet<String>,
}

/// A change to the host. The agent may be killed between any two.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Effect {
    Enter(Phase),
    StopUnit,
    StartUnit,
    /// Deletes the file from which Galera restores a Primary component.
    DeleteSavedView,
    /// Reads the position, and enters [`Phase::Electing`] with a new token or [`Phase::Unreadable`].
    ReadPosition,
    /// Makes the next start take a new cluster UUID, so that every other node needs a full state transfer.
    BeginNewHistory,
    /// Makes the next start form a Primary component of one.
    SaveOwnView,
}

/// Why an instance does nothing now.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Wait {
    /// A Primary component exists.
    Healthy,
    /// The grace period has not ended.
    Grace,
    /// These nodes have yet to report their positions.
    Positions(Vec<String>),
    /// Votes or the bootstrap are pending.
    Bootstrap,
    /// These nodes report nothing.
    Absent(Vec<String>),
    /// These nodes report [`Report::Stopped`].
    Stopped(Vec<String>),
    /// These nodes report [`Report::Busy`].
    Busy(Vec<String>),
    /// These nodes report [`Report::Unknown`].
    Unknown(Vec<String>),
    /// These nodes report [`Report::Unreadable`].
    Unreadable(Vec<String>),
    /// The election has no result, for this reason.
    Undecided(String),
}

/// An instance's next step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Decision {
    /// Apply these in order, and decide again.
    Act(Vec<Effect>),
    Wait(Wait),
}

/// What the node publishes.
pub(super) fn report(phase: &Phase, local: &Local) -> Report {
    match (&local.server, phase) {
        (ServerState::Primary, _) => Report::Primary,
        _ if local.is_owner_busy || local.runs_outside_unit() => Report::Busy,
        (ServerState::Unknown, _) => Report::Unknown,
        (_, Phase::Bootstrapping { .. }) => Report::Bootstrapping,
        _ if local.unit == UnitState::Active => Report::Down,
        (_, Phase::Stopping) => Report::Down,
        (_, Phase::Unreadable { .. }) => Report::Unreadable,
        (_, Phase::Electing { candidate, data_version }) if *data_version == local.data_version => {
            Report::Electing(candidate.clone())
        }
        _ if local.unit == UnitState::Failed => Report::Down,
        _ => Report::Stopped,
    }
}

/// The next step of a recurring monitor.
pub(super) fn decide(
    settings: &Settings,
    phase: &Phase,
    local: &Local,
    cluster: &Cluster,
) -> Decision {
    let mut cluster = cluster.clone();
    cluster.reports.insert(settings.local_node.clone(), report(phase, local));
    cluster.reports.retain(|node, _| settings.nodes.contains(node));
    let obstacle = obstacle(settings, &cluster);
    if let Some(effects) = yield_to_owner(phase, local) {
        return Decision::Act(effects);
    }
    match (phase, obstacle) {
        (Phase::Observing { outage_since }, obstacle) => {
            await_grace(settings, *outage_since, local.now, obstacle)
        }
        (Phase::Bootstrapping { since }, obstacle) => await_primary(*since, local, obstacle),
        // The unit is still stopping, or an interrupted read of the position is still running.
        (_, Some(obstacle)) if local.runs_outside_unit() => Decision::Wait(obstacle),
        (_, Some(_)) => Decision::Act(release()),
        (Phase::Stopping, None) if local.unit == UnitState::Active => Decision::Act(stop_unit()),
        (Phase::Unreadable { failed_at, .. }, None) if local.now < failed_at + READ_RETRY_SECS => {
            Decision::Wait(Wait::Unreadable(vec![settings.local_node.clone()]))
        }
        (Phase::Stopping | Phase::Unreadable { .. }, None) => {
            Decision::Act(vec![Effect::DeleteSavedView, Effect::ReadPosition])
        }
        (Phase::Electing { candidate, .. }, None) => elect(settings, candidate, local, &cluster),
    }
}

/// The effects of the resource's stop. They return the unit to its owner.
pub(super) fn decide_stop(phase: &Phase, local: &Local) -> Vec<Effect> {
    yield_to_owner(phase, local).unwrap_or_else(|| match phase {
        Phase::Observing { .. } => Vec::new(),
        Phase::Bootstrapping { .. } => withdraw(),
        Phase::Stopping | Phase::Unreadable { .. } | Phase::Electing { .. } => release(),
    })
}

/// Leaves the recovery without touching the unit, if the server is Primary or something else has taken control of it.
fn yield_to_owner(phase: &Phase, local: &Local) -> Option<Vec<Effect>> {
    let is_active = local.unit == UnitState::Active;
    let is_taken_over = match phase {
        Phase::Observing { .. } => return None,
        _ if is_active && local.server == ServerState::Primary => {
            return Some(vec![Effect::Enter(Phase::IDLE)]);
        }
        Phase::Stopping => false,
        Phase::Unreadable { .. } => is_active,
        Phase::Electing { data_version, .. } => {
            is_active || local.server != ServerState::Absent || *data_version != local.data_version
        }
        Phase::Bootstrapping { .. } => !is_active,
    };
    (is_taken_over || local.is_owner_busy).then(withdraw)
}

fn withdraw() -> Vec<Effect> {
    vec![Effect::DeleteSavedView, Effect::Enter(Phase::IDLE)]
}

fn release() -> Vec<Effect> {
    vec![Effect::DeleteSavedView, Effect::StartUnit, Effect::Enter(Phase::IDLE)]
}

/// The phase comes first, so that an agent that is killed meanwhile still knows that it has to start the unit again.
fn stop_unit() -> Vec<Effect> {
    vec![Effect::Enter(Phase::Stopping), Effect::StopUnit]
}

impl Cluster {
    /// The nodes with this report, if there are any.
    fn nodes_with(&self, wanted: &Report) -> Option<Vec<String>> {
        let nodes = self.reports.iter().filter(|(_, report)| *report == wanted);
        non_empty(nodes.map(|(node, _)| node.clone()).collect())
    }

    /// Whether the administrator has chosen a node that can bootstrap.
    fn is_forced(&self) -> bool {
        self.forced.iter().filter_map(|node| self.reports.get(node)).any(|report| {
            matches!(report, Report::Down | Report::Electing(_) | Report::Bootstrapping)
        })
    }
}

fn non_empty(nodes: Vec<String>) -> Option<Vec<String>> {
    (!nodes.is_empty()).then_some(nodes)
}

/// Why a recovery is unnecessary or impossible.
fn obstacle(settings: &Settings, cluster: &Cluster) -> Option<Wait> {
    let absent = settings.nodes.iter().filter(|node| !cluster.reports.contains_key(*node));
    let missing_data = non_empty(absent.cloned().collect())
        .map(Wait::Absent)
        .or_else(|| cluster.nodes_with(&Report::Stopped).map(Wait::Stopped));
    cluster
        .nodes_with(&Report::Primary)
        .map(|_| Wait::Healthy)
        .or_else(|| cluster.nodes_with(&Report::Busy).map(Wait::Busy))
        .or_else(|| cluster.nodes_with(&Report::Unknown).map(Wait::Unknown))
        .or_else(|| match missing_data? {
            // The administrator's choice never starts a server that was stopped on purpose.
            wait if !cluster.is_forced() || is_stopped(settings, cluster) => Some(wait),
            _ => None,
        })
}

fn is_stopped(settings: &Settings, cluster: &Cluster) -> bool {
    cluster.reports.get(&settings.local_node) == Some(&Report::Stopped)
}

fn await_grace(
    settings: &Settings,
    outage_since: Option<u64>,
    now: u64,
    obstacle: Option<Wait>,
) -> Decision {
    let enter =
        |outage_since| Decision::Act(vec![Effect::Enter(Phase::Observing { outage_since })]);
    match (obstacle, outage_since) {
        (Some(obstacle), None) => Decision::Wait(obstacle),
        (Some(_), Some(_)) => enter(None),
        (None, None) => enter(Some(now)),
        (None, Some(since)) if now.saturating_sub(since) < settings.grace_secs => {
            Decision::Wait(Wait::Grace)
        }
        (None, Some(_)) => Decision::Act(stop_unit()),
    }
}

fn await_primary(since: u64, local: &Local, obstacle: Option<Wait>) -> Decision {
    match (obstacle, &local.server) {
        // Another node was bootstrapped by hand. This server must join it instead.
        (Some(Wait::Healthy), ServerState::NotPrimary | ServerState::Absent) => {
            Decision::Act(stop_unit())
        }
        _ if local.now >= since + BOOTSTRAP_TIMEOUT_SECS => Decision::Act(withdraw()),
        _ => Decision::Wait(Wait::Bootstrap),
    }
}

fn elect(settings: &Settings, own: &WaitingState, local: &Local, cluster: &Cluster) -> Decision {
    // Even a forced bootstrap waits for every node that can report, because its data may be newer.
    let pending = cluster
        .nodes_with(&Report::Bootstrapping)
        .map(|_| Wait::Bootstrap)
        .or_else(|| cluster.nodes_with(&Report::Down).map(Wait::Positions))
        .or_else(|| {
            let unreadable = cluster.nodes_with(&Report::Unreadable);
            unreadable.filter(|_| !cluster.is_forced()).map(Wait::Unreadable)
        });
    if let Some(wait) = pending {
        return Decision::Wait(wait);
    }
    match election::next_step(&settings.local_node, &settings.nodes, &candidates(cluster)) {
        ElectionStep::Bootstrap => {
            let is_complete = matches!(own.position, Position::At { .. });
            // A missing node may have other transactions under the same UUID and sequence numbers.
            let is_new_history = !is_complete || cluster.forced.contains(&settings.local_node);
            // Stopping comes first, so that an interrupted bootstrap deletes the view and starts over.
            let mut effects = vec![Effect::Enter(Phase::Stopping)];
            effects.extend(is_new_history.then_some(Effect::BeginNewHistory));
            let bootstrapping = Phase::Bootstrapping { since: local.now };
            effects.extend([Effect::SaveOwnView, Effect::StartUnit, Effect::Enter(bootstrapping)]);
            Decision::Act(effects)
        }
        ElectionStep::Vote(token) => Decision::Act(vec![Effect::Enter(Phase::Electing {
            candidate: WaitingState { voted_token: Some(token), ..own.clone() },
            data_version: local.data_version,
        })]),
        ElectionStep::RenewToken => Decision::Act(vec![Effect::ReadPosition]),
        ElectionStep::Join | ElectionStep::AwaitVotes => Decision::Wait(Wait::Bootstrap),
        ElectionStep::Wait(reason) => Decision::Wait(Wait::Undecided(reason)),
    }
}

fn candidates(cluster: &Cluster) -> BTreeMap<String, PublishedState> {
    let candidates = cluster.reports.iter().filter_map(|(node, report)| {
        let Report::Electing(candidate) = report else { return None };
        let is_bootstrap_forced = cluster.forced.contains(node);
        let candidate = WaitingState { is_bootstrap_forced, ..candidate.clone() };
        Some((node.clone(), PublishedState::Waiting(candidate)))
    });
    candidates.collect()
}

#[cfg(test)]
mod simulation;
#[cfg(test)]
mod tests;
