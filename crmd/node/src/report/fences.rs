//! Warnings about fencing.

use rota_cib::resource::{AgentClass, Primitive};
use rota_fencing::lifecycle::NodeState;
use rota_fencing::{Outcome, Proof};
use rota_ids::{NodeName, Text, WallTime};

use crate::fencing::{configured, strangers};
use crate::protocol::entry::Member;
use crate::sight::Sight;
use crate::state::ClusterState;
use crate::story::Names;

/// A warning for nodes that cannot be fenced although others can.
pub(super) fn unprotected(sight: &Sight, fencing: bool, now: WallTime) -> Option<Text> {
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
    (fencing && (has_watchdogs || has_devices) && !bare.is_empty()).then(|| {
        format!(
            "no fence device is configured for {}, or its device is disabled, so resources could not be \
             recovered from there. Run 'rota stonith enable', add the node to a device's pcmk_host_list, or run \
             'rota stonith create'",
            Names(&bare).first(12)
        )
        .into()
    })
}

/// Levels and devices that match no node, and devices that were found to switch the wrong host.
pub(super) fn mistaken(sight: &Sight, now: WallTime) -> impl Iterator<Item = Text> {
    let known = strangers::known(&sight.state, now, &sight.zone);
    let unmatched =
        rota_fencing::config::unmatched_target_warnings(&sight.state.cib.config, now, &sight.zone);
    unmatched.into_iter().map(Text::from).chain(known.into_iter().map(|known| {
        let (node, device) = (known.target, known.device.id);
        Text::from(format!(
            "{device} reported {node} as off while it was sending heartbeats: it controls another host, and is no \
             longer used for {node}. Correct it ('rota stonith update {device}'), or retry with: rota stonith fence \
             {node}"
        ))
    }))
}

/// Warnings for nodes that are recorded as fenced but still send heartbeats.
pub(super) fn off_and_heard(sight: &Sight) -> impl Iterator<Item = Text> {
    let state = &sight.state;
    state.roster.values().filter_map(|member| {
        let NodeState::Fenced(ended) = state.node_state(member.id) else { return None };
        let heard = sight.hearing.rows.get(&member.id)?.incarnation;
        let name = &member.name;
        if heard.boot != ended.boot || state.view.members.contains_key(&member.id) {
            return None;
        }
        let (cause, cure) = match state.last_of_fencing(name).map(|last| &last.outcome) {
            // A node that has stopped everything feeds its watchdog until it learns of the verdict.
            Some(Outcome::Proven(Proof::Watchdog { .. })) => return None,
            Some(Outcome::Proven(Proof::Administrator { who })) => {
                (format!("the manual confirmation by {who} was wrong"), "Reboot it, or")
            }
            _ => (
                "its fence device controls another host".to_owned(),
                "Correct the device ('rota stonith config'), then",
            ),
        };
        let words = format!(
            "{name} counts as fenced but is sending heartbeats: {cause}. Its resources may be running twice. {cure}: \
             rota stonith fence {name}"
        );
        Some(words.into())
    })
}

/// Warnings for failing manual fencing requests, which would take effect when a device is repaired.
pub(super) fn still_wanted(state: &ClusterState) -> impl Iterator<Item = Text> {
    let has_failed = |target| {
        state
            .last_of_fencing(target)
            .is_some_and(|last| matches!(last.outcome, Outcome::Exhausted { .. }))
    };
    let is_member = |target| state.node_named(target).is_some_and(|node| state.is_online(node.id));
    let failed =
        state.fence_requests().filter(move |(target, _)| has_failed(target) && is_member(target));
    failed.map(|(target, asked)| {
        Text::from(format!(
            "{} has requested fencing of {target}, which is retried until a device succeeds. To cancel it: rota \
             stonith fence {target} --cancel",
            asked.by
        ))
    })
}

/// Warnings for nodes that run on a different machine than their lost incarnation.
pub(super) fn copies(sight: &Sight) -> impl Iterator<Item = Text> {
    let state = &sight.state;
    state.roster.values().filter_map(|member| {
        let heard = sight.hearing.rows.get(&member.id)?.incarnation;
        let name = &member.name;
        (state.is_copy(member.id, heard) || state.displaced_by(member.id, heard).is_some()).then(|| {
            format!(
                "{name} is running on different hardware than the host that was lost, perhaps from a copy of its \
                 disk. It is not fenced automatically, because the device may control the new host. To let it join, \
                 power the original off permanently and run: rota stonith confirm {name}"
            )
            .into()
        })
    })
}
