//! Explains why a resource, or one colocated with it, cannot stay on its current node.

use smol_str::format_smolstr;

use super::cause::{COLOCATION_DEPTH_MAX, CauseTracer, RootCause};
use super::reason::{PlacementFactor, Reason};
use super::score_factors;
use crate::assign::colocs_as_primary;
use crate::model::{NodeIdx, ResourceIdx};
use crate::schedule::actions::ActionKind;
use crate::score::INF;

impl CauseTracer<'_, '_> {
    /// The root cause that bans a resource from its current node.
    pub(super) fn ban_cause(
        &self,
        rid: ResourceIdx,
        node: NodeIdx,
        depth: usize,
    ) -> Option<RootCause> {
        let facts = score_factors::score_factors_on_node(self.world, rid, node);
        // Prefer the resource's own reasons to those that come from colocations.
        let distance = |f: &&PlacementFactor| match f.reason {
            Reason::WantedBy { .. } => 2,
            Reason::Colocation { .. } | Reason::GroupMember { .. } => 1,
            _ => 0,
        };
        let fact = facts.iter().filter(|f| score_factors::is_ban(f)).min_by_key(distance)?.clone();
        if let Reason::WantedBy { by, .. } = &fact.reason
            && let Some(&other) = self.world.rsc_by_id.get(by)
            && let Some(origin) = self.dependent_ban_cause(other, node, &mut vec![rid])
        {
            return Some(origin);
        }
        let with = match &fact.reason {
            Reason::Colocation { with, .. } | Reason::GroupMember { with, .. } => with,
            _ => return Some(RootCause::direct(fact.reason)),
        };
        let blocked = |f: &&PlacementFactor| {
            matches!(f.reason, Reason::Blocked { .. } | Reason::MultiplyActive { .. })
        };
        if let Some(root) = fact.because.iter().find(blocked) {
            let step = format_smolstr!(
                "the resource is colocated with {with}, which accepts no dependent resources now"
            );
            return Some(RootCause { causal_chain: vec![step], reason: root.reason.clone() });
        }
        // If the primary moves, the cause of that move is also the dependent's root cause.
        let mut origin = RootCause::direct(fact.reason.clone());
        let first = match (&fact.reason, self.world.rscs[rid].parent) {
            (Reason::GroupMember { .. }, Some(group)) => {
                self.world.rscs[group].children.first().copied()
            }
            _ => None,
        };
        let named = || self.world.rsc_by_id.get(with).copied();
        let Some(other) = first.or_else(named) else { return Some(origin) };
        let with = &self.world.rscs[other].id;
        let leaf = self.world.leaves(other).first().copied().unwrap_or(other);
        let moves = !self.world.rscs[leaf].running_on.is_empty()
            && self.world.placement[leaf].assigned
                != self.world.rscs[leaf].running_on.first().copied();
        if leaf != rid && moves && depth > 0 {
            let further = self.resource_cause(leaf, ActionKind::Stop, None, None, depth - 1)?;
            let moves = self.describe_change(other);
            origin.causal_chain.push(format_smolstr!("it is colocated with {with}, and {moves}"));
            origin.causal_chain.extend(further.causal_chain);
            origin.reason = further.reason;
        }
        Some(origin)
    }

    /// The cause that bans a dependent, or one of its mandatory dependents, from the node.
    fn dependent_ban_cause(
        &self,
        other: ResourceIdx,
        node: NodeIdx,
        seen: &mut Vec<ResourceIdx>,
    ) -> Option<RootCause> {
        let leaf = self.world.leaves(other).first().copied()?;
        if seen.contains(&leaf) || seen.len() >= COLOCATION_DEPTH_MAX {
            return None;
        }
        seen.push(leaf);
        let mutual = |f: &PlacementFactor| {
            let with = matches!(f.reason, Reason::Colocation { .. } | Reason::GroupMember { .. });
            with || matches!(f.reason, Reason::WantedBy { .. })
        };
        let facts = score_factors::score_factors_on_node(self.world, leaf, node);
        if let Some(fact) = facts.into_iter().find(|f| score_factors::is_ban(f) && !mutual(f)) {
            let id = &self.world.rscs[other].id;
            let step = format_smolstr!("{id}, which is colocated with it, cannot run there");
            return Some(RootCause { causal_chain: vec![step], reason: fact.reason });
        }
        colocs_as_primary(self.world, leaf).into_iter().find_map(|i| {
            let coloc = &self.world.constraints.colocations[i];
            let must = coloc.score >= INF;
            must.then(|| self.dependent_ban_cause(coloc.dependent, node, seen)).flatten()
        })
    }
}
