//! The requests that commit. All of them use the `Submit` call.

use std::time::Duration;

use rota_cib::Version;
use rota_cib::change::{Change, NewValue};
use rota_edit::error::Error;
use rota_protocol::command::TOOL_KEY;
use rota_protocol::entry::DampenedWrite;
use rota_protocol::request::ClientRequest;
use rota_rpc::admin::{ChangeReply, SubmitRequest};
use rota_settings::AWAIT_FENCING_KEY;
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::{Extensions, Request, Response, Status};

use super::{Client, committed_version, is_unknown_call, millis, release_0_4};

impl Client {
    /// Makes a request, and waits until it is committed.
    ///
    /// # Errors
    /// When the request is refused, or the cluster has no quorum.
    pub fn submit(&self, request: &ClientRequest) -> Result<(), Error> {
        self.submit_for_output(request).map(drop)
    }

    /// Like [`Client::submit`], for a request that produces a token.
    ///
    /// # Errors
    /// As [`Client::submit`].
    pub fn submit_for_output(&self, request: &ClientRequest) -> Result<String, Error> {
        self.commit(request, Duration::ZERO).map(|(_, output)| output)
    }

    /// Asks for a change and waits until it is committed.
    ///
    /// # Errors
    /// As [`Client::submit`].
    pub fn commit_change(&mut self, change: &Change) -> Result<Version, Error> {
        self.submit_for_version(&ClientRequest::Change(change.clone()))
    }

    /// Writes a private attribute and waits until that is committed.
    ///
    /// # Errors
    /// As [`Client::submit`].
    pub fn set_private_attribute(
        &mut self,
        node: &str,
        name: &str,
        value: &NewValue,
    ) -> Result<Version, Error> {
        let (node, name, value) = (node.into(), name.into(), value.clone());
        self.submit_for_version(&ClientRequest::Private { node, name, value })
    }

    /// Writes a dampened attribute, or changes only its delay.
    ///
    /// # Errors
    /// As [`Client::submit`].
    pub fn set_dampened_attribute(
        &mut self,
        name: &str,
        delay: Duration,
        sets_delay: bool,
        write: Option<(&str, &NewValue)>,
    ) -> Result<Version, Error> {
        let write = write.map(|(node, value)| (node.into(), value.clone()));
        let write = DampenedWrite { name: name.into(), delay, sets_delay, write };
        self.submit_for_version(&ClientRequest::Dampened(write))
    }

    /// Fences a node or confirms its fencing manually. Returns the daemon's message.
    ///
    /// # Errors
    /// When the fencing request is refused or times out.
    pub fn fence(&mut self, node: &str, action: &str, timeout: Duration) -> Result<String, Error> {
        let request =
            ClientRequest::from_fence_action(node.into(), action).map_err(Error::Refused)?;
        self.commit(&request, timeout).map(|(_, message)| message)
    }

    fn submit_for_version(&self, request: &ClientRequest) -> Result<Version, Error> {
        self.commit(request, Duration::ZERO).map(|(version, _)| version)
    }

    fn commit(
        &self,
        request: &ClientRequest,
        fence_timeout: Duration,
    ) -> Result<(Version, String), Error> {
        // Previews and commands that have nothing to do commit an empty change, to confirm that they read the latest CIB.
        if !matches!(request, ClientRequest::Change(Change::Configure(it)) if it.edits.is_empty()) {
            self.record_command();
        }
        // The outer response preserves the metadata, because `call_once` returns only the body.
        let mut reply =
            self.call_once(async |_| self.send(request, fence_timeout).await.map(Response::new))?;
        let output = std::mem::take(&mut reply.get_mut().output);
        Ok((committed_version(reply)?, output))
    }

    /// Sends a request once, without regard to reloads.
    pub(super) async fn send(
        &self,
        request: &ClientRequest,
        fence_timeout: Duration,
    ) -> Result<Response<ChangeReply>, Status> {
        let mut metadata = MetadataMap::new();
        if self.is_tool {
            metadata.insert(TOOL_KEY, MetadataValue::from_static("1"));
        }
        if self.awaits_fencing
            && matches!(request, ClientRequest::Change(_) | ClientRequest::Ticket(_))
        {
            metadata.insert(AWAIT_FENCING_KEY, MetadataValue::from_static("1"));
        }
        let fence_timeout_ms = millis(fence_timeout);
        let body =
            SubmitRequest { request: request.encode().map_err(encode_error)?, fence_timeout_ms };
        let call = Request::from_parts(metadata.clone(), Extensions::new(), body);
        match self.admin.clone().submit(call).await {
            Err(status) if is_unknown_call(&status) => {
                release_0_4::Calls { client: self, metadata, fence_timeout_ms }.send(request).await
            }
            reply => reply,
        }
    }
}

pub(super) fn encode_error(error: rota_cib::codec::EncodeError) -> Status {
    Status::internal(format!("could not encode the request: {error}"))
}
