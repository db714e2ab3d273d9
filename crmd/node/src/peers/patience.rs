//! Grace periods before a member that may return soon is removed.

use std::time::Duration;

use rota_ids::{Incarnation, Moment, NodeId};
use rota_membership::View;
use rota_replica::Members;

use crate::limits::{HEARS_AGAIN, REGROUPS, RETURNS_TOGETHER, TRUSTS_WITHIN};
use crate::state::ClusterState;

use super::{Neighbours, Standing};

impl Neighbours {
    /// Whether a membership would remove a node that may be about to return: others have just returned, or others still
    /// reach it. A short link outage is awaited once; a dead node is soon lost to the others too.
    pub fn may_return(
        &self,
        delayed_since: &mut Option<Moment>,
        now: Moment,
        state: &ClusterState,
        view: &View,
    ) -> bool {
        let is_given_up = |(node, life): &(&NodeId, &Incarnation)| {
            self.standing.get(node) == Some(&Standing::Lost)
                && view.members.get(node) != Some(*life)
        };
        let is_heard = |(node, life): (&NodeId, &Incarnation)| {
            let others = self.hearing.rows.iter().filter(|(by, _)| **by != self.me);
            others.into_iter().any(|(_, row)| row.hears.get(node) == Some(life))
        };
        let mut given_up = state.view.members.iter().filter(is_given_up);
        if self.somebody_returned(now) && given_up.clone().next().is_some() {
            return true;
        }
        if !given_up.any(is_heard) {
            return false;
        }
        let was_deaf = self.was_deaf.is_some_and(|at| now.since(at) < TRUSTS_WITHIN);
        was_deaf || now.since(*delayed_since.get_or_insert(now)) < HEARS_AGAIN
    }

    /// Whether a membership would remove a reachable member that may soon reach the others again. It is awaited only
    /// once, because a one-way link failure can persist.
    pub fn may_trust_soon(
        &self,
        delayed_since: &mut Option<Moment>,
        now: Moment,
        state: &ClusterState,
        view: &View,
    ) -> bool {
        let members = state.view.members.iter();
        let patience = members.filter_map(|member| self.patience_with(now, member, state, view));
        let Some(patience) = patience.max() else {
            *delayed_since = None;
            return false;
        };
        now.since(*delayed_since.get_or_insert(now)) < patience
    }

    /// Whether the group that excludes this leader may soon accept it again. After a stall or a short outage, the next
    /// DC would otherwise remove it.
    pub fn may_be_trusted_soon(&self, delayed_since: &mut Option<Moment>, now: Moment) -> bool {
        let has_slept = self.woke.is_some_and(|at| now.since(at) < TRUSTS_WITHIN);
        let patience = if has_slept { TRUSTS_WITHIN } else { HEARS_AGAIN };
        now.since(*delayed_since.get_or_insert(now)) < patience
    }

    /// The grace period of a reachable member that a membership would remove.
    ///
    /// The member may have seen new nodes, or this stalled leader, fail repeatedly, and accepts them only after a
    /// probation. It may also be the only one that noticed a short link outage. A member that reaches no other gets no
    /// grace period.
    fn patience_with(
        &self,
        now: Moment,
        (node, life): (&NodeId, &Incarnation),
        state: &ClusterState,
        view: &View,
    ) -> Option<Duration> {
        let row = self.hearing.rows.get(node).filter(|row| row.incarnation == *life)?;
        let has_slept = self.woke.is_some_and(|at| now.since(at) < TRUSTS_WITHIN);
        // A node that has just resumed or returned is still a member if no majority could remove it.
        let came_late = |other: &NodeId| {
            let both = self.heard_since.get(other).zip(self.heard_since.get(node));
            both.is_some_and(|(at, known)| {
                now.since(*at) < TRUSTS_WITHIN && at.since(*known) >= HEARS_AGAIN
            })
        };
        let is_new = |(node, life): &(&NodeId, &Incarnation)| {
            state.view.members.get(*node) != Some(*life)
                || has_slept && **node == self.me
                || came_late(node)
        };
        let hears = |member: &(&NodeId, &Incarnation)| row.hears.get(member.0) == Some(member.1);
        let is_heard = |(member, _): (&NodeId, &Incarnation)| {
            let other = self.hearing.rows.get(member);
            other.is_none_or(|other| other.hears.get(node) == Some(life))
        };
        let unheard: Vec<_> = view.members.iter().filter(|member| !hears(member)).collect();
        let is_cut = !unheard.is_empty() || !view.members.iter().all(is_heard);
        if view.members.get(node) == Some(life) || !is_cut {
            None
        } else if !unheard.is_empty() && unheard.iter().all(is_new) {
            Some(TRUSTS_WITHIN)
        } else {
            (unheard.len() < view.members.len()).then_some(HEARS_AGAIN)
        }
    }

    /// Whether isolated hosts are reconnecting, so that a node that the log has as lost may return soon. Raft elects a
    /// leader before heartbeats are steady, and a returning node may have to catch up first. A briefly isolated leader
    /// is in the same position: the loss that it proposed is committed when it reconnects. `led_since` is the start of
    /// the term.
    pub fn are_regrouping(
        &self,
        now: Moment,
        led_since: Moment,
        state: &ClusterState,
        members: &Members,
    ) -> bool {
        let heard = members.voters.iter().filter(|v| **v == self.me || self.hears(**v)).count();
        let is_alone = heard * 2 <= members.voters.len();
        let is_at_the_door = |(node, lost): (NodeId, Incarnation)| {
            self.life_of(node).is_some_and(|life| life.boot == lost.boot)
        };
        let comes_together = is_alone || state.lost_nodes().any(is_at_the_door);
        let is_news = |at: Moment| now.since(at) < REGROUPS;
        state.lost_nodes().next().is_some()
            && (comes_together && (is_news(led_since) || self.lost_one.is_some_and(is_news))
                || self.somebody_returned(now))
    }

    fn somebody_returned(&self, now: Moment) -> bool {
        self.returned.is_some_and(|at| now.since(at) < RETURNS_TOGETHER)
    }
}
