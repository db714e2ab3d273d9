//! Brings a replica with an old store to the cluster's state.
//!
//! Such a replica votes and stores entries, but runs no agent, fences no node and is never the DC. It gets a state in one
//! of two ways:
//!
//! - If the leader has a current state, and the cluster can do without this replica's vote, the replica discards its
//!   store and copies that state. A rolling upgrade then stays reversible.
//! - Otherwise the leader logs its whole state, once every reachable node runs this release, and all replicas adopt it.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_fencing::two_node::LogState;
use rota_raft::{LogIndex, Role};
use rota_types::{Moment, NodeId, NodeName};

use super::fold::Fold;
use crate::context::Context;
use crate::event::Output;
use crate::log_event::NodeList;

use crate::protocol::entry::{CodecError, Entry, Proposal, ProposalId};
use crate::protocol::level::{FLOOR, LATEST};
use crate::protocol::message::{Message, ReplicaStatus};
use crate::replica_health::ReplicaHealth;
use crate::retries::Retry;
use crate::state::{ClusterState, release_0_4};

/// How long a leader may be silent about its release, or its log may stay below the floor, before it counts as old.
const OLD_LEADER_AFTER: Duration = Duration::from_secs(5);

/// How long the followers have to report that they have adopted a logged state.
const IMPORT_INTERVAL: Duration = Duration::from_secs(10);

/// The `admin_epoch` and `epoch` that an earlier release has recorded outside the log, by log index.
pub type KnownVersions = BTreeMap<u64, (u64, u64)>;

type Statuses = BTreeMap<NodeId, ReplicaStatus>;

/// Why this replica has no usable state yet.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub(crate) enum ImportWait {
    #[error("this node is importing the Raft log of an earlier release")]
    InProgress,
    #[error(
        "this node must import the Raft log of an earlier release, and runs nothing until then. Start this release \
         on {}, or run 'rota cluster recover' if the majority is permanently lost",
        NodeList(.0)
    )]
    Absent(Vec<NodeName>),
    #[error(
        "this node must import the Raft log of an earlier release, and runs nothing until then. Upgrade {} first",
        NodeList(.0)
    )]
    Outdated(Vec<NodeName>),
    #[error(
        "this node cannot import its Raft log: at entry {0}, the configuration's version differs from the one in this \
         node's history or saved configuration. It waits for another node's state. If no node has one, install 0.4.0 \
         on all nodes, run 'rota upgrade finalize', and upgrade the running cluster"
    )]
    Mismatch(u64),
}

/// Why a replica with an old store ends its daemon.
#[derive(Debug, thiserror::Error)]
pub enum ImportExit {
    /// The leader has a current state to copy.
    #[error(
        "this node's Raft log is from an earlier release; rotad restarts without it, and copies the leader's state"
    )]
    Resynchronize,
    /// An earlier release runs the cluster, below the lowest feature level that this one runs.
    #[error(
        "this release cannot join the running cluster, which is at feature level {level}. {}",
        super::WAYS_FORWARD
    )]
    OldCluster {
        /// The cluster's feature level.
        level: u32,
    },
}

/// This node's part in an import, as a replica that needs one or as the leader.
#[derive(Default)]
pub(crate) struct Import {
    old_store: Option<OldStore>,
    known_versions: KnownVersions,
    logged_at: Option<Moment>,
}

struct OldStore {
    fold: Fold,
    /// The first entry after which the fold contradicts a known version.
    mismatch: Option<u64>,
    /// For a sole voter: whether its log supersedes that of each peer that has answered.
    supersedes: BTreeMap<NodeId, bool>,
    old_leader_since: Option<Moment>,
}

impl Import {
    pub const fn is_pending(&self) -> bool {
        self.old_store.is_some()
    }

    pub fn set_known_versions(&mut self, versions: KnownVersions) {
        self.known_versions = versions;
    }

    /// Begins with a state that was decoded from `snapshot`. Returns what the other components may see of it.
    pub fn begin(
        &mut self,
        state: ClusterState,
        snapshot: &[u8],
    ) -> Result<ClusterState, CodecError> {
        let (fold, supersedes) = (Fold::new(state, snapshot)?, BTreeMap::new());
        let store = self.old_store.insert(OldStore {
            fold,
            mismatch: None,
            supersedes,
            old_leader_since: None,
        });
        Ok(store.fold.state().without_status())
    }

