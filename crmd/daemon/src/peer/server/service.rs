//! The gRPC service that nodes offer each other.

use std::collections::BTreeSet;
use std::sync::Arc;

use rota_engine::Input;
use rota_engine::message::Message;
use rota_rpc::peer::envelope::Body;
use rota_rpc::peer::peer_server::Peer;
use rota_rpc::peer::{
    Delivered, DeviceChecks, Envelope, LinksReply, LinksRequest, NeighbourReply, NeighbourRequest,
    TryDevicesRequest,
};
use rota_types::NodeId;
use tokio::sync::watch;
use tokio_stream::StreamExt;
use tonic::{Request, Response, Status, Streaming};

use super::auth::identify_caller;
use super::dedup::Dedup;
use crate::peer::removed_node::removed_node_error;
use crate::peer::server::admission::ConnectionHandle;
use crate::peer::{heartbeat, link_status};
use crate::rpc::{run_blocking, shutting_down_error};

/// Answers the requests of authenticated peers about fence devices.
#[tonic::async_trait]
pub trait FencingHandler: Send + Sync {
    /// Checks these devices from this node; all of them if none is named.
    async fn check_devices(&self, devices: &[String]) -> Result<DeviceChecks, Status>;

    /// Records the results of another node's check.
    fn record_checks(&self, results: &DeviceChecks) -> Result<(), Status>;

    /// This node's address on the network of the fence devices.
    async fn own_address(&self, request: NeighbourRequest) -> Result<NeighbourReply, Status>;
}

/// Serves the connections that were accepted with one set of keys.
pub(super) struct PeerService {
    pub handlers: Arc<super::PeerHandlers>,
    pub dedup: Dedup,
    /// The oldest key generation that these connections may have used.
    pub trusted_generation: u64,
    pub removed_nodes: watch::Receiver<BTreeSet<NodeId>>,
}

impl PeerService {
    /// Identifies the calling node, and rejects it if it was removed.
    async fn authorize<T: Sync>(
        &self,
        request: &Request<T>,
    ) -> Result<(NodeId, ConnectionHandle), Status> {
        let (from, ticket) = identify_caller(request)?;
        match self.handlers.inputs.query(move |node| node.accepts_messages_from(from)).await {
            Some(true) => Ok((from, ticket)),
            Some(false) => {
                self.handlers.exclusion.record_removed_caller(from, request.metadata());
                Err(removed_node_error())
            }
            None => Err(shutting_down_error()),
        }
    }
}

#[tonic::async_trait]
impl Peer for PeerService {
    async fn deliver(
        &self,
        request: Request<Streaming<Envelope>>,
    ) -> Result<Response<Delivered>, Status> {
        let (from, ticket) = self.authorize(&request).await?;
        ticket.mark_authenticated();
        let (mut stream, mut oldest_trusted) =
            (request.into_inner(), self.handlers.keys.incoming_generation());
        let outdated = async {
            oldest_trusted
                .wait_for(|oldest_trusted| *oldest_trusted > self.trusted_generation)
                .await
                .is_ok()
        };
        let mut outdated = std::pin::pin!(outdated);
        let mut removed = self.removed_nodes.clone();
        let removed = async { removed.wait_for(|nodes| nodes.contains(&from)).await.is_ok() };
        let mut removed = std::pin::pin!(removed);
        loop {
            let envelope = tokio::select! {
                biased;
                _ = &mut outdated => {
                    return Err(Status::unauthenticated("the cluster keys were rotated; reconnect with the new certificate"));
                }
                _ = &mut removed => return Err(removed_node_error()),
                envelope = stream.next() => match envelope {
                    Some(envelope) => envelope?,
                    None => break,
                },
            };
            if envelope.from != from.0 {
                return Err(Status::permission_denied(
                    "refused a peer message: the sender does not match the certificate of the \
                     connection",
                ));
            }
            let event = match envelope.body {
                Some(Body::Raft(message)) => Input::Raft { from, message },
                Some(Body::Node(bytes) | Body::OptionalNode(bytes)) => {
                    match Message::decode(&bytes) {
                        Ok(message) => {
                            if matches!(message, Message::StoreIsNew { .. }) {
                                self.handlers.exclusion.record_missing_log(from);
                            }
                            Input::Peer { from, message }
                        }
                        Err(error) => {
                            tracing::warn!(%from, %error, "ignored a message from another node, because the message could \
                                 not be decoded");
                            continue;
                        }
                    }
                }
                // Ignore an unknown message type from a newer release.
                None => continue,
            };
            self.dedup
                .deliver_once(from, envelope.serial, self.handlers.inputs.deliver(event))
                .await;
        }
        Ok(Response::new(Delivered {}))
    }

    async fn links(&self, request: Request<LinksRequest>) -> Result<Response<LinksReply>, Status> {
        self.authorize(&request).await?;
        let state = self
            .handlers
            .inputs
            .query(|node| node.state().clone())
            .await
            .ok_or_else(shutting_down_error)?;
        let handlers = Arc::clone(&self.handlers);
        let json = run_blocking(move || {
            let net = heartbeat::status(&handlers.heartbeat);
            let links = net.map(|net| link_status::link_reports(&handlers.name, &state, &net));
            serde_json::to_string(&links.unwrap_or_default())
                .map_err(|error| Status::internal(error.to_string()))
        });
        Ok(Response::new(LinksReply { json: json.await? }))
    }

    async fn neighbour(
        &self,
        request: Request<NeighbourRequest>,
    ) -> Result<Response<NeighbourReply>, Status> {
        self.authorize(&request).await?;
        self.handlers.fencing.own_address(request.into_inner()).await.map(Response::new)
    }

    async fn try_devices(
        &self,
        request: Request<TryDevicesRequest>,
    ) -> Result<Response<DeviceChecks>, Status> {
        self.authorize(&request).await?.1.mark_authenticated();
        self.handlers.fencing.check_devices(&request.get_ref().devices).await.map(Response::new)
    }

    async fn hear_looks(
        &self,
        request: Request<DeviceChecks>,
    ) -> Result<Response<Delivered>, Status> {
        self.authorize(&request).await?;
        self.handlers.fencing.record_checks(request.get_ref())?;
        Ok(Response::new(Delivered {}))
    }
}
