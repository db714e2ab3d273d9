//! The ARP reachability check that decides a two-node fence race ([`rota_fencing::roll_call`]), and
//! its periodic dry run.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use rota_fencing::AttemptId;
use rota_fencing::roll_call::{ROUNDS, addresses, cut_off};
use rota_ids::{NodeId, Text};
use rota_node::sight::Sight;
use rota_node::{Event, fences};
use rota_segment::Segment;
use rota_wire::peer::{NeighbourReply, NeighbourRequest};
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

use crate::inputs::{Input, Inputs};
use crate::peer::connections::Peers;
use rota_host::clock::now;

/// Why the ARP reachability check is unavailable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
enum ArpCheckError {
    #[error("there is no fence device, or a fence device has no 'ip' parameter")]
    NoDeviceAddress,
    #[error("a fence device does not resolve to exactly one IPv4 address")]
    UnresolvedDevice,
    #[error("the other node did not reply")]
    PeerUnreachable,
    #[error("the fence devices and both nodes are not on one Ethernet segment")]
    DifferentSegments,
    #[error("a fence device or the other node does not answer ARP")]
    NoArpReply,
    #[error("rotad is shutting down")]
    ShuttingDown,
}

/// Addresses can change without notice.
const DRY_RUN_INTERVAL: Duration = Duration::from_secs(5);

/// The addresses to check.
#[derive(Clone)]
struct Targets {
    peer: NodeId,
    /// The devices as the configuration names them.
    named: BTreeSet<Text>,
    devices: BTreeSet<Ipv4Addr>,
    /// The devices and the peer.
    all: Vec<Ipv4Addr>,
    /// When all replied, unless a dry run has failed since.
    all_replied_at: Option<Instant>,
}

/// Holds the result of the last dry run. Clones share state.
#[derive(Clone)]
pub struct ArpCheck {
    inputs: Inputs,
    targets: Arc<Mutex<Option<Targets>>>,
}

/// This node's address on the network of the fence devices.
pub fn own_address(request: &NeighbourRequest) -> NeighbourReply {
    let devices: Vec<Ipv4Addr> = request.of.iter().copied().map(Into::into).collect();
    NeighbourReply { address: Segment::of(&devices).map(|segment| segment.own_address().into()) }
}

impl ArpCheck {
    /// Starts the dry runs, which take place while the check is enabled and there are exactly two voters.
    pub fn start(inputs: Inputs, peers: Arc<Peers>, me: NodeId) -> Self {
        let new = Self { inputs, targets: Arc::default() };
        tokio::spawn(new.clone().run_dry_runs(peers, me));
        new
    }

    /// Runs the check if a dry run covered the same peer and devices. The result arrives as an
    /// event.
    pub fn run(&self, race: AttemptId, peer: NodeId, devices: &BTreeSet<Text>) {
        let fits = |targets: &Targets| targets.peer == peer && targets.named == *devices;
        let Some(targets) = self.targets().clone().filter(fits) else { return };
        let inputs = self.inputs.clone();
        spawn_blocking(move || {
            // A missing or failed interface counts as no replies.
            let mut segment = Segment::of(&targets.all);
            let mut round = || segment.as_mut()?.call(&targets.all).ok();
            let rounds = std::array::from_fn(|_| round().unwrap_or_default());
            let who =
                cut_off(&rounds, &targets.devices, targets.all_replied_at.map(|at| at.elapsed()));
            tracing::info!(answered = ?rounds, cut_off = ?who, "ARP reachability check finished");
            if let Some(who) = who {
                inputs.send(Input::Event(Event::CutOff { race, who }));
            }
        });
    }

    fn targets(&self) -> MutexGuard<'_, Option<Targets>> {
        self.targets.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn run_dry_runs(self, peers: Arc<Peers>, me: NodeId) {
        let mut logged = None;
        loop {
            sleep(DRY_RUN_INTERVAL).await;
            let pair = self.inputs.query(move |node| {
                let mut others = node.members().voters;
                let are_two = others.remove(&me) && others.len() == 1 && node.is_quorate();
                Some((others.pop_first().filter(|_| are_two)?, Sight::of(node)))
            });
            let is_enabled = |(_, sight): &(NodeId, Sight)| {
                fences::uses_arp_check(&sight.state.cib, now().wall, &sight.zone)
            };
            let Some((peer, sight)) = pair.await.flatten().filter(is_enabled) else { continue };
            let Ok(found) = timeout(DRY_RUN_INTERVAL, dry_run(&peers, peer, sight)).await else {
                continue;
            };
            let result = found.as_ref().map_err(|why| *why).and_then(|targets| {
                targets.all_replied_at.map(drop).ok_or(ArpCheckError::NoArpReply)
            });
            match result {
                _ if logged.replace(result) == Some(result) => {}
                Ok(()) => {
                    tracing::info!(
                        "the ARP reachability check is available for two-node fencing: after losing contact, a \
                         node can test its own network with ARP before it fences the other"
                    )
                }
                Err(why) => tracing::info!(
                    "the ARP reachability check is unavailable, so this node cannot test its own \
                     network before it fences the other node: {why}"
                ),
            }
            let mut targets = self.targets();
            *targets = found
                .ok()
                .or_else(|| targets.take().map(|old| Targets { all_replied_at: None, ..old }));
        }
    }
}

async fn dry_run(peers: &Peers, peer: NodeId, sight: Sight) -> Result<Targets, ArpCheckError> {
    let named = move || addresses(&fences::devices(&sight.state, now().wall, &sight.zone));
    let named = spawn_blocking(named).await.ok().flatten().filter(|named| !named.is_empty());
    let named = named.ok_or(ArpCheckError::NoDeviceAddress)?;
    let mut devices = BTreeSet::new();
    for name in &named {
        devices.insert(resolve(name).await.ok_or(ArpCheckError::UnresolvedDevice)?);
    }
    let request = NeighbourRequest { of: devices.iter().copied().map(Into::into).collect() };
    let reply = async { peers.connect(peer).await?.neighbour(request).await };
    let reply = reply.await.map_err(|_| ArpCheckError::PeerUnreachable)?.into_inner();
    let not_adjacent = ArpCheckError::DifferentSegments;
    let other = reply.address.map(Ipv4Addr::from).filter(|other| !devices.contains(other));
    let all: Vec<Ipv4Addr> = devices.iter().copied().chain([other.ok_or(not_adjacent)?]).collect();
    let called = spawn_blocking(move || {
        let mut segment = Segment::of(&all).ok_or(not_adjacent)?;
        let counts = (0..ROUNDS).filter_map(|_| Some(segment.call(&all).ok()?.len()));
        let most = counts.max().filter(|most| *most > 0).ok_or(ArpCheckError::NoArpReply)?;
        let all_replied_at = (most == all.len()).then(Instant::now);
        Ok(Targets { peer, named, devices, all, all_replied_at })
    });
    called.await.map_err(|_| ArpCheckError::ShuttingDown)?
}

/// A device with several addresses might be reachable by one that is not checked.
async fn resolve(name: &str) -> Option<Ipv4Addr> {
    let mut found: BTreeSet<_> = tokio::net::lookup_host((name, 0)).await.ok()?.collect();
    match found.pop_first()? {
        SocketAddr::V4(only) if found.is_empty() => Some(*only.ip()),
        SocketAddr::V4(_) | SocketAddr::V6(_) => None,
    }
}
