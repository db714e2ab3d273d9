//! Keeps a sole voter that has booted from an old disk image from overwriting the newer history of its peer.
//!
//! Nothing on its disk shows that, so every daemon that starts as the only voter of a pair exchanges no Raft message
//! with the peer until the peer has accepted its history. A peer with a later generation or more configuration changes
//! refuses. It becomes a sole voter in a later generation, whose first Raft message makes the other set its log aside.

use rota_membership::survival::History;
use rota_types::NodeId;

use super::forks;
use crate::context::Context;
use crate::event::Output;
use crate::protocol::level::RELEASE_0_5;
use crate::replica_health::ReplicaHealth;

/// Whether this node's history has to be accepted by its peer.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum HistoryCheck {
    /// This daemon has not applied its whole log yet, so it does not know its number of changes.
    #[default]
    Replaying,
    /// It waits for the peer's answer.
    Asking,
    /// The peer has answered, or has voted together with this daemon.
    Done,
}

impl HistoryCheck {
    /// Whether Raft messages to and from the peer are dropped.
    pub fn isolates(self, can_lead: bool, cx: &Context) -> bool {
        self != Self::Done && can_lead && only_peer(cx).is_some()
    }

    /// Asks the peer, answers it, and records both in `own`, which the caller publishes.
    pub fn advance(&mut self, own: &mut History, cx: &mut Context, health: &ReplicaHealth) {
        let peer = only_peer(cx);
        let theirs = peer.and_then(|it| health.peer_status(it, cx)).map(|it| it.history);
        let is_answered = theirs.is_some_and(|it| {
            it.accepts_peer || it.alone.is_some() && it.generation > own.generation
        });
        *self = match *self {
            _ if cx.is_member() && (peer.is_none() || !cx.replica.is_sole_voter()) => Self::Done,
            Self::Replaying
                if cx.is_elected() && cx.replica.applied_index() == cx.replica.last_index() =>
            {
                Self::Asking
            }
            Self::Asking if is_answered => Self::Done,
            unchanged => unchanged,
        };
        own.is_unverified = *self == Self::Asking && peer.is_some() && own.alone.is_some();
        // A node without a Raft log knows of no peer, and must answer too.
        let asking = cx.peers.reachable_peers().find_map(|node| {
            Some((
                node,
                health.peer_status(node, cx).map(|it| it.history).filter(|it| it.is_unverified)?,
            ))
        });
        if let Some((node, theirs)) = asking
            && cx.replica.applied_index() >= cx.replica.commit_index()
        {
            own.accepts_peer =
                peer != Some(node) || health.is_diverged() || !prevail(node, theirs, cx);
        }
    }
}

/// Makes this node's history supersede the peer's, if it is newer and this node has a vote in it.
fn prevail(peer: NodeId, theirs: History, cx: &mut Context) -> bool {
    let (generation, version) = (cx.replica.generation(), cx.state.cib.header.version);
    if !theirs.is_older_than(generation, (version.admin_epoch, version.epoch))
        || !(cx.replica.is_sole_voter() || cx.replica.become_sole_voter(peer))
    {
        return false;
    }
    if generation <= theirs.generation {
        forks::begin_generation(peer, theirs.generation, cx);
        let notice = "the peer has continued from an outdated disk image; this node's history has more changes, \
                      and is kept";
        cx.outputs.push(Output::LogNotice(notice.into()));
    }
    true
}

/// The other node of a pair. A tie-breaker knows which log is outdated, and needs no such check.
fn only_peer(cx: &Context) -> Option<NodeId> {
    let state = &cx.state;
    let applies = state.roster.len() == 2
        && state.feature_level >= RELEASE_0_5
        && state.quorum_device().is_none();
    state.roster.keys().copied().find(|node| applies && *node != cx.config.me)
}
