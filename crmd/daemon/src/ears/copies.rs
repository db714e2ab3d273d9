//! Of a message that is sent over all links the first copy counts.

use std::collections::BTreeMap;
use std::sync::Arc;

use rota_ids::NodeId;
use rota_wire::peer::Serial;
use tokio::sync::Mutex;

/// The newest message of each peer. Clones are the same.
#[derive(Clone, Default)]
pub(super) struct Copies(Arc<Mutex<BTreeMap<NodeId, Serial>>>);

impl Copies {
    /// Delivers a message unless it or a later one has come before. Each link brings all of them in their order: only
    /// one that has just been opened can skip some, and those are repeated like any that are lost.
    pub async fn once(
        &self,
        from: NodeId,
        serial: Option<Serial>,
        deliver: impl Future<Output = ()>,
    ) {
        let Some(serial) = serial else { return deliver.await };
        // Held meanwhile, or the next one could pass this one on another link.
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
    async fn each_message_is_delivered_once_and_a_new_daemon_counts_anew() {
        let copies = Copies::default();
        let comes = async |from, serial: Option<(u64, u64)>| {
            let serial = serial.map(|(series, number)| Serial { series, number });
            let mut is_delivered = false;
            copies.once(NodeId(from), serial, async { is_delivered = true }).await;
            is_delivered
        };
        assert!(comes(1, Some((7, 1))).await && comes(1, Some((7, 2))).await);
        assert!(!comes(1, Some((7, 1))).await && !comes(1, Some((7, 2))).await);
        assert!(comes(2, Some((7, 1))).await, "another peer");
        assert!(comes(1, Some((8, 1))).await, "another series");
        assert!(comes(1, None).await && comes(1, None).await, "not sent twice");
    }
}
