//! The remote and guest nodes, from feature level 32 on.
//!
//! They have node records and rows in the instance table as members do. A session takes the place of
//! the membership view.

use std::collections::BTreeMap;
use std::net::IpAddr;

use rota_cib::remote::Kind;
use rota_executor::remote::Hello;
use rota_ids::{NodeId, NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

use super::{ApplyError, RemoteError};
use crate::protocol::entry::Member;
use crate::protocol::remote::{Digest, LossResponse, RemoteLoss};

/// The ids of remote nodes begin here, so that those of members stay small and consecutive.
pub const FIRST_REMOTE_ID: NodeId = NodeId(1_000_001);

/// A remote or guest node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RemoteNode {
    /// Its id and name. It has no links.
    pub node: Member,
    /// What it runs on.
    pub kind: Kind,
    /// The public key that speaks for it. A replica has none: its socket identifies it.
    pub key: Option<Digest>,
    /// An unused join token, and when that expires.
    pub token: Option<(Digest, WallTime)>,
    /// Counts its sessions.
    pub epoch: u64,
    /// The gateway of its latest session.
    pub gateway: Option<NodeId>,
    /// The address that it last connected from.
    pub address: Option<IpAddr>,
    /// The release of its daemon.
    pub version: Text,
    /// Set if its latest session has failed.
    pub loss: Option<RemoteLoss>,
    /// Whether each of its checked networks is up.
    pub networks: BTreeMap<Text, bool>,
}

impl RemoteNode {
    /// Whether the DC has decided to recover from its loss.
    pub fn is_being_recovered(&self) -> bool {
        self.loss.is_some_and(|loss| loss.response == LossResponse::Recover)
    }
}

/// All remote and guest nodes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct RemoteNodes {
    by_id: BTreeMap<NodeId, RemoteNode>,
    ids: BTreeMap<NodeName, NodeId>,
    /// The guests, by the resource that they run in.
    #[serde(rename = "guests")]
    guests_by_resource: BTreeMap<Text, NodeId>,
    /// How many ids were given out. None is used twice, so a removal revokes the certificate.
    #[serde(rename = "count")]
    allocated_ids: u32,
}

impl RemoteNodes {
    /// The nodes and their keys. Those that have ever connected get this session number.
    pub fn without_sessions(&self, epoch: u64) -> Self {
        let mut copy = self.clone();
        for remote in copy.by_id.values_mut() {
            remote.epoch = if remote.epoch > 0 { epoch } else { 0 };
            (remote.token, remote.gateway, remote.loss) = (None, None, None);
            remote.networks.clear();
        }
        copy
    }

    pub fn is_unused(&self) -> bool {
        self.allocated_ids == 0
    }

    pub fn iter(&self) -> impl ExactSizeIterator<Item = &RemoteNode> {
        self.by_id.values()
    }

    pub fn get(&self, node: NodeId) -> Option<&RemoteNode> {
        self.by_id.get(&node)
    }

    pub fn by_name(&self, name: &NodeName) -> Option<&RemoteNode> {
        self.get(*self.ids.get(name)?)
    }

    pub fn guest_of_resource(&self, resource: &str) -> Option<NodeId> {
        self.guests_by_resource.get(resource).copied()
    }

    pub fn has_guests(&self) -> bool {
        !self.guests_by_resource.is_empty()
    }

    fn get_mut(&mut self, node: NodeId) -> Result<&mut RemoteNode, RemoteError> {
        self.by_id.get_mut(&node).ok_or(RemoteError::UnknownNode)
    }

    pub fn add(&mut self, name: &NodeName, kind: &Kind) -> NodeId {
        let id = NodeId(FIRST_REMOTE_ID.0 + self.allocated_ids);
        let remote = RemoteNode {
            node: Member { id, name: name.clone(), links: Vec::new() },
            kind: kind.clone(),
            key: None,
            token: None,
            epoch: 0,
            gateway: None,
            address: None,
            version: Text::default(),
            loss: None,
            networks: BTreeMap::new(),
        };
        self.allocated_ids += 1;
        self.by_id.insert(id, remote);
        self.ids.insert(name.clone(), id);
        self.guests_by_resource.extend(kind.parent().map(|parent| (parent.clone(), id)));
        debug_assert_eq!(self.ids.len(), self.by_id.len());
        id
    }

    pub fn remove(&mut self, node: NodeId) {
        let Some(remote) = self.by_id.remove(&node) else { return };
        self.ids.remove(&remote.node.name);
        self.guests_by_resource.retain(|_, guest| *guest != node);
        debug_assert_eq!(self.ids.len(), self.by_id.len());
    }

    pub fn set_token(
        &mut self,
        node: NodeId,
        digest: Digest,
        expires: WallTime,
    ) -> Result<(), RemoteError> {
        self.get_mut(node).map(|remote| remote.token = Some((digest, expires)))
    }

    /// Accepts a node's public key in exchange for its join token.
    pub fn redeem_token(
        &mut self,
        node: NodeId,
        digest: &Digest,
        key: Digest,
        at: WallTime,
    ) -> Result<(), ApplyError> {
        let remote = self.get_mut(node)?;
        let token = remote.token.take_if(|(known, expires)| known == digest && *expires > at);
        remote.key = token.map(|_| Some(key)).ok_or(ApplyError::InvalidToken)?;
        Ok(())
    }

    pub fn open_session(
        &mut self,
        node: NodeId,
        gateway: NodeId,
        address: Option<IpAddr>,
        hello: &Hello,
    ) -> Result<(), RemoteError> {
        let remote = self.get_mut(node)?;
        debug_assert_eq!(remote.epoch, hello.epoch);
        (remote.gateway, remote.address, remote.loss) = (Some(gateway), address, None);
        remote.version.clone_from(&hello.version);
        remote.epoch += 1;
        Ok(())
    }

    /// Records the failure of a session, and returns the node's name.
    pub fn record_loss(
        &mut self,
        node: NodeId,
        epoch: u64,
        loss: RemoteLoss,
    ) -> Result<NodeName, RemoteError> {
        let remote = self.get_mut(node)?;
        if remote.epoch != epoch || remote.is_being_recovered() {
            return Err(RemoteError::Outdated);
        }
        remote.loss = Some(loss);
        Ok(remote.node.name.clone())
    }

    pub fn set_network(
        &mut self,
        node: NodeId,
        name: &Text,
        is_up: bool,
    ) -> Result<(), RemoteError> {
        self.get_mut(node)?.networks.insert(name.clone(), is_up);
        Ok(())
    }

    pub fn clear_networks(&mut self, node: NodeId) -> Result<(), RemoteError> {
        self.get_mut(node).map(|remote| remote.networks.clear())
    }
}

/// What an entry has changed about a remote node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RemoteChange {
    /// It is known.
    Added,
    /// It is no longer known.
    Removed,
    /// It has a new key.
    Admitted,
    /// It was offline or unreachable, and has a session.
    Joined,
    /// It has a session again, after the DC had given it up.
    Returned,
    /// It has replaced a working session.
    Reconnected,
    /// It is lost, with this response.
    Lost(LossResponse),
    /// It has shut down gracefully.
    Left,
    /// The resource that it ran in has stopped.
    Stopped,
    /// One of its networks has gone up or down.
    Network,
}
