//! What is configured of a resource, shared by its instances.

use std::cell::OnceCell;
use std::sync::Arc;

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_cib::nvset::NvSet;
use rota_cib::resource::Operation;

use crate::values::Pairs;

/// What several active instances of a unique resource call for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Multiple {
    StopStart,
    StopOnly,
    Block,
    StopUnexpected,
}

/// What a resource needs before it may start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Requires {
    Nothing,
    Quorum,
    Fencing,
    Unfencing,
}

/// Meta attributes, read once; shared by the instances of a clone.
#[derive(Clone, Debug)]
pub(crate) struct Meta {
    /// All meta attributes by name, as they are inherited and defaulted.
    pub pairs: Pairs,
    /// Who chooses its node first; the higher goes before the lower.
    pub priority: i32,
    /// The role that it is to have at most; none: whatever can be had.
    pub target_role: Option<Role>,
    /// Whether it may be touched at all (`is-managed`).
    pub managed: bool,
    /// Whether people are at work on it: not touched, and not watched either.
    pub maintenance: bool,
    /// How much it would rather stay where it is.
    pub stickiness: i32,
    /// How many failures keep it off a node; 0: none do.
    pub migration_threshold: i32,
    /// After how many seconds a failure counts no more; 0: never.
    pub failure_timeout_s: i64,
    /// What is done when it is active more than once.
    pub multiple: Multiple,
    /// Whether its agent can move it while it runs.
    pub allow_migrate: bool,
    /// What must be so before it starts.
    pub requires: Requires,
    /// Whether those it depends on move for its sake.
    pub critical: bool,
    /// Whether the health of nodes is no matter.
    pub allow_unhealthy: bool,
    /// Whether its history goes with it when it is stopped.
    pub remove_after_stop: bool,
}

/// A primitive's configuration, shared by its instances.
pub(crate) struct PrimConf<'a> {
    /// `ocf`, `systemd`, `stonith` …
    pub class: Text,
    /// Whose agent it is, where there are several of one name.
    pub provider: Option<Text>,
    /// The agent's name.
    pub agent: Text,
    /// Sets of its own and of its template, then those of each parent. The scores of sets count within a
    /// level only.
    pub params: Vec<Vec<&'a NvSet>>,
    /// How much of each capacity it takes.
    pub utilization: Pairs,
    /// Configured operations, each with its defaults.
    pub ops: Vec<OpConf<'a>>,
    /// Parameters that are given by the cluster itself (bundles, connections).
    pub fixed_params: Pairs,
    /// Whether rules give it other parameters on other nodes, so that none may be kept.
    pub params_by_node: bool,
    /// Its parameters, where they are the same everywhere.
    pub everywhere: Everywhere,
}

impl PrimConf<'_> {
    pub fn is_fencing(&self) -> bool {
        self.class == "stonith"
    }
    pub fn is_connection(&self) -> bool {
        self.class == "ocf"
            && self.agent == "remote"
            && self.provider.as_deref() == Some("pacemaker")
    }
}

/// A configured operation.
#[derive(Clone)]
pub(crate) struct OpConf<'a> {
    /// `start`, `monitor` …
    pub name: Text,
    /// How often it is repeated; 0: it is not.
    pub interval_ms: u32,
    /// The role in which it is repeated; none: whenever that is not said to be another one's.
    pub role: Option<Role>,
    /// Whether it is carried out at all.
    pub enabled: bool,
    /// Options of the operation: attributes, meta sets, op_defaults.
    pub options: Pairs,
    /// The element that it was read from; none for what every resource has.
    pub source: Option<&'a Operation>,
    /// Another operation has the same name and interval.
    pub ambiguous: bool,
}

/// Parameters that are the same on all nodes, worked out when they are first asked for: each node is asked
/// for each resource.
#[derive(Default)]
pub(crate) struct Everywhere {
    /// Names and values.
    pub params: OnceCell<Arc<Pairs>>,
    /// Their digest, which is that of each operation that is done once and has none of its own.
    pub digest: OnceCell<Text>,
}
