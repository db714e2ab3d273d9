//! Detects duplicate ids, which would make the CIB unreadable as XML.

use std::borrow::Cow;

use super::attribute::{self, AttributeChange, Lifetime};
use super::{Change, check_base, check_base_of_edits, edit};
use crate::id_generator::IdGenerator;
use crate::validate::{Finding, ids};
use crate::{Cib, Config, Text};

/// The duplicate ids that a change would introduce. Check this before proposing a user's change, even a forced one. It
/// is not part of [`super::apply`], because all members must apply changes identically and older ones do not check
/// every id.
pub fn new_duplicate_ids(cib: &Cib, change: &Change) -> Vec<Finding> {
    let Some(after) = config_after(cib, change) else { return Vec::new() };
    let mut found = ids::duplicates(&after);
    if !found.is_empty() {
        let before = ids::duplicates(&cib.config);
        found.retain(|finding| !before.contains(finding));
    }
    found
}

/// The configuration after a change that can add ids; `None` for other changes and for those that will be refused.
fn config_after<'c>(cib: &Cib, change: &'c Change) -> Option<Cow<'c, Config>> {
    match change {
        Change::Configure(request) => {
            check_base_of_edits(cib, request).ok()?;
            let mut config = cib.config.clone();
            edit::apply(&mut config, &request.edits).ok()?;
            Some(Cow::Owned(config))
        }
        Change::ReplaceConfig(request) => {
            check_base(cib, request.base).ok()?;
            Some(Cow::Borrowed(&request.config))
        }
        Change::SetAttribute(request) if request.lifetime == Lifetime::Forever => {
            // Updating an existing attribute adds no id, and agents do it constantly.
            request
                .candidate_sets(cib)
                .filter(|sets| request.containing_set_index(sets).is_none())?;
            let mut after = Cib { config: cib.config.clone(), ..Cib::default() };
            attribute::apply_change(&mut after, request, super::Rules::Live).ok()?;
            Some(Cow::Owned(after.config))
        }
        _ => None,
    }
}

impl AttributeChange {
    /// An alternative set id if the default one, `default_id`, belongs to another node. After an import, node ids may not
    /// match the ids of their sets.
    pub fn alternative_set_id(&self, cib: &Cib, default_id: &str) -> Option<Text> {
        let own = self.candidate_sets(cib).filter(|_| self.lifetime == Lifetime::Forever)?;
        let is_own = own.iter().any(|set| set.id.as_deref() == Some(default_id));
        let mut ids = IdGenerator::avoiding_all_ids(&cib.config);
        if is_own || !ids.is_used(default_id) {
            return None;
        }
        let plain = own.iter().rev().find(|set| set.rule.is_none() && set.id_ref.is_none());
        Some(plain.and_then(|set| set.id.clone()).unwrap_or_else(|| ids.generate(default_id)))
    }
}
