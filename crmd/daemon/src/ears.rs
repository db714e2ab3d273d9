//! The port between nodes: peers and newcomers, on all links.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use rota_ids::{NodeId, NodeName};
use rota_node::Event;
use rota_node::links::NO_LINK;
use rota_node::message::Message;
use rota_node::state::ClusterState;
use rota_settings::{Settings, node_of_certificate};
use rota_wire::peer::envelope::Body;
use rota_wire::peer::peer_server::{Peer, PeerServer};
use rota_wire::peer::{Delivered, Envelope, LinksReply, LinksRequest, Looks, TryDevicesRequest};
use tokio::net::TcpListener;
use tokio::sync::{mpsc, watch};
use tokio::task::AbortHandle;
use tokio_stream::StreamExt;
use tokio_stream::wrappers::ReceiverStream;
use tonic::service::interceptor::{InterceptedService, Interceptor};
use tonic::transport::Server;
use tonic::transport::server::{Router, TlsConnectInfo};
use tonic::{Request, Response, Status, Streaming};

use crate::access::aside;
use crate::gate::{Gate, Pass};
use crate::gone_on::{self, GoneOn};
use crate::join::Door;
use crate::keys::{Keys, Tls};
use crate::node_loop::Inputs;
use crate::peers::MESSAGE_MAX;
use crate::reach::{Reach, decode, encode};
use crate::reports;

/// Calls at once on one connection: a member needs one, and whoever is unknown gets no memory.
const STREAMS_MAX: u32 = 4;

/// How often callers are asked whether they live.
const CALLERS_LIVE: Duration = Duration::from_secs(10);

/// Listens to peers and newcomers on all links. Clones are the same.
#[derive(Clone)]
pub struct Port {
    name: NodeName,
    keys: Arc<Keys>,
    inputs: Inputs,
    reach: Reach,
    gone_on: GoneOn,
    gate: Arc<Gate>,
    /// Newcomers are let in one at a time, whatever link they come by.
    turn: Arc<tokio::sync::Mutex<()>>,
    /// Numbers of nodes that were taken out.
    removed: watch::Sender<BTreeSet<NodeId>>,
    listening: Arc<Mutex<BTreeMap<SocketAddr, AbortHandle>>>,
}

impl Port {
    /// Begins to listen.
    pub fn open(
        settings: &Settings,
        keys: &Arc<Keys>,
        inputs: &Inputs,
        reach: &Reach,
        gone_on: &GoneOn,
    ) -> Self {
        let port = Self {
            name: settings.node.as_str().into(),
            keys: Arc::clone(keys),
            inputs: inputs.clone(),
            reach: reach.clone(),
            gone_on: gone_on.clone(),
            gate: Arc::default(),
            turn: Arc::default(),
            removed: watch::Sender::default(),
            listening: Arc::default(),
        };
        port.listen_on(settings.listen());
        port
    }

    /// These are the nodes now, and who was one.
    pub fn meet(&self, state: &ClusterState) {
        let links = state.roster.values().flat_map(|member| &member.links);
        self.gate.expect(links.map(SocketAddr::ip).collect());
        let numbers = (0..=state.highest_id).map(NodeId);
        self.removed.send_replace(numbers.filter(|node| state.was_removed(*node)).collect());
    }

    /// Listens on these addresses and no others. Who has called on another one already may go on.
    pub fn listen_on(&self, links: &[SocketAddr]) {
        let mut listening = self.listening.lock().unwrap_or_else(PoisonError::into_inner);
        listening.retain(|address, listener| {
            let stays = links.contains(address);
            if !stays {
                listener.abort();
            }
            stays
        });
        for &address in links.iter().filter(|address| **address != NO_LINK) {
            let port = self.clone();
            listening.entry(address).or_insert_with(|| {
                tokio::spawn(async move { port.listen(address).await }).abort_handle()
            });
        }
    }

