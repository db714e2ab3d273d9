//! Candidate actions and their orderings, before it is decided which enter the graph.
//!
//! An action is *optional* until something requires it and *runnable* until something forbids it. Both flags change in
//! one direction only, so [`Actions::propagate_flags`] takes a number of steps that is linear in actions and edges.

mod action_reason;
mod config_drift;
pub(crate) mod edge;
mod ordering_effects;
mod propagate;
mod reasons;

use rota_cib::Text;
use rota_types::OpKind;
use rustc_hash::FxHashMap;

pub(crate) use self::action_reason::{ActionReason, Dependency};
pub(crate) use self::config_drift::{ConfigDrift, ParamChange};
use crate::assign::Assignment;
use crate::model::{NodeIdx, ResourceIdx, Table, id};

id! {
    /// The index of an action.
    ActionIdx
}

/// What an action does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum ActionKind {
    Start,
    Stop,
    Promote,
    Demote,
    Monitor,
    MigrateTo,
    MigrateFrom,
    Reload,
    Validate,
    Running,
    Stopped,
    Promoted,
    Demoted,
    Notify,
    /// A notification pseudo-action such as `pre_notify_X`, identified by its name.
    NotifyPseudo,
    Cancel,
    Delete,
    ClearFailures,
    ClearShutdownLock,
    Shutdown,
    Fence,
    /// Any other pseudo-action, identified by its name.
    Pseudo,
}

impl ActionKind {
    pub fn name(self) -> &'static str {
        match self {
            Self::Start => OpKind::Start.name(),
            Self::Stop => OpKind::Stop.name(),
            Self::Promote => OpKind::Promote.name(),
            Self::Demote => OpKind::Demote.name(),
            Self::Monitor => OpKind::Monitor.name(),
            Self::MigrateTo => OpKind::MigrateTo.name(),
            Self::MigrateFrom => OpKind::MigrateFrom.name(),
            Self::Reload => OpKind::ReloadAgent.name(),
            Self::Validate => rota_instance::lifecycle::VALIDATE_ACTION,
            Self::Running => "running",
            Self::Stopped => "stopped",
            Self::Promoted => "promoted",
            Self::Demoted => "demoted",
            Self::Notify => OpKind::Notify.name(),
            Self::NotifyPseudo | Self::Pseudo => "",
            Self::Cancel => OpKind::Cancel.name(),
            Self::Delete => OpKind::Delete.name(),
            Self::ClearFailures => "clear_failcount",
            Self::ClearShutdownLock => "lrm_delete",
            Self::Shutdown => "do_shutdown",
            Self::Fence => "stonith",
        }
    }

    /// The action kind that marks the completion of a group or clone action: `Running` for `Start`, and so on.
    pub fn completion(self) -> Option<Self> {
        match self {
            Self::Start => Some(Self::Running),
            Self::Stop => Some(Self::Stopped),
            Self::Promote => Some(Self::Promoted),
            Self::Demote => Some(Self::Demoted),
            _ => None,
        }
    }

    /// The inverse of [`Self::completion`]: `Start` for `Running`, and so on. Other kinds are returned unchanged.
    pub fn base_action(self) -> Self {
        match self {
            Self::Running => Self::Start,
            Self::Stopped => Self::Stop,
            Self::Promoted => Self::Promote,
            Self::Demoted => Self::Demote,
            other => other,
        }
    }

    /// The action kind for an operation that an order constraint can name; `None` for other operations.
    pub fn from_kind(kind: OpKind) -> Option<Self> {
        match kind {
            OpKind::Start => Some(Self::Start),
            OpKind::Stop => Some(Self::Stop),
            OpKind::Promote => Some(Self::Promote),
            OpKind::Demote => Some(Self::Demote),
            _ => None,
        }
    }
}

/// How the runnable flag of a collective (group or clone) action derives from its member actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MemberRule {
    /// The action is not a group, clone or bundle action, and has no members.
    NotCollective,
    /// The action is runnable when all its members are. Used for groups.
    All,
    /// The action is runnable when at least this many members are. Used for clones.
    AtLeast(usize),
}

/// An ordering between two actions.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Edge {
    /// The earlier action.
    pub first: ActionIdx,
    /// The later action.
    pub then: ActionIdx,
    /// The effects of the two actions on each other.
    pub flags: edge::OrderFlags,
}

