//! One node goes on alone, because a person says that all others are gone for good.

use std::collections::BTreeMap;

use rota_cib::node::Node as NodeEntry;
use rota_ids::{NodeId, WallTime};

use crate::cib;
use crate::protocol::entry::{CodecError, Member, Proposal};

use super::ClusterState;

/// A node that is none any more.
#[derive(Clone, Debug, PartialEq)]
pub struct Gone {
    /// Its name, and where it was reached.
    pub member: Member,
    /// What people had said of it: that goes with it.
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

    /// The state that the copy of the log on node `me` leads to, with `me` as the cluster's only node,
    /// and who else was one. Configuration and constraints stay; what ran on the others is free to run
    /// here.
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
            // Only who is up or unclean could be refused.
            let _ = state.remove(one.member.id, None, at, &mut Vec::new());
        }
        // They hold a log in which they are a majority. Who answers them with keys that they know can tell them that
        // they are out; with other keys they would found the old cluster again.
        state.left_with_keys = None;
        state.project(at, &mut Vec::new());
        Ok((state, gone))
    }
}
