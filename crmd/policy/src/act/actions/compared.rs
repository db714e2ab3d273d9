//! What came of comparing the history with the configuration.

use rota_cib::Text;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::model::{Chore, Nid, Rid};

/// What changed parameters need.
#[derive(Clone, Debug)]
pub(crate) enum Outdated {
    /// Its agent takes them up while it runs; with this digest it runs now.
    Reload(Text),
    /// It has to be restarted.
    Restart,
}

/// Recurring operations, each with its interval, by resource and node.
pub(crate) type Watches = FxHashMap<(Rid, Nid), Vec<(Text, u32)>>;

/// It depends on where resources go, so it is no fact.
#[derive(Default)]
pub(crate) struct Compared {
    /// What is to be done for parameters that have changed since a resource was started.
    pub outdated: FxHashMap<Rid, Outdated>,
    /// Those that run by another agent than is configured now: they must be down before they are anywhere.
    pub replaced: FxHashSet<Rid>,
    /// Nodes to be let in again, because the device that did so has changed since.
    pub unfence: Vec<(Nid, &'static str)>,
    /// Failures and histories that mean nothing any more.
    pub chores: Vec<Chore>,
    /// Recurring operations that run and are as configured.
    pub active_ops: Watches,
    /// Those whose last result counts no more.
    pub lapsed_ops: Watches,
    /// Recurring operations that are in the history, as configured or not.
    pub watched_ops: Watches,
}
