//! A second copy of the cluster state for observers, so that the node's event loop never waits for them.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::{Cib, Config};
use rota_ids::{Incarnation, NodeId, NodeName, Text};
use rota_node::entry::{Entry, Proposal};
use rota_node::state::{Answer, ClusterState, News};
use rota_node::{Logged, PlanTold};
use rota_replica::LogIndex;

use crate::happening::{self, Happening};

/// The node that watches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Me {
    /// Its number.
    pub node: NodeId,
    /// Its incarnation. Events from before it joined are not reported again.
    pub life: Incarnation,
}

/// Transient attributes, by node and name.
type Attributes = BTreeMap<(NodeId, Text), Text>;

/// Applies log entries to its own copy of the state.
pub struct Watcher {
    me: Me,
    state: ClusterState,
    at: LogIndex,
    attributes: Attributes,
    /// The nodes that were unreachable when quorum was lost, which no entry can record.
    missing: BTreeSet<NodeId>,
}

/// An update from the log.
#[derive(Clone, Debug, PartialEq)]
pub enum Seen {
    /// An entry.
    Step(Box<Step>),
    /// The state was restored, skipping individual entries.
    CaughtUp {
        /// The last entry included.
        at: LogIndex,
        /// The configuration before; none if nothing was known before.
        before: Option<Box<Before>>,
    },
    /// The DC has computed a transition.
    Planned {
        /// The DC.
        dc: NodeName,
        /// The transition.
        plan: Box<PlanTold>,
    },
    /// Nodes became unreachable or reachable as quorum was lost or regained.
    Missing(Vec<Happening>),
}

/// An applied entry and its effects.
#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    /// Its log index.
    pub at: LogIndex,
    /// What was proposed.
    pub proposal: Box<Proposal>,
    /// Whether it is current rather than replayed: this incarnation is a member.
    pub is_live: bool,
    /// Whether it took effect and was not a duplicate.
    pub is_done: bool,
    /// Whether it only repeats a fencing failure.
    pub is_repeated: bool,
    /// The resulting state changes.
    pub news: Vec<News>,
    /// The transient attributes that it changed.
    pub attributes: Vec<AttributeNews>,
    /// The events that this node must report.
    pub happenings: Vec<Happening>,
    /// The previous configuration, if the entry may change it.
    pub before: Option<Box<Before>>,
}

/// A configuration that may have changed since.
#[derive(Clone, Debug, PartialEq)]
pub struct Before {
    /// `admin_epoch` and `epoch`.
    pub epoch: (u64, u64),
    /// The configuration.
    pub config: Config,
}

/// A transient attribute of a node changed.
#[derive(Clone, Debug, PartialEq)]
pub struct AttributeNews {
    /// The node's name.
    pub node: NodeName,
    /// Its number.
    pub id: NodeId,
    /// The attribute.
    pub name: Text,
    /// Its value; none if there is none any more.
    pub value: Option<Text>,
}

impl Watcher {
    /// A watcher that has seen nothing yet.
    pub fn new(me: Me) -> Self {
        let state = ClusterState::default();
        Self { me, state, at: LogIndex(0), attributes: Attributes::new(), missing: BTreeSet::new() }
    }

    /// The state up to the last entry taken.
    pub fn state(&self) -> &ClusterState {
        &self.state
    }

    /// The last entry taken.
    pub fn at(&self) -> LogIndex {
        self.at
    }

    /// Applies the next update. Returns `None` for an entry that was already applied.
    pub fn take(&mut self, logged: Logged) -> Option<Seen> {
        match logged {
            Logged::Restored { at, state } => {
                let before = (self.at.0 > 0).then(|| self.before());
                self.state = *state;
                self.at = at;
                self.attributes = attributes(&self.state.cib);
                Some(Seen::CaughtUp { at, before })
            }
            Logged::Applied { at, proposal } if at > self.at => {
                Some(Seen::Step(Box::new(self.apply(at, proposal))))
            }
            Logged::Applied { .. } => None,
            Logged::Planned { dc, plan } => Some(Seen::Planned { dc, plan }),
            Logged::Missing(nodes) => Some(Seen::Missing(self.missing_now(nodes))),
        }
    }

