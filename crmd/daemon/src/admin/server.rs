//! The gRPC service for the command line, on a Unix socket.

mod disks;
mod instances;

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use rota_cib::change::{Change, NewValue};
use rota_cib::codec::DecodeError;
use rota_fencing::Wish;
use rota_ids::{NodeName, WallTime};
use rota_node::Ask;
use rota_node::entry::Dampening;
use rota_node::remotes::RemoteEvent;
use rota_node::sight::Sight;
use rota_settings::{JoinLine, Settings, secret_digest};
use rota_wire::admin::admin_server::{Admin, AdminServer};
use rota_wire::admin::disks_server::DisksServer;
use rota_wire::admin::instances_server::InstancesServer;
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

use crate::access::user::{self, ADMINISTRATORS, User};
use crate::access::{Access, Need};
use crate::admin::commit::{self, ReplyFormat, Wait};
use crate::admin::fence::{self, Waiter};
use crate::admin::restore::RestoreService;
use crate::admin::status::{self, Reporter};
use crate::admin::web::WebServer;
use crate::admin::{attributes, cib, cluster, history};
use crate::fencing::reachability::DeviceChecker;
use crate::inputs::{Inputs, NodeReply};
use crate::peer::keys::Keys;
use crate::plan_inputs::PlanInputs;
use crate::rpc::{RequestGate, run_blocking, shutting_down};
use crate::storage::saved::SavedConfigurations;
use rota_host::clock::now;
use rota_host::socket;

/// A CIB may be large.
const MESSAGE_MAX: usize = 256 << 20;

/// How many requests may wait to be committed at once.
const PENDING_MAX: usize = 512;

/// The components that serve admin requests.
pub struct Handlers {
    /// Receives changes and queries.
    pub inputs: Inputs,
    /// Provides the CA certificates for join tokens.
    pub keys: Arc<Keys>,
    /// Builds status reports.
    pub reporter: Arc<Reporter>,
    /// Issues sign-in links.
    pub web: Arc<WebServer>,
    /// Checks fence devices.
    pub checker: DeviceChecker,
    /// Holds the saved scheduler inputs.
    pub plans: PlanInputs,
    /// Holds back requests around a reload.
    pub gate: Arc<RequestGate>,
}

/// Listens on `rota.sock` in the run directory.
pub fn serve(settings: &Settings, handlers: Handlers, saved: SavedConfigurations) -> Result<()> {
    let storage = StorageServer::new(RestoreService { inputs: handlers.inputs.clone(), saved });
    let group = nix::unistd::Group::from_name(ADMINISTRATORS).ok().flatten();
    let listener = socket::listen(&settings.run_dir.join("rota.sock"), group.as_ref())?;
    let service = AdminService {
        handlers,
        settings: settings.clone(),
        group: group.map(|group| group.gid.as_raw()),
        pending: tokio::sync::Semaphore::new(PENDING_MAX),
    };
    let service = Arc::new(service);
    let disks = DisksServer::from_arc(Arc::clone(&service));
    let instances = InstancesServer::from_arc(Arc::clone(&service));
    let service = AdminServer::from_arc(service)
        .max_decoding_message_size(MESSAGE_MAX)
        .max_encoding_message_size(MESSAGE_MAX);
    tokio::spawn(async move {
        let server = Server::builder()
            .add_service(service)
            .add_service(storage)
            .add_service(instances)
            .add_service(disks);
        if let Err(error) = server.serve_with_incoming(UnixListenerStream::new(listener)).await {
            tracing::error!(?error, "the admin socket failed");
        }
    });
    Ok(())
}

struct AdminService {
    handlers: Handlers,
    settings: Settings,
    group: Option<u32>,
    pending: tokio::sync::Semaphore,
}

impl AdminService {
    fn inputs(&self) -> &Inputs {
        &self.handlers.inputs
    }

    /// Authenticates the client and checks its permission.
    async fn authorize<T: Sync>(
        &self,
        request: &Request<T>,
        need: Need,
    ) -> Result<(User, Access), Status> {
        let user = user::authenticate(request, self.group)?.named().await;
        self.handlers.gate.opened().await;
        let access = Access::of(self.inputs(), &user).await.ok_or_else(shutting_down)?;
        access.require(self.inputs(), need).await?;
        Ok((user, access))
    }

    async fn ask(&self, ask: Ask) -> Result<NodeReply, Status> {
        self.submit(ask, Wait::Limited).await
    }

    async fn issue_token(
        &self,
        ask: impl FnOnce([u8; 32]) -> Ask,
    ) -> Result<Response<TokenReply>, Status> {
        let internal = |error: rota_settings::Error| Status::internal(error.to_string());
        let mut line =
            JoinLine::new(Vec::new(), self.handlers.keys.authorities()).map_err(internal)?;
        if let (false, why) = cluster::outcome(self.ask(ask(secret_digest(&line.secret))).await?) {
            return Err(Status::failed_precondition(why));
        }
        // Read after the commit: a new cluster has no node list until then.
        let me = self.settings.node_id;
        let addresses = self.inputs().query(move |node| cluster::join_addresses(node, me));
        line.addresses = addresses.await.ok_or_else(shutting_down)?;
        Ok(Response::new(TokenReply { join_line: line.encode().map_err(internal)? }))
    }

