//! The gRPC service for the command line, on a Unix socket.

mod api_tokens;
mod commands;
mod disks;
mod health;
mod instances;
mod quorum_devices;
mod rolling;
mod tickets;

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use rota_cib::change::NewValue;
use rota_cib::codec::DecodeError;
use rota_fencing::FenceGoal;
use rota_ids::{NodeName, WallTime};
use rota_node::entry::DampenedWrite;
use rota_node::remotes::RemoteEvent;
use rota_node::status_snapshot::StatusSnapshot;
use rota_node::{ClientRequest, ExtendedRequest};
use rota_protocol::entry::decode_change;
use rota_settings::{JoinToken, Settings, secret_digest};
use rota_wire::admin::admin_server::{Admin, AdminServer};
use rota_wire::admin::api_tokens_server::ApiTokensServer;
use rota_wire::admin::commands_server::CommandsServer;
use rota_wire::admin::disks_server::DisksServer;
use rota_wire::admin::health_server::HealthServer;
use rota_wire::admin::instances_server::InstancesServer;
use rota_wire::admin::quorum_devices_server::QuorumDevicesServer;
use rota_wire::admin::rolling_server::RollingServer;
use rota_wire::admin::tickets_server::TicketsServer;
use rota_wire::admin::{
    AgreedReply, AgreedRequest, AlterReply, AlterRequest, ChangeReply, ChangeRequest, CibReply,
    CibRequest, FenceReply, FenceRequest, HistoryRequest, PlanInputReply, PlanInputRequest,
    PrivateReply, PrivateRequest, RemoteTokenRequest, RemoveNodeReply, RemoveNodeRequest,
    SetDelayedRequest, SetPrivateRequest, StatusReply, StatusRequest, StopReply, StopRequest,
    TokenReply, TokenRequest, TryDevicesReply, TryDevicesRequest, WaitReply, WaitRequest,
    WebLinkReply, WebLinkRequest,
};
use rota_wire::storage::storage_server::StorageServer;
use tokio_stream::wrappers::UnixListenerStream;
use tonic::transport::Server;
use tonic::{Request, Response, Status};

use crate::access::user::{self, ADMIN_GROUP, User};
use crate::access::{RequiredPermission, UserAccess};
use crate::admin::commit::{self, CommitWait};
use crate::admin::fence::{self, FenceWaiter};
use crate::admin::restore::RestoreService;
use crate::admin::status::{self, StatusReporter};
use crate::admin::web::WebServer;
use crate::admin::{attributes, cib, cluster, history, node_ids};
use crate::fencing::reachability::DeviceChecker;
use crate::inputs::{InputSender, NodeReply};
use crate::peer::keys::KeyManager;
use crate::rpc::{Detail, RequestGate, run_blocking, shutting_down_error};
use crate::scheduler_inputs::SchedulerInputStore;
use crate::storage::saved_configs::SavedConfigurations;
use rota_host::clock::now;
use rota_host::socket;

/// The maximum gRPC message size, which must fit a large CIB.
const MESSAGE_MAX: usize = 256 << 20;

/// How many requests may wait to be committed at once.
const PENDING_MAX: usize = 512;

/// The components that serve admin requests.
pub struct AdminHandlers {
    /// The event loop's input queue, which receives changes and queries.
    pub inputs: InputSender,
    /// Provides the CA certificates for join tokens.
    pub keys: Arc<KeyManager>,
    /// Builds status reports.
    pub reporter: Arc<StatusReporter>,
    /// Issues sign-in links.
    pub web: Arc<WebServer>,
    /// Checks fence devices.
    pub checker: DeviceChecker,
    /// Holds the saved scheduler inputs.
    pub scheduler_inputs: SchedulerInputStore,
    /// Holds back requests around a reload.
    pub gate: Arc<RequestGate>,
}

