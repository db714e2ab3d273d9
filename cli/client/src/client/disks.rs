//! Queries about the disks that hold the Raft logs.

use rota_edit::error::Error;
use rota_rpc::admin::StalledRequest;
use rota_rpc::admin::disks_client::DisksClient;
use rota_types::NodeId;
use tonic::Response;

use super::calls::ActingUser;
use super::{Client, is_unknown_call};

impl Client {
    /// The nodes that cannot write their Raft log. The list is empty on a remote node, which cannot ask.
    pub fn stalled_nodes(&self) -> Result<Vec<NodeId>, Error> {
        self.call_read(async |_| {
            let user = ActingUser(crate::host::acting_user());
            let mut disks = DisksClient::with_interceptor(self.channel.clone(), user);
            match disks.stalled(StalledRequest {}).await {
                Err(status) if is_unknown_call(&status) => Ok(Response::new(Vec::new())),
                reply => Ok(reply?.map(|reply| reply.node_ids.into_iter().map(NodeId).collect())),
            }
        })
    }
}
