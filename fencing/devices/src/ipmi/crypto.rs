//! Cipher suites 3 and 17. Weaker suites are not supported.
//!
//! IPMI v2.0 rev 1.1: cipher suites table 22-20, authentication 13.28, integrity 13.28.4, AES-CBC-128 13.29, keys 13.31
//! and 13.32. FIPS 180-4 (SHA), RFC 2104 (HMAC), FIPS 197 (AES).

use aes::cipher::{BlockDecryptMut, BlockEncryptMut, KeyIvInit, block_padding::NoPadding};
use hmac::{Hmac, Mac};
use sha1::Sha1;
use sha2::Sha256;
use subtle::ConstantTimeEq;
use zeroize::Zeroizing;

/// The size of an AES-128 key, block and initialisation vector.
pub(crate) const AES_BLOCK: usize = 16;

/// The authentication, integrity and confidentiality algorithms of a session.
///
/// Suites 0 to 2 (no authentication, no integrity, no encryption) are deliberately omitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum CipherSuite {
    /// 3: RAKP-HMAC-SHA1, HMAC-SHA1-96, AES-CBC-128.
    Three,
    /// 17: RAKP-HMAC-SHA256, HMAC-SHA256-128, AES-CBC-128.
    Seventeen,
}

impl CipherSuite {
    /// The cipher suite ID.
    pub fn number(self) -> u8 {
        match self {
            Self::Three => 3,
            Self::Seventeen => 17,
        }
    }

    /// Authentication, integrity and confidentiality algorithm numbers (tables 13-17 to 13-19).
    pub(crate) fn algorithms(self) -> [u8; 3] {
        match self {
            Self::Three => [1, 1, 1],
            Self::Seventeen => [3, 4, 1],
        }
    }

    /// The length of a packet's truncated MAC in bytes.
    pub(crate) fn signature_length(self) -> usize {
        match self {
            Self::Three => 12,
            Self::Seventeen => 16,
        }
    }

    /// The HMAC of the concatenated parts.
    pub(crate) fn hmac(self, key: &[u8], parts: &[&[u8]]) -> Secret {
        match self {
            Self::Three => compute_hmac::<Hmac<Sha1>>(key, parts),
            Self::Seventeen => compute_hmac::<Hmac<Sha256>>(key, parts),
        }
    }

    /// A packet's signature: the HMAC cut to the suite's length.
    pub(crate) fn sign(self, key: &[u8], parts: &[&[u8]]) -> Secret {
        let mut signature = self.hmac(key, parts);
        signature.truncate(self.signature_length());
        signature
    }
}

/// Bytes that are wiped when dropped.
pub(crate) type Secret = Zeroizing<Vec<u8>>;

fn compute_hmac<M: Mac + hmac::digest::KeyInit>(key: &[u8], parts: &[&[u8]]) -> Secret {
    // HMAC accepts any key length (RFC 2104 §2), so this cannot fail. The fallback is safe, because an empty MAC never
    // compares equal.
    let Ok(mut mac) = <M as Mac>::new_from_slice(key) else { return Zeroizing::default() };
    for part in parts {
        mac.update(part);
    }
    Zeroizing::new(mac.finalize().into_bytes().to_vec())
}

/// Compares two MACs in constant time.
pub(crate) fn macs_equal(a: &[u8], b: &[u8]) -> bool {
    !a.is_empty() && bool::from(a.ct_eq(b))
}

/// The keys of a session, derived from the session integrity key (13.32).
pub(crate) struct SessionKeys {
    suite: CipherSuite,
    k1: Secret,
    k2: Secret,
}

impl SessionKeys {
    pub(crate) fn derive(suite: CipherSuite, sik: &[u8]) -> Self {
        // The key derivation constants are 20 bytes long, even with SHA-256.
        let k1 = suite.hmac(sik, &[&[1; 20]]);
        let k2 = suite.hmac(sik, &[&[2; 20]]);
        Self { suite, k1, k2 }
    }

    pub(crate) fn signature_length(&self) -> usize {
        self.suite.signature_length()
    }

