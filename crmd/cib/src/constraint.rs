//! Location, colocation, order and ticket constraints.

pub(crate) mod old_role_names;

use rota_types::OpKind;
use serde::{Deserialize, Serialize};

use crate::rule::{Comparison, Condition, Rule};
use crate::{Score, Text};

/// One constraint.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Constraint {
    /// A location constraint.
    Location(Location),
    /// A colocation constraint.
    Colocation(Colocation),
    /// An order constraint.
    Order(Order),
    /// A ticket constraint.
    Ticket(Ticket),
}

impl Constraint {
    /// The configured id.
    pub fn id(&self) -> &Text {
        match self {
            Self::Location(c) => &c.id,
            Self::Colocation(c) => &c.id,
            Self::Order(c) => &c.id,
            Self::Ticket(c) => &c.id,
        }
    }
}

/// The role of a resource instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Role {
    /// Not running.
    Stopped,
    /// Running. For a promotable clone, this covers both the promoted and the unpromoted role.
    Started,
    /// Running and not promoted (formerly Slave).
    Unpromoted,
    /// Running and promoted (formerly Master).
    Promoted,
}

impl Role {
    /// Parses a role name case-insensitively, including the old names Master and Slave.
    pub fn parse(text: &str) -> Option<Self> {
        let is = |name: &str| text.eq_ignore_ascii_case(name);
        match () {
            () if is("Started") => Some(Self::Started),
            () if is("Stopped") => Some(Self::Stopped),
            () if is("Promoted") || is("Master") => Some(Self::Promoted),
            () if is("Unpromoted") || is("Slave") => Some(Self::Unpromoted),
            () => None,
        }
    }

    /// The value as written in XML.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Stopped => "Stopped",
            Self::Started => "Started",
            Self::Unpromoted => "Unpromoted",
            Self::Promoted => "Promoted",
        }
    }
}

/// A resource's preference for nodes (`rsc_location`).
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Location {
    /// Unique id.
    pub id: Text,
    /// The resource or tag.
    pub rsc: Option<Text>,
    /// A regular expression for resource ids; `!` in front inverts it.
    pub rsc_pattern: Option<Text>,
    /// Sets of resources.
    pub sets: Vec<ResourceSet>,
    /// The role that the constraint applies to.
    pub role: Option<Role>,
    /// The node, when there is no rule.
    pub node: Option<Text>,
    /// The resource's score on the node named by `node`.
    pub score: Option<Score>,
    /// `resource-discovery`: always, never or exclusive.
    pub discovery: Option<Text>,
    /// Rules that select the nodes; an alternative to `node`.
    pub rules: Vec<Rule>,
    /// Rules that limit when the constraint applies (the obsolete `lifetime` element). Empty means always.
    pub lifetime: Vec<Rule>,
    /// XML attributes kept verbatim because they have no typed field or their value does not fit it.
    pub other: Vec<(Text, Text)>,
}

impl Location {
    /// Whether the constraint sets `resource-discovery=never` without banning the resource. A live cluster still probes
    /// a resource wherever it may run.
    pub fn disables_probes_without_ban(&self) -> bool {
        let mut scores = self.rules.iter().map(|rule| rule.score).chain([self.score]);
        self.discovery.as_deref() == Some("never")
            && scores.all(|score| score != Some(Score::NEG_INFINITY))
    }
}

/// Several resources in one constraint.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ResourceSet {
    /// Unique id.
    pub id: Option<Text>,
    /// The id of the referenced set.
    pub id_ref: Option<Text>,
    /// Whether the constraint also applies among the members.
    pub sequential: Option<bool>,
    /// Whether all members must be active.
    pub require_all: Option<bool>,
    /// Deprecated within sets: ordering of colocated sets ("group" or "listed").
    pub ordering: Option<Text>,
    /// The action, in an order constraint.
    pub action: Option<Text>,
    /// The role that the set applies to.
    pub role: Option<Role>,
    /// Score of this set.
    pub score: Option<Score>,
    /// The ordering kind, if the set is part of an order constraint.
    pub kind: Option<OrderKind>,
    /// The resources.
    pub resources: Vec<Text>,
    /// XML attributes kept verbatim because they have no typed field or their value does not fit it.
    pub other: Vec<(Text, Text)>,
}

/// A preference of resources for the same node or different nodes (`rsc_colocation`).
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Colocation {
    /// Unique id.
    pub id: Text,
    /// The dependent resource.
    pub rsc: Option<Text>,
    /// The dependent's role.
    pub rsc_role: Option<Role>,
    /// The clone instance number (obsolete).
    pub rsc_instance: Option<Text>,
    /// The primary resource.
    pub with_rsc: Option<Text>,
    /// The primary's role.
    pub with_rsc_role: Option<Role>,
    /// The clone instance number (obsolete).
    pub with_rsc_instance: Option<Text>,
    /// Resource sets; an alternative to `rsc` and `with_rsc`.
    pub sets: Vec<ResourceSet>,
    /// The score; negative for anti-colocation.
    pub score: Option<Score>,
    /// If set, resources count as colocated when their nodes have the same value for this node attribute.
    pub node_attribute: Option<Text>,
    /// Whether the dependent's preferences may move an active primary.
    pub influence: Option<bool>,
    /// Rules that limit when the constraint applies (the obsolete `lifetime` element). Empty means always.
    pub lifetime: Vec<Rule>,
    /// XML attributes kept verbatim because they have no typed field (the legacy `score-attribute`) or their value does
    /// not fit it (`influence="perhaps"`).
    pub other: Vec<(Text, Text)>,
}

