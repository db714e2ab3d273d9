//! This node's proposals, which are resent until they are committed.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::{Incarnation, Moment, NodeId};
use rota_replica::{LogStore, Replica};
use rota_transition::ActionId;

use crate::consensus::validation::Validation;
use crate::event::{Effect, Now, RequestId};
use crate::limits::RESEND_PROPOSAL;
use crate::protocol::entry::{Entry, Proposal, ProposalId};
use crate::protocol::message::Message;
use rota_executor::order::OrderId;

/// What to do when the proposal is committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// Answer this client.
    Client(RequestId),
    /// This action of this transition is complete.
    Action {
        /// The transition.
        transition: u64,
        /// The action.
        action: ActionId,
    },
    /// This action of this transition may begin.
    Before {
        /// The transition.
        transition: u64,
        /// The action.
        action: ActionId,
    },
    /// It deletes the history that this request concerns, after which the request is abandoned.
    Void(OrderId),
    /// It logs this action request.
    Dispatch(OrderId),
    /// It declares a lost node down without fencing.
    AssumeDown(NodeId),
    /// It begins sessions of remote nodes with this gateway.
    Sessions,
    /// It holds the DC's decisions about remote nodes.
    Remotes,
    /// It installs a membership.
    View,
    /// It deletes this node's history, because the node has lost its runtime state.
    Itself,
    /// It reports the state of this node's watchdog.
    Watchdog,
    /// It revokes a node's watchdog lease, or records that the watchdog timeout has passed.
    Starving,
    /// Nothing further.
    Plain,
}

struct Waiting {
    proposal: Proposal,
    purpose: Purpose,
    since: Moment,
    sent: Option<Moment>,
    times: u32,
}

/// The uncommitted proposals of this incarnation.
pub struct Proposals {
    me: NodeId,
    life: Incarnation,
    next: u64,
    waiting: BTreeMap<u64, Waiting>,
}

impl Proposals {
    /// No proposals yet.
    pub fn new(me: NodeId, life: Incarnation) -> Self {
        Self { me, life, next: 1, waiting: BTreeMap::new() }
    }

    /// Makes a proposal; it is sent by the next [`Self::send`].
    pub fn submit(&mut self, now: Now, entry: Entry, purpose: Purpose) {
        let number = self.next;
        self.next += 1;
        let id = ProposalId { node: self.me, life: self.life, number };
        let proposal = Proposal { id, settled_below: 0, at: now.wall, entry };
        self.waiting
            .insert(number, Waiting { proposal, purpose, since: now.moment, sent: None, times: 0 });
    }

    /// Removes a committed proposal. Returns its purpose if it was pending here.
    pub fn settle(&mut self, id: ProposalId) -> Option<Purpose> {
        if id.node != self.me || id.life != self.life {
            return None;
        }
        self.waiting.remove(&id.number).map(|waiting| waiting.purpose)
    }

    /// Whether this proposal is pending and was sent exactly once.
    pub fn was_sent_once(&self, id: ProposalId) -> bool {
        let is_own = id.node == self.me && id.life == self.life;
        is_own && self.waiting.get(&id.number).is_some_and(|waiting| waiting.times == 1)
    }

    /// The number of pending client proposals.
    pub fn of_clients(&self) -> usize {
        let is_asked = |waiting: &&Waiting| matches!(waiting.purpose, Purpose::Client(_));
        self.waiting.values().filter(is_asked).count()
    }

    /// Whether no proposal is pending.
    pub fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Whether a proposal with this purpose is pending.
    pub fn waits_for(&self, purpose: Purpose) -> bool {
        self.waiting.values().any(|waiting| waiting.purpose == purpose)
    }

    /// Marks all proposals for resending, because the previous leader may have lost them.
    pub fn leader_changed(&mut self) {
        for waiting in self.waiting.values_mut() {
            waiting.sent = None;
        }
    }

    /// Drops the decisions that this node made as the DC of a past term. The new DC makes its own, and restarts the
    /// transition numbers.
    pub fn forget_decisions(&mut self) {
        self.waiting.retain(|_, waiting| match waiting.purpose {
            Purpose::View
            | Purpose::Action { .. }
            | Purpose::Before { .. }
            | Purpose::Void(_)
            | Purpose::Dispatch(_)
            | Purpose::AssumeDown(_)
            | Purpose::Remotes
            | Purpose::Starving => false,
            Purpose::Sessions
            | Purpose::Client(_)
            | Purpose::Itself
            | Purpose::Watchdog
            | Purpose::Plain => true,
        });
    }

