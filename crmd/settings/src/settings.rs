//! The settings of this host's daemon.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use rota_types::NodeId;
use serde::{Deserialize, Serialize};

/// The default port for datagrams (UDP) and peer connections (TCP).
pub const DEFAULT_PORT: u16 = 7610;

/// The content of `rotad.toml`. Unknown fields are rejected, so that typos are reported.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Settings {
    /// The cluster's display name.
    pub cluster: String,
    /// This node's name.
    pub node: String,
    /// This node's ID.
    pub node_id: NodeId,
    /// This host's address on each link, in the cluster's order of links.
    pub links: Vec<SocketAddr>,
    /// The local address on each link if it differs from the advertised one, as behind NAT. It is also the source of
    /// outgoing connections. If empty, `links` is used.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub bind: Vec<SocketAddr>,
    /// Whether this node bootstrapped the cluster. Only that node may create a new Raft log.
    #[serde(default)]
    pub founder: bool,
    /// The generation of the cluster keys that this host joined with, counted from the bootstrap.
    #[serde(default, skip_serializing_if = "is_initial_generation")]
    pub key_number: u64,
    /// The directory of the Raft log.
    pub state_dir: PathBuf,
    /// The directory of the socket, the boot marker and the journal. It does not survive a power loss.
    pub run_dir: PathBuf,
    /// The directory of the compatibility tools, which comes first in the agents' PATH.
    #[serde(default)]
    pub tools_dir: Option<PathBuf>,
    /// Root of the OCF agents; `/usr/lib/ocf` if absent.
    #[serde(default)]
    pub ocf_root: Option<PathBuf>,
    /// The address of the unauthenticated HTTP metrics endpoint. Use loopback, or an address that only monitoring can
    /// reach. Disabled if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metrics: Option<SocketAddr>,
    /// The address of the web UI, served over TLS. If absent, sign-in is available only at `metrics`, and only if that
    /// is a loopback address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub web: Option<SocketAddr>,
    /// The watchdog device, used where `stonith-watchdog-timeout` is set. Absent: `/dev/watchdog`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watchdog: Option<PathBuf>,
    /// The log level. If absent, `ROTA_LOG` applies, which a reload does not change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log: Option<LogLevel>,
    /// Additional environment variables for agents.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub agent_env: BTreeMap<String, String>,
    /// Membership protocol timing. An empty table is not written, or a line appended to the file would belong to it.
    #[serde(default, skip_serializing_if = "Timing::is_unset")]
    pub timing: Timing,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde wants a reference")]
const fn is_initial_generation(key_number: &u64) -> bool {
    *key_number == 0
}

impl Settings {
    /// The addresses to listen on, one for each link.
    pub fn listen_addresses(&self) -> &[SocketAddr] {
        if self.bind.is_empty() { &self.links } else { &self.bind }
    }

    /// Whether this is the host's system daemon. Sandbox daemons are not, and must not reset the machine.
    pub fn is_system_daemon(&self) -> bool {
        self.run_dir == std::path::Path::new("/run/rota")
    }

    /// The watchdog that may reset this host.
    pub fn watchdog_device(&self) -> Option<PathBuf> {
        self.watchdog.clone().or_else(|| self.is_system_daemon().then(|| "/dev/watchdog".into()))
    }

    /// The agents' tools directory: `tools_dir` if it exists, otherwise the daemon's own. `tools_dir` may name a build
    /// directory that was removed, and agents could then not set scores.
    pub fn effective_tools_dir(&self) -> PathBuf {
        let configured = self.tools_dir.clone().filter(|dir| dir.is_dir());
        configured.unwrap_or_else(|| self.run_dir.join("tools"))
    }
}

/// A log level. Each includes the previous ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogLevel {
    /// Failures that keep the node from working.
    Error,
    /// Unexpected conditions.
    Warn,
    /// Actions taken.
    Info,
    /// Details of the daemon's actions, for debugging.
    Debug,
    /// Everything.
    Trace,
}

impl LogLevel {
    /// The level's name.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Error => "error",
            Self::Warn => "warn",
            Self::Info => "info",
            Self::Debug => "debug",
            Self::Trace => "trace",
        }
    }
}

/// Membership protocol timing in milliseconds. Absent values use the defaults.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Timing {
    /// The heartbeat interval on each link.
    pub heartbeat_ms: Option<u64>,
    /// Silence on all links after which a node counts as lost.
    pub lost_after_ms: Option<u64>,
}

impl Timing {
    /// Whether all values use their defaults.
    #[must_use]
    pub fn is_unset(&self) -> bool {
        *self == Self::default()
    }

    /// Time between two heartbeats, if set.
    pub fn heartbeat(&self) -> Option<Duration> {
        self.heartbeat_ms.map(Duration::from_millis)
    }

    /// Silence after which a node counts as lost, if set.
    pub fn detection_time(&self) -> Option<Duration> {
        self.lost_after_ms.map(Duration::from_millis)
    }
}

/// The nodes of the cluster as this host last knew them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Roster {
    /// All nodes, this one included.
    #[serde(default)]
    pub members: Vec<Member>,
}

/// A node and how it is reached.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// The node ID.
    pub node_id: NodeId,
    /// The node's name.
    pub name: String,
    /// The node's address on each link.
    pub links: Vec<SocketAddr>,
}
