//! Encrypts and authenticates every datagram with the cluster's link key.
//!
//! # On the wire
//!
//! ```text
//! version 1 | link 1 | key hint 2 | from 4 | to 4 | boot 8 | start 4 | salt 12 | counter 8 |
//! sealed heartbeat | tag 16
//! ```
//!
//! Numbers are big-endian. The header is authenticated as associated data. Before the tag is verified, only the
//! header's fixed fields are read, to drop misaddressed datagrams and to select the key.
//!
//! # Nonces
//!
//! The 24-byte XChaCha20-Poly1305 nonce consists of the sender's *salt* (12 random bytes, new at each thread start),
//! the receiver, the link, and a counter per receiver and link. Nonces are unique within a start, and starts differ in
//! their salt, so no state is needed on disk.
//!
//! # Replay protection
//!
//! * Within one incarnation of the receiver, a replay window per (sender, incarnation, link) accepts each datagram
//!   once.
//! * After a restart of the receiver the windows are empty, so a replay passes here. It does not make its sender look
//!   alive: the detector accepts a heartbeat only if it echoes one that the current incarnation sent within the
//!   detection time (see [`rota_membership`]). A replay causes at most one reply per interval, sent to the sender's
//!   configured address.
//! * Delaying datagrams postpones detection by at most one detection time.
//!
//! # Keys
//!
//! The current key encrypts, and older keys still decrypt during a rotation. The cipher key is derived from the link
//! key, so that the link key can have other uses. Datagrams of another cluster fail authentication.

use std::collections::{BTreeMap, BTreeSet};

use chacha20poly1305::aead::{AeadInPlace, KeyInit};
use chacha20poly1305::{Tag, XChaCha20Poly1305, XNonce};
use hmac::{Hmac, Mac};
use rota_types::{BootId, Incarnation, LinkId, NodeId, StartId};
use sha2::Sha256;
use zeroize::Zeroizing;

use crate::limits::{DATAGRAM_MAX, OLDER_KEYS_MAX, REPLAY_WINDOWS_MAX};

const VERSION: u8 = 1;
const HEADER_LEN: usize = 44;
const TAG_LEN: usize = 16;
/// The bytes that the header and authentication tag add.
pub const OVERHEAD: usize = HEADER_LEN + TAG_LEN;

/// The cluster's 32-byte link key. It is wiped from memory when dropped and never printed.
#[derive(Clone)]
pub struct Key(Zeroizing<[u8; 32]>);

impl Key {
    /// Wraps the raw key bytes.
    pub fn new(bytes: [u8; 32]) -> Self {
        Self(Zeroizing::new(bytes))
    }
}

impl std::fmt::Debug for Key {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Key(..)")
    }
}

/// The key for sending, and older keys that are still accepted.
#[derive(Clone, Debug)]
pub struct Keys {
    /// Used to encrypt and decrypt.
    pub current: Key,
    /// Used only to decrypt. At most three are used.
    pub older: Vec<Key>,
}

/// Why a datagram was dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RejectReason {
    /// Too short or too long.
    Size,
    /// Another format or version.
    Version,
    /// The sender is not a configured peer.
    Stranger,
    /// The datagram is addressed to another node or link.
    Misdirected,
    /// Authentication failed with all keys.
    Key,
    /// The datagram was received before, or is older than the replay window.
    Replayed,
    /// The datagram is authentic, but is not a valid heartbeat.
    Content,
}

/// A decrypted datagram.
#[derive(Debug, PartialEq, Eq)]
pub struct DecryptedDatagram<'a> {
    /// The node that sent the datagram.
    pub from: NodeId,
    /// The sender's incarnation.
    pub incarnation: Incarnation,
    /// The plaintext.
    pub plain: &'a [u8],
}

/// The cipher and key hint derived from one link key.
struct Cipher {
    key_hint: [u8; 2],
    cipher: XChaCha20Poly1305,
}

impl Cipher {
    fn new(key: &Key) -> Option<Self> {
        let sealing = derive_key(key, b"rota link datagram seal v1")?;
        let hint = derive_key(key, b"rota link datagram hint v1")?;
        let cipher = XChaCha20Poly1305::new_from_slice(&*sealing).ok()?;
        Some(Self { key_hint: [hint[0], hint[1]], cipher })
    }
}

fn derive_key(key: &Key, purpose: &[u8]) -> Option<Zeroizing<[u8; 32]>> {
    let mut mac = <Hmac<Sha256> as Mac>::new_from_slice(&*key.0).ok()?;
    mac.update(purpose);
    Some(Zeroizing::new(mac.finalize().into_bytes().into()))
}