    async fn submit(&self, ask: Ask, wait: Wait) -> Result<NodeReply, Status> {
        let _no_reload = self.handlers.gate.begin_write()?;
        // Without quorum, requests would accumulate without limit.
        let Ok(_permit) = self.pending.try_acquire() else {
            return Err(Status::resource_exhausted(format!(
                "{PENDING_MAX} requests are already waiting for the cluster; see 'rota status'"
            )));
        };
        commit::submit(self.inputs(), ask, wait).await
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
        let (_, access) = self.authorize(&request, Need::Part).await?;
        let all_links = request.into_inner().all_links;
        self.handlers.reporter.render(access, all_links, status::encode_reply).await
    }

    async fn cib(&self, request: Request<CibRequest>) -> Result<Response<CibReply>, Status> {
        let (_, access) = self.authorize(&request, Need::Part).await?;
        let (request, via) = (request.into_inner(), self.settings.node.clone());
        let sight = self.inputs().query(Sight::of).await.ok_or_else(shutting_down)?;
        run_blocking(move || cib::reply(&sight, &request, &access, via)).await.map(Response::new)
    }

    async fn change(
        &self,
        request: Request<ChangeRequest>,
    ) -> Result<Response<ChangeReply>, Status> {
        let format = ReplyFormat::for_request(&request);
        let (user, access) = self.authorize(&request, Need::Part).await?;
        let wait = Wait::of(&request);
        let mut change = Change::decode(&request.into_inner().change).map_err(decode_error)?;
        user.sign(&mut change, &self.settings.node);
        access.change(self.inputs(), &mut change).await?;
        Ok(format.encode(self.submit(Ask::Change(change), wait).await?))
    }

    async fn set_private(
        &self,
        request: Request<SetPrivateRequest>,
    ) -> Result<Response<ChangeReply>, Status> {
        let format = ReplyFormat::for_request(&request);
        self.authorize(&request, Need::Administer).await?;
        let SetPrivateRequest { node, name, value } = request.into_inner();
        let value = NewValue::decode(&value).map_err(decode_error)?;
        let node = NodeName::from(node.as_str());
        let ask = Ask::Private { node, name: name.into(), value };
        Ok(format.encode(self.ask(ask).await?))
    }

    async fn set_delayed(
        &self,
        request: Request<SetDelayedRequest>,
    ) -> Result<Response<ChangeReply>, Status> {
        let format = ReplyFormat::for_request(&request);
        self.authorize(&request, Need::Administer).await?;
        let request = request.into_inner();
        let write = match request.node.as_str() {
            "" => None,
            node => Some((node.into(), NewValue::decode(&request.value).map_err(decode_error)?)),
        };
        let ask = Ask::Dampened(Dampening {
            name: request.name.into(),
            delay: Duration::from_millis(request.delay_ms),
            sets_delay: request.sets_delay,
            write,
        });
        Ok(format.encode(self.ask(ask).await?))
    }

    async fn private(
        &self,
        request: Request<PrivateRequest>,
    ) -> Result<Response<PrivateReply>, Status> {
        self.authorize(&request, Need::SeeAll).await?;
        let state =
            self.inputs().query(|node| node.state().clone()).await.ok_or_else(shutting_down)?;
        Ok(Response::new(attributes::reply(&state)))
    }

    async fn wait_idle(
        &self,
        request: Request<WaitRequest>,
    ) -> Result<Response<WaitReply>, Status> {
        self.authorize(&request, Need::Part).await?;
        let timeout = Duration::from_millis(request.into_inner().timeout_ms);
        let reply = match tokio::time::timeout(timeout, self.inputs().ask(Ask::WaitIdle)).await {
            // The node did not wait. A client told "idle" would remove its temporary constraints
            // too early.
            Ok(Some(Err(why))) => {
                return Err(Status::resource_exhausted(why.to_string()));
            }
            Ok(Some(_)) => WaitReply { idle: true, pending: String::new() },
            Ok(None) => return Err(shutting_down()),
            Err(_) => {
                let pending =
                    self.inputs().query(|node| node.pending()).await.ok_or_else(shutting_down)?;
                WaitReply { idle: false, pending: pending.join(", ") }
            }
        };
        Ok(Response::new(reply))
    }

