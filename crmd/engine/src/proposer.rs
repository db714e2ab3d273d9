//! Submits proposals to the Raft log: this node's own and, on the leader, those of its peers.
//!
//! A no-op change is answered without a log entry. Only the leader can recognize one, because a follower may not have
//! applied an acknowledged change yet. The leader first confirms its leadership (ReadIndex). A resent change goes
//! through the log, where it is deduplicated: a delayed copy could otherwise undo later changes.

use std::collections::BTreeMap;

use rota_raft::{LogIndex, Role};
use rota_types::{Moment, NodeId, Text};

use crate::consensus::appender::Appender;
use crate::consensus::proposals::ProposalPurpose;
use crate::consensus::validation::ValidationQueue;
use crate::context::Context;
use crate::controller::Controller;
use crate::event::RequestId;
use crate::limits::{FENCE_REQUEST_TIMEOUT, PENDING_NO_OPS_MAX, RESEND_PROPOSAL};
use crate::protocol::entry::Proposal;
use crate::protocol::entry::{Entry, ProposalId};
use crate::protocol::message::Message;
use crate::protocol::watchdog::Lease;
use crate::replica_health::ReplicaHealth;
use crate::request_error::RequestError;
use crate::retries::Retry;
use crate::upgrade;
use crate::voting::removal_must_wait;

/// The proposals that wait for validation or for a leadership check.
#[derive(Default)]
pub(crate) struct Proposer {
    validation: ValidationQueue,
    appender: Appender,
    /// The changes of peers that have turned out to be no no-ops. They wait until the state includes all delivered entries.
    checked_changes: Vec<Proposal>,
    next_read_id: u64,
    pending_reads: BTreeMap<u64, PendingRead>,
    /// Local changes that the leader found to be no-ops, each with the log index at which it checked.
    confirmed_no_ops: Vec<(LogIndex, ProposalId)>,
    /// The node whose removal has to wait, and when that was last requested.
    delayed_removal: Option<(NodeId, Moment)>,
}

/// A request that waits for the leadership check.
enum PendingRead {
    LocalChange(RequestId, Entry, Option<Text>),
    PeerChange(NodeId, Proposal),
    WatchdogLease(NodeId, Lease),
}

impl Proposer {
    pub fn role_changed(&mut self, role: Role, cx: &mut Context) {
        cx.proposals.leader_changed();
        self.validation
            .role_changed(matches!(role, Role::Leader | Role::Elected), cx.replica.last_index());
    }

    /// Submits a local client's entry, which has passed [`crate::request_checks`].
    pub fn submit_for_client(
        &mut self,
        request: RequestId,
        (entry, user): (Entry, Option<Text>),
        cx: &mut Context,
        health: &ReplicaHealth,
    ) {
        if cx.proposals.is_empty()
            && is_likely_no_op(&entry, cx, health)
            && let Some(id) = self.begin_read(cx)
        {
            self.pending_reads.insert(id, PendingRead::LocalChange(request, entry, user));
        } else {
            cx.propose_request(request, entry, user);
        }
    }

    /// Handles a peer's change on its first transmission, when it may still be answered as a no-op.
    pub fn receive_new_change(
        &mut self,
        from: NodeId,
        bytes: &[u8],
        cx: &mut Context,
        health: &ReplicaHealth,
    ) {
        let Ok(proposal) = Proposal::decode(bytes) else { return };
        if is_likely_no_op(&proposal.entry, cx, health)
            && let Some(id) = self.begin_read(cx)
        {
            self.pending_reads.insert(id, PendingRead::PeerChange(from, proposal));
        } else {
            self.append_for_peer(proposal, cx, health);
        }
    }

    /// Handles a peer's proposal. Dropping it is safe: the peer resends it until it is committed.
    pub fn receive_proposal(&mut self, bytes: &[u8], cx: &mut Context, health: &ReplicaHealth) {
        // Drop an undecodable proposal: in the log, it would stop the daemon of every replica.
        if let Ok(proposal) = Proposal::decode(bytes) {
            self.append_for_peer(proposal, cx, health);
        }
    }

    fn append_for_peer(
        &mut self,
        mut proposal: Proposal,
        cx: &mut Context,
        health: &ReplicaHealth,
    ) {
        // Forwarded operation requests can only be the last decisions of a deposed DC.
        let is_leaders_own = matches!(proposal.entry, Entry::Dispatch(_) | Entry::Import(_));
        if !cx.is_elected() || health.commit_stall().is_some() || is_leaders_own {
            return;
        }
        proposal.adjust_to_leader_clock(cx.now.wall);
        if ValidationQueue::is_required_for(&proposal.entry) {
            return self.validation.enqueue(proposal);
        }
        self.appender.set_diverged(health.is_diverged());
        let _busy = self.appender.append(proposal, &cx.state, &mut cx.replica);
    }

    /// Takes a request for a watchdog lease. A node that does not lead ignores it, and the peer retries.
    pub fn receive_lease_request(&mut self, from: NodeId, lease: Lease, cx: &mut Context) {
        if let Some(id) = self.begin_read(cx) {
            self.pending_reads.insert(id, PendingRead::WatchdogLease(from, lease));
        }
    }

