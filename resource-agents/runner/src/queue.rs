//! Serialises each resource's actions in request order.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use rota_ids::Text;
use tokio::sync::{Notify, oneshot};
use tokio::time::timeout;

use crate::limits::{MONITOR_GRACE, MONITOR_GRACE_OF_NEWS};
use crate::request::{Action, OpId, Request};

/// The queue of every resource with a running or waiting action.
#[derive(Clone, Debug, Default)]
pub(crate) struct Queues(Arc<Mutex<BTreeMap<Text, Line>>>);

#[derive(Debug)]
struct Line {
    holder: Ticket,
    waiting: VecDeque<(Ticket, oneshot::Sender<Turn>)>,
}

/// A running or waiting operation.
#[derive(Clone, Debug)]
struct Ticket {
    op: OpId,
    /// The interval of a recurring monitor, which other actions may preempt.
    recurring: Option<Duration>,
    stop: Arc<Notify>,
}

/// The lock on a resource, released on drop.
#[derive(Debug)]
pub(crate) struct Turn {
    queues: Queues,
    resource: Text,
    stop: Arc<Notify>,
}

impl Turn {
    /// Notified when the action has to end early.
    pub(crate) fn stop(&self) -> &Notify {
        &self.stop
    }
}

impl Queues {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<Text, Line>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits for the resource's lock. Returns `None` for a duplicate recurring monitor, or if the operation is
    /// cancelled while it waits.
    pub(crate) async fn turn(&self, request: &Request) -> Option<Turn> {
        let ticket = Ticket {
            op: request.op,
            recurring: request.interval.filter(|_| request.is_recurring()),
            stop: Arc::new(Notify::new()),
        };
        let (mut receiver, holder) = match self.enter(&request.resource, ticket.clone()) {
            Entered::Free(turn) => return Some(turn),
            Entered::NotNeeded => return None,
            Entered::Waiting(receiver, holder) => (receiver, holder),
        };
        if holder.recurring.is_some() && ticket.recurring.is_none() {
            // Post notifications are not urgent, but a promotion may be waiting for a pre notification.
            let kind = request.meta.get("notify_type").map(Text::as_str);
            let is_news = request.action == Action::Notify && kind == Some("post");
            let grace = if is_news { MONITOR_GRACE_OF_NEWS } else { MONITOR_GRACE };
            match timeout(grace, &mut receiver).await {
                Ok(answer) => return answer.ok(),
                Err(_) => self.hurry(&request.resource, holder.op),
            }
        }
        receiver.await.ok()
    }

    /// Locks a resource for an action that is already running. Used only at startup, when all resources are free.
    pub(crate) fn occupy(&self, resource: &Text, op: OpId) -> Option<Turn> {
        let ticket = Ticket { op, recurring: None, stop: Arc::new(Notify::new()) };
        match self.enter(resource, ticket) {
            Entered::Free(turn) => Some(turn),
            Entered::Waiting(..) | Entered::NotNeeded => None,
        }
    }

    fn enter(&self, resource: &Text, ticket: Ticket) -> Entered {
        let mut lines = self.lock();
        let Some(line) = lines.get_mut(resource) else {
            let stop = Arc::clone(&ticket.stop);
            lines.insert(resource.clone(), Line { holder: ticket, waiting: VecDeque::new() });
            let (queues, resource) = (self.clone(), resource.clone());
            return Entered::Free(Turn { queues, resource, stop });
        };
        let mut present = std::iter::once(&line.holder).chain(line.waiting.iter().map(|w| &w.0));
        if ticket.recurring.is_some() && present.any(|t| t.recurring == ticket.recurring) {
            return Entered::NotNeeded;
        }
        let (sender, receiver) = oneshot::channel();
        line.waiting.push_back((ticket, sender));
        Entered::Waiting(receiver, line.holder.clone())
    }

    /// Stops the resource's running operation if it is still `op`.
    fn hurry(&self, resource: &Text, op: OpId) {
        if let Some(line) = self.lock().get(resource)
            && line.holder.op == op
        {
            line.holder.stop.notify_one();
        }
    }

    /// Removes an operation from its queue, or stops it if it is running.
    pub(crate) fn cancel(&self, op: OpId) {
        // Drop the senders after releasing the lock, because that wakes the waiters.
        let mut dropped = Vec::new();
        for line in self.lock().values_mut() {
            if line.holder.op == op {
                line.holder.stop.notify_one();
                // A new monitor with the same interval must not be dropped as a duplicate.
                line.holder.recurring = None;
            }
            while let Some(at) = line.waiting.iter().position(|(ticket, _)| ticket.op == op) {
                dropped.extend(line.waiting.remove(at));
            }
        }
    }
}

enum Entered {
    Free(Turn),
    Waiting(oneshot::Receiver<Turn>, Ticket),
    NotNeeded,
}

impl Drop for Turn {
    fn drop(&mut self) {
        let mut lines = self.queues.lock();
        let Some(line) = lines.get_mut(&self.resource) else { return };
        let Some((ticket, sender)) = line.waiting.pop_front() else {
            lines.remove(&self.resource);
            return;
        };
        line.holder = ticket.clone();
        drop(lines);
        let (queues, resource) = (self.queues.clone(), self.resource.clone());
        // If the receiver is gone, the returned turn is dropped and passes to the next waiter.
        let _ = sender.send(Turn { queues, resource, stop: ticket.stop });
    }
}
