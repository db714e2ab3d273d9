//! Nodes, and nodes as candidates.

use rota_cib::Text;
#[cfg(doc)]
use rota_cib::status::NodeState;
use rustc_hash::FxHashMap;

use super::Rid;
use crate::score::INF;

/// What a node is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NodeSort {
    /// A full member.
    Member,
    /// Runs resources through a connection that is a resource itself.
    Remote,
    /// The same, inside a resource (virtual machine, container).
    Guest,
    /// Votes only.
    Ping,
}

/// Whether a node can be counted on. For remote and guest nodes that changes with the place that
/// their connections get, so each stage has its own.
#[derive(Clone, Debug, Default)]
pub(crate) struct Presence {
    /// Whether it is there and can be told something.
    pub online: bool,
    /// Whether it must be proven off before anything of it is taken over.
    pub unclean: bool,
    /// Why it is to be fenced; the first reason counts.
    pub fence_reason: Option<String>,
    /// Whether it wants to leave.
    pub shutdown: bool,
    /// It ends with what it lives in, or with its connection, rather than by a fence device.
    pub remote_reset: bool,
}

impl Presence {
    /// Whether it is there, and is not to be fenced.
    pub fn is_sound(&self) -> bool {
        self.online && !self.unclean
    }

    /// It is to be fenced; the first reason is kept.
    pub fn condemn(&mut self, reason: &str) {
        self.fence_reason.get_or_insert_with(|| reason.into());
        self.unclean = true;
    }
}

/// A node.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    /// Its id, by which its state is found.
    pub id: Text,
    /// Its name, by which constraints speak of it.
    pub name: Text,
    /// What kind of node it is.
    pub sort: NodeSort,
    /// Whether it can be counted on, as things are. (What the plan makes of that is in `Assignment`.)
    pub found: Presence,
    /// It has joined the members but not yet the cluster: nothing can be asked there.
    pub pending: bool,
    /// Fenced although nothing is known of it (start-up fencing).
    pub unseen: bool,
    /// Whether it shall run nothing.
    pub standby: bool,
    /// Whether that is because something failed there (`on-fail=standby`), not because people said so.
    pub standby_by_failure: bool,
    /// Whether people are at work on it: nothing there is touched.
    pub maintenance: bool,
    /// Since when it has wanted to, in seconds since 1970.
    pub shutdown_at: Option<i64>,
    /// Whether it was a member that had not said goodbye.
    pub expected_up: bool,
    /// Node attributes, permanent and transient.
    pub attributes: FxHashMap<Text, Text>,
    /// Same, of the status only (transient).
    pub transient: FxHashMap<Text, Text>,
    /// What it has room for, by name.
    pub capacity: Vec<(Text, i64)>,
    /// Added to every score on this node.
    pub base_score: i32,
    /// What its health adds to every score.
    pub health: i32,
    /// Whether probes are wanted here.
    pub discovery: bool,
    /// It only votes, and is not probed.
    pub is_witness: bool,
    /// The connection of a remote or guest node.
    pub connection: Option<Rid>,
    /// The resource that a guest lives in.
    pub container: Option<Rid>,
    /// Made by a bundle and named in no list of nodes.
    pub from_bundle: bool,
    /// A remote or guest node of a Rota cluster; see [`NodeState::is_enrolled_remote`].
    pub is_enrolled: bool,
    /// Whether it was fenced since its connection was lost.
    pub remote_was_fenced: bool,
    /// Resources active here according to history.
    pub running: Vec<Rid>,
}

impl Node {
    pub fn is_remote(&self) -> bool {
        matches!(self.sort, NodeSort::Remote | NodeSort::Guest)
    }

    /// Whether its presence is recorded like a member's, and not inferred from a connection resource.
    pub fn connects_itself(&self) -> bool {
        self.is_enrolled && self.sort == NodeSort::Remote
    }

    /// Whether it is unreachable and its fencing is withheld, so that its resources are left alone.
    pub fn is_suspended(&self) -> bool {
        self.connects_itself() && self.pending
    }

    /// Whether resources may be placed here at all.
    pub fn can_run(&self, presence: &Presence) -> bool {
        presence.is_sound()
            && !presence.shutdown
            && !self.standby
            && !self.maintenance
            && !self.pending
    }
}

/// Where probes of a resource go.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub(crate) enum Discover {
    #[default]
    Always,
    Never,
    Exclusive,
}

/// A node as candidate for a resource.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cand {
    /// How welcome the node is; minus infinity: never.
    pub score: i32,
    /// Whether it is in question at all. (What is not configured for a node in an asymmetric cluster is
    /// not.)
    pub present: bool,
    /// Whether the resource is looked for there.
    pub discover: Discover,
}

impl Cand {
    /// Not a candidate.
    pub const ABSENT: Self = Self { score: 0, present: false, discover: Discover::Always };
    /// A candidate without preference.
    pub const OPEN: Self = Self { score: 0, present: true, discover: Discover::Always };

    /// The score; minus infinity when it is no candidate.
    pub fn effective(self) -> i32 {
        if self.present { self.score } else { -INF }
    }
}