/// Listens on `rota.sock` in the run directory.
pub fn serve(
    settings: &Settings,
    handlers: AdminHandlers,
    saved_configs: SavedConfigurations,
) -> Result<()> {
    let storage =
        StorageServer::new(RestoreService { inputs: handlers.inputs.clone(), saved_configs });
    let group = nix::unistd::Group::from_name(ADMIN_GROUP).ok().flatten();
    let listener = socket::listen(&settings.run_dir.join("rota.sock"), group.as_ref())?;
    let service = AdminService {
        handlers,
        settings: settings.clone(),
        admin_gid: group.map(|group| group.gid.as_raw()),
        request_permits: tokio::sync::Semaphore::new(PENDING_MAX),
    };
    let service = Arc::new(service);
    let commands = CommandsServer::from_arc(Arc::clone(&service));
    let disks = DisksServer::from_arc(Arc::clone(&service));
    let api_tokens = ApiTokensServer::from_arc(Arc::clone(&service));
    let health = HealthServer::from_arc(Arc::clone(&service));
    let tickets = TicketsServer::from_arc(Arc::clone(&service));
    let rolling = RollingServer::from_arc(Arc::clone(&service));
    let instances = InstancesServer::from_arc(Arc::clone(&service));
    let quorum_devices = QuorumDevicesServer::from_arc(Arc::clone(&service));
    let service = AdminServer::from_arc(service)
        .max_decoding_message_size(MESSAGE_MAX)
        .max_encoding_message_size(MESSAGE_MAX);
    tokio::spawn(async move {
        let server = Server::builder()
            .add_service(service)
            .add_service(storage)
            .add_service(api_tokens)
            .add_service(tickets)
            .add_service(health)
            .add_service(rolling)
            .add_service(instances)
            .add_service(quorum_devices)
            .add_service(commands)
            .add_service(disks);
        if let Err(error) = server.serve_with_incoming(UnixListenerStream::new(listener)).await {
            tracing::error!(?error, "the admin socket failed");
        }
    });
    Ok(())
}

struct AdminService {
    handlers: AdminHandlers,
    settings: Settings,
    admin_gid: Option<u32>,
    request_permits: tokio::sync::Semaphore,
}

impl AdminService {
    fn inputs(&self) -> &InputSender {
        &self.handlers.inputs
    }

    /// Authenticates the client and checks its permission.
    async fn authorize<T: Sync>(
        &self,
        request: &Request<T>,
        permission: RequiredPermission,
    ) -> Result<(User, UserAccess), Status> {
        let user = user::authenticate(request, self.admin_gid)?.resolve_names().await;
        self.handlers.gate.wait_until_open().await;
        let access =
            UserAccess::for_user(self.inputs(), &user).await.ok_or_else(shutting_down_error)?;
        access.require(self.inputs(), permission).await?;
        Ok((user, access))
    }

    async fn submit_with_timeout(
        &self,
        client_request: impl Into<ExtendedRequest>,
    ) -> Result<NodeReply, Status> {
        self.submit(client_request, CommitWait::Limited).await
    }

    async fn issue_token(
        &self,
        user: &User,
        build_request: impl FnOnce([u8; 32]) -> ClientRequest,
    ) -> Result<Response<TokenReply>, Status> {
        let internal = |error: rota_settings::Error| Status::internal(error.to_string());
        let mut token =
            JoinToken::new(Vec::new(), self.handlers.keys.ca_certificates()).map_err(internal)?;
        if let (false, reason) = cluster::success_and_reason(
            self.submit_with_timeout(user.request(build_request(secret_digest(&token.secret))))
                .await?,
        ) {
            return Err(Status::failed_precondition(reason));
        }
        // Read the addresses after the token is committed: a new cluster has no node list before that.
        let me = self.settings.node_id;
        let addresses = self.inputs().query(move |node| cluster::join_addresses(node, me));
        token.addresses = addresses.await.ok_or_else(shutting_down_error)?;
        Ok(Response::new(TokenReply { join_line: token.encode().map_err(internal)? }))
    }

    async fn submit(
        &self,
        client_request: impl Into<ExtendedRequest>,
        wait: CommitWait,
    ) -> Result<NodeReply, Status> {
        let _no_reload = self.handlers.gate.begin_write()?;
        // Cap the pending requests, which would otherwise accumulate while there is no quorum.
        let Ok(_permit) = self.request_permits.try_acquire() else {
            return Err(Status::resource_exhausted(format!(
                "{PENDING_MAX} requests are already waiting for the cluster; see 'rota status'"
            )));
        };
        commit::submit(self.inputs(), client_request.into(), wait).await
    }
}

