//! Queries about the disks that hold the Raft logs.

use rota_ids::NodeId;
use rota_wire::admin::StalledRequest;
use rota_wire::admin::disks_client::DisksClient;
use tonic::{Code, Response};

use super::Client;
use super::calls::ActingUser;
use crate::error::Error;

impl Client {
    /// The nodes that cannot write their Raft log. Empty if the daemon is too old to tell.
    pub(crate) fn stalled_nodes(&self) -> Result<Vec<NodeId>, Error> {
        self.call_read(async |_| {
            let user = ActingUser(crate::host::acting_user());
            let mut disks = DisksClient::with_interceptor(self.channel.clone(), user);
            match disks.stalled(StalledRequest {}).await {
                Err(status) if status.code() == Code::Unimplemented => {
                    Ok(Response::new(Vec::new()))
                }
                reply => Ok(reply?.map(|reply| reply.node_ids.into_iter().map(NodeId).collect())),
            }
        })
    }
}
