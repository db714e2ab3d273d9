//! Digests by which replicas compare their states.

use md5::{Digest, Md5};

use super::ClusterState;
use crate::protocol::entry::CodecError;
use crate::protocol::message::StateDigest;

/// A digest to compute off the main loop.
#[derive(Clone, Debug, PartialEq)]
pub struct DigestJob {
    /// The last applied Raft log index.
    pub index: u64,
    /// The cluster state after applying the Raft log up to `index`.
    pub state: ClusterState,
}

impl DigestJob {
    /// Computes the digest.
    ///
    /// # Errors
    /// Does not fail in practice, because all fields can be encoded.
    pub fn run(&self) -> Result<StateDigest, CodecError> {
        Ok(StateDigest { index: self.index, value: Md5::digest(self.state.encode()?).into() })
    }
}
