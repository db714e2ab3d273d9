//! The remote and guest nodes, from feature level 32 on.
//!
//! They have node records and rows in the instance table as members do. A session takes the place of
//! the membership view.

mod events;

use std::collections::BTreeMap;
use std::net::IpAddr;

use rota_cib::remote::{self, Definition, Kind};
use rota_cib::{Config, zone};
use rota_fencing::lifecycle::NodeState;
use rota_ids::{Incarnation, NodeId, NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

use super::{ClusterState, RemoteError};
use crate::protocol::entry::Member;
use crate::protocol::level::REMOTES;
use crate::protocol::remote::{Digest, Loss, Response};

/// The ids of remote nodes begin here, so that those of members stay small and consecutive.
pub const FIRST_REMOTE: NodeId = NodeId(1_000_001);

/// A remote or guest node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Remote {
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
    pub loss: Option<Loss>,
    /// Whether each of its checked networks is up.
    pub networks: BTreeMap<Text, bool>,
}

impl Remote {
    /// Whether the DC has decided to recover from its loss.
    pub fn is_given_up(&self) -> bool {
        self.loss.is_some_and(|loss| loss.response == Response::Recover)
    }
}

/// All remote and guest nodes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Remotes {
    by_id: BTreeMap<NodeId, Remote>,
    ids: BTreeMap<NodeName, NodeId>,
    /// The guests, by the resource that they run in.
    guests: BTreeMap<Text, NodeId>,
    /// How many ids were given out. None is used twice, so a removal revokes the certificate.
    count: u32,
}

impl Remotes {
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
        self.count == 0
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
    Lost(Response),
    /// It has shut down gracefully.
    Left,
    /// The resource that it ran in has stopped.
    Stopped,
    /// One of its networks has gone up or down.
    Network,
}

impl ClusterState {
    /// The remote and guest nodes, by id.
    pub fn remotes(&self) -> impl ExactSizeIterator<Item = &Remote> {
        self.remotes.by_id.values()
    }

    /// The remote or guest node with this id.
    pub fn remote(&self, node: NodeId) -> Option<&Remote> {
        self.remotes.by_id.get(&node)
    }

    /// The remote or guest node with this name.
    pub fn remote_named(&self, name: &NodeName) -> Option<&Remote> {
        self.remote(*self.remotes.ids.get(name)?)
    }

    /// Members first, then remote and guest nodes.
    pub fn all_nodes(&self) -> impl Iterator<Item = &Member> {
        self.roster.values().chain(self.remotes().map(|remote| &remote.node))
    }

    /// The nodes that a fence device can power off: members and remote hosts.
    pub fn hosts(&self) -> impl Iterator<Item = &Member> {
        let remote_hosts = self.remotes().filter(|remote| remote.kind == Kind::Host);
        self.roster.values().chain(remote_hosts.map(|remote| &remote.node))
    }

    /// The incarnation with which a node is in the membership, or has a session.
    pub fn incarnation_of(&self, node: NodeId) -> Option<Incarnation> {
        match self.node_state(node) {
            _ if node < FIRST_REMOTE => self.view.members.get(&node).copied(),
            NodeState::Member(incarnation) => Some(incarnation),
            _ => None,
        }
    }

    /// Whether a node can be given actions.
    pub fn is_online(&self, node: NodeId) -> bool {
        self.incarnation_of(node).is_some() && !self.is_lost(node)
    }

    /// The remote and guest nodes that are unreachable and not fenced.
    pub fn lost_remotes(&self) -> impl Iterator<Item = (&Remote, Incarnation)> {
        let lost = self.remote_records().filter_map(|(id, it)| Some((*id, it.state.lost()?)));
        lost.filter_map(|(id, incarnation)| Some((self.remote(id)?, incarnation)))
    }

    /// Whether the resource that a guest runs in may be active. True for a remote host.
    pub fn may_have_power(&self, remote: &Remote) -> bool {
        let Some((parent, table)) = remote.kind.parent().zip(self.table()) else { return true };
        table.rows_of(parent).any(|(_, row)| row.may_be_active())
    }

    /// The guest that runs in a resource.
    pub fn guest_in(&self, resource: &str) -> Option<NodeId> {
        self.remotes.guests.get(resource).copied()
    }
}

impl ClusterState {
    /// Why the remote nodes of an edited configuration cannot be used in this cluster.
    pub(crate) fn why_not_these_remotes(
        &self,
        after: &Config,
        at: WallTime,
    ) -> Option<RemoteError> {
        let after = remote::definitions(after, at, &zone::UTC);
        if self.reached < REMOTES {
            let before = remote::definitions(&self.cib.config, at, &zone::UTC);
            let new = after.iter().find(|new| before.iter().all(|old| old.name != new.name))?;
            return Some(RemoteError::DefinitionNeedsUpgrade { name: new.name.clone() });
        }
        after.iter().find_map(|Definition { name, kind, .. }| {
            let is_taken = self.node_named(name).is_some();
            (is_taken && self.remote_named(name).is_none_or(|known| known.kind != *kind))
                .then(|| RemoteError::NameInUse { name: name.clone() })
        })
    }
}
