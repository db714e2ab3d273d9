//! The warnings of the status report, and their text.

use rota_cib::validate::Finding;
use rota_fencing::DeviceId;
use rota_status::{NO_FENCE_DEVICE_WARNING, Status};
use rota_types::{NodeName, Text};

use super::DENIALS_ATTRIBUTE;
use rota_membership::survival::{Finding as PeerFinding, Reason};

use crate::consensus::stall::{CommitStall, StalledDisk};
use crate::log_event::NodeList;
use crate::state::evacuations::NOTIFIER_UNIT;
use crate::voting::Obstacle;

/// A problem that follows from the cluster state. Its text includes the remedy.
#[derive(Debug, thiserror::Error)]
pub(super) enum Warning {
    #[error(
        "this node has no Raft log, and is waiting to resynchronise from the leader. If the other nodes have \
         quorum, check the links; otherwise run 'rota status' there for the next step"
    )]
    NoRaftLog,
    #[error("{0}")]
    Importing(crate::import::ImportWait),
    #[error(
        "{node} has the Raft log of an earlier release, and runs nothing until it is imported; see 'rota status' there"
    )]
    PeerImporting { node: NodeName },
    #[error("a rolling maintenance ({phases}) {state}")]
    RollingRuns { phases: String, state: String },
    #[error(
        "a rolling maintenance ({phases}) {state}. Continue it with 'rota cluster rolling resume', or end it with \
         'rota cluster rolling abort'"
    )]
    RollingStopped { phases: String, state: String },
    #[error(
        "a rolling maintenance ({phases}) is unfinished. If no command runs it any more, use 'rota cluster rolling \
         resume' or 'rota cluster rolling abort'"
    )]
    RollingWithoutOwner { phases: String },
    #[error("this node has no quorum yet: {0}")]
    AwaitsNodes(Obstacle),
    #[error("this node has no quorum until enough nodes can write their Raft log")]
    NoQuorumForStalledDisks,
    #[error(
        "this node has no quorum until its peer returns or is fenced. It keeps its resources and starts no \
         others; configuration changes wait"
    )]
    NoQuorumInFenceRace,
    #[error(
        "{count} attribute write(s) of agents are provisional: they are committed when this node regains quorum"
    )]
    ProvisionalWrites { count: usize },
    #[error(
        "{resource} may be promoted only on {node}, which was its primary and may have acknowledged writes that the \
         replica lacks. {} To promote the replica and lose such writes, power {node} off and run 'rota stonith \
         confirm {node}'",
        if *.is_online { "Repair the instance there." } else { "Bring that node back." }
    )]
    PromotionHeld { resource: Text, node: NodeName, is_online: bool },
    #[error(
        "{node} has set aside attribute writes that it had accepted while it was cut off, because the cluster has \
         continued without them. Its data may have changes that the cluster lacks. Review {file} there, and delete it"
    )]
    WritesSetAside { node: NodeName, file: Text },
    #[error(
        "{unit} is not masked on {node}, so a boot or another unit can start a second copy of what the cluster's \
         agent runs. Run 'systemctl mask {unit}' there"
    )]
    UnmaskedUnit { node: NodeName, unit: Text },
    #[error("{0}")]
    ShortFencingTurn(Text),
    #[error(
        "this node has no quorum: it starts no resources and applies no-quorum-policy. It needs a majority of \
         the voters ({}); start them, or check the links",
        NodeList(.voters)
    )]
    NoQuorum { voters: Vec<NodeName> },
    #[error(
        "fencing is disabled: an isolated node may keep running resources that the others recover. Configure \
         devices with 'rota stonith create', then run 'rota property set stonith-enabled=true'"
    )]
    FencingDisabled,
    #[error("{NO_FENCE_DEVICE_WARNING}")]
    NoFenceDevice,
    #[error(
        "{node} was lost, and without quorum no node is fenced and no resource is recovered. Start a lost node, \
         or run 'rota cluster recover' if the majority is permanently lost"
    )]
    LostWithoutQuorum { node: NodeName },
    #[error(
        "{node} was lost, and fencing is disabled: its resources are started elsewhere, and may run twice"
    )]
    LostWithoutFencing { node: NodeName },
    #[error(
        "{node} was lost and is not fenced yet, so resources that require fencing are not recovered; {fencing}. \
         If you are certain that it is off, run 'rota stonith confirm {node}'"
    )]
    Unclean { node: NodeName, fencing: FencingProgress },
    #[error(
        "{}",
        rota_status::votes::even_votes_warning(*.votes).unwrap_or_default()
    )]
    EvenVotes { votes: usize },
    #[error("the witness {node} is offline, and its vote is needed: start it")]
    WitnessNeeded { node: NodeName },
    #[error(
        "the witness {node} is offline: resources are unaffected, but its vote will be missing if another node \
         is lost. Start it, or replace it: 'rota cluster node remove {node}', then 'rota cluster join … \
         --witness' on another host"
    )]
    WitnessOffline { node: NodeName },
    #[error("ignored: {finding}")]
    IgnoredSetting { finding: Finding },
    #[error("configuration error: {finding}")]
    ConfigurationError { finding: Finding },
    #[error(
        "{node} left the cluster with unmanaged resources running: {}. They start elsewhere only after {node} \
         rejoins, is fenced, or is confirmed off ('rota stonith confirm {node}'). Managing them again before that \
         fences {node}",
        .resources.join(", ")
    )]
    LeftRunning { node: NodeName, resources: Vec<Text> },
    #[error("{node} is also in standby: its resources move away when its maintenance ends")]
    StandbyInMaintenance { node: NodeName },
    #[error(
        "{node} is shutting down: it accepts no resources, and leaves once all of its own have stopped"
    )]
    ShuttingDown { node: NodeName },
    #[error(
        "{node} is in standby because of a failure (on-fail=standby), until that expires or is cleaned up: rota \
         resource cleanup node={node}"
    )]
    StandbyAfterFailure { node: NodeName },
    #[error(
        "maintenance mode: no resource is started, stopped or recovered until 'rota property set \
         maintenance-mode=false'"
    )]
    MaintenanceMode,
    #[error(
        "all resources are kept stopped. To start them, run 'rota property unset stop-all-resources'"
    )]
    AllResourcesStopped,
    #[error("{0}")]
    TransitionRejected(Text),
    #[error(
        "remote {} {}: {problem}",
        if .nodes.len() == 1 { "node" } else { "nodes" },
        NodeList(.nodes).format_truncated(8)
    )]
    Remotes { nodes: Vec<NodeName>, problem: RemoteProblem },
    #[error(
        "Masakari has not accepted a notification for {}, so no instance is evacuated from there. See \
         'journalctl -u {NOTIFIER_UNIT}' on the node that runs the notifier",
        NodeList(.hosts).format_truncated(8)
    )]
    MasakariNotNotified { hosts: Vec<NodeName> },
    #[error(
        "the notifier on {node} cannot access Masakari ({error}), so a fenced host would not be evacuated. See \
         'journalctl -u {NOTIFIER_UNIT}' there"
    )]
    MasakariInaccessible { node: NodeName, error: Text },
    #[error(
        "requests from remote node {} were denied: {requests}. If an agent needs them, run its resource on \
         members. To dismiss this warning: attrd_updater -D -n '{DENIALS_ATTRIBUTE}' -N NODE",
        NodeList(.nodes).format_truncated(8)
    )]
    RemoteRequestsDenied { nodes: Vec<NodeName>, requests: String },
    #[error(
        "no fence device is configured for {}, or its device is disabled, so resources could not be recovered \
         from there. Run 'rota stonith enable', add the node to a device's pcmk_host_list, or run 'rota stonith \
         create'",
        NodeList(.nodes).format_truncated(12)
    )]
    NodesWithoutDevice { nodes: Vec<NodeName> },
    #[error("{0}")]
    UnmatchedFenceTarget(String),
    #[error(
        "{device} reported {node} as off while it was sending heartbeats: it controls another host, and is no \
         longer used for {node}. Correct it ('rota stonith update {device}'), or retry with: rota stonith fence \
         {node}"
    )]
    WrongHostFenced { node: NodeName, device: DeviceId },
    #[error(
        "{node} counts as fenced but is sending heartbeats: the manual confirmation by {user} was wrong. Its \
         resources may be running twice. Reboot it, or: rota stonith fence {node}"
    )]
    AliveAfterConfirmation { node: NodeName, user: Text },
    #[error(
        "{node} counts as fenced but is sending heartbeats: its fence device controls another host. Its \
         resources may be running twice. Correct the device ('rota stonith config'), then: rota stonith fence \
         {node}"
    )]
    AliveAfterFencing { node: NodeName },
    #[error(
        "{node} is running on different hardware than the host that was lost, perhaps from a copy of its disk. \
         It is not fenced automatically, because the device may control the new host. To let it join, power the \
         original off permanently and run: rota stonith confirm {node}"
    )]
    DifferentHardware { node: NodeName },
    #[error(
        "the key rotation is waiting for {}: until then the old keys stay valid, also on removed hosts. It \
         resumes when the node rejoins; if the node is permanently lost, run 'rota cluster node remove {first_node}'",
        NodeList(.nodes)
    )]
    KeyRotationWaiting { first_node: NodeName, nodes: Vec<NodeName> },
    #[error("{node} was removed but still has valid cluster keys: run 'rota cluster keys rotate'")]
    RemovedNodeHasKeys { node: NodeName },
    #[error(
        "{stall}. No resource is started, moved or recovered meanwhile. Repair the disks or free some space; the \
         cluster then resumes by itself"
    )]
    CommitsStalled { stall: CommitStall },
    #[error(
        "the Raft log on {} cannot be written: {}. The node stays a member, but its vote does not count until \
         the disk works again",
        .disk.node,
        .disk.cause()
    )]
    DiskStalled { disk: StalledDisk },
    #[error(
        "the Raft log on {node} was rewritten after an error within the last hour ({error}). Nothing was lost; \
         check the disk"
    )]
    LogRepaired { node: NodeName, error: Text },
    #[error(
        "the disk of {node} is slow: a sync of the Raft log took {seconds} s within the last minute"
    )]
    DiskSlow { node: NodeName, seconds: u64 },
    #[error(
        "no reachable node ({}) has a Raft log. The newest saved configuration is {path} on {holder}. Start the \
         cluster on all nodes; if none has a Raft log, run on {holder}: rota cluster restore",
        .nodes.join(", ")
    )]
    AllLogsLost { nodes: Vec<Text>, holder: Text, path: Text },
    #[error(
        "the state on {node} has diverged from the cluster's, so {node} cannot become DC. To repair it, run \
         there: 'rota cluster stop', 'rota cluster resync', 'rota cluster start'"
    )]
    StateDiverged { node: NodeName },
    #[error(
        "committed changes were lost, because both of two nodes continued alone or an old disk was restored. \
         The surviving copy is {store} on {node}: print its configuration there with 'rota cluster export-store {store}', reapply \
         what is missing, then delete or rename that directory"
    )]
    CommitsLost { node: NodeName, store: Text },
    #[error(
        "the upgrade is not finalized: the cluster is at feature level {level}, without the fixes of level \
         {newest}. Run 'rota upgrade finalize' once you no longer need a rollback"
    )]
    UpgradeNotFinalized { level: u32, newest: u32 },
    #[error(
        "upgrade in progress; offline or on an older release: {}. The cluster stays at feature level {level} \
         until all nodes are upgraded and you run 'rota upgrade finalize'",
        NodeList(.outdated_nodes)
    )]
    UpgradeInProgress { level: u32, outdated_nodes: Vec<NodeName> },
    #[error(
        "no watchdog is armed: with fewer than three votes the survivor would reset itself too. Add a node, a \
         witness or a tie-breaker ('rota quorum device add'), or run 'rota property unset stonith-watchdog-timeout'"
    )]
    TooFewVotesForWatchdog,
    #[error(
        "no-quorum-policy=fence acts as 'stop', because only a watchdog can reset a node without quorum. Run 'rota \
         property set stonith-watchdog-timeout=30s'"
    )]
    FencePolicyWithoutWatchdog,
    #[error(
        "{node} cannot use the tie-breaker ({store}): {reason}. {node} can therefore serve only together \
         with its peer. Repair it, or run 'rota quorum device remove'"
    )]
    TieBreakerUnusable { node: NodeName, store: Text, reason: Text },
    #[error(
        "the watchdog of {node} is unusable, so the node cannot be fenced by watchdog: {reason}"
    )]
    WatchdogUnusable { node: NodeName, reason: Text },
    #[error(
        "the last call of alert {alert} failed on {} ({outcome}); the daemon log there has its output",
        NodeList(.nodes)
    )]
    AlertFailed { alert: Text, nodes: Vec<NodeName>, outcome: Text },
    #[error(
        "the monitors of {} are disabled, so failures go undetected: rota resource manage {} --monitor",
        .resources.join(", "),
        .resources.join(" ")
    )]
    MonitorsDisabled { resources: Vec<Text> },
    #[error("{resource} is degraded on {node}: {reason}")]
    Degraded { resource: Text, node: Text, reason: Text },
    #[error("the service that {resource} observes does not run on {}: {reason}", .nodes.join(", "))]
    ServiceNotRunning { resource: Text, nodes: Vec<Text>, reason: Text },
}

