//! Makes a request with the calls of release 0.4.0, whose daemons, relays and gateways lack `Submit`.

use rota_cib::change::Change;
use rota_fencing::FenceGoal;
use rota_protocol::api_token::{ApiTokenChange, NewApiToken};
use rota_protocol::cluster_settings::ClusterSetting;
use rota_protocol::command::CommandReport;
use rota_protocol::entry::DampenedWrite;
use rota_protocol::links::LinkChangeRequest;
use rota_protocol::quorum_device::NewDeviceStore;
use rota_protocol::request::ClientRequest;
use rota_protocol::ticket::TicketUpdate;
use rota_rpc::admin as wire;
use rota_rpc::admin::add_quorum_device_request::Store;
use rota_rpc::admin::alter_request::What;
use rota_rpc::admin::api_tokens_client::ApiTokensClient;
use rota_rpc::admin::commands_client::CommandsClient;
use rota_rpc::admin::instances_client::InstancesClient;
use rota_rpc::admin::quorum_devices_client::QuorumDevicesClient;
use rota_rpc::admin::rolling_client::RollingClient;
use rota_rpc::admin::tickets_client::TicketsClient;
use rota_types::NodeName;
use tonic::metadata::MetadataMap;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::Channel;
use tonic::{Extensions, Request, Response, Status};

use super::calls::{ActingUser, Admin};
use super::requests::encode_error;
use super::{Client, is_unknown_call, millis};

type Reply = Result<Response<wire::ChangeReply>, Status>;

/// The connection and the options of the `Submit` call that has failed.
pub(super) struct Calls<'c> {
    pub client: &'c Client,
    pub metadata: MetadataMap,
    pub fence_timeout_ms: u64,
}

impl Calls<'_> {
    /// Sends the request, and converts the reply to that of `Submit`.
    pub(super) async fn send(&self, request: &ClientRequest) -> Reply {
        match request {
            ClientRequest::Change(change) => self.change(change).await,
            ClientRequest::Private { node, name, value } => {
                let (node, name) = (node.to_string(), name.to_string());
                let value = value.encode().map_err(encode_error)?;
                self.admin().set_private(wire::SetPrivateRequest { node, name, value }).await
            }
            ClientRequest::Dampened(write) => self.set_delayed(write).await,
            ClientRequest::Fence { target, goal: FenceGoal::Off, .. } => {
                self.fence(target, "off").await
            }
            ClientRequest::Fence { target, goal: FenceGoal::On, .. } => {
                self.fence(target, "on").await
            }
            ClientRequest::Fence { target, goal: FenceGoal::Reboot, .. } => {
                self.fence(target, "reboot").await
            }
            ClientRequest::CancelFencing { target, .. } => self.fence(target, "cancel").await,
            ClientRequest::Confirm { target, .. } => self.fence(target, "confirm").await,
            ClientRequest::Unblock(target) => self.fence(target, "unblock").await,
            ClientRequest::Ticket(update) => self.update_ticket(update).await,
            ClientRequest::Rolling(update) => {
                let update = update.encode().map_err(encode_error)?;
                RollingClient::new(self.channel())
                    .update(wire::RollingUpdateRequest { update })
                    .await
            }
            ClientRequest::ConfirmStopped(it) => {
                let (resource, node) = (it.resource.to_string(), it.node.to_string());
                InstancesClient::new(self.channel())
                    .confirm_stopped(wire::ConfirmStoppedRequest { resource, node })
                    .await
            }
            ClientRequest::ReportCommand(report) => self.record_command(report).await,
            ClientRequest::CreateApiToken(token) => self.create_api_token(token).await,
            ClientRequest::ApiToken(ApiTokenChange::Revoke(name)) => {
                let request = wire::RevokeApiTokenRequest { name: name.to_string() };
                ApiTokensClient::new(self.channel()).revoke(request).await?;
                reply(true, String::new())
            }
            other => self.change_cluster(other).await,
        }
    }

    /// Sends the requests that concern the cluster's nodes and settings.
    async fn change_cluster(&self, request: &ClientRequest) -> Reply {
        let mut admin = self.admin();
        match request {
            ClientRequest::CreateJoinToken(lifetime) => {
                let request = wire::TokenRequest { valid_seconds: lifetime.as_secs() };
                reply(true, admin.token(request).await?.into_inner().join_line)
            }
            ClientRequest::CreateRemoteToken(node, lifetime) => {
                let (node, valid_seconds) = (node.to_string(), lifetime.as_secs());
                let request = wire::RemoteTokenRequest { node, valid_seconds };
                reply(true, admin.remote_token(request).await?.into_inner().join_line)
            }
            ClientRequest::Leave => {
                let it = admin.stop(wire::StopRequest { now: false }).await?.into_inner();
                reply(it.stopped, it.message)
            }
            ClientRequest::Remove { node, keys: None } => {
                let request = wire::RemoveNodeRequest { node: node.to_string() };
                let it = admin.remove_node(request).await?.into_inner();
                reply(it.done, it.message)
            }
            ClientRequest::AddQuorumDevice(store) => {
                let store = Some(match store.clone() {
                    NewDeviceStore::Disk(path) => Store::Disk(path),
                    NewDeviceStore::ArbiterToken(token) => Store::ArbiterToken(token),
                });
                QuorumDevicesClient::new(self.channel())
                    .add(wire::AddQuorumDeviceRequest { store })
                    .await
            }
            ClientRequest::QuorumDevice(None) => {
                QuorumDevicesClient::new(self.channel())
                    .remove(wire::RemoveQuorumDeviceRequest {})
                    .await
            }
            other => {
                // The error of an unknown call tells the user that the daemon is too old.
                let what = Some(setting(other).ok_or_else(|| Status::unimplemented(""))?);
                let it = admin.alter(wire::AlterRequest { what }).await?.into_inner();
                reply(it.done, it.message)
            }
        }
    }

    fn admin(&self) -> Admin {
        self.client.admin.clone()
    }

    fn channel(&self) -> InterceptedService<Channel, ActingUser> {
        InterceptedService::new(self.client.channel.clone(), ActingUser(crate::host::acting_user()))
    }

    fn with_metadata<T>(&self, message: T) -> Request<T> {
        Request::from_parts(self.metadata.clone(), Extensions::new(), message)
    }

    async fn change(&self, change: &Change) -> Reply {
        let change = change.encode().map_err(encode_error)?;
        self.admin().change(self.with_metadata(wire::ChangeRequest { change })).await
    }

    async fn set_delayed(&self, dampened: &DampenedWrite) -> Reply {
        let write = dampened.write.as_ref();
        let value = write.map(|(_, value)| value.encode()).transpose();
        let request = wire::SetDelayedRequest {
            name: dampened.name.to_string(),
            delay_ms: millis(dampened.delay),
            sets_delay: dampened.sets_delay,
            node: write.map(|(node, _)| node.to_string()).unwrap_or_default(),
            value: value.map_err(encode_error)?.unwrap_or_default(),
        };
        self.admin().set_delayed(request).await
    }

    async fn fence(&self, target: &NodeName, action: &str) -> Reply {
        let (node, action) = (target.to_string(), action.to_owned());
        let request = wire::FenceRequest { node, action, timeout_ms: self.fence_timeout_ms };
        let it = self.admin().fence(request).await?.into_inner();
        reply(it.done, it.message)
    }

    /// A remote node lacks this call and sends the changes one by one, so that its gateway refuses them and records the
    /// attempt.
    async fn update_ticket(&self, update: &TicketUpdate) -> Reply {
        let request = wire::TicketUpdateRequest { update: update.encode().map_err(encode_error)? };
        match TicketsClient::new(self.channel()).update(self.with_metadata(request)).await {
            Err(status) if is_unknown_call(&status) => {}
            reply => return reply,
        }
        for action in update.actions.clone() {
            let reply = self.change(&Change::Ticket { id: update.id.clone(), action }).await?;
            if !reply.get_ref().refused.is_empty() {
                return Ok(reply);
            }
        }
        reply(true, String::new())
    }

    async fn record_command(&self, report: &CommandReport) -> Reply {
        let CommandReport { id, arguments, exit_code, error, token, client } = report.clone();
        let exit_code = exit_code.map(u32::from);
        let request = wire::RecordCommandRequest { id, arguments, exit_code, error, token, client };
        CommandsClient::new(self.channel()).record(request).await?;
        reply(true, String::new())
    }

    async fn create_api_token(&self, token: &NewApiToken) -> Reply {
        let NewApiToken { name, user, valid_seconds, read_only } = token.clone();
        let request = wire::CreateApiTokenRequest { name, user, valid_seconds, read_only };
        reply(true, ApiTokensClient::new(self.channel()).create(request).await?.into_inner().secret)
    }
}

