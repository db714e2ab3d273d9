//! The queue through which all components reach the node.

use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::time::{Duration, Instant};

use rota_node::{Ask, Event, Node, Told};
use rota_protocol::refusal::Refusal;
use rota_store::BackgroundLog;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};

/// Queued peer messages. Beyond this, the peers' streams wait.
const MESSAGES_MAX: usize = 4_096;

/// Queued requests and queries. Other inputs are bounded by their sources, such as the running agents.
const REQUESTS_MAX: usize = 1_024;

/// How long a daemon that has just started may take to announce its feature level.
const LEVEL_TIMEOUT: Duration = Duration::from_secs(2);

/// The node's answer to a request. A refusal is always the `Err`, never [`Told::Refused`].
pub type NodeReply = Result<Told, Refusal>;

type Query = Box<dyn FnOnce(&mut Node<BackgroundLog>) + Send>;

/// An element of the queue. A permit is released when the event loop takes its input.
pub enum Input {
    /// A local event.
    Event(Event),
    /// An event whose source is subject to back-pressure.
    Message(Event, OwnedSemaphorePermit),
    /// A request that the node answers later, usually after a commit.
    Ask(Ask, oneshot::Sender<NodeReply>, OwnedSemaphorePermit),
    /// A direct call on the node.
    Query(Query),
    /// The Raft log has completed a sync, which the node notices in its next round.
    Synced,
}

/// The sending end of the queue.
#[derive(Clone)]
pub struct Inputs {
    queue: Sender<Input>,
    messages: Arc<Semaphore>,
    requests: Arc<Semaphore>,
}

impl Inputs {
    /// Wraps the channel that the event loop reads.
    pub fn new(queue: Sender<Input>) -> Self {
        Self {
            queue,
            messages: Arc::new(Semaphore::new(MESSAGES_MAX)),
            requests: Arc::new(Semaphore::new(REQUESTS_MAX)),
        }
    }

    /// Queues an input. It is dropped if the event loop has exited.
    pub fn send(&self, input: Input) {
        let _ = self.queue.send(input);
    }

    /// Queues an event, waiting while the queue is full.
    pub async fn deliver(&self, event: Event) {
        if let Ok(permit) = Arc::clone(&self.messages).acquire_owned().await {
            self.send(Input::Message(event, permit));
        }
    }

    /// Submits a request and waits for the reply; `None` during shutdown.
    pub async fn ask(&self, ask: Ask) -> Option<NodeReply> {
        let (sender, reply) = oneshot::channel();
        self.send(Input::Ask(ask, sender, self.request_permit().await?));
        reply.await.ok()
    }

    /// Runs `read` in the event loop, so it must be fast; `None` during shutdown.
    pub async fn query<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Node<BackgroundLog>) -> T + Send + 'static,
    ) -> Option<T> {
        self.update(|node| read(node)).await
    }

    /// As [`Self::query`], for a call that changes the node.
    pub async fn update<T: Send + 'static>(
        &self,
        call: impl FnOnce(&mut Node<BackgroundLog>) -> T + Send + 'static,
    ) -> Option<T> {
        let (sender, reply) = oneshot::channel();
        let permit = self.request_permit().await?;
        self.send(Input::Query(Box::new(move |node| {
            drop(permit);
            // The client may have disconnected.
            let _ = sender.send(call(node));
        })));
        reply.await.ok()
    }

    /// Waits briefly for all members to announce a feature level, and returns those that have not.
    pub async fn await_level(&self, level: u32) -> Vec<String> {
        let deadline = Instant::now() + LEVEL_TIMEOUT;
        loop {
            let older = self.query(move |node| {
                node.state().older_than(level).iter().map(ToString::to_string).collect::<Vec<_>>()
            });
            let older = older.await.unwrap_or_default();
            if older.is_empty() || Instant::now() > deadline {
                return older;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    async fn request_permit(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.requests).acquire_owned().await.ok()
    }
}
