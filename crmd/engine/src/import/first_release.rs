//! The rules of release bbe5289, which had no feature levels and checked less than its successors.

use std::net::SocketAddr;
use std::sync::Arc;

use rota_cib::change::{self, Change, OperationFilter, Rules};
use rota_fencing::Proof;
use rota_fencing::lifecycle::{NodeEvent, PowerState};
use rota_membership::View;
use rota_types::{NodeId, NodeName, WallTime};

use super::fold::apply_current;
use super::services;
use crate::protocol::entry::{Entry, Member};
use crate::state::credentials::Credentials;
use crate::state::instances::{HostEvent, Instances};
use crate::state::lifecycle::Lifecycle;
use crate::state::{ClusterState, rules};

/// Whether that release could have written an entry.
pub(super) fn knows(entry: &Entry) -> bool {
    match entry {
        Entry::Change(Change::ForgetOperations { filter, .. }) => {
            *filter != OperationFilter::Failed
        }
        Entry::Verdict(verdict) => !matches!(verdict.proof, Proof::Watchdog { .. }),
        Entry::Change(_)
        | Entry::Result(_)
        | Entry::Cancelled { .. }
        | Entry::Migrating { arrival: None, .. }
        | Entry::View(_)
        | Entry::FencingNote(_)
        | Entry::FenceRequested { .. }
        | Entry::TokenCreated { .. }
        | Entry::Admitted { witness: false, .. }
        | Entry::Removed { keys: None, .. } => true,
        _ => false,
    }
}

pub(super) fn apply(state: &mut ClusterState, entry: &Entry, at: WallTime) {
    match entry {
        Entry::Change(change) => {
            let _refused =
                change::apply_with(Arc::make_mut(&mut state.cib), change, at, Rules::Unversioned);
        }
        Entry::Result(result) => drop(services::record_result(state, result)),
        Entry::Admitted { digest, name, links, .. } => admit(state, digest, (name, links), at),
        // That release did not track what a node had left running, nor the keys of a removed node.
        Entry::Removed { node, .. }
            if state.incarnation_of(*node).is_none() && !state.is_lost(*node) =>
        {
            Instances::new(state).on_host_event(*node, HostEvent::PoweredOff);
            apply_current(state, entry, at, 0);
            Credentials::new(state).waive_rotation();
        }
        Entry::View(view) if view.id > state.view.id => {
            end_replaced_boots(state, view, at);
            apply_current(state, entry, at, 0);
        }
        _ => apply_current(state, entry, at, 0),
    }
    // That release did not record which nodes were to stay off.
    let held_off =
        state.roster.values().filter(|it| state.power_state(&it.name) == PowerState::HeldOff);
    for node in Vec::from_iter(held_off.map(|it| it.id)) {
        Lifecycle::new(state).release_hold(node);
    }
    // Every edit had to be based on the latest epoch, even if only attributes had changed.
    if state.cib.header.edited.is_some() {
        Arc::make_mut(&mut state.cib).header.edited = None;
    }
}

fn admit(
    state: &mut ClusterState,
    token: &[u8; 32],
    (name, links): (&NodeName, &[SocketAddr]),
    at: WallTime,
) {
    let has_all_links =
        state.roster.values().next().is_some_and(|it| it.links.len() == links.len());
    if Credentials::new(state).check_token(token, at).is_ok()
        && has_all_links
        && state.node_named(name).is_none()
    {
        Credentials::new(state).consume_token(token);
        state.highest_id += 1;
        let member =
            Member { id: NodeId(state.highest_id), name: name.clone(), links: links.to_vec() };
        // The edit is forced, and adds an entry with a new ID.
        let _ = rules::node_list::enroll(state, member, at);
    }
}

/// That release's boot IDs were wholly random, so the current rules would take a reboot for a copy on another machine.
fn end_replaced_boots(state: &mut ClusterState, view: &View, at: WallTime) {
    for (&node, &incarnation) in &view.members {
        if state.is_on_other_hardware(node, incarnation) {
            if let Some(lost) = state.node_state(node).lost() {
                Lifecycle::new(state).apply(node, NodeEvent::Fenced(lost), at);
            }
            Instances::new(state).on_host_event(node, HostEvent::PoweredOff);
        }
    }
}
