//! Keeps session requests, which list the definitions of all running instances, within the size of a Raft log entry.

use rota_execution::executor::remote::{DownstreamMessage, Hello, UpstreamMessage};
use rota_types::NodeId;

use crate::state::ClusterState;
use crate::table::Key;

/// A batch takes no further request beyond this size.
pub const BATCH_BYTES: usize = 1 << 20;

/// With the rest of its batch, a request must fit the 16 MiB of a log entry.
const REQUEST_BYTES_MAX: usize = 14 << 20;

pub fn encoded_size(hello: &Hello) -> usize {
    UpstreamMessage::Hello(Box::new(hello.clone())).encode().map_or(0, |it| it.len())
}

/// Removes from a large request the instances whose definitions the cluster knows. Returns a refusal if the rest is
/// still too large.
pub fn reduce(hello: &mut Hello, node: NodeId, state: &ClusterState) -> Option<DownstreamMessage> {
    let table = (encoded_size(hello) > BATCH_BYTES).then_some(state.instance_table())?;
    hello.running.retain(|name, _| {
        let row = table.get(&Key { node, name: name.clone() });
        row.is_none_or(|row| row.possible_definitions().next().is_none())
    });
    let reason = "the node runs unknown resources with more than 14 MiB of parameters; reboot it";
    (encoded_size(hello) > REQUEST_BYTES_MAX).then(|| DownstreamMessage::Refused(reason.into()))
}
