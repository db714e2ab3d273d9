//! Warnings about fencing.

use rota_cib::resource::{AgentClass, Primitive};
use rota_fencing::lifecycle::NodeState;
use rota_fencing::{Outcome, Proof};
use rota_ids::{NodeName, WallTime};

use super::warning::Warning;
use crate::fencing::{configured, strangers};
use crate::protocol::entry::Member;
use crate::sight::Sight;
use crate::state::ClusterState;

/// A warning for nodes that cannot be fenced although others can.
pub(super) fn unprotected(sight: &Sight, fencing: bool, now: WallTime) -> Option<Warning> {
    let devices = configured::devices(&sight.state, now, &sight.zone);
    let state = &sight.state;
    let has_watchdogs = !state.watchdogs.armed.is_empty();
    let mut listed = std::collections::BTreeSet::new();
    for device in &devices {
        if let rota_fencing::Targets::Static(hosts) = &device.targets {
            listed.extend(hosts.keys().filter(|host| device.fences(host)));
        }
    }
    let is_reached = |name: &NodeName| {
        listed.contains(name)
            || state.watchdog_of(name).is_some()
            || devices.iter().any(|one| one.fences(name))
    };
    // Count disabled devices too, or disabling all of them would silence the warning.
    let is_device = |one: &Primitive| one.class == Some(AgentClass::Stonith);
    let has_devices =
        state.cib.config.resources.iter().flat_map(|top| top.primitives()).any(is_device)
            || !devices.is_empty();
    // An offline node reports its watchdog when it returns.
    let may_have_one = |id| {
        has_watchdogs && state.roster.contains_key(&id) && !state.view.members.contains_key(&id)
    };
    let needs_one = |member: &&Member| !state.is_witness(member.id) && !may_have_one(member.id);
    let names = sight.state.hosts().filter(needs_one).map(|member| &member.name);
    let bare: Vec<NodeName> = names.filter(|name| !is_reached(name)).cloned().collect();
    (fencing && (has_watchdogs || has_devices) && !bare.is_empty())
        .then_some(Warning::NodesWithoutDevice { nodes: bare })
}

/// Levels and devices that match no node, and devices that were found to switch the wrong host.
pub(super) fn mistaken(sight: &Sight, now: WallTime) -> impl Iterator<Item = Warning> {
    let known = strangers::known(&sight.state, now, &sight.zone);
    let unmatched =
        rota_fencing::config::unmatched_target_warnings(&sight.state.cib.config, now, &sight.zone);
    unmatched.into_iter().map(Warning::UnmatchedFenceTarget).chain(known.into_iter().map(|known| {
        let (node, device) = (known.target, known.device.id);
        Warning::WrongHostFenced { node, device }
    }))
}

/// Warnings for nodes that are recorded as fenced but still send heartbeats.
pub(super) fn off_and_heard(sight: &Sight) -> impl Iterator<Item = Warning> {
    let state = &sight.state;
    state.roster.values().filter_map(|member| {
        let NodeState::Fenced(ended) = state.node_state(member.id) else { return None };
        let heard = sight.hearing.rows.get(&member.id)?.incarnation;
        let name = &member.name;
        if heard.boot != ended.boot || state.view.members.contains_key(&member.id) {
            return None;
        }
        match state.last_of_fencing(name).map(|last| &last.outcome) {
            // A node that has stopped everything feeds its watchdog until it learns of the verdict.
            Some(Outcome::Proven(Proof::Watchdog { .. })) => None,
            Some(Outcome::Proven(Proof::Administrator { who })) => {
                Some(Warning::AliveAfterConfirmation { node: name.clone(), user: who.clone() })
            }
            _ => Some(Warning::AliveAfterFencing { node: name.clone() }),
        }
    })
}

/// Warnings for failing manual fencing requests, which would take effect when a device is repaired.
pub(super) fn still_wanted(state: &ClusterState) -> impl Iterator<Item = Warning> {
    let has_failed = |target| {
        state
            .last_of_fencing(target)
            .is_some_and(|last| matches!(last.outcome, Outcome::Exhausted { .. }))
    };
    let is_member = |target| state.node_named(target).is_some_and(|node| state.is_online(node.id));
    let failed =
        state.fence_requests().filter(move |(target, _)| has_failed(target) && is_member(target));
    failed.map(|(target, asked)| Warning::ManualFencingRetried {
        target: target.clone(),
        user: asked.by.clone(),
    })
}

/// Warnings for nodes that run on a different machine than their lost incarnation.
pub(super) fn copies(sight: &Sight) -> impl Iterator<Item = Warning> {
    let state = &sight.state;
    state.roster.values().filter_map(|member| {
        let heard = sight.hearing.rows.get(&member.id)?.incarnation;
        let name = &member.name;
        (state.is_copy(member.id, heard) || state.displaced_by(member.id, heard).is_some())
            .then(|| Warning::DifferentHardware { node: name.clone() })
    })
}
