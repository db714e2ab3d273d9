//! Cluster-wide daemon settings that take effect when they are applied, without a prior test.

use rota_ids::Text;
use serde::{Deserialize, Serialize};

pub use crate::compat::cluster_settings_aliases::*;

/// A cluster-wide setting.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClusterSetting {
    /// The cluster's display name. Hosts identify each other by their keys.
    Name(Text),
    /// Among equally healthy links, the one with the highest priority carries all traffic except heartbeats, like
    /// `knet_link_priority` in `corosync.conf(5)`.
    LinkPriority {
        /// The link.
        link: u8,
        /// The default is 0.
        priority: u8,
    },
    /// How the links are used.
    LinkMode(LinkMode),
}

/// Which links carry all but the heartbeats, as with `link_mode` in `corosync.conf(5)`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkMode {
    /// The best one.
    #[default]
    Passive,
    /// Each one carries everything.
    Active,
    /// One after the other.
    RoundRobin,
}

impl LinkMode {
    /// The name used in commands.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Passive => "passive",
            Self::Active => "active",
            Self::RoundRobin => "rr",
        }
    }

    /// Parses a name; an empty one selects the default.
    pub fn from_name(name: &str) -> Option<Self> {
        let mut all = [Self::Passive, Self::Active, Self::RoundRobin].into_iter();
        if name.is_empty() { Some(Self::default()) } else { all.find(|mode| mode.name() == name) }
    }

    /// Whether this is the default mode.
    pub fn is_passive(&self) -> bool {
        *self == Self::Passive
    }
}
