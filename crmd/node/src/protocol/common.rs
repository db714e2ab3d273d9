//! What people say of all daemons at once, and each takes over when its log says so: nobody has to try it first.

use rota_ids::Text;
use serde::{Deserialize, Serialize};

/// One such thing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Common {
    /// What the cluster is called. That is for people: hosts know each other by their keys.
    Name(Text),
    /// Of links that are as good as each other the one with the highest priority carries all but the heartbeats,
    /// as with `knet_link_priority` in `corosync.conf(5)`.
    LinkPriority {
        /// Which.
        link: u8,
        /// 0 is what all have at first.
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
    /// What people call it.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Passive => "passive",
            Self::Active => "active",
            Self::RoundRobin => "rr",
        }
    }

    /// The one of that name; without a name it is the usual one.
    pub fn named(name: &str) -> Option<Self> {
        let mut all = [Self::Passive, Self::Active, Self::RoundRobin].into_iter();
        if name.is_empty() { Some(Self::default()) } else { all.find(|mode| mode.name() == name) }
    }

    /// Whether it is the usual one.
    pub fn is_passive(&self) -> bool {
        *self == Self::Passive
    }
}
