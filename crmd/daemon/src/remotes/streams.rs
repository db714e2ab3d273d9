//! Carries messages between this member's event loop and the gRPC streams of remote nodes.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use rota_engine::{Input, StreamEvent, StreamId};
use rota_execution::executor::remote::{DownstreamMessage, GatewayNotice, UpstreamMessage};
use rota_rpc::remote::Frame;
use rota_types::NodeId;
use tokio::sync::{mpsc, oneshot};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Status, Streaming};

use crate::inputs::InputSender;

/// The capacity of a remote node's send queue. On overflow the stream is closed, and the node receives the state of all
/// its resource instances when it reconnects.
const QUEUED_MAX: usize = 1_024;

/// The stream of frames that this member sends to a remote node.
pub type OutgoingFrames = ReceiverStream<Result<Frame, Status>>;

/// The open streams to remote nodes. Clones share state.
#[derive(Clone)]
pub struct RemoteStreams {
    inputs: InputSender,
    open: Arc<Mutex<OpenStreams>>,
}

#[derive(Default)]
struct OpenStreams {
    last_id: u64,
    /// The open streams by id. Removing an entry closes its stream in both directions.
    streams: BTreeMap<StreamId, StreamHandle>,
}

struct StreamHandle {
    queue: mpsc::Sender<Result<Frame, Status>>,
    _reader_guard: oneshot::Sender<()>,
}

impl RemoteStreams {
    /// Creates an empty registry of remote node streams.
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
                ended = streams.read(stream, incoming) => if let Err(error) = ended {
                    tracing::info!(%node, error = error.message(), "the connection of a remote node failed");
                },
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
        self.send_frame(stream, message.encode().ok(), message.is_final());
    }

    /// Sends a notice. The stream is closed if it cannot be queued.
    pub fn notify(&self, stream: StreamId, notice: &GatewayNotice) {
        self.send_frame(stream, notice.encode().ok(), false);
    }

    fn send_frame(&self, stream: StreamId, message: Option<Vec<u8>>, is_final: bool) {
        let mut open = self.lock();
        let Some(handle) = open.streams.get(&stream) else { return };
        let queued =
            message.is_some_and(|message| handle.queue.try_send(Ok(Frame { message })).is_ok());
        if !queued || is_final {
            open.streams.remove(&stream);
        }
    }

    async fn read(&self, stream: StreamId, mut incoming: Streaming<Frame>) -> Result<(), Status> {
        while let Some(frame) = incoming.message().await? {
            // Ignore undecodable frames, which may be message types of a newer release.
            if let Ok(message) = UpstreamMessage::decode(&frame.message) {
                self.deliver(stream, StreamEvent::Received(message)).await;
            }
        }
        Ok(())
    }

    async fn deliver(&self, stream: StreamId, event: StreamEvent) {
        self.inputs.deliver(Input::Remote { stream, event }).await;
    }

    fn lock(&self) -> MutexGuard<'_, OpenStreams> {
        self.open.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
