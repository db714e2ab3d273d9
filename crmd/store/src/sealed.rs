//! Encrypts values with the host's key, so that a copy of the state directory (a backup, a returned disk) reveals no
//! fence device passwords.
//!
//! The cipher is XChaCha20-Poly1305 with a random nonce, and the record's key as associated data. The header of
//! [`crate::value`] precedes it, so that an older Rota leaves such a store unchanged. A store is encrypted entirely or
//! not at all: one created without a key stays unencrypted.

use std::ops::ControlFlow;

use chacha20poly1305::aead::{Aead as _, KeyInit as _, Payload};
use chacha20poly1305::{XChaCha20Poly1305, XNonce};

use crate::Error;
use crate::kv::{Batch, Kv, Visit};
use crate::value::{self, META, SEALED};

const NONCE_BYTES: usize = 24;

/// A store's encryption key.
#[derive(Clone)]
pub struct Key(XChaCha20Poly1305);

impl From<[u8; 32]> for Key {
    fn from(bytes: [u8; 32]) -> Self {
        Self(XChaCha20Poly1305::new(&bytes.into()))
    }
}

impl Key {
    /// Encrypts a value and binds it to `place`.
    ///
    /// # Errors
    /// When the system has no random numbers.
    pub fn seal(&self, place: &[u8], plain: &[u8]) -> Result<Vec<u8>, Error> {
        let mut nonce = [0; NONCE_BYTES];
        getrandom::fill(&mut nonce).map_err(std::io::Error::from)?;
        let sealed = self.0.encrypt(XNonce::from_slice(&nonce), Payload { msg: plain, aad: place });
        let sealed = sealed
            .map_err(|_| std::io::Error::other("a Raft log record is too long to be encrypted"))?;
        Ok(value::with_head(SEALED, 0, &[&nonce, sealed.as_slice()].concat()).0)
    }

    /// Decrypts a value.
    ///
    /// # Errors
    /// When it is damaged, or was encrypted with another key or for another place.
    pub fn open(&self, place: &[u8], value: &[u8]) -> Result<Vec<u8>, Error> {
        let (payload, _) = value::behind_head(SEALED, 0, value)?;
        let (nonce, sealed) = payload
            .split_at_checked(NONCE_BYTES)
            .ok_or_else(|| Error::damaged("truncated record"))?;
        let plain = self.0.decrypt(XNonce::from_slice(nonce), Payload { msg: sealed, aad: place });
        plain.map_err(|_| {
            if place == META {
                Error::OtherKey
            } else {
                Error::damaged(
                    "a Raft log record could not be decrypted: the record is corrupt, or was \
                     copied from another Raft log",
                )
            }
        })
    }
}

/// A map that encrypts its values if it has a key.
pub(crate) struct Sealed<K> {
    kv: K,
    key: Option<Key>,
}

impl<K: Kv> Sealed<K> {
    /// Wraps an empty map.
    pub(crate) fn new(kv: K, key: Option<&Key>) -> Self {
        Self { kv, key: key.cloned() }
    }

    /// Wraps an existing map. Its header says whether it is encrypted.
    pub(crate) fn as_found(kv: K, key: Option<&Key>) -> Result<Self, Error> {
        let is_sealed = kv.get(META)?.is_some_and(|head| head.first() == Some(&SEALED));
        match (is_sealed, key) {
            (true, None) => Err(Error::OtherKey),
            _ => Ok(Self::new(kv, key.filter(|_| is_sealed))),
        }
    }

    pub(crate) const fn key(&self) -> Option<&Key> {
        self.key.as_ref()
    }

    pub(crate) fn get(&self, place: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        match (self.kv.get(place)?, &self.key) {
            (Some(value), Some(key)) => key.open(place, &value).map(Some),
            (value, _) => Ok(value),
        }
    }

    pub(crate) fn scan(&self, low: &[u8], high: &[u8], visit: &mut Visit<'_>) -> Result<(), Error> {
        let Some(key) = &self.key else { return self.kv.scan(low, high, visit) };
        let mut ended = Ok(());
        self.kv.scan(low, high, &mut |place, value| match key.open(place, value) {
            Ok(plain) => visit(place, &plain),
            Err(error) => {
                ended = Err(error);
                ControlFlow::Break(())
            }
        })?;
        ended
    }

    pub(crate) fn write(&mut self, mut batch: Batch) -> Result<(), Error> {
        if let Some(key) = &self.key {
            for (place, value) in &mut batch {
                *value = value.as_deref().map(|plain| key.seal(place, plain)).transpose()?;
            }
        }
        self.kv.write(batch)
    }

    pub(crate) fn sync(&mut self) -> Result<(), Error> {
        self.kv.sync()
    }
}
