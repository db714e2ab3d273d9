//! Agents that are nothing without Corosync. Whoever brings a cluster over has to hear of them before
//! Corosync ends.
//!
//! They are warnings, not doors ([`super::closed`]): those belong to what all members make of the log,
//! and must be the same in every program of a cluster that is being upgraded.

use super::{Findings, Problem};
use crate::Config;

/// What an agent needs that only Corosync has, and what follows.
pub fn needed_by(provider: Option<&str>, agent: &str) -> Option<&'static str> {
    match (provider, agent) {
        (Some("pacemaker"), "controld" | "o2cb") => Some(
            "Corosync itself: it cannot start here, and the file systems and volumes that depend on it (GFS2, OCFS2, \
             shared LVM) freeze without it",
        ),
        // Its "status" reads the order that its own "off" has left on the disk.
        (None, "fence_sbd") => Some(
            "the sbd daemon on each host, which runs only with Corosync: its fencing messages would have no effect, \
             so it cannot confirm fencing",
        ),
        _ => None,
    }
}

pub(super) fn check(config: &Config, findings: &mut Findings) {
    for primitive in config.all_primitives() {
        let Some(agent) = &primitive.agent else { continue };
        if let Some(what) = needed_by(primitive.provider.as_deref(), agent) {
            findings.warning(&primitive.id, Problem::Missing { what: what.into() });
        }
    }
}
