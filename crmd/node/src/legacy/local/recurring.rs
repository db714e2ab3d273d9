//! Monitors that come back.

use crate::event::{AgentOutcome, ExecStatus, Now, Output, RunId};
use crate::hash::fnv;
use crate::legacy::book;
use crate::limits::MEMBER_LAG_MAX;
use crate::protocol::entry::Entry;
use rota_cib::Cib;
use rota_executor::action_request::{ActionRequest, ActionRequestId, RequestedAction};
use rota_ids::{Moment, Text};
use rota_transition::{OpKey, ResourceOp};
use std::time::Duration;

use super::{Local, OpKeyOrd, Recurring, Repeated, Run, ord};

/// A part of a monitor's interval, another one for each. After a restart of the daemon all of them would run
/// at the same moment, again and again.
fn share(key: &OpKey) -> Duration {
    let hash = fnv(key.resource.bytes().chain(key.operation.bytes()));
    let millis = (u64::from(key.interval) * u64::from(hash >> 16)) >> 16;
    Duration::from_millis(millis)
}

impl Repeated {
    /// It goes on in the next life of the daemon.
    pub(super) fn go_on(self, now: Now) -> Recurring {
        let Self { op, told, order } = self;
        // That something failed may never have come into the log.
        let told = told.filter(|rc| *rc == op.expected_rc);
        let is_calm = told.is_some() && order.is_none();
        // What has yet to come up is left the time for it.
        let delay = Duration::from_millis(if told.is_none() { op.start_delay_ms } else { 0 });
        let next = now.moment + if is_calm { share(&op.key) } else { delay };
        Recurring { op, order, next, running: None, told, since: now.moment }
    }
}

impl Local {
    pub(super) fn begin_recurring(
        &mut self,
        now: Now,
        op: ResourceOp,
        order: ActionRequest,
        entries: &mut Vec<Entry>,
        todo: &mut Vec<Output>,
    ) {
        let key = ord(&op.key);
        self.end_recurring(&key, entries, todo);
        let next = now.moment + Duration::from_millis(op.start_delay_ms);
        let entry = Recurring {
            op,
            order: Some(order),
            next,
            running: None,
            told: None,
            since: now.moment,
        };
        self.recurring.insert(key, entry);
        self.wake(now, todo);
    }

    /// Notes an order that changes the state of a resource.
    pub(super) fn note_step(&mut self, op: &ResourceOp, order: ActionRequestId) {
        if !op.is_monitor() && !op.is_notification() {
            self.steps.insert(op.key.resource.clone(), order);
        }
    }

    /// The quorum is back: what a DC orders from now on is newer than what was done without one. In the same
    /// term their numbers say the opposite. (Each new monitor was ended at once, and ordered again.)
    pub fn forget_own_steps(&mut self) {
        // This is asked at each turn of the loop, and to look costs far less.
        if self.steps.values().any(|step| step.is_local()) {
            self.steps.retain(|_, step| !step.is_local());
        }
    }

    /// Whether a later order has changed what this one was to watch over: letters get lost, are written
    /// again, and come late. (A service that had been stopped meanwhile was reported dead.)
    pub(super) fn is_overtaken(&self, op: &ResourceOp, order: ActionRequestId) -> bool {
        self.steps.get(&op.key.resource).is_some_and(|step| order < *step)
    }

    pub(super) fn end_recurring(
        &mut self,
        key: &OpKeyOrd,
        entries: &mut Vec<Entry>,
        todo: &mut Vec<Output>,
    ) {
        let Some(recurring) = self.recurring.remove(key) else { return };
        self.changed = true;
        // The DC waits for a first result that will never come: tell it so.
        if let Some(order) = recurring.order {
            entries.push(self.cancelled(order.id, key));
        }
        if let Some(running) = recurring.running {
            self.runs.remove(&running);
            todo.push(Output::CancelAgent(running));
            todo.push(Output::ForgetRun(running));
        }
    }

    pub(super) fn cancelled(&self, order: ActionRequestId, key: &OpKeyOrd) -> Entry {
        let (resource, operation, interval) = key.clone();
        Entry::Cancelled { node: self.name.clone(), order, resource, operation, interval }
    }

    /// What an agent was run for.
    pub fn resource_of(&self, run: RunId) -> Option<&Text> {
        self.runs.get(&run).map(|run| &run.op.resource)
    }

    /// Only the first result of a monitor and changes are told: the rest is no news. A fence device whose
    /// cables were moved works as before, and switches other hosts.
    pub(super) fn recurring_ended(
        &mut self,
        now: Now,
        id: RunId,
        op: &ResourceOp,
        outcome: &AgentOutcome,
        entries: &mut Vec<Entry>,
    ) {
        let Some(recurring) = self.recurring.get_mut(&ord(&op.key)) else { return };
        if recurring.running == Some(id) {
            recurring.running = None;
        }
        recurring.next = recurring.next.max(now.moment);
        if outcome.status == ExecStatus::Cancelled {
            return;
        }
        // Somebody may have restarted it by hand, as it is defined now.
        let was_as_begun = (&op.params, &op.agent) != (&recurring.op.params, &recurring.op.agent);
        if was_as_begun && self.running.is_gone(&recurring.op, outcome.rc) {
            (recurring.next, recurring.told) = (now.moment, None);
            return;
        }
        let order = recurring.order.take();
        if order.is_none() && recurring.told == Some(outcome.rc) && outcome.listed.is_none() {
            return;
        }
        recurring.told = Some(outcome.rc);
        self.tell(op, order.as_ref(), outcome, entries);
    }

