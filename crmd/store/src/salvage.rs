//! Recovers what is valid from a damaged file.
//!
//! The database's own structure may be destroyed, so every page that looks like a B-tree leaf is
//! read, including freed ones. Each record has a checksum, which tells valid records from the rest.

use std::collections::BTreeMap;

use rota_raft::record::{Entry, Snapshot};
use rota_raft::{LogStore as _, MemStore, StoreId};

use crate::record_format::{self, Meta};
use crate::{Error, Key};

const PAGE_BYTES: usize = 4_096;

/// The first byte of a leaf page in redb's file format.
const LEAF: u8 = 1;

/// All versions of each record that were found, decrypted.
struct SalvagedRecords(BTreeMap<Vec<u8>, Vec<Vec<u8>>>);

/// The newest intact snapshot in the content of a `log.redb`, and the entries that follow it up to
/// the first gap.
///
/// # Errors
/// [`Error::Damaged`] if no snapshot is intact.
pub fn salvage_file(bytes: &[u8], key: Option<&Key>) -> Result<MemStore, Error> {
    let records = SalvagedRecords::scan_pages(bytes, key);
    let mut headers: Vec<Meta> = records
        .versions(record_format::META_KEY)
        .filter_map(|it| record_format::decode_meta(it).ok())
        .collect();
    headers.sort_by_key(|meta| (meta.generation, meta.last_index));
    let newest = headers.iter().rev().find_map(|meta| Some((meta, records.snapshot(meta)?)));
    let (meta, snapshot) = newest
        .ok_or_else(|| Error::damaged("it contains no intact snapshot of the cluster state"))?;
    let mut store = MemStore::new(StoreId(meta.store_id));
    store.install(&snapshot, meta.hard).map_err(Error::damaged)?;
    store.append(&records.entries(meta), None).map_err(Error::damaged)?;
    Ok(store)
}

impl SalvagedRecords {
    fn scan_pages(bytes: &[u8], key: Option<&Key>) -> Self {
        let mut found: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let leaves =
            (0..bytes.len()).step_by(PAGE_BYTES).filter_map(|at| parse_leaf_page(&bytes[at..]));
        for (record_key, value) in leaves.flatten() {
            let plain = match value.first() {
                Some(&record_format::ENCRYPTED_VERSION) => {
                    key.and_then(|key| key.decrypt(record_key, value).ok())
                }
                _ => Some(value.to_vec()),
            };
            found.entry(record_key.to_vec()).or_default().extend(plain);
        }
        Self(found)
    }

    fn versions(&self, record_key: &[u8]) -> std::slice::Iter<'_, Vec<u8>> {
        self.0.get(record_key).map(|versions| versions.iter()).unwrap_or_default()
    }

    fn snapshot(&self, meta: &Meta) -> Option<Snapshot> {
        let chunk = |number| {
            let mut versions = self.versions(&record_format::chunk_key(meta.generation, number));
            versions.find_map(|it| record_format::decode_chunk(meta.generation, number, it).ok())
        };
        let data = (0..meta.pieces).map(chunk).collect::<Option<Vec<_>>>()?.concat();
        (meta.snapshot.index > 0).then(|| Snapshot { data, metadata: Some(meta.snapshot.clone()) })
    }

    /// Follows the checksum chain. Where an entry was overwritten, the later term wins.
    fn entries(&self, meta: &Meta) -> Vec<Entry> {
        let before = self.versions(&record_format::entry_key(meta.snapshot.index));
        let mut crcs: Vec<u32> = before.filter_map(|it| record_format::header_crc(it)).collect();
        crcs.push(meta.before_link);
        let mut entries = Vec::new();
        for index in meta.snapshot.index + 1.. {
            let open = |it: &Vec<u8>| {
                crcs.iter().find_map(|crc| record_format::decode_entry(*crc, index, it).ok())
            };
            let versions = self.versions(&record_format::entry_key(index)).filter_map(open);
            let Some((entry, crc)) = versions.max_by_key(|(entry, _)| entry.term) else { break };
            entries.push(entry);
            crcs = vec![crc];
        }
        entries
    }
}

/// Parses the key-value pairs of a redb leaf page. Its layout is a count, the end offsets of all keys and then of all
/// values, and the data.
fn parse_leaf_page(page: &[u8]) -> Option<Vec<(&[u8], &[u8])>> {
    let [LEAF, _, low, high, rest @ ..] = page else { return None };
    let count = usize::from(u16::from_le_bytes([*low, *high]));
    let mut start = 4 + 8 * count;
    let mut parts = Vec::new();
    for end in rest.as_chunks::<4>().0.get(..2 * count)? {
        let end = usize::try_from(u32::from_le_bytes(*end)).ok()?;
        parts.push(page.get(start..end)?);
        start = end;
    }
    let values = parts.split_off(count);
    Some(parts.into_iter().zip(values).collect())
}
