//! The part of the admin service that the agents on remote nodes need.

mod permissions;
mod scope;

use std::sync::Arc;
use std::time::Duration;

use rota_cib::change::{Change, NewValue};
use rota_engine::entry::DampenedWrite;
use rota_engine::report::full_status;
use rota_engine::state::{ClusterState, RemoteNode};
use rota_engine::status_snapshot::StatusSnapshot;
use rota_engine::{ClientRequest, report};
use rota_host::clock::now;
use rota_protocol::entry::decode_change;
use rota_rpc::admin as wire;
use rota_rpc::admin::admin_server::Admin;
use rota_status::Status as ClusterStatus;
use tokio::sync::Semaphore;
use tonic::{Extensions, Request, Response, Status};

use self::permissions::{Denial, Permissions};
use self::scope::readable_cib;
use super::commit::{self, CommitWait};
use super::server::decode_error;
use super::{attributes, cib, history, node_ids, status};
use crate::access::UserAccess;
use crate::inputs::InputSender;
use crate::rpc::{Detail, RequestGate, run_blocking, shutting_down_error};

const RESTRICTION: &str =
    "a remote node may only read its own resources and record their state; run this on a member";

type Reply<T> = Result<Response<T>, Status>;

/// Identifies the remote node behind a request.
#[tonic::async_trait]
pub trait Authenticate: Send + Sync {
    /// Fails unless the caller is a current remote node.
    async fn identify_caller(&self, request: &Extensions) -> Result<RemoteNode, Status>;
}

/// The admin service for remote nodes, which may read filtered state and write what their agents need.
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
    ) -> Result<(RemoteNode, StatusSnapshot, T), Status> {
        let (_, extensions, request) = request.into_parts();
        let caller = self.authenticator.identify_caller(&extensions).await?;
        self.gate.wait_until_open().await;
        let snapshot =
            self.inputs.query(StatusSnapshot::capture).await.ok_or_else(shutting_down_error)?;
        Ok((caller, snapshot, request))
    }

    /// Commits a request if it is on the allow-list.
    async fn execute(
        &self,
        caller: RemoteNode,
        state: &ClusterState,
        mut request: ClientRequest,
    ) -> Reply<wire::ChangeReply> {
        if let ClientRequest::Change(change) = &mut request {
            node_ids::to_stored(change, state);
        }
        let verdict = Permissions::new(&caller, state).check_request(&mut request);
        match verdict {
            Ok(()) => {}
            Err(Denial::Administration) => return permission_denied(),
            Err(denial) => return self.deny(&caller, state, denial).await,
        }
        if let ClientRequest::Change(change) = &mut request {
            if let Change::Configure(request) = change {
                // The edits were authorized against this version, and must not revert a later change.
                let checked = state.cib.header.version;
                request.base = Some(request.base.map_or(checked, |base| base.min(checked)));
                request.author.origin = caller.node.name.0;
            }
            UserAccess::ANONYMOUS.authorize_change(&self.inputs, change).await?;
        }
        self.commit(request).await
    }

    async fn commit(&self, request: ClientRequest) -> Reply<wire::ChangeReply> {
        let _permit = self.write_permits.acquire().await.map_err(|_| shutting_down_error())?;
        let _no_reload = self.gate.begin_write()?;
        Ok(commit::encode_reply(
            commit::submit(&self.inputs, request.into(), CommitWait::Limited).await?,
        ))
    }

    /// Refuses a request, and records that for the cluster status.
    async fn deny<T>(&self, caller: &RemoteNode, state: &ClusterState, denial: Denial) -> Reply<T> {
        let node = caller.node.name.clone();
        if let Some(value) = report::with_denial(state, &node, &denial.to_string(), now().wall) {
            tracing::warn!(%node, denials = %value, "denied a request of a remote node");
            let (name, value) = (report::DENIALS_ATTRIBUTE.into(), NewValue::Set(value));
            // The request is denied even if the record cannot be committed.
            let _ = self.commit(ClientRequest::Private { node, name, value }).await;
        }
        Err(Status::permission_denied(format!("not allowed to {denial}: {RESTRICTION}")))
    }
}

fn permission_denied<T>() -> Reply<T> {
    Err(Status::permission_denied(RESTRICTION))
}

