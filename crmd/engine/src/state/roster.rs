//! The list of full nodes, and the lookup of all nodes.
//!
//! Witnesses vote and never run resources, so the loss of one needs no fencing and delays no start. A node can become a
//! witness only when it joins, because it might otherwise still run its earlier resources.

use std::collections::BTreeSet;

use rota_types::{NodeId, NodeName};

use super::remotes::RemoteNodes;
use super::{ApplyError, ClusterState};
use crate::protocol::entry::{Member, Roster};
use crate::protocol::links::{LinkOutcome, LinkTrial, NO_LINK};

/// Finds members, remote nodes and guests by name or ID.
#[derive(Clone, Copy)]
pub(super) struct Directory<'a> {
    roster: &'a Roster,
    remotes: &'a RemoteNodes,
}

impl<'a> Directory<'a> {
    pub fn new(roster: &'a Roster, remotes: &'a RemoteNodes) -> Self {
        Self { roster, remotes }
    }

    pub fn node_named(self, name: &NodeName) -> Option<&'a Member> {
        let member = self.roster.values().find(|member| member.name == *name);
        member.or_else(|| self.remotes.by_name(name).map(|remote| &remote.node))
    }

    pub fn name_of(self, node: NodeId) -> Option<&'a NodeName> {
        self.roster.get(&node).or_else(|| Some(&self.remotes.get(node)?.node)).map(|it| &it.name)
    }
}

/// The full nodes, with their IDs and addresses.
pub(crate) struct Enrollment<'a> {
    roster: &'a mut Roster,
    highest_id: &'a mut u32,
    witnesses: &'a mut BTreeSet<NodeId>,
    remotes: &'a RemoteNodes,
}

impl<'a> Enrollment<'a> {
    pub fn new(state: &'a mut ClusterState) -> Self {
        Self {
            roster: &mut state.roster,
            highest_id: &mut state.highest_id,
            witnesses: &mut state.witnesses,
            remotes: &state.remotes,
        }
    }

    /// Checks the name of a new node, and allocates its ID.
    pub fn allocate_id(&mut self, name: &NodeName, is_witness: bool) -> Result<NodeId, ApplyError> {
        name.validate().map_err(|cause| ApplyError::InvalidNodeName { cause })?;
        if let Some(known) = Directory::new(self.roster, self.remotes).node_named(name) {
            return Err(ApplyError::NodeExists { name: name.clone(), id: known.id });
        }
        *self.highest_id += 1;
        let id = NodeId(*self.highest_id);
        // Mark a witness in the entry that adds it, or a clone instance would start there at once.
        self.witnesses.extend(is_witness.then_some(id));
        Ok(id)
    }

    pub fn insert(&mut self, member: Member) {
        debug_assert!(member.id.0 <= *self.highest_id, "the ID was not allocated");
        self.roster.insert(member.id, member);
    }

    pub fn remove(&mut self, node: NodeId) -> Result<Member, ApplyError> {
        let member = self.roster.remove(&node).ok_or(ApplyError::UnknownNodeId)?;
        self.witnesses.remove(&node);
        Ok(member)
    }

    /// Adopts the addresses of a link change that has passed its test.
    pub fn set_link_addresses(&mut self, trial: &LinkTrial) {
        debug_assert_eq!(trial.outcome, Some(LinkOutcome::Done));
        let index = usize::from(trial.link);
        for member in self.roster.values_mut() {
            let new = match trial.addresses.get(&member.id) {
                Some(new) => *new,
                None if trial.addresses.is_empty() => NO_LINK,
                None => continue,
            };
            if member.links.len() <= index {
                member.links.resize(index + 1, NO_LINK);
            }
            member.links[index] = new;
            while member.links.last() == Some(&NO_LINK) {
                member.links.pop();
            }
        }
    }
}
