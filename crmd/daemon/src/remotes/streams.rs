//! Carries the messages between the node and the streams of remote nodes.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use rota_executor::remote::{DownstreamMessage, UpstreamMessage};
use rota_ids::NodeId;
use rota_node::{Event, StreamEvent, StreamId};
use rota_wire::remote::Frame;
use tokio::sync::{mpsc, oneshot};
use tokio_stream::StreamExt;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Status, Streaming};

use crate::inputs::InputSender;

/// A node that is this far behind loses its stream, and gets all its rows with the next one.
const QUEUED_MAX: usize = 1_024;

/// What a remote node receives.
pub type OutgoingFrames = ReceiverStream<Result<Frame, Status>>;

/// The open streams. Clones share state.
#[derive(Clone)]
pub struct RemoteStreams {
    inputs: InputSender,
    open: Arc<Mutex<OpenStreams>>,
}

#[derive(Default)]
struct OpenStreams {
    last_id: u64,
    /// Dropping an entry ends both directions.
    streams: BTreeMap<StreamId, StreamHandle>,
}

struct StreamHandle {
    queue: mpsc::Sender<Result<Frame, Status>>,
    _reader_guard: oneshot::Sender<()>,
}

impl RemoteStreams {
    /// No stream is open yet.
    pub fn new(inputs: InputSender) -> Self {
        Self { inputs, open: Arc::default() }
    }

    /// Passes an authenticated stream to the node, until either end closes it or `expired` completes.
    pub fn attach(
        &self,
        (node, address): (NodeId, Option<IpAddr>),
        incoming: Streaming<Frame>,
        expired: impl Future<Output = ()> + Send + 'static,
    ) -> OutgoingFrames {
        let (queue, outgoing) = mpsc::channel(QUEUED_MAX);
        let (_reader_guard, closed) = oneshot::channel();
        let stream = {
            let mut open = self.lock();
            open.last_id += 1;
            let stream = StreamId(open.last_id);
            open.streams.insert(stream, StreamHandle { queue, _reader_guard });
            stream
        };
        let streams = self.clone();
        tokio::spawn(async move {
            streams.deliver(stream, StreamEvent::Opened { node, address }).await;
            tokio::select! {
                () = streams.read(stream, incoming) => {}
                () = expired => {}
                _ = closed => {}
            }
            streams.lock().streams.remove(&stream);
            streams.deliver(stream, StreamEvent::Closed).await;
        });
        ReceiverStream::new(outgoing)
    }

    /// Sends a message. The stream is closed if the message is final or cannot be queued.
    pub fn send(&self, stream: StreamId, message: &DownstreamMessage) {
        let mut open = self.lock();
        let Some(handle) = open.streams.get(&stream) else { return };
        let queued = message
            .encode()
            .is_ok_and(|message| handle.queue.try_send(Ok(Frame { message })).is_ok());
        if !queued || message.is_final() {
            open.streams.remove(&stream);
        }
    }

    async fn read(&self, stream: StreamId, mut incoming: Streaming<Frame>) {
        while let Some(Ok(frame)) = incoming.next().await {
            // A newer release may have further messages.
            if let Ok(message) = UpstreamMessage::decode(&frame.message) {
                self.deliver(stream, StreamEvent::Received(message)).await;
            }
        }
    }

    async fn deliver(&self, stream: StreamId, event: StreamEvent) {
        self.inputs.deliver(Event::Remote { stream, event }).await;
    }

    fn lock(&self) -> MutexGuard<'_, OpenStreams> {
        self.open.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
