//! Basic and session authentication. Every buffer derived from the password is wiped on drop.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hyper::Uri;
use hyper::body::Bytes;
use hyper::header::HeaderValue;
use serde::Serialize;
use tokio::time::Instant;
use zeroize::Zeroizing;

use super::client::{Client, Session};
use super::http::{AuthHeader, HttpRequest, HttpResponse};
use super::options::Options;
use super::response::{ResponseClass, classify};
use crate::failure::DeviceFailure;

/// The body of a Redfish session login request (DSP0266 13.3.4.2).
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct Credentials<'a> {
    user_name: &'a str,
    password: &'a str,
}

impl Client {
    /// Opens a session, falling back to basic authentication if none is available.
    pub(crate) async fn log_in(&mut self) -> Result<(), DeviceFailure> {
        let root = self
            .send_with_retries(&HttpRequest::get(&format!("{}/", self.options.service_root)), None)
            .await?;
        let Some(sessions) = root.body["Links"]["Sessions"]["@odata.id"].as_str() else {
            // Do not try to log in: a BMC without sessions may answer as if the password were wrong.
            self.auth_fallback_reason =
                Some("basic authentication, because the BMC offers no sessions".into());
            return Ok(());
        };
        let login = HttpRequest::post(sessions, encode_credentials(&self.options)?);
        let response = self.send_with_retries(&login, None).await?;
        // The URL may use another name of the BMC, because only its path is used.
        let location = response.location.as_deref().or(response.body["@odata.id"].as_str());
        let path =
            location.and_then(|location| location.parse::<Uri>().ok()).map(|uri| uri.path().into());
        match (classify(&response), &response.token, path) {
            (ResponseClass::Unauthorized, _, _) => {
                return Err(self.authentication_failure(&response));
            }
            (ResponseClass::Success, Some(token), Some(path)) => {
                self.session = Some(Session { token: AuthHeader::Token(token.clone()), path });
            }
            _ => {
                let why = self.redacted_error(&response);
                self.auth_fallback_reason = Some(format!(
                    "basic authentication, because no session could be opened: {why}"
                ));
            }
        }
        Ok(())
    }

    /// Deletes the session, if there is one, within this time.
    pub(crate) async fn log_out(&mut self, time: Duration) {
        if let Some(Session { token, path }) = self.session.take() {
            self.unresponsive_since = None;
            self.deadline = Instant::now() + time;
            // Ignore errors: an unreachable BMC has lost its sessions or will expire them.
            let _ = self.send_with_retries(&HttpRequest::delete(&path), Some(&token)).await;
        }
    }

    /// Reports a rejected login as permanent. Retries could lock out the user or this host, so a typo would disable all
    /// fencing.
    pub(super) fn authentication_failure(&self, response: &HttpResponse) -> DeviceFailure {
        let why = self.describe_response(response);
        DeviceFailure::LoginRejected(format!(
            "{why}: wrong user name or password; not tried again, to avoid an account lockout"
        ))
    }
}

/// Builds the HTTP basic authentication header (RFC 7617).
pub(super) fn basic_auth_header(options: &Options) -> Result<AuthHeader, DeviceFailure> {
    const SCHEME: &[u8] = b"Basic ";
    let (user, password) = (options.user.as_bytes(), options.password.as_bytes());
    let plain = Zeroizing::new([user, b":", password].concat());
    let mut value = Zeroizing::new(vec![0; SCHEME.len() + plain.len().div_ceil(3) * 4]);
    value[..SCHEME.len()].copy_from_slice(SCHEME);
    let encoded = STANDARD.encode_slice(&plain, &mut value[SCHEME.len()..]);
    let header = HeaderValue::from_maybe_shared(Bytes::from_owner(value));
    match (encoded, header) {
        (Ok(_), Ok(mut header)) => {
            header.set_sensitive(true);
            Ok(AuthHeader::Password(header))
        }
        _ => {
            Err(DeviceFailure::Refused("the password is too long for a request to the BMC".into()))
        }
    }
}

fn encode_credentials(options: &Options) -> Result<Zeroizing<Vec<u8>>, DeviceFailure> {
    let (user_name, password) = (options.user.as_str(), options.password.as_str());
    // Reserve six bytes per escaped byte, because a reallocation would leave copies of the password in memory.
    let capacity = 64 + 6 * (user_name.len() + password.len());
    let mut body = Zeroizing::new(Vec::with_capacity(capacity));
    serde_json::to_writer(&mut *body, &Credentials { user_name, password }).map_err(|error| {
        DeviceFailure::Refused(format!("could not encode the login request for the BMC: {error}"))
    })?;
    Ok(body)
}
