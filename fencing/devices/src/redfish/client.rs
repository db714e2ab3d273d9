//! Redfish requests with retries. All requests share one deadline and a limit on silence. A wrong password is tried
//! only once, and redirects to other hosts are not followed.

use hyper::Uri;
use rota_fencing::off_state::OffDetector;
use serde_json::Value;
use tokio::time::{Instant, sleep_until, timeout_at};

use super::http::{AuthHeader, HttpRequest, HttpResponse, HttpTransport, TransportError};
use super::login::basic_auth_header;
use super::options::{HTTP, HTTPS, Options};
use super::response::{ResponseClass, classify, error_summary};
use super::trust::{CertificateVerifier, Fingerprint};
use crate::failure::DeviceFailure;
use crate::limits::{REDIRECTS_MAX, RETRY_DELAY, RETRY_MAX};
use crate::sanitize::sanitize_line;

/// A Redfish client that performs one action on a BMC within one deadline.
pub(crate) struct Client {
    pub options: Options,
    pub deadline: Instant,
    transport: HttpTransport,
    basic_auth: AuthHeader,
    /// The BMC has served a protected resource since it last answered 401.
    pub(super) is_authenticated: bool,
    pub(super) session: Option<Session>,
    /// Why the client fell back to basic authentication although a session was configured.
    pub auth_fallback_reason: Option<String>,
    /// When the BMC stopped giving valid responses; `None` while it responds.
    pub(super) unresponsive_since: Option<Instant>,
    /// The number of retries of all requests so far.
    pub(super) retries: u32,
    /// When the action began.
    pub(super) began: Instant,
    pub(super) off_detector: OffDetector,
}

/// An open session.
pub(super) struct Session {
    pub token: AuthHeader,
    /// The resource to delete at logout.
    pub path: String,
}

impl Client {
    /// Loads the trusted certificates. Does not contact the BMC.
    pub(crate) async fn new(options: Options, deadline: Instant) -> Result<Self, DeviceFailure> {
        let verifier = match options.trust.clone() {
            None => None,
            Some(trust) => {
                // Load the certificates on a blocking thread, so that a hung disk blocks neither the deadline nor other
                // tasks.
                let verifier =
                    tokio::task::spawn_blocking(move || CertificateVerifier::new(&trust));
                let verifier = timeout_at(deadline, verifier).await.map_err(|_| {
                    DeviceFailure::TimedOut("reading the trusted certificates".into())
                })?;
                let verifier =
                    verifier.map_err(|error| DeviceFailure::Unreachable(error.to_string()))?;
                Some(verifier.map_err(|error| DeviceFailure::Refused(error.to_string()))?)
            }
        };
        let transport = HttpTransport::new(&options.host, options.port, verifier);
        Ok(Self {
            transport: transport.map_err(|error| DeviceFailure::Refused(error.to_string()))?,
            basic_auth: basic_auth_header(&options)?,
            options,
            deadline,
            is_authenticated: false,
            session: None,
            auth_fallback_reason: None,
            unresponsive_since: None,
            retries: 0,
            began: Instant::now(),
            off_detector: OffDetector::default(),
        })
    }

    /// The BMC's address, for messages.
    pub(crate) fn address(&self) -> String {
        self.transport.address()
    }

    /// The fingerprint of the BMC's certificate, if a TLS handshake has taken place.
    pub(super) fn certificate(&self) -> Option<Fingerprint> {
        self.transport.certificate()
    }

    /// Reads a resource, retrying while the BMC is busy.
    pub(crate) async fn get_resource(&mut self, path: &str) -> Result<Value, DeviceFailure> {
        let mut tries = 0;
        loop {
            let response = self.send_authenticated(&HttpRequest::get(path)).await?;
            let why = self.describe_response(&response);
            match classify(&response) {
                ResponseClass::Success => return Ok(response.body),
                ResponseClass::Busy => {
                    self.back_off(&mut tries, &format!("{why} to GET {path}")).await?
                }
                ResponseClass::Forbidden
                | ResponseClass::BadRequest
                | ResponseClass::Unauthorized
                | ResponseClass::Redirect => {
                    return Err(DeviceFailure::Refused(format!("{why} to GET {path}")));
                }
            }
        }
    }

    /// Reads a resource that fencing does not require. Returns `None` if the request fails or is slow.
    pub(super) async fn read_optional(&mut self, path: &str) -> Option<Value> {
        let response = timeout_at(
            self.optional_request_deadline(),
            self.send_authenticated(&HttpRequest::get(path)),
        )
        .await;
        self.unresponsive_since = None;
        response
            .ok()?
            .ok()
            .filter(|response| classify(response) == ResponseClass::Success)
            .map(|response| response.body)
    }

    /// The deadline for optional requests, which leaves most of the time to the required ones.
    pub(super) fn optional_request_deadline(&self) -> Instant {
        Instant::now() + self.options.silence_timeout.min(self.deadline - Instant::now()) / 3
    }

