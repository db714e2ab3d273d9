//! Candidate actions and their orderings, before it is decided which enter the graph.
//!
//! An action is *optional* until something requires it and *runnable* until something forbids it. Both flags change in
//! one direction only, so [`Actions::settle`] takes a number of steps that is linear in actions and edges.

mod compared;
pub(crate) mod edge;
mod effects;
mod reason;
mod settle;
mod words;

use rota_cib::Text;
use rota_ids::OpKind;
use rustc_hash::FxHashMap;

pub(crate) use self::compared::{Compared, Outdated};
pub(crate) use self::reason::{ActionReason, Dependency};
use crate::assign::Assignment;
use crate::model::{Nid, Rid, Table, id};

id! {
    /// The index of an action.
    Aid
}

/// What an action does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum Verb {
    Start,
    Stop,
    Promote,
    Demote,
    Monitor,
    MigrateTo,
    MigrateFrom,
    Reload,
    Running,
    Stopped,
    Promoted,
    Demoted,
    Notify,
    /// A notification pseudo-action such as `pre_notify_X`, identified by its name.
    Notice,
    Cancel,
    Delete,
    ClearFailures,
    LiftLock,
    Shutdown,
    Fence,
    /// Any other pseudo-action, identified by its name.
    Point,
}

impl Verb {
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
            Self::Running => "running",
            Self::Stopped => "stopped",
            Self::Promoted => "promoted",
            Self::Demoted => "demoted",
            Self::Notify => OpKind::Notify.name(),
            Self::Notice | Self::Point => "",
            Self::Cancel => OpKind::Cancel.name(),
            Self::Delete => OpKind::Delete.name(),
            Self::ClearFailures => "clear_failcount",
            Self::LiftLock => "lrm_delete",
            Self::Shutdown => "do_shutdown",
            Self::Fence => "stonith",
        }
    }

    /// The verb that marks completion of a collective action: `Running` for `Start`, and so on.
    pub fn done(self) -> Option<Self> {
        match self {
            Self::Start => Some(Self::Running),
            Self::Stop => Some(Self::Stopped),
            Self::Promote => Some(Self::Promoted),
            Self::Demote => Some(Self::Demoted),
            _ => None,
        }
    }

    /// The inverse of [`Self::done`]. Other verbs are returned unchanged.
    pub fn begun(self) -> Self {
        match self {
            Self::Running => Self::Start,
            Self::Stopped => Self::Stop,
            Self::Promoted => Self::Promote,
            Self::Demoted => Self::Demote,
            other => other,
        }
    }

    /// The verb for an action that an order constraint can name.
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

/// How a collective action follows from its members.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Collect {
    /// Not collective.
    No,
    /// Runnable when all members are (groups).
    All,
    /// Runnable when at least this many members are (clones).
    Least(usize),
}

/// An ordering.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Edge {
    /// The earlier action.
    pub first: Aid,
    /// The later action.
    pub then: Aid,
    /// The effects of the two actions on each other.
    pub kind: edge::Effects,
}

/// Fields that only some kinds of action use.
#[derive(Clone, Debug, Default)]
pub(crate) struct Extra {
    /// Exit code that a monitor expects.
    pub expected_rc: i32,
    /// Whether the monitor is a probe.
    pub probe: bool,
    /// Source node of a migration.
    pub source: Option<Nid>,
    /// Target node of a migration.
    pub target: Option<Nid>,
    /// on / off / reboot.
    pub fence: Option<rota_transition::FenceAction>,
    /// Key of a notification and environment for it.
    pub meta: Vec<(Text, Text)>,
}

/// An action.
#[derive(Clone, Debug)]
pub(crate) struct Act {
    /// The resource; `None` for node actions and named pseudo-actions.
    pub rid: Option<Rid>,
    /// The kind of action.
    pub verb: Verb,
    /// The operation name of a monitor, or the full key of a pseudo-action.
    pub name: Text,
    /// The interval in milliseconds; 0 for a non-recurring action.
    pub interval: u32,
    /// The node that the action applies to.
    pub node: Option<Nid>,
    /// True until something requires the action.
    pub optional: bool,
    /// True until something blocks the action.
    pub runnable: bool,
    /// Whether no agent runs: the action is a synchronization point or is implied by fencing.
    pub pseudo: bool,
    /// Why the action is required or blocked.
    pub reason: Option<ActionReason>,
    /// Members of a collective action.
    pub members: Vec<Aid>,
    /// How the action's flags derive from those of its members.
    pub collect: Collect,
    /// Collective actions it is a member of.
    pub owners: Vec<Aid>,
    /// The action whose flags this one copies, as `running` copies `start`.
    pub mirrors: Option<Aid>,
    /// The actions that copy this one's flags.
    pub mirrored: Vec<Aid>,
    /// Execution priority when concurrency is limited.
    pub priority: i32,
    /// Whether it may become part of a live migration instead.
    pub migratable: bool,
    /// Fields that only some kinds of action use.
    pub extra: Option<Box<Extra>>,
    /// The number of runnable predecessors that a one-or-more pseudo-action needs.
    pub needed: usize,
    /// In the graph although nothing requires it.
    pub always: bool,
    /// Whether `reason` says why the action is blocked, which takes precedence over why it is required.
    pub why_blocked: bool,
    /// Whether the action would change an unmanaged resource.
    pub fixed: bool,
    /// Whether this is the start of an unmanaged resource that already runs on the node.
    pub up: bool,
    /// Like `up`, but outside a group. Such a start never becomes required.
    pub idle: bool,
    /// Whether this stop is blocked by another blocked stop.
    pub stuck: bool,
    /// Whether node state or quorum rules the action out, regardless of other actions.
    pub never: bool,
}

