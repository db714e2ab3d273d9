//! Connects the components for remote nodes to the log, the controller and the fencer.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_cib::remote::MANAGEMENT;
use rota_executor::remote::{Downstream, PING_INTERVAL, SILENCE};
use rota_fencing::Event as FencerEvent;
use rota_ids::{BootId, Moment, NodeId, NodeName};
use rota_replica::LogStore;
use rota_transition::AbortReason;

use super::Node;
use crate::cib;
use crate::consensus::proposals::Purpose;
use crate::event::{Effect, Now};
use crate::protocol::entry::{Entry, ExecutorEvent, Proposal};
use crate::protocol::message::Message;
use crate::protocol::remote::{Observation, RemoteEvent, Response};
use crate::protocol::stream::{StreamEvent, StreamId};
use crate::remote::checks::Checks;
use crate::remote::configured::Configured;
use crate::remote::connections::Connections;
use crate::remote::directory::Preferences;
use crate::remote::gateway::{Context, Gateway};
use crate::remote::supervisor::{self, Situation, Supervisor};
use crate::state::RemoteChange;
use crate::story::Story;
use crate::table::Key;

/// This node's part in running remote nodes.
#[derive(Default)]
pub(super) struct Remotes {
    configured: Configured,
    preferences: Preferences,
    gateway: Gateway,
    checks: Checks,
    pub connections: Connections,
    /// The DC's; reset in each term.
    pub supervisor: Supervisor,
    next_round: Moment,
    /// The configuration was edited since the last round.
    is_edited: bool,
    /// The configuration defines nodes that the log lacks.
    lacks_nodes: bool,
}

