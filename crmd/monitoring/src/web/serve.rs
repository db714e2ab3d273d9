//! Accepts HTTP and HTTPS connections, limiting their number and lifetime.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;

use axum::Router;
use axum::http::{HeaderValue, Request};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service as _, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio_rustls::TlsAcceptor;

use super::Backend;
use super::routes::{AccessPolicy, routes};
use super::state::CLIENT_HEADER;
use crate::limits::{CONNECTION_LIFETIME, CONNECTIONS_MAX, REQUEST_TIMEOUT};

/// Builds a TLS acceptor from a PEM certificate and key. Also returns the leaf certificate in DER.
///
/// # Errors
/// When the PEM is invalid or the key does not match.
pub fn tls_acceptor(certificate: &str, key: &str) -> io::Result<(TlsAcceptor, Vec<u8>)> {
    let chain = CertificateDer::pem_slice_iter(certificate.as_bytes());
    let chain = chain.collect::<Result<Vec<_>, _>>().map_err(io::Error::other)?;
    let leaf_der = chain.first().map(|first| first.to_vec()).unwrap_or_default();
    let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).map_err(io::Error::other)?;
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(io::Error::other)?
        .with_no_client_auth()
        .with_single_cert(chain, key)
        .map_err(io::Error::other)?;
    Ok((TlsAcceptor::from(Arc::new(config)), leaf_der))
}

/// Serves connections forever, over TLS if `tls` is given.
pub async fn serve(listener: TcpListener, tls: Option<TlsAcceptor>, policy: AccessPolicy) {
    accept_connections(listener, tls, routes(policy, None)).await;
}

/// Like [`serve`], and also serves the routes that need a [`Backend`].
pub async fn serve_with_backend(
    listener: TcpListener,
    tls: Option<TlsAcceptor>,
    policy: AccessPolicy,
    backend: Arc<dyn Backend>,
) {
    accept_connections(listener, tls, routes(policy, Some(backend))).await;
}

async fn accept_connections(listener: TcpListener, tls: Option<TlsAcceptor>, routes: Router) {
    let permits = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    loop {
        // The semaphore is never closed. Excess connections wait in the listen backlog.
        let permit = Arc::clone(&permits).acquire_owned().await;
        match listener.accept().await {
            Ok((stream, client)) => {
                let (routes, tls) = (routes.clone(), tls.clone());
                tokio::spawn(async move {
                    // Errors of a single connection are ignored.
                    let _ = tokio::time::timeout(
                        CONNECTION_LIFETIME,
                        handle_connection(stream, client.ip(), tls, routes),
                    )
                    .await;
                    drop(permit);
                });
            }
            Err(error) => {
                tracing::warn!(%error, "could not accept connections for the metrics and the web UI");
                tokio::time::sleep(REQUEST_TIMEOUT).await;
            }
        }
    }
}

async fn handle_connection(
    stream: TcpStream,
    client: IpAddr,
    tls: Option<TlsAcceptor>,
    routes: Router,
) -> io::Result<()> {
    let Some(tls) = tls else { return serve_http(stream, client, routes).await };
    let handshake = tokio::time::timeout(REQUEST_TIMEOUT, tls.accept(stream)).await;
    serve_http(handshake??, client, routes).await
}

async fn serve_http(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    client: IpAddr,
    routes: Router,
) -> io::Result<()> {
    let mut server = http1::Builder::new();
    // This timeout also closes idle connections.
    server.timer(TokioTimer::new()).header_read_timeout(REQUEST_TIMEOUT);
    let routes = TowerToHyperService::new(routes);
    let client =
        HeaderValue::try_from(client.to_canonical().to_string()).map_err(io::Error::other)?;
    let service = service_fn(move |mut request: Request<Incoming>| {
        request.headers_mut().insert(CLIENT_HEADER, client.clone());
        routes.call(request)
    });
    server.serve_connection(TokioIo::new(stream), service).await.map_err(io::Error::other)
}
