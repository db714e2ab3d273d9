//! Why a node is fenced.

use std::fmt;

use rota_types::Text;
use serde::{Deserialize, Serialize};

/// The cause of a fencing request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "kind", content = "subject")]
pub enum FenceCause {
    /// A member or a remote node was lost.
    NodeLost,
    /// The node is offline and was not seen to stop its resources, as at cluster startup.
    UnknownState,
    /// An action of this resource failed with `on-fail=fence`, which is the default for a stop.
    FailedAction(Text),
    /// This ticket was lost with `loss-policy=fence`.
    TicketLost(Text),
    /// The node's `terminate` attribute is set.
    Attribute,
    /// This user requested the fencing.
    Manual(Text),
    /// One of two nodes cannot write its Raft log.
    DiskStalled,
    /// The power-on of an earlier reboot is outstanding.
    IncompleteReboot,
}

impl fmt::Display for FenceCause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NodeLost => f.write_str("it was lost unexpectedly"),
            Self::UnknownState => f.write_str("the state of its resources is unknown"),
            Self::FailedAction(resource) => write!(f, "an action of {resource} failed there"),
            Self::TicketLost(ticket) => write!(f, "ticket {ticket} was lost"),
            Self::Attribute => f.write_str("its terminate attribute is set"),
            Self::Manual(user) => write!(f, "manual request by {user}"),
            Self::DiskStalled => f.write_str(
                "it cannot write its Raft log, which blocks a recovery in a two-node cluster",
            ),
            Self::IncompleteReboot => {
                f.write_str("it was powered off for a reboot, and has not been powered on again")
            }
        }
    }
}