#[tonic::async_trait]
impl Admin for RestrictedAdmin {
    async fn status(&self, request: Request<wire::StatusRequest>) -> Reply<wire::StatusReply> {
        let (caller, mut snapshot, _) = self.authorize(request).await?;
        run_blocking(move || {
            snapshot.state.cib =
                Arc::new(readable_cib(&caller, &snapshot.state, &snapshot.state.cib));
            let full = full_status(&snapshot, &caller.node.name, now().wall);
            // Name what a remote node may see, so that a new field is withheld.
            let visible = ClusterStatus {
                dc: full.dc,
                quorum: full.quorum,
                fencing: full.fencing,
                term: full.term,
                view: full.view,
                nodes: full.nodes,
                remotes: full.remotes,
                resources: full.resources,
                failures: full.failures,
                keys: full.keys,
                scheduler_context: full.scheduler_context,
                ..ClusterStatus::empty(full.cluster, full.via)
            };
            status::encode_reply(&visible).map_err(|error| Status::internal(error.to_string()))
        })
        .await
    }

    async fn cib(&self, request: Request<wire::CibRequest>) -> Reply<wire::CibReply> {
        let (caller, snapshot, request) = self.authorize(request).await?;
        run_blocking(move || {
            let cib =
                readable_cib(&caller, &snapshot.state, &cib::current_cib(&snapshot, &request));
            let name = caller.node.name.to_string();
            cib::encode_reply(cib, &request, Detail::Full, &UserAccess::ANONYMOUS, name)
                .map(Response::new)
        })
        .await
    }

    async fn submit(&self, request: Request<wire::SubmitRequest>) -> Reply<wire::ChangeReply> {
        let (caller, snapshot, request) = self.authorize(request).await?;
        let request = ClientRequest::decode(&request.request).map_err(decode_error)?;
        self.execute(caller, &snapshot.state, request).await
    }

    async fn change(&self, request: Request<wire::ChangeRequest>) -> Reply<wire::ChangeReply> {
        let (caller, snapshot, request) = self.authorize(request).await?;
        let change = decode_change(&request.change).map_err(decode_error)?;
        self.execute(caller, &snapshot.state, ClientRequest::Change(change)).await
    }

    async fn set_private(
        &self,
        request: Request<wire::SetPrivateRequest>,
    ) -> Reply<wire::ChangeReply> {
        let (caller, snapshot, wire::SetPrivateRequest { node, name, value }) =
            self.authorize(request).await?;
        let (node, value) = (node.as_str().into(), NewValue::decode(&value).map_err(decode_error)?);
        let request = ClientRequest::Private { node, name: name.into(), value };
        self.execute(caller, &snapshot.state, request).await
    }

    async fn set_delayed(
        &self,
        request: Request<wire::SetDelayedRequest>,
    ) -> Reply<wire::ChangeReply> {
        let (caller, snapshot, request) = self.authorize(request).await?;
        let write = match request.node.as_str() {
            "" => None,
            node => Some((node.into(), NewValue::decode(&request.value).map_err(decode_error)?)),
        };
        let (name, delay) = (request.name.into(), Duration::from_millis(request.delay_ms));
        let write = DampenedWrite { name, delay, sets_delay: request.sets_delay, write };
        self.execute(caller, &snapshot.state, ClientRequest::Dampened(write)).await
    }

    async fn private(&self, request: Request<wire::PrivateRequest>) -> Reply<wire::PrivateReply> {
        let (caller, snapshot, _) = self.authorize(request).await?;
        run_blocking(move || {
            let mut reply = attributes::private_attributes_reply(&snapshot.state);
            let permissions = Permissions::new(&caller, &snapshot.state);
            reply.attributes.retain(|it| {
                it.node == caller.node.name.as_str()
                    || permissions.check_attribute(&it.node.as_str().into(), &it.name).is_ok()
            });
            reply.waiting.retain(|it| !rota_cib::secret::is_secret(&it.name));
            Ok(Response::new(reply))
        })
        .await
    }

    type HistoryStream = history::RecordStream;

    async fn history(&self, _: Request<wire::HistoryRequest>) -> Reply<Self::HistoryStream> {
        permission_denied()
    }

    async fn wait_idle(&self, _: Request<wire::WaitRequest>) -> Reply<wire::WaitReply> {
        permission_denied()
    }

    async fn fence(&self, request: Request<wire::FenceRequest>) -> Reply<wire::FenceReply> {
        let (caller, snapshot, request) = self.authorize(request).await?;
        self.deny(&caller, &snapshot.state, Denial::Fence(request.node.into())).await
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
