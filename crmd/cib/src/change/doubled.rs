//! Detects duplicate ids, which would make the CIB unreadable as XML.

use std::borrow::Cow;

use super::attribute::{self, AttributeChange, Lifetime};
use super::{Change, check_base, check_base_of_edits, edit};
use crate::fresh::Ids;
use crate::validate::{Finding, ids};
use crate::{Cib, Config, Text};

/// The duplicate ids that a change would introduce. Check this before proposing a user's change, even a forced one. It
/// is not part of [`super::apply`], because all members must apply changes identically and older ones do not check
/// every id.
pub fn doubled(cib: &Cib, change: &Change) -> Vec<Finding> {
    let Some(after) = config_after(cib, change) else { return Vec::new() };
    let mut found = ids::doubled(&after);
    if !found.is_empty() {
        let before = ids::doubled(&cib.config);
        found.retain(|finding| !before.contains(finding));
    }
    found
}

/// The configuration after a change that can add ids; `None` for other changes and for those that will be refused.
fn config_after<'c>(cib: &Cib, change: &'c Change) -> Option<Cow<'c, Config>> {
    match change {
        Change::Configure(asked) => {
            check_base_of_edits(cib, asked).ok()?;
            let mut config = cib.config.clone();
            edit::apply(&mut config, &asked.edits).ok()?;
            Some(Cow::Owned(config))
        }
        Change::ReplaceConfig(asked) => {
            check_base(cib, asked.base).ok()?;
            Some(Cow::Borrowed(&asked.config))
        }
        Change::SetAttribute(asked) if asked.lifetime == Lifetime::Forever => {
            // Updating an existing attribute adds no id, and agents do it constantly.
            asked.sets(cib).filter(|sets| asked.found_in(sets).is_none())?;
            let mut after = Cib { config: cib.config.clone(), ..Cib::default() };
            attribute::change(&mut after, asked, super::Rules::Live).ok()?;
            Some(Cow::Owned(after.config))
        }
        _ => None,
    }
}

impl AttributeChange {
    /// An alternative set id if the default one, `usual`, belongs to another node. After an import, node ids may not
    /// match the ids of their sets.
    pub fn free_set(&self, cib: &Cib, usual: &str) -> Option<Text> {
        let own = self.sets(cib).filter(|_| self.lifetime == Lifetime::Forever)?;
        let is_own = own.iter().any(|set| set.id.as_deref() == Some(usual));
        let mut ids = Ids::all(&cib.config);
        if is_own || !ids.has(usual) {
            return None;
        }
        let plain = own.iter().rev().find(|set| set.rule.is_none() && set.id_ref.is_none());
        Some(plain.and_then(|set| set.id.clone()).unwrap_or_else(|| ids.fresh(usual)))
    }
}
