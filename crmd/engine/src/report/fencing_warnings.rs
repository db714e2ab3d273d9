//! Warnings about fencing.

use rota_cib::resource::{AgentClass, Primitive};
use rota_fencing::lifecycle::NodeState;
use rota_fencing::{Outcome, Proof};
use rota_types::{NodeName, WallTime};

use super::warning::Warning;
use crate::fencing::{configured, wrong_target};
use crate::protocol::entry::Member;
use crate::status_snapshot::StatusSnapshot;

/// A warning for nodes that cannot be fenced although others can.
pub(super) fn missing_device_warning(
    snapshot: &StatusSnapshot,
    is_fencing_enabled: bool,
    now: WallTime,
) -> Option<Warning> {
    let devices = configured::devices(&snapshot.state, now, &snapshot.zone);
    let state = &snapshot.state;
    let has_watchdogs = !state.watchdogs.armed.is_empty();
    let mut listed = std::collections::BTreeSet::new();
    for device in &devices {
        if let rota_fencing::Targets::Static(hosts) = &device.targets {
            listed.extend(hosts.keys().filter(|host| device.can_fence(host)));
        }
    }
    let is_reached = |name: &NodeName| {
        listed.contains(name)
            || state.watchdog_of(name).is_some()
            || devices.iter().any(|one| one.can_fence(name))
    };
    // Count disabled devices too, or disabling all of them would silence the warning.
    let is_device = |one: &Primitive| one.class == Some(AgentClass::Stonith);
    let has_devices =
        state.cib.config.resources.iter().flat_map(|top| top.primitives()).any(is_device)
            || !devices.is_empty();
    // An offline node may have a watchdog, which it reports only when it returns.
    let may_have_one = |id| {
        has_watchdogs && state.roster.contains_key(&id) && !state.view.members.contains_key(&id)
    };
    let needs_one = |member: &&Member| !state.is_witness(member.id) && !may_have_one(member.id);
    let names = snapshot.state.fenceable_hosts().filter(needs_one).map(|member| &member.name);
    let uncovered: Vec<NodeName> = names.filter(|name| !is_reached(name)).cloned().collect();
    (is_fencing_enabled && (has_watchdogs || has_devices) && !uncovered.is_empty())
        .then_some(Warning::NodesWithoutDevice { nodes: uncovered })
}

/// Warnings for fencing levels and devices that match no node, and for devices that control the wrong host.
pub(super) fn misconfiguration_warnings(
    snapshot: &StatusSnapshot,
    now: WallTime,
) -> impl Iterator<Item = Warning> {
    let known = wrong_target::recorded_devices(&snapshot.state, now, &snapshot.zone);
    let unmatched = rota_fencing::config::unmatched_target_warnings(
        &snapshot.state.cib.config,
        now,
        &snapshot.zone,
    );
    unmatched.into_iter().map(Warning::UnmatchedFenceTarget).chain(known.into_iter().map(|known| {
        let (node, device) = (known.target, known.device.id);
        Warning::WrongHostFenced { node, device }
    }))
}

/// Warnings for nodes that are recorded as fenced but still send heartbeats.
pub(super) fn fenced_but_alive_warnings(
    snapshot: &StatusSnapshot,
) -> impl Iterator<Item = Warning> {
    let state = &snapshot.state;
    state.roster.values().filter_map(|member| {
        let NodeState::Fenced(fenced) = state.node_state(member.id) else { return None };
        let reachable = snapshot.reachability.rows.get(&member.id)?.incarnation;
        let name = &member.name;
        if reachable.boot != fenced.boot || state.view.members.contains_key(&member.id) {
            return None;
        }
        match state.last_fencing_entry(name).map(|last| &last.outcome) {
            // This is expected: a node that runs nothing feeds its watchdog until it learns that it was fenced.
            Some(Outcome::Proven(Proof::Watchdog { .. })) => None,
            Some(Outcome::Proven(Proof::Administrator { who })) => {
                Some(Warning::AliveAfterConfirmation { node: name.clone(), user: who.clone() })
            }
            _ => Some(Warning::AliveAfterFencing { node: name.clone() }),
        }
    })
}

/// Warnings for nodes that run on a different machine than their lost incarnation.
pub(super) fn cloned_host_warnings(snapshot: &StatusSnapshot) -> impl Iterator<Item = Warning> {
    let state = &snapshot.state;
    state.roster.values().filter_map(|member| {
        let reachable = snapshot.reachability.rows.get(&member.id)?.incarnation;
        let name = &member.name;
        (state.is_on_other_hardware(member.id, reachable)
            || state.displaced_incarnation(member.id, reachable).is_some())
        .then(|| Warning::DifferentHardware { node: name.clone() })
    })
}