    async fn listen(&self, address: SocketAddr) {
        let mut told = None;
        loop {
            match TcpListener::bind(address).await {
                Ok(listener) => {
                    told = None;
                    self.answer(listener).await;
                }
                // Once: an interface without a cable may stay so for months.
                Err(error) if told != Some(error.kind()) => {
                    tracing::warn!(%address, ?error, "cannot listen; trying again");
                    told = Some(error.kind());
                }
                Err(_) => {}
            }
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    }

    /// Takes connections; those that come after a change of keys are asked for the new ones.
    async fn answer(&self, listener: TcpListener) {
        let mut lines = Arc::clone(&self.gate).open(listener);
        let mut tls = self.keys.tls();
        loop {
            let present = tls.borrow_and_update().clone();
            let server = match self.server(&present) {
                Ok(server) => server,
                Err(error) => return tracing::error!(?error, "this node's certificate"),
            };
            let (into, taken) = mpsc::channel(1);
            let mut serving = tokio::spawn(server.serve_with_incoming(ReceiverStream::new(taken)));
            loop {
                tokio::select! {
                    changed = tls.changed() => match changed {
                        Ok(()) => break,
                        Err(_) => return,
                    },
                    ended = &mut serving => {
                        return tracing::warn!(?ended, "cannot serve; trying again");
                    }
                    line = lines.next() => match line {
                        Some(line) => if into.send(line).await.is_err() { break },
                        None => return,
                    },
                }
            }
        }
    }

    fn server(&self, tls: &Tls) -> Result<Router, tonic::transport::Error> {
        let ears = Ears {
            name: self.name.clone(),
            inputs: self.inputs.clone(),
            reach: self.reach.clone(),
            gone_on: self.gone_on.clone(),
            believes: tls.oldest,
            oldest: self.keys.ears(),
            removed: self.removed.subscribe(),
        };
        let peers = PeerServer::new(ears).max_decoding_message_size(MESSAGE_MAX);
        let door = Door {
            inputs: self.inputs.clone(),
            keys: Arc::clone(&self.keys),
            turn: Arc::clone(&self.turn),
        };
        Ok(Server::builder()
            .tls_config(tls.server.clone())?
            .max_concurrent_streams(STREAMS_MAX)
            // Who lost its power says no goodbye: its streams would stay for ever.
            .http2_keepalive_interval(Some(CALLERS_LIVE))
            .add_service(of_members(peers, self.removed.subscribe(), self.gone_on.clone()))
            .add_service(door.service()))
    }
}

struct Ears {
    name: NodeName,
    inputs: Inputs,
    reach: Reach,
    gone_on: GoneOn,
    /// The oldest keys with which one is let in here.
    believes: u64,
    /// The oldest keys that count.
    oldest: watch::Receiver<u64>,
    /// Who was taken out.
    removed: watch::Receiver<BTreeSet<NodeId>>,
}

impl Ears {
    /// The node that calls, if it is one of this cluster.
    async fn admit<T: Sync>(&self, request: &Request<T>) -> Result<(NodeId, Pass), Status> {
        let (from, pass) = caller(request)?;
        match self.inputs.look(move |node, _| node.listens_to(from)).await {
            Some(true) => Ok((from, pass)),
            Some(false) => {
                self.gone_on.refused(from, request.metadata());
                Err(gone_on::refusal())
            }
            None => Err(Status::unavailable("the daemon is about to end")),
        }
    }
}

#[tonic::async_trait]
impl Peer for Ears {
    async fn deliver(
        &self,
        request: Request<Streaming<Envelope>>,
    ) -> Result<Response<Delivered>, Status> {
        let (from, pass) = self.admit(&request).await?;
        pass.is_known();
        let (mut stream, mut oldest) = (request.into_inner(), self.oldest.clone());
        let outdated = async { oldest.wait_for(|oldest| *oldest > self.believes).await.is_ok() };
        let mut outdated = std::pin::pin!(outdated);
        let mut removed = self.removed.clone();
        let removed = async { removed.wait_for(|nodes| nodes.contains(&from)).await.is_ok() };
        let mut removed = std::pin::pin!(removed);
        loop {
            let envelope = tokio::select! {
                biased;
                _ = &mut outdated => {
                    return Err(Status::unauthenticated("the keys have changed; call again"));
                }
                _ = &mut removed => return Err(gone_on::refusal()),
                envelope = stream.next() => match envelope {
                    Some(envelope) => envelope?,
                    None => break,
                },
            };
            if envelope.from != from.0 {
                return Err(Status::permission_denied("you are somebody else"));
            }
            let event = match envelope.body {
                Some(Body::Raft(message)) => Event::Raft { from, message },
                Some(Body::Node(bytes)) => match Message::decode(&bytes) {
                    Ok(message) => {
                        if matches!(message, Message::StoreIsNew { .. }) {
                            self.gone_on.has_no_log(from);
                        }
                        Event::Peer { from, message }
                    }
                    Err(error) => {
                        tracing::warn!(%from, %error, "message not understood");
                        continue;
                    }
                },
                // A newer peer says something that we do not know yet.
                None => continue,
            };
            self.inputs.deliver(event).await;
        }
        Ok(Response::new(Delivered {}))
    }

    async fn links(&self, request: Request<LinksRequest>) -> Result<Response<LinksReply>, Status> {
        self.admit(&request).await?;
        let ending = || Status::unavailable("the daemon is about to end");
        let seen = reports::look(&self.inputs).await.ok_or_else(ending)?;
        let name = self.name.clone();
        let json = aside(move || {
            let json = serde_json::to_string(&reports::make(&seen, &name).links);
            json.map_err(|error| Status::internal(error.to_string()))
        });
        Ok(Response::new(LinksReply { json: json.await? }))
    }

    async fn try_devices(
        &self,
        request: Request<TryDevicesRequest>,
    ) -> Result<Response<Looks>, Status> {
        self.admit(&request).await?.1.is_known();
        let found = self.reach.try_here(&request.into_inner().devices).await?;
        encode(&found).map(Response::new)
    }

