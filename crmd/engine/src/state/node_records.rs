//! The nodes' lifecycle records, indexed for the queries that the event loop makes in every iteration.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;

use rota_fencing::lifecycle::{NodeRecord, PowerState};
use rota_types::NodeId;
use serde::{Deserialize, Serialize, Serializer};

type RecordsById = BTreeMap<NodeId, NodeRecord>;

/// The node records and an index of those with fencing state. Only the map of records is serialized.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(from = "RecordsById")]
pub(super) struct NodeRecords {
    by_id: RecordsById,
    #[serde(rename = "in_fencing")]
    with_fencing_state: BTreeSet<NodeId>,
}

impl NodeRecords {
    pub fn insert(&mut self, node: NodeId, record: NodeRecord) {
        self.remove(&node);
        if record.request.is_some() || record.power != PowerState::On {
            self.with_fencing_state.insert(node);
        }
        self.by_id.insert(node, record);
    }

    pub fn remove(&mut self, node: &NodeId) -> Option<NodeRecord> {
        self.with_fencing_state.remove(node);
        self.by_id.remove(node)
    }

    /// The nodes from `first_id` on that have a manual fencing request, or whose power state fencing has changed.
    pub fn with_fencing_state(
        &self,
        first_id: NodeId,
    ) -> impl Iterator<Item = (&NodeId, &NodeRecord)> {
        self.with_fencing_state.range(first_id..).filter_map(|node| self.by_id.get_key_value(node))
    }
}

impl Deref for NodeRecords {
    type Target = RecordsById;

    fn deref(&self) -> &RecordsById {
        &self.by_id
    }
}

impl From<RecordsById> for NodeRecords {
    fn from(by_id: RecordsById) -> Self {
        let mut records = Self::default();
        by_id.into_iter().for_each(|(node, record)| records.insert(node, record));
        records
    }
}

impl Serialize for NodeRecords {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.by_id.serialize(serializer)
    }
}
