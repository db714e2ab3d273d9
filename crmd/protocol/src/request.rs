//! The requests that a node accepts, with the permission and the feature level that each one needs.

use std::time::Duration;

use rota_cib::change::{AttributeChange, Change, NewValue};
use rota_fencing::FenceGoal;
use rota_types::{NodeName, Text, WallTime};
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

use crate::api_token::{ApiTokenChange, NewApiToken};
use crate::cluster_settings::ClusterSetting;
use crate::command::{CommandRecord, CommandReport};
use crate::entry::{ConfirmStopped, DampenedWrite};
use crate::keys::KeySet;
use crate::level::FLOOR;
use crate::links::LinkChangeRequest;
use crate::quorum_device::{NewDeviceStore, QuorumDevice};
use crate::remote::RemoteEvent;
use crate::rolling::RollingUpdate;
use crate::ticket::TicketUpdate;

/// What a client or the daemon can ask of the local node. The `Submit` call carries it as MessagePack.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ClientRequest {
    /// A change of the Cib.
    Change(Change),
    /// A write of a private attribute.
    Private {
        /// The node whose private attribute is written.
        node: NodeName,
        /// The attribute's name.
        name: Text,
        /// The new value.
        value: NewValue,
    },
    /// A dampened node attribute write, which takes effect after a delay.
    Dampened(DampenedWrite),
    /// Fencing of a node.
    Fence {
        /// The node to fence.
        target: NodeName,
        /// The requested fence action: off, reboot or on.
        #[serde(rename = "wish")]
        goal: FenceGoal,
        /// The requester, which the daemon fills in.
        by: Text,
    },
    /// Withdraw a fencing request.
    #[serde(rename = "TakeBack")]
    CancelFencing {
        /// The node whose fencing request is cancelled.
        target: NodeName,
        /// The requester, which the daemon fills in.
        by: Text,
    },
    /// An administrator confirms that a node is off.
    Confirm {
        /// The node that is confirmed to be off.
        target: NodeName,
        /// The administrator, which the daemon fills in.
        by: Text,
    },
    /// Register a single-use join token.
    Token {
        /// The digest of the join token's secret.
        digest: [u8; 32],
        /// When the join token expires.
        expires: WallTime,
    },
    /// A new node asks to join.
    Admit {
        /// The digest of the secret in the new node's join token.
        digest: [u8; 32],
        /// The new node's name.
        name: NodeName,
        /// The new node's address on each cluster link.
        links: Vec<std::net::SocketAddr>,
        /// Whether the new node is a witness, which votes but runs no resources.
        witness: bool,
    },
    /// Remove a node permanently.
    Remove {
        /// The node to remove.
        node: NodeName,
        /// New keys for the remaining nodes, which the daemon generates. The simulator has none.
        keys: Option<Box<KeySet>>,
    },
    /// Rotate the cluster keys.
    Rekey(Box<KeySet>),
    /// Change the links between the nodes.
    Links(LinkChangeRequest),
    /// Set the failure detection time of all nodes; none selects each host's setting.
    #[serde(rename = "LostAfter")]
    DetectionTime(Option<Duration>),
    /// Change a cluster-wide setting.
    #[serde(rename = "Agree")]
    ChangeSetting(ClusterSetting),
    /// Make a join token for a remote node, or use one.
    Remote(RemoteEvent),
    /// Raise the cluster to this node's feature level.
    Finalize,
    /// Answer when the cluster is idle.
    WaitIdle,
    /// Move all resources off this node, then shut down.
    Leave,
    /// Change a ticket.
    Ticket(TicketUpdate),
    /// Change the API tokens.
    ApiToken(ApiTokenChange),
    /// An administrator confirms that a resource is stopped on a node.
    ConfirmStopped(ConfirmStopped),
    /// Add the tie-breaker of a pair, or remove it.
    QuorumDevice(Option<Box<QuorumDevice>>),
    /// Change the job of a rolling maintenance.
    Rolling(Box<RollingUpdate>),
    /// Record a command in the history. The reply does not wait for the commit.
    RecordCommand(Box<CommandRecord>),

    // The daemon replaces each of the following requests with one of those above. The node refuses them.
    /// Like [`Self::Confirm`], even if the node's last changes are lost by it.
    Unblock(NodeName),
    /// Generate a [`Self::Token`] with this lifetime. The reply has the join line.
    CreateJoinToken(Duration),
    /// Generate a join token with this lifetime for a remote or guest node. The reply has the join line.
    CreateRemoteToken(NodeName, Duration),
    /// Generate the keys of a [`Self::Rekey`].
    RotateKeys,
    /// Generate an [`Self::ApiToken`]. The reply has its secret.
    CreateApiToken(NewApiToken),
    /// Initialise the store of a [`Self::QuorumDevice`], which is removed again unless both nodes can use it.
    AddQuorumDevice(NewDeviceStore),
    /// Remove the secrets from a command, for a [`Self::RecordCommand`].
    ReportCommand(Box<CommandReport>),
}

