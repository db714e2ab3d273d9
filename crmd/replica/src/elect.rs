//! Decides when to campaign.
//!
//! The timer of raft-rs is random and slow. This one is deterministic (seeded by the node), and does not wait for a
//! leader that the failure detector has declared lost.

use crate::limits;

/// Decides on campaigns; one per replica.
#[derive(Debug)]
pub(crate) struct Elector {
    election_ticks: u32,
    random: u64,
    slow: u32,
    hunt: Option<Hunt>,
    /// Ticks for which this replica does not campaign.
    held_back: u32,
    /// Consecutive candidacies that timed out without answers.
    unanswered: u32,
}

/// A leader was lost and none has taken its place yet.
#[derive(Clone, Copy, Debug)]
struct Hunt {
    lost: u64,
    lost_term: u64,
    rank: u32,
    wait: u32,
    attempts_left: u32,
}

/// What the elector must know about raft.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Situation {
    /// This replica is the only voter.
    pub alone: bool,
    pub leading: bool,
    pub leader_known: bool,
    pub may_campaign: bool,
    /// Ticks since the last message from a leader, or the last vote granted.
    pub quiet: u32,
    /// It is a candidate, has not been rejected, and votes may be in transit.
    pub waits_for_votes: bool,
    /// Ticks by which slow disks may delay those votes.
    pub vote_delay: u32,
    /// It has voted for another node in this term; pre-votes do not count.
    pub voted_for_other: bool,
    pub term: u64,
}

impl Elector {
    pub fn new(seed: u64, election_ticks: u32) -> Self {
        let mut elector = Elector {
            election_ticks,
            random: seed,
            slow: 0,
            hunt: None,
            held_back: 0,
            unanswered: 0,
        };
        elector.slow = elector.draw_slow();
        elector
    }

    /// Others are to campaign first: this replica waits for two of their extended election timeouts.
    pub fn hold_back(&mut self, extension: u64) {
        self.hunt = None;
        self.held_back = limits::HOLD_BACK_TICKS
            .saturating_add(u32::try_from(2 * extension).unwrap_or(u32::MAX));
    }

    /// Delays campaigns briefly, so that another node can lead.
    pub fn stand_back(&mut self) {
        self.held_back = self.held_back.max(limits::STAND_BACK_TICKS);
    }

    /// The detector has lost the leader `lost` of `term`.
    pub fn leader_lost(&mut self, lost: u64, term: u64, rank: u32) {
        let wait = rank.saturating_mul(limits::STAGGER_TICKS);
        let attempts_left = limits::FAST_ATTEMPTS;
        self.hunt = Some(Hunt { lost, lost_term: term, rank, wait, attempts_left });
    }

    /// Whether a message is from the lost leader's term. It would only renew that leader's lease.
    pub fn is_ghost(&self, from: u64, term: u64) -> bool {
        self.hunt.is_some_and(|hunt| hunt.lost == from && term <= hunt.lost_term)
    }

    /// Whether to campaign now. Called after each tick, and at once when a leader is lost.
    pub fn is_due(&mut self, now: Situation, ticked: bool) -> bool {
        self.held_back = self.held_back.saturating_sub(u32::from(ticked));
        if now.leading || !now.may_campaign {
            self.hunt = None;
            return false;
        }
        if self.held_back > 0 && !now.alone {
            return false;
        }
        if now.alone {
            return true;
        }
        if now.leader_known {
            self.hunt = None;
            self.unanswered = 0;
        }
        // A new candidacy discards the votes in transit, so with slow disks no election would finish.
        if now.waits_for_votes {
            let patience =
                limits::CANDIDACY_TICKS << self.unanswered.min(limits::CANDIDACY_DOUBLINGS);
            let is_over = now.quiet >= patience + now.vote_delay;
            self.unanswered += u32::from(is_over);
            return is_over;
        }
        match self.hunt {
            Some(hunt) => self.hunt_on(hunt, now, ticked),
            None => self.is_slow_due(now),
        }
    }

    fn hunt_on(&mut self, mut hunt: Hunt, now: Situation, ticked: bool) -> bool {
        hunt.wait = hunt.wait.saturating_sub(u32::from(ticked));
        let other_is_ahead =
            now.term > hunt.lost_term && now.voted_for_other && now.quiet < 2 * limits::RETRY_TICKS;
        let due = hunt.wait == 0 && !other_is_ahead;
        if due {
            hunt.attempts_left = hunt.attempts_left.saturating_sub(1);
            // Jitter keeps two candidates from colliding again.
            hunt.wait = limits::RETRY_TICKS + hunt.rank % 8 + u32::from(self.draw() % 2 == 1);
        }
        self.hunt = (hunt.attempts_left > 0).then_some(hunt);
        due
    }

    fn is_slow_due(&mut self, now: Situation) -> bool {
        let due = now.quiet >= self.slow;
        if due {
            self.slow = self.draw_slow();
        }
        due
    }

    fn draw_slow(&mut self) -> u32 {
        let spread = u64::from(self.election_ticks.max(1));
        self.election_ticks + u32::try_from(self.draw() % spread).unwrap_or(0)
    }

    /// SplitMix64 (public domain): small, repeatable, good enough to keep timers apart.
    fn draw(&mut self) -> u64 {
        self.random = self.random.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.random;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }
}
