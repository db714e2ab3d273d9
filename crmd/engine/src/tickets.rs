//! Expires tickets, and applies their loss on this node when the DC cannot.
//!
//! Another site may start a ticket's resources soon after the ticket has expired or was revoked, whether or not this
//! cluster can commit anything. Normally the loss is committed and the DC stops the resources. Each node stops its own
//! if the loss cannot be committed, or if their stop is overdue, for [`QUORUM_GRACE`]. A gateway decides that for its
//! remote nodes.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::change::TicketAction;
use rota_cib::status::TicketState;
use rota_instance::{Op, Role};
use rota_scheduler::lifecycle::{TicketDependent, ticket_dependents, unmanaged_resources};
use rota_types::{Moment, NodeId, OpKind, Text, WallTime};

use crate::cib;
use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::event::{AgentOutcome, Now, RunId};
use crate::execution::Execution;
use crate::limits::QUORUM_GRACE;
use crate::protocol::entry::Entry;
use crate::protocol::entry::Proposal;
use crate::protocol::ticket::requested_grant;
use crate::provisional::ProvisionalWrites;
use crate::quorum_loss::{LocalTransition, QuorumLoss};
use crate::replica_health::ReplicaHealth;
use crate::request_error::RequestError;

/// The other components that take part in enforcing tickets.
pub(crate) struct Dependencies<'a> {
    pub execution: &'a mut Execution,
    pub health: &'a mut ReplicaHealth,
    pub provisional: &'a mut ProvisionalWrites,
    pub quorum_loss: &'a QuorumLoss,
}

/// This node's enforcement of tickets.
#[derive(Default)]
pub(crate) struct Tickets {
    dependents: BTreeSet<TicketDependent>,
    /// The dependents that the cluster does not manage.
    unmanaged: BTreeSet<Text>,
    /// The expiry of each ticket's latest grant.
    deadlines: BTreeMap<Text, WallTime>,
    /// The epochs of the configuration from which `dependents` were read.
    config_epochs: Option<(u64, u64)>,
    /// The tickets that have expired or were revoked, although the log may record them as granted.
    uncommitted_losses: BTreeSet<Text>,
    /// Since when this node has been unable to commit, or has waited for the commit of a ticket's loss or for a stop.
    blocked_since: Option<Moment>,
    /// The lost tickets whose resources this node is stopping without the DC.
    enforced: BTreeSet<Text>,
    transition: Option<LocalTransition>,
    /// Since when the stop of a resource on a remote node of this gateway has been overdue.
    remote_delays: BTreeMap<(NodeId, Text), Moment>,
    overdue_on_remotes: BTreeMap<NodeId, BTreeSet<Text>>,
}

impl Tickets {
    pub const fn uncommitted_losses(&self) -> &BTreeSet<Text> {
        &self.uncommitted_losses
    }

    /// The resources that the remote nodes of this gateway have to stop without the DC.
    pub const fn overdue_on_remotes(&self) -> &BTreeMap<NodeId, BTreeSet<Text>> {
        &self.overdue_on_remotes
    }

    /// Whether this node is applying the loss of a ticket without the DC. It must start nothing meanwhile.
    pub fn is_enforcing(&self) -> bool {
        !self.enforced.is_empty()
    }

    /// Handles an agent's result.
    pub fn agent_ended(&mut self, now: Now, run: RunId, outcome: &AgentOutcome) {
        if let Some(transition) = &mut self.transition {
            transition.agent_ended(now, run, outcome);
        }
    }

    /// Proposes the expiries and runs the stops that are due.
    pub fn advance(&mut self, quorate: bool, cx: &mut Context, deps: Dependencies<'_>) {
        self.read_configuration(cx);
        let can_commit = quorate && deps.health.commit_stall().is_none();
        let mut revoked: BTreeSet<Text> =
            cx.proposals.iter().filter_map(revoked_ticket).cloned().collect();
        if deps.health.own_status().revoked_tickets != revoked {
            deps.health.update_status(|own| own.revoked_tickets.clone_from(&revoked));
        }
        let expired = cib::expired_tickets(&cx.state.cib, cx.now.wall);
        if can_commit {
            self.propose_expiries(&expired, cx);
        }
        self.record_deadlines(cx);
        let is_blocked = !can_commit
            || !revoked.is_empty()
            || pending_expiries(cx).next().is_some()
            || self.dependents.iter().any(|it| self.is_stop_overdue(it, cx.config.me, cx));
        self.blocked_since = is_blocked.then(|| self.blocked_since.unwrap_or(cx.now.moment));
        if !can_commit {
            // The ticket manager runs on one node, which tells the others in its partition.
            let peers =
                cx.peers.reachable_peers().filter_map(|peer| deps.health.peer_status(peer, cx));
            revoked.extend(peers.flat_map(|it| it.revoked_tickets.iter().cloned()));
        }
        self.uncommitted_losses = &revoked | &expired;
        self.track_remote_nodes(cx);
        if self.blocked_since.is_some_and(|since| cx.now.moment.since(since) >= QUORUM_GRACE) {
            // The revocation takes effect here, and is committed when that is possible.
            let requests = cx.proposals.detach_requests(|it| revoked_ticket(it).is_some());
            deps.provisional.keep_revocations(revoked.iter(), requests, cx);
            self.enforce(cx, deps);
            if !quorate {
                withdraw_unlimited_grants(cx);
            }
        } else {
            (self.enforced, self.transition) = Default::default();
        }
    }

