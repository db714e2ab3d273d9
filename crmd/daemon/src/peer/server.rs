//! Listens on every link for peers and joining nodes.

mod admission;
mod auth;
mod dedup;
mod join;
mod service;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use rota_engine::links::NO_LINK;
use rota_engine::state::ClusterState;
use rota_membership_net::Handle;
use rota_rpc::peer::peer_server::PeerServer;
use rota_types::{NodeId, NodeName};
use tokio::net::TcpListener;
use tokio::sync::{mpsc, watch};
use tokio::task::AbortHandle;
use tokio_stream::StreamExt;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Server;
use tonic::transport::server::Router;

pub use self::admission::ConnectionHandle;
use self::auth::restrict_to_members;
use self::dedup::Dedup;
use self::join::JoinService;
pub use self::service::FencingHandler;
use self::service::PeerService;
use crate::inputs::InputSender;
use crate::peer::MESSAGE_MAX;
use crate::peer::exclusion::ExclusionTracker;
use crate::peer::keys::{KeyManager, PeerTlsConfig};
use crate::peer::server::admission::ConnectionLimiter;
use crate::rpc::RequestGate;

/// Concurrent requests per connection. A member needs one; the limit bounds memory for
/// unauthenticated clients.
const STREAMS_MAX: u32 = 4;

const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(10);

/// The services for remote nodes, which share the peers' port.
pub trait RemoteServices: Send + Sync {
    /// Adds the remote node services to `router`, which trusts keys of `trusted_generation` and later.
    fn add_services(&self, router: Router, trusted_generation: u64) -> Router;
}

/// The components that serve incoming requests.
pub struct PeerHandlers {
    /// This node's name.
    pub name: NodeName,
    /// The event loop's input queue, which receives peer messages and join requests.
    pub inputs: InputSender,
    /// Authenticates connections.
    pub keys: Arc<KeyManager>,
    /// Records requests from removed nodes.
    pub exclusion: ExclusionTracker,
    /// The heartbeat thread, which reports the state of the links.
    pub heartbeat: Weak<Handle>,
    /// Answers requests about fence devices.
    pub fencing: Box<dyn FencingHandler>,
    /// Serves remote nodes.
    pub remotes: Box<dyn RemoteServices>,
    /// Keeps joins from overlapping with a reload.
    pub gate: Arc<RequestGate>,
}

/// The listening sockets. Clones share state.
#[derive(Clone)]
pub struct PeerListener {
    handlers: Arc<PeerHandlers>,
    admission: Arc<ConnectionLimiter>,
    /// Serializes joins across all links.
    join_lock: Arc<tokio::sync::Mutex<()>>,
    /// The ids of removed nodes.
    removed_nodes: watch::Sender<BTreeSet<NodeId>>,
    dedup: Dedup,
    /// The listen addresses, indexed by link number.
    addresses: watch::Sender<Vec<SocketAddr>>,
    listener_tasks: Arc<Mutex<BTreeMap<SocketAddr, AbortHandle>>>,
    /// Addresses whose port was in use at the last attempt.
    addresses_in_use: Arc<Mutex<BTreeSet<SocketAddr>>>,
}

impl PeerListener {
    /// Starts listening.
    pub fn open(addresses: &[SocketAddr], handlers: PeerHandlers) -> Self {
        let server = Self {
            handlers: Arc::new(handlers),
            admission: Arc::default(),
            join_lock: Arc::default(),
            removed_nodes: watch::Sender::default(),
            dedup: Dedup::default(),
            addresses: watch::Sender::default(),
            listener_tasks: Arc::default(),
            addresses_in_use: Arc::default(),
        };
        server.listen_on(addresses);
        server
    }

    /// Updates the current and the removed nodes.
    pub fn set_members(&self, state: &ClusterState) {
        let links = state.roster.values().flat_map(|member| &member.links);
        self.admission.set_node_addresses(links.map(SocketAddr::ip).collect());
        let numbers = (0..=state.highest_id).map(NodeId);
        self.removed_nodes.send_replace(numbers.filter(|node| state.was_removed(*node)).collect());
    }

