//! Creates the join tokens of members and remote nodes.

use std::time::Duration;

use rota_engine::ClientRequest;
use rota_host::clock::now;
use rota_protocol::remote::RemoteEvent;
use rota_settings::{JoinToken, secret_digest};
use rota_types::{NodeName, WallTime};
use tonic::Status;

use super::AdminService;
use super::requests::{Caller, SubmitResult};
use crate::admin::{cluster, commit};
use crate::rpc::shutting_down_error;

impl AdminService {
    pub(super) async fn create_join_token(
        &self,
        caller: &Caller,
        lifetime: Duration,
    ) -> SubmitResult {
        let expires = WallTime(now().wall.0.saturating_add_unsigned(lifetime.as_secs()));
        self.issue_token(caller, |digest| ClientRequest::Token { digest, expires }).await
    }

    pub(super) async fn create_remote_token(
        &self,
        caller: &Caller,
        name: &NodeName,
        lifetime: Duration,
    ) -> SubmitResult {
        let node = cluster::await_remote_enrollment(self.inputs(), name.to_string()).await?;
        let seconds = lifetime.as_secs();
        self.issue_token(caller, |digest| {
            ClientRequest::Remote(RemoteEvent::TokenCreated { node, digest, seconds })
        })
        .await
    }

    async fn issue_token(
        &self,
        caller: &Caller,
        build_request: impl FnOnce([u8; 32]) -> ClientRequest,
    ) -> SubmitResult {
        let internal = |error: rota_settings::Error| Status::internal(error.to_string());
        let mut token =
            JoinToken::new(Vec::new(), self.handlers.keys.ca_certificates()).map_err(internal)?;
        let reply = self.commit(caller, build_request(secret_digest(&token.secret))).await?;
        if reply.is_err() {
            return Ok(commit::encode_reply(reply));
        }
        // Read the addresses after the token is committed: a new cluster has no node list before that.
        let me = self.settings.node_id;
        let addresses = self.inputs().query(move |node| cluster::join_addresses(node, me));
        token.addresses = addresses.await.ok_or_else(shutting_down_error)?;
        Ok(commit::encode_output(reply, token.encode().map_err(internal)?))
    }
}
