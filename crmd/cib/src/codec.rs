//! MessagePack codecs of the CIB types that pass between processes.

use crate::change::{Change, NewValue};
use crate::status::Status;

/// Why bytes could not be decoded.
pub type DecodeError = rmp_serde::decode::Error;

/// Why a value could not be encoded.
pub type EncodeError = rmp_serde::encode::Error;

/// Gives each type the methods `encode` and `decode`. The caller must depend on `rmp-serde`.
///
/// serde generates megabytes of code for these types. The methods are neither generic nor inlined,
/// so that code is compiled in the type's crate instead of in each caller's.
#[macro_export]
macro_rules! impl_codec {
    ($($name:ty),+) => {$(
        impl $name {
            /// Encodes the value as MessagePack with field names.
            ///
            /// # Errors
            /// None in practice: all fields can be encoded.
            #[inline(never)]
            pub fn encode(&self) -> Result<Vec<u8>, $crate::codec::EncodeError> {
                ::rmp_serde::to_vec_named(self)
            }

            /// Decodes the output of [`Self::encode`].
            ///
            /// # Errors
            /// If the bytes are damaged, or hold a variant that this release does not know.
            #[inline(never)]
            pub fn decode(bytes: &[u8]) -> Result<Self, $crate::codec::DecodeError> {
                ::rmp_serde::from_slice(bytes)
            }
        }
    )+};
}

impl_codec!(Change, NewValue, Status);
