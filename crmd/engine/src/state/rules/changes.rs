//! Applies changes of the CIB, of attributes and of settings.

use std::sync::Arc;

use rota_cib::Cib;
use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_types::{NodeName, Text, WallTime};

use super::scheduled_attributes::affects_scheduling;
use super::{fencing, tickets};
use crate::cib;
use crate::protocol::cluster_settings::ClusterSetting;
use crate::protocol::entry::{DampenedWrite, Entry};
use crate::state::attributes::{AttributeReader, Attributes};
use crate::state::cib_store::CibStore;
use crate::state::deletions::may_delete;
use crate::state::host_lists::HostLists;
use crate::state::instances::{InstanceReader, Instances};
use crate::state::links::Links;
use crate::state::settings::{Settings, rename_change};
use crate::state::{ApplyError, ClusterState, StateChange};

/// Applies an [`Entry::Change`] or an [`Entry::Private`].
pub(super) fn apply_write(
    state: &mut ClusterState,
    entry: &Entry,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    if let Entry::Private { node, name, value } = entry {
        crate::state::evacuations::record_delivery(state, node, name, value);
    }
    let change = Attributes::new(state).apply(entry, at)?;
    change.map_or(Ok(()), |change| apply_client_change(state, &change, at, state_changes))
}

/// Applies a write of a private attribute that outlives its node's incarnation.
pub(super) fn write_lasting_attribute(
    state: &mut ClusterState,
    (node, name, value): (&NodeName, &Text, &NewValue),
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    let entry = Entry::Private { node: node.clone(), name: name.clone(), value: value.clone() };
    apply_write(state, &entry, at, state_changes)?;
    Attributes::new(state).make_lasting(node, name);
    Ok(())
}

/// Applies a write with a delay, as attrd_updater(8) specifies.
pub(super) fn dampen(
    state: &mut ClusterState,
    request: &DampenedWrite,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    let has_new_delay = Attributes::new(state).set_delay(request);
    if let Some((node, value)) = &request.write {
        let change = AttributeReader::new(state).cib_change(node, &request.name, value)?;
        apply_write(state, &Entry::Change(change), at, state_changes)?;
    }
    // attrd_updater(8): "If this causes the value or dampening to change, the attribute will also be written."
    if has_new_delay { flush_dampened(state, &request.name, at, state_changes) } else { Ok(()) }
}

pub(super) fn flush_dampened(
    state: &mut ClusterState,
    name: &Text,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    let pending = Attributes::new(state).take_pending(name);
    pending.iter().try_for_each(|change| apply_client_change(state, change, at, state_changes))
}

pub(super) fn apply_setting(
    state: &mut ClusterState,
    setting: &ClusterSetting,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    match setting {
        ClusterSetting::Name(name) => {
            apply_client_change(
                state,
                &rename_change(&state.cib.config, name)?,
                at,
                state_changes,
            )?;
            Settings::new(state).set_cluster_name(name);
        }
        ClusterSetting::LinkPriority { link, priority } => {
            Links::new(state).set_priority(*link, *priority)?
        }
        ClusterSetting::LinkMode(mode) => Settings::new(state).set_link_mode(*mode),
    }
    Ok(())
}

fn apply_client_change(
    state: &mut ClusterState,
    change: &Change,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    if let Change::Ticket { id, action } = change {
        return tickets::update(state, id, std::slice::from_ref(action), at, state_changes);
    }
    fencing::reset_cost_on_cleanup(state, change);
    if let Some(node) = state.loss_cleared_by(change) {
        Arc::make_mut(&mut state.remotes).expire_loss(node);
    }
    let rows = InstanceReader::new(state).rows_affected_by(change);
    let before = CibStore::new(state).may_unstandby_witness(change).then(|| Arc::clone(&state.cib));
    let changed = if matches!(change, Change::Configure(_) | Change::ReplaceConfig(_)) {
        let nodes = state.cib.config.nodes.clone();
        let devices = HostLists::new(state).device_definitions();
        let limited = state.fencing_costs.configured_resources(&state.cib);
        let old_config = may_delete(change, &state.cib.config).then(|| state.cib.config.clone());
        let changed = change_cib(state, change, at)?;
        let (deletions, config) = (Arc::make_mut(&mut state.deletions), &state.cib.config);
        deletions.forget_ended(config, &state.instances);
        old_config.iter().for_each(|old| deletions.record(old, config, &state.instances));
        fencing::reset_cost_on_deletion(state, &limited);
        HostLists::new(state).discard_outdated(devices);
        state_changes.extend(CibStore::new(state).reconcile_nodes(&nodes));
        changed
    } else {
        change_cib(state, change, at)?
    };
    if let Some(before) = before {
        CibStore::new(state).restore_witness_standby(change, before)?;
    }
    for key in &rows {
        let is_unreachable = state.remote(key.node).is_some() && state.is_lost(key.node);
        Instances::new(state).apply_status_edit(key, change, at, is_unreachable);
    }
    if changed || !rows.is_empty() {
        state_changes.extend(classify_change(&state.cib, change));
    }
    Ok(())
}

/// Applies a change, and returns whether it had an effect.
pub(crate) fn change_cib(
    state: &mut ClusterState,
    change: &Change,
    at: WallTime,
) -> Result<bool, ApplyError> {
    Attributes::new(state).on_cib_change(change);
    CibStore::new(state).apply(change, at)
}

pub(crate) fn change_cib_all(
    state: &mut ClusterState,
    changes: Vec<Change>,
    at: WallTime,
) -> Result<(), ApplyError> {
    changes.iter().try_for_each(|change| change_cib(state, change, at).map(drop))
}

/// The state change to report for a CIB change; `None` for an attribute that the scheduler does not read.
pub(crate) fn classify_change(cib: &Cib, change: &Change) -> Option<StateChange> {
    if let Change::SetAttribute(AttributeChange { name, value: NewValue::Set(_), .. }) = change
        && *name == cib::UNFENCED_ATTRIBUTE
    {
        // Unfencing must not abort the transition that requested it.
        return None;
    }
    if let Change::SetAttribute(write) = change
        && write.kind == AttributeKind::Plain
        && !affects_scheduling(cib, &write.name)
    {
        return None;
    }
    Some(match change {
        Change::Configure(_) | Change::ReplaceConfig(_) | Change::RaiseAdminEpoch(_) => {
            StateChange::Configuration
        }
        Change::SetAttribute(write) if write.lifetime == Lifetime::Forever => {
            StateChange::Configuration
        }
        Change::SetAttribute(_)
        | Change::Leader { .. }
        | Change::NodeState(_)
        | Change::NodeGone { .. }
        | Change::ClearTransient { .. }
        | Change::RecordOperation(_)
        | Change::ForgetOperations { .. }
        | Change::Ticket { .. } => StateChange::Status,
    })
}