    /// Ends the wait, because this replica has a current state. Returns whether the fold had a mismatch.
    pub fn end(&mut self) -> bool {
        self.old_store.take().is_some_and(|it| it.mismatch.is_some())
    }

    /// Folds a committed entry.
    pub fn apply(&mut self, index: LogIndex, proposal: &Proposal, cx: &mut Context) {
        let Some(store) = &mut self.old_store else { return };
        store.fold.apply(proposal);
        if self.known_versions.get(&index.0).is_some_and(|it| !store.fold.has_version(*it)) {
            store.mismatch.get_or_insert(index.0);
        }
        let (folded, shown) = (store.fold.state(), &cx.state);
        let epoch =
            |it: &ClusterState| (it.cib.header.version.admin_epoch, it.cib.header.version.epoch);
        if epoch(folded) != epoch(shown)
            || folded.feature_level != shown.feature_level
            || folded.roster != shown.roster
        {
            cx.state = folded.without_status();
        }
    }

    /// Takes a peer's answer to a sole voter's query.
    pub fn compare_logs(&mut self, peer: NodeId, theirs: LogState, cx: &Context) {
        let last = cx.replica.last_position();
        let own =
            LogState { last: (last.term, last.index.0), is_sole_voter: true, can_lead: false };
        if let Some(store) = self.old_store.as_mut().filter(|_| !cx.is_elected()) {
            store.supersedes.insert(peer, own.supersedes(theirs, cx.config.me < peer));
        }
    }

    /// Why this replica has no usable state yet, if it has none.
    pub fn wait(&self, cx: &Context, health: &ReplicaHealth) -> Option<ImportWait> {
        let store = self.old_store.as_ref()?;
        let names = |nodes: Vec<NodeId>| {
            Vec::from_iter(nodes.iter().filter_map(|it| cx.state.name_of(*it).cloned()))
        };
        let outdated = names(outdated_peers(&health.statuses(cx), cx));
        let absent = names(peers(cx).filter(|it| !cx.peers.is_reachable(*it)).collect());
        Some(match store.mismatch {
            Some(index) => ImportWait::Mismatch(index),
            None if !outdated.is_empty() => ImportWait::Outdated(outdated),
            None if !absent.is_empty() && cx.replica.leader().is_none() => {
                ImportWait::Absent(absent)
            }
            None => ImportWait::InProgress,
        })
    }

