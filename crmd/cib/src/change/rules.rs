//! Which checks a change has to pass, and which release's semantics apply to it.

use super::{Change, ChangeError};
use crate::Config;
use crate::validate::{Finding, errors, frozen, unsupported::unsupported_features};

/// Selects the validation and the release's semantics with which a CIB change is applied.
///
/// [`Rules::File`] and [`Rules::Live`] judge new changes and may differ between releases. The
/// others replay committed Raft log entries, so their results must never change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rules {
    /// A new change to a file.
    File,
    /// A new change to a running cluster. Unsupported features are refused in addition to errors.
    Live,
    /// A committed change that the leader validated. Only its preconditions are checked.
    Validated,
    /// For the importer: a change committed at feature level 29 or below, where every replica validates the change itself.
    Level29,
    /// For the importer: a committed change of release bbe5289, which had no feature levels.
    Unversioned,
}

impl Rules {
    /// Whether text that XML cannot represent is refused.
    pub(super) fn checks_text(self, change: &Change) -> bool {
        match self {
            Self::File | Self::Live | Self::Level29 => true,
            Self::Validated => !change.edits_configuration(),
            Self::Unversioned => false,
        }
    }

    /// Refuses unsupported features that `after` introduces.
    pub(super) fn check_support(self, before: &Config, after: &Config) -> Result<(), ChangeError> {
        let check = match self {
            Self::Live => unsupported_features,
            Self::Level29 => frozen::unsupported_at_level_29,
            Self::File | Self::Validated | Self::Unversioned => return Ok(()),
        };
        reject_new_findings(check, before, after).map_err(ChangeError::Unsupported)
    }

    /// Refuses errors that `after` introduces.
    pub(super) fn check_errors(self, before: &Config, after: &Config) -> Result<(), ChangeError> {
        let check = match self {
            Self::File | Self::Live => errors,
            Self::Level29 => frozen::errors_at_level_29,
            Self::Unversioned => frozen::errors_unversioned,
            Self::Validated => return Ok(()),
        };
        reject_new_findings(check, before, after).map_err(ChangeError::Invalid)
    }
}

/// Fails on the findings that `after` adds to `before`. Existing problems must not block an unrelated change.
fn reject_new_findings(
    check: fn(&Config) -> Vec<Finding>,
    before: &Config,
    after: &Config,
) -> Result<(), Vec<Finding>> {
    let mut found = check(after);
    if !found.is_empty() {
        let existing = check(before);
        found.retain(|finding| !existing.contains(finding));
    }
    if found.is_empty() { Ok(()) } else { Err(found) }
}