    /// Sends an authenticated request, following redirects and renewing an expired session.
    pub(crate) async fn send_authenticated(
        &mut self,
        request: &HttpRequest,
    ) -> Result<HttpResponse, DeviceFailure> {
        let mut request = request.clone();
        let (mut redirects, mut renewed) = (0, false);
        loop {
            let session = self.session.as_ref().map(|session| session.token.clone());
            let auth = session.as_ref().unwrap_or(&self.basic_auth).clone();
            let response = self.send_with_retries(&request, Some(&auth)).await?;
            match classify(&response) {
                ResponseClass::Redirect if redirects < REDIRECTS_MAX => {
                    request.path =
                        self.same_origin_path(response.location.as_deref().unwrap_or_default())?;
                    redirects += 1;
                }
                // Sessions expire, and are lost when the BMC restarts.
                ResponseClass::Unauthorized if session.is_some() && !renewed => {
                    self.session = None;
                    self.log_in().await?;
                    renewed = true;
                }
                // Retry once: the password has just worked, and some BMCs answer 401 under load.
                ResponseClass::Unauthorized if session.is_none() && self.is_authenticated => {
                    self.is_authenticated = false;
                    self.back_off(&mut 0, &self.describe_response(&response)).await?;
                }
                ResponseClass::Unauthorized => return Err(self.authentication_failure(&response)),
                ResponseClass::Redirect => {
                    let why = format!("{} sent too many redirects", self.address());
                    return Err(DeviceFailure::Refused(why));
                }
                ResponseClass::Success => {
                    // Reading the service root does not verify the password, because it needs no login.
                    self.is_authenticated |=
                        request.path.trim_end_matches('/') != self.options.service_root;
                    return Ok(response);
                }
                ResponseClass::Busy | ResponseClass::Forbidden | ResponseClass::BadRequest => {
                    return Ok(response);
                }
            }
        }
    }

    /// Sleeps with exponential backoff. Fails with `timeout_reason` if the sleep would reach the deadline.
    pub(crate) async fn back_off(
        &mut self,
        tries: &mut u32,
        timeout_reason: &str,
    ) -> Result<(), DeviceFailure> {
        let end = Instant::now() + (RETRY_DELAY * 2_u32.saturating_pow(*tries)).min(RETRY_MAX);
        if end >= self.deadline {
            return Err(DeviceFailure::TimedOut(timeout_reason.into()));
        }
        *tries += 1;
        self.retries += 1;
        sleep_until(end).await;
        Ok(())
    }

    /// Describes a response for error messages: the BMC's address, the status and its redacted message.
    pub(crate) fn describe_response(&self, response: &HttpResponse) -> String {
        format!("{} answered {}", self.address(), self.redacted_error(response))
    }

    /// The BMC's error message with secrets redacted, because it may echo the request.
    pub(super) fn redacted_error(&self, response: &HttpResponse) -> String {
        let token = self.session.as_ref().map(|session| session.token.secret());
        let secrets = [self.basic_auth.secret(), self.options.password.as_str()];
        let mut message = error_summary(response);
        for secret in secrets.into_iter().chain(token) {
            message = message.replace(secret, "***");
        }
        sanitize_line(&message)
    }

    /// Sends a request and returns the response, reconnecting as needed.
    pub(super) async fn send_with_retries(
        &mut self,
        request: &HttpRequest,
        auth: Option<&AuthHeader>,
    ) -> Result<HttpResponse, DeviceFailure> {
        let mut tries = 0;
        let mut last = None;
        loop {
            let since = *self.unresponsive_since.get_or_insert_with(Instant::now);
            let silence_deadline = since + self.options.silence_timeout;
            let result =
                timeout_at(silence_deadline.min(self.deadline), self.transport.send(request, auth))
                    .await;
            let why = match (result, last) {
                (Ok(Ok(response)), _) => {
                    self.unresponsive_since = None;
                    return Ok(response);
                }
                (Ok(Err(TransportError::Permanent(why))), _) => {
                    return Err(DeviceFailure::Refused(format!("{} {why}", self.address())));
                }
                (Ok(Err(TransportError::Transient(why))), _) => format!("{} {why}", self.address()),
                // The previous error is more informative than this timeout.
                (Err(_), Some(last)) => last,
                (Err(_), None) => {
                    format!(
                        "{} timed out, waiting for {}",
                        self.address(),
                        self.transport.current_step
                    )
                }
            };
            if Instant::now() >= silence_deadline {
                return Err(DeviceFailure::Unreachable(why));
            }
            self.back_off(&mut tries, &why).await?;
            last = Some(why);
        }
    }

    /// The path of a redirect or link, if it points to this BMC. On another server the path may be a different host's,
    /// and the password must not be sent there.
    pub(super) fn same_origin_path(&self, location: &str) -> Result<String, DeviceFailure> {
        let scheme = if self.options.trust.is_some() { "https" } else { "http" };
        let usual = if self.options.trust.is_some() { HTTPS } else { HTTP };
        let ours = |uri: &Uri| match uri.host() {
            None => location.starts_with('/'),
            Some(host) => {
                host.trim_matches(['[', ']']) == self.options.host
                    && uri.port_u16().unwrap_or(usual) == self.options.port
                    && uri.scheme_str() == Some(scheme)
            }
        };
        let uri = location.parse::<Uri>().ok().filter(ours);
        match uri.as_ref().and_then(Uri::path_and_query) {
            Some(path) => Ok(path.to_string()),
            None => Err(DeviceFailure::Refused(format!(
                "the BMC at {} redirects to {}, which is not followed by this fence agent: \
                 correct the device parameters ip and ipport",
                self.address(),
                sanitize_line(location)
            ))),
        }
    }
}
