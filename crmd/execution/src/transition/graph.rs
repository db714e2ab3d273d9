//! The data types of a transition graph.

use std::fmt;

use rota_types::{NodeName, OpKind, Text, strip_instance_suffix};
use serde::{Deserialize, Serialize};

/// An action within its graph: an index into [`Graph::actions`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ActionId(pub u32);

impl ActionId {
    /// The index into [`Graph::actions`].
    pub const fn index(self) -> usize {
        self.0 as usize
    }
}

impl fmt::Display for ActionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

/// A recurrence interval in milliseconds; 0 for a non-recurring operation.
pub type Interval = u32;

/// Name-value pairs, sorted by name.
pub type Params = Vec<(Text, Text)>;

/// The actions of a transition and their dependencies.
///
/// The graph has no cycles. `actions[i].id` is `i`, and inputs refer only to actions of this graph.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Graph {
    /// The actions; the index of each is its id.
    pub actions: Vec<Action>,
    /// How many actions may be in flight at once; 0 for no limit (`batch-limit`).
    pub batch_limit: u32,
    /// How many migrations may be in flight on one node at once; none for no limit
    /// (`migration-limit`).
    pub migration_limit: Option<u32>,
    /// The allowance for network delay (`cluster-delay`) in milliseconds, added to each remote action's timeout.
    pub cluster_delay_ms: u32,
    /// Milliseconds a fence device may need (`stonith-timeout`).
    pub fencing_timeout_ms: u32,
    /// Whether a failed stop counts as fatal for its node (`stop-failure` fail-count).
    pub failed_stop_is_fatal: bool,
    /// Whether a failed start counts as fatal for its node (`start-failure-is-fatal`).
    pub failed_start_is_fatal: bool,
    /// When to run the scheduler again even without an event, in seconds since 1970: a failure expires or a rule
    /// changes.
    pub recheck_at: Option<i64>,
}

impl Graph {
    /// Looks up an action by its ID.
    pub fn action(&self, id: ActionId) -> Option<&Action> {
        self.actions.get(id.index())
    }

    /// The successors of each action: the actions that have it as an input. Computed in one pass.
    pub fn outputs(&self) -> Vec<Vec<ActionId>> {
        let mut outputs = vec![Vec::new(); self.actions.len()];
        for action in &self.actions {
            for input in &action.inputs {
                if let Some(list) = outputs.get_mut(input.index()) {
                    list.push(action.id);
                }
            }
        }
        outputs
    }

    /// A copy of the limits and timeouts without the actions.
    pub fn clone_without_actions(&self) -> Self {
        Self {
            actions: Vec::new(),
            batch_limit: self.batch_limit,
            migration_limit: self.migration_limit,
            cluster_delay_ms: self.cluster_delay_ms,
            fencing_timeout_ms: self.fencing_timeout_ms,
            failed_stop_is_fatal: self.failed_stop_is_fatal,
            failed_start_is_fatal: self.failed_start_is_fatal,
            recheck_at: self.recheck_at,
        }
    }

    /// Whether there is nothing to do.
    pub fn is_empty(&self) -> bool {
        self.actions.is_empty()
    }
}

/// One action with all that the executor needs to carry it out.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Action {
    /// The action's index in the graph.
    pub id: ActionId,
    /// The work that the action performs.
    pub task: Task,
    /// The target node; `None` for cluster-wide actions.
    pub node: Option<NodeName>,
    /// For a remote or guest `node`, the cluster member that holds its connection and executes the action.
    pub router: Option<NodeName>,
    /// Actions that must be complete before this one begins.
    pub inputs: Vec<ActionId>,
    /// The dispatch priority. Among ready actions, those with a higher priority run first.
    pub priority: i32,
    /// Whether successors may run if this action fails.
    pub can_fail: bool,
    /// The index of the action's explanation in the plan.
    pub note: Option<u32>,
    /// The unit of work (a migration or a notified clone step) that the action belongs to, if any.
    #[serde(default)]
    pub unit: Option<UnitMembership>,
}

