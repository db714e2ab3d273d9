//! What `rota status` warns of in matters of fencing.

use rota_cib::resource::{AgentClass, Primitive};
use rota_fencing::lifecycle::NodeState;
use rota_fencing::{Outcome, Proof};
use rota_ids::{NodeName, Text, WallTime};

use crate::fencing::{configured, strangers};
use crate::protocol::entry::Member;
use crate::sight::Sight;
use crate::state::ClusterState;

/// Nodes that no fence device reaches, where others have one: it is too late to hear of it when they
/// are lost.
pub(super) fn unprotected(sight: &Sight, fencing: bool, now: WallTime) -> Option<Text> {
    let devices = configured::devices(&sight.state, now, &sight.zone);
    let state = &sight.state;
    let has_watchdogs = !state.watchdogs.armed.is_empty();
    let is_reached = |name: &NodeName| {
        state.watchdog_of(name).is_some() || devices.iter().any(|one| one.fences(name))
    };
    // Also those that are disabled: when all were, nobody said a word.
    let is_device = |one: &Primitive| one.class == Some(AgentClass::Stonith);
    let has_devices =
        state.cib.config.resources.iter().flat_map(|top| top.primitives()).any(is_device)
            || !devices.is_empty();
    // Who is away says anew whether it has a watchdog.
    let may_have_one = |id| has_watchdogs && !state.view.members.contains_key(&id);
    let needs_one = |member: &&Member| !state.is_witness(member.id) && !may_have_one(member.id);
    let names = sight.state.roster.values().filter(needs_one).map(|member| &member.name);
    let bare: Vec<&str> = names.filter(|name| !is_reached(name)).map(|n| n.0.as_str()).collect();
    (fencing && (has_watchdogs || has_devices) && !bare.is_empty()).then(|| {
        format!(
            "no fence device reaches {}: nothing could be recovered from there. Name the node in \
             pcmk_host_list of a device, or create one ('rota stonith create'); one that is disabled does not count",
            bare.join(", ")
        )
        .into()
    })
}

/// Levels and devices that match no node, and devices that were found to switch the wrong host.
pub(super) fn mistaken(sight: &Sight, now: WallTime) -> impl Iterator<Item = Text> {
    let known = strangers::known(&sight.state, now, &sight.zone);
    let unmatched = configured::unmatched(&sight.state.cib.config, now, &sight.zone);
    unmatched.into_iter().map(Text::from).chain(known.into_iter().map(|known| {
        let (node, device) = (known.target, known.device.id);
        Text::from(format!(
            "{device} said that {node} was off while it was heard: it switches another host, and is not asked \
             for {node} any more. Correct it ('rota stonith update {device}'), or have it try again: rota \
             stonith fence {node}"
        ))
    }))
}

/// Nodes whose life was proven over and that live: whoever proved it was wrong.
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
            // Who has stopped everything is not reset by its watchdog before it hears of the verdict.
            Some(Outcome::Proven(Proof::Watchdog { .. })) => return None,
            Some(Outcome::Proven(Proof::Administrator { who })) => {
                (format!("{who} has confirmed it, and was wrong"), "Reboot it, or")
            }
            _ => (
                "its fence device switches something else".to_owned(),
                "Correct the device ('rota stonith config'), then",
            ),
        };
        let words = format!(
            "{name} was proven off and is heard: {cause}. What ran there may run twice. {cure}: rota \
             stonith fence {name}"
        );
        Some(words.into())
    })
}

/// Wishes to fence that have failed so far: whoever mends a device days later would be surprised.
pub(super) fn still_wanted(state: &ClusterState) -> impl Iterator<Item = Text> {
    let has_failed = |target| {
        state
            .last_of_fencing(target)
            .is_some_and(|last| matches!(last.outcome, Outcome::Exhausted { .. }))
    };
    let is_member = |target| {
        state.node_named(target).is_some_and(|node| state.view.members.contains_key(&node.id))
    };
    let failed =
        state.fence_requests().filter(move |(target, _)| has_failed(target) && is_member(target));
    failed.map(|(target, asked)| {
        Text::from(format!(
            "{} wants {target} fenced, and that is done as soon as a device can. If it is wanted no \
             longer: rota stonith fence {target} --cancel",
            asked.by
        ))
    })
}

/// Nodes that speak from another machine than the one that was lost.
pub(super) fn copies(sight: &Sight) -> impl Iterator<Item = Text> {
    let state = &sight.state;
    state.roster.values().filter_map(|member| {
        let heard = sight.hearing.rows.get(&member.id)?.incarnation;
        let name = &member.name;
        (state.is_copy(member.id, heard) || state.displaced_by(member.id, heard).is_some()).then(|| {
            format!(
                "{name} is heard from another machine than the one that was lost: a copy of its disk, \
                 perhaps, while the original may wake up. No device is asked, for it may switch the \
                 new one; it is let in when the original is switched off for good and you say so: rota \
                 stonith confirm {name}"
            )
            .into()
        })
    })
}
