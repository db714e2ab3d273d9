//! A sole voter that starts must find out whether its log is current.
//!
//! The log may have been restored from a backup, and the peer may have been in charge since. The node
//! therefore elects itself only when the peer has an older log, is powered off, or is confirmed down.
//! It never fences the peer for that: the peer may have the current data.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_fencing::{AttemptId, Reply};
use rota_ids::{Incarnation, Moment, NodeId, Text};

/// How often the peer's power is queried.
const QUERY_INTERVAL: Duration = Duration::from_secs(5);

/// The same after a device has refused, because BMCs lock out repeated failed logins.
const QUERY_INTERVAL_AFTER_ERROR: Duration = Duration::from_secs(60);

/// The progress of the check.
pub struct RestartCheck {
    /// When the daemon started.
    pub since: Moment,
    /// The peers that cannot have a newer log in use.
    pub cleared: BTreeSet<NodeId>,
    /// The peer that the node waits for, and why, once that is known.
    pub obstacle: Option<(NodeId, Text)>,
    query: Option<PowerQuery>,
    next_query: Moment,
    next_attempt: u64,
}

/// One status request to each fence device of a peer.
struct PowerQuery {
    peer: NodeId,
    replies: BTreeMap<AttemptId, Option<Reply>>,
}

impl RestartCheck {
    /// The check of a daemon that has just started.
    pub fn new(incarnation: Incarnation, now: Moment) -> Self {
        Self {
            since: now,
            cleared: BTreeSet::new(),
            obstacle: None,
            query: None,
            next_query: now,
            next_attempt: (1 << 60) | (u64::from(incarnation.start.0) << 32),
        }
    }

    /// Whether the power should be queried now.
    pub fn is_query_due(&self, now: Moment) -> bool {
        self.query.is_none() && now >= self.next_query
    }

    /// Begins a query of so many devices, and returns an attempt for each.
    pub fn begin_query(&mut self, peer: NodeId, devices: usize) -> Vec<AttemptId> {
        let first = self.next_attempt;
        self.next_attempt += devices as u64;
        let attempts: Vec<AttemptId> = (first..self.next_attempt).map(AttemptId).collect();
        let replies = attempts.iter().map(|attempt| (*attempt, None)).collect();
        self.query = Some(PowerQuery { peer, replies });
        attempts
    }

    /// Records a device's reply, if it belongs to the query.
    pub fn device_replied(&mut self, attempt: AttemptId, reply: &Reply, now: Moment) {
        let Some(slot) = self.query.as_mut().and_then(|it| it.replies.get_mut(&attempt)) else {
            return;
        };
        *slot = Some(reply.clone());
        let is_answered = |reply: &Reply| {
            matches!(
                reply,
                Reply::On | Reply::Off | Reply::Unreachable { .. } | Reply::TimedOut { .. }
            )
        };
        let pause = if is_answered(reply) { QUERY_INTERVAL } else { QUERY_INTERVAL_AFTER_ERROR };
        self.next_query = self.next_query.max(now + pause);
    }

    /// Takes a completed query: its peer, and the first reply other than "off".
    pub fn take_result(&mut self) -> Option<(NodeId, Option<Reply>)> {
        let query = self.query.take_if(|it| it.replies.values().all(Option::is_some))?;
        Some((query.peer, query.replies.into_values().flatten().find(|reply| *reply != Reply::Off)))
    }
}
