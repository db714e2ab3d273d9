//! A file that only a passphrase opens: PBKDF2-HMAC-SHA256 (RFC 8018) makes the key for ChaCha20-Poly1305
//! (RFC 8439).

use std::num::NonZeroU32;

use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::pbkdf2;
use ring::rand::{SecureRandom as _, SystemRandom};

/// What every backup begins with, and what follows that in this format. Then come the salt and what is sealed.
const KIND: &[u8] = b"rota backup ";
const FORMAT: &[u8] = b"1\n";
const SALT_LEN: usize = 16;

/// As OWASP's "Password Storage Cheat Sheet" has it. Another number is another format.
const ROUNDS: NonZeroU32 = NonZeroU32::new(600_000).expect("not zero");

/// Why a backup cannot be made or read.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// It does not begin as one.
    #[error("the file is not a Rota backup; restore a CIB with 'rota cluster cib-push'")]
    OtherKind,
    /// It is one of another format.
    #[error("the backup was written by a newer release: install that release")]
    Newer,
    /// The seal does not hold.
    #[error("the passphrase is wrong, or the file is damaged")]
    Shut,
    /// The system failed.
    #[error("encryption failed: no random numbers are available")]
    NoKey,
}

/// The file for this content.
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

/// A file that may be a backup.
pub struct Sealed<'a> {
    salt: &'a [u8],
    content: &'a [u8],
}

impl<'a> Sealed<'a> {
    /// Looks at its head, before anybody is asked for a passphrase.
    ///
    /// # Errors
    /// When it is none that this version reads.
    pub fn of(file: &'a [u8]) -> Result<Self, Error> {
        let rest = file.strip_prefix(KIND).ok_or(Error::OtherKind)?;
        let rest = rest.strip_prefix(FORMAT).ok_or(Error::Newer)?;
        let (salt, content) = rest.split_at_checked(SALT_LEN).ok_or(Error::Shut)?;
        Ok(Self { salt, content })
    }

    /// What is in it.
    ///
    /// # Errors
    /// When the passphrase is another one, or a bit has changed.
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

/// Each file has a salt of its own, and so a key that seals nothing else.
fn nonce() -> Nonce {
    Nonce::assume_unique_for_key([0; NONCE_LEN])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_files_are_told_from_backups() {
        let why = |file: &[u8]| Sealed::of(file).err();
        assert_eq!(why(b"<cib/>"), Some(Error::OtherKind));
        assert_eq!(why(b"rota backup 2\n0123456789abcdef"), Some(Error::Newer));
        assert_eq!(why(b"rota backup 1\ncut off"), Some(Error::Shut));
    }
}
