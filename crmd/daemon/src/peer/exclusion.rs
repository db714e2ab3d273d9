//! Prevents a split brain when hosts return after `rota cluster recover` or `rota cluster node
//! remove`.
//!
//! Removed hosts may form a majority of their old Raft group, fence the current cluster and run its resources a second
//! time. A node that a peer rejects as removed therefore neither stands for election nor continues alone until it is part of a quorate
//! membership. One faulty peer cannot exclude a node from a working cluster this way. The rejection is persisted,
//! because the peer may be down at the next start.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use rota_engine::Input;
use rota_engine::state::ClusterState;
use rota_settings::ConfigDir;
use rota_status::Status;
use rota_types::{NodeId, NodeName};
use tonic::metadata::MetadataMap;

use crate::inputs::{InputSender, LoopInput};
use crate::peer::tls_errors::WrongClock;
use crate::warning::HostWarning;
use rota_host::files;

/// The gRPC metadata key for the client's node name, which the server cannot look up for a removed node.
const NAME_HEADER: &str = "rota-node";

/// How long a peer's report that it has no Raft log stays valid. The peer repeats it while that is true.
const EMPTY_LOG_EXPIRY: Duration = rota_engine::limits::RESEND_RAFT_JOIN.saturating_mul(5);

/// How long an observed connection failure stays valid. Peers reconnect constantly, so a lasting one is renewed.
const OBSERVATION_EXPIRY: Duration = Duration::from_secs(10);

/// How often an excluded node renews its abstention from elections.
const ABSTAIN_INTERVAL: Duration = Duration::from_millis(500);

/// Tracks whether this node or its peers are rejected as removed from the cluster. Clones share state.
#[derive(Clone)]
pub struct ExclusionTracker(Arc<TrackerInner>);

struct TrackerInner {
    marker_path: PathBuf,
    state: Mutex<ExclusionState>,
}

#[derive(Default)]
struct ExclusionState {
    /// Whether this node has had quorum since the daemon started.
    has_joined: bool,
    /// The peer that rejected this node as removed.
    rejected_by: Option<String>,
    /// Whether the rejection has been written to the marker file.
    is_persisted: bool,
    key_mismatch: Option<(NodeId, Instant)>,
    wrong_clock: Option<(NodeId, WrongClock, Instant)>,
    /// Removed hosts that tried to connect.
    removed_hosts: BTreeMap<NodeId, (String, Instant)>,
    /// Nodes without a Raft log that ask to resynchronise.
    nodes_without_log: BTreeMap<NodeId, Instant>,
}

/// Recent observations of removed nodes, TLS failures and missing Raft logs, for the status report.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExclusionFindings {
    /// The peer that rejected this node as removed.
    pub rejected_by: Option<String>,
    /// A reachable peer with different keys.
    pub key_mismatch: Option<NodeId>,
    /// A reachable peer with which TLS fails because of a clock.
    pub wrong_clock: Option<(NodeId, WrongClock)>,
    /// Removed hosts that are still running.
    pub removed_hosts: Vec<String>,
    /// Nodes without a Raft log.
    pub nodes_without_log: Vec<NodeId>,
}

/// Adds this node's name to a request.
pub fn add_node_name(metadata: &mut MetadataMap, node_name: &str) {
    if let Ok(name) = node_name.parse() {
        metadata.insert(NAME_HEADER, name);
    }
}

/// Deletes the file that marks this host as removed. Called when this node recovers the cluster.
pub fn clear_marker(state_dir: &Path) -> std::io::Result<()> {
    remove_if_exists(&marker_path(state_dir))
}

/// Whether this host is marked as removed.
pub(crate) fn has_marker(state_dir: &Path) -> bool {
    marker_path(state_dir).exists()
}

