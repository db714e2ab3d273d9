//! The promotions that wait for the former primary of a pair.
//!
//! A primary that cannot fence its peer records the replica as outdated in a provisional write, and then acknowledges
//! writes alone. If the peer fences it afterwards, that record is only on the fenced node's disk. The resource is
//! therefore promoted nowhere else until one of these happens:
//!
//! - The primary returns, and has written nothing that could have outdated a replica.
//! - The primary is promoted again. Its return is not enough, because a replica keeps the promotion score that it got
//!   while it knew of no better one.
//! - An administrator confirms that the primary is down.

use std::collections::{BTreeMap, BTreeSet};

use rota_instance::{Key, Role, RoleSet};
use rota_types::{NodeId, NodeName, Text, strip_instance_suffix};
use serde::{Deserialize, Serialize};

use super::{ApplyError, ClusterState};
use crate::protocol::promotion_hold::HoldUpdate;

/// The hold on the resources that one node had promoted.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct PromotionHold {
    /// The primitives, and whether the holder has reported that their replicas may be outdated.
    resources: BTreeMap<Text, bool>,
    /// Whether the holder has committed its provisional writes.
    is_settled: bool,
    /// Whether an administrator permits the promotion. The hold stays until then, so that a holder that returns first
    /// can still commit its writes.
    is_confirmed: bool,
}

impl PromotionHold {
    pub const fn is_settled(&self) -> bool {
        self.is_settled
    }
}

impl ClusterState {
    /// The hold on this node's resources. While it exists, none of them has been promoted elsewhere.
    pub(crate) fn promotion_hold(&self, holder: NodeId) -> Option<&PromotionHold> {
        self.promotion_holds.get(&holder)
    }

    /// The primitives that may be promoted only on one node, with that node.
    pub fn held_promotions(&self) -> BTreeMap<Text, NodeName> {
        let holds =
            self.promotion_holds.iter().filter(|(holder, it)| self.is_binding(**holder, it));
        let held = holds.filter_map(|(holder, hold)| Some((self.name_of(*holder)?, hold)));
        held.flat_map(|(name, hold)| hold.resources.keys().map(|id| (id.clone(), name.clone())))
            .collect()
    }

    /// The primitives that may be promoted on a node, or in its guests.
    pub(crate) fn possibly_promoted_on(&self, host: NodeId) -> BTreeSet<Text> {
        let rows = self.instance_table().rows();
        rows.filter(|(key, row)| {
            row.possible_roles().contains(Role::Promoted) && self.runs_on(key.node, host)
        })
        .map(|(key, _)| strip_instance_suffix(&key.name).into())
        .collect()
    }

    pub(super) fn update_promotion_hold(&mut self, holder: NodeId, update: &HoldUpdate) {
        let mut hold = self.promotion_holds.remove(&holder).unwrap_or_default();
        match update {
            HoldUpdate::Begin(known) => {
                for id in known | &self.possibly_promoted_on(holder) {
                    hold.resources.entry(id).or_default();
                    (hold.is_settled, hold.is_confirmed) = (false, false);
                }
            }
            HoldUpdate::Settled { may_have_outdated } => {
                (hold.is_settled, hold.is_confirmed) = (true, false);
                hold.resources.retain(|id, is_outdated| {
                    *is_outdated |= may_have_outdated;
                    *is_outdated && !self.is_promoted_on(id, holder)
                });
            }
            HoldUpdate::Confirmed(_) if hold.is_settled => return,
            HoldUpdate::Confirmed(_) => hold.is_confirmed = true,
        }
        if !hold.resources.is_empty() && self.roster.contains_key(&holder) {
            self.promotion_holds.insert(holder, hold);
        }
    }

    /// Refuses a promotion that a hold forbids. This check does not trust the scheduler.
    pub(super) fn check_promotion_hold(&self, key: &Key) -> Result<(), ApplyError> {
        let mut holders = self.holders_against(key);
        match holders.find(|(holder, hold)| self.is_binding(*holder, hold)) {
            Some((holder, _)) => {
                Err(ApplyError::PromotionHeld { holder: self.name_of(holder).cloned() })
            }
            None => Ok(()),
        }
    }

    /// Ends the holds that an admitted promotion has overridden.
    pub(super) fn end_overridden_holds(&mut self, key: &Key) {
        let holders: Vec<NodeId> = self.holders_against(key).map(|(holder, _)| holder).collect();
        self.promotion_holds.retain(|holder, _| !holders.contains(holder));
    }

    /// Releases the resources that their settled holders have promoted again.
    pub(super) fn release_regained_promotions(&mut self) {
        let settled = self.promotion_holds.iter().filter(|(_, hold)| hold.is_settled);
        for holder in settled.map(|(holder, _)| *holder).collect::<Vec<_>>() {
            self.update_promotion_hold(holder, &HoldUpdate::Settled { may_have_outdated: false });
        }
    }

    /// A confirmation ends when the holder joins, because it is then about to commit its writes.
    fn is_binding(&self, holder: NodeId, hold: &PromotionHold) -> bool {
        !hold.is_confirmed || self.view.members.contains_key(&holder)
    }

    fn holders_against<'s>(
        &'s self,
        key: &'s Key,
    ) -> impl Iterator<Item = (NodeId, &'s PromotionHold)> {
        self.promotion_holds.iter().map(|(holder, hold)| (*holder, hold)).filter(
            |(holder, hold)| {
                hold.resources.contains_key(strip_instance_suffix(&key.name))
                    && !self.runs_on(key.node, *holder)
            },
        )
    }

    fn is_promoted_on(&self, resource: &str, host: NodeId) -> bool {
        let mut rows = self.instance_table().rows_of(resource);
        rows.any(|(key, row)| {
            row.possible_roles() == RoleSet::only(Role::Promoted) && self.runs_on(key.node, host)
        })
    }

    /// Whether `node` is `host`, or a guest that may be running there.
    fn runs_on(&self, node: NodeId, host: NodeId) -> bool {
        let parent = self.remote(node).and_then(|it| it.kind.parent());
        node == host
            || parent.is_some_and(|parent| {
                self.instances
                    .rows_of(parent)
                    .any(|(key, row)| key.node == host && row.may_be_active())
            })
    }
}