    fn read_configuration(&mut self, cx: &Context) {
        let header = &cx.state.cib.header;
        let epochs = (header.version.admin_epoch, header.edited.unwrap_or(header.version.epoch));
        if self.config_epochs.replace(epochs) != Some(epochs) {
            self.dependents = ticket_dependents(&cx.state.cib, cx.now.wall, &cx.zone);
            self.unmanaged = match self.dependents.is_empty() {
                true => BTreeSet::new(),
                false => unmanaged_resources(&cx.state.cib, cx.now.wall, &cx.zone),
            };
            // The next round schedules again, with the new constraints.
            self.enforced.clear();
        }
    }

    fn record_deadlines(&mut self, cx: &Context) {
        for ticket in cx.state.cib.status.tickets.iter().filter(|it| it.is_granted()) {
            match ticket.expires() {
                Some(expiry) => self.deadlines.insert(ticket.id.clone(), expiry),
                None => self.deadlines.remove(&ticket.id),
            };
        }
    }

    fn track_remote_nodes(&mut self, cx: &Context) {
        let (before, now) = (std::mem::take(&mut self.remote_delays), cx.now.moment);
        self.overdue_on_remotes.clear();
        if cx.state.remotes().len() == 0 {
            return;
        }
        let table = cx.state.instance_table();
        for dependent in &self.dependents {
            let is_uncommitted = self.uncommitted_losses.contains(&dependent.ticket);
            if !is_uncommitted && is_granted(&dependent.ticket, cx) {
                continue;
            }
            let nodes = table.rows_of(&dependent.resource).map(|(key, _)| key.node);
            let is_own = |node: &NodeId| {
                cx.state.remote(*node).is_some_and(|it| it.gateway == Some(cx.config.me))
            };
            for node in nodes.filter(is_own) {
                if is_uncommitted && may_be_active_on(dependent, node, cx)
                    || self.is_stop_overdue(dependent, node, cx)
                {
                    let key = (node, dependent.resource.clone());
                    let since = before.get(&key).copied().unwrap_or(now);
                    if now.since(since) >= QUORUM_GRACE {
                        self.overdue_on_remotes.entry(node).or_default().insert(key.1.clone());
                    }
                    self.remote_delays.insert(key, since);
                }
            }
        }
    }

    /// Whether an instance still runs on a node without its ticket, and the DC has not requested its stop. Until the last
    /// grant would have expired, it may wait for other stops, which keeps a planned handover to another site orderly.
    fn is_stop_overdue(&self, dependent: &TicketDependent, node: NodeId, cx: &Context) -> bool {
        let (cib, table) = (&cx.state.cib, cx.state.instance_table());
        if is_granted(&dependent.ticket, cx)
            || !may_be_active_on(dependent, node, cx)
            || self.unmanaged.contains(&dependent.resource)
            || cx.state.name_of(node).is_some_and(|name| cib::is_in_maintenance(cib, name))
        {
            return false;
        }
        let is_stopping = |row: &rota_execution::executor::Instance| {
            row.pending.iter().any(|it| matches!(it.op, Op::Stop | Op::Demote))
        };
        let mut own = table.rows_of(&dependent.resource).filter(|(key, _)| key.node == node);
        // After a failed stop, the DC fences this node or blocks the resource. An instance that awaits its probe may
        // not be running at all.
        let is_handled = own.all(|(key, row)| {
            is_stopping(row)
                || row.presumed == Role::Stopped
                || table.records(key).failures().any(|it| it.kind() == OpKind::Stop)
        });
        let has_expired =
            self.deadlines.get(&dependent.ticket).is_some_and(|at| *at <= cx.now.wall);
        let others_stop =
            || table.rows().any(|(key, row)| is_stopping(row) && !cx.state.is_lost(key.node));
        !is_handled && (has_expired || !others_stop())
    }

