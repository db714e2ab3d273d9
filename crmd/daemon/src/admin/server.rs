//! The gRPC service for the command line, on a Unix socket.

mod api_tokens;
mod commands;
mod disks;
mod health;
mod instances;
mod join_tokens;
mod quorum_devices;
mod release_0_4;
mod requests;

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use rota_cib::codec::DecodeError;
use rota_engine::ClientRequest;
use rota_engine::status_snapshot::StatusSnapshot;
use rota_rpc::admin::admin_server::{Admin, AdminServer};
use rota_rpc::admin::api_tokens_server::ApiTokensServer;
use rota_rpc::admin::disks_server::DisksServer;
use rota_rpc::admin::health_server::HealthServer;
use rota_rpc::admin::instances_server::InstancesServer;
use rota_rpc::admin::{
    AgreedReply, AgreedRequest, AlterReply, AlterRequest, ChangeReply, ChangeRequest, CibReply,
    CibRequest, FenceReply, FenceRequest, HistoryRequest, PlanInputReply, PlanInputRequest,
    PrivateReply, PrivateRequest, RemoteTokenRequest, RemoveNodeReply, RemoveNodeRequest,
    SetDelayedRequest, SetPrivateRequest, StatusReply, StatusRequest, StopReply, StopRequest,
    SubmitRequest, TokenReply, TokenRequest, TryDevicesReply, TryDevicesRequest, WaitReply,
    WaitRequest, WebLinkReply, WebLinkRequest,
};
use rota_rpc::storage::storage_server::StorageServer;
use rota_settings::Settings;
use tokio_stream::wrappers::UnixListenerStream;
use tonic::transport::Server;
use tonic::{Request, Response, Status};

use crate::access::user::{self, ADMIN_GROUP, User};
use crate::access::{RequiredPermission, UserAccess};
use crate::admin::restore::RestoreService;
use crate::admin::status::{self, StatusReporter};
use crate::admin::web::WebServer;
use crate::admin::{attributes, cib, cluster, history, node_ids};
use crate::fencing::reachability::DeviceChecker;
use crate::inputs::InputSender;
use crate::peer::keys::KeyManager;
use crate::rpc::{Detail, RequestGate, run_blocking, shutting_down_error};
use crate::scheduler_inputs::SchedulerInputStore;
use crate::storage::saved_configs::SavedConfigurations;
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
    let disks = DisksServer::from_arc(Arc::clone(&service));
    let api_tokens = ApiTokensServer::from_arc(Arc::clone(&service));
    let health = HealthServer::from_arc(Arc::clone(&service));
    let instances = InstancesServer::from_arc(Arc::clone(&service));
    let admin = AdminServer::from_arc(Arc::clone(&service))
        .max_decoding_message_size(MESSAGE_MAX)
        .max_encoding_message_size(MESSAGE_MAX);
    tokio::spawn(async move {
        let server = Server::builder()
            .add_service(admin)
            .add_service(storage)
            .add_service(api_tokens)
            .add_service(health)
            .add_service(instances)
            .add_service(disks);
        let server = release_0_4::add_services(server, &service);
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
}

pub(super) fn decode_error(error: DecodeError) -> Status {
    Status::invalid_argument(format!(
        "could not decode the request ({error}); are rota and rotad the same version?"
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

    async fn submit(
        &self,
        request: Request<SubmitRequest>,
    ) -> Result<Response<ChangeReply>, Status> {
        let (mut caller, body) = self.accept(request).await?;
        caller.fence_timeout = Duration::from_millis(body.fence_timeout_ms);
        self.execute(&caller, ClientRequest::decode(&body.request).map_err(decode_error)?).await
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

    async fn try_devices(
        &self,
        request: Request<TryDevicesRequest>,
    ) -> Result<Response<TryDevicesReply>, Status> {
        self.authorize(&request, RequiredPermission::Administer).await?;
        self.handlers.checker.handle_request(request.into_inner()).await.map(Response::new)
    }

    async fn agreed(
        &self,
        request: Request<AgreedRequest>,
    ) -> Result<Response<AgreedReply>, Status> {
        self.authorize(&request, RequiredPermission::ReadAll).await?;
        let local = self.settings.timing.detection_time();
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

    async fn change(
        &self,
        request: Request<ChangeRequest>,
    ) -> Result<Response<ChangeReply>, Status> {
        release_0_4::change(self, request).await
    }

    async fn set_private(
        &self,
        request: Request<SetPrivateRequest>,
    ) -> Result<Response<ChangeReply>, Status> {
        release_0_4::set_private(self, request).await
    }

    async fn set_delayed(
        &self,
        request: Request<SetDelayedRequest>,
    ) -> Result<Response<ChangeReply>, Status> {
        release_0_4::set_delayed(self, request).await
    }

    async fn fence(&self, request: Request<FenceRequest>) -> Result<Response<FenceReply>, Status> {
        release_0_4::fence(self, request).await
    }

    async fn token(&self, request: Request<TokenRequest>) -> Result<Response<TokenReply>, Status> {
        release_0_4::token(self, request).await
    }

    async fn remote_token(
        &self,
        request: Request<RemoteTokenRequest>,
    ) -> Result<Response<TokenReply>, Status> {
        release_0_4::remote_token(self, request).await
    }

    async fn stop(&self, request: Request<StopRequest>) -> Result<Response<StopReply>, Status> {
        release_0_4::stop(self, request).await
    }

    async fn remove_node(
        &self,
        request: Request<RemoveNodeRequest>,
    ) -> Result<Response<RemoveNodeReply>, Status> {
        release_0_4::remove_node(self, request).await
    }

    async fn alter(&self, request: Request<AlterRequest>) -> Result<Response<AlterReply>, Status> {
        release_0_4::alter(self, request).await
    }
}