pub(super) fn decode_error(error: DecodeError) -> Status {
    Status::invalid_argument(format!(
        "could not decode the change ({error}); are rota and rotad the same version?"
    ))
}

#[tonic::async_trait]
impl Admin for AdminService {
    async fn status(
        &self,
        request: Request<StatusRequest>,
    ) -> Result<Response<StatusReply>, Status> {
        let (_, access) = self.authorize(&request, RequiredPermission::PerElement).await?;
        let (all_links, detail) = (request.get_ref().all_links, Detail::for_request(&request));
        self.handlers.reporter.render(access, all_links, detail, status::encode_reply).await
    }

    async fn cib(&self, request: Request<CibRequest>) -> Result<Response<CibReply>, Status> {
        let (_, access) = self.authorize(&request, RequiredPermission::PerElement).await?;
        let detail = Detail::for_request(&request);
        let (request, local_node) = (request.into_inner(), self.settings.node.clone());
        let snapshot =
            self.inputs().query(StatusSnapshot::capture).await.ok_or_else(shutting_down_error)?;
        run_blocking(move || {
            let cib = cib::current_cib(&snapshot, &request);
            cib::encode_reply(cib, &request, detail, &access, local_node)
        })
        .await
        .map(Response::new)
    }

    async fn change(
        &self,
        request: Request<ChangeRequest>,
    ) -> Result<Response<ChangeReply>, Status> {
        let (user, access) = self.authorize(&request, RequiredPermission::PerElement).await?;
        let wait = CommitWait::from_request(&request);
        let is_tool = request.metadata().contains_key(rota_protocol::command::TOOL_KEY);
        let mut change = decode_change(&request.into_inner().change).map_err(decode_error)?;
        user.set_change_author(&mut change, &self.settings.node);
        let translated = self.inputs().query(move |node| {
            node_ids::to_stored(&mut change, node.state());
            (change, Arc::clone(&node.state().cib))
        });
        let (mut change, cib) = translated.await.ok_or_else(shutting_down_error)?;
        access.authorize_change_of(cib, self.inputs(), &mut change).await?;
        let attribute = |change| user.request(ClientRequest::Change(change));
        let request = match is_tool {
            // An agent that calls a tool would wait for a validation that is queued behind its own action.
            true => ExtendedRequest::FromTool(Box::new(attribute(change))),
            false => commit::with_validation(self.inputs(), change, attribute).await?,
        };
        Ok(commit::encode_reply(self.submit(request, wait).await?))
    }

    async fn set_private(
        &self,
        request: Request<SetPrivateRequest>,
    ) -> Result<Response<ChangeReply>, Status> {
        self.authorize(&request, RequiredPermission::Administer).await?;
        let SetPrivateRequest { node, name, value } = request.into_inner();
        let value = NewValue::decode(&value).map_err(decode_error)?;
        let node = NodeName::from(node.as_str());
        let client_request = ClientRequest::Private { node, name: name.into(), value };
        Ok(commit::encode_reply(self.submit_with_timeout(client_request).await?))
    }

    async fn set_delayed(
        &self,
        request: Request<SetDelayedRequest>,
    ) -> Result<Response<ChangeReply>, Status> {
        let (user, _) = self.authorize(&request, RequiredPermission::Administer).await?;
        let request = request.into_inner();
        let write = match request.node.as_str() {
            "" => None,
            node => Some((node.into(), NewValue::decode(&request.value).map_err(decode_error)?)),
        };
        let client_request = ClientRequest::Dampened(DampenedWrite {
            name: request.name.into(),
            delay: Duration::from_millis(request.delay_ms),
            sets_delay: request.sets_delay,
            write,
        });
        Ok(commit::encode_reply(self.submit_with_timeout(user.request(client_request)).await?))
    }

