//! The calls with which the clients of release 0.4.0 make their requests. Each one converts its message to a
//! [`ClientRequest`] and continues as `Submit` does.

use std::sync::Arc;
use std::time::Duration;

use rota_cib::change::NewValue;
use rota_engine::ClientRequest;
use rota_protocol::api_token::{ApiTokenChange, NewApiToken};
use rota_protocol::cluster_settings::{ClusterSetting, LinkMode};
use rota_protocol::command::CommandReport;
use rota_protocol::entry::{ConfirmStopped, DampenedWrite, decode_change};
use rota_protocol::links::LinkChangeRequest;
use rota_protocol::quorum_device::NewDeviceStore;
use rota_protocol::rolling::RollingUpdate;
use rota_protocol::ticket::TicketUpdate;
use rota_rpc::admin as wire;
use rota_rpc::admin::add_quorum_device_request::Store;
use rota_rpc::admin::alter_request::What;
use rota_rpc::admin::commands_server::{Commands, CommandsServer};
use rota_rpc::admin::quorum_devices_server::{QuorumDevices, QuorumDevicesServer};
use rota_rpc::admin::rolling_server::{Rolling, RollingServer};
use rota_rpc::admin::tickets_server::{Tickets, TicketsServer};
use rota_types::Text;
use tonic::transport::server::Router;
use tonic::{Request, Response, Status};

use super::requests::SubmitResult;
use super::{AdminService, decode_error};

type Reply<T> = Result<Response<T>, Status>;

/// Adds the services that only release 0.4.0 calls.
pub(super) fn add_services(router: Router, service: &Arc<AdminService>) -> Router {
    router
        .add_service(CommandsServer::from_arc(Arc::clone(service)))
        .add_service(QuorumDevicesServer::from_arc(Arc::clone(service)))
        .add_service(RollingServer::from_arc(Arc::clone(service)))
        .add_service(TicketsServer::from_arc(Arc::clone(service)))
}

async fn submit<T: Sync>(
    service: &AdminService,
    call: Request<T>,
    convert: impl FnOnce(T) -> Result<ClientRequest, Status>,
) -> SubmitResult {
    let (caller, message) = service.accept(call).await?;
    service.execute(&caller, convert(message)?).await
}

/// Whether a request succeeded, and its output or the reason for its refusal.
fn done_and_message(reply: Response<wire::ChangeReply>) -> (bool, String) {
    let wire::ChangeReply { refused, output, .. } = reply.into_inner();
    if refused.is_empty() { (true, output) } else { (false, refused) }
}

/// The output of a request whose reply has no field for a refusal.
fn output(reply: Response<wire::ChangeReply>) -> Result<String, Status> {
    match done_and_message(reply) {
        (true, output) => Ok(output),
        (false, reason) => Err(Status::failed_precondition(reason)),
    }
}

pub(super) async fn change(
    service: &AdminService,
    call: Request<wire::ChangeRequest>,
) -> SubmitResult {
    submit(service, call, |it| {
        decode_change(&it.change).map(ClientRequest::Change).map_err(decode_error)
    })
    .await
}

pub(super) async fn set_private(
    service: &AdminService,
    call: Request<wire::SetPrivateRequest>,
) -> SubmitResult {
    submit(service, call, |it| {
        let value = NewValue::decode(&it.value).map_err(decode_error)?;
        Ok(ClientRequest::Private { node: it.node.as_str().into(), name: it.name.into(), value })
    })
    .await
}

pub(super) async fn set_delayed(
    service: &AdminService,
    call: Request<wire::SetDelayedRequest>,
) -> SubmitResult {
    submit(service, call, |it| {
        let write = match it.node.as_str() {
            "" => None,
            node => Some((node.into(), NewValue::decode(&it.value).map_err(decode_error)?)),
        };
        let (name, delay) = (it.name.into(), Duration::from_millis(it.delay_ms));
        Ok(ClientRequest::Dampened(DampenedWrite { name, delay, sets_delay: it.sets_delay, write }))
    })
    .await
}

pub(super) async fn fence(
    service: &AdminService,
    call: Request<wire::FenceRequest>,
) -> Reply<wire::FenceReply> {
    let (mut caller, it) = service.accept(call).await?;
    caller.fence_timeout = Duration::from_millis(it.timeout_ms);
    let request = ClientRequest::from_fence_action(it.node.as_str().into(), &it.action)
        .map_err(Status::invalid_argument)?;
    let (done, message) = done_and_message(service.execute(&caller, request).await?);
    Ok(Response::new(wire::FenceReply { done, message }))
}

pub(super) async fn token(
    service: &AdminService,
    call: Request<wire::TokenRequest>,
) -> Reply<wire::TokenReply> {
    let reply = submit(service, call, |it| {
        Ok(ClientRequest::CreateJoinToken(Duration::from_secs(it.valid_seconds)))
    });
    Ok(Response::new(wire::TokenReply { join_line: output(reply.await?)? }))
}

pub(super) async fn remote_token(
    service: &AdminService,
    call: Request<wire::RemoteTokenRequest>,
) -> Reply<wire::TokenReply> {
    let reply = submit(service, call, |it| {
        let lifetime = Duration::from_secs(it.valid_seconds);
        Ok(ClientRequest::CreateRemoteToken(it.node.as_str().into(), lifetime))
    });
    Ok(Response::new(wire::TokenReply { join_line: output(reply.await?)? }))
}

