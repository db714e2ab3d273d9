//! Confirms the fencing of other nodes once their watchdogs have expired.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_fencing::{JobView, Phase, Proof, Verdict};
use rota_status::PendingFencing;
use rota_types::{Moment, NodeId, NodeName, ViewId};

use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::controller::Controller;
use crate::fencing::Fencing;
use crate::protocol::entry::Entry;
use crate::protocol::watchdog::{ArmedWatchdogRecord, WatchdogReport};

/// The watchdog timers of other nodes. Every node tracks them, so that a new DC need not restart them.
#[derive(Default)]
pub(crate) struct WatchdogExpiry {
    /// For each node that gets no watchdog leases: the membership that ended its leases, and when this node applied
    /// that membership.
    leases_ended: BTreeMap<NodeId, (ViewId, Moment)>,
    /// `stonith-watchdog-timeout`, as last read.
    fencing_timeout: Duration,
}

impl WatchdogExpiry {
    pub fn advance(
        &mut self,
        fencing_timeout: Option<Duration>,
        cx: &mut Context,
        controller: Option<&Controller>,
        fencing: &Fencing,
    ) {
        self.fencing_timeout = fencing_timeout.unwrap_or_default();
        let before = std::mem::take(&mut self.leases_ended);
        for (node, armed) in &cx.state.watchdogs.armed {
            let Some(view) = armed.leases_denied_since else { continue };
            let running = before.get(node).copied().filter(|(since, _)| *since == view);
            self.leases_ended.insert(*node, running.unwrap_or((view, cx.now.moment)));
        }
        let Some(controller) =
            controller.filter(|_| !cx.proposals.has_pending(ProposalPurpose::Starving))
        else {
            return;
        };
        for job in fencing.jobs() {
            if let Some(entry) = self.next_entry(&job, cx, controller) {
                cx.propose_for(ProposalPurpose::Starving, entry);
            }
        }
    }

    /// The progress of a fencing job that waits for its target's watchdog.
    pub fn progress(&self, job: &JobView<'_>, cx: &Context) -> Option<PendingFencing> {
        let armed = cx
            .state
            .watchdog_of(job.target)
            .filter(|_| matches!(job.phase, Phase::Exhausted { .. }))?;
        let wait = self.required_wait(armed).as_secs();
        let is_blocked = is_hanging(cx.state.node_named(job.target)?.id, cx);
        let phase = match is_blocked {
            true => format!(
                "the node still sends heartbeats but hangs: its watchdog has not reset it, so \
                 waiting {wait} s cannot confirm its fencing"
            ),
            false => format!("waiting {wait} s for its watchdog to reset the node"),
        };
        Some(PendingFencing { target: job.target.clone(), phase: phase.into(), is_blocked })
    }

    /// The entry that revokes the leases of a job's target, or confirms its fencing.
    fn next_entry(
        &self,
        job: &JobView<'_>,
        cx: &Context,
        controller: &Controller,
    ) -> Option<Entry> {
        let node = cx.state.node_named(job.target)?.id;
        let armed = *cx.state.watchdogs.armed.get(&node)?;
        job.requests.iter().find(|request| {
            request.goal.needs_off() && request.incarnation.is_some_and(|it| it.boot == armed.boot)
        })?;
        if armed.leases_denied_since.is_some() {
            return self.verdict(job.target, node, armed, cx).map(Entry::Verdict);
        }
        // Require a current transition: a node that has just returned stays a fencing target until the next.
        let is_last_resort = matches!(job.phase, Phase::Exhausted { .. })
            && (cx.state.fence_request(job.target).is_some() || controller.is_transition_current());
        is_last_resort.then_some(Entry::Watchdog {
            node,
            boot: armed.boot,
            word: WatchdogReport::Doomed,
        })
    }

    /// Confirms the fencing of a lost node once its watchdog timeout has passed. A node that still sends heartbeats may
    /// have stopped all its resources, but one with a stalled event loop has neither done that nor been reset, and is
    /// not confirmed.
    fn verdict(
        &self,
        name: &NodeName,
        node: NodeId,
        armed: ArmedWatchdogRecord,
        cx: &Context,
    ) -> Option<Verdict> {
        let incarnation = cx.state.node_state(node).lost()?;
        let (since, applied_at) = *self.leases_ended.get(&node)?;
        let waited = cx.now.moment.since(applied_at);
        let is_other_machine = cx
            .peers
            .heartbeat_incarnation(node)
            .is_some_and(|it| cx.state.is_on_other_hardware(node, it));
        let proof =
            Proof::Watchdog { since, timeout_s: armed.timeout_s, waited_s: waited.as_secs() };
        (waited >= self.required_wait(armed) && !is_hanging(node, cx) && !is_other_machine)
            .then(|| Verdict::new(name.clone(), Some(incarnation), proof))
    }

    fn required_wait(&self, armed: ArmedWatchdogRecord) -> Duration {
        armed.reset_delay().max(self.fencing_timeout)
    }
}

/// Whether a node sends heartbeats although its event loop is stalled.
fn is_hanging(node: NodeId, cx: &Context) -> bool {
    cx.peers.heartbeat_incarnation(node).is_some() && !cx.peers.is_reachable(node)
}