/// How strictly an order constraint is enforced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum OrderKind {
    /// Applies only if both actions are in the same transition.
    Optional,
    /// Always applies.
    Mandatory,
    /// The two actions never run concurrently.
    Serialize,
}

/// The inverse action in a symmetrical order ("Pacemaker Explained", symmetrical), if there is one.
pub fn opposite_action(action: &str) -> Option<&'static str> {
    OpKind::from_name(action).inverse().map(OpKind::name)
}

impl OrderKind {
    /// Parses the XML attribute value.
    pub fn parse(text: &str) -> Option<Self> {
        match text {
            "Optional" => Some(Self::Optional),
            "Mandatory" => Some(Self::Mandatory),
            "Serialize" => Some(Self::Serialize),
            _ => None,
        }
    }

    /// The value as written in XML.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Optional => "Optional",
            Self::Mandatory => "Mandatory",
            Self::Serialize => "Serialize",
        }
    }
}

/// An order between resource actions (`rsc_order`).
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Order {
    /// Unique id.
    pub id: Text,
    /// The resource whose action is first.
    pub first: Option<Text>,
    /// The action of the `first` resource: start, stop, promote or demote.
    pub first_action: Option<Text>,
    /// The clone instance number (obsolete).
    pub first_instance: Option<Text>,
    /// The resource whose action follows.
    pub then: Option<Text>,
    /// The action of the `then` resource; defaults to `first_action`.
    pub then_action: Option<Text>,
    /// The clone instance number (obsolete).
    pub then_instance: Option<Text>,
    /// Resource sets; an alternative to `first` and `then`.
    pub sets: Vec<ResourceSet>,
    /// The kind of order.
    pub kind: Option<OrderKind>,
    /// A kind that this version does not know, as written.
    pub unknown_kind: Option<Text>,
    /// The legacy alternative to `kind`: 0 means optional, and other scores mean mandatory.
    pub score: Option<Score>,
    /// Whether the reverse order holds for the opposite actions.
    pub symmetrical: Option<bool>,
    /// If false, one active instance of the clone `first` is enough.
    pub require_all: Option<bool>,
    /// Rules that limit when the constraint applies (the obsolete `lifetime` element). Empty means always.
    pub lifetime: Vec<Rule>,
    /// XML attributes kept verbatim because they have no typed field or their value does not fit it.
    pub other: Vec<(Text, Text)>,
}

/// A resource's dependency on a ticket (`rsc_ticket`).
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Ticket {
    /// Unique id.
    pub id: Text,
    /// The ticket.
    pub ticket: Text,
    /// The resource.
    pub rsc: Option<Text>,
    /// The resource role that requires the ticket.
    pub rsc_role: Option<Role>,
    /// Resource sets; an alternative to `rsc`.
    pub sets: Vec<ResourceSet>,
    /// What happens when the ticket is lost.
    pub loss_policy: Option<LossPolicy>,
    /// XML attributes kept verbatim because they have no typed field or their value does not fit it.
    pub other: Vec<(Text, Text)>,
}

/// What happens to a resource when its ticket is lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum LossPolicy {
    /// The resource is stopped.
    Stop,
    /// The resource is demoted.
    Demote,
    /// The nodes that run the resource are fenced.
    Fence,
    /// The resource is left in its current state.
    Freeze,
}

impl LossPolicy {
    /// Parses the XML attribute value.
    pub fn parse(text: &str) -> Option<Self> {
        match text {
            "stop" => Some(Self::Stop),
            "demote" => Some(Self::Demote),
            "fence" => Some(Self::Fence),
            "freeze" => Some(Self::Freeze),
            _ => None,
        }
    }

    /// The value as written in XML.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Stop => "stop",
            Self::Demote => "demote",
            Self::Fence => "fence",
            Self::Freeze => "freeze",
        }
    }
}

/// Whether a constraint does nothing but ban promotion on all nodes except one. That is how DRBD's fence handler marks
/// the other replicas as outdated.
pub fn bans_promotion_elsewhere(location: &Location) -> bool {
    let [rule] = location.rules.as_slice() else { return false };
    let [Condition::Attribute(test)] = rule.conditions.as_slice() else { return false };
    rule.role == Some(Role::Promoted)
        && rule.score == Some(Score::NEG_INFINITY)
        && test.operation == Comparison::Ne
}

/// The id prefix of the bans and meta attribute sets that keep a resource stopped during a restart.
pub const RESTART_BAN_PREFIX: &str = "cli-restart-";
