//! Explains why a node waits for others, and what an administrator can safely do about it.

use std::fmt;

use rota_membership::survival::{Claim, Finding, Reason};
use rota_types::{NodeName, Text};

use crate::log_event::{LogEvent, NodeList};

/// The absent nodes that keep this node from gaining quorum.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Obstacle {
    /// The nodes; at least one.
    pub nodes: Vec<NodeName>,
    /// Why this node waits for the first of them; none if all members have restarted.
    pub reason: Option<Reason>,
    /// The error of the tie-breaker or the fence device.
    pub error: Option<Text>,
}

impl Obstacle {
    /// Whether continuing without the peer is known to lose committed changes.
    pub const fn is_outdated(&self) -> bool {
        matches!(self.reason, Some(Reason::Claim(Claim::HeldByPeer | Claim::Outdated)))
    }

    /// Whether an administrator's confirmation that the nodes are down ends the wait.
    pub const fn yields_to_confirmation(&self) -> bool {
        !matches!(self.reason, Some(Reason::Removed | Reason::Found(Finding::NewerLog)))
    }

    fn cause(&self) -> String {
        let error = self.error.as_deref();
        let Some(reason) = self.reason else {
            return "all members have restarted, and an absent node may still run resources".into();
        };
        match reason {
            Reason::Removed => "this host was removed from the cluster",
            Reason::Restarted => "the peer may have continued alone while this node was down",
            Reason::PeerWiped => {
                "the peer has no Raft log, and may have continued alone with the one that it lost"
            }
            Reason::Silent => "the peer does not respond",
            Reason::Fencing => "the peer is not fenced yet",
            Reason::NoPowerDevice => {
                "the peer was lost, and no enabled fence device can power it off"
            }
            Reason::Maintenance => "the peer was lost, and maintenance mode suspends fencing",
            Reason::YieldsClaim => {
                "this node cannot fence its peer, and leaves the tie-breaker to it for one turn"
            }
            Reason::Claim(Claim::Changing) => {
                "the tie-breaker was being added or removed when the peer was lost"
            }
            Reason::Claim(Claim::Failed) => {
                return format!("the tie-breaker is unusable ({})", error.unwrap_or_default());
            }
            Reason::Claim(Claim::HeldByPeer) => {
                "the tie-breaker shows that the peer has continued alone"
            }
            Reason::Claim(Claim::Outdated) => {
                "the tie-breaker shows that this node lacks committed changes"
            }
            Reason::Claim(_) => "the tie-breaker has not decided",
            Reason::Found(Finding::NewerLog) => {
                "the peer has a newer Raft log, or is already the DC"
            }
            Reason::Found(Finding::On) => "the peer is powered on, but does not respond",
            Reason::Found(_) => match error {
                Some(error) => return format!("the peer's power status is unknown: {error}"),
                None => "the peer does not respond, and no fence device reports its power status",
            },
        }
        .into()
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (nodes, cause) = (NodeList(&self.nodes), self.cause());
        let advice = match self.reason {
            None => format!(
                "Fencing follows after dc-deadtime. To continue at once, power off {nodes} and run 'rota quorum \
                 unblock'"
            ),
            Some(Reason::Removed) => return write!(f, "this node never continues alone: {cause}"),
            Some(Reason::Found(Finding::NewerLog)) => {
                "This node rejoins once it has caught up; if it does not, check the links".into()
            }
            Some(Reason::Found(_)) if self.nodes.len() == 1 => {
                let peer = self.nodes[0].clone();
                return LogEvent::AwaitsPeer { peer, why: cause.into() }.fmt(f);
            }
            Some(Reason::PeerWiped) => {
                "If a disk is not mounted there, mount it and restart rotad. Otherwise run \
                 'rota quorum unblock' here"
                    .into()
            }
            Some(Reason::YieldsClaim) => {
                "It continues alone after that turn, unless the peer claims first".into()
            }
            Some(Reason::NoPowerDevice | Reason::Maintenance) => format!(
                "This node keeps its resources and recovers none. Start the cluster on {nodes}, or power it off and \
                 run 'rota stonith confirm {nodes}'"
            ),
            Some(_) if self.is_outdated() => format!(
                "Start the cluster on {nodes}, or check the links. Only if its disk is lost for good, power it off \
                 and give up its changes with 'rota quorum unblock'"
            ),
            Some(_) => format!(
                "Start the cluster on {nodes}, or power it off and run 'rota quorum unblock', which gives up any \
                 changes that only it has"
            ),
        };
        write!(f, "waiting for {nodes}: {cause}. {advice}")
    }
}
