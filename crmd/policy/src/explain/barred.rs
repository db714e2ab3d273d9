//! Explains why a resource, or one colocated with it, cannot stay on its current node.

use smol_str::format_smolstr;

use super::cause::{COMPANY, Causes, Origin};
use super::facts;
use super::reason::{Fact, Reason};
use crate::act::actions::Verb;
use crate::assign::colocs_as_primary;
use crate::model::{Nid, Rid};
use crate::score::INF;

impl Causes<'_, '_> {
    /// The root cause that bans a resource from its current node.
    pub(super) fn barred(&self, rid: Rid, here: Nid, company: usize) -> Option<Origin> {
        let facts = facts::of(self.world, rid, here);
        // Prefer the resource's own reasons to those that come from colocations.
        let distance = |f: &&Fact| match f.reason {
            Reason::WantedBy { .. } => 2,
            Reason::Colocation { .. } | Reason::GroupMember { .. } => 1,
            _ => 0,
        };
        let fact = facts.iter().filter(|f| facts::bars(f)).min_by_key(distance)?.clone();
        if let Reason::WantedBy { by, .. } = &fact.reason
            && let Some(&other) = self.world.by_id.get(by)
            && let Some(origin) = self.barred_partner(other, here, &mut vec![rid])
        {
            return Some(origin);
        }
        let with = match &fact.reason {
            Reason::Colocation { with, .. } | Reason::GroupMember { with, .. } => with,
            _ => return Some(Origin::at_once(fact.reason)),
        };
        let blocked =
            |f: &&Fact| matches!(f.reason, Reason::Blocked { .. } | Reason::MultiplyActive { .. });
        if let Some(root) = fact.because.iter().find(blocked) {
            let step = format_smolstr!(
                "the resource is colocated with {with}, which accepts no dependent resources now"
            );
            return Some(Origin { path: vec![step], reason: root.reason.clone() });
        }
        // If the primary moves, its cause is also the dependent's.
        let mut origin = Origin::at_once(fact.reason.clone());
        let first = match (&fact.reason, self.world.rscs[rid].parent) {
            (Reason::GroupMember { .. }, Some(group)) => {
                self.world.rscs[group].children.first().copied()
            }
            _ => None,
        };
        let named = || self.world.by_id.get(with).copied();
        let Some(other) = first.or_else(named) else { return Some(origin) };
        let with = &self.world.rscs[other].id;
        let leaf = self.world.leaves(other).first().copied().unwrap_or(other);
        let moves = !self.world.rscs[leaf].running_on.is_empty()
            && self.world.choice[leaf].assigned
                != self.world.rscs[leaf].running_on.first().copied();
        if leaf != rid && moves && company > 0 {
            let further = self.own(leaf, Verb::Stop, None, None, company - 1)?;
            let moves = self.movement(other);
            origin.path.push(format_smolstr!("it is colocated with {with}, and {moves}"));
            origin.path.extend(further.path);
            origin.reason = further.reason;
        }
        Some(origin)
    }

    /// The cause that bans a dependent, or one of its mandatory dependents, from the node.
    fn barred_partner(&self, other: Rid, here: Nid, seen: &mut Vec<Rid>) -> Option<Origin> {
        let leaf = self.world.leaves(other).first().copied()?;
        if seen.contains(&leaf) || seen.len() >= COMPANY {
            return None;
        }
        seen.push(leaf);
        let mutual = |f: &Fact| {
            let with = matches!(f.reason, Reason::Colocation { .. } | Reason::GroupMember { .. });
            with || matches!(f.reason, Reason::WantedBy { .. })
        };
        let facts = facts::of(self.world, leaf, here);
        if let Some(fact) = facts.into_iter().find(|f| facts::bars(f) && !mutual(f)) {
            let id = &self.world.rscs[other].id;
            let step = format_smolstr!("{id}, which is colocated with it, cannot run there");
            return Some(Origin { path: vec![step], reason: fact.reason });
        }
        colocs_as_primary(self.world, leaf).into_iter().find_map(|i| {
            let coloc = &self.world.constraints.colocations[i];
            let must = coloc.score >= INF;
            must.then(|| self.barred_partner(coloc.dependent, here, seen)).flatten()
        })
    }
}
