//! What all components of a node share: the facts that they read, and the queues for their output.

use std::collections::BTreeSet;
use std::time::Duration;

use rota_cib::zone::Zone;
use rota_execution::executor::action_request::FencingToken;
use rota_raft::{Replica, Role};
use rota_types::{Incarnation, NodeId, NodeName, Text};

use crate::cib;
use crate::consensus::proposals::{ProposalPurpose, Proposals};
use crate::event::{ClientReply, Now, Output, RequestId};
use crate::log_event::LogEvent;
use crate::peers::Peers;
use crate::protocol::entry::Entry;
use crate::protocol::message::Message;
use crate::protocol::timers::Timers;
use crate::request_error::RequestError;
use crate::retries::{Retry, RetryTimers};
use crate::state::ClusterState;

/// A node's startup configuration.
#[derive(Clone, Debug)]
pub struct Config {
    /// The node's ID.
    pub me: NodeId,
    /// The node's name.
    pub name: NodeName,
    /// The daemon's incarnation.
    pub incarnation: Incarnation,
    /// The runtime state that an earlier daemon of this boot last saved through [`Output::SaveRuntimeState`].
    pub memory: Option<Vec<u8>>,
    /// Identifies the cluster, so that runtime state from another cluster is ignored.
    pub cluster: Text,
}

/// The shared inputs and output queues that are passed to each node component. It holds no component's own state.
pub(crate) struct Context {
    /// The time of the event that is being handled.
    pub now: Now,
    pub config: Config,
    /// The time zone for rules.
    pub zone: Zone,
    /// The failure detection time of this host's settings, if they have one.
    pub host_detection_time: Option<Duration>,
    /// The replicated cluster state, which changes only by applying the Raft log.
    pub state: ClusterState,
    pub peers: Peers,
    /// The nodes that cannot use the pair's tie-breaker, and so cannot continue alone.
    pub without_tie_breaker: BTreeSet<NodeId>,
    pub replica: Replica,
    pub proposals: Proposals,
    pub retries: RetryTimers,
    pub outputs: Vec<Output>,
}

impl Context {
    pub fn new(config: Config, replica: Replica, now: Now) -> Self {
        Self {
            now,
            zone: Zone::default(),
            host_detection_time: None,
            state: ClusterState::default(),
            peers: Peers::new(config.me, config.incarnation),
            without_tie_breaker: BTreeSet::new(),
            replica,
            proposals: Proposals::new(config.me, config.incarnation),
            retries: RetryTimers::default(),
            outputs: Vec::new(),
            config,
        }
    }

    /// The timeouts that follow from the cluster's detection time, or else from this host's.
    pub fn timers(&self) -> Timers {
        Timers::configured(self.state.detection_time.or(self.host_detection_time))
    }

    /// Whether the heartbeats of a Raft majority arrive here.
    pub fn reaches_majority(&self) -> bool {
        self.replica
            .members()
            .is_quorum(|node| node == self.config.me || self.peers.sends_heartbeats(node))
    }

    /// Whether this incarnation is in the committed membership.
    pub fn is_member(&self) -> bool {
        self.state.is_member(self.config.me, self.config.incarnation)
    }

    /// Whether the committed membership has this daemon, or an earlier one of this boot.
    pub fn is_member_in_this_boot(&self) -> bool {
        let (me, boot) = (self.config.me, self.config.incarnation.boot);
        self.state.view.members.get(&me).is_some_and(|it| it.boot == boot)
            && !self.state.has_boot_ended(me, boot)
    }

    /// Whether this node is a member and in contact with a Raft majority.
    pub fn is_quorate(&self) -> bool {
        self.replica.is_quorate() && self.is_member()
    }

    /// Whether this node has won the current Raft term. It may not have applied earlier terms yet.
    pub fn is_elected(&self) -> bool {
        matches!(self.replica.role(), Role::Leader | Role::Elected)
    }

    /// Whether the Raft log records this node's current boot as fenced.
    pub fn is_fenced(&self) -> bool {
        let own = self.state.node_named(&self.config.name);
        own.is_some_and(|own| self.state.is_fenced(own.id, self.config.incarnation.boot))
    }

    pub fn is_fencing_enabled(&self) -> bool {
        rota_scheduler::is_fencing_enabled(&self.state.cib, self.now.wall, &self.zone)
    }

    /// Whether a node is a member without a pending shutdown.
    pub fn is_staying_member(&self, node: NodeId) -> bool {
        self.state.view.members.contains_key(&node)
            && !cib::has_shutdown_request(&self.state.cib, node)
    }

    /// Whether the other nodes keep their majority when this node leaves.
    pub fn others_keep_quorum(&self) -> bool {
        self.is_quorate()
            && self.keep_quorum(|node| node != self.config.me && self.is_staying_member(node))
    }

    /// Whether the nodes that stay keep quorum when the others leave gracefully.
    pub fn keep_quorum(&self, stays: impl Fn(NodeId) -> bool) -> bool {
        let members = self.replica.members();
        // One of two voters can continue alone.
        let mut survivors = members.voters.difference(&self.without_tie_breaker);
        members.voters.len() == 2 && survivors.any(|node| stays(*node)) || members.is_quorum(stays)
    }

    /// The lowest fencing token of the current term and membership.
    pub fn lowest_token(&self) -> FencingToken {
        FencingToken { term: self.replica.term(), view: self.state.view.id, transition: 0 }
    }

    /// Whether a periodic task is due. If so, its timer restarts.
    pub fn claim_retry(&mut self, retry: Retry) -> bool {
        self.retries.restart_if_due(retry, self.now.moment)
    }

    pub fn propose(&mut self, entry: Entry) {
        self.propose_for(ProposalPurpose::Plain, entry);
    }

    pub fn propose_for(&mut self, purpose: ProposalPurpose, entry: Entry) {
        self.proposals.submit(self.now, entry, None, purpose);
    }

    /// Proposes a client's entry. The client is answered when it is applied.
    pub fn propose_request(&mut self, request: RequestId, entry: Entry, user: Option<Text>) {
        self.proposals.submit(self.now, entry, user, ProposalPurpose::Client(request));
    }

    pub fn propose_all(&mut self, entries: Vec<Entry>) {
        entries.into_iter().for_each(|entry| self.propose(entry));
    }

    pub fn send(&mut self, to: NodeId, message: Message) {
        self.outputs.push(Output::Peer { to, message });
    }

    /// Writes to the daemon log.
    pub fn log(&mut self, event: LogEvent) {
        self.outputs.push(Output::Log(event));
    }

    /// Writes a committed event to the daemon log, unless it is replayed from before this incarnation joined.
    pub fn log_committed(&mut self, event: LogEvent) {
        if self.is_member() {
            self.log(event);
        }
    }

    pub fn reply(&mut self, request: RequestId, reply: ClientReply) {
        self.outputs.push(Output::Reply { request, reply: Ok(reply) });
    }

    /// Reports success for a request that needed no log entry.
    pub fn reply_done(&mut self, request: RequestId) {
        self.reply(request, ClientReply::Done(self.state.cib.header.version));
    }

    pub fn refuse(&mut self, request: RequestId, error: RequestError) {
        self.outputs.push(Output::Reply { request, reply: Err(error.to_refusal()) });
    }

    /// Refuses the queued writes of transient attributes, which must not wait for quorum.
    pub fn refuse_transient_writes(&mut self) {
        for request in
            self.proposals.withdraw_requests(|entry, _| entry.writes_transient_attribute())
        {
            self.refuse(request, RequestError::TransientWithoutQuorum);
        }
    }
}
