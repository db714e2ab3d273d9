//! MessagePack codecs of what a remote node sends, receives and saves.

use rota_cib::codec::{DecodeError, EncodeError};

use super::{DownstreamMessage, Gateway, GatewayNotice, RemoteSavedState, UpstreamMessage};

rota_cib::impl_codec!(UpstreamMessage, DownstreamMessage, GatewayNotice, RemoteSavedState);

impl Gateway {
    /// Encodes the list of gateways for a node that joins.
    ///
    /// # Errors
    /// None in practice: all fields can be encoded.
    #[inline(never)]
    pub fn encode_list(gateways: &[Self]) -> Result<Vec<u8>, EncodeError> {
        rmp_serde::to_vec_named(gateways)
    }

    /// Decodes the output of [`Self::encode_list`].
    ///
    /// # Errors
    /// If the bytes are damaged.
    #[inline(never)]
    pub fn decode_list(bytes: &[u8]) -> Result<Vec<Self>, DecodeError> {
        rmp_serde::from_slice(bytes)
    }
}
