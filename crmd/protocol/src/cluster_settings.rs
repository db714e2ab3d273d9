//! Cluster-wide daemon settings that take effect as soon as their log entry is applied, without being tested first.

use rota_types::Text;
use serde::{Deserialize, Serialize};

/// A cluster-wide setting.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClusterSetting {
    /// The cluster's display name. Hosts identify each other by their keys.
    Name(Text),
    /// Among equally healthy links, the one with the highest priority carries all traffic except heartbeats, like
    /// `knet_link_priority` in `corosync.conf(5)`.
    LinkPriority {
        /// The link's number.
        link: u8,
        /// The link's priority; the default is 0.
        priority: u8,
    },
    /// How the links are used.
    LinkMode(LinkMode),
}

impl ClusterSetting {
    /// The priority of a link.
    ///
    /// # Errors
    /// When a number is out of range.
    pub fn link_priority(link: u32, priority: u32) -> Result<Self, &'static str> {
        match (u8::try_from(link), u8::try_from(priority)) {
            (Ok(link), Ok(priority)) => Ok(Self::LinkPriority { link, priority }),
            _ => Err("link numbers and link priorities must not exceed 255"),
        }
    }
}

/// Selects the links that carry traffic other than heartbeats, like `link_mode` in `corosync.conf(5)`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkMode {
    /// Only the best link carries messages.
    #[default]
    Passive,
    /// Every link carries every message.
    Active,
    /// The links take turns to carry messages.
    RoundRobin,
}

impl LinkMode {
    /// The mode's name on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Passive => "passive",
            Self::Active => "active",
            Self::RoundRobin => "rr",
        }
    }

    /// Parses a link mode's name; an empty name selects the default mode.
    pub fn from_name(name: &str) -> Option<Self> {
        let mut all = [Self::Passive, Self::Active, Self::RoundRobin].into_iter();
        if name.is_empty() { Some(Self::default()) } else { all.find(|mode| mode.name() == name) }
    }

    /// Whether this is the default mode.
    pub fn is_passive(&self) -> bool {
        *self == Self::Passive
    }
}