/// The progress of an unclean member's fencing.
#[derive(Debug, thiserror::Error)]
pub(super) enum FencingProgress {
    #[error("it is being fenced")]
    Running,
    #[error("fencing fails: {0}")]
    Failing(Text),
    #[error("{0}")]
    Phase(Text),
    #[error("no node is fenced in maintenance mode")]
    Suspended,
}

/// A problem of remote nodes. The variants are ordered from most to least severe.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub(super) enum RemoteProblem {
    #[error(
        "state unknown, so resources that may run there are not started or promoted elsewhere. Connect rota-remoted, \
         or run 'rota stonith fence NODE', or 'rota stonith confirm NODE' if the host is off"
    )]
    UnknownHost,
    #[error(
        "state unknown, and in maintenance. Connect rota-remoted before the maintenance ends, so that the resources \
         there are found and keep running"
    )]
    UnknownInMaintenance,
    #[error(
        "state unknown, so resources that may run there are not started or promoted elsewhere. Connect rota-remoted \
         in the guest, or stop the resource that it runs in"
    )]
    UnknownGuest,
    #[error("unreachable, and not fenced: {reason}. {advice}")]
    FencingWithheld { reason: &'static str, advice: &'static str },
    #[error(
        "lost; recovery waits for fencing. If that fails and the host is off, run 'rota stonith confirm NODE'"
    )]
    Unclean,
    #[error("no answer on the {0} network")]
    NetworkDown(Text),
    #[error(
        "kept offline until reconnect_interval has passed. To end that now, run 'rota resource cleanup NODE'"
    )]
    KeptOut,
    #[error(
        "connected, but this member's checks on the {network} network get no answer, so they cannot detect a failure. \
         Check the address, and allow UDP port {port} from the members"
    )]
    CheckBlocked { network: Text, port: u16 },
    #[error(
        "has not joined. Run 'rota cluster token --remote NODE', then 'rota-remoted join TOKEN' on the host"
    )]
    NotJoined,
}

