//! Decides when to campaign.
//!
//! The timer of raft-rs is random and slow. This one is deterministic (seeded by the node), and does not wait for a
//! leader that the failure detector has declared lost.

use crate::limits;

/// Decides on campaigns; one per replica.
#[derive(Debug)]
pub(crate) struct ElectionTimer {
    election_ticks: u32,
    rng_state: u64,
    timeout_ticks: u32,
    fast_election: Option<FastElection>,
    /// The remaining ticks during which this replica does not campaign.
    suspended_ticks: u32,
    /// Consecutive candidacies that timed out without answers.
    unanswered_campaigns: u32,
}

/// A leader was lost and none has taken its place yet.
#[derive(Clone, Copy, Debug)]
struct FastElection {
    lost_leader: u64,
    lost_term: u64,
    rank: u32,
    wait_ticks: u32,
    attempts_left: u32,
}

/// The Raft state that the election timer needs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ElectionState {
    /// This replica is the only voter.
    pub is_sole_voter: bool,
    pub is_leader: bool,
    pub leader_known: bool,
    pub may_campaign: bool,
    /// Ticks since the last message from a leader, or the last vote granted.
    pub election_elapsed: u32,
    /// This replica is a candidate that no peer has rejected, so votes may be in transit.
    pub waits_for_votes: bool,
    /// The extra ticks to wait for votes, which slow disks may delay.
    pub vote_delay_ticks: u32,
    /// This replica has voted for another node in this term; pre-votes do not count.
    pub voted_for_other: bool,
    pub term: u64,
}

impl ElectionTimer {
    pub fn new(seed: u64, election_ticks: u32) -> Self {
        let mut elector = ElectionTimer {
            election_ticks,
            rng_state: seed,
            timeout_ticks: 0,
            fast_election: None,
            suspended_ticks: 0,
            unanswered_campaigns: 0,
        };
        elector.timeout_ticks = elector.random_timeout();
        elector
    }

    /// Suspends campaigns for two extended election timeouts, so that other replicas campaign first.
    pub fn suspend_after_step_down(&mut self, extension: u64) {
        self.fast_election = None;
        self.suspended_ticks = limits::STEP_DOWN_PAUSE_TICKS
            .saturating_add(u32::try_from(2 * extension).unwrap_or(u32::MAX));
    }

    /// Delays campaigns briefly, so that another node can lead.
    pub fn suspend_briefly(&mut self) {
        self.suspended_ticks = self.suspended_ticks.max(limits::CAMPAIGN_PAUSE_TICKS);
    }

    /// Schedules a fast election, because the failure detector has declared the leader of `term` lost.
    pub fn on_leader_lost(&mut self, lost_leader: u64, term: u64, rank: u32) {
        let wait_ticks = rank.saturating_mul(limits::STAGGER_TICKS);
        let attempts_left = limits::FAST_CAMPAIGN_ATTEMPTS;
        self.fast_election =
            Some(FastElection { lost_leader, lost_term: term, rank, wait_ticks, attempts_left });
    }

    /// Whether a message is from the lost leader's term. Accepting such a message would renew that leader's lease.
    pub fn is_from_lost_leader(&self, from: u64, term: u64) -> bool {
        self.fast_election
            .is_some_and(|election| election.lost_leader == from && term <= election.lost_term)
    }

    /// Whether to campaign now. Called after each tick, and at once when a leader is lost.
    pub fn is_due(&mut self, state: ElectionState, ticked: bool) -> bool {
        self.suspended_ticks = self.suspended_ticks.saturating_sub(u32::from(ticked));
        if state.is_leader || !state.may_campaign {
            self.fast_election = None;
            return false;
        }
        if self.suspended_ticks > 0 && !state.is_sole_voter {
            return false;
        }
        if state.is_sole_voter {
            return true;
        }
        if state.leader_known {
            self.fast_election = None;
            self.unanswered_campaigns = 0;
        }
        // Keep waiting: a new campaign discards votes in transit, so with slow disks no election would finish.
        if state.waits_for_votes {
            let timeout = limits::CANDIDACY_TICKS
                << self.unanswered_campaigns.min(limits::CANDIDACY_DOUBLINGS);
            let is_over = state.election_elapsed >= timeout + state.vote_delay_ticks;
            self.unanswered_campaigns += u32::from(is_over);
            return is_over;
        }
        match self.fast_election {
            Some(election) => self.advance_fast_election(election, state, ticked),
            None => self.has_timed_out(state),
        }
    }

    fn advance_fast_election(
        &mut self,
        mut election: FastElection,
        state: ElectionState,
        ticked: bool,
    ) -> bool {
        election.wait_ticks = election.wait_ticks.saturating_sub(u32::from(ticked));
        let other_is_ahead = state.term > election.lost_term
            && state.voted_for_other
            && state.election_elapsed < 2 * limits::RETRY_TICKS;
        let due = election.wait_ticks == 0 && !other_is_ahead;
        if due {
            election.attempts_left = election.attempts_left.saturating_sub(1);
            // Jitter keeps two candidates from colliding again.
            election.wait_ticks =
                limits::RETRY_TICKS + election.rank % 8 + u32::from(self.next_random() % 2 == 1);
        }
        self.fast_election = (election.attempts_left > 0).then_some(election);
        due
    }

    fn has_timed_out(&mut self, state: ElectionState) -> bool {
        let due = state.election_elapsed >= self.timeout_ticks;
        if due {
            self.timeout_ticks = self.random_timeout();
        }
        due
    }

    fn random_timeout(&mut self) -> u32 {
        let spread = u64::from(self.election_ticks.max(1));
        self.election_ticks + u32::try_from(self.next_random() % spread).unwrap_or(0)
    }

    /// SplitMix64 (public domain): small, repeatable, good enough to keep timers apart.
    fn next_random(&mut self) -> u64 {
        self.rng_state = self.rng_state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.rng_state;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }
}
