//! Calls the admin service of the current gateway, and follows a change of gateway.

use std::time::Duration;

use rota_execution::executor::remote::Gateway;
use rota_rpc::admin::admin_client::AdminClient;
use rota_settings::MONITOR_KEY;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout_at};
use tonic::transport::Channel;
use tonic::{Code, Extensions, Request, Response, Status};

use crate::link::{GatewayTransport, MESSAGE_MAX, grpc_channel};

/// How long calls wait for a new gateway after the loss of one. Tools give up on a read after 10 s.
const GATEWAY_TIMEOUT: Duration = Duration::from_secs(9);

/// The same for the calls of a recurring monitor, whose timeout may be short.
const MONITOR_GATEWAY_TIMEOUT: Duration = Duration::from_secs(1);

const RETRY_DELAY: Duration = Duration::from_millis(100);

pub type Reply<T> = Result<Response<T>, Status>;

/// The gateway of the present session.
pub type CurrentGateway = watch::Receiver<Option<Gateway>>;

/// Whether a call is repeated after the loss of its gateway.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Retry {
    Always,
    /// The call is not idempotent.
    UnlessSent,
}

pub fn no_gateway_error() -> Status {
    Status::unavailable("this remote node has no connection to a cluster member with quorum")
}

pub struct Upstream {
    link: GatewayTransport,
    current: CurrentGateway,
    /// When the session last began or ended. All tool calls share one timeout, which starts at that time.
    changed_at: watch::Sender<Instant>,
    /// Shared by consecutive calls, which saves TLS handshakes.
    connection: watch::Sender<Option<Channel>>,
}

impl Upstream {
    pub fn new(link: GatewayTransport, current: CurrentGateway) -> Self {
        Self {
            link,
            current,
            changed_at: watch::Sender::new(Instant::now()),
            connection: watch::Sender::new(None),
        }
    }

    /// Must run for as long as calls are made.
    pub async fn track_gateway(&self) {
        let mut current = self.current.clone();
        while current.changed().await.is_ok() {
            self.release_connection();
            self.changed_at.send_replace(Instant::now());
        }
    }

    pub fn has_gateway(&self) -> bool {
        self.current.borrow().is_some()
    }

    /// Closes the connection once the calls in progress have ended.
    pub fn release_connection(&self) {
        self.connection.send_replace(None);
    }

    /// Makes a call at most once, and fails without a gateway.
    pub async fn forward<Q: Clone, T, F: Future<Output = Reply<T>>>(
        &self,
        request: Request<Q>,
        send: impl Fn(AdminClient<Channel>, Request<Q>) -> F,
    ) -> Reply<T> {
        self.call(request, Retry::UnlessSent, send).await.ok_or_else(no_gateway_error)?
    }

    /// Makes a call. Returns `None` if no gateway has answered it.
    pub async fn call<Q: Clone, T, F: Future<Output = Reply<T>>>(
        &self,
        request: Request<Q>,
        retry: Retry,
        send: impl Fn(AdminClient<Channel>, Request<Q>) -> F,
    ) -> Option<Reply<T>> {
        let (metadata, _, body) = request.into_parts();
        let wait = if metadata.contains_key(MONITOR_KEY) {
            MONITOR_GATEWAY_TIMEOUT
        } else {
            GATEWAY_TIMEOUT
        };
        let (mut changed_at, deadline) = (self.changed_at.subscribe(), Instant::now() + wait);
        let mut was_sent = false;
        while Instant::now() < deadline && (retry == Retry::Always || !was_sent) {
            let (since, gateway) = (*changed_at.borrow_and_update(), self.current.borrow().clone());
            let Some(gateway) = gateway else {
                timeout_at(deadline.min(since + wait), changed_at.changed()).await.ok()?.ok()?;
                continue;
            };
            let attempt = async {
                let admin = self.connect(&gateway).await?;
                was_sent = true;
                let request =
                    Request::from_parts(metadata.clone(), Extensions::new(), body.clone());
                Some(send(admin, request).await).filter(|it| !it.as_ref().is_err_and(is_outage))
            };
            let reply = tokio::select! {
                reply = attempt => reply,
                // A frozen gateway would never answer.
                _ = changed_at.changed() => None,
            };
            if reply.is_some() {
                return reply;
            }
            self.release_connection();
            sleep(RETRY_DELAY).await;
        }
        None
    }

    async fn connect(&self, gateway: &Gateway) -> Option<AdminClient<Channel>> {
        let open = self.connection.borrow().clone();
        let channel = match open {
            Some(channel) => channel,
            None => grpc_channel(self.link.open(gateway).await.ok()?).await.ok()?,
        };
        self.connection.send_replace(Some(channel.clone()));
        Some(AdminClient::new(channel).max_decoding_message_size(MESSAGE_MAX))
    }
}

/// Errors that the gateway itself returns have no source.
fn is_outage(status: &Status) -> bool {
    status.code() == Code::Unavailable || std::error::Error::source(status).is_some()
}
