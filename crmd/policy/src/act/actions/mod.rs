//! Actions and their orderings while it is still open which of them will happen.
//!
//! An action is *optional* until something requires it and *runnable* until something forbids
//! it; both only ever change in one direction, so that [`settle`](Plan::settle) ends after a
//! number of steps that is linear in actions and edges.

mod compared;
pub(crate) mod edge;
mod effects;
mod settle;
mod words;

use rota_cib::Text;
use rustc_hash::FxHashMap;

pub(crate) use self::compared::{Compared, Outdated};
use crate::assign::Assignment;
use crate::model::{Nid, Rid, Table, id};

id! {
    /// An action.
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
    /// `pre_notify_X`, `confirmed-post_notify_Y` …: the name says which.
    Notice,
    Cancel,
    Delete,
    ClearFailures,
    LiftLock,
    Shutdown,
    Fence,
    /// Any other point in the graph: the name says which.
    Point,
}

impl Verb {
    pub fn name(self) -> &'static str {
        match self {
            Self::Start => "start",
            Self::Stop => "stop",
            Self::Promote => "promote",
            Self::Demote => "demote",
            Self::Monitor => "monitor",
            Self::MigrateTo => "migrate_to",
            Self::MigrateFrom => "migrate_from",
            Self::Reload => "reload-agent",
            Self::Running => "running",
            Self::Stopped => "stopped",
            Self::Promoted => "promoted",
            Self::Demoted => "demoted",
            Self::Notify => "notify",
            Self::Notice | Self::Point => "",
            Self::Cancel => "cancel",
            Self::Delete => "delete",
            Self::ClearFailures => "clear_failcount",
            Self::LiftLock => "lrm_delete",
            Self::Shutdown => "do_shutdown",
            Self::Fence => "stonith",
        }
    }

    /// What a collective action is followed by when all of it is done.
    pub fn done(self) -> Option<Self> {
        match self {
            Self::Start => Some(Self::Running),
            Self::Stop => Some(Self::Stopped),
            Self::Promote => Some(Self::Promoted),
            Self::Demote => Some(Self::Demoted),
            _ => None,
        }
    }

    /// The collective action that a completion completes; any other verb itself.
    pub fn begun(self) -> Self {
        match self {
            Self::Running => Self::Start,
            Self::Stopped => Self::Stop,
            Self::Promoted => Self::Promote,
            Self::Demoted => Self::Demote,
            other => other,
        }
    }

    pub fn parse(name: &str) -> Option<Self> {
        match name {
            "start" => Some(Self::Start),
            "stop" => Some(Self::Stop),
            "promote" => Some(Self::Promote),
            "demote" => Some(Self::Demote),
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
    /// Runnable when at least so many members are (clones).
    Least(usize),
}

/// An ordering.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Edge {
    /// What comes first.
    pub first: Aid,
    /// What comes after it.
    pub then: Aid,
    /// What else follows from the one for the other.
    pub kind: edge::Effects,
}

/// Further facts of certain actions.
#[derive(Clone, Debug, Default)]
pub(crate) struct Extra {
    /// Exit code that a monitor expects.
    pub expected_rc: i32,
    /// Whether it only looks: nothing is expected to run there.
    pub probe: bool,
    /// Partner node of a migration.
    pub source: Option<Nid>,
    /// Where a migration goes.
    pub target: Option<Nid>,
    /// on / off / reboot.
    pub fence: Option<rota_transition::FenceAction>,
    /// Key of a notification and environment for it.
    pub meta: Vec<(Text, Text)>,
}

/// An action.
#[derive(Clone, Debug)]
pub(crate) struct Act {
    /// What it is done to; none for nodes and points.
    pub rid: Option<Rid>,
    /// What is done.
    pub verb: Verb,
    /// For monitors the operation's name; for points their whole key.
    pub name: Text,
    /// How often it is repeated, in milliseconds; 0: it is not.
    pub interval: u32,
    /// Where.
    pub node: Option<Nid>,
    /// Whether nothing has called for it yet.
    pub optional: bool,
    /// Whether nothing keeps it from happening yet.
    pub runnable: bool,
    /// Whether nobody does anything: a point in time, or something that fencing does.
    pub pseudo: bool,
    /// Why it is called for, or cannot be, as `crm_simulate` says it.
    pub reason: Option<String>,
    /// Members of a collective action.
    pub members: Vec<Aid>,
    /// How it follows from its members.
    pub collect: Collect,
    /// Collective actions it is a member of.
    pub owners: Vec<Aid>,
    /// Same fate as this other action (running ~ start).
    pub mirrors: Option<Aid>,
    /// Those that share its fate.
    pub mirrored: Vec<Aid>,
    /// Who comes first where not all can be done at once.
    pub priority: i32,
    /// Whether it may become part of a live migration instead.
    pub migratable: bool,
    /// What only some actions have.
    pub extra: Option<Box<Extra>>,
    /// Runnable enough: how many firsts an any-of needs.
    pub needed: usize,
    /// In the graph although nothing requires it.
    pub always: bool,
    /// Whether `reason` says what keeps it from happening: that outranks what called for it.
    pub why_blocked: bool,
    /// Of a resource that is not managed.
    pub fixed: bool,
    /// The start of what runs there already and is not managed.
    pub up: bool,
    /// The same, outside of groups: nothing calls for it any more.
    pub idle: bool,
    /// A stop that waits for one that cannot be: it cannot be either.
    pub stuck: bool,
    /// Node or quorum rule it out, whatever becomes of other actions.
    pub never: bool,
}

/// All actions and orderings.
#[derive(Default)]
pub(crate) struct Actions {
    /// Every action that was thought of.
    pub acts: Table<Aid, Act>,
    /// Every ordering.
    pub edges: Vec<Edge>,
    /// Actions of each resource.
    pub of_rsc: Table<Rid, Vec<Aid>>,
    /// Actions on each node.
    pub of_node: FxHashMap<Nid, Vec<Aid>>,
    /// Points by name.
    pub named: FxHashMap<Text, Aid>,
    /// What ends each node, or lets it in.
    pub fences: FxHashMap<Nid, Aid>,
    /// Messages that tell the peers of what ended with its node.
    pub after_fencing: Vec<Aid>,
    /// The first one that the comparison of history and configuration did not call for; see `sequence`.
    pub checked: Aid,
    /// What that comparison found.
    pub compared: Compared,
    /// Orderings that each action is the first of, save those without consequences.
    outs: Table<Aid, Vec<u32>>,
    /// Orderings that each action is the second of, likewise.
    ins: Table<Aid, Vec<u32>>,
    /// Of each action that another required (false) or forbade (true), that other.
    pub blame: FxHashMap<(Aid, bool), Aid>,
    /// The two ends of the ordering that is looked at, and the last one to blame.
    following: Option<(Aid, Aid)>,
    /// Whom to blame for what is being followed.
    suspect: Option<Aid>,
    /// Actions of which something changed.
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

    /// Whether a resource must be down before it is anywhere.
    pub fn must_stop(&self, world: &Assignment<'_>, rid: Rid) -> bool {
        world.rscs[rid].must_stop() || self.compared.replaced.contains(&rid)
    }

    /// A point with a name of its own.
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

    /// Makes `aid` collective over `member`.
    pub fn join(&mut self, aid: Aid, member: Aid) {
        self.acts[aid].members.push(member);
        self.acts[member].owners.push(aid);
    }
}

/// An action about which nothing is decided yet.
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
