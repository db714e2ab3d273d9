//! A kernel filter that drops foreign datagrams during a flood. The heartbeat thread is too slow for that, and a full
//! socket queue would also drop heartbeats.
//!
//! The filter is a classic BPF program (the kernel's `Documentation/networking/filter.rst`). It sees the datagram with
//! its UDP header, and drops one that is too short to read.

use std::io;
use std::net::UdpSocket;

use rota_types::Moment;
use socket2::{SockFilter, SockRef};

use crate::limits::{FLOOD_THRESHOLD, FLOOD_WINDOW};

/// Detects a flood from the recent rejection rate.
#[derive(Default)]
pub(crate) struct FloodDetector {
    window_start: Moment,
    rejected_at_window_start: u64,
}

impl FloodDetector {
    /// Whether there is a flood. Call it after each iteration with the total number of rejections.
    pub(crate) fn is_flooded(&mut self, now: Moment, rejected_at_window_start: u64) -> bool {
        // Check before resetting the window, because a late iteration sees the whole backlog at once.
        let is_flooded =
            rejected_at_window_start - self.rejected_at_window_start >= FLOOD_THRESHOLD;
        if now.since(self.window_start) >= FLOOD_WINDOW {
            *self = Self { window_start: now, rejected_at_window_start };
        }
        is_flooded
    }
}

/// Length of a UDP header (RFC 768).
const UDP_HEADER_LEN: u32 = 8;

/// `BPF_LD | BPF_W | BPF_ABS`: load the 32 bits at an offset.
const BPF_LOAD_WORD: u16 = 0x20;
/// `BPF_JMP | BPF_JEQ | BPF_K`: branch on whether the loaded word equals a constant.
const BPF_JUMP_IF_EQUAL: u16 = 0x15;
/// `BPF_RET | BPF_K`: return the number of datagram bytes to keep.
pub(crate) const BPF_RETURN: u16 = 0x06;

/// Accepts only datagrams with one of these prefixes, replacing any earlier filter.
pub(crate) fn attach(socket: &UdpSocket, prefixes: &[[u8; 4]]) -> io::Result<()> {
    let mut program = vec![SockFilter::new(BPF_LOAD_WORD, 0, 0, UDP_HEADER_LEN)];
    for prefix in prefixes {
        program.push(SockFilter::new(BPF_JUMP_IF_EQUAL, 0, 1, u32::from_be_bytes(*prefix)));
        program.push(SockFilter::new(BPF_RETURN, 0, 0, u32::MAX));
    }
    program.push(SockFilter::new(BPF_RETURN, 0, 0, 0));
    SockRef::from(socket).attach_filter(&program)
}

/// Removes the filter. Fails if there is none.
pub(crate) fn detach(socket: &UdpSocket) -> io::Result<()> {
    SockRef::from(socket).detach_filter()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn filter_passes_only_known_prefixes_until_detached() {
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