    /// Reports reachability changes, which no membership entry can record without quorum.
    fn missing_now(&mut self, nodes: BTreeSet<NodeId>) -> Vec<Happening> {
        let before = std::mem::replace(&mut self.missing, nodes);
        if !self.state.is_member(self.me.node, self.me.life) {
            return Vec::new();
        }
        let tell = |id: &NodeId, is_member| {
            Some(Happening::Node { node: self.state.name_of(*id)?.clone(), id: *id, is_member })
        };
        let gone = self.missing.difference(&before).filter_map(|node| tell(node, false));
        let back = before.difference(&self.missing).filter_map(|node| tell(node, true));
        gone.chain(back).collect()
    }

    /// Whether this is a node loss that was already reported.
    fn was_told(&self, happening: &Happening) -> bool {
        matches!(happening, Happening::Node { id, is_member: false, .. } if self.missing.contains(id))
    }

    fn before(&self) -> Box<Before> {
        let config = self.state.cib.config.clone();
        Box::new(Before { epoch: epoch(&self.state.cib), config })
    }

    fn apply(&mut self, at: LogIndex, proposal: Box<Proposal>) -> Step {
        let entry = &proposal.entry;
        let before = happening::may_configure(entry).then(|| self.before());
        let is_repeated =
            matches!(entry, Entry::FencingNote(note) if self.state.fencing.repeats(note));
        let applied = self.state.apply(&proposal);
        self.at = at;
        let is_live = self.state.is_member(self.me.node, self.me.life);
        let is_done = matches!(applied.answer, Some(Answer::Done(_) | Answer::Admitted(_)));
        let attributes = self.attribute_news(entry, &applied.news);
        let mut happenings = Vec::new();
        if is_live && is_done && !is_repeated {
            happenings = happening::common(entry, &self.state, &applied.news, &self.me);
            happenings.retain(|happening| !self.was_told(happening));
        }
        if let Some(News::View(change)) = applied.news.iter().find(|n| matches!(n, News::View(_))) {
            let known = [&change.joined, &change.restarted, &change.lost, &change.left];
            let known: BTreeSet<NodeId> =
                known.into_iter().flatten().map(|(node, _)| *node).collect();
            self.missing.retain(|node| !known.contains(node));
        }
        // Only the incarnation that wrote the entry reports these events.
        if is_done && proposal.id.node == self.me.node && proposal.id.life == self.me.life {
            happenings.extend(happening::own(entry, &attributes));
        }
        let news = applied.news;
        Step { at, proposal, is_live, is_done, is_repeated, news, attributes, happenings, before }
    }

    /// The attribute changes of an entry, except for removals with a departing node.
    fn attribute_news(&mut self, entry: &Entry, news: &[News]) -> Vec<AttributeNews> {
        let is_passage = |news: &News| {
            matches!(news, News::View(_) | News::Ended { .. } | News::Roster | News::Remotes(_))
        };
        let is_written = happening::touches_attributes(entry);
        if !is_written && !news.iter().any(is_passage) {
            return Vec::new();
        }
        let now = attributes(&self.state.cib);
        let before = std::mem::replace(&mut self.attributes, now);
        if !is_written {
            return Vec::new();
        }
        let now = &self.attributes;
        let names = before.keys().chain(now.keys().filter(|key| !before.contains_key(key)));
        let changed = names.filter(|key| before.get(key) != now.get(key));
        let news = changed.filter_map(|key| {
            let (id, name) = key;
            let node = self.state.name_of(*id)?.clone();
            Some(AttributeNews { node, id: *id, name: name.clone(), value: now.get(key).cloned() })
        });
        news.collect()
    }
}

/// `admin_epoch` and `epoch`: they change with the configuration.
pub(crate) fn epoch(cib: &Cib) -> (u64, u64) {
    let version = cib.header.version;
    (version.admin_epoch, version.epoch)
}

fn attributes(cib: &Cib) -> Attributes {
    let mut all = Attributes::new();
    for node in &cib.status.nodes {
        let Ok(id) = node.id.parse().map(NodeId) else { continue };
        for pair in node.attributes.iter().flat_map(|set| &set.pairs) {
            if let (Some(name), Some(value)) = (&pair.name, &pair.value) {
                all.insert((id, name.clone()), value.clone());
            }
        }
    }
    all
}
