//! Generates ids as pcs does: a descriptive name, with a numeric suffix if it is taken.

use std::cell::OnceCell;

use rustc_hash::FxHashSet;

use crate::validate::ids;
use crate::{Config, Text};

/// Ids that are in use, and those given out since.
pub struct Ids {
    /// Its ids are collected lazily, because most changes need no new id.
    config: Config,
    in_use: for<'c> fn(&'c Config) -> FxHashSet<&'c str>,
    known: OnceCell<FxHashSet<Text>>,
}

impl Ids {
    /// The ids in use, for changes that every replica applies. ACL groups are omitted to match older members.
    pub fn new(config: &Config) -> Self {
        Self { config: config.clone(), in_use: ids::in_use, known: OnceCell::new() }
    }

    /// All ids that a new one must differ from.
    pub fn all(config: &Config) -> Self {
        Self { config: config.clone(), in_use: ids::all_in_use, known: OnceCell::new() }
    }

    fn known(&self) -> &FxHashSet<Text> {
        self.known.get_or_init(|| (self.in_use)(&self.config).into_iter().map(Text::from).collect())
    }

    /// Whether an id is in use.
    pub fn has(&self, id: &str) -> bool {
        self.known().contains(id)
    }

    /// An id that is not in use: `base`, or `base-1`, `base-2` …
    pub fn fresh(&mut self, base: &str) -> Text {
        let base = legal(base);
        let mut id = Text::from(&base);
        let mut number = 0;
        while self.known().contains(&id) {
            number += 1;
            id = format!("{base}-{number}").into();
        }
        if let Some(known) = self.known.get_mut() {
            known.insert(id.clone());
        }
        id
    }
}

/// `text` without the characters that ids must not have.
fn legal(text: &str) -> String {
    let fits = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '.');
    let mut id: String = text.chars().filter(|c| fits(*c)).collect();
    if id.starts_with(|c: char| !c.is_alphabetic() && c != '_') {
        id.insert(0, '_');
    }
    id
}
