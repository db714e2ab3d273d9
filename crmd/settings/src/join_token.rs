//! The join token: everything that a joining node needs, as one string.

use std::net::SocketAddr;
use std::str::FromStr;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::files::Error;

/// The length of a join token's one-time secret, in bytes.
pub const SECRET_LEN: usize = 16;

const PREFIX: &str = "rota1-";

/// The content of a join token.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinToken {
    /// The member addresses to try.
    pub addresses: Vec<SocketAddr>,
    /// The cluster's CA certificate (PEM), which is the only one that the joining node trusts.
    pub ca_certificate: String,
    /// A secret that is valid for one join, until it expires.
    pub secret: [u8; SECRET_LEN],
}

impl JoinToken {
    /// A token with a new secret.
    ///
    /// # Errors
    /// If the kernel returns no random bytes.
    pub fn new(addresses: Vec<SocketAddr>, ca_certificate: String) -> Result<Self, Error> {
        let mut secret = [0; SECRET_LEN];
        getrandom::fill(&mut secret).map_err(|source| Error::Random { source })?;
        Ok(Self { addresses, ca_certificate, secret })
    }

    /// The token as a string without whitespace.
    ///
    /// # Errors
    /// None in practice: the fields always encode.
    pub fn encode(&self) -> Result<String, Error> {
        let bytes = rmp_serde::to_vec(self)
            .map_err(|e| Error::JoinLine { why: format!("the token could not be encoded: {e}") })?;
        Ok(format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(bytes)))
    }
}

impl FromStr for JoinToken {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let body = text.trim().strip_prefix(PREFIX).ok_or_else(|| Error::JoinLine {
            why: format!("the token does not begin with '{PREFIX}'"),
        })?;
        let bytes = URL_SAFE_NO_PAD.decode(body).map_err(|_| Error::JoinLine {
            why: "the token is truncated or modified".to_owned(),
        })?;
        rmp_serde::from_slice(&bytes)
            .map_err(|_| Error::JoinLine { why: "the token is truncated or modified".to_owned() })
    }
}

/// The digest that the Raft log stores instead of the secret.
pub fn secret_digest(secret: &[u8]) -> [u8; 32] {
    Sha256::digest(secret).into()
}
