//! Starts and configures the heartbeat thread.

use std::collections::BTreeMap;
use std::sync::Weak;

use anyhow::{Context, Result};
use rota_engine::Input;
use rota_engine::links::address_on_link;
use rota_membership_net::{
    Config, Handle, Keys, NetStatus, PeerAddresses, PrivilegeOutcome, start_with_last_messages,
};
use rota_protocol::timers::Timers;
use rota_settings::{Roster, Settings};
use rota_types::{Incarnation, LinkId, NodeId};

use crate::config::timing;
use crate::inputs::{InputSender, LoopInput};
use crate::peer::keys::KeyManager;
use crate::peer::links;

/// Starts the heartbeat thread. Its reports arrive as events, and it stops when the handle is dropped.
pub fn start(
    roster: &Roster,
    settings: &Settings,
    incarnation: Incarnation,
    keys: &KeyManager,
    inputs: InputSender,
) -> Result<Handle> {
    let config = config(roster, settings, incarnation, keys.heartbeat_keys())?;
    let sender = inputs.clone();
    let last_message = Box::new(move |node, dead: Incarnation| {
        sender.send(LoopInput::Node(Input::LastMessage { node, boot: dead.boot }))
    });
    let report = Box::new(move |report| inputs.send(LoopInput::Node(Input::Membership(report))));
    let handle = start_with_last_messages(config, report, last_message)
        .context("could not start heartbeats")?;
    let describe = |outcome: &PrivilegeOutcome| match outcome {
        PrivilegeOutcome::Granted => "on".to_owned(),
        PrivilegeOutcome::Refused(cause) => format!("refused ({cause})"),
        PrivilegeOutcome::NotAsked => "off".to_owned(),
    };
    let privileges = handle.privileges();
    tracing::info!(
        "heartbeats started; real-time priority: {}, locked memory: {}",
        describe(&privileges.realtime),
        describe(&privileges.locked_memory)
    );
    links::log_missing_addresses(settings.listen_addresses());
    Ok(handle)
}

/// The configuration of this node's heartbeats.
pub fn config(
    roster: &Roster,
    settings: &Settings,
    incarnation: Incarnation,
    keys: Keys,
) -> Result<Config> {
    Ok(Config {
        me: settings.node_id,
        incarnation,
        links: settings.listen_addresses().to_vec(),
        peers: peer_addresses(roster, settings.node_id),
        keys,
        options: timing::local_options(&settings.timing)?,
        realtime: true,
        lock_memory: true,
    })
}

/// The heartbeat addresses of all nodes except `me`.
pub fn peer_addresses(roster: &Roster, me: NodeId) -> Vec<PeerAddresses> {
    roster
        .members
        .iter()
        .filter(|member| member.node_id != me)
        .take(rota_membership::NODES_MAX - 1)
        .map(|member| PeerAddresses {
            peer: member.node_id,
            addresses: (0..member.links.len())
                .map(|link| address_on_link(&member.links, link))
                .collect(),
        })
        .collect()
}

/// Queries the heartbeat thread for the state of the links. Blocks until the thread answers.
pub fn status(handle: &Weak<Handle>) -> Option<NetStatus> {
    handle.upgrade()?.status().ok()
}

/// Applies the failure detection time.
pub fn set_timers(handle: &Handle, timers: Timers, settings: &Settings) {
    let result = timing::effective_options(timers, &settings.timing).and_then(|options| {
        handle.set_timing(options)?;
        Ok(options.timing().silence)
    });
    match result {
        Ok(silence) => tracing::info!(
            "failure detection time set: a node counts as lost after {silence:?} without \
             heartbeats"
        ),
        Err(error) => tracing::error!("could not change the heartbeat timing: {error:#}"),
    }
}

/// Applies the link priorities.
pub fn set_link_priorities(handle: &Handle, priorities: BTreeMap<LinkId, u8>) {
    if let Err(error) = handle.set_link_priorities(priorities) {
        tracing::error!(%error, "could not change the link priorities");
    }
}
