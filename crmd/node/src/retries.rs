//! Timers for a node's periodic retries.
//!
//! Action requests, proposals and fencing jobs have their own timers.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_ids::Moment;

use crate::limits::{
    FEED_EVERY, RESEND_LEVEL, RESEND_ORDER, RESEND_SEAT, RESEND_STRANGERS, STRAYS_EVERY,
};

/// A periodic task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Retry {
    /// Ask the DC to answer when the cluster is idle.
    AskForIdle,
    /// Ask to be added to Raft.
    AskForSeat,
    /// Request a watchdog lease, and check other nodes' watchdog timeouts.
    FeedWatchdog,
    /// Transfer the leadership before a shutdown.
    HandOver,
    /// Check for running resources that the cluster has no record of.
    LookForStrays,
    /// Ask the peer of a restarted sole voter for the state of its log.
    QueryLog,
    /// Announce this node's feature level.
    TellLevel,
    /// Record the devices that control the wrong host.
    TellStrangers,
}

impl Retry {
    const fn pause(self) -> Duration {
        match self {
            Self::AskForIdle | Self::HandOver => RESEND_ORDER,
            Self::AskForSeat | Self::QueryLog => RESEND_SEAT,
            Self::FeedWatchdog => FEED_EVERY,
            Self::LookForStrays => STRAYS_EVERY,
            Self::TellLevel => RESEND_LEVEL,
            Self::TellStrangers => RESEND_STRANGERS,
        }
    }
}

/// When each was done last.
#[derive(Default)]
pub struct Retries(BTreeMap<Retry, Moment>);

impl Retries {
    /// Whether it was never done, or long enough ago.
    pub fn is_due(&self, retry: Retry, now: Moment) -> bool {
        self.0.get(&retry).is_none_or(|at| now.since(*at) >= retry.pause())
    }

    /// Whether it is due; then it counts as done now.
    pub fn take_turn(&mut self, retry: Retry, now: Moment) -> bool {
        let is_due = self.is_due(retry, now);
        if is_due {
            self.0.insert(retry, now);
        }
        is_due
    }

    /// Makes it due at once.
    pub fn hurry(&mut self, retry: Retry) {
        self.0.remove(&retry);
    }
}
