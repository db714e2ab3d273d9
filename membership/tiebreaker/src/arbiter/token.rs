//! The single-use token with which a pair registers.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use crate::{Error, verified, with_checksum};

const PREFIX: &str = "rota-arbiter1.";

/// Where an arbiter is, how to recognise it, and the permission to register one pair.
pub(crate) struct ArbiterToken {
    pub secret: [u8; 32],
    /// `HOST:PORT`.
    pub address: String,
    /// The arbiter's certificate in PEM form.
    pub certificate: String,
}

impl ArbiterToken {
    pub fn encode(&self) -> String {
        let content =
            [&self.secret, self.address.as_bytes(), b"\n", self.certificate.as_bytes()].concat();
        format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(with_checksum(&content)))
    }

    pub fn parse(text: &str) -> Result<Self, Error> {
        let parse = || {
            let bytes = URL_SAFE_NO_PAD.decode(text.trim().strip_prefix(PREFIX)?).ok()?;
            let (secret, rest) =
                verified(&bytes, bytes.len().checked_sub(4)?)?.split_first_chunk()?;
            let (address, certificate) = std::str::from_utf8(rest).ok()?.split_once('\n')?;
            Some(Self { secret: *secret, address: address.into(), certificate: certificate.into() })
        };
        parse().ok_or(Error::MalformedToken)
    }
}
