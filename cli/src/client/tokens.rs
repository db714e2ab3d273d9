//! What lets others in: hosts by a token, browsers by a link.

use std::time::Duration;

use rota_wire::admin::{TokenRequest, WebLinkRequest};

use super::Client;
use crate::error::Error;

impl Client {
    /// A new join line.
    ///
    /// # Errors
    /// When the cluster has no quorum.
    pub fn token(&mut self, valid: Duration) -> Result<String, Error> {
        let request = TokenRequest { valid_seconds: valid.as_secs() };
        let reply = self.write(async |mut admin| admin.token(request).await)?;
        Ok(reply.join_line)
    }

    /// A link by which a browser signs in, and the digest of the certificate that it is shown.
    ///
    /// # Errors
    /// When there is no page.
    pub fn web_link(&mut self) -> Result<(String, String), Error> {
        let reply = self.read(async |mut admin| admin.web_link(WebLinkRequest {}).await)?;
        Ok((reply.link, reply.fingerprint))
    }
}
