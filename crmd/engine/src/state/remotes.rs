//! The remote and guest nodes.
//!
//! Like members, remote and guest nodes have node records and rows in the instance table. They count as online by
//! having a session, not by being in the membership.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use rota_cib::remote::Kind;
use rota_execution::executor::remote::Hello;
use rota_types::{BootId, Incarnation, MachineDigest, NodeId, NodeName, StartId, Text, WallTime};
use serde::{Deserialize, Serialize};

use super::evacuations::HostFencing;
use super::{ApplyError, RemoteError};
use crate::protocol::entry::Member;
use crate::protocol::remote::{Digest, LossResponse, RemoteLoss};

/// The lowest ID of a remote node. It is high so that the IDs of full nodes stay small and consecutive.
pub const FIRST_REMOTE_ID: NodeId = NodeId(1_000_001);

/// The start number of an incarnation that the cluster has not seen. Daemons count their starts from 1.
pub(crate) const UNSEEN_START: StartId = StartId(0);

/// More sessions than a remote node can have opened in the part of the Raft log that was lost.
pub(super) const LOST_SESSIONS_MAX: u64 = 1 << 32;

/// Stands for whatever runs on a host whose state became unknown at this time, so that it can be fenced.
pub(crate) const fn unseen_incarnation(at: WallTime) -> Incarnation {
    Incarnation { boot: BootId::new(MachineDigest(0), at.0.unsigned_abs()), start: UNSEEN_START }
}

/// A remote or guest node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RemoteNode {
    /// The remote node's ID and name. Its list of links is empty.
    pub node: Member,
    /// Whether the node is a remote host, a guest or a bundle replica.
    pub kind: Kind,
    /// The public key that authenticates the node. A bundle replica has none: its socket identifies it.
    pub key: Option<Digest>,
    /// An unused join token, and when that expires.
    pub token: Option<(Digest, WallTime)>,
    /// The number of the node's latest session, incremented at each connection.
    pub epoch: u64,
    /// The member that the node connected to for its latest session.
    pub gateway: Option<NodeId>,
    /// The address that the node last connected from.
    pub address: Option<IpAddr>,
    /// The release of the node's `rota-remoted` daemon.
    pub version: Text,
    /// When the node was lost and how the DC responds, if its latest session has failed.
    pub loss: Option<RemoteLoss>,
    /// Whether each of the node's checked networks is up, by network name.
    pub networks: BTreeMap<Text, bool>,
    /// Whether the host may be running although the log has it as offline.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) power_check: Option<PowerCheck>,
}

/// What a cluster's only member knows about an offline host after its own reboot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum PowerCheck {
    /// The host's fence devices have not been asked yet.
    Due,
    /// They report it as on. That does not show that it runs anything, so it is not fenced.
    On,
}

impl RemoteNode {
    /// Whether the node is lost and the DC has decided to recover its resources.
    pub fn is_being_recovered(&self) -> bool {
        self.loss.is_some_and(|loss| loss.response == LossResponse::Recover)
    }

    /// How many more seconds a `reconnect_interval` keeps the node out after its recovery.
    pub(crate) fn reconnect_delay_s(&self, interval: Duration, now: WallTime) -> u64 {
        self.loss.map_or(0, |loss| interval.as_secs().saturating_sub(loss.since.0.abs_diff(now.0)))
    }
}

/// All remote and guest nodes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct RemoteNodes {
    by_id: BTreeMap<NodeId, RemoteNode>,
    ids: BTreeMap<NodeName, NodeId>,
    /// The guests, by the resource that they run in.
    #[serde(rename = "guests")]
    guests_by_resource: BTreeMap<Text, NodeId>,
    /// The number of remote node IDs allocated. IDs are never reused, so removing a node revokes its certificate.
    #[serde(rename = "count")]
    allocated_ids: u32,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub fencings: BTreeMap<NodeId, HostFencing>,
}

impl RemoteNodes {
    /// A copy with the nodes and their keys but no session state. Nodes that have ever connected get `epoch`.
    pub fn without_sessions(&self, epoch: u64) -> Self {
        let mut copy = Self { fencings: BTreeMap::new(), ..self.clone() };
        for remote in copy.by_id.values_mut() {
            remote.epoch = if remote.epoch > 0 { epoch } else { 0 };
            (remote.token, remote.gateway, remote.loss) = (None, None, None);
            remote.networks.clear();
            remote.power_check = None;
        }
        copy
    }

    /// Records that no node has had a session since the members started.
    pub fn clear_gateways(&mut self) {
        self.by_id.values_mut().for_each(|remote| remote.gateway = None);
    }

    /// Ends a node's session, and numbers its next one after any that the log may lack.
    pub fn skip_lost_sessions(&mut self, node: NodeId) -> Result<(), RemoteError> {
        let remote = self.get_mut(node)?;
        (remote.epoch, remote.loss) = (remote.epoch + LOST_SESSIONS_MAX, None);
        Ok(())
    }

    pub fn set_power_check(
        &mut self,
        node: NodeId,
        check: Option<PowerCheck>,
    ) -> Result<(), RemoteError> {
        self.get_mut(node).map(|remote| remote.power_check = check)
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
            power_check: None,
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
        self.fencings.remove(&node);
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
        remote.power_check = None;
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

    /// Makes a node's loss count as long past.
    pub fn expire_loss(&mut self, node: NodeId) {
        if let Some(loss) = self.by_id.get_mut(&node).and_then(|it| it.loss.as_mut()) {
            loss.since = WallTime(0);
        }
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
    /// The remote node was added to the cluster.
    Added,
    /// The remote node was removed from the cluster.
    Removed,
    /// The remote node has redeemed a join token, and has a new key.
    Admitted,
    /// The remote node was offline or unreachable, and now has a session.
    Joined,
    /// The remote node has a session again, after the DC had decided to recover its resources.
    Returned,
    /// The remote node has replaced a working session with a new one.
    Reconnected,
    /// The remote node is lost, and the DC has chosen the given response.
    Lost(LossResponse),
    /// The remote node has shut down gracefully.
    Left,
    /// The resource that the guest node ran in has stopped.
    Stopped,
    /// One of the remote node's networks has gone up or down.
    Network,
}
