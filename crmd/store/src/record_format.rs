//! The on-disk encoding of the Raft log's keys and values.
//!
//! | key | value |
//! |---|---|
//! | `m` | [`Meta`]: hard state, bounds, snapshot; written with every batch |
//! | `e` + index, big-endian | one entry |
//! | `s` + generation + piece, big-endian | a piece of the snapshot's data |
//!
//! Each value is a version byte, a CRC-32 and the payload. An entry's CRC also covers that of the
//! entry before it, and the meta record holds the last one: an entry that is missing, old or from
//! elsewhere breaks the chain.
//!
//! Every later format keeps this header, and the CRC covers the version byte, so a record from a newer Rota can be
//! distinguished from a damaged one.

use prost::Message as _;
use rota_raft::record::{Entry, HardState, SnapshotMeta};

use crate::Error;

/// The format version of an unencrypted record.
const VERSION: u8 = 1;
/// The format version of a record that [`crate::encryption`] has encrypted.
pub(crate) const ENCRYPTED_VERSION: u8 = 2;
const HEADER_LEN: usize = 5;

/// The store's header record: its ID, hard state, log bounds and snapshot metadata.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct Meta {
    #[prost(uint64, tag = "1")]
    pub store_id: u64,
    #[prost(message, required, tag = "2")]
    pub hard: HardState,
    #[prost(message, required, tag = "3")]
    pub snapshot: SnapshotMeta,
    /// The snapshot's generation, which is part of its chunks' keys. `pieces` is the number of chunks.
    #[prost(uint64, tag = "4")]
    pub generation: u64,
    #[prost(uint32, tag = "5")]
    pub pieces: u32,
    /// The index of the last compacted entry. The next two fields hold its term and chained checksum.
    #[prost(uint64, tag = "6")]
    pub before_index: u64,
    #[prost(uint64, tag = "7")]
    pub before_term: u64,
    #[prost(fixed32, tag = "8")]
    pub before_link: u32,
    /// The index of the last entry. `last_link` holds its chained checksum.
    #[prost(uint64, tag = "9")]
    pub last_index: u64,
    #[prost(fixed32, tag = "10")]
    pub last_link: u32,
}

pub(crate) const META_KEY: &[u8] = b"m";

pub(crate) fn entry_key(index: u64) -> Vec<u8> {
    [b"e".as_slice(), &index.to_be_bytes()].concat()
}

pub(crate) fn parse_entry_key(key: &[u8]) -> Option<u64> {
    let index = key.strip_prefix(b"e")?;
    index.try_into().ok().map(u64::from_be_bytes)
}

pub(crate) fn chunk_key(generation: u64, chunk: u32) -> Vec<u8> {
    [b"s".as_slice(), &generation.to_be_bytes(), &chunk.to_be_bytes()].concat()
}

pub(crate) fn encode_meta(meta: &Meta) -> Vec<u8> {
    encode_record(0, &meta.encode_to_vec()).0
}

pub(crate) fn decode_meta(value: &[u8]) -> Result<Meta, Error> {
    let (payload, _) = decode_record(0, value)?;
    Meta::decode(payload).map_err(Error::damaged)
}

/// Encodes an entry, and returns its chained checksum too.
pub(crate) fn encode_entry(previous_crc: u32, entry: &Entry) -> (Vec<u8>, u32) {
    encode_record(previous_crc, &entry.encode_to_vec())
}

/// Decodes an entry and verifies it against `previous_crc`, its predecessor's checksum. Returns its own checksum too.
pub(crate) fn decode_entry(
    previous_crc: u32,
    index: u64,
    value: &[u8],
) -> Result<(Entry, u32), Error> {
    let (payload, crc) = decode_record(previous_crc, value)?;
    let entry = Entry::decode(payload).map_err(Error::damaged)?;
    match entry.index == index {
        true => Ok((entry, crc)),
        false => Err(Error::damaged(format!(
            "the Raft log is damaged: it has entry {} where entry {index} was expected",
            entry.index
        ))),
    }
}

/// Decodes an entry without its checksum, which was verified when the store was opened.
pub(crate) fn decode_entry_unverified(index: u64, value: &[u8]) -> Result<Entry, Error> {
    let payload = value.get(HEADER_LEN..).ok_or_else(|| Error::damaged("truncated record"))?;
    let entry = Entry::decode(payload).map_err(Error::damaged)?;
    match entry.index == index {
        true => Ok(entry),
        false => Err(Error::damaged(format!(
            "the Raft log is damaged: it has entry {} where entry {index} was expected",
            entry.index
        ))),
    }
}

/// The unverified checksum in a value's header.
pub(crate) fn header_crc(value: &[u8]) -> Option<u32> {
    value.get(1..HEADER_LEN)?.try_into().ok().map(u32::from_be_bytes)
}

pub(crate) fn encode_chunk(generation: u64, chunk: u32, data: &[u8]) -> Vec<u8> {
    encode_record(chunk_crc_seed(generation, chunk), data).0
}

pub(crate) fn decode_chunk(generation: u64, chunk: u32, value: &[u8]) -> Result<&[u8], Error> {
    decode_record(chunk_crc_seed(generation, chunk), value).map(|(data, _)| data)
}

fn chunk_crc_seed(generation: u64, chunk: u32) -> u32 {
    crc32fast::hash(&chunk_key(generation, chunk))
}

fn encode_record(previous_crc: u32, payload: &[u8]) -> (Vec<u8>, u32) {
    add_header(VERSION, previous_crc, payload)
}

pub(crate) fn add_header(version: u8, previous_crc: u32, payload: &[u8]) -> (Vec<u8>, u32) {
    let crc = checksum(version, previous_crc, payload);
    ([&[version], crc.to_be_bytes().as_slice(), payload].concat(), crc)
}

fn decode_record(previous_crc: u32, value: &[u8]) -> Result<(&[u8], u32), Error> {
    strip_header(VERSION, previous_crc, value)
}

pub(crate) fn strip_header(
    expected_version: u8,
    previous_crc: u32,
    value: &[u8],
) -> Result<(&[u8], u32), Error> {
    let [version, a, b, c, d, payload @ ..] = value else {
        return Err(Error::damaged("truncated record"));
    };
    let crc = u32::from_be_bytes([*a, *b, *c, *d]);
    match crc == checksum(*version, previous_crc, payload) {
        true if *version == expected_version => Ok((payload, crc)),
        true => Err(Error::OtherFormat(format!("records of version {version}"))),
        false => Err(Error::damaged("checksum")),
    }
}

fn checksum(version: u8, previous_crc: u32, payload: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&[version]);
    hasher.update(&previous_crc.to_be_bytes());
    hasher.update(payload);
    hasher.finalize()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_of_a_newer_release_is_not_reported_as_damaged() {
        let mut value = encode_meta(&Meta::default());
        value[0] = ENCRYPTED_VERSION + 1;
        assert!(matches!(decode_meta(&value), Err(Error::Damaged(_))), "a byte that flipped");
        let crc = checksum(ENCRYPTED_VERSION + 1, 0, &value[HEADER_LEN..]);
        value[1..HEADER_LEN].copy_from_slice(&crc.to_be_bytes());
        assert!(matches!(decode_meta(&value), Err(Error::OtherFormat(_))));
    }
}
