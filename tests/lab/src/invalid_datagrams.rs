//! A simulated attacker: records heartbeats, and sends datagrams that must have no effect.

use std::net::{SocketAddr, UdpSocket};
use std::os::fd::{AsRawFd, OwnedFd};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use nix::errno::Errno;
use nix::sys::socket::{AddressFamily, MsgFlags, SockFlag, SockProtocol, SockType, recv, socket};
use rota_membership_net::crypto::{Encryptor, Key, Keys};
use rota_types::{BootId, Incarnation, LinkId, NodeId, StartId};

/// The length of the Ethernet, IPv4 (without options) and UDP headers.
const HEADERS_LEN: usize = 14 + 20 + 8;
const UDP: u8 = 17;
/// Heartbeats that are kept for replays.
const RECORDED_MAX: usize = 1_000;

/// Sends `count` datagrams to each target, spread over `time`. They rotate through random bytes, replays, truncations,
/// bit flips and a wrong key. Returns the number sent to each.
///
/// # Errors
/// No packet socket (it needs root), or nothing to record.
pub fn send_invalid_datagrams(
    targets: &[SocketAddr],
    count: u32,
    time: Duration,
    seed: u64,
) -> Result<u32> {
    let capture = PacketCapture::listen(targets.first().context("no target")?.port())?;
    let attacker = UdpSocket::bind("0.0.0.0:0")?;
    let mut rng = Rng(seed);
    let keys = Keys { current: Key::new([8; 32]), older: Vec::new() };
    let incarnation = Incarnation { boot: BootId(seed), start: StartId(1) };
    let mut wrong_key = Encryptor::new(NodeId(2), incarnation, [9; 12], &keys);
    let mut recorded: Vec<Vec<u8>> = Vec::new();
    let started_at = Instant::now();
    while recorded.is_empty() && started_at.elapsed() < Duration::from_secs(5) {
        std::thread::sleep(Duration::from_millis(20));
        capture.record(&mut recorded, &mut rng);
    }
    if recorded.is_empty() {
        anyhow::bail!("no heartbeat was heard to replay");
    }
    for n in 0..count {
        capture.record(&mut recorded, &mut rng);
        for target in targets {
            let copy = &recorded[rng.below(recorded.len())];
            // A target that is switched off answers with an error to the next datagram.
            let _ = attacker.send_to(&invalid_datagram(n, copy, &mut rng, &mut wrong_key), target);
        }
        let due = started_at + time * (n + 1) / count;
        std::thread::sleep(due.saturating_duration_since(Instant::now()));
    }
    Ok(count)
}

fn invalid_datagram(n: u32, copy: &[u8], rng: &mut Rng, wrong_key: &mut Encryptor) -> Vec<u8> {
    match n % 5 {
        0 => (0..rng.below(1400)).map(|_| rng.next().to_le_bytes()[0]).collect(),
        1 => copy.to_vec(),
        2 => copy[..rng.below(copy.len())].to_vec(),
        3 => {
            let mut flipped = copy.to_vec();
            let bit = rng.below(flipped.len() * 8);
            flipped[bit / 8] ^= 1 << (bit % 8);
            flipped
        }
        _ => {
            let (to, link) = (NodeId(1 + n / 5 % 3), LinkId(u8::from(n.is_multiple_of(2))));
            let mut out = Vec::new();
            wrong_key.seal(to, link, &mut out, |out| out.extend(&copy[copy.len().min(60)..]));
            out
        }
    }
}

/// All packets of this network namespace.
struct PacketCapture {
    socket: OwnedFd,
    port: u16,
}

impl PacketCapture {
    fn listen(port: u16) -> Result<Self> {
        let flags = SockFlag::SOCK_CLOEXEC | SockFlag::SOCK_NONBLOCK;
        let socket = socket(AddressFamily::Packet, SockType::Raw, flags, SockProtocol::EthAll)?;
        Ok(Self { socket, port })
    }

    /// Records the heartbeats seen since the last call.
    fn record(&self, recorded: &mut Vec<Vec<u8>>, rng: &mut Rng) {
        let mut packet = [0; 2048];
        loop {
            let length = match recv(self.socket.as_raw_fd(), &mut packet, MsgFlags::empty()) {
                Ok(length) => length,
                Err(Errno::EINTR) => continue,
                Err(_) => return,
            };
            let packet = &packet[..length];
            let is_udp =
                length > HEADERS_LEN && packet[12..15] == [8, 0, 0x45] && packet[23] == UDP;
            if !is_udp || packet[36..38] != self.port.to_be_bytes() {
                continue;
            }
            let payload = packet[HEADERS_LEN..].to_vec();
            if recorded.len() < RECORDED_MAX {
                recorded.push(payload);
            } else {
                let place = rng.below(RECORDED_MAX);
                recorded[place] = payload;
            }
        }
    }
}

/// A seeded generator, so that failures are reproducible.
struct Rng(u64);

impl Rng {
    fn next(&mut self) -> u64 {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        self.0 >> 33
    }

    fn below(&mut self, bound: usize) -> usize {
        usize::try_from(self.next()).unwrap_or_default() % bound.max(1)
    }
}
