//! The reasons for which a log entry is refused.

use std::net::SocketAddr;

use rota_cib::change::ChangeError;
use rota_instance::Role;
use rota_membership::LINKS_MAX;
use rota_protocol::refusal::{Refusal, RefusalKind};
use rota_types::{BadNodeName, NodeId, NodeName, Text};

use super::NO_SUCH_TOKEN;
use crate::protocol::timing::{LOST_AFTER_MAX, LOST_AFTER_MIN};

/// Why a log entry was refused, when it was applied or before it was proposed.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub(crate) enum ApplyError {
    #[error(transparent)]
    Cib(#[from] ChangeError),
    #[error(transparent)]
    Link(#[from] LinkError),
    #[error(transparent)]
    Remote(#[from] RemoteError),
    /// The leader's validation failed. The log entry carries only the text.
    #[error("{0}")]
    Rejected(Text),
    #[error("the cluster already has a tie-breaker; remove it first: rota quorum device remove")]
    QuorumDeviceExists,
    #[error("the cluster has no tie-breaker")]
    NoQuorumDevice,
    #[error(
        "a tie-breaker is only for two nodes without a witness; larger clusters keep an odd number of votes"
    )]
    QuorumDeviceNeedsPair,
    #[error("both nodes must be online and vote, so that each can test the tie-breaker")]
    QuorumDeviceNeedsBothNodes,
    #[error(
        "cannot add a node while the cluster has a tie-breaker; remove that first: rota quorum device remove"
    )]
    JoinWithQuorumDevice,
    #[error("this release cannot apply the request")]
    UnsupportedEntry,
    #[error("{}", NO_SUCH_TOKEN)]
    InvalidToken,
    #[error(transparent)]
    Rolling(#[from] crate::protocol::rolling::RollingConflict),
    #[error("an API token named {0} exists; revoke it, or choose another name")]
    ApiTokenExists(Text),
    #[error("there is no API token named {0:?}; 'rota api token list' shows them")]
    NoSuchApiToken(Text),
    #[error("there are already {} API tokens; revoke one", super::api_tokens::API_TOKENS_MAX)]
    TooManyApiTokens,
    #[error("{cause}; choose another with --node")]
    InvalidNodeName { cause: BadNodeName },
    #[error(
        "{name} is a node of this cluster already (number {id}); choose another name, or \
         remove it first with 'rota cluster node remove {name}'"
    )]
    NodeExists { name: NodeName, id: NodeId },
    #[error(
        "cannot remove a node that is online or unclean; first run 'rota cluster stop' \
         on that node, or fence it"
    )]
    NodeNotDown,
    #[error("the node left with resources that may still be running ({}). Start it and manage them again, fence \
         it with 'rota stonith fence', or confirm that it is off with 'rota stonith confirm'", comma_list(.resources))]
    ResourcesLeftRunning { resources: Vec<Text> },
    #[error("there is no such node")]
    UnknownNodeId,
    #[error("{node} is not a node of this cluster; 'rota status' lists them")]
    UnknownNode { node: NodeName },
    #[error(
        "{name} is a witness, and runs no resources. To change that, remove it ('rota cluster node remove \
         {name}') and join it again without --witness"
    )]
    WitnessStandby { name: String },
    #[error(
        "ignored an outdated membership change: a newer membership has been committed \
         meanwhile"
    )]
    OutdatedMembership,
    #[error(
        "node {node} is running on different hardware than the lost host, which is not fenced yet"
    )]
    DifferentHardware { node: NodeId },
    #[error("{target} is not a node of this cluster")]
    UnknownFenceTarget { target: NodeName },
    #[error(
        "{target} is not unclean any more: there is nothing to confirm ('rota status' \
         shows it)"
    )]
    NotUnclean { target: NodeName },
    #[error(
        "it is too late to cancel the fencing: the watchdog of {target} will reset that node shortly"
    )]
    WatchdogResetPending { target: NodeName },
    #[error(
        "no manual fencing request is pending for {target}. For an unclean node, see 'rota stonith confirm'"
    )]
    NoFenceRequest { target: NodeName },
    #[error(
        "watchdog fencing is not confirmed: the node rejoined before stonith-watchdog-timeout had passed, so \
         it may not have been reset"
    )]
    WatchdogWaitInterrupted,
    #[error("{} has missed several key rotations: start it first", comma_list(.nodes))]
    RotationsMissed { nodes: Vec<NodeName> },
    #[error("{name:?} is not a valid cluster name: use letters, digits, '.', '-' and '_'")]
    InvalidClusterName { name: Text },
    #[error("the failure detection time must be between {} ms and {} s", LOST_AFTER_MIN.as_millis(), LOST_AFTER_MAX.as_secs())]
    DetectionTimeOutOfRange,
    #[error(
        "cannot delete resource {old} and create {new} with the same agent: the old resource was left \
         running on {node}, so the same service could run twice. Start or fence {node} first"
    )]
    RenameWhileLeftRunning { old: Text, new: Text, node: NodeName },
    #[error(
        "no primitive resource {resource} is recorded as active on {node}; see 'rota status --full'"
    )]
    NotActive { resource: Text, node: NodeName },
    #[error("an action of {resource} is still running on {node}; wait until it has ended")]
    ActionPending { resource: Text, node: NodeName },
    #[error("the monitor of {resource} reports it as running on {node}; stop the service first")]
    MonitorReportsRunning { resource: Text, node: NodeName },
    #[error(
        "{node} is unclean and must be fenced. If it is powered off, run 'rota stonith confirm {node}'"
    )]
    NodeIsUnclean { node: NodeName },
    #[error("it has not been probed on {}", name_or_removed(.node.as_ref()))]
    NotProbed { node: Option<NodeName> },
    #[error("it may still be {} on {}", role_adjective(*.role), name_or_removed(.node.as_ref()))]
    RoleHeld { role: Role, node: Option<NodeName> },
    #[error("its former primary on {} may have newer data", name_or_removed(.holder.as_ref()))]
    PromotionHeld { holder: Option<NodeName> },
    #[error("it is not configured to be {} there", role_adjective(*.role))]
    RoleNotConfigured { role: Role },
    #[error("its state on {} has changed", name_or_removed(.node.as_ref()))]
    InstanceChanged { node: Option<NodeName> },
    #[error("the report is from an unknown node")]
    UnknownReporter,
    #[error(
        "ignored an operation result: the node that reported it has since been fenced, \
         restarted its daemon, or left the cluster"
    )]
    OutdatedReport,
    #[error("ignored an operation result that was already recorded: the report is a duplicate")]
    DuplicateReport,
    #[error("the result is from an unknown node")]
    ResultFromUnknownNode,
    #[error("ignored an operation result, because a later probe of the resource has superseded it")]
    SupersededResult,
    #[error(
        "ignored a node's request to begin running resources: the node is not a cluster member, \
         or has already made that request"
    )]
    OutdatedRegistration,
}

