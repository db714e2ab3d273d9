//! The queue through which all components reach the node.

use std::sync::Arc;
use std::sync::mpsc::Sender;

use rota_engine::{ClientReply, Input, Node, Submission};
use rota_protocol::refusal::Refusal;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};

/// The maximum number of queued peer messages. When it is reached, the peer streams wait.
const MESSAGES_MAX: usize = 4_096;

/// The maximum number of queued requests and queries. Other inputs are bounded by their sources, such as agents.
const REQUESTS_MAX: usize = 1_024;

/// The node's answer to a request. A refusal is always the `Err`, never [`ClientReply::Refused`].
pub type NodeReply = Result<ClientReply, Refusal>;

/// A call that reads the node's state.
pub type NodeQuery = Box<dyn FnOnce(&Node) + Send>;
type NodeUpdate = Box<dyn FnOnce(&mut Node) + Send>;

/// An input to the event loop. Its back-pressure permit, if any, is released when the loop dequeues it.
pub enum LoopInput {
    /// A local input of the node.
    Node(Input),
    /// An input whose source is subject to back-pressure.
    Message(Input, OwnedSemaphorePermit),
    /// A request that the node answers later, usually after a commit.
    Request(Submission, oneshot::Sender<NodeReply>, OwnedSemaphorePermit),
    /// A request that waits for the next one or the next tick, so that both share a sync of the Raft log.
    Deferred(Submission, OwnedSemaphorePermit),
    /// A direct call that reads the node.
    Query(NodeQuery),
    /// A direct call that changes the node.
    Update(NodeUpdate),
    /// Wakes the event loop, so that the node notices a completed sync of the Raft log.
    LogSynced,
}

/// The sending end of the event loop's input queue.
#[derive(Clone)]
pub struct InputSender {
    queue: Sender<LoopInput>,
    message_permits: Arc<Semaphore>,
    request_permits: Arc<Semaphore>,
}

impl InputSender {
    /// Wraps the channel that the event loop reads.
    pub fn new(queue: Sender<LoopInput>) -> Self {
        Self {
            queue,
            message_permits: Arc::new(Semaphore::new(MESSAGES_MAX)),
            request_permits: Arc::new(Semaphore::new(REQUESTS_MAX)),
        }
    }

    /// Queues an input. It is dropped if the event loop has exited.
    pub fn send(&self, input: LoopInput) {
        let _ = self.queue.send(input);
    }

    /// Queues an input of the node, waiting while the queue is full.
    pub async fn deliver(&self, input: Input) {
        if let Ok(permit) = Arc::clone(&self.message_permits).acquire_owned().await {
            self.send(LoopInput::Message(input, permit));
        }
    }

    /// Submits a request and waits for the reply; `None` during shutdown.
    pub async fn submit(&self, request: impl Into<Submission>) -> Option<NodeReply> {
        let (sender, reply) = oneshot::channel();
        self.send(LoopInput::Request(request.into(), sender, self.request_permit().await?));
        reply.await.ok()
    }

    /// Queues a [`LoopInput::Deferred`] request, whose reply is dropped; `None` during shutdown.
    pub async fn defer(&self, request: Submission) -> Option<()> {
        self.queue.send(LoopInput::Deferred(request, self.request_permit().await?)).ok()
    }

    /// Runs `read` in the event loop, so it must be fast; `None` during shutdown.
    pub async fn query<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Node) -> T + Send + 'static,
    ) -> Option<T> {
        let (sender, reply) = oneshot::channel();
        let permit = self.request_permit().await?;
        self.send(LoopInput::Query(Box::new(move |node| {
            drop(permit);
            // The client may have disconnected.
            let _ = sender.send(read(node));
        })));
        reply.await.ok()
    }

    /// As [`Self::query`], for a call that changes the node.
    pub async fn update<T: Send + 'static>(
        &self,
        call: impl FnOnce(&mut Node) -> T + Send + 'static,
    ) -> Option<T> {
        let (sender, reply) = oneshot::channel();
        self.send(LoopInput::Update(Box::new(move |node| drop(sender.send(call(node))))));
        reply.await.ok()
    }

    async fn request_permit(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.request_permits).acquire_owned().await.ok()
    }
}
