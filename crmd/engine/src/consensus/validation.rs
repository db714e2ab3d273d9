//! The leader validates a proposal before it enters the Raft log.
//!
//! Replicas do not repeat the validation, so a release can change its rules without changing what
//! committed entries mean.

use std::collections::VecDeque;

use rota_cib::{Cib, change};
use rota_raft::{LogIndex, Replica};
use rota_types::{WallTime, strip_instance_suffix};

use super::appender::Appender;
use crate::protocol::entry::Proposal;
use crate::protocol::entry::{Entry, ProposalId};
use crate::state::{ApplyError, ClusterState};

/// The capacity of the validation queue. Excess proposals are dropped, and their proposers resend them.
const QUEUE_MAX: usize = 1_024;

/// Proposals that wait for validation on the leader.
#[derive(Default)]
pub(crate) struct ValidationQueue {
    queue: VecDeque<Proposal>,
    /// Validation waits until this index is applied, so that it sees every earlier edit: two edits
    /// that are each valid may be invalid together.
    barrier: u64,
    /// The most recently appended proposal. Resends of it are ignored, so a slow commit does not duplicate it.
    appended: Option<ProposalId>,
}

impl ValidationQueue {
    /// Whether an entry must go through [`Self::enqueue`] instead of straight into the log.
    pub fn is_required_for(entry: &Entry) -> bool {
        match entry {
            Entry::Change(change) => change.edits_configuration(),
            other => matches!(other, Entry::Finalize { .. } | Entry::Removed { .. }),
        }
    }

    /// Queues a proposal, unless it is queued or appended already.
    pub fn enqueue(&mut self, proposal: Proposal) {
        if self.queue.len() < QUEUE_MAX
            && self.appended != Some(proposal.id)
            && self.queue.iter().all(|other| other.id != proposal.id)
        {
            self.queue.push_back(proposal);
        }
    }

    /// Starts over after a change of the Raft role; `last` is the end of the log.
    pub fn role_changed(&mut self, leads: bool, last: LogIndex) {
        (self.barrier, self.appended) = (last.0, None);
        if !leads {
            self.queue.clear();
        }
    }

    /// The next proposal, once all earlier ones are applied.
    pub fn next(&mut self, applied: LogIndex) -> Option<Proposal> {
        if applied.0 >= self.barrier { self.queue.pop_front() } else { None }
    }

    /// Validates a proposal and appends it, or its rejection, to the Raft log. Returns whether the append succeeded.
    pub fn append(
        &mut self,
        mut proposal: Proposal,
        state: &ClusterState,
        replica: &mut Replica,
        appender: &mut Appender,
    ) -> bool {
        if let Entry::Change(change) = &proposal.entry
            && let Err(why) = validate(state, change, proposal.at)
        {
            proposal.entry = Entry::Rejected { why: truncate_reason(&why.to_string()) };
        }
        let id = proposal.id;
        let position = appender.append(proposal, state, replica);
        self.appended = position.map(|_| id);
        position.inspect(|position| self.barrier = position.index.0).is_some()
    }
}

fn validate(state: &ClusterState, change: &change::Change, at: WallTime) -> Result<(), ApplyError> {
    let mut cib = Cib::clone(&state.cib);
    change::apply_live(&mut cib, change, at)?;
    let (before, after) = (&state.cib.config, &cib.config);
    if let Some(why) = state.remote_config_refusal(after, at) {
        return Err(why.into());
    }
    // Refuse to rename a resource left running on a stopped node, where no probe could find it again.
    for (node, services) in state.resources_left_running() {
        let removed = before.all_primitives().filter(|old| {
            services.iter().any(|it| strip_instance_suffix(&it.id) == old.id)
                && after.top_level_resource(&old.id).is_none()
        });
        for old in removed {
            let mut similar = after.all_primitives().filter(|new| new.agent == old.agent);
            if let Some(new) = similar.find(|new| before.top_level_resource(&new.id).is_none()) {
                return Err(ApplyError::RenameWhileLeftRunning {
                    old: old.id.clone(),
                    new: new.id.clone(),
                    node,
                });
            }
        }
    }
    Ok(())
}

/// Truncates a rejection reason, because the findings of a large change can exceed the size of a Raft log entry.
fn truncate_reason(reason: &str) -> rota_types::Text {
    const CHARS_MAX: usize = 65_536;
    reason.chars().take(CHARS_MAX).collect()
}