    /// Only the DC and the nodes that depend on a ticket expire it, so that a wrong clock elsewhere stops nothing.
    fn propose_expiries(&self, expired: &BTreeSet<Text>, cx: &mut Context) {
        for id in expired {
            let is_concerned = cx.is_elected()
                || self
                    .dependents
                    .iter()
                    .any(|it| it.ticket == *id && may_be_active_on(it, cx.config.me, cx));
            if is_concerned
                && pending_expiries(cx).all(|pending| pending != id)
                && let Some(expiry) = cib::ticket(&cx.state.cib, id).and_then(|it| it.expires())
            {
                cx.propose(Entry::TicketExpired(id.clone(), expiry));
            }
        }
    }

    fn enforce(&mut self, cx: &mut Context, deps: Dependencies<'_>) {
        let is_lost = |id: &Text| self.uncommitted_losses.contains(id) || !is_granted(id, cx);
        let affected = self.dependents.iter().filter(|it| {
            !self.enforced.contains(&it.ticket)
                && is_lost(&it.ticket)
                && may_be_active_on(it, cx.config.me, cx)
        });
        // The instance table of a host that has just booted describes an earlier boot.
        let affected = affected.filter(|_| deps.quorum_loss.is_armed());
        let newly_lost: Vec<Text> = affected.map(|it| it.ticket.clone()).collect();
        if !newly_lost.is_empty() {
            self.enforced.extend(newly_lost);
            let graph = deps.execution.plan_ticket_loss(&self.enforced, cx);
            self.transition = Some(LocalTransition::from_graph(graph, false, cx));
        }
        if let Some(transition) = &mut self.transition {
            transition.run_due_actions(cx, deps.execution);
        }
    }
}

/// Withdraws what a client's revocation supersedes. Resent proposals can overtake each other, so an earlier grant could
/// otherwise be committed after it. Dropping the revocations that are already answered bounds their number.
pub(crate) fn withdraw_superseded(entry: &Entry, cx: &mut Context) {
    let Some((id, false)) = requested_grant(entry) else { return };
    let is_superseded = |proposal: &Proposal, purpose| {
        requested_grant(&proposal.entry).is_some_and(|(ticket, grants)| {
            ticket == id && (grants || purpose == ProposalPurpose::Plain)
        })
    };
    for request in cx.proposals.withdraw(is_superseded) {
        cx.refuse(request, RequestError::GrantSuperseded(id.clone()));
    }
}

/// Withdraws the grants that have no expiry. By the time that quorum returns, another site may hold the ticket.
fn withdraw_unlimited_grants(cx: &mut Context) {
    let sets_expiry = |action: &TicketAction| matches!(action, TicketAction::Attribute(name, Some(_)) if name == TicketState::EXPIRES);
    let is_unlimited = |proposal: &Proposal, _| {
        matches!(requested_grant(&proposal.entry), Some((_, true)))
            && !matches!(&proposal.entry, Entry::Ticket(update, _) if update.actions.iter().any(sets_expiry))
    };
    for request in cx.proposals.withdraw(is_unlimited) {
        cx.refuse(request, RequestError::GrantWithoutQuorum);
    }
}

fn revoked_ticket(proposal: &Proposal) -> Option<&Text> {
    let (id, grants) = requested_grant(&proposal.entry)?;
    (!grants).then_some(id)
}

fn pending_expiries(cx: &Context) -> impl Iterator<Item = &Text> {
    cx.proposals.iter().filter_map(|proposal| match &proposal.entry {
        Entry::TicketExpired(id, _) => Some(id),
        _ => None,
    })
}

fn is_granted(ticket: &Text, cx: &Context) -> bool {
    cib::ticket(&cx.state.cib, ticket).is_some_and(TicketState::is_granted)
}

/// Whether a node may have an instance that the loss of the ticket stops or demotes.
fn may_be_active_on(dependent: &TicketDependent, node: NodeId, cx: &Context) -> bool {
    let lowest = if dependent.promoted_only { Role::Promoted } else { Role::Started };
    let mut rows = cx.state.instance_table().rows_of(&dependent.resource);
    !dependent.freezes
        && rows.any(|(key, row)| key.node == node && row.possible_roles().highest() >= lowest)
}
