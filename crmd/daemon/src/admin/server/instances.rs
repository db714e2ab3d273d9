//! Answers queries of the instance table.

use std::sync::Arc;

use rota_host::clock::now;
use rota_ids::Text;
use rota_node::report::are_stopped;
use rota_node::sight::Sight;
use rota_wire::admin::instances_server::Instances;
use rota_wire::admin::{StoppedReply, StoppedRequest};
use tonic::{Request, Response, Status};

use super::AdminService;
use crate::access::Need;
use crate::rpc::{run_blocking, shutting_down};

#[tonic::async_trait]
impl Instances for AdminService {
    async fn stopped(
        &self,
        request: Request<StoppedRequest>,
    ) -> Result<Response<StoppedReply>, Status> {
        let (_, access) = self.authorize(&request, Need::Part).await?;
        let ids = request.into_inner().resources.into_iter().map(Text::from);
        let sight = self.inputs().query(Sight::of).await.ok_or_else(shutting_down)?;
        run_blocking(move || {
            // A resource that ACLs hide must look like one that does not exist.
            let visible = access.visible(Arc::clone(&sight.state.cib))?;
            let ids = ids.filter(|id| visible.config.resource_holding(id).is_some()).collect();
            Ok(Response::new(StoppedReply { stopped: are_stopped(&sight, &ids, now().wall) }))
        })
        .await
    }
}
