//! Chooses the one node that may start a new Raft log after all logs were lost.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use rota_types::{NodeId, Text};

use crate::protocol::disk::SavedConfiguration;
use crate::protocol::message::ReplicaStatus;

/// The node with the newest saved configuration, provided that no node in `statuses` has a Raft log.
pub(crate) fn newest_copy(
    statuses: &BTreeMap<NodeId, ReplicaStatus>,
) -> Option<(NodeId, &Text, &SavedConfiguration)> {
    let lost = statuses.iter().map(|(id, status)| Some((*id, status.disk.lost_log.as_ref()?)));
    let lost: Vec<_> = lost.collect::<Option<_>>()?;
    let copies = lost.into_iter().filter_map(|(id, it)| Some((id, &it.node, it.saved.as_ref()?)));
    copies.max_by_key(|(id, _, saved)| (saved.index, Reverse(*id)))
}
