//! Serves the agents' tools. The gateway answers them, and decides what they may do.
//!
//! An outage of the members must fail no monitor. Without a gateway, reads therefore get the last known state, marked as
//! inquorate, and writes of this node's own attributes are deferred.

mod cache;
mod upstream;
mod writes;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use rota_cib::change::{AttributeChange, NewValue};
use rota_protocol::entry::DampenedWrite;
use rota_protocol::refusal::NO_QUORUM_MESSAGE;
use rota_protocol::request::{RelayedChange, RelayedRequest};
use rota_rpc::admin as wire;
use rota_rpc::admin::admin_server::{Admin, AdminServer};
use tokio::net::UnixListener;
use tokio_stream::wrappers::UnixListenerStream;
use tonic::transport::Server;
use tonic::{Request, Response, Status, Streaming};

use self::cache::{Cache, View};
use self::upstream::{CurrentGateway, Reply, Retry, Upstream, no_gateway_error};
use self::writes::AttributeWrites;
use crate::link::{GatewayTransport, MESSAGE_MAX};

/// How often deferred writes are retried, and the cache is checked for outdated views.
const MAINTENANCE_INTERVAL: Duration = Duration::from_secs(2);

pub async fn serve(
    listener: UnixListener,
    link: GatewayTransport,
    mut current: CurrentGateway,
    run_dir: PathBuf,
) {
    let relay = Arc::new(Relay {
        upstream: Upstream::new(link, current.clone()),
        cache: Cache::new(run_dir),
        writes: AttributeWrites::default(),
    });
    let admin = AdminServer::from_arc(Arc::clone(&relay)).max_decoding_message_size(MESSAGE_MAX);
    let server = Server::builder().serve_with_incoming(admin, UnixListenerStream::new(listener));
    let maintenance = async {
        loop {
            tokio::select! {
                changed = current.changed() => if changed.is_err() { break },
                () = relay.cache.first_use() => {}
                () = tokio::time::sleep(MAINTENANCE_INTERVAL) => {}
            }
            if current.borrow().is_some() {
                relay.writes.flush(&relay.upstream).await;
                relay.refresh_cache().await;
            }
            relay.upstream.release_connection();
        }
    };
    tokio::select! {
        Err(error) = server => tracing::error!(%error, "the socket for the agents' tools failed"),
        () = maintenance => {}
        () = relay.upstream.track_gateway() => {}
    }
}

struct Relay {
    upstream: Upstream,
    cache: Cache,
    writes: AttributeWrites,
}

impl Relay {
    /// Fetches the views that the agents have not read lately. A failure is retried at the next interval.
    async fn refresh_cache(&self) {
        for view in self.cache.outdated_views() {
            let cib = wire::CibRequest { without_history: view == View::Cib, ..Default::default() };
            match view {
                View::Cib | View::CibWithHistory => drop(self.cib(Request::new(cib)).await),
                View::Status => drop(self.status(Request::new(Default::default())).await),
                View::Private => drop(self.private(Request::new(Default::default())).await),
            }
        }
    }
}

/// The reply of a member without quorum, which the tools do not report to agents as a failure.
fn no_quorum_reply() -> Reply<wire::ChangeReply> {
    Ok(Response::new(wire::ChangeReply { refused: NO_QUORUM_MESSAGE.into(), ..Default::default() }))
}

fn set_delayed_request(dampened: &DampenedWrite) -> wire::SetDelayedRequest {
    let write = dampened.write.as_ref();
    wire::SetDelayedRequest {
        name: dampened.name.to_string(),
        delay_ms: u64::try_from(dampened.delay.as_millis()).unwrap_or(u64::MAX),
        sets_delay: dampened.sets_delay,
        node: write.map(|(node, _)| node.to_string()).unwrap_or_default(),
        value: write.and_then(|(_, value)| value.encode().ok()).unwrap_or_default(),
    }
}