rota_cib::impl_codec!(ClientRequest);

/// Who may make a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Permission {
    /// Every user of the admin socket may. The daemon checks each changed element against the user's ACLs.
    PerElement,
    /// A user who may write the whole CIB may.
    Administer,
    /// Only the daemon may, because it has to generate or verify the content. Even root is refused.
    Daemon,
}

impl ClientRequest {
    /// Parses the action of a manual fencing request.
    ///
    /// # Errors
    /// When there is no such action.
    pub fn from_fence_action(target: NodeName, action: &str) -> Result<Self, String> {
        let by = Text::default();
        Ok(match action {
            "confirm" => Self::Confirm { target, by },
            "unblock" => Self::Unblock(target),
            "cancel" => Self::CancelFencing { target, by },
            "off" => Self::Fence { target, goal: FenceGoal::Off, by },
            "on" => Self::Fence { target, goal: FenceGoal::On, by },
            "" | "reboot" => Self::Fence { target, goal: FenceGoal::Reboot, by },
            other => {
                return Err(format!(
                    "'{other}' is not one of off, reboot, on, cancel, confirm, unblock"
                ));
            }
        })
    }

    /// Who may make this request on a member. Remote nodes have a separate allow-list.
    pub const fn permission(&self) -> Permission {
        match self {
            // The commands of users without permission are worth recording too.
            Self::Change(_) | Self::Ticket(_) | Self::ReportCommand(_) => Permission::PerElement,
            Self::Private { .. }
            | Self::Dampened(_)
            | Self::Fence { .. }
            | Self::CancelFencing { .. }
            | Self::Confirm { .. }
            | Self::Remove { keys: None, .. }
            | Self::Links(_)
            | Self::DetectionTime(_)
            | Self::ChangeSetting(_)
            | Self::Finalize
            | Self::Leave
            | Self::ApiToken(ApiTokenChange::Revoke(_))
            | Self::ConfirmStopped(_)
            | Self::QuorumDevice(None)
            | Self::Rolling(_)
            | Self::Unblock(_)
            | Self::CreateJoinToken(_)
            | Self::CreateRemoteToken(..)
            | Self::RotateKeys
            | Self::CreateApiToken(_)
            | Self::AddQuorumDevice(_) => Permission::Administer,
            Self::Token { .. }
            | Self::Admit { .. }
            | Self::Remove { keys: Some(_), .. }
            | Self::Rekey(_)
            | Self::Remote(_)
            | Self::ApiToken(ApiTokenChange::Create(_))
            | Self::QuorumDevice(Some(_))
            | Self::RecordCommand(_)
            // Waiting commits nothing and must not delay a reload, so clients have a separate call for it.
            | Self::WaitIdle => Permission::Daemon,
        }
    }

    /// The lowest feature level at which a cluster accepts this request.
    pub const fn level(&self) -> u32 {
        match self {
            Self::Change(_)
            | Self::Private { .. }
            | Self::Dampened(_)
            | Self::Fence { .. }
            | Self::CancelFencing { .. }
            | Self::Confirm { .. }
            | Self::Token { .. }
            | Self::Admit { .. }
            | Self::Remove { .. }
            | Self::Rekey(_)
            | Self::Links(_)
            | Self::DetectionTime(_)
            | Self::ChangeSetting(_)
            | Self::Remote(_)
            | Self::Finalize
            | Self::WaitIdle
            | Self::Leave
            | Self::Ticket(_)
            | Self::ApiToken(_)
            | Self::ConfirmStopped(_)
            | Self::QuorumDevice(_)
            | Self::Rolling(_)
            | Self::RecordCommand(_)
            | Self::Unblock(_)
            | Self::CreateJoinToken(_)
            | Self::CreateRemoteToken(..)
            | Self::RotateKeys
            | Self::CreateApiToken(_)
            | Self::AddQuorumDevice(_)
            | Self::ReportCommand(_) => FLOOR,
        }
    }

