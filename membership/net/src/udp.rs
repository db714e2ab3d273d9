//! One UDP socket per link.

use std::io;
use std::net::{SocketAddr, UdpSocket};

use socket2::{Domain, Protocol, Socket, Type};

use crate::limits::RECEIVE_BUFFER;

/// DSCP class selector 6, network control (RFC 4594 §3.1), as the TOS byte holds it.
const TOS_NETWORK_CONTROL: u32 = 48 << 2;

/// Creates a link's UDP socket, bound to the local address.
///
/// Binding succeeds even if no interface has the address yet, so an interface that is down at boot does not keep the
/// daemon from starting.
pub(crate) fn bind(local: SocketAddr) -> io::Result<UdpSocket> {
    let socket = Socket::new(Domain::for_address(local), Type::DGRAM, Some(Protocol::UDP))?;
    socket.set_nonblocking(true)?;
    if local.is_ipv6() {
        socket.set_only_v6(true)?;
        socket.set_freebind_v6(true)?;
    } else {
        socket.set_freebind_v4(true)?;
        // Best effort: networks with QoS then prioritize heartbeats.
        let _best_effort = socket.set_tos_v4(TOS_NETWORK_CONTROL);
    }
    // Best effort: the kernel caps the receive buffer size, and a smaller buffer also works.
    let _best_effort = socket.set_recv_buffer_size(RECEIVE_BUFFER);
    socket.bind(&local.into())?;
    Ok(socket.into())
}
