//! Join tokens and web UI sign-in links.

use std::time::Duration;

use rota_edit::error::Error;
use rota_protocol::request::ClientRequest;
use rota_rpc::admin::WebLinkRequest;

use super::Client;

/// How long a join token is valid by default.
pub const DEFAULT_TOKEN_LIFETIME: Duration = Duration::from_secs(24 * 3600);

impl Client {
    /// Creates a join token for a remote or guest node, replacing any unused token for that node.
    ///
    /// # Errors
    /// When there is no such node, or the cluster has no quorum.
    pub fn create_remote_token(&mut self, node: &str, lifetime: Duration) -> Result<String, Error> {
        self.submit_for_output(&ClientRequest::CreateRemoteToken(node.into(), lifetime))
    }

    /// Creates a token with which a host joins as a cluster member.
    ///
    /// # Errors
    /// When the cluster has no quorum.
    pub fn create_join_token(&mut self, lifetime: Duration) -> Result<String, Error> {
        self.submit_for_output(&ClientRequest::CreateJoinToken(lifetime))
    }

    /// A sign-in link for the web UI, and the fingerprint of its certificate.
    ///
    /// # Errors
    /// When the web UI is disabled.
    pub fn web_login_link(&mut self) -> Result<(String, String), Error> {
        let reply = self.call_read(async |mut admin| admin.web_link(WebLinkRequest {}).await)?;
        Ok((reply.link, reply.fingerprint))
    }
}
