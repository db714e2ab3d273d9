//! The protobuf encoding of heartbeats. Fields are only ever added.
//!
//! The input is authenticated, but counts are still checked because a peer may be faulty or run another version. The
//! sender's incarnation is in the datagram header.

use std::time::Duration;

use prost::Message;
use rota_membership::{Echo, Heartbeat, NODES_MAX};
use rota_types::{BootId, Incarnation, NodeId, StartId};

use crate::crypto::RejectReason;

#[derive(Clone, PartialEq, Message)]
struct HeartbeatProto {
    #[prost(uint64, tag = "1")]
    seq: u64,
    #[prost(message, repeated, tag = "2")]
    echoes: Vec<EchoProto>,
    #[prost(uint64, tag = "3")]
    progress: u64,
    #[prost(uint64, tag = "4")]
    hears_version: u64,
    #[prost(message, repeated, tag = "5")]
    reachable_peers: Vec<PeerProto>,
    #[prost(bool, tag = "6")]
    leaving: bool,
    #[prost(message, repeated, tag = "7")]
    on_probation: Vec<PeerProto>,
    #[prost(bool, tag = "8")]
    back_soon: bool,
}

#[derive(Clone, Copy, PartialEq, Message)]
struct EchoProto {
    #[prost(fixed64, tag = "1")]
    boot: u64,
    #[prost(uint32, tag = "2")]
    start: u32,
    #[prost(uint64, tag = "3")]
    seq: u64,
    #[prost(uint64, tag = "4")]
    held_us: u64,
    #[prost(uint32, tag = "5")]
    loss_permille: u32,
}

#[derive(Clone, Copy, PartialEq, Message)]
struct PeerProto {
    #[prost(uint32, tag = "1")]
    node: u32,
    #[prost(fixed64, tag = "2")]
    boot: u64,
    #[prost(uint32, tag = "3")]
    start: u32,
}

/// Appends the bytes of `heartbeat` to `out`.
pub(crate) fn encode_heartbeat(heartbeat: &Heartbeat, out: &mut Vec<u8>) {
    let peer = |&(node, incarnation): &(NodeId, Incarnation)| PeerProto {
        node: node.0,
        boot: incarnation.boot.0,
        start: incarnation.start.0,
    };
    let bytes = HeartbeatProto {
        seq: heartbeat.seq,
        echoes: heartbeat.echoes.iter().flatten().map(EchoProto::from).collect(),
        progress: heartbeat.progress,
        hears_version: heartbeat.hears_version,
        reachable_peers: heartbeat.reachable_peers.iter().map(peer).collect(),
        on_probation: heartbeat.on_probation.iter().map(peer).collect(),
        leaving: heartbeat.leaving,
        back_soon: heartbeat.back_soon,
    };
    out.reserve(bytes.encoded_len());
    bytes.encode_raw(out);
}

/// Decodes a heartbeat from the authenticated plaintext that `incarnation` sent.
pub(crate) fn decode_heartbeat(
    incarnation: Incarnation,
    plaintext: &[u8],
) -> Result<Heartbeat, RejectReason> {
    let bytes = HeartbeatProto::decode(plaintext).map_err(|_| RejectReason::Content)?;
    if bytes.reachable_peers.len() > NODES_MAX || bytes.on_probation.len() > NODES_MAX {
        return Err(RejectReason::Content);
    }
    let mut echoes = bytes.echoes.into_iter().map(EchoProto::to_echo);
    let peer = |peer: &PeerProto| (NodeId(peer.node), make_incarnation(peer.boot, peer.start));
    Ok(Heartbeat {
        incarnation,
        seq: bytes.seq,
        echoes: [echoes.next(), echoes.next()],
        progress: bytes.progress,
        hears_version: bytes.hears_version,
        reachable_peers: bytes.reachable_peers.iter().map(peer).collect(),
        on_probation: bytes.on_probation.iter().map(peer).collect(),
        leaving: bytes.leaving,
        back_soon: bytes.back_soon,
    })
}

const fn make_incarnation(boot: u64, start: u32) -> Incarnation {
    Incarnation { boot: BootId(boot), start: StartId(start) }
}

