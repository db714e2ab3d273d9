//! Graceful shutdown: stop the resources, hand over the Raft leadership, exit.

use rota_execution::executor::action_request::{ActionRequest, FencingToken};
use rota_types::{Moment, NodeId};

use crate::cib;
use crate::context::Context;
use crate::event::Output;
use crate::limits::LEADER_TRANSFER_TIMEOUT;
use crate::protocol::entry::Entry;
use crate::retries::Retry;
use crate::state::StateChange;

/// The progress of this node's shutdown.
#[derive(Default)]
pub(crate) struct Shutdown {
    /// A client or the log has asked for the shutdown.
    is_requested: bool,
    phase: Phase,
}

#[derive(Clone, Copy, Default, PartialEq)]
enum Phase {
    #[default]
    Running,
    /// The given transition allows the shutdown, but a fence device or an orphaned resource still delays it.
    Deferred(FencingToken),
    /// The node is handing over leadership before it exits. A transition later than `allowed_by` can cancel that.
    HandingOver {
        since: Moment,
        allowed_by: Option<FencingToken>,
    },
    Done,
}

pub(crate) fn is_shutdown_request(entry: &Entry, node: NodeId) -> bool {
    matches!(entry, Entry::Change(change) if cib::is_shutdown_request(change, node))
}

/// Answers the clients that asked for the shutdown, because this node will leave without a log entry.
pub(crate) fn answer_shutdown_requests(cx: &mut Context) {
    for request in
        cx.proposals.withdraw_requests(|entry, _| is_shutdown_request(entry, cx.config.me))
    {
        cx.reply_done(request);
    }
}

impl Shutdown {
    /// Records a client's shutdown request. Returns the entry that asks the DC to drain this node.
    pub fn request(&mut self, cx: &Context) -> Entry {
        self.is_requested = true;
        Entry::Change(cib::request_shutdown(cx.config.me, cx.now.wall))
    }

    /// Proposes a pending shutdown request again, because a join clears it and it cannot be committed without quorum.
    pub fn repeat_request(&mut self, cx: &mut Context) {
        if self.is_requested {
            cx.propose(self.request(cx));
        }
    }

    pub const fn is_requested(&self) -> bool {
        self.is_requested
    }

    /// Whether the node is about to exit, and so begins no more operations.
    pub const fn is_departing(&self) -> bool {
        matches!(self.phase, Phase::HandingOver { .. } | Phase::Done)
    }

    /// Whether the shutdown is requested or under way.
    pub const fn is_leaving(&self) -> bool {
        self.is_requested || self.is_departing()
    }

    pub fn is_done(&self) -> bool {
        self.phase == Phase::Done
    }

    pub fn is_deferred(&self, transition: FencingToken) -> bool {
        self.phase == Phase::Deferred(transition)
    }

    /// Whether a handover is in progress and has not timed out.
    pub fn has_handover_time(&self, now: Moment) -> bool {
        matches!(self.phase, Phase::HandingOver { since, .. } if now.since(since) < LEADER_TRANSFER_TIMEOUT)
    }

    pub fn state_changed(&mut self, change: &StateChange, cx: &Context) {
        let own = (cx.config.me, cx.config.incarnation);
        match change {
            // Remember a logged shutdown request, so that the node leaves even if quorum is lost first.
            StateChange::Status => {
                self.is_requested |=
                    cx.is_member() && cib::has_shutdown_request(&cx.state.cib, own.0)
            }
            // This membership records the shutdown of the whole cluster.
            StateChange::View(change) if self.is_requested && change.left.contains(&own) => {
                self.begin_handover(cx.now.moment, None)
            }
            _ => {}
        }
    }

    /// Records that a transition allows this node's shutdown, and begins the handover unless `must_wait`.
    pub fn allow(&mut self, transition: FencingToken, must_wait: bool, now: Moment) {
        if must_wait && !self.is_departing() {
            self.phase = Phase::Deferred(transition);
        } else {
            self.begin_handover(now, Some(transition));
        }
    }

    pub const fn begin_handover(&mut self, now: Moment, allowed_by: Option<FencingToken>) {
        if !self.is_departing() {
            self.phase = Phase::HandingOver { since: now, allowed_by };
        }
    }

    /// Cancels the handover if a later transition stops something on this node, as when maintenance mode just ended.
    pub fn cancel_handover_for_action(
        &mut self,
        request: &ActionRequest,
        newest_token: FencingToken,
    ) {
        if let Phase::HandingOver { allowed_by: Some(transition), .. } = self.phase
            && request.token > transition
            && request.token >= newest_token
            && !request.is_activation()
        {
            self.phase = Phase::Running;
        }
    }

    /// Waits for a new transition to allow the shutdown, because the last one has left resources running that are
    /// managed again.
    pub const fn withdraw_permission(&mut self) {
        if let Phase::Deferred(_) | Phase::HandingOver { allowed_by: Some(_), .. } = self.phase {
            self.phase = Phase::Running;
        }
    }

    /// Completes the shutdown. A leader first transfers its leadership, which saves the others an election timeout.
    pub fn advance_handover(&mut self, successor: Option<NodeId>, cx: &mut Context) {
        debug_assert!(matches!(self.phase, Phase::HandingOver { .. }));
        let Some(successor) =
            successor.filter(|_| cx.is_elected() && self.has_handover_time(cx.now.moment))
        else {
            self.phase = Phase::Done;
            return cx.outputs.push(Output::Depart);
        };
        if cx.claim_retry(Retry::HandOver) {
            let _already_deposed = cx.replica.transfer_leadership(successor);
        }
    }

    /// Exits or resets the host if this running incarnation is recorded as fenced. The nodes that recovered its
    /// resources rely on it being off.
    pub fn exit_if_fenced(&self, awaits_watchdog_reset: bool, cx: &mut Context) {
        const REACTION: [&str; 2] = ["fencing-reaction", "fence-reaction"];
        let (own, ended) = (cx.config.incarnation, cx.state.last_ended_incarnation(cx.config.me));
        if self.is_requested
            || !ended.is_some_and(|it| it.boot == own.boot && it.start >= own.start)
        {
            return;
        }
        let reaction = cib::property_by_aliases(&cx.state.cib, &REACTION, cx.now.wall, &cx.zone);
        if awaits_watchdog_reset || reaction.is_some_and(|it| it.eq_ignore_ascii_case("panic")) {
            cx.outputs.push(Output::ResetHost);
        }
        cx.outputs.push(Output::Exit(
            "the cluster has fenced this node, so its daemon is exiting".into(),
        ));
    }
}
