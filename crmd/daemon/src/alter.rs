//! What the daemons themselves go by, changed while they run.

use std::collections::{BTreeMap, HashMap};
use std::net::SocketAddr;
use std::time::Duration;

use rota_ids::NodeName;
use rota_node::common::{Common, LinkMode};
use rota_node::level::{KEYS, LEVEL};
use rota_node::links::{LinkOutcome, LinkWish, NO_LINK};
use rota_node::sight::Sight;
use rota_node::{Ask, Node, Told};
use rota_store::Store;
use rota_wire::admin::alter_request::What;
use rota_wire::admin::{AgreedReply, AlterRequest, NodeLevel};
use tonic::Status;

use crate::effects::Effects;
use crate::keys;
use crate::node_loop::Inputs;

/// How long the members may take to try other links.
const TRIAL_PATIENCE: Duration = Duration::from_secs(10);

/// How long a member may take to say what it understands.
const LEVEL_PATIENCE: Duration = Duration::from_secs(2);

/// How long a restarted daemon may take to rejoin and compare its state.
const COMPARISON_PATIENCE: Duration = Duration::from_secs(5);

/// How often it is looked whether they have.
const LOOK_AGAIN: Duration = Duration::from_millis(20);

/// What a request asks for.
///
/// # Errors
/// When it asks for nothing that this version knows.
pub fn read(request: AlterRequest, cluster: &str) -> Result<Ask, Status> {
    match request.what {
        Some(What::Keys(_)) => fresh_keys(cluster).map(Ask::Rekey),
        Some(What::Link(change)) => {
            let link = change.link.map(u8::try_from).transpose();
            let link = link.map_err(|_| Status::invalid_argument("there is no such link"))?;
            let addresses = addresses(change.addresses)?;
            Ok(Ask::Links(match link {
                None => LinkWish::Add(addresses),
                Some(link) if addresses.is_empty() => LinkWish::Remove(link),
                Some(link) => LinkWish::Update(link, addresses),
            }))
        }
        Some(What::Timing(new)) => Ok(Ask::LostAfter(new.lost_after_ms.map(Duration::from_millis))),
        Some(What::Finalize(_)) => Ok(Ask::Finalize),
        Some(What::Name(name)) => Ok(Ask::Agree(Common::Name(name.into()))),
        Some(What::Priority(new)) => match (u8::try_from(new.link), u8::try_from(new.priority)) {
            (Ok(link), Ok(priority)) => Ok(Ask::Agree(Common::LinkPriority { link, priority })),
            _ => Err(Status::invalid_argument("links and their priorities go up to 255")),
        },
        Some(What::LinkMode(name)) => match LinkMode::named(&name) {
            Some(mode) => Ok(Ask::Agree(Common::LinkMode(mode))),
            None => Err(Status::invalid_argument(format!("there is no link_mode {name:?}"))),
        },
        None => Err(Status::invalid_argument(
            "this daemon does not know what is to be changed; is it older than 'rota'?",
        )),
    }
}

/// What the daemons go by now.
pub fn agreed(node: &Node<Store>, effects: &Effects) -> AgreedReply {
    let (state, sight) = (node.state(), Sight::of(node));
    let millis = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    let own = effects.settings.timing.lost_after();
    let nodes = state.roster.values().map(|one| {
        let member = state.view.members.contains_key(&one.id);
        let level = sight.supported_level(one.id);
        NodeLevel { name: one.name.to_string(), level, member }
    });
    let priorities = state.link_priorities.iter();
    let mode = Some(state.link_mode).filter(|mode| !mode.is_passive());
    let versions = sight.replicas.iter().filter_map(|(node, status)| {
        Some((state.name_of(*node)?.to_string(), status.version.to_string()))
    });
    AgreedReply {
        versions: versions.collect(),
        link_mode: mode.map(LinkMode::name).unwrap_or_default().to_owned(),
        link_priorities: priorities.map(|(link, high)| (link.0.into(), (*high).into())).collect(),
        lost_after_ms: state.lost_after.map(millis),
        own_lost_after_ms: millis(own.unwrap_or(rota_membership::Timing::default().silence)),
        watchdog_s: state.watchdogs.armed.values().map(|armed| armed.timeout_s).min(),
        level: state.level(),
        nodes: nodes.collect(),
        quorum: node.is_quorate(),
    }
}

