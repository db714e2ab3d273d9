//! Connections to members.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, anyhow};
use hyper_util::rt::TokioIo;
use rota_execution::executor::remote::Gateway;
use rota_host::tls::{client_config, dial};
use rota_rpc::remote::gateway_client::GatewayClient;
use rota_rpc::remote::{CertifyReply, CertifyRequest};
use rota_settings::remote::CertificateRequest;
use rota_settings::server_name;
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncWrite, BufReader};
use tokio::net::{TcpStream, UnixStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::{TlsConnector, rustls};
use tonic::transport::{Channel, Endpoint};

use crate::identity::Identity;

/// Each of a member's addresses is tried this long before the next one is tried too.
const CONNECT_STAGGER: Duration = Duration::from_millis(200);

/// The maximum gRPC message size. It must fit the state of all resource instances on one node.
pub const MESSAGE_MAX: usize = 256 << 20;

pub trait Connection: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Connection for T {}

/// How this node reaches its gateways.
#[derive(Clone)]
pub enum GatewayTransport {
    /// Mutual TLS, from this address if one is given.
    Network(watch::Sender<Identity>, Option<IpAddr>),
    /// The socket of the member that runs this container.
    Socket(PathBuf),
}

impl GatewayTransport {
    /// Opens an authenticated connection to the gateway.
    pub async fn open(&self, gateway: &Gateway) -> io::Result<Box<dyn Connection>> {
        match self {
            Self::Socket(path) => Ok(Box::new(UnixStream::connect(path).await?)),
            Self::Network(identity, source) => {
                let config = {
                    let own = identity.borrow();
                    client_config(&own.ca_certificates, Some((&own.certificate, &own.key)))?
                };
                connect_tls(config, &server_name(gateway.node), &gateway.addresses, *source).await
            }
        }
    }

    /// Connects a gRPC client to the gateway. Renews this node's certificate if the gateway rejects it.
    pub async fn client(&self, gateway: &Gateway) -> Result<GatewayClient<Channel>> {
        let connection = match (self.open(gateway).await, self) {
            (Err(error), Self::Network(identity, source)) if is_tls_rejection(&error) => {
                renew_certificate(identity, gateway, *source).await?;
                self.open(gateway).await?
            }
            (opened, _) => opened?,
        };
        gateway_client(connection).await
    }
}

/// Requests a certificate from a member. The member's certificate must match `name` and be signed by one of
/// `authorities`.
pub async fn request_certificate(
    (authorities, name): (&str, &str),
    (addresses, source): (&[SocketAddr], Option<IpAddr>),
    request: CertifyRequest,
) -> Result<CertifyReply> {
    let connection =
        connect_tls(client_config(authorities, None)?, name, addresses, source).await?;
    Ok(gateway_client(connection).await?.certify(request).await?.into_inner())
}

/// Renews this node's certificate after a key rotation. A certificate from the old CA vouches for the new CA.
async fn renew_certificate(
    identity: &watch::Sender<Identity>,
    gateway: &Gateway,
    source: Option<IpAddr>,
) -> Result<()> {
    let own = identity.borrow().clone();
    let request =
        CertifyRequest { secret: Vec::new(), csr: CertificateRequest::for_key(&own.key)? };
    let reply = request_certificate(
        (&own.ca_certificates, &server_name(gateway.node)),
        (&gateway.addresses, source),
        request,
    )
    .await?;
    identity.send_modify(|own| {
        (own.certificate, own.ca_certificates) = (reply.certificate_pem, reply.authorities_pem)
    });
    tracing::info!("renewed the certificate after a key rotation");
    Ok(())
}

fn is_tls_rejection(error: &io::Error) -> bool {
    matches!(
        error.get_ref().and_then(|it| it.downcast_ref()),
        Some(rustls::Error::AlertReceived(_))
    )
}

async fn gateway_client(connection: Box<dyn Connection>) -> Result<GatewayClient<Channel>> {
    Ok(GatewayClient::new(grpc_channel(connection).await?).max_decoding_message_size(MESSAGE_MAX))
}

/// A gRPC channel that never reconnects.
pub async fn grpc_channel(connection: Box<dyn Connection>) -> Result<Channel> {
    let mut connection = Some(TokioIo::new(connection));
    let once = tower::service_fn(move |_| {
        std::future::ready(
            connection
                .take()
                .ok_or_else(|| anyhow!("the connection to the cluster member was closed")),
        )
    });
    Ok(Endpoint::from_static("http://gateway").connect_with_connector(once).await?)
}

async fn connect_tls(
    config: Arc<rustls::ClientConfig>,
    name: &str,
    addresses: &[SocketAddr],
    source: Option<IpAddr>,
) -> io::Result<Box<dyn Connection>> {
    let name = ServerName::try_from(name.to_owned()).map_err(io::Error::other)?;
    let stream =
        TlsConnector::from(config).connect(name, connect_any(addresses, source).await?).await?;
    let mut stream = BufReader::new(stream);
    // In TLS 1.3 the server checks the client's certificate after the handshake has returned here.
    if stream.fill_buf().await?.is_empty() {
        return Err(ErrorKind::UnexpectedEof.into());
    }
    Ok(Box::new(stream))
}

async fn connect_any(addresses: &[SocketAddr], source: Option<IpAddr>) -> io::Result<TcpStream> {
    let mut attempts = JoinSet::new();
    for (position, &address) in (0..).zip(addresses) {
        attempts.spawn(async move {
            tokio::time::sleep(CONNECT_STAGGER * position).await;
            dial(address, source).await
        });
    }
    let mut last = Err(ErrorKind::AddrNotAvailable.into());
    while last.is_err()
        && let Some(attempt) = attempts.join_next().await
    {
        last = attempt?;
    }
    last
}
