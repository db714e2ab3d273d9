//! The UDP sockets of a link: one that receives, and one for each peer that sends.
//!
//! While a peer's address is unresolved, the kernel queues its datagrams and charges them to the sending socket. With a
//! shared socket, a few hosts that are off would use up the send buffer, and silence the heartbeats to all others.
//!
//! All sockets have the link's address and port, because firewalls may match the source port. They form an
//! `SO_REUSEPORT` group, whose program directs every incoming datagram to the receiving socket (socket(7)).

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io;
use std::net::{SocketAddr, UdpSocket};

use nix::sys::socket::{setsockopt, sockopt};
use rota_types::NodeId;
use socket2::{Domain, Protocol, Socket, Type};

use crate::flood_filter::BPF_RETURN;
use crate::limits::RECEIVE_BUFFER;

/// DSCP class selector 6, network control (RFC 4594 §3.1), as the TOS byte holds it.
const TOS_NETWORK_CONTROL: u32 = 48 << 2;

/// The sockets of one link.
pub(crate) struct LinkSockets {
    receiver: UdpSocket,
    senders: BTreeMap<NodeId, UdpSocket>,
}

impl LinkSockets {
    /// Binds the receiving socket.
    ///
    /// Binding succeeds even if no interface has the address yet, so an interface that is down at boot does not keep
    /// the daemon from starting.
    pub(crate) fn bind(local: SocketAddr) -> io::Result<Self> {
        let socket = open(local)?;
        // Only a process with CAP_NET_ADMIN may exceed net.core.rmem_max. A smaller buffer also works.
        if setsockopt(&socket, sockopt::RcvBufForce, &RECEIVE_BUFFER).is_err() {
            let _best_effort = socket.set_recv_buffer_size(RECEIVE_BUFFER);
        }
        // A socket with a program cannot join an existing group, so binding still fails if the address is in use.
        if receive_for_group(&socket).is_err() {
            socket.set_reuse_port(false)?;
        }
        socket.bind(&local.into())?;
        Ok(Self { receiver: socket.into(), senders: BTreeMap::new() })
    }

    /// The socket that receives all of the link's datagrams.
    pub(crate) const fn receiver(&self) -> &UdpSocket {
        &self.receiver
    }

    /// Sends a datagram from the peer's own socket. If that cannot be opened, the receiving socket is used.
    pub(crate) fn send(&mut self, peer: NodeId, to: SocketAddr, datagram: &[u8]) -> io::Result<()> {
        let socket = match self.senders.entry(peer) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => match bind_sender(&self.receiver) {
                Ok(socket) => new.insert(socket),
                Err(_) => &self.receiver,
            },
        };
        socket.send_to(datagram, to).map(drop)
    }

    /// Closes the sockets of removed peers.
    pub(crate) fn retain_peers(&mut self, is_peer: impl Fn(NodeId) -> bool) {
        self.senders.retain(|peer, _| is_peer(*peer));
    }
}

fn open(local: SocketAddr) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(local), Type::DGRAM, Some(Protocol::UDP))?;
    socket.set_nonblocking(true)?;
    socket.set_reuse_port(true)?;
    if local.is_ipv6() {
        socket.set_only_v6(true)?;
        socket.set_freebind_v6(true)?;
    } else {
        socket.set_freebind_v4(true)?;
        // Best effort: networks with QoS then prioritize heartbeats.
        let _best_effort = socket.set_tos_v4(TOS_NETWORK_CONTROL);
    }
    Ok(socket)
}

fn bind_sender(receiver: &UdpSocket) -> io::Result<UdpSocket> {
    let local = receiver.local_addr()?;
    let socket = open(local)?;
    socket.bind(&local.into())?;
    Ok(socket.into())
}

/// Starts a group with a program that always selects its first socket, which is this one.
fn receive_for_group(socket: &Socket) -> nix::Result<()> {
    let mut select_first = libc::sock_filter { code: BPF_RETURN, jt: 0, jf: 0, k: 0 };
    let program = libc::sock_fprog { len: 1, filter: &raw mut select_first };
    setsockopt(socket, sockopt::AttachReusePortCbpf, &program)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn all_peers_see_one_address_and_one_socket_gets_their_replies() {
        let local = SocketAddr::from(([127, 0, 0, 1], rota_test_programs::reserve_port()));
        let mut link = LinkSockets::bind(local).unwrap();
        let peers = [(); 20].map(|()| UdpSocket::bind("127.0.0.1:0").unwrap());
        for (id, peer) in (0..).zip(&peers) {
            link.send(NodeId(id), peer.local_addr().unwrap(), b"request").unwrap();
        }
        assert_eq!(link.senders.len(), peers.len());
        link.retain_peers(|peer| peer.0 % 2 == 1);
        assert_eq!(link.senders.len(), peers.len() / 2);

        link.receiver.set_nonblocking(false).unwrap();
        link.receiver.set_read_timeout(Some(Duration::from_secs(10))).unwrap();
        for peer in &peers {
            assert_eq!(peer.recv_from(&mut [0; 16]).unwrap().1, local);
            peer.send_to(b"reply", local).unwrap();
            assert_eq!(
                link.receiver.recv_from(&mut [0; 16]).unwrap().1,
                peer.local_addr().unwrap()
            );
        }
        let second_daemon = LinkSockets::bind(local).err().map(|error| error.kind());
        assert_eq!(second_daemon, Some(io::ErrorKind::AddrInUse));
    }
}