fn addresses(given: HashMap<String, String>) -> Result<BTreeMap<NodeName, SocketAddr>, Status> {
    given
        .into_iter()
        .map(|(node, address)| match address.parse::<SocketAddr>() {
            Ok(parsed) if parsed.port() != 0 && !parsed.ip().is_unspecified() => {
                Ok((NodeName::from(node.as_str()), parsed))
            }
            Ok(_) | Err(_) => {
                Err(Status::invalid_argument(format!("{address} is no address with a port")))
            }
        })
        .collect()
}

/// Members that understand less than this. Those that have just been started get a moment to say what they
/// understand.
pub async fn older_than(inputs: &Inputs, level: u32) -> Vec<String> {
    let deadline = tokio::time::Instant::now() + LEVEL_PATIENCE;
    loop {
        let older = inputs.look(move |node, _| {
            let older = node.state().older_than(level);
            older.iter().map(ToString::to_string).collect::<Vec<_>>()
        });
        let older = older.await.unwrap_or_default();
        if older.is_empty() || tokio::time::Instant::now() > deadline {
            return older;
        }
        tokio::time::sleep(LOOK_AGAIN).await;
    }
}

/// Gives daemons that have just started time to report what the request depends on.
pub async fn await_reports(inputs: &Inputs, ask: &Ask) {
    if *ask != Ask::Finalize {
        return drop(older_than(inputs, KEYS).await);
    }
    let deadline = tokio::time::Instant::now() + COMPARISON_PATIENCE;
    while tokio::time::Instant::now() < deadline
        && inputs.look(|node, _| node.why_not_finalize(LEVEL)).await.flatten().is_some()
    {
        tokio::time::sleep(LOOK_AGAIN).await;
    }
}

/// What follows for the keys if some members are older; nothing otherwise.
pub async fn older_members(inputs: &Inputs) -> String {
    let older = older_than(inputs, KEYS).await;
    if older.is_empty() {
        return String::new();
    }
    format!(
        "the keys were not rotated: the feature level on {} is too low. Finish the upgrade ('rota \
         upgrade status'), then run 'rota cluster keys rotate'",
        older.join(", ")
    )
}

/// Waits until all members have tried other links.
pub async fn links_tried(inputs: &Inputs) -> (bool, String) {
    let deadline = tokio::time::Instant::now() + TRIAL_PATIENCE;
    loop {
        let trial = inputs.look(|node, _| node.state().links.clone()).await.flatten();
        match trial.and_then(|trial| trial.outcome) {
            Some(LinkOutcome::Done) => return (true, String::new()),
            Some(LinkOutcome::Refused(why)) => return (false, why.to_string()),
            None if tokio::time::Instant::now() > deadline => {
                let why =
                    "the nodes are still trying it; 'rota cluster config' shows what came of it";
                return (false, why.to_owned());
            }
            None => tokio::time::sleep(LOOK_AGAIN).await,
        }
    }
}

/// Where newcomers may knock: here first.
pub fn doors(node: &Node<Store>, effects: &Effects) -> Vec<SocketAddr> {
    let mut members: Vec<_> = node.state().roster.values().collect();
    members.sort_by_key(|member| member.id != effects.me());
    let links = members.into_iter().flat_map(|member| &member.links);
    links.filter(|address| **address != NO_LINK).copied().collect()
}

/// New keys for the cluster.
///
/// # Errors
/// When the kernel gives no randomness.
pub fn fresh_keys(cluster: &str) -> Result<Box<rota_node::keys::KeySet>, Status> {
    keys::fresh(cluster).map_err(|error| Status::internal(format!("{error:#}")))
}

/// Whether it was done, and else why not.
pub fn told(told: Told) -> (bool, String) {
    match told {
        Told::Refused(why) => (false, why.to_string()),
        Told::Done(_) | Told::Admitted { .. } | Told::Idle => (true, String::new()),
    }
}