    async fn fence(&self, request: Request<FenceRequest>) -> Result<Response<FenceReply>, Status> {
        let by = self.authorize(&request, Need::Administer).await?.0.author();
        let FenceRequest { node, action, timeout_ms } = request.into_inner();
        let node = fence::target(self.inputs(), node).await?;
        let target = node.clone();
        let ask = match action.as_str() {
            "confirm" => Ask::Confirm { target, by },
            "cancel" => Ask::TakeBack { target, by },
            "off" => Ask::Fence { target, wish: Wish::Off, by },
            "on" => Ask::Fence { target, wish: Wish::On, by },
            "" | "reboot" => Ask::Fence { target, wish: Wish::Reboot, by },
            other => {
                return Err(Status::invalid_argument(format!(
                    "'{other}' is not one of off, reboot, on, cancel, confirm"
                )));
            }
        };
        let wish = match &ask {
            Ask::Fence { wish, .. } => Some(*wish),
            _ => None,
        };
        let waiter = match wish {
            Some(wish) => Some(Waiter::new(self.inputs(), &node, wish).await?),
            None => None,
        };
        let (done, message) = cluster::outcome(self.ask(ask).await?);
        let reply = match waiter.filter(|_| done) {
            Some(waiter) => {
                let timeout = Duration::from_millis(timeout_ms);
                waiter.wait(self.inputs(), &self.settings.node, timeout).await?
            }
            None => FenceReply { done, message },
        };
        Ok(Response::new(reply))
    }

    async fn try_devices(
        &self,
        request: Request<TryDevicesRequest>,
    ) -> Result<Response<TryDevicesReply>, Status> {
        self.authorize(&request, Need::Administer).await?;
        self.handlers.checker.reply(request.into_inner()).await.map(Response::new)
    }

    async fn token(&self, request: Request<TokenRequest>) -> Result<Response<TokenReply>, Status> {
        self.authorize(&request, Need::Administer).await?;
        let valid = i64::try_from(request.into_inner().valid_seconds).unwrap_or(i64::MAX);
        let expires = WallTime(now().wall.0.saturating_add(valid));
        self.issue_token(|digest| Ask::Token { digest, expires }).await
    }

    async fn remote_token(
        &self,
        request: Request<RemoteTokenRequest>,
    ) -> Result<Response<TokenReply>, Status> {
        self.authorize(&request, Need::Administer).await?;
        let RemoteTokenRequest { valid_seconds: seconds, node } = request.into_inner();
        let node = cluster::await_remote(self.inputs(), node).await?;
        self.issue_token(|digest| Ask::Remote(RemoteEvent::TokenMade { node, digest, seconds }))
            .await
    }

    async fn stop(&self, request: Request<StopRequest>) -> Result<Response<StopReply>, Status> {
        self.authorize(&request, Need::Administer).await?;
        let (stopped, message) = cluster::outcome(self.ask(Ask::Leave).await?);
        Ok(Response::new(StopReply { stopped, message }))
    }

    async fn remove_node(
        &self,
        request: Request<RemoveNodeRequest>,
    ) -> Result<Response<RemoveNodeReply>, Status> {
        self.authorize(&request, Need::Administer).await?;
        let name = fence::target(self.inputs(), request.into_inner().node).await?;
        // The removed node still holds the keys, so they are rotated.
        let keys = Some(cluster::generate_keys(&self.settings.cluster)?);
        let older = cluster::key_rotation_warning(self.inputs()).await;
        let (done, message) =
            match cluster::outcome(self.ask(Ask::Remove { node: name, keys }).await?) {
                (true, _) => (true, older),
                refused => refused,
            };
        Ok(Response::new(RemoveNodeReply { done, message }))
    }

    async fn alter(&self, request: Request<AlterRequest>) -> Result<Response<AlterReply>, Status> {
        self.authorize(&request, Need::Administer).await?;
        let mut request = request.into_inner();
        cluster::resolve_nodes(self.inputs(), &mut request).await?;
        let ask = cluster::parse(request, &self.settings.cluster)?;
        cluster::await_reports(self.inputs(), &ask).await;
        let needs_trial = matches!(ask, Ask::Links(_));
        let (done, message) = match cluster::outcome(self.ask(ask).await?) {
            (true, _) if needs_trial => cluster::await_link_trial(self.inputs()).await,
            reply => reply,
        };
        Ok(Response::new(AlterReply { done, message }))
    }

    async fn agreed(
        &self,
        request: Request<AgreedRequest>,
    ) -> Result<Response<AgreedReply>, Status> {
        self.authorize(&request, Need::SeeAll).await?;
        let local = self.settings.timing.lost_after();
        let reply = self.inputs().query(move |node| cluster::settings(node, local));
        reply.await.map(Response::new).ok_or_else(shutting_down)
    }

    type HistoryStream = history::Records;

    async fn history(
        &self,
        request: Request<HistoryRequest>,
    ) -> Result<Response<Self::HistoryStream>, Status> {
        let (_, access) = self.authorize(&request, Need::SeeAll).await?;
        history::read(&self.handlers.web.history(), request.into_inner(), &access)
            .await
            .map(Response::new)
    }

    async fn plan_input(
        &self,
        request: Request<PlanInputRequest>,
    ) -> Result<Response<PlanInputReply>, Status> {
        let (_, access) = self.authorize(&request, Need::SeeAll).await?;
        self.handlers.plans.clone().answer(request.into_inner(), access).await.map(Response::new)
    }

    async fn web_link(
        &self,
        request: Request<WebLinkRequest>,
    ) -> Result<Response<WebLinkReply>, Status> {
        let (user, _) = self.authorize(&request, Need::Part).await?;
        self.handlers.web.link(user).map(Response::new)
    }
}
