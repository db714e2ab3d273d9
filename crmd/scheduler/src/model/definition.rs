//! A resource's configuration, shared by its instances.

use std::cell::OnceCell;
use std::sync::Arc;

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_cib::nvset::NvSet;
use rota_cib::resource::Operation;
use rota_instance::observer;

use crate::nvset_resolver::NvPairs;

/// The values of `multiple-active`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MultipleActive {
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
pub(crate) struct MetaAttributes {
    /// All meta attributes by name, as they are inherited and defaulted.
    pub pairs: NvPairs,
    /// Resources with a higher priority are placed first.
    pub priority: i32,
    /// The highest allowed role; `None` means no limit.
    pub target_role: Option<Role>,
    /// The configured value of `is-managed`.
    pub managed: bool,
    /// Whether the resource is in maintenance: neither managed nor monitored.
    pub maintenance: bool,
    /// The score added on the current node.
    pub stickiness: i32,
    /// The fail count that bans the resource from a node; 0 disables the ban.
    pub migration_threshold: i32,
    /// Seconds until a failure expires; 0 means never.
    pub failure_timeout_s: i64,
    /// The response when the resource is active on several nodes (`multiple-active`).
    pub multiple_active: MultipleActive,
    /// Whether the resource may live-migrate.
    pub allow_migrate: bool,
    /// The precondition for starting.
    pub requires: Requires,
    /// The default `influence` of colocations in which this resource is the dependent.
    pub critical: bool,
    /// Whether node health is ignored.
    pub allow_unhealthy: bool,
    /// Whether the resource's operation history is deleted after a stop.
    pub remove_after_stop: bool,
}

/// A primitive's configuration, shared by its instances.
pub(crate) struct PrimitiveConf<'a> {
    /// The agent's class, such as `ocf`, `systemd` or `stonith`.
    pub class: Text,
    /// The OCF provider.
    pub provider: Option<Text>,
    /// The agent's name.
    pub agent: Text,
    /// Parameter sets by level: the primitive's and its template's, then each ancestor's. Set scores apply within a
    /// level.
    pub params: Vec<Vec<&'a NvSet>>,
    /// Utilization attributes.
    pub utilization: NvPairs,
    /// Configured operations, each with its defaults.
    pub ops: Vec<OpConf<'a>>,
    /// Parameters that the cluster generates itself, for bundle parts and connection resources.
    pub implicit_params: NvPairs,
    /// Whether rules make the parameters depend on the node, which prevents caching.
    pub params_depend_on_node: bool,
    /// The cache for node-independent parameters.
    pub param_cache: ParamCache,
}

impl PrimitiveConf<'_> {
    pub fn is_fence_device(&self) -> bool {
        self.class == "stonith"
    }
    pub fn is_rota_vip(&self) -> bool {
        self.agent == "vip" && self.provider.as_deref() == Some("rota") && self.class == "ocf"
    }
    pub fn is_observer(&self) -> bool {
        observer::is_agent(&self.class, self.provider.as_deref(), &self.agent)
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
    /// The operation's name, such as `start` or `monitor`.
    pub name: Text,
    /// The interval; 0 for a non-recurring operation.
    pub interval_ms: u32,
    /// The role in which the operation recurs; `None` means any active role except Promoted.
    pub role: Option<Role>,
    /// Whether the operation is enabled.
    pub enabled: bool,
    /// Whether the operation itself sets `on-fail`, rather than `op_defaults`.
    pub sets_on_fail: bool,
    /// Options of the operation: attributes, meta sets, op_defaults.
    pub options: NvPairs,
    /// The configured element; `None` for an implicit operation.
    pub source: Option<&'a Operation>,
    /// Another operation has the same name and interval.
    pub is_duplicate: bool,
}

/// Lazily cached node-independent parameters. Probing needs them for every resource on every node.
#[derive(Default)]
pub(crate) struct ParamCache {
    /// The resolved parameter names and values.
    pub params: OnceCell<Arc<NvPairs>>,
    /// The digest of `params`, shared by all non-recurring operations without parameters of their own.
    pub digest: OnceCell<Text>,
}
