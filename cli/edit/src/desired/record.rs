//! The record of what each desired-state file owns.
//!
//! It is a property set, so that it is committed, backed up and reverted with the configuration that it describes. Each
//! file has one value, which lists digests. Ids would be longer, and would reveal elements that ACLs hide.

use std::collections::{BTreeMap, BTreeSet};

use ring::digest::{SHA256, digest};
use rota_cib::change::xml_id;
use rota_cib::id_generator::IdGenerator;
use rota_cib::nvset::{NvPair, NvSet, OWNERS_SET, is_owners_set};
use rota_cib::{Config, Text};

const FILE_PREFIX: &str = "rota-file-";
const UNCLAIMED: &str = "rota-unclaimed";

/// Identifies an element in the record. The way in which it is computed is part of the stored format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Key(u64);

impl Key {
    /// The first 48 bits of the digest of these words.
    pub fn of(words: &[&str]) -> Self {
        let digest = digest(&SHA256, words.join("\0").as_bytes());
        Self(digest.as_ref().iter().take(6).fold(0, |key, byte| key << 8 | u64::from(*byte)))
    }
}

pub(super) type Keys = BTreeSet<Key>;

/// The owned elements. Any other element belongs to an operator or an agent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Record {
    /// The elements of each file. Several files may declare the same one.
    pub files: BTreeMap<Text, Keys>,
    /// The elements that existed before the first file was applied, and that no file has declared yet.
    pub unclaimed: Keys,
}

impl Record {
    /// Removes the record from a configuration. `None` if no file was applied yet.
    pub fn take(config: &mut Config) -> Option<Self> {
        let set = config.properties.remove(config.properties.iter().position(is_owners_set)?);
        let mut record = Self::default();
        for NvPair { name, value, .. } in set.pairs {
            let words = value.as_deref().unwrap_or_default().split(' ');
            let keys = words.filter_map(|it| u64::from_str_radix(it, 16).ok()).map(Key).collect();
            match name.as_deref().map(|name| (name, name.strip_prefix(FILE_PREFIX))) {
                Some((_, Some(file))) => drop(record.files.insert(file.into(), keys)),
                Some((UNCLAIMED, _)) => record.unclaimed = keys,
                _ => {}
            }
        }
        Some(record)
    }

    /// Adds the record to a configuration that has none. It is the last set, because commands write to the first.
    pub fn add_to(&self, config: &mut Config) {
        let mut ids = IdGenerator::avoiding_all_ids(config);
        let files = self.files.iter().map(|(file, keys)| (format!("{FILE_PREFIX}{file}"), keys));
        let lists = files.chain([(UNCLAIMED.to_owned(), &self.unclaimed)]);
        let pairs = lists.filter(|(_, keys)| !keys.is_empty()).map(|(name, keys)| NvPair {
            id: Some(ids.generate(&xml_id(&[OWNERS_SET, &name]))),
            name: Some(name.into()),
            value: Some(
                Vec::from_iter(keys.iter().map(|it| format!("{:x}", it.0))).join(" ").into(),
            ),
            id_ref: None,
        });
        let set = NvSet { id: Some(OWNERS_SET.into()), pairs: pairs.collect(), ..NvSet::default() };
        config.properties.push(set);
    }
}
