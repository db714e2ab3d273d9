//! Cluster properties, read once.

use rota_cib::{Cib, Text, options};

use crate::nvset_resolver::{NvSetResolver, boolean, get, parse_millis, to_millis};
use crate::score;

/// The values of `no-quorum-policy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NoQuorumPolicy {
    /// Continue to manage resources as if there were quorum.
    Ignore,
    /// Keep active resources running, and start no others.
    Freeze,
    /// Stop all resources in this partition.
    Stop,
    /// Demote promoted instances, and stop other resources only where required.
    Demote,
    /// Fence all nodes of this partition.
    Fence,
}

impl NoQuorumPolicy {
    fn parse(value: &str, fencing: bool) -> Self {
        match value {
            "ignore" => Self::Ignore,
            "freeze" => Self::Freeze,
            "demote" => Self::Demote,
            "suicide" | "fence" if fencing => Self::Fence,
            _ => Self::Stop,
        }
    }
}

/// The values of `placement-strategy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PlacementStrategy {
    /// Ignore capacity.
    Default,
    /// Respect capacity.
    Utilization,
    /// Respect capacity and use as few nodes as possible.
    Minimal,
    /// Respect capacity and spread the load evenly.
    Balanced,
}

impl PlacementStrategy {
    fn parse(value: &str) -> Self {
        match value {
            "utilization" => Self::Utilization,
            "minimal" => Self::Minimal,
            "balanced" => Self::Balanced,
            _ => Self::Default,
        }
    }
}

/// The values of `node-health-strategy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HealthStrategy {
    /// Ignore node health.
    None,
    /// Nodes with a red health attribute run no resources.
    MigrateOnRed,
    /// Only nodes whose health attributes are all green run resources.
    OnlyGreen,
    /// Each health colour adds a configurable score.
    Progressive,
    /// Health colours have configurable scores, and the administrator's constraints define the policy.
    Custom,
}

impl HealthStrategy {
    fn parse(value: &str) -> Self {
        match value {
            "migrate-on-red" => Self::MigrateOnRed,
            "only-green" => Self::OnlyGreen,
            "progressive" => Self::Progressive,
            "custom" => Self::Custom,
            _ => Self::None,
        }
    }
}

/// Cluster properties with their defaults.
#[derive(Clone, Debug)]
pub(crate) struct Properties {
    /// The response to a loss of quorum (`no-quorum-policy`).
    pub no_quorum: NoQuorumPolicy,
    /// Whether lost nodes are fenced. Otherwise they are assumed to be down.
    pub fencing_enabled: bool,
    /// Whether nodes self-fence with a watchdog.
    pub watchdog: bool,
    /// Whether `stonith-watchdog-timeout` is set. A live cluster does not set `have-watchdog`.
    pub has_watchdog_timeout: bool,
    /// Whether fencing powers off instead of rebooting.
    pub fencing_action_off: bool,
    /// The fencing timeout.
    pub fencing_timeout_ms: u32,
    /// Whether unseen nodes are fenced.
    pub startup_fencing: bool,
    /// Whether resources may run on any node by default.
    pub symmetric: bool,
    /// Whether the cluster is in maintenance mode.
    pub maintenance: bool,
    /// Whether resources are probed before they start.
    pub startup_probes: bool,
    /// Whether removed resources are stopped.
    pub stop_orphans: bool,
    /// Whether removed recurring operations are cancelled.
    pub stop_orphan_actions: bool,
    /// Whether a resource's history is deleted after it stops.
    pub remove_after_stop: bool,
    /// Whether one failed start keeps a resource off a node.
    pub start_failure_fatal: bool,
    /// Whether all resources must stop (`stop-all-resources`).
    pub stop_all: bool,
    /// How node capacity affects placement (`placement-strategy`).
    pub placement: PlacementStrategy,
    /// How node health attributes affect placement (`node-health-strategy`).
    pub health: HealthStrategy,
    /// The base health score of every node.
    pub health_base: i32,
    /// The score of a green health attribute.
    pub health_green: i32,
    /// The score of a yellow health attribute.
    pub health_yellow: i32,
    /// The score of a red health attribute.
    pub health_red: i32,
    /// Whether resources stay locked to a node that shut down gracefully.
    pub shutdown_lock: bool,
    /// The lifetime of a shutdown lock; 0 means unlimited.
    pub shutdown_lock_limit_ms: u64,
    /// The maximum number of concurrent actions; 0 means unlimited.
    pub batch_limit: u32,
    /// The maximum number of concurrent migrations per node; `None` means unlimited.
    pub migration_limit: Option<u32>,
    /// The allowance for network delay that is added to each action's timeout (`cluster-delay`).
    pub cluster_delay_ms: u32,
    /// The obsolete `default-resource-stickiness`.
    pub default_stickiness: Option<i32>,
    /// The obsolete `is-managed-default`.
    pub managed_default: bool,
    /// The time in seconds after which a node that has not finished joining is fenced; 0 means never.
    pub node_pending_timeout_s: i64,
    /// Whether remote nodes may be fenced without quorum.
    pub fence_remote_without_quorum: bool,
    /// Whether several nodes may be fenced at once.
    pub concurrent_fencing: bool,
    /// The delay in seconds before fencing the node with the higher resource priority (`priority-fencing-delay`).
    pub priority_fencing_delay_s: u32,
    /// Whether a device has `provides=unfencing`, which makes `requires=unfencing` the default.
    pub unfencing: bool,
}

