//! Requests about cluster-wide daemon settings: keys, links, timing and the feature level.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::time::Duration;

use rota_cib::remote::Kind;
use rota_engine::Node;
use rota_engine::cluster_settings::LinkMode;
use rota_engine::level::LATEST;
use rota_engine::links::{LinkChangeRequest, LinkOutcome, NO_LINK};
use rota_engine::status_snapshot::StatusSnapshot;
use rota_protocol::timers::Timers;
use rota_rpc::admin::{AgreedReply, NodeLevel};
use rota_types::NodeId;
use tonic::Status;

use crate::inputs::InputSender;
use crate::peer::keys;

/// How long the members may take to validate a link change.
const LINK_VALIDATION_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a restarted daemon may take to rejoin and compare its state.
const COMPARISON_TIMEOUT: Duration = Duration::from_secs(5);

/// How long the DC may take to enroll a remote node that was just defined.
const ENROLLMENT_TIMEOUT: Duration = Duration::from_secs(5);

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Checks the addresses of a link change, and replaces their node names with the canonical spelling.
pub async fn resolve_link_change(
    inputs: &InputSender,
    change: &mut LinkChangeRequest,
) -> Result<(), Status> {
    let addresses = match change {
        LinkChangeRequest::Remove(_) => return Ok(()),
        LinkChangeRequest::Update(_, addresses) if addresses.is_empty() => {
            return Err(Status::invalid_argument("the link change has no address"));
        }
        LinkChangeRequest::Add(addresses) | LinkChangeRequest::Update(_, addresses) => addresses,
    };
    for (raw_name, address) in std::mem::take(addresses) {
        if address.port() == 0 || address.ip().is_unspecified() {
            return Err(Status::invalid_argument(format!(
                "{address} is not an address with a port"
            )));
        }
        let node = super::fence::resolve_node_name(inputs, raw_name.to_string()).await?;
        if addresses.insert(node.clone(), address).is_some() {
            return Err(Status::invalid_argument(format!("{node} is given two addresses")));
        }
    }
    Ok(())
}

/// The current settings. `local_lost_after` is from this node's `rotad.toml`.
pub fn cluster_settings_reply(node: &Node, local_lost_after: Option<Duration>) -> AgreedReply {
    let (state, snapshot) = (node.state(), StatusSnapshot::capture(node));
    let millis = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    let nodes = state.roster.values().map(|entry| {
        let member = state.view.members.contains_key(&entry.id);
        let level = snapshot.supported_level(entry.id);
        NodeLevel { name: entry.name.to_string(), level, member }
    });
    let priorities = state.link_priorities.iter();
    let mode = Some(state.link_mode).filter(|mode| !mode.is_passive());
    let versions = snapshot.replicas.iter().filter_map(|(node, status)| {
        Some((state.name_of(*node)?.to_string(), status.version.to_string()))
    });
    let mut remote_versions = HashMap::new();
    for remote in state.remotes().filter(|remote| !remote.version.is_empty()) {
        *remote_versions.entry(remote.version.to_string()).or_default() += 1;
    }
    AgreedReply {
        remote_versions,
        versions: versions.collect(),
        link_mode: mode.map(LinkMode::name).unwrap_or_default().to_owned(),
        link_priorities: priorities
            .map(|(link, priority)| (link.0.into(), (*priority).into()))
            .collect(),
        lost_after_ms: state.detection_time.map(millis),
        own_lost_after_ms: millis(Timers::configured(local_lost_after).detection()),
        watchdog_s: state.watchdogs.armed.values().map(|armed| armed.timeout_s).min(),
        level: state.feature_level,
        nodes: nodes.collect(),
        quorum: node.is_quorate(),
    }
}

/// Waits briefly until the members that have just started have compared their states.
pub async fn await_comparison(inputs: &InputSender) {
    let deadline = tokio::time::Instant::now() + COMPARISON_TIMEOUT;
    while tokio::time::Instant::now() < deadline
        && inputs.query(|node| node.finalize_blocker(LATEST)).await.flatten().is_some()
    {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Waits until all members have validated a link change.
pub async fn await_link_validation(inputs: &InputSender) -> (bool, String) {
    let deadline = tokio::time::Instant::now() + LINK_VALIDATION_TIMEOUT;
    loop {
        let trial = inputs.query(|node| node.state().links.clone()).await.flatten();
        match trial.and_then(|trial| trial.outcome) {
            Some(LinkOutcome::Done) => return (true, String::new()),
            Some(LinkOutcome::Refused(reason)) => return (false, reason.to_string()),
            None if tokio::time::Instant::now() > deadline => {
                let reason = "the nodes are still validating the change; 'rota cluster config' shows the \
                     result";
                return (false, reason.to_owned());
            }
            None => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
}

/// Returns the id of a remote or guest node for a join token, waiting briefly for the DC to enroll a new one.
pub async fn await_remote_enrollment(inputs: &InputSender, name: String) -> Result<NodeId, Status> {
    let deadline = tokio::time::Instant::now() + ENROLLMENT_TIMEOUT;
    loop {
        let name = super::fence::resolve_node_name(inputs, name.clone()).await?;
        let wanted = name.clone();
        let found = inputs.query(move |node| {
            node.state().remote_named(&wanted).map(|it| (it.node.id, it.kind.clone()))
        });
        return match found.await.flatten() {
            Some((_, Kind::Replica(_))) => Err(Status::failed_precondition(format!(
                "{name} is a replica of a bundle, and needs no token"
            ))),
            Some((id, _)) => Ok(id),
            None if tokio::time::Instant::now() > deadline => {
                Err(Status::failed_precondition(format!(
                    "{name} is not a remote or guest node; define it with 'rota cluster node add-remote' or 'add-guest'"
                )))
            }
            None => {
                tokio::time::sleep(POLL_INTERVAL).await;
                continue;
            }
        };
    }
}

/// The addresses for a join token, this node's first.
pub fn join_addresses(node: &Node, me: NodeId) -> Vec<SocketAddr> {
    let mut members: Vec<_> = node.state().roster.values().collect();
    members.sort_by_key(|member| member.id != me);
    let links = members.into_iter().flat_map(|member| &member.links);
    links.filter(|address| **address != NO_LINK).copied().collect()
}

/// Generates new cluster keys.
pub fn generate_keys(cluster: &str) -> Result<Box<rota_engine::keys::KeySet>, Status> {
    keys::generate(cluster).map_err(|error| Status::internal(format!("{error:#}")))
}