    /// Takes the steps of a replica that has an old store.
    ///
    /// # Errors
    /// If the daemon must restart without its store, or must not run in this cluster.
    pub fn advance(
        &mut self,
        cx: &mut Context,
        health: &mut ReplicaHealth,
    ) -> Result<(), ImportExit> {
        let Some(store) = &mut self.old_store else { return Ok(()) };
        if store.mismatch.is_some() && !health.is_diverged() {
            health.set_diverged(true, cx);
        }
        store.permit_self_election(cx);
        let (me, statuses) = (cx.config.me, health.statuses(cx));
        let leader = cx.replica.leader().filter(|it| *it != me);
        let is_old = |it: NodeId| {
            cx.state.feature_level < FLOOR && statuses.get(&it).is_none_or(|it| it.level < LATEST)
        };
        let since = store.old_leader_since.unwrap_or(cx.now.moment);
        store.old_leader_since = leader.is_some_and(is_old).then_some(since);
        match leader {
            // The old DC would wait for this node for ever, and recover nothing meanwhile.
            Some(leader) if is_old(leader) && cx.now.moment.since(since) >= OLD_LEADER_AFTER => {
                Err(ImportExit::OldCluster { level: cx.state.feature_level })
            }
            Some(leader) if may_resynchronize(leader, &statuses, cx) => {
                Err(ImportExit::Resynchronize)
            }
            None if cx.replica.role() == Role::Leader => {
                // A node with a current state knows more, and an older release could not read the logged state.
                let is_better = |it: &NodeId| {
                    statuses.get(it).is_none_or(|it| !it.is_importing && !it.diverged)
                };
                let voters = cx.replica.members();
                let successor = cx
                    .peers
                    .reachable_peers()
                    .find(|it| voters.voters.contains(it) && is_better(it));
                match successor {
                    Some(successor) if cx.claim_retry(Retry::HandOver) => {
                        // A transfer that cannot begin is retried.
                        let _ = cx.replica.transfer_leadership(successor);
                    }
                    Some(_) => {}
                    None => self.log_state(&statuses, cx, health),
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// On a leader with a current state: logs it if a follower with an old store cannot resynchronize.
    pub fn assist_followers(&mut self, cx: &mut Context, health: &ReplicaHealth) {
        if cx.replica.role() == Role::Leader && health.has_importing_peer() {
            let statuses = health.statuses(cx);
            if statuses
                .iter()
                .any(|(node, it)| it.is_importing && !is_dispensable(*node, &statuses, cx))
            {
                self.log_state(&statuses, cx, health);
            }
        }
    }

    fn log_state(&mut self, statuses: &Statuses, cx: &mut Context, health: &ReplicaHealth) {
        // The entry must directly follow the last one that the state includes.
        if cx.replica.applied_index() < cx.replica.last_index()
            || health.is_diverged()
            || !outdated_peers(statuses, cx).is_empty()
            || self.logged_at.is_some_and(|at| cx.now.moment.since(at) < IMPORT_INTERVAL)
        {
            return;
        }
        let mut state = self
            .old_store
            .as_ref()
            .map_or_else(|| cx.state.clone(), |it| it.fold.to_current_state());
        release_0_4::migrate(&mut state);
        let id = ProposalId { node: cx.config.me, incarnation: cx.config.incarnation, number: 0 };
        let entry = state
            .encode()
            .and_then(|it| Proposal::new(id, cx.now.wall, Entry::Import(it)).encode());
        self.logged_at = Some(cx.now.moment);
        if let Err(error) = cx.replica.propose(entry.unwrap_or_default()) {
            cx.outputs.push(Output::LogNotice(
                format!("could not log the imported state: {error}").into(),
            ));
        }
    }
}

impl OldStore {
    /// A sole voter may have booted from an old disk image, so it leads only if no other node has a newer log.
    fn permit_self_election(&self, cx: &mut Context) {
        let open = Vec::from_iter(peers(cx).filter(|it| self.supersedes.get(it) != Some(&true)));
        let is_sole_voter = cx.replica.is_sole_voter();
        cx.replica.allow_self_election(is_sole_voter && open.is_empty());
        if is_sole_voter && cx.claim_retry(Retry::QueryLog) {
            open.into_iter().for_each(|peer| cx.send(peer, Message::QueryLog));
        }
    }
}

fn peers(cx: &Context) -> impl Iterator<Item = NodeId> {
    cx.state.roster.keys().copied().filter(|it| *it != cx.config.me)
}

/// The reachable peers that are not known to run this release.
fn outdated_peers(statuses: &Statuses, cx: &Context) -> Vec<NodeId> {
    cx.peers
        .reachable_peers()
        .filter(|it| statuses.get(it).is_none_or(|it| it.level < LATEST))
        .collect()
}

/// Whether this replica may discard its store now. Replicas do so one at a time.
fn may_resynchronize(leader: NodeId, statuses: &Statuses, cx: &Context) -> bool {
    let is_current = |it: &&ReplicaStatus| it.digest.is_some() && !it.is_importing && !it.diverged;
    let Some(leader) = statuses.get(&leader).filter(is_current) else { return false };
    // Of a pair, a leader of the previous release continues alone, because it cannot log its state.
    let continues_alone = cx.state.roster.len() == 2 && leader.level < LATEST;
    (cx.state.feature_level >= FLOOR || leader.level >= LATEST)
        && statuses.range(..cx.config.me).all(|(_, it)| !it.is_importing)
        && (continues_alone || is_dispensable(cx.config.me, statuses, cx))
}

/// Whether the other reachable nodes are a majority. One without a digest may have just discarded its own store.
fn is_dispensable(node: NodeId, statuses: &Statuses, cx: &Context) -> bool {
    let has_log = |it: &ReplicaStatus| (it.is_importing || it.digest.is_some()) && !it.disk_stalled;
    cx.replica.members().is_quorum(|it| it != node && statuses.get(&it).is_some_and(has_log))
}
