//! Detects diverged replicas and stalled disks, and keeps such a node from leading.
//!
//! `docs/contributing/protocols.md` explains why the behaviour during a stall is safe.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_raft::{LogIndex, Role};
use rota_types::{Moment, NodeId};

use crate::consensus::consistency::{Consistency, Reachable, ReplicaStatus};
use crate::consensus::stall::{CommitStall, StalledDisk};
use crate::context::{Config, Context};
use crate::event::Output;
use crate::protocol::entry::Entry;
use crate::protocol::message::Message;
use crate::request_error::RequestError;
use crate::retries::Retry;
use crate::shutdown::is_shutdown_request;

/// How long a transient attribute write waits for stalled disks: less than an agent's usual timeout.
const ATTRIBUTE_TIMEOUT: Duration = Duration::from_secs(6);

/// How long a recovery or a shutdown waits for stalled disks. It covers a storage path failover.
pub(crate) const STALL_TIMEOUT: Duration = Duration::from_secs(30);

/// The health of this replica and of its peers.
pub(crate) struct ReplicaHealth {
    consistency: Consistency,
    stall: Option<CommitStall>,
    /// The voter whose disk alone causes the stall, and since when.
    sole_stalled: Option<(NodeId, Moment)>,
}

impl ReplicaHealth {
    pub fn new(config: &Config) -> Self {
        Self {
            consistency: Consistency::new(config.me, config.incarnation),
            stall: None,
            sole_stalled: None,
        }
    }

    pub const fn own_status(&self) -> &ReplicaStatus {
        self.consistency.own_status()
    }

    pub fn update_status(&mut self, change: impl FnOnce(&mut ReplicaStatus)) {
        self.consistency.update(change);
    }

    pub fn receive_status(&mut self, from: NodeId, status: ReplicaStatus, wants_reply: bool) {
        self.consistency.receive(from, status, wants_reply);
    }

    pub fn peer_status(&self, peer: NodeId, cx: &Context) -> Option<&ReplicaStatus> {
        self.consistency.peer_status(peer, cx.peers.incarnation_of(peer)?)
    }

    /// The statuses of this node and of its reachable peers.
    pub fn statuses(&self, cx: &Context) -> BTreeMap<NodeId, ReplicaStatus> {
        let reachable = cx.peers.reachable_incarnations().collect();
        self.consistency.statuses(&reachable).map(|(node, status)| (node, status.clone())).collect()
    }

    /// Whether the last status of any peer, reachable or not, says that it has an old store.
    pub fn has_importing_peer(&self) -> bool {
        self.consistency.has_importing_peer()
    }

    pub const fn is_diverged(&self) -> bool {
        self.own_status().diverged
    }

    pub fn set_diverged(&mut self, diverged: bool, cx: &mut Context) {
        self.consistency.update(|own| own.diverged = diverged);
        cx.replica.set_quarantined(diverged);
    }

    /// Whether decisions may be based on this replica's state.
    pub const fn is_trusted(&self) -> bool {
        self.consistency.is_trusted()
    }

    /// A reachable voter that can take over the leadership.
    pub fn successor(&self, cx: &Context) -> Option<NodeId> {
        let members = cx.replica.members();
        let is_sound =
            |peer| self.peer_status(peer, cx).is_none_or(|it| !it.diverged && !it.disk_stalled);
        cx.peers.reachable_peers().find(|peer| members.voters.contains(peer) && is_sound(*peer))
    }

    pub fn begin_comparison(&mut self, leader: NodeId, index: u64, cx: &Context) {
        // A sole voter follows no other leader, whose history may have forked from its own.
        if index >= cx.replica.applied_index().0
            && (leader == cx.config.me || !cx.replica.is_sole_voter())
        {
            self.consistency.begin(cx.now.moment, leader, index);
        }
    }

    /// Requests a state digest if a replica comparison waits for this index. Call it before each entry is applied.
    pub fn log_applied(&mut self, index: LogIndex, cx: &mut Context) {
        cx.outputs.extend(self.consistency.digest_job(index.0, &cx.state));
    }

    pub fn snapshot_restored(&mut self, index: LogIndex) {
        self.consistency.snapshot_restored(index.0);
    }

    /// Advances the comparison of replicas. Returns whether [`Self::is_diverged`] has changed.
    pub fn compare_replicas(&mut self, cx: &mut Context) -> bool {
        let (reachable, now): (Reachable, _) =
            (cx.peers.reachable_incarnations().collect(), cx.now.moment);
        if cx.replica.role() == Role::Leader && self.consistency.is_due(now, &reachable) {
            // Compare at the leader's last index, which no replica can have passed when the request arrives.
            let index = cx.replica.last_index().0;
            self.begin_comparison(cx.config.me, index, cx);
            reachable.keys().for_each(|to| cx.send(*to, Message::CompareState { index }));
        }
        self.log_applied(cx.replica.applied_index(), cx);
        let verdict =
            self.consistency.check_divergence(now, &reachable, &cx.replica.members(), &cx.state);
        if let Some(diverged) = verdict {
            self.set_diverged(diverged, cx);
            cx.outputs.push(Output::RecordDivergence(diverged));
        }
        verdict.is_some()
    }