    /// Begins the monitors whose time has come, and lets go of what the log holds.
    pub fn wake(&mut self, now: Now, todo: &mut Vec<Output>) {
        todo.extend(self.settled.drain(..).map(Output::ForgetRun));
        let due: Vec<OpKeyOrd> = self
            .recurring
            .iter()
            .filter(|(_, r)| r.running.is_none() && now.moment >= r.next && !self.is_held(r))
            .map(|(key, _)| key.clone())
            .collect();
        for key in due {
            let id = self.new_run();
            let Some(recurring) = self.recurring.get_mut(&key) else { continue };
            // At a fixed pace from start to start; a run that took longer than the interval is
            // followed by the next one at once.
            let interval = Duration::from_millis(u64::from(recurring.op.interval));
            recurring.next = recurring.next.max(now.moment - interval) + interval;
            recurring.running = Some(id);
            let op = self.running.as_watched(&recurring.op);
            let run = Run { order: None, op: op.clone(), looks_for: None, ended: false };
            self.runs.insert(id, run);
            todo.push(Output::RunAgent { run: id, op: Box::new(op) });
        }
    }

    /// Has the monitors of a resource run now, or once more where one runs: it may have looked too early. What
    /// has yet to come up keeps its time for that, and what has failed is known to.
    pub fn look_now(&mut self, now: Now, resource: &str, todo: &mut Vec<Output>) {
        let seems_well =
            |r: &Recurring| r.told.map_or(r.running.is_some(), |rc| rc == r.op.expected_rc);
        let is_meant = |r: &&mut Recurring| r.op.resource == resource && seems_well(r);
        for recurring in self.recurring.values_mut().filter(is_meant) {
            recurring.next = recurring.next.min(now.moment);
        }
        self.wake(now, todo);
    }

    /// When [`Self::wake`] is wanted next.
    pub fn next_wake(&self) -> Option<Moment> {
        self.recurring.values().fold(None, |first, r| {
            let is_sooner = first.is_none_or(|first| r.next < first);
            if is_sooner && r.running.is_none() && !self.is_held(r) { Some(r.next) } else { first }
        })
    }

    /// The log knows nothing any more of some resource here: whoever looks at it again and again would tell
    /// of it what nobody asked for. (After a `refresh` the monitor of a service that had long been
    /// started elsewhere reported it dead here, and it counted as active on both.)
    ///
    /// A DC that has seen this entry may have ordered a new one before we see it; it is ahead of us by
    /// less than [`MEMBER_LAG_MAX`].
    pub fn history_forgotten(&mut self, now: Now, cib: &Cib, todo: &mut Vec<Output>) {
        let is_old = |recurring: &Recurring| {
            recurring.order.is_none()
                && now.moment.since(recurring.since) > MEMBER_LAG_MAX
                && !book::has_history(cib, &self.name, &recurring.op.resource)
        };
        let old = self.recurring.iter().filter(|(_, what)| is_old(what));
        for key in old.map(|(key, _)| key.clone()).collect::<Vec<_>>() {
            self.end_recurring(&key, &mut Vec::new(), todo);
        }
    }

    /// The log has forgotten failures of a resource here, perhaps one that nothing was done about
    /// yet, and perhaps not all: the next answer of a monitor that has failed is told, whatever it is. (That it was
    /// well again went untold, and the service stayed blocked.)
    pub fn failures_forgotten(&mut self, resource: &str) {
        for recurring in self.recurring.values_mut() {
            let has_failed = recurring.told.is_some_and(|rc| rc != recurring.op.expected_rc);
            if has_failed && is_instance_of(&recurring.op.key.resource, resource) {
                recurring.told = None;
                self.changed = true;
            }
        }
    }

    /// A first result may be on its way into the log: its order is open until it is there.
    pub(super) fn repeated(&self, recurring: &Recurring) -> Repeated {
        let is_it = |order: &&ActionRequest| match &order.task {
            RequestedAction::Run(op) => op.interval > 0 && op.key == recurring.op.key,
            RequestedAction::Cancel { .. } | RequestedAction::Leave => false,
        };
        let order = recurring.order.as_ref().or_else(|| self.open_orders.values().rfind(is_it));
        Repeated { op: recurring.op.clone(), told: recurring.told, order: order.cloned() }
    }
}

/// Whether this is the resource, or an instance of it.
fn is_instance_of(id: &str, resource: &str) -> bool {
    let rest = id.strip_prefix(resource);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(':'))
}