/// All actions and orderings.
#[derive(Default)]
pub(crate) struct Actions {
    /// All candidate actions.
    pub acts: Table<Aid, Act>,
    /// Every ordering.
    pub edges: Vec<Edge>,
    /// Actions of each resource.
    pub of_rsc: Table<Rid, Vec<Aid>>,
    /// Actions on each node.
    pub of_node: FxHashMap<Nid, Vec<Aid>>,
    /// Pseudo-actions by name.
    pub named: FxHashMap<Text, Aid>,
    /// The fencing or unfencing action of each node.
    pub fences: FxHashMap<Nid, Aid>,
    /// Notifications about instances that were stopped by fencing.
    pub after_fencing: Vec<Aid>,
    /// The first action created after history and configuration were compared; see `sequence`.
    pub checked: Aid,
    /// The differences between history and configuration.
    pub compared: Compared,
    /// Outgoing edges of each action, except those without effects.
    outs: Table<Aid, Vec<u32>>,
    /// Incoming edges of each action, except those without effects.
    ins: Table<Aid, Vec<u32>>,
    /// For each action, the action that made it required (`false`) or unrunnable (`true`).
    pub blame: FxHashMap<(Aid, bool), Aid>,
    /// The two actions of the ordering that is being applied.
    following: Option<(Aid, Aid)>,
    /// The action that caused the change that is being propagated.
    suspect: Option<Aid>,
    /// Actions whose changes have yet to be propagated.
    queue: Vec<Aid>,
    /// Whether an action is in `queue`.
    queued: Table<Aid, bool>,
}

impl Actions {
    pub fn new(world: &Assignment<'_>) -> Self {
        Self { of_rsc: world.rscs.map(|_| Vec::new()), ..Self::default() }
    }

    pub fn add(&mut self, act: Act) -> Aid {
        let aid = self.acts.next_id();
        if let Some(rid) = act.rid {
            self.of_rsc[rid].push(aid);
        }
        self.acts.push(act);
        aid
    }

    /// The action of a resource on a node (or the one without node).
    pub fn find(&self, rid: Rid, verb: Verb, node: Option<Nid>) -> Option<Aid> {
        self.of_rsc[rid].iter().copied().find(|&a| {
            let act = &self.acts[a];
            act.verb == verb && act.interval == 0 && act.node == node
        })
    }

    /// All actions of a resource with this verb.
    pub fn all(&self, rid: Rid, verb: Verb) -> Vec<Aid> {
        self.of_rsc[rid].iter().copied().filter(|&a| self.acts[a].verb == verb).collect()
    }

    /// Whether a resource must stop before it starts anywhere.
    pub fn must_stop(&self, world: &Assignment<'_>, rid: Rid) -> bool {
        world.rscs[rid].must_stop() || self.compared.replaced.contains(&rid)
    }

    /// Finds or creates the pseudo-action named `key`.
    pub fn point(&mut self, key: Text, node: Option<Nid>) -> Aid {
        if let Some(&aid) = self.named.get(&key) {
            return aid;
        }
        let mut act = blank(None, Verb::Point, node);
        act.name = key.clone();
        act.pseudo = true;
        act.optional = true;
        let aid = self.add(act);
        self.named.insert(key, aid);
        aid
    }

    pub fn order(&mut self, first: Aid, then: Aid, kind: edge::Effects) {
        if first != then {
            self.edges.push(Edge { first, then, kind });
        }
    }

    /// Adds `member` to the collective action `aid`.
    pub fn join(&mut self, aid: Aid, member: Aid) {
        self.acts[aid].members.push(member);
        self.acts[member].owners.push(aid);
    }
}

/// A new action that is optional and runnable.
pub(crate) fn blank(rid: Option<Rid>, verb: Verb, node: Option<Nid>) -> Act {
    Act {
        rid,
        verb,
        name: Text::default(),
        interval: 0,
        node,
        optional: true,
        runnable: true,
        pseudo: false,
        reason: None,
        members: Vec::new(),
        collect: Collect::No,
        owners: Vec::new(),
        mirrors: None,
        mirrored: Vec::new(),
        priority: 0,
        migratable: false,
        extra: None,
        needed: 1,
        always: false,
        why_blocked: false,
        fixed: false,
        up: false,
        idle: false,
        stuck: false,
        never: false,
    }
}
