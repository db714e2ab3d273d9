//! Answers no-op changes without a log entry.
//!
//! Only the leader can recognize one, because a follower may not have applied an acknowledged change yet. The leader
//! first confirms its leadership (ReadIndex). A resent change goes through the log, where it is deduplicated: a delayed
//! copy could otherwise undo later changes.

use std::collections::BTreeMap;

use rota_ids::NodeId;
use rota_replica::{LogIndex, LogStore, Role};

use crate::consensus::proposals::Purpose;
use crate::event::{Now, RequestId};
use crate::limits::UNCHANGED_MAX;
use crate::protocol::entry::{Entry, Proposal, ProposalId};
use crate::protocol::message::Message;
use crate::protocol::watchdog::Lease;
use crate::state::Answer;

use super::Node;
use crate::event::Effect;

/// A request that waits for the leadership check.
enum Asker {
    Own(RequestId, Entry),
    Peer(NodeId, Proposal),
    /// A request for a watchdog lease.
    Lease(NodeId, Lease),
}

/// The requests that wait on the leader, and the leader's answers that wait on a follower.
#[derive(Default)]
pub(super) struct Unchanged {
    tokens: u64,
    asked: BTreeMap<u64, Asker>,
    told: Vec<(LogIndex, ProposalId)>,
}

impl<S: LogStore> Node<S> {
    /// Takes a local client's change if it looks like a no-op; otherwise returns it for the log.
    pub(super) fn unless_unchanged(&mut self, request: RequestId, entry: Entry) -> Option<Entry> {
        if !self.proposals.is_empty() || !self.seems_unchanged(&entry) {
            return Some(entry);
        }
        let token = self.unchanged.tokens;
        if self.replica.read_barrier(token).is_err() {
            return Some(entry);
        }
        self.unchanged.tokens += 1;
        self.unchanged.asked.insert(token, Asker::Own(request, entry));
        None
    }

    /// Takes a peer's change that was sent for the first time.
    pub(super) fn asked_by_peer(&mut self, now: Now, from: NodeId, bytes: Vec<u8>) {
        let Ok(proposal) = Proposal::decode(&bytes) else { return };
        let token = self.unchanged.tokens;
        if !self.seems_unchanged(&proposal.entry) || self.replica.read_barrier(token).is_err() {
            return self.propose_for(now, bytes);
        }
        self.unchanged.tokens += 1;
        self.unchanged.asked.insert(token, Asker::Peer(from, proposal));
    }

    /// Takes a request for a watchdog lease. A node that does not lead ignores it, and the peer retries.
    pub(super) fn asked_for_lease(&mut self, from: NodeId, lease: Lease) {
        let token = self.unchanged.tokens;
        if self.unchanged.asked.len() < UNCHANGED_MAX && self.replica.read_barrier(token).is_ok() {
            self.unchanged.tokens += 1;
            self.unchanged.asked.insert(token, Asker::Lease(from, lease));
        }
    }

    /// Whether this node leads, has applied all that its log holds, and nothing would change.
    fn seems_unchanged(&self, entry: &Entry) -> bool {
        self.replica.role() == Role::Leader
            && self.consistency.is_trusted()
            && self.replica.applied() == self.replica.last_index()
            && self.unchanged.asked.len() < UNCHANGED_MAX
            && self.state.changes_nothing(entry)
    }

    /// Takes the result of the leadership check: the read index, or none if this node no longer leads.
    pub(super) fn led(&mut self, now: Now, token: u64, index: Option<LogIndex>) {
        let Some(asker) = self.unchanged.asked.remove(&token) else { return };
        let is_current = index.is_some_and(|index| self.replica.applied() >= index);
        match asker {
            Asker::Own(request, entry) => {
                if is_current && self.state.changes_nothing(&entry) {
                    self.tell(request, Answer::Done(self.state.cib.header.version));
                } else {
                    self.proposals.submit(now, entry, Purpose::Client(request));
                }
            }
            Asker::Peer(from, proposal) => {
                if is_current && self.state.changes_nothing(&proposal.entry) {
                    let applied = self.replica.applied().0;
                    let message = Message::Unchanged { id: proposal.id, applied };
                    self.todo.push(Effect::Peer { to: from, message });
                } else if let Ok(bytes) = proposal.encode() {
                    self.propose_for(now, bytes);
                }
            }
            Asker::Lease(from, lease) if !is_current || !self.state.may_feed(from, lease.boot) => {}
            Asker::Lease(from, lease) if from == self.config.me => self.leased(now, lease),
            Asker::Lease(to, lease) => {
                self.todo.push(Effect::Peer { to, message: Message::Leased(lease) });
            }
        }
    }

    /// The leader has found a local change to be a no-op. The client is answered once this node has applied the same
    /// index, so that it reads its own write.
    pub(super) fn told_unchanged(&mut self, id: ProposalId, applied: u64) {
        if self.unchanged.told.len() < UNCHANGED_MAX {
            self.unchanged.told.push((LogIndex(applied), id));
        }
    }

    pub(super) fn answer_unchanged(&mut self) {
        let applied = self.replica.applied();
        let due = self.unchanged.told.extract_if(.., |(index, _)| *index <= applied);
        let due: Vec<ProposalId> = due.map(|(_, id)| id).collect();
        for id in due {
            if self.proposals.was_sent_once(id)
                && let Some(Purpose::Client(request)) = self.proposals.settle(id)
            {
                self.tell(request, Answer::Done(self.state.cib.header.version));
            }
        }
    }
}
