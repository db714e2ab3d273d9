//! Why this node refuses a client's request.

use rota_protocol::refusal::{NO_QUORUM_MESSAGE, Refusal, RefusalKind};
use rota_raft::limits::PROPOSAL_BYTES_MAX;
use rota_scheduler::WithheldSecret;
use rota_types::{NodeName, Text};

use crate::consensus::stall::CommitStall;
use crate::state::{ApplyError, NO_SUCH_TOKEN};

/// A refused request. The message says what to do about it.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RequestError {
    #[error("the node has no log entry for the request to {0}; this is a defect in rotad")]
    Unroutable(&'static str),
    #[error(transparent)]
    Apply(#[from] ApplyError),
    #[error("cannot finalize the upgrade: {0}")]
    Finalize(#[from] FinalizeError),
    #[error("{NO_QUORUM_MESSAGE}")]
    TransientWithoutQuorum,
    #[error("this node has no quorum, and could not save the attribute provisionally: {0}")]
    ProvisionalWriteFailed(Text),
    #[error("this host was removed from the cluster, so it must not continue alone")]
    HostRemoved,
    #[error("{NO_SUCH_TOKEN}")]
    InvalidToken,
    #[error("{0} is not a node; 'rota status' lists them")]
    UnknownNode(NodeName),
    #[error("{0}. Nothing was changed")]
    DisksStalled(CommitStall),
    #[error("{0}. The attribute may still be set later")]
    AttributeTimedOut(CommitStall),
    #[error("the state on {0} has diverged; make the change on another node")]
    Diverged(NodeName),
    #[error("the change exceeds the limit of {} MiB for a Raft log entry", PROPOSAL_BYTES_MAX >> 20)]
    TooLarge,
    #[error("too many changes are already waiting for quorum; see 'rota status'")]
    TooManyChanges,
    #[error("ticket {0} was revoked before this grant was committed")]
    GrantSuperseded(Text),
    #[error(
        "the grant was abandoned, because this node has no quorum. If quorum was lost only just now, the other nodes \
         may have committed it: check 'rota status' there"
    )]
    GrantWithoutQuorum,
    #[error(
        "the agent of {resource} on {node} rejects the new parameters: {reason}. Nothing was changed. To apply them \
         anyway, which will probably stop the resource, use --force"
    )]
    ParametersRejected { resource: Text, node: NodeName, reason: Text },
    #[error(
        "{resource} would stop: its new parameters include a secret, {node} has remote-trusted=false, and no other \
         node can run it. Nothing was changed. Allow it there with 'rota constraint location {resource} prefers \
         {node}=0', or use --force",
        resource = .0.resource,
        node = .0.node
    )]
    WithheldSecret(WithheldSecret),
    #[error("too many clients are waiting for the cluster to be idle")]
    TooManyWaiters,

    #[error("{0}")]
    Importing(rota_types::Text),
    #[error(
        "the upgrade is finalized, but {0} has not confirmed that it has stored the result. It does so by itself once \
         it is running and can write to its disk; see 'rota status'"
    )]
    SnapshotMissing(NodeName),
    #[error(
        "this request needs a newer feature level: upgrade all nodes, then run 'rota upgrade finalize'"
    )]
    NotFinalized,
    #[error(
        "finalizing the upgrade timed out; run 'rota wait' if actions are pending, then 'rota upgrade status'"
    )]
    FinalizeTimedOut,

    #[error(
        "no fence device is configured for {0}: create one ('rota stonith create'), or add the node to the \
         pcmk_host_list of an enabled device"
    )]
    NoFenceDevice(NodeName),
    #[error("{target} is a guest node: restart the resource {parent} that it runs in")]
    FenceGuest { target: NodeName, parent: Text },
    #[error(
        "the fencing request was not committed in time and is withdrawn: this node has no quorum or no \
         leader. Repeat it on a node with quorum"
    )]
    FenceRequestExpired,
    #[error(
        "cannot confirm fencing of {0}: this partition has no quorum. Start another node, or run \
         'rota cluster recover' if the majority is permanently lost"
    )]
    ConfirmWithoutQuorum(NodeName),
    #[error("{0} is not unclean: there is nothing to confirm ('rota status' shows it)")]
    NotUnclean(NodeName),
    #[error(
        "cannot confirm fencing: {0} is not off: it is sending heartbeats. Power the node off first"
    )]
    MemberIsAlive(NodeName),
    #[error(
        "cannot confirm fencing: {0} is not off: its rota-remoted daemon still answers over UDP, so \
         resources may be running there. Power the node off first"
    )]
    RemoteIsAlive(NodeName),
    #[error(
        "{0} is unreachable and fencing is disabled: with a shorter failure detection time its \
         resources could run twice. Wait until it is back, or counts as lost"
    )]
    UnsafeDetectionTime(NodeName),

    #[error("cannot add a node: this node has no quorum")]
    JoinWithoutQuorum,
    #[error("the cluster already has the maximum number of nodes; remove one first")]
    TooManyNodes,
    #[error("a key rotation is waiting for {}: start that node, or remove it", join_names(.0))]
    KeyRotationPending(Vec<NodeName>),
    #[error(
        "{0} is a remote or guest node, not a full cluster node; remove it with 'rota cluster node \
         remove-remote' or 'rota cluster node remove-guest'"
    )]
    RemoveRemote(NodeName),
    #[error("cannot remove the node while {0} is running: run 'rota cluster stop' there first")]
    RemoveRunning(NodeName),
    #[error(
        "cannot remove node {node}, because there would be no majority: only {online} of the {remaining} \
         remaining nodes are online; start the offline nodes first"
    )]
    RemovalLosesQuorum { node: NodeName, online: usize, remaining: usize },
}

/// Why the cluster's feature level cannot be raised now.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FinalizeError {
    #[error("this node has no quorum")]
    NoQuorum,
    #[error("{0} is offline; start it with the new release, or remove it")]
    Offline(NodeName),
    #[error("{0} runs an older release; upgrade it first")]
    OlderRelease(NodeName),
    #[error("{0} has diverged; 'rota status' shows the repair")]
    Diverged(NodeName),
    #[error("{0} has not compared its state with the others yet; try again")]
    NotCompared(NodeName),
}

impl RequestError {
    /// The form in which a client receives the error.
    pub fn to_refusal(&self) -> Refusal {
        let kind = match self {
            Self::Apply(error) => error.kind(),
            Self::TransientWithoutQuorum => RefusalKind::NoQuorum,
            Self::InvalidToken => RefusalKind::InvalidToken,
            Self::ParametersRejected { .. } | Self::WithheldSecret(_) => RefusalKind::NeedsForce,
            _ => RefusalKind::Other,
        };
        Refusal::new(kind, self.to_string())
    }
}

fn join_names(nodes: &[NodeName]) -> String {
    nodes.iter().map(NodeName::as_str).collect::<Vec<_>>().join(", ")
}