    /// Withdraws the client proposals that `over` selects by entry and submission time. Returns their requests.
    pub fn give_up(&mut self, over: impl Fn(&Entry, Moment) -> bool) -> Vec<RequestId> {
        let mut whose = Vec::new();
        self.waiting.retain(|_, waiting| {
            let Purpose::Client(request) = waiting.purpose else { return true };
            let is_over = over(&waiting.proposal.entry, waiting.since);
            whose.extend(is_over.then_some(request));
            !is_over
        });
        whose
    }

    /// Replaces the selected entries, and withdraws those without a replacement. Returns the client
    /// requests among the withdrawn.
    pub fn replace(
        &mut self,
        select: impl Fn(&Entry) -> bool,
        replacement: impl Fn(&Entry) -> Option<Entry>,
    ) -> Vec<RequestId> {
        let mut withdrawn = Vec::new();
        self.waiting.retain(|_, Waiting { proposal, purpose, .. }| {
            if !select(&proposal.entry) {
                return true;
            }
            let new = replacement(&proposal.entry);
            if let (None, Purpose::Client(request)) = (&new, purpose) {
                withdrawn.push(*request);
            }
            new.map(|new| proposal.entry = new).is_some()
        });
        withdrawn
    }

    /// Since when the oldest action request or operation result has waited.
    pub fn oldest_recovery_step(&self) -> Option<Moment> {
        let is_step = |it: &&Waiting| {
            matches!(it.purpose, Purpose::Dispatch(_)) || it.proposal.result_of().is_some()
        };
        self.waiting.values().find(is_step).map(|waiting| waiting.since)
    }

    /// Whether an operation result waits.
    pub fn has_results(&self) -> bool {
        self.waiting.values().any(|waiting| waiting.proposal.result_of().is_some())
    }

    /// Sends new and overdue proposals to the leader, or appends them if this node leads. Returns whether anything was
    /// appended to the local log.
    ///
    /// Proposals about this node's past wait until it `is_introduced`: until its feature level is in the log, entries
    /// are applied by the rules of the oldest level.
    pub fn send<S: LogStore>(
        &mut self,
        now: Now,
        replica: &mut Replica<S>,
        validation: &mut Validation,
        is_introduced: bool,
        todo: &mut Vec<Effect>,
    ) -> bool {
        let Some(leader) = replica.leader() else { return false };
        let mut proposed = false;
        let settled_below = self.waiting.keys().next().copied().unwrap_or(self.next);
        // The results of one resource must be committed in order, even if messages are lost.
        let mut told_of = BTreeSet::new();
        for waiting in self.waiting.values_mut() {
            let is_due = waiting.sent.is_none_or(|sent| now.moment.since(sent) >= RESEND_PROPOSAL);
            let is_next = waiting
                .proposal
                .result_of()
                .is_none_or(|(node, id)| told_of.insert((node.clone(), id.clone())));
            if !is_due || (!is_next && leader != self.me) {
                continue;
            }
            let is_of_old =
                waiting.purpose == Purpose::Itself || waiting.proposal.result_of().is_some();
            if is_of_old && !is_introduced {
                continue;
            }
            waiting.proposal.settled_below = settled_below;
            waiting.proposal.at = now.wall;
            if leader == self.me && Validation::covers(&waiting.proposal.entry) {
                validation.enqueue(waiting.proposal.clone());
                waiting.sent = Some(now.moment);
                waiting.times += 1;
                continue;
            }
            // Encoding cannot fail. If it did, the proposal would stay pending and show in the status.
            let Ok(bytes) = waiting.proposal.encode() else { continue };
            if leader == self.me {
                // If the leader is busy or deposed, the proposal is retried later.
                if replica.propose(bytes).is_ok() {
                    waiting.sent = Some(now.moment);
                    waiting.times += 1;
                    proposed = true;
                }
            } else {
                let may_be_so = matches!(
                    waiting.proposal.entry,
                    Entry::Change(_) | Entry::Private { .. } | Entry::Dampened(_)
                );
                let is_change = may_be_so && matches!(waiting.purpose, Purpose::Client(_));
                let message = match waiting.times {
                    0 if is_change => Message::Ask(bytes),
                    _ => Message::Propose(bytes),
                };
                todo.push(Effect::Peer { to: leader, message });
                waiting.sent = Some(now.moment);
                waiting.times += 1;
            }
        }
        proposed
    }
}