impl Action {
    /// The cluster member that executes the action.
    pub fn executing_node(&self) -> Option<&NodeName> {
        self.router.as_ref().or(self.node.as_ref())
    }

    /// Whether this is a notification, whose result is ignored.
    pub fn is_notification(&self) -> bool {
        matches!(&self.task, Task::Resource(op) if op.is_notification())
    }
}

/// Identifies a unit of work: the actions that make up one step of one resource. For a clone with notifications, these
/// are the pre notifications, the instances' actions and the post notifications. For a live migration, they are its
/// three actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct UnitId(pub u32);

/// The place of an action in its unit of work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnitMembership {
    /// The unit of work that the action belongs to.
    pub unit: UnitId,
    /// The action's phase: pre notification, main action or post notification.
    pub part: UnitPhase,
}

/// The phases of a unit of work: pre notifications, main actions and post notifications.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum UnitPhase {
    /// The pre notifications.
    Before,
    /// The actions that change the resource's state.
    Main,
    /// The post notifications.
    After,
}

/// The work that a transition action performs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Task {
    /// A pseudo-action: a synchronization point that completes immediately.
    Pseudo {
        /// The pseudo-action's name, such as `web_running_0`, `all_stopped` or `load_stopped_n1`.
        key: Text,
    },
    /// An operation of a resource agent: start, stop, promote, demote, monitor (also as a
    /// probe), notify, migrate_to, migrate_from, reload-agent …
    Resource(Box<ResourceOp>),
    /// Cancels a recurring operation.
    Cancel {
        /// The resource or instance, as in the history.
        resource: Text,
        /// The operation, such as `monitor`.
        operation: Text,
        /// The interval of the recurring operation to cancel.
        interval: Interval,
    },
    /// Fences or unfences a node. Completes only on confirmation.
    Fence {
        /// The node.
        target: NodeName,
        /// The fence action.
        action: FenceAction,
        /// Devices that have to be used for unfencing; empty when the topology decides.
        devices: Vec<Text>,
        /// Seconds to wait first (`priority-fencing-delay`).
        delay_s: u32,
    },
    /// Clears a resource's failures on `node`.
    ClearFailures {
        /// The resource's name, as it appears in its fail count attributes.
        resource: Text,
        /// The name and interval of the operation whose failures are cleared; `None` for all operations.
        operation: Option<(Text, Interval)>,
    },
    /// Lets `node` complete its graceful shutdown.
    Shutdown,
    /// The history of the resource on `node` is deleted.
    DeleteHistory {
        /// The resource or instance as in the history.
        resource: Text,
        /// The class, provider and name of the resource's agent.
        agent: (Text, Option<Text>, Text),
    },
    /// Sets the maintenance flag in the state of the remote or guest `node`.
    Maintenance {
        /// Whether maintenance mode is switched on.
        on: bool,
    },
    /// The shutdown lock of a resource on `node` is lifted.
    LiftShutdownLock {
        /// The resource as in the history.
        resource: Text,
    },
}

/// A fencing or unfencing action.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum FenceAction {
    /// Power off and on again.
    Reboot,
    /// Power off.
    Off,
    /// Unfence.
    On,
}

impl FenceAction {
    /// The action name that fence agents use.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Reboot => "reboot",
            Self::Off => "off",
            Self::On => "on",
        }
    }
}

