//! Outgoing messages: one stream to each peer on its best link, and one per link if `link_mode`
//! requires it.

mod multilink;
mod stream;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::Result;
use rota_engine::cluster_settings::LinkMode;
use rota_engine::entry::Member;
use rota_engine::links::address_on_link;
use rota_engine::message::Message;
use rota_membership::LinkState;
use rota_protocol::timers::Timers;
use rota_rpc::peer::Envelope;
use rota_rpc::peer::envelope::Body;
use rota_rpc::peer::peer_client::PeerClient;
use rota_settings::{ConfigDir, Settings};
use rota_types::{LinkId, NodeId};
use tokio::sync::watch;
use tonic::Status;
use tonic::transport::Channel;

use self::multilink::Multilink;
use self::stream::{Connector, PeerStream, StreamRole};
use crate::inputs::InputSender;
use crate::peer::client::{Credentials, Route};
use crate::peer::exclusion::ExclusionTracker;
use crate::peer::keys::KeyManager;
use crate::peer::timeouts::PeerTimeouts;

/// Streams to all peers.
pub struct PeerConnections {
    me: NodeId,
    node_name: String,
    directory: ConfigDir,
    keys: Arc<KeyManager>,
    exclusion: ExclusionTracker,
    /// The configured source addresses, by link.
    bind_addresses: Vec<SocketAddr>,
    /// Our own addresses, by link.
    local_addresses: Mutex<Vec<SocketAddr>>,
    inputs: InputSender,
    mode: Mutex<LinkMode>,
    timeouts: watch::Sender<PeerTimeouts>,
    connections: Mutex<BTreeMap<NodeId, Connection>>,
}

struct Connection {
    addresses: Vec<SocketAddr>,
    best_link: Option<LinkId>,
    main_stream: PeerStream,
    multilink: Multilink,
}

impl PeerConnections {
    /// Connects to the nodes in the roster file.
    pub fn new(
        directory: &ConfigDir,
        settings: &Settings,
        keys: Arc<KeyManager>,
        exclusion: ExclusionTracker,
        inputs: InputSender,
    ) -> Result<Self> {
        let peers = Self {
            me: settings.node_id,
            node_name: settings.node.clone(),
            directory: directory.clone(),
            keys,
            exclusion,
            bind_addresses: settings.bind.clone(),
            local_addresses: Mutex::new(settings.links.clone()),
            inputs,
            mode: Mutex::default(),
            timeouts: watch::Sender::new(PeerTimeouts::new(crate::config::timing::initial_timers(
                &settings.timing,
            ))),
            connections: Mutex::default(),
        };
        let known: Vec<Member> = directory
            .roster()?
            .members
            .into_iter()
            .map(|member| Member {
                id: member.node_id,
                name: member.name.as_str().into(),
                links: member.links,
            })
            .collect();
        peers.set_members(&known);
        Ok(peers)
    }

    /// Opens and closes streams to match the node list.
    pub fn set_members(&self, members: &[Member]) {
        if let Some(own) = members.iter().find(|member| member.id == self.me) {
            *self.local_addresses.lock().unwrap_or_else(PoisonError::into_inner) =
                own.links.clone();
        }
        let mut connections = self.connections.lock().unwrap_or_else(PoisonError::into_inner);
        connections.retain(|node, _| members.iter().any(|member| member.id == *node));
        for member in members.iter().filter(|member| member.id != self.me) {
            let connection =
                connections.entry(member.id).or_insert_with(|| self.open_connection(member));
            connection.addresses.clone_from(&member.links);
            self.update_routes(connection);
        }
    }

    fn open_connection(&self, member: &Member) -> Connection {
        let connector = Connector {
            peer: member.id,
            node_name: self.node_name.clone(),
            directory: self.directory.clone(),
            keys: Arc::clone(&self.keys),
            exclusion: self.exclusion.clone(),
            inputs: self.inputs.clone(),
            timeouts: self.timeouts.subscribe(),
        };
        let routes = self.routes(&member.links, None).into_iter().map(|(_, route)| route);
        let main_stream = connector.open(routes.collect(), StreamRole::Main);
        Connection {
            addresses: member.links.clone(),
            best_link: None,
            main_stream,
            multilink: Multilink::new(connector),
        }
    }