pub(super) async fn stop(
    service: &AdminService,
    call: Request<wire::StopRequest>,
) -> Reply<wire::StopReply> {
    let (stopped, message) =
        done_and_message(submit(service, call, |_| Ok(ClientRequest::Leave)).await?);
    Ok(Response::new(wire::StopReply { stopped, message }))
}

pub(super) async fn remove_node(
    service: &AdminService,
    call: Request<wire::RemoveNodeRequest>,
) -> Reply<wire::RemoveNodeReply> {
    let reply = submit(service, call, |it| {
        Ok(ClientRequest::Remove { node: it.node.as_str().into(), keys: None })
    });
    let (done, message) = done_and_message(reply.await?);
    Ok(Response::new(wire::RemoveNodeReply { done, message }))
}

pub(super) async fn alter(
    service: &AdminService,
    call: Request<wire::AlterRequest>,
) -> Reply<wire::AlterReply> {
    let reply = submit(service, call, |it| parse_alter(it).map_err(Status::invalid_argument));
    let (done, message) = done_and_message(reply.await?);
    Ok(Response::new(wire::AlterReply { done, message }))
}

fn parse_alter(request: wire::AlterRequest) -> Result<ClientRequest, String> {
    Ok(match request.what.ok_or("the request names no setting")? {
        What::Keys(_) => ClientRequest::RotateKeys,
        What::Link(it) => ClientRequest::Links(LinkChangeRequest::parse(it.link, it.addresses)?),
        What::Timing(it) => {
            ClientRequest::DetectionTime(it.lost_after_ms.map(Duration::from_millis))
        }
        What::Finalize(_) => ClientRequest::Finalize,
        What::Name(name) => ClientRequest::ChangeSetting(ClusterSetting::Name(name.into())),
        What::Priority(it) => {
            ClientRequest::ChangeSetting(ClusterSetting::link_priority(it.link, it.priority)?)
        }
        What::LinkMode(name) => match LinkMode::from_name(&name) {
            Some(mode) => ClientRequest::ChangeSetting(ClusterSetting::LinkMode(mode)),
            None => return Err(format!("there is no link_mode {name:?}")),
        },
    })
}

pub(super) async fn confirm_stopped(
    service: &AdminService,
    call: Request<wire::ConfirmStoppedRequest>,
) -> SubmitResult {
    submit(service, call, |it| {
        let (resource, node) = (it.resource.into(), it.node.as_str().into());
        Ok(ClientRequest::ConfirmStopped(ConfirmStopped { resource, node, by: Text::default() }))
    })
    .await
}

pub(super) async fn create_api_token(
    service: &AdminService,
    call: Request<wire::CreateApiTokenRequest>,
) -> Reply<wire::CreateApiTokenReply> {
    let reply = submit(service, call, |it| {
        let wire::CreateApiTokenRequest { name, user, valid_seconds, read_only } = it;
        Ok(ClientRequest::CreateApiToken(NewApiToken { name, user, valid_seconds, read_only }))
    });
    Ok(Response::new(wire::CreateApiTokenReply { secret: output(reply.await?)? }))
}

pub(super) async fn revoke_api_token(
    service: &AdminService,
    call: Request<wire::RevokeApiTokenRequest>,
) -> Reply<wire::RevokeApiTokenReply> {
    let reply = submit(service, call, |it| {
        Ok(ClientRequest::ApiToken(ApiTokenChange::Revoke(it.name.into())))
    });
    output(reply.await?).map(|_| Response::new(wire::RevokeApiTokenReply {}))
}

#[tonic::async_trait]
impl Commands for AdminService {
    async fn record(
        &self,
        call: Request<wire::RecordCommandRequest>,
    ) -> Reply<wire::RecordCommandReply> {
        let reply = submit(self, call, |it| {
            let wire::RecordCommandRequest { id, arguments, exit_code, error, token, client } = it;
            let exit_code = exit_code.map(|code| u8::try_from(code).unwrap_or(u8::MAX));
            let report = CommandReport { id, arguments, exit_code, error, token, client };
            Ok(ClientRequest::ReportCommand(Box::new(report)))
        });
        reply.await.map(|_| Response::new(wire::RecordCommandReply {}))
    }
}

#[tonic::async_trait]
impl QuorumDevices for AdminService {
    async fn add(&self, call: Request<wire::AddQuorumDeviceRequest>) -> SubmitResult {
        submit(self, call, |it| {
            Ok(ClientRequest::AddQuorumDevice(match it.store {
                Some(Store::Disk(path)) => NewDeviceStore::Disk(path),
                Some(Store::ArbiterToken(token)) => NewDeviceStore::ArbiterToken(token),
                None => return Err(Status::invalid_argument("name a disk or an arbiter")),
            }))
        })
        .await
    }

    async fn remove(&self, call: Request<wire::RemoveQuorumDeviceRequest>) -> SubmitResult {
        submit(self, call, |_| Ok(ClientRequest::QuorumDevice(None))).await
    }
}

#[tonic::async_trait]
impl Rolling for AdminService {
    async fn update(&self, call: Request<wire::RollingUpdateRequest>) -> SubmitResult {
        submit(self, call, |it| {
            let update = RollingUpdate::decode(&it.update)
                .map_err(|error| Status::invalid_argument(error.to_string()))?;
            Ok(ClientRequest::Rolling(Box::new(update)))
        })
        .await
    }
}

#[tonic::async_trait]
impl Tickets for AdminService {
    async fn update(&self, call: Request<wire::TicketUpdateRequest>) -> SubmitResult {
        submit(self, call, |it| {
            TicketUpdate::decode(&it.update).map(ClientRequest::Ticket).map_err(decode_error)
        })
        .await
    }
}
