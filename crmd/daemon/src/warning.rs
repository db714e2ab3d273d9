//! Status warnings about problems that only this host can observe.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use rota_cib::access::redaction::ExposedSecret;
use rota_status::LinkReport;
use rota_types::{NodeName, Text};

/// A problem that is not in the cluster state. Its text includes the remedy.
#[derive(Debug, thiserror::Error)]
pub enum HostWarning {
    #[error(
        "no peer is reachable, and incoming heartbeats use different keys: this host or the others were restored \
         from a backup. Do not recover the cluster from this host while the others run. If this host was \
         restored, run 'rota cluster node remove' for it on a member, then 'rota cluster destroy' and 'rota \
         cluster join' here"
    )]
    HeartbeatKeysDiffer,
    #[error(
        "the watchdog of {node} provides a timeout of only {actual_s} s, but the failure detection time of \
         {detection_time:?} needs {needed_s} s, so a network interruption can reset {node}. Use another device, or \
         shorten the time with 'rota cluster timing TIME'"
    )]
    WatchdogTooShort { node: NodeName, actual_s: u32, needed_s: u32, detection_time: Duration },
    #[error(
        "{node} was lost and is reachable again. It rejoins after another {:.1} s of uninterrupted heartbeats; \
         the delay grows with each loss. If this recurs, check its links: 'rota status --full'",
        .delay.as_secs_f64()
    )]
    NodeReturning { node: NodeName, delay: Duration },
    #[error(
        "two machines claim to be {node}: a copy was started while the original was running. The copy cannot \
         join; power it off. To replace {node} with the copy, power off the original and reboot the copy"
    )]
    DuplicateNode { node: NodeName },
    #[error(
        "rotad on {node} keeps crashing, so {node} counts as lost. See 'journalctl -u rotad' there; a full disk \
         is a common cause"
    )]
    CrashLoop { node: NodeName },
    #[error(
        "link {} to {} is down ({}); other links are up. Check its cable, switch port and firewall; 'rota status \
         --full' shows all links",
        .link.link, .link.peer, .link.state
    )]
    LinkDown { link: LinkReport },
    #[error(
        "{node}: could not send heartbeats on link {link} to {}: {cause}. Check this host's interface, routes and \
         firewall",
        .peers.join(", ")
    )]
    SendFailed { node: NodeName, link: u8, peers: Vec<String>, cause: &'static str },
    #[error(
        "{node} reports that this host was removed from the cluster, so this host starts no resources. To \
         rejoin: 'rota cluster destroy' here, 'rota cluster token' on {node}, then join with that token"
    )]
    RejectedAsRemoved { node: NodeName },
    #[error(
        "{node} is running with different cluster keys, as after 'rota cluster node remove'. Do not recover the \
         cluster from this host. If {node} does not list it as a node: 'rota cluster destroy' here, 'rota cluster \
         token' on {node}, then join with that token"
    )]
    PeerKeysDiffer { node: NodeName },
    #[error(
        "{node} is running as part of another cluster, as after 'rota cluster node remove' or 'rota cluster recover', so \
         resources may be running twice. Decide which side is current, and run 'rota cluster destroy' on the other"
    )]
    PeerInOtherCluster { node: NodeName },
    #[error(
        "removed hosts are still running: {}. They could start resources from their outdated state. Power them \
         off, or run 'rota cluster destroy' there and join them again",
        .hosts.join(", ")
    )]
    RemovedHostsRunning { hosts: Vec<String> },
    #[error(
        "{} have lost their Raft logs, and the other nodes are not a majority, so no leader can be elected. If a \
         disk is not mounted there ('findmnt -T /var/lib/rota'): 'rota cluster stop', mount it, 'rota cluster \
         start'. Only if the logs are permanently lost: stop those hosts, run 'rota cluster recover' here, then \
         'rota cluster destroy' and 'rota cluster join' there",
        .nodes.join(" and ")
    )]
    TooFewLogs { nodes: Vec<Text> },
    #[error(
        "the clock of this host is wrong, so this host rejects the cluster's certificates and cannot connect to \
         other nodes. Set the clock here ('timedatectl')"
    )]
    LocalClockWrong,
    #[error(
        "the clock of {peer} is wrong, so {peer} rejects the cluster's certificates and cannot connect to other \
         nodes. Set the clock there ('timedatectl')"
    )]
    PeerClockWrong { peer: String },
    #[error(
        "{node}: no interface has {address}, its address on link {link}. Check the cable and DHCP, and restore \
         the address ('ip address add'). While another link is up, you can change it: 'rota cluster link update \
         {link} {node}=ADDRESS'"
    )]
    AddressMissing { node: NodeName, link: usize, address: IpAddr, is_isolated: bool },
    #[error(
        "{node}: link {link} is down: could not bind UDP {address}: {cause}. Remove the cause and run 'rotad \
         reload', or change the address: 'rota cluster link update {link} {node}=ADDRESS'"
    )]
    HeartbeatUnbound { node: NodeName, link: u8, address: SocketAddr, cause: String },
    #[error(
        "{node}: another program has TCP port {port} of {address}, so other nodes cannot connect there. 'ss \
         -tanp sport = :{port}' shows which; rotad binds the port once it is free"
    )]
    PortInUse { node: NodeName, address: IpAddr, port: u16 },
    #[error(
        "{node}: {free_mb} MB are left on the disk of {directory}. Free some space: the Raft log's reserve is \
         limited, and the history has none"
    )]
    LowDiskSpace { node: NodeName, directory: PathBuf, free_mb: u64 },
    #[error(
        "{node}: {path} cannot be used; rotad keeps its previous settings. 'rotad check' there shows the error. \
         Fix it, then run 'systemctl reload rotad'"
    )]
    InvalidSettings { node: NodeName, path: PathBuf },
    #[error("{count} more nodes have a fencing problem; 'rota stonith check' lists all")]
    MoreFencingProblems { count: usize },
    #[error("{problem}")]
    FencingProblem { node: NodeName, problem: Text },
    #[error(
        "the history is unavailable on {node}: {cause}. Resources are not affected. Check {path}; rotad retries \
         every minute"
    )]
    HistoryUnavailable { node: NodeName, cause: String, path: PathBuf },
    #[error("{0}")]
    ExposedPassword(ExposedSecret),
}

impl HostWarning {
    /// Whether the other nodes are probably running, so that `rota cluster recover` would cause a split brain.
    pub const fn makes_recovery_unsafe(&self) -> bool {
        self.lacks_all_addresses()
            || matches!(
                self,
                Self::HeartbeatKeysDiffer
                    | Self::RejectedAsRemoved { .. }
                    | Self::PeerKeysDiffer { .. }
                    | Self::LocalClockWrong
                    | Self::PeerClockWrong { .. }
            )
    }

    /// Whether this host has none of its link addresses.
    pub const fn lacks_all_addresses(&self) -> bool {
        matches!(self, Self::AddressMissing { is_isolated: true, .. })
    }

    /// The node whose state the warning explains.
    pub const fn subject(&self) -> Option<&NodeName> {
        match self {
            Self::NodeReturning { node, .. }
            | Self::RejectedAsRemoved { node, .. }
            | Self::PeerKeysDiffer { node, .. }
            | Self::FencingProblem { node, .. } => Some(node),
            _ => None,
        }
    }
}
