//! Checks name patterns. An invalid one never matches, which would silently disable a ban.
//!
//! Old Raft logs replay through `check`: see `frozen` before changing what it reports as an error.

use super::{Findings, Problem};
use crate::constraint::Constraint;
use crate::fencing::LevelTarget;
use crate::pattern::Pattern;
use crate::{Config, Text};

pub(super) fn check(config: &Config, findings: &mut Findings) {
    for constraint in &config.constraints {
        if let Constraint::Location(location) = constraint
            && let Some(pattern) = &location.rsc_pattern
        {
            // A leading '!' inverts the match.
            let plain = pattern.strip_prefix('!').unwrap_or(pattern);
            check_pattern(&location.id, "rsc-pattern", plain, findings);
        }
    }
    for level in &config.fencing_topology {
        if let LevelTarget::Pattern(pattern) = &level.target {
            check_pattern(&level.id, "target-pattern", pattern, findings);
        }
    }
}

fn check_pattern(owner: &str, name: &str, pattern: &str, findings: &mut Findings) {
    if let Err(error) = Pattern::new(pattern) {
        let (name, value) = (name.into(), pattern.into());
        let expected = Text::from(format!("an extended regular expression ({error})"));
        findings.error(owner, Problem::BadValue { name, value, expected });
    }
}
