//! Passphrase encryption: PBKDF2-HMAC-SHA256 (RFC 8018) derives a key for ChaCha20-Poly1305 (RFC 8439).

use std::num::NonZeroU32;

use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::pbkdf2;
use ring::rand::{SecureRandom as _, SystemRandom};

/// The magic prefix. The format version, the salt and the ciphertext follow it.
const MAGIC: &[u8] = b"rota backup ";
const FORMAT_VERSION: &[u8] = b"1\n";
const SALT_LEN: usize = 16;

/// The iteration count from OWASP's "Password Storage Cheat Sheet". Changing it needs a new format version.
const PBKDF2_ROUNDS: NonZeroU32 = NonZeroU32::new(600_000).expect("not zero");

/// Why a backup cannot be made or read.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The magic prefix is missing.
    #[error("the file is not a Rota backup; restore a CIB with 'rota cluster cib-push'")]
    NotABackup,
    /// The format version is unknown.
    #[error("the backup was written by a newer release: install that release")]
    UnsupportedVersion,
    /// Authentication of the ciphertext failed.
    #[error("the passphrase is wrong, or the file is damaged")]
    DecryptionFailed,
    /// The random number generator or the cipher failed.
    #[error("encryption failed: no random numbers are available")]
    EncryptionFailed,
}

/// Encrypts `content`, and returns the bytes of the file.
///
/// # Errors
/// When the system has no random numbers.
pub fn encrypt(mut content: Vec<u8>, passphrase: &str) -> Result<Vec<u8>, Error> {
    let mut salt = [0; SALT_LEN];
    SystemRandom::new().fill(&mut salt).map_err(|_| Error::EncryptionFailed)?;
    let key = derive_key(passphrase, &salt)?;
    key.seal_in_place_append_tag(nonce(), Aad::from(FORMAT_VERSION), &mut content)
        .map_err(|_| Error::EncryptionFailed)?;
    Ok([MAGIC, FORMAT_VERSION, &salt, &content].concat())
}

/// An encrypted backup with a valid header.
pub struct EncryptedBackup<'a> {
    salt: &'a [u8],
    ciphertext: &'a [u8],
}

impl<'a> EncryptedBackup<'a> {
    /// Checks the header, which needs no passphrase.
    ///
    /// # Errors
    /// When the file is not a backup that this release can read.
    pub fn parse(file: &'a [u8]) -> Result<Self, Error> {
        let rest = file.strip_prefix(MAGIC).ok_or(Error::NotABackup)?;
        let rest = rest.strip_prefix(FORMAT_VERSION).ok_or(Error::UnsupportedVersion)?;
        let (salt, ciphertext) = rest.split_at_checked(SALT_LEN).ok_or(Error::DecryptionFailed)?;
        Ok(Self { salt, ciphertext })
    }

    /// Decrypts the content.
    ///
    /// # Errors
    /// When the passphrase is wrong or the file is damaged.
    pub fn decrypt(&self, passphrase: &str) -> Result<Vec<u8>, Error> {
        let (key, mut content) = (derive_key(passphrase, self.salt)?, self.ciphertext.to_vec());
        let decrypted = key.open_in_place(nonce(), Aad::from(FORMAT_VERSION), &mut content);
        Ok(decrypted.map_err(|_| Error::DecryptionFailed)?.to_vec())
    }
}

fn derive_key(passphrase: &str, salt: &[u8]) -> Result<LessSafeKey, Error> {
    let mut key = [0; 32];
    pbkdf2::derive(
        pbkdf2::PBKDF2_HMAC_SHA256,
        PBKDF2_ROUNDS,
        salt,
        passphrase.as_bytes(),
        &mut key,
    );
    UnboundKey::new(&CHACHA20_POLY1305, &key)
        .map(LessSafeKey::new)
        .map_err(|_| Error::EncryptionFailed)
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
        let parse_error = |file: &[u8]| EncryptedBackup::parse(file).err();
        assert_eq!(parse_error(b"<cib/>"), Some(Error::NotABackup));
        assert_eq!(
            parse_error(b"rota backup 2\n0123456789abcdef"),
            Some(Error::UnsupportedVersion)
        );
        assert_eq!(parse_error(b"rota backup 1\ncut off"), Some(Error::DecryptionFailed));
    }
}
