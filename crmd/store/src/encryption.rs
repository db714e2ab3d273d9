//! Encrypts values with the host's key, so that a copy of the state directory (a backup, a returned disk) reveals no
//! fence device passwords.
//!
//! The cipher is XChaCha20-Poly1305 with a random nonce, and the record's key as associated data. The header of
//! [`crate::record_format`] precedes it, so that an older Rota leaves such a store unchanged. A store is encrypted entirely or
//! not at all: one created without a key stays unencrypted.

use std::ops::ControlFlow;

use chacha20poly1305::aead::{Aead as _, KeyInit as _, Payload};
use chacha20poly1305::{XChaCha20Poly1305, XNonce};

use crate::Error;
use crate::kv::{Batch, Kv, ScanVisitor};
use crate::record_format::{self, ENCRYPTED_VERSION, META_KEY};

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
    /// Encrypts a value and binds it to `record_key`.
    ///
    /// # Errors
    /// When the system has no random numbers.
    pub fn encrypt(&self, record_key: &[u8], plaintext: &[u8]) -> Result<Vec<u8>, Error> {
        let mut nonce = [0; NONCE_BYTES];
        getrandom::fill(&mut nonce).map_err(std::io::Error::from)?;
        let ciphertext =
            self.0.encrypt(XNonce::from_slice(&nonce), Payload { msg: plaintext, aad: record_key });
        let ciphertext = ciphertext
            .map_err(|_| std::io::Error::other("a Raft log record is too long to be encrypted"))?;
        Ok(record_format::add_header(
            ENCRYPTED_VERSION,
            0,
            &[&nonce, ciphertext.as_slice()].concat(),
        )
        .0)
    }

    /// Decrypts a value.
    ///
    /// # Errors
    /// If the value is damaged, or was encrypted with another key or for another `record_key`.
    pub fn decrypt(&self, record_key: &[u8], value: &[u8]) -> Result<Vec<u8>, Error> {
        let (payload, _) = record_format::strip_header(ENCRYPTED_VERSION, 0, value)?;
        let (nonce, ciphertext) = payload
            .split_at_checked(NONCE_BYTES)
            .ok_or_else(|| Error::damaged("truncated record"))?;
        let plaintext =
            self.0.decrypt(XNonce::from_slice(nonce), Payload { msg: ciphertext, aad: record_key });
        plaintext.map_err(|_| {
            if record_key == META_KEY {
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

/// A key-value store that encrypts its values if it has an encryption key.
pub(crate) struct EncryptedKv<K> {
    kv: K,
    key: Option<Key>,
}

impl<K: Kv> EncryptedKv<K> {
    /// Wraps an empty map.
    pub(crate) fn new(kv: K, key: Option<&Key>) -> Self {
        Self { kv, key: key.cloned() }
    }

    /// Wraps an existing map. Its header says whether it is encrypted.
    pub(crate) fn from_existing(kv: K, key: Option<&Key>) -> Result<Self, Error> {
        let is_encrypted =
            kv.get(META_KEY)?.is_some_and(|head| head.first() == Some(&ENCRYPTED_VERSION));
        match (is_encrypted, key) {
            (true, None) => Err(Error::OtherKey),
            _ => Ok(Self::new(kv, key.filter(|_| is_encrypted))),
        }
    }

    pub(crate) const fn key(&self) -> Option<&Key> {
        self.key.as_ref()
    }

    pub(crate) fn get(&self, record_key: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        match (self.kv.get(record_key)?, &self.key) {
            (Some(value), Some(key)) => key.decrypt(record_key, &value).map(Some),
            (value, _) => Ok(value),
        }
    }

    pub(crate) fn scan(
        &self,
        low: &[u8],
        high: &[u8],
        visit: &mut ScanVisitor<'_>,
    ) -> Result<(), Error> {
        let Some(key) = &self.key else { return self.kv.scan(low, high, visit) };
        let mut result = Ok(());
        self.kv.scan(low, high, &mut |record_key, value| match key.decrypt(record_key, value) {
            Ok(plaintext) => visit(record_key, &plaintext),
            Err(error) => {
                result = Err(error);
                ControlFlow::Break(())
            }
        })?;
        result
    }

    pub(crate) fn write(&mut self, mut batch: Batch) -> Result<(), Error> {
        if let Some(key) = &self.key {
            for (record_key, value) in &mut batch {
                *value = value
                    .as_deref()
                    .map(|plaintext| key.encrypt(record_key, plaintext))
                    .transpose()?;
            }
        }
        self.kv.write(batch)
    }

    pub(crate) fn sync(&mut self) -> Result<(), Error> {
        self.kv.sync()
    }
}
