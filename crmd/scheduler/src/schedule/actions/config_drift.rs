//! The result of comparing the operation history with the configuration.

use rota_cib::Text;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::model::{HistoryCleanup, NodeIdx, ResourceIdx};

/// How a parameter change is applied.
#[derive(Clone, Debug)]
pub(crate) enum ParamChange {
    /// The agent can reload the parameters. Holds the digest that the resource currently runs with.
    Reload(Text),
    /// The resource must be restarted.
    Restart,
}

/// Recurring operations, each with its interval, by resource and node.
pub(crate) type RecurringOps = FxHashMap<(ResourceIdx, NodeIdx), Vec<(Text, u32)>>;

/// Differences between history and configuration. They depend on placement, so they are not in the scheduler input.
#[derive(Default)]
pub(crate) struct ConfigDrift {
    /// Whether each resource whose parameters changed since its start is reloaded or restarted.
    pub param_changes: FxHashMap<ResourceIdx, ParamChange>,
    /// Resources whose agent has changed. They must stop before they start anywhere.
    pub agent_changed: FxHashSet<ResourceIdx>,
    /// Nodes to unfence again because the unfencing device has changed.
    pub nodes_to_unfence: Vec<(NodeIdx, &'static str)>,
    /// Obsolete failures and histories to clear.
    pub cleanups: Vec<HistoryCleanup>,
    /// Recurring operations that run and are as configured.
    pub active_ops: RecurringOps,
    /// Recurring operations whose last result has expired or is pending.
    pub expired_ops: RecurringOps,
    /// All recurring operations in the history, whether or not they match the configuration.
    pub recorded_ops: RecurringOps,
}
