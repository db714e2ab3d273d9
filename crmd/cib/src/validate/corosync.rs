//! Warns about agents that require Corosync, which users must know before they migrate a cluster.
//!
//! Corosync dependencies cause warnings rather than refusals ([`super::unsupported`]), because all members must refuse
//! the same changes during a rolling upgrade.

use super::{Findings, Problem};
use crate::Config;

/// Describes an agent's dependency on Corosync and its consequences, if it has one.
pub fn dependency_warning(provider: Option<&str>, agent: &str) -> Option<&'static str> {
    match (provider, agent) {
        (Some("pacemaker"), "controld" | "o2cb") => Some(
            "Corosync itself: it cannot start here, and the file systems and volumes that depend on it (GFS2, OCFS2, \
             shared LVM) freeze without it. For GFS2 and LVM, use ocf:rota:dlm",
        ),
        // The "status" action of fence_sbd only reads back the message that its "off" wrote to the disk.
        (None, "fence_sbd") => Some(
            "the sbd daemon on each host, which Rota does not run: without it, the agent reports a running node as off, \
             so it cannot confirm fencing. Use stonith-watchdog-timeout, and for two nodes 'rota quorum device add'",
        ),
        _ => None,
    }
}

pub(super) fn check(config: &Config, findings: &mut Findings) {
    for primitive in config.all_primitives() {
        let Some(agent) = &primitive.agent else { continue };
        if let Some(what) = dependency_warning(primitive.provider.as_deref(), agent) {
            findings.warning(&primitive.id, Problem::Missing { what: what.into() });
        }
    }
}
