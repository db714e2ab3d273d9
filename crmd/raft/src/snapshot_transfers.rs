//! Decides when a snapshot that was sent counts as lost.
//!
//! Heartbeats queue behind a snapshot in the peer's stream, so the peer is silent while the transfer
//! is in progress, and a broken stream is reported. A snapshot is therefore lost only if the peer
//! keeps answering heartbeats without acknowledging it. With several active links, heartbeats can
//! overtake it; for that case each retry waits twice as long.

use std::collections::BTreeMap;

const DOUBLINGS_MAX: u32 = 4;

#[derive(Default)]
pub(crate) struct SnapshotTransfers(BTreeMap<u64, SnapshotTransfer>);

#[derive(Default)]
struct SnapshotTransfer {
    index: u64,
    /// The ticks since the snapshot was sent in which the peer was responsive; `None` between attempts.
    waited_ticks: Option<u64>,
    retries: u32,
}

impl SnapshotTransfers {
    pub fn record_sent(&mut self, peer: u64, index: u64) {
        let transfer = self.0.entry(peer).or_default();
        (transfer.index, transfer.waited_ticks) = (index, Some(0));
    }

    /// Forgets the transfer to a peer whose stream broke. Returns whether there was one.
    pub fn abort(&mut self, peer: u64) -> bool {
        self.0.remove(&peer).is_some()
    }

    /// Keeps the transfers for which `is_needed(peer, snapshot index)` holds.
    pub fn retain(&mut self, is_needed: impl Fn(u64, u64) -> bool) {
        self.0.retain(|peer, transfer| is_needed(*peer, transfer.index));
    }

    /// Counts a tick, and returns the peers whose snapshot is lost.
    pub fn tick(&mut self, timeout: u64, is_responsive: impl Fn(u64) -> bool) -> Vec<u64> {
        let mut lost = Vec::new();
        for (peer, transfer) in self.0.iter_mut().filter(|(peer, _)| is_responsive(**peer)) {
            let limit = timeout << transfer.retries.min(DOUBLINGS_MAX);
            transfer.waited_ticks = transfer.waited_ticks.map(|waited| waited + 1);
            if transfer.waited_ticks.take_if(|waited| *waited >= limit).is_some() {
                transfer.retries += 1;
                lost.push(*peer);
            }
        }
        lost
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_is_resent_with_backoff_and_only_to_a_responsive_peer() {
        let mut transfers = SnapshotTransfers::default();
        for expected in [10, 20, 40] {
            transfers.record_sent(2, 7);
            assert!((0..1_000).all(|_| transfers.tick(10, |_| false).is_empty()));
            assert_eq!((1..1_000).find(|_| transfers.tick(10, |_| true) == [2]), Some(expected));
        }
    }
}
