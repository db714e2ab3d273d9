//! Applies committed entries and reacts to their changes.

use crate::cib;
use crate::consensus::proposals::Purpose;
use crate::event::{AgentOutcome, Effect, Now, RunId};
use crate::limits::REMEMBERED_ORDERS;
use crate::protocol::entry::{Entry, Proposal};
use crate::retries::Retry;
use crate::state::{Answer, Ended, News, RemoteChange};
use crate::story::Story;
use rota_cib::change::Change;
use rota_executor::order::{OrderId, Token};
use rota_fencing::Proof;
use rota_ids::{NodeId, NodeName};
use rota_replica::LogStore;
use rota_transition::AbortReason;

use super::Node;

impl<S: LogStore> Node<S> {
    /// Applies an entry, and notifies whatever waits for it.
    pub(super) fn committed(&mut self, now: Now, proposal: &Proposal) {
        let may_redefine = matches!(
            proposal.entry,
            Entry::Change(Change::Configure(_) | Change::ReplaceConfig(_))
        );
        let before = may_redefine.then(|| self.legacy_state_before_edit()).flatten();
        let applied = self.state.apply(proposal);
        self.legacy_keep_old_definitions(now, before);
        if let Some(order) = proposal.entry.order() {
            let is_refused = matches!(applied.answer, Some(Answer::Refused(_)));
            self.order_ended(now, order, proposal.id.node, is_refused);
        }
        // The next write starts a new delay.
        if let Entry::Released { name } = &proposal.entry {
            self.waits.remove(name);
        }
        self.legacy_committed(now, proposal);
        let changed_nodes = self.follow_table(now, proposal, &applied);
        for news in applied.news {
            if let News::FenceAsked(target) = &news {
                self.queue_manual_request(target, proposal.id);
            }
            self.news(now, news);
        }
        let purpose = self.proposals.settle(proposal.id);
        match (purpose, applied.answer) {
            (Some(Purpose::Client(request)), Some(answer)) => self.tell(request, answer),
            (Some(Purpose::Action { transition, action }), _) => {
                self.with_controller(now, |c, desk| c.change_made(transition, action, desk));
            }
            (Some(Purpose::Before { transition, action }), _) => {
                self.with_controller(now, |c, desk| c.may_begin(transition, action, desk));
            }
            (Some(Purpose::Dispatch(order)), answer) => {
                self.with_controller(now, |c, desk| c.logged(order, answer, desk));
            }
            (Some(Purpose::Void(order)), _) => {
                self.with_controller(now, |c, desk| c.end_is_void(order, desk));
            }
            (Some(Purpose::Sessions), _) => self.sessions_committed(now),
            (Some(Purpose::Remotes), _)
            | (Some(Purpose::Client(_) | Purpose::View | Purpose::Itself | Purpose::Plain), _)
            | (Some(Purpose::Watchdog | Purpose::Starving | Purpose::AssumeDown(_)) | None, _) => {}
        }
        if matches!(proposal.entry, Entry::Executor { .. }) {
            self.with_controller(now, |controller, desk| controller.resume(desk));
        }
        if let Some(nodes) = changed_nodes {
            self.with_controller(now, |controller, desk| controller.follow_table(&nodes, desk));
        }
    }

    pub(super) fn stale(&mut self, now: Now, why: AbortReason) {
        self.with_controller(now, |controller, desk| controller.stale(why, desk));
    }

