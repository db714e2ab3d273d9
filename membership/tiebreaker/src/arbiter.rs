//! The arbiter: a small service that keeps the records of many pairs.
//!
//! It learns nothing about a cluster but two records and a random key, of which it stores only the digest.

mod client;
mod directory;
mod server;
mod token;

pub(crate) use client::ArbiterClient;
pub use directory::issue_token;
pub use server::Arbiter;
pub(crate) use token::ArbiterToken;

/// The arbiter's default TCP port.
pub const DEFAULT_PORT: u16 = 7611;

/// The arbiter's default directory.
pub const DEFAULT_DIRECTORY: &str = "/var/lib/rota-arbiter";

/// The name in every arbiter's certificate. A client trusts only the certificate from its token.
const SERVER_NAME: &str = "rota-arbiter";
