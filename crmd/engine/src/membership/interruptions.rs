//! Records in the Raft log the silences of members that ended before the members were lost.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_types::{Moment, NodeId};

use crate::context::Context;
use crate::protocol::entry::Entry;
use crate::protocol::observations::Interruption;
use crate::retries::Retry;

/// How long an interruption waits for a DC to be known. Later, another node's view of it may be in the log.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(10);

/// How long an interruption waits before it is proposed.
const SETTLE_TIME: Duration = Duration::from_millis(300);

/// The interruptions that this node has seen and not proposed yet, with the time of the latest.
#[derive(Default)]
pub(super) struct Interruptions(BTreeMap<NodeId, (Interruption, Moment)>);

impl Interruptions {
    pub fn record(&mut self, node: NodeId, silence: Duration, cx: &Context) {
        let is_member =
            cx.peers.incarnation_of(node).is_some_and(|it| cx.state.is_member(node, it));
        if is_member {
            let new = Interruption { node, count: 0, longest: silence };
            let (known, at) = self.0.entry(node).or_insert((new, cx.now.moment));
            (known.count, known.longest) = (known.count + 1, known.longest.max(silence));
            *at = cx.now.moment;
        }
    }

    /// Only the DC reports what every node has seen. In a pair both nodes do, because a silent DC is not replaced.
    pub fn propose(&mut self, cx: &mut Context) {
        self.0.retain(|_, (_, at)| cx.now.moment.since(*at) < ELECTION_TIMEOUT);
        // A deposed DC has seen all its peers fall silent, and needs a moment to learn of its successor.
        let is_settled = self.0.values().any(|(_, at)| cx.now.moment.since(*at) >= SETTLE_TIME);
        if !is_settled || !cx.is_quorate() {
            return;
        }
        if cx.replica.leader() != Some(cx.config.me) && cx.state.view.members.len() > 2 {
            self.0.clear();
        } else if cx.claim_retry(Retry::RecordInterruptions) {
            let all = std::mem::take(&mut self.0).into_values().map(|(it, _)| it);
            cx.propose(Entry::Interruptions(all.collect()));
        }
    }
}
