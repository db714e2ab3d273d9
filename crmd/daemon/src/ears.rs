//! The port between nodes: peers and newcomers, on all links.

mod copies;
mod doorkeeper;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use rota_ids::{NodeId, NodeName};
use rota_node::Event;
use rota_node::links::NO_LINK;
use rota_node::message::Message;
use rota_node::state::ClusterState;
use rota_settings::Settings;
use rota_wire::peer::envelope::Body;
use rota_wire::peer::peer_server::{Peer, PeerServer};
use rota_wire::peer::{
    Delivered, Envelope, LinksReply, LinksRequest, Looks, NeighbourReply, NeighbourRequest,
    TryDevicesRequest,
};
use tokio::net::TcpListener;
use tokio::sync::{mpsc, watch};
use tokio::task::AbortHandle;
use tokio_stream::StreamExt;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Server;
use tonic::transport::server::Router;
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

use copies::Copies;
use doorkeeper::{caller, of_members};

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
    copies: Copies,
    listening: Arc<Mutex<BTreeMap<SocketAddr, AbortHandle>>>,
    /// Addresses whose port another program had at the last try.
    taken: Arc<Mutex<BTreeSet<SocketAddr>>>,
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
            copies: Copies::default(),
            listening: Arc::default(),
            taken: Arc::default(),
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

    /// The addresses on which it shall listen, and whose port another program has.
    pub fn taken(&self) -> Vec<SocketAddr> {
        let listening = self.listening.lock().unwrap_or_else(PoisonError::into_inner);
        let taken = self.taken.lock().unwrap_or_else(PoisonError::into_inner);
        taken.iter().copied().filter(|address| listening.contains_key(address)).collect()
    }

    async fn bind(&self, address: SocketAddr) -> std::io::Result<TcpListener> {
        let bound = TcpListener::bind(address).await;
        let mut taken = self.taken.lock().unwrap_or_else(PoisonError::into_inner);
        match &bound {
            Err(error) if error.kind() == std::io::ErrorKind::AddrInUse => taken.insert(address),
            _ => taken.remove(&address),
        };
        bound
    }

    async fn listen(&self, address: SocketAddr) {
        let mut told = None;
        loop {
            match self.bind(address).await {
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
            copies: self.copies.clone(),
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
    copies: Copies,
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
                Some(Body::Node(bytes) | Body::OptionalNode(bytes)) => {
                    match Message::decode(&bytes) {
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
                    }
                }
                // A newer peer says something that we do not know yet.
                None => continue,
            };
            self.copies.once(from, envelope.serial, self.inputs.deliver(event)).await;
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

    async fn neighbour(
        &self,
        request: Request<NeighbourRequest>,
    ) -> Result<Response<NeighbourReply>, Status> {
        self.admit(&request).await?;
        aside(move || Ok(crate::roll_call::answer(request.get_ref()))).await.map(Response::new)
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
