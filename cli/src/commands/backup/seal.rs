//! Passphrase encryption: PBKDF2-HMAC-SHA256 (RFC 8018) derives a key for ChaCha20-Poly1305 (RFC 8439).

use std::num::NonZeroU32;

use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::pbkdf2;
use ring::rand::{SecureRandom as _, SystemRandom};

/// The magic prefix. The format version, the salt and the ciphertext follow it.
const KIND: &[u8] = b"rota backup ";
const FORMAT: &[u8] = b"1\n";
const SALT_LEN: usize = 16;

/// From OWASP's "Password Storage Cheat Sheet". Changing it needs a new format version.
const ROUNDS: NonZeroU32 = NonZeroU32::new(600_000).expect("not zero");

/// Why a backup cannot be made or read.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The magic prefix is missing.
    #[error("the file is not a Rota backup; restore a CIB with 'rota cluster cib-push'")]
    OtherKind,
    /// The format version is unknown.
    #[error("the backup was written by a newer release: install that release")]
    Newer,
    /// Authentication of the ciphertext failed.
    #[error("the passphrase is wrong, or the file is damaged")]
    Shut,
    /// The random number generator or the cipher failed.
    #[error("encryption failed: no random numbers are available")]
    NoKey,
}

/// Encrypts `content`, and returns the bytes of the file.
///
/// # Errors
/// When the system has no random numbers.
pub fn seal(mut content: Vec<u8>, passphrase: &str) -> Result<Vec<u8>, Error> {
    let mut salt = [0; SALT_LEN];
    SystemRandom::new().fill(&mut salt).map_err(|_| Error::NoKey)?;
    let key = key(passphrase, &salt)?;
    key.seal_in_place_append_tag(nonce(), Aad::from(FORMAT), &mut content)
        .map_err(|_| Error::NoKey)?;
    Ok([KIND, FORMAT, &salt, &content].concat())
}

/// An encrypted backup with a valid header.
pub struct Sealed<'a> {
    salt: &'a [u8],
    content: &'a [u8],
}

impl<'a> Sealed<'a> {
    /// Checks the header, which needs no passphrase.
    ///
    /// # Errors
    /// When the file is not a backup that this release can read.
    pub fn of(file: &'a [u8]) -> Result<Self, Error> {
        let rest = file.strip_prefix(KIND).ok_or(Error::OtherKind)?;
        let rest = rest.strip_prefix(FORMAT).ok_or(Error::Newer)?;
        let (salt, content) = rest.split_at_checked(SALT_LEN).ok_or(Error::Shut)?;
        Ok(Self { salt, content })
    }

    /// Decrypts the content.
    ///
    /// # Errors
    /// When the passphrase is wrong or the file is damaged.
    pub fn open(&self, passphrase: &str) -> Result<Vec<u8>, Error> {
        let (key, mut content) = (key(passphrase, self.salt)?, self.content.to_vec());
        let opened = key.open_in_place(nonce(), Aad::from(FORMAT), &mut content);
        Ok(opened.map_err(|_| Error::Shut)?.to_vec())
    }
}

fn key(passphrase: &str, salt: &[u8]) -> Result<LessSafeKey, Error> {
    let mut key = [0; 32];
    pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA256, ROUNDS, salt, passphrase.as_bytes(), &mut key);
    UnboundKey::new(&CHACHA20_POLY1305, &key).map(LessSafeKey::new).map_err(|_| Error::NoKey)
}

/// A fixed nonce is safe: each file has its own salt, so each key is used once.
fn nonce() -> Nonce {
    Nonce::assume_unique_for_key([0; NONCE_LEN])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_headers_are_rejected() {
        let why = |file: &[u8]| Sealed::of(file).err();
        assert_eq!(why(b"<cib/>"), Some(Error::OtherKind));
        assert_eq!(why(b"rota backup 2\n0123456789abcdef"), Some(Error::Newer));
        assert_eq!(why(b"rota backup 1\ncut off"), Some(Error::Shut));
    }
}
