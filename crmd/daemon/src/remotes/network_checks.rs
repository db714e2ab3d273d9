//! Sends the network checks of remote nodes.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use rota_engine::{CheckTarget, Input};
use rota_host::network_check;
use tokio::net::UdpSocket;
use tokio::sync::mpsc;

use crate::inputs::{InputSender, LoopInput};

/// Targets per socket. A datagram for a dead host waits for address resolution in the socket's send buffer, and
/// must not displace those for live hosts.
const BATCH_SIZE: usize = 32;

/// How many times a target is sent a network check before it counts as unanswered.
const ATTEMPTS: usize = 2;

const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(350);

type CheckTargets = Arc<Vec<CheckTarget>>;

/// Checks the networks of remote nodes over UDP, one pass over the targets at a time.
pub struct NetworkChecks(mpsc::UnboundedSender<CheckTargets>);

impl NetworkChecks {
    /// Starts the network check task. The results of each pass arrive as an event.
    pub fn start(inputs: InputSender) -> Self {
        let (sender, mut rounds) = mpsc::unbounded_channel::<CheckTargets>();
        tokio::spawn(async move {
            let mut sockets = Vec::new();
            while let Some(targets) = rounds.recv().await {
                inputs.send(LoopInput::Node(Input::NetworksChecked(
                    run_check_round(targets, &mut sockets).await,
                )));
            }
        });
        Self(sender)
    }

    /// Queues one pass of network checks over `targets`.
    pub fn run(&self, targets: CheckTargets) {
        // Ignore the send result: the network check task runs until the daemon exits.
        let _ = self.0.send(targets);
    }
}

async fn run_check_round(targets: CheckTargets, sockets: &mut Vec<Sockets>) -> Vec<bool> {
    let nonce = getrandom::u64().unwrap_or_default();
    let mut reusable = std::mem::take(sockets).into_iter();
    let batches = (0..targets.len()).step_by(BATCH_SIZE).map(|first| {
        let batch = CheckBatch {
            targets: Arc::clone(&targets),
            range: first..targets.len().min(first + BATCH_SIZE),
            nonce,
        };
        (batch.range.len(), tokio::spawn(batch.check(reusable.next().unwrap_or_default())))
    });
    let mut answered = Vec::new();
    for (length, batch) in batches.collect::<Vec<_>>() {
        let (used, results) =
            batch.await.unwrap_or_else(|_| (Sockets::default(), vec![false; length]));
        sockets.push(used);
        answered.extend(results);
    }
    answered
}

/// An IPv4 and an IPv6 socket for network checks. They are reused, so that a firewall tracks each flow only once.
#[derive(Default)]
struct Sockets([Option<UdpSocket>; 2]);

impl Sockets {
    async fn send(&mut self, datagram: &[u8], to: SocketAddr) {
        let socket = &mut self.0[usize::from(to.is_ipv6())];
        if socket.is_none() {
            let any = if to.is_ipv6() {
                Ipv6Addr::UNSPECIFIED.into()
            } else {
                Ipv4Addr::UNSPECIFIED.into()
            };
            *socket = UdpSocket::bind(SocketAddr::new(any, 0)).await.ok();
        }
        if let Some(socket) = socket {
            // Ignore send errors (no route, no buffer space): the check then counts as unanswered.
            let _ =
                tokio::time::timeout(Duration::from_millis(5), socket.send_to(datagram, to)).await;
        }
    }

    async fn receive(&self) -> Vec<u8> {
        async fn receive_on(socket: Option<&UdpSocket>) -> Vec<u8> {
            let Some(socket) = socket else { return std::future::pending().await };
            let mut datagram = vec![0; network_check::DATAGRAM_LEN + 1];
            let length = socket.recv(&mut datagram).await.unwrap_or_default();
            datagram.truncate(length);
            datagram
        }
        tokio::select! {
            datagram = receive_on(self.0[0].as_ref()) => datagram,
            datagram = receive_on(self.0[1].as_ref()) => datagram,
        }
    }
}

struct CheckBatch {
    targets: CheckTargets,
    range: Range<usize>,
    /// The base nonce. Each target's nonce is this value plus the target's index in the batch.
    nonce: u64,
}

impl CheckBatch {
    async fn check(self, mut sockets: Sockets) -> (Sockets, Vec<bool>) {
        let targets = &self.targets[self.range.clone()];
        let mut answered = vec![false; targets.len()];
        for _ in 0..ATTEMPTS {
            for (index, target) in targets.iter().enumerate().filter(|(index, _)| !answered[*index])
            {
                let request = network_check::encode_request(
                    target.node,
                    self.nonce.wrapping_add(index as u64),
                );
                sockets.send(&request, target.address).await;
            }
            let collect = async {
                while answered.contains(&false) {
                    let Some((node, nonce)) = network_check::parse_reply(&sockets.receive().await)
                    else {
                        continue;
                    };
                    let index =
                        usize::try_from(nonce.wrapping_sub(self.nonce)).unwrap_or(usize::MAX);
                    if targets.get(index).is_some_and(|target| target.node == node) {
                        answered[index] = true;
                    }
                }
            };
            let _ = tokio::time::timeout(ATTEMPT_TIMEOUT, collect).await;
        }
        (sockets, answered)
    }
}

#[cfg(test)]
mod tests {
    use rota_types::NodeId;

    use super::*;

    #[tokio::test]
    async fn network_check_is_answered_only_for_the_hosts_own_node() {
        let host = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let address = host.local_addr().unwrap();
        tokio::spawn(async move {
            let mut datagram = [0; 64];
            while let Ok((length, from)) = host.recv_from(&mut datagram).await {
                if let Some(answer) = network_check::reply_to(&datagram[..length], NodeId(40)) {
                    host.send_to(&answer, from).await.unwrap();
                }
            }
        });
        let target =
            |node| CheckTarget { node: NodeId(node), network: "management".into(), address };
        let answered =
            run_check_round(Arc::new((0..50).map(target).collect()), &mut Vec::new()).await;
        assert_eq!(answered, (0..50).map(|node| node == 40).collect::<Vec<_>>());
    }
}