/// Encrypts the datagrams that one incarnation sends.
pub struct Encryptor {
    local_id: NodeId,
    incarnation: Incarnation,
    salt: [u8; 12],
    cipher: Option<Cipher>,
    counters: BTreeMap<(NodeId, LinkId), u64>,
}

impl Encryptor {
    /// Creates an encryptor. `salt` must be random and never reused.
    pub fn new(local_id: NodeId, incarnation: Incarnation, salt: [u8; 12], keys: &Keys) -> Self {
        let cipher = Cipher::new(&keys.current);
        Self { local_id, incarnation, salt, cipher, counters: BTreeMap::new() }
    }

    /// Switches to the new current key.
    pub fn rekey(&mut self, keys: &Keys) {
        self.cipher = Cipher::new(&keys.current);
    }

    /// Builds an encrypted datagram in `out` from the plaintext that `write` appends. Returns false if it would be too
    /// long.
    pub fn seal(
        &mut self,
        to: NodeId,
        link: LinkId,
        out: &mut Vec<u8>,
        write: impl FnOnce(&mut Vec<u8>),
    ) -> bool {
        let Some(Cipher { key_hint, cipher }) = &self.cipher else { return false };
        let counter = self.counters.entry((to, link)).or_default();
        *counter += 1;
        let header = Header {
            link,
            key_hint: *key_hint,
            from: self.local_id,
            to,
            incarnation: self.incarnation,
            salt: self.salt,
            counter: *counter,
        };
        out.clear();
        out.extend_from_slice(&header.to_bytes());
        write(out);
        if out.len() + TAG_LEN > DATAGRAM_MAX {
            return false;
        }
        let (head, plain) = out.split_at_mut(HEADER_LEN);
        let Ok(tag) = cipher.encrypt_in_place_detached(&header.nonce(), head, plain) else {
            return false;
        };
        out.extend_from_slice(&tag);
        true
    }
}

/// Authenticates and decrypts the datagrams that one node receives.
pub struct Decryptor {
    local_id: NodeId,
    ciphers: Vec<Cipher>,
    peers: BTreeSet<NodeId>,
    windows: BTreeMap<(NodeId, LinkId), Vec<(Incarnation, ReplayWindow)>>,
}

impl Decryptor {
    /// Creates a decryptor that accepts no peers yet.
    pub fn new(local_id: NodeId, keys: &Keys) -> Self {
        let (peers, windows) = (BTreeSet::new(), BTreeMap::new());
        Self { local_id, ciphers: ciphers(keys), peers, windows }
    }

    /// Replaces the accepted keys.
    pub fn rekey(&mut self, keys: &Keys) {
        self.ciphers = ciphers(keys);
    }

    /// Replaces the set of accepted senders.
    pub fn set_peers(&mut self, peers: BTreeSet<NodeId>) {
        self.windows.retain(|(peer, _), _| peers.contains(peer));
        self.peers = peers;
    }

    /// The valid datagram prefixes on `link`. Each contains a key hint, which only a key holder or an eavesdropper
    /// knows.
    pub fn valid_prefixes(&self, link: LinkId) -> Vec<[u8; 4]> {
        self.ciphers
            .iter()
            .map(|Cipher { key_hint: [a, b], .. }| [VERSION, link.0, *a, *b])
            .collect()
    }

    /// Authenticates and decrypts `datagram`, which came on `link`, in place.
    pub fn open<'a>(
        &mut self,
        link: LinkId,
        datagram: &'a mut [u8],
    ) -> Result<DecryptedDatagram<'a>, RejectReason> {
        if !(OVERHEAD..=DATAGRAM_MAX).contains(&datagram.len()) {
            return Err(RejectReason::Size);
        }
        let (head, sealed) = datagram.split_at_mut(HEADER_LEN);
        let header = Header::from_bytes(head)?;
        if header.to != self.local_id || header.link != link {
            return Err(RejectReason::Misdirected);
        }
        if !self.peers.contains(&header.from) {
            return Err(RejectReason::Stranger);
        }
        let (plain, tag) = sealed.split_at_mut(sealed.len() - TAG_LEN);
        self.decrypt(&header, head, plain, Tag::from_slice(tag))?;
        self.check_replay(&header)?;
        Ok(DecryptedDatagram { from: header.from, incarnation: header.incarnation, plain })
    }

    fn decrypt(
        &self,
        header: &Header,
        head: &[u8],
        sealed: &mut [u8],
        tag: &Tag,
    ) -> Result<(), RejectReason> {
        let nonce = header.nonce();
        // A failed attempt leaves the buffer as it was: the tag is checked before decryption.
        let mut fitting = self.ciphers.iter().filter(|cipher| cipher.key_hint == header.key_hint);
        let opened = fitting.any(|Cipher { cipher, .. }| {
            cipher.decrypt_in_place_detached(&nonce, head, sealed, tag).is_ok()
        });
        if opened { Ok(()) } else { Err(RejectReason::Key) }
    }

    /// Checks the replay window. The header is already authenticated, so an attacker cannot evict windows.
    fn check_replay(&mut self, header: &Header) -> Result<(), RejectReason> {
        let windows = self.windows.entry((header.from, header.link)).or_default();
        let found = windows.iter().position(|(incarnation, _)| *incarnation == header.incarnation);
        let mut entry = found.map_or_else(
            || (header.incarnation, ReplayWindow::default()),
            |index| windows.remove(index),
        );
        let passed = entry.1.accept(header.counter);
        // Evict the least recently used incarnation.
        if windows.len() == REPLAY_WINDOWS_MAX {
            windows.remove(0);
        }
        windows.push(entry);
        if passed { Ok(()) } else { Err(RejectReason::Replayed) }
    }
}

