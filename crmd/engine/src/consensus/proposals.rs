//! This node's proposals, which are resent until they are committed.

use std::collections::{BTreeMap, BTreeSet};

use rota_execution::transition::ActionId;
use rota_raft::Replica;
use rota_types::{Incarnation, Moment, NodeId, Text};

use crate::consensus::appender::Appender;
use crate::consensus::validation::ValidationQueue;
use crate::event::{Now, Output, RequestId};
use crate::limits::RESEND_PROPOSAL;
use crate::protocol::entry::Proposal;
use crate::protocol::entry::{Entry, ProposalId};
use crate::protocol::message::Message;
use crate::state::ClusterState;
use rota_execution::executor::action_request::ActionRequestId;

/// Why a Raft proposal was made, which determines what happens when it is committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProposalPurpose {
    /// The proposal is for a client request, which is answered on commit.
    Client(RequestId),
    /// Committing the proposal completes an action of a transition.
    Action {
        /// The number of the transition that contains the action.
        transition: u64,
        /// The action that the commit completes.
        action: ActionId,
    },

    /// The proposal writes the given action request to the Raft log.
    Dispatch(ActionRequestId),
    /// The proposal declares a lost node down without fencing it.
    AssumeDown(NodeId),
    /// The proposal starts the sessions of remote nodes that have connected to this member.
    Sessions,
    /// The proposal contains the DC's decisions about remote nodes.
    Remotes,
    /// The proposal records what the cluster manages. The scheduler waits for it.
    Management,
    /// The proposal installs a new cluster membership.
    View,
    /// The proposal registers this daemon as its node's executor.
    Itself,
    /// The proposal reports the state of this node's watchdog.
    Watchdog,
    /// The proposal revokes a node's watchdog lease, or records that its watchdog timeout has passed.
    Starving,
    /// The proposal commits an attribute write that was accepted provisionally.
    Provisional,
    /// The proposal needs no follow-up when it is committed.
    Plain,
}

struct PendingProposal {
    proposal: Proposal,
    purpose: ProposalPurpose,
    submitted_at: Moment,
    sent_at: Option<Moment>,
    send_count: u32,
}

/// The uncommitted proposals of this incarnation.
pub struct Proposals {
    own_id: NodeId,
    incarnation: Incarnation,
    next_number: u64,
    pending: BTreeMap<u64, PendingProposal>,
}

impl Proposals {
    /// Creates an empty set of pending proposals for this incarnation.
    pub fn new(own_id: NodeId, incarnation: Incarnation) -> Self {
        Self { own_id, incarnation, next_number: 1, pending: BTreeMap::new() }
    }

    /// Makes a proposal; it is sent by the next [`Self::send`].
    pub fn submit(
        &mut self,
        now: Now,
        entry: Entry,
        requested_by: Option<Text>,
        purpose: ProposalPurpose,
    ) {
        let number = self.next_number;
        self.next_number += 1;
        let id = ProposalId { node: self.own_id, incarnation: self.incarnation, number };
        let proposal = Proposal { requested_by, ..Proposal::new(id, now.wall, entry) };
        let pending = PendingProposal {
            proposal,
            purpose,
            submitted_at: now.moment,
            sent_at: None,
            send_count: 0,
        };
        self.pending.insert(number, pending);
    }

    /// Removes a committed proposal. Returns its purpose if it was pending here.
    pub fn mark_committed(&mut self, id: ProposalId) -> Option<ProposalPurpose> {
        if id.node != self.own_id || id.incarnation != self.incarnation {
            return None;
        }
        self.pending.remove(&id.number).map(|pending| pending.purpose)
    }

    /// Whether this proposal is pending and was sent exactly once.
    pub fn was_sent_once(&self, id: ProposalId) -> bool {
        let is_own = id.node == self.own_id && id.incarnation == self.incarnation;
        is_own && self.pending.get(&id.number).is_some_and(|pending| pending.send_count == 1)
    }

    /// The number of pending client proposals.
    pub fn client_count(&self) -> usize {
        let is_from_client =
            |pending: &&PendingProposal| matches!(pending.purpose, ProposalPurpose::Client(_));
        self.pending.values().filter(is_from_client).count()
    }

    /// Whether no proposal is pending.
    pub fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    /// Whether a proposal with this purpose is pending.
    pub fn has_pending(&self, purpose: ProposalPurpose) -> bool {
        self.pending.values().any(|pending| pending.purpose == purpose)
    }

    /// Marks all proposals for resending, because the previous leader may have lost them.
    pub fn leader_changed(&mut self) {
        for pending in self.pending.values_mut() {
            pending.sent_at = None;
        }
    }

    /// Drops the decisions that this node made as the DC of a past term. The new DC makes its own, and restarts the
    /// transition numbers.
    pub fn drop_dc_decisions(&mut self) {
        self.pending.retain(|_, pending| match pending.purpose {
            ProposalPurpose::View
            | ProposalPurpose::Action { .. }
            | ProposalPurpose::Dispatch(_)
            | ProposalPurpose::AssumeDown(_)
            | ProposalPurpose::Remotes
            | ProposalPurpose::Management
            | ProposalPurpose::Starving => false,
            ProposalPurpose::Sessions
            | ProposalPurpose::Client(_)
            | ProposalPurpose::Itself
            | ProposalPurpose::Watchdog
            | ProposalPurpose::Provisional
            | ProposalPurpose::Plain => true,
        });
    }

