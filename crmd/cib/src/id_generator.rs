//! Generates ids as pcs does: a descriptive name, with a numeric suffix if it is taken.

use std::cell::OnceCell;

use rustc_hash::FxHashSet;

use crate::validate::ids;
use crate::{Config, Text};

pub use crate::compat::id_generator_aliases::*;

/// Ids that are in use, and those given out since.
pub struct IdGenerator {
    /// Its ids are collected lazily, because most changes need no new id.
    config: Config,
    collect_ids: for<'c> fn(&'c Config) -> FxHashSet<&'c str>,
    used_ids: OnceCell<FxHashSet<Text>>,
}

impl IdGenerator {
    /// The ids in use, for changes that every replica applies. ACL groups are omitted to match older members.
    pub fn new(config: &Config) -> Self {
        Self { config: config.clone(), collect_ids: ids::in_use, used_ids: OnceCell::new() }
    }

    /// All ids that a new one must differ from.
    pub fn avoiding_all_ids(config: &Config) -> Self {
        Self { config: config.clone(), collect_ids: ids::all_in_use, used_ids: OnceCell::new() }
    }

    fn used_ids(&self) -> &FxHashSet<Text> {
        self.used_ids
            .get_or_init(|| (self.collect_ids)(&self.config).into_iter().map(Text::from).collect())
    }

    /// Whether an id is in use.
    pub fn is_used(&self, id: &str) -> bool {
        self.used_ids().contains(id)
    }

    /// An id that is not in use: `base`, or `base-1`, `base-2` …
    pub fn generate(&mut self, base: &str) -> Text {
        let base = sanitize_id(base);
        let mut id = Text::from(&base);
        let mut number = 0;
        while self.used_ids().contains(&id) {
            number += 1;
            id = format!("{base}-{number}").into();
        }
        if let Some(known) = self.used_ids.get_mut() {
            known.insert(id.clone());
        }
        id
    }
}

/// `text` without the characters that ids must not have.
fn sanitize_id(text: &str) -> String {
    let fits = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '.');
    let mut id: String = text.chars().filter(|c| fits(*c)).collect();
    if id.starts_with(|c: char| !c.is_alphabetic() && c != '_') {
        id.insert(0, '_');
    }
    id
}
