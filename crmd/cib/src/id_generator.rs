//! Generates ids as pcs does: a descriptive name, with a numeric suffix if it is taken.

use std::cell::OnceCell;

use rustc_hash::FxHashSet;

use crate::validate::ids;
use crate::{Config, Text};

/// Generates ids that differ from those in a configuration and from those it has already returned.
pub struct IdGenerator {
    /// The configuration whose ids must be avoided. They are collected lazily, since most changes need no new id.
    config: Config,
    collect_ids: for<'c> fn(&'c Config) -> FxHashSet<&'c str>,
    used_ids: OnceCell<FxHashSet<Text>>,
}

impl IdGenerator {
    /// Creates a generator for changes that every replica applies. It ignores ACL group ids, as older members do.
    pub fn new(config: &Config) -> Self {
        Self { config: config.clone(), collect_ids: ids::in_use, used_ids: OnceCell::new() }
    }

    /// Creates a generator that avoids every id in `config`.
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

    /// Reserves and returns the first unused id among `base`, `base-1`, `base-2` and so on.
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
