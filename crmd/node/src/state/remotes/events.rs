//! Applies the log entries about remote and guest nodes.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use rota_cib::remote::{Kind, MANAGEMENT, history_ids};
use rota_executor::remote::Hello;
use rota_fencing::lifecycle::{NodeEvent, NodeState};
use rota_ids::{Incarnation, NodeId, NodeName, Text, WallTime};

use super::{FIRST_REMOTE, Remote, RemoteChange};
use crate::cib;
use crate::protocol::entry::Member;
use crate::protocol::level::REMOTES;
use crate::protocol::remote::{Loss, RemoteEvent, Response};
use crate::state::{ApplyError, ClusterState, News, RemoteError};
use crate::table::Key;

type Changes = Vec<(NodeId, RemoteChange)>;

impl ClusterState {
    /// Applies each event whose precondition holds. Returns the first refusal.
    pub(in crate::state) fn remote_events(
        &mut self,
        events: &[RemoteEvent],
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<(), ApplyError> {
        if self.reached < REMOTES {
            return Err(RemoteError::NeedsUpgrade.into());
        }
        let (mut changes, mut result) = (Changes::new(), Ok(()));
        for event in events {
            result = result.and(self.remote_event(event, at, (&mut changes, news)));
        }
        news.extend((!changes.is_empty()).then_some(News::Remotes(changes)));
        result
    }

    fn remote_event(
        &mut self,
        event: &RemoteEvent,
        at: WallTime,
        (changes, news): (&mut Changes, &mut Vec<News>),
    ) -> Result<(), ApplyError> {
        let (node, change) = match event {
            RemoteEvent::Added(nodes) => return self.add_remotes(nodes, at, changes),
            RemoteEvent::Removed(nodes) => return self.remove_remotes(nodes, at, changes),
            RemoteEvent::TokenMade { node, digest, seconds } => {
                let expires = WallTime(at.0.saturating_add_unsigned(*seconds));
                self.remote_mut(*node)?.token = Some((*digest, expires));
                return Ok(());
            }
            RemoteEvent::Admitted { node, digest, key } => {
                let remote = self.remote_mut(*node)?;
                let token =
                    remote.token.take_if(|(known, expires)| known == digest && *expires > at);
                remote.key = token.map(|_| Some(*key)).ok_or(ApplyError::InvalidToken)?;
                (node, RemoteChange::Admitted)
            }
            RemoteEvent::Connected { node, gateway, address, hello } => {
                (node, self.connect((*node, *gateway), *address, hello, (at, news))?)
            }
            RemoteEvent::Lost { node, epoch, response } => {
                self.lose(*node, *epoch, Loss { since: at, response: *response })?;
                (node, RemoteChange::Lost(*response))
            }
            RemoteEvent::Left { node, incarnation } => {
                self.leave(*node, *incarnation, at)?;
                (node, RemoteChange::Left)
            }
            RemoteEvent::Network { node, name, is_up } => {
                self.node_state(*node).live().ok_or(RemoteError::Outdated)?;
                self.set_network(*node, name, *is_up, at)?;
                (node, RemoteChange::Network)
            }
        };
        changes.push((*node, change));
        Ok(())
    }

    fn remote_mut(&mut self, node: NodeId) -> Result<&mut Remote, ApplyError> {
        let remote = Arc::make_mut(&mut self.remotes).by_id.get_mut(&node);
        remote.ok_or_else(|| RemoteError::UnknownNode.into())
    }

    fn add_remotes(
        &mut self,
        nodes: &[(NodeName, Kind)],
        at: WallTime,
        changes: &mut Changes,
    ) -> Result<(), ApplyError> {
        let mut added = Vec::new();
        for (name, kind) in nodes {
            if self.node_named(name).is_some() || name.check().is_err() {
                continue;
            }
            let remotes = Arc::make_mut(&mut self.remotes);
            let id = NodeId(FIRST_REMOTE.0 + remotes.count);
            let remote = Remote {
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
            remotes.count += 1;
            remotes.by_id.insert(id, remote);
            remotes.ids.insert(name.clone(), id);
            remotes.guests.extend(kind.parent().map(|parent| (parent.clone(), id)));
            added.push((id, name.clone()));
        }
        changes.extend(added.iter().map(|(id, _)| (*id, RemoteChange::Added)));
        self.change_all(cib::remotes_enrolled(&self.cib, &added), at)
    }

    /// Removes remote nodes that the DC found to run no resources, unless they have reconnected.
    fn remove_remotes(
        &mut self,
        nodes: &[NodeId],
        at: WallTime,
        changes: &mut Changes,
    ) -> Result<(), ApplyError> {
        let mut removed = Vec::new();
        for &id in nodes {
            let Some(name) = self.remote(id).map(|it| it.node.name.clone()) else { continue };
            if self.is_online(id) {
                continue;
            }
            self.forget_node(id);
            self.drop_notifications_for(&name);
            self.private.remove(&name);
            self.dampened.values_mut().for_each(|known| drop(known.waiting.remove(&id)));
            self.update_table(|table| table.powered_off(id));
            let remotes = Arc::make_mut(&mut self.remotes);
            remotes.by_id.remove(&id);
            remotes.ids.remove(&name);
            remotes.guests.retain(|_, guest| *guest != id);
            removed.push(id);
        }
        changes.extend(removed.iter().map(|id| (*id, RemoteChange::Removed)));
        self.change_all(cib::remotes_removed(&removed), at)
    }

    /// Why this daemon cannot have a session, whatever the configuration says.
    pub(crate) fn why_no_session(
        &self,
        remote: &Remote,
        daemon: Incarnation,
    ) -> Option<RemoteError> {
        let id = remote.node.id;
        match self.node_state(id) {
            _ if self.is_fenced(id, daemon.boot) => Some(RemoteError::Fenced),
            // Only after its session has failed is a new boot taken as proof that the old one is over.
            NodeState::Member(old) if old.boot != daemon.boot => {
                Some(RemoteError::SessionOfEarlierBoot)
            }
            NodeState::Member(old) | NodeState::Lost(old) | NodeState::Left(old)
                if old.boot == daemon.boot && old.start > daemon.start =>
            {
                Some(RemoteError::NewerDaemonConnected)
            }
            _ if !self.may_have_power(remote) => Some(RemoteError::GuestNotStarted),
            _ => None,
        }
    }

    fn connect(
        &mut self,
        (node, gateway): (NodeId, NodeId),
        address: Option<IpAddr>,
        hello: &Hello,
        (at, news): (WallTime, &mut Vec<News>),
    ) -> Result<RemoteChange, ApplyError> {
        let remote =
            self.remote(node).filter(|it| it.epoch == hello.epoch).ok_or(RemoteError::Outdated)?;
        if let Some(why) = self.why_no_session(remote, hello.incarnation) {
            return Err(why.into());
        }
        let (daemon, before) = (hello.incarnation, self.node_state(node));
        let change = match before {
            NodeState::Member(_) => RemoteChange::Reconnected,
            NodeState::Lost(_) if remote.is_given_up() => RemoteChange::Returned,
            _ => RemoteChange::Joined,
        };
        let remote = self.remote_mut(node)?;
        (remote.gateway, remote.address, remote.loss) = (Some(gateway), address, None);
        remote.version.clone_from(&hello.version);
        remote.epoch += 1;
        if change == RemoteChange::Reconnected {
            self.node_event(node, NodeEvent::Restarted(daemon), at);
        } else {
            if before.live().is_none_or(|old| old.boot != daemon.boot) {
                self.remote_mut(node)?.networks.clear();
            }
            self.joined(node, daemon, at, news)?;
            self.set_network(node, &MANAGEMENT.into(), true, at)?;
        }
        self.change(&cib::remote_gateway(node, self.name_of(gateway)), at)?;
        if let Some(table) = self.table().filter(|table| !table.is_registered(node, daemon)) {
            let mut running = hello.running.clone();
            running.retain(|name, _| match table.get(&Key { node, name: name.clone() }) {
                Some(row) => row.possible_definitions().next().is_none(),
                // Its stop would hand the node the parameters of a resource that it may not run. Probes find
                // the others.
                None => !self.is_configured(name),
            });
            self.register((node, daemon), hello.reprobe, &running, at)?;
            news.extend(hello.reprobe.map(|_| News::Status));
        }
        Ok(change)
    }

    fn is_configured(&self, instance: &str) -> bool {
        let id = instance.split_once(':').map_or(instance, |(id, _)| id);
        self.cib.config.resources.iter().flat_map(history_ids).any(|known| known == id)
    }

    fn lose(&mut self, node: NodeId, epoch: u64, loss: Loss) -> Result<(), ApplyError> {
        let (daemon, at) = (self.node_state(node).live().ok_or(RemoteError::Outdated)?, loss.since);
        let remote = self.remote_mut(node)?;
        if remote.epoch != epoch || remote.is_given_up() {
            return Err(RemoteError::Outdated.into());
        }
        remote.loss = Some(loss);
        let name = remote.node.name.clone();
        self.node_event(node, NodeEvent::Lost(daemon), at);
        let mut changes = match loss.response {
            Response::Recover => cib::node_lost(node, &name, false),
            _ => vec![cib::remote_suspended(node, &name)],
        };
        changes.push(cib::remote_gateway(node, None));
        self.change_all(changes, at)
    }

    fn leave(&mut self, node: NodeId, daemon: Incarnation, at: WallTime) -> Result<(), ApplyError> {
        let remote = self.remote(node).filter(|_| self.incarnation_of(node) == Some(daemon));
        let name = remote.ok_or(RemoteError::Outdated)?.node.name.clone();
        self.node_event(node, NodeEvent::Left(daemon), at);
        self.drop_notifications_for(&name);
        self.update_table(|table| table.departed(node));
        self.record_end(node, &name, at)
    }

    fn set_network(
        &mut self,
        node: NodeId,
        name: &Text,
        is_up: bool,
        at: WallTime,
    ) -> Result<(), ApplyError> {
        self.remote_mut(node)?.networks.insert(name.clone(), is_up);
        self.change(&cib::remote_network(node, name, is_up), at).map(drop)
    }

    /// Writes into the CIB that a node of any kind has left or was fenced.
    pub(in crate::state) fn record_end(
        &mut self,
        node: NodeId,
        name: &NodeName,
        at: WallTime,
    ) -> Result<(), ApplyError> {
        let mut changes = cib::node_ended(node, name);
        if self.remote(node).is_some() {
            self.remote_mut(node)?.networks.clear();
            changes.push(cib::remote_gateway(node, None));
        }
        self.change_all(changes, at)
    }

    /// A guest is off once no instance of the resource that it runs in may be active: that stop, or the
    /// fencing of its host, is the guest's fencing.
    pub(in crate::state) fn end_stopped_guests(&mut self, at: WallTime, news: &mut Vec<News>) {
        let Some(table) = self.table().filter(|_| !self.remotes.guests.is_empty()) else { return };
        let guests = table.changed().filter_map(|key| self.remote(self.guest_in(&key.name)?));
        let stopped: BTreeMap<NodeId, NodeName> = guests
            .filter(|guest| table.has_host(guest.node.id) && !self.may_have_power(guest))
            .map(|guest| (guest.node.id, guest.node.name.clone()))
            .collect();
        for (&node, name) in &stopped {
            let guest = self.node_state(node);
            if let Some(daemon) = guest.live().or(guest.ended()) {
                self.node_event(node, NodeEvent::Fenced(daemon), at);
            }
            self.drop_notifications_for(name);
            self.update_table(|table| table.powered_off(node));
            // These changes have no precondition.
            let _ = self.record_end(node, name, at);
        }
        let changes: Changes = stopped.into_keys().map(|it| (it, RemoteChange::Stopped)).collect();
        news.extend((!changes.is_empty()).then_some(News::Remotes(changes)));
    }
}
