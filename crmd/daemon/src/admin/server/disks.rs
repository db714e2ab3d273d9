//! Answers queries about the disks that hold the Raft logs.

use rota_engine::Node;
use rota_rpc::admin::disks_server::Disks;
use rota_rpc::admin::{StalledReply, StalledRequest};
use tonic::{Request, Response, Status};

use super::AdminService;
use crate::access::RequiredPermission;
use crate::rpc::shutting_down_error;

#[tonic::async_trait]
impl Disks for AdminService {
    async fn stalled(
        &self,
        request: Request<StalledRequest>,
    ) -> Result<Response<StalledReply>, Status> {
        self.authorize(&request, RequiredPermission::PerElement).await?;
        let nodes =
            self.inputs().query(Node::stalled_nodes).await.ok_or_else(shutting_down_error)?;
        Ok(Response::new(StalledReply { node_ids: nodes.iter().map(|id| id.0).collect() }))
    }
}
