//! Serialises each resource's actions in request order.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use rota_types::Text;
use tokio::sync::{Notify, oneshot};
use tokio::time::timeout;

use crate::limits::{MONITOR_GRACE, POST_NOTIFY_MONITOR_GRACE};
use crate::request::{Action, OpId, Request};

/// The queue of every resource with a running or waiting action.
#[derive(Clone, Debug, Default)]
pub(crate) struct ResourceQueues(Arc<Mutex<BTreeMap<Text, ResourceQueue>>>);

#[derive(Debug)]
struct ResourceQueue {
    holder: QueuedOperation,
    waiting: VecDeque<(QueuedOperation, oneshot::Sender<ResourceLock>)>,
}

/// A running or waiting operation.
#[derive(Clone, Debug)]
struct QueuedOperation {
    op: OpId,
    /// The interval of a recurring monitor, which other actions may preempt.
    recurring_interval: Option<Duration>,
    cancel_signal: Arc<Notify>,
}

/// The lock on a resource, released on drop.
#[derive(Debug)]
pub(crate) struct ResourceLock {
    queues: ResourceQueues,
    resource: Text,
    cancel_signal: Arc<Notify>,
}

impl ResourceLock {
    /// Notified when the action has to end early.
    pub(crate) fn cancel_signal(&self) -> &Notify {
        &self.cancel_signal
    }
}

impl ResourceQueues {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<Text, ResourceQueue>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits for the resource's lock. Returns `None` for a duplicate recurring monitor, or if the operation is
    /// cancelled while it waits.
    pub(crate) async fn acquire(&self, request: &Request) -> Option<ResourceLock> {
        let operation = QueuedOperation {
            op: request.op,
            recurring_interval: request.interval.filter(|_| request.is_recurring()),
            cancel_signal: Arc::new(Notify::new()),
        };
        let (mut receiver, holder) = match self.enqueue(&request.resource, operation.clone()) {
            EnqueueResult::Acquired(lock) => return Some(lock),
            EnqueueResult::Duplicate => return None,
            EnqueueResult::Waiting(receiver, holder) => (receiver, holder),
        };
        if holder.recurring_interval.is_some() && operation.recurring_interval.is_none() {
            // Post notifications are not urgent, but a promotion may be waiting for a pre notification.
            let kind = request.meta.get("notify_type").map(Text::as_str);
            let is_post_notify = request.action == Action::Notify && kind == Some("post");
            let grace = if is_post_notify { POST_NOTIFY_MONITOR_GRACE } else { MONITOR_GRACE };
            match timeout(grace, &mut receiver).await {
                Ok(answer) => return answer.ok(),
                Err(_) => self.preempt(&request.resource, holder.op),
            }
        }
        receiver.await.ok()
    }

    /// Locks a resource for an action that is already running. Used only at startup, when all resources are free.
    pub(crate) fn acquire_for_running(&self, resource: &Text, op: OpId) -> Option<ResourceLock> {
        let operation = QueuedOperation {
            op,
            recurring_interval: None,
            cancel_signal: Arc::new(Notify::new()),
        };
        match self.enqueue(resource, operation) {
            EnqueueResult::Acquired(lock) => Some(lock),
            EnqueueResult::Waiting(..) | EnqueueResult::Duplicate => None,
        }
    }

    fn enqueue(&self, resource: &Text, operation: QueuedOperation) -> EnqueueResult {
        let mut by_resource = self.lock();
        let Some(queue) = by_resource.get_mut(resource) else {
            let cancel_signal = Arc::clone(&operation.cancel_signal);
            by_resource.insert(
                resource.clone(),
                ResourceQueue { holder: operation, waiting: VecDeque::new() },
            );
            let (queues, resource) = (self.clone(), resource.clone());
            return EnqueueResult::Acquired(ResourceLock { queues, resource, cancel_signal });
        };
        let mut present = std::iter::once(&queue.holder).chain(queue.waiting.iter().map(|w| &w.0));
        if operation.recurring_interval.is_some()
            && present.any(|t| t.recurring_interval == operation.recurring_interval)
        {
            return EnqueueResult::Duplicate;
        }
        let (sender, receiver) = oneshot::channel();
        queue.waiting.push_back((operation, sender));
        EnqueueResult::Waiting(receiver, queue.holder.clone())
    }

    /// Stops the resource's running operation if it is still `op`.
    fn preempt(&self, resource: &Text, op: OpId) {
        if let Some(queue) = self.lock().get(resource)
            && queue.holder.op == op
        {
            queue.holder.cancel_signal.notify_one();
        }
    }

    /// Removes an operation from its queue, or stops it if it is running.
    pub(crate) fn cancel(&self, op: OpId) {
        // Drop the senders after releasing the lock, because that wakes the waiters.
        let mut dropped = Vec::new();
        for queue in self.lock().values_mut() {
            if queue.holder.op == op {
                queue.holder.cancel_signal.notify_one();
                // A new monitor with the same interval must not be dropped as a duplicate.
                queue.holder.recurring_interval = None;
            }
            while let Some(at) = queue.waiting.iter().position(|(operation, _)| operation.op == op)
            {
                dropped.extend(queue.waiting.remove(at));
            }
        }
    }
}

enum EnqueueResult {
    Acquired(ResourceLock),
    Waiting(oneshot::Receiver<ResourceLock>, QueuedOperation),
    Duplicate,
}

impl Drop for ResourceLock {
    fn drop(&mut self) {
        let mut by_resource = self.queues.lock();
        let Some(queue) = by_resource.get_mut(&self.resource) else { return };
        let Some((operation, sender)) = queue.waiting.pop_front() else {
            by_resource.remove(&self.resource);
            return;
        };
        queue.holder = operation.clone();
        drop(by_resource);
        let (queues, resource) = (self.queues.clone(), self.resource.clone());
        // If the waiter is gone, the returned lock is dropped and so passes to the next waiter.
        let _ =
            sender.send(ResourceLock { queues, resource, cancel_signal: operation.cancel_signal });
    }
}