fn remove_if_exists(marker: &Path) -> std::io::Result<()> {
    match std::fs::remove_file(marker) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

fn marker_path(state_dir: &Path) -> PathBuf {
    state_dir.join("gone-on-without-us")
}

impl ExclusionTracker {
    /// Creates the tracker, restoring an earlier rejection from the marker file if it exists.
    pub fn open(state_dir: &Path) -> Self {
        let marker_path = marker_path(state_dir);
        let rejected_by =
            std::fs::read_to_string(&marker_path).ok().map(|name| name.trim().to_owned());
        let is_persisted = rejected_by.is_some();
        let state =
            Mutex::new(ExclusionState { rejected_by, is_persisted, ..ExclusionState::default() });
        Self(Arc::new(TrackerInner { marker_path, state }))
    }

    fn update<T>(&self, update: impl FnOnce(&mut ExclusionState) -> T) -> T {
        update(&mut self.0.state.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Records that a peer rejected this node as removed.
    pub fn record_rejection(&self, peer: NodeId, directory: &ConfigDir, inputs: &InputSender) {
        if self.update(|observed| observed.has_joined) {
            return self.record_key_mismatch(peer);
        }
        // Abstain from elections first, or other returning hosts could elect this node meanwhile.
        inputs.send(LoopInput::Node(Input::DeferCampaign));
        inputs.send(LoopInput::Node(Input::Removed(true)));
        if self.update(|observed| observed.rejected_by.is_some()) {
            return;
        }
        let members = directory.roster().unwrap_or_default().members;
        let name = members.into_iter().find(|member| member.node_id == peer);
        let name = name.map_or_else(|| format!("node {peer}"), |member| member.name);
        tracing::warn!("{name} reports that this host was removed from the cluster");
        let written = files::replace(&self.0.marker_path, name.as_bytes());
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
    pub fn record_key_mismatch(&self, peer: NodeId) {
        self.update(|observed| observed.key_mismatch = Some((peer, Instant::now())));
    }

    /// Records that TLS with a peer fails because of a clock.
    pub fn record_wrong_clock(&self, peer: NodeId, clock: WrongClock) {
        self.update(|observed| observed.wrong_clock = Some((peer, clock, Instant::now())));
    }

    /// Records a connection attempt by a removed host.
    pub fn record_removed_caller(&self, caller: NodeId, metadata: &MetadataMap) {
        let name =
            metadata.get(NAME_HEADER).and_then(|name| name.to_str().ok()).map(NodeName::from);
        let name = name.filter(|name| name.validate().is_ok());
        let name = name.map_or_else(|| format!("node {caller}"), |name| name.to_string());
        self.update(|observed| observed.removed_hosts.insert(caller, (name, Instant::now())));
    }

    /// Records that a node without a Raft log asks to resynchronise.
    pub fn record_missing_log(&self, node: NodeId) {
        self.update(|observed| observed.nodes_without_log.insert(node, Instant::now()));
    }

    /// The observations that have not expired.
    pub fn findings(&self) -> ExclusionFindings {
        self.update(|observed| {
            observed.key_mismatch.take_if(|(_, at)| at.elapsed() >= OBSERVATION_EXPIRY);
            observed.wrong_clock.take_if(|(_, _, at)| at.elapsed() >= OBSERVATION_EXPIRY);
            observed.removed_hosts.retain(|_, (_, called)| called.elapsed() < OBSERVATION_EXPIRY);
            observed.nodes_without_log.retain(|_, asked| asked.elapsed() < EMPTY_LOG_EXPIRY);
            ExclusionFindings {
                rejected_by: observed.rejected_by.clone(),
                key_mismatch: observed.key_mismatch.map(|(peer, _)| peer),
                wrong_clock: observed.wrong_clock.map(|(peer, clock, _)| (peer, clock)),
                removed_hosts: observed
                    .removed_hosts
                    .values()
                    .map(|(name, _)| name.clone())
                    .collect(),
                nodes_without_log: observed.nodes_without_log.keys().copied().collect(),
            }
        })
    }

    /// Keeps this node out of elections while it is excluded. Returns once it has quorum.
    pub async fn abstain_while_excluded(self, inputs: InputSender) {
        // Abstain at startup, so that peers have time to reject this node before its first election.
        inputs.send(LoopInput::Node(Input::DeferCampaign));
        let mut was_excluded = self.update(|observed| observed.rejected_by.is_some());
        loop {
            tokio::time::sleep(ABSTAIN_INTERVAL).await;
            let Some(is_quorate) = inputs.query(|node| node.is_quorate()).await else { return };
            if is_quorate {
                self.mark_joined();
                return inputs.send(LoopInput::Node(Input::Removed(false)));
            }
            let is_excluded = self.is_excluded().await;
            if is_excluded {
                inputs.send(LoopInput::Node(Input::DeferCampaign));
            }
            if was_excluded && !is_excluded {
                inputs.send(LoopInput::Node(Input::Removed(false)));
            }
            was_excluded = is_excluded;
        }
    }

    /// Whether this node is still marked as removed. An operator can clear that by deleting the marker file.
    async fn is_excluded(&self) -> bool {
        if self.update(|observed| observed.is_persisted)
            && matches!(tokio::fs::try_exists(&self.0.marker_path).await, Ok(false))
        {
            tracing::info!(
                "file {}, which marked this host as removed from the cluster, was deleted; this host takes part \
                 in DC elections again",
                self.0.marker_path.display()
            );
            self.update(|observed| (observed.rejected_by, observed.is_persisted) = (None, false));
        }
        self.update(|observed| observed.rejected_by.is_some())
    }

    /// Clears the exclusion once this node has quorum: any peer that rejected it belongs to another cluster.
    fn mark_joined(&self) {
        let was_excluded = self.update(|observed| {
            (observed.has_joined, observed.is_persisted) = (true, false);
            observed.rejected_by.take().is_some()
        });
        if was_excluded && let Err(error) = remove_if_exists(&self.0.marker_path) {
            tracing::error!(%error, "could not remove {}", self.0.marker_path.display());
        }
    }
}

impl ExclusionFindings {
    /// Adds status warnings about removed hosts, key mismatches, wrong clocks and lost Raft logs.
    pub fn add_warnings(
        &self,
        warnings: &mut Vec<HostWarning>,
        report: &Status,
        state: &ClusterState,
    ) {
        // A member may briefly have newer keys in a rotation.
        let other_keys = self
            .key_mismatch
            .filter(|peer| !report.quorum || !state.view.members.contains_key(peer));
        let name = |node: NodeId| {
            state.name_of(node).map_or_else(|| format!("node {node}"), ToString::to_string)
        };
        if let Some((peer, clock)) = self.wrong_clock {
            warnings.push(clock.warning(name(peer)));
        }
        if let Some(by) = &self.rejected_by {
            warnings.push(HostWarning::RejectedAsRemoved { node: by.as_str().into() });
        } else if let Some(by) = other_keys {
            let node = name(by).as_str().into();
            warnings.push(if report.quorum {
                HostWarning::PeerInOtherCluster { node }
            } else {
                HostWarning::PeerKeysDiffer { node }
            });
        }
        warnings.extend(self.lost_logs_warning(report));
        // Say so if a current node reuses the name, so that the operator does not destroy the wrong host.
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

    /// Warns if so many voters have lost their Raft logs, and thus their votes, that no leader can be elected.
    fn lost_logs_warning(&self, report: &Status) -> Option<HostWarning> {
        let voters = report.nodes.iter().filter(|node| node.votes);
        let (lost, left): (Vec<_>, Vec<_>) =
            voters.partition(|node| self.nodes_without_log.contains(&NodeId(node.id)));
        // One of two voters can continue alone, and the node's own warning names that command.
        let is_pair = lost.len() == 1 && matches!(left[..], [node] if !node.witness);
        (!report.quorum && !lost.is_empty() && left.len() <= lost.len() && !is_pair).then(|| {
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
        let report: Status = serde_json::from_value(serde_json::json!({
            "cluster": "shop", "via": "n3", "dc": null, "quorum": false, "fencing": true, "term": 1, "view": 1,
            "nodes": nodes, "resources": [], "failures": [], "fencing_history": [],
            "fencing_now": [], "pending": [], "warnings": []
        }))
        .unwrap();
        let findings = ExclusionFindings {
            nodes_without_log: vec![NodeId(1), NodeId(2)],
            ..ExclusionFindings::default()
        };
        let warning = findings.lost_logs_warning(&report).unwrap().to_string();
        let (first, _) = warning.split_once("rota cluster recover").unwrap();
        assert!(first.contains("findmnt"), "{warning}");
    }

    #[test]
    fn deleting_the_exclusion_marker_takes_effect_without_a_restart() {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let state = tempfile::tempdir().unwrap();
        std::fs::write(marker_path(state.path()), "n3").unwrap();
        let exclusion = ExclusionTracker::open(state.path());
        assert!(runtime.block_on(exclusion.is_excluded()));
        clear_marker(state.path()).unwrap();
        assert!(!runtime.block_on(exclusion.is_excluded()));
        assert_eq!(exclusion.findings(), ExclusionFindings::default());
        // A marker that could not be written was not deleted by an operator.
        exclusion.update(|observed| observed.rejected_by = Some("n3".to_owned()));
        assert!(runtime.block_on(exclusion.is_excluded()));
    }
}
