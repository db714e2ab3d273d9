//! The DC has a job for every pending fencing request. A forgotten one would be resumed by the next DC, and fence a
//! host that has long been healthy.

use std::collections::BTreeMap;

use rota_types::NodeName;

use crate::clock::{SECOND, Time};
use crate::world::World;

/// How long a finished job's verdict may take to commit on slow disks.
const RESULT_COMMIT_TIMEOUT: Time = 15 * SECOND;

/// Since when the DC of a term has had no job for a pending request.
#[derive(Debug, Default)]
pub(super) struct FenceRequestChecker(BTreeMap<(u64, NodeName), Time>);

impl World {
    pub(super) fn check_fence_requests_handled(&mut self) {
        let before = std::mem::take(&mut self.expect.fence_requests.0);
        let &[(dc, term)] = self.leaders().as_slice() else { return };
        let host = &self.hosts[dc];
        let node = host.daemon.as_ref().map(|daemon| &daemon.node);
        let Some(node) = node.filter(|node| node.is_quorate() && host.is_working(self.now)) else {
            return;
        };
        // The verdict may be uncommitted because large messages are lost, or queued until the disks work again.
        let is_uncommitted = node.replica().commit_index() < node.replica().last_index();
        if is_uncommitted || self.disks_may_block_commits() {
            return;
        }
        let jobs = node.pending_actions().fencing;
        let is_forgotten = |requested: &&NodeName| jobs.iter().all(|job| job.target != **requested);
        let forgotten = node.state().fence_requests().map(|(name, _)| name).filter(is_forgotten);
        let keys = forgotten.map(|target| (term, target.clone()));
        let since = |key: &(u64, NodeName)| before.get(key).copied().unwrap_or(self.now);
        let now: BTreeMap<_, _> = keys.map(|key| (key.clone(), since(&key))).collect();
        let overdue = now.iter().find(|(_, since)| self.now > **since + RESULT_COMMIT_TIMEOUT);
        if let Some(((_, target), _)) = overdue {
            self.record_violation(format!(
                "somebody wants {target} fenced, and the DC is not at it"
            ));
        }
        self.expect.fence_requests.0 = now;
    }
}
