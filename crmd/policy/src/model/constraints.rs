//! Constraints by table index, with sets, tags and templates expanded.

use rota_cib::Text;
use rota_cib::constraint::{LossPolicy, OrderKind, Role};
use rota_ids::OpKind;
use rustc_hash::FxHashMap;

use super::{Banned, Discover, Nid, Rid};

/// All constraints.
#[derive(Default)]
pub(crate) struct Constraints {
    /// Bans caused by failures.
    pub bans: Vec<Ban>,
    /// Location constraints.
    pub locations: Vec<LocationC>,
    /// Colocations, including the implicit ones of group members and containers.
    pub colocations: Vec<Coloc>,
    /// For each resource, the colocations in which it is the dependent.
    pub depends: FxHashMap<Rid, Vec<usize>>,
    /// For each resource, the colocations in which it is the primary.
    pub dependents: FxHashMap<Rid, Vec<usize>>,
    /// Orders, including the inverses of symmetrical ones.
    pub orders: Vec<OrderC>,
    /// Orders after sets with `require-all=false`.
    pub order_sets: Vec<AnyOf>,
    /// Ticket constraints.
    pub tickets: Vec<TicketC>,
}

impl Constraints {
    /// Adds a colocation, unless its score is zero.
    pub fn colocate(&mut self, coloc: Coloc) {
        if coloc.score != 0 {
            self.depends.entry(coloc.dependent).or_default().push(self.colocations.len());
            self.dependents.entry(coloc.primary).or_default().push(self.colocations.len());
            self.colocations.push(coloc);
        }
    }
}

/// A ban from a node that no constraint can override.
#[derive(Clone, Debug)]
pub(crate) struct Ban {
    /// The banned resource.
    pub rid: Rid,
    /// The node.
    pub nid: Nid,
    /// The cause, for explanations.
    pub why: Banned,
}

/// A location constraint with its rules evaluated.
#[derive(Clone, Debug)]
pub(crate) struct LocationC {
    /// The constraint's id.
    pub id: Text,
    /// The resource.
    pub rid: Rid,
    /// The role that the constraint applies to; `None` means any.
    pub role: Option<Role>,
    /// The score on each matching node.
    pub nodes: Vec<(Nid, i32)>,
    /// `resource-discovery`.
    pub discover: Discover,
}

/// A colocation of two resources.
#[derive(Clone, Debug)]
pub(crate) struct Coloc {
    /// The constraint's id.
    pub id: Text,
    /// The resource that follows the primary.
    pub dependent: Rid,
    /// The resource that is placed first.
    pub primary: Rid,
    /// The score; negative for anti-colocation.
    pub score: i32,
    /// The dependent's role that the constraint applies to; `None` means any.
    pub dependent_role: Option<Role>,
    /// The primary's role that the constraint applies to; `None` means any.
    pub primary_role: Option<Role>,
    /// The node attribute that must be equal; the node itself by default.
    pub attribute: Option<Text>,
    /// Whether the dependent's preferences can move an active primary.
    pub influence: bool,
    /// The effect on the dependent if the primary of a mandatory colocation cannot start.
    pub holds_back: HoldsBack,
}

/// The effect of a primary's blocked start on its dependent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HoldsBack {
    /// None: the colocation affects only placement.
    Nothing,
    /// The dependent cannot start, but keeps running if it is active.
    Starts,
    /// The dependent cannot run.
    All,
}

/// An order of two actions.
#[derive(Clone, Debug)]
pub(crate) struct OrderC {
    /// The constraint's id.
    pub id: Text,
    /// The resource that acts first.
    pub first: Rid,
    /// The first action.
    pub first_action: OpKind,
    /// The resource that acts second.
    pub then: Rid,
    /// The second action.
    pub then_action: OpKind,
    /// Mandatory, optional or serializing.
    pub kind: OrderKind,
    /// Whether the inverse order also applies.
    pub symmetrical: bool,
    /// Whether this is the inverse of the configured order.
    pub inverse: bool,
    /// For a clone, whether the order waits for all starting instances.
    pub require_all: bool,
    /// The `clone-min` of the first resource; 0 if it does not apply.
    pub least: usize,
}

/// An order after a set with `require-all=false`.
#[derive(Clone, Debug)]
pub(crate) struct AnyOf {
    /// The id of the set.
    pub name: Text,
    /// The first actions, of which one is enough.
    pub first: Vec<(Rid, OpKind)>,
    /// The actions that follow.
    pub then: Vec<(Rid, OpKind)>,
    /// Mandatory, optional or serializing.
    pub kind: OrderKind,
}

/// A ticket constraint.
#[derive(Clone, Debug)]
pub(crate) struct TicketC {
    /// The constraint's id.
    pub id: Text,
    /// The ticket's name.
    pub ticket: Text,
    /// The resource that needs the ticket.
    pub rid: Rid,
    /// The role that needs it; none: any.
    pub role: Option<Role>,
    /// `loss-policy`.
    pub loss: LossPolicy,
}