    pub(crate) fn sign(&self, bytes: &[u8]) -> Secret {
        self.suite.sign(&self.k1, &[bytes])
    }

    pub(crate) fn verify(&self, bytes: &[u8], signature: &[u8]) -> bool {
        macs_equal(&self.sign(bytes), signature)
    }

    /// Returns the IV followed by the ciphertext of the data, the padding 1, 2, 3, ... and the pad length (13.29).
    pub(crate) fn encrypt(&self, iv: [u8; AES_BLOCK], data: &[u8]) -> Option<Vec<u8>> {
        let pad = (AES_BLOCK - (data.len() + 1) % AES_BLOCK) % AES_BLOCK;
        let mut plaintext = Zeroizing::new(data.to_vec());
        plaintext.extend((1..=pad).map(|i| u8::try_from(i).unwrap_or(0)));
        plaintext.push(u8::try_from(pad).ok()?);
        let aes = cbc::Encryptor::<aes::Aes128>::new_from_slices(self.aes_key()?, &iv).ok()?;
        let mut out = iv.to_vec();
        out.extend(aes.encrypt_padded_vec_mut::<NoPadding>(&plaintext));
        Some(out)
    }

    /// The data of an encrypted payload; `None` when length or padding are wrong.
    pub(crate) fn decrypt(&self, payload: &[u8]) -> Option<Vec<u8>> {
        let (iv, ciphertext) = payload.split_at_checked(AES_BLOCK)?;
        let aes = cbc::Decryptor::<aes::Aes128>::new_from_slices(self.aes_key()?, iv).ok()?;
        let mut plaintext = aes.decrypt_padded_vec_mut::<NoPadding>(ciphertext).ok()?;
        let pad = usize::from(plaintext.pop()?);
        let length = plaintext.len().checked_sub(pad).filter(|_| pad < AES_BLOCK)?;
        plaintext.truncate(length);
        Some(plaintext)
    }

    fn aes_key(&self) -> Option<&[u8]> {
        self.k2.get(..AES_BLOCK)
    }
}

/// Random bytes from the operating system, or `None` on failure.
pub(crate) fn random_bytes<const N: usize>() -> Option<[u8; N]> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).ok()?;
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hex(bytes: &[u8]) -> String {
        bytes.iter().map(|b| format!("{b:02x}")).collect()
    }

    #[test]
    fn hmacs_match_the_published_vectors() {
        // RFC 2202 and RFC 4231, test case 2; the key and the data are split on purpose.
        let parts: [&[u8]; 2] = [b"what do ya want ", b"for nothing?"];
        assert_eq!(
            hex(&CipherSuite::Three.hmac(b"Jefe", &parts)),
            "effcdf6ae5eb2fa2d27416d5f184df9c259a7c79"
        );
        assert_eq!(
            hex(&CipherSuite::Seventeen.hmac(b"Jefe", &parts)),
            "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843"
        );
        assert_eq!(CipherSuite::Three.sign(b"Jefe", &parts).len(), 12);
        assert_eq!(CipherSuite::Seventeen.sign(b"Jefe", &parts).len(), 16);
    }

    #[test]
    fn encryption_round_trips_and_rejects_truncated_input() {
        let keys = SessionKeys::derive(CipherSuite::Seventeen, b"sik");
        for length in 0..50 {
            let data: Vec<u8> = (0..length).collect();
            let ciphertext = keys.encrypt([7; 16], &data).unwrap();
            assert_eq!((ciphertext.len() - 16) % 16, 0);
            assert_eq!(keys.decrypt(&ciphertext).unwrap(), data);
            assert_eq!(keys.decrypt(&ciphertext[..ciphertext.len() - 1]), None);
        }
        assert_eq!(keys.decrypt(&[]), None);
        assert_eq!(keys.decrypt(&[0; 16]), None);
    }

    #[test]
    fn empty_macs_never_compare_equal() {
        assert!(!macs_equal(&[], &[]));
        assert!(!macs_equal(&[1], &[1, 2]));
        assert!(macs_equal(&[1, 2], &[1, 2]));
    }
}