fn ciphers(keys: &Keys) -> Vec<Cipher> {
    let all = std::iter::once(&keys.current).chain(keys.older.iter().take(OLDER_KEYS_MAX));
    all.filter_map(Cipher::new).collect()
}

/// Records which of the latest 64 datagram counters have been accepted (RFC 4303 §3.4.3).
#[derive(Default)]
struct ReplayWindow {
    highest_counter: u64,
    /// Bit `i` is set if the counter `highest_counter - i` has been accepted.
    seen_bitmap: u64,
}

impl ReplayWindow {
    fn accept(&mut self, counter: u64) -> bool {
        if counter == 0 {
            return false;
        }
        if counter > self.highest_counter {
            let ahead = u32::try_from(counter - self.highest_counter).unwrap_or(u32::MAX);
            self.seen_bitmap = self.seen_bitmap.checked_shl(ahead).unwrap_or(0) | 1;
            self.highest_counter = counter;
            return true;
        }
        let behind = u32::try_from(self.highest_counter - counter).unwrap_or(u32::MAX);
        let Some(bit) = 1u64.checked_shl(behind) else { return false };
        let first_time = self.seen_bitmap & bit == 0;
        self.seen_bitmap |= bit;
        first_time
    }
}

struct Header {
    link: LinkId,
    key_hint: [u8; 2],
    from: NodeId,
    to: NodeId,
    incarnation: Incarnation,
    salt: [u8; 12],
    counter: u64,
}

impl Header {
    fn to_bytes(&self) -> [u8; HEADER_LEN] {
        let mut bytes = [0; HEADER_LEN];
        let mut rest = &mut bytes[..];
        let parts: [&[u8]; 8] = [
            &[VERSION, self.link.0],
            &self.key_hint,
            &self.from.0.to_be_bytes(),
            &self.to.0.to_be_bytes(),
            &self.incarnation.boot.0.to_be_bytes(),
            &self.incarnation.start.0.to_be_bytes(),
            &self.salt,
            &self.counter.to_be_bytes(),
        ];
        for part in parts {
            let (here, after) = std::mem::take(&mut rest).split_at_mut(part.len());
            here.copy_from_slice(part);
            rest = after;
        }
        bytes
    }

    fn from_bytes(bytes: &[u8]) -> Result<Self, RejectReason> {
        let mut rest = bytes;
        let [version, link] = take_bytes(&mut rest)?;
        if version != VERSION {
            return Err(RejectReason::Version);
        }
        Ok(Self {
            link: LinkId(link),
            key_hint: take_bytes(&mut rest)?,
            from: NodeId(u32::from_be_bytes(take_bytes(&mut rest)?)),
            to: NodeId(u32::from_be_bytes(take_bytes(&mut rest)?)),
            incarnation: Incarnation {
                boot: BootId(u64::from_be_bytes(take_bytes(&mut rest)?)),
                start: StartId(u32::from_be_bytes(take_bytes(&mut rest)?)),
            },
            salt: take_bytes(&mut rest)?,
            counter: u64::from_be_bytes(take_bytes(&mut rest)?),
        })
    }

    fn nonce(&self) -> XNonce {
        let mut nonce = XNonce::default();
        nonce[..12].copy_from_slice(&self.salt);
        nonce[12..16].copy_from_slice(&self.to.0.to_be_bytes());
        nonce[16..].copy_from_slice(&self.counter.to_be_bytes());
        // The link number replaces the counter's top byte; 56 bits last for a hundred million years.
        nonce[16] = self.link.0;
        nonce
    }
}

fn take_bytes<const N: usize>(rest: &mut &[u8]) -> Result<[u8; N], RejectReason> {
    let (first, after) = rest.split_first_chunk::<N>().ok_or(RejectReason::Size)?;
    *rest = after;
    Ok(*first)
}
