//! The settings of this host's daemon.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use rota_ids::NodeId;
use serde::{Deserialize, Serialize};

/// The port for datagrams (UDP) and peers (TCP) where none is given.
pub const DEFAULT_PORT: u16 = 7610;

/// What `rotad.toml` says. Unknown fields are refused: a typing error must not be silence.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Settings {
    /// The cluster's name, for people.
    pub cluster: String,
    /// This node's name.
    pub node: String,
    /// This node's number.
    pub node_id: NodeId,
    /// This host's address on each link, in the cluster's order of links.
    pub links: Vec<SocketAddr>,
    /// Where to listen on each link when that differs from the address that others know, as
    /// behind NAT; peers are called from there too. Empty: on `links`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub bind: Vec<SocketAddr>,
    /// Whether this node founded the cluster: the only one that may begin a log on its own.
    #[serde(default)]
    pub founder: bool,
    /// Which keys of the cluster this host joined with: they are counted from the founding.
    #[serde(default, skip_serializing_if = "is_founding")]
    pub key_number: u64,
    /// Where the log is kept.
    pub state_dir: PathBuf,
    /// Where the socket, the boot's mark and the journal are kept; lost when power goes.
    pub run_dir: PathBuf,
    /// Directory of our tools under the names that agents call; put first in their PATH.
    #[serde(default)]
    pub tools_dir: Option<PathBuf>,
    /// Root of the OCF agents; `/usr/lib/ocf` if absent.
    #[serde(default)]
    pub ocf_root: Option<PathBuf>,
    /// Where metrics are served to whoever asks, over HTTP and without a password: the loopback, or
    /// an address that only the monitoring reaches. Absent: nowhere.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metrics: Option<SocketAddr>,
    /// Where people sign in with a browser, over TLS: an address that administrators reach. Absent: only
    /// at `metrics`, and there only if that is the loopback.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub web: Option<SocketAddr>,
    /// The watchdog device, used where `stonith-watchdog-timeout` is set. Absent: `/dev/watchdog`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watchdog: Option<PathBuf>,
    /// How much the daemon writes into its log. Absent: what `ROTA_LOG` says, which a reload leaves as it
    /// was at the start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log: Option<LogLevel>,
    /// Further environment of agents, beside what OCF prescribes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub agent_env: BTreeMap<String, String>,
    /// Times of the membership protocol. Left out while empty: a line that somebody appends to the file would
    /// belong to this table.
    #[serde(default, skip_serializing_if = "Timing::is_unset")]
    pub timing: Timing,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde wants a reference")]
const fn is_founding(key_number: &u64) -> bool {
    *key_number == 0
}

impl Settings {
    /// The addresses to listen on, one for each link.
    pub fn listen(&self) -> &[SocketAddr] {
        if self.bind.is_empty() { &self.links } else { &self.bind }
    }

    /// Whether this is the one daemon of its host. Those of a sandbox are not, and must not reset the machine.
    pub fn is_the_hosts_own(&self) -> bool {
        self.run_dir == std::path::Path::new("/run/rota")
    }

    /// The watchdog that may reset this host.
    pub fn watchdog_device(&self) -> Option<PathBuf> {
        self.watchdog.clone().or_else(|| self.is_the_hosts_own().then(|| "/dev/watchdog".into()))
    }

    /// Where agents find their tools: those of the settings, if they are there, else the daemon's own. A
    /// cluster may have been founded from a directory of a build that is gone, and no agent could write a
    /// score.
    pub fn tools(&self) -> PathBuf {
        let configured = self.tools_dir.clone().filter(|dir| dir.is_dir());
        configured.unwrap_or_else(|| self.run_dir.join("tools"))
    }
}

/// How much is written into a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogLevel {
    /// What keeps the node from its work.
    Error,
    /// And what should not be.
    Warn,
    /// And what is done.
    Info,
    /// And how.
    Debug,
    /// All.
    Trace,
}

impl LogLevel {
    /// The word for it.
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

/// Times of the membership protocol, in milliseconds; absent ones have the protocol's defaults.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Timing {
    /// Between two heartbeats on a link.
    pub heartbeat_ms: Option<u64>,
    /// Silence on all links after which a node counts as lost.
    pub lost_after_ms: Option<u64>,
}

impl Timing {
    /// Whether all is as the protocol has it.
    #[must_use]
    pub fn is_unset(&self) -> bool {
        *self == Self::default()
    }

    /// Time between two heartbeats, if set.
    pub fn heartbeat(&self) -> Option<Duration> {
        self.heartbeat_ms.map(Duration::from_millis)
    }

    /// Silence after which a node counts as lost, if set.
    pub fn lost_after(&self) -> Option<Duration> {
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
    /// Its number.
    pub node_id: NodeId,
    /// Its name.
    pub name: String,
    /// Its address on each link.
    pub links: Vec<SocketAddr>,
}
