//! The other nodes: a stream of messages to each, over mutual TLS on the best link; and one on each link where
//! `link_mode` wants that.

mod caller;
mod lanes;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};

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
use tonic::Status;
use tonic::transport::Channel;

use crate::call::{Credentials, Way};
use crate::gone_on::GoneOn;
use crate::keys::Keys;
use crate::node_loop::Inputs;

use caller::{Caller, Duty, Stream};
use lanes::Lanes;

/// The largest message between nodes; a snapshot is the largest there is.
pub const MESSAGE_MAX: usize = rota_replica::limits::MESSAGE_BYTES_MAX;

/// Streams to all peers.
pub struct Peers {
    me: NodeId,
    name: String,
    directory: Directory,
    keys: Arc<Keys>,
    gone_on: GoneOn,
    /// From where each link is used, when the settings say so.
    bind: Vec<SocketAddr>,
    /// Our own addresses, by link.
    own: Mutex<Vec<SocketAddr>>,
    inputs: Inputs,
    mode: Mutex<LinkMode>,
    lines: Mutex<BTreeMap<NodeId, Line>>,
}

struct Line {
    addresses: Vec<SocketAddr>,
    best: Option<LinkId>,
    main: Stream,
    lanes: Lanes,
}

impl Peers {
    /// No peers yet; those of the roster file are met at once.
    ///
    /// # Errors
    /// When that file cannot be read.
    pub fn new(
        directory: &Directory,
        settings: &Settings,
        keys: Arc<Keys>,
        gone_on: GoneOn,
        inputs: Inputs,
    ) -> Result<Self> {
        let peers = Self {
            me: settings.node_id,
            name: settings.node.clone(),
            directory: directory.clone(),
            keys,
            gone_on,
            bind: settings.bind.clone(),
            own: Mutex::new(settings.links.clone()),
            inputs,
            mode: Mutex::default(),
            lines: Mutex::default(),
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
        peers.meet(&known);
        Ok(peers)
    }

    /// These are the nodes now.
    pub fn meet(&self, members: &[Member]) {
        if let Some(own) = members.iter().find(|member| member.id == self.me) {
            *self.own.lock().unwrap_or_else(PoisonError::into_inner) = own.links.clone();
        }
        let mut lines = self.lines.lock().unwrap_or_else(PoisonError::into_inner);
        lines.retain(|node, _| members.iter().any(|member| member.id == *node));
        for member in members.iter().filter(|member| member.id != self.me) {
            let line = lines.entry(member.id).or_insert_with(|| self.line_to(member));
            line.addresses.clone_from(&member.links);
            self.aim(line);
        }
    }

    fn line_to(&self, member: &Member) -> Line {
        let caller = Caller {
            peer: member.id,
            me: self.name.clone(),
            directory: self.directory.clone(),
            keys: Arc::clone(&self.keys),
            gone_on: self.gone_on.clone(),
            inputs: self.inputs.clone(),
        };
        let ways = self.ways(&member.links, None).into_iter().map(|(_, way)| way);
        let main = caller.open(ways.collect(), Duty::Main);
        Line { addresses: member.links.clone(), best: None, main, lanes: Lanes::new(caller) }
    }

    /// Has the streams to a peer go as is known now.
    fn aim(&self, line: &mut Line) {
        let ways = self.ways(&line.addresses, line.best);
        line.main.aim_at(ways.iter().map(|(_, way)| *way).collect());
        line.lanes.lay(*self.mode.lock().unwrap_or_else(PoisonError::into_inner), &ways);
    }

    /// The links are used in this way from now on.
    pub fn use_mode(&self, mode: LinkMode) {
        let mut lines = self.lines.lock().unwrap_or_else(PoisonError::into_inner);
        *self.mode.lock().unwrap_or_else(PoisonError::into_inner) = mode;
        lines.values_mut().for_each(|line| self.aim(line));
    }

    /// Heartbeats have begun or ceased to pass on a link.
    pub fn note_link(&self, peer: NodeId, link: LinkId, state: LinkState) {
        let mut lines = self.lines.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(line) = lines.get_mut(&peer) {
            line.lanes.note(link, state);
        }
    }

    /// Another link to a peer is the best one now.
    pub fn use_link(&self, peer: NodeId, link: Option<LinkId>) {
        let mut lines = self.lines.lock().unwrap_or_else(PoisonError::into_inner);
        if let (Some(line), Some(_)) = (lines.get_mut(&peer), link) {
            line.best = link;
            self.aim(line);
        }
    }

    /// A connection of its own to a peer, for questions that have an answer.
    ///
    /// # Errors
    /// When the peer is unknown or cannot be reached.
    pub async fn call(&self, to: NodeId) -> Result<PeerClient<Channel>, Status> {
        let way = self.way_to(to).ok_or_else(|| Status::unavailable("no way to it is known"))?;
        let (way, credentials) = way;
        let called = credentials.call(to, way).await;
        called.map_err(|_| Status::unavailable(format!("{} does not answer", way.to)))
    }

    /// The ways by all links, the best one first.
    ///
    /// Each is used from our own address on it: the system might take another one that is about to move
    /// away, as that of a service does.
    fn ways(&self, addresses: &[SocketAddr], best: Option<LinkId>) -> Vec<(LinkId, Way)> {
        let own = self.own.lock().unwrap_or_else(PoisonError::into_inner);
        let best = best.map(|link| usize::from(link.0));
        let others = (0..addresses.len()).filter(|link| Some(*link) != best);
        let way = |link: usize| {
            let from = self.bind.get(link).copied().or_else(|| on(&own, link));
            let to = on(addresses, link)?;
            let from = from.map(|from| from.ip()).filter(|from| from.is_ipv4() == to.is_ipv4());
            Some((LinkId(u8::try_from(link).ok()?), Way { to, from }))
        };
        best.into_iter().chain(others).filter_map(way).collect()
    }

    /// How a peer is called for a single question.
    pub fn way_to(&self, peer: NodeId) -> Option<(Way, Credentials)> {
        let lines = self.lines.lock().unwrap_or_else(PoisonError::into_inner);
        let way = lines.get(&peer)?.main.best_way()?;
        Some((way, self.keys.tls().borrow().credentials.clone()))
    }

    /// Sends a raft message.
    pub fn send_raft(&self, to: NodeId, message: Vec<u8>) {
        self.put(to, Body::Raft(message));
    }

    /// Sends another message.
    pub fn send(&self, to: NodeId, message: &Message) {
        match message.encode() {
            Ok(bytes) if message.is_optional() => self.put(to, Body::OptionalNode(bytes)),
            Ok(bytes) => self.put(to, Body::Node(bytes)),
            Err(error) => tracing::error!(%error, "message cannot be written"),
        }
    }

    fn put(&self, to: NodeId, body: Body) {
        let mut lines = self.lines.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(line) = lines.get_mut(&to) {
            let envelope = Envelope { from: self.me.0, body: Some(body), serial: None };
            if let Some(envelope) = line.lanes.carry(envelope) {
                line.main.put(envelope);
            }
        }
    }
}
