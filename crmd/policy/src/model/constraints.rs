//! Constraints in terms of the tables: sets, tags and templates are spelled out.

use rota_cib::Text;
use rota_cib::constraint::{LossPolicy, OrderKind, Role};
use rustc_hash::FxHashMap;

use super::{Banned, Discover, Nid, Rid};

/// All constraints.
#[derive(Default)]
pub(crate) struct Constraints {
    /// What failures keep off which nodes.
    pub bans: Vec<Ban>,
    /// Location constraints.
    pub locations: Vec<LocationC>,
    /// Colocations, the planner's own among them (members of groups, containers).
    pub colocations: Vec<Coloc>,
    /// For each resource, the colocations in which it depends.
    pub depends: FxHashMap<Rid, Vec<usize>>,
    /// For each resource, the colocations in which others depend on it.
    pub dependents: FxHashMap<Rid, Vec<usize>>,
    /// Orders, each with its opposite.
    pub orders: Vec<OrderC>,
    /// Sets of which one is enough for what comes after them.
    pub order_sets: Vec<AnyOf>,
    /// Who needs which ticket.
    pub tickets: Vec<TicketC>,
}

impl Constraints {
    /// Adds a colocation; those without weight say nothing.
    pub fn colocate(&mut self, coloc: Coloc) {
        if coloc.score != 0 {
            self.depends.entry(coloc.dependent).or_default().push(self.colocations.len());
            self.dependents.entry(coloc.primary).or_default().push(self.colocations.len());
            self.colocations.push(coloc);
        }
    }
}

/// Never on this node, whatever else is said.
#[derive(Clone, Debug)]
pub(crate) struct Ban {
    /// Who is kept off.
    pub rid: Rid,
    /// The node.
    pub nid: Nid,
    /// What for, for explanations.
    pub why: Banned,
}

/// A location constraint with its nodes found.
#[derive(Clone, Debug)]
pub(crate) struct LocationC {
    /// The constraint's id.
    pub id: Text,
    /// Whom it is about.
    pub rid: Rid,
    /// The role that it is about; none: any.
    pub role: Option<Role>,
    /// What it adds on each node that it speaks of.
    pub nodes: Vec<(Nid, i32)>,
    /// Whether the resource is looked for there.
    pub discover: Discover,
}

/// A colocation of two resources.
#[derive(Clone, Debug)]
pub(crate) struct Coloc {
    /// The constraint's id.
    pub id: Text,
    /// Who goes by where the other is.
    pub dependent: Rid,
    /// Who chooses first.
    pub primary: Rid,
    /// How much they want to be together; below 0: apart.
    pub score: i32,
    /// The role in which the dependent minds; none: any.
    pub dependent_role: Option<Role>,
    /// The role of the primary that it minds about; none: any.
    pub primary_role: Option<Role>,
    /// The node attribute that must be equal; the node itself by default.
    pub attribute: Option<Text>,
    /// Whether the primary moves for the dependent's sake while it runs.
    pub influence: bool,
    /// What it means for the dependent that the primary cannot start, if they must be together.
    pub holds_back: HoldsBack,
}

/// What a primary that cannot start keeps its dependent from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HoldsBack {
    /// From nothing: the colocation is about places only.
    Nothing,
    /// From starting; what runs goes on.
    Starts,
    /// From running.
    All,
}

/// An order of two actions.
#[derive(Clone, Debug)]
pub(crate) struct OrderC {
    /// The constraint's id.
    pub id: Text,
    /// Whose action comes first.
    pub first: Rid,
    /// What it does.
    pub first_action: &'static str,
    /// Whose action comes after that.
    pub then: Rid,
    /// What that one does.
    pub then_action: &'static str,
    /// How strict it is.
    pub kind: OrderKind,
    /// Whether the opposite order is implied elsewhere.
    pub symmetrical: bool,
    /// Whether this is the opposite of the order as written.
    pub inverse: bool,
    /// For clones: whether all instances that will start must have.
    pub require_all: bool,
    /// How many instances of the first are enough (`clone-min`); 0: that is not what it goes by.
    pub least: usize,
}

/// An order in which one of several is enough.
#[derive(Clone, Debug)]
pub(crate) struct AnyOf {
    /// The id of the set.
    pub name: Text,
    /// Of these one is enough.
    pub first: Vec<(Rid, &'static str)>,
    /// These come after it.
    pub then: Vec<(Rid, &'static str)>,
    /// How strict it is.
    pub kind: OrderKind,
}

/// A resource's need of a ticket.
#[derive(Clone, Debug)]
pub(crate) struct TicketC {
    /// The constraint's id.
    pub id: Text,
    /// The ticket's name.
    pub ticket: Text,
    /// Who needs it.
    pub rid: Rid,
    /// The role that needs it; none: any.
    pub role: Option<Role>,
    /// What is done when it is lost.
    pub loss: LossPolicy,
}
