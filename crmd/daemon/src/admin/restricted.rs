//! The part of the admin service that the agents on remote nodes need.

mod scope;

use std::sync::Arc;
use std::time::Duration;

use rota_cib::change::{Change, NewValue};
use rota_host::clock::now;
use rota_node::Ask;
use rota_node::entry::Dampening;
use rota_node::report::{self, StatusReport};
use rota_node::sight::Sight;
use rota_node::state::Remote;
use rota_status::Conditions;
use rota_wire::admin as wire;
use rota_wire::admin::admin_server::Admin;
use tokio::sync::Semaphore;
use tonic::{Extensions, Request, Response, Status};

use self::scope::Scope;
use super::commit::{self, ReplyFormat, Wait};
use super::server::decode_error;
use super::{attributes, cib, history, status};
use crate::access::Access;
use crate::inputs::Inputs;
use crate::rpc::{RequestGate, run_blocking, shutting_down};

/// An attribute's delay also applies to the other nodes' values.
const DELAY_MAX: Duration = Duration::from_secs(300);

type Reply<T> = Result<Response<T>, Status>;

/// Identifies the remote node behind a request.
#[tonic::async_trait]
pub trait Authenticate: Send + Sync {
    /// Fails unless the caller is a current remote node.
    async fn caller(&self, request: &Extensions) -> Result<Remote, Status>;
}

/// Serves filtered reads and the caller's own attributes.
pub struct RestrictedAdmin {
    /// The event loop.
    pub inputs: Inputs,
    /// Keeps writes from overlapping with a reload.
    pub gate: Arc<RequestGate>,
    /// Limits the writes that wait for their commit.
    pub pending: Arc<Semaphore>,
    /// Identifies callers.
    pub callers: Box<dyn Authenticate>,
}

impl RestrictedAdmin {
    async fn open<T>(&self, request: Request<T>) -> Result<(Scope, Sight, T), Status> {
        let (_, extensions, request) = request.into_parts();
        let caller = self.callers.caller(&extensions).await?;
        self.gate.opened().await;
        let sight = self.inputs.query(Sight::of).await.ok_or_else(shutting_down)?;
        Ok((Scope::of(caller, &sight.state), sight, request))
    }

    async fn submit(&self, format: ReplyFormat, ask: Ask) -> Reply<wire::ChangeReply> {
        let _permit = self.pending.acquire().await.map_err(|_| shutting_down())?;
        let _no_reload = self.gate.begin_write()?;
        Ok(format.encode(commit::submit(&self.inputs, ask, Wait::Limited).await?))
    }
}

fn denied<T>() -> Reply<T> {
    Err(Status::permission_denied(
        "a remote node may only read its own resources and set its own attributes; run this on a member",
    ))
}

#[tonic::async_trait]
impl Admin for RestrictedAdmin {
    async fn status(&self, request: Request<wire::StatusRequest>) -> Reply<wire::StatusReply> {
        let (scope, mut sight, _) = self.open(request).await?;
        run_blocking(move || {
            sight.state.cib = Arc::new(scope.visible(&sight.state));
            let report = StatusReport {
                fencing_history: Vec::new(),
                fencing_now: Vec::new(),
                pending: Vec::new(),
                warnings: Vec::new(),
                troubles: Vec::new(),
                ..report::status(&sight, scope.name(), now().wall)
            };
            status::encode_reply(&report, &Conditions::default())
                .map_err(|error| Status::internal(error.to_string()))
        })
        .await
    }

    async fn cib(&self, request: Request<wire::CibRequest>) -> Reply<wire::CibReply> {
        let (scope, mut sight, request) = self.open(request).await?;
        // Without quorum, the member's own uncommitted results would be added to the filtered CIB.
        let request = wire::CibRequest {
            without_history: request.without_history || !sight.quorum,
            ..request
        };
        run_blocking(move || {
            sight.state.cib = Arc::new(scope.visible(&sight.state));
            cib::reply(&sight, &request, &Access::ANONYMOUS, scope.name().to_string())
                .map(Response::new)
        })
        .await
    }

