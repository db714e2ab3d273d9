//! The node list: creating the cluster, and adding and removing nodes.

use crate::cib;
use crate::limits::TOKENS_MAX;
use crate::protocol::entry::Member;
use crate::protocol::keys::KeySet;
use rota_ids::{Incarnation, NodeId, NodeName, Text, WallTime};
use rota_transition::AbortReason;
use std::collections::BTreeMap;
use std::sync::Arc;

use super::{ApplyError, ClusterState, News};

/// The refusal of an invalid join token.
pub const NO_SUCH_TOKEN: &str = "the join token has expired or was already used; create a new one with 'rota cluster \
     token' on a member";

impl ClusterState {
    /// The member, remote node or guest of this name.
    pub fn node_named(&self, name: &NodeName) -> Option<&Member> {
        let member = self.roster.values().find(|member| member.name == *name);
        member.or_else(|| self.remote_named(name).map(|remote| &remote.node))
    }

    /// The name of the member, remote node or guest with this id.
    pub fn name_of(&self, node: NodeId) -> Option<&NodeName> {
        self.roster.get(&node).or_else(|| Some(&self.remote(node)?.node)).map(|it| &it.name)
    }

    /// The cause of a transition, with a node's name in place of its ID.
    pub fn describe_cause(&self, cause: &AbortReason) -> String {
        let AbortReason::Fenced(node) = cause else { return cause.to_string() };
        self.name_of(*node).map_or_else(|| cause.to_string(), |name| format!("{name} was fenced"))
    }

    /// Whether this incarnation of the node is in the current membership.
    pub fn is_member(&self, node: NodeId, life: Incarnation) -> bool {
        self.view.members.get(&node) == Some(&life)
    }

    /// Whether this is the ID of a removed node. IDs are never reused.
    pub fn was_removed(&self, node: NodeId) -> bool {
        !self.roster.is_empty() && !self.roster.contains_key(&node) && node.0 <= self.highest_id
    }

    /// Whether this join token exists and is unused. It may have expired.
    pub fn knows_token(&self, digest: &[u8; 32]) -> bool {
        self.tokens.iter().any(|(known, _)| known == digest)
    }

    pub(crate) fn keep_token(&mut self, digest: [u8; 32], expires: WallTime) {
        self.tokens.push_back((digest, expires));
        while self.tokens.len() > TOKENS_MAX {
            self.tokens.pop_front();
        }
    }

    pub(super) fn found(
        &mut self,
        cluster: &Text,
        member: &Member,
        life: Incarnation,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<Option<Member>, ApplyError> {
        if !self.roster.is_empty() {
            return Err(ApplyError::ClusterExists);
        }
        self.name = cluster.clone();
        self.cib = Arc::new(cib::first_cib(cluster));
        self.enroll(member.clone(), at)?;
        let view = self.view.next(BTreeMap::from([(member.id, life)]), &BTreeMap::new());
        news.push(News::Roster);
        self.install(&view, at, news)
    }

    pub(super) fn admit(
        &mut self,
        digest: &[u8; 32],
        (name, is_witness): (&NodeName, bool),
        links: &[std::net::SocketAddr],
        at: WallTime,
    ) -> Result<Member, ApplyError> {
        self.tokens.retain(|(_, expires)| *expires > at);
        let Some(place) = self.tokens.iter().position(|(known, _)| known == digest) else {
            return Err(ApplyError::InvalidToken);
        };
        let links = self.placed(links)?;
        if let Err(why) = name.check() {
            return Err(ApplyError::InvalidNodeName { cause: why });
        }
        if let Some(known) = self.node_named(name) {
            return Err(ApplyError::NodeExists { name: name.clone(), id: known.id });
        }
        self.tokens.remove(place);
        let id = NodeId(self.highest_id + 1);
        let member = Member { id, name: name.clone(), links };
        // In the same entry, or a clone instance would start there at once.
        self.witnesses.extend(is_witness.then_some(id));
        self.enroll(member.clone(), at)?;
        Ok(member)
    }

    pub(super) fn enroll(&mut self, member: Member, at: WallTime) -> Result<(), ApplyError> {
        self.highest_id = self.highest_id.max(member.id.0);
        let is_witness = self.is_witness(member.id);
        self.change_all(cib::node_enrolled(member.id, &member.name, is_witness), at)?;
        self.roster.insert(member.id, member);
        Ok(())
    }

    pub(super) fn remove(
        &mut self,
        node: NodeId,
        keys: Option<&KeySet>,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<Option<Member>, ApplyError> {
        if keys.is_some() {
            self.may_begin_keys()?;
        }
        let may_run = self.is_lost(node) && !self.runs_nothing(node);
        if self.view.members.contains_key(&node) || may_run {
            return Err(ApplyError::NodeNotDown);
        }
        if let Some(left) = self.name_of(node).and_then(|name| self.left_running().remove(name)) {
            // The cluster would forget these resources and start them a second time.
            let resources = left.into_iter().map(|history| history.id).collect();
            return Err(ApplyError::ResourcesLeftRunning { resources });
        }
        self.forget_node(node);
        let Some(member) = self.roster.remove(&node) else {
            return Err(ApplyError::UnknownNodeId);
        };
        self.witnesses.remove(&node);
        self.watchdogs.armed.remove(&node);
        self.private.remove(&member.name);
        self.dampened.values_mut().for_each(|known| drop(known.waiting.remove(&node)));
        self.legacy_node_removed(&member.name);
        self.update_table(|table| table.powered_off(node));
        self.seen.remove(&node);
        self.seen_before.remove(&node);
        self.change_all(cib::node_removed(member.id), at)?;
        self.left_with_keys.get_or_insert_with(|| (member.name.clone(), at));
        match keys {
            Some(keys) => self.begin_keys(keys),
            None => self.go_on_with_keys(),
        }
        news.push(News::Roster);
        Ok(None)
    }
}