/// Converts a reply whose message is the output if it is `done`, and otherwise the reason.
fn reply(done: bool, message: String) -> Reply {
    match done {
        true => Ok(Response::new(wire::ChangeReply { output: message, ..Default::default() })),
        false => Err(Status::failed_precondition(message)),
    }
}

fn setting(request: &ClientRequest) -> Option<What> {
    Some(match request {
        ClientRequest::RotateKeys => What::Keys(wire::NewKeys {}),
        ClientRequest::Finalize => What::Finalize(wire::FinalizeUpgrade {}),
        ClientRequest::DetectionTime(time) => {
            What::Timing(wire::NewTiming { lost_after_ms: time.map(millis) })
        }
        ClientRequest::ChangeSetting(ClusterSetting::Name(name)) => What::Name(name.to_string()),
        ClientRequest::ChangeSetting(ClusterSetting::LinkMode(mode)) => {
            What::LinkMode(mode.name().to_owned())
        }
        &ClientRequest::ChangeSetting(ClusterSetting::LinkPriority { link, priority }) => {
            What::Priority(wire::LinkPriority { link: link.into(), priority: priority.into() })
        }
        ClientRequest::Links(change) => {
            let (link, addresses) = match change {
                LinkChangeRequest::Add(addresses) => (None, Some(addresses)),
                LinkChangeRequest::Remove(link) => (Some(*link), None),
                LinkChangeRequest::Update(link, addresses) => (Some(*link), Some(addresses)),
            };
            let addresses = addresses.into_iter().flatten();
            What::Link(wire::LinkChange {
                link: link.map(u32::from),
                addresses: addresses.map(|(node, it)| (node.to_string(), it.to_string())).collect(),
            })
        }
        _ => return None,
    })
}
