//! One stream to one gateway.

use anyhow::Result;
use rota_execution::executor::remote::{
    DownstreamMessage, Gateway, GatewayNotice, UpstreamMessage,
};
use rota_rpc::remote::Frame;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::{Code, Status};

use crate::link::GatewayTransport;

/// What happens on a stream.
pub enum SessionEvent {
    Connected,
    Received(DownstreamMessage),
    Notice(GatewayNotice),
    /// The stream has ended. Holds the error message if it failed.
    Ended(Option<String>),
}

/// A stream to one gateway. Dropping the session closes the stream and discards unread events.
pub struct Session {
    pub gateway: Gateway,
    outgoing: mpsc::UnboundedSender<Frame>,
    events: mpsc::UnboundedReceiver<SessionEvent>,
    _task: JoinSet<()>,
}

impl Session {
    pub fn open(link: GatewayTransport, gateway: Gateway) -> Self {
        let (outgoing, frames) = mpsc::unbounded_channel();
        let (sender, events) = mpsc::unbounded_channel();
        let (mut task, member) = (JoinSet::new(), gateway.clone());
        task.spawn(async move {
            // The receiver outlives this task.
            let report = |event| drop(sender.send(event));
            report(match run_session(&link, &member, frames, &report).await {
                Ok(()) => SessionEvent::Ended(None),
                Err(error) => match error.downcast_ref::<Status>() {
                    Some(status) if status.code() == Code::PermissionDenied => {
                        SessionEvent::Received(DownstreamMessage::Refused(status.message().into()))
                    }
                    Some(status) => SessionEvent::Ended(Some(status.message().to_owned())),
                    None => SessionEvent::Ended(Some(format!("{error:#}"))),
                },
            });
        });
        Self { gateway, outgoing, events, _task: task }
    }

    /// Queues a message for the gateway. A lost message is resent in the next session.
    pub fn send(&self, message: &UpstreamMessage) {
        if let Ok(message) = message.encode() {
            let _ = self.outgoing.send(Frame { message });
        }
    }

    pub async fn next(&mut self) -> SessionEvent {
        self.events.recv().await.unwrap_or(SessionEvent::Ended(None))
    }
}

async fn run_session(
    link: &GatewayTransport,
    gateway: &Gateway,
    frames: mpsc::UnboundedReceiver<Frame>,
    report: &(impl Fn(SessionEvent) + Sync),
) -> Result<()> {
    let mut client = link.client(gateway).await?;
    let mut incoming = client.session(UnboundedReceiverStream::new(frames)).await?.into_inner();
    report(SessionEvent::Connected);
    while let Some(frame) = incoming.message().await? {
        let message = DownstreamMessage::decode(&frame.message).map(SessionEvent::Received);
        match message.or_else(|error| {
            GatewayNotice::decode(&frame.message).map(SessionEvent::Notice).or(Err(error))
        }) {
            Ok(event) => report(event),
            Err(error) => {
                tracing::warn!(%error, "ignored a message that could not be decoded; the cluster node that sent it \
                 probably runs a newer Rota release")
            }
        }
    }
    Ok(())
}
