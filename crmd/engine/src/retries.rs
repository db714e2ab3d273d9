//! Timers for a node's periodic retries.
//!
//! Action requests, proposals and fencing jobs have their own timers.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_types::Moment;

use crate::limits::{
    RESEND_ACTION_REQUEST, RESEND_MISWIRED_DEVICES, RESEND_RAFT_JOIN, WATCHDOG_FEED_INTERVAL,
};

/// How often the voters and the peers' rosters are checked without a cause.
const RECONCILE_INTERVAL: Duration = Duration::from_millis(500);

/// The least time between two records of interruptions, so that a flapping link cannot fill the log.
const INTERRUPTIONS_INTERVAL: Duration = Duration::from_secs(5);

/// A periodic task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Retry {
    /// Ask the DC to answer when the cluster is idle.
    IdleQuery,
    /// Ask to be added to Raft.
    JoinRaft,
    /// Request a watchdog lease, and check other nodes' watchdog timeouts.
    FeedWatchdog,
    /// Transfer the leadership before a shutdown.
    HandOver,

    /// Ask the peer of a restarted sole voter for the state of its log.
    QueryLog,
    /// Check whether the right nodes vote.
    ReconcileVoters,
    /// Send this node's addresses to absent nodes.
    Introduce,

    /// Record the devices that control the wrong host.
    RecordWrongTargets,
    /// Record the silences that have ended.
    RecordInterruptions,
}

impl Retry {
    const fn interval(self) -> Duration {
        match self {
            Self::IdleQuery | Self::HandOver => RESEND_ACTION_REQUEST,
            Self::JoinRaft | Self::QueryLog => RESEND_RAFT_JOIN,
            Self::ReconcileVoters | Self::Introduce => RECONCILE_INTERVAL,
            Self::FeedWatchdog => WATCHDOG_FEED_INTERVAL,

            Self::RecordWrongTargets => RESEND_MISWIRED_DEVICES,
            Self::RecordInterruptions => INTERRUPTIONS_INTERVAL,
        }
    }
}

/// When each periodic task last ran.
#[derive(Default)]
pub struct RetryTimers(BTreeMap<Retry, Moment>);

impl RetryTimers {
    /// Whether the task has never run, or its interval has passed.
    pub fn is_due(&self, retry: Retry, now: Moment) -> bool {
        self.0.get(&retry).is_none_or(|at| now.since(*at) >= retry.interval())
    }

    /// Returns whether the task is due, and restarts its timer if so.
    pub fn restart_if_due(&mut self, retry: Retry, now: Moment) -> bool {
        let is_due = self.is_due(retry, now);
        if is_due {
            self.0.insert(retry, now);
        }
        is_due
    }

    /// Makes the task due immediately.
    pub fn make_due(&mut self, retry: Retry) {
        self.0.remove(&retry);
    }
}
