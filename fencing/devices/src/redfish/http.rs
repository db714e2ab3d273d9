//! An HTTP client for one BMC: connects on demand, sends one request at a time and bounds the response size. The caller
//! sets the timeout.

use std::sync::Arc;

use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::client::conn::http1::{Builder, SendRequest};
use hyper::header::{
    ACCEPT, ACCEPT_ENCODING, AUTHORIZATION, CONTENT_TYPE, HOST, HeaderName, HeaderValue, LOCATION,
};
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use rustls::CertificateError;
use rustls::pki_types::ServerName;
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio_rustls::TlsConnector;
use zeroize::Zeroizing;

use super::trust::{CertificateVerifier, Fingerprint};
use crate::limits::BODY_BYTES_MAX;

/// The session token header (DSP0266 13.3.4).
const TOKEN: HeaderName = HeaderName::from_static("x-auth-token");

/// The advice appended to TLS errors. `fence_redfish` uses OpenSSL, which still supports legacy TLS.
const ALTERNATIVE: &str = "or use fence_redfish or fence_rota_ipmi";

/// An authentication header. Its value is never printed, and is wiped on drop.
#[derive(Clone)]
pub(crate) enum AuthHeader {
    /// The user name and password, for HTTP basic authentication.
    Password(HeaderValue),
    /// A session's token.
    Token(HeaderValue),
}

impl AuthHeader {
    /// The credential in the header, which must be redacted from messages.
    pub(crate) fn secret(&self) -> &str {
        let (Self::Password(value) | Self::Token(value)) = self;
        let text = value.to_str().unwrap_or_default();
        text.rsplit(' ').next().unwrap_or(text)
    }
}

/// A request. It may be sent again, so it must be idempotent.
#[derive(Clone)]
pub(crate) struct HttpRequest {
    pub method: Method,
    pub path: String,
    /// The JSON body. It is wiped on drop, because a login request contains the password.
    pub body: Bytes,
}

impl HttpRequest {
    pub(crate) fn get(path: &str) -> Self {
        Self { method: Method::GET, path: path.into(), body: Bytes::new() }
    }

    pub(crate) fn delete(path: &str) -> Self {
        Self { method: Method::DELETE, path: path.into(), body: Bytes::new() }
    }

    pub(crate) fn post(path: &str, body: Zeroizing<Vec<u8>>) -> Self {
        Self { method: Method::POST, path: path.into(), body: Bytes::from_owner(body) }
    }
}

/// A complete response.
pub(crate) struct HttpResponse {
    pub status: StatusCode,
    pub location: Option<String>,
    pub token: Option<HeaderValue>,
    /// The parsed JSON body; `Value::Null` if the body is not JSON.
    pub body: Value,
}

/// Why an HTTP request got no response. Each message is worded to follow the BMC's address.
#[derive(Debug)]
pub(crate) enum TransportError {
    /// A transient failure.
    Transient(String),
    /// A permanent failure.
    Permanent(String),
}

/// The connection to a BMC.
pub(crate) struct HttpTransport {
    host: String,
    port: u16,
    tls: Option<(TlsConnector, Arc<CertificateVerifier>)>,
    connection: Option<Connection>,
    /// The current step, for the timeout message.
    pub current_step: &'static str,
}

struct Connection {
    sender: SendRequest<Full<Bytes>>,
    /// The I/O task, aborted when the connection is dropped.
    _driver: JoinSet<()>,
}

impl HttpTransport {
    /// Uses TLS if a certificate verifier is given.
    pub(crate) fn new(
        host: &str,
        port: u16,
        verifier: Option<Arc<CertificateVerifier>>,
    ) -> Result<Self, rustls::Error> {
        let secure = |verifier: Arc<CertificateVerifier>| {
            let config = verifier.config()?;
            Ok::<_, rustls::Error>((TlsConnector::from(Arc::new(config)), verifier))
        };
        let tls = verifier.map(secure).transpose()?;
        Ok(Self { host: host.into(), port, tls, connection: None, current_step: "a connection" })
    }

