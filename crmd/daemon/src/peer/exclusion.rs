//! Prevents a split brain when hosts return after `rota cluster recover` or `rota cluster node
//! remove`.
//!
//! Such hosts may be a majority of their old Raft log, and could fence the current cluster and run
//! its resources a second time. A node that a peer rejects as removed therefore does not stand for
//! election until it is part of a quorate membership. One faulty peer cannot exclude a node from a
//! working cluster this way. The rejection is persisted, because the peer may be down at the next
//! start.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use rota_ids::{NodeId, NodeName};
use rota_node::Event;
use rota_node::report::StatusReport;
use rota_node::state::ClusterState;
use rota_settings::Directory;
use tonic::metadata::MetadataMap;

use crate::inputs::{Input, Inputs};
use crate::peer::tls_errors::WrongClock;
use crate::warning::HostWarning;
use rota_host::files;

/// Carries the client's node name, which the server no longer knows after a removal.
const NAME_HEADER: &str = "rota-node";

/// A node without a log repeats its request, so an old one is obsolete.
const EMPTY_LOG_EXPIRY: Duration = rota_node::limits::RESEND_SEAT.saturating_mul(5);

/// Peers reconnect constantly, so an older failure is obsolete.
const OBSERVATION_EXPIRY: Duration = Duration::from_secs(10);

/// How often an excluded node renews its abstention from elections.
const HOLD_BACK_INTERVAL: Duration = Duration::from_millis(500);

/// Tracks exclusion of this node and of its peers. Clones share state.
#[derive(Clone)]
pub struct Exclusion(Arc<Shared>);

struct Shared {
    marker: PathBuf,
    observed: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// This incarnation has been in a quorate membership.
    has_joined: bool,
    /// The peer that rejected this node as removed.
    rejected_by: Option<String>,
    /// The marker file was written.
    is_persisted: bool,
    other_keys: Option<(NodeId, Instant)>,
    wrong_clock: Option<(NodeId, WrongClock, Instant)>,
    /// Removed hosts that tried to connect.
    callers: BTreeMap<NodeId, (String, Instant)>,
    /// Nodes without a Raft log that ask to resynchronise.
    without_log: BTreeMap<NodeId, Instant>,
}

/// The current observations, for the status report.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Findings {
    /// The peer that rejected this node as removed.
    pub rejected_by: Option<String>,
    /// A reachable peer with different keys.
    pub other_keys: Option<NodeId>,
    /// A reachable peer with which TLS fails because of a clock.
    pub wrong_clock: Option<(NodeId, WrongClock)>,
    /// Removed hosts that are still running.
    pub removed_hosts: Vec<String>,
    /// Nodes without a Raft log.
    pub without_log: Vec<NodeId>,
}

/// Adds this node's name to a request.
pub fn sign(metadata: &mut MetadataMap, me: &str) {
    if let Ok(name) = me.parse() {
        metadata.insert(NAME_HEADER, name);
    }
}

/// Deletes the marker, when this node recovers the cluster.
pub fn clear(state_dir: &Path) -> std::io::Result<()> {
    remove(&marker(state_dir))
}

