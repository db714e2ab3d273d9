//! Changes to tickets.

use rota_cib::change::Change;
use rota_edit::error::Error;
use rota_protocol::ticket::TicketUpdate;
use rota_settings::AWAIT_FENCING_KEY;
use rota_wire::admin::TicketUpdateRequest;
use rota_wire::admin::tickets_client::TicketsClient;
use tonic::metadata::MetadataValue;
use tonic::{Request, Response};

use super::calls::ActingUser;
use super::{Client, committed_version, encode_error, is_unknown_call};

impl Client {
    /// Applies the changes as one log entry. A remote node lacks that call and sends them one by one, so that its
    /// gateway refuses them and records the attempt.
    pub fn update_ticket(&mut self, update: TicketUpdate) -> Result<(), Error> {
        let mut request =
            Request::new(TicketUpdateRequest { update: update.encode().map_err(encode_error)? });
        if self.awaits_fencing {
            request.metadata_mut().insert(AWAIT_FENCING_KEY, MetadataValue::from_static("1"));
        }
        let user = ActingUser(crate::host::acting_user());
        let mut tickets = TicketsClient::with_interceptor(self.channel.clone(), user);
        let reply = self.call_write(async |_| match tickets.update(request).await {
            Err(status) if is_unknown_call(&status) => Ok(Response::new(None)),
            reply => Ok(Response::new(Some(reply?))),
        })?;
        if let Some(reply) = reply {
            return committed_version(reply).map(drop);
        }
        let TicketUpdate { id, actions, .. } = update;
        actions.into_iter().try_for_each(|action| {
            self.commit_change(&Change::Ticket { id: id.clone(), action }).map(drop)
        })
    }
}
