//! MessagePack codecs of the CIB types that pass between processes.

use serde::{Deserialize, Serialize};

use crate::change::{AttributeChange, Change, NewValue};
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

/// The one variant of [`Change`] that a remote node handles. Without the others, its daemon is a megabyte smaller.
#[derive(Serialize, Deserialize)]
enum AttributeOnly<T> {
    SetAttribute(T),
}

impl AttributeChange {
    /// Encodes this as a [`Change::SetAttribute`].
    ///
    /// # Errors
    /// None in practice: all fields can be encoded.
    pub fn encode_as_change(&self) -> Result<Vec<u8>, EncodeError> {
        rmp_serde::to_vec_named(&AttributeOnly::SetAttribute(self))
    }

    /// Decodes the output of [`Change::encode`], if it is a [`Change::SetAttribute`].
    pub fn decode_from_change(bytes: &[u8]) -> Option<Self> {
        rmp_serde::from_slice(bytes).ok().map(|AttributeOnly::SetAttribute(change)| change)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::change::{AttributeKind, Lifetime};

    #[test]
    fn an_attribute_change_is_encoded_like_the_whole_enum() {
        let write = AttributeChange {
            node: "1".into(),
            name: "load".into(),
            value: NewValue::Add(2),
            lifetime: Lifetime::Forever,
            kind: AttributeKind::Utilization,
            set: Some("extra".into()),
        };
        let bytes = Change::SetAttribute(write.clone()).encode().unwrap();
        assert_eq!(write.encode_as_change().unwrap(), bytes);
        assert_eq!(AttributeChange::decode_from_change(&bytes), Some(write));
        let other = Change::RaiseAdminEpoch(2).encode().unwrap();
        assert_eq!(AttributeChange::decode_from_change(&other), None);
    }
}