    async fn hear_looks(&self, request: Request<Looks>) -> Result<Response<Delivered>, Status> {
        self.admit(&request).await?;
        self.reach.learn(decode(&request.into_inner())?);
        Ok(Response::new(Delivered {}))
    }
}

/// Looks at a request of which nothing has been read.
#[derive(Clone)]
struct Doorkeeper {
    removed: watch::Receiver<BTreeSet<NodeId>>,
    gone_on: GoneOn,
}

impl Interceptor for Doorkeeper {
    fn call(&mut self, request: Request<()>) -> Result<Request<()>, Status> {
        let (from, _) = caller(&request)?;
        if self.removed.borrow().contains(&from) {
            self.gone_on.refused(from, request.metadata());
            return Err(gone_on::refusal());
        }
        Ok(request)
    }
}

/// A service for nodes alone: those who show a certificate of our authority, and were not taken out. The
/// service itself sees a request only when the whole of it is in memory, and anybody could fill that.
fn of_members<S>(
    service: S,
    removed: watch::Receiver<BTreeSet<NodeId>>,
    gone_on: GoneOn,
) -> InterceptedService<S, Doorkeeper> {
    InterceptedService::new(service, Doorkeeper { removed, gone_on })
}

/// Who calls, by the certificate that our authority gave, and its connection.
fn caller<T>(request: &Request<T>) -> Result<(NodeId, Pass), Status> {
    let connection = request.extensions().get::<TlsConnectInfo<Pass>>();
    let certificates = connection.and_then(TlsConnectInfo::peer_certs);
    let certificate = certificates.as_ref().and_then(|chain| chain.first());
    let from = certificate.and_then(|certificate| node_of_certificate(certificate.as_ref()));
    from.zip(connection.map(|connection| connection.get_ref().clone()))
        .ok_or_else(|| Status::unauthenticated("only nodes of this cluster may talk to nodes"))
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::future::Ready;
    use std::task::{Context, Poll};

    use rota_settings::{Authority, server_name};
    use rota_wire::peer::peer_client::PeerClient;
    use tonic::body::Body as Content;
    use tonic::codegen::{Service, http};
    use tonic::server::NamedService;
    use tonic::transport::{Certificate, ClientTlsConfig, Endpoint, Identity, ServerTlsConfig};

    use super::*;

    /// Says that it would have read whatever came in.
    #[derive(Clone)]
    struct Reader;

    impl NamedService for Reader {
        const NAME: &'static str = <PeerServer<Ears> as NamedService>::NAME;
    }

    impl Service<http::Request<Content>> for Reader {
        type Response = http::Response<Content>;
        type Error = Infallible;
        type Future = Ready<Result<Self::Response, Infallible>>;

        fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
            Poll::Ready(Ok(()))
        }

        fn call(&mut self, _: http::Request<Content>) -> Self::Future {
            std::future::ready(Ok(Status::data_loss("it is read").into_http()))
        }
    }

    #[tokio::test]
    async fn nothing_is_read_of_who_shows_no_certificate_or_was_taken_out() {
        let authority = Authority::found("test").unwrap();
        let root = Certificate::from_pem(&authority.certificate);
        let identity = |node| {
            let own = authority.issue(NodeId(node)).unwrap();
            Identity::from_pem(own.certificate, own.key)
        };
        let tls = ServerTlsConfig::new()
            .identity(identity(1))
            .client_ca_root(root.clone())
            .client_auth_optional(true);
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let removed = watch::Sender::new(BTreeSet::from([NodeId(3)]));
        let gone_on = GoneOn::open(std::path::Path::new("/nonexistent"));
        let server = Server::builder().tls_config(tls).unwrap();
        let server =
            { server }.add_service(of_members(Reader, removed.subscribe(), gone_on.clone()));
        tokio::spawn(server.serve_with_incoming(Arc::new(Gate::default()).open(listener)));

        let ask = async |identity: Option<Identity>| {
            let tls = ClientTlsConfig::new().ca_certificate(root.clone());
            let tls = tls.domain_name(server_name(NodeId(1)));
            let tls = identity.into_iter().fold(tls, ClientTlsConfig::identity);
            let way = Endpoint::from_shared(format!("https://{address}")).unwrap();
            let line = way.tls_config(tls).unwrap().connect().await.unwrap();
            PeerClient::new(line).hear_looks(Looks::default()).await.unwrap_err().code()
        };
        assert_eq!(ask(None).await, tonic::Code::Unauthenticated);
        assert_eq!(ask(Some(identity(3))).await, tonic::Code::PermissionDenied);
        assert_eq!(gone_on.told().outside, ["node 3"], "people are told of it");
        assert_eq!(ask(Some(identity(2))).await, tonic::Code::DataLoss);
    }
}