    /// The BMC's address, for messages and the Host header.
    pub(crate) fn address(&self) -> String {
        let (host, port) = (&self.host, self.port);
        if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
    }

    /// The fingerprint of the certificate that the BMC presented last.
    pub(crate) fn certificate(&self) -> Option<Fingerprint> {
        self.tls.as_ref().and_then(|(_, verifier)| verifier.last_fingerprint())
    }

    /// Sends the request once. The connection is reused only after a complete response.
    pub(crate) async fn send(
        &mut self,
        outgoing: &HttpRequest,
        auth: Option<&AuthHeader>,
    ) -> Result<HttpResponse, TransportError> {
        let request = self.build_request(outgoing, auth)?;
        let mut connection = match self.take_open_connection().await {
            Some(open) => open,
            None => self.connect().await?,
        };
        self.current_step = "an answer";
        let response =
            connection.sender.send_request(request).await.map_err(|e| classify_http_error(&e))?;
        self.current_step = "the end of an answer";
        let answer = read_response(response).await?;
        self.connection = Some(connection);
        // 204 and errors may have an empty body, but a resource must be a JSON object.
        if outgoing.method == Method::GET
            && answer.status == StatusCode::OK
            && !answer.body.is_object()
        {
            return Err(TransportError::Transient("sent a response that is not JSON".into()));
        }
        Ok(answer)
    }

    /// The last connection, unless the BMC has closed it.
    async fn take_open_connection(&mut self) -> Option<Connection> {
        let mut open = self.connection.take()?;
        open.sender.ready().await.ok()?;
        Some(open)
    }

    fn build_request(
        &self,
        outgoing: &HttpRequest,
        auth: Option<&AuthHeader>,
    ) -> Result<Request<Full<Bytes>>, TransportError> {
        let mut request = Request::builder()
            .method(&outgoing.method)
            .uri(&outgoing.path)
            .header(HOST, self.address())
            .header(ACCEPT, "application/json")
            .header(ACCEPT_ENCODING, "identity")
            .header("odata-version", "4.0");
        if !outgoing.body.is_empty() {
            request = request.header(CONTENT_TYPE, "application/json");
        }
        request = match auth {
            None => request,
            Some(AuthHeader::Password(value)) => request.header(AUTHORIZATION, value),
            Some(AuthHeader::Token(value)) => request.header(TOKEN, value),
        };
        request.body(Full::new(outgoing.body.clone())).map_err(|_| {
            TransportError::Permanent("named a resource with an invalid address".into())
        })
    }

    async fn connect(&mut self) -> Result<Connection, TransportError> {
        self.current_step = "a connection";
        let tcp = TcpStream::connect((self.host.as_str(), self.port)).await.map_err(|error| {
            TransportError::Transient(format!("cannot be connected to: {error}"))
        })?;
        // Disable Nagle's algorithm, because requests are small and sequential.
        let _ = tcp.set_nodelay(true);
        let Some((tls, verifier)) = &self.tls else { return http_handshake(tcp).await };
        self.current_step = "a TLS handshake";
        let name = ServerName::try_from(self.host.clone()).map_err(|_| {
            TransportError::Permanent("is not a valid name for a certificate".into())
        })?;
        match tls.connect(name, tcp).await {
            Ok(stream) => http_handshake(stream).await,
            Err(error) => Err(classify_tls_error(&error, verifier)),
        }
    }
}

async fn http_handshake(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
) -> Result<Connection, TransportError> {
    // Embedded servers may recognise only title-case header names.
    let http = Builder::new().title_case_headers(true).handshake(TokioIo::new(stream)).await;
    let (sender, connection) = http.map_err(|e| classify_http_error(&e))?;
    let mut driver = JoinSet::new();
    driver.spawn(async move {
        // The pending request receives any connection error.
        let _ = connection.await;
    });
    Ok(Connection { sender, _driver: driver })
}

