//! The part of the admin service that the agents on remote nodes need.

mod scope;

use std::sync::Arc;
use std::time::Duration;

use rota_cib::change::{Change, NewValue};
use rota_host::clock::now;
use rota_node::ClientRequest;
use rota_node::entry::DampenedWrite;
use rota_node::report::{self, StatusReport};
use rota_node::state::RemoteNode;
use rota_node::status_snapshot::StatusSnapshot;
use rota_status::Conditions;
use rota_wire::admin as wire;
use rota_wire::admin::admin_server::Admin;
use tokio::sync::Semaphore;
use tonic::{Extensions, Request, Response, Status};

use self::scope::RemoteScope;
use super::commit::{self, CommitWait, ReplyFormat};
use super::server::decode_error;
use super::{attributes, cib, history, status};
use crate::access::UserAccess;
use crate::inputs::InputSender;
use crate::rpc::{RequestGate, run_blocking, shutting_down_error};

/// The longest attribute dampening that a remote node may set, since it also delays other nodes' values.
const DELAY_MAX: Duration = Duration::from_secs(300);

type Reply<T> = Result<Response<T>, Status>;

/// Identifies the remote node behind a request.
#[tonic::async_trait]
pub trait Authenticate: Send + Sync {
    /// Fails unless the caller is a current remote node.
    async fn identify_caller(&self, request: &Extensions) -> Result<RemoteNode, Status>;
}

/// The admin service for remote nodes, which may read filtered state and set their own attributes.
pub struct RestrictedAdmin {
    /// The event loop's input queue.
    pub inputs: InputSender,
    /// Keeps writes from overlapping with a reload.
    pub gate: Arc<RequestGate>,
    /// Limits the writes that wait for their commit.
    pub write_permits: Arc<Semaphore>,
    /// Identifies the remote node that sent a request.
    pub authenticator: Box<dyn Authenticate>,
}

impl RestrictedAdmin {
    async fn authorize<T>(
        &self,
        request: Request<T>,
    ) -> Result<(RemoteScope, StatusSnapshot, T), Status> {
        let (_, extensions, request) = request.into_parts();
        let caller = self.authenticator.identify_caller(&extensions).await?;
        self.gate.wait_until_open().await;
        let snapshot =
            self.inputs.query(StatusSnapshot::capture).await.ok_or_else(shutting_down_error)?;
        Ok((RemoteScope::for_remote(caller, &snapshot.state), snapshot, request))
    }

    async fn submit(
        &self,
        format: ReplyFormat,
        request: ClientRequest,
    ) -> Reply<wire::ChangeReply> {
        let _permit = self.write_permits.acquire().await.map_err(|_| shutting_down_error())?;
        let _no_reload = self.gate.begin_write()?;
        Ok(format.encode(commit::submit(&self.inputs, request.into(), CommitWait::Limited).await?))
    }
}

fn permission_denied<T>() -> Reply<T> {
    Err(Status::permission_denied(
        "a remote node may only read its own resources and set its own attributes; run this on a member",
    ))
}

#[tonic::async_trait]
impl Admin for RestrictedAdmin {
    async fn status(&self, request: Request<wire::StatusRequest>) -> Reply<wire::StatusReply> {
        let (scope, mut snapshot, _) = self.authorize(request).await?;
        run_blocking(move || {
            snapshot.state.cib = Arc::new(scope.readable_cib(&snapshot.state));
            let report = StatusReport {
                fencing_history: Vec::new(),
                fencing_now: Vec::new(),
                pending: Vec::new(),
                warnings: Vec::new(),
                troubles: Vec::new(),
                ..report::status(&snapshot, scope.name(), now().wall)
            };
            status::encode_reply(&report, &Conditions::default())
                .map_err(|error| Status::internal(error.to_string()))
        })
        .await
    }

    async fn cib(&self, request: Request<wire::CibRequest>) -> Reply<wire::CibReply> {
        let (scope, mut snapshot, request) = self.authorize(request).await?;
        // Omit history without quorum: the member's uncommitted results would be added after filtering.
        let request = wire::CibRequest {
            without_history: request.without_history || !snapshot.quorum,
            ..request
        };
        run_blocking(move || {
            snapshot.state.cib = Arc::new(scope.readable_cib(&snapshot.state));
            cib::build_cib_reply(
                &snapshot,
                &request,
                &UserAccess::ANONYMOUS,
                scope.name().to_string(),
            )
            .map(Response::new)
        })
        .await
    }