/// Why a link change, or the addresses of a new node, were refused.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub(crate) enum LinkError {
    #[error("another link change is in progress; try again in a moment")]
    ChangeInProgress,
    #[error("{name} has no address on the new link: give NODE=ADDRESS for every node")]
    AddressMissing { name: NodeName },
    #[error("{peer} is offline, and would use the old address of {} when it returns: start it first, or remove it \
         with 'rota cluster node remove {peer}'", comma_list(.moved))]
    PeerOffline { peer: NodeName, moved: Vec<NodeName> },
    #[error(
        "{address} is an address of {owner}, which is still a node: 'rota cluster node remove {owner}' on a member \
         first"
    )]
    JoinAddressInUse { address: SocketAddr, owner: NodeName },
    #[error("there are {} links already, and no more are possible", LINKS_MAX)]
    TooManyLinks,
    #[error(
        "this cluster has {expected} links, but the new node has {given}; give --link once for each"
    )]
    LinkCountMismatch { expected: usize, given: usize },
    #[error("there is no link {link}; the links are numbered {}", comma_list(.existing))]
    UnknownLink { link: u8, existing: Vec<u8> },
    #[error(
        "link {link} is the only link. Add another one first: 'rota cluster link add NODE=ADDRESS…'"
    )]
    OnlyLink { link: u8 },
    #[error("{name} is not a node; 'rota status' lists them")]
    UnknownNode { name: NodeName },
    #[error("{name} is offline, so its address {} cannot be verified: start it first, or remove it with \
         'rota cluster node remove {name}'", .address.ip())]
    NodeOffline { name: NodeName, address: SocketAddr },
    #[error("{address} is already an address of {name}")]
    AddressInUse { address: SocketAddr, name: NodeName },
    #[error("{address} was given twice")]
    DuplicateAddress { address: SocketAddr },
    #[error("no address was given for the link: give the nodes' addresses as NODE=ADDRESS")]
    NoAddress,
}

/// Why an event or the definition of a remote or guest node was refused.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub(crate) enum RemoteError {
    #[error(
        "{name} is already a node of another kind, or runs in another resource: remove it first"
    )]
    NameInUse { name: NodeName },
    #[error("there is no such remote node")]
    UnknownNode,
    #[error("the state of the remote node has changed meanwhile")]
    Outdated,
    #[error("the remote node was fenced and has not rebooted since")]
    Fenced,
    #[error("the remote node still has a session from before its reboot")]
    SessionOfEarlierBoot,
    #[error("a newer rota-remoted process on this node has already connected")]
    NewerDaemonConnected,
    #[error("the cluster has not started the resource that this guest runs in")]
    GuestNotStarted,
}

/// Why [`super::ClusterState::resume_with_members`] failed.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
#[error(transparent)]
pub struct ResumeError(pub(super) ApplyError);

impl ApplyError {
    /// The kind by which clients choose their exit code.
    pub fn kind(&self) -> RefusalKind {
        match self {
            Self::Cib(ChangeError::Stale { .. }) | Self::Rolling(_) => RefusalKind::Stale,
            Self::InvalidToken => RefusalKind::InvalidToken,
            Self::Rejected(text) => Refusal::from_text(text.clone()).kind,
            _ => RefusalKind::Other,
        }
    }
}

impl From<ApplyError> for Refusal {
    fn from(error: ApplyError) -> Self {
        Self::new(error.kind(), error.to_string())
    }
}

impl From<ApplyError> for Text {
    fn from(error: ApplyError) -> Self {
        error.to_string().into()
    }
}

fn comma_list(items: &[impl ToString]) -> String {
    items.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

fn name_or_removed(node: Option<&NodeName>) -> &str {
    node.map_or("a removed node", NodeName::as_str)
}

fn role_adjective(role: Role) -> &'static str {
    if role == Role::Promoted { "promoted" } else { "active" }
}