impl Properties {
    /// Reads the properties of a Cib.
    pub fn from_cib<'a>(cib: &'a Cib, values: &NvSetResolver<'a>) -> Self {
        let pairs = &values.properties(cib);
        let fencing_enabled = options::FENCING_ENABLED.get_or_default(pairs);
        let to_millis = |length| u32::try_from(to_millis(length)).unwrap_or(u32::MAX);
        // Options of other Pacemaker versions, which imported CIBs may contain.
        let foreign = |name: &str| get(pairs, name).map(Text::as_str);
        Self {
            no_quorum: NoQuorumPolicy::parse(
                options::NO_QUORUM_POLICY.get_or_default(pairs),
                fencing_enabled,
            ),
            fencing_enabled,
            watchdog: options::HAVE_WATCHDOG.get_or_default(pairs),
            has_watchdog_timeout: ["fencing-watchdog-timeout", "stonith-watchdog-timeout"]
                .into_iter()
                .find_map(|name| get(pairs, name))
                .is_some_and(|text| {
                    text.starts_with('-') || parse_millis(text).is_some_and(|ms| ms > 0)
                }),
            fencing_action_off: options::FENCING_ACTION.get_or_default(pairs) != "reboot",
            fencing_timeout_ms: to_millis(options::FENCING_TIMEOUT.get_or_default(pairs)),
            startup_fencing: options::STARTUP_FENCING.get_or_default(pairs),
            symmetric: options::SYMMETRIC_CLUSTER.get_or_default(pairs),
            maintenance: options::MAINTENANCE_MODE.get_or_default(pairs),
            startup_probes: options::ENABLE_STARTUP_PROBES.get_or_default(pairs),
            stop_orphans: options::STOP_REMOVED_RESOURCES.get_or_default(pairs),
            stop_orphan_actions: options::CANCEL_REMOVED_ACTIONS.get_or_default(pairs),
            remove_after_stop: options::REMOVE_AFTER_STOP.get_or_default(pairs),
            start_failure_fatal: options::START_FAILURE_IS_FATAL.get_or_default(pairs),
            stop_all: options::STOP_ALL_RESOURCES.get_or_default(pairs),
            placement: PlacementStrategy::parse(options::PLACEMENT_STRATEGY.get_or_default(pairs)),
            health: HealthStrategy::parse(options::NODE_HEALTH_STRATEGY.get_or_default(pairs)),
            health_base: options::NODE_HEALTH_BASE.get_or_default(pairs).value(),
            health_green: options::NODE_HEALTH_GREEN.get_or_default(pairs).value(),
            health_yellow: options::NODE_HEALTH_YELLOW.get_or_default(pairs).value(),
            health_red: options::NODE_HEALTH_RED.get_or_default(pairs).value(),
            shutdown_lock: options::SHUTDOWN_LOCK.get_or_default(pairs),
            shutdown_lock_limit_ms: self::to_millis(
                options::SHUTDOWN_LOCK_LIMIT.get_or_default(pairs),
            ),
            batch_limit: options::BATCH_LIMIT.get_or_default(pairs).max(0) as u32,
            // Treat 0 as unlimited, or a node could never be evacuated.
            migration_limit: u32::try_from(options::MIGRATION_LIMIT.get_or_default(pairs))
                .ok()
                .filter(|n| *n > 0),
            cluster_delay_ms: to_millis(options::CLUSTER_DELAY.get_or_default(pairs)),
            default_stickiness: foreign("default-resource-stickiness").and_then(score::parse),
            managed_default: foreign("is-managed-default").and_then(boolean) != Some(false),
            node_pending_timeout_s: (self::to_millis(
                options::NODE_PENDING_TIMEOUT.get_or_default(pairs),
            ) / 1000) as i64,
            fence_remote_without_quorum: foreign("fence-remote-without-quorum").and_then(boolean)
                == Some(true),
            concurrent_fencing: options::CONCURRENT_FENCING.get_or_default(pairs),
            priority_fencing_delay_s: to_millis(
                options::PRIORITY_FENCING_DELAY.get_or_default(pairs),
            ) / 1000,
            unfencing: provides_unfencing(cib),
        }
    }
}

/// Whether a configured fence device provides unfencing.
fn provides_unfencing(cib: &Cib) -> bool {
    use rota_cib::resource::{AgentClass, CloneChild, Primitive, Resource};
    let provides = |p: &Primitive| {
        p.class == Some(AgentClass::Stonith)
            && p.meta.iter().any(|set| set.get("provides").is_some_and(|v| v == "unfencing"))
    };
    cib.config.resources.iter().any(|resource| match resource {
        Resource::Primitive(p) => provides(p),
        Resource::Group(g) => g.members.iter().any(provides),
        Resource::Clone(c) => match &c.child {
            CloneChild::Primitive(p) => provides(p),
            CloneChild::Group(g) => g.members.iter().any(provides),
        },
        Resource::Bundle(_) => false,
    })
}