impl<S: LogStore> Node<S> {
    fn with_gateway(&mut self, now: Now, act: impl FnOnce(&mut Gateway, &mut Context<'_>)) {
        let Remotes { configured, preferences, gateway, checks, .. } = &mut self.remotes;
        let (state, mut entries) = (&self.state, Vec::new());
        let fences = &|| rota_policy::fences(&state.cib, now.wall, &self.zone);
        let (me, effects) = (self.config.me, &mut self.todo);
        let mut context = Context {
            me,
            now,
            state,
            configured,
            preferences,
            checks,
            fences,
            effects,
            entries: &mut entries,
        };
        act(gateway, &mut context);
        self.propose_all(now, entries);
    }

    pub(super) fn stream_event(&mut self, now: Now, stream: StreamId, event: StreamEvent) {
        // Until then the state may be old, and a refusal would be wrong.
        if matches!(event, StreamEvent::Opened { .. }) && !self.can_be_gateway() {
            return self.todo.push(Effect::Remote { stream, message: Downstream::Close });
        }
        self.read_remote_configuration(now);
        self.with_gateway(now, |gateway, context| gateway.event(stream, event, context));
    }

    fn can_be_gateway(&self) -> bool {
        self.is_quorate()
            && self.state.is_member(self.config.me, self.config.life)
            && !self.is_diverged()
    }

    /// Sends the DC what this member has observed.
    pub(super) fn networks_checked(&mut self, answered: &[bool]) {
        let (remotes, state) = (&mut self.remotes, &self.state);
        remotes.checks.ended(answered);
        let observation = Observation {
            configuration: remotes.checks.version(),
            disconnected: remotes.gateway.disconnected(self.config.me, state),
            unanswered: remotes.checks.unanswered(state),
        };
        match self.replica.leader() {
            Some(to) if to == self.config.me => remotes.supervisor.observe(to, observation),
            Some(to) => {
                let message = Message::Remotes(Box::new(observation));
                self.todo.push(Effect::Peer { to, message });
            }
            None => {}
        }
    }

    /// Whether the scheduler has to wait: it would take a node that is not enrolled for absent.
    pub(super) const fn lacks_remote_nodes(&self) -> bool {
        self.remotes.lacks_nodes
    }

    /// Whether a remote node still responds, as far as the DC knows.
    pub(super) fn is_remote_alive(&self, name: &NodeName) -> bool {
        let Remotes { supervisor, configured, .. } = &self.remotes;
        self.state
            .remote_named(name)
            .is_some_and(|it| supervisor.is_alive(it, &self.state, configured))
    }

    /// The boot of a remote node that has a session and answers this member, and how long the cluster
    /// would need to notice its end.
    pub fn remote_boot(&self, node: NodeId) -> Option<(BootId, Duration)> {
        let answers = self.can_be_gateway() && !self.remotes.checks.is_failing(node, MANAGEMENT);
        let session = self.state.incarnation_of(node).filter(|_| answers)?;
        Some((session.boot, 2 * SILENCE + PING_INTERVAL * self.remotes.configured.timeout))
    }

    fn read_remote_configuration(&mut self, now: Now) {
        let remotes = &mut self.remotes;
        if remotes.configured.refresh(&self.state, now.wall, &self.zone) {
            (remotes.is_edited, remotes.lacks_nodes) = (true, true);
            remotes.checks.outdate();
        }
    }

    pub(super) fn advance_remotes(&mut self, now: Now) {
        self.read_remote_configuration(now);
        self.enroll_remotes(now);
        if self.state.remotes().len() == 0 {
            return;
        }
        if now.moment >= self.remotes.next_round {
            self.remotes.next_round = now.moment + PING_INTERVAL;
            self.remote_round(now);
        }
        if !self.proposals.waits_for(Purpose::Sessions) {
            let events = self.remotes.gateway.take_batch(self.config.me);
            if !events.is_empty() {
                self.proposals.submit(now, Entry::Remote(events), Purpose::Sessions);
            }
        }
    }

    fn enroll_remotes(&mut self, now: Now) {
        if !self.remotes.lacks_nodes
            || self.controller.is_none()
            || self.proposals.waits_for(Purpose::Remotes)
        {
            return;
        }
        let missing = supervisor::missing(&self.state, &self.remotes.configured);
        self.remotes.lacks_nodes = !missing.is_empty();
        if self.remotes.lacks_nodes {
            self.proposals.submit(
                now,
                Entry::Remote(vec![RemoteEvent::Added(missing)]),
                Purpose::Remotes,
            );
        }
    }

    fn remote_round(&mut self, now: Now) {
        let (is_gateway, remotes) = (self.can_be_gateway(), &mut self.remotes);
        let (known, is_edited) =
            ((&self.state, &remotes.configured), std::mem::take(&mut remotes.is_edited));
        let is_reordered = remotes.preferences.refresh(known, is_edited, (now.wall, &self.zone));
        self.todo.extend(
            remotes.checks.begin(&self.state, &remotes.configured).map(Effect::CheckNetworks),
        );
        self.with_gateway(now, |gateway, context| gateway.round(is_gateway, is_reordered, context));
        if self.controller.is_none() || !is_gateway {
            return self.remotes.supervisor.suspend();
        }
        if self.proposals.waits_for(Purpose::Remotes) {
            return;
        }
        let (state, zone) = (&self.state, &self.zone);
        let situation = Situation {
            state,
            configured: &self.remotes.configured,
            now: now.wall,
            fences: rota_policy::fences(&state.cib, now.wall, zone),
            is_maintenance: cib::is_maintenance_mode(&state.cib, now.wall, zone),
        };
        let (events, fences) = (self.remotes.supervisor.round(&situation), situation.fences);
        if !events.is_empty() {
            self.proposals.submit(now, Entry::Remote(events), Purpose::Remotes);
        }
        if !fences {
            self.abandon_intents_of_remotes(now);
        }
    }

    /// Without fencing nothing else ends them.
    fn abandon_intents_of_remotes(&mut self, now: Now) {
        let Some(table) = self.state.table() else { return };
        for (remote, incarnation) in self.state.lost_remotes().filter(|(it, _)| it.is_given_up()) {
            let node = remote.node.id;
            if table.rows_on(node).any(|(_, row)| !row.pending.is_empty()) {
                let entry =
                    Entry::Executor { node, event: ExecutorEvent::AssumedDown(incarnation) };
                self.proposals.submit(now, entry, Purpose::AssumeDown(node));
            }
        }
    }

    /// Passes an applied entry on to the remote nodes that this member is the gateway of.
    pub(super) fn forward_rows(&mut self, now: Now, proposal: &Proposal, changed: &[Key]) {
        let report =
            if let Entry::Report(report) = &proposal.entry { Some(&**report) } else { None };
        if self.state.remotes().len() > 0 {
            self.with_gateway(now, |gateway, context| gateway.follow(changed, report, context));
        }
    }

    pub(super) fn sessions_committed(&mut self, now: Now) {
        let term = self.replica.term();
        self.with_gateway(now, |gateway, context| gateway.settle(term, context));
    }

    pub(super) fn review_session(&mut self, now: Now, node: NodeId) {
        self.with_gateway(now, |gateway, context| gateway.review(node, context));
    }

    /// A snapshot has replaced the state.
    pub(super) fn restart_remotes(&mut self, now: Now) {
        self.with_gateway(now, Gateway::close_all);
        self.remotes.configured = Configured::default();
    }

    pub(super) fn remotes_changed(&mut self, now: Now, changes: &[(NodeId, RemoteChange)]) {
        self.remotes.checks.outdate();
        let mut told: BTreeMap<RemoteChange, Vec<NodeName>> = BTreeMap::new();
        for &(node, change) in changes {
            told.entry(change).or_default().extend(self.state.name_of(node).cloned());
        }
        // A transition that does not know of a join is still safe, so joins do not starve the scheduler.
        let why = told.keys().map(|change| abort_reason(*change)).max_by_key(|why| match why {
            Some(AbortReason::Membership) => 2,
            other => other.iter().len(),
        });
        if let Some(why) = why.flatten() {
            self.stale(now, why);
        }
        changes.iter().for_each(|&(node, change)| self.remote_changed(now, node, change));
        for (change, mut nodes) in told.into_iter().filter(|(_, nodes)| !nodes.is_empty()) {
            nodes.dedup();
            self.tell_of_the_log(Story::Remotes { nodes, change });
        }
    }

    fn remote_changed(&mut self, now: Now, node: NodeId, change: RemoteChange) {
        self.review_session(now, node);
        let remote = self.state.remote(node);
        let is_guest = remote.is_some_and(|it| it.kind.parent().is_some());
        let name = remote.map(|it| it.node.name.clone());
        if let Some(name) = name.as_ref().filter(|_| is_guest) {
            self.execution.monitor_now(now, &name.0, &mut self.todo);
        }
        match change {
            RemoteChange::Admitted => {
                self.with_gateway(now, |gateway, context| {
                    gateway.close(node, Downstream::Close, context)
                });
            }
            RemoteChange::Joined | RemoteChange::Returned => {
                self.remotes.checks.restart(node);
                self.with_controller(now, |controller, desk| {
                    controller.adopt_intents(node, desk.state)
                });
                let joined = name.zip(self.state.incarnation_of(node)).filter(|_| !is_guest);
                if let Some((target, incarnation)) = joined {
                    self.owe_for_one_that_is_back(&target);
                    self.fencer_step(now, FencerEvent::Reborn { target, incarnation });
                }
            }
            RemoteChange::Lost(response) => {
                // The stop of a guest's parent is its fencing, and must not wait for its actions.
                let is_over = response == Response::Recover
                    && (is_guest || !rota_policy::fences(&self.state.cib, now.wall, &self.zone));
                self.with_controller(now, |controller, desk| match is_over {
                    true => controller.node_gone(node, desk),
                    false => controller.node_lost(node, desk),
                });
            }
            RemoteChange::Left | RemoteChange::Stopped | RemoteChange::Removed => {
                self.with_controller(now, |controller, desk| controller.remote_ended(node, desk));
            }
            RemoteChange::Added | RemoteChange::Reconnected | RemoteChange::Network => {}
        }
        self.remotes.lacks_nodes |= change == RemoteChange::Removed;
    }
}

const fn abort_reason(change: RemoteChange) -> Option<AbortReason> {
    match change {
        // The transition that stops a guest's parent has planned for the guest's end.
        RemoteChange::Admitted | RemoteChange::Reconnected | RemoteChange::Stopped => None,
        RemoteChange::Joined | RemoteChange::Left | RemoteChange::Network => {
            Some(AbortReason::Status)
        }
        RemoteChange::Added
        | RemoteChange::Removed
        | RemoteChange::Returned
        | RemoteChange::Lost(_) => Some(AbortReason::Membership),
    }
}