impl Warning {
    /// Records this warning in the machine-readable fields that clients act on.
    pub(super) fn record_in(&self, status: &mut Status) {
        match self {
            Self::MaintenanceMode => status.maintenance_mode = true,
            Self::NoFenceDevice => status.lacks_fence_device = true,
            Self::AwaitsNodes(it @ Obstacle { nodes, reason, .. })
                if it.yields_to_confirmation() =>
            {
                let is_on = *reason == Some(Reason::Found(PeerFinding::On));
                status.powered_peer = nodes.first().filter(|_| is_on).cloned();
                status.awaited_nodes.clone_from(nodes);
                status.is_awaited_node_wiped = *reason == Some(Reason::PeerWiped);
            }
            Self::LostWithoutQuorum { node, .. }
            | Self::LostWithoutFencing { node, .. }
            | Self::Unclean { node, .. }
            | Self::LeftRunning { node, .. }
            | Self::StandbyInMaintenance { node, .. }
            | Self::ShuttingDown { node, .. }
            | Self::StandbyAfterFailure { node, .. }
            | Self::DifferentHardware { node, .. }
            | Self::RemovedNodeHasKeys { node, .. }
            | Self::AliveAfterConfirmation { node, .. }
            | Self::AliveAfterFencing { node, .. } => {
                status.warned_nodes.insert(node.clone());
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warnings_name_their_cause_and_remedy() {
        assert!(Warning::MaintenanceMode.to_string().starts_with("maintenance mode:"));
        assert_eq!(
            Warning::NoFenceDevice.to_string(),
            "fencing is enabled, but there is no fence device: resources cannot be recovered from a lost node. \
             Create one for each node with 'rota stonith create', or use watchdogs: 'rota property set \
             stonith-watchdog-timeout=30s'"
        );
        let obstacle = Obstacle {
            nodes: vec!["n2".into()],
            reason: Some(Reason::Found(PeerFinding::On)),
            error: None,
        };
        assert!(Warning::AwaitsNodes(obstacle).to_string().ends_with(
            "waiting for n2, which may have newer state: the peer is powered on, but does not respond. Start the \
             cluster on n2, or make sure that it is down and run 'rota stonith confirm n2'"
        ));
    }
}
