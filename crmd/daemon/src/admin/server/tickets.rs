//! Changes tickets.

use rota_cib::change::Change;
use rota_node::ExtendedRequest;
use rota_node::ticket::TicketUpdate;
use rota_wire::admin::tickets_server::Tickets;
use rota_wire::admin::{ChangeReply, TicketUpdateRequest};
use tonic::{Request, Response, Status};

use super::{AdminService, decode_error};
use crate::access::RequiredPermission;
use crate::admin::commit::{self, CommitWait};

#[tonic::async_trait]
impl Tickets for AdminService {
    async fn update(
        &self,
        request: Request<TicketUpdateRequest>,
    ) -> Result<Response<ChangeReply>, Status> {
        let (user, access) = self.authorize(&request, RequiredPermission::PerElement).await?;

        let wait = CommitWait::from_request(&request);
        let update = TicketUpdate::decode(&request.into_inner().update).map_err(decode_error)?;
        for action in update.actions.clone() {
            access
                .authorize_change(
                    self.inputs(),
                    &mut Change::Ticket { id: update.id.clone(), action },
                )
                .await?;
        }
        Ok(commit::encode_reply(
            self.submit(ExtendedRequest::Ticket(update, user.author()), wait).await?,
        ))
    }
}
