//! One stream to one gateway.

use anyhow::Result;
use rota_executor::remote::{Downstream, Gateway, Upstream};
use rota_wire::remote::Frame;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::{Code, Status};

use crate::link::Link;

/// What happens on a stream.
pub enum Event {
    Connected,
    Received(Downstream),
    /// With the error, if it has failed.
    Ended(Option<String>),
}

/// Dropping it closes the stream, and discards the events that were not read.
pub struct Session {
    pub gateway: Gateway,
    outgoing: mpsc::UnboundedSender<Frame>,
    events: mpsc::UnboundedReceiver<Event>,
    _task: JoinSet<()>,
}

impl Session {
    pub fn open(link: Link, gateway: Gateway) -> Self {
        let (outgoing, frames) = mpsc::unbounded_channel();
        let (sender, events) = mpsc::unbounded_channel();
        let (mut task, member) = (JoinSet::new(), gateway.clone());
        task.spawn(async move {
            // The receiver outlives this task.
            let report = |event| drop(sender.send(event));
            report(match carry(&link, &member, frames, &report).await {
                Ok(()) => Event::Ended(None),
                Err(error) => match error.downcast_ref::<Status>() {
                    Some(status) if status.code() == Code::PermissionDenied => {
                        Event::Received(Downstream::Refused(status.message().into()))
                    }
                    Some(status) => Event::Ended(Some(status.message().to_owned())),
                    None => Event::Ended(Some(format!("{error:#}"))),
                },
            });
        });
        Self { gateway, outgoing, events, _task: task }
    }

    /// A message that is lost is repeated in the next session.
    pub fn send(&self, message: &Upstream) {
        if let Ok(message) = message.encode() {
            let _ = self.outgoing.send(Frame { message });
        }
    }

    pub async fn next(&mut self) -> Event {
        self.events.recv().await.unwrap_or(Event::Ended(None))
    }
}

async fn carry(
    link: &Link,
    gateway: &Gateway,
    frames: mpsc::UnboundedReceiver<Frame>,
    report: &(impl Fn(Event) + Sync),
) -> Result<()> {
    let mut client = link.client(gateway).await?;
    let mut incoming = client.session(UnboundedReceiverStream::new(frames)).await?.into_inner();
    report(Event::Connected);
    while let Some(frame) = incoming.message().await? {
        match Downstream::decode(&frame.message) {
            Ok(message) => report(Event::Received(message)),
            Err(error) => {
                tracing::warn!(%error, "ignored a message that could not be decoded; the cluster node that sent it \
                 probably runs a newer Rota release")
            }
        }
    }
    Ok(())
}