/// Fields that only some kinds of action use.
#[derive(Clone, Debug, Default)]
pub(crate) struct ActionDetails {
    /// Exit code that a monitor expects.
    pub expected_rc: i32,
    /// Whether the monitor is a probe.
    pub is_probe: bool,
    /// Source node of a migration.
    pub migration_source: Option<NodeIdx>,
    /// Target node of a migration.
    pub migration_target: Option<NodeIdx>,
    /// For a fencing action, whether it is `on`, `off` or `reboot`.
    pub fence: Option<rota_execution::transition::FenceAction>,
    /// Extra `CRM_meta_*` variables for the agent, which describe a notification.
    pub meta: Vec<(Text, Text)>,
}

/// A candidate action, whose flags decide whether it enters the transition graph.
#[derive(Clone, Debug)]
pub(crate) struct DraftAction {
    /// The resource; `None` for node actions and named pseudo-actions.
    pub rid: Option<ResourceIdx>,
    /// The kind of action.
    pub kind: ActionKind,
    /// The operation name of a monitor, or the full key of a pseudo-action.
    pub name: Text,
    /// The interval in milliseconds; 0 for a non-recurring action.
    pub interval_ms: u32,
    /// The node that the action applies to.
    pub node: Option<NodeIdx>,
    /// True until something requires the action.
    pub optional: bool,
    /// True until something blocks the action.
    pub runnable: bool,
    /// Whether no agent runs: the action is a synchronization point or is implied by fencing.
    pub pseudo: bool,
    /// Why the action is required or blocked.
    pub reason: Option<ActionReason>,
    /// Members of a collective action.
    pub members: Vec<ActionIdx>,
    /// How the action's flags derive from those of its members.
    pub member_rule: MemberRule,
    /// The collective actions that this action is a member of.
    pub member_of: Vec<ActionIdx>,
    /// The action whose flags this one copies, as `running` copies `start`.
    pub flag_source: Option<ActionIdx>,
    /// The actions that copy this one's flags.
    pub mirrored_by: Vec<ActionIdx>,
    /// Execution priority when concurrency is limited.
    pub priority: i32,
    /// Whether a live migration may replace this start or stop.
    pub migratable: bool,
    /// Fields that only some kinds of action use.
    pub details: Option<Box<ActionDetails>>,
    /// The number of runnable predecessors that a one-or-more pseudo-action needs.
    pub min_runnable_inputs: usize,
    /// Whether the action enters the graph even if nothing requires it.
    pub always_in_graph: bool,
    /// Whether `reason` says why the action is blocked, which takes precedence over why it is required.
    pub has_blocking_reason: bool,
    /// Whether the action would change an unmanaged resource.
    pub unmanaged: bool,
    /// Whether this is the start of an unmanaged resource that already runs on the node.
    pub already_running: bool,
    /// Whether this is the start of an already running unmanaged resource outside a group. It never becomes required.
    pub never_required: bool,
    /// Whether this stop is blocked by another blocked stop.
    pub blocked_by_stop: bool,
    /// Whether node state or quorum rules the action out, regardless of other actions.
    pub never_runnable: bool,
}

impl DraftAction {
    /// Whether this notification or pseudo-action precedes the clone action that it belongs to.
    pub fn is_pre_notification(&self) -> bool {
        self.name.contains("pre_notify")
    }
}

