//! Node attributes that are not in the CIB.

use rota_engine::state::ClusterState;
use rota_rpc::admin::{PrivateAttribute, PrivateReply, WaitingAttribute};

/// The private attributes of all nodes, and dampened values that are not yet written.
pub fn private_attributes_reply(state: &ClusterState) -> PrivateReply {
    let attributes = state.private.iter().flat_map(|(node, pairs)| {
        pairs.iter().map(|(name, value)| PrivateAttribute {
            node: node.to_string(),
            name: name.to_string(),
            value: value.to_string(),
        })
    });
    let waiting = state.dampened.iter().flat_map(|(name, known)| {
        known.waiting.iter().map(|(node, value)| WaitingAttribute {
            node: state.name_of(*node).map(ToString::to_string).unwrap_or_default(),
            name: name.to_string(),
            value: value.as_ref().map(ToString::to_string),
        })
    });
    let (attributes, waiting) = (attributes.collect(), waiting.collect());
    PrivateReply { attributes, waiting }
}
