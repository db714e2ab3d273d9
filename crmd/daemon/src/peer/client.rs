//! Outgoing mutual TLS connections.
//!
//! In TLS 1.3 the client finishes its handshake before the server checks its certificate. The
//! client therefore waits for the server's first bytes, so that it sees a rejection and not just a
//! broken connection.

use std::io::{Error, ErrorKind, Result};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use hyper_util::rt::TokioIo;
use nix::sys::socket::setsockopt;
use nix::sys::socket::sockopt::TcpUserTimeout;
use rota_rpc::peer::peer_client::PeerClient;
use rota_settings::server_name;
use rota_types::NodeId;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::rustls::{ClientConfig, Error as TlsError};
use tonic::codegen::http::Uri;
use tonic::transport::{Channel, Endpoint};
use tower::service_fn;

use crate::peer::MESSAGE_MAX;
use crate::peer::timeouts::PeerTimeouts;

/// How long a keepalive may queue behind a transfer that is making progress on a slow link.
const QUEUEING_MAX: Duration = Duration::from_secs(15);

/// One link to a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Route {
    /// The peer's address.
    pub destination: SocketAddr,
    /// The source address to bind, if any.
    pub source: Option<IpAddr>,
}

/// The trusted CAs and this node's client certificate.
#[derive(Clone)]
pub struct Credentials(Arc<ClientConfig>);

impl Credentials {
    /// Parses PEM certificates and a PEM key.
    pub fn new(trusted: &str, certificate: &str, key: &str) -> Result<Self> {
        rota_host::tls::client_config(trusted, Some((certificate, key))).map(Self)
    }

    /// Connects, and verifies that the server is `peer`.
    pub async fn connect(
        self,
        peer: NodeId,
        route: Route,
        timeouts: PeerTimeouts,
    ) -> std::result::Result<PeerClient<Channel>, tonic::transport::Error> {
        let open = service_fn(move |_: Uri| {
            let credentials = self.clone();
            async move { credentials.open(peer, route, timeouts).await.map(TokioIo::new) }
        });
        let channel = Endpoint::from_shared(format!("http://{}", route.destination))?
            .http2_keep_alive_interval(timeouts.keepalive_interval)
            .keep_alive_timeout(timeouts.keepalive + QUEUEING_MAX)
            .connect_with_connector(open)
            .await?;
        Ok(PeerClient::new(channel).max_encoding_message_size(MESSAGE_MAX))
    }

    async fn open(
        &self,
        peer: NodeId,
        route: Route,
        timeouts: PeerTimeouts,
    ) -> Result<BufReader<TlsStream<TcpStream>>> {
        let timed_out = |_| Error::from(ErrorKind::TimedOut);
        let name = ServerName::try_from(server_name(peer)).map_err(Error::other)?;
        let stream =
            timeout(timeouts.connect, rota_host::tls::dial(route.destination, route.source))
                .await
                .map_err(timed_out)??;
        // The kernel ends the connection when data, such as a keepalive, stays unacknowledged.
        let stall_ms = u32::try_from(timeouts.keepalive.as_millis()).unwrap_or(u32::MAX);
        setsockopt(&stream, TcpUserTimeout, &stall_ms)?;
        let handshake = async {
            let stream = TlsConnector::from(Arc::clone(&self.0)).connect(name, stream);
            let mut stream = BufReader::new(stream.await.map_err(discard_unauthenticated_alert)?);
            let has_ended = stream.fill_buf().await?.is_empty();
            if has_ended { Err(ErrorKind::UnexpectedEof.into()) } else { Ok(stream) }
        };
        timeout(timeouts.handshake, handshake).await.map_err(timed_out)?
    }
}

/// Turns a TLS alert from an unauthenticated server into a plain connection error. Such an alert can be forged, and
/// must not keep this node from becoming leader.
fn discard_unauthenticated_alert(error: Error) -> Error {
    let tls = error.get_ref().and_then(|inner| inner.downcast_ref::<TlsError>());
    match tls {
        Some(TlsError::AlertReceived(_)) => ErrorKind::ConnectionAborted.into(),
        _ => error,
    }
}

#[cfg(test)]
mod tests {
    use rota_settings::CertificateAuthority;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;

    use super::*;
    use crate::peer::tls_errors;

    #[tokio::test]
    async fn an_unauthenticated_alert_is_not_a_key_rejection() {
        let authority = CertificateAuthority::generate("test").unwrap();
        let credentials = authority.issue(NodeId(1)).unwrap();
        let credentials =
            Credentials::new(&authority.certificate, &credentials.certificate, &credentials.key)
                .unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let route = Route { destination: listener.local_addr().unwrap(), source: None };
        let impostor = async {
            let (mut stream, _) = listener.accept().await.unwrap();
            let _ = stream.read(&mut [0; 64]).await;
            // A plaintext `unknown_ca` alert.
            stream.write_all(&[0x15, 3, 3, 0, 2, 2, 48]).await.unwrap();
        };
        let (result, ()) = tokio::join!(
            credentials.connect(
                NodeId(2),
                route,
                PeerTimeouts::new(rota_protocol::timers::Timers::SHORT)
            ),
            impostor
        );
        let error = result.unwrap_err();
        assert!(!tls_errors::is_certificate_rejected(&error), "{error:?}");
    }
}