    fn update_routes(&self, connection: &mut Connection) {
        let routes = self.routes(&connection.addresses, connection.best_link);
        connection.main_stream.set_routes(routes.iter().map(|(_, route)| *route).collect());
        connection
            .multilink
            .configure(*self.mode.lock().unwrap_or_else(PoisonError::into_inner), &routes);
    }

    /// Sets `link_mode`.
    pub fn set_mode(&self, mode: LinkMode) {
        let mut connections = self.connections.lock().unwrap_or_else(PoisonError::into_inner);
        *self.mode.lock().unwrap_or_else(PoisonError::into_inner) = mode;
        connections.values_mut().for_each(|connection| self.update_routes(connection));
    }

    /// Adapts the peer timeouts to the failure detection time. Open streams reconnect without losing messages.
    pub fn set_timers(&self, timers: Timers) {
        let new = PeerTimeouts::new(timers);
        self.timeouts.send_if_modified(|old| std::mem::replace(old, new) != new);
    }

    /// Records a link state that the heartbeats reported.
    pub fn set_link_state(&self, peer: NodeId, link: LinkId, state: LinkState) {
        let mut connections = self.connections.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(connection) = connections.get_mut(&peer) {
            connection.multilink.set_link_state(link, state);
        }
    }

    /// Switches to the best link to a peer.
    pub fn set_best_link(&self, peer: NodeId, link: Option<LinkId>) {
        let mut connections = self.connections.lock().unwrap_or_else(PoisonError::into_inner);
        if let (Some(connection), Some(_)) = (connections.get_mut(&peer), link) {
            connection.best_link = link;
            self.update_routes(connection);
        }
    }

    /// Opens a separate connection, for requests that have a reply.
    pub async fn connect(&self, to: NodeId) -> Result<PeerClient<Channel>, Status> {
        let route = self
            .route_to(to)
            .ok_or_else(|| Status::unavailable("the node has no known address"))?;
        let (route, credentials) = route;
        let limits = *self.timeouts.borrow();
        let result = credentials.connect(to, route, limits).await;
        result.map_err(|_| Status::unavailable(format!("{} does not answer", route.destination)))
    }

    /// The routes over all links, best first. Each binds its source address, or the kernel might
    /// choose a virtual IP that later moves away.
    fn routes(&self, addresses: &[SocketAddr], best: Option<LinkId>) -> Vec<(LinkId, Route)> {
        let own = self.local_addresses.lock().unwrap_or_else(PoisonError::into_inner);
        let best = best.map(|link| usize::from(link.0));
        let others = (0..addresses.len()).filter(|link| Some(*link) != best);
        let route = |link: usize| {
            let from =
                self.bind_addresses.get(link).copied().or_else(|| address_on_link(&own, link));
            let destination = address_on_link(addresses, link)?;
            let source =
                from.map(|from| from.ip()).filter(|from| from.is_ipv4() == destination.is_ipv4());
            Some((LinkId(u8::try_from(link).ok()?), Route { destination, source }))
        };
        best.into_iter().chain(others).filter_map(route).collect()
    }

    fn route_to(&self, peer: NodeId) -> Option<(Route, Credentials)> {
        let connections = self.connections.lock().unwrap_or_else(PoisonError::into_inner);
        let route = connections.get(&peer)?.main_stream.best_route()?;
        Some((route, self.keys.tls().borrow().credentials.clone()))
    }

    /// Sends a raft message.
    pub fn send_raft(&self, to: NodeId, message: Vec<u8>) {
        self.enqueue(to, Body::Raft(message));
    }

    /// Sends a node message.
    pub fn send(&self, to: NodeId, message: &Message) {
        match message.encode() {
            Ok(bytes) if message.is_optional() => self.enqueue(to, Body::OptionalNode(bytes)),
            Ok(bytes) => self.enqueue(to, Body::Node(bytes)),
            Err(error) => {
                tracing::error!(%error, "could not encode a message to another node, so it was not sent")
            }
        }
    }

    fn enqueue(&self, to: NodeId, body: Body) {
        let mut connections = self.connections.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(connection) = connections.get_mut(&to) {
            let envelope = Envelope { from: self.me.0, body: Some(body), serial: None };
            if let Some(envelope) = connection.multilink.send(envelope) {
                connection.main_stream.enqueue(envelope);
            }
        }
    }
}