    /// Sends this replica's status to its peers, and transfers leadership if this node is a diverged leader.
    pub fn publish_status(&mut self, cx: &mut Context) {
        self.consistency.publish(
            cx.now.moment,
            &cx.peers.reachable_incarnations().collect(),
            &mut cx.outputs,
        );
        if cx.replica.role() == Role::Leader
            && self.is_diverged()
            && let Some(successor) = self.successor(cx)
            && cx.claim_retry(Retry::HandOver)
        {
            let _already_deposed = cx.replica.transfer_leadership(successor);
        }
    }

    /// Why this node and its reachable peers cannot commit, if their disks are the cause.
    pub const fn commit_stall(&self) -> Option<&CommitStall> {
        self.stall.as_ref()
    }

    /// Whether no leader could commit. Decisions on the membership then wait, because they would be
    /// outdated when they take effect.
    pub fn is_cluster_stalled(&self) -> bool {
        self.stall.as_ref().is_some_and(CommitStall::is_cluster_wide)
    }

    /// The statuses of the reachable nodes, including this one, whose disks are stalled.
    pub fn stalled_statuses(&self, cx: &Context) -> BTreeMap<NodeId, ReplicaStatus> {
        let statuses = self.consistency.has_stalled_disk().then(|| self.statuses(cx));
        statuses.into_iter().flatten().filter(|(_, it)| it.disk_stalled).collect()
    }

    /// Whether a recovery is overdue, and only the disk of this peer has prevented it for that long.
    pub fn blocks_recovery(&self, peer: NodeId, cx: &Context) -> bool {
        let mut statuses = self.peer_status(peer, cx).into_iter().chain([self.own_status()]);
        self.sole_stalled.is_some_and(|(node, since)| {
            node == peer && cx.now.moment.since(since) >= STALL_TIMEOUT
        }) && statuses.any(|status| status.recovery_overdue)
    }

    pub fn check_disks(&mut self, cx: &mut Context) {
        let oldest = self.stall.as_ref().and_then(|_| cx.proposals.oldest_recovery_step());
        let is_overdue = oldest.is_some_and(|since| cx.now.moment.since(since) >= STALL_TIMEOUT);
        let (own, flags) = (self.own_status(), (cx.replica.is_disk_stalled(), is_overdue));
        if (own.disk_stalled, own.recovery_overdue) != flags {
            self.consistency.update(|own| (own.disk_stalled, own.recovery_overdue) = flags);
        }
        self.stall = self.consistency.has_stalled_disk().then(|| self.detect_stall(cx)).flatten();
        let cause = self.stall.as_ref().and_then(CommitStall::sole_cause);
        let known = self.sole_stalled.filter(|(node, _)| Some(*node) == cause);
        self.sole_stalled = known.or(cause.map(|node| (node, cx.now.moment)));
        if let Some(stall) = &self.stall {
            answer_attribute_writes(stall, cx);
        } else if cx.replica.withholds_entries() && !cx.replica.is_sole_voter() {
            // Step down: the other nodes can commit without this node's disk, but not under its leadership.
            cx.replica.step_down();
        }
    }

    /// Refuses a client's entry that must not wait for stalled disks, or was computed from a diverged state.
    pub fn check_entry(&self, entry: &Entry, cx: &Context) -> Result<(), RequestError> {
        let may_wait = || {
            entry.writes_transient_attribute()
                || is_shutdown_request(entry, cx.config.me)
                || matches!(entry, Entry::Verdict(_))
                || cx.state.is_noop(entry)
        };
        match (&self.stall, entry) {
            (Some(stall), _) if !may_wait() => Err(RequestError::DisksStalled(stall.clone())),
            (_, Entry::Change(change)) if change.edits_configuration() && self.is_diverged() => {
                Err(RequestError::Diverged(cx.config.name.clone()))
            }
            _ => Ok(()),
        }
    }

    fn detect_stall(&self, cx: &Context) -> Option<CommitStall> {
        let disks = self.stalled_statuses(cx).into_iter().filter_map(|(id, status)| {
            Some((
                id,
                StalledDisk { node: cx.state.name_of(id)?.clone(), error: status.disk.error },
            ))
        });
        let since = self.stall.as_ref().map_or(cx.now.moment, CommitStall::since);
        let is_connected = |node| node == cx.config.me || cx.peers.is_mutually_reachable(node);
        CommitStall::detect(since, &cx.replica.members(), is_connected, disks.collect())
    }
}

/// Answers or times out transient attribute writes during a commit stall. Many monitors write an attribute on every
/// run; if they timed out, healthy services would be restarted after the stall.
fn answer_attribute_writes(stall: &CommitStall, cx: &mut Context) {
    let (me, now) = (cx.config.me, cx.now.moment);
    let is_attribute =
        |entry: &Entry| entry.writes_transient_attribute() && !is_shutdown_request(entry, me);
    // Confirm no-op writes locally: a node with a leader has applied all commits from before the stall.
    if cx.replica.is_quorate() {
        for request in
            cx.proposals.withdraw_requests(|it, _| is_attribute(it) && cx.state.is_noop(it))
        {
            cx.reply_done(request);
        }
    }
    for request in cx
        .proposals
        .withdraw_requests(|it, since| is_attribute(it) && now.since(since) >= ATTRIBUTE_TIMEOUT)
    {
        cx.refuse(request, RequestError::AttributeTimedOut(stall.clone()));
    }
}
