//! Outgoing messages: one stream to each peer on its best link, and one per link if `link_mode`
//! requires it.

mod multilink;
mod stream;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::Result;
use rota_ids::{LinkId, NodeId};
use rota_membership::LinkState;
use rota_node::common::LinkMode;
use rota_node::entry::Member;
use rota_node::links::on;
use rota_node::message::Message;
use rota_settings::{Directory, Settings};
use rota_wire::peer::Envelope;
use rota_wire::peer::envelope::Body;
use rota_wire::peer::peer_client::PeerClient;
use tokio::sync::watch;
use tonic::Status;
use tonic::transport::Channel;

use self::multilink::Multilink;
use self::stream::{Connector, Role, Stream};
use crate::inputs::Inputs;
use crate::peer::client::{Credentials, Route};
use crate::peer::exclusion::Exclusion;
use crate::peer::keys::Keys;
use crate::peer::timeouts::Timeouts;

/// Streams to all peers.
pub struct Peers {
    me: NodeId,
    name: String,
    directory: Directory,
    keys: Arc<Keys>,
    exclusion: Exclusion,
    /// The configured source addresses, by link.
    bind: Vec<SocketAddr>,
    /// Our own addresses, by link.
    own: Mutex<Vec<SocketAddr>>,
    inputs: Inputs,
    mode: Mutex<LinkMode>,
    timeouts: watch::Sender<Timeouts>,
    connections: Mutex<BTreeMap<NodeId, Connection>>,
}

struct Connection {
    addresses: Vec<SocketAddr>,
    best: Option<LinkId>,
    main: Stream,
    multilink: Multilink,
}

impl Peers {
    /// Connects to the nodes in the roster file.
    pub fn new(
        directory: &Directory,
        settings: &Settings,
        keys: Arc<Keys>,
        exclusion: Exclusion,
        inputs: Inputs,
    ) -> Result<Self> {
        let peers = Self {
            me: settings.node_id,
            name: settings.node.clone(),
            directory: directory.clone(),
            keys,
            exclusion,
            bind: settings.bind.clone(),
            own: Mutex::new(settings.links.clone()),
            inputs,
            mode: Mutex::default(),
            timeouts: watch::Sender::new(Timeouts::new(None)),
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
            *self.own.lock().unwrap_or_else(PoisonError::into_inner) = own.links.clone();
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
            me: self.name.clone(),
            directory: self.directory.clone(),
            keys: Arc::clone(&self.keys),
            exclusion: self.exclusion.clone(),
            inputs: self.inputs.clone(),
            timeouts: self.timeouts.subscribe(),
        };
        let routes = self.routes(&member.links, None).into_iter().map(|(_, route)| route);
        let main = connector.open(routes.collect(), Role::Main);
        Connection {
            addresses: member.links.clone(),
            best: None,
            main,
            multilink: Multilink::new(connector),
        }
    }

    fn update_routes(&self, connection: &mut Connection) {
        let routes = self.routes(&connection.addresses, connection.best);
        connection.main.set_routes(routes.iter().map(|(_, route)| *route).collect());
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

    /// Adapts the time limits to the cluster-wide detection time. Open streams reconnect without losing messages.
    pub fn retime(&self, lost_after: Option<Duration>) {
        let new = Timeouts::new(lost_after);
        self.timeouts.send_if_modified(|old| std::mem::replace(old, new) != new);
    }

    /// Records a link state that the heartbeats reported.
    pub fn set_link_state(&self, peer: NodeId, link: LinkId, state: LinkState) {
        let mut connections = self.connections.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(connection) = connections.get_mut(&peer) {
            connection.multilink.note(link, state);
        }
    }

    /// Switches to the best link to a peer.
    pub fn set_best_link(&self, peer: NodeId, link: Option<LinkId>) {
        let mut connections = self.connections.lock().unwrap_or_else(PoisonError::into_inner);
        if let (Some(connection), Some(_)) = (connections.get_mut(&peer), link) {
            connection.best = link;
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
        result.map_err(|_| Status::unavailable(format!("{} does not answer", route.to)))
    }

    /// The routes over all links, best first. Each binds its source address, or the kernel might
    /// choose a virtual IP that later moves away.
    fn routes(&self, addresses: &[SocketAddr], best: Option<LinkId>) -> Vec<(LinkId, Route)> {
        let own = self.own.lock().unwrap_or_else(PoisonError::into_inner);
        let best = best.map(|link| usize::from(link.0));
        let others = (0..addresses.len()).filter(|link| Some(*link) != best);
        let route = |link: usize| {
            let from = self.bind.get(link).copied().or_else(|| on(&own, link));
            let to = on(addresses, link)?;
            let from = from.map(|from| from.ip()).filter(|from| from.is_ipv4() == to.is_ipv4());
            Some((LinkId(u8::try_from(link).ok()?), Route { to, from }))
        };
        best.into_iter().chain(others).filter_map(route).collect()
    }

    fn route_to(&self, peer: NodeId) -> Option<(Route, Credentials)> {
        let connections = self.connections.lock().unwrap_or_else(PoisonError::into_inner);
        let route = connections.get(&peer)?.main.best_route()?;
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
                connection.main.enqueue(envelope);
            }
        }
    }
}