    async fn change(&self, request: Request<wire::ChangeRequest>) -> Reply<wire::ChangeReply> {
        let format = ReplyFormat::for_request(&request);
        let (scope, sight, request) = self.open(request).await?;
        let mut change = Change::decode(&request.change).map_err(decode_error)?;
        if !scope.may_change(&mut change, &sight.state) {
            return denied();
        }
        Access::ANONYMOUS.change(&self.inputs, &mut change).await?;
        self.submit(format, Ask::Change(change)).await
    }

    async fn set_private(
        &self,
        request: Request<wire::SetPrivateRequest>,
    ) -> Reply<wire::ChangeReply> {
        let format = ReplyFormat::for_request(&request);
        let (scope, sight, wire::SetPrivateRequest { node, name, value }) =
            self.open(request).await?;
        let (node, value) = (node.as_str().into(), NewValue::decode(&value).map_err(decode_error)?);
        if !scope.may_set(&node, &name, &sight.state) {
            return denied();
        }
        self.submit(format, Ask::Private { node, name: name.into(), value }).await
    }

    async fn set_delayed(
        &self,
        request: Request<wire::SetDelayedRequest>,
    ) -> Reply<wire::ChangeReply> {
        let format = ReplyFormat::for_request(&request);
        let (scope, sight, request) = self.open(request).await?;
        let (node, delay) = (request.node.as_str().into(), Duration::from_millis(request.delay_ms));
        let delays_promotions = request.name.starts_with("master-") && !delay.is_zero();
        if !scope.may_set(&node, &request.name, &sight.state)
            || delay > DELAY_MAX
            || delays_promotions
            || ["standby", "maintenance"].contains(&request.name.as_str())
        {
            return denied();
        }
        let write = Some((node, NewValue::decode(&request.value).map_err(decode_error)?));
        self.submit(
            format,
            Ask::Dampened(Dampening {
                name: request.name.into(),
                delay,
                sets_delay: request.sets_delay,
                write,
            }),
        )
        .await
    }

    async fn private(&self, request: Request<wire::PrivateRequest>) -> Reply<wire::PrivateReply> {
        let (scope, sight, _) = self.open(request).await?;
        let mut reply = attributes::reply(&sight.state);
        reply
            .attributes
            .retain(|it| scope.may_set(&it.node.as_str().into(), &it.name, &sight.state));
        reply.waiting.retain(|it| !rota_cib::secret::is_secret(&it.name));
        Ok(Response::new(reply))
    }

    type HistoryStream = history::Records;

    async fn history(&self, _: Request<wire::HistoryRequest>) -> Reply<Self::HistoryStream> {
        denied()
    }

    async fn wait_idle(&self, _: Request<wire::WaitRequest>) -> Reply<wire::WaitReply> {
        denied()
    }

    async fn fence(&self, _: Request<wire::FenceRequest>) -> Reply<wire::FenceReply> {
        denied()
    }

    async fn try_devices(
        &self,
        _: Request<wire::TryDevicesRequest>,
    ) -> Reply<wire::TryDevicesReply> {
        denied()
    }

    async fn token(&self, _: Request<wire::TokenRequest>) -> Reply<wire::TokenReply> {
        denied()
    }

    async fn remote_token(&self, _: Request<wire::RemoteTokenRequest>) -> Reply<wire::TokenReply> {
        denied()
    }

    async fn stop(&self, _: Request<wire::StopRequest>) -> Reply<wire::StopReply> {
        denied()
    }

    async fn remove_node(
        &self,
        _: Request<wire::RemoveNodeRequest>,
    ) -> Reply<wire::RemoveNodeReply> {
        denied()
    }

    async fn alter(&self, _: Request<wire::AlterRequest>) -> Reply<wire::AlterReply> {
        denied()
    }

    async fn agreed(&self, _: Request<wire::AgreedRequest>) -> Reply<wire::AgreedReply> {
        denied()
    }

    async fn plan_input(&self, _: Request<wire::PlanInputRequest>) -> Reply<wire::PlanInputReply> {
        denied()
    }

    async fn web_link(&self, _: Request<wire::WebLinkRequest>) -> Reply<wire::WebLinkReply> {
        denied()
    }
}
