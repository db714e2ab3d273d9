//! In a flood the kernel drops what cannot be ours before it takes a place in a socket's queue. The
//! heartbeat thread alone would be too slow: what the queue has no room for is lost, heartbeats too.
//!
//! A filter is a classic BPF program (the kernel's `Documentation/networking/filter.rst`). For a UDP
//! socket it sees the datagram with its UDP header; what is too short to be read is dropped.

use std::io;
use std::net::UdpSocket;

use rota_ids::Moment;
use socket2::{SockFilter, SockRef};

use crate::limits::{HIGH_TIDE, TIDE};

/// Tells a flood by how much is rejected of late.
#[derive(Default)]
pub(crate) struct Tide {
    since: Moment,
    rejected: u64,
}

impl Tide {
    /// To be asked after each round, with all that was ever rejected.
    pub(crate) fn is_high(&mut self, now: Moment, rejected: u64) -> bool {
        // Before the time is looked at: a round that was late finds in one go what came meanwhile.
        let is_high = rejected - self.rejected >= HIGH_TIDE;
        if now.since(self.since) >= TIDE {
            *self = Self { since: now, rejected };
        }
        is_high
    }
}

/// Length of a UDP header (RFC 768).
const UDP_HEADER: u32 = 8;

/// `BPF_LD | BPF_W | BPF_ABS`: load the 32 bits at an offset.
const LOAD: u16 = 0x20;
/// `BPF_JMP | BPF_JEQ | BPF_K`: skip some steps if they equal a number, others if not.
const EQUALS: u16 = 0x15;
/// `BPF_RET | BPF_K`: keep so many bytes of the datagram.
const KEEP: u16 = 0x06;

/// Lets only datagrams in that begin with one of these. It takes the place of an earlier filter.
pub(crate) fn attach(socket: &UdpSocket, beginnings: &[[u8; 4]]) -> io::Result<()> {
    let mut program = vec![SockFilter::new(LOAD, 0, 0, UDP_HEADER)];
    for beginning in beginnings {
        program.push(SockFilter::new(EQUALS, 0, 1, u32::from_be_bytes(*beginning)));
        program.push(SockFilter::new(KEEP, 0, 0, u32::MAX));
    }
    program.push(SockFilter::new(KEEP, 0, 0, 0));
    SockRef::from(socket).attach_filter(&program)
}

/// Lets everything in again. An error if there is no filter.
pub(crate) fn detach(socket: &UdpSocket) -> io::Result<()> {
    SockRef::from(socket).detach_filter()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn only_what_begins_well_comes_in_until_the_filter_is_lifted() {
        for host in ["127.0.0.1:0", "[::1]:0"] {
            let Ok(socket) = UdpSocket::bind(host) else {
                rota_test_programs::skip::unsupported(&format!("this host has no {host}"));
                continue;
            };
            socket.set_read_timeout(Some(Duration::from_secs(10))).unwrap();
            let sender = UdpSocket::bind(host).unwrap();
            let arrives = |sent: &[&[u8]]| {
                for datagram in sent {
                    sender.send_to(datagram, socket.local_addr().unwrap()).unwrap();
                }
                let mut bytes = [0; 100];
                let length = socket.recv(&mut bytes).unwrap();
                bytes[..length].to_vec()
            };
            attach(&socket, &[[1, 0, 7, 7], [1, 0, 8, 8]]).unwrap();
            assert_eq!(
                arrives(&[b"", b"\x01\0\x07", b"\x01\0\x07\x08...", b"\x01\0\x07\x07..."]),
                b"\x01\0\x07\x07..."
            );
            assert_eq!(arrives(&[b"\x01\0\x08\x07", b"\x01\0\x08\x08"]), b"\x01\0\x08\x08");
            attach(&socket, &[[1, 0, 9, 9]]).unwrap();
            assert_eq!(arrives(&[b"\x01\0\x08\x08", b"\x01\0\x09\x09"]), b"\x01\0\x09\x09");
            detach(&socket).unwrap();
            assert_eq!(arrives(&[b"anything"]), b"anything");
        }
    }
}
