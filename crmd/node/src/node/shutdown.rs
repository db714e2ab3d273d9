//! Graceful shutdown: stop the resources, hand over the Raft leadership, exit.

use rota_executor::order::{Order, Token};
use rota_ids::Moment;
use rota_replica::{LogStore, Role};

use super::Node;
use crate::event::{Effect, Now};
use crate::limits::HAND_OVER_PATIENCE;
use crate::retries::Retry;

#[derive(Default)]
pub(super) struct Shutdown {
    /// A client or the log has asked for it.
    is_requested: bool,
    stage: Stage,
}

#[derive(Clone, Copy, Default, PartialEq)]
enum Stage {
    #[default]
    Running,
    /// This transition lets the node leave, but a fence device or an orphan is not done.
    Deferred(Token),
    /// A later transition than the one that allowed it can still take this back.
    HandingOver {
        since: Moment,
        allowed_by: Option<Token>,
    },
    Done,
}

impl Shutdown {
    pub const fn request(&mut self) {
        self.is_requested = true;
    }

    pub const fn is_requested(&self) -> bool {
        self.is_requested
    }

    /// Whether the node begins no more operations.
    pub const fn is_departing(&self) -> bool {
        matches!(self.stage, Stage::HandingOver { .. } | Stage::Done)
    }

    pub fn is_done(&self) -> bool {
        self.stage == Stage::Done
    }

    pub const fn handing_over_since(&self) -> Option<Moment> {
        if let Stage::HandingOver { since, .. } = self.stage { Some(since) } else { None }
    }

    pub const fn hand_over(&mut self, now: Now, allowed_by: Option<Token>) {
        if !self.is_departing() {
            self.stage = Stage::HandingOver { since: now.moment, allowed_by };
        }
    }
}

impl<S: LogStore> Node<S> {
    /// A transition lets this node leave.
    pub(super) fn leave_when_ready(&mut self, now: Now, transition: Token) {
        let waits_for_device = self.waits_for_fence_device(now);
        let (legacy, cib) = (&self.execution.legacy.local, &self.state.cib);
        let was_deferred = self.shutdown.stage == Stage::Deferred(transition);
        let must_wait =
            waits_for_device || legacy.has_strays(cib) || was_deferred && legacy.has_orphans(cib);
        if must_wait && !self.shutdown.is_departing() {
            self.shutdown.stage = Stage::Deferred(transition);
        } else {
            self.shutdown.hand_over(now, Some(transition));
        }
    }

    /// The DC repeats the request to other nodes, but not to itself.
    pub(super) fn retry_deferred_leave(&mut self, now: Now) {
        let present = self.controller.as_ref().map(|controller| controller.token(&self.state));
        if let Some(transition) = present.filter(|it| self.shutdown.stage == Stage::Deferred(*it)) {
            self.leave_when_ready(now, transition);
        }
    }

    /// Stays if a later transition has something to stop here, as when maintenance mode has just ended.
    pub(super) fn stay_for(&mut self, order: &Order) {
        if let Stage::HandingOver { allowed_by: Some(transition), .. } = self.shutdown.stage
            && order.token > transition
            && order.token >= self.execution.newest()
            && !order.brings_up()
        {
            self.shutdown.stage = Stage::Running;
        }
    }

    /// A leader transfers its leadership first, which saves the others an election timeout.
    pub(super) fn depart(&mut self, now: Now) {
        let Some(since) = self.shutdown.handing_over_since() else { return };
        if !self.lets_go_of_watchdog(now) {
            return;
        }
        let leads = matches!(self.replica.role(), Role::Leader | Role::Elected);
        match self.successor().filter(|_| leads && now.moment.since(since) < HAND_OVER_PATIENCE) {
            Some(successor) => {
                if self.retries.take_turn(Retry::HandOver, now.moment) {
                    // It fails only if this node no longer leads.
                    let _ = self.replica.transfer_leadership(successor);
                }
            }
            None => {
                self.shutdown.stage = Stage::Done;
                self.execution.note_shutdown();
                self.todo.push(Effect::Depart);
            }
        }
    }
}
