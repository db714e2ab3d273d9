//! The result of comparing the operation history with the configuration.

use rota_cib::Text;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::model::{Chore, Nid, Rid};

/// How a parameter change is applied.
#[derive(Clone, Debug)]
pub(crate) enum Outdated {
    /// The agent can reload the parameters. Holds the digest that the resource currently runs with.
    Reload(Text),
    /// The resource must be restarted.
    Restart,
}

/// Recurring operations, each with its interval, by resource and node.
pub(crate) type Watches = FxHashMap<(Rid, Nid), Vec<(Text, u32)>>;

/// Differences between history and configuration. They depend on placement, so they are not part of the facts.
#[derive(Default)]
pub(crate) struct Compared {
    /// What is to be done for parameters that have changed since a resource was started.
    pub outdated: FxHashMap<Rid, Outdated>,
    /// Resources whose agent has changed. They must stop before they start anywhere.
    pub replaced: FxHashSet<Rid>,
    /// Nodes to unfence again because the unfencing device has changed.
    pub unfence: Vec<(Nid, &'static str)>,
    /// Obsolete failures and histories to clear.
    pub chores: Vec<Chore>,
    /// Recurring operations that run and are as configured.
    pub active_ops: Watches,
    /// Recurring operations whose last result has expired or is pending.
    pub lapsed_ops: Watches,
    /// Recurring operations that are in the history, as configured or not.
    pub watched_ops: Watches,
}
