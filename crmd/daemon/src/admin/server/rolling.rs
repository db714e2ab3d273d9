//! Changes the job of a rolling maintenance.

use rota_cib::secret::redact_text;
use rota_node::ExtendedRequest;
use rota_node::rolling::{RollingResult, RollingUpdate};
use rota_wire::admin::rolling_server::Rolling;
use rota_wire::admin::{ChangeReply, RollingUpdateRequest};
use tonic::{Request, Response, Status};

use super::AdminService;
use crate::access::RequiredPermission;
use crate::admin::commit::{self, CommitWait};

#[tonic::async_trait]
impl Rolling for AdminService {
    async fn update(
        &self,
        request: Request<RollingUpdateRequest>,
    ) -> Result<Response<ChangeReply>, Status> {
        let (user, _) = self.authorize(&request, RequiredPermission::Administer).await?;

        let wait = CommitWait::from_request(&request);
        let mut update = RollingUpdate::decode(&request.into_inner().update)
            .map_err(|error| Status::invalid_argument(error.to_string()))?;
        if let RollingUpdate::End(_, RollingResult::Failed(reason)) = &mut update {
            *reason = redact_text(reason).into();
        }
        let request = ExtendedRequest::Rolling(Box::new(update), user.author());
        Ok(commit::encode_reply(self.submit(request, wait).await?))
    }
}
