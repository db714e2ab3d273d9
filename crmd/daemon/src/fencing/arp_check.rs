//! The ARP reachability check that decides a two-node fence race ([`rota_fencing::arp_check`]), and
//! its periodic dry run.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use rota_engine::status_snapshot::StatusSnapshot;
use rota_engine::{Input, fences};
use rota_fencing::AttemptId;
use rota_fencing::arp_check::{ROUNDS, device_addresses, find_isolated_host};
use rota_rpc::peer::{NeighbourReply, NeighbourRequest};
use rota_system::arp::NetworkSegment;
use rota_types::{NodeId, Text};
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

use crate::inputs::{InputSender, LoopInput};
use crate::peer::connections::PeerConnections;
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

/// The interval between dry runs of the ARP check, which repeat because addresses can change at any time.
const DRY_RUN_INTERVAL: Duration = Duration::from_secs(5);

/// The addresses to check.
#[derive(Clone)]
struct ArpTargets {
    peer: NodeId,
    /// The fence devices' host names or addresses, as configured.
    device_names: BTreeSet<Text>,
    device_addresses: BTreeSet<Ipv4Addr>,
    /// The IPv4 addresses of the fence devices and of the peer.
    all_addresses: Vec<Ipv4Addr>,
    /// When all addresses last answered ARP; `None` if a dry run has failed since.
    all_replied_at: Option<Instant>,
}

/// Runs the two-node ARP reachability check against the targets of the last dry run. Clones share state.
#[derive(Clone)]
pub struct ArpCheck {
    inputs: InputSender,
    targets: Arc<Mutex<Option<ArpTargets>>>,
}

/// This node's address on the network of the fence devices.
pub fn own_address(request: &NeighbourRequest) -> NeighbourReply {
    let devices: Vec<Ipv4Addr> = request.of.iter().copied().map(Into::into).collect();
    NeighbourReply {
        address: NetworkSegment::containing(&devices).map(|segment| segment.own_address().into()),
    }
}

impl ArpCheck {
    /// Starts the dry runs, which take place while the check is enabled and there are exactly two voters.
    pub fn start(inputs: InputSender, peers: Arc<PeerConnections>, me: NodeId) -> Self {
        let new = Self { inputs, targets: Arc::default() };
        tokio::spawn(new.clone().run_dry_runs(peers, me));
        new
    }

    /// Runs the check if a dry run covered the same peer and devices. The result arrives as an
    /// event.
    pub fn run(&self, race: AttemptId, peer: NodeId, devices: &BTreeSet<Text>, grace: Duration) {
        let fits = |targets: &ArpTargets| targets.peer == peer && targets.device_names == *devices;
        let Some(targets) = self.targets().clone().filter(fits) else { return };
        let inputs = self.inputs.clone();
        spawn_blocking(move || {
            // A missing or failed interface counts as no replies.
            let mut segment = NetworkSegment::containing(&targets.all_addresses);
            let mut round = || segment.as_mut()?.arp_ping(&targets.all_addresses).ok();
            let rounds = std::array::from_fn(|_| round().unwrap_or_default());
            let isolated = find_isolated_host(
                &rounds,
                &targets.device_addresses,
                targets.all_replied_at.map(|at| at.elapsed().saturating_sub(grace)),
            );
            tracing::info!(answered = ?rounds, cut_off = ?isolated, "ARP reachability check finished");
            if let Some(isolated) = isolated {
                inputs.send(LoopInput::Node(Input::ArpChecked { race, isolated }));
            }
        });
    }

    fn targets(&self) -> MutexGuard<'_, Option<ArpTargets>> {
        self.targets.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn run_dry_runs(self, peers: Arc<PeerConnections>, me: NodeId) {
        let mut logged = None;
        loop {
            sleep(DRY_RUN_INTERVAL).await;
            let pair = self.inputs.query(move |node| {
                let mut others = node.members().voters;
                let are_two = others.remove(&me) && others.len() == 1 && node.is_quorate();
                Some((others.pop_first().filter(|_| are_two)?, StatusSnapshot::capture(node)))
            });
            let is_enabled = |(_, snapshot): &(NodeId, StatusSnapshot)| {
                fences::uses_arp_check(&snapshot.state.cib, now().wall, &snapshot.zone)
            };
            let Some((peer, snapshot)) = pair.await.flatten().filter(is_enabled) else { continue };
            let Ok(found) = timeout(DRY_RUN_INTERVAL, dry_run(&peers, peer, snapshot)).await else {
                continue;
            };
            // A failure during the peer's silence must not erase the baseline that the fence race needs.
            let has_peer =
                self.inputs.query(|node| node.is_quorate() && node.suspects().is_empty());
            if has_peer.await != Some(true) {
                continue;
            }
            let result = found.as_ref().map_err(|reason| *reason).and_then(|targets| {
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
                Err(reason) => tracing::info!(
                    "the ARP reachability check is unavailable, so this node cannot test its own \
                     network before it fences the other node: {reason}"
                ),
            }
            let mut targets = self.targets();
            *targets = found
                .ok()
                .or_else(|| targets.take().map(|old| ArpTargets { all_replied_at: None, ..old }));
        }
    }
}

async fn dry_run(
    peers: &PeerConnections,
    peer: NodeId,
    snapshot: StatusSnapshot,
) -> Result<ArpTargets, ArpCheckError> {
    let device_names =
        move || device_addresses(&fences::devices(&snapshot.state, now().wall, &snapshot.zone));
    let device_names = spawn_blocking(device_names)
        .await
        .ok()
        .flatten()
        .filter(|device_names| !device_names.is_empty());
    let device_names = device_names.ok_or(ArpCheckError::NoDeviceAddress)?;
    let mut device_addresses = BTreeSet::new();
    for name in &device_names {
        device_addresses.insert(resolve(name).await.ok_or(ArpCheckError::UnresolvedDevice)?);
    }
    let request =
        NeighbourRequest { of: device_addresses.iter().copied().map(Into::into).collect() };
    let reply = async { peers.connect(peer).await?.neighbour(request).await };
    let reply = reply.await.map_err(|_| ArpCheckError::PeerUnreachable)?.into_inner();
    let not_adjacent = ArpCheckError::DifferentSegments;
    let other = reply.address.map(Ipv4Addr::from).filter(|other| !device_addresses.contains(other));
    let all_addresses: Vec<Ipv4Addr> =
        device_addresses.iter().copied().chain([other.ok_or(not_adjacent)?]).collect();
    let probe_task = spawn_blocking(move || {
        let mut segment = NetworkSegment::containing(&all_addresses).ok_or(not_adjacent)?;
        let counts = (0..ROUNDS).filter_map(|_| Some(segment.arp_ping(&all_addresses).ok()?.len()));
        let most = counts.max().filter(|most| *most > 0).ok_or(ArpCheckError::NoArpReply)?;
        let all_replied_at = (most == all_addresses.len()).then(Instant::now);
        Ok(ArpTargets { peer, device_names, device_addresses, all_addresses, all_replied_at })
    });
    probe_task.await.map_err(|_| ArpCheckError::ShuttingDown)?
}

/// Resolves a fence device to its only IPv4 address. Several addresses give `None`, because the device might be
/// reachable at an unchecked one.
async fn resolve(name: &str) -> Option<Ipv4Addr> {
    let mut found: BTreeSet<_> = tokio::net::lookup_host((name, 0)).await.ok()?.collect();
    match found.pop_first()? {
        SocketAddr::V4(only) if found.is_empty() => Some(*only.ip()),
        SocketAddr::V4(_) | SocketAddr::V6(_) => None,
    }
}