    /// Takes the result of a leadership check: the read index, or none if this node no longer leads. Returns the
    /// watchdog lease, if the check grants one to this node.
    pub fn read_completed(
        &mut self,
        id: u64,
        index: Option<LogIndex>,
        cx: &mut Context,
    ) -> Option<Lease> {
        let applied = cx.replica.applied_index();
        let is_current = index.is_some_and(|index| applied >= index);
        let is_no_op = |entry: &Entry| is_current && cx.state.is_noop(entry);
        match self.pending_reads.remove(&id)? {
            PendingRead::LocalChange(request, entry, _) if is_no_op(&entry) => {
                cx.reply_done(request)
            }
            PendingRead::LocalChange(request, entry, user) => {
                cx.propose_request(request, entry, user)
            }
            PendingRead::PeerChange(peer, proposal) if is_no_op(&proposal.entry) => {
                cx.send(peer, Message::Unchanged { id: proposal.id, applied: applied.0 });
            }
            PendingRead::PeerChange(_, proposal) => self.checked_changes.push(proposal),
            PendingRead::WatchdogLease(node, lease)
                if !is_current || !cx.state.may_feed_watchdog(node, lease.boot) => {}
            PendingRead::WatchdogLease(node, lease) if node == cx.config.me => return Some(lease),
            PendingRead::WatchdogLease(node, lease) => cx.send(node, Message::Leased(lease)),
        }
        None
    }

    /// The leader has found a local change to be a no-op. The client is answered once this node has applied the same
    /// index, so that it reads its own write.
    pub fn no_op_confirmed(&mut self, id: ProposalId, index: LogIndex) {
        if self.confirmed_no_ops.len() < PENDING_NO_OPS_MAX {
            self.confirmed_no_ops.push((index, id));
        }
    }

    /// Appends or answers the changes whose leadership check has ended.
    pub fn settle_checked_changes(&mut self, cx: &mut Context, health: &ReplicaHealth) {
        for proposal in std::mem::take(&mut self.checked_changes) {
            self.append_for_peer(proposal, cx, health);
        }
        let applied = cx.replica.applied_index();
        for (_, id) in self.confirmed_no_ops.extract_if(.., |(index, _)| *index <= applied) {
            if cx.proposals.was_sent_once(id)
                && let Some(ProposalPurpose::Client(request)) = cx.proposals.mark_committed(id)
            {
                cx.reply_done(request);
            }
        }
    }

    /// The node whose removal waits for it to lose its vote. The proposal is resent until then.
    pub fn delayed_removal(&self, cx: &Context) -> Option<NodeId> {
        let (node, at) = self.delayed_removal?;
        (cx.now.moment.since(at) < 5 * RESEND_PROPOSAL && cx.state.check_removable(node).is_ok())
            .then_some(node)
    }

    /// Sends this node's proposals. Returns whether anything was appended to its own log.
    pub fn send_proposals(
        &mut self,
        cx: &mut Context,
        health: &ReplicaHealth,
        controller: Option<&Controller>,
    ) -> bool {
        // Expire fencing requests: one made on an isolated host must not fence a healthy node later.
        let is_expired = |entry: &Entry, since| {
            matches!(entry, Entry::FenceRequested { .. })
                && cx.now.moment.since(since) >= FENCE_REQUEST_TIMEOUT
        };
        for request in cx.proposals.withdraw_requests(is_expired) {
            cx.refuse(request, RequestError::FenceRequestExpired);
        }
        upgrade::expire_finalize_requests(cx);
        // A leader sends nothing during a commit stall, or the resent proposals would pile up in the log.
        if health.commit_stall().is_some() && cx.replica.leader() == Some(cx.config.me) {
            return false;
        }
        self.appender.set_diverged(health.is_diverged());
        let leader = (&mut self.validation, &mut self.appender);
        let appended =
            cx.proposals.send(cx.now, &mut cx.replica, leader, &cx.state, &mut cx.outputs);
        // Validate only with this term's controller, which exists once earlier terms' entries are applied.
        let controller =
            controller.filter(|it| it.term() == cx.replica.term() && health.is_trusted());
        controller.is_some() && self.append_validated(cx, health) || appended
    }

    fn append_validated(&mut self, cx: &mut Context, health: &ReplicaHealth) -> bool {
        let Some(proposal) = self.validation.next(cx.replica.applied_index()) else { return false };
        // Recheck a finalize entry: a node may have been rolled back.
        if let Entry::Finalize { level } = proposal.entry
            && upgrade::check_finalize(level, cx, health).is_err()
        {
            return false;
        }
        if let Entry::Removed { node, .. } = proposal.entry
            && removal_must_wait(node, cx)
        {
            self.delayed_removal = Some((node, cx.now.moment));
            cx.retries.make_due(Retry::ReconcileVoters);
            return false;
        }
        self.validation.append(proposal, &cx.state, &mut cx.replica, &mut self.appender)
    }

    /// Begins a leadership check, and returns its ID.
    fn begin_read(&mut self, cx: &mut Context) -> Option<u64> {
        let id = self.next_read_id;
        let has_begun =
            self.pending_reads.len() < PENDING_NO_OPS_MAX && cx.replica.read_barrier(id).is_ok();
        self.next_read_id += u64::from(has_begun);
        has_begun.then_some(id)
    }
}

/// Whether this node leads, has applied all that its log holds, and the entry would change nothing.
fn is_likely_no_op(entry: &Entry, cx: &Context, health: &ReplicaHealth) -> bool {
    cx.replica.role() == Role::Leader
        && health.is_trusted()
        && cx.replica.applied_index() == cx.replica.last_index()
        && cx.state.is_noop(entry)
}
