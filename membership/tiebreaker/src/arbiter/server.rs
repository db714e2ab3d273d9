//! The arbiter's gRPC service.

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use rota_membership::tie_breaker::Record;
use rota_rpc::arbiter::arbiter_server::{self, ArbiterServer};
use rota_rpc::arbiter::{ExchangeReply, ExchangeRequest, RegisterReply, RegisterRequest};
use rota_types::WallTime;
use tokio::net::TcpListener;
use tonic::transport::server::TcpIncoming;
use tonic::transport::{Identity, Server, ServerTlsConfig};
use tonic::{Request, Response, Status};

use super::directory::Directory;
use crate::{Error, run_blocking};

/// Requests hold only a key and a record.
const MESSAGE_MAX: usize = 1_024;

/// How long a TLS handshake or a request may take.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Connections are closed after this long, because a dead or silent client never does that.
const CONNECTION_LIFETIME: Duration = Duration::from_secs(600);

/// An arbiter that has opened its directory.
pub struct Arbiter {
    directory: Arc<Directory>,
    identity: Identity,
}

impl Arbiter {
    /// Opens and locks `directory`, and creates it and the arbiter's certificate at the first start.
    ///
    /// # Errors
    /// When the directory cannot be written, or another arbiter uses it.
    pub fn open(directory: &Path) -> Result<Self, Error> {
        let directory = Arc::new(Directory::open(directory)?);
        let (certificate, key) = directory.identity()?;
        Ok(Self { directory, identity: Identity::from_pem(certificate, key) })
    }

    /// Answers requests until the process ends.
    ///
    /// # Errors
    /// When the certificate or the key is invalid.
    pub async fn serve(self, listener: TcpListener) -> Result<(), Error> {
        let failure = |error| {
            Error::Arbiter(format!("the arbiter failed: {}", super::client::root_cause(&error)))
        };
        let tls = ServerTlsConfig::new().identity(self.identity.clone()).timeout(TIMEOUT);
        Server::builder()
            .tls_config(tls)
            .map_err(failure)?
            .timeout(TIMEOUT)
            .max_concurrent_streams(4)
            .max_connection_age(CONNECTION_LIFETIME)
            .http2_keepalive_interval(Some(3 * TIMEOUT))
            .add_service(ArbiterServer::new(self).max_decoding_message_size(MESSAGE_MAX))
            .serve_with_incoming(TcpIncoming::from(listener).with_nodelay(Some(true)))
            .await
            .map_err(failure)
    }
}

#[tonic::async_trait]
impl arbiter_server::Arbiter for Arbiter {
    async fn register(
        &self,
        request: Request<RegisterRequest>,
    ) -> Result<Response<RegisterReply>, Status> {
        let (directory, RegisterRequest { secret, key }) =
            (Arc::clone(&self.directory), request.into_inner());
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
        let now = WallTime(i64::try_from(now).unwrap_or(i64::MAX));
        run_blocking(move || directory.register(&secret, &key, now)).await.map_err(to_status)?;
        Ok(Response::new(RegisterReply {}))
    }

    async fn exchange(
        &self,
        request: Request<ExchangeRequest>,
    ) -> Result<Response<ExchangeReply>, Status> {
        let ExchangeRequest { key, is_second, record } = request.into_inner();
        let write = record.map(|bytes| {
            Record::from_bytes(&bytes).ok_or(Status::invalid_argument("malformed record"))
        });
        let (directory, write) = (Arc::clone(&self.directory), write.transpose()?);
        let records =
            run_blocking(move || directory.exchange(&key, usize::from(is_second), write)).await;
        let [first, second] = records.map_err(to_status)?.map(Record::to_bytes);
        Ok(Response::new(ExchangeReply { first, second }))
    }
}

fn to_status(error: Error) -> Status {
    match error {
        Error::NoRecords => Status::not_found(error.to_string()),
        Error::UnknownToken => Status::permission_denied(error.to_string()),
        _ => Status::internal(error.to_string()),
    }
}