async fn read_response(response: Response<Incoming>) -> Result<HttpResponse, TransportError> {
    let (mut head, body) = response.into_parts();
    let (mut frames, mut bytes) = (Limited::new(body, BODY_BYTES_MAX), Vec::new());
    let error = loop {
        match frames.frame().await {
            Some(Ok(frame)) => bytes.extend_from_slice(&frame.into_data().unwrap_or_default()),
            end => break end.and_then(Result::err),
        }
    };
    let body = parse_json_lossy(&bytes);
    // Tolerate a truncated body after an error status, because retrying a 401 can lock the account. Also accept any
    // JSON object that parses, however the connection ended.
    if let Some(error) = error.filter(|_| head.status.is_success() && !body.is_object()) {
        let why = match error.is::<LengthLimitError>() {
            true => "sent a response that exceeds the size limit",
            false => "closed the connection during its response",
        };
        return Err(TransportError::Transient(why.into()));
    }
    let location = head.headers.get(LOCATION).and_then(|value| value.to_str().ok());
    Ok(HttpResponse {
        status: head.status,
        location: location.map(str::to_owned),
        token: head.headers.remove(TOKEN).map(|mut token| {
            token.set_sensitive(true);
            token
        }),
        body,
    })
}

/// Parses JSON leniently, so that invalid bytes in hardware inventory strings do not hide the power state.
fn parse_json_lossy(bytes: &[u8]) -> Value {
    let text = String::from_utf8_lossy(bytes)
        .replace(|c: char| c.is_ascii_control() || c == '\u{feff}', " ");
    serde_json::from_str(&text).unwrap_or_default()
}

fn classify_http_error(error: &hyper::Error) -> TransportError {
    let reason = if error.is_parse() {
        "sent a response that is not HTTP"
    } else {
        "closed the connection without an answer"
    };
    TransportError::Transient(reason.into())
}

/// Classifies a failed TLS handshake. Certificate and protocol errors are permanent, and a broken connection is
/// transient.
fn classify_tls_error(error: &std::io::Error, verifier: &CertificateVerifier) -> TransportError {
    use rustls::AlertDescription::{HandshakeFailure, InsufficientSecurity, ProtocolVersion};
    use rustls::Error::{
        AlertReceived, General, InvalidCertificate, InvalidMessage, PeerIncompatible,
    };
    let cause = error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>());
    match (cause, verifier.last_fingerprint()) {
        (Some(General(why)), _) => TransportError::Permanent(format!("{why}, {ALTERNATIVE}")),
        (Some(InvalidCertificate(CertificateError::BadSignature)), _) => TransportError::Permanent(
            "is not trusted: a signature in its certificate or TLS handshake is invalid".into(),
        ),
        (Some(InvalidCertificate(why)), Some(seen)) => TransportError::Permanent(format!(
            "shows a certificate that is not trusted ({}). Its SHA-256 fingerprint is {seen}: \
             compare it with the BMC's own, then set tls_fingerprint to it",
            describe_certificate_error(why)
        )),
        (Some(InvalidMessage(_)), _) => {
            TransportError::Permanent("does not speak TLS on this port".into())
        }
        (
            Some(
                PeerIncompatible(_)
                | AlertReceived(HandshakeFailure | InsufficientSecurity | ProtocolVersion),
            ),
            _,
        ) => TransportError::Permanent(format!(
            "offers no TLS setup that this agent supports. It needs TLS 1.2 or later, ECDHE with AES-GCM or \
                 ChaCha20, and an RSA, P-256, P-384 or Ed25519 key. Change the BMC's TLS settings, {ALTERNATIVE}"
        )),
        _ => TransportError::Transient(format!("aborted the TLS handshake: {error}")),
    }
}

fn describe_certificate_error(why: &CertificateError) -> String {
    match why {
        CertificateError::ApplicationVerificationFailure => {
            "its fingerprint differs from tls_fingerprint".into()
        }
        // `Other` covers the reasons for rejecting a self-signed certificate.
        CertificateError::UnknownIssuer | CertificateError::Other(_) => {
            "its issuer is unknown on this host".into()
        }
        why => why.to_string(),
    }
}
