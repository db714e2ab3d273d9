//! Answers `rota health`.

use rota_rpc::admin::health_server::Health;
use rota_rpc::admin::{HealthReply, HealthRequest};
use tonic::{Request, Response, Status};

use super::AdminService;
use crate::access::RequiredPermission;

#[tonic::async_trait]
impl Health for AdminService {
    async fn check(
        &self,
        request: Request<HealthRequest>,
    ) -> Result<Response<HealthReply>, Status> {
        self.authorize(&request, RequiredPermission::ReadAll).await?;
        let report = self.handlers.reporter.check_health(request.get_ref().forecast).await?;
        let json = serde_json::to_string(&report);
        let json = json.map_err(|error| Status::internal(error.to_string()))?;
        Ok(Response::new(HealthReply { json }))
    }
}