fn remove(marker: &Path) -> std::io::Result<()> {
    match std::fs::remove_file(marker) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

fn marker(state_dir: &Path) -> PathBuf {
    state_dir.join("gone-on-without-us")
}

impl Exclusion {
    /// Loads the marker, if there is one.
    pub fn open(state_dir: &Path) -> Self {
        let marker = marker(state_dir);
        let rejected_by = std::fs::read_to_string(&marker).ok().map(|name| name.trim().to_owned());
        let is_persisted = rejected_by.is_some();
        let observed = Mutex::new(State { rejected_by, is_persisted, ..State::default() });
        Self(Arc::new(Shared { marker, observed }))
    }

    fn update<T>(&self, update: impl FnOnce(&mut State) -> T) -> T {
        update(&mut self.0.observed.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Records that a peer rejected this node as removed.
    pub fn rejected_by(&self, by: NodeId, directory: &Directory, inputs: &Inputs) {
        if self.update(|observed| observed.has_joined) {
            return;
        }
        // First, or other returning hosts could elect this node meanwhile.
        inputs.send(Input::Event(Event::StandBack));
        if self.update(|observed| observed.rejected_by.is_some()) {
            return;
        }
        let members = directory.roster().unwrap_or_default().members;
        let name = members.into_iter().find(|member| member.node_id == by);
        let name = name.map_or_else(|| format!("node {by}"), |member| member.name);
        tracing::warn!("{name} reports that this host was removed from the cluster");
        let written = files::replace(&self.0.marker, name.as_bytes());
        if let Err(error) = &written {
            tracing::error!(
                "this host was removed from the cluster, but rotad could not record that on disk: {error:#}"
            );
        }
        self.update(|observed| {
            (observed.rejected_by, observed.is_persisted) = (Some(name), written.is_ok())
        });
    }

    /// Records that a peer has different keys.
    pub fn other_keys(&self, peer: NodeId) {
        self.update(|observed| observed.other_keys = Some((peer, Instant::now())));
    }

    /// Records that TLS with a peer fails because of a clock.
    pub fn wrong_clock(&self, peer: NodeId, clock: WrongClock) {
        self.update(|observed| observed.wrong_clock = Some((peer, clock, Instant::now())));
    }

    /// Records a connection attempt by a removed host.
    pub fn refused(&self, caller: NodeId, metadata: &MetadataMap) {
        let name =
            metadata.get(NAME_HEADER).and_then(|name| name.to_str().ok()).map(NodeName::from);
        let name = name.filter(|name| name.check().is_ok());
        let name = name.map_or_else(|| format!("node {caller}"), |name| name.to_string());
        self.update(|observed| observed.callers.insert(caller, (name, Instant::now())));
    }

    /// Records that a node without a Raft log asks to resynchronise.
    pub fn has_no_log(&self, node: NodeId) {
        self.update(|observed| observed.without_log.insert(node, Instant::now()));
    }

    /// The observations that have not expired.
    pub fn findings(&self) -> Findings {
        self.update(|observed| {
            observed.other_keys.take_if(|(_, at)| at.elapsed() >= OBSERVATION_EXPIRY);
            observed.wrong_clock.take_if(|(_, _, at)| at.elapsed() >= OBSERVATION_EXPIRY);
            observed.callers.retain(|_, (_, called)| called.elapsed() < OBSERVATION_EXPIRY);
            observed.without_log.retain(|_, asked| asked.elapsed() < EMPTY_LOG_EXPIRY);
            Findings {
                rejected_by: observed.rejected_by.clone(),
                other_keys: observed.other_keys.map(|(peer, _)| peer),
                wrong_clock: observed.wrong_clock.map(|(peer, clock, _)| (peer, clock)),
                removed_hosts: observed.callers.values().map(|(name, _)| name.clone()).collect(),
                without_log: observed.without_log.keys().copied().collect(),
            }
        })
    }

    /// Keeps this node out of elections while it is excluded. Returns once it has quorum.
    pub async fn hold_back_elections(self, inputs: Inputs) {
        // Gives the peers time to reject this node before its first election.
        inputs.send(Input::Event(Event::StandBack));
        loop {
            tokio::time::sleep(HOLD_BACK_INTERVAL).await;
            match inputs.query(|node| node.is_quorate()).await {
                None => return,
                Some(true) => return self.joined(),
                Some(false) if self.is_excluded().await => {
                    inputs.send(Input::Event(Event::StandBack));
                }
                Some(false) => {}
            }
        }
    }

    /// An operator can end the exclusion by deleting the marker.
    async fn is_excluded(&self) -> bool {
        if self.update(|observed| observed.is_persisted)
            && matches!(tokio::fs::try_exists(&self.0.marker).await, Ok(false))
        {
            tracing::info!(
                "file {}, which marked this host as removed from the cluster, was deleted; this host takes part \
                 in DC elections again",
                self.0.marker.display()
            );
            self.update(|observed| (observed.rejected_by, observed.is_persisted) = (None, false));
        }
        self.update(|observed| observed.rejected_by.is_some())
    }

    /// This node has quorum, so the peer that rejected it belongs to another cluster.
    fn joined(&self) {
        let was_excluded = self.update(|observed| {
            (observed.has_joined, observed.is_persisted) = (true, false);
            observed.rejected_by.take().is_some()
        });
        if was_excluded && let Err(error) = remove(&self.0.marker) {
            tracing::error!(%error, "could not remove {}", self.0.marker.display());
        }
    }
}

impl Findings {
    /// Adds the warnings for a report.
    pub fn add_to(
        &self,
        warnings: &mut Vec<HostWarning>,
        report: &StatusReport,
        state: &ClusterState,
    ) {
        // A member may briefly have newer keys during a rotation.
        let other_keys = self.other_keys.filter(|_| !report.quorum);
        let name = |node: NodeId| {
            state.name_of(node).map_or_else(|| format!("node {node}"), ToString::to_string)
        };
        if let Some((peer, clock)) = self.wrong_clock {
            warnings.push(clock.warning(name(peer)));
        }
        if let Some(by) = &self.rejected_by {
            warnings.push(HostWarning::RejectedAsRemoved { node: by.as_str().into() });
        } else if let Some(by) = other_keys {
            warnings.push(HostWarning::PeerKeysDiffer { node: name(by).as_str().into() });
        }
        warnings.extend(self.too_few_logs(report));
        // The name may have been reused by a node that must not be destroyed.
        let disambiguate = |name: &String| match state.node_named(&name.as_str().into()) {
            Some(_) => format!("an earlier {name} (not the present node of that name)"),
            None => name.clone(),
        };
        if !self.removed_hosts.is_empty() {
            warnings.push(HostWarning::RemovedHostsRunning {
                hosts: self.removed_hosts.iter().map(disambiguate).collect(),
            });
        }
    }

    /// A node without a log cannot vote, so a leader may be impossible to elect.
    fn too_few_logs(&self, report: &StatusReport) -> Option<HostWarning> {
        let voters = report.nodes.iter().filter(|node| node.votes);
        let (lost, left): (Vec<_>, Vec<_>) =
            voters.partition(|node| self.without_log.contains(&NodeId(node.id)));
        (!report.quorum && !lost.is_empty() && left.len() <= lost.len()).then(|| {
            let nodes = lost.iter().map(|node| node.name.0.clone()).collect();
            HostWarning::TooFewLogs { nodes }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The disk may only be unmounted.
    #[test]
    fn the_lost_log_warning_suggests_checking_mounts_first() {
        let nodes = [1, 2, 3].map(|id: u32| {
            let name = format!("n{id}");
            serde_json::json!({"id": id, "name": name, "state": "online", "votes": true, "life": null})
        });
        let report: StatusReport = serde_json::from_value(serde_json::json!({
            "cluster": "shop", "via": "n3", "dc": null, "quorum": false, "fencing": true, "term": 1, "view": 1,
            "nodes": nodes, "resources": [], "failures": [], "fencing_history": [],
            "fencing_now": [], "pending": [], "warnings": []
        }))
        .unwrap();
        let findings = Findings { without_log: vec![NodeId(1), NodeId(2)], ..Findings::default() };
        let warning = findings.too_few_logs(&report).unwrap().to_string();
        let (first, _) = warning.split_once("rota cluster recover").unwrap();
        assert!(first.contains("findmnt"), "{warning}");
    }

    #[test]
    fn removing_the_marker_takes_effect_without_a_restart() {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let state = tempfile::tempdir().unwrap();
        std::fs::write(marker(state.path()), "n3").unwrap();
        let exclusion = Exclusion::open(state.path());
        assert!(runtime.block_on(exclusion.is_excluded()));
        clear(state.path()).unwrap();
        assert!(!runtime.block_on(exclusion.is_excluded()));
        assert_eq!(exclusion.findings(), Findings::default());
        // A marker that could not be written was not deleted by an operator.
        exclusion.update(|observed| observed.rejected_by = Some("n3".to_owned()));
        assert!(runtime.block_on(exclusion.is_excluded()));
    }
}
