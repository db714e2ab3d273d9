//! Delivers the post-notifications of clones, even across a change of DC.

use rota_ids::NodeId;
use rota_transition::{Action, Executor, InUnit, Part, Progress, ResourceOp, Task};

use rota_executor::notices::{Notices, UnitName};
use rota_executor::order::OrderTask;

use super::{Controller, Desk, Place};

impl Controller {
    /// The notifications to send after this action.
    pub(super) fn afterwards(&self, action: &Action, place: Place) -> Option<Box<Notices>> {
        let (Task::Resource(step), Some(at)) = (&action.task, action.unit) else { return None };
        if at.part != Part::Main {
            return None;
        }
        let executor = self.executor_of(place.transition)?;
        let after = Some(InUnit { unit: at.unit, part: Part::After });
        let is_to_hear = |other: &Action| match executor.progress(other.id) {
            // A lost node is not waited for, but it may return soon in the same incarnation.
            Some(Progress::Done) => other.node.as_ref().is_some_and(|node| {
                self.gone_in.get(node).is_none_or(|plan| *plan < place.transition)
            }),
            progress => progress.is_some_and(|progress| !progress.is_over()),
        };
        let told = executor.graph().actions.iter().filter_map(|other| match &other.task {
            Task::Resource(op)
                if other.unit == after && op.is_notification() && is_to_hear(other) =>
            {
                Some((other.node.clone()?, (**op).clone()))
            }
            _ => None,
        });
        let unit = UnitName { term: self.term, transition: place.transition, unit: at.unit };
        Notices::new(unit, step, told).map(Box::new)
    }

    /// Sends the post-notifications that no transition will send, because an earlier DC began the action or the
    /// recipient was offline. Replicas would otherwise keep following the old primary.
    pub(super) fn send_missed_notifications(&mut self, desk: &mut Desk<'_>) {
        let state = desk.state;
        if !self.sync.in_charge || state.unheard.is_empty() {
            return;
        }
        // For actions of this term, only nodes that were offline at their end lack the notification.
        let is_over = |notices: &&Notices| {
            let unit = notices.unit;
            let walked = self.executor_of(unit.transition).filter(|_| unit.term == self.term);
            walked.is_none_or(Executor::is_finished) && !self.goes_on(unit)
        };
        let due: Vec<_> = state
            .unheard
            .iter()
            .filter(is_over)
            .flat_map(Notices::each)
            .filter_map(|(node, op)| Some((state.node_named(node)?, op)))
            .filter(|(member, op)| {
                // A node that has just returned may still be running the notification, and will report it.
                let has_answered = member.id == self.me
                    || self.sync.answered.contains(&member.id)
                    || state.remote(member.id).is_some();
                state.incarnation_of(member.id).is_some()
                    && has_answered
                    && !self.is_told(member.id, op)
            })
            .collect();
        for (member, op) in due {
            self.hand_over(member, OrderTask::Run(Box::new(op)), None, desk);
        }
    }

    /// Whether a request of this unit of work is outstanding. One notification covers the whole unit.
    fn goes_on(&self, unit: UnitName) -> bool {
        let mut units = self.given.values().filter_map(|given| given.order.afterwards.as_ref());
        units.any(|notices| notices.unit == unit)
    }

    /// Whether this notification is in flight, from any DC.
    fn is_told(&self, node: NodeId, op: &ResourceOp) -> bool {
        self.given.values().any(|given| {
            given.node == node
                && matches!(&given.order.task, OrderTask::Run(other) if other.key == op.key)
        })
    }
}
