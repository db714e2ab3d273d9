//! Part of *honesty*: a node reports that disks block all commits only if the world's disks can do that.

use std::collections::BTreeMap;

use crate::checker_bugs::CheckerBug;
use crate::clock::{SECOND, Time};
use crate::world::World;

/// How long after a disk's repair a node may still take it for faulty, because it retries a failed write late.
const RECOVERY_TIME: Time = 60 * SECOND;

/// When each host's disk was last seen faulty.
#[derive(Debug, Default)]
pub(super) struct StallChecker(BTreeMap<usize, Time>);

impl World {
    pub(super) fn check_stalls_are_real(&mut self) {
        // With this bug, the product's opinion is all that there is of a stall.
        let is_hidden = self.checker_bug == Some(CheckerBug::ReportsFalseStall);
        for (index, host) in self.hosts.iter().enumerate() {
            if host.disk.log.is_faulty() && !is_hidden {
                self.expect.stalls.0.insert(index, self.now);
            }
        }
        let is_stalled = |host: &usize| {
            let daemon = self.hosts[*host]
                .daemon
                .as_ref()
                .filter(|_| self.hosts[*host].is_working(self.now));
            daemon.is_some_and(|it| it.node.commit_stall().is_some())
        };
        if let Some(host) =
            (0..self.hosts.len()).find(is_stalled).filter(|_| !self.disks_may_block_commits())
        {
            self.record_violation(format!(
                "{} reports stalled disks, but all disks work",
                self.name(host)
            ));
        }
    }

    /// Whether a disk is faulty, or has just been.
    pub(super) fn disks_may_block_commits(&self) -> bool {
        self.expect.stalls.0.values().any(|at| self.now <= at + RECOVERY_TIME)
    }
}