    /// Withdraws the client proposals that `select` selects by entry and submission time. Returns their requests.
    pub fn withdraw_requests(&mut self, select: impl Fn(&Entry, Moment) -> bool) -> Vec<RequestId> {
        let is_selected = |_, it: &PendingProposal| select(&it.proposal.entry, it.submitted_at);
        self.remove_requests(is_selected).into_iter().map(|(request, _)| request).collect()
    }

    /// Withdraws the selected client proposals, and returns them, oldest first.
    pub(crate) fn take_requests(
        &mut self,
        select: impl Fn(RequestId, &Entry) -> bool,
    ) -> Vec<(RequestId, Entry)> {
        self.remove_requests(|request, it| select(request, &it.proposal.entry))
    }

    fn remove_requests(
        &mut self,
        select: impl Fn(RequestId, &PendingProposal) -> bool,
    ) -> Vec<(RequestId, Entry)> {
        let mut requests = Vec::new();
        self.pending.retain(|_, pending| {
            let ProposalPurpose::Client(request) = pending.purpose else { return true };
            let is_selected = select(request, pending);
            requests.extend(is_selected.then(|| (request, pending.proposal.entry.clone())));
            !is_selected
        });
        requests
    }

    /// The entries that clients wait for, with their submission times, oldest first.
    pub(crate) fn requests(&self) -> impl Iterator<Item = (&Entry, Moment)> {
        let all =
            self.pending.values().filter(|it| matches!(it.purpose, ProposalPurpose::Client(_)));
        all.map(|it| (&it.proposal.entry, it.submitted_at))
    }

    /// The pending proposals, oldest first.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Proposal> {
        self.pending.values().map(|pending| &pending.proposal)
    }

    /// Returns the client requests of the selected proposals, for an early answer. The proposals stay pending.
    pub(crate) fn detach_requests(&mut self, select: impl Fn(&Proposal) -> bool) -> Vec<RequestId> {
        let mut requests = Vec::new();
        for pending in self.pending.values_mut().filter(|it| select(&it.proposal)) {
            if let ProposalPurpose::Client(request) = pending.purpose {
                pending.purpose = ProposalPurpose::Plain;
                requests.push(request);
            }
        }
        requests
    }

    /// Withdraws the selected proposals. Returns the requests that still wait for them.
    pub(crate) fn withdraw(
        &mut self,
        select: impl Fn(&Proposal, ProposalPurpose) -> bool,
    ) -> Vec<RequestId> {
        let mut requests = Vec::new();
        self.pending.retain(|_, pending| {
            let is_selected = select(&pending.proposal, pending.purpose);
            if is_selected && let ProposalPurpose::Client(request) = pending.purpose {
                requests.push(request);
            }
            !is_selected
        });
        requests
    }

    /// The submission time of the oldest uncommitted action request or operation result.
    pub fn oldest_recovery_step(&self) -> Option<Moment> {
        let is_step = |it: &&PendingProposal| {
            matches!(it.purpose, ProposalPurpose::Dispatch(_))
                || it.proposal.reported_instance().is_some()
        };
        self.pending.values().find(is_step).map(|pending| pending.submitted_at)
    }

    /// Sends new and overdue proposals to the leader, or appends them if this node leads. Returns whether anything was
    /// appended to the local log.
    pub(crate) fn send(
        &mut self,
        now: Now,
        replica: &mut Replica,
        (validation, appender): (&mut ValidationQueue, &mut Appender),
        state: &ClusterState,
        outputs: &mut Vec<Output>,
    ) -> bool {
        let Some(leader) = replica.leader() else { return false };
        let mut proposed = false;
        let settled_below = self.pending.keys().next().copied().unwrap_or(self.next_number);
        // The results of one resource must be committed in order, even if messages are lost.
        let mut seen_resources = BTreeSet::new();
        for pending in self.pending.values_mut() {
            let is_due =
                pending.sent_at.is_none_or(|sent| now.moment.since(sent) >= RESEND_PROPOSAL);
            let is_next = pending
                .proposal
                .reported_instance()
                .is_none_or(|(node, id)| seen_resources.insert((node.clone(), id.clone())));
            if !is_due || (!is_next && leader != self.own_id) {
                continue;
            }

            pending.proposal.settled_below = settled_below;
            pending.proposal.at = now.wall;
            if leader == self.own_id && ValidationQueue::is_required_for(&pending.proposal.entry) {
                validation.enqueue(pending.proposal.clone());
                pending.sent_at = Some(now.moment);
                pending.send_count += 1;
                continue;
            }
            if leader == self.own_id {
                // If the leader is busy or deposed, the proposal is retried later.
                if appender.append(pending.proposal.clone(), state, replica).is_some() {
                    pending.sent_at = Some(now.moment);
                    pending.send_count += 1;
                    proposed = true;
                }
            } else {
                // Encoding cannot fail. If it did, the proposal would stay pending and show in the status.
                let Ok(bytes) = pending.proposal.encode() else { continue };
                let may_be_no_op = matches!(
                    pending.proposal.entry,
                    Entry::Change(_) | Entry::Private { .. } | Entry::Dampened(_)
                );
                let is_change =
                    may_be_no_op && matches!(pending.purpose, ProposalPurpose::Client(_));
                let message = match pending.send_count {
                    0 if is_change => Message::Ask(bytes),
                    _ => Message::Propose(bytes),
                };
                outputs.push(Output::Peer { to: leader, message });
                pending.sent_at = Some(now.moment);
                pending.send_count += 1;
            }
        }
        proposed
    }
}
