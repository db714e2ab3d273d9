//! The tokens of the HTTP API. They are kept outside the CIB, so that no restore or undo revives a revoked one.

use rota_types::{Text, WallTime};
use serde::{Deserialize, Serialize};

/// What the cluster stores of a token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiToken {
    /// The unique name by which the token is listed and revoked.
    pub name: Text,
    /// The user whose permissions the token has.
    pub user: Text,
    /// The SHA-256 digest of the secret.
    pub digest: [u8; 32],
    /// The first moment at which the token is invalid.
    pub expires: WallTime,
    /// Whether the token permits only reading, whatever its user may do.
    pub read_only: bool,
}

impl ApiToken {
    /// A token with all permissions of `user`.
    pub const fn new(name: Text, user: Text, digest: [u8; 32], expires: WallTime) -> Self {
        Self { name, user, digest, expires, read_only: false }
    }
}

/// A change to the set of tokens.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ApiTokenChange {
    /// Adds a token.
    Create(ApiToken),
    /// Deletes the token with this name.
    Revoke(Text),
}

/// A token that a client asks the daemon to generate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewApiToken {
    /// See [`ApiToken::name`].
    pub name: String,
    /// See [`ApiToken::user`]. The default is the caller.
    pub user: Option<String>,
    /// The token's lifetime.
    pub valid_seconds: u64,
    /// See [`ApiToken::read_only`].
    pub read_only: bool,
}