/// All actions and orderings.
#[derive(Default)]
pub(crate) struct Actions {
    /// All candidate actions.
    pub acts: Table<ActionIdx, DraftAction>,
    /// All orderings between actions.
    pub edges: Vec<Edge>,
    /// Actions of each resource.
    pub by_resource: Table<ResourceIdx, Vec<ActionIdx>>,
    /// Actions on each node.
    pub by_node: FxHashMap<NodeIdx, Vec<ActionIdx>>,
    /// Pseudo-actions by name.
    pub pseudo_by_name: FxHashMap<Text, ActionIdx>,
    /// The fencing or unfencing action of each node.
    pub fence_by_node: FxHashMap<NodeIdx, ActionIdx>,
    /// Notifications about instances that were stopped by fencing.
    pub fencing_notifications: Vec<ActionIdx>,
    /// The first action created after the history was compared with the configuration; see `graph::action_order`.
    pub first_after_drift_check: ActionIdx,
    /// The differences between history and configuration.
    pub drift: ConfigDrift,
    /// Outgoing edges of each action, except those without effects.
    outgoing_edges: Table<ActionIdx, Vec<u32>>,
    /// Incoming edges of each action, except those without effects.
    incoming_edges: Table<ActionIdx, Vec<u32>>,
    /// Maps `(action, false)` to the action that made it required, and `(action, true)` to the one that blocked it.
    pub caused_by: FxHashMap<(ActionIdx, bool), ActionIdx>,
    /// The two actions of the ordering that is being applied.
    current_edge: Option<(ActionIdx, ActionIdx)>,
    /// The action that caused the change that is being propagated.
    current_cause: Option<ActionIdx>,
    /// Actions whose changes have yet to be propagated.
    queue: Vec<ActionIdx>,
    /// Whether an action is in `queue`.
    queued: Table<ActionIdx, bool>,
}

impl Actions {
    pub fn new(world: &Assignment<'_>) -> Self {
        Self { by_resource: world.rscs.map(|_| Vec::new()), ..Self::default() }
    }

    pub fn add(&mut self, act: DraftAction) -> ActionIdx {
        let aid = self.acts.next_id();
        if let Some(rid) = act.rid {
            self.by_resource[rid].push(aid);
        }
        self.acts.push(act);
        aid
    }

    /// Finds a resource's non-recurring action of kind `verb` on `node`; `None` matches an action without a node.
    pub fn find(
        &self,
        rid: ResourceIdx,
        verb: ActionKind,
        node: Option<NodeIdx>,
    ) -> Option<ActionIdx> {
        self.by_resource[rid].iter().copied().find(|&a| {
            let act = &self.acts[a];
            act.kind == verb && act.interval_ms == 0 && act.node == node
        })
    }

    /// All actions of kind `verb` of a resource.
    pub fn find_all(&self, rid: ResourceIdx, verb: ActionKind) -> Vec<ActionIdx> {
        self.by_resource[rid].iter().copied().filter(|&a| self.acts[a].kind == verb).collect()
    }

    /// Whether a resource must stop before it starts anywhere.
    pub fn must_stop(&self, world: &Assignment<'_>, rid: ResourceIdx) -> bool {
        world.rscs[rid].must_stop() || self.drift.agent_changed.contains(&rid)
    }

    /// Finds or creates the pseudo-action named `key`.
    pub fn pseudo_action(&mut self, key: Text, node: Option<NodeIdx>) -> ActionIdx {
        if let Some(&aid) = self.pseudo_by_name.get(&key) {
            return aid;
        }
        let mut act = new_action(None, ActionKind::Pseudo, node);
        act.name = key.clone();
        act.pseudo = true;
        act.optional = true;
        let aid = self.add(act);
        self.pseudo_by_name.insert(key, aid);
        aid
    }

    pub fn order(&mut self, first: ActionIdx, then: ActionIdx, flags: edge::OrderFlags) {
        if first != then {
            self.edges.push(Edge { first, then, flags });
        }
    }

    /// Adds `member` to the collective action `aid`.
    pub fn add_member(&mut self, aid: ActionIdx, member: ActionIdx) {
        self.acts[aid].members.push(member);
        self.acts[member].member_of.push(aid);
    }
}

/// A new action that is optional and runnable.
pub(crate) fn new_action(
    rid: Option<ResourceIdx>,
    kind: ActionKind,
    node: Option<NodeIdx>,
) -> DraftAction {
    DraftAction {
        rid,
        kind,
        name: Text::default(),
        interval_ms: 0,
        node,
        optional: true,
        runnable: true,
        pseudo: false,
        reason: None,
        members: Vec::new(),
        member_rule: MemberRule::NotCollective,
        member_of: Vec::new(),
        flag_source: None,
        mirrored_by: Vec::new(),
        priority: 0,
        migratable: false,
        details: None,
        min_runnable_inputs: 1,
        always_in_graph: false,
        has_blocking_reason: false,
        unmanaged: false,
        already_running: false,
        never_required: false,
        blocked_by_stop: false,
        never_runnable: false,
    }
}
