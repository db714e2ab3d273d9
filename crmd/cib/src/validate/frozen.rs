//! The validation that replicas ran on committed entries before feature level 30.
//!
//! Old Raft logs are replayed through these functions, so their results, and those of the checks they call (`ids`,
//! `references`, `patterns`), must never change. New rules belong in [`super::errors`] and [`super::unsupported`]. The
//! logs in `tests/releases` verify this.

use super::{Finding, Findings, Problem, Severity, ids, patterns, references};
use crate::resource::{AgentClass, Resource};
use crate::walk::SetKind;
use crate::{Config, Text};

/// The errors that release bbe5289 refused.
pub(crate) fn errors_unversioned(config: &Config) -> Vec<Finding> {
    collect_errors(config, &[ids::check, references::check])
}

/// The errors that release deba5c04 refused.
pub(crate) fn errors_at_level_29(config: &Config) -> Vec<Finding> {
    collect_errors(config, &[ids::check, references::check, patterns::check])
}

fn collect_errors(config: &Config, checks: &[fn(&Config, &mut Findings)]) -> Vec<Finding> {
    let mut findings = Findings::default();
    checks.iter().for_each(|check| check(config, &mut findings));
    findings.0.retain(|finding| finding.severity == Severity::Error);
    findings.0
}

/// The features that release deba5c04 refused even with `--force`.
pub(crate) fn unsupported_at_level_29(config: &Config) -> Vec<Finding> {
    const PAIR_BYTES_MAX: usize = 130_816;
    let mut findings = Findings::default();
    let mut refuse = |id: &str, feature: &str| {
        findings.warning(id, Problem::Unsupported { what: feature.into() });
    };
    for primitive in config.all_primitives() {
        let agent = (primitive.provider.as_deref(), primitive.agent.as_deref());
        if primitive.class == Some(AgentClass::Ocf) && agent == (Some("pacemaker"), Some("remote"))
        {
            refuse(&primitive.id, "a remote node (ocf:pacemaker:remote)");
        }
    }
    for resource in &config.resources {
        if matches!(resource, Resource::Bundle(bundle) if bundle.primitive.is_some()) {
            refuse(resource.id(), "a bundle with a resource inside");
        }
    }
    let length = |text: &Option<Text>| text.as_ref().map_or(0, |text| text.len());
    config.for_each_set(|kind, owner, set| {
        if matches!(kind, SetKind::Meta | SetKind::ResourceDefaults)
            && set.get("remote-node").is_some_and(|name| !name.is_empty())
        {
            refuse(owner, "a guest node (remote-node)");
        }
        let reaches_agents = matches!(kind, SetKind::Parameters | SetKind::Meta);
        for pair in set.pairs.iter().filter(|_| reaches_agents) {
            let (name, bytes) = (pair.name.as_deref().unwrap_or_default(), length(&pair.value));
            if name.len() + bytes > PAIR_BYTES_MAX {
                refuse(owner, &format!("a value of {bytes} bytes for '{name}'"));
            }
        }
    });
    findings.0
}
