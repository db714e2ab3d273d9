//! What a node does while disks are stalled. `docs/protocols.md` explains why it is safe.

use std::time::Duration;

use rota_ids::NodeId;
use rota_replica::LogStore;

use super::Node;
use crate::cib;
use crate::consensus::stall::{CommitStall, StalledDisk};
use crate::event::Now;
use crate::protocol::disk::DiskReport;
use crate::protocol::entry::Entry;
use crate::state::Answer;

/// How long a transient attribute waits for stalled disks: less than an agent's usual timeout.
const ATTRIBUTE_TIMEOUT: Duration = Duration::from_secs(6);

/// How long a recovery or a shutdown waits for stalled disks. It covers a storage path failover.
const STALL_TIMEOUT: Duration = Duration::from_secs(30);

impl<S: LogStore> Node<S> {
    /// Sets what this node reports about its disk.
    pub fn set_disk_report(&mut self, report: DiskReport) {
        if self.consistency.own().disk != report {
            self.consistency.update(|own| own.disk = report);
        }
    }

    /// Why this node and its reachable peers cannot commit, if their disks are the cause.
    pub const fn commit_stall(&self) -> Option<&CommitStall> {
        self.stall.as_ref()
    }

    pub(super) fn check_disks(&mut self, now: Now) {
        let is_stalled = self.replica.is_disk_stalled();
        let oldest = self.stall.as_ref().and_then(|_| self.proposals.oldest_recovery_step());
        let is_overdue = oldest.is_some_and(|since| now.moment.since(since) >= STALL_TIMEOUT);
        let (own, flags) = (self.consistency.own(), (is_stalled, is_overdue));
        if (own.disk_stalled, own.recovery_overdue) != flags {
            self.consistency.update(|own| (own.disk_stalled, own.recovery_overdue) = flags);
        }
        self.stall = self.detect_stall(now);
        if self.stall.is_some() {
            self.answer_waiting_agents(now);
        } else if self.replica.withholds_entries() && !self.replica.is_sole_voter() {
            // The others can commit without this node, but not under its leadership.
            self.replica.step_aside();
        }
    }

    fn detect_stall(&self, now: Now) -> Option<CommitStall> {
        if !self.consistency.has_stalled_disk() {
            return None;
        }
        let stalled = self.replica_statuses().into_iter().filter(|(_, it)| it.disk_stalled);
        let stalled = stalled.filter_map(|(id, status)| {
            Some((
                id,
                StalledDisk { node: self.state.name_of(id)?.clone(), error: status.disk.error },
            ))
        });
        let since = self.stall.as_ref().map_or(now.moment, CommitStall::since);
        let is_connected = |node| node == self.config.me || self.neighbours.is_mutual(node);
        CommitStall::detect(since, &self.replica.members(), is_connected, stalled.collect())
    }

    /// Whether no leader could commit. Decisions on the membership then wait, because they would be
    /// outdated when they take effect.
    pub(super) fn is_cluster_stalled(&self) -> bool {
        self.stall.as_ref().is_some_and(CommitStall::is_cluster_wide)
    }

    /// The reachable nodes, including this one, that count towards no commit.
    pub fn stalled_nodes(&self) -> Vec<NodeId> {
        let statuses = self.consistency.has_stalled_disk().then(|| self.replica_statuses());
        statuses.into_iter().flatten().filter(|(_, it)| it.disk_stalled).map(|(id, _)| id).collect()
    }

    /// Many monitors write an attribute each time. If they timed out, healthy services would be
    /// restarted after the stall.
    fn answer_waiting_agents(&mut self, now: Now) {
        let (state, me) = (&self.state, self.config.me);
        let is_attribute = |entry: &Entry| entry.is_of_this_boot() && !is_shutdown(entry, me);
        // A node that follows a leader has applied what was committed before the stall.
        let is_current = self.replica.is_quorate();
        let unchanged = self
            .proposals
            .give_up(|entry, _| is_current && is_attribute(entry) && state.changes_nothing(entry));
        for request in unchanged {
            self.tell(request, Answer::Done(self.state.cib.header.version));
        }
        let expired = self.proposals.give_up(|entry, since| {
            is_attribute(entry) && now.moment.since(since) >= ATTRIBUTE_TIMEOUT
        });
        for request in expired {
            let cause = self.stall.as_ref().map(ToString::to_string).unwrap_or_default();
            self.refuse(request, format!("{cause}. The attribute may still be set later").into());
        }
    }

    /// The stall because of which a client's request is refused instead of queued.
    pub(super) fn stall_refusing(&self, entry: &Entry) -> Option<&CommitStall> {
        self.stall.as_ref().filter(|_| {
            !(entry.is_of_this_boot()
                || is_shutdown(entry, self.config.me)
                || matches!(entry, Entry::Verdict(_))
                || self.state.changes_nothing(entry))
        })
    }

    /// Whether this node keeps its resources although stalled disks prevent an election.
    pub(super) fn outwaits_stall(&self, now: Now) -> bool {
        let Some(stall) = &self.stall else { return false };
        // Without a leader there is no lease, and only a node that runs nothing avoids the reset.
        self.state.watchdog_of(&self.config.name).is_none()
            && self.minority.is_armed()
            && !self.minority.is_alone()
            && !self.execution.is_fenced(&self.state)
            && (stall.is_cluster_wide()
                || rota_policy::fences(&self.state.cib, now.wall, &self.zone))
    }

    /// Whether this node's shutdown has to proceed without the DC.
    pub(super) fn leaves_during_stall(&self, now: Now) -> bool {
        self.shutdown.is_requested()
            && self.stall.as_ref().is_some_and(|it| it.has_lasted(now.moment, STALL_TIMEOUT))
    }

    /// Whether a recovery is overdue, and only the disk of this peer prevents it.
    pub(super) fn blocks_recovery(&self, peer: NodeId) -> bool {
        let mut statuses = self.status_of_peer(peer).into_iter().chain([self.consistency.own()]);
        self.stall.as_ref().is_some_and(|stall| stall.is_caused_by(peer))
            && statuses.any(|status| status.recovery_overdue)
    }
}

fn is_shutdown(entry: &Entry, me: NodeId) -> bool {
    matches!(entry, Entry::Change(change) if cib::is_wish_to_leave(change, me))
}
