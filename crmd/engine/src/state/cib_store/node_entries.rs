//! Keeps the CIB's node entries in line with the roster (the list of nodes that have joined the cluster).
//!
//! An imported or restored configuration may name unknown nodes, which would be scheduled, waited for and fenced. It
//! may also lack existing ones.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::Cib;
use rota_cib::node::{Node as NodeEntry, NodeKind};
use rota_types::{NodeId, Text};

use crate::cib;
use crate::protocol::entry::Roster;

/// Matches an edited configuration's nodes to the roster by name. It corrects their IDs, drops unknown nodes, and
/// restores missing ones from `before`. Remote nodes are unchanged. Returns the dropped names.
pub(super) fn reconcile_members(cib: &mut Cib, before: &[NodeEntry], roster: &Roster) -> Vec<Text> {
    let mut unknown = Vec::new();
    let mut known = BTreeSet::new();
    let mut remote = BTreeSet::new();
    cib.config.nodes.retain_mut(|entry| {
        if entry.kind == Some(NodeKind::Remote) {
            remote.insert(entry.id.clone());
            return true;
        }
        match roster.values().find(|member| member.name.0 == entry.uname) {
            Some(member) => {
                entry.id = cib::node_uuid(member.id);
                known.insert(member.id)
            }
            None => {
                unknown.push(entry.uname.clone());
                false
            }
        }
    });
    for member in roster.values().filter(|member| !known.contains(&member.id)) {
        let id = cib::node_uuid(member.id);
        let as_before = before.iter().find(|entry| entry.id == id).cloned();
        cib.config.nodes.push(as_before.unwrap_or_else(|| NodeEntry {
            id,
            uname: member.name.0.clone(),
            ..NodeEntry::default()
        }));
    }
    cib.status.nodes.retain(|state| {
        let is_remote = remote.contains(&state.id)
            || state.other.iter().any(|(name, value)| name == "remote_node" && value == "true");
        is_remote || roster.values().any(|member| member.name.0 == state.uname)
    });
    unknown
}

/// Gives the entries of enrolled remote nodes their ids and kind, and restores those that are missing.
pub(super) fn reconcile_remotes(
    cib: &mut Cib,
    before: &[NodeEntry],
    remotes: &BTreeMap<Text, NodeId>,
) {
    let mut known = BTreeSet::new();
    cib.config.nodes.retain_mut(|entry| {
        let Some(id) = remotes.get(&entry.uname) else { return true };
        (entry.id, entry.kind) = (cib::node_uuid(*id), Some(NodeKind::Remote));
        known.insert(*id)
    });
    let is_missing = |it: &&NodeEntry| remotes.get(&it.uname).is_some_and(|id| !known.contains(id));
    cib.config.nodes.extend(before.iter().filter(is_missing).cloned());
}
