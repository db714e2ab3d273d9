//! Drops duplicates of messages that are sent on all links.

use std::collections::BTreeMap;
use std::sync::Arc;

use rota_rpc::peer::Serial;
use rota_types::NodeId;
use tokio::sync::Mutex;

/// The newest serial number from each peer. Clones share state.
#[derive(Clone, Default)]
pub(super) struct Dedup(Arc<Mutex<BTreeMap<NodeId, Serial>>>);

impl Dedup {
    /// Delivers a message unless it or a later one has arrived. Links preserve order, so only a
    /// newly opened stream can skip messages, and those are retransmitted like any lost message.
    pub async fn deliver_once(
        &self,
        from: NodeId,
        serial: Option<Serial>,
        deliver: impl Future<Output = ()>,
    ) {
        let Some(serial) = serial else { return deliver.await };
        // The lock keeps the next message from overtaking this one on another link.
        let mut newest = self.0.lock().await;
        let is_old =
            |known: &Serial| known.series == serial.series && known.number >= serial.number;
        if !newest.get(&from).is_some_and(is_old) {
            deliver.await;
            newest.insert(from, serial);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn each_message_is_delivered_once_per_series() {
        let dedup = Dedup::default();
        let delivers = async |from, serial: Option<(u64, u64)>| {
            let serial = serial.map(|(series, number)| Serial { series, number });
            let mut is_delivered = false;
            dedup.deliver_once(NodeId(from), serial, async { is_delivered = true }).await;
            is_delivered
        };
        assert!(delivers(1, Some((7, 1))).await && delivers(1, Some((7, 2))).await);
        assert!(!delivers(1, Some((7, 1))).await && !delivers(1, Some((7, 2))).await);
        assert!(delivers(2, Some((7, 1))).await, "another peer");
        assert!(delivers(1, Some((8, 1))).await, "another series");
        assert!(delivers(1, None).await && delivers(1, None).await, "not sent twice");
    }
}
