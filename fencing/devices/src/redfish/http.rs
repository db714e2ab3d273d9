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

use super::trust::{Fingerprint, Judge};
use crate::limits::BODY_BYTES_MAX;

/// The session token header (DSP0266 13.3.4).
const TOKEN: HeaderName = HeaderName::from_static("x-auth-token");

/// The upstream agent uses OpenSSL, which still speaks legacy TLS.
const ALTERNATIVE: &str = "or use fence_redfish or fence_rota_ipmi";

/// An authentication header. Its value is never printed, and is wiped on drop.
#[derive(Clone)]
pub(crate) enum Key {
    /// Name and password.
    Password(HeaderValue),
    /// A session's token.
    Token(HeaderValue),
}

impl Key {
    /// The part to redact from messages.
    pub(crate) fn secret(&self) -> &str {
        let (Self::Password(value) | Self::Token(value)) = self;
        let text = value.to_str().unwrap_or_default();
        text.rsplit(' ').next().unwrap_or(text)
    }
}

/// A request. It may be sent again, so it must be idempotent.
#[derive(Clone)]
pub(crate) struct Ask {
    pub method: Method,
    pub path: String,
    /// JSON; wiped when it is dropped, since a login has the password in it.
    pub body: Bytes,
}

impl Ask {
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
pub(crate) struct Answer {
    pub status: StatusCode,
    pub location: Option<String>,
    pub token: Option<HeaderValue>,
    /// Null if the body is not JSON.
    pub body: Value,
}

/// Why there is no answer, as the end of a sentence that begins with the BMC's address.
#[derive(Debug)]
pub(crate) enum Setback {
    /// A transient failure.
    Passing(String),
    /// A permanent failure.
    Lasting(String),
}

/// The connection to a BMC.
pub(crate) struct Door {
    host: String,
    port: u16,
    tls: Option<(TlsConnector, Arc<Judge>)>,
    open: Option<Connection>,
    /// The current step, for the timeout message.
    pub waits_for: &'static str,
}

struct Connection {
    sender: SendRequest<Full<Bytes>>,
    /// The I/O task, aborted when the connection is dropped.
    _driver: JoinSet<()>,
}

impl Door {
    /// Uses TLS if a certificate verifier is given.
    pub(crate) fn new(
        host: &str,
        port: u16,
        judge: Option<Arc<Judge>>,
    ) -> Result<Self, rustls::Error> {
        let secure = |judge: Arc<Judge>| {
            let config = judge.config()?;
            Ok::<_, rustls::Error>((TlsConnector::from(Arc::new(config)), judge))
        };
        let tls = judge.map(secure).transpose()?;
        Ok(Self { host: host.into(), port, tls, open: None, waits_for: "a connection" })
    }

    /// The BMC's address, for messages and the Host header.
    pub(crate) fn address(&self) -> String {
        let (host, port) = (&self.host, self.port);
        if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
    }

    /// The certificate that was shown last.
    pub(crate) fn certificate(&self) -> Option<Fingerprint> {
        self.tls.as_ref().and_then(|(_, judge)| judge.seen())
    }

    /// Sends the request once. The connection is reused only after a complete response.
    pub(crate) async fn ask(&mut self, ask: &Ask, key: Option<&Key>) -> Result<Answer, Setback> {
        let request = self.request(ask, key)?;
        let mut connection = match self.still_open().await {
            Some(open) => open,
            None => self.connect().await?,
        };
        self.waits_for = "an answer";
        let response = connection.sender.send_request(request).await.map_err(|e| broken(&e))?;
        self.waits_for = "the end of an answer";
        let answer = read(response).await?;
        self.open = Some(connection);
        // 204 and errors may have an empty body, but a resource must be a JSON object.
        if ask.method == Method::GET && answer.status == StatusCode::OK && !answer.body.is_object()
        {
            return Err(Setback::Passing("sent a response that is not JSON".into()));
        }
        Ok(answer)
    }

    /// The last connection, unless the BMC has closed it.
    async fn still_open(&mut self) -> Option<Connection> {
        let mut open = self.open.take()?;
        open.sender.ready().await.ok()?;
        Some(open)
    }

    fn request(&self, ask: &Ask, key: Option<&Key>) -> Result<Request<Full<Bytes>>, Setback> {
        let mut request = Request::builder()
            .method(&ask.method)
            .uri(&ask.path)
            .header(HOST, self.address())
            .header(ACCEPT, "application/json")
            .header(ACCEPT_ENCODING, "identity")
            .header("odata-version", "4.0");
        if !ask.body.is_empty() {
            request = request.header(CONTENT_TYPE, "application/json");
        }
        request = match key {
            None => request,
            Some(Key::Password(value)) => request.header(AUTHORIZATION, value),
            Some(Key::Token(value)) => request.header(TOKEN, value),
        };
        request
            .body(Full::new(ask.body.clone()))
            .map_err(|_| Setback::Lasting("named a resource with an invalid address".into()))
    }

