//! How long those are waited for whom a view would give up, and who may be back in a moment.

use std::time::Duration;

use rota_ids::{Incarnation, Moment, NodeId};
use rota_membership::View;
use rota_replica::Members;

use crate::limits::{HEARS_AGAIN, REGROUPS, RETURNS_TOGETHER, TRUSTS_WITHIN};
use crate::state::ClusterState;

use super::{Neighbours, Standing};

impl Neighbours {
    /// Whether a view would give somebody up who may be about to return, as others just did. Whom the others
    /// go on hearing after we were deaf has only to be heard steadily by us. And a cable that is out for 0.4 s
    /// between us and one of them is waited for once: whoever is dead is lost to the others a moment later.
    pub fn may_return(&mut self, now: Moment, state: &ClusterState, view: &View) -> bool {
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
        was_deaf || now.since(*self.distrusted.get_or_insert(now)) < HEARS_AGAIN
    }

    /// Whether a view would give up a member that is heard here and may hear the others again in a moment. A
    /// cable that is broken in one direction stays so, and is waited for once.
    pub fn may_trust_soon(&mut self, now: Moment, state: &ClusterState, view: &View) -> bool {
        let members = state.view.members.iter();
        let patience = members.filter_map(|member| self.patience_with(now, member, state, view));
        let Some(patience) = patience.max() else {
            self.distrusted = None;
            return false;
        };
        now.since(*self.distrusted.get_or_insert(now)) < patience
    }

    /// Whether others that belong together without this node, which leads them, may count it among them again
    /// in a moment: who stood still, or was not heard by some for 0.4 s, would be given up by the next DC.
    pub fn may_be_trusted_soon(&mut self, now: Moment) -> bool {
        let has_slept = self.woke.is_some_and(|at| now.since(at) < TRUSTS_WITHIN);
        let patience = if has_slept { TRUSTS_WITHIN } else { HEARS_AGAIN };
        now.since(*self.distrusted.get_or_insert(now)) < patience
    }

    /// How long a member that a view would give up is waited for, if it is heard here.
    ///
    /// One that has outlived newcomers may have seen them fail again and again, and counts them only when they
    /// have been steady for a while. (Daemons that crashed on two of three hosts and came back together shot
    /// the third one.) The same holds when it is us that it does not hear, and we have stood still a moment
    /// ago. And a cable that is out for 0.4 s is noticed by some and not by others. (Who had noticed it was
    /// shot.) Whoever hears nobody is deaf.
    fn patience_with(
        &self,
        now: Moment,
        (node, life): (&NodeId, &Incarnation),
        state: &ClusterState,
        view: &View,
    ) -> Option<Duration> {
        let row = self.hearing.rows.get(node).filter(|row| row.incarnation == *life)?;
        let has_slept = self.woke.is_some_and(|at| now.since(at) < TRUSTS_WITHIN);
        // Who has just woken, or come back, is a member still where there was no majority to give it up.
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

    /// Whether hosts that were all alone are finding each other again, so that who is lost by the log
    /// may be back in a moment: raft knows a leader before heartbeats have been steady again, and a host
    /// that is heard in the very life that was lost may have to learn the log first. Somebody leads since
    /// `led_since`. A leader that was deaf for a moment is in the same place: what it proposed when it had
    /// lost the first of them is committed when it hears again.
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