fn retry_for(value: &[u8]) -> Retry {
    match NewValue::decode(value) {
        Ok(NewValue::Set(_) | NewValue::Unset) => Retry::Always,
        Ok(NewValue::Add(_)) | Err(_) => Retry::UnlessSent,
    }
}

#[tonic::async_trait]
impl Admin for Relay {
    async fn status(&self, request: Request<wire::StatusRequest>) -> Reply<wire::StatusReply> {
        let call = self
            .upstream
            .call(request, Retry::Always, |mut admin, it| async move { admin.status(it).await });
        match call.await {
            Some(reply) => self.cache.store(View::Status, reply),
            None => self.cache.status().map(Response::new).ok_or_else(no_gateway_error),
        }
    }

    async fn cib(&self, request: Request<wire::CibRequest>) -> Reply<wire::CibReply> {
        // The whole document as XML is a valid reply to every request, so two views are enough.
        let without_history = request.get_ref().without_history;
        let request = request.map(|_| wire::CibRequest { without_history, ..Default::default() });
        let view = if without_history { View::Cib } else { View::CibWithHistory };
        self.writes.flush(&self.upstream).await;
        let committed = self.writes.committed();
        let call = self
            .upstream
            .call(request, Retry::Always, |mut admin, it| async move { admin.cib(it).await });
        let Some(reply) = call.await else {
            let (mut cib, via) = self.cache.cib(view).ok_or_else(no_gateway_error)?;
            self.writes.apply_to(&mut cib);
            let xml = rota_cib::xml::write(&cib).into();
            return Ok(Response::new(wire::CibReply { xml, via, ..Default::default() }));
        };
        if without_history && reply.is_ok() {
            self.writes.forget_committed(&committed);
        }
        self.cache.store(view, reply)
    }

    async fn private(&self, request: Request<wire::PrivateRequest>) -> Reply<wire::PrivateReply> {
        let call = self
            .upstream
            .call(request, Retry::Always, |mut admin, it| async move { admin.private(it).await });
        match call.await {
            Some(reply) => self.cache.store(View::Private, reply),
            None => self.cache.load(View::Private).map(Response::new).ok_or_else(no_gateway_error),
        }
    }

    /// Attribute writes use the calls that gateways of every release have, because they are retried or deferred.
    async fn submit(&self, request: Request<wire::SubmitRequest>) -> Reply<wire::ChangeReply> {
        match RelayedRequest::decode(&request.get_ref().request) {
            Some(RelayedRequest::Change(RelayedChange::SetAttribute(write))) => {
                let change = write.encode_as_change().unwrap_or_default();
                self.change(request.map(|_| wire::ChangeRequest { change })).await
            }
            Some(RelayedRequest::Private { node, name, value }) => {
                let (node, name) = (node.to_string(), name.to_string());
                let value = value.encode().unwrap_or_default();
                self.set_private(request.map(|_| wire::SetPrivateRequest { node, name, value }))
                    .await
            }
            Some(RelayedRequest::Dampened(write)) => {
                self.set_delayed(request.map(|_| set_delayed_request(&write))).await
            }
            // The history has no record of the commands on remote nodes, so they must not wait for a gateway.
            Some(RelayedRequest::ReportCommand(_)) => {
                Ok(Response::new(wire::ChangeReply::default()))
            }
            None => {
                self.upstream
                    .forward(request, |mut admin, it| async move { admin.submit(it).await })
                    .await
            }
        }
    }

    async fn change(&self, request: Request<wire::ChangeRequest>) -> Reply<wire::ChangeReply> {
        let Some(write) = AttributeChange::decode_from_change(&request.get_ref().change) else {
            return self
                .upstream
                .forward(request, |mut admin, it| async move { admin.change(it).await })
                .await;
        };
        if let Some(reply) = self.writes.send(&self.upstream, request, &write).await {
            return reply;
        }
        // A write for a peer is a decision about the cluster, which may be wrong by the time it could be delivered.
        if self.cache.is_local_node(&write.node) && self.writes.defer(write) {
            return Ok(Response::new(wire::ChangeReply::default()));
        }
        no_quorum_reply()
    }

