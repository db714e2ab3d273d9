//! Constraints in terms of resource and node indexes, with sets, tags and templates expanded.

use rota_cib::Text;
use rota_cib::constraint::{LossPolicy, OrderKind, Role};
use rota_types::OpKind;
use rustc_hash::FxHashMap;

use super::{BanReason, Discovery, NodeIdx, ResourceIdx};

/// All constraints.
#[derive(Default)]
pub(crate) struct Constraints {
    /// Bans caused by failures.
    pub bans: Vec<Ban>,
    /// Location constraints.
    pub locations: Vec<LocationConstraint>,
    /// Colocations, including the implicit ones of group members and containers.
    pub colocations: Vec<Coloc>,
    /// For each resource, the colocations in which it is the dependent.
    pub colocs_by_dependent: FxHashMap<ResourceIdx, Vec<usize>>,
    /// For each resource, the colocations in which it is the primary.
    pub colocs_by_primary: FxHashMap<ResourceIdx, Vec<usize>>,
    /// Orders, including the inverses of symmetrical ones.
    pub orders: Vec<OrderConstraint>,
    /// Order constraints whose first side is a resource set with `require-all=false`.
    pub any_of_orders: Vec<AnyOfOrder>,
    /// Ticket constraints.
    pub tickets: Vec<TicketConstraint>,
}

impl Constraints {
    /// Adds a colocation, unless its score is zero.
    pub fn add_colocation(&mut self, coloc: Coloc) {
        if coloc.score != 0 {
            self.colocs_by_dependent
                .entry(coloc.dependent)
                .or_default()
                .push(self.colocations.len());
            self.colocs_by_primary.entry(coloc.primary).or_default().push(self.colocations.len());
            self.colocations.push(coloc);
        }
    }
}

/// A ban from a node that no constraint can override.
#[derive(Clone, Debug)]
pub(crate) struct Ban {
    /// The banned resource.
    pub rid: ResourceIdx,
    /// The node that the resource is banned from.
    pub nid: NodeIdx,
    /// The cause, for explanations.
    pub reason: BanReason,
}

/// A location constraint with its rules evaluated.
#[derive(Clone, Debug)]
pub(crate) struct LocationConstraint {
    /// The constraint's id.
    pub id: Text,
    /// The resource that the constraint applies to.
    pub rid: ResourceIdx,
    /// The role that the constraint applies to; `None` means any.
    pub role: Option<Role>,
    /// The score on each matching node.
    pub node_scores: Vec<(NodeIdx, i32)>,
    /// The constraint's `resource-discovery` setting.
    pub discovery: Discovery,
}

/// A colocation of two resources.
#[derive(Clone, Debug)]
pub(crate) struct Coloc {
    /// The constraint's id.
    pub id: Text,
    /// The resource that follows the primary.
    pub dependent: ResourceIdx,
    /// The resource that is placed first.
    pub primary: ResourceIdx,
    /// The score; negative for anti-colocation.
    pub score: i32,
    /// The dependent's role that the constraint applies to; `None` means any.
    pub dependent_role: Option<Role>,
    /// The primary's role that the constraint applies to; `None` means any.
    pub primary_role: Option<Role>,
    /// The node attribute whose value must match on both resources' nodes; `None` requires the same node.
    pub node_attribute: Option<Text>,
    /// Whether the dependent's preferences can move an active primary.
    pub influence: bool,
    /// The effect on the dependent if the primary of a mandatory colocation cannot start.
    pub on_blocked_primary: BlockedPrimaryEffect,
}

/// The effect of a primary's blocked start on its dependent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BlockedPrimaryEffect {
    /// The dependent is not blocked: the colocation affects only placement.
    NoEffect,
    /// The dependent cannot start, but keeps running if it is active.
    BlockStart,
    /// The dependent cannot run.
    StopDependent,
}

/// An order constraint between two resource actions.
#[derive(Clone, Debug)]
pub(crate) struct OrderConstraint {
    /// The constraint's id.
    pub id: Text,
    /// The resource that acts first.
    pub first: ResourceIdx,
    /// The first action.
    pub first_action: OpKind,
    /// The resource that acts second.
    pub then: ResourceIdx,
    /// The second action.
    pub then_action: OpKind,
    /// Whether the order is mandatory, optional or serializing.
    pub kind: OrderKind,
    /// Whether the inverse order also applies.
    pub symmetrical: bool,
    /// Whether this is the inverse of the configured order.
    pub inverse: bool,
    /// For a clone, whether the order waits for all starting instances.
    pub require_all: bool,
    /// The `clone-min` of the first resource; 0 if it does not apply.
    pub clone_min: usize,
}

/// An order constraint whose first side is a resource set with `require-all=false`.
#[derive(Clone, Debug)]
pub(crate) struct AnyOfOrder {
    /// The id of the set.
    pub name: Text,
    /// The actions of the set; any one of them satisfies the order.
    pub first: Vec<(ResourceIdx, OpKind)>,
    /// The actions that are ordered after the set.
    pub then: Vec<(ResourceIdx, OpKind)>,
    /// Whether the order is mandatory, optional or serializing.
    pub kind: OrderKind,
}

/// A ticket constraint.
#[derive(Clone, Debug)]
pub(crate) struct TicketConstraint {
    /// The constraint's id.
    pub id: Text,
    /// The ticket's name.
    pub ticket: Text,
    /// The resource that needs the ticket.
    pub rid: ResourceIdx,
    /// The role that needs the ticket; `None` means any role.
    pub role: Option<Role>,
    /// What happens to the resource when the ticket is revoked (`loss-policy`).
    pub loss_policy: LossPolicy,
}
