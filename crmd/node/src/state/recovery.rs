//! Recovers a cluster from one node, after an administrator has declared all others permanently lost.

use std::collections::BTreeMap;

use rota_cib::node::Node as NodeEntry;
use rota_ids::{NodeId, WallTime};

use crate::cib;
use crate::protocol::entry::{CodecError, Member, Proposal};

use super::ClusterState;

/// A node that the recovery removed.
#[derive(Clone, Debug, PartialEq)]
pub struct Gone {
    /// Its name and addresses.
    pub member: Member,
    /// Its removed CIB entry.
    pub entry: Option<NodeEntry>,
}

impl ClusterState {
    /// The state that a copy of the log leads to.
    ///
    /// # Errors
    /// When the copy cannot be read.
    pub fn of_log(snapshot: &[u8], entries: &[Vec<u8>]) -> Result<Self, CodecError> {
        let mut state = Self::decode(snapshot)?;
        for entry in entries {
            state.apply(&Proposal::decode(entry)?);
        }
        Ok(state)
    }

    /// The state from the log of `me`, with `me` as the only node, and the removed nodes. The configuration is kept,
    /// and the other nodes' resources may start here.
    ///
    /// # Errors
    /// When the copy cannot be read.
    pub fn survivor(
        snapshot: &[u8],
        entries: &[Vec<u8>],
        me: NodeId,
        at: WallTime,
    ) -> Result<(Self, Vec<Gone>), CodecError> {
        let mut state = Self::of_log(snapshot, entries)?;
        let own = state.view.members.get(&me).copied().or_else(|| state.node_state(me).lost());
        let members = own.map(|life| (me, life)).into_iter().collect();
        state.view = state.view.next(members, &BTreeMap::new());
        state.view.left.clear();
        // Also for this node, which the others may have fenced.
        state.forget_incarnations();
        for member in state.roster.clone().into_values() {
            state.legacy.powered_off(&member.name);
            if member.id != me {
                state.update_table(|table| table.powered_off(member.id));
            }
        }
        state.watchdogs = super::Watchdogs::default();
        let others = state.roster.values().filter(|member| member.id != me).cloned();
        let with_entry = |member: Member| {
            let id = cib::uuid(member.id);
            let entry = state.cib.config.nodes.iter().find(|entry| entry.id == id).cloned();
            Gone { member, entry }
        };
        let gone: Vec<Gone> = others.map(with_entry).collect();
        for one in &gone {
            // This fails only for online or unclean nodes.
            let _ = state.remove(one.member.id, None, at, &mut Vec::new());
        }
        // The removed nodes are a majority in their own logs. With the old keys this node can tell them that they were
        // removed; after a rotation they would re-form the old cluster.
        state.left_with_keys = None;
        state.project(at, &mut Vec::new());
        Ok((state, gone))
    }
}