    async fn set_private(
        &self,
        request: Request<wire::SetPrivateRequest>,
    ) -> Reply<wire::ChangeReply> {
        let retry = retry_for(&request.get_ref().value);
        let call = self
            .upstream
            .call(request, retry, |mut admin, it| async move { admin.set_private(it).await });
        call.await.unwrap_or_else(no_quorum_reply)
    }

    async fn set_delayed(
        &self,
        request: Request<wire::SetDelayedRequest>,
    ) -> Reply<wire::ChangeReply> {
        let retry = retry_for(&request.get_ref().value);
        let call = self
            .upstream
            .call(request, retry, |mut admin, it| async move { admin.set_delayed(it).await });
        call.await.unwrap_or_else(no_quorum_reply)
    }

    /// Tools test their connection with this call before each write, so it must not wait for a gateway.
    async fn agreed(&self, _: Request<wire::AgreedRequest>) -> Reply<wire::AgreedReply> {
        Err(Status::permission_denied(
            "a remote node may only read its own resources; run this on a member",
        ))
    }

    type HistoryStream = Streaming<wire::HistoryRecord>;

    async fn history(&self, request: Request<wire::HistoryRequest>) -> Reply<Self::HistoryStream> {
        self.upstream.forward(request, |mut admin, it| async move { admin.history(it).await }).await
    }

    async fn wait_idle(&self, request: Request<wire::WaitRequest>) -> Reply<wire::WaitReply> {
        self.upstream
            .forward(request, |mut admin, it| async move { admin.wait_idle(it).await })
            .await
    }

    async fn fence(&self, request: Request<wire::FenceRequest>) -> Reply<wire::FenceReply> {
        self.upstream.forward(request, |mut admin, it| async move { admin.fence(it).await }).await
    }

    async fn try_devices(
        &self,
        request: Request<wire::TryDevicesRequest>,
    ) -> Reply<wire::TryDevicesReply> {
        self.upstream
            .forward(request, |mut admin, it| async move { admin.try_devices(it).await })
            .await
    }

    async fn token(&self, request: Request<wire::TokenRequest>) -> Reply<wire::TokenReply> {
        self.upstream.forward(request, |mut admin, it| async move { admin.token(it).await }).await
    }

    async fn remote_token(
        &self,
        request: Request<wire::RemoteTokenRequest>,
    ) -> Reply<wire::TokenReply> {
        self.upstream
            .forward(request, |mut admin, it| async move { admin.remote_token(it).await })
            .await
    }

    async fn stop(&self, request: Request<wire::StopRequest>) -> Reply<wire::StopReply> {
        self.upstream.forward(request, |mut admin, it| async move { admin.stop(it).await }).await
    }

    async fn remove_node(
        &self,
        request: Request<wire::RemoveNodeRequest>,
    ) -> Reply<wire::RemoveNodeReply> {
        self.upstream
            .forward(request, |mut admin, it| async move { admin.remove_node(it).await })
            .await
    }

    async fn alter(&self, request: Request<wire::AlterRequest>) -> Reply<wire::AlterReply> {
        self.upstream.forward(request, |mut admin, it| async move { admin.alter(it).await }).await
    }

    async fn plan_input(
        &self,
        request: Request<wire::PlanInputRequest>,
    ) -> Reply<wire::PlanInputReply> {
        self.upstream
            .forward(request, |mut admin, it| async move { admin.plan_input(it).await })
            .await
    }

    async fn web_link(&self, request: Request<wire::WebLinkRequest>) -> Reply<wire::WebLinkReply> {
        self.upstream
            .forward(request, |mut admin, it| async move { admin.web_link(it).await })
            .await
    }
}
