//! Answers the members' network checks.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::Duration;

use rota_host::network_check::{DATAGRAM_LEN, reply_to};
use tokio::net::UdpSocket;
use tokio::sync::watch;

use crate::identity::Identity;

const RETRY_DELAY: Duration = Duration::from_millis(500);

/// Answers network checks over UDP, and rebinds whenever the cluster announces a different port.
pub async fn serve(mut identity: watch::Receiver<Identity>, address: Option<IpAddr>) {
    let mut failed_port = None;
    loop {
        let (me, port) = {
            let own = identity.borrow();
            (own.node_id, own.check_port)
        };
        let answer_all = async {
            let Some(port) = port else { return std::future::pending().await };
            let socket = bind(address, port).await?;
            let mut datagram = [0; DATAGRAM_LEN + 1];
            loop {
                let (length, from) = socket.recv_from(&mut datagram).await?;
                if let Some(answer) = reply_to(&datagram[..length], me) {
                    // A network that is down must not delay the answers on the others.
                    let _ = socket.try_send_to(&answer, from);
                }
            }
        };
        let ended: io::Result<()> = tokio::select! {
            failed = answer_all => failed,
            _ = identity.wait_for(|own| own.check_port != port) => Ok(()),
        };
        if let Err(error) = ended {
            if std::mem::replace(&mut failed_port, port) != port {
                tracing::error!(%error, "could not answer on UDP port {}, which the cluster nodes use to check that \
                     this remote node is alive; they may consider this node unreachable. \
                     Retrying", port.unwrap_or_default());
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }
}

async fn bind(address: Option<IpAddr>, port: u16) -> io::Result<UdpSocket> {
    let any: [std::net::SocketAddr; 2] =
        [(Ipv6Addr::UNSPECIFIED, port).into(), (Ipv4Addr::UNSPECIFIED, port).into()];
    match address {
        Some(address) => UdpSocket::bind((address, port)).await,
        // The IPv6 wildcard serves both address families; IPv4 is the fallback if IPv6 is disabled.
        None => UdpSocket::bind(&any[..]).await,
    }
}