    /// Listens on exactly these addresses. Established connections are kept.
    pub fn listen_on(&self, links: &[SocketAddr]) {
        self.addresses.send_replace(links.to_vec());
        let mut listening = self.listener_tasks.lock().unwrap_or_else(PoisonError::into_inner);
        listening.retain(|address, listener| {
            let is_wanted = links.contains(address);
            if !is_wanted {
                listener.abort();
            }
            is_wanted
        });
        for &address in links.iter().filter(|address| **address != NO_LINK) {
            let server = self.clone();
            listening.entry(address).or_insert_with(|| {
                tokio::spawn(async move { server.listen(address).await }).abort_handle()
            });
        }
    }

    /// The configured addresses.
    pub fn addresses(&self) -> Vec<SocketAddr> {
        self.addresses.borrow().clone()
    }

    /// The configured addresses whose port another program uses.
    pub fn addresses_in_use(&self) -> Vec<SocketAddr> {
        let listening = self.listener_tasks.lock().unwrap_or_else(PoisonError::into_inner);
        let in_use = self.addresses_in_use.lock().unwrap_or_else(PoisonError::into_inner);
        in_use.iter().copied().filter(|address| listening.contains_key(address)).collect()
    }

    async fn bind(&self, address: SocketAddr) -> std::io::Result<TcpListener> {
        let bound = TcpListener::bind(address).await;
        let mut in_use = self.addresses_in_use.lock().unwrap_or_else(PoisonError::into_inner);
        match &bound {
            Err(error) if error.kind() == std::io::ErrorKind::AddrInUse => in_use.insert(address),
            _ => in_use.remove(&address),
        };
        bound
    }

    async fn listen(&self, address: SocketAddr) {
        let mut logged = None;
        loop {
            match self.bind(address).await {
                Ok(listener) => {
                    logged = None;
                    self.accept(listener).await;
                }
                // Log each kind of error only once, because an interface may stay down for months.
                Err(error) if logged != Some(error.kind()) => {
                    tracing::warn!(%address, ?error, "could not listen for connections from other nodes; retrying");
                    logged = Some(error.kind());
                }
                Err(_) => {}
            }
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    }

    /// Accepts connections, each with the keys that are current at that time.
    async fn accept(&self, listener: TcpListener) {
        let mut connections = Arc::clone(&self.admission).accept_connections(listener);
        let mut tls = self.handlers.keys.tls();
        loop {
            let current = tls.borrow_and_update().clone();
            let server = match self.build_router(&current) {
                Ok(server) => server,
                Err(error) => {
                    return tracing::error!(?error, "could not load the node certificate");
                }
            };
            let (sender, queue) = mpsc::channel(1);
            let mut serving = tokio::spawn(server.serve_with_incoming(ReceiverStream::new(queue)));
            loop {
                tokio::select! {
                    changed = tls.changed() => match changed {
                        Ok(()) => break,
                        Err(_) => return,
                    },
                    ended = &mut serving => {
                        return tracing::warn!(?ended, "the listener for connections from other nodes failed; restarting it");
                    }
                    connection = connections.next() => match connection {
                        Some(connection) => if sender.send(connection).await.is_err() { break },
                        None => return,
                    },
                }
            }
        }
    }

    fn build_router(&self, tls: &PeerTlsConfig) -> Result<Router, tonic::transport::Error> {
        let service = PeerService {
            handlers: Arc::clone(&self.handlers),
            dedup: self.dedup.clone(),
            trusted_generation: tls.oldest_trusted_generation,
            removed_nodes: self.removed_nodes.subscribe(),
        };
        let peers = PeerServer::new(service).max_decoding_message_size(MESSAGE_MAX);
        let join = JoinService {
            inputs: self.handlers.inputs.clone(),
            keys: Arc::clone(&self.handlers.keys),
            gate: Arc::clone(&self.handlers.gate),
            join_lock: Arc::clone(&self.join_lock),
        };
        let router = Server::builder()
            .tls_config(tls.server.clone())?
            .max_concurrent_streams(STREAMS_MAX)
            // Use keepalives to close the streams of a peer that lost power.
            .http2_keepalive_interval(Some(KEEPALIVE_INTERVAL))
            .add_service(restrict_to_members(
                peers,
                self.removed_nodes.subscribe(),
                self.handlers.exclusion.clone(),
            ))
            .add_service(join.into_server());
        Ok(self.handlers.remotes.add_services(router, tls.oldest_trusted_generation))
    }
}
