//! Why a node waits for others.

use std::fmt;

use rota_fencing::Reply;
use rota_ids::{NodeName, Text};

use crate::log_event::{LogEvent, NodeList};

/// The absent nodes that keep this node from gaining quorum.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Obstacle {
    /// The nodes; at least one.
    pub nodes: Vec<NodeName>,
    /// Why this node waits for the first of them.
    pub reason: WaitReason,
}

#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub(crate) enum WaitReason {
    /// A fence device reports the peer as powered on. Released clients match the message text.
    #[error("the peer is powered on, but does not respond")]
    PoweredOn,
    #[error("the peer's power status is unknown: {0}")]
    PowerUnknown(Reply),
    #[error("the peer does not respond, and no fence device reports its power status")]
    NoDevice,
    #[error("the peer has a newer Raft log, or is already the DC")]
    NewerLog,
    #[error("the peer may have continued alone while this node was down")]
    Restarted,
    #[error("the peer has no Raft log, and may have continued alone with the one that it lost")]
    PeerWiped,
    #[error("the tie-breaker was being added or removed when the peer was lost")]
    TieBreakerChanging,
    #[error("the tie-breaker has not decided")]
    ClaimUndecided,
    #[error("the tie-breaker is unusable ({0})")]
    TieBreakerFailed(Text),
    #[error("the tie-breaker shows that the peer has continued alone")]
    ClaimHeldByPeer,
    #[error("the tie-breaker shows that this node lacks committed changes")]
    LogOutdated,
    #[error("all members have restarted, and an absent node may still run resources")]
    ColdStart,
}

impl WaitReason {
    /// Whether the reason is an answer of a device or a peer, and not just their silence so far.
    pub(super) const fn is_final(&self) -> bool {
        matches!(
            self,
            Self::PoweredOn
                | Self::PowerUnknown(_)
                | Self::NewerLog
                | Self::ClaimHeldByPeer
                | Self::LogOutdated
        )
    }

    /// Whether a restarted sole voter waits for its peer's Raft log or power status.
    const fn concerns_sole_voter(&self) -> bool {
        matches!(self, Self::PoweredOn | Self::PowerUnknown(_) | Self::NoDevice | Self::NewerLog)
    }
}

impl Obstacle {
    /// The line for the daemon log, if the advice to start the peer or to confirm that it is down applies.
    pub fn to_log_event(&self) -> Option<LogEvent> {
        let (peer, why) = (self.nodes.first()?.clone(), self.reason.to_string().into());
        (!matches!(self.reason, WaitReason::ColdStart | WaitReason::PeerWiped))
            .then_some(LogEvent::AwaitsPeer { peer, why })
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (nodes, reason) = (NodeList(&self.nodes), &self.reason);
        match (reason, self.to_log_event()) {
            (_, Some(event)) if reason.concerns_sole_voter() => write!(f, "{event}"),
            (WaitReason::ColdStart, _) => write!(
                f,
                "waiting for {nodes}: {reason}. Fencing follows after dc-deadtime. To continue at once, power off \
                 {nodes} and run 'rota quorum unblock'"
            ),
            (WaitReason::PeerWiped, _) => write!(
                f,
                "waiting for {nodes}: {reason}. If a disk is not mounted there, mount it and restart rotad. Otherwise \
                 run 'rota quorum unblock' here"
            ),
            _ => write!(
                f,
                "waiting for {nodes}: {reason}. Start the cluster on {nodes}, or power it off and run 'rota quorum \
                 unblock'"
            ),
        }
    }
}
