//! Appends proposals to the leader's log, each with its effect on the configuration.
//!
//! The effect depends on the entries before it, which may not be committed yet. The leader therefore applies them to a
//! copy of its state. If they are never committed, neither is the entry that follows them.

use std::sync::Arc;

use rota_cib::change::diff;
use rota_raft::{LogIndex, Position, Replica};
use rota_types::Term;

use crate::protocol::entry::{ConfigOutcome, Entry, Proposal};
use crate::protocol::level::RELEASE_0_5;
use crate::state::{ClusterState, ProposalOutcome};

/// The only way in which a proposal enters the log.
#[derive(Default)]
pub(crate) struct Appender {
    projection: Option<Projection>,
    is_diverged: bool,
}

/// The state at the end of the leader's log. It is kept while an entry that may change the configuration is unapplied.
struct Projection {
    state: ClusterState,
    term: Term,
    needed_until: LogIndex,
}

impl Appender {
    /// A diverged leader appends nothing whose outcome it would have to tell.
    pub const fn set_diverged(&mut self, is_diverged: bool) {
        self.is_diverged = is_diverged;
    }

    /// Returns the entry's position, or `None` if the proposal must be resent. `state` must include every entry that
    /// the replica has delivered.
    pub fn append(
        &mut self,
        mut proposal: Proposal,
        state: &ClusterState,
        replica: &mut Replica,
    ) -> Option<Position> {
        let needs_outcome = proposal.entry.may_change_configuration();
        if needs_outcome && self.is_diverged && state.feature_level >= RELEASE_0_5 {
            return None;
        }
        let is_current = |it: &Projection| {
            it.term == replica.term() && it.needed_until > replica.applied_index()
        };
        let mut projection = match self.projection.take().filter(is_current) {
            None if needs_outcome => Some(Projection::new(state, replica)?),
            known => known,
        };
        proposal.outcome = projection.as_mut().and_then(|it| it.apply(&proposal)).map(Box::new);
        let position = replica.propose(proposal.encode().ok()?).ok()?;
        self.projection = projection;
        if let Some(projection) = self.projection.as_mut().filter(|_| needs_outcome) {
            projection.needed_until = position.index;
        }
        Some(position)
    }
}

impl Projection {
    fn new(state: &ClusterState, replica: &Replica) -> Option<Self> {
        let mut state = state.clone();
        // The log also has Raft's own entries, such as the first of each term.
        for proposal in replica.unapplied_data()?.iter().filter_map(|it| Proposal::decode(it).ok())
        {
            state.apply(&proposal);
        }
        Some(Self { state, term: replica.term(), needed_until: replica.last_index() })
    }

    /// Applies a proposal, and returns its outcome if the log records one.
    fn apply(&mut self, proposal: &Proposal) -> Option<ConfigOutcome> {
        let is_recorded =
            proposal.entry.may_change_configuration() && self.state.feature_level >= RELEASE_0_5;
        let is_derived = is_recorded && !matches!(proposal.entry, Entry::Change(_));
        let before = is_derived.then(|| Arc::clone(&self.state.cib));
        let answer = self.state.apply(proposal).answer;
        let (cib, version) = (&self.state.cib, self.state.cib.header.version);
        let before = before.filter(|it| it.header.version.epoch != version.epoch);
        is_recorded.then(|| ConfigOutcome {
            is_accepted: matches!(
                answer,
                Some(ProposalOutcome::Done(_) | ProposalOutcome::Admitted(_))
            ),
            version: (version.admin_epoch, version.epoch),
            edits: before.map(|it| diff(&it.config, &cib.config)).unwrap_or_default(),
        })
    }
}