    pub(super) fn names<'a>(&self, nodes: impl Iterator<Item = &'a NodeId>) -> Vec<NodeName> {
        nodes.filter_map(|node| self.state.name_of(*node).cloned()).collect()
    }

    pub(super) fn news(&mut self, now: Now, news: News) {
        self.fencing.needs_refresh |= match &news {
            News::Instances(_) => false,
            News::Remotes(changes) => changes.iter().any(|(_, it)| *it == RemoteChange::Added),
            // Only members test fence devices.
            News::Operation { node, .. } => self.state.remote_named(node).is_none(),
            _ => true,
        };
        match news {
            News::Instances(_) => {}
            News::Configuration => {
                self.owe_by_the_devices_of_now(now);
                self.let_go_without_proof(now);
                self.stale(now, AbortReason::Configuration);
            }
            News::Status => {
                if self.is_asked_to_leave() {
                    self.shutdown.request();
                }
                self.stale(now, AbortReason::Status);
            }
            News::Doubt | News::FenceTakenBack => {
                self.with_controller(now, |controller, desk| controller.invalidate(desk));
            }
            News::Roster => {
                self.replica.keep_commit();
                self.owe_by_the_devices_of_now(now);
                self.roster_changed();
                self.seat_everybody();
                self.stale(now, AbortReason::Membership);
            }
            News::View(change) => self.membership_changed(now, &change),
            News::Operation { order, node, key, ended } => {
                let unexpected = ended == Ended::Unexpectedly;
                self.tell_of_the_log(Story::Ended { node, key: key.clone(), unexpected });
                self.with_controller(now, |controller, desk| {
                    controller.operation_ended(order, &key, ended, desk);
                });
            }
            News::Ended { node, proof } => self.incarnation_fenced(now, &node, proof),
            News::LeftOut(names) => self.tell_of_the_log(Story::LeftOut { names }),
            News::Remotes(changes) => self.remotes_changed(now, &changes),
            News::FenceAsked(_) => self.advance_manual_requests(now),
        }
    }

    /// The fencing of an incarnation is committed.
    fn incarnation_fenced(&mut self, now: Now, node: &NodeName, proof: Proof) {
        if matches!(proof, Proof::Administrator { .. }) {
            // The administrator may be working on the host.
            self.leave_off(node);
        }
        self.tell_of_the_log(Story::Proven { target: node.clone(), proof: proof.clone() });
        let id = self.state.node_named(node).map(|member| member.id);
        self.end_if_proven_over(now, id);
        id.into_iter().for_each(|id| self.review_session(now, id));
        if matches!(proof, Proof::Watchdog { .. }) {
            self.fencer_step(now, rota_fencing::Event::Waited { target: node.clone(), proof });
        }
        // A remaining request is for another boot. If withdrawn, only the next DC would resume it.
        if self.state.fence_request(node).is_none() {
            self.withdraw(now, node);
        }
        self.with_controller(now, |controller, desk| controller.node_ended(node, id, desk));
    }

    /// Exits or resets the host if this incarnation has been fenced.
    pub(super) fn end_if_proven_over(&mut self, now: Now, id: Option<NodeId>) {
        const REACTION: [&str; 2] = ["fencing-reaction", "fence-reaction"];
        if !self.was_ended(id) {
            return;
        }
        let reaction = cib::rare_property(&self.state.cib, &REACTION, now.wall, &self.zone);
        let is_panic = reaction.is_some_and(|reaction| reaction.eq_ignore_ascii_case("panic"));
        if is_panic || self.awaits_watchdog_reset() {
            self.todo.push(Effect::ResetHost);
        }
        let why = "the cluster has fenced this node, so its daemon is exiting";
        self.todo.push(Effect::Die(why.into()));
    }

    /// A new membership is committed.
    fn membership_changed(&mut self, now: Now, change: &rota_membership::ViewChange) {
        self.tell_of_the_log(Story::View {
            id: self.state.view.id,
            members: self.names(self.state.view.members.keys()),
            lost: self.names(change.lost.iter().map(|(node, _)| node)),
        });
        for (node, _) in change.left.iter().chain(&change.lost) {
            self.fencing.requested.node_gone(*node);
        }
        // A lost node's actions may be in flight until it is fenced. Without fencing, it is assumed to be down.
        let awaits_proof = rota_policy::fences(&self.state.cib, now.wall, &self.zone);
        self.with_controller(now, |controller, desk| {
            controller.stale(AbortReason::Membership, desk);
            for (node, _) in &change.left {
                controller.node_gone(*node, desk);
            }
            for (node, _) in &change.lost {
                if awaits_proof && !desk.state.runs_nothing(*node) {
                    controller.node_lost(*node, desk);
                } else {
                    controller.node_gone(*node, desk);
                }
            }
            for (node, _) in &change.restarted {
                controller.daemon_restarted(*node, desk.state);
            }
        });
        if self.shutdown.is_requested() && change.left.contains(&(self.config.me, self.config.life))
        {
            // This membership records the shutdown of the whole cluster.
            self.shutdown.hand_over(now, None);
        }
        if !change.joined.is_empty() {
            // A returning node may have lost its vote.
            self.seat_everybody();
        }
        self.begin_as_member(change);
        self.ask_again_to_leave(now, change);
        self.legacy_reprobe_after_memory_loss(now);
        self.reborn(now, change);
    }

    /// The result of a request on `node` is committed, or was rejected.
    pub(super) fn order_ended(&mut self, now: Now, order: OrderId, node: NodeId, is_refused: bool) {
        self.ended_orders.insert(order);
        self.heard.ended(order);
        if self.ended_orders.len() > REMEMBERED_ORDERS {
            self.ended_orders.pop_first();
        }
        if node == self.config.me {
            self.execution.legacy.local.close(order);
        }
        if is_refused {
            self.with_controller(now, |controller, desk| controller.end_is_void(order, desk));
        }
    }

    /// Logs an event, unless it precedes this incarnation's join: replayed events would look new.
    pub(super) fn tell_of_the_log(&mut self, story: Story) {
        if self.state.is_member(self.config.me, self.config.life) {
            self.todo.push(Effect::Tale(story));
        }
    }

    /// Removes a fence device's host list from an outcome if the log already has it.
    pub(super) fn fresh(&self, run: RunId, outcome: AgentOutcome) -> AgentOutcome {
        let known =
            self.execution.resource_of(run).and_then(|device| self.state.listed.get(device));
        let listed = outcome.listed.filter(|hosts| Some(hosts) != known);
        AgentOutcome { listed, ..outcome }
    }

    /// Abandons the actions of lost nodes once fencing is disabled. Their resources would otherwise stay blocked
    /// forever.
    fn let_go_without_proof(&mut self, now: Now) {
        let lost: Vec<NodeId> = self.state.lost_nodes().map(|(node, _)| node).collect();
        if lost.is_empty() || rota_policy::fences(&self.state.cib, now.wall, &self.zone) {
            return;
        }
        self.with_controller(now, |controller, desk| {
            lost.iter().for_each(|node| controller.node_gone(*node, desk));
        });
    }

    /// Repeats this incarnation's shutdown request, which its join has cleared.
    fn ask_again_to_leave(&mut self, now: Now, change: &rota_membership::ViewChange) {
        let me = (self.config.me, self.config.life);
        if change.joined.contains(&me) || change.restarted.contains(&me) {
            self.say_that_it_leaves(now);
        }
    }

    /// Proposes the shutdown request, if there is one. A request made without quorum was never committed.
    pub(super) fn say_that_it_leaves(&mut self, now: Now) {
        if self.shutdown.is_requested() {
            let wish = Entry::Change(cib::wants_to_leave(self.config.me, now.wall));
            self.proposals.submit(now, wish, Purpose::Plain);
        }
    }

    /// Whether this running incarnation is recorded as fenced. The nodes that recovered its resources rely on it being
    /// off.
    pub(super) fn was_ended(&self, id: Option<NodeId>) -> bool {
        id == Some(self.config.me)
            && !self.shutdown.is_requested()
            && self.state.last_ended(self.config.me).is_some_and(|life| {
                life.boot == self.config.life.boot && life.start >= self.config.life.start
            })
    }

    /// Whether the log has a shutdown request for this node, from any source. The node then leaves even if others leave
    /// first and quorum is lost.
    fn is_asked_to_leave(&self) -> bool {
        self.state.is_member(self.config.me, self.config.life)
            && cib::is_asked_to_leave(&self.state.cib, self.config.me)
    }

    /// Handles this incarnation's join. Requests from earlier memberships were for its predecessor.
    pub(super) fn begin_as_member(&mut self, change: &rota_membership::ViewChange) {
        let me = (self.config.me, self.config.life);
        // Also after a daemon restart, which may have lost the latest token.
        if change.joined.contains(&me) || change.restarted.contains(&me) {
            self.retries.hurry(Retry::TellLevel);
            self.count_on();
        }
        // If this is a DC that its predecessor excluded, nothing else collects its own in-flight actions.
        if change.joined.contains(&me) {
            self.adopt_own_actions();
        }
    }

    /// Refuses requests from before this membership, and continues the call IDs from the log.
    pub(super) fn count_on(&mut self) {
        let (term, view) = (self.replica.term(), self.state.view.id);
        self.execution.see(Token { term, view, transition: 0 });
        self.legacy_continue_calls();
    }

    pub(super) fn reborn(&mut self, now: Now, change: &rota_membership::ViewChange) {
        for (node, incarnation) in &change.joined {
            if let Some(target) = self.state.name_of(*node).cloned() {
                self.owe_for_one_that_is_back(&target);
                let incarnation = *incarnation;
                self.fencer_step(now, rota_fencing::Event::Reborn { target, incarnation });
            }
        }
    }
}