    /// What the request does, for the daemon's log and for refusals. It includes no value, which could be a secret.
    pub const fn audit_text(&self) -> &'static str {
        match self {
            Self::Change(_) => "change the CIB",
            Self::Private { .. } => "write a private attribute",
            Self::Dampened(_) => "write a dampened attribute",
            Self::Fence { .. } => "fence a node",
            Self::CancelFencing { .. } => "cancel a fencing request",
            Self::Confirm { .. } => "confirm that a node is off",
            Self::Token { .. } => "register a join token",
            Self::Admit { .. } => "admit a node",
            Self::Remove { keys: None, .. } => "remove a node",
            Self::Remove { keys: Some(_), .. } => "remove a node and set the cluster keys",
            Self::Rekey(_) => "set the cluster keys",
            Self::Links(_) => "change a link",
            Self::DetectionTime(_) => "set the failure detection time",
            Self::ChangeSetting(_) => "change a cluster setting",
            Self::Remote(_) => "record an event of a remote node",
            Self::Finalize => "finalize the upgrade",
            Self::WaitIdle => "wait until the cluster is idle",
            Self::Leave => "shut this node down",
            Self::Ticket(_) => "change a ticket",
            Self::ApiToken(ApiTokenChange::Create(_)) => "register an API token",
            Self::ApiToken(ApiTokenChange::Revoke(_)) => "revoke an API token",
            Self::ConfirmStopped(_) => "confirm that a resource is stopped",
            Self::QuorumDevice(Some(_)) => "register a tie-breaker",
            Self::QuorumDevice(None) => "remove the tie-breaker",
            Self::Rolling(_) => "update the rolling maintenance",
            Self::RecordCommand(_) => "write the record of a command",
            Self::Unblock(_) => "continue without a node",
            Self::CreateJoinToken(_) => "create a join token",
            Self::CreateRemoteToken(..) => "create a join token for a remote node",
            Self::RotateKeys => "rotate the cluster keys",
            Self::CreateApiToken(_) => "create an API token",
            Self::AddQuorumDevice(_) => "add a tie-breaker",
            Self::ReportCommand(_) => "report a command",
        }
    }
}

/// The variants of [`ClientRequest`] that the relay of a remote node handles itself. Without a decoder for the others,
/// its daemon is a megabyte smaller.
#[derive(Debug, PartialEq, Deserialize)]
pub enum RelayedRequest {
    /// See [`ClientRequest::Change`].
    Change(RelayedChange),
    /// See [`ClientRequest::Private`].
    Private {
        /// The node whose private attribute is written.
        node: NodeName,
        /// The attribute's name.
        name: Text,
        /// The new value.
        value: NewValue,
    },
    /// See [`ClientRequest::Dampened`].
    Dampened(DampenedWrite),
    /// See [`ClientRequest::ReportCommand`].
    ReportCommand(IgnoredAny),
}

/// The variant of [`Change`] that the relay of a remote node handles itself.
#[derive(Debug, PartialEq, Deserialize)]
pub enum RelayedChange {
    /// See [`Change::SetAttribute`].
    SetAttribute(AttributeChange),
}

impl RelayedRequest {
    /// Decodes an encoded [`ClientRequest`], if it is one of these variants.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        rmp_serde::from_slice(bytes).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_relay_decodes_only_the_requests_that_it_handles() {
        let relayed = |request: ClientRequest| {
            let bytes = request.encode().unwrap();
            assert_eq!(ClientRequest::decode(&bytes).unwrap(), request);
            RelayedRequest::decode(&bytes)
        };
        let write = DampenedWrite {
            name: "pingd".into(),
            delay: Duration::from_secs(5),
            sets_delay: true,
            write: Some(("r1".into(), NewValue::Add(1))),
        };
        assert_eq!(
            relayed(ClientRequest::Dampened(write.clone())),
            Some(RelayedRequest::Dampened(write))
        );
        let private =
            ClientRequest::Private { node: "r1".into(), name: "a".into(), value: NewValue::Unset };
        assert!(matches!(relayed(private), Some(RelayedRequest::Private { .. })));
        let report = ClientRequest::ReportCommand(Box::default());
        assert!(matches!(relayed(report), Some(RelayedRequest::ReportCommand(_))));
        assert_eq!(relayed(ClientRequest::Change(Change::Configure(Default::default()))), None);
        assert_eq!(relayed(ClientRequest::Leave), None);
    }
}
