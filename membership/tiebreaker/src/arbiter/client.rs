//! A node's connection to the arbiter.

use std::time::Duration;

use rota_membership::tie_breaker::Record;
use rota_protocol::quorum_device::DeviceKey;
use rota_rpc::arbiter::{ExchangeRequest, RegisterRequest, arbiter_client};
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Endpoint};
use tonic::{Code, Response, Status};

use super::SERVER_NAME;
use crate::Error;

/// How long a request may take, including the connection and the arbiter's sync.
const TIMEOUT: Duration = Duration::from_secs(3);

pub(crate) struct ArbiterClient(arbiter_client::ArbiterClient<Channel>);

impl ArbiterClient {
    /// A client that connects at its first request, and accepts only this certificate.
    pub fn new(address: &str, certificate: &str) -> Result<Self, Error> {
        let tls = ClientTlsConfig::new()
            .ca_certificate(Certificate::from_pem(certificate))
            .domain_name(SERVER_NAME);
        let endpoint =
            Endpoint::from_shared(format!("https://{address}")).and_then(|it| it.tls_config(tls));
        let endpoint = endpoint.map_err(|error| Error::Arbiter(root_cause(&error)))?;
        Ok(Self(arbiter_client::ArbiterClient::new(
            endpoint.connect_timeout(TIMEOUT).connect_lazy(),
        )))
    }

    pub async fn register(&mut self, secret: [u8; 32], key: DeviceKey) -> Result<(), Error> {
        call(self.0.register(RegisterRequest { secret: secret.into(), key: key.as_bytes().into() }))
            .await
            .map(drop)
    }

    pub async fn exchange(
        &mut self,
        key: DeviceKey,
        slot: usize,
        write: Option<Record>,
    ) -> Result<[Record; 2], Error> {
        let request = ExchangeRequest {
            key: key.as_bytes().into(),
            is_second: slot == 1,
            record: write.map(Record::to_bytes),
        };
        let reply = call(self.0.exchange(request)).await?;
        Record::from_bytes(&reply.first)
            .zip(Record::from_bytes(&reply.second))
            .map(Into::into)
            .ok_or(Error::Damaged)
    }
}

async fn call<T>(request: impl Future<Output = Result<Response<T>, Status>>) -> Result<T, Error> {
    let reply = tokio::time::timeout(TIMEOUT, request).await;
    match reply.map_err(|_| {
        Error::Arbiter(format!("the arbiter did not respond within {} s", TIMEOUT.as_secs()))
    })? {
        Ok(reply) => Ok(reply.into_inner()),
        Err(status) if status.code() == Code::NotFound => Err(Error::NoRecords),
        Err(status) if status.code() == Code::PermissionDenied => Err(Error::UnknownToken),
        Err(status) => Err(Error::Arbiter(match std::error::Error::source(&status) {
            Some(cause) => format!("could not connect to the arbiter: {}", root_cause(cause)),
            None => format!("the arbiter failed: {}", status.message()),
        })),
    }
}

pub(super) fn root_cause(error: &dyn std::error::Error) -> String {
    error.source().map_or_else(|| error.to_string(), root_cause)
}
