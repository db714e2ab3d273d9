//! Checks that a node makes before it proposes an entry.

use std::net::SocketAddr;

use rota_cib::change::{self};
use rota_cib::remote::{Definition, definitions};
use rota_cib::{Config, zone};
use rota_fencing::lifecycle::NodeState;
use rota_types::{Incarnation, NodeId, NodeName, WallTime};

use super::attributes::AttributeReader;
use super::instances::InstanceReader;
use super::roster::Directory;
use super::{ApplyError, ClusterState, LinkError, RemoteError, RemoteNode};
use crate::protocol::entry::{Entry, Member};
use crate::protocol::links::{LinkChangeRequest, NO_LINK};

impl ClusterState {
    /// Whether an entry would leave everything as it is.
    pub fn is_noop(&self, entry: &Entry) -> bool {
        let attributes = AttributeReader::new(self);
        attributes.is_noop(entry).unwrap_or_else(|| match entry {
            Entry::Dampened(request) => {
                attributes.keeps_delay(request)
                    && request.write.as_ref().is_none_or(|(node, value)| {
                        let change = attributes.cib_change(node, &request.name, value);
                        change.is_ok_and(|change| self.is_noop(&Entry::Change(change)))
                    })
            }
            Entry::Change(change) => {
                InstanceReader::new(self).rows_affected_by(change).is_empty()
                    && !self.resets_fencing_limit(change)
                    && self.loss_cleared_by(change).is_none()
                    && change::is_noop(&self.cib, change)
            }
            _ => false,
        })
    }

    /// The lost remote node whose connection resource a change cleans up.
    pub(super) fn loss_cleared_by(&self, change: &change::Change) -> Option<NodeId> {
        let change::Change::ForgetOperations { resource, .. } = change else { return None };
        let remote = self.remote_named(&NodeName(resource.clone()))?;
        (remote.loss?.since != WallTime(0)).then_some(remote.node.id)
    }

    /// Fencing erases the failed stop, so a later cleanup may change nothing but the limit.
    fn resets_fencing_limit(&self, change: &change::Change) -> bool {
        let mut costs = self.fencing_costs.clone();
        costs.on_cleanup(change, Directory::new(&self.roster, &self.remotes));
        costs != self.fencing_costs
    }

    /// Refuses a link address update while a node is offline. That node knows only the old addresses, and could never
    /// reach its peers once all of them had changed.
    pub(crate) fn link_update_refusal(&self, request: &LinkChangeRequest) -> Option<ApplyError> {
        let LinkChangeRequest::Update(_, addresses) = request else { return None };
        let is_offline = |member: &&Member| !self.view.members.contains_key(&member.id);
        let offline = &self.roster.values().find(is_offline)?.name;
        let moved = addresses.keys().cloned().collect();
        Some(LinkError::PeerOffline { peer: offline.clone(), moved }.into())
    }

    /// Refuses a new node that has an existing node's address: it would be the same host, and be fenced in its place.
    pub(crate) fn join_address_refusal(
        &self,
        name: &NodeName,
        links: &[SocketAddr],
    ) -> Option<ApplyError> {
        // A duplicate name is rejected when the entry is applied.
        let others = self.roster.values().filter(|member| member.name != *name);
        let mut known = others.flat_map(|member| member.links.iter().map(|at| (&member.name, at)));
        let (owner, address) = known.find(|(_, at)| **at != NO_LINK && links.contains(at))?;
        Some(LinkError::JoinAddressInUse { address: *address, owner: owner.clone() }.into())
    }

    /// Why the remote nodes of an edited configuration cannot be used in this cluster.
    pub(crate) fn remote_config_refusal(
        &self,
        edited: &Config,
        at: WallTime,
    ) -> Option<RemoteError> {
        let edited = definitions(edited, at, &zone::UTC);

        edited.iter().find_map(|Definition { name, kind, .. }| {
            let is_taken = self.node_named(name).is_some();
            (is_taken && self.remote_named(name).is_none_or(|known| known.kind != *kind))
                .then(|| RemoteError::NameInUse { name: name.clone() })
        })
    }

    /// Why a remote node's daemon cannot open a session, regardless of the configuration.
    pub(crate) fn session_refusal(
        &self,
        remote: &RemoteNode,
        daemon: Incarnation,
    ) -> Option<RemoteError> {
        let id = remote.node.id;
        match self.node_state(id) {
            _ if self.is_fenced(id, daemon.boot) => Some(RemoteError::Fenced),
            // A new boot proves that the old boot has ended only after the old boot's session has failed.
            NodeState::Member(old) if old.boot != daemon.boot => {
                Some(RemoteError::SessionOfEarlierBoot)
            }
            NodeState::Member(old) | NodeState::Lost(old) | NodeState::Left(old)
                if old.boot == daemon.boot && old.start > daemon.start =>
            {
                Some(RemoteError::NewerDaemonConnected)
            }
            _ if !self.may_be_powered_on(remote) => Some(RemoteError::GuestNotStarted),
            _ => None,
        }
    }
}
