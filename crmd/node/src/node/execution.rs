//! Connects the executor to the Raft log.

use rota_executor::{Output, Permit};
use rota_replica::LogStore;

use super::Node;
use crate::consensus::proposals::Purpose;
use crate::event::{Effect, Now};
use crate::protocol::entry::{Entry, ExecutorEvent, Proposal};
use crate::state::{Answer, Applied, News};

impl<S: LogStore> Node<S> {
    /// Says that the previous daemon of this boot was shut down, which releases before 0.2 did not
    /// record in [`crate::Effect::Remember`].
    pub fn started_after_shutdown(&mut self) {
        self.execution.started_after_shutdown();
    }

    /// Whether the log is about to learn that this node's instances need probes. The DC waits for that.
    pub(crate) fn is_in_doubt(&self) -> bool {
        self.execution.needs_reprobe()
            || self.runs_legacy_engine() && self.proposals.waits_for(Purpose::Itself)
    }

    /// Passes an applied entry on to the executor. If the table has changed, returns on which nodes.
    pub(super) fn follow_table(
        &mut self,
        now: Now,
        proposal: &Proposal,
        applied: &Applied,
    ) -> Option<Vec<rota_ids::NodeId>> {
        let me = self.config.me;
        if let (Entry::Dispatch(request), Some(Answer::Done(_))) =
            (&proposal.entry, &applied.answer)
        {
            let (is_own, op) = (request.key.node == me, request.intent.op);
            if is_own {
                self.stay_for(&request.intent.payload);
            }
            // A daemon that restarts without quorum must know what it may have to stop.
            if is_own && op.activates() || op == rota_instance::Op::MigrateTo(me) {
                self.replica.keep_commit();
            }
        }
        let changed = match applied.news.last() {
            Some(News::Instances(keys)) => keys.as_slice(),
            _ => &[],
        };
        if let Some((executor, table)) = self.execution.executor_mut().zip(self.state.table()) {
            for key in changed.iter().filter(|key| key.node == me) {
                executor.follow(&key.name, table.get(key));
                executor.continue_after(table.records(key).sequence);
            }
            if let Entry::Report(report) = &proposal.entry
                && proposal.id.node == me
            {
                executor.committed(report);
            }
        }
        self.forward_rows(now, proposal, changed);
        (!changed.is_empty() || matches!(proposal.entry, Entry::Finalize { .. }))
            .then(|| changed.iter().map(|key| key.node).collect())
    }

    pub(super) fn advance_execution(&mut self, now: Now, quorate: bool) {
        let (me, life) = (self.config.me, self.config.life);
        if self.runs_legacy_engine() {
            self.legacy_reprobe_after_shutdown(now);
            return self.legacy_probe_orphans(now, quorate);
        }
        if let Some(table) = self.state.table().filter(|_| !self.shutdown.is_departing()) {
            if table.is_registered(me, life) {
                self.execution.registered();
            } else if self.state.is_member(me, life)
                && table.accepts(me, life)
                && !self.proposals.waits_for(Purpose::Itself)
                && let Some(entry) = self.execution.registration(table, me)
            {
                self.proposals.submit(now, entry, Purpose::Itself);
            }
        }
        self.assume_lost_nodes_down(now);
        self.run_executor(now);
    }

    pub(super) fn run_executor(&mut self, now: Now) {
        let permit = self.permit(now);
        let Some(executor) = self.execution.executor_mut() else { return };
        executor.expire_before(self.replica.term(), self.state.view.id);
        let connections = &mut self.remotes.connections;
        for (run, outcome) in connections.take_ended(now, &self.state) {
            executor.call_ended(now, run, outcome);
        }
        for output in executor.advance(now, permit) {
            match output {
                Output::Call(run, op) if op.is_connection() => connections.call(now, run, op),
                Output::Call(run, op) => self.todo.push(Effect::RunAgent { run, op }),
                Output::Cancel(run) => {
                    connections.cancel(run);
                    self.todo.push(Effect::CancelAgent(run));
                }
                Output::Forget(run) => self.todo.push(Effect::ForgetRun(run)),
                Output::Report(report) => {
                    self.proposals.submit(now, Entry::Report(report), Purpose::Plain)
                }
            }
        }
    }

    fn permit(&self, now: Now) -> Permit {
        let (me, life) = (self.config.me, self.config.life);
        let is_registered = self.state.table().is_some_and(|table| table.is_registered(me, life));
        if !is_registered || self.shutdown.is_departing() || !self.state.is_member(me, life) {
            Permit::Nothing
        } else if self.minority.is_alone() {
            Permit::DeclineActivations
        // The others may be counting on the watchdog, or have moved on while this loop stood still.
        } else if self.waits_for_lease()
            || self.neighbours.reads_its_backlog(now.moment)
            || !self.is_quorate()
        {
            Permit::DeferActivations
        } else {
            Permit::Everything
        }
    }

    /// Without fencing, the DC gives up the intents of a lost node, so that they do not run on its return.
    fn assume_lost_nodes_down(&mut self, now: Now) {
        let Some(table) = self.state.table().filter(|_| self.controller.is_some()) else { return };
        for (node, incarnation) in self.state.lost_nodes() {
            if table.rows_on(node).any(|(_, row)| !row.pending.is_empty())
                && !self.proposals.waits_for(Purpose::AssumeDown(node))
                && !rota_policy::fences(&self.state.cib, now.wall, &self.zone)
            {
                let entry =
                    Entry::Executor { node, event: ExecutorEvent::AssumedDown(incarnation) };
                self.proposals.submit(now, entry, Purpose::AssumeDown(node));
            }
        }
    }
}