/// An operation of a resource agent.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ResourceOp {
    /// The name under which the node knows the resource: the configured id for an anonymous
    /// instance, `id:N` for a unique one (also the id of its history).
    pub resource: Text,
    /// The instance within the cluster (`id:N`), when that differs from `resource`.
    pub instance: Option<Text>,
    /// Class of the agent: ocf, systemd, lsb, service, stonith …
    pub class: Text,
    /// Provider of an OCF agent.
    pub provider: Option<Text>,
    /// The agent.
    pub agent: Text,
    /// The action name that is passed to the agent.
    pub operation: Text,
    /// The key under which the result is recorded. For a notification it includes the stage and action.
    pub key: OpKey,
    /// The interval; 0 for a non-recurring operation.
    pub interval: Interval,
    /// Milliseconds until the agent is killed.
    pub timeout_ms: u32,
    /// Milliseconds to wait before a recurring operation runs first (`start-delay`).
    pub start_delay_ms: u64,
    /// The exit code that means success here (0; 7 for a probe of a stopped resource; 8 for a
    /// monitor of a promoted one).
    pub expected_rc: i32,
    /// Whether this is a probe.
    pub is_probe: bool,
    /// Resolved parameters: OCF_RESKEY_* of the agent.
    pub params: Params,
    /// CRM_meta_* names with values for the agent's environment: name, timeout, interval,
    /// on_fail, clone, clone_max, notify_* …
    pub meta: Params,
    /// The parameter digests to record with the result.
    pub digests: Digests,
    /// The source node of a migration.
    pub migrate_source: Option<NodeName>,
    /// The target node of a migration.
    pub migrate_target: Option<NodeName>,
}

impl ResourceOp {
    /// The parsed operation name.
    pub fn kind(&self) -> OpKind {
        OpKind::from_name(&self.operation)
    }

    /// Whether this is a clone notification.
    pub fn is_notification(&self) -> bool {
        self.kind() == OpKind::Notify
    }

    /// Whether the resource is a guest node's connection, for which no agent runs.
    pub fn is_connection(&self) -> bool {
        self.class == "ocf"
            && self.provider.as_deref() == Some("pacemaker")
            && self.agent == "remote"
    }

    /// Whether this is a monitor or probe.
    pub fn is_monitor(&self) -> bool {
        self.kind() == OpKind::Monitor
    }

    /// Whether the resource is an instance of a promotable clone.
    pub fn is_promotable(&self) -> bool {
        self.meta.iter().any(|(name, _)| name.ends_with("promoted_max"))
    }

    /// Whether this is a recurring operation with a `start-delay`. The delay applies to no others.
    pub fn is_delayed(&self) -> bool {
        self.start_delay_ms > 0 && self.interval > 0
    }

    /// The resource without the number of its instance: `pg` of `pg:1`.
    pub fn primitive_id(&self) -> &str {
        strip_instance_suffix(&self.key.resource)
    }
}

/// The parts of a key such as `vip_monitor_10000`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct OpKey {
    /// The resource or instance.
    pub resource: Text,
    /// The operation; `pre_notify_start` and the like for notifications.
    pub operation: Text,
    /// The interval.
    pub interval: Interval,
}

impl OpKey {
    /// The parsed operation name.
    pub fn kind(&self) -> OpKind {
        OpKind::from_name(&self.operation)
    }
}

impl fmt::Display for OpKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}_{}_{}", self.resource, self.operation, self.interval)
    }
}

/// Digests of the parameters an operation was run with; recorded with its result, so that a
/// change of configuration is noticed.
///
/// Each digest is the MD5 of ` <parameters name="value" …/>` and a newline, with sorted names. It only detects changes,
/// and has no security role.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Digests {
    /// The digest of all parameters (`op-digest`).
    pub all: Text,
    /// The digest of the parameters whose change needs a restart (`op-restart-digest`), if the agent can reload.
    pub restart: Option<Text>,
    /// The names of the parameters whose change needs a restart according to the agent's metadata (`op-force-restart`),
    /// with spaces around each.
    pub force_restart: Option<Text>,
    /// The digest of the non-secret parameters (`op-secure-digest`).
    pub secure: Option<Text>,
    /// Names of secret parameters (`op-secure-params`), with blanks around each.
    pub secure_params: Option<Text>,
    /// The digest of the parameters that a start would use now. A resource running with different ones must be
    /// restarted. Empty if irrelevant or sent by an older member.
    #[serde(default)]
    pub start: Text,
}