    async fn private(
        &self,
        request: Request<PrivateRequest>,
    ) -> Result<Response<PrivateReply>, Status> {
        self.authorize(&request, RequiredPermission::ReadAll).await?;
        let state = self
            .inputs()
            .query(|node| node.readable_state())
            .await
            .ok_or_else(shutting_down_error)?;
        Ok(Response::new(attributes::private_attributes_reply(&state)))
    }

    async fn wait_idle(
        &self,
        request: Request<WaitRequest>,
    ) -> Result<Response<WaitReply>, Status> {
        self.authorize(&request, RequiredPermission::PerElement).await?;
        let timeout = Duration::from_millis(request.into_inner().timeout_ms);
        let reply = match tokio::time::timeout(
            timeout,
            self.inputs().submit(ClientRequest::WaitIdle),
        )
        .await
        {
            // The node refused to wait. Replying "idle" would make clients drop temporary constraints early.
            Ok(Some(Err(reason))) => {
                return Err(Status::resource_exhausted(reason.to_string()));
            }
            Ok(Some(_)) => WaitReply { idle: true, pending: String::new() },
            Ok(None) => return Err(shutting_down_error()),
            Err(_) => {
                let pending = self
                    .inputs()
                    .query(|node| node.pending_action_lines())
                    .await
                    .ok_or_else(shutting_down_error)?;
                WaitReply { idle: false, pending: pending.join(", ") }
            }
        };
        Ok(Response::new(reply))
    }

    async fn fence(&self, request: Request<FenceRequest>) -> Result<Response<FenceReply>, Status> {
        let (user, _) = self.authorize(&request, RequiredPermission::Administer).await?;
        let requester = user.author();
        let FenceRequest { node, action, timeout_ms } = request.into_inner();
        let node = fence::resolve_node_name(self.inputs(), node).await?;
        let target = node.clone();
        let client_request = match action.as_str() {
            "confirm" => {
                fence::check_confirmation_loses_nothing(self.inputs(), &target).await?;
                ClientRequest::Confirm { target, by: requester }
            }
            "unblock" => ClientRequest::Confirm { target, by: requester },
            "cancel" => ClientRequest::TakeBack { target, by: requester },
            "off" => ClientRequest::Fence { target, wish: FenceGoal::Off, by: requester },
            "on" => ClientRequest::Fence { target, wish: FenceGoal::On, by: requester },
            "" | "reboot" => {
                ClientRequest::Fence { target, wish: FenceGoal::Reboot, by: requester }
            }
            other => {
                return Err(Status::invalid_argument(format!(
                    "'{other}' is not one of off, reboot, on, cancel, confirm, unblock"
                )));
            }
        };
        let waiter = match &client_request {
            ClientRequest::Fence { wish, by, .. } => Some((
                FenceWaiter::new(self.inputs(), &node, *wish).await?,
                fence::CancelOnDrop::new(self.inputs(), node, by.clone()),
            )),
            _ => None,
        };
        let (done, message) = cluster::success_and_reason(
            self.submit_with_timeout(user.request(client_request)).await?,
        );
        let reply = match waiter.filter(|_| done) {
            Some((waiter, guard)) => {
                let timeout = Duration::from_millis(timeout_ms);
                waiter.wait(self.inputs(), &self.settings.node, timeout, guard).await?
            }
            None => FenceReply { done, message },
        };
        Ok(Response::new(reply))
    }

    async fn try_devices(
        &self,
        request: Request<TryDevicesRequest>,
    ) -> Result<Response<TryDevicesReply>, Status> {
        self.authorize(&request, RequiredPermission::Administer).await?;
        self.handlers.checker.handle_request(request.into_inner()).await.map(Response::new)
    }

    async fn token(&self, request: Request<TokenRequest>) -> Result<Response<TokenReply>, Status> {
        let (user, _) = self.authorize(&request, RequiredPermission::Administer).await?;
        let valid = i64::try_from(request.into_inner().valid_seconds).unwrap_or(i64::MAX);
        let expires = WallTime(now().wall.0.saturating_add(valid));
        self.issue_token(&user, |digest| ClientRequest::Token { digest, expires }).await
    }