    async fn connect(&mut self) -> Result<Connection, Setback> {
        self.waits_for = "a connection";
        let tcp = TcpStream::connect((self.host.as_str(), self.port))
            .await
            .map_err(|error| Setback::Passing(format!("cannot be connected to: {error}")))?;
        // Requests are small and sequential.
        let _ = tcp.set_nodelay(true);
        let Some((tls, judge)) = &self.tls else { return speak(tcp).await };
        self.waits_for = "a TLS handshake";
        let name = ServerName::try_from(self.host.clone())
            .map_err(|_| Setback::Lasting("is not a valid name for a certificate".into()))?;
        match tls.connect(name, tcp).await {
            Ok(stream) => speak(stream).await,
            Err(error) => Err(no_tls(&error, judge)),
        }
    }
}

async fn speak(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
) -> Result<Connection, Setback> {
    // Embedded servers may recognise only title-case header names.
    let http = Builder::new().title_case_headers(true).handshake(TokioIo::new(stream)).await;
    let (sender, connection) = http.map_err(|e| broken(&e))?;
    let mut driver = JoinSet::new();
    driver.spawn(async move {
        // The pending request receives any connection error.
        let _ = connection.await;
    });
    Ok(Connection { sender, _driver: driver })
}

async fn read(response: Response<Incoming>) -> Result<Answer, Setback> {
    let (mut head, body) = response.into_parts();
    let (mut frames, mut bytes) = (Limited::new(body, BODY_BYTES_MAX), Vec::new());
    let error = loop {
        match frames.frame().await {
            Some(Ok(frame)) => bytes.extend_from_slice(&frame.into_data().unwrap_or_default()),
            end => break end.and_then(Result::err),
        }
    };
    let body = json(&bytes);
    // An error status stands without its body: repeating a 401 can lock the account. And a JSON object that parses
    // is complete, however the connection ended.
    if let Some(error) = error.filter(|_| head.status.is_success() && !body.is_object()) {
        let why = match error.is::<LengthLimitError>() {
            true => "sent a response that exceeds the size limit",
            false => "closed the connection during its response",
        };
        return Err(Setback::Passing(why.into()));
    }
    let location = head.headers.get(LOCATION).and_then(|value| value.to_str().ok());
    Ok(Answer {
        status: head.status,
        location: location.map(str::to_owned),
        token: head.headers.remove(TOKEN).map(|mut token| {
            token.set_sensitive(true);
            token
        }),
        body,
    })
}

/// Inventory strings hold whatever bytes the hardware has. They must not hide the power state.
fn json(bytes: &[u8]) -> Value {
    let text = String::from_utf8_lossy(bytes)
        .replace(|c: char| c.is_ascii_control() || c == '\u{feff}', " ");
    serde_json::from_str(&text).unwrap_or_default()
}

fn broken(error: &hyper::Error) -> Setback {
    let what = if error.is_parse() {
        "sent a response that is not HTTP"
    } else {
        "closed the connection without an answer"
    };
    Setback::Passing(what.into())
}

/// Classifies a failed TLS handshake. Certificate and protocol errors are permanent, and a broken connection is
/// transient.
fn no_tls(error: &std::io::Error, judge: &Judge) -> Setback {
    use rustls::AlertDescription::{HandshakeFailure, InsufficientSecurity, ProtocolVersion};
    use rustls::Error::{
        AlertReceived, General, InvalidCertificate, InvalidMessage, PeerIncompatible,
    };
    let cause = error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>());
    match (cause, judge.seen()) {
        (Some(General(why)), _) => Setback::Lasting(format!("{why}, {ALTERNATIVE}")),
        (Some(InvalidCertificate(CertificateError::BadSignature)), _) => Setback::Lasting(
            "is not trusted: a signature in its certificate or TLS handshake is invalid".into(),
        ),
        (Some(InvalidCertificate(why)), Some(seen)) => Setback::Lasting(format!(
            "shows a certificate that is not trusted ({}). Its SHA-256 fingerprint is {seen}: \
             compare it with the BMC's own, then set tls_fingerprint to it",
            distrust(why)
        )),
        (Some(InvalidMessage(_)), _) => Setback::Lasting("does not speak TLS on this port".into()),
        (
            Some(
                PeerIncompatible(_)
                | AlertReceived(HandshakeFailure | InsufficientSecurity | ProtocolVersion),
            ),
            _,
        ) => Setback::Lasting(format!(
            "offers no TLS setup that this agent supports. It needs TLS 1.2 or later, ECDHE with AES-GCM or \
                 ChaCha20, and an RSA, P-256, P-384 or Ed25519 key. Change the BMC's TLS settings, {ALTERNATIVE}"
        )),
        _ => Setback::Passing(format!("aborted the TLS handshake: {error}")),
    }
}

fn distrust(why: &CertificateError) -> String {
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