impl From<&Echo> for EchoProto {
    fn from(echo: &Echo) -> Self {
        Self {
            boot: echo.incarnation.boot.0,
            start: echo.incarnation.start.0,
            seq: echo.seq,
            held_us: u64::try_from(echo.held.as_micros()).unwrap_or(u64::MAX),
            loss_permille: echo.loss_permille.into(),
        }
    }
}

impl EchoProto {
    fn to_echo(self) -> Echo {
        Echo {
            incarnation: make_incarnation(self.boot, self.start),
            seq: self.seq,
            held: Duration::from_micros(self.held_us),
            loss_permille: u16::try_from(self.loss_permille).unwrap_or(u16::MAX),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::crypto::OVERHEAD;
    use crate::limits::DATAGRAM_MAX;

    fn arb_incarnation() -> impl Strategy<Value = Incarnation> {
        (any::<u64>(), any::<u32>()).prop_map(|(boot, start)| make_incarnation(boot, start))
    }

    fn arb_echo() -> impl Strategy<Value = Option<Echo>> {
        let parts = (arb_incarnation(), any::<u64>(), any::<u32>(), any::<u16>());
        proptest::option::of(parts.prop_map(|(incarnation, seq, held_us, loss_permille)| Echo {
            incarnation,
            seq,
            held: Duration::from_micros(held_us.into()),
            loss_permille,
        }))
    }

    fn arb_heartbeat() -> impl Strategy<Value = Heartbeat> {
        let reachable_peers =
            proptest::collection::vec((any::<u32>().prop_map(NodeId), arb_incarnation()), 0..64);
        let on_probation =
            proptest::collection::vec((any::<u32>().prop_map(NodeId), arb_incarnation()), 0..64);
        let numbers = any::<(u64, u64, u64, bool, bool)>();
        (arb_incarnation(), arb_echo(), arb_echo(), reachable_peers, on_probation, numbers)
            .prop_map(|(incarnation, first, second, reachable_peers, on_probation, numbers)| {
                let (seq, progress, hears_version, leaving, back_soon) = numbers;
                // A lone second echo is read as the first: their order means nothing.
                let echoes = if first.is_none() { [second, None] } else { [first, second] };
                let (reachable_peers, on_probation) = (reachable_peers.into(), on_probation.into());
                Heartbeat {
                    incarnation,
                    seq,
                    echoes,
                    progress,
                    hears_version,
                    reachable_peers,
                    on_probation,
                    leaving,
                    back_soon,
                }
            })
    }

    proptest! {
        #[test]
        fn heartbeat_round_trips(heartbeat in arb_heartbeat()) {
            let mut bytes = Vec::new();
            encode_heartbeat(&heartbeat, &mut bytes);
            prop_assert_eq!(decode_heartbeat(heartbeat.incarnation, &bytes), Ok(heartbeat));
        }

        #[test]
        fn arbitrary_bytes_never_panic(bytes in proptest::collection::vec(any::<u8>(), 0..300)) {
            let _either = decode_heartbeat(make_incarnation(1, 1), &bytes);
        }
    }

    #[test]
    fn the_largest_cluster_fits_one_datagram() {
        let echo = Echo {
            incarnation: make_incarnation(u64::MAX, 1_000_000),
            seq: 1 << 40,
            held: Duration::from_secs(1),
            loss_permille: 1000,
        };
        // Use the largest ids that a long-lived cluster could reach. No peer is in both lists, so there are 63 entries
        // in total.
        let peer = |n| (NodeId(2_000_000 + n), make_incarnation(u64::MAX, 1_000_000));
        let (reachable_peers, on_probation) =
            ((0..33_u32).map(peer).collect(), (33..63_u32).map(peer).collect());
        let heartbeat = Heartbeat {
            incarnation: make_incarnation(u64::MAX, 1_000_000),
            seq: 1 << 40,
            echoes: [Some(echo), Some(echo)],
            progress: 1 << 50,
            hears_version: 1 << 30,
            reachable_peers,
            on_probation,
            leaving: true,
            back_soon: true,
        };
        let mut bytes = Vec::new();
        encode_heartbeat(&heartbeat, &mut bytes);
        assert!(bytes.len() + OVERHEAD <= DATAGRAM_MAX, "{} bytes", bytes.len());
    }
}