    async fn remote_token(
        &self,
        request: Request<RemoteTokenRequest>,
    ) -> Result<Response<TokenReply>, Status> {
        let (user, _) = self.authorize(&request, RequiredPermission::Administer).await?;
        let RemoteTokenRequest { valid_seconds: seconds, node } = request.into_inner();
        let node = cluster::await_remote_enrollment(self.inputs(), node).await?;
        self.issue_token(&user, |digest| {
            ClientRequest::Remote(RemoteEvent::TokenMade { node, digest, seconds })
        })
        .await
    }

    async fn stop(&self, request: Request<StopRequest>) -> Result<Response<StopReply>, Status> {
        let (user, _) = self.authorize(&request, RequiredPermission::Administer).await?;
        let (stopped, message) = cluster::success_and_reason(
            self.submit_with_timeout(user.request(ClientRequest::Leave)).await?,
        );
        Ok(Response::new(StopReply { stopped, message }))
    }

    async fn remove_node(
        &self,
        request: Request<RemoveNodeRequest>,
    ) -> Result<Response<RemoveNodeReply>, Status> {
        let (user, _) = self.authorize(&request, RequiredPermission::Administer).await?;
        let name = fence::resolve_node_name(self.inputs(), request.into_inner().node).await?;
        // The removed node still holds the keys, so they are rotated.
        let keys = Some(cluster::generate_keys(&self.settings.cluster)?);
        let (done, message) = cluster::success_and_reason(
            self.submit_with_timeout(user.request(ClientRequest::Remove { node: name, keys }))
                .await?,
        );
        Ok(Response::new(RemoveNodeReply { done, message }))
    }

    async fn alter(&self, request: Request<AlterRequest>) -> Result<Response<AlterReply>, Status> {
        let (user, _) = self.authorize(&request, RequiredPermission::Administer).await?;
        let mut request = request.into_inner();
        cluster::resolve_nodes(self.inputs(), &mut request).await?;
        let client_request = cluster::parse_alter_request(request, &self.settings.cluster)?;
        if client_request == ClientRequest::Finalize {
            cluster::await_comparison(self.inputs()).await;
        }
        let needs_trial = matches!(client_request, ClientRequest::Links(_));
        let (done, message) = match cluster::success_and_reason(
            self.submit_with_timeout(user.request(client_request)).await?,
        ) {
            (true, _) if needs_trial => cluster::await_link_validation(self.inputs()).await,
            reply => reply,
        };
        Ok(Response::new(AlterReply { done, message }))
    }

    async fn agreed(
        &self,
        request: Request<AgreedRequest>,
    ) -> Result<Response<AgreedReply>, Status> {
        self.authorize(&request, RequiredPermission::ReadAll).await?;
        let local = self.settings.timing.lost_after();
        let reply = self.inputs().query(move |node| cluster::cluster_settings_reply(node, local));
        reply.await.map(Response::new).ok_or_else(shutting_down_error)
    }

    type HistoryStream = history::RecordStream;

    async fn history(
        &self,
        request: Request<HistoryRequest>,
    ) -> Result<Response<Self::HistoryStream>, Status> {
        let (_, access) = self.authorize(&request, RequiredPermission::ReadAll).await?;
        let ids =
            self.inputs().query(|node| node_ids::ShownIds::new(&node.state().cib.config.nodes));
        let ids = ids.await.ok_or_else(shutting_down_error)?;
        history::stream_history(&self.handlers.web.history(), request.into_inner(), &access, ids)
            .await
            .map(Response::new)
    }

    async fn plan_input(
        &self,
        request: Request<PlanInputRequest>,
    ) -> Result<Response<PlanInputReply>, Status> {
        let (_, access) = self.authorize(&request, RequiredPermission::ReadAll).await?;
        self.handlers
            .scheduler_inputs
            .clone()
            .handle_request(request.into_inner(), access)
            .await
            .map(Response::new)
    }

    async fn web_link(
        &self,
        request: Request<WebLinkRequest>,
    ) -> Result<Response<WebLinkReply>, Status> {
        let (user, _) = self.authorize(&request, RequiredPermission::PerElement).await?;
        self.handlers.web.create_login_link(user).map(Response::new)
    }
}