    async fn change(&self, request: Request<wire::ChangeRequest>) -> Reply<wire::ChangeReply> {
        let format = ReplyFormat::for_request(&request);
        let (scope, snapshot, request) = self.authorize(request).await?;
        let mut change = Change::decode(&request.change).map_err(decode_error)?;
        if !scope.may_change(&mut change, &snapshot.state) {
            return permission_denied();
        }
        UserAccess::ANONYMOUS.authorize_change(&self.inputs, &mut change).await?;
        self.submit(format, ClientRequest::Change(change)).await
    }

    async fn set_private(
        &self,
        request: Request<wire::SetPrivateRequest>,
    ) -> Reply<wire::ChangeReply> {
        let format = ReplyFormat::for_request(&request);
        let (scope, snapshot, wire::SetPrivateRequest { node, name, value }) =
            self.authorize(request).await?;
        let (node, value) = (node.as_str().into(), NewValue::decode(&value).map_err(decode_error)?);
        if !scope.may_set_attribute(&node, &name, &snapshot.state) {
            return permission_denied();
        }
        self.submit(format, ClientRequest::Private { node, name: name.into(), value }).await
    }

    async fn set_delayed(
        &self,
        request: Request<wire::SetDelayedRequest>,
    ) -> Reply<wire::ChangeReply> {
        let format = ReplyFormat::for_request(&request);
        let (scope, snapshot, request) = self.authorize(request).await?;
        let (node, delay) = (request.node.as_str().into(), Duration::from_millis(request.delay_ms));
        let delays_promotions = request.name.starts_with("master-") && !delay.is_zero();
        if !scope.may_set_attribute(&node, &request.name, &snapshot.state)
            || delay > DELAY_MAX
            || delays_promotions
            || ["standby", "maintenance"].contains(&request.name.as_str())
        {
            return permission_denied();
        }
        let write = Some((node, NewValue::decode(&request.value).map_err(decode_error)?));
        self.submit(
            format,
            ClientRequest::Dampened(DampenedWrite {
                name: request.name.into(),
                delay,
                sets_delay: request.sets_delay,
                write,
            }),
        )
        .await
    }

    async fn private(&self, request: Request<wire::PrivateRequest>) -> Reply<wire::PrivateReply> {
        let (scope, snapshot, _) = self.authorize(request).await?;
        let mut reply = attributes::private_attributes_reply(&snapshot.state);
        reply.attributes.retain(|it| {
            scope.may_set_attribute(&it.node.as_str().into(), &it.name, &snapshot.state)
        });
        reply.waiting.retain(|it| !rota_cib::secret::is_secret(&it.name));
        Ok(Response::new(reply))
    }

    type HistoryStream = history::RecordStream;

    async fn history(&self, _: Request<wire::HistoryRequest>) -> Reply<Self::HistoryStream> {
        permission_denied()
    }

    async fn wait_idle(&self, _: Request<wire::WaitRequest>) -> Reply<wire::WaitReply> {
        permission_denied()
    }

    async fn fence(&self, _: Request<wire::FenceRequest>) -> Reply<wire::FenceReply> {
        permission_denied()
    }

    async fn try_devices(
        &self,
        _: Request<wire::TryDevicesRequest>,
    ) -> Reply<wire::TryDevicesReply> {
        permission_denied()
    }

    async fn token(&self, _: Request<wire::TokenRequest>) -> Reply<wire::TokenReply> {
        permission_denied()
    }

    async fn remote_token(&self, _: Request<wire::RemoteTokenRequest>) -> Reply<wire::TokenReply> {
        permission_denied()
    }

    async fn stop(&self, _: Request<wire::StopRequest>) -> Reply<wire::StopReply> {
        permission_denied()
    }

    async fn remove_node(
        &self,
        _: Request<wire::RemoveNodeRequest>,
    ) -> Reply<wire::RemoveNodeReply> {
        permission_denied()
    }

    async fn alter(&self, _: Request<wire::AlterRequest>) -> Reply<wire::AlterReply> {
        permission_denied()
    }

    async fn agreed(&self, _: Request<wire::AgreedRequest>) -> Reply<wire::AgreedReply> {
        permission_denied()
    }

    async fn plan_input(&self, _: Request<wire::PlanInputRequest>) -> Reply<wire::PlanInputReply> {
        permission_denied()
    }

    async fn web_link(&self, _: Request<wire::WebLinkRequest>) -> Reply<wire::WebLinkReply> {
        permission_denied()
    }
}
