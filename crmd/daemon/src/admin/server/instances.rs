//! Queries the instance table (the recorded state of each resource instance on each node).

use std::sync::Arc;

use rota_engine::report::{AgentActivity, agent_activity, are_stopped};
use rota_engine::status_snapshot::StatusSnapshot;
use rota_host::clock::now;
use rota_rpc::admin::agent_nodes_reply::{self, Activity};
use rota_rpc::admin::instances_server::Instances;
use rota_rpc::admin::{
    AgentNodesReply, AgentNodesRequest, ChangeReply, ConfirmStoppedRequest, StoppedReply,
    StoppedRequest,
};
use rota_types::Text;
use tonic::{Request, Response, Status};

use super::{AdminService, release_0_4};
use crate::access::RequiredPermission;
use crate::rpc::{run_blocking, shutting_down_error};

#[tonic::async_trait]
impl Instances for AdminService {
    async fn confirm_stopped(
        &self,
        request: Request<ConfirmStoppedRequest>,
    ) -> Result<Response<ChangeReply>, Status> {
        release_0_4::confirm_stopped(self, request).await
    }

    async fn agent_nodes(
        &self,
        request: Request<AgentNodesRequest>,
    ) -> Result<Response<AgentNodesReply>, Status> {
        self.authorize(&request, RequiredPermission::Administer).await?;
        let AgentNodesRequest { provider, agent } = request.into_inner();
        let nodes = self.inputs().query(move |node| {
            let to_reply = |(id, activity)| {
                let activity = match activity {
                    AgentActivity::Inactive => Activity::Inactive,
                    AgentActivity::Starting => Activity::Starting,
                    AgentActivity::Active => Activity::Active,
                    AgentActivity::Unclean => Activity::Unclean,
                    AgentActivity::Unknown => Activity::Unknown,
                };
                let name = node.state().name_of(id)?.to_string();
                Some(agent_nodes_reply::Node { id: id.0, name, activity: activity.into() })
            };
            agent_activity(node.state(), &provider, &agent)
                .into_iter()
                .filter_map(to_reply)
                .collect()
        });
        Ok(Response::new(AgentNodesReply { nodes: nodes.await.ok_or_else(shutting_down_error)? }))
    }

    async fn stopped(
        &self,
        request: Request<StoppedRequest>,
    ) -> Result<Response<StoppedReply>, Status> {
        let (_, access) = self.authorize(&request, RequiredPermission::PerElement).await?;
        let ids = request.into_inner().resources.into_iter().map(Text::from);
        let snapshot =
            self.inputs().query(StatusSnapshot::capture).await.ok_or_else(shutting_down_error)?;
        run_blocking(move || {
            // A resource that ACLs hide must look like one that does not exist.
            let visible = access.readable_cib(Arc::clone(&snapshot.state.cib))?;
            let ids = ids.filter(|id| visible.config.top_level_resource(id).is_some()).collect();
            Ok(Response::new(StoppedReply { stopped: are_stopped(&snapshot, &ids, now().wall) }))
        })
        .await
    }
}
